/* SPDX-License-Identifier: Apache-2.0
 *
 * Closes an open step that is no longer needed, once its request can no longer be applied (README.md, "In
 * doubt", rule 5). */
#include "control/gateway/internal.h"

#include <utlist.h>

/* Whether every attempt got a 401 or 429, which the API server does not execute. */
static bool was_never_executed(const struct flight *flight)
{
    return !flight->unanswered && !flight->in_doubt && !flight->recovered;
}

static void horizon_is_over(void *context)
{
    struct flight *flight = context;
    flight->timer = NULL;
    flight_read(flight, 0);
}

/* For a step that cannot be blocked, such as a create, which has no precondition to invalidate. After the
 * horizon, none of its requests can be applied. */
static void wait_for_horizon(struct flight *flight)
{
    struct env *env = flight->gateway->options.env;
    int64_t left_us = flight->expires_boot_us - env_boot_us(env);
    env_timer_cancel(env, &flight->timer);
    flight->timer = env_timer_start(env, MAX(0, left_us), horizon_is_over, flight);
}

/* The back-off after a rejected block. Whatever rejected it, such as an admission policy, will probably
 * reject the next one too. */
static int64_t block_pause_us(unsigned refused)
{
    enum { FIRST_S = 10, LAST_S = 300, DOUBLINGS = 5 };
    int64_t pause_s = (int64_t)FIRST_S << MIN(refused - 1, (unsigned)DOUBLINGS);
    return MIN(pause_s, (int64_t)LAST_S) * US_PER_S;
}

static struct step_request *block_request(const struct flight *blocked)
{
    struct step_request *request =
        step_request_make(STEP_BLOCK, blocked->resource, blocked->namespace, blocked->name);
    request->uid = xstrdup(blocked->uid);
    request->version = xstrdup(blocked->version);
    request->body = json_new_object();
    request->reason = xasprintf("blocks step %s, which is no longer needed", blocked->key);
    return request;
}

/* An open block step on the same object, or NULL. */
static struct flight *find_block(const struct flight *blocked)
{
    for (struct flight *flight = blocked->gateway->flights; flight; flight = flight->next)
        if (flight->kind == STEP_BLOCK && strcmp(flight->object_key, blocked->object_key) == 0)
            return flight;
    return NULL;
}

static void send_block(struct flight *blocked)
{
    struct gateway *gateway = blocked->gateway;
    PRE(blocked->state == FLIGHT_OPEN && blocked->block == NULL);
    struct step_request *request = block_request(blocked);
    struct flight *block =
        flight_make(gateway, STEP_BLOCK, blocked->resource, blocked->namespace, blocked->name);
    block->operation = blocked->operation;
    block->uid = xstrdup(blocked->uid);
    block->version = xstrdup(blocked->version);
    if (blocked->operation_name)
        flight_join_workload(block, blocked->operation_resource, blocked->operation_namespace,
                             blocked->operation_name);
    block->blocks = blocked;
    blocked->block = block;
    flight_set_state(blocked, FLIGHT_BLOCKING);
    env_timer_cancel(gateway->options.env, &blocked->timer);
    flight_append_intent(block, request);
    step_request_free(request);
    journal_commit(gateway->options.journal);
}

void flight_give_up(struct flight *flight)
{
    PRE(flight->state == FLIGHT_OPEN);
    if (was_never_executed(flight)) {
        flight_close(flight, JOURNAL_REJECTED, flight->last_http, NULL, flight->last_summary);
        return;
    }
    if (!step_is_blocked(flight->kind)) {
        wait_for_horizon(flight);
        return;
    }
    if (env_boot_us(flight->gateway->options.env) < flight->block_after_boot_us)
        return; /* a later GET enqueues the operation's object again */
    if (!flight->block_wanted) {
        /* Read the object first: the step may have been applied or overtaken since the last GET. */
        flight->block_wanted = true;
        flight_read(flight, 0);
        return;
    }
    if (!flight_has_room(flight)) {
        flight->block_wanted = false; /* a later reconcile decides again */
        return;
    }
    struct flight *block = flight->block ?: find_block(flight);
    if (!block) {
        send_block(flight);
        return;
    }
    /* The block belongs to an earlier run or an earlier step. Resolve it first, then read this step's object
     * again. */
    block->blocks = flight;
    flight->block = block;
    flight_set_state(flight, FLIGHT_BLOCKING);
    env_timer_cancel(flight->gateway->options.env, &flight->timer);
    if (block->state == FLIGHT_OPEN)
        flight_read(block, 0);
}

void flight_block_ended(struct flight *blocked, enum journal_kind kind)
{
    if (blocked->state != FLIGHT_BLOCKING)
        return; /* the step is being resent or read, which resolves it */
    if (kind == JOURNAL_APPLIED) {
        /* The block changed the resourceVersion. Read the object anyway, because the block may have been sent
         * for another step. */
        str_replace(&blocked->last_summary, "no longer needed; blocked before it was applied");
        flight_read(blocked, 0);
        return;
    }
    /* The block was not applied. If it is absent or overtaken, another write changed the object, perhaps the
     * step itself. If it was rejected or not sent, the object is unchanged, and a later reconcile decides
     * again. */
    if (kind == JOURNAL_REJECTED) {
        flight_park(blocked);
        blocked->block_after_boot_us =
            env_boot_us(blocked->gateway->options.env) + block_pause_us(++blocked->blocks_refused);
    }
    blocked->block_wanted = false;
    flight_read(blocked, kube_backoff_us(blocked->gateway->options.env, (unsigned)blocked->unknowns, -1));
}
