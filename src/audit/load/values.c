/* SPDX-License-Identifier: Apache-2.0
 *
 * Words for single values, which every stage may use.
 *
 * Examples: "at least 1m30s" for a duration with its bound, "2 pods" for a count, and "spec.replicas: 2 →
 * 3" for a changed field. */
#include "audit/load/values.h"

#include "journal/history.h"

#include <inttypes.h>
#include <stdio.h>

const char *text_for(const char *const (*pairs)[2], size_t count, const char *key)
{
    for (size_t i = 0; i < count; i++)
        if (str_equal(pairs[i][0], key))
            return pairs[i][1];
    return NULL;
}

const char *bound_name(enum bound bound)
{
    static const char *const names[] = {"exact", HISTORY_BOUND_AT_LEAST, HISTORY_BOUND_AT_MOST, "mixed"};
    return names[bound];
}

struct phrase phrase_duration(int64_t duration_us, enum bound bound)
{
    static const char *const prefixes[] = {"", "at least ", "at most ", "about "};
    struct phrase phrase;
    duration_format(duration_us, stpcpy(phrase.text, prefixes[bound]));
    return phrase;
}

struct phrase phrase_instant(const struct sheet_look *look, int64_t at_us)
{
    struct phrase phrase;
    sheet_format_time(look, at_us, phrase.text);
    return phrase;
}

struct phrase phrase_count(size_t count, const char *noun)
{
    struct phrase phrase;
    snprintf(phrase.text, sizeof phrase.text, "%zu %s%s", count, noun, count == 1 ? "" : "s");
    return phrase;
}

char *phrase_change(const char *from, const char *to)
{
    if (!from || !*from || str_equal(from, to))
        return xstrdup(text_or(to, ""));
    return xasprintf("%s → %s", from, text_or(to, "(none)"));
}

/* A value that equals Kubernetes' default is stored as if it were not set. */
static const char *unset_text(const char *path)
{
    static const char *const defaults[][2] = {{"Probe.failureThreshold", "unset (default 3)"},
                                              {"Probe.periodSeconds", "unset (default 10)"},
                                              {"Probe.timeoutSeconds", "unset (default 1)"},
                                              {"Probe.successThreshold", "unset (default 1)"}};
    for (size_t i = 0; i < ARRAY_SIZE(defaults); i++)
        if (str_ends_with(path, defaults[i][0]))
            return defaults[i][1];
    return str_equal(path, "terminationGracePeriodSeconds") ? "unset (default 30)" : "unset";
}

char *phrase_field(const cJSON *field, const char *known)
{
    static const char pod_spec[] = "spec.template.spec.";
    const char *path = text_or(json_str(field, HISTORY_PATH), "unknown");
    if (str_starts_with(path, pod_spec))
        path += strlen(pod_spec);
    const char *from = json_str(field, HISTORY_FROM), *to = json_str(field, HISTORY_TO);
    CLEANUP_FREE char *values =
        from || to ? phrase_change(from ?: unset_text(path), to ?: unset_text(path)) : xstrdup("");
    return *values && !str_equal(values, known) ? xasprintf("%s: %s", path, values) : xstrdup(path);
}

char *phrase_fields(const cJSON *detail)
{
    const cJSON *fields = json_get(detail, HISTORY_CHANGES);
    if (!json_first(fields))
        return NULL;
    CLEANUP_BUF struct buf all = BUF_INIT((size_t)1 << 20);
    JSON_EACH (field, fields) {
        CLEANUP_FREE char *text = phrase_field(field, NULL);
        buf_addf(&all, "%s%s", text, field->next ? "; " : "");
    }
    int64_t more = json_int64_or(detail, HISTORY_MORE_CHANGES, 0);
    if (more > 0)
        buf_addf(&all, "; and %" PRId64 " more", more);
    return buf_take(&all);
}

char *phrase_release(const cJSON *release)
{
    int64_t number = 0;
    if (!json_int64(release, HISTORY_REVISION, &number))
        return NULL;
    const char *chart = json_str(release, HISTORY_CHART);
    return chart ? xasprintf("revision %" PRId64 " of the pod template (%s)", number, chart)
                 : xasprintf("revision %" PRId64, number);
}
