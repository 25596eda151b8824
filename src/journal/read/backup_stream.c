/* SPDX-License-Identifier: Apache-2.0
 *
 * A consistent copy as a stream of bytes, with no temporary file. SQLite's backup API writes to a VFS that
 * passes each page on. It writes pages in order, except that page 1 comes at the commit. So the backup runs
 * twice in one read transaction: first to learn page 1, then to send everything. */
#include "journal/failure.h"
#include "journal/read/internal.h"

enum { PAGE_BYTES_MAX = 65536 };
/* SQLite never writes the page at this offset; its bytes are used for locks. */
#define LOCK_PAGE_OFFSET INT64_C(0x40000000)

struct stream {
    sqlite3_vfs vfs;             /* first, so that open_file() finds the stream */
    journal_backup_write *write; /* NULL during the first pass */
    void *context;
    uint8_t first_page[PAGE_BYTES_MAX];
    int page_bytes;
    int64_t size;
    int64_t sent;
    bool has_write_failed;
};

struct stream_file {
    sqlite3_file base;
    struct stream *stream;
};

static bool send_page(struct stream *stream, const void *page)
{
    if (!stream->has_write_failed && !stream->write(stream->context, page, (size_t)stream->page_bytes))
        stream->has_write_failed = true;
    stream->sent += stream->page_bytes;
    return !stream->has_write_failed;
}

static int write_page(sqlite3_file *file, const void *page, int length, sqlite3_int64 offset)
{
    struct stream *stream = ((struct stream_file *)file)->stream;
    stream->size = MAX(stream->size, (int64_t)offset + length);
    if (offset == 0) {
        ENSURE(length <= PAGE_BYTES_MAX);
        memcpy(stream->first_page, page, (size_t)length);
        stream->page_bytes = length;
    }
    if (offset == 0 || !stream->write)
        return SQLITE_OK;
    if (stream->sent == LOCK_PAGE_OFFSET) {
        CLEANUP_FREE void *zeros = xcalloc(1, (size_t)stream->page_bytes);
        send_page(stream, zeros);
    }
    bool is_next = offset == stream->sent && length == stream->page_bytes;
    return is_next && send_page(stream, page) ? SQLITE_OK : SQLITE_IOERR_WRITE;
}

static int read_page(sqlite3_file *file, void *page, int length, sqlite3_int64 offset)
{
    memset(page, 0, (size_t)length);
    return offset < ((struct stream_file *)file)->stream->size ? SQLITE_IOERR_READ : SQLITE_IOERR_SHORT_READ;
}

static int get_size(sqlite3_file *file, sqlite3_int64 *ret)
{
    *ret = ((struct stream_file *)file)->stream->size;
    return SQLITE_OK;
}

static int truncate_file(sqlite3_file *file, sqlite3_int64 size)
{
    return size == ((struct stream_file *)file)->stream->size ? SQLITE_OK : SQLITE_IOERR_TRUNCATE;
}

static int return_zero(sqlite3_file *)
{
    return 0;
}

static int ignore_request(sqlite3_file *, int)
{
    return SQLITE_OK;
}

static int check_lock(sqlite3_file *, int *ret)
{
    *ret = 0;
    return SQLITE_OK;
}

static int control_file(sqlite3_file *, int, void *)
{
    return SQLITE_NOTFOUND;
}

static int open_file(sqlite3_vfs *vfs, const char *, sqlite3_file *file, int flags, int *ret_flags)
{
    static const sqlite3_io_methods methods = {.iVersion = 1,
                                               .xClose = return_zero,
                                               .xRead = read_page,
                                               .xWrite = write_page,
                                               .xTruncate = truncate_file,
                                               .xSync = ignore_request,
                                               .xFileSize = get_size,
                                               .xLock = ignore_request,
                                               .xUnlock = ignore_request,
                                               .xCheckReservedLock = check_lock,
                                               .xFileControl = control_file,
                                               .xSectorSize = return_zero,
                                               .xDeviceCharacteristics = return_zero};
    file->pMethods = NULL;
    if (!(flags & SQLITE_OPEN_MAIN_DB))
        return SQLITE_CANTOPEN;
    *(struct stream_file *)file = (struct stream_file){.base = {&methods}, .stream = (struct stream *)vfs};
    if (ret_flags)
        *ret_flags = flags;
    return SQLITE_OK;
}

static int find_no_file(sqlite3_vfs *, const char *, int, int *ret)
{
    *ret = 0;
    return SQLITE_OK;
}

/* Returns a SQLite result code. */
static int run_pass(struct stream *stream, sqlite3 *source)
{
    sqlite3 *db = NULL;
    stream->size = 0;
    int code = sqlite3_open_v2("/neoset-stream", &db, SQLITE_OPEN_READWRITE, stream->vfs.zName);
    if (code == SQLITE_OK)
        code = sqlite3_exec(db, "PRAGMA journal_mode=OFF", NULL, NULL, NULL);
    if (code == SQLITE_OK) {
        sqlite3_backup *backup = sqlite3_backup_init(db, "main", source, "main");
        code = backup ? sqlite3_backup_step(backup, -1) : SQLITE_ERROR;
        int end = sqlite3_backup_finish(backup);
        code = code == SQLITE_DONE ? end : code;
    }
    sqlite3_close(db);
    return code;
}

int journal_backup_stream(struct journal_reader *reader, journal_backup_write *write, void *context,
                          struct error **err)
{
    CLEANUP_FREE struct stream *stream = xcalloc(1, sizeof *stream);
    stream->vfs = *sqlite3_vfs_find(NULL);
    stream->vfs.zName = "neoset-stream";
    stream->vfs.szOsFile = sizeof(struct stream_file);
    stream->vfs.xOpen = open_file;
    stream->vfs.xAccess = find_no_file;
    int code = sqlite3_vfs_register(&stream->vfs, 0);
    if (code == SQLITE_OK)
        code = sqlite3_exec(reader->db, "BEGIN; SELECT count(*) FROM meta", NULL, NULL, NULL);
    if (code == SQLITE_OK)
        code = run_pass(stream, reader->db);
    if (code == SQLITE_OK) {
        stream->write = write;
        stream->context = context;
        /* The copy is one file, so it must not ask for a -wal. */
        stream->first_page[PLACE_WRITE_VERSION_AT] = PLACE_ROLLBACK_MODE;
        stream->first_page[PLACE_READ_VERSION_AT] = PLACE_ROLLBACK_MODE;
        send_page(stream, stream->first_page);
        code = run_pass(stream, reader->db);
    }
    reader_end(reader);
    sqlite3_vfs_unregister(&stream->vfs);
    if (stream->has_write_failed)
        return error_set(err, ERROR_FAILED, "cannot write the backup");
    return code == SQLITE_OK ? 0 : failure_set(err, NULL, code, "backup of %s", reader->place.path);
}
