/* SPDX-License-Identifier: Apache-2.0 */
#include "base/json_make.h"
#include "ctl/apply/internal.h"
#include "ctl/shared/crd.h"
#include "ctl/shared/errors.h"
#include "ctl/shared/managers.h"
#include "kube/object.h"
#include "kube/response.h"
#include "volume/converge/recreate.h"

enum {
    UNDER_WAY_MAX = 48, /* a connection allows about 100 streams, and the API server has other clients */
    LOOKS_MAX = 5,
};

/* Concurrent dry runs. Each gets the live object, then dry-runs the apply. */
struct trials {
    struct apply *apply;
    size_t next; /* the next item to start */
    size_t under_way;
    bool is_over; /* start no more items */
    int result;
    struct error *err;
};

struct trial {
    struct trials *trials;
    struct apply_item *item;
    cJSON *live; /* or NULL */
    int looks;
};

static void begin_more(struct trials *trials);
static void look(struct trial *trial);

/* Frees trial. */
static void end(struct trial *trial)
{
    struct trials *trials = trial->trials;
    json_delete(trial->live);
    free(trial);
    trials->under_way--;
    begin_more(trials);
    if (trials->under_way == 0)
        env_stop(trials->apply->wanted->server->env);
}

/* Stops all dry runs after an error that concerns the API server or the credentials, not this object. Frees
 * trial. */
static void give_up(struct trial *trial, const struct kube_answer *answer)
{
    struct trials *trials = trial->trials;
    CLEANUP_FREE char *what = manifest_text(trial->item->manifest);
    CLEANUP_FREE char *sentence = kube_answer_sentence(answer, what);
    if (trials->result == 0)
        trials->result =
            error_set(&trials->err, answer->code != ERROR_NONE ? answer->code : ERROR_FAILED, "%s", sentence);
    trials->is_over = true;
    end(trial);
}

/* --- rejections ----------------------------------------------------------------------------------------- */

static bool has_cause(const struct kube_answer *answer, const char *reason, const char *field)
{
    return ANY(cause, answer->causes, answer->cause_count,
               str_equal(cause->reason, reason) && (!field || str_equal(cause->field, field)));
}

/* Recognizes both forms of the error for changed volumeClaimTemplates (src/volume/README.md, Converge 2). The
 * older form does not name the field, so the resize determines it. */
static bool says_immutable(const struct apply_item *item, const struct kube_answer *answer)
{
    return item->resource == KUBE_STATEFULSET && answer->http == 422 &&
           (has_cause(answer, "FieldValueForbidden", "spec") ||
            has_cause(answer, "FieldValueInvalid", "spec.volumeClaimTemplates"));
}

/* Under the admission policy of deploy/resize, an apply with larger sizes is not rejected. The policy keeps
 * the old claim templates, and only notes the sizes for the controller. So the response shows that a resize
 * is needed. */
static bool keeps_smaller_sizes(const struct apply_item *item, const struct kube_answer *answer)
{
    return item->resource == KUBE_STATEFULSET && answer->outcome == KUBE_OK && answer->body &&
           !recreate_has_sizes(answer->body, item->manifest->object);
}

/* The API server's full message, with a remedy. For a Secret, only a summary: the message can quote a value,
 * which must not reach a CI log. */
static char *refusal_text(const struct apply_item *item, const struct kube_answer *answer)
{
    bool may_quote_secret = step_is_secret(item->resource) && answer->http != 409 && answer->http != 404;
    CLEANUP_FREE char *words = may_quote_secret ? xstrdup(answer->summary) : kube_answer_words(answer);
    if (may_quote_secret && (kube_answer_is_unreadable(answer) || strstr(words, "wrong type")))
        return xasprintf("%s; the API server cannot read this Secret: check its field names, and put numbers "
                         "and booleans in quotes",
                         words);
    if (answer->http == 409 && has_cause(answer, "FieldManagerConflict", NULL))
        return xasprintf("%s; leave these fields out, or take them over with --force-conflicts", words);
    if (answer->http == 404 && item->namespace)
        return xasprintf("%s: create the namespace first, or include it in -f", words);
    if (answer->http == 403 && has_cause(answer, "NamespaceTerminating", NULL))
        return xasprintf("%s: wait until the namespace is deleted, then include it in -f and rerun", words);
    if (answer->http == 403 && !kube_is_admission_denial(words))
        return xasprintf("%s: check your permissions with `kubectl auth can-i patch %s%s%s`", words,
                         kube_resource_info(item->resource)->plural, item->namespace ? " -n " : "",
                         item->namespace ? item->namespace : "");
    return STEAL(words);
}

bool apply_is_about_the_object(const struct kube_answer *answer)
{
    static const int statuses[] = {400, 403, 404, 405, 409, 413, 415, 422};
    if (answer->outcome != KUBE_REFUSED || answer->stranger)
        return false;
    return ANY(status, statuses, ARRAY_SIZE(statuses), answer->http == *status) ||
           kube_answer_is_unreadable(answer);
}

char *apply_rejection_summary(const struct kube_answer *answer)
{
    CLEANUP_FREE char *rules = ctl_crd_rule_messages(answer->body);
    return xasprintf("%s%s", answer->summary, rules);
}

/* --- the get and the dry run ---------------------------------------------------------------------------- */

static void refuse(struct apply_item *item, char *problem)
{
    free(item->problem);
    item->problem = problem;
    item->result = APPLY_REFUSED;
}

/* An apply to a terminating object returns 200, but is lost with the object. */
static void refuse_leaving(struct apply_item *item)
{
    refuse(item, xstrdup("the object is being deleted: wait until it is gone, then rerun"));
}

/* Whether the object changed between the get and the dry run, so that their difference is not the effect of
 * the apply. A dry run returns the resourceVersion that it ran against. */
static bool has_moved(const struct trial *trial, const struct kube_answer *answer)
{
    if (answer->outcome != KUBE_OK || trial->looks >= LOOKS_MAX)
        return false;
    return !str_equal(kube_object_version(answer->body), kube_object_version(trial->live));
}

/* A copy of the object without the times in managedFields. Applying an empty map or a default again can
 * change those and nothing else, which must count as unchanged. */
static cJSON *compared_copy(const struct trial *trial, const cJSON *object)
{
    cJSON *copy = json_copy(object);
    cJSON *metadata = json_ensure_object(copy, "metadata");
    CLEANUP_JSON cJSON *managers = json_new_object();
    /* The API server sorts the entries by time, so they are compared as a set. */
    JSON_EACH_MUTABLE (entry, json_get(metadata, "managedFields")) {
        json_remove(entry, "time");
        CLEANUP_FREE char *text = json_print_sorted(entry);
        json_set_str(managers, text, "");
    }
    json_remove(metadata, "managedFields");
    if (!trial->item->tool && !trial->trials->apply->is_plan)
        json_add_item(metadata, "managedFields", STEAL(managers));
    return copy;
}

static bool is_unchanged(const struct trial *trial, const cJSON *applied)
{
    if (json_equal(trial->live, applied))
        return true;
    CLEANUP_JSON cJSON *before = compared_copy(trial, trial->live);
    CLEANUP_JSON cJSON *after = compared_copy(trial, applied);
    return json_equal(before, after);
}

/* Whether live has all that the manifest declares. It may have more, such as defaults. */
static bool contains(const cJSON *live, const cJSON *declared)
{
    if (cJSON_IsNull(declared) ||
        (!live && !declared->child && (cJSON_IsObject(declared) || cJSON_IsArray(declared))))
        return true;
    if (cJSON_IsArray(declared) &&
        (!cJSON_IsArray(live) || cJSON_GetArraySize(live) != cJSON_GetArraySize(declared)))
        return false;
    if (!cJSON_IsObject(declared) && !cJSON_IsArray(declared))
        return live && json_equal(live, declared);
    const cJSON *item = live ? live->child : NULL;
    JSON_EACH (member, declared) {
        if (!contains(cJSON_IsObject(declared) ? json_get(live, member->string) : item, member))
            return false;
        item = item ? item->next : NULL;
    }
    return true;
}

static void tried(void *context, const struct kube_answer *answer)
{
    struct trial *trial = context;
    struct apply_item *item = trial->item;
    bool is_plan = trial->trials->apply->is_plan;
    if (has_moved(trial, answer)) {
        look(trial);
        return;
    }
    if (says_immutable(item, answer) || keeps_smaller_sizes(item, answer)) {
        item->result = APPLY_GROWS;
    } else if (answer->outcome == KUBE_OK && answer->body) {
        item->result = !trial->live                        ? APPLY_CREATED
                       : is_unchanged(trial, answer->body) ? APPLY_UNCHANGED
                                                           : APPLY_CHANGED;
    } else if (is_plan && kube_lacks_permission(answer)) {
        item->is_unchecked = true;
        item->result = !trial->live                                    ? APPLY_CREATED
                       : contains(trial->live, item->manifest->object) ? APPLY_UNCHANGED
                                                                       : APPLY_CHANGED;
    } else if (apply_is_about_the_object(answer)) {
        refuse(item, is_plan ? apply_rejection_summary(answer) : refusal_text(item, answer));
        str_replace(&item->rejection, is_plan ? answer->message : NULL);
    } else {
        give_up(trial, answer);
        return;
    }
    end(trial);
}

static void try_apply(struct trial *trial)
{
    struct apply *apply = trial->trials->apply;
    struct apply_item *item = trial->item;
    struct unjournaled_request request = {.kind = UNJOURNALED_DRY_RUN,
                                          .method = "PATCH",
                                          .resource = item->resource,
                                          .namespace = item->namespace,
                                          .name = item->name,
                                          .content_type = KUBE_APPLY,
                                          .field_manager = apply->field_manager,
                                          .is_forced = apply->is_forced,
                                          .is_strict = true,
                                          .body = item->manifest->object,
                                          .timeout_us = apply->wanted->server->timeout_us};
    unjournaled_write(apply->session.unjournaled, &request, tried, trial);
}

/* Whether the 404 comes from the API server itself, and not from a proxy. */
static bool says_absent(const struct kube_answer *answer)
{
    return answer->outcome == KUBE_REFUSED && answer->http == 404 && !answer->stranger;
}

static bool is_bulky(const cJSON *member)
{
    return IS_ONE_OF(member->string, "fieldsV1", "annotations", "labels");
}

/* The metadata without its large fields, because a copy is kept for each of up to 10,000 objects. */
static cJSON *brief_copy(const cJSON *live)
{
    const cJSON *metadata = json_get(live, "metadata");
    cJSON *copy = json_make("{metadata: %p}", metadata ? json_copy(metadata) : NULL);
    json_prune(copy, is_bulky);
    return copy;
}

/* Takes ownership of live, which is NULL if the object does not exist. */
static void take_live(struct trial *trial, cJSON *live)
{
    json_delete(trial->live);
    trial->live = live;
    json_delete(trial->item->tried_on);
    trial->item->tried_on = live ? brief_copy(live) : NULL;
    const struct apply *apply = trial->trials->apply;
    if (!trial->item->tool && !apply->is_plan && !option_is_given(apply->wanted->options, "field-manager"))
        trial->item->tool = managers_other_tool(live);
}

static void looked(void *context, const struct kube_answer *answer)
{
    struct trial *trial = context;
    struct apply_item *item = trial->item;
    take_live(trial, answer->outcome == KUBE_OK ? json_copy(answer->body) : NULL);
    if (trial->live && kube_object_is_deleting(trial->live)) {
        refuse_leaving(item);
        end(trial);
    } else if (answer->outcome == KUBE_OK || says_absent(answer)) {
        try_apply(trial);
    } else if (apply_is_about_the_object(answer)) {
        CLEANUP_FREE char *what = manifest_text(item->manifest);
        item->is_unchecked = trial->trials->apply->is_plan && kube_lacks_permission(answer);
        refuse(item,
               item->is_unchecked ? xstrdup("you may not read it") : kube_answer_sentence(answer, what));
        end(trial);
    } else {
        give_up(trial, answer);
    }
}

static void look(struct trial *trial)
{
    struct ctl_server *server = trial->trials->apply->wanted->server;
    const struct apply_item *item = trial->item;
    CLEANUP_FREE char *path = kube_path(item->resource, item->namespace, item->name, NULL);
    trial->looks++;
    kube_get(server->client, path, server->timeout_us, looked, trial);
}

static void begin(struct trials *trials, struct apply_item *item)
{
    if (item->is_looked_at && item->live && kube_object_is_deleting(item->live)) {
        refuse_leaving(item);
        return;
    }
    struct trial *trial = xcalloc(1, sizeof *trial);
    *trial = (struct trial){.trials = trials, .item = item};
    trials->under_way++;
    if (item->is_looked_at) {
        item->is_looked_at = false;
        take_live(trial, STEAL(item->live));
        try_apply(trial);
    } else {
        look(trial);
    }
}

bool apply_can_be_tried(const struct apply_item *item)
{
    return item->result == APPLY_WAITING && item->is_known && !item->is_untried;
}

static void begin_more(struct trials *trials)
{
    struct apply *apply = trials->apply;
    while (!trials->is_over && trials->under_way < UNDER_WAY_MAX && trials->next < apply->count) {
        struct apply_item *item = &apply->items[trials->next++];
        if (apply_can_be_tried(item))
            begin(trials, item);
    }
}

static int run(struct trials *trials, struct error **err)
{
    struct env *env = trials->apply->wanted->server->env;
    while (trials->under_way > 0)
        env_run(env);
    CLEANUP_ERROR struct error *own = trials->err;
    return ctl_pass_error(trials->result, &own, err);
}

int apply_try(struct apply *apply, struct error **err)
{
    struct trials trials = {.apply = apply};
    int r = apply_read_lists(apply, err);
    if (r < 0)
        return r;
    begin_more(&trials);
    return run(&trials, err);
}

int apply_try_one(struct apply *apply, struct apply_item *item, struct error **err)
{
    struct trials trials = {.apply = apply, .is_over = true};
    item->result = APPLY_WAITING;
    begin(&trials, item);
    return run(&trials, err);
}
