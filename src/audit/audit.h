/* SPDX-License-Identifier: Apache-2.0
 *
 * Presenting what journals hold: each command of neoset-audit is a function here. Several journals are read
 * as one history: merged by time, never re-ordered inside a file, ids shown as `<first digits of
 * journal_id>:<seq>`. Data goes to one output; remarks for people go to a callback; nothing here reads a
 * clock, waits, or touches a journal file but through src/journal. No read transaction is held while output
 * is written (the reader sees to that). */
#pragma once

#include "base/json.h"
#include "base/time_text.h"
#include "cli/sheet.h"
#include "journal/arena.h"
#include "journal/reader.h"
#include "journal/verify.h"

enum { AUDIT_JOURNALS_MAX = 32 };

struct audit_journal {
    struct journal_reader *reader;
    const struct journal_meta *meta;
    char prefix[33];   /* of its ids: the first four digits of journal_id, more where those are not unique */
    bool is_neosetctl; /* a user wrote it, and not a controller */
    bool records_statefulsets; /* in any term */
    int64_t recording_us;      /* when the first such term began, or 0 */
    char namespace[64];        /* the only one that they recorded, or "" */
    bool is_implicit;          /* see audit_add_own_journal() */
    bool is_further;           /* it is read because neosetctl's first journal was named */
    bool is_temporary;         /* --reconstruct has just recorded it */
    int64_t watched_us;        /* of its newest run */
    bool has_stopped;          /* that run ended cleanly */
    cJSON *coverage;           /* see journal/coverage.h; NULL up to 0.9 */
    struct gap_notes {         /* see join/gaps.c */
        int64_t since_us, head_seq;
        int64_t *seqs;
        size_t count;
    } gap_notes;
    int cluster; /* from 1. Journals have the same number unless they are known to be of different clusters */
};

/* Those that retention has left. */
static inline int64_t audit_entry_count(const struct audit_journal *journal)
{
    return journal->meta->head_seq - journal->meta->pruned_seq;
}

/* A remark for people (a plain copy, nothing found): a sentence. */
typedef void audit_notice(void *context, const char *sentence);

struct audit {
    struct audit_journal journals[AUDIT_JOURNALS_MAX];
    size_t count;
    struct out *out;
    struct sheet_look look;
    int64_t now_us;
    audit_notice *notice;
    void *context;
    struct note_cache *notes; /* NULL until needed */
    struct joins *joins;
    struct batches *batches;   /* see load/batches.h */
    size_t batch_notes;        /* 0 for the default size of a batch */
    struct judged *shared;     /* see render/report/judged.h */
    struct prepared *prepared; /* the same */
    int cluster;               /* the only one that reports read, or 0 for all */
    bool skips_estimates;      /* reports read no reconstructed outage; see load/past.h */
    bool opens_only_named;     /* audit_open() adds no further journals of neosetctl */
    bool found_nothing;        /* neosetctl's journal may have what was asked for */
};

/* Opens the files; a journal that is given twice (the same file, or an older copy) is read once, the longer
 * one. With neosetctl.db, it also opens neosetctl-2.db and so on in the same directory. Errors: as
 * journal_reader_open; -ERROR_FORKED when two files share an id and differ. audit is undone by audit_close in
 * any case. */
int audit_open(struct audit *audit, const char *const *paths, size_t count, struct error **err);
/* Also reads a journal of neosetctl that the user did not name, unless it is open already. The ids of the
 * other journals stay as they are. After an error, audit is unchanged. */
int audit_add_own_journal(struct audit *audit, const char *path, struct error **err);
/* The backup at path was just copied from a running controller, so its newest run lives. */
void audit_assume_live(struct audit *audit, const char *path);
/* Of the term that began with this `epoch` entry: 0 for a controller. For a recorder, which ran with
 * --history-only, a hash of its Lease or else its journal. Only terms of one election take over from each
 * other. */
uint64_t audit_election_of_term(const struct audit_journal *journal, int64_t seq);
/* Whether that term, or any, recorded StatefulSets. */
bool audit_term_records(const struct audit_journal *journal, int64_t seq);
bool audit_records_statefulsets(const struct audit *audit);
static inline bool audit_is_recorder(const struct audit_journal *journal, int64_t seq)
{
    return audit_election_of_term(journal, seq) != 0;
}
/* Selects each cluster in turn. False after the last one or an error, which selects all again. */
bool audit_next_cluster(struct audit *audit, int result);
static inline bool audit_reads(const struct audit *audit, const struct audit_journal *journal)
{
    return audit->cluster == 0 || journal->cluster == audit->cluster;
}
/* The same, unless it was only added as the user's own, and so says nothing about what was recorded. */
static inline bool audit_reads_named(const struct audit *audit, const struct audit_journal *journal)
{
    return !journal->is_implicit && audit_reads(audit, journal);
}
/* The UID that stands for the cluster with this number, or NULL. */
const char *audit_cluster_name(const struct audit *audit, int cluster);
void audit_close(struct audit *audit);
void audit_say(const struct audit *audit, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Of its budget. The journal counts an open wait up to its newest entry; while a controller runs, time goes
 * on from there. */
int64_t audit_wait_spent_us(const struct audit *audit, const struct audit_journal *journal,
                            const struct journal_wait_record *wait);

/* "5 -> 6"; "5, unchanged" of an operation that was begun for what was so already; "" when it names neither.
 * The caller's, not escaped. */
char *audit_change_text(const struct journal_operation_record *operation);

struct audit_object {
    const char *kind, *name;
};
enum { AUDIT_OBJECTS_MAX = 100 };

/* What to show; zero and NULL mean any. Strings are borrowed. */
struct audit_filter {
    const char *object; /* --for KIND/NAME, the kind in the journal's spelling: "NeoSet" */
    const char *name;
    const struct audit_object *objects; /* instead of object and name, when --for names two or more */
    size_t object_count;
    const char *namespace;
    const char *kind;    /* of operations: "rollout"; of entries: "intent"; of steps: "update-in-place" */
    const char *outcome; /* "open" means: none yet */
    const char *operation_kind; /* only what belongs to operations of this kind */
    int64_t since_us;
    int64_t until_us;
    int64_t limit;
    /* For operations only. */
    bool overlaps;        /* match those under way in the time range, not only those begun in it */
    bool ids_only;        /* the caller reads only ids, so a summary may be left out */
    bool joins_halves;    /* leave out operations with is_first_half */
    bool joins_transfers; /* the same for is_transfer_part */
    /* Optional. True if the caller needs only the begin entry of this operation. */
    bool (*is_routine)(const void *context, const struct journal_operation_record *operation);
    const void *context;
    bool is_troubled;   /* see operation_is_troubled() */
    const char *reason; /* these two match any part of the text, ignoring case */
    const char *actor;
};
/* "neo/mysql", "neoset.apps.neo.io/mysql" or "Pod/mysql-3" into object and name (both in *ret_memory, the
 * caller's). -ERROR_USAGE. */
int audit_parse_for(const char *text, struct audit_filter *filter, char **ret_memory, struct error **err);

/* -ERROR_USAGE if a kind in the filter is neither a known one nor in any journal with that name. */
int audit_check_objects(const struct audit *audit, const struct audit_filter *filter, struct error **err);
/* If the filter's one workload was recorded both as a StatefulSet and as a NeoSet, makes it name both. It
 * then points to `both`. */
int audit_follow_adoption(const struct audit *audit, struct audit_filter *filter,
                          struct audit_object both[static 2], struct error **err);
bool audit_filter_has_objects(const struct audit_filter *filter);
bool audit_filter_names(const struct audit_filter *filter, const char *kind, const char *name);
/* The filter for its object at index, which is below MAX(object_count, 1). */
struct audit_filter audit_filter_at(const struct audit_filter *filter, size_t index);

/* An operation as people name it: "17", "a1b2:17", "operation/17". -ERROR_USAGE; -ERROR_NOT_FOUND when no
 * journal has it. With several journals a bare number must be in only one of them. */
int audit_find_operation(struct audit *audit, const char *text, struct audit_journal **ret_journal,
                         int64_t *ret_id, struct error **err);

/* The commands. Each returns 0, also when the reader of the output went away, or a negative code. */
int audit_list(struct audit *audit, const struct audit_filter *filter, struct error **err);
int audit_show(struct audit *audit, const char *operation, struct error **err);
/* operation NULL: those that the filter finds, oldest first; without any filter the newest one. width:
 * columns of the picture. */
int audit_timeline(struct audit *audit, const char *operation, const struct audit_filter *filter,
                   struct error **err);
int audit_export_entries(struct audit *audit, const struct audit_filter *filter, struct error **err);
int audit_export_operations(struct audit *audit, const struct audit_filter *filter, struct error **err);
int audit_export_steps(struct audit *audit, const struct audit_filter *filter, struct error **err);
int audit_export_waits(struct audit *audit, const struct audit_filter *filter, struct error **err);
int audit_export_outages(struct audit *audit, const struct audit_filter *filter, struct error **err);
int audit_export_failovers(struct audit *audit, const struct audit_filter *filter, struct error **err);
int audit_export_overlaps(struct audit *audit, const struct audit_filter *filter, struct error **err);
/* Each of these is also a table of audit_sql(). */
struct audit_export {
    const char *name;
    const struct audit_sheet *sheet;
    int (*run)(struct audit *audit, const struct audit_filter *filter, struct error **err);
    bool reads_incidents; /* see render/report/judged.h */
};
extern const struct audit_export audit_exports[];
extern const size_t audit_export_count;
/* "entries, operations, ...". The caller frees it. */
char *audit_export_names(void);
/* Prints the result of query, and writes all tables to a new file at save_path. If both are NULL, it prints
 * the schema. */
int audit_sql(struct audit *audit, const char *query, const char *save_path,
              const struct audit_filter *filter, struct error **err);
/* Grouped by kind of operation, and by object or week. */
int audit_stats(struct audit *audit, const struct audit_filter *filter, bool by_week, struct error **err);
/* *ret_found: in-doubt steps of at least older_than_us (those under way are shown and not counted). */
int audit_in_doubt(struct audit *audit, const struct audit_filter *filter, int64_t older_than_us,
                   int64_t *ret_found, struct error **err);
int audit_runs(struct audit *audit, const struct audit_filter *filter, struct error **err);
struct audit_verify_options {
    bool is_quick;                    /* without SQLite's own check */
    const struct journal_head *heads; /* of any of the journals */
    size_t head_count;
    void (*progress)(void *context, const char *stage, int64_t done, int64_t total); /* NULL: none */
    void *context;
};
/* *ret_is_intact: nothing was found. */
int audit_verify(struct audit *audit, const struct audit_verify_options *options, bool *ret_is_intact,
                 struct error **err);
/* Of the one journal given. target "-" is the output. */
int audit_backup(struct audit *audit, const char *target, struct error **err);

struct audit_tail_options {
    int64_t last;            /* begin with so many of the newest entries; -1: with those after the cursor */
    const char *cursor_text; /* what *ret_cursor was at the end of the call before; NULL: none */
    /* Follow: waits a moment and says whether to go on; NULL: do not follow. */
    bool (*wait)(void *context);
    /* Entries up to here were handed to the output: write it down. May be NULL. */
    int (*keep_cursor)(void *context, const char *cursor_text, struct error **err);
    void *context;
};
int audit_tail(struct audit *audit, const struct audit_filter *filter,
               const struct audit_tail_options *options, struct error **err);
