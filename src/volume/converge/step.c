/* SPDX-License-Identifier: Apache-2.0
 *
 * What the stages that write have in common: the operation in the journal, and the outcomes of a step. */
#include "volume/converge/internal.h"

#include "control/change.h"
#include "journal/history.h"
#include "volume/deploy/sizes.h"

/* --- requests ------------------------------------------------------------------------------------------- */

static cJSON *operation_detail(const struct converge *converge)
{
    cJSON *detail = converge->options.origin ? json_copy(converge->options.origin) : json_new_object();
    json_remove(detail, HISTORY_CHANGES);
    json_remove(detail, HISTORY_MORE_CHANGES);
    if (converge->mode.is_declared)
        sizes_describe(converge->backup ? backup_manifest(converge->backup) : converge->snapshot->set,
                       detail);
    EACH (template, converge->decision.grown.items, converge->decision.grown.count) {
        CLEANUP_FREE char *path =
            xasprintf("spec.volumeClaimTemplates[%s].spec.resources.requests.storage", template->name);
        CLEANUP_FREE char *from = quantity_restore_units(xstrdup_or_null(template->from));
        CLEANUP_FREE char *to = quantity_restore_units(xstrdup_or_null(template->to));
        change_add_path(detail, path, from, to);
    }
    /* The uid of the StatefulSet that is replaced. */
    const char *uid = converge->backup ? kube_object_label(converge->backup, BACKUP_LABEL)
                                       : kube_object_uid(converge->snapshot->set);
    if (uid)
        json_add_str(detail, HISTORY_IDENTITY, uid);
    if (!converge->mode.is_controller && !converge->recreation.is_finishing)
        converge_goal_note_set(detail, converge->snapshot->set);
    return detail;
}

static struct step_request *operation_request(const struct converge *converge, enum step_kind kind,
                                              enum kube_resource resource, const char *name)
{
    struct step_request *request = step_request_make(kind, resource, converge->namespace, name);
    request->operation_kind =
        xstrdup(converge->mode.only_ends_retention ? CONVERGE_CLEANUP : CONVERGE_OPERATION);
    request->operation_resource = converge_resource(&converge->options);
    request->operation_namespace = xstrdup(converge->namespace);
    request->operation_name = xstrdup(converge->name);
    request->operation_detail = operation_detail(converge);
    request->come_from = xstrdup(converge->from ?: "");
    struct converge_goal goal = converge->options.goal;
    goal.sizes = converge->sizes;
    request->go_to = converge_goal_text(&goal);
    return request;
}

struct step_request *converge_operation(const struct converge *converge)
{
    bool goes_ahead = converge->result.code == ERROR_NONE || converge->expansion.ends_with_refused;
    if (!goes_ahead || !converge->from || converge->decision.outcome != VOLUME_GROW)
        return NULL;
    return operation_request(converge, STEP_PATCH, converge_resource(&converge->options), converge->name);
}

struct step_request *converge_step(const struct converge *converge, enum step_kind kind,
                                   enum kube_resource resource, const char *name, const cJSON *object,
                                   char *reason)
{
    const char *fingerprint = converge_stage(converge)->fingerprint;
    PRE(fingerprint);
    struct step_request *request = operation_request(converge, kind, resource, name);
    request->uid = xstrdup_or_null(kube_object_uid(object));
    request->version = xstrdup_or_null(kube_object_version(object));
    request->fingerprint = xstrdup(fingerprint);
    request->reason = quantity_restore_units(reason);
    return request;
}

/* --- outcomes ------------------------------------------------------------------------------------------- */

static void take_applied(struct converge *converge, int64_t boot_us)
{
    const struct stage *stage = converge_stage(converge);
    converge->has_written = true;
    converge->retries.transient = 0;
    if (stage->applied)
        stage->applied(converge, boot_us);
    else
        converge_read_again(converge);
}

static void take_rejected(struct converge *converge, int http, const char *words)
{
    const struct stage *stage = converge_stage(converge);
    if (stage->rejected) {
        stage->rejected(converge, words);
        return;
    }
    CLEANUP_FREE char *hint = converge_permission_hint(converge, http, words);
    CLEANUP_FREE char *resume = converge->mode.is_controller
                                    ? xstrdup("")
                                    : xasprintf(", then run `neosetctl continue -n %s`", converge->namespace);
    end_after_safeguards(
        converge, http == 403 ? ERROR_FORBIDDEN : ERROR_FAILED,
        xasprintf("StatefulSet %s: request rejected while %s: %s%s; nothing is lost: fix the cause%s",
                  converge->name, stage->text, words, hint, resume));
}

static void take_unclear(struct converge *converge, const char *server_error)
{
    converge->deletion.lacks_set = converge_lacks_set(converge);
    /* The delete and the patch that blocks it fail whenever another client changes the StatefulSet first.
     * Their attempts are limited, or such a client would keep the run going for ever. */
    bool counts = converge->stage == CONVERGE_DELETE || converge->stage == CONVERGE_BLOCK_DELETE;
    if (!counts || ++converge->retries.conflicts < CONFLICTS_MAX) {
        converge_read_again(converge);
        return;
    }
    char *why =
        server_error
            ? xasprintf("gave up after %d attempts, because %s", CONFLICTS_MAX, server_error)
            : xasprintf("StatefulSet %s keeps changing: gave up after %d attempts; check for another writer",
                        converge->name, CONFLICTS_MAX);
    if (converge->stage == CONVERGE_DELETE)
        converge_end_after_cleanup(converge, ERROR_FAILED, why);
    else
        converge_end(converge, ERROR_FAILED, why);
}

static void take_not_sent(struct converge *converge, const struct converge_outcome *outcome)
{
    if (++converge->retries.transient < TRANSIENT_MAX)
        converge_wait(converge, TRANSIENT_US, xstrdup("the API server cannot be reached"));
    else
        converge_end(converge, ERROR_UNREACHABLE,
                     xasprintf("%scannot send the request: %s", converge->subject,
                               outcome->summary ?: "the API server cannot be reached"));
}

void converge_take_outcome(struct converge *converge, const struct converge_outcome *outcome)
{
    switch (outcome->kind) {
    case JOURNAL_APPLIED:
        take_applied(converge, outcome->boot_us);
        break;
    case JOURNAL_REJECTED:
        take_rejected(converge, outcome->http, outcome->summary ?: "");
        break;
    case JOURNAL_NOT_SENT:
        take_not_sent(converge, outcome);
        break;
    default:
        take_unclear(converge, outcome->kind == JOURNAL_UNKNOWN ? outcome->summary : NULL);
    }
}
