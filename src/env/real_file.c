/* SPDX-License-Identifier: Apache-2.0 */
#include "env/file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

int real_read_file(struct env *, const char *path, struct buf *ret, struct error **err)
{
    PRE(path && ret);
    CLEANUP_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
    /* Opening /dev/stdin fails if stdin is a socket, or another user's pipe as under `sudo -u`. The inherited
     * descriptor can still be read. */
    if (fd < 0 && str_equal(path, "/dev/stdin"))
        fd = fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0);
    if (fd < 0)
        return error_set_errno(err, errno, "cannot open %s", path);
    char block[16384];
    for (;;) {
        ssize_t got = read(fd, block, sizeof(block));
        if (got < 0 && errno == EINTR)
            continue;
        if (got < 0)
            return error_set_errno(err, errno, "cannot read %s", path);
        if (got == 0)
            return 0;
        if (buf_add(ret, block, (size_t)got) < 0)
            return error_set(err, ERROR_TOO_LARGE, "%s is larger than %zu bytes", path, ret->max);
    }
}

static int write_all(int fd, const char *bytes, size_t length)
{
    while (length > 0) {
        ssize_t put = write(fd, bytes, length);
        if (put < 0 && errno == EINTR)
            continue;
        if (put < 0)
            return -errno;
        bytes += put;
        length -= (size_t)put;
    }
    return 0;
}

/* The content and the mode reach the disk under the temporary name. Returns 0 or -errno. */
static int fill_temporary(int fd, unsigned mode, const void *bytes, size_t length)
{
    if (fchmod(fd, (mode_t)mode) < 0)
        return -errno;
    int result = write_all(fd, bytes, length);
    if (result < 0)
        return result;
    return fsync(fd) < 0 ? -errno : 0;
}

static int sync_folder_of(const char *path)
{
    CLEANUP_FREE char *copy = xstrdup(path);
    CLEANUP_CLOSE int fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd < 0 || fsync(fd) < 0 ? -errno : 0;
}

int real_write_file(struct env *, const char *path, unsigned mode, const void *bytes, size_t length,
                    struct error **err)
{
    PRE(path && (bytes || length == 0));
    CLEANUP_FREE char *temporary = xasprintf("%s.XXXXXX", path);
    CLEANUP_CLOSE int fd = mkostemp(temporary, O_CLOEXEC);
    if (fd < 0)
        return error_set_errno(err, errno, "cannot create a temporary file next to %s", path);
    int result = fill_temporary(fd, mode, bytes, length);
    if (result == 0 && rename(temporary, path) < 0)
        result = -errno;
    if (result < 0) {
        unlink(temporary);
        return error_set_errno(err, -result, "cannot write %s", path);
    }
    result = sync_folder_of(path);
    if (result < 0)
        return error_set_errno(err, -result, "cannot sync the directory of %s", path);
    return 0;
}

int real_stat_file(struct env *, const char *path, struct file_status *ret, struct error **err)
{
    struct stat status;
    if (stat(path, &status) < 0)
        return error_set_errno(err, errno, "cannot read %s", path);
    /* Unlike the modification time, the change time cannot be set back. */
    uint64_t changed_ns = (uint64_t)status.st_ctim.tv_sec * 1000000000 + (uint64_t)status.st_ctim.tv_nsec;
    *ret = (struct file_status){
        .is_directory = S_ISDIR(status.st_mode),
        .size = (uint64_t)status.st_size,
        .modified_us = (int64_t)status.st_mtim.tv_sec * 1000000 + status.st_mtim.tv_nsec / 1000,
        .stamp = (changed_ns * 1000003 + status.st_ino) * 1000003 + (uint64_t)status.st_size,
    };
    return 0;
}

int real_remove_file(struct env *, const char *path, struct error **err)
{
    if (remove(path) < 0 && errno != ENOENT)
        return error_set_errno(err, errno, "cannot remove %s", path);
    return 0;
}

int real_make_directory(struct env *, const char *path, char **ret_absolute, struct error **err)
{
    PRE(path && path[0]);
    for (size_t end = 1; path[end - 1]; end++) {
        if (path[end] != '/' && path[end] != '\0')
            continue;
        CLEANUP_FREE char *part = xstrndup(path, end);
        if (mkdir(part, 0700) < 0 && errno != EEXIST)
            return error_set_errno(err, errno, "cannot create the directory %s", part);
    }
    CLEANUP_FREE char *inside = xasprintf("%s/", path); /* fails when path is a file */
    CLEANUP_FREE char *absolute = realpath(inside, NULL);
    if (!absolute)
        return error_set_errno(err, errno, "cannot use the directory %s", path);
    if (ret_absolute)
        *ret_absolute = STEAL(absolute);
    return 0;
}

int real_list_directory(struct env *, const char *path, env_directory_entry *each, void *context,
                        struct error **err)
{
    struct dirent **entries = NULL;
    int count = scandir(path, &entries, NULL, NULL);
    if (count < 0)
        return error_set_errno(err, errno, "cannot list %s", path);
    for (int i = 0; i < count; i++) {
        if (!str_equal(entries[i]->d_name, ".") && !str_equal(entries[i]->d_name, ".."))
            each(context, entries[i]->d_name);
        free(entries[i]);
    }
    free(entries);
    return 0;
}
