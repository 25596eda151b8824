/* SPDX-License-Identifier: Apache-2.0
 *
 * Edits are found by comparing each generation with a baseline. The baseline travels in status.observedSpec,
 * with status writes that happen anyway, so a restarted controller or a new leader continues from it:
 *
 *   {"generation": 7, "spec": <edit_settings()>, "template": <start of its digest>, "cause": <hash>,
 *    "causes": [<hashes of the change-causes of earlier edits>],
 *    "running": {"rollout": {"generation": 6, "actor": ...}}}
 *
 * "running" names the edit behind each unfinished operation. Its generation is the operation's identity. */
#include "neoset/controller/history.h"

#include "base/json_make.h"
#include "base/redact.h"
#include "journal/history.h"
#include "kube/object.h"
#include "neoset/controller/operation_names.h"
#include "neoset/controller/releases.h"
#include "neoset/model/bodies/edit.h"
#include "neoset/model/bodies/revision.h"
#include "neoset/model/rules/defaults.h"

#include <utlist.h>

#define STATUS_FIELD "observedSpec"
/* Beyond PENDING_MAX generations between two reconciles, the oldest are recorded as one edit. */
enum { PENDING_MAX = 16, DIGEST_LENGTH = 16, CAUSES_MAX = 16 };

struct set_history {
    uint64_t uid_hash;
    struct change_observer observer;
    struct change *pending;      /* generations after the baseline, oldest first */
    int64_t generation;          /* of the baseline */
    char *baseline;              /* JSON without "cause" and "running"; NULL for a new NeoSet */
    uint64_t stored_hash;        /* of status.observedSpec */
    cJSON *causes;               /* array of hashes, oldest first; NULL when there are none */
    cJSON *running;              /* operation details by kind, with "generation"; NULL when there are none */
    int64_t template_generation; /* of the last edit of the template that this process saw */
    char *late_cause;            /* annotated after late_generation, and not on its revision yet */
    int64_t late_generation;
    char *adopts;        /* the UID of the StatefulSet whose adoption is unfinished, or NULL */
    bool may_be_scaling; /* the status had no baseline, and the set has lacked a pod since */
};

/* One reconcile. */
struct recording {
    struct controller *controller;
    const struct cached_set *set;
    struct set_history *history;
};

static void drop_oldest(struct set_history *history)
{
    struct change *oldest = history->pending;
    history->pending = oldest->next;
    change_free(oldest);
}

void history_free(struct set_history *history)
{
    if (!history)
        return;
    while (history->pending)
        drop_oldest(history);
    free(history->baseline);
    json_delete(history->running);
    json_delete(history->causes);
    free(history->late_cause);
    free(history->adopts);
    free(history);
}

/* --- the baseline --------------------------------------------------------------------------------------- */

/* digest NULL: the template is that of the update revision. */
static void set_baseline(struct set_history *history, int64_t generation, const cJSON *spec,
                         const char *digest)
{
    CLEANUP_JSON cJSON *baseline = json_make("{generation: %jd, spec: %p}", generation, edit_settings(spec));
    CLEANUP_FREE char *prefix = digest ? xstrndup(digest, DIGEST_LENGTH) : NULL;
    if (prefix)
        json_add_str(baseline, "template", prefix);
    CLEANUP_FREE char *text = json_print_sorted(baseline);
    str_replace(&history->baseline, text);
    history->generation = generation;
}

static void set_running(struct set_history *history, const char *kind, cJSON *detail)
{
    if (!history->running)
        history->running = json_new_object();
    json_set_item(history->running, kind, detail);
}

/* The part of a running operation's detail that is shared through the status. */
static cJSON *shared_part(const cJSON *detail)
{
    static const char *const keys[] = {HISTORY_ACTOR, HISTORY_CHANGED_US, HISTORY_FROM,  "generation",
                                       HISTORY_TO,    HISTORY_UNDO,       RELEASE_CHART, HISTORY_USER};
    cJSON *part = json_new_object();
    for (size_t i = 0; i < ARRAY_SIZE(keys); i++)
        if (json_get(detail, keys[i]))
            json_add_item(part, keys[i], json_copy(json_get(detail, keys[i])));
    return part;
}

static void inherit_running(struct set_history *history, const cJSON *running)
{
    static const char *const kinds[] = {"rollout", "scale", "resize"};
    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
        if (!json_get(running, kinds[i]))
            continue;
        cJSON *detail = shared_part(json_get(running, kinds[i]));
        json_add_bool(detail, INHERITED, true);
        set_running(history, kinds[i], detail);
    }
}

/* An older controller or CRD stored no baseline. The status still shows whether the NeoSet was paused. */
static void derive_baseline(struct set_history *history, const cJSON *object, int64_t observed)
{
    CLEANUP_JSON cJSON *settings = edit_settings(json_get(object, "spec"));
    const char *reason = json_str(kube_object_condition(object, "Progressing"), "reason");
    if (reason && !str_equal(reason, "InvalidSpec")) {
        cJSON *strategy = json_ensure_object(settings, "updateStrategy");
        json_remove(strategy, "pause");
        json_add_bool(strategy, "pause", str_equal(json_str(object, "status", "phase"), "Paused"));
    }
    set_baseline(history, observed, settings, NULL);
}

/* Whoever wrote this status has recorded every edit up to the generation `observed`. */
static void load_baseline(struct set_history *history, const struct cached_set *set, const cJSON *object,
                          int64_t observed)
{
    CLEANUP_JSON cJSON *stored = object_parse(json_str(object, "status", STATUS_FIELD));
    json_delete(STEAL(history->running));
    bool is_valid = json_int64_or(stored, "generation", 0) == observed && json_get(stored, "spec");
    history->may_be_scaling = !is_valid;
    if (observed == set->generation)
        set_baseline(history, observed, json_get(object, "spec"), set->template_digest);
    else if (is_valid)
        set_baseline(history, observed, json_get(stored, "spec"), json_str(stored, "template"));
    else
        derive_baseline(history, object, observed);
    if (is_valid)
        inherit_running(history, json_get(stored, "running"));
    if (cJSON_IsArray(json_get(stored, "causes"))) {
        json_delete(history->causes);
        history->causes = json_copy(json_get(stored, "causes"));
    }
    if (history->observer.generation < observed)
        history->observer = (struct change_observer){
            .generation = observed,
            .redacted_hash = is_valid ? (uint32_t)json_int64_or(stored, "cause", 0) : 0};
    while (history->pending && history->pending->generation <= observed)
        drop_oldest(history);
}

/* Whether this status shows the operation as finished. Its end may be journaled only in the next reconcile,
 * which writes no status. So it is dropped from "running" now, or it would stay there. */
static bool shows_finished(const struct cached_set *set, const cJSON *status, const char *kind)
{
    if (str_equal(kind, "rollout"))
        return str_equal(json_str(status, "phase"), "Completed");
    return str_equal(kind, "scale") && json_int64_or(status, "replicas", -1) == set->spec.replicas &&
           json_int64_or(status, "availableReplicas", -1) == set->spec.replicas;
}

static void store_baseline(const struct recording *recording, cJSON *patch)
{
    const struct set_history *history = recording->history;
    cJSON *status = json_get(patch, "status");
    if (!history->baseline || json_int64_or(status, "observedGeneration", 0) != history->generation)
        return;
    CLEANUP_JSON cJSON *running = json_new_object();
    JSON_EACH (detail, history->running)
        if (!shows_finished(recording->set, status, detail->string))
            json_add_item(running, detail->string, shared_part(detail));
    CLEANUP_FREE char *running_text = json_print_sorted(running);
    CLEANUP_FREE char *causes = history->causes ? json_print(history->causes) : NULL;
    CLEANUP_FREE char *text = xasprintf("{\"cause\":%u,%s%s%s\"running\":%s,%s",
                                        history->observer.redacted_hash, causes ? "\"causes\":" : "",
                                        causes ?: "", causes ? "," : "", running_text, history->baseline + 1);
    if (text_hash64(text) != history->stored_hash)
        json_set_str(status, STATUS_FIELD, text);
}

/* --- journal and Events --------------------------------------------------------------------------------- */

static void record(const struct recording *recording, const char *kind, const cJSON *detail)
{
    const struct cached_set *set = recording->set;
    CLEANUP_JSON cJSON *stored = operation_journal_detail(set, detail);
    if (str_equal(kind, HISTORY_KIND_UNDO) && json_int64_or(detail, "generation", 0) == set->generation)
        operation_name_release(recording->controller, recording->set, detail, stored);
    if (str_equal(kind, HISTORY_KIND_SETTINGS)) {
        edit_set_summary(stored);
        /* One generation can yield several such operations, so the identity includes the summary. */
        const char *generation = json_str(stored, HISTORY_IDENTITY);
        CLEANUP_FREE char *identity =
            generation ? xasprintf("%s/%s", generation, json_str(stored, HISTORY_TO)) : NULL;
        if (identity)
            json_set_str(stored, HISTORY_IDENTITY, identity);
    }
    gateway_record_operation(recording->controller->gateway, kind,
                             &(struct kube_ref){KUBE_NEOSET, set->namespace, set->name}, stored);
}

static void announce(const struct recording *recording, const char *kind, const cJSON *detail)
{
    static const struct {
        const char *kind, *reason, *text;
        bool has_values;
    } events[] = {
        {HISTORY_KIND_PAUSE, "Paused", "Updates were paused", false},
        {HISTORY_KIND_RESUME, "Resumed", "Updates were resumed", false},
        {HISTORY_KIND_PARTITION, "PartitionChanged", "The partition was changed", true},
        {HISTORY_KIND_UNDO, "RolledBack", "The template was rolled back", true},
    };
    const struct cached_set *set = recording->set;
    EACH (event, events, ARRAY_SIZE(events)) {
        if (!str_equal(kind, event->kind))
            continue;
        CLEANUP_BUF struct buf note = BUF_INIT(SIZE_MAX);
        buf_add_text(&note, event->text);
        if (event->has_values)
            buf_addf(&note, " from %s to %s", json_str(detail, HISTORY_FROM), json_str(detail, HISTORY_TO));
        if (json_str(detail, HISTORY_ACTOR))
            buf_addf(&note, " by field manager %s", json_str(detail, HISTORY_ACTOR));
        buf_add_char(&note, '.');
        event_record_once(recording->controller->recorder,
                          &(struct event_subject){KUBE_NEOSET, set->namespace, set->name, set->uid},
                          json_int64_or(detail, "generation", 0), event->reason, buf_text(&note));
    }
}

/* Drops the edit behind an operation. If that operation never began, because the edit needed no step or was
 * replaced, the edit is recorded by itself. The history would lack it otherwise. */
static void forget_running(const struct recording *recording, const char *kind)
{
    struct set_history *history = recording->history;
    const cJSON *detail = json_get(history->running, kind);
    if (!detail)
        return;
    if (json_get(detail, HISTORY_CHANGES) && !json_get(detail, BEGUN) && !json_get(detail, HISTORY_UNDO))
        record(recording, HISTORY_KIND_SETTINGS, detail);
    json_remove(history->running, kind);
    if (!history->running->child)
        json_delete(STEAL(history->running));
}

static void take_edit(const struct recording *recording, const char *kind, const cJSON *detail)
{
    CLEANUP_JSON cJSON *own = json_copy(detail);
    const struct change *change = recording->history->pending;
    json_add_int64(own, "generation", change->generation);
    /* A patch that comes with the adoption can start a rollout, which is a release of its own. */
    if (change->replaces && !str_equal(kind, "rollout"))
        json_add_str(own, HISTORY_REPLACES, change->replaces);
    if (IS_ONE_OF(kind, "rollout", "scale", "resize")) {
        forget_running(recording, kind);
        set_running(recording->history, kind, STEAL(own));
        return;
    }
    record(recording, kind, own);
    announce(recording, kind, own);
}

/* --- edits ---------------------------------------------------------------------------------------------- */

static const struct cached_revision *find_revision(const struct recording *recording, const char *name,
                                                   const char *prefix)
{
    return release_find_revision(recording->controller, recording->set, name, prefix);
}

static char *first_image(const cJSON *template)
{
    return redact_image(json_str(json_first(json_get(template, "spec", "containers")), "image"));
}

static void take_undo(const struct recording *recording, const cJSON *rollout, const char *from_image,
                      const struct cached_revision *from, const struct cached_revision *to)
{
    CLEANUP_JSON cJSON *detail = json_copy(rollout);
    bool by_image = from_image && to->first_image && !str_equal(from_image, to->first_image);
    const char *from_name = from ? from->name : "a new template";
    json_add_str(detail, HISTORY_FROM, by_image ? from_image : from_name);
    json_add_str(detail, HISTORY_TO, by_image ? to->first_image : to->name);
    take_edit(recording, HISTORY_KIND_UNDO, detail);
}

/* The chart that a new template comes from. The NeoSet's chart label can be wrong about that: after
 * `neosetctl undo` from db-2.0 to db-1.0 it still says db-2.0, because only the template is restored. So an
 * undo and an edit by hand take the chart from a revision. */
static const char *chart_of_edit(const struct change *change, const char *actor,
                                 const struct cached_revision *from, const struct cached_revision *restored)
{
    if (change_is_by_deployment(change, actor))
        return change->chart;
    if (restored)
        return restored->chart;
    bool has_one_actor = actor && !strchr(actor, ',');
    const char *previous = from ? from->chart : NULL;
    return has_one_actor && change->chart && previous ? previous : change->chart;
}

/* previous: the template before this generation, if that was pending too and so may have no revision. */
static void take_template(const struct recording *recording, const char *old_digest, const cJSON *previous,
                          const char *digest)
{
    const struct cached_set *set = recording->set;
    const struct change *change = recording->history->pending;
    const struct cached_revision *from = find_revision(recording, set->rollout.update_revision, old_digest);
    const struct cached_revision *to = find_revision(recording, NULL, digest);
    if (old_digest ? str_starts_with(digest, old_digest) : !from || from == to || revision_matches(from, set))
        return;
    recording->history->template_generation = change->generation;
    CLEANUP_JSON cJSON *parsed = previous || !from ? NULL : object_parse(from->template_text);
    const cJSON *before = previous ?: parsed;
    CLEANUP_JSON cJSON *detail = edit_describe_template(change, before);
    /* An undo returns to a revision that is older, or that has worked before. That the revision exists is not
     * enough: the controller may have created it for this very edit, and then restarted. */
    bool is_older = to && from && to->number < from->number;
    bool is_undo = is_older || (to && cached_set_was_available_on(set, to->name));
    /* After `neosetctl undo`, managedFields still list Helm as the template's owner. Its annotation has the
     * actor. */
    if (is_undo)
        change_attribute_by_mark(change, "f:" HISTORY_UNDO_ANNOTATION, detail);
    const char *chart = chart_of_edit(change, json_str(detail, HISTORY_ACTOR), from, is_undo ? to : NULL);
    if (chart)
        json_add_str(detail, RELEASE_CHART, chart);
    if (is_undo) {
        CLEANUP_FREE char *old_image = first_image(before);
        json_add_bool(detail, HISTORY_UNDO, true);
        /* All of neosetctl's commands share a field manager, but only `undo` marks the revision. */
        if (str_equal(json_str(detail, HISTORY_ACTOR), "neosetctl") &&
            !release_is_marked_as_undo(recording->controller, set, to))
            json_add_bool(detail, HISTORY_APPLIED, true);
        take_undo(recording, detail, old_image, from, to);
    }
    take_edit(recording, "rollout", detail);
}

/* Returns false if an earlier edit had this change-cause, which must be redacted. */
static bool remember_cause(struct set_history *history, const char *cause)
{
    CLEANUP_FREE char *hash = xasprintf("%08x", (uint32_t)text_hash64(cause));
    if (json_has_str(history->causes, hash))
        return false;
    if (!history->causes)
        history->causes = json_new_array();
    json_append_str(history->causes, hash);
    if (cJSON_GetArraySize(history->causes) > CAUSES_MAX)
        json_delete(cJSON_DetachItemViaPointer(history->causes, history->causes->child));
    return true;
}

/* `helm rollback`, or applying an earlier manifest, brings back that manifest's change-cause too. That text
 * describes the original edit, so it is not recorded as the cause of the rollback. */
static void drop_old_cause(const struct recording *recording, const char *old_digest, const char *digest)
{
    struct change *change = recording->history->pending;
    bool is_old = change->cause && !remember_cause(recording->history, change->cause);
    if (!is_old || !*digest)
        return;
    bool keeps_template = old_digest && str_starts_with(digest, old_digest);
    if (!keeps_template && find_revision(recording, NULL, digest))
        free(STEAL(change->cause));
}

static void take_generation(const struct recording *recording, const cJSON *previous_template)
{
    struct set_history *history = recording->history;
    const struct change *change = history->pending;
    const cJSON *template = json_get(change->spec, "template");
    char digest[sizeof(recording->set->template_digest)] = "";
    if (change->generation == recording->set->generation)
        memcpy(digest, recording->set->template_digest, sizeof(digest));
    else if (cJSON_IsObject(template))
        defaults_digest_template(template, digest);
    CLEANUP_JSON cJSON *baseline = object_parse(history->baseline);
    drop_old_cause(recording, json_str(baseline, "template"), digest);
    if (baseline) {
        CLEANUP_JSON cJSON *settings = edit_settings(change->spec);
        CLEANUP_JSON cJSON *details = edit_describe_settings(change, json_get(baseline, "spec"), settings);
        JSON_EACH (detail, details)
            take_edit(recording, detail->string, detail);
        if (*digest)
            take_template(recording, json_str(baseline, "template"), previous_template, digest);
    } else {
        CLEANUP_JSON cJSON *creation = change_describe_whole(change);
        take_edit(recording, "scale", creation);
    }
    set_baseline(history, change->generation, change->spec, *digest ? digest : NULL);
}

static void take_pending(const struct recording *recording)
{
    struct set_history *history = recording->history;
    CLEANUP_JSON cJSON *previous = NULL;
    while (history->pending) {
        const cJSON *template = json_get(previous, "template");
        take_generation(recording, cJSON_IsObject(template) ? template : NULL);
        json_delete(previous);
        previous = STEAL(history->pending->spec);
        drop_oldest(history);
    }
}

static void add_pending(struct set_history *history, struct change *change)
{
    LL_APPEND(history->pending, change);
    int count = 0;
    LL_COUNT(history->pending, change, count);
    if (count <= PENDING_MAX)
        return;
    drop_oldest(history);
    /* The oldest entry now stands for several edits, so no single writer, time or user is known for it. */
    history->pending->writer = NULL;
    history->pending->seen_us = 0;
    free(STEAL(history->pending->user));
}

static struct set_history *history_of(struct set_group *group)
{
    struct set_state *state = controller_state_of(group);
    uint64_t uid_hash = text_hash64(group->set->uid);
    /* The history starts anew for a recreated NeoSet, and after an etcd restore, which takes the generation
     * back. */
    if (!state->history || state->history->uid_hash != uid_hash ||
        state->history->observer.generation > group->set->generation) {
        history_free(state->history);
        state->history = xcalloc(1, sizeof(*state->history));
        state->history->uid_hash = uid_hash;
    }
    return state->history;
}

/* An adoption makes two edits: it creates the NeoSet with an annotation, and removes that as it unpauses the
 * NeoSet. change is NULL if this version has no new generation. */
static void follow_adoption(struct set_history *history, const cJSON *object, struct change *change)
{
    const char *annotation = kube_object_annotation(object, NEOSET_ADOPTS_ANNOTATION);
    CLEANUP_FREE char *before = STEAL(history->adopts);
    if (annotation) /* without NEOSET_ADOPTS_GONE */
        history->adopts = xstrndup(annotation, strcspn(annotation, ","));
    if (change && change->generation == 1)
        change->replaces = xstrdup_or_null(history->adopts);
    else if (change && !annotation)
        change->replaces = STEAL(before);
}

void history_observe(struct controller *controller, const cJSON *object, bool is_next)
{
    const char *namespace = kube_object_namespace(object), *name = kube_object_name(object);
    struct set_group *group = namespace && name ? cache_find_group(controller->store, namespace, name) : NULL;
    const struct cached_set *set = group ? group->set : NULL;
    if (!set || !set->uid || !str_equal(set->version, kube_object_version(object)))
        return;
    struct set_history *history = history_of(group);
    const char *stored = json_str(object, "status", STATUS_FIELD);
    uint64_t stored_hash = stored ? text_hash64(stored) : 0;
    bool is_active = controller_may_plan(controller);
    int64_t observed = set->observed_generation;
    /* On a standby, a changed status.observedSpec comes from the leader, and replaces this process's
     * baseline. */
    bool is_foreign = !is_active && observed == history->generation && stored_hash != history->stored_hash;
    bool has_valid_status = observed > 0 && observed <= set->generation;
    if (has_valid_status && (observed > history->generation || is_foreign))
        load_baseline(history, set, object, observed);
    history->stored_hash = stored_hash;
    const struct change_observer before = history->observer;
    struct change *change = change_observe(&history->observer, object, is_next, env_wall_us(controller->env));
    follow_adoption(history, object, change);
    if (change) {
        if (manager_services(controller->manager)->records_users)
            change_take_user(change, object, before.generation);
        add_pending(history, change);
        /* A new NeoSet gets its baseline at once, which writes nothing to the journal. Otherwise each of many
         * new NeoSets would hold a copy of its spec until its first reconcile. */
        if (!history->baseline)
            take_pending(&(struct recording){controller, set, history});
    } else if (is_active && is_next && change_cause_differs(&before, &history->observer)) {
        CLEANUP_JSON cJSON *detail = change_describe_cause(object);
        if (detail && change_cause_follows_edit(&history->observer)) {
            operation_add_identity(detail, HISTORY_FOLLOWS, set, set->generation);
            str_replace(&history->late_cause, json_str(detail, HISTORY_CAUSE));
            history->late_generation = set->generation;
        }
        if (json_str(detail, HISTORY_CAUSE))
            (void)remember_cause(history, json_str(detail, HISTORY_CAUSE));
        if (detail)
            record(&(struct recording){controller, set, history}, HISTORY_KIND_SETTINGS, detail);
    }
}

/* --- operations ----------------------------------------------------------------------------------------- */

int64_t history_rollout_changed_us(const struct set_history *history)
{
    return history ? json_int64_or(json_get(history->running, "rollout"), HISTORY_CHANGED_US, 0) : 0;
}

static cJSON *annotations_of(struct step_request *step)
{
    return json_ensure_object(json_ensure_object(step->body, "metadata"), "annotations");
}

/* Copies the edit's actor, change-cause and chart to its revision, for readers that have no journal. A
 * revision that an undo reuses loses the annotations of its earlier edit. */
static void annotate_revision(const struct recording *recording, struct step_request *step)
{
    const cJSON *running = recording->history->running;
    const cJSON *edit = json_get(running, recording->set->generation == 1 ? "scale" : "rollout");
    const char *chart = json_get(running, "rollout") ? json_str(running, "rollout", RELEASE_CHART)
                                                     : json_str(running, "scale", HISTORY_CHART);
    if (json_int64_or(edit, "generation", 0) != recording->set->generation)
        edit = NULL;
    const struct cached_revision *replaced =
        release_of_template(recording->controller, recording->set).replaced;
    const char *const annotations[][2] = {{HISTORY_ACTOR_ANNOTATION, json_str(edit, HISTORY_ACTOR)},
                                          {CHANGE_CAUSE_ANNOTATION, json_str(edit, HISTORY_CAUSE)},
                                          {HISTORY_CHART_ANNOTATION, chart},
                                          {HISTORY_REPLACES_ANNOTATION, replaced ? replaced->name : NULL}};
    bool is_reused = step->kind == STEP_PATCH && recording->set->generation > 1;
    for (size_t i = 0; i < ARRAY_SIZE(annotations); i++)
        if (annotations[i][1])
            json_set_str(annotations_of(step), annotations[i][0], annotations[i][1]);
        else if (is_reused)
            json_add_item(annotations_of(step), annotations[i][0], cJSON_CreateNull());
}

/* Copies a change-cause that was annotated after an edit of the template to its revision. It tries once. */
static void add_late_cause(const struct recording *recording, struct neoset_decision *decision)
{
    struct set_history *history = recording->history;
    const struct cached_set *set = recording->set;
    if (history->late_generation != history->template_generation)
        free(STEAL(history->late_cause));
    if (!history->late_cause || decision->step_count > 0)
        return;
    const struct cached_revision *revision = find_revision(recording, set->rollout.update_revision, NULL);
    if (!revision || !revision_matches(revision, set))
        return;
    CLEANUP_FREE char *cause = STEAL(history->late_cause);
    const struct journal_open_operation *rollout =
        operation_find_open(recording->controller, recording->set, "rollout");
    struct step_request *step = step_request_make(STEP_PATCH, KUBE_REVISION, set->namespace, revision->name);
    step->uid = xstrdup(revision->uid);
    step->version = xstrdup(revision->version);
    step->body = json_new_object();
    json_add_str(annotations_of(step), CHANGE_CAUSE_ANNOTATION, cause);
    step->fingerprint = xasprintf("cause/%08x", (uint32_t)text_hash64(cause));
    step->reason = xasprintf("copy the change-cause to revision %s", revision->name);
    step->operation_kind = xstrdup(rollout ? "rollout" : "cleanup");
    step->operation_resource = KUBE_NEOSET;
    step->operation_namespace = xstrdup(set->namespace);
    step->operation_name = xstrdup(set->name);
    step->go_to = rollout ? xstrdup_or_null(rollout->go_to) : NULL;
    APPEND(decision->steps, decision->step_count, step);
}

static void take_end(const struct recording *recording, const struct neoset_operation_end *end)
{
    cJSON *detail = json_get(recording->history->running, end->kind);
    if (!detail)
        return;
    if (operation_find_open(recording->controller, recording->set, end->kind))
        operation_mark_begun(detail);
    /* The previous leader made every write of this operation, so neither journal would have its end. That
     * cannot happen to a rollout, which always ends with a write. */
    bool was_only_inherited = json_get(detail, INHERITED) && !json_get(detail, BEGUN);
    if (was_only_inherited && !str_equal(end->kind, "rollout") &&
        gateway_has_seen_other_leader(recording->controller->gateway))
        record(recording, end->kind, detail);
    forget_running(recording, end->kind);
}

/* The step creates the template's revision, or reuses an earlier one for it. */
static bool writes_newest_revision(const struct step_request *step)
{
    if (step->resource != KUBE_REVISION || !step->fingerprint)
        return false;
    return str_starts_with(step->fingerprint, "revision/") || str_starts_with(step->fingerprint, "renumber/");
}

void history_follow(struct controller *controller, struct set_group *group, struct neoset_decision *decision)
{
    if (!group->set->uid)
        return;
    const struct recording recording = {controller, group->set, history_of(group)};
    take_pending(&recording);
    if (group->pod_count >= (size_t)group->set->spec.replicas)
        recording.history->may_be_scaling = false;
    bool may_end_first = false;
    EACH (end, decision->ends, decision->end_count) {
        may_end_first |= end->before_steps;
        if (!end->before_steps)
            take_end(&recording, end);
    }
    for (size_t i = 0; i < decision->step_count; i++) {
        struct step_request *step = decision->steps[i];
        if (!json_get(recording.history->running, "scale") && !recording.history->may_be_scaling)
            operation_rename_repair(controller, group, step);
        cJSON *detail = json_get(recording.history->running, step->operation_kind);
        if (!operation_rename_adoption(controller, group, step, detail))
            operation_describe_step(controller, group->set, step, detail, may_end_first);
        if (writes_newest_revision(step))
            annotate_revision(&recording, step);
        if (step->kind == STEP_ADVANCE)
            store_baseline(&recording, step->body);
    }
    add_late_cause(&recording, decision);
    store_baseline(&recording, decision->status_patch);
}

void history_continue(struct controller *controller, struct set_group *group,
                      const struct neoset_decision *decision)
{
    if (!group->set->uid || !gateway_has_seen_other_leader(controller->gateway))
        return;
    const struct set_history *history = history_of(group);
    for (size_t i = 0; i < decision->unfinished_count; i++) {
        struct step_request *operation = decision->unfinished[i];
        cJSON *detail = json_get(history->running, operation->operation_kind);
        if ((!json_get(detail, INHERITED) && !json_get(detail, BEGUN)) ||
            operation_find_open(controller, group->set, operation->operation_kind))
            continue;
        operation_describe_step(controller, group->set, operation, detail, false);
        gateway_begin_operation(controller->gateway, operation);
    }
}
