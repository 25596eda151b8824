/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/bodies/revision.h"

#include "base/json_make.h"
#include "base/sha256.h"
#include "kube/manifest.h"
#include "kube/object.h"
#include "neoset/model/bodies/body.h"
#include "neoset/model/rules/defaults.h"

char *revision_name(const char *set_name, const char *template_digest, int collision_count)
{
    /* No vowels, so that a hash spells no word, and no digit that looks like a letter. */
    static const char letters[] = "bcdfghjklmnpqrstvwxz2456789";
    CLEANUP_FREE char *text = xasprintf("%s/%d", template_digest, collision_count);
    uint8_t digest[SHA256_SIZE];
    sha256_once(text, strlen(text), digest);
    char hash[REVISION_HASH_LENGTH + 1] = {0};
    for (size_t i = 0; i < REVISION_HASH_LENGTH; i++)
        hash[i] = letters[digest[i] % (sizeof(letters) - 1)];
    return xasprintf("%.*s-%s", REVISION_NAME_MAX - REVISION_HASH_LENGTH - 1, set_name, hash);
}

cJSON *revision_object(const struct cached_set *set, const char *name, int64_t number)
{
    PRE(set->template_text);
    cJSON *object = revision_object_of(set, set->template_text, name, number);
    json_add_str(json_ensure_object(json_get(object, "metadata"), "annotations"),
                 NEOSET_COMPARISON_ANNOTATION, "2");
    return object;
}

void revision_name_release(cJSON *object, const struct cached_set *set,
                           const struct cached_revision *const *revisions, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (str_equal(revisions[i]->release, set->release))
            return;
    if (set->group && set->release)
        json_set_str(json_get(object, "metadata", "annotations"), NEOSET_RELEASE_ANNOTATION, set->release);
}

cJSON *revision_object_of(const struct cached_set *set, const char *template_text, const char *name,
                          int64_t number)
{
    cJSON *object = kube_manifest(KUBE_REVISION, set->namespace, name);
    cJSON *metadata = json_get(object, "metadata");
    CLEANUP_JSON cJSON *template = NULL;
    ENSURE(json_parse(template_text, strlen(template_text), &template, NULL) == 0);
    const cJSON *labels = json_get(template, "metadata", "labels");
    json_add_item(metadata, "labels", cJSON_IsObject(labels) ? json_copy(labels) : json_new_object());
    json_append_item(json_add_array(metadata, "ownerReferences"), body_owner_set(set, true));
    /* The data has the form of a StatefulSet's revision: a patch that replaces the whole pod template. */
    json_set_str(template, "$patch", "replace");
    CLEANUP_JSON cJSON *data = json_make("{spec: {template: %p}}", STEAL(template));
    json_add_item(object, "data", kube_object_raw(data));
    json_add_int64(object, "revision", number);
    return object;
}

const struct cached_revision *revision_find(const struct cached_revision *const *revisions, size_t count,
                                            const char *name)
{
    for (size_t i = 0; name && i < count; i++)
        if (str_equal(revisions[i]->name, name))
            return revisions[i];
    return NULL;
}

bool revision_matches(const struct cached_revision *revision, const struct cached_set *set)
{
    if (!revision || revision->deleting || !revision->template_text)
        return false;
    if (str_equal(revision->template_digest, set->template_digest))
        return true;
    if (!revision->is_v1)
        return false;
    CLEANUP_JSON cJSON *stored = body_parse(revision->template_text);
    CLEANUP_JSON cJSON *wanted = body_parse(set->template_text);
    char stored_digest[65], wanted_digest[65];
    defaults_digest_template_v1(stored, stored_digest);
    defaults_digest_template_v1(wanted, wanted_digest);
    return str_equal(stored_digest, wanted_digest);
}

const struct cached_revision *revision_find_equal(const struct cached_revision *const *revisions,
                                                  size_t count, const char *template_digest)
{
    const struct cached_revision *found = NULL;
    for (size_t i = 0; i < count; i++) {
        const struct cached_revision *revision = revisions[i];
        if (!revision->template_text || revision->deleting ||
            !str_equal(revision->template_digest, template_digest))
            continue;
        if (!found || revision->number > found->number)
            found = revision;
    }
    return found;
}

int64_t revision_highest(const struct cached_revision *const *revisions, size_t count)
{
    int64_t highest = 0;
    for (size_t i = 0; i < count; i++)
        highest = MAX(highest, revisions[i]->number);
    return highest;
}

static bool is_older(const struct cached_revision *a, const struct cached_revision *b)
{
    return a->number != b->number ? a->number < b->number : strcmp(a->name, b->name) < 0;
}

const struct cached_revision *revision_to_cut(const struct cached_revision *const *revisions, size_t count,
                                              int limit, bool (*is_used)(void *context, const char *name),
                                              void *context)
{
    const struct cached_revision *oldest = NULL;
    size_t unused = 0;
    for (size_t i = 0; i < count; i++) {
        const struct cached_revision *revision = revisions[i];
        if (revision->deleting || is_used(context, revision->name))
            continue;
        unused++;
        if (!oldest || is_older(revision, oldest))
            oldest = revision;
    }
    return unused > (size_t)limit ? oldest : NULL;
}
