/* SPDX-License-Identifier: Apache-2.0
 *
 * What the stages with a server-side dry run have in common: the request, its retries, and the message if it
 * fails. */
#include "volume/converge/internal.h"

#include "kube/response.h"

struct unjournaled_request converge_dry_run(struct converge *converge, const char *method, const char *name,
                                            const char *content_type, cJSON *body)
{
    json_delete(converge->dry_run.body);
    converge->dry_run.body = body;
    str_replace(&converge->dry_run.name, name);
    return (struct unjournaled_request){.kind = UNJOURNALED_DRY_RUN,
                                        .method = method,
                                        .resource = KUBE_STATEFULSET,
                                        .namespace = converge->namespace,
                                        .name = converge->dry_run.name,
                                        .content_type = content_type,
                                        .body = converge->dry_run.body};
}

void converge_retry_dry_run(struct converge *converge, const struct kube_answer *answer)
{
    if (++converge->retries.transient < TRANSIENT_MAX)
        converge_wait(converge, MAX(TRANSIENT_US, MIN(answer->retry_after_us, KUBE_ASKED_MAX_US)),
                      xasprintf("the API server is temporarily unavailable: %s", answer->summary));
    else
        converge_end(converge, answer->code != ERROR_NONE ? answer->code : ERROR_FAILED,
                     xasprintf("%sa dry run failed repeatedly: %s", converge->subject, answer->summary));
}

char *converge_explanation(const struct converge *converge, const struct kube_answer *answer)
{
    CLEANUP_FREE char *words = kube_answer_words(answer);
    if (!converge->mode.may_quote || strstr(answer->summary, words))
        return xstrdup(answer->summary);
    return xasprintf("%d%s%s: %s", answer->http, *answer->reason ? " " : "", answer->reason, words);
}

/* The `resize expand` that gives the PVCs the sizes of this resize. */
static char *expand_command(const struct converge *converge)
{
    const struct volume_items *grown = &converge->decision.grown;
    struct buf text = BUF_INIT(SIZE_MAX);
    buf_addf(&text, "neosetctl resize expand sts/%s -n %s", converge->name, converge->namespace);
    EACH (template, grown->items, grown->count)
        buf_addf(&text, " --size %s=%s", template->name, template->to);
    return buf_take(&text);
}

char *advice_without_recreation(const struct converge *converge)
{
    if (converge->mode.is_controller)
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
    end_after_safeguards(converge, code,
                         xasprintf("StatefulSet %s: dry run failed while %s: %s%s%s%s: %s%s", converge->name,
                                   converge_stage_text(converge->stage), cause, *fields ? ": " : "", fields,
                                   hint, words, remedy));
}

/* The count of transient errors is not reset when one dry run passes. Each retry repeats the earlier dry
 * runs, which pass again, so a later one that keeps failing would be retried for ever. */
bool check_passes(struct converge *converge, enum check_verdict verdict, const struct kube_answer *answer)
{
    if (verdict == CHECK_PASSED)
        return true;
    bool once_more = verdict == CHECK_UNREADABLE && ++converge->retries.unreadable < UNREADABLE_MAX;
    bool has_changed = verdict == CHECK_CONFLICT || verdict == CHECK_ANOTHER;
    if (verdict == CHECK_LATER || once_more)
        converge_retry_dry_run(converge, answer);
    else if (verdict == CHECK_TAKEN && ++converge->retries.taken_names < TAKEN_NAMES_MAX)
        converge_read_again(converge);
    else if (has_changed && ++converge->retries.conflicts < CONFLICTS_MAX)
        converge_read_again(converge);
    else
        fail_check(converge, verdict, answer);
    return false;
}
