/* SPDX-License-Identifier: Apache-2.0
 *
 * Chooses the chart version of a pass and obtains its objects. When an upgrade cannot begin, the pass falls
 * back to the running version. */
#include "gitlab/release/chart/quote.h"
#include "gitlab/release/chart/values.h"
#include "gitlab/release/controller/pass.h"
#include "gitlab/release/plan/prepare.h"
#include "gitlab/release/plan/recreation.h"
#include "gitlab/release/plan/refusal.h"
#include "gitlab/release/plan/statefulset.h"
#include "gitlab/release/plan/unstable.h"
#include "gitlab/release/plan/volumes.h"
#include "gitlab/release/plan/workload.h"
#include "volume/converge/recreate.h"

/* After this long the pass goes on without the render, and a later pass collects it. */
#define RENDER_PATIENCE_US (3 * US_PER_S)
/* For a render that is known to be slow, so that releases queued for Helm do not occupy every pass. */
#define RENDER_POLL_US (200 * US_PER_MS)
#define PREFLIGHT_VALID_US (600 * US_PER_S)
enum { SKIPPED_NAMED_MAX = 12 };

static bool has_begun_hop(const struct pass *pass)
{
    return json_get(pass_status(pass), "upgrade") != NULL;
}

/* --- choosing --- */

static enum progress read_source(struct pass *pass, const cJSON **ret)
{
    const char *name = json_str(pass->core, "spec", "version", "versionRef", "name");
    if (name && !*name)
        name = NULL;
    release_watch_source(pass->release, name);
    *ret = NULL;
    return name ? pass_get(pass, &(struct kube_ref){KUBE_CONFIGMAP, pass->release->namespace, name}, ret)
                : DONE;
}

/* The list is narrowed to the versions above status.version when the status is written. */
static void note_listing(struct pass *pass, const struct chart_listing *listing)
{
    pass_condition(pass, VERSIONS_LISTED, listing->state == CHART_LISTED, listing->reason, "%s",
                   listing->message);
    if (listing->state == CHART_LISTED)
        json_set_item(pass->status, "upgradeVersions",
                      chart_versions_upgrades(listing->versions, *pass->target.running.text
                                                                     ? &pass->target.running
                                                                     : &pass->target.next));
    else if (listing->state == CHART_REPOSITORY_INVALID)
        json_set_item(pass->status, "upgradeVersions", json_new_array());
}

static void versions_listed(void *context, const struct chart_listing *listing)
{
    struct pass *pass = context;
    const struct target *target = &pass->target;
    const cJSON *source = NULL;
    pass->listing = NULL;
    const char *problem = read_source(pass, &source) == DONE ? NULL : pass->why;
    pass->target = target_decide(pass->core, source, problem, listing);
    pass->is_hop = target_is_hop(target);
    status_set_text(pass->status, "availableVersion", target->available.text);
    if (target->reason)
        pass_condition(pass, *target->next.text ? UPGRADEABLE : INITIALIZED, false, target->reason, "%s",
                       target->message);
    if (target->is_held)
        pass_condition(pass, PROGRESSING, false, target->reason, "%s", target->message);
    if (*target->next.text)
        note_listing(pass, listing);
    else
        pass_limit(pass, SCOPE_REPORT);
    pass_response_arrived(pass);
}

bool task_choose_version(struct pass *pass)
{
    const struct release *release = pass->release;
    const cJSON *source = NULL;
    if (read_source(pass, &source) == PENDING)
        return false;
    if (pass->cursor++ > 0)
        return true;
    const char *running = json_str(pass_status(pass), "version");
    if (running)
        charts_keep(release->reconciler->charts, release->namespace, release->name, running);
    pass->pending++;
    pass->listing = charts_list(release->reconciler->charts, versions_listed, pass);
    return false;
}

/* --- rendering --- */

static char *describe_skipped(const struct object_set *chart)
{
    CLEANUP_FREE char *names = strings_join(chart->skipped, ", ", SKIPPED_NAMED_MAX);
    if (!chart->skipped->child)
        return NULL;
    return xasprintf("Skipped %d CRD and RBAC objects of chart %s: %s. An "
                     "administrator must create any that are needed.",
                     cJSON_GetArraySize(chart->skipped), chart->version, names);
}

static char *describe_overridden(const struct pass *pass)
{
    CLEANUP_JSON cJSON *paths = chart_values_overridden(json_get(pass->core, "spec"));
    CLEANUP_FREE char *names = strings_join(paths, ", ", SKIPPED_NAMED_MAX);
    return paths->child
               ? xasprintf("Overrode %s in spec.chart.values, because the controller applies no CRD or RBAC "
                           "object. Install those components separately.",
                           names)
               : NULL;
}

char *rendering_remarks(const struct pass *pass)
{
    CLEANUP_FREE char *skipped = describe_skipped(pass->chart);
    CLEANUP_FREE char *overridden = describe_overridden(pass);
    const char *warnings = pass_rendering(pass)->warnings;
    return xasprintf("%s%s%s%s%s%s", overridden ? " " : "", overridden ?: "", skipped ? " " : "",
                     skipped ?: "", warnings ? CHART_QUOTE : "", warnings ?: "");
}

void rendering_clear(struct rendering *rendering)
{
    charts_cancel(&rendering->call);
    env_timer_cancel(rendering->pass->services->env, &rendering->timer);
    chart_render_unref(rendering->render);
    object_set_unref(rendering->chart);
    json_delete(rendering->defaults);
    json_delete(rendering->values);
    free(rendering->values_digest);
    free(rendering->reason);
    free(rendering->message);
    free(rendering->warnings);
}

static void prepare(struct rendering *rendering, const cJSON *snapshot)
{
    const struct chart_render *render = rendering->render;
    CLEANUP_FREE char *digest = release_digest(snapshot);
    CLEANUP_FREE char *defaults = values_annotation(rendering, render->version);
    CLEANUP_FREE char *key = xasprintf("%s%s%s", render->key, snapshot ? digest : "", defaults ?: "");
    struct release *release = rendering->pass->release;
    struct object_set *const known[] = {release->newest, release->running};
    for (size_t i = 0; i < ARRAY_SIZE(known); i++) {
        if (known[i] && str_equal(known[i]->render_key, key)) {
            object_set_assign(&rendering->chart, known[i]);
            return;
        }
    }
    CLEANUP_ERROR struct error *err = NULL;
    const struct release_reconciler *reconciler = release->reconciler;
    struct chart_render *restored = snapshot ? unstable_restore(render, snapshot, key) : NULL;
    int result = release_prepare(restored ?: render, rendering->pass->core, defaults, reconciler->catalog,
                                 &reconciler->policy, &rendering->chart, &err);
    chart_render_unref(restored);
    if (result < 0) {
        rendering->reason = xstrdup("RenderFailed");
        rendering->message = xstrdup(error_text(err));
        return;
    }
    rendering->chart->render_key = STEAL(key);
    rendering->chart->snapshot = snapshot ? json_copy(snapshot) : NULL;
    CLEANUP_FREE char *skipped = describe_skipped(rendering->chart);
    if (skipped && rendering == &rendering->pass->next)
        release_event(release, false, "ObjectsSkipped", "%s", skipped);
}

/* False while the render backup is being read. */
static bool finish_rendering(struct rendering *rendering)
{
    if (!rendering->render)
        return true;
    CLEANUP_JSON cJSON *snapshot = NULL;
    enum progress progress = backup_read(rendering->pass, rendering->render, &snapshot);
    if (progress == PENDING)
        return false;
    if (progress == DONE) {
        prepare(rendering, snapshot);
    } else if (progress == FAILED) {
        rendering->reason = xstrdup("ApplyFailed");
        rendering->message = xstrdup(rendering->pass->why);
    }
    chart_render_unref(STEAL(rendering->render));
    return true;
}

static void rendered(void *context, const struct chart_result *result)
{
    struct rendering *rendering = context;
    struct pass *pass = rendering->pass;
    rendering->call = NULL;
    env_timer_cancel(pass->services->env, &rendering->timer);
    if (result->warnings)
        release_event(pass->release, true, "HelmWarning", "%s", result->warnings);
    if (result->unstable)
        release_event(pass->release, true, "UnstableRender",
                      "These objects differ on every render. Secret %s" RELEASE_BACKUP_SUFFIX
                      " keeps them until the "
                      "values or the chart change. A change that would replace a Secret's generated values "
                      "is refused, so set those yourself: %s",
                      pass->release->name, result->unstable);
    if (result->render) {
        rendering->render = chart_render_ref(result->render);
        rendering->warnings = xstrdup_or_null(result->render->warnings);
        rendering->lacks_helm4 = result->lacks_helm4;
    } else {
        rendering->reason = xstrdup(result->reason);
        rendering->message = xstrdup(result->message);
    }
    pass_response_arrived(pass);
}

static void patience_ended(void *context)
{
    struct rendering *rendering = context;
    rendering->timer = NULL;
    charts_cancel(&rendering->call);
    rendering->pass->release->is_waiting = true;
    pass_response_arrived(rendering->pass);
}

/* False until there is a result or patience has ended. */
static bool render(struct rendering *rendering, const char *version)
{
    if (rendering->is_started)
        return finish_rendering(rendering);
    struct pass *pass = rendering->pass;
    const struct release_reconciler *reconciler = pass->release->reconciler;
    CLEANUP_FREE char *api_versions = kube_catalog_api_versions(reconciler->catalog);
    const struct chart_request request = {.name = pass->release->name,
                                          .namespace = pass->release->namespace,
                                          .version = version,
                                          .values = rendering->values,
                                          .kube_version = kube_catalog_server_version(reconciler->catalog),
                                          .api_versions = api_versions,
                                          .keeps_helm = values_keep_helm(rendering, version)};
    rendering->is_started = true;
    pass->pending++;
    rendering->call = charts_render(reconciler->charts, &request, rendered, rendering);
    int64_t patience_us = pass->release->awaits_render ? RENDER_POLL_US : RENDER_PATIENCE_US;
    rendering->timer = env_timer_start(pass->services->env, patience_us, patience_ended, rendering);
    return false;
}

static void report_no_chart(struct pass *pass, const struct rendering *rendering, const char *version)
{
    const cJSON *initialized = kube_object_condition(pass->core, INITIALIZED);
    if (rendering->reason)
        pass_condition(pass, INITIALIZED, false, rendering->reason, "%s", rendering->message);
    else if (json_int64_or(initialized, "observedGeneration", 0) != kube_object_generation(pass->core))
        pass_condition(pass, INITIALIZED, false, "PreparingChart", "Obtaining and rendering chart %s.",
                       version);
    pass_limit(pass, str_equal(rendering->reason, "RenderFailed") ? SCOPE_OBSERVE : SCOPE_REPAIR);
}

static void reject_candidate(struct pass *pass, const char *why)
{
    pass_condition(pass, UPGRADEABLE, false, "CandidateRejected", "Not upgrading to chart %s. %s",
                   pass->target.next.text, why);
    pass->is_rejected = true;
    pass->is_hop = false;
    pass->chart = NULL;
}

/* With a Static version, the user may have changed the values together with the version. They may be meant
 * for the new chart only, so they are not applied to the running one while the hop waits. */
static bool holds_values_back(const struct pass *pass)
{
    return !pass->target.is_unattended && !values_are_applied(pass);
}

/* The pass goes on with the running chart. */
static void postpone_hop(struct pass *pass)
{
    pass->is_hop = false;
    pass->chart = NULL;
    if (holds_values_back(pass))
        pass_limit(pass, SCOPE_REPAIR);
}

/* Holds back a hop to a chart that lacks a bundled service in use. It runs before the render, which would
 * fail with a less helpful message. */
bool task_check_bundled(struct pass *pass)
{
    enum progress progress = pass->is_hop && !has_begun_hop(pass) ? losses_check_bundled(pass) : DONE;
    if (progress != FAILED)
        return pass_require(pass, progress);
    pass_condition(pass, UPGRADEABLE, false, "BundledServicesInUse", "Not upgrading to chart %s. %s",
                   pass->target.next.text, pass->why);
    postpone_hop(pass);
    return true;
}

bool task_render(struct pass *pass)
{
    struct rendering *next = &pass->next;
    if (target_is_hop(&pass->target) && !pass->is_hop)
        return true;
    if (!render(next, pass->target.next.text))
        return false;
    pass->chart = next->chart;
    pass->release->awaits_render = !next->chart && !next->reason;
    if (next->chart) {
        object_set_assign(&pass->release->newest, next->chart);
    } else if (!next->reason || !pass->is_hop || has_begun_hop(pass)) {
        report_no_chart(pass, next, pass->target.next.text);
    } else if (pass->target.is_unattended && str_equal(next->reason, "RenderFailed")) {
        reject_candidate(pass, next->message);
    } else {
        pass_condition(pass, INITIALIZED, false, next->reason, "%s", next->message);
        pass_condition(pass, UPGRADEABLE, false, next->reason, "%s", next->message);
        postpone_hop(pass);
    }
    return true;
}

/* --- the dry run before an upgrade --- */

/* A resize takes care of the sizes, so only another immutable field refuses the StatefulSet. */
static enum progress try_with_live_sizes(struct pass *pass, const struct release_object *object,
                                         const cJSON *live)
{
    CLEANUP_JSON cJSON *tree = release_object_tree(object);
    recreate_put_sizes(tree, live);
    CLEANUP_OBJECT_SET struct object_set *same = object_set_of_form(object, tree);
    bool is_immutable = false;
    enum progress progress = pass_dry_run(pass, same->items[0], NULL, &is_immutable);
    if (!is_immutable)
        return progress == FAILED ? obstacles_explain(pass, same->items[0]) : progress;
    CLEANUP_FREE char *why =
        volumes_why_attributes(object, live) ?: statefulset_describe_lost_claims(tree, live);
    if (why)
        return pass_because(pass, FAILED, "%s", why);
    CLEANUP_FREE char *changed = recreate_changed_fields(tree, live);
    const char *fields = *changed ? changed : "spec.volumeClaimTemplates";
    CLEANUP_FREE char *steps = statefulset_recreation_steps(tree, live);
    pass_because(pass, FAILED,
                 "It changes %s of StatefulSet %s, which is immutable. Restore the previous value in "
                 "spec.chart.values, or %s%s",
                 fields, object->name,
                 pass->target.is_unattended ? "select this version with Static and " : "", steps);
    recreations_add_statefulset(pass->recreations, object, live, fields, pass->why);
    return FAILED;
}

static enum progress try_plain_object(struct pass *pass, const struct release_object *object)
{
    enum progress progress = obstacles_explain(pass, object);
    if (progress != FAILED)
        return progress;
    const cJSON *causes = NULL;
    progress = pass_validate(pass, object, &causes);
    if (refusal_asks_for_deletion(&object->ref, causes))
        recreations_add(pass->recreations, object, pass->why);
    return progress;
}

static enum progress try_object(struct pass *pass, const struct release_object *object)
{
    AWAIT(permissions_require(pass, &(struct write){.ref = &object->ref}));
    if (object->role == ROLE_HOOK || object->ref.resource == KUBE_JOB)
        return job_try_replacement(pass, object);
    const cJSON *live = NULL;
    if (object->ref.resource == KUBE_CLAIM || object->ref.resource == KUBE_STATEFULSET)
        AWAIT(pass_get(pass, &object->ref, &live));
    if (live && object->ref.resource == KUBE_STATEFULSET)
        return try_with_live_sizes(pass, object, live);
    CLEANUP_OBJECT_SET struct object_set *kept = volumes_keep_request(object, live, NULL);
    return try_plain_object(pass, kept ? kept->items[0] : object);
}

/* A deletion costs an outage, and helps only if no other refusal remains. So it is advised only then. */
static enum progress report_refusals(struct pass *pass)
{
    enum progress progress = pass_collected(pass);
    if (!pass->recreations->child || progress == WAITING)
        return progress;
    CLEANUP_FREE char *text = progress == FAILED ? recreations_describe_postponed(pass->recreations)
                                                 : recreations_describe(pass->recreations, pass->core);
    return progress == FAILED ? pass_because(pass, FAILED, "%s %s", pass->why, text)
                              : pass_because(pass, FAILED, "%s", text);
}

static enum progress
try_chart(struct pass *pass, enum progress (*try_one)(struct pass *pass, const struct release_object *object))
{
    AWAIT(apply_check_served(pass, pass->chart));
    for (; pass->cursor < pass->chart->count && !pass->waits->child; pass->cursor++) {
        const struct release_object *object = pass->chart->items[pass->cursor];
        enum progress progress = try_one(pass, object);
        if (progress != FAILED)
            json_remove(pass->recreations, object->key);
        if (!json_get(pass->recreations, object->key) && !pass_collect(pass, progress))
            return PENDING;
    }
    return report_refusals(pass);
}

/* The same, from memory while the result is recent. */
static enum progress try_candidate(struct pass *pass)
{
    struct preflight *preflight = &pass->release->preflight;
    if (!str_equal(preflight->render_key, pass->chart->render_key) ||
        pass->started_us >= preflight->expires_us) {
        enum progress progress = try_chart(pass, try_object);
        if (progress == PENDING || progress == WAITING)
            return progress;
        str_replace(&preflight->render_key, pass->chart->render_key);
        str_replace(&preflight->refusal, progress == FAILED ? pass->why : NULL);
        preflight->expires_us = pass->started_us + PREFLIGHT_VALID_US;
    }
    return preflight->refusal ? pass_because(pass, FAILED, "%s", preflight->refusal) : DONE;
}

bool task_preflight(struct pass *pass)
{
    if (!pass->is_hop || !pass->target.is_unattended || has_begun_hop(pass))
        return true;
    enum progress progress = try_candidate(pass);
    if (progress == WAITING) {
        pass_condition(pass, PROGRESSING, true, "CheckingCandidate", "%s", pass->why);
        pass_limit(pass, SCOPE_REPAIR);
    }
    if (progress == FAILED)
        reject_candidate(pass, pass->why);
    return progress != PENDING;
}

/* A dry run sees each object without the rest of its chart, which may bring the namespace, ServiceAccount,
 * quota or webhook that it needs, or an object that an admission policy demands. So a denial only warns. What
 * counts is an invalid manifest, or an update of a workload that is refused for another reason. */
static enum progress try_selected_object(struct pass *pass, const struct release_object *object)
{
    if (object->role == ROLE_HOOK || (object->role == ROLE_WAIT && target_skips_batched_check(pass->core)))
        return DONE;
    const cJSON *live = NULL;
    AWAIT(permissions_require(pass, &(struct write){.ref = &object->ref}));
    if (workload_is_kind(object->ref.resource))
        AWAIT(pass_get(pass, &object->ref, &live));
    if (kube_object_is_deleting(live))
        return DONE;
    pass->is_manifest_invalid = pass->is_denied = false;
    enum progress progress = try_object(pass, object);
    if (progress == FAILED && pass->is_denied) {
        release_event(
            pass->release, true, "DryRunDenied",
            "The upgrade to %s goes ahead, and stops at this object unless the chart's other objects "
            "satisfy admission. %s",
            pass->target.next.text, pass->why);
        return DONE;
    }
    return progress == PENDING || live || pass->is_manifest_invalid ? progress : DONE;
}

/* The dry run of a Static version follows the hooks, which may delete an object that cannot be updated. The
 * user may delete it too, so the result is not kept: a repair would restore the old object first. */
bool task_check_selected(struct pass *pass)
{
    if (!pass->is_hop || pass->target.is_unattended || has_begun_hop(pass))
        return true;
    enum progress progress = try_chart(pass, try_selected_object);
    if (progress == PENDING || progress == DONE)
        return progress == DONE;
    if (progress == FAILED) {
        json_remove(pass->conditions, UPGRADEABLE);
        reject_candidate(pass, pass->why);
    }
    pass_condition(pass, PROGRESSING, progress == WAITING,
                   progress == WAITING ? "CheckingCandidate" : "CandidateRejected",
                   "The upgrade to %s has not begun. %s", pass->target.next.text, pass->why);
    pass_limit(pass, SCOPE_REPAIR);
    return true;
}

/* --- an apply that is failing --- */

/* DONE when nothing shows that the hop would fail too. A dry run cannot tell that for a resize. */
static enum progress check_by_dry_run(struct pass *pass)
{
    if (str_equal(json_str(kube_object_condition(pass->core, VOLUMES_CONVERGED), "status"), "False"))
        return pass_because(pass, FAILED, "Select version %s until the PVCs have their size.",
                            pass->target.running.text);
    return try_candidate(pass);
}

/* Whether applying the running chart can show that the cause is gone. False while that chart is rendered. */
static bool find_whether_repairable(struct pass *pass, bool *ret)
{
    const struct object_set *plan = pass->release->plan;
    if (plan || holds_values_back(pass)) {
        /* The running chart can never be applied again if it renders an API that was removed. Nor can it in a
         * new process after the values have changed, because that process does not know the applied ones. */
        *ret = plan && !plan->unserved->child;
        return true;
    }
    if (!render(&pass->running, pass->target.running.text))
        return false;
    *ret = !pass->running.reason;
    return true;
}

/* Holds back a hop that keeps a size which the storage driver cannot provide: it would restart pods on
 * volumes that did not get their size. A hop that lowers the size is the fix, and goes ahead. */
static bool check_sizes(struct pass *pass)
{
    enum progress progress = volumes_check_candidate(pass);
    if (progress == FAILED || progress == WAITING) {
        pass_condition(pass, UPGRADEABLE, false, "ApplyFailing", "The upgrade to %s waits. %s",
                       pass->target.next.text, pass->why);
        postpone_hop(pass);
    }
    return progress != PENDING;
}

/* Holds back a hop while the running chart cannot be applied. A stage ends only when all its objects are
 * applied, so the hop would stop with components on two versions. A resize counts too, because it holds its
 * StatefulSet's apply for as long as the storage driver retries. */
bool task_check_last_apply(struct pass *pass)
{
    bool is_resizing = str_equal(resize_state(pass->release), "Resizing");
    if (!pass->is_hop || has_begun_hop(pass))
        return true;
    if (!pass->release->is_apply_failing && !is_resizing)
        return check_sizes(pass);
    bool is_repairable = false;
    if (!is_resizing && !find_whether_repairable(pass, &is_repairable))
        return false;
    const char *running = pass->target.running.text, *next = pass->target.next.text;
    CLEANUP_FREE char *values =
        pass->target.is_unattended
            ? xstrdup("")
            : xasprintf(" To fix it in spec.chart.values, select version %s first.", running);
    if (is_resizing) {
        pass_condition(
            pass, UPGRADEABLE, false, UPGRADE_AWAITS_RESIZE,
            "The upgrade to %s starts once the resize has ended. VolumesConverged reports any error "
            "of the storage driver.%s",
            next, values);
    } else if (is_repairable) {
        pass_condition(
            pass, UPGRADEABLE, false, "ApplyFailing",
            "The upgrade to %s starts once chart %s is fully applied. Fix what Available reports.%s", next,
            running, values);
    } else {
        enum progress progress = check_by_dry_run(pass);
        if (progress == PENDING || progress == DONE)
            return progress == DONE;
        pass_condition(pass, UPGRADEABLE, false, "ApplyFailing",
                       "The upgrade to %s waits, because chart %s was not fully applied. %s", next, running,
                       pass->why);
    }
    postpone_hop(pass);
    return true;
}

/* --- the running version --- */

/* A new process has no running chart in memory to repair from. Rendering it again gives back what runs only
 * if the values are still the applied ones. */
static bool recall_running(struct pass *pass)
{
    struct release *release = pass->release;
    if (release->running || !*pass->target.running.text || !values_are_applied(pass))
        return true;
    if (pass->is_hop && !render(&pass->running, pass->target.running.text))
        return false;
    object_set_assign(&release->running, pass->is_hop ? pass->running.chart : pass->chart);
    if (release->running && !release->plan && !has_begun_hop(pass))
        release->plan = stage_objects(STAGE_FINISH, pass->core, release->running, NULL);
    return true;
}

bool task_render_running(struct pass *pass)
{
    if (pass->scope == SCOPE_CONVERGE && !pass->chart) {
        if (!render(&pass->running, pass->target.running.text))
            return false;
        pass->chart = pass->running.chart;
        if (!pass->chart)
            report_no_chart(pass, &pass->running, pass->target.running.text);
    }
    if (pass->chart)
        pass_condition(pass, UPGRADEABLE, true, "UpgradePathValid", "The release can follow spec.version.");
    return recall_running(pass);
}
