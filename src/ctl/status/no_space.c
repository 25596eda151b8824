/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/status/no_space.h"

#include "neoset/model/cache/object_read.h"

#include <ctype.h>

/* What programs put around a path in a message. */
#define AROUND_A_PATH " \t\"'`\\()[]{}<>=,;"

/* --- the container's mounts --- */

static const cJSON *mounts_of(const cJSON *pod, const char *container)
{
    const cJSON *spec = json_get(pod, "spec");
    const cJSON *found = object_find_item(json_get(spec, "containers"), "name", container)
                             ?: object_find_item(json_get(spec, "initContainers"), "name", container);
    return json_get(found, "volumeMounts");
}

/* Adds the PVC behind the mount, unless the mount is NULL, read-only or of another kind of volume. */
static void add_claim_of(const cJSON *pod, const cJSON *mount, cJSON *claims)
{
    if (!mount || cJSON_IsTrue(json_get(mount, "readOnly")))
        return;
    const cJSON *volume = object_find_item(json_get(pod, "spec", "volumes"), "name", json_str(mount, "name"));
    const char *name = json_str(volume, "persistentVolumeClaim", "claimName");
    if (name && !json_has_str(claims, name))
        json_append_str(claims, name);
}

static void add_writable_claims(const cJSON *pod, const cJSON *mounts, cJSON *claims)
{
    JSON_EACH (mount, mounts)
        add_claim_of(pod, mount, claims);
}

cJSON *no_space_writable_claims(const cJSON *pod, const char *container)
{
    cJSON *claims = json_new_array();
    add_writable_claims(pod, mounts_of(pod, container), claims);
    return claims;
}

/* The mount that has the file, or NULL. One volume may be mounted inside another, so the longest path wins.
 */
static const cJSON *mount_with(const cJSON *mounts, const char *path)
{
    const cJSON *found = NULL;
    size_t found_length = 0;
    JSON_EACH (mount, mounts) {
        const char *folder = json_str(mount, "mountPath") ?: "";
        size_t length = strlen(folder) - (str_ends_with(folder, "/") ? 1 : 0);
        bool has_file = strncmp(path, folder, length) == 0 && (path[length] == '/' || path[length] == '\0');
        if (has_file && length > found_length) {
            found = mount;
            found_length = length;
        }
    }
    return found;
}

/* --- the paths in a line --- */

/* A line may also have the path of the code that printed it: a place such as "/src/wal.go:120", or at its
 * start the program, as in "/usr/sbin/mysqld: Disk is full". `rest` is what follows the path. */
static bool is_path_of_code(bool starts_line, const char *rest)
{
    if (rest[0] != ':')
        return false;
    if (isdigit((unsigned char)rest[1]))
        return true;
    return starts_line && strncasecmp(rest, ": " NO_SPACE, strlen(": " NO_SPACE)) != 0;
}

/* The absolute paths of the files that the line names. The caller frees the array. */
static cJSON *files_in(const char *line)
{
    cJSON *files = json_new_array();
    for (const char *word = line; *word; word += strspn(word, AROUND_A_PATH)) {
        size_t length = strcspn(word, AROUND_A_PATH ":");
        if (word[0] == '/' && length > 1 && !is_path_of_code(word == line, word + length)) {
            CLEANUP_FREE char *path = xstrndup(word, length);
            json_append_str(files, path);
        }
        word += strcspn(word, AROUND_A_PATH);
    }
    return files;
}

void no_space_add_claims(const cJSON *pod, const char *container, const char *line, cJSON *claims)
{
    /* Go programs print the error in lower case. */
    if (!strcasestr(line, NO_SPACE))
        return;
    const cJSON *mounts = mounts_of(pod, container);
    CLEANUP_JSON cJSON *files = files_in(line);
    if (!files->child)
        add_writable_claims(pod, mounts, claims);
    JSON_EACH (file, files)
        add_claim_of(pod, mount_with(mounts, file->valuestring), claims);
}
