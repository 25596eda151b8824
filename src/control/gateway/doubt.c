/* SPDX-License-Identifier: Apache-2.0 */
#include "control/gateway/internal.h"

#include "env/blame.h"
#include "journal/history.h"

/* Between reads of a step whose outcome depends on who holds the Lease next. */
#define AWAIT_LEASE_US (5 * US_PER_S)
#define AWAIT_SKIPPED_US (5 * US_PER_S)

void gateway_note_other_leader(struct gateway *gateway)
{
    for (struct flight *flight = gateway->flights; flight; flight = flight->next)
        flight->other_leader_wrote = true;
}

static void reread(void *context)
{
    struct flight *flight = context;
    flight->timer = NULL;
    if (env_boot_us(flight->gateway->options.env) - flight->open_since_boot_us >= PARK_AFTER_US)
        flight_park(flight);
    flight_read(flight, 0);
}

void flight_set_open(struct flight *flight)
{
    struct gateway *gateway = flight->gateway;
    struct env *env = gateway->options.env;
    if (!flight->open_since_boot_us)
        flight->open_since_boot_us = env_boot_us(env);
    flight_set_state(flight, FLIGHT_OPEN);
    gateway_note_decided(gateway, flight);
    /* No reconciler submits a block, so the gateway sends it again by itself. */
    if (flight->kind == STEP_BLOCK && flight->body && flight_has_room(flight)) {
        flight_send_again(flight);
        return;
    }
    env_timer_cancel(env, &flight->timer);
    flight->timer = env_timer_start(env, REREAD_US, reread, flight);
    flight_wake_operation(flight);
}

/* The journal outcome for a verdict that closes the step. */
static enum journal_kind kind_of_verdict(enum step_verdict verdict)
{
    switch (verdict) {
    case STEP_APPLIED:
        return JOURNAL_APPLIED;
    case STEP_OVERTAKEN:
    case STEP_UNCONFIRMED:
        return JOURNAL_OVERTAKEN;
    case STEP_REJECTED:
        return JOURNAL_REJECTED;
    case STEP_ABSENT:
        return JOURNAL_ABSENT;
    case STEP_OPEN:
        break;
    }
    UNREACHABLE();
}

/* Whether the annotation apps.neo.io/settle settles this step. Its value is "KEY=applied|absent; why". The
 * caller frees *ret_reason. */
static bool settled_by_person(const struct flight *flight, const cJSON *object, enum step_verdict *ret,
                              char **ret_reason)
{
    const char *text = json_str(object, "metadata", "annotations", STEP_SETTLE_ANNOTATION);
    size_t length = strlen(flight->key);
    if (!text || strncmp(text, flight->key, length) != 0 || text[length] != '=')
        return false;
    const char *verdict = text + length + 1;
    if (str_starts_with(verdict, "applied"))
        *ret = STEP_APPLIED;
    else if (str_starts_with(verdict, "absent"))
        *ret = STEP_ABSENT;
    else
        return false;
    const char *why = strchr(verdict, ';');
    while (why && (*why == ';' || *why == ' '))
        why++;
    *ret_reason = xasprintf("settled by a person%s%.200s", why && *why ? ": " : "", why ?: "");
    return true;
}

static enum step_verdict resolve(const struct flight *flight, const char *key, const cJSON *object)
{
    CLEANUP_JSON cJSON *sent = NULL;
    if (flight->body)
        (void)json_parse(flight->body, strlen(flight->body), &sent, NULL);
    struct step_doubt doubt = {
        .kind = flight->kind,
        .resource = flight->resource,
        .key = key,
        .uid = flight->uid,
        .version = flight->version,
        .sent = sent,
        .owner = flight->owner,
        .horizon_passed = flight->read_boot_us >= flight->expires_boot_us,
        .may_have_landed = flight->unanswered && !flight->was_blocked,
        .field_manager = flight->field_manager,
        .applied_before = flight->applied_before,
        .expires_wall_us = flight->expires_wall_us,
    };
    return step_kind_info(flight->kind)->resolve(&doubt, object);
}

/* An attempt without a response may have made the change itself, before its traces were removed. */
static bool is_unconfirmed(const struct flight *flight, enum step_verdict verdict)
{
    return verdict == STEP_UNCONFIRMED ||
           (verdict == STEP_OVERTAKEN && flight->unanswered && !flight->was_blocked);
}

static const char *verdict_reason(const struct flight *flight, enum step_verdict verdict, const cJSON *object)
{
    if (verdict == STEP_APPLIED)
        return NULL;
    bool is_gone = !object && (flight->kind == STEP_ORPHAN_DELETE || flight->kind == STEP_DELETE);
    if (is_unconfirmed(flight, verdict))
        return is_gone ? HISTORY_DELETE_UNCONFIRMED
                       : "unconfirmed: the write may have been applied, but the object does not prove it";
    if (flight->last_summary && *flight->last_summary)
        return flight->last_summary;
    if (verdict == STEP_OVERTAKEN)
        return object ? "another writer made the change or replaced the object" : "gone";
    if (verdict == STEP_ABSENT && !object)
        return "not found: never created, or deleted since";
    return verdict == STEP_ABSENT ? "not applied, and the request can no longer succeed" : NULL;
}

/* Whether the step's precondition still holds. The verdict open does not imply this: an orphan delete can be
 * open after it has changed the object. */
static bool is_unmoved(const struct flight *flight, const cJSON *object)
{
    if (!object)
        return flight->uid == NULL;
    return str_equal(json_str(object, "metadata", "resourceVersion"), flight->version);
}

/* For an open step. If a GET that began after the horizon of the unanswered attempts finds the object
 * unchanged, those attempts were not applied and never will be. The responses to the other attempts then
 * decide the outcome. */
static void end_old_doubt(struct flight *flight, const cJSON *object)
{
    if (flight->unanswered && is_unmoved(flight, object) &&
        flight->read_boot_us >= flight->unanswered_expires_boot_us)
        flight->unanswered = false;
}

/* Whether the verdict is valid only if no other controller has led. Another leader overwrites our key, and
 * makes the changes that we would have made. */
static bool assumes_one_leader(const struct flight *flight, enum step_verdict verdict, const cJSON *object)
{
    if (!flight->unanswered || flight->was_blocked || verdict == STEP_OPEN)
        return false;
    /* A verdict of `applied` is safe if it rests on our key. If it is the same with a made-up key, it rests
     * on values that another leader could have written too. */
    return verdict != STEP_APPLIED || resolve(flight, "no-such-key", object) == STEP_APPLIED;
}

/* The journal has no body of a patch. If the patch has a time in it, the next process cannot build the same
 * bytes, and so blocks the step in order to send a new one. A policy that rejects the patch also rejects the
 * block, and the step would stay in doubt for ever. But it is over once its horizon has passed in vain. */
static bool has_expired_unblocked(const struct flight *flight, const cJSON *object)
{
    if (!flight->lacks_its_bytes || flight->blocks_refused == 0)
        return false;
    return !flight->unanswered && is_unmoved(flight, object);
}

static void take_verdict(struct flight *flight, const cJSON *object)
{
    bool leads = gateway_may_write(flight->gateway);
    enum step_verdict verdict = resolve(flight, flight->key, object);
    if (assumes_one_leader(flight, verdict, object)) {
        if (flight->other_leader_wrote) {
            verdict = STEP_UNCONFIRMED;
        } else if (!leads) {
            flight_read(flight, AWAIT_LEASE_US);
            return;
        }
    }
    /* A standby can neither resend nor block the step, and would keep it open forever. */
    if (verdict == STEP_OPEN && flight->other_leader_wrote && !leads &&
        flight->read_boot_us >= flight->expires_boot_us)
        verdict = flight->unanswered ? STEP_UNCONFIRMED : STEP_ABSENT;
    CLEANUP_FREE char *settled = NULL;
    enum step_verdict word;
    /* Writing the settle annotation changes the resourceVersion, so an open step can appear absent or
     * unconfirmed. */
    bool may_settle = verdict == STEP_OPEN || verdict == STEP_ABSENT || verdict == STEP_UNCONFIRMED;
    if (may_settle && settled_by_person(flight, object, &word, &settled))
        verdict = word;
    if (verdict == STEP_OPEN)
        end_old_doubt(flight, object);
    if (verdict == STEP_OPEN && flight->refused && !flight->unanswered) {
        flight_close(flight, JOURNAL_REJECTED, flight->last_http, NULL, flight->last_summary);
        return;
    }
    if (verdict == STEP_OPEN && has_expired_unblocked(flight, object))
        verdict = STEP_ABSENT;
    if (verdict == STEP_OPEN) {
        /* Read the flag first. flight_set_open() notifies the reconciler, which may give the step up at once,
         * and that request must wait for a GET of its own. */
        bool block_wanted = flight->block_wanted;
        flight_set_open(flight);
        if (block_wanted)
            flight_give_up(flight);
        return;
    }
    flight->is_unconfirmed = !settled && is_unconfirmed(flight, verdict);
    flight_close(flight, kind_of_verdict(verdict), 0, object,
                 settled ?: verdict_reason(flight, verdict, object));
}

/* Whether the API server reports the object as not found. A 404 from a proxy or for a missing CRD does not
 * count. */
static bool says_not_found(const struct kube_answer *answer)
{
    return answer->http == 404 && str_equal(json_str(answer->body, "kind"), "Status") &&
           str_equal(answer->reason, "NotFound");
}

static void read_done(void *context, const struct kube_answer *answer)
{
    struct flight *flight = context;
    flight->call = NULL;
    ENSURE(flight->state == FLIGHT_READING);
    struct response_target target = flight_target(flight);
    bool found = answer->outcome == KUBE_OK && response_is_target(answer->body, &target);
    if (found || says_not_found(answer)) {
        flight->reads_failed = 0;
        take_verdict(flight, found ? answer->body : NULL);
        return;
    }
    flight->reads_failed++;
    if (flight->reads_failed >= PARK_AFTER_READS) {
        flight_park(flight);
        gateway_note_decided(flight->gateway, flight);
    }
    flight_read(flight, kube_backoff_us(flight->gateway->options.env, flight->reads_failed - 1,
                                        answer->retry_after_us));
}

static bool is_skipped(const struct flight *flight)
{
    const struct gateway_options *options = &flight->gateway->options;
    const struct kube_ref workload = {flight->operation_resource, flight->operation_namespace,
                                      flight->operation_name};
    return flight->recovered && options->is_skipped && options->is_skipped(options->context, &workload);
}

static void read_now(void *context)
{
    struct flight *flight = context;
    struct kube_client *client = flight->gateway->options.client;
    flight->timer = NULL;
    if (is_skipped(flight)) {
        flight_park(flight);
        gateway_note_decided(flight->gateway, flight);
        flight->timer = env_timer_start(flight->gateway->options.env, AWAIT_SKIPPED_US, read_now, flight);
        return;
    }
    BLAME_SCOPE(xstrdup_or_null(flight->blame));
    flight_set_state(flight, FLIGHT_READING);
    flight->read_boot_us = env_boot_us(flight->gateway->options.env);
    CLEANUP_FREE char *path = kube_path(flight->resource, flight->namespace, flight->name, NULL);
    flight->call = kube_get(client, path, READ_TIMEOUT_US, read_done, flight);
}

void flight_read(struct flight *flight, int64_t delay_us)
{
    struct env *env = flight->gateway->options.env;
    env_timer_cancel(env, &flight->timer);
    PRE(flight->call == NULL);
    flight_set_state(flight, FLIGHT_PAUSE);
    if (delay_us == 0)
        read_now(flight);
    else
        flight->timer = env_timer_start(env, delay_us, read_now, flight);
}
