/* SPDX-License-Identifier: Apache-2.0
 *
 * The ends of container logs that --keep-logs saves. They can hold passwords, so they are private files in
 * the folder JOURNAL-logs, which no backup or extract includes. A file's name says all that is known about
 * it. Every function but the first three blocks on the disk. */
#pragma once

#include "base/time_text.h"

/* The action of the note that says that a log was kept. Its detail has HISTORY_OWNER, the pod's MEMBER_UID
 * and the file's name, but none of its text. */
#define KEPT_LOG_NOTE "log"
#define KEPT_LOG_FILE "file"

#define KEPT_LOG_AGE_MAX_US (US_PER_S * 86400 * 7)
enum { KEPT_LOG_BYTES_MAX = 32 << 10, KEPT_LOGS_PER_CONTAINER = 10, KEPT_LOGS_MAX = 1000 };

struct kept_log {
    char namespace[64], kind[16], pod[80], container[64]; /* kind is the workload's */
    bool has_exited;                                      /* else the container ran, but was not ready */
    int64_t at_us; /* of the exit, else of reading the log; whole seconds */
};

/* False unless file is the name of a kept log. */
bool kept_log_parse(const char *file, struct kept_log *ret);
/* The caller frees each result. The owner is as in HISTORY_OWNER: "StatefulSet/db". */
char *kept_log_file(const struct kept_log *log);
char *kept_log_owner(const struct kept_log *log);
char *kept_logs_folder(const char *journal_path);

/* Oldest first. A folder that cannot be read has none. The caller frees the array. */
struct kept_log *kept_logs_list(const char *journal_path, size_t *ret_count);
bool kept_log_exists(const char *journal_path, const struct kept_log *log);
/* Valid UTF-8, without colors or any control character but "\n". The caller frees it. */
int kept_log_read(const char *journal_path, const struct kept_log *log, char **ret_text, struct error **err);

/* -ERROR_NO_SPACE while the journal may need the room. */
int kept_log_write(const char *journal_path, const struct kept_log *log, const char *bytes, size_t length,
                   struct error **err);
/* Deletes the logs beyond the limits, and those whose room the journal may need. */
void kept_logs_prune(const char *journal_path, int64_t now_us);
