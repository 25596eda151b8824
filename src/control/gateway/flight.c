/* SPDX-License-Identifier: Apache-2.0 */
#include "control/gateway/internal.h"

#include "env/blame.h"

/* When writes have become slow, a retry waits this long for the renewal that extends the Lease. Before that
 * renewal, it would get the short timeout again. */
#define LEASE_EXTENSION_US (500 * US_PER_MS)

#define TO(state) (1U << FLIGHT_##state)
static const struct {
    const char *name;
    unsigned successors;
} states[FLIGHT_STATE_COUNT] = {
    [FLIGHT_NEW] = {"NEW", TO(INTENT) | TO(PAUSE)},
    [FLIGHT_INTENT] = {"INTENT", TO(SENT)},
    [FLIGHT_SENT] = {"SENT", TO(PAUSE)},
    [FLIGHT_PAUSE] = {"PAUSE", TO(PAUSE) | TO(READING) | TO(OPEN)},
    [FLIGHT_READING] = {"READING", TO(PAUSE) | TO(OPEN)},
    [FLIGHT_OPEN] = {"OPEN", TO(PAUSE) | TO(UNKNOWN) | TO(BLOCKING)},
    [FLIGHT_UNKNOWN] = {"UNKNOWN", TO(SENT) | TO(OPEN)},
    [FLIGHT_BLOCKING] = {"BLOCKING", TO(PAUSE)},
};

void flight_set_state(struct flight *flight, enum flight_state next)
{
    if (!(states[flight->state].successors & (1U << next)))
        die_invariant(
            xasprintf("a step cannot go from %s to %s", states[flight->state].name, states[next].name),
            __FILE__, __LINE__);
    flight->state = next;
}

/* The last leadership check, after connecting and before the first byte. Once it returns true, the request
 * may have been sent. */
static bool may_leave(void *context)
{
    struct flight *flight = context;
    if (flight->gateway->stopping || !gateway_may_write(flight->gateway))
        return false;
    ENSURE(flight->state == FLIGHT_SENT && !flight->left);
    if (!flight_start_horizon(flight))
        return false;
    flight->left = true;
    flight->attempt_is_open = true;
    flight->gateway->metrics.sent++;
    flight_pass_answer_edge(flight);
    return true;
}

static void remember_answer(struct flight *flight, const struct kube_answer *answer)
{
    flight->last_http = answer->http;
    str_replace(&flight->last_reason, answer->reason ?: "");
    str_replace(&flight->last_summary, answer->summary);
    response_redact_summary(flight->resource, flight->last_summary);
}

static void fall_in_doubt(struct flight *flight, int64_t read_after_us)
{
    flight->in_doubt = true;
    flight->gateway->metrics.in_doubt++;
    flight_notify(flight, JOURNAL_UNKNOWN, flight->last_http, NULL);
    if (gateway_awaits_long_lease(flight->gateway))
        read_after_us = MAX(read_after_us, LEASE_EXTENSION_US);
    flight_read(flight, read_after_us);
}

static int64_t backoff_us(const struct flight *flight, int64_t retry_after_us)
{
    return kube_backoff_us(flight->gateway->options.env, (unsigned)flight->unknowns, retry_after_us);
}

static void pause_is_over(void *context)
{
    struct flight *flight = context;
    flight->timer = NULL;
    flight_set_open(flight);
}

/* After a 401 or 429 the request was not executed. After a back-off, a reconcile decides whether the step is
 * still needed. */
static void take_again(struct flight *flight, const struct kube_answer *answer)
{
    const struct gateway_options *options = &flight->gateway->options;
    if (answer->http == 401)
        kube_client_refresh_credentials(options->client);
    flight_set_state(flight, FLIGHT_PAUSE);
    flight->timer =
        env_timer_start(options->env, backoff_us(flight, answer->retry_after_us), pause_is_over, flight);
    flight_notify(flight, JOURNAL_UNKNOWN, flight->last_http, NULL);
}

/* The request was never sent. A first attempt closes the step; after earlier attempts it stays in doubt. All
 * new steps back off, so that each does not try an unreachable API server again. */
static void take_not_sent(struct flight *flight)
{
    struct gateway *gateway = flight->gateway;
    struct env *env = gateway->options.env;
    if (gateway_may_write(gateway))
        gateway_hold_until(gateway,
                           env_boot_us(env) + kube_backoff_us(env, gateway->not_sent_in_a_row++, -1));
    if (flight->unknowns == 0)
        flight_close(flight, JOURNAL_NOT_SENT, 0, NULL, flight->last_summary);
    else
        flight_read(flight, backoff_us(flight, -1));
}

/* The object in a 2xx response. NULL for a truncated body, and for the Status of a finished delete. */
static const cJSON *answered_object(const struct kube_answer *answer)
{
    if (answer->body_cut || str_equal(json_str(answer->body, "kind"), "Status"))
        return NULL;
    return answer->body;
}

/* If a 2xx did not come from the API server, keeps that for the journal as the reason why the step is in
 * doubt. */
static void note_foreign(struct flight *flight, const struct kube_answer *answer,
                         const struct response_target *target)
{
    if (!response_is_foreign(answer, target))
        return;
    CLEANUP_FREE char *sentence = response_foreign_sentence(answer, target);
    str_replace(&flight->last_summary, sentence);
}

static void take_answer(struct flight *flight, const struct kube_answer *answer)
{
    struct response_target target = flight_target(flight);
    target.uid = flight->uid;
    target.subresource = flight->subresource;
    target.deleted = flight->kind == STEP_DELETE || flight->kind == STEP_EVICT;
    note_foreign(flight, answer, &target);
    switch (response_classify(flight->kind, &target, answer)) {
    case RESPONSE_APPLIED:
        flight_close(flight, JOURNAL_APPLIED, answer->http, answered_object(answer), NULL);
        return;
    case RESPONSE_REJECTED:
        /* This response rejects only the newest attempt. An earlier one without a response may have been
         * applied, or may still be. */
        flight->refused = true;
        if (flight->unanswered)
            fall_in_doubt(flight, backoff_us(flight, -1));
        else
            flight_close(flight, JOURNAL_REJECTED, answer->http, NULL, flight->last_summary);
        return;
    case RESPONSE_AGAIN:
        take_again(flight, answer);
        return;
    case RESPONSE_ECHO:
        fall_in_doubt(flight, flight->unknowns == 0 ? 0 : backoff_us(flight, -1));
        return;
    case RESPONSE_UNKNOWN:
        flight->unanswered = true;
        flight->unanswered_expires_boot_us = flight->expires_boot_us;
        fall_in_doubt(flight, flight->unknowns == 0 && answer->retry_after_us < 0
                                  ? 0
                                  : backoff_us(flight, answer->retry_after_us));
        return;
    case RESPONSE_NOT_SENT:
        take_not_sent(flight);
        return;
    }
    UNREACHABLE();
}

static void write_done(void *context, const struct kube_answer *answer)
{
    struct flight *flight = context;
    struct gateway *gateway = flight->gateway;
    flight->call = NULL;
    flight_set_in_flight(flight, false);
    flight_end_at_answer_edge(flight);
    if (answer->outcome != KUBE_NOT_SENT)
        CRASH_POINT(gateway->options.env, "outcome", step_kind_info(flight->kind)->text, flight->name);
    ENSURE(ERGO(answer->outcome == KUBE_OK || answer->outcome == KUBE_REFUSED, flight->left));
    remember_answer(flight, answer);
    if (answer->http != 0)
        gateway->not_sent_in_a_row = 0;
    bool was_slow =
        flight->left && env_boot_us(gateway->options.env) - flight->begun_boot_us >= SLOW_WRITE_US;
    if (was_slow)
        gateway_note_slow(gateway);
    bool timed_out = was_slow && answer->outcome != KUBE_OK && answer->code == ERROR_TIMED_OUT;
    if (timed_out || answer->http >= 500)
        flight_count_server_error(flight, timed_out);
    take_answer(flight, answer);
    gateway_check_stopped(gateway);
}

/* Why the request must not be sent although its journal entry is durable, or NULL. */
static const char *why_not_now(const struct flight *flight)
{
    if (!gateway_may_write(flight->gateway))
        return "the lease was lost before it was sent";
    if (flight->gateway->stopping)
        return "stopped before it was sent";
    /* A full or slow disk has held the intent back for so long that the decision behind it may be stale. A
     * create has no precondition that would detect that. */
    if (env_boot_us(flight->gateway->options.env) - flight->decided_boot_us >= HORIZON_US)
        return "the step expired while waiting for the journal";
    return NULL;
}

static void is_durable(void *context)
{
    struct flight *flight = context;
    struct gateway *gateway = flight->gateway;
    BLAME_SCOPE(xstrdup_or_null(flight->blame));
    ENSURE(flight->state == FLIGHT_INTENT || flight->state == FLIGHT_UNKNOWN);
    const char *reason = why_not_now(flight);
    if (!reason) {
        flight_hand_over(flight, may_leave, write_done);
        return;
    }
    str_replace(&flight->last_summary, reason);
    flight_set_in_flight(flight, false);
    if (flight->unknowns == 0) {
        flight_close(flight, JOURNAL_NOT_SENT, 0, NULL, flight->last_summary);
    } else {
        flight_set_open(flight);
        gateway_check_stopped(gateway);
    }
}

void flight_send_when_durable(struct flight *flight, int64_t seq)
{
    PRE(flight->state == FLIGHT_INTENT || flight->state == FLIGHT_UNKNOWN);
    flight_set_in_flight(flight, true);
    flight->decided_boot_us = env_boot_us(flight->gateway->options.env);
    journal_when_durable(flight->gateway->options.journal, seq, is_durable, flight);
}

int flight_newest_attempt(const struct flight *flight)
{
    return flight->attempt_is_open ? flight->unknowns + 1 : MAX(flight->unknowns, 1);
}

void flight_close_attempt(struct flight *flight)
{
    if (!flight->attempt_is_open)
        return;
    struct journal *journal = flight->gateway->options.journal;
    const char *summary = flight->last_summary;
    CLEANUP_FREE char *audit_id = xasprintf("neo-%s-%d", flight->key, flight->unknowns + 1);
    flight->newest_seq =
        journal_append(journal, &(struct journal_entry){.kind = JOURNAL_UNKNOWN,
                                                        .operation = flight->operation,
                                                        .step = flight->step,
                                                        .attempt = flight->unknowns + 1,
                                                        .http = flight->last_http,
                                                        .audit_id = audit_id,
                                                        .reason = summary && *summary ? summary : NULL});
    flight->unknowns++;
    flight->attempt_is_open = false;
    journal_commit_soon(journal);
}

void flight_park(struct flight *flight)
{
    if (!flight->parked)
        flight_report_recovery(flight, "still in doubt", "for details, run: neoset-audit in-doubt");
    flight->parked = true;
    flight_close_attempt(flight);
}

void flight_send_again(struct flight *flight)
{
    struct gateway *gateway = flight->gateway;
    PRE(flight->state == FLIGHT_OPEN && flight->body);
    env_timer_cancel(gateway->options.env, &flight->timer);
    flight_close_attempt(flight);
    flight->block_wanted = false;
    flight->parked = false;
    flight->refused = false;
    flight_set_state(flight, FLIGHT_UNKNOWN);
    gateway->metrics.resent++;
    flight_send_when_durable(flight, flight->newest_seq);
    journal_commit(gateway->options.journal);
}
