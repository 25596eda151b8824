/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/rules/quota.h"

#include "kube/spec_lists.h"
#include "volume/quantity.h"

/* In nano-units, as in struct quantity. */
typedef unsigned __int128 amount;
enum { ONE_POD = 1000000000, RESOURCES_MAX = 64 };

static amount read_amount(const cJSON *node)
{
    struct quantity value = {0};
    return quantity_of(node, &value) ? value.nano : 0;
}

/* side is "requests" or "limits". Init containers run one at a time, beside the sidecars before them. */
static amount pod_amount(const cJSON *spec, const char *side, const char *resource)
{
    amount running = 0, peak = 0;
    JSON_EACH (container, json_get(spec, "initContainers")) {
        amount own = read_amount(json_get(container, "resources", side, resource));
        peak = MAX(peak, running + own);
        if (str_equal(json_str(container, "restartPolicy"), "Always"))
            running += own;
    }
    JSON_EACH (container, json_get(spec, "containers"))
        running += read_amount(json_get(container, "resources", side, resource));
    const cJSON *pod_level = json_get(spec, "resources", side, resource);
    return (pod_level ? read_amount(pod_level) : MAX(running, peak)) +
           read_amount(json_get(spec, "overhead", resource));
}

struct names {
    const char *items[RESOURCES_MAX];
    size_t count;
};

static void add_names(struct names *names, const cJSON *owner, const char *side)
{
    JSON_EACH (resource, json_get(owner, "resources", side)) {
        bool is_known = ANY(name, names->items, names->count, str_equal(*name, resource->string));
        if (resource->string && !is_known && names->count < RESOURCES_MAX)
            names->items[names->count++] = resource->string;
    }
}

static void add_usage(char **usage, const cJSON *spec, const char *side)
{
    struct names names = {0};
    add_names(&names, spec, side);
    EACH_CONTAINER (container, spec)
        add_names(&names, container, side);
    for (size_t i = 0; i < names.count; i++) {
        struct quantity total = {.nano = pod_amount(spec, side, names.items[i])};
        CLEANUP_FREE char *value = quantity_exact_text(&total);
        CLEANUP_FREE char *before = *usage;
        *usage = xasprintf("%s%s%s.%s=%s", before ?: "", before ? "," : "", side, names.items[i], value);
    }
}

char *quota_usage(const cJSON *pod_spec)
{
    char *usage = NULL;
    add_usage(&usage, pod_spec, "requests");
    add_usage(&usage, pod_spec, "limits");
    return usage;
}

/* A list is "a=1,b=2". It ends at a space or at the end of the text. */
static const char *next_entry(const char *entry)
{
    const char *end = entry + strcspn(entry, ", ");
    return end[0] == ',' && end[1] != ' ' ? end + 1 : NULL;
}

static amount listed_amount(const char *list, const char *name)
{
    for (const char *entry = list; entry; entry = next_entry(entry)) {
        if (!str_starts_with(entry, name) || entry[strlen(name)] != '=')
            continue;
        const char *text = entry + strlen(name) + 1;
        struct quantity value = {0};
        return quantity_parse(text, strcspn(text, ", "), &value, NULL) == 0 ? value.nano : 0;
    }
    return 0;
}

/* How much of one of a quota's resources the old pod's deletion frees. In a quota, "cpu" is short for
 * "requests.cpu". */
static amount freed_amount(const char *usage, const char *name)
{
    if (IS_ONE_OF(name, "pods", "count/pods"))
        return ONE_POD;
    bool has_side = str_starts_with(name, "requests.") || str_starts_with(name, "limits.");
    CLEANUP_FREE char *full_name = xasprintf("%s%s", has_side ? "" : "requests.", name);
    return listed_amount(usage, full_name);
}

static const char *after(const char *text, const char *marker)
{
    const char *at = text ? strstr(text, marker) : NULL;
    return at ? at + strlen(marker) : NULL;
}

/* A dry run is charged on top of the old pod, so it can exceed a quota that the real replacement fits. The
 * message has the numbers: "exceeded quota: q, requested: cpu=1, used: cpu=3, limited: cpu=3". */
bool quota_fits_after_delete(const char *message, const char *usage)
{
    const char *quota = after(message, QUOTA_EXCEEDED);
    const char *requested = after(quota, ", requested: ");
    const char *used = after(requested, ", used: ");
    const char *limited = after(used, ", limited: ");
    if (!limited)
        return !quota;
    for (const char *entry = requested; entry; entry = next_entry(entry)) {
        CLEANUP_FREE char *name = xstrndup(entry, strcspn(entry, "="));
        amount in_use = listed_amount(used, name), freed = freed_amount(usage, name);
        /* A quota that charges less than the old pod uses does not cover that pod. */
        amount others = freed <= in_use ? in_use - freed : in_use;
        if (others + listed_amount(requested, name) > listed_amount(limited, name))
            return false;
    }
    return true;
}
