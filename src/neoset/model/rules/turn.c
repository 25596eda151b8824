/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/rules/turn.h"

#include "base/time_text.h"
#include "neoset/model/cache/object_read.h"

bool order_is_valid(const cJSON *order)
{
    if (!cJSON_IsArray(order) || cJSON_GetArraySize(order) < ORDER_MIN ||
        cJSON_GetArraySize(order) > ORDER_MAX)
        return false;
    for (const cJSON *entry = order->child; entry; entry = entry->next) {
        const char *text = cJSON_GetStringValue(entry);
        if (!text || !*text || strlen(text) > OBJECT_NAME_MAX ||
            text[strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789-.")])
            return false;
        for (const cJSON *later = entry->next; later; later = later->next)
            if (str_equal(text, cJSON_GetStringValue(later)))
                return false;
    }
    return true;
}

cJSON *order_group(const cJSON *order, const char *name)
{
    if (!order_is_valid(order))
        return NULL;
    size_t longest = 0;
    const cJSON *entry = NULL;
    cJSON_ArrayForEach (entry, order)
        if (str_ends_with(name, entry->valuestring))
            longest = MAX(longest, strlen(entry->valuestring));
    if (longest == 0)
        return NULL;
    cJSON *names = json_new_array();
    cJSON_ArrayForEach (entry, order) {
        CLEANUP_FREE char *other =
            xasprintf("%.*s%s", (int)(strlen(name) - longest), name, entry->valuestring);
        json_append_str(names, other);
    }
    return names;
}

static const struct {
    const char *word, *text;
} rules[] = {
#define X(name, word, text) [TURN_##name] = {word, text},
    TURN_RULES(X)
#undef X
};

const char *turn_rule_word(enum turn_rule rule)
{
    return rules[rule].word;
}

const char *turn_rule_text(enum turn_rule rule)
{
    return rules[rule].text;
}

/* The revision is that one, or first completed a rollout before it. */
static bool is_no_later(const struct cached_set *set, const char *revision, const char *than)
{
    bool is_earlier = str_equal(revision, than);
    const cJSON *name = NULL;
    cJSON_ArrayForEach (name, set->completed_revisions) {
        if (str_equal(name->valuestring, than))
            break;
        is_earlier |= str_equal(name->valuestring, revision);
    }
    return is_earlier;
}

/* --- what a rollout remembers --------------------------------------------------------------------------- */

void turn_note_awaited(const struct turn_input *input, cJSON *awaited)
{
    const struct peer *own = &input->peers[input->own];
    for (const struct peer *peer = input->peers; peer < own && !own->goes_back; peer++) {
        if (!peer->is_pending || peer->goes_back || !peer->revision || !peer->set->rollout.current_revision)
            continue;
        cJSON *entry = json_ensure_object(awaited, peer->name);
        json_set_str(entry, "revision", peer->set->rollout.current_revision);
        char began[TIME_TEXT_SIZE];
        time_format_seconds(peer->began_us, began);
        if (peer->began_us && !json_str(entry, "began"))
            json_set_str(entry, "began", began);
    }
}

int64_t turn_release_began_us(const cJSON *awaited)
{
    int64_t first_us = INT64_MAX;
    const cJSON *entry = NULL;
    cJSON_ArrayForEach (entry, awaited)
        if (json_str(entry, "began"))
            first_us = MIN(first_us, object_read_time(json_str(entry, "began")));
    return first_us;
}

/* --- whose turn it is ----------------------------------------------------------------------------------- */

/* One without an order waits for nobody. */
static bool goes_before(const struct peer *peer, const struct peer *other)
{
    if (!peer->set->group || !other->set->group)
        return !peer->set->group;
    if (peer->goes_back != other->goes_back)
        return peer->goes_back;
    return peer->goes_back ? peer > other : peer < other;
}

static enum turn_rule check_earlier(const struct turn_input *input, const struct peer *peer)
{
    const char *before = json_path_str(input->awaited, peer->name, "revision", NULL);
    bool is_listed = before && json_has_str(peer->set->completed_revisions, before);
    if (is_listed ? is_no_later(peer->set, peer->revision->name, before)
                  : str_equal(before, peer->revision->name))
        return TURN_WENT_BACK;
    const cJSON *image = NULL;
    cJSON_ArrayForEach (image, input->leaving)
        if (str_equal(image->valuestring, json_str(peer->revision->images, image->string)))
            return TURN_OLD_IMAGE;
    return TURN_GO;
}

static enum turn_rule check_peer(const struct turn_input *input, const struct peer *peer)
{
    const struct peer *own = &input->peers[input->own];
    if (!peer->set)
        return TURN_MISSING;
    if (!input->has_settled && input->boot_us < peer->template_boot_us + TURN_SETTLES_US)
        return TURN_SETTLING;
    if (peer == own || peer->set->spec.replicas == 0)
        return TURN_GO;
    if (peer->set->group && !cJSON_Compare(peer->set->group, own->set->group, true))
        return TURN_OTHER_ORDER;
    if (peer->is_pending && goes_before(peer, own))
        return peer->set->shows_stall ? TURN_STALLED : peer->is_held ? TURN_HELD : TURN_AHEAD;
    /* A broken primary may be what keeps its replicas down. */
    if (own->goes_back) {
        int64_t until_us = own->template_boot_us + own->set->spec.readiness_timeout_seconds * US_PER_S;
        return peer->is_restarting && input->boot_us < until_us ? TURN_UNAVAILABLE : TURN_GO;
    }
    enum turn_rule rule =
        peer < own && peer->set->group && peer->revision ? check_earlier(input, peer) : TURN_GO;
    return rule == TURN_GO && peer->is_unavailable ? TURN_UNAVAILABLE : rule;
}

struct turn turn_check(const struct turn_input *input)
{
    enum turn_rule first = TURN_GO;
    const struct peer *cause = NULL;
    for (const struct peer *peer = input->peers; peer < input->peers + input->count; peer++) {
        enum turn_rule rule = check_peer(input, peer);
        /* Of two that go first, the second only waits too. */
        if (rule != TURN_GO &&
            (!cause || rule < first || (rule == first && peer->set && goes_before(peer, cause)))) {
            first = rule;
            cause = peer;
        }
    }
    return (struct turn){first, cause ? cause->name : NULL};
}
