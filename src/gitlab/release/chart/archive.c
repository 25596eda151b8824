/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/chart/archive.h"

#include "base/yaml.h"
#include "gitlab/release/chart/directory.h"
#include "gitlab/release/chart/provenance.h"

#include <utlist.h>

enum { ARCHIVE_MAX = 64 << 20, PROVENANCE_MAX = 1 << 20, KEYRING_MAX = 4 << 20 };
static const int64_t unreachable_retry_us = 50 * US_PER_S;

#define GITLAB_KEY "5E46F79EF5836E986A663B4AE30F9C687683D663"
static const char fix_keyring[] =
    "Set DYNAMIC_CHART_KEYRING to a file of trusted keys. For GitLab's key, run: gpg --keyserver "
    "hkps://keys.openpgp.org --recv-keys " GITLAB_KEY " && gpg --armor --export " GITLAB_KEY " > keyring.asc";
static const char fix_signature[] = "Check that the repository serves the chart as it was signed, and that "
                                    "DYNAMIC_CHART_KEYRING holds the signer's valid key.";
static const char fix_repository[] =
    "Check spec.version and DYNAMIC_CHART_REPOSITORY, or add the chart to HELM_CHARTS.";
static const char fix_bundle[] = "Replace the archive in HELM_CHARTS.";
static const char fix_disk[] = "Make sure that the directory is writable and has free space.";

/*   bundled:  read -> copy ----------------> helm show chart
 *   cached:   read -> copy -> helm verify -> helm show chart           (any failure: download)
 *   download: index -> archive -> .prov -> copy -> helm verify -> helm show chart -> cache
 *
 * Background jobs write only to the attempt. */
struct archive_attempt {
    char *source; /* the file to read; NULL: download */
    bool cache_rejected;
    bool awaits_index;
    char *url;
    struct download_result content;
    struct download_result provenance;
    struct buf keyring;
    char *file_name;
    char *path;
    char *digest;
    struct error *failure;
    const char *remedy; /* for a failure of the present step */
};

static void free_attempt(struct archive_attempt *attempt)
{
    if (!attempt)
        return;
    free(attempt->source);
    free(attempt->url);
    download_result_done(&attempt->content);
    download_result_done(&attempt->provenance);
    buf_done(&attempt->keyring);
    free(attempt->file_name);
    free(attempt->path);
    free(attempt->digest);
    error_free(attempt->failure);
    free(attempt);
}

static uint64_t stamp_of(struct env *env, const char *path)
{
    struct file_status status;
    return path && env_stat_file(env, path, &status, NULL) == 0 ? status.stamp : 0;
}

static uint64_t written_stamp(const struct archive *archive)
{
    const struct chart_shared *shared = archive->archives->shared;
    CLEANUP_FREE char *cached =
        archive->pulled
            ? chart_directory_find(shared->env, shared->settings.cache_directory, &archive->version)
            : NULL;
    CLEANUP_FREE char *provenance = cached ? xasprintf("%s.prov", cached) : NULL;
    return stamp_of(shared->env, archive->path) + stamp_of(shared->env, cached) +
           stamp_of(shared->env, provenance);
}

static int64_t retry_delay_us(const struct archive *archive)
{
    if (archive->attempt->failure->code == ERROR_UNREACHABLE)
        return unreachable_retry_us;
    return archive->attempt->remedy == fix_disk && !archive->needs_repository ? CHART_RETRY_SOON_US
                                                                              : CHART_RETRY_LATE_US;
}

/* The cache lacks the chart, or its copy failed verification. A rejected copy stays on disk until a verified
 * download replaces it, because the fault may be the keyring's. */
static void download_instead(struct archive *archive)
{
    struct archive_attempt *attempt = archive->attempt;
    attempt->cache_rejected = attempt->source != NULL;
    error_free(STEAL(attempt->failure));
    free(STEAL(attempt->source));
    free(STEAL(attempt->file_name));
    free(STEAL(attempt->path));
    free(STEAL(attempt->digest));
    attempt->awaits_index = true;
    archive->needs_repository = true;
}

static void end_attempt(void *context)
{
    struct archive *archive = context;
    struct archive_attempt *attempt = archive->attempt;
    struct chart_shared *shared = archive->archives->shared;
    chart_changed(shared);
    if (attempt->failure) {
        chart_directory_remove(shared->env, archive->archives->copies, &archive->version);
        if (attempt->source && attempt->remedy == fix_signature) {
            download_instead(archive);
            return;
        }
        if (attempt->cache_rejected)
            error_wrap(&attempt->failure, -ERROR_FAILED,
                       "the cached copy failed verification, and pulling it again failed");
        error_set(&archive->failure, attempt->failure->code, "Cannot %s chart version %s: %s. %s",
                  archive->pulled ? "pull" : "load", archive->version.text, attempt->failure->text,
                  attempt->remedy);
        archive->retry_us = env_boot_us(shared->env) + retry_delay_us(archive);
    } else {
        archive->path = STEAL(attempt->path);
        archive->digest = STEAL(attempt->digest);
    }
    archive->written_stamp = written_stamp(archive);
    archive->needs_repository = false;
    free_attempt(STEAL(archive->attempt));
}

/* Writes the file that has the archive's name and this suffix. */
static int write_part(const struct archive *archive, const char *directory, const char *suffix,
                      const struct buf *content, char **ret_path)
{
    struct archive_attempt *attempt = archive->attempt;
    CLEANUP_FREE char *name = xasprintf("%s%s", attempt->file_name, suffix);
    int result = chart_write_file(archive->archives->shared->env, directory, name, content, ret_path,
                                  &attempt->failure);
    if (result < 0)
        attempt->remedy = fix_disk;
    return result;
}

/* In the background. */
static void write_cache(void *context)
{
    const struct archive *archive = context;
    const char *directory = archive->archives->shared->settings.cache_directory;
    if (write_part(archive, directory, ".prov", &archive->attempt->provenance.body, NULL) < 0 ||
        write_part(archive, directory, "", &archive->attempt->content.body, NULL) < 0)
        error_wrap(&archive->attempt->failure, -ERROR_FAILED, "DYNAMIC_CHART_CACHE_DIRECTORY");
}

static void fail_with_helm(struct archive *archive, const char *what, const struct child_result *result)
{
    CLEANUP_FREE char *why = helm_failure(result);
    error_set(&archive->attempt->failure, ERROR_REFUSED, "%s: %s", what, why);
    end_attempt(archive);
}

static void on_metadata(void *context, const struct child_result *result)
{
    struct archive *archive = context;
    struct archive_attempt *attempt = archive->attempt;
    if (result->exit_code != 0) {
        fail_with_helm(archive, "Helm cannot read the archive", result);
        return;
    }
    CLEANUP_JSON cJSON *metadata = NULL;
    if (yaml_parse_one(result->output, result->output_length, "Chart.yaml", &metadata, &attempt->failure) ==
        0)
        chart_metadata_check(metadata, &archive->version, "the archive's Chart.yaml", &attempt->failure);
    const char *app_version = json_str(metadata, "appVersion");
    str_replace(&archive->app_version, app_version ? app_version + (app_version[0] == 'v') : "");
    if (attempt->failure || attempt->source)
        end_attempt(archive);
    else
        chart_background(archive->archives->shared, write_cache, end_attempt, archive);
}

static void read_metadata(struct archive *archive)
{
    const char *const arguments[] = {"show", "chart", archive->attempt->path, NULL};
    helm_run(archive->archives->helm, helm_program_for(&archive->version), arguments, on_metadata, archive);
}

static void on_verified(void *context, const struct child_result *result)
{
    if (result->exit_code == 0)
        read_metadata(context);
    else
        fail_with_helm(context, "the signature does not verify", result);
}

static void on_copied(void *context)
{
    struct archive *archive = context;
    const struct archive_attempt *attempt = archive->attempt;
    if (attempt->failure) {
        end_attempt(archive);
    } else if (archive->pulled) {
        CLEANUP_FREE char *keyring = xasprintf("%s.keyring", attempt->path);
        const char *const arguments[] = {"verify", attempt->path, "--keyring", keyring, NULL};
        helm_run(archive->archives->helm, helm_program_for(&archive->version), arguments, on_verified,
                 archive);
    } else {
        read_metadata(archive);
    }
}

/* Opening a named pipe would block the background worker. A pipe's size is 0, so the size is checked
 * first. */
static int read_bounded(struct env *env, const char *path, size_t size_max, struct buf *ret,
                        struct error **err)
{
    struct file_status status;
    int result = env_stat_file(env, path, &status, err);
    if (result < 0)
        return result;
    if (status.size == 0)
        return error_set(err, ERROR_INVALID, "%s is empty", path);
    if (status.size > size_max)
        return error_set(err, ERROR_TOO_LARGE, "%s is larger than the limit of %zu MiB", path,
                         size_max >> 20);
    *ret = BUF_INIT(size_max);
    return env_read_file(env, path, ret, err);
}

static int read_source(const struct archive *archive)
{
    struct archive_attempt *attempt = archive->attempt;
    struct env *env = archive->archives->shared->env;
    int result = read_bounded(env, attempt->source, ARCHIVE_MAX, &attempt->content.body, &attempt->failure);
    if (result < 0 || !archive->pulled)
        return result;
    CLEANUP_FREE char *path = xasprintf("%s.prov", attempt->source);
    return read_bounded(env, path, PROVENANCE_MAX, &attempt->provenance.body, &attempt->failure);
}

/* In the background. */
static void make_copy(void *context)
{
    const struct archive *archive = context;
    struct archive_attempt *attempt = archive->attempt;
    const char *copies = archive->archives->copies;
    const struct buf *content = &attempt->content.body;
    const struct buf *provenance = &attempt->provenance.body;
    attempt->remedy = archive->pulled ? fix_signature : fix_bundle;
    if (attempt->source && read_source(archive) < 0)
        return;
    attempt->digest = chart_digest(buf_text(content), content->length);
    if (!archive->pulled)
        attempt->file_name = xasprintf(CHART_NAME "-%s.tgz", archive->version.text);
    else if (chart_provenance_check(buf_text(provenance), provenance->length, &archive->version,
                                    attempt->digest, &attempt->file_name, &attempt->failure) < 0 ||
             write_part(archive, copies, ".prov", provenance, NULL) < 0 ||
             write_part(archive, copies, ".keyring", &attempt->keyring, NULL) < 0)
        return;
    write_part(archive, copies, "", content, &attempt->path);
}

static void on_provenance_downloaded(void *context)
{
    struct archive *archive = context;
    archive->attempt->failure = STEAL(archive->attempt->provenance.failure);
    if (archive->attempt->failure) {
        error_wrap(&archive->attempt->failure, -ERROR_FAILED, "its provenance file is required");
        end_attempt(archive);
    } else {
        chart_background(archive->archives->shared, make_copy, on_copied, archive);
    }
}

static void on_content_downloaded(void *context)
{
    struct archive *archive = context;
    struct archive_attempt *attempt = archive->attempt;
    const struct download_request request = {
        .url = attempt->url, .suffix = ".prov", .size_max = PROVENANCE_MAX};
    attempt->failure = STEAL(attempt->content.failure);
    if (attempt->failure)
        end_attempt(archive);
    else
        download_start(archive->archives->shared, &request, &attempt->provenance, on_provenance_downloaded,
                       archive);
}

static void poll_index(struct archive *archive)
{
    struct archive_attempt *attempt = archive->attempt;
    struct repository *repository = archive->archives->repository;
    int result = repository_poll(repository, &attempt->failure);
    if (result == CHART_PENDING)
        return;
    attempt->awaits_index = false;
    attempt->remedy = fix_repository;
    attempt->url = xstrdup_or_null(chart_index_url(&repository->contents.index, &archive->version));
    if (result == 0 && !attempt->url)
        error_set(&attempt->failure, ERROR_NOT_FOUND, "the repository's index does not list it");
    const struct download_request request = {.url = attempt->url, .size_max = ARCHIVE_MAX};
    if (attempt->failure) {
        end_attempt(archive);
        /* A later index may list this version, and looking it up costs no request. So the next attempt
         * follows the next refresh of the index. */
        archive->retry_us = repository->refresh_us;
    } else {
        download_start(repository->shared, &request, &attempt->content, on_content_downloaded, archive);
    }
}

/* With a Helm that is too old or without a keyring, no pulled chart can be verified. This finds that before
 * anything is downloaded. */
static int prepare_to_verify(const struct archive *archive, const char *helm_version)
{
    struct archive_attempt *attempt = archive->attempt;
    const struct chart_shared *shared = archive->archives->shared;
    struct error **err = &attempt->failure;
    if (!helm_can_verify(helm_version)) {
        attempt->remedy = "Install Helm 3.22, or 4.2 or later, and restart the controller.";
        return error_set(err, ERROR_UNSUPPORTED, "Helm %s may accept expired signing keys", helm_version);
    }
    attempt->remedy = fix_keyring;
    if (!shared->settings.keyring)
        return error_set(err, ERROR_NOT_FOUND, "no keyring is configured");
    CLEANUP_BUF struct buf file = {0};
    int result = read_bounded(shared->env, shared->settings.keyring, KEYRING_MAX, &file, err);
    attempt->keyring = BUF_INIT(KEYRING_MAX);
    return result < 0 ? result : chart_keyring_decode(buf_text(&file), file.length, &attempt->keyring, err);
}

static void begin_attempt(struct archive *archive, const char *bundled, const char *helm_version)
{
    struct chart_shared *shared = archive->archives->shared;
    error_free(STEAL(archive->failure));
    free(STEAL(archive->path));
    free(STEAL(archive->digest));
    archive->pulled = !bundled;
    archive->attempt = xcalloc(1, sizeof(*archive->attempt));
    archive->attempt->source =
        bundled ? xstrdup(bundled)
                : chart_directory_find(shared->env, shared->settings.cache_directory, &archive->version);
    if (archive->pulled && prepare_to_verify(archive, helm_version) < 0)
        end_attempt(archive);
    else if (archive->attempt->source)
        chart_background(shared, make_copy, on_copied, archive);
    else
        download_instead(archive);
}

/* Begins an attempt unless the outcome of the last one still holds. */
static int refresh(struct archive *archive, const char *helm_version, struct error **err)
{
    struct env *env = archive->archives->shared->env;
    const struct chart_settings *settings = &archive->archives->shared->settings;
    CLEANUP_FREE char *bundled = chart_directory_find(env, settings->bundled_directory, &archive->version);
    if (!bundled && !settings->pull) {
        CLEANUP_FREE char *versions = chart_directory_describe(env, settings->bundled_directory);
        return error_set(err, ERROR_NOT_FOUND,
                         "Chart version %s is not bundled, and ENABLE_DYNAMIC_CHART_PULL is false. Bundled "
                         "versions: %s. Choose one of them, or add " CHART_NAME "-%s.tgz to HELM_CHARTS.",
                         archive->version.text, versions, archive->version.text);
    }
    uint64_t given_stamp = stamp_of(env, bundled ?: settings->keyring);
    bool has_outcome = archive->path || (archive->failure && env_boot_us(env) < archive->retry_us);
    if (!has_outcome || given_stamp != archive->given_stamp ||
        written_stamp(archive) != archive->written_stamp) {
        archive->given_stamp = given_stamp;
        begin_attempt(archive, bundled, helm_version);
    }
    return 0;
}

int archive_poll(struct archive *archive, const char *helm_version, struct error **err)
{
    archive->used_us = env_boot_us(archive->archives->shared->env);
    if (!archive->attempt && archive->readers == 0) {
        int result = refresh(archive, helm_version, err);
        if (result < 0)
            return result;
    }
    if (archive->attempt && archive->attempt->awaits_index)
        poll_index(archive);
    if (archive->attempt)
        return CHART_PENDING;
    return archive->failure ? chart_repeat_error(archive->failure, err) : 0;
}

struct archive *archives_get(struct archives *archives, const struct semver *version)
{
    struct archive *archive;
    LL_FOREACH (archives->list, archive)
        if (str_equal(archive->version.text, version->text))
            return archive;
    archive = xmalloc(sizeof(*archive));
    *archive = (struct archive){
        .version = *version, .archives = archives, .used_us = env_boot_us(archives->shared->env)};
    LL_PREPEND(archives->list, archive);
    return archive;
}

/* Takes the archive at *link out of its list. */
static void drop_archive(struct archive **link)
{
    struct archive *archive = *link;
    *link = archive->next;
    free_attempt(archive->attempt);
    error_free(archive->failure);
    free(archive->path);
    free(archive->digest);
    free(archive->app_version);
    free(archive);
}

static bool is_idle(const struct archive *archive, const struct chart_versions *running)
{
    const struct chart_shared *shared = archive->archives->shared;
    int64_t now_us = env_boot_us(shared->env);
    if (chart_versions_has(running, &archive->version))
        return false;
    return !archive->attempt && archive->readers == 0 && now_us >= archive->retry_us &&
           now_us - archive->used_us > shared->settings.cache_ttl_us;
}

void archives_evict(struct archives *archives, const struct chart_versions *running)
{
    struct env *env = archives->shared->env;
    const struct chart_settings *settings = &archives->shared->settings;
    if (settings->cache_ttl_us == 0)
        return;
    /* An earlier process may have left archives on disk. Their last use is unknown, so their idle time starts
     * when this process first lists them. */
    struct chart_versions on_disk = {0};
    (void)chart_directory_list(env, archives->copies, &on_disk, NULL);
    (void)chart_directory_list(env, settings->pull ? settings->cache_directory : NULL, &on_disk, NULL);
    EACH (version, on_disk.items, on_disk.count)
        archives_get(archives, version);
    chart_versions_done(&on_disk);
    for (struct archive **link = &archives->list; *link;) {
        if (!is_idle(*link, running)) {
            link = &(*link)->next;
            continue;
        }
        const struct semver *version = &(*link)->version;
        chart_directory_remove(env, archives->copies, version);
        /* HELM_CHARTS and the cache may be the same directory. A bundled archive must not be evicted from
         * it. */
        CLEANUP_FREE char *bundled = chart_directory_find(env, settings->bundled_directory, version);
        if (settings->pull && !bundled)
            chart_directory_remove(env, settings->cache_directory, version);
        drop_archive(link);
    }
}

void archives_done(struct archives *archives)
{
    while (archives->list)
        drop_archive(&archives->list);
    free(archives->copies);
}
