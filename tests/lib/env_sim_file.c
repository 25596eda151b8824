/* SPDX-License-Identifier: Apache-2.0
 *
 * The simulated disk: a flat list of paths. Writing a file creates the directories above it. */
#include "env_sim_private.h"

#include <errno.h>

struct sim_file {
    char *path;
    bool exists; /* an entry outlives its file, so that a listing may remove files */
    char *bytes; /* NULL: a directory, or removed */
    struct file_status status;
    int errno_value;
    struct sim_file *next;
};

static struct sim_file *find_file(struct env *env, const char *path)
{
    struct sim_file *file = sim_of(env)->world->files;
    while (file && !str_equal(file->path, path))
        file = file->next;
    return file;
}

static struct sim_file *ensure_file(struct env *env, const char *path)
{
    struct sim_file *file = find_file(env, path);
    if (!file) {
        file = xcalloc(1, sizeof(*file));
        file->path = xstrdup(path);
        LL_PREPEND(sim_of(env)->world->files, file);
    }
    return file;
}

/* The rest of path below directory, or NULL. */
static const char *below(const char *path, const char *directory)
{
    size_t length = strlen(directory);
    return str_starts_with(path, directory) && path[length] == '/' ? path + length + 1 : NULL;
}

static void put_one(struct env *env, const char *path, const void *bytes, size_t length)
{
    struct sim_file *file = ensure_file(env, path);
    char *copy = bytes ? xmemdup0(bytes, length) : NULL;
    free(file->bytes);
    file->bytes = copy;
    file->exists = true;
    file->status = (struct file_status){.is_directory = !bytes,
                                        .size = length,
                                        .modified_us = env_wall_us(env),
                                        .stamp = ++sim_of(env)->world->file_writes};
}

static void put(struct env *env, const char *path, const void *bytes, size_t length)
{
    for (const char *slash = strchr(path, '/'); slash; slash = strchr(slash + 1, '/')) {
        CLEANUP_FREE char *parent = xstrndup(path, (size_t)(slash - path));
        if (!ensure_file(env, parent)->exists)
            put_one(env, parent, NULL, 0);
    }
    put_one(env, path, bytes, length);
}

static int check_writable(struct env *env, const char *path, struct error **err)
{
    for (const struct sim_file *file = sim_of(env)->world->files; file; file = file->next)
        if (file->errno_value && (str_equal(file->path, path) || below(path, file->path)))
            return error_set_errno(err, file->errno_value, "cannot write %s", path);
    return 0;
}

void env_sim_file_put(struct env *env, const char *path, const char *text)
{
    if (text)
        put(env, path, text, strlen(text));
    else
        ENSURE(sim_remove_file(env, path, NULL) == 0);
}

const char *env_sim_file_get(struct env *env, const char *path)
{
    const struct sim_file *file = find_file(env, path);
    return file ? file->bytes : NULL;
}

void env_sim_file_fail(struct env *env, const char *path, int errno_value)
{
    ensure_file(env, path)->errno_value = errno_value;
}

int sim_read_file(struct env *env, const char *path, struct buf *ret, struct error **err)
{
    const struct sim_file *file = find_file(env, path);
    if (!file || !file->bytes)
        return error_set_errno(err, ENOENT, "cannot open %s", path);
    if (buf_add(ret, file->bytes, file->status.size) < 0)
        return error_set(err, ERROR_TOO_LARGE, "%s is larger than %zu bytes", path, ret->max);
    return 0;
}

int sim_write_file(struct env *env, const char *path, unsigned mode, const void *bytes, size_t length,
                   struct error **err)
{
    (void)mode;
    int result = check_writable(env, path, err);
    if (result == 0)
        put(env, path, length ? bytes : "", length);
    return result;
}

int sim_stat_file(struct env *env, const char *path, struct file_status *ret, struct error **err)
{
    const struct sim_file *file = find_file(env, path);
    if (!file || !file->exists)
        return error_set_errno(err, ENOENT, "cannot read %s", path);
    *ret = file->status;
    return 0;
}

int sim_remove_file(struct env *env, const char *path, struct error **err)
{
    for (const struct sim_file *other = sim_of(env)->world->files; other; other = other->next)
        if (other->exists && below(other->path, path))
            return error_set_errno(err, ENOTEMPTY, "cannot remove %s", path);
    struct sim_file *file = ensure_file(env, path);
    file->exists = false;
    free(STEAL(file->bytes));
    return 0;
}

int sim_make_directory(struct env *env, const char *path, char **ret_absolute, struct error **err)
{
    if (!ensure_file(env, path)->exists) {
        int result = check_writable(env, path, err);
        if (result < 0)
            return result;
        put(env, path, NULL, 0);
    }
    if (ret_absolute)
        *ret_absolute = xstrdup(path);
    return 0;
}

int sim_list_directory(struct env *env, const char *path, env_directory_entry *each, void *context,
                       struct error **err)
{
    if (!ensure_file(env, path)->exists)
        return error_set_errno(err, ENOENT, "cannot list %s", path);
    for (const struct sim_file *file = sim_of(env)->world->files; file; file = file->next) {
        const char *name = below(file->path, path);
        if (file->exists && name && !strchr(name, '/'))
            each(context, name);
    }
    return 0;
}

void sim_files_free(struct sim_world *world)
{
    while (world->files) {
        struct sim_file *file = world->files;
        world->files = file->next;
        free(file->path);
        free(file->bytes);
        free(file);
    }
}
