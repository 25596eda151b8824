/* SPDX-License-Identifier: Apache-2.0 */
#include "journal/extract.h"

#include "journal/failure.h"
#include "journal/read/internal.h"
#include "journal/settings.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>
#include <zlib.h>

static const char extract_sql[] = {
#embed "extract.sql" suffix(, 0)
};

/* The kubelet evicts a pod that fills its scratch volume, and a larger extract saves little. */
enum { EXTRACT_BYTES_MAX = 200 << 20, PAGE_BYTES = 4096 };
enum { CHUNK_BYTES = 32 * 1024, GZIP_WINDOW_BITS = MAX_WBITS + 16 };

static void in_scope(sqlite3_context *context, int, sqlite3_value **arguments)
{
    const char *namespace = (const char *)sqlite3_value_text(arguments[0]);
    int64_t from_us = sqlite3_value_int64(arguments[1]), to_us = sqlite3_value_int64(arguments[2]);
    /* A range overlaps a time if it begins before that time's end, and ends after its start. */
    sqlite3_result_int(context, extract_scope_covers(sqlite3_user_data(context), namespace, to_us, from_us));
}

/* Returns a SQLite result code. */
static int copy_rows(sqlite3 *db, struct extract_scope scope)
{
    int64_t since_us = INT64_MAX, until_us = 0;
    EACH (range, scope.ranges, scope.count) {
        since_us = MIN(since_us, range->since_us);
        until_us = MAX(until_us, range->until_us);
    }
    int code = sqlite3_create_function(db, "in_scope", 3, SQLITE_UTF8 | SQLITE_DIRECTONLY, &scope, in_scope,
                                       NULL, NULL);
    for (const char *rest = extract_sql; code == SQLITE_OK;) {
        sqlite3_stmt *statement = NULL;
        code = sqlite3_prepare_v2(db, rest, -1, &statement, &rest);
        if (!statement)
            break;
        sqlite3_bind_int64(statement, sqlite3_bind_parameter_index(statement, ":since"), since_us);
        sqlite3_bind_int64(statement, sqlite3_bind_parameter_index(statement, ":until"), until_us);
        sqlite3_bind_int64(statement, sqlite3_bind_parameter_index(statement, ":entry"), scope.entry);
        sqlite3_step(statement);
        code = sqlite3_finalize(statement);
    }
    return code;
}

static int execute_row(void *db, int, char **values, char **)
{
    return sqlite3_exec(db, values[0], NULL, NULL, NULL);
}

/* Returns a SQLite result code. */
static int fill(sqlite3 *db, const struct journal_meta *meta, const struct extract_scope *scope)
{
    char *setup = sqlite3_mprintf(
        "PRAGMA page_size=%d; PRAGMA journal_mode=OFF; PRAGMA synchronous=OFF; PRAGMA max_page_count=%d;"
        "PRAGMA application_id=%d; PRAGMA user_version=%d; PRAGMA busy_timeout=%d;"
        "PRAGMA trusted_schema=OFF; PRAGMA ignore_check_constraints=ON;"
        "ATTACH 'file:' || replace(replace(replace(%Q, '%%', '%%25'), '?', '%%3f'), '#', '%%23')"
        " || '?mode=ro' AS source; BEGIN",
        PAGE_BYTES, EXTRACT_BYTES_MAX / PAGE_BYTES, PLACE_EXTRACT_ID, meta->user_version,
        SETTINGS_READER_BUSY_MS, meta->path);
    ENSURE(setup);
    int code = sqlite3_exec(db, setup, NULL, NULL, NULL);
    sqlite3_free(setup);
    if (code == SQLITE_OK)
        code = sqlite3_exec(
            db, "SELECT sql FROM source.sqlite_schema WHERE type = 'table' AND name NOT GLOB 'sqlite_*'",
            execute_row, db, NULL);
    if (code == SQLITE_OK)
        code = copy_rows(db, *scope);
    if (code == SQLITE_OK)
        code = sqlite3_exec(
            db, "SELECT sql FROM source.sqlite_schema WHERE type = 'index' AND sql NOT NULL; COMMIT",
            execute_row, db, NULL);
    return code;
}

static int send_compressed(int fd, journal_backup_write *write, void *context, struct error **err)
{
    z_stream stream = {0};
    ENSURE(deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, GZIP_WINDOW_BITS, MAX_MEM_LEVEL,
                        Z_DEFAULT_STRATEGY) == Z_OK);
    uint8_t input[CHUNK_BYTES], output[CHUNK_BYTES];
    int code = Z_OK;
    while (code == Z_OK) {
        if (stream.avail_in == 0) {
            ssize_t length = read(fd, input, sizeof input);
            if (length < 0)
                break;
            stream.next_in = input;
            stream.avail_in = (unsigned)length;
        }
        stream.next_out = output;
        stream.avail_out = sizeof output;
        code = deflate(&stream, stream.avail_in == 0 ? Z_FINISH : Z_NO_FLUSH);
        if (!write(context, output, sizeof output - stream.avail_out))
            code = Z_ERRNO;
    }
    deflateEnd(&stream);
    return code == Z_STREAM_END ? 0 : error_set(err, ERROR_FAILED, "cannot send the extract");
}

int journal_extract(const struct journal_reader *reader, const struct extract_scope *scope,
                    const char *scratch_folder, journal_backup_write *write, void *context,
                    struct error **err)
{
    CLEANUP_FREE char *path = xasprintf("%s/neoset-extract.XXXXXX", scratch_folder);
    CLEANUP_CLOSE int fd = mkostemp(path, O_CLOEXEC);
    if (fd < 0)
        return error_set_errno(err, errno, "no scratch space for an extract in %s", scratch_folder);
    sqlite3 *db = NULL;
    int code =
        sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_URI | SQLITE_OPEN_NOMUTEX, NULL);
    (void)unlink(path);
    if (code == SQLITE_OK)
        code = fill(db, &reader->meta, scope);
    int result = code == SQLITE_OK
                     ? 0
                     : failure_set(err, db, code, "cannot make an extract of at most %d MiB in %s",
                                   EXTRACT_BYTES_MAX >> 20, scratch_folder);
    sqlite3_close(db);
    return result < 0 ? result : send_compressed(fd, write, context, err);
}
