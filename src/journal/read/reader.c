/* SPDX-License-Identifier: Apache-2.0 */
#include "journal/reader.h"

#include "journal/failure.h"
#include "journal/library.h"
#include "journal/lock.h"
#include "journal/read/internal.h"
#include "journal/settings.h"

#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* --- sentences -------------------------------------------------------------------------------- */

static bool is_there(const char *path)
{
    struct stat status;
    return stat(path, &status) == 0;
}

static bool disk_is_full(const char *folder)
{
    struct statvfs space;
    return statvfs(folder, &space) == 0 && space.f_bavail * space.f_frsize < 32768;
}

/* SQLite could not create or read the -shm or -wal file, and does not say why. Finds the likely cause in the
 * file system. */
static int explain_neighbours(const struct journal_reader *reader, int code, struct error **err)
{
    const struct place *place = &reader->place;
    bool has_shm = is_there(place->shm_path);
    if (failure_code(code) == ERROR_NO_SPACE || (!has_shm && disk_is_full(place->folder)))
        return error_set(err, ERROR_NO_SPACE,
                         "journal %s: cannot create the missing -shm file because the disk is full: free "
                         "some space, or copy %s and its -wal file to another disk and read them there",
                         place->path, place->path);
    if (is_there(place->wal_path) && access(place->wal_path, R_OK) != 0)
        return error_set(err, ERROR_FORBIDDEN,
                         "journal %s: cannot read the -wal file, which holds the newest entries: run as the "
                         "owner of the file",
                         place->path);
    if (has_shm && access(place->shm_path, R_OK) != 0)
        return error_set(err, ERROR_FORBIDDEN,
                         "journal %s: cannot read the -shm file: run as the owner of the file", place->path);
    if (!has_shm)
        return error_set(err, ERROR_FORBIDDEN,
                         "journal %s: cannot create the missing -shm file: copy %s and its -wal file to a "
                         "writable directory, or read a copy made by `neoset-audit backup`",
                         place->path, place->path);
    return failure_set(err, reader->db, code, "journal %s: cannot be read", place->path);
}

int reader_fail(struct journal_reader *reader, int code, struct error **err)
{
    const char *path = reader->place.path;
    int kind = code & 0xff;
    if (kind == SQLITE_NOTADB)
        return error_set(err, ERROR_INVALID, "%s is not a journal (not a SQLite file)", path);
    if (kind == SQLITE_CORRUPT && !failure_read_errno(reader->db, code))
        return error_set(err, ERROR_CORRUPT,
                         "journal %s is damaged (%s), and was not changed: read or " JOURNAL_RESTORE_ADVICE,
                         path, sqlite3_errmsg(reader->db));
    if (kind == SQLITE_BUSY)
        return error_set(err, ERROR_LOCKED,
                         "journal %s is busy (another process may be recovering or vacuuming it): try again",
                         path);
    if (kind == SQLITE_CANTOPEN || kind == SQLITE_READONLY || code == SQLITE_IOERR_SHMSIZE ||
        code == SQLITE_IOERR_SHMOPEN || code == SQLITE_IOERR_SHMMAP || kind == SQLITE_FULL)
        return explain_neighbours(reader, code, err);
    return failure_set(err, reader->db, code, "journal %s: cannot be read", path);
}

/* --- snapshot --------------------------------------------------------------------------------- */

static int number(struct journal_reader *reader, const char *sql, int64_t *ret, struct error **err)
{
    CLEANUP_ERROR struct error *inner = NULL;
    if (settings_query_int64(reader->db, sql, ret, &inner) == 0)
        return 0;
    return reader_fail(reader, sqlite3_extended_errcode(reader->db), err);
}

static bool is_wal_mode(const struct journal_reader *reader)
{
    sqlite3_stmt *mode = NULL;
    bool is_wal = sqlite3_prepare_v2(reader->db, "PRAGMA journal_mode", -1, &mode, NULL) == SQLITE_OK &&
                  sqlite3_step(mode) == SQLITE_ROW &&
                  str_equal((const char *)sqlite3_column_text(mode, 0), "wal");
    sqlite3_finalize(mode);
    return is_wal;
}

static int refuse_unbegun(const char *path, struct error **err)
{
    return error_set(err, ERROR_NOT_FOUND,
                     "journal %s is empty: its creation was interrupted, or it is a failed copy; repeat the "
                     "copy, or start its writer; if the disk is full, free space first",
                     path);
}

/* The file has our application id but no schema. Until its first checkpoint, a new journal has everything
 * else in its -wal file. So either the creation was interrupted, or the file was copied without its -wal. It
 * is no such copy if the -wal has content, or if an empty one lies beside the journal's lock file. */
static int refuse_without_schema(const struct journal_reader *reader, struct error **err)
{
    bool is_in_place = is_there(reader->place.lock_path);
    if (!is_wal_mode(reader) || reader->had_wal || (reader->had_wal_file && is_in_place))
        return refuse_unbegun(reader->place.path, err);
    return error_set(err, ERROR_UNSUPPORTED,
                     "%s is empty: it was copied without its -wal file while in use; use `neoset-audit "
                     "backup` for a complete copy",
                     reader->place.path);
}

static int refuse_foreign(const struct journal_reader *reader, int64_t application, struct error **err)
{
    if (application == PLACE_APPLICATION_ID)
        return refuse_without_schema(reader, err);
    return error_set(err, ERROR_UNSUPPORTED, "%s is not a journal: it is another application's SQLite file",
                     reader->place.path);
}

static int check_header(struct journal_reader *reader, struct error **err)
{
    int64_t application = 0;
    int64_t version = 0;
    int result = number(reader, "PRAGMA application_id", &application, err);
    if (result == 0)
        result = number(reader, "PRAGMA user_version", &version, err);
    if (result < 0)
        return result;
    reader->meta.is_extract = application == PLACE_EXTRACT_ID;
    if ((application != PLACE_APPLICATION_ID && !reader->meta.is_extract) || version < 1)
        return refuse_foreign(reader, application, err);
    reader->meta.user_version = (int)version;
    int64_t min_reader = 0;
    result = number(reader, "SELECT min_reader FROM meta", &min_reader, err);
    if (result < 0 || min_reader <= READER_SCHEMA_NEWEST)
        return result;
    return error_set(err, ERROR_UNSUPPORTED,
                     "journal %s was written by a newer neoset (it needs schema %lld, this version supports "
                     "%d): use that version's programs",
                     reader->place.path, (long long)min_reader, READER_SCHEMA_NEWEST);
}

struct snapshot {
    struct journal_reader *reader;
    bool has_meta;
    bool unsound;
    bool ends_with_stop;
};

static bool take_hash(sqlite3_stmt *statement, int column, uint8_t ret_hash[static SHA256_SIZE])
{
    const void *hash = sqlite3_column_blob(statement, column);
    if (!hash || sqlite3_column_bytes(statement, column) != SHA256_SIZE)
        return false;
    memcpy(ret_hash, hash, SHA256_SIZE);
    return true;
}

static void visit_meta(void *context, sqlite3_stmt *statement)
{
    struct snapshot *snapshot = context;
    struct journal_reader *reader = snapshot->reader;
    struct journal_meta *meta = &reader->meta;
    snapshot->has_meta = true;
    str_replace(&reader->journal_id, (const char *)sqlite3_column_text(statement, 0));
    meta->created_us = sqlite3_column_int64(statement, 1);
    meta->pruned_seq = sqlite3_column_int64(statement, 2);
    snapshot->unsound = !reader->journal_id || !take_hash(statement, 3, meta->pruned_hash);
    /* No entry: the head is what the chain begins with. */
    meta->head_seq = meta->pruned_seq;
    memcpy(meta->head_hash, meta->pruned_hash, SHA256_SIZE);
}

static void visit_head(void *context, sqlite3_stmt *statement)
{
    struct snapshot *snapshot = context;
    struct journal_reader *reader = snapshot->reader;
    struct journal_meta *meta = &reader->meta;
    meta->head_seq = sqlite3_column_int64(statement, 0);
    meta->head_at_us = sqlite3_column_int64(statement, 1);
    meta->newest_run = sqlite3_column_int64(statement, 2);
    reader->head_mono_us = sqlite3_column_int64(statement, 3);
    snapshot->unsound = snapshot->unsound || !take_hash(statement, 4, meta->head_hash);
    snapshot->ends_with_stop = str_equal((const char *)sqlite3_column_text(statement, 5), "stop");
}

static int read_snapshot(struct snapshot *snapshot, struct error **err)
{
    struct journal_reader *reader = snapshot->reader;
    int result = query_run_sql(reader, "SELECT journal_id, created_us, pruned_seq, pruned_hash FROM meta",
                               visit_meta, snapshot, err);
    if (result == 0)
        result = query_run_sql(
            reader, "SELECT seq, at_us, run, mono_us, hash, kind FROM entry ORDER BY seq DESC LIMIT 1",
            visit_head, snapshot, err);
    if (result == 0 && (!snapshot->has_meta || snapshot->unsound))
        return error_set(err, ERROR_CORRUPT,
                         "journal %s: cannot read the journal id: " JOURNAL_RESTORE_ADVICE,
                         reader->place.path);
    return result;
}

int reader_read_meta(struct journal_reader *reader, struct error **err)
{
    struct snapshot snapshot = {.reader = reader};
    int result = read_snapshot(&snapshot, err);
    reader->meta.journal_id = reader->journal_id;
    return result;
}

/* Warns if the -wal file, which has the newest entries, is missing or empty. Beside the journal's lock file,
 * that is normal after a clean stop. Without a lock file this is a copy, which may have been made while the
 * journal was in use. */
static void notice_copy(struct journal_reader *reader, bool ends_with_stop, bool is_wal)
{
    const struct place *place = &reader->place;
    reader->meta.is_in_place = is_there(place->lock_path);
    str_replace(&reader->notice, NULL);
    if (is_wal && !reader->had_wal && !reader->meta.is_in_place)
        reader->notice =
            xasprintf("%s looks like a plain copy of a journal without its -wal file: the newest rows may be "
                      "missing; use `neoset-audit backup` for a complete copy",
                      place->path);
    else if (is_wal && !reader->had_wal && !ends_with_stop && !reader->meta.lives)
        reader->notice = xasprintf("%s: the last run did not stop cleanly, and the -wal file is missing or "
                                   "empty: the newest rows may be missing",
                                   place->path);
    reader->meta.notice = reader->notice;
}

static int take_snapshot(struct journal_reader *reader, struct error **err)
{
    struct snapshot snapshot = {.reader = reader};
    /* One transaction, so that `meta` and the newest entry are from the same moment. */
    int code = sqlite3_exec(reader->db, "BEGIN", NULL, NULL, NULL);
    if (code != SQLITE_OK)
        return reader_fail(reader, code, err);
    int result = number(reader, "PRAGMA data_version", &reader->data_version, err);
    if (result == 0)
        result = read_snapshot(&snapshot, err);
    (void)sqlite3_exec(reader->db, "COMMIT", NULL, NULL, NULL);
    if (result < 0)
        return result;
    reader->meta.path = reader->place.path;
    reader->meta.journal_id = reader->journal_id;
    reader->meta.lives = reader->meta.newest_run > 0 && lock_is_held(reader->place.lock_path);
    reader->meta.is_backup = !is_wal_mode(reader);
    notice_copy(reader, snapshot.ends_with_stop, !reader->meta.is_backup);
    return 0;
}

/* --- open, close ------------------------------------------------------------------------------ */

static int refuse_empty(const struct journal_reader *reader, struct error **err)
{
    int result = place_check_empty(&reader->place, err);
    return result < 0 ? result : refuse_unbegun(reader->place.path, err);
}

/* Call this before the first query, which would open the -wal file. It reads through SQLite's descriptor,
 * because closing one of our own would drop this process's locks on the file. */
static int refuse_foreign_wal(const struct journal_reader *reader, struct error **err)
{
    sqlite3_file *file = NULL;
    uint8_t header[PLACE_HEADER_SIZE];
    if (sqlite3_file_control(reader->db, "main", SQLITE_FCNTL_FILE_POINTER, (void *)&file) != SQLITE_OK ||
        file->pMethods->xRead(file, header, sizeof(header), 0) != SQLITE_OK)
        return 0; /* the first query says what is wrong */
    if (!place_has_foreign_wal(&reader->place, header))
        return 0;
    return error_set(err, ERROR_INVALID,
                     "%s is a backup, but %s belongs to the journal that it replaced, and reading both would "
                     "mix them: move the -wal and -shm files away, or start the controller, which does that "
                     "(" JOURNAL_MANUAL "#restore-a-backup)",
                     reader->place.path, reader->place.wal_path);
}

static int open_reader(struct journal_reader *reader, const char *path, struct error **err)
{
    int result = place_find(path, false, &reader->place, err);
    if (result < 0)
        return result;
    if (reader->place.is_new)
        return refuse_empty(reader, err);
    struct stat wal;
    reader->had_wal_file = stat(reader->place.wal_path, &wal) == 0;
    reader->had_wal = reader->had_wal_file && wal.st_size > 0;
    library_prepare();
    int flags = SQLITE_OPEN_READONLY | SQLITE_OPEN_EXRESCODE | SQLITE_OPEN_NOFOLLOW | SQLITE_OPEN_NOMUTEX;
    int code = sqlite3_open_v2(reader->place.path, &reader->db, flags, NULL);
    if (code != SQLITE_OK)
        return reader_fail(reader, code, err);
    result = refuse_foreign_wal(reader, err);
    if (result < 0)
        return result;
    /* Otherwise partial indexes make SQLite compile a statement again whenever its parameters change. */
    (void)sqlite3_db_config(reader->db, SQLITE_DBCONFIG_ENABLE_QPSG, 1, NULL);
    result = settings_apply_reader(reader->db, reader->place.path, err);
    if (result == 0)
        result = check_header(reader, err);
    return result < 0 ? result : take_snapshot(reader, err);
}

int journal_reader_open(const char *path, struct journal_reader **ret, struct error **err)
{
    struct journal_reader *reader = xcalloc(1, sizeof(*reader));
    reader->place.fd = -1;
    int result = open_reader(reader, path, err);
    if (result < 0) {
        journal_reader_close(reader);
        return result;
    }
    *ret = reader;
    return 0;
}

void journal_reader_close(struct journal_reader *reader)
{
    if (!reader)
        return;
    reader_nonces_free(reader);
    EACH (statement, reader->kept, READER_KEPT_COUNT)
        sqlite3_finalize(*statement);
    EACH (statement, reader->recent, READER_RECENT_MAX)
        sqlite3_finalize(*statement);
    ENSURE(sqlite3_close(reader->db) == SQLITE_OK);
    place_done(&reader->place);
    free(reader->journal_id);
    free(reader->notice);
    free(reader);
}

const struct journal_meta *journal_reader_meta(const struct journal_reader *reader)
{
    return &reader->meta;
}

void journal_reader_assume_live(struct journal_reader *reader)
{
    reader->meta.lives |= reader->meta.is_backup && reader->meta.newest_run > 0;
}

int journal_reader_refresh(struct journal_reader *reader, bool *ret_moved, struct error **err)
{
    int64_t version = 0;
    int result = number(reader, "PRAGMA data_version", &version, err);
    if (result < 0)
        return result;
    if (version == reader->data_version) {
        reader->meta.lives = reader->meta.newest_run > 0 && lock_is_held(reader->place.lock_path);
        *ret_moved = false;
        return 0;
    }
    int64_t before = reader->meta.head_seq;
    result = take_snapshot(reader, err);
    if (result == 0)
        *ret_moved = reader->meta.head_seq != before;
    return result;
}
