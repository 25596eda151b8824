/* SPDX-License-Identifier: Apache-2.0
 *
 * The render backup: a Secret with the snapshots (plan/unstable.h) of the running and the next chart version.
 * Its one key holds {VERSION: snapshot}. It has no release labels, so lists skip it and an uninstall leaves
 * it to the garbage collector. */
#include "kube/manifest.h"
#include "kube/pem.h"
#include "release/controller/pass.h"
#include "release/plan/hook.h"
#include "release/plan/unstable.h"

#define DATA_KEY "renders"
enum { SECRET_MAX = 1024 * 1024 };

static const struct kube_ref *backup_ref(struct pass *pass)
{
    CLEANUP_FREE char *name = xasprintf("%s" RELEASE_BACKUP_SUFFIX, pass->release->name);
    return &pass_object(pass, &(struct kube_ref){KUBE_SECRET, pass->release->namespace, name})->ref;
}

/* NULL: missing or damaged. */
static cJSON *decode(const cJSON *secret)
{
    const char *encoded = json_path_str(secret, "data", DATA_KEY, NULL);
    CLEANUP_FREE char *text = NULL;
    cJSON *snapshots = NULL;
    if (encoded && kube_base64_decode(encoded, DATA_KEY, &text, NULL) == 0)
        (void)json_parse(text, strlen(text), &snapshots, NULL);
    return snapshots;
}

enum progress backup_read(struct pass *pass, const struct chart_render *render, cJSON **ret)
{
    if (!chart_render_is_unstable(render))
        return DONE;
    const struct release *release = pass->release;
    const cJSON *live = NULL;
    AWAIT(pass_get(pass, backup_ref(pass), &live));
    CLEANUP_JSON cJSON *stored = decode(live);
    const cJSON *const earlier[] = {json_get(stored, render->version),
                                    release->running ? release->running->snapshot : NULL,
                                    release->newest ? release->newest->snapshot : NULL};
    *ret = unstable_snapshot(render, earlier, ARRAY_SIZE(earlier));
    return DONE;
}

static enum progress write_secret(struct pass *pass, const cJSON *live, const cJSON *snapshots)
{
    const struct kube_ref *ref = backup_ref(pass);
    if (live && !str_equal(json_str(live, "type"), RELEASE_BACKUP_TYPE))
        return pass_because(pass, FAILED,
                            "Secret %s exists and is not a render backup. Move its data to another Secret "
                            "and delete it.",
                            ref->name);
    CLEANUP_FREE char *text = json_print_sorted(snapshots);
    if (strlen(text) > SECRET_MAX)
        return pass_because(pass, FAILED,
                            "The objects with generated values exceed the 1 MiB that Secret %s can hold. Set "
                            "those values in spec.chart.values; the UnstableRender Event names the objects.",
                            ref->name);
    CLEANUP_JSON cJSON *body = kube_manifest(KUBE_SECRET, ref->namespace, ref->name);
    json_append_item(json_add_array(json_get(body, "metadata"), "ownerReferences"),
                     kube_owner_reference(KUBE_GITLABCORE, pass->release->name, pass->release->uid, true));
    json_add_str(body, "type", RELEASE_BACKUP_TYPE);
    CLEANUP_FREE char *encoded = kube_base64_encode(text);
    json_add_str(json_add_object(body, "data"), DATA_KEY, encoded);
    CLEANUP_FREE char *digest = release_digest(body); /* stays in memory, to limit retries */
    bool hooks_follow = hook_run_read(pass->core, pass->chart->version).state == HOOK_RUN_DUE;
    const struct write write = {hooks_follow ? OPERATION_HOOKS : OPERATION_RELEASE, ref, live,
                                "Back up the objects with generated values"};
    return pass_apply(pass, &write, body, RELEASE_FIELD_MANAGER, digest);
}

static enum progress back_up(struct pass *pass)
{
    const struct object_set *running = pass->is_hop ? pass->release->running : NULL;
    if (!pass->chart->snapshot && !(running && running->snapshot))
        return DONE;
    const cJSON *live = NULL;
    AWAIT(pass_get(pass, backup_ref(pass), &live));
    CLEANUP_JSON cJSON *stored = decode(live);
    const char *version = pass->target.running.text;
    const cJSON *previous = running ? running->snapshot : json_get(stored, version);
    CLEANUP_JSON cJSON *wanted = json_new_object();
    if (pass->is_hop && previous)
        json_add_item(wanted, version, json_copy(previous));
    if (pass->chart->snapshot)
        json_set_item(wanted, pass->chart->version, json_copy(pass->chart->snapshot));
    /* Other versions go with the next write. */
    bool is_current = kube_object_is_owned_by(live, pass->release->uid);
    for (const cJSON *snapshot = wanted->child; snapshot && is_current; snapshot = snapshot->next)
        is_current = json_equal(json_get(stored, snapshot->string), snapshot);
    return is_current ? DONE : write_secret(pass, live, wanted);
}

/* Runs before hooks and applies, so that the next leader finds every generated value that is in use. */
bool task_back_up(struct pass *pass)
{
    enum progress progress = back_up(pass);
    if (progress == WAITING || progress == FAILED) {
        pass_condition(pass, INITIALIZED, false, progress == FAILED ? "ApplyFailed" : "PreparingChart", "%s",
                       pass->why);
        pass_limit(pass, SCOPE_REPAIR);
    }
    return progress != PENDING;
}
