/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/chart/renderer.h"

#include "gitlab/release/chart/quote.h"
#include "gitlab/release/chart/render_file.h"

#include <utlist.h>

enum { FILE_MAX = HELM_OUTPUT_MAX + (1 << 20) };
static const int64_t idle_us = 600 * US_PER_S;

/* Loading the slot's file, or rendering twice and writing it. Background jobs write only to this. */
struct render_work {
    struct archive *archive; /* NULL: loading */
    enum helm_program program;
    char *inputs;
    char *setup;
    cJSON *values;
    char *kube_version;
    char *api_versions;
    int exit_code; /* of the last run of Helm, as are the next three */
    char *problem;
    char *errors;
    char *errors_head;
    char *output;
    char *second_output; /* NULL: the same */
    struct stored_render stored;
    char *warnings;
    char *unstable;
    struct error *failure;
    int64_t retry_delay_us;
};

/* One version of one release. */
struct render_slot {
    struct renderer *renderer;
    char *namespace;
    char *name;
    struct semver version;
    char *file_name;
    bool running;   /* this is the release's status.version */
    bool forgotten; /* goes when its work ends */
    bool loaded;
    bool warned_unavailable;
    int64_t used_us;
    struct stored_render stored;
    char *warnings; /* not delivered yet */
    char *unstable;
    struct render_work *work;
    struct render_work *failed;
    int64_t retry_us;
    struct render_slot *next;
};

static struct chart_shared *shared_of(const struct render_slot *slot)
{
    return slot->renderer->archives->shared;
}

static void free_work(struct render_work *work)
{
    if (!work)
        return;
    char *const texts[] = {work->inputs,        work->setup,    work->kube_version, work->api_versions,
                           work->problem,       work->errors,   work->errors_head,  work->output,
                           work->second_output, work->warnings, work->unstable};
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        free(texts[i]);
    json_delete(work->values);
    stored_render_done(&work->stored);
    error_free(work->failure);
    free(work);
}

static void free_slot(struct render_slot *slot)
{
    free_work(slot->work);
    free_work(slot->failed);
    stored_render_done(&slot->stored);
    free(slot->namespace);
    free(slot->name);
    free(slot->file_name);
    free(slot->warnings);
    free(slot->unstable);
    free(slot);
}

static void drop_unused_slots(struct renderer *renderer)
{
    int64_t now_us = env_boot_us(renderer->archives->shared->env);
    for (struct render_slot **link = &renderer->slots; *link;) {
        struct render_slot *slot = *link;
        if (!slot->work && (slot->forgotten || (!slot->running && now_us - slot->used_us > idle_us))) {
            *link = slot->next;
            free_slot(slot);
        } else {
            link = &slot->next;
        }
    }
}

static bool is_of_release(const struct render_slot *slot, const char *namespace, const char *name)
{
    return str_equal(slot->name, name) && str_equal(slot->namespace, namespace);
}

/* Kubernetes names have no underscore, so two releases never get the same file name or prefix. */
static char *file_name_of(const char *namespace, const char *name, const char *version)
{
    return xasprintf("%s_%s_%s", namespace, name, version);
}

static struct render_slot *use_slot(struct renderer *renderer, const char *namespace, const char *name,
                                    const struct semver *version)
{
    struct render_slot *slot = renderer->slots;
    while (slot && !(is_of_release(slot, namespace, name) && str_equal(slot->version.text, version->text)))
        slot = slot->next;
    if (!slot) {
        slot = xmalloc(sizeof(*slot));
        *slot = (struct render_slot){.renderer = renderer,
                                     .namespace = xstrdup(namespace),
                                     .name = xstrdup(name),
                                     .version = *version,
                                     .file_name = file_name_of(namespace, name, version->text)};
        LL_PREPEND(renderer->slots, slot);
    }
    slot->forgotten = false;
    slot->used_us = env_boot_us(shared_of(slot)->env);
    return slot;
}

static void end_work(void *context)
{
    struct render_slot *slot = context;
    struct chart_shared *shared = shared_of(slot);
    struct render_work *work = STEAL(slot->work);
    if (work->archive)
        work->archive->readers--;
    free_work(STEAL(slot->failed));
    if (work->failure) {
        slot->failed = work;
        /* The retry delay starts only when poll_render() first reports the failure. The caller may have
         * stopped waiting, and would otherwise never see it. */
        slot->retry_us = INT64_MAX;
    } else {
        slot->loaded = true;
        stored_render_done(&slot->stored);
        slot->stored = work->stored;
        work->stored = (struct stored_render){0};
        str_replace(&slot->warnings, work->warnings);
        str_replace(&slot->unstable, work->unstable);
        free_work(work);
    }
    if (slot->forgotten) {
        chart_remove_file(shared->env, slot->renderer->directory, slot->file_name);
        drop_unused_slots(slot->renderer);
    }
    chart_changed(shared);
}

/* In the background. A file that is missing or damaged is rendered again. */
static void load_file(void *context)
{
    const struct render_slot *slot = context;
    CLEANUP_FREE char *path = xasprintf("%s/%s", slot->renderer->directory, slot->file_name);
    CLEANUP_BUF struct buf file = BUF_INIT(FILE_MAX);
    if (env_read_file(shared_of(slot)->env, path, &file, NULL) == 0)
        (void)render_file_parse(&file, slot->namespace, slot->version.text, &slot->work->stored, NULL);
}

static void format_file(const struct render_slot *slot, const char *output, const char *second_output,
                        struct buf *file)
{
    struct render_work *work = slot->work;
    struct chart_render *first = NULL, *second = NULL;
    if (second_output && chart_render_parse(output, strlen(output), slot->namespace, &first, NULL) == 0 &&
        chart_render_parse(second_output, strlen(second_output), slot->namespace, &second, NULL) == 0)
        work->unstable = chart_render_mark_unstable(first, second);
    chart_render_unref(second);
    CLEANUP_FREE char *warnings = work->errors[0] ? chart_quote(work->errors_head, work->errors) : NULL;
    render_file_format(work->inputs, work->setup, work->archive->app_version, output, warnings, first, file);
    chart_render_unref(first);
}

/* Fills file and the work's render, or returns why the output cannot be used. */
static char *parse_output(const struct render_slot *slot, struct buf *file)
{
    struct render_work *work = slot->work;
    CLEANUP_FREE char *output = STEAL(work->output);
    CLEANUP_FREE char *second_output = STEAL(work->second_output);
    if (work->exit_code != 0) {
        const struct child_result result = {.exit_code = work->exit_code,
                                            .errors = work->errors,
                                            .errors_head = work->errors_head,
                                            .problem = work->problem};
        return helm_failure(&result);
    }
    format_file(slot, output, second_output, file);
    free(STEAL(output));
    CLEANUP_ERROR struct error *err = NULL;
    if (render_file_parse(file, slot->namespace, slot->version.text, &work->stored, &err) < 0)
        return chart_quote(NULL, error_text(err));
    if (work->stored.render->count == 0)
        return xstrdup("Helm rendered no objects"); /* cleanup would delete the whole release */
    if (work->stored.render->warnings)
        work->warnings = xasprintf("Helm printed warnings for chart %s." CHART_QUOTE "%s", slot->version.text,
                                   work->stored.render->warnings);
    return NULL;
}

/* In the background. A render is not used before it is on disk, or a restart would change its passwords. */
static void store_output(void *context)
{
    const struct render_slot *slot = context;
    struct render_work *work = slot->work;
    CLEANUP_BUF struct buf file = {0};
    CLEANUP_FREE char *problem = parse_output(slot, &file);
    CLEANUP_ERROR struct error *err = NULL;
    work->retry_delay_us = problem ? CHART_RETRY_LATE_US : CHART_RETRY_SOON_US;
    if (problem)
        error_set(&work->failure, ERROR_INVALID,
                  "Chart version %s does not render. Correct spec.chart.values, or choose another "
                  "version." CHART_QUOTE "%s",
                  slot->version.text, problem);
    else if (chart_write_file(shared_of(slot)->env, slot->renderer->directory, slot->file_name, &file, NULL,
                              &err) < 0)
        error_set(&work->failure, ERROR_FAILED,
                  "Cannot store the render of chart version %s: %s. Make sure that the directory is writable "
                  "and has free space.",
                  slot->version.text, error_text(err));
}

static void run_helm(struct render_slot *slot);

static void on_rendered(void *context, const struct child_result *result)
{
    struct render_slot *slot = context;
    struct render_work *work = slot->work;
    if (helm_check_started(result, &work->failure) < 0) {
        work->retry_delay_us = CHART_RETRY_SOON_US;
        end_work(slot);
        return;
    }
    work->exit_code = result->exit_code;
    str_replace(&work->problem, result->problem);
    str_replace(&work->errors, result->errors);
    str_replace(&work->errors_head, result->errors_head);
    if (result->exit_code == 0 && strlen(result->output) != result->output_length) {
        work->exit_code = 1;
        str_replace(&work->errors, "Helm's output holds a zero byte");
    } else if (result->exit_code == 0 && !work->output) {
        work->output = xstrdup(result->output);
        run_helm(slot); /* once more, to find the objects that hold random values */
        return;
    } else if (result->exit_code == 0 && !str_equal(work->output, result->output)) {
        work->second_output = xstrdup(result->output);
    }
    chart_background(shared_of(slot), store_output, end_work, slot);
}

static void run_helm(struct render_slot *slot)
{
    const struct render_work *work = slot->work;
    const struct chart_request request = {.name = slot->name,
                                          .namespace = slot->namespace,
                                          .values = work->values,
                                          .kube_version = work->kube_version,
                                          .api_versions = work->api_versions};
    helm_template(slot->renderer->archives->helm, work->program, work->archive->path, &request, on_rendered,
                  slot);
}

static enum helm_program program_of(const struct render_slot *slot, const struct chart_request *request)
{
    return request->keeps_helm ? HELM_DEFAULT : helm_program_for(&slot->version);
}

static int poll_render(struct render_slot *slot, struct archive *archive, const char *helm_version,
                       const struct chart_request *request, const char *inputs, struct error **err)
{
    CLEANUP_FREE char *kinds = chart_digest(request->api_versions, strlen(request->api_versions));
    CLEANUP_FREE char *cluster = xasprintf(" %s %s", request->kube_version, kinds);
    CLEANUP_FREE char *setup = xasprintf("%s %s%s", archive->digest, helm_version, cluster);
    const struct stored_render *stored = &slot->stored;
    const struct render_work *failed = slot->failed;
    int64_t now_us = env_boot_us(shared_of(slot)->env);
    if (str_equal(stored->inputs, inputs) && str_equal(stored->setup, setup) && !stored->unmarked_output)
        return 0;
    if (failed && str_equal(failed->inputs, inputs) && str_equal(failed->setup, setup) &&
        now_us < slot->retry_us) {
        slot->retry_us = MIN(slot->retry_us, now_us + failed->retry_delay_us);
        return chart_repeat_error(failed->failure, err);
    }
    if (slot->work)
        return CHART_PENDING;
    slot->work = xmalloc(sizeof(*slot->work));
    *slot->work = (struct render_work){.archive = archive,
                                       .program = program_of(slot, request),
                                       .inputs = xstrdup(inputs),
                                       .setup = xstrdup(setup),
                                       .values = json_copy(request->values),
                                       .kube_version = xstrdup(request->kube_version),
                                       .api_versions = xstrdup(request->api_versions)};
    /* An older controller's file does not mark the objects with random values, so the chart must be rendered
     * again to find them. The stored output has the passwords that are in use. So it counts as the first of
     * the two renders, even with a newer Helm. */
    if (stored->unmarked_output && str_equal(stored->inputs, inputs) &&
        str_starts_with(stored->setup, archive->digest) && str_ends_with(stored->setup, cluster))
        slot->work->output = xstrdup(stored->unmarked_output);
    archive->readers++;
    run_helm(slot);
    return CHART_PENDING;
}

static void warn_unavailable(struct render_slot *slot, const struct error *failure)
{
    if (!failure || slot->warned_unavailable)
        return;
    slot->warned_unavailable = true;
    free(slot->warnings);
    slot->warnings =
        xasprintf("Using the stored render; a change of the spec cannot be applied. %s", failure->text);
}

int renderer_poll(struct renderer *renderer, const struct chart_request *request, const char *inputs,
                  struct render_outcome *ret, struct error **err)
{
    struct semver version;
    if (!semver_parse(request->version, &version))
        return error_set(err, ERROR_INVALID,
                         "The chart version is not valid. Set spec.version to a version such as 9.9.1.");
    struct render_slot *slot = use_slot(renderer, request->namespace, request->name, &version);
    if (!slot->loaded && !slot->work) {
        slot->work = xcalloc(1, sizeof(*slot->work));
        chart_background(shared_of(slot), load_file, end_work, slot);
    }
    if (!slot->loaded)
        return CHART_PENDING;

    struct archive *archive = archives_get(renderer->archives, &version);
    struct helm *helm = renderer->archives->helm;
    const char *helm_version = "";
    CLEANUP_ERROR struct error *failure = NULL;
    int result = helm_poll_version(helm, helm_program_for(&version), &helm_version, &failure);
    if (result == 0)
        result = archive_poll(archive, helm_version, &failure);
    if (result == 0)
        result = helm_poll_version(helm, program_of(slot, request), &helm_version, &failure);
    if (result == 0) {
        slot->warned_unavailable = false;
        result = poll_render(slot, archive, helm_version, request, inputs, err);
    } else if ((failure || archive->needs_repository) && slot->running &&
               str_equal(slot->stored.inputs, inputs)) {
        /* The chart or Helm is unavailable, but the stored render is of the running version and the same
         * values. It was verified when it was rendered, so drift can still be repaired from it. */
        warn_unavailable(slot, failure);
        result = 0;
    } else if (failure) {
        ret->pull_failed = archive->pulled;
        return chart_repeat_error(failure, err);
    }
    if (result == 0) {
        ret->render = slot->stored.render;
        ret->lacks_helm4 = helm_is_missing(helm, helm_program_for(&version));
        ret->warnings = STEAL(slot->warnings);
        ret->unstable = STEAL(slot->unstable);
    }
    return result;
}

struct removal {
    const struct renderer *renderer;
    const char *prefix;
    const struct semver *below; /* NULL: all */
};

static void remove_if_matching(void *context, const char *name)
{
    const struct removal *removal = context;
    struct semver version;
    if (!str_starts_with(name, removal->prefix))
        return;
    if (!removal->below || (semver_parse(name + strlen(removal->prefix), &version) &&
                            semver_compare(&version, removal->below) < 0))
        chart_remove_file(removal->renderer->archives->shared->env, removal->renderer->directory, name);
}

static void remove_files(const struct renderer *renderer, const char *namespace, const char *name,
                         const struct semver *below)
{
    CLEANUP_FREE char *prefix = file_name_of(namespace, name, "");
    struct removal removal = {.renderer = renderer, .prefix = prefix, .below = below};
    (void)env_list_directory(renderer->archives->shared->env, renderer->directory, remove_if_matching,
                             &removal, NULL);
}

void renderer_keep(struct renderer *renderer, const char *namespace, const char *name,
                   const struct semver *version)
{
    const struct render_slot *kept = use_slot(renderer, namespace, name, version);
    if (kept->running)
        return;
    for (struct render_slot *slot = renderer->slots; slot; slot = slot->next)
        if (is_of_release(slot, namespace, name))
            slot->running = slot == kept;
    /* A release is never downgraded, so the renders of older versions are of no more use. */
    remove_files(renderer, namespace, name, version);
}

void renderer_forget(struct renderer *renderer, const char *namespace, const char *name)
{
    for (struct render_slot *slot = renderer->slots; slot; slot = slot->next)
        if (is_of_release(slot, namespace, name)) {
            slot->forgotten = true;
            slot->running = false;
        }
    drop_unused_slots(renderer);
    remove_files(renderer, namespace, name, NULL);
}

void renderer_evict(struct renderer *renderer)
{
    drop_unused_slots(renderer);
    struct chart_versions running = {0};
    for (const struct render_slot *slot = renderer->slots; slot; slot = slot->next)
        if (slot->running)
            chart_versions_add(&running, &slot->version);
    archives_evict(renderer->archives, &running);
    chart_versions_done(&running);
}

void renderer_done(struct renderer *renderer)
{
    struct render_slot *slot, *next;
    LL_FOREACH_SAFE (renderer->slots, slot, next)
        free_slot(slot);
    free(renderer->directory);
}
