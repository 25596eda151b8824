/* SPDX-License-Identifier: Apache-2.0 */
#include "ctl/apply/internal.h"
#include "ctl/shared/default_namespace.h"
#include "ctl/shared/errors.h"
#include "kube/discovery.h"
#include "kube/object.h"

/* --- API discovery -------------------------------------------------------------------------------------- */

void apply_forget_kinds(struct apply *apply)
{
    json_delete(apply->groups);
    apply->groups = json_new_object();
}

/* Sets *ret to the APIResourceList of this apiVersion, or to NULL if it is not served. */
static int find_group(struct apply *apply, const char *version, const cJSON **ret, struct error **err)
{
    const cJSON *known = json_get(apply->groups, version);
    if (!known) {
        cJSON *list = NULL;
        CLEANUP_ERROR struct error *own = NULL;
        CLEANUP_FREE char *path = kube_discovery_path(version);
        CLEANUP_FREE char *what = xasprintf("API discovery for %.200s", version);
        int r = ctl_get(apply->wanted->server, path, what, &list, &own);
        if (r < 0 && r != -ERROR_NOT_FOUND && r != -ERROR_UNSUPPORTED)
            return ctl_pass_error(r, &own, err);
        json_set_item(apply->groups, version, r == 0 ? list : cJSON_CreateNull());
        known = json_get(apply->groups, version);
    }
    *ret = cJSON_IsNull(known) ? NULL : known;
    return 0;
}

/* --- CRDs among the items ------------------------------------------------------------------------------- */

static bool defines(const cJSON *definition, const char *version, const char *kind)
{
    const cJSON *spec = json_get(definition, "spec");
    const char *group = json_str(spec, "group");
    size_t length = group ? strlen(group) : 0;
    if (!str_equal(json_str(definition, "kind"), "CustomResourceDefinition") || !group ||
        !str_equal(json_str(spec, "names", "kind"), kind) || strncmp(version, group, length) != 0 ||
        version[length] != '/')
        return false;
    return JSON_ANY(served, json_get(spec, "versions"),
                    str_equal(json_str(served, "name"), version + length + 1));
}

/* --- an item -------------------------------------------------------------------------------------------- */

/* Writes the namespace into the object, so that the request body agrees with its path. */
static int settle_namespace(const struct apply *apply, struct apply_item *item, struct error **err)
{
    const struct ctl_apply *wanted = apply->wanted;
    cJSON *metadata = json_get(item->manifest->object, "metadata");
    const char *own = kube_object_namespace(item->manifest->object);
    item->name = kube_object_name(item->manifest->object);
    if (!kube_resource_info(item->resource)->namespaced) {
        json_remove(metadata, "namespace"); /* as kubectl does for a cluster-scoped object */
        item->namespace = NULL;
        return 0;
    }
    if (own && option_is_given(wanted->options, "namespace") && !str_equal(own, wanted->server->namespace)) {
        CLEANUP_FREE char *text = manifest_text(item->manifest);
        return error_set(err, ERROR_INVALID, "%s is not in namespace %s: omit -n, or use -n %s", text,
                         wanted->server->namespace, own);
    }
    int r = ctl_default_namespace(wanted->server, item->resource, item->manifest->object, err);
    item->namespace = kube_object_namespace(item->manifest->object);
    return r;
}

static int find_kind(struct apply *apply, struct apply_item *item, struct error **err)
{
    const char *version = json_str(item->manifest->object, "apiVersion");
    const char *kind = json_str(item->manifest->object, "kind");
    const cJSON *group = NULL;
    int r = find_group(apply, version, &group, err);
    if (r < 0)
        return r;
    r = kube_discovery_find(group, version, kind, &item->resource);
    if (r == -ERROR_TOO_LARGE)
        return error_set(err, ERROR_INVALID, "more than %d kinds: apply them in several runs",
                         KUBE_OTHERS_MAX);
    bool is_defined_here =
        r < 0 && ANY(other, apply->items, apply->count,
                     !other->is_written && defines(other->manifest->object, version, kind));
    if (is_defined_here) {
        item->is_untried = true;
        return 0;
    }
    if (r < 0) {
        CLEANUP_FREE char *text = manifest_text(item->manifest);
        return error_set(err, ERROR_INVALID,
                         "%s: the API server does not serve %s in %s%s: install its CRD or correct the "
                         "apiVersion (see `kubectl api-resources`)",
                         text, kind, version, group ? "" : ", or any other kind of that version");
    }
    item->is_known = true;
    item->comes_first =
        item->resource == KUBE_DEFINITION || str_equal(kube_resource_id(item->resource), "Namespace");
    return settle_namespace(apply, item, err);
}

int apply_find_kinds(struct apply *apply, struct error **err)
{
    EACH_MUTABLE (item, apply->items, apply->count) {
        int r = item->is_known ? 0 : find_kind(apply, item, err);
        if (r < 0)
            return r;
    }
    return 0;
}
