/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/observed/observations_internal.h"

#include "base/time_text.h"
#include "neoset/model/observed/bounded_list.h"
#include "neoset/model/rules/prefetch_state.h"

#define DRY_RUN_FIRST_US (5 * US_PER_S)
#define DRY_RUN_MOST_US (300 * US_PER_S)
/* The back-off before a pod that has ended, as by an eviction, is recreated. A StatefulSet does that at once,
 * so this is only long enough to prevent a hot loop. */
#define REPAIR_FIRST_US (1 * US_PER_S)
#define REPAIR_MOST_US (5 * US_PER_S)
/* A pod that ran this long resets the backoff. */
#define REPAIR_FORGET_US (600 * US_PER_S)
enum { LOOKUPS_MAX = 16, REPAIRS_MAX = 256, PREFETCHES_MAX = 512 };

struct lookup {
    struct lookup *next;
    char *revision;
    enum lookup_state state;
    int64_t since_boot_us;
    int64_t asked_boot_us;
};

/* The recreations of one ordinal's failed pod. */
struct repair {
    struct repair *next;
    int ordinal;
    int count;
    int64_t last_boot_us;
};

struct observations *observations_make(void)
{
    struct observations *observed = xcalloc(1, sizeof(*observed));
    observed->refusals = refusals_make();
    observed->gone_ready_boot_us = NEOSET_NEVER;
    return observed;
}

static void free_lookup(struct lookup *lookup)
{
    free(lookup->revision);
    free(lookup);
}

static void free_prefetch(struct prefetch_observation *prefetch)
{
    free(prefetch->name);
    free(prefetch->message);
    free(prefetch);
}

void observations_free(struct observations *observed)
{
    if (!observed)
        return;
    observations_free_pods(observed);
    refusals_free(observed->refusals);
    BOUNDED_LIST_FREE(observed->lookups, free_lookup);
    BOUNDED_LIST_FREE(observed->repairs, free);
    BOUNDED_LIST_FREE(observed->prefetches, free_prefetch);
    free(observed->dry_run_revision);
    free(observed->dry_run_message);
    json_delete(observed->admissions);
    budget_free(observed->budget);
    json_delete(observed->resize_events);
    free(observed);
}

void neoset_note_budget(struct observations *observed, struct budget *budget)
{
    budget_free(observed->budget);
    observed->budget = budget;
}

const struct budget *observed_budget(const struct observations *observed, const char *name)
{
    return observed->budget && str_equal(observed->budget->name, name) ? observed->budget : NULL;
}

void neoset_note_resize_events(struct observations *observed, cJSON *events)
{
    json_delete(observed->resize_events);
    observed->resize_events = events;
    observed->awaits_resize_events = false;
}

void neoset_await_resize_events(struct observations *observed)
{
    observed->awaits_resize_events = true;
}

const cJSON *observed_resize_events(const struct observations *observed)
{
    return observed->resize_events;
}

bool observed_awaits_resize_events(const struct observations *observed)
{
    return observed->awaits_resize_events;
}

/* --- prefetch pods -------------------------------------------------------------------------------------- */

static struct prefetch_observation *find_prefetch(const struct observations *observed, const char *name)
{
    struct prefetch_observation *prefetch = NULL;
    LL_FOREACH (observed->prefetches, prefetch)
        if (str_equal(prefetch->name, name))
            return prefetch;
    return NULL;
}

const struct prefetch_observation *observed_prefetch(const struct observations *observed, const char *name)
{
    return find_prefetch(observed, name);
}

void neoset_observe_prefetch(struct observations *observed, const struct cached_pod *pod, int64_t boot_us)
{
    size_t length = 0;
    if (!neoset_split_prefetch_name(pod->name, &length))
        return;
    struct prefetch_observation *seen = find_prefetch(observed, pod->name);
    if (!seen) {
        seen = xcalloc(1, sizeof(*seen));
        seen->name = xstrdup(pod->name);
        seen->found_boot_us = NEOSET_NEVER;
        BOUNDED_LIST_APPEND(observed->prefetches, observed->prefetch_count, PREFETCHES_MAX, seen,
                            free_prefetch);
    }
    if (prefetch_state_of(pod) == PREFETCH_FOUND)
        seen->found_boot_us = boot_us;
    uint64_t uid = text_hash64(pod->uid ?: "");
    if (seen->uid != uid)
        str_replace(&seen->message, NULL);
    seen->uid = uid;
    if (!seen->message)
        seen->failing_boot_us = boot_us;
    if (pod->pull_error && !str_equal(pod->pull_error, seen->message))
        str_replace(&seen->message, pod->pull_error);
}

/* --- refusals ------------------------------------------------------------------------------------------- */

const struct refusal *observed_refusal(const struct observations *observed, enum kube_resource resource,
                                       const char *name, enum step_kind kind)
{
    return refusals_find(observed->refusals, resource, name, kind);
}

bool observed_is_flooded(const struct observations *observed, enum kube_resource resource, const char *name,
                         int64_t boot_us, int64_t *ret_until_boot_us)
{
    return refusals_is_flooded(observed->refusals, resource, name, observed_writes(observed, resource, name),
                               boot_us, ret_until_boot_us);
}

/* --- failed pods ---------------------------------------------------------------------------------------- */

static struct repair *find_repair(const struct observations *observed, int ordinal)
{
    struct repair *repair = NULL;
    LL_SEARCH_SCALAR(observed->repairs, repair, ordinal, ordinal);
    return repair;
}

static void note_repair(struct observations *observed, int ordinal, int64_t boot_us)
{
    struct repair *repair = find_repair(observed, ordinal);
    if (!repair) {
        repair = xcalloc(1, sizeof(*repair));
        repair->ordinal = ordinal;
        BOUNDED_LIST_APPEND(observed->repairs, observed->repair_count, REPAIRS_MAX, repair, free);
    }
    if (repair->count > 0 && boot_us - repair->last_boot_us > REPAIR_FORGET_US)
        repair->count = 0;
    repair->count++;
    repair->last_boot_us = boot_us;
}

int64_t observed_repair_after(const struct observations *observed, int ordinal)
{
    const struct repair *repair = find_repair(observed, ordinal);
    return repair ? repair->last_boot_us + refusals_backoff_us(REPAIR_FIRST_US, REPAIR_MOST_US, repair->count)
                  : 0;
}

/* --- outcomes ------------------------------------------------------------------------------------------- */

static bool has_deleted_for_repair(const struct step_outcome *outcome)
{
    if (outcome->kind != JOURNAL_APPLIED || outcome->step_kind != STEP_DELETE ||
        outcome->target.resource != KUBE_POD)
        return false;
    return outcome->fingerprint && str_starts_with(outcome->fingerprint, "repair");
}

void neoset_note_outcome(struct observations *observed, const struct step_outcome *outcome, int64_t boot_us)
{
    const struct kube_ref *target = &outcome->target;
    if (!target->name || outcome->kind == JOURNAL_UNKNOWN)
        return;
    refusals_note(observed->refusals, outcome, observed_writes(observed, target->resource, target->name),
                  boot_us);
    /* A patch or resize was rejected although its dry run had passed. So the dry runs are repeated before
     * another pod leaves service. */
    bool had_dry_run = outcome->step_kind == STEP_UPDATE_IN_PLACE || outcome->step_kind == STEP_RESIZE_POD;
    if (had_dry_run && outcome->kind == JOURNAL_REJECTED && !str_equal(outcome->reason, "Conflict"))
        json_delete(STEAL(observed->admissions));
    int ordinal = has_deleted_for_repair(outcome) ? neoset_pod_ordinal(target->name) : -1;
    if (ordinal >= 0)
        note_repair(observed, ordinal, boot_us);
}

/* --- dry runs ------------------------------------------------------------------------------------------- */

void neoset_note_dry_run(struct observations *observed, const char *revision, enum dry_run_state state,
                         const char *message, int64_t boot_us)
{
    if (!observed->dry_run_is_failing || !str_equal(observed->dry_run_revision, revision))
        observed->dry_run_failing_boot_us = boot_us;
    observed->dry_run_is_failing = state == DRY_RUN_INCOMPLETE;
    if (!str_equal(observed->dry_run_revision, revision)) {
        str_replace(&observed->dry_run_revision, revision);
        observed->dry_run_rejections = 0;
    } else if (state == DRY_RUN_INCOMPLETE) {
        return; /* the previous result and its message stay */
    }
    observed->dry_run_state = state;
    observed->dry_run_answered_boot_us = boot_us;
    observed->dry_run_rejections = state == DRY_RUN_REJECTED ? observed->dry_run_rejections + 1 : 0;
    str_replace(&observed->dry_run_message, message);
    observed->dry_run_again_boot_us =
        boot_us + refusals_backoff_us(DRY_RUN_FIRST_US, DRY_RUN_MOST_US, observed->dry_run_rejections);
}

void neoset_observe_generation(struct observations *observed, int64_t generation, int64_t boot_us)
{
    if (observed->generation == generation)
        return;
    if (observed->dry_run_state == DRY_RUN_ACCEPTED)
        str_replace(&observed->dry_run_revision, NULL);
    json_delete(STEAL(observed->admissions));
    observed->dry_run_again_boot_us = boot_us;
    refusals_end_backoffs(observed->refusals, boot_us);
    observed->generation = generation;
}

void neoset_note_admission(struct observations *observed, const char *key, struct admission admission)
{
    cJSON *entry = json_new_object();
    json_add_int64(entry, "state", admission.state);
    struct admission old = observed_admission(observed, key);
    bool keeps_failing = old.state == ADMISSION_FAILING && admission.state == ADMISSION_FAILING;
    json_add_int64(entry, "since", keeps_failing ? old.since_boot_us : admission.since_boot_us);
    json_add_int64(entry, "form", admission.state == ADMISSION_FAILING ? old.form : admission.form);
    if (admission.detail)
        json_add_str(entry, "detail", admission.detail);
    if (admission.images)
        json_add_item(entry, "images", json_copy(admission.images));
    if (!observed->admissions)
        observed->admissions = json_new_object();
    json_set_item(observed->admissions, key, entry);
}

struct admission observed_admission(const struct observations *observed, const char *key)
{
    const cJSON *entry = json_get(observed->admissions, key);
    return (struct admission){(enum admission_state)json_int64_or(entry, "state", ADMISSION_UNCHECKED),
                              json_str(entry, "detail"), json_get(entry, "images"),
                              json_int64_or(entry, "since", 0), (int)json_int64_or(entry, "form", 0)};
}

struct dry_run observed_dry_run(const struct observations *observed, const char *revision)
{
    if (!revision || !str_equal(observed->dry_run_revision, revision))
        return (struct dry_run){.state = DRY_RUN_UNKNOWN};
    return (struct dry_run){observed->dry_run_state,         observed->dry_run_message,
                            observed->dry_run_again_boot_us, observed->dry_run_answered_boot_us,
                            observed->dry_run_is_failing,    observed->dry_run_failing_boot_us};
}

/* --- revisions looked up, owners of claims -------------------------------------------------------------- */

static struct lookup *find_lookup(const struct observations *observed, const char *revision)
{
    struct lookup *lookup = NULL;
    LL_FOREACH (observed->lookups, lookup)
        if (str_equal(lookup->revision, revision))
            return lookup;
    return NULL;
}

void neoset_note_lookup(struct observations *observed, const char *revision, enum lookup_state state,
                        int64_t boot_us)
{
    struct lookup *lookup = find_lookup(observed, revision);
    if (!lookup) {
        lookup = xcalloc(1, sizeof(*lookup));
        lookup->revision = xstrdup(revision);
        lookup->state = LOOKUP_UNKNOWN;
        BOUNDED_LIST_APPEND(observed->lookups, observed->lookup_count, LOOKUPS_MAX, lookup, free_lookup);
    }
    if (lookup->state != state)
        lookup->since_boot_us = boot_us;
    lookup->state = state;
    lookup->asked_boot_us = boot_us;
}

enum lookup_state observed_lookup(const struct observations *observed, const char *revision,
                                  int64_t *ret_since_boot_us, int64_t *ret_asked_boot_us)
{
    const struct lookup *lookup = find_lookup(observed, revision);
    if (!lookup)
        return LOOKUP_UNKNOWN;
    *ret_since_boot_us = lookup->since_boot_us;
    *ret_asked_boot_us = lookup->asked_boot_us;
    return lookup->state;
}

void neoset_note_retention(struct observations *observed, int64_t generation)
{
    observed->retention_generation = generation;
}

int64_t observed_retention(const struct observations *observed)
{
    return observed->retention_generation;
}
