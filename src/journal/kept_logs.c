/* SPDX-License-Identifier: Apache-2.0 */
#include "journal/kept_logs.h"

#include "base/utf8.h"
#include "env/file.h"
#include "journal/write/ballast.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* No log is saved with less free space than this, so that logs never take room that the journal needs. It is
 * twice what the journal's retention leaves free on its volume. */
enum { FREE_BYTES_MIN = 8 * BALLAST_BYTES };

char *kept_log_file(const struct kept_log *log)
{
    return xasprintf("%s_%s_%s_%s_%lld_%s.log", log->namespace, log->kind, log->pod, log->container,
                     log->at_us / US_PER_S, log->has_exited ? "exited" : "down");
}

bool kept_log_parse(const char *file, struct kept_log *ret)
{
    struct kept_log log = {.has_exited = str_ends_with(file, "_exited.log")};
    char seconds[12];
    if (sscanf(file, "%63[a-z0-9-]_%15[A-Za-z]_%79[a-z0-9.-]_%63[a-z0-9-]_%11[0-9]", log.namespace, log.kind,
               log.pod, log.container, seconds) != 5)
        return false;
    log.at_us = strtoll(seconds, NULL, 10) * US_PER_S;
    CLEANUP_FREE char *canonical = kept_log_file(&log);
    if (!str_equal(file, canonical) || !strchr(log.pod, '-'))
        return false;
    *ret = log;
    return true;
}

char *kept_log_owner(const struct kept_log *log)
{
    return xasprintf("%s/%.*s", log->kind, (int)(strrchr(log->pod, '-') - log->pod), log->pod);
}

char *kept_logs_folder(const char *journal_path)
{
    CLEANUP_FREE char *resolved = realpath(journal_path, NULL);
    return xasprintf("%s-logs", resolved ?: journal_path);
}

static char *path_of(const char *journal_path, const struct kept_log *log)
{
    CLEANUP_FREE char *folder = kept_logs_folder(journal_path);
    CLEANUP_FREE char *file = kept_log_file(log);
    return xasprintf("%s/%s", folder, file);
}

/* --- reading -------------------------------------------------------------------------------------------- */

struct listing {
    struct kept_log *logs;
    size_t count;
};

static void add_file(void *context, const char *name)
{
    struct listing *listing = context;
    struct kept_log log;
    if (kept_log_parse(name, &log))
        APPEND(listing->logs, listing->count, log);
}

static int compare_containers(const struct kept_log *a, const struct kept_log *b)
{
    return strcmp(a->pod, b->pod) ?: strcmp(a->namespace, b->namespace) ?: strcmp(a->container, b->container);
}

static int compare_times(const void *left, const void *right)
{
    const struct kept_log *a = left, *b = right;
    return COMPARE(a->at_us, b->at_us) ?: compare_containers(a, b);
}

struct kept_log *kept_logs_list(const char *journal_path, size_t *ret_count)
{
    CLEANUP_FREE char *folder = kept_logs_folder(journal_path);
    struct listing listing = {0};
    (void)real_list_directory(NULL, folder, add_file, &listing, NULL);
    SORT(listing.logs, listing.count, compare_times);
    *ret_count = listing.count;
    return listing.logs;
}

/* A journal's folder may come from someone else. A symbolic link in it must not put one of the reader's own
 * files into a report, so only a regular file counts. */
bool kept_log_exists(const char *journal_path, const struct kept_log *log)
{
    CLEANUP_FREE char *path = path_of(journal_path, log);
    struct stat status;
    return lstat(path, &status) == 0 && S_ISREG(status.st_mode);
}

static char *plain_text(const struct buf *raw)
{
    struct buf text = BUF_INIT(SIZE_MAX);
    for (size_t i = 0, length = 0; i < raw->length; i += MAX(length, 1U)) {
        const char *at = raw->data + i;
        unsigned char first = (unsigned char)at[0], second = (unsigned char)at[1];
        bool is_control = (first < ' ' && first != '\n') || first == 0x7f || (first == 0xc2 && second < 0xa0);
        size_t color = str_starts_with(at, "\x1b[") ? 2 + strspn(at + 2, "0123456789;") : 0;
        length = utf8_sequence_length(at, raw->length - i);
        if (color && at[color] == 'm')
            length = color + 1;
        else if (is_control || length == 0)
            buf_add_char(&text, length ? ' ' : '?');
        else
            buf_add(&text, at, length);
    }
    return buf_take(&text);
}

int kept_log_read(const char *journal_path, const struct kept_log *log, char **ret_text, struct error **err)
{
    CLEANUP_FREE char *path = path_of(journal_path, log);
    CLEANUP_BUF struct buf raw = BUF_INIT(KEPT_LOG_BYTES_MAX);
    int result = kept_log_exists(journal_path, log) ? real_read_file(NULL, path, &raw, err)
                                                    : error_set(err, ERROR_NOT_FOUND, "cannot find %s", path);
    if (result == 0)
        *ret_text = plain_text(&raw);
    return result;
}

/* --- writing -------------------------------------------------------------------------------------------- */

static bool lacks_room(const char *journal_path)
{
    struct statvfs disk;
    return statvfs(journal_path, &disk) == 0 && disk.f_bavail * disk.f_frsize < FREE_BYTES_MIN;
}

static void delete_log(const char *journal_path, const struct kept_log *log)
{
    CLEANUP_FREE char *path = path_of(journal_path, log);
    (void)unlink(path);
}

/* Whether logs[index] should be deleted before logs[other]. The list is one container's, oldest first, and
 * neither index is 0. The log of a running container goes before that of an exit, which says more. Of two of
 * the same kind, the one that came sooner after its predecessor goes. So the first log of an incident, which
 * often has the cause, outlasts the crash loop after it. */
static bool is_less_useful(const struct kept_log *logs, size_t index, size_t other)
{
    if (logs[index].has_exited != logs[other].has_exited)
        return !logs[index].has_exited;
    return logs[index].at_us - logs[index - 1].at_us <= logs[other].at_us - logs[other - 1].at_us;
}

/* The oldest log, the first exit's and the newest always stay. */
static void limit_container(const char *journal_path, const struct kept_log *added)
{
    size_t count = 0;
    CLEANUP_FREE struct kept_log *logs = kept_logs_list(journal_path, &count);
    KEEP_IF(logs, count, log, compare_containers(log, added) == 0);
    if (count <= KEPT_LOGS_PER_CONTAINER)
        return;
    bool is_first_exit_second = !logs[0].has_exited && logs[1].has_exited;
    size_t least = is_first_exit_second ? 2 : 1;
    for (size_t i = least + 1; i + 1 < count; i++)
        if (is_less_useful(logs, i, least))
            least = i;
    delete_log(journal_path, &logs[least]);
}

/* The file is not synced, because a commit of the journal could have to wait for that. */
int kept_log_write(const char *journal_path, const struct kept_log *log, const char *bytes, size_t length,
                   struct error **err)
{
    PRE(length <= KEPT_LOG_BYTES_MAX);
    if (lacks_room(journal_path))
        return error_set(err, ERROR_NO_SPACE, "the journal's volume has less than %d MiB free: expand it",
                         FREE_BYTES_MIN >> 20);
    CLEANUP_FREE char *folder = kept_logs_folder(journal_path);
    CLEANUP_FREE char *path = path_of(journal_path, log);
    if (mkdir(folder, 0700) < 0 && (errno != EEXIST || chmod(folder, 0700) < 0))
        return error_set_errno(err, errno, "cannot create the private directory %s", folder);
    CLEANUP_CLOSE int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return error_set_errno(err, errno, "cannot create %s", path);
    ssize_t written = write(fd, bytes, length);
    if (written != (ssize_t)length) {
        int result = error_set_errno(err, written < 0 ? errno : ENOSPC, "cannot write %s", path);
        (void)unlink(path);
        return result;
    }
    limit_container(journal_path, log);
    return 0;
}

void kept_logs_prune(const char *journal_path, int64_t now_us)
{
    size_t count = 0, first = 0;
    CLEANUP_FREE struct kept_log *logs = kept_logs_list(journal_path, &count);
    while (first < count && (count - first > KEPT_LOGS_MAX ||
                             logs[first].at_us < now_us - KEPT_LOG_AGE_MAX_US || lacks_room(journal_path)))
        delete_log(journal_path, &logs[first++]);
}
