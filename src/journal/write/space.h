/* SPDX-License-Identifier: Apache-2.0
 *
 * What the writer does about disk space. A WAL shrinks only after a checkpoint, and a checkpoint needs room
 * in the database file, so that room is allocated while there still is some. Called by whoever holds the
 * store. */
#pragma once

#include "journal/write/store.h"

/* 0 if the file is missing. */
int64_t space_file_bytes(const char *path);
/* Grows the file to the size that a complete checkpoint will need, with the open transaction if there is one.
 * Returns a SQLite result code. */
int space_allocate_pages(struct store *store);
/* Checkpoints, and empties the WAL unless the disk is so full that the WAL might not get its space back.
 * Never waits for readers. Returns 1 if the WAL is empty, else 0 or an error as of store_commit(). */
int space_reclaim_wal(struct store *store, struct error **err);
/* The size limit that retention keeps: the configured one, or less if the volume could not hold that much
 * even without other files. Free space does not count, so that another writer cannot make retention delete
 * history. 0 stays 0, which is no limit. */
int64_t space_limit_bytes(struct store *store, int64_t configured_bytes);
/* Whether the file has outgrown limit_bytes, and retention has since freed so much of it that the journal
 * needs no more of the disk. The file never shrinks, so there may never be room for the reserve again. */
bool space_is_free_inside(struct store *store, int64_t limit_bytes);
