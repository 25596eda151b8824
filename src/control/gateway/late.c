/* SPDX-License-Identifier: Apache-2.0
 *
 * Detects late writes (README.md, "In doubt", rule 6). If an object shows the key of a step that was closed
 * as not applied, the step gets one `late` entry.
 *
 * The newest such keys of this run are kept in memory. Older keys and those of earlier runs are looked up in
 * the journal, in batches. The lookup queue is bounded: a key that does not fit is looked up when it is next
 * seen. */
#include "control/gateway/internal.h"

#include <ctype.h>

static void closed_key_free(struct closed_key *closed)
{
    free(closed->key);
    free(closed);
}

static void forget(struct gateway *gateway, struct closed_key *closed)
{
    HASH_DEL(gateway->closed_keys, closed);
    closed_key_free(closed);
}

void gateway_remember_closed(struct gateway *gateway, const struct flight *flight)
{
    if (HASH_COUNT(gateway->closed_keys) >= CLOSED_KEYS_MAX) {
        gateway->late.forgot = true;
        forget(gateway, gateway->closed_keys); /* uthash keeps the order of insertion */
    }
    struct closed_key *closed = xcalloc(1, sizeof(*closed));
    closed->key = xstrdup(flight->key);
    closed->step = flight->step;
    closed->operation = flight->operation;
    HASH_ADD_KEYPTR(hh, gateway->closed_keys, closed->key, strlen(closed->key), closed);
}

static void append_late(struct gateway *gateway, int64_t step, int64_t operation)
{
    struct late *late = &gateway->late;
    /* A `late` entry that is not committed yet is invisible to a journal lookup. So the newest ones are
     * remembered here, or a step could get a second one. */
    if (ANY(newest, late->newest, LATE_NEWEST, *newest == step))
        return;
    late->newest[late->newest_at++ % LATE_NEWEST] = step;
    journal_append(
        gateway->options.journal,
        &(struct journal_entry){.kind = JOURNAL_LATE,
                                .operation = operation,
                                .step = step,
                                .reason = "the write reached the object after the step was closed"});
    journal_commit_soon(gateway->options.journal);
    gateway->metrics.late++;
}

static void ask(struct gateway *gateway);

static void answered(void *context, const struct journal_look *looks, size_t count)
{
    struct gateway *gateway = context;
    gateway->late.asking = false;
    EACH (look, looks, count)
        if (look->fate == JOURNAL_FATE_CLOSED)
            append_late(gateway, look->step, look->operation);
    ask(gateway);
}

static void ask(struct gateway *gateway)
{
    struct late *late = &gateway->late;
    if (late->asking || late->count == 0)
        return;
    size_t count = MIN(late->count, (size_t)JOURNAL_LOOKS_MAX);
    const struct journal_look *last = late->questions + late->count - count;
    late->asking = journal_look(gateway->options.journal, last, count, answered, gateway);
    if (!late->asking)
        return;
    late->count -= count;
    if (late->count == 0)
        free(STEAL(late->questions));
}

static void put_question(struct gateway *gateway, uint64_t nonce, int64_t step)
{
    struct late *late = &gateway->late;
    APPEND(late->questions, late->count, (struct journal_look){.nonce = nonce, .step = step});
    ask(gateway);
}

/* Parses a step key. Accepts only the form "0123456789abcdef-42". */
static bool read_key(const char *key, uint64_t *ret_nonce, int64_t *ret_step)
{
    enum { NONCE_DIGITS = 16, STEP_DIGITS_MAX = 18 };
    size_t length = 0;
    while (isxdigit((unsigned char)key[length]))
        length++;
    if (length != NONCE_DIGITS || key[length] != '-')
        return false;
    const char *digits = key + length + 1;
    length = strspn(digits, "0123456789");
    if (length == 0 || length > STEP_DIGITS_MAX || digits[length])
        return false;
    *ret_nonce = strtoull(key, NULL, 16);
    *ret_step = strtoll(digits, NULL, 10);
    return *ret_step > 0;
}

/* Whether the key was already looked up. If not, marks it, unless the lookup queue is full. */
static bool was_asked(struct late *late, uint64_t nonce, int64_t step)
{
    if (!late->asked)
        late->asked = xcalloc(ASKED_PLACES, sizeof(*late->asked));
    /* The multiplier is odd, so different steps of a run get different hashes. The nonces are random. */
    uint64_t mark = nonce ^ ((uint64_t)step * 0x9E3779B97F4A7C15ULL);
    uint64_t *place = &late->asked[mark % ASKED_PLACES];
    if (*place == mark)
        return true;
    if (late->count < QUESTIONS_MAX)
        *place = mark;
    return false;
}

static void ask_journal(struct gateway *gateway, const char *key)
{
    struct late *late = &gateway->late;
    const struct journal *journal = gateway->options.journal;
    uint64_t nonce;
    int64_t step;
    if (!read_key(key, &nonce, &step) || step >= journal_next_seq(journal) ||
        journal_open_step_find(journal, step))
        return;
    bool is_of_this_run = strncmp(key, journal_nonce(journal), strlen(journal_nonce(journal))) == 0;
    if (is_of_this_run && !late->forgot)
        return; /* the step was applied, or already has its `late` entry */
    if (!was_asked(late, nonce, step) && late->count < QUESTIONS_MAX)
        put_question(gateway, nonce, step);
}

void gateway_observe_key(struct gateway *gateway, const char *key)
{
    struct closed_key *closed = NULL;
    HASH_FIND_STR(gateway->closed_keys, key, closed);
    if (!closed) {
        ask_journal(gateway, key);
        return;
    }
    append_late(gateway, closed->step, closed->operation);
    forget(gateway, closed);
}

void gateway_forget_closed(struct gateway *gateway)
{
    FREE_TABLE(gateway->closed_keys, closed_key_free);
    journal_look_forget(gateway->options.journal, gateway);
    free(gateway->late.asked);
    free(gateway->late.questions);
}
