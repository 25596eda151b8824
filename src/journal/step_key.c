/* SPDX-License-Identifier: Apache-2.0 */
#include "journal/step_key.h"

#include "base/json.h"

char *journal_step_key(const char *nonce, int64_t seq, const char *detail)
{
    CLEANUP_JSON cJSON *tree = NULL;
    /* Only a step that retention has moved to a new id (write/carry.h) has its key in the detail. An export
     * asks for millions of keys, so the detail is parsed only if it mentions one. */
    if (detail && strstr(detail, JOURNAL_DETAIL_FIRST_KEY))
        (void)json_parse(detail, strlen(detail), &tree, NULL);
    const char *first = json_str(tree, JOURNAL_DETAIL_FIRST_KEY);
    return first ? xstrdup(first) : xasprintf("%s-%lld", nonce ?: "?", (long long)seq);
}
