/* SPDX-License-Identifier: Apache-2.0 */
#include "journal/step_key.h"

#include "base/json.h"

char *journal_step_key(const char *nonce, int64_t seq, const char *detail)
{
    CLEANUP_JSON cJSON *tree = NULL;
    /* An export asks for millions of keys, and nearly none was carried. */
    if (detail && strstr(detail, JOURNAL_DETAIL_FIRST_KEY))
        (void)json_parse(detail, strlen(detail), &tree, NULL);
    const char *first = json_str(tree, JOURNAL_DETAIL_FIRST_KEY);
    return first ? xstrdup(first) : xasprintf("%s-%lld", nonce ? nonce : "?", (long long)seq);
}
