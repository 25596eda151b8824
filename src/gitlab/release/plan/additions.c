/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/plan/additions.h"

#include "base/json_make.h"
#include "control/apply_step.h"
#include "gitlab/release/names.h"
#include "gitlab/release/plan/fields.h"
#include "gitlab/release/plan/policy.h"
#include "gitlab/release/plan/stage.h"
#include "gitlab/release/plan/workload.h"
#include "kube/fields.h"

enum { NAMED_MAX = 3 };

/* The same place in the manifest and in two field sets. Each may be NULL. */
struct place {
    const char *path;
    const cJSON *desired;
    const cJSON *ours;
    const cJSON *removable; /* the fields of all managers whose additions go */
};

void additions_done(struct additions *additions)
{
    json_delete(additions->entries);
    free(additions->removed);
    free(additions->kept);
}

bool additions_stay(enum kube_resource resource)
{
    return resource == KUBE_JOB || policy_keeps(resource, NULL);
}

static bool always_stays(const char *path)
{
    static const char *const paths[] = {
        "status",
        "metadata.finalizers",
        "metadata.ownerReferences",
        "metadata.annotations.helm.sh/resource-policy",
        "metadata.annotations.deployment.kubernetes.io/revision",
        "metadata.annotations.operator.gitlab.com/ready-units", /* the record of a GitLabSecrets */
        "spec.replicas", /* an autoscaler may not have claimed it yet */
        "spec.template.metadata.annotations.kubectl.kubernetes.io/restartedAt",
        NULL,
    };
    return str_is_listed(path, paths);
}

/* "spec.ports" and k:{"port":22,"protocol":"TCP"} give "spec.ports[22]". */
static char *extend_path(const char *path, const char *element)
{
    if (str_starts_with(element, "f:"))
        return xasprintf("%s%s%s", path, *path ? "." : "", element + 2);
    CLEANUP_JSON cJSON *key = fields_parse_key(element);
    if (!json_first(key))
        return xasprintf("%s[]", path);
    CLEANUP_FREE char *value =
        cJSON_IsString(key->child) ? xstrdup(key->child->valuestring) : json_print(key->child);
    return xasprintf("%s[%s]", path, value);
}

static struct place enter(const struct place *place, const char *element, const char *path)
{
    return (struct place){path, fields_follow(place->desired, element), json_get(place->ours, element),
                          json_get(place->removable, element)};
}

/* The part of theirs that is not rendered, or NULL. Appends its outermost paths to `paths`, if given. */
static cJSON *find_added(const cJSON *theirs, const struct place *place, cJSON *paths)
{
    CLEANUP_JSON cJSON *added = json_new_object();
    JSON_EACH (field, theirs) {
        if (!field->string || str_equal(field->string, "."))
            continue;
        CLEANUP_FREE char *path = extend_path(place->path, field->string);
        const struct place inner = enter(place, field->string, path);
        bool is_item = str_starts_with(field->string, "k:");
        /* Removing one field of a controller's list item could make the item invalid. */
        bool is_foreign_item = is_item && field->child && !inner.ours && !json_get(inner.removable, ".");
        if (always_stays(path) || (inner.desired ? !field->child : is_foreign_item))
            continue;
        bool is_named = !inner.desired && (is_item || !field->child);
        cJSON *part = field->child ? find_added(field, &inner, is_named ? NULL : paths) : json_new_object();
        if (!part)
            continue;
        if (!inner.desired && json_get(field, "."))
            json_add_object(part, ".");
        if (is_named && paths)
            json_append_str(paths, path);
        json_add_item(added, field->string, part);
    }
    return added->child ? STEAL(added) : NULL;
}

static void describe(cJSON *sentences, const char *author, const cJSON *paths)
{
    CLEANUP_FREE char *fields = strings_join(paths, ", ", NAMED_MAX);
    strings_add_once(sentences, "%s added %s", author, fields);
}

static char *join(const cJSON *sentences)
{
    return sentences->child ? strings_join(sentences, "; ", NAMED_MAX) : NULL;
}

/* Moves fields of one of live's entries to a manager. *entries starts as NULL and becomes the managedFields.
 */
static void move(cJSON **entries, const cJSON *live, const cJSON *from, const cJSON *set, const char *manager)
{
    if (!*entries)
        *entries = json_copy(fields_entries(live));
    cJSON *copy = (*entries)->child;
    for (const cJSON *entry = fields_entries(live)->child; entry != from; entry = entry->next)
        copy = copy->next;
    kube_fields_remove(json_get(copy, "fieldsV1"), set);
    fields_give(*entries, manager, set, from);
}

static struct additions conclude(cJSON *entries, const cJSON *removed)
{
    if (entries)
        fields_drop_empty(entries);
    return (struct additions){.entries = entries, .removed = join(removed)};
}

/* --- manual additions --- */

/* The start of the manager's name under which additions are kept. It has the chart version and the values'
 * digest from the status. Those change just before new values or a hop are applied, so the name then stops
 * matching, and that apply removes the additions. */
static char *kept_prefix(const cJSON *core)
{
    const cJSON *status = json_get(core, "status");
    const char *version = json_str(status, "upgrade", "version") ?: json_str(status, "version");
    return xasprintf(RELEASE_KEPT_MANAGER "%s/%.8s:", version ?: "", json_str(status, "valuesDigest") ?: "");
}

/* During a hop, Sidekiq and webservice get neither the new chart nor the new values before their stage. Until
 * then their additions stay, whichever version they were kept for. */
static char *still_kept_prefix(const cJSON *core, enum object_role role)
{
    return stage_holds_back(core, role) ? xstrdup(RELEASE_KEPT_MANAGER) : kept_prefix(core);
}

static cJSON *manual_fields(const cJSON *live)
{
    cJSON *set = json_new_object();
    JSON_EACH (entry, fields_entries(live))
        if (fields_are_manual(entry))
            kube_fields_add(set, json_get(entry, "fieldsV1"));
    return set;
}

struct additions additions_find_manual(const cJSON *core, enum object_role role, const cJSON *desired,
                                       const cJSON *live)
{
    CLEANUP_FREE char *prefix = still_kept_prefix(core, role);
    CLEANUP_JSON cJSON *manual = manual_fields(live);
    CLEANUP_JSON cJSON *removed = json_new_array();
    CLEANUP_JSON cJSON *kept = json_new_array();
    const struct place top = {"", desired, fields_ours(live), manual};
    cJSON *entries = NULL;
    JSON_EACH (entry, fields_entries(live)) {
        if (!fields_are_manual(entry))
            continue;
        CLEANUP_JSON cJSON *paths = json_new_array();
        CLEANUP_JSON cJSON *added = find_added(json_get(entry, "fieldsV1"), &top, paths);
        if (!added)
            continue;
        bool is_kept = str_starts_with(json_str(entry, "manager"), prefix);
        describe(is_kept ? kept : removed, fields_author(entry), paths);
        if (!is_kept)
            move(&entries, live, entry, added, RELEASE_FIELD_MANAGER);
    }
    struct additions additions = conclude(entries, removed);
    additions.kept = join(kept);
    return additions;
}

static bool keeps_replicas(const cJSON *live, const char *prefix)
{
    return JSON_ANY(entry, fields_entries(live),
                    fields_own_replicas(entry) && str_starts_with(json_str(entry, "manager"), prefix));
}

bool additions_keep_replicas(const cJSON *core, enum object_role role, const cJSON *live)
{
    CLEANUP_FREE char *prefix = still_kept_prefix(core, role);
    return keeps_replicas(live, prefix);
}

/* What an older controller left in a workload, and managedFields does not show as an addition. */
static cJSON *find_unrecorded(const cJSON *live, bool needs_replicas)
{
    CLEANUP_JSON cJSON *set = json_new_object();
    cJSON *spec = json_add_object(set, "f:spec");
    if (needs_replicas && workload_is_scaled_to_zero(live) && !keeps_replicas(live, RELEASE_KEPT_MANAGER))
        json_add_object(spec, "f:replicas");
    if (fields_ours(live) && fields_have_unowned_service_account(live))
        json_add_item(spec, "f:template", json_make("{'f:spec': {'f:serviceAccountName': {}}}"));
    return spec->child ? STEAL(set) : NULL;
}

cJSON *additions_keep(const cJSON *core, const struct release_object *object, const cJSON *live)
{
    CLEANUP_FREE char *prefix = kept_prefix(core);
    CLEANUP_JSON cJSON *manual = manual_fields(live);
    const struct place top = {"", NULL, fields_ours(live), manual};
    cJSON *entries = NULL;
    JSON_EACH (entry, fields_entries(live)) {
        if (!fields_are_manual(entry) || str_starts_with(json_str(entry, "manager"), RELEASE_KEPT_MANAGER))
            continue;
        CLEANUP_JSON cJSON *added = find_added(json_get(entry, "fieldsV1"), &top, NULL);
        CLEANUP_FREE char *manager = xasprintf("%s%.32s", prefix, fields_author(entry));
        if (added)
            move(&entries, live, entry, added, manager);
    }
    CLEANUP_JSON cJSON *unrecorded = object ? find_unrecorded(live, object->min_replicas > 0) : NULL;
    const cJSON *like = json_first(fields_entries(live));
    CLEANUP_FREE char *unknown = xasprintf("%s" RELEASE_UNKNOWN_AUTHOR, prefix);
    if (unrecorded && like)
        move(&entries, live, like, unrecorded, unknown);
    if (entries)
        fields_drop_empty(entries);
    return entries;
}

/* --- additions by other tools --- */

char *additions_describe_foreign(const cJSON *desired, const cJSON *live)
{
    CLEANUP_JSON cJSON *sentences = json_new_array();
    JSON_EACH (entry, fields_entries(live)) {
        if (!fields_are_foreign(entry))
            continue;
        const cJSON *theirs = json_get(entry, "fieldsV1");
        const struct place top = {"", desired, fields_ours(live), theirs};
        CLEANUP_JSON cJSON *paths = json_new_array();
        json_delete(find_added(theirs, &top, paths));
        if (paths->child)
            describe(sentences, fields_author(entry), paths);
    }
    return join(sentences);
}

/* --- additions that make the merged object invalid --- */

/* The map or list whose members conflict: "spec.ports" for spec.ports[1].name. NULL: it is so wide that it
 * holds unrelated additions. */
static char *scope_of(const char *field)
{
    const char *dot = strrchr(field, '.');
    size_t length = dot ? (size_t)(dot - field) : 0;
    if (str_ends_with(field, "]"))
        length = strlen(field);
    CLEANUP_FREE char *scope = xstrndup(field, length);
    if (str_ends_with(scope, "]") && strchr(scope, '['))
        *strrchr(scope, '[') = '\0';
    bool is_wide = !str_starts_with(scope, "spec.") || str_ends_with(scope, ".spec") ||
                   str_ends_with(scope, "ontainers");
    return is_wide ? NULL : STEAL(scope);
}

/* find_added() below the rest of a scope. An index counts in the merged list, so it matches any rendered
 * item. */
static cJSON *find_added_below(const cJSON *theirs, const struct place *place, const char *rest, cJSON *paths)
{
    if (!*rest)
        return find_added(theirs, place, paths);
    bool is_index = *rest == '[';
    size_t length = 1 + strcspn(rest + 1, ".[");
    CLEANUP_FREE char *wanted = xasprintf("f:%.*s", (int)length, rest);
    CLEANUP_JSON cJSON *added = json_new_object();
    JSON_EACH (field, theirs) {
        if (!field->string ||
            (is_index ? !str_starts_with(field->string, "k:") : !str_equal(field->string, wanted)))
            continue;
        CLEANUP_FREE char *path = extend_path(place->path, field->string);
        const struct place inner = enter(place, field->string, path);
        cJSON *part = inner.desired
                          ? find_added_below(field, &inner, rest + length + (rest[length] == '.'), paths)
                          : NULL;
        if (part)
            json_add_item(added, field->string, part);
    }
    return added->child ? STEAL(added) : NULL;
}

/* The set that holds only this field, if the manifest has its parent but not the field, and we do not own it.
 */
static cJSON *find_default(const char *field, const cJSON *desired, const cJSON *ours)
{
    CLEANUP_FREE char *copy = xstrdup(field);
    CLEANUP_JSON cJSON *set = json_new_object();
    cJSON *last = set;
    for (char *rest = copy; rest;) {
        if (!desired)
            return NULL;
        CLEANUP_FREE char *element = xasprintf("f:%s", strsep(&rest, "."));
        desired = fields_follow(desired, element);
        ours = json_get(ours, element);
        last = json_add_object(last, element);
    }
    return desired || ours || strchr(field, '[') ? NULL : STEAL(set);
}

static void take_refused(cJSON **entries, cJSON *removed, const cJSON *desired, const cJSON *live,
                         const cJSON *cause)
{
    const char *field = json_str(cause, "field");
    CLEANUP_FREE char *scope = scope_of(field);
    if (!scope)
        return;
    const cJSON *ours = apply_step_entry(live, RELEASE_FIELD_MANAGER);
    JSON_EACH (entry, fields_entries(live)) {
        if (entry == ours || json_str(entry, "subresource"))
            continue;
        const cJSON *theirs = json_get(entry, "fieldsV1");
        const struct place top = {"", desired, fields_ours(live), theirs};
        CLEANUP_JSON cJSON *paths = json_new_array();
        CLEANUP_JSON cJSON *added = find_added_below(theirs, &top, scope, paths);
        if (added) {
            describe(removed, fields_author(entry), paths);
            move(entries, live, entry, added, RELEASE_FIELD_MANAGER);
        }
    }
    /* The conflict may be with a default that no manager owns. Example: the API server has set rollingUpdate,
     * and the chart now renders the strategy Recreate. That field is taken over too, so that the apply
     * removes it. */
    CLEANUP_JSON cJSON *defaulted = find_default(field, desired, fields_ours(live));
    const cJSON *like = ours ?: json_first(fields_entries(live));
    if (defaulted && like && !*entries && !str_equal(json_str(cause, "reason"), "FieldValueRequired")) {
        strings_add(removed, "the API server defaulted %s", field);
        move(entries, live, like, defaulted, RELEASE_FIELD_MANAGER);
    }
}

struct additions additions_find_refused(const cJSON *desired, const cJSON *live, const cJSON *causes)
{
    CLEANUP_JSON cJSON *removed = json_new_array();
    cJSON *entries = NULL;
    JSON_EACH (cause, causes)
        take_refused(&entries, removed, desired, live, cause);
    return conclude(entries, removed);
}
