/* SPDX-License-Identifier: Apache-2.0
 *
 * Opens several files as one history, and finds out what each is: who wrote it, what it records, and of
 * which cluster.
 *
 * Example: a user names the journals of two controllers, and a backup of the first. The backup has the
 * first one's id and fewer entries, so it is left out. The other two get the prefixes ab12 and cd34, as in
 * the operation id ab12:40. */
#include "audit/load/journals.h"

#include "audit/load/record.h"
#include "journal/coverage.h"
#include "journal/history.h"
#include "journal/neosetctl_files.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>
#include <uthash.h>

void audit_say(const struct audit *audit, const char *format, ...)
{
    if (!audit->notice)
        return;
    CLEANUP_FREE char *sentence = FORMAT_ARGUMENTS(format);
    audit->notice(audit->context, sentence);
}

/* --- the same journal twice ------------------------------------------------------------------------- */

struct wanted_hash {
    uint8_t hash[SHA256_SIZE];
    bool is_there;
};

static bool take_hash(void *context, const struct journal_entry *entry)
{
    struct wanted_hash *wanted = context;
    if (entry->hash)
        memcpy(wanted->hash, entry->hash, SHA256_SIZE);
    wanted->is_there = entry->hash != NULL;
    return false;
}

/* The hash of an entry; is_there is false for one that retention removed. */
static int hash_at(const struct audit_journal *journal, int64_t seq, struct wanted_hash *ret,
                   struct error **err)
{
    *ret = (struct wanted_hash){0};
    if (seq == journal->meta->pruned_seq) {
        memcpy(ret->hash, journal->meta->pruned_hash, SHA256_SIZE);
        ret->is_there = true;
        return 0;
    }
    const struct journal_entry_filter one = {.after_seq = seq - 1, .through_seq = seq};
    return seq < journal->meta->pruned_seq ? 0
                                           : journal_read_entries(journal->reader, &one, take_hash, ret, err);
}

static int agree_at(const struct audit_journal *a, const struct audit_journal *b, int64_t seq, bool *ret,
                    struct error **err)
{
    struct wanted_hash left;
    struct wanted_hash right;
    int r = hash_at(a, seq, &left, err);
    if (r == 0)
        r = hash_at(b, seq, &right, err);
    if (r == 0)
        *ret = !left.is_there || !right.is_there || memcmp(left.hash, right.hash, SHA256_SIZE) == 0;
    return r;
}

/* Two files of one journal: one continues the other, or they are a fork. The chain makes a binary search
 * possible: once the hashes differ, all later ones do. */
static int check_fork(const struct audit_journal *a, const struct audit_journal *b, struct error **err)
{
    int64_t common = MIN(a->meta->head_seq, b->meta->head_seq);
    bool agrees = true;
    int r = common == 0 ? 0 : agree_at(a, b, common, &agrees, err);
    if (r < 0 || agrees)
        return r;
    int64_t same = MAX(a->meta->pruned_seq, b->meta->pruned_seq);
    int64_t differs = common;
    while (differs - same > 1) {
        int64_t middle = same + (differs - same) / 2;
        r = agree_at(a, b, middle, &agrees, err);
        if (r < 0)
            return r;
        if (agrees)
            same = middle;
        else
            differs = middle;
    }
    return error_set(
        err, ERROR_FORKED,
        "%s and %s are the same journal (%.8s...) and differ from entry %" PRId64
        " on: one of them was restored or copied and written by a second controller; read one at a time",
        a->meta->path, b->meta->path, a->meta->journal_id, differs);
}

/* Retention has removed entries from the journal that its ignored backup still has. */
static void say_only_in_backup(const struct audit *audit, const struct audit_journal *backup,
                               int64_t pruned_seq)
{
    const int64_t seqs[] = {backup->meta->pruned_seq + 1, MIN(pruned_seq, backup->meta->head_seq)};
    char times[ARRAY_SIZE(seqs)][40];
    for (size_t i = 0; i < ARRAY_SIZE(seqs); i++) {
        int64_t at_us = 0;
        if (journal_read_entry(backup->reader, seqs[i], record_take_time, &at_us, NULL) < 0)
            return;
        sheet_format_time(&audit->look, at_us, times[i]);
    }
    audit_say(audit,
              "only %s has the history from %s to %s: read it alone, with `neoset-audit list --journal %s`",
              backup->meta->path, times[0], times[1], backup->meta->path);
}

/* Drops the shorter file, if the one that was opened last is of the same journal as an earlier one. */
static int join_same(struct audit *audit, struct error **err)
{
    struct audit_journal *newer = &audit->journals[audit->count - 1];
    EACH_MUTABLE (older, audit->journals, audit->count - 1) {
        if (!str_equal(older->meta->journal_id, newer->meta->journal_id))
            continue;
        int r = check_fork(older, newer, err);
        if (r < 0)
            return r;
        bool keeps_older = older->meta->head_seq >= newer->meta->head_seq;
        audit_say(audit, "%s and %s are the same journal: reading only %s", older->meta->path,
                  newer->meta->path, keeps_older ? older->meta->path : newer->meta->path);
        struct audit_journal *dropped = keeps_older ? newer : older;
        int64_t pruned_seq = MAX(older->meta->pruned_seq, newer->meta->pruned_seq);
        if (dropped->meta->pruned_seq < pruned_seq)
            say_only_in_backup(audit, dropped, pruned_seq);
        journal_reader_close(dropped->reader);
        if (!keeps_older)
            *older = *newer;
        *newer = (struct audit_journal){0};
        audit->count--;
        return 0;
    }
    return 0;
}

/* Four digits, or as many as it takes to tell the journals apart. */
static void set_prefixes(struct audit *audit)
{
    size_t digits = 4;
    for (size_t i = 0; i < audit->count; i++)
        EACH (journal, audit->journals, i)
            while (digits < 32 &&
                   strncmp(audit->journals[i].meta->journal_id, journal->meta->journal_id, digits) == 0)
                digits++;
    EACH_MUTABLE (journal, audit->journals, audit->count)
        snprintf(journal->prefix, sizeof journal->prefix, "%.*s", (int)digits, journal->meta->journal_id);
}

/* --- what a journal records ----------------------------------------------------------------------------- */

/* neosetctl calls itself USER@HOST. The name of a pod or a host has no @. */
static bool take_writer(void *context, const struct journal_run_record *run)
{
    struct audit_journal *journal = context;
    journal->is_neosetctl = run->identity && strchr(run->identity, '@');
    journal->watched_us = run->watched_us;
    journal->has_stopped = run->end == JOURNAL_RUN_STOPPED;
    return false;
}

struct term_note {
    const char *action;
    cJSON **detail;
    bool is_found;
};

static bool take_term_note(void *context, const struct journal_entry *entry)
{
    struct term_note *note = context;
    note->is_found = str_equal(entry->action, note->action);
    if (note->is_found && note->detail)
        *note->detail = record_detail(entry);
    return !note->is_found && entry->kind != JOURNAL_EPOCH;
}

/* Notes have no index, but these are among the first entries of their term. */
bool term_has_note(const struct audit_journal *journal, int64_t seq, const char *action, cJSON **ret_detail)
{
    enum { FIRST_ENTRIES = 100 };
    struct term_note note = {.action = action, .detail = ret_detail};
    const struct journal_entry_filter first = {.after_seq = seq,
                                               .through_seq = seq + FIRST_ENTRIES,
                                               .kinds = JOURNAL_KIND_BIT(JOURNAL_NOTE) |
                                                        JOURNAL_KIND_BIT(JOURNAL_EPOCH)};
    (void)journal_read_entries(journal->reader, &first, take_term_note, &note, NULL);
    return note.is_found;
}

/* The detail of the `recording` note, or NULL. */
static cJSON *read_recording(const struct audit_journal *journal, int64_t seq)
{
    cJSON *detail = NULL;
    term_has_note(journal, seq, HISTORY_NOTE_RECORDING, &detail);
    return detail;
}

uint64_t audit_election_of_term(const struct audit_journal *journal, int64_t seq)
{
    CLEANUP_JSON cJSON *detail = journal->records_statefulsets ? read_recording(journal, seq) : NULL;
    if (!json_bool_or(detail, HISTORY_ONLY, false))
        return 0;
    const char *name = json_str(detail, HISTORY_LEASE) ?: journal->meta->path;
    unsigned hash = 0;
    HASH_VALUE(name, strlen(name), hash);
    return (uint64_t)hash + 1;
}

bool audit_term_records(const struct audit_journal *journal, int64_t seq)
{
    CLEANUP_JSON cJSON *detail = journal->records_statefulsets ? read_recording(journal, seq) : NULL;
    return detail != NULL;
}

/* Oldest first. A journal has one namespace only if all its terms recorded just that one. */
static bool take_term(void *context, const struct journal_entry *epoch)
{
    struct audit_journal *journal = context;
    CLEANUP_JSON cJSON *detail = read_recording(journal, epoch->seq);
    const char *namespace = json_str(detail, HISTORY_NAMESPACE) ?: "";
    if (detail && !journal->records_statefulsets) {
        journal->recording_us = epoch->at_us;
        snprintf(journal->namespace, sizeof journal->namespace, "%s",
                 journal->meta->pruned_seq ? "" : namespace);
    } else if (detail && !str_equal(journal->namespace, namespace)) {
        *journal->namespace = '\0';
    }
    journal->records_statefulsets |= detail != NULL;
    return !journal->records_statefulsets || *journal->namespace;
}

static void find_recording(struct audit_journal *journal)
{
    const struct journal_entry_filter epochs = {.kinds = JOURNAL_KIND_BIT(JOURNAL_EPOCH)};
    const struct journal_operation_filter rollout = {.kind = "rollout", .object = "StatefulSet", .limit = 1};
    (void)journal_read_entries(journal->reader, &epochs, take_term, journal, NULL);
    if (!journal->records_statefulsets) /* retention can have removed the note */
        (void)journal_read_operations(journal->reader, &rollout, record_take_operation_found,
                                      &journal->records_statefulsets, NULL);
}

bool audit_records_statefulsets(const struct audit *audit)
{
    return ANY(journal, audit->journals, audit->count, journal->records_statefulsets);
}

/* --- opening and closing -------------------------------------------------------------------------------- */

static int open_journal(const char *path, struct audit_journal *ret, struct error **err)
{
    *ret = (struct audit_journal){0};
    int r = journal_reader_open(path, &ret->reader, err);
    if (r < 0)
        return r;
    ret->meta = journal_reader_meta(ret->reader);
    /* `verify` must be able to open a journal with a damaged entry. */
    (void)journal_read_runs(ret->reader, 1, take_writer, ret, NULL);
    find_recording(ret);
    return 0;
}

static const cJSON *cluster_of(const struct audit_journal *journal)
{
    return json_get(journal->coverage, COVERAGE_CLUSTER);
}

static void number_cluster(const struct audit *audit, struct audit_journal *journal)
{
    bool is_other[AUDIT_JOURNALS_MAX + 1] = {false};
    (void)journal_read_coverage(journal->reader, &journal->coverage, NULL);
    for (const struct audit_journal *earlier = audit->journals; earlier < journal; earlier++)
        is_other[earlier->cluster] |=
            journal_compare_clusters(cluster_of(earlier), cluster_of(journal)) == CLUSTER_OTHER;
    journal->cluster = 1;
    while (is_other[journal->cluster])
        journal->cluster++;
}

bool audit_next_cluster(struct audit *audit, int result)
{
    audit->cluster++;
    if (result == 0 && ANY(journal, audit->journals, audit->count, audit_reads(audit, journal)))
        return true;
    audit->cluster = 0;
    return false;
}

const char *audit_cluster_name(const struct audit *audit, int cluster)
{
    EACH (journal, audit->journals, audit->count)
        if (journal->cluster == MAX(cluster, 1) && cluster_of(journal))
            return cJSON_GetStringValue(cluster_of(journal)->child);
    return NULL;
}

static bool is_open(const struct audit *audit, const struct audit_journal *journal)
{
    return ANY(open, audit->journals, audit->count,
               str_equal(open->meta->journal_id, journal->meta->journal_id));
}

/* Sets *ret to the added journal, or to NULL if that was open already. */
static int add_unless_open(struct audit *audit, const char *path, struct audit_journal **ret,
                           struct error **err)
{
    struct audit_journal journal;
    int r = open_journal(path, &journal, err);
    if (r < 0)
        return r;
    if (is_open(audit, &journal)) {
        journal_reader_close(journal.reader);
        *ret = NULL;
        return 0;
    }
    if (audit->count == AUDIT_JOURNALS_MAX) {
        journal_reader_close(journal.reader);
        return error_set(err, ERROR_USAGE, "too many journals: at most %d at a time", AUDIT_JOURNALS_MAX);
    }
    *ret = &audit->journals[audit->count++];
    **ret = journal;
    return 0;
}

/* If the path is that of neosetctl's first journal, opens the others in its directory. The user did not name
 * those, so one that cannot be read fails nothing. */
static void add_further_neosetctl_journals(struct audit *audit, const char *path)
{
    const char *slash = strrchr(path, '/');
    const char *file = slash ? slash + 1 : path;
    if (!str_equal(file, JOURNAL_NEOSETCTL_FILE))
        return;
    for (int number = 2; number <= JOURNAL_NEOSETCTL_FILES_MAX; number++) {
        CLEANUP_FREE char *name = journal_neosetctl_file(number);
        CLEANUP_FREE char *further = xasprintf("%.*s%s", (int)(file - path), path, name);
        CLEANUP_ERROR struct error *err = NULL;
        struct audit_journal *added = NULL;
        if (access(further, F_OK) == 0 && add_unless_open(audit, further, &added, &err) < 0)
            audit_say(audit, "%s was not read: %s", further, error_text(err));
        if (added)
            added->is_further = true;
    }
}

int journals_open(struct audit *audit, const char *const *paths, size_t count, struct error **err)
{
    PRE(audit->count == 0);
    if (count > AUDIT_JOURNALS_MAX)
        return error_set(err, ERROR_USAGE, "too many journals (%zu): at most %d at a time", count,
                         AUDIT_JOURNALS_MAX);
    EACH (path, paths, count) {
        struct audit_journal *journal = &audit->journals[audit->count];
        int r = open_journal(*path, journal, err);
        if (r < 0)
            return r;
        audit->count++;
        if (journal->meta->notice)
            audit_say(audit, "%s", journal->meta->notice);
        r = join_same(audit, err);
        if (r < 0)
            return r;
    }
    if (!audit->opens_only_named)
        EACH (path, paths, count)
            add_further_neosetctl_journals(audit, *path);
    EACH_MUTABLE (journal, audit->journals, audit->count)
        number_cluster(audit, journal);
    set_prefixes(audit);
    return 0;
}

int journals_add_own(struct audit *audit, const char *path, struct error **err)
{
    struct audit_journal *added = NULL;
    int r = add_unless_open(audit, path, &added, err);
    if (r < 0 || !added)
        return r;
    added->is_implicit = true;
    added->cluster = 1;
    set_prefixes(audit);
    return 0;
}

void audit_assume_live(struct audit *audit, const char *path)
{
    CLEANUP_FREE char *real = realpath(path, NULL);
    EACH (journal, audit->journals, audit->count) {
        CLEANUP_FREE char *opened = realpath(journal->meta->path, NULL);
        if (real && str_equal(real, opened))
            journal_reader_assume_live(journal->reader);
    }
}

int journals_hold(const struct audit *audit, struct error **err)
{
    EACH (journal, audit->journals, audit->count) {
        int r = journal_reader_hold(journal->reader, err);
        if (r < 0)
            return r;
    }
    return 0;
}

void journals_release(const struct audit *audit)
{
    EACH (journal, audit->journals, audit->count)
        journal_reader_release(journal->reader);
}

void journals_close(struct audit *audit)
{
    audit->cluster = 0;
    EACH_MUTABLE (journal, audit->journals, audit->count) {
        journal_reader_close(journal->reader);
        json_delete(STEAL(journal->coverage));
        free(STEAL(journal->gap_notes.seqs));
    }
    audit->count = 0;
}

/* --- ids -------------------------------------------------------------------------------------------- */

static bool note_unplanned(void *context, const struct journal_entry *entry)
{
    *(bool *)context =
        entry->object && (entry->operation == 0 || str_equal(entry->action, HISTORY_NOTE_PRIMARY_DOWN));
    return false;
}

/* An id is that of an operation, or of the note with which something outside any operation began. */
static int has_id(const struct audit_journal *journal, int64_t id, bool *ret, struct error **err)
{
    const struct journal_operation_filter operation = {.id = id};
    int r = journal_read_operations(journal->reader, &operation, record_take_operation_found, ret, err);
    if (r < 0 || *ret)
        return r;
    const struct journal_entry_filter note = {
        .after_seq = id - 1, .through_seq = id, .kinds = JOURNAL_KIND_BIT(JOURNAL_NOTE)};
    return journal_read_entries(journal->reader, &note, note_unplanned, ret, err);
}

static int parse_seq(const char *text, const char *whole, int64_t *ret, struct error **err)
{
    char *end = NULL;
    errno = 0;
    long long seq = strtoll(text, &end, 10);
    if (text[0] < '1' || text[0] > '9' || *end != '\0' || errno != 0)
        return error_set(err, ERROR_USAGE,
                         "\"%s\" is not an operation id: use an id from `neoset-audit list`%s", whole,
                         strchr(whole, '/') ? ", or give an object with --for" : "");
    *ret = seq;
    return 0;
}

int audit_find_operation(struct audit *audit, const char *text, struct audit_journal **ret_journal,
                         int64_t *ret_id, struct error **err)
{
    const char *rest = str_starts_with(text, "operation/") ? text + strlen("operation/") : text;
    size_t prefix = strcspn(rest, ":");
    bool has_prefix = rest[prefix] == ':';
    int64_t id = 0;
    int r = parse_seq(has_prefix ? rest + prefix + 1 : rest, text, &id, err);
    if (r < 0)
        return r;
    struct audit_journal *found = NULL;
    EACH_MUTABLE (journal, audit->journals, audit->count) {
        bool has_this_prefix = prefix > 0 && strncmp(journal->meta->journal_id, rest, prefix) == 0;
        bool is_meant = has_prefix ? has_this_prefix : !journal->is_implicit && !journal->is_further;
        bool is_there = false;
        r = is_meant ? has_id(journal, id, &is_there, err) : 0;
        if (r < 0)
            return r;
        if (is_there && found)
            return error_set(err, ERROR_USAGE,
                             "operation %s is in more than one journal: use %s:%" PRId64 " or %s:%" PRId64 "",
                             text, found->prefix, id, journal->prefix, id);
        found = is_there ? journal : found;
    }
    if (!found)
        return error_set(err, ERROR_NOT_FOUND,
                         "no operation %s: run `neoset-audit list` to see all operations", text);
    *ret_journal = found;
    *ret_id = id;
    return 0;
}
