/* SPDX-License-Identifier: Apache-2.0
 *
 * Dry-runs each write to the StatefulSet before the first real one: the user's apply, the create and the
 * delete. Also checks whether another field manager owns the sizes. */
#include "volume/converge/internal.h"

#include "control/preconditions.h"
#include "kube/response.h"
#include "volume/deploy/sizes.h"

/* The managedFields entries, except those of the status subresource. The caller frees them. */
static cJSON *managers_of(const cJSON *metadata)
{
    cJSON *managers = json_new_array();
    const cJSON *entry = NULL;
    cJSON_ArrayForEach (entry, json_get(metadata, "managedFields"))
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
    CLEANUP_JSON cJSON *proven = lasting_metadata(answered);
    return json_equal(seen, proven);
}

static bool has_other_version(const struct converge *converge, const cJSON *answered)
{
    const char *version = kube_object_version(answered);
    return version && !str_equal(version, kube_object_version(converge->snapshot->set));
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
    json_delete(converge->manifest);
    converge->manifest = json_copy(newest);
    json_set_item(converge->manifest, "spec", json_copy(json_get(live, "spec")));
    recreate_put_sizes(converge->manifest, converge->desired);
    str_replace(&converge->check_uid, kube_object_uid(newest));
    str_replace(&converge->check_version, kube_object_version(newest));
    /* The admission policy accepts a rollback only to a size that is noted as an earlier one. The policy
     * notes those that a deployment replaces, but never sees a command's recreation. A GitLabCore reads the
     * same note. */
    if (!converge_mode_is_declared(converge->options.mode))
        sizes_remember(converge->manifest, live);
}

/* Without a manifest, the live StatefulSet is recreated as it is, so there is no apply to dry-run. */
void begin_checks(struct converge *converge, bool is_last)
{
    converge->is_last_check = is_last;
    converge->right = 0;
    if (converge->has_manifest) {
        converge_go(converge, CONVERGE_CHECK_APPLY);
    } else {
        take_manifest(converge, NULL);
        converge_go(converge, CONVERGE_CHECK_CREATE);
    }
}

/* Takes ownership of body. */
static void ask_apply(struct converge *converge, cJSON *body, struct unjournaled_request *ret)
{
    converge_ask(converge, ret, "PATCH", converge->name, KUBE_APPLY, body);
    ret->field_manager =
        converge->field_manager ? converge->field_manager : recreate_applier(converge->snapshot->set);
    /* Only the sizes are written, so it does not matter who owns the other fields. */
    ret->is_forced = converge->stage == CONVERGE_CHECK_APPLY;
}

static void ask_manifest(struct converge *converge, struct unjournaled_request *ret)
{
    cJSON *body = recreate_swapped(converge->desired, converge->snapshot->set);
    if (converge->omits_pod_template) {
        json_remove(json_get(body, "spec"), "template");
        json_remove(json_get(body, "spec"), "updateStrategy");
    }
    ask_apply(converge, body, ret);
}

/* Whether the dry-run apply may have failed only because it is server-side, while the user applies
 * client-side. Client-side apply accepts duplicate variables and ports, and removes fields that server-side
 * apply would merge, such as a probe's previous handler. A resize writes none of them, so the dry run is
 * repeated without the pod template. */
static bool may_suit_client_side_apply(const struct converge *converge, enum check_verdict verdict,
                                       const struct kube_answer *answer)
{
    if (converge->stage != CONVERGE_CHECK_APPLY || converge->omits_pod_template || converge->field_manager ||
        recreate_applier(converge->snapshot->set))
        return false;
    return (verdict == CHECK_UNREADABLE && strstr(answer->message, "duplicate entries for key")) ||
           (verdict == CHECK_BAD_MANIFEST && answer->http == 422);
}

char *converge_explanation(const struct converge *converge, const struct kube_answer *answer)
{
    CLEANUP_FREE char *words = kube_answer_words(answer);
    if (converge->options.caller != CALLER_TERMINAL || strstr(answer->summary, words))
        return xstrdup(answer->summary);
    return xasprintf("%d%s%s: %s", answer->http, *answer->reason ? " " : "", answer->reason, words);
}

void build_check(struct converge *converge, struct unjournaled_request *ret)
{
    switch (converge->stage) {
    case CONVERGE_CHECK_APPLY:
        ask_manifest(converge, ret);
        return;
    case CONVERGE_CHECK_RBAC:
        build_permission_check(converge, ret);
        return;
    case CONVERGE_CHECK_SIZES:
        ask_apply(converge, json_copy(converge->desired), ret);
        return;
    case CONVERGE_CHECK_CREATE:
        converge_ask(converge, ret, "POST", NULL, KUBE_JSON, backup_as_new(converge->manifest));
        return;
    case CONVERGE_CHECK_CLOCK:
        converge_ask(converge, ret, "POST", NULL, KUBE_JSON,
                     recreate_dry_run_body(converge->manifest, converge->dry_run_names));
        return;
    default:
        ENSURE(converge->stage == CONVERGE_CHECK_DELETE);
        converge_ask(converge, ret, "DELETE", converge->name, KUBE_JSON,
                     preconditions_orphan_delete(converge->check_uid, converge->check_version, true));
        ret->kind = UNJOURNALED_DRY_DELETE;
    }
}

/* The `resize expand` that gives the PVCs the sizes of this resize. */
static char *expand_command(const struct converge *converge)
{
    const struct volume_items *grown = &converge->decision.grown;
    struct buf text = BUF_INIT(SIZE_MAX);
    buf_addf(&text, "neosetctl resize expand sts/%s -n %s", converge->name, converge->namespace);
    for (size_t i = 0; i < grown->count; i++)
        buf_addf(&text, " --size %s=%s", grown->items[i].name, grown->items[i].to);
    return buf_take(&text);
}

char *advice_without_recreation(const struct converge *converge)
{
    if (converge->options.caller == CALLER_CONTROLLER)
        return xstrdup("");
    /* The operation stays open, and a later `continue` would recreate the StatefulSet with the new size.
     * Kubernetes would then refuse the manifest that kept the old one. */
    if (converge->decision.claims.count == 0)
        return xasprintf(". The PVCs already request the new size, so you can also keep the old size in your "
                         "manifest, and give up with `neosetctl continue -n %s --cancel %s`",
                         converge->namespace, converge->name);
    if (converge->decision.grown.count == 0) /* a recovery, which only lowers sizes */
        return xstrdup("");
    CLEANUP_FREE char *command = expand_command(converge);
    return xasprintf(". To expand only the PVCs, run `%s`", command);
}

static void fail_check(struct converge *converge, enum check_verdict verdict,
                       const struct kube_answer *answer)
{
    CLEANUP_FREE char *fields = check_fields(answer);
    if (verdict == CHECK_OTHER_IMMUTABLE && str_equal(fields, "spec")) {
        free(fields);
        fields = recreate_changed_fields(converge->desired, converge->snapshot->set);
    }
    enum error_code code = verdict == CHECK_BAD_MANIFEST || verdict == CHECK_UNREADABLE ? ERROR_INVALID
                           : verdict == CHECK_FORBIDDEN                                 ? ERROR_FORBIDDEN
                                                                                        : ERROR_REFUSED;
    const char *hint = verdict == CHECK_MANAGERS ? " (--force-conflicts takes them over)" : "";
    CLEANUP_FREE char *words = converge_explanation(converge, answer);
    bool is_by_rule = converge->stage == CONVERGE_CHECK_CREATE && kube_is_admission_denial(answer->message);
    const char *cause =
        is_by_rule ? "an admission rule for new StatefulSets rejects it" : check_text(verdict);
    CLEANUP_FREE char *remedy = is_by_rule
                                    ? advice_without_recreation(converge)
                                    : converge_permission_hint(converge, answer->http, answer->message);
    end_after_retention(converge, code,
                        xasprintf("StatefulSet %s: dry run failed while %s: %s%s%s%s: %s%s", converge->name,
                                  converge_stage_text(converge->stage), cause, *fields ? ": " : "", fields,
                                  hint, words, remedy));
}

/* Whether the StatefulSet changed since the snapshot in more than its status, which changes all the time.
 * After a scale-up its new pods would be too young for the delete, and a new label would be lost in the
 * recreation. If the dry run itself changes something and the resourceVersion moved, the two cannot be told
 * apart, so that counts as a change. */
static bool has_moved(const struct converge *converge, const cJSON *answered)
{
    return has_other_version(converge, answered) && !is_seen_set(converge, answered);
}

/* Whether to check who manages the sizes. They are taken from another field manager only with
 * --force-conflicts. The dry-run apply cannot show that conflict, because it has the live sizes, on which all
 * managers agree. */
static bool asks_for_owners(const struct converge *converge)
{
    return converge->has_manifest && converge->field_manager && !converge->options.is_forced;
}

/* A plan ends before the point where a resize checks the pods, so it checks them with the StatefulSet. */
static bool plans_recreation(const struct converge *converge)
{
    const struct converge_options *options = &converge->options;
    return options->mode == CONVERGE_MODE_PLAN && !options->plans_only_expansion &&
           converge->decision.recreate;
}

/* The StatefulSet's dry runs have passed; a transient error before this point repeats them all. If no PVC
 * needs expansion, the pods are checked next, and that needs a snapshot newer than the dry runs. */
void finish_first_checks(struct converge *converge)
{
    if (choose_policy_check(converge))
        return;
    if (plans_recreation(converge) && choose_pod_check(converge))
        return;
    json_delete(STEAL(converge->passed_pods));
    converge->later = 0;
    str_replace(&converge->checked_uid, converge->check_uid);
    if (converge->decision.claims.count > 0)
        choose_expansion(converge);
    else
        converge_wait(converge, 0, NULL);
}

/* The first round of dry runs has more checks than the one just before the delete. */
static void go_on_proving(struct converge *converge)
{
    if (has_permissions_to_check(converge))
        converge_go(converge, CONVERGE_CHECK_RBAC);
    else if (asks_for_owners(converge))
        converge_go(converge, CONVERGE_CHECK_SIZES);
    else
        finish_first_checks(converge);
}

/* One dry run has passed. The count of transient errors, `later`, is not reset here: each retry repeats the
 * earlier dry runs, which pass again, so a later one that keeps failing would be retried for ever. */
static void proven(struct converge *converge, const struct kube_answer *answer, int64_t boot_us)
{
    switch (converge->stage) {
    case CONVERGE_CHECK_APPLY:
        take_manifest(converge, answer->body);
        json_delete(STEAL(converge->applied_spec));
        if (json_get(answer->body, "spec"))
            converge->applied_spec = json_copy(json_get(answer->body, "spec"));
        converge_go(converge, CONVERGE_CHECK_CREATE);
        return;
    case CONVERGE_CHECK_CREATE:
        converge_go(converge, CONVERGE_CHECK_CLOCK);
        return;
    case CONVERGE_CHECK_CLOCK:
        if (kube_object_created_us(answer->body) > 0)
            converge->server_ahead_us = kube_object_created_us(answer->body) - boot_us;
        converge_go(converge, CONVERGE_CHECK_DELETE);
        return;
    case CONVERGE_CHECK_RBAC:
        converge->right++;
        go_on_proving(converge);
        return;
    case CONVERGE_CHECK_SIZES:
        finish_first_checks(converge);
        return;
    default:
        if (!converge->is_last_check)
            go_on_proving(converge);
        else if (pods_list_is_stale(converge->snapshot->pods_boot_us, boot_us, &converge->outdated))
            converge_wait(converge, 0, NULL);
        else
            converge_go(converge, CONVERGE_BACK_UP);
    }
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

static enum check_verdict classify_check(const struct converge *converge, const struct kube_answer *answer)
{
    if (converge->stage == CONVERGE_CHECK_APPLY)
        return check_apply(answer);
    if (converge->stage == CONVERGE_CHECK_RBAC)
        return permission_check_result(converge, answer);
    if (converge->stage == CONVERGE_CHECK_SIZES)
        return judge_sizes(answer);
    if (converge->stage == CONVERGE_CHECK_CREATE)
        return check_create(answer);
    if (converge->stage == CONVERGE_CHECK_CLOCK)
        return check_clock(answer);
    return check_delete(answer, converge->check_uid);
}

void take_check(struct converge *converge, const struct kube_answer *answer, int64_t boot_us)
{
    enum check_verdict verdict = classify_check(converge, answer);
    if (may_suit_client_side_apply(converge, verdict, answer)) {
        CLEANUP_FREE char *words = converge_explanation(converge, answer);
        converge_note(converge, "server-side apply would reject the rest of the manifest (%s)", words);
        converge->omits_pod_template = true;
        converge_wait(converge, 0, NULL);
        return;
    }
    bool once_more = verdict == CHECK_UNREADABLE && ++converge->unreadable < UNREADABLE_MAX;
    if (verdict == CHECK_PASSED && converge->stage == CONVERGE_CHECK_APPLY &&
        has_moved(converge, answer->body))
        verdict = CHECK_CONFLICT;
    if (verdict == CHECK_PASSED)
        proven(converge, answer, boot_us);
    else if (verdict == CHECK_LATER || once_more)
        converge_ask_later(converge, answer);
    else if (verdict == CHECK_TAKEN && ++converge->dry_run_names < DRY_RUN_NAMES_MAX)
        converge_wait(converge, 0, NULL);
    else if ((verdict == CHECK_CONFLICT || verdict == CHECK_ANOTHER) && ++converge->conflicts < CONFLICTS_MAX)
        converge_wait(converge, 0, NULL);
    else
        fail_check(converge, verdict, answer);
}
