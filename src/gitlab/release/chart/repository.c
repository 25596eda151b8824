/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/chart/repository.h"

enum { INDEX_MAX = 32 << 20 };
/* How long an index is used. A refresh is cheap if the server sends an ETag or did not respond, and is then
 * due about every second pass. Otherwise each refresh transfers the whole index, so it is rarer. */
static const int64_t cheap_refresh_us = 50 * US_PER_S;
static const int64_t full_refresh_us = 300 * US_PER_S;

static void clear_contents(struct repository_contents *contents)
{
    chart_index_done(&contents->index);
    chart_versions_done(&contents->versions);
    free(STEAL(contents->etag));
}

/* In the background. */
static void parse_index(void *context)
{
    struct repository *repository = context;
    struct download_result *download = &repository->download;
    struct repository_contents *parsed = &repository->parsed;
    if (chart_index_parse(buf_text(&download->body), download->body.length, CHART_NAME, &parsed->index,
                          &download->failure) < 0)
        return;
    EACH (entry, parsed->index.entries, parsed->index.count)
        chart_versions_add(&parsed->versions, &entry->version);
    parsed->etag = STEAL(download->etag);
}

static void end_refresh(void *context)
{
    struct repository *repository = context;
    struct download_result *download = &repository->download;
    bool keep = download->not_modified || (download->failure && download->failure->code == ERROR_UNREACHABLE);
    if (!keep) {
        clear_contents(&repository->contents);
        repository->contents = repository->parsed;
        repository->parsed = (struct repository_contents){0};
    }
    bool cheap = keep || repository->contents.etag || download->body.length == 0;
    repository->refresh_us =
        env_boot_us(repository->shared->env) + (cheap ? cheap_refresh_us : full_refresh_us);
    error_free(repository->failure);
    repository->failure = STEAL(download->failure);
    download_result_done(download);
    repository->known = true;
    repository->refreshing = false;
    chart_changed(repository->shared);
}

static void on_downloaded(void *context)
{
    struct repository *repository = context;
    if (repository->download.failure || repository->download.not_modified)
        end_refresh(repository);
    else
        chart_background(repository->shared, parse_index, end_refresh, repository);
}

int repository_poll(struct repository *repository, struct error **err)
{
    int64_t now_us = env_boot_us(repository->shared->env);
    if (!repository->refreshing && now_us >= repository->refresh_us) {
        repository->refreshing = true;
        repository->started_us = now_us;
        const struct download_request request = {
            .url = "index.yaml", .etag = repository->contents.etag, .size_max = INDEX_MAX};
        download_start(repository->shared, &request, &repository->download, on_downloaded, repository);
    }
    if (repository->refreshing)
        return CHART_PENDING;
    return repository->failure ? chart_repeat_error(repository->failure, err) : 0;
}

void repository_done(struct repository *repository)
{
    error_free(repository->failure);
    clear_contents(&repository->contents);
    clear_contents(&repository->parsed);
    download_result_done(&repository->download);
}
