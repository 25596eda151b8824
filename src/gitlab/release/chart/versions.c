/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/chart/versions.h"

/* GitLab releases twelve minors a major: X.0 to X.11. */
enum { LAST_MINOR = 11 };

void chart_versions_add(struct chart_versions *versions, const struct semver *version)
{
    size_t at = versions->count;
    while (at > 0 && semver_compare(&versions->items[at - 1], version) < 0)
        at--;
    if (at > 0 && semver_compare(&versions->items[at - 1], version) == 0)
        return;
    versions->items = xreallocarray(versions->items, versions->count + 1, sizeof(*version));
    memmove(&versions->items[at + 1], &versions->items[at], (versions->count - at) * sizeof(*version));
    versions->items[at] = *version;
    versions->count++;
}

bool chart_versions_has(const struct chart_versions *versions, const struct semver *version)
{
    return ANY(listed, versions->items, versions->count, semver_compare(listed, version) == 0);
}

void chart_versions_add_json(struct chart_versions *versions, const cJSON *array)
{
    JSON_EACH (item, array) {
        struct semver version;
        if (cJSON_IsString(item) && semver_parse(item->valuestring, &version))
            chart_versions_add(versions, &version);
    }
}

void chart_versions_done(struct chart_versions *versions)
{
    free(versions->items);
    *versions = (struct chart_versions){0};
}

static int compare_minors(const struct semver *a, const struct semver *b)
{
    return a->major != b->major ? a->major - b->major : a->minor - b->minor;
}

/* Walks the newest patches of the minors, newest first. after: NULL to begin. */
static const struct semver *older_minor(const struct chart_versions *versions, const struct semver *after)
{
    for (size_t i = after ? (size_t)(after - versions->items) : 0; i < versions->count; i++) {
        const struct semver *version = &versions->items[i];
        if (!version->prerelease && (!after || compare_minors(version, after) != 0))
            return version;
    }
    return NULL;
}

static const struct semver *newest_patch(const struct chart_versions *versions, const struct semver *minor)
{
    const struct semver *version = older_minor(versions, NULL);
    while (version && compare_minors(version, minor) != 0)
        version = older_minor(versions, version);
    return version;
}

/* The first version of a minor such as "9.9". minor may be NULL. */
static bool parse_minor(const char *minor, struct semver *ret)
{
    CLEANUP_FREE char *text = xasprintf("%s.0", minor ?: "");
    return semver_parse(text, ret) && !strpbrk(text, "-+");
}

static int select_patch(const struct chart_versions *versions, const char *minor, struct semver *ret,
                        struct error **err)
{
    struct semver first;
    if (!parse_minor(minor, &first))
        return error_set(err, ERROR_INVALID, "spec.version.minor must be a chart minor such as \"9.9\"");
    const struct semver *version = newest_patch(versions, &first);
    if (!version)
        return error_set(err, ERROR_NOT_FOUND,
                         "no chart version %d.%d.x is available; check spec.version.minor", first.major,
                         first.minor);
    *ret = *version;
    return 0;
}

/* Counts back from the newest minor of all majors. A count that ends above major selects its last minor. */
static int select_in_major(const struct chart_versions *versions, int64_t major, size_t minors_back,
                           struct semver *ret, struct error **err)
{
    if (major < 0)
        return error_set(err, ERROR_INVALID, "spec.version.major must be a chart major such as 9");
    const struct semver *version = older_minor(versions, NULL);
    for (size_t i = 0; version && (i < minors_back || version->major > major); i++)
        version = older_minor(versions, version);
    if (!version || version->major != major)
        return error_set(err, ERROR_NOT_FOUND,
                         "no available chart version of major %lld fits spec.version.type; change the type "
                         "or spec.version.major",
                         (long long)major);
    *ret = *version;
    return 0;
}

int chart_versions_select(const struct chart_versions *versions, const cJSON *spec_version,
                          struct semver *ret, struct error **err)
{
    static const char *const by_minors_back[] = {"Latest", "Previous", "OldestSupported"};
    const char *type = json_str(spec_version, "type");
    if (str_equal(type, "Patch"))
        return select_patch(versions, json_str(spec_version, "minor"), ret, err);
    for (size_t i = 0; i < ARRAY_SIZE(by_minors_back); i++)
        if (str_equal(type, by_minors_back[i]))
            return select_in_major(versions, json_int64_or(spec_version, "major", -1), i, ret, err);
    return error_set(err, ERROR_INVALID,
                     "spec.version.type must be Static, Patch, Latest, Previous or OldestSupported");
}

bool chart_versions_spec_is_below(const cJSON *spec_version, const struct semver *version)
{
    struct semver first;
    if (str_equal(json_str(spec_version, "type"), "Patch"))
        return parse_minor(json_str(spec_version, "minor"), &first) && compare_minors(&first, version) < 0;
    return json_int64_or(spec_version, "major", version->major) < version->major;
}

cJSON *chart_versions_upgrades(const struct chart_versions *versions, const struct semver *running)
{
    cJSON *upgrades = json_new_array();
    for (const struct semver *version = older_minor(versions, NULL);
         version && semver_compare(version, running) > 0; version = older_minor(versions, version))
        json_append_str(upgrades, version->text);
    return upgrades;
}

/* The minor that an upgrade passes next. After X.11 that is the next major, unless a later minor of X exists,
 * as chart 4.12 does. */
static struct semver next_minor(const struct chart_versions *versions, const struct semver *from,
                                const struct semver *target)
{
    struct semver next = {.major = from->major, .minor = from->minor + 1};
    if (from->major < target->major && from->minor >= LAST_MINOR && !newest_patch(versions, &next))
        return (struct semver){.major = from->major + 1};
    return next;
}

int chart_versions_next_hop(const struct chart_versions *versions, const struct semver *running,
                            const struct semver *target, struct semver *ret, struct error **err)
{
    if (semver_compare(target, running) < 0)
        return error_set(err, ERROR_REFUSED,
                         "chart version %s is below the running %s, and a downgrade is not supported; set "
                         "spec.version to %s or later",
                         target->text, running->text, running->text);
    const struct semver *first = NULL;
    for (struct semver minor = next_minor(versions, running, target); compare_minors(&minor, target) < 0;
         minor = next_minor(versions, &minor, target)) {
        const struct semver *hop = newest_patch(versions, &minor);
        if (!hop)
            return error_set(err, ERROR_NOT_FOUND,
                             "the upgrade from %s to %s needs a chart of minor %d.%d, and none is available; "
                             "add one to HELM_CHARTS or to the chart repository",
                             running->text, target->text, minor.major, minor.minor);
        if (!first)
            first = hop;
    }
    *ret = first ? *first : *target;
    return 0;
}
