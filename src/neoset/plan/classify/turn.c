/* SPDX-License-Identifier: Apache-2.0
 *
 * Decides whether it is this NeoSet's turn (model/rules/turn.h), and stores what it waits for in status.turn.
 */
#include "neoset/plan/classify/classify.h"

#include <inttypes.h>

/* A change of another NeoSet of the group does not enqueue this one, so a waiting NeoSet polls. */
#define POLL_US (1 * US_PER_S)

/* The first pod whose update has yet to start, or NULL. */
static const struct slot *find_outdated(const struct plan *plan)
{
    for (int i = 0; i < plan->spec->replicas; i++)
        if (slot_is_live(plan->order[i]) && !plan->order[i]->updated && !slot_update_began(plan->order[i]))
            return plan->order[i];
    return NULL;
}

static cJSON *images_left(const struct plan *plan, const struct slot *slot)
{
    cJSON *left = json_new_object();
    const cJSON *images = slot && slot->revision ? slot->revision->images : NULL;
    JSON_EACH (image, images) {
        const char *next = json_str(plan->update_revision->images, image->string);
        if (next && !str_equal(next, image->valuestring))
            json_add_str(left, image->string, image->valuestring);
    }
    return left;
}

static char *hash_templates(const struct turn_input *input)
{
    uint64_t hash = 0;
    EACH (peer, input->peers, input->count)
        hash = hash * 31 + (peer->set ? text_hash64(peer->set->template_digest) : 0);
    return xasprintf("%016" PRIx64, hash);
}

static void read_peers(const struct plan *plan, struct peer peers[static ORDER_MAX], struct turn_input *ret)
{
    *ret = (struct turn_input){.peers = peers,
                               .awaited = json_get(plan->next.turn, "awaited"),
                               .shared = plan->next.shared_changes,
                               .boot_us = plan->snapshot->boot_us,
                               .wall_us = plan->snapshot->wall_us};
    JSON_EACH (name, plan->set->group) {
        if (str_equal(name->valuestring, plan->set->name))
            ret->own = ret->count;
        peers[ret->count] = (struct peer){.name = name->valuestring};
        plan->snapshot->peer(plan->snapshot->context, &peers[ret->count++]);
    }
    turn_find_directions(peers, ret->count);
}

static void forget_peers(const struct turn_input *input)
{
    EACH (peer, input->peers, input->count)
        free((void *)peer->history.revisions);
}

/* Sets *ret_text unless it is this NeoSet's turn. */
static struct turn check_peers(const struct plan *plan, struct turn_input input, char **ret_text)
{
    CLEANUP_JSON cJSON *leaving = images_left(plan, find_outdated(plan));
    input.leaving = leaving;
    struct turn turn = turn_check(&input);
    *ret_text = turn.rule == TURN_GO ? NULL : turn_text(&input, turn);
    return turn;
}

struct turn plan_forecast_turn(const struct plan *plan, char **ret_text)
{
    struct peer peers[ORDER_MAX];
    struct turn_input input;
    read_peers(plan, peers, &input);
    input.is_forecast = true;
    struct turn turn = check_peers(plan, input, ret_text);
    forget_peers(&input);
    return turn;
}

static struct turn check(struct plan *plan, cJSON *status, char **ret_text)
{
    cJSON *awaited = json_ensure_object(status, "awaited");
    struct peer peers[ORDER_MAX];
    struct turn_input input;
    read_peers(plan, peers, &input);
    /* A NeoSet that is scaled to 0 holds no other. So a release that has failed in an earlier one is
     * remembered here too, or it would start on this one's members after a stop of the whole group. */
    for (size_t i = 0; i < input.own && plan->next.cold_start && !plan->snapshot->journal_is_full; i++)
        if (peers[i].set && str_equal(peers[i].set->rollout.cold_start, COLD_START_REFUSED))
            str_replace(&plan->next.cold_start, COLD_START_REFUSED);
    turn_note_awaited(&input, awaited);
    plan_requeue_at(plan, plan->snapshot->boot_us + POLL_US);
    CLEANUP_FREE char *templates = hash_templates(&input);
    input.has_settled = str_equal(templates, json_str(status, "settledTemplates"));
    struct turn turn = check_peers(plan, input, ret_text);
    json_set_str(status, "settledTemplates", turn.rule == TURN_SETTLING ? "" : templates);
    cJSON *shared = turn_follow_shared(&input, turn);
    json_delete(plan->next.shared_changes);
    plan->next.shared_changes = shared;
    forget_peers(&input);
    return turn;
}

/* These waits are normal however long they take, so they never stall the NeoSet. */
static bool has_no_deadline(struct turn turn)
{
    if (turn.rule == TURN_OTHER_RELEASE)
        return turn.goes_back;
    return turn.rule == TURN_SETTLING || turn.rule == TURN_AHEAD || turn.rule == TURN_HELD;
}

/* Keeps the journal's wait for this NeoSet's turn open, and reports it. Each cause is a wait of its own, with
 * its own deadline. */
static void await(struct plan *plan, struct turn turn, const char *text, bool is_stored)
{
    CLEANUP_FREE char *reason = xasprintf("for %s, which %s", turn.peer, turn_rule_text(turn.rule));
    bool is_stalled = turn_rule_rejects_release(turn.rule);
    if (is_stored && (has_no_deadline(turn) || is_stalled))
        plan_keep_wait(plan, (struct neoset_wait){.action = WAIT_TURN,
                                                  .resource = KUBE_NEOSET,
                                                  .name = plan->set->name,
                                                  .reason = reason});
    else if (is_stored)
        is_stalled = plan_await(plan, WAIT_TURN, plan->spec->readiness_timeout_seconds * US_PER_S, reason) ||
                     plan_shows_stall(plan, NEOSET_AWAITING_TURN);
    if (is_stalled)
        plan_report_as(plan, MESSAGE_BLOCKED, NEOSET_AWAITING_TURN,
                       "updateStrategy.order holds the update: %s. To update %s anyway, even if the release "
                       "is bad: neosetctl skip-order %s -n %s",
                       text, plan->set->name, plan->set->name, plan->set->namespace);
    else
        plan_report_as(plan, MESSAGE_WAITING, NEOSET_AWAITING_TURN,
                       "updateStrategy.order holds the update: %s.", text);
}

/* A new template drops status.turn, which lists the NeoSets that the release has waited for. A restart is no
 * new release, so it keeps that list. */
void plan_forget_turn(struct plan *plan)
{
    if (!revisions_are_one_release(&plan->history, plan->next.update_revision, plan->template_revision->name))
        json_delete(STEAL(plan->next.turn));
}

void plan_turn(struct plan *plan)
{
    bool is_ordered = plan->set->group && plan->active && plan->snapshot->peer;
    if (!is_ordered) {
        json_delete(STEAL(plan->next.turn));
        json_delete(STEAL(plan->next.shared_changes));
    }
    if (!is_ordered || !plan_is_rolling_out(plan))
        return;
    cJSON *status = plan->next.turn = plan->next.turn ?: json_new_object();
    const struct slot *next = find_outdated(plan);
    CLEANUP_FREE char *text = NULL;
    struct turn turn = check(plan, status, &text);
    plan->turn = turn.rule;
    plan->is_behind_held_set = turn.is_behind_held_set;
    plan->release_began_us = turn_release_began_us(json_get(status, "awaited"));
    bool would_update = next && !plan_is_held_back(plan, next) && !plan->spec->pause;
    bool waits = would_update && plan_awaits_turn(plan, next);
    bool is_stored = waits && str_equal(json_str(status, "neoSet"), turn.peer) &&
                     str_equal(json_str(status, "rule"), turn_rule_word(turn.rule));
    json_set_str(status, "neoSet", waits ? turn.peer : "");
    json_set_str(status, "rule", waits ? turn_rule_word(turn.rule) : turn.is_skipped ? TURN_SKIPPED : "");
    if (!is_stored)
        plan_end_wait(plan, WAIT_TURN, KUBE_NEOSET, plan->set->name);
    if (waits)
        await(plan, turn, text, is_stored);
}
