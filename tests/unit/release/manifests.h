/* SPDX-License-Identifier: Apache-2.0
 *
 * Reads the manifests of deploy/. */
#pragma once

#include "release_scene.h"

static inline struct yaml_documents read_manifests(const char *path)
{
    CLEANUP_FREE char *text = whole_file(path, NULL);
    struct yaml_documents documents = {0};
    assert_int_equal(yaml_parse_last_wins(text, strlen(text), path, &documents, NULL), 0);
    return documents;
}

static inline const cJSON *find(const struct yaml_documents *documents, const char *kind, const char *name)
{
    for (size_t i = 0; i < documents->count; i++)
        if (str_equal(json_str(documents->items[i], "kind"), kind) &&
            str_equal(kube_object_name(documents->items[i]), name))
            return documents->items[i];
    fail_msg("there is no %s %s", kind, name);
    return NULL;
}
