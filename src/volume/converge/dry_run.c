/* SPDX-License-Identifier: Apache-2.0
 *
 * Dry-runs each write to the StatefulSet before the first real one: the user's apply, the create and the
 * delete. The stages stand here in the order in which they run. The first round goes on to the permissions,
 * the field manager of the sizes and the admission policy. The last round, just before the delete, ends with
 * CHECK_DELETE. */
#include "volume/converge/internal.h"

#include "control/preconditions.h"
#include "volume/deploy/sizes.h"

/* --- the StatefulSet to recreate ------------------------------------------------------------------------ */

/* The managedFields entries, except those of the status subresource. The caller frees them. */
static cJSON *managers_of(const cJSON *metadata)
{
    cJSON *managers = json_new_array();
    JSON_EACH (entry, json_get(metadata, "managedFields"))
        if (!str_equal(json_str(entry, "subresource"), "status"))
            json_append_item(managers, json_copy(entry));
    return managers;
}

/* The metadata without what a status update changes. The caller frees it. */
static cJSON *lasting_metadata(const cJSON *set)
{
    const cJSON *metadata = json_get(set, "metadata");
    cJSON *lasting = json_copy(metadata);
    json_remove(lasting, "resourceVersion");
    json_set_item(lasting, "managedFields", managers_of(metadata));
    return lasting;
}

/* Whether the dry run's response differs from the snapshot's StatefulSet only in status. A dry run returns
 * the stored resourceVersion, and a new generation if it would change the spec. */
static bool is_seen_set(const struct converge *converge, const cJSON *answered)
{
    CLEANUP_JSON cJSON *seen = lasting_metadata(converge->snapshot->set);
    CLEANUP_JSON cJSON *returned = lasting_metadata(answered);
    return json_equal(seen, returned);
}

static bool has_other_version(const struct converge *converge, const cJSON *answered)
{
    const char *version = kube_object_version(answered);
    return version && !str_equal(version, kube_object_version(converge->snapshot->set));
}

/* Whether the StatefulSet changed since the snapshot in more than its status, which changes all the time.
 * After a scale-up its new pods would be too young for the delete, and a new label would be lost in the
 * recreation. If the dry run itself changes something and the resourceVersion moved, the two cannot be told
 * apart, so that counts as a change. */
static bool has_moved(const struct converge *converge, const cJSON *answered)
{
    return has_other_version(converge, answered) && !is_seen_set(converge, answered);
}

/* Builds the StatefulSet to recreate: the live one with the declared sizes. The manifest's other changes wait
 * for the user's next apply. A StatefulSet created with a new pod template would take it as the current
 * revision, and give it to pods below the partition.
 *
 * answered is the dry run's response, or NULL. If its resourceVersion is newer, only the status has changed,
 * and that version becomes the delete's precondition. */
static void take_manifest(struct converge *converge, const cJSON *answered)
{
    const cJSON *live = converge->snapshot->set;
    const cJSON *newest = answered && has_other_version(converge, answered) ? answered : live;
    json_delete(converge->checks.manifest);
    converge->checks.manifest = json_copy(newest);
    json_set_item(converge->checks.manifest, "spec", json_copy(json_get(live, "spec")));
    recreate_put_sizes(converge->checks.manifest, converge->desired);
    str_replace(&converge->checks.uid, kube_object_uid(newest));
    str_replace(&converge->checks.version, kube_object_version(newest));
    /* The admission policy accepts a rollback only to a size that is noted as an earlier one. The policy
     * notes those that a deployment replaces, but never sees a command's recreation. A GitLabCore reads the
     * same note. */
    if (!converge->mode.is_declared)
        sizes_remember(converge->checks.manifest, live);
}

/* Without a manifest, the live StatefulSet is recreated as it is, so there is no apply to dry-run. */
void begin_checks(struct converge *converge, bool is_last)
{
    converge->checks.is_last = is_last;
    converge->checks.permission = 0;
    if (converge->has_manifest) {
        converge_go(converge, CONVERGE_CHECK_APPLY);
    } else {
        take_manifest(converge, NULL);
        converge_go(converge, CONVERGE_CHECK_CREATE);
    }
}

/* --- CHECK_APPLY ---------------------------------------------------------------------------------------- */

/* Takes ownership of body. */
static struct unjournaled_request apply_request(struct converge *converge, cJSON *body)
{
    struct unjournaled_request request =
        converge_dry_run(converge, "PATCH", converge->name, KUBE_APPLY, body);
    request.field_manager = converge->field_manager ?: recreate_applier(converge->snapshot->set);
    return request;
}

struct unjournaled_request check_apply_request(struct converge *converge)
{
    cJSON *body = recreate_swapped(converge->desired, converge->snapshot->set);
    if (converge->checks.omits_pod_template) {
        json_remove(json_get(body, "spec"), "template");
        json_remove(json_get(body, "spec"), "updateStrategy");
    }
    struct unjournaled_request request = apply_request(converge, body);
    /* Only the sizes are written, so it does not matter who owns the other fields. */
    request.is_forced = true;
    return request;
}

/* Whether the dry-run apply may have failed only because it is server-side, while the user applies
 * client-side. Client-side apply accepts duplicate variables and ports, and removes fields that server-side
 * apply would merge, such as a probe's previous handler. A resize writes none of them, so the dry run is
 * repeated without the pod template. */
static bool may_suit_client_side_apply(const struct converge *converge, enum check_verdict verdict,
                                       const struct kube_answer *answer)
{
    if (converge->checks.omits_pod_template || converge->field_manager ||
        recreate_applier(converge->snapshot->set))
        return false;
    return (verdict == CHECK_UNREADABLE && strstr(answer->message, "duplicate entries for key")) ||
           (verdict == CHECK_BAD_MANIFEST && answer->http == 422);
}

void check_apply_response(struct converge *converge, const struct kube_answer *answer, int64_t)
{
    enum check_verdict verdict = check_apply(answer);
    if (may_suit_client_side_apply(converge, verdict, answer)) {
        CLEANUP_FREE char *words = converge_explanation(converge, answer);
        converge_note(converge, "server-side apply would reject the rest of the manifest (%s)", words);
        converge->checks.omits_pod_template = true;
        converge_read_again(converge);
        return;
    }
    if (verdict == CHECK_PASSED && has_moved(converge, answer->body))
        verdict = CHECK_CONFLICT;
    if (!check_passes(converge, verdict, answer))
        return;
    take_manifest(converge, answer->body);
    json_delete(STEAL(converge->checks.applied_spec));
    if (json_get(answer->body, "spec"))
        converge->checks.applied_spec = json_copy(json_get(answer->body, "spec"));
    converge_go(converge, CONVERGE_CHECK_CREATE);
}

/* --- CHECK_CREATE --------------------------------------------------------------------------------------- */

struct unjournaled_request check_create_request(struct converge *converge)
{
    return converge_dry_run(converge, "POST", NULL, KUBE_JSON, backup_as_new(converge->checks.manifest));
}

void check_create_response(struct converge *converge, const struct kube_answer *answer, int64_t)
{
    if (check_passes(converge, check_create(answer), answer))
        converge_go(converge, CONVERGE_CHECK_CLOCK);
}

/* --- CHECK_CLOCK ---------------------------------------------------------------------------------------- */

struct unjournaled_request check_clock_request(struct converge *converge)
{
    cJSON *body = recreate_dry_run_body(converge->checks.manifest, converge->retries.taken_names);
    return converge_dry_run(converge, "POST", NULL, KUBE_JSON, body);
}

void check_clock_response(struct converge *converge, const struct kube_answer *answer, int64_t boot_us)
{
    if (!check_passes(converge, check_clock(answer), answer))
        return;
    if (kube_object_created_us(answer->body) > 0)
        converge->checks.server_ahead_us = kube_object_created_us(answer->body) - boot_us;
    converge_go(converge, CONVERGE_CHECK_DELETE);
}

/* --- CHECK_DELETE --------------------------------------------------------------------------------------- */

struct unjournaled_request check_delete_request(struct converge *converge)
{
    cJSON *body = preconditions_orphan_delete(converge->checks.uid, converge->checks.version, true);
    struct unjournaled_request request =
        converge_dry_run(converge, "DELETE", converge->name, KUBE_JSON, body);
    request.kind = UNJOURNALED_DRY_DELETE;
    return request;
}

void check_delete_response(struct converge *converge, const struct kube_answer *answer, int64_t boot_us)
{
    if (!check_passes(converge, check_delete(answer, converge->checks.uid), answer))
        return;
    if (!converge->checks.is_last)
        continue_first_checks(converge);
    else if (pods_list_is_stale(converge->snapshot->pods_boot_us, boot_us, &converge->retries.stale_lists))
        converge_read_again(converge);
    else
        converge_go(converge, CONVERGE_BACK_UP);
}

/* --- only in the first round: CHECK_RBAC (permissions.c), then CHECK_SIZES ------------------------------ */

/* Whether to check who manages the sizes. They are taken from another field manager only with
 * --force-conflicts. The dry-run apply cannot show that conflict, because it has the live sizes, on which all
 * managers agree. */
static bool asks_for_owners(const struct converge *converge)
{
    return converge->has_manifest && converge->field_manager && !converge->options.is_forced;
}

void continue_first_checks(struct converge *converge)
{
    if (has_permissions_to_check(converge))
        converge_go(converge, CONVERGE_CHECK_RBAC);
    else if (asks_for_owners(converge))
        converge_go(converge, CONVERGE_CHECK_SIZES);
    else
        finish_first_checks(converge);
}

struct unjournaled_request check_sizes_request(struct converge *converge)
{
    return apply_request(converge, json_copy(converge->desired));
}

/* This dry run applies the new sizes, which are immutable, so it is expected to fail. But the API server
 * reports conflicts between field managers first, and only a conflict over the claim templates counts. A list
 * of causes that was cut off may hide one. */
static enum check_verdict judge_sizes(const struct kube_answer *answer)
{
    enum check_verdict verdict = check_apply(answer);
    bool is_owned =
        verdict == CHECK_MANAGERS && (answer->cause_count == KUBE_CAUSES_MAX ||
                                      kube_answer_has_cause_field(answer, ".spec.volumeClaimTemplates"));
    return is_owned || verdict == CHECK_LATER ? verdict : CHECK_PASSED;
}

void check_sizes_response(struct converge *converge, const struct kube_answer *answer, int64_t)
{
    if (check_passes(converge, judge_sizes(answer), answer))
        finish_first_checks(converge);
}

/* The StatefulSet's dry runs have passed; a transient error before this point repeats them all. If no PVC
 * needs expansion, the pods are checked next, and that needs a snapshot newer than the dry runs. */
void finish_first_checks(struct converge *converge)
{
    if (choose_policy_check(converge))
        return;
    /* A plan ends before the point where a resize checks the pods, so it checks them with the StatefulSet. */
    if (converge->mode.plans_pod_check && converge->decision.recreate && choose_pod_check(converge))
        return;
    json_delete(STEAL(converge->pod_check.passed));
    converge->retries.transient = 0;
    str_replace(&converge->checks.passed_uid, converge->checks.uid);
    if (converge->decision.claims.count > 0)
        choose_expansion(converge);
    else
        converge_read_again(converge);
}
