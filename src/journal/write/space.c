/* SPDX-License-Identifier: Apache-2.0 */
#include "journal/write/space.h"

#include "journal/settings.h"
#include "journal/write/ballast.h"

#include <errno.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

/* The WAL between two checkpoints, and half as much again for the commit that ends it. */
enum { WAL_BYTES_NEEDED = STORE_CHECKPOINT_PAGES * STORE_FRAME_BYTES / 2 * 3 };

/* stat() only: an open() and close() would drop SQLite's locks. */
int64_t space_file_bytes(const char *path)
{
    struct stat status;
    return stat(path, &status) == 0 ? (int64_t)status.st_size : 0;
}

static int64_t room_for_wal(const struct place *place)
{
    struct statvfs disk;
    int64_t available = statvfs(place->folder, &disk) == 0 ? (int64_t)(disk.f_bavail * disk.f_frsize) : 0;
    return available + space_file_bytes(place->wal_path);
}

int space_allocate_pages(struct store *store)
{
    int64_t pages = 0;
    int64_t page_bytes = 0;
    if (settings_query_int64(store->db, "PRAGMA page_count", &pages, NULL) < 0 ||
        settings_query_int64(store->db, "PRAGMA page_size", &page_bytes, NULL) < 0)
        return SQLITE_OK; /* the commit or checkpoint finds out what is wrong */
    /* SQLite follows a size hint only while a chunk size is set. */
    (void)sqlite3_file_control(store->db, "main", SQLITE_FCNTL_CHUNK_SIZE, &(int){(int)page_bytes});
    errno = 0;
    int code =
        sqlite3_file_control(store->db, "main", SQLITE_FCNTL_SIZE_HINT, &(sqlite3_int64){pages * page_bytes});
    (void)sqlite3_file_control(store->db, "main", SQLITE_FCNTL_CHUNK_SIZE, &(int){0});
    if (code != SQLITE_IOERR_WRITE)
        return SQLITE_OK;
    return errno ? code : SQLITE_FULL; /* posix_fallocate() sets no errno */
}

int space_reclaim_wal(struct store *store, struct error **err)
{
    bool truncates = room_for_wal(store->place) >= 2LL * BALLAST_BYTES;
    int result =
        store_checkpoint(store, truncates ? SQLITE_CHECKPOINT_TRUNCATE : SQLITE_CHECKPOINT_PASSIVE, err);
    return result < 0 ? result : truncates;
}

int64_t space_limit_bytes(struct store *store, int64_t configured_bytes)
{
    /* The reserve, the free space that creating it needs, and the WAL. */
    enum { MARGIN_BYTES = 4 * BALLAST_BYTES };
    struct statvfs disk;
    /* A dataset in a shared pool, as on ZFS, seems to shrink while the others grow. */
    if (statvfs(store->place->folder, &disk) == 0)
        store->volume_bytes = MAX(store->volume_bytes,
                                  (int64_t)((disk.f_blocks - disk.f_bfree + disk.f_bavail) * disk.f_frsize));
    if (store->volume_bytes == 0)
        return configured_bytes;
    return MIN(configured_bytes, MAX(store->volume_bytes - MARGIN_BYTES, store->volume_bytes / 2));
}

bool space_is_free_inside(struct store *store, int64_t limit_bytes)
{
    int64_t file_bytes = space_file_bytes(store->place->path);
    int64_t used_bytes = 0;
    return limit_bytes > 0 && file_bytes > limit_bytes && store_used_bytes(store, &used_bytes, NULL) == 0 &&
           file_bytes - used_bytes >= 2LL * BALLAST_BYTES && room_for_wal(store->place) >= WAL_BYTES_NEEDED;
}
