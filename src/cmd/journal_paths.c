/* SPDX-License-Identifier: Apache-2.0 */
#include "cmd/journal_paths.h"

#include <dirent.h>
#include <errno.h>
#include <sys/stat.h>

static int add_file(struct journal_paths *paths, const char *path, struct error **err)
{
    if (paths->count == AUDIT_JOURNALS_MAX)
        return error_set(err, ERROR_USAGE, "too many journals: give at most %d at a time",
                         AUDIT_JOURNALS_MAX);
    paths->items[paths->count++] = xstrdup(path);
    return 0;
}

/* As in the shell, a hidden file does not count. macOS copies a ._NAME beside each file. */
static int is_journal_name(const struct dirent *entry)
{
    return entry->d_name[0] != '.' && str_ends_with(entry->d_name, ".db");
}

static int add_directory(struct journal_paths *paths, const char *directory, struct error **err)
{
    struct dirent **entries = NULL;
    int count = scandir(directory, &entries, is_journal_name, alphasort);
    if (count < 0)
        return error_set(err, ERROR_FAILED, "cannot list the directory %s: %s", directory, strerror(errno));
    int r = 0;
    if (count == 0)
        r = error_set(err, ERROR_FAILED,
                      "the directory %s has no *.db file: give a journal, or the directory that has one",
                      directory);
    for (int i = 0; i < count; i++) {
        CLEANUP_FREE char *path =
            xasprintf("%s%s%s", directory, str_ends_with(directory, "/") ? "" : "/", entries[i]->d_name);
        if (r == 0)
            r = add_file(paths, path, err);
        free(entries[i]);
    }
    free(entries);
    return r;
}

int journal_paths_read(const struct options *options, struct journal_paths *ret, struct error **err)
{
    *ret = (struct journal_paths){0};
    int r = 0;
    for (int i = 0; r == 0 && i < option_count(options, "journal"); i++) {
        const char *path = option_text_at(options, "journal", i);
        struct stat file;
        bool is_directory = stat(path, &file) == 0 && S_ISDIR(file.st_mode);
        r = is_directory ? add_directory(ret, path, err) : add_file(ret, path, err);
    }
    return r;
}

void journal_paths_done(struct journal_paths *paths)
{
    EACH (path, paths->items, paths->count)
        free(*path);
}
