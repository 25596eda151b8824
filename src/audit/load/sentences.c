/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads facts from the words of journals up to 0.11, which stored no fields for them. Those sentences are
 * released and cannot change. The comment of each function has the forms that it reads. */
#include "audit/load/sentences.h"

#include "audit/load/values.h"
#include "base/json_make.h"
#include "journal/history.h"

#include <stdio.h>

static int number_after(const char *text, const char *word)
{
    const char *found = text ? strstr(text, word) : NULL;
    return found ? (int)strtol(found + strlen(word), NULL, 10) : NOT_KNOWN;
}

/* "it exited with code 3", or "the beforeUpdate hook for db-0 failed with exit code 3" */
int sentence_exit_code(const char *reason)
{
    return number_after(reason, " code ");
}

/* The cause follows the number of the attempt: "... failed (attempt 2): it exited with code 3". */
static void add_failure(cJSON *hook, const char *sentence)
{
    const char *cause = strstr(sentence, "): ");
    json_add_str(hook, HISTORY_RESULT, HISTORY_RESULT_FAILED);
    json_add_str(hook, HISTORY_MESSAGE, sentence);
    if (cause)
        json_add_str(hook, HISTORY_FAILURE, cause + strlen("): "));
    json_add_int64(hook, HISTORY_EXIT_CODE, sentence_exit_code(sentence));
}

/* "Hook Job migrate succeeded". Whatever else follows the name of a chart's hook is its failure. */
static cJSON *read_chart_hook(const char *sentence)
{
    char kind[256], name[256];
    int length = 0;
    if (sscanf(sentence, "Hook %255s %255s%n", kind, name, &length) != 2 || sentence[length] != ' ')
        return NULL;
    CLEANUP_FREE char *both = xasprintf("%s/%s", kind, name);
    cJSON *hook = json_make("{%s: %s}", HISTORY_HOOK, both);
    if (str_ends_with(sentence, " succeeded"))
        json_add_str(hook, HISTORY_RESULT, HISTORY_RESULT_SUCCEEDED);
    else
        add_failure(hook, sentence);
    return hook;
}

/* "run the afterUpdate hook for db-0, attempt 1", "until the ... has ended" or "the ... succeeded" */
static cJSON *read_neoset_hook(const char *sentence)
{
    char kind[32], pod[256];
    int length = 0;
    const char *title = strstr(sentence, "the ");
    if (!title || sscanf(title, "the %31s hook for %255[^ ,]%n", kind, pod, &length) != 2)
        return NULL;
    const char *rest = title + length;
    cJSON *hook = json_make("{%s: %s, %s: %s, %s: %d}", HISTORY_HOOK, kind, HISTORY_POD, pod, HISTORY_ATTEMPT,
                            number_after(rest, "attempt "));
    if (str_starts_with(rest, " failed"))
        add_failure(hook, sentence);
    else if (str_equal(rest, " succeeded"))
        json_add_str(hook, HISTORY_RESULT, HISTORY_RESULT_SUCCEEDED);
    else if (str_starts_with(rest, " postponed"))
        json_add_str(hook, HISTORY_RESULT, HISTORY_RESULT_POSTPONED);
    return hook;
}

/* A status write names each hook that postponed its update, and then one other. */
cJSON *sentence_hooks(const char *reason)
{
    static const char separator[] = " postponed its update; ";
    cJSON *hooks = NULL;
    while (reason) {
        cJSON *hook = read_chart_hook(reason) ?: read_neoset_hook(reason);
        if (hook) {
            hooks = hooks ?: json_new_array();
            json_append_item(hooks, hook);
        }
        const char *next = strstr(reason, separator);
        reason = next ? next + strlen(separator) : NULL;
    }
    return hooks;
}

/* rest is " (why)", or ", attempt 1 of 3 (why)". */
static cJSON *read_recreation(const char *rest)
{
    const char *why = strstr(rest, " (");
    CLEANUP_FREE char *text = why ? xstrdup(why + strlen(" (")) : xstrdup("");
    if (str_ends_with(text, ")"))
        text[strlen(text) - 1] = '\0';
    cJSON *purpose = json_make("{%s: %s}", HISTORY_RECREATES, text);
    if (str_starts_with(rest, ", attempt ")) {
        json_add_int64(purpose, HISTORY_ATTEMPT, number_after(rest, "attempt "));
        json_add_int64(purpose, HISTORY_ATTEMPTS_MAX, number_after(rest, " of "));
    }
    return purpose;
}

/* "db-0: recreate it (why)", "create db-0 with db:2", or "db-0: anything else" */
cJSON *sentence_purpose(const char *target, const char *reason)
{
    const char *found = strstr(text_or(reason, target), target);
    const char *rest = found ? found + strlen(target) : NULL;
    if (!rest)
        return json_make("{%s: %s}", HISTORY_MESSAGE, reason);
    if (!*rest)
        return json_new_object();
    if (str_starts_with(rest, ": recreate it"))
        return read_recreation(rest + strlen(": recreate it"));
    if (str_starts_with(rest, " with "))
        return json_make("{%s: %s}", HISTORY_IMAGE, rest + strlen(" with "));
    return json_make("{%s: %s}", HISTORY_MESSAGE, str_starts_with(rest, ": ") ? rest + strlen(": ") : reason);
}

/* A conflict is the summary of its response, "409 Conflict: ...", or in early versions only the Status'
 * reason. */
struct outcome_facts sentence_outcome(const char *reason)
{
    return (struct outcome_facts){
        .is_unconfirmed = str_starts_with(reason, "unconfirmed"),
        .is_gone = str_equal(
            reason, "unconfirmed, but the object is gone as intended, and the delete is not sent again"),
        .is_conflict = str_equal(reason, "Conflict") || str_starts_with(reason, "409")};
}

/* A resize completed with a reason only if it cost pods or PVCs. With another outcome, the reason says so. */
bool sentence_tells_loss(const struct journal_entry *end)
{
    return end->reason && (str_equal(end->action, "completed") || strstr(end->reason, ", and it lost "));
}
