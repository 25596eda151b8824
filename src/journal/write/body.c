/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads what the file holds of an open step, for recovery and for retention. */
#include "journal/step_key.h"
#include "journal/write/internal.h"

static void take_row(sqlite3_stmt *statement, struct stored_intent *intent)
{
    const void *salt = sqlite3_column_blob(statement, 0);
    const void *digest = sqlite3_column_blob(statement, 1);
    intent->has_salt = salt && digest && sqlite3_column_bytes(statement, 0) == CHAIN_SALT_SIZE &&
                       sqlite3_column_bytes(statement, 1) == SHA256_SIZE;
    if (intent->has_salt) {
        memcpy(intent->salt, salt, CHAIN_SALT_SIZE);
        memcpy(intent->digest, digest, SHA256_SIZE);
    }
    if (sqlite3_column_type(statement, 2) != SQLITE_NULL) {
        const void *bytes = sqlite3_column_blob(statement, 2);
        intent->body_length = (size_t)sqlite3_column_bytes(statement, 2);
        intent->body = xmemdup0(bytes ?: "", intent->body_length);
    }
    intent->reason = xstrdup_or_null((const char *)sqlite3_column_text(statement, 3));
    intent->audit_id = xstrdup_or_null((const char *)sqlite3_column_text(statement, 4));
}

/* Retention may just have moved the step to a new id (carry.h). Until that is committed, the file has the
 * step only under its old id. */
static int64_t stored_seq(const struct journal *journal, const struct journal_open_step *step)
{
    if (step->seq <= journal->durable_seq)
        return step->seq;
    CLEANUP_JSON cJSON *detail = detail_parse(step->detail);
    return json_int64_or(detail, JOURNAL_DETAIL_CONTINUES, step->seq);
}

bool stored_intent_read(struct journal *journal, int64_t seq, struct stored_intent *ret)
{
    static const char sql[] = "SELECT coalesce(o.salt, b.salt), e.digest, b.bytes, e.reason, e.audit_id"
                              " FROM entry AS e LEFT JOIN open_step AS o ON o.step = e.seq"
                              " LEFT JOIN body AS b ON b.step = e.seq WHERE e.seq = ?1";
    const struct journal_open_step *step = open_set_step(journal->open, seq);
    PRE(step);
    *ret = (struct stored_intent){0};
    sqlite3_stmt *statement = NULL;
    hand_hold(journal->hand);
    bool found = sqlite3_prepare_v2(journal->store->db, sql, -1, &statement, NULL) == SQLITE_OK &&
                 sqlite3_bind_int64(statement, 1, stored_seq(journal, step)) == SQLITE_OK &&
                 sqlite3_step(statement) == SQLITE_ROW;
    if (found)
        take_row(statement, ret);
    found = sqlite3_finalize(statement) == SQLITE_OK && found;
    hand_release(journal->hand);
    if (!found)
        health_set_dead(journal,
                        "journal %s: cannot read step %lld: exiting, and the next start will recover",
                        journal->place.path, (long long)seq);
    return found;
}

void stored_intent_done(struct stored_intent *intent)
{
    free(intent->body);
    free(intent->reason);
    free(intent->audit_id);
}

char *journal_step_body(struct journal *journal, int64_t step, size_t *ret_length)
{
    struct stored_intent intent;
    char *body = stored_intent_read(journal, step, &intent) ? STEAL(intent.body) : NULL;
    if (body)
        *ret_length = intent.body_length;
    stored_intent_done(&intent);
    return body;
}

bool journal_step_has_body(struct journal *journal, int64_t step, const void *bytes, size_t length)
{
    struct stored_intent intent;
    bool is_same = stored_intent_read(journal, step, &intent) && intent.has_salt;
    if (is_same) {
        struct chain *chain = chain_make();
        uint8_t digest[SHA256_SIZE];
        chain_digest(chain, intent.salt, bytes, length, digest);
        chain_free(chain);
        is_same = memcmp(digest, intent.digest, SHA256_SIZE) == 0;
    }
    stored_intent_done(&intent);
    return is_same;
}
