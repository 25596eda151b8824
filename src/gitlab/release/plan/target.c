/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/plan/target.h"

#include "gitlab/release/names.h"
#include "gitlab/release/plan/conditions.h"
#include "gitlab/release/plan/spec.h"
#include "kube/object.h"

static struct semver version_at(const cJSON *object, const char *key)
{
    struct semver version;
    return semver_parse(json_str(object, key), &version) ? version : (struct semver){0};
}

static bool is_above(const struct semver *a, const struct semver *b)
{
    return *a->text && (!*b->text || semver_compare(a, b) > 0);
}

/* Whether `to` is another chart that is not older. A change of only the build metadata, as to 9.9.1+patched,
 * counts: it has no order, but names another archive. */
static bool is_move(const struct semver *to, const struct semver *from)
{
    return *to->text && !is_above(from, to) && !str_equal(to->text, from->text);
}

bool target_is_hop(const struct target *target)
{
    return *target->running.text && is_move(&target->next, &target->running);
}

bool target_has_further_hop(const struct target *target)
{
    return target_is_hop(target) &&
           (is_above(&target->goal, &target->next) || is_above(&target->available, &target->next));
}

/* Only a hold records the running version as the target while a hop has begun (controller/advance.c). */
const char *target_held_hop(const cJSON *core)
{
    const cJSON *status = json_get(core, "status");
    const char *running = json_str(status, "version"), *hop = json_str(status, "upgrade", "version");
    return running && str_equal(json_str(status, "targetVersion"), running) ? hop : NULL;
}

bool target_skips_batched_check(const cJSON *core)
{
    return json_bool_or(json_get(core, "spec", "upgrade"), "skipBatchedMigrationCheck", false);
}

/* Takes message over. The first refusal is the one reported. */
static void refuse(struct target *target, const char *reason, char *message)
{
    if (target->reason) {
        free(message);
        return;
    }
    target->reason = reason;
    target->message = message;
}

/* Returns the problem, or NULL. It never quotes the ConfigMap's content. */
static char *read_reference(const cJSON *reference, const cJSON *config_map, struct semver *ret)
{
    const char *name = json_str(reference, "name"), *key = json_str(reference, "key");
    if (!name || !key)
        return xstrdup("Set both name and key in spec.version.versionRef.");
    if (!str_equal(kube_object_label(config_map, RELEASE_SOURCE_LABEL), "true"))
        return xasprintf("There is no ConfigMap %s with the label " RELEASE_SOURCE_LABEL
                         "=true. Create or label it.",
                         name);
    const char *value = json_str(config_map, "data", key);
    if (!value)
        return xasprintf("ConfigMap %s has no key %s. Set it to a chart version such as 9.9.1.", name, key);
    CLEANUP_BUF struct buf text = BUF_INIT(strlen(value) + 1);
    buf_add_text(&text, value + strspn(value, " \t\r\n"));
    buf_trim_end(&text);
    if (!semver_parse(buf_text(&text), ret))
        return xasprintf("Key %s of ConfigMap %s is not a version. Set it to a chart version such as 9.9.1.",
                         key, name);
    return NULL;
}

static void follow_static(struct target *target, const cJSON *spec, const cJSON *config_map,
                          const char *read_problem)
{
    const cJSON *reference = json_get(spec, "versionRef");
    struct semver wanted = version_at(spec, "version");
    char *problem = NULL;
    if (reference)
        problem = read_problem ? xstrdup(read_problem) : read_reference(reference, config_map, &wanted);
    else if (!*wanted.text)
        problem = xstrdup("Set spec.version.version to a chart version such as 9.9.1.");
    if (problem)
        refuse(target, "VersionUnresolved", problem);
    else
        target->goal = wanted;
}

/* An install or upgrade that has begun keeps its goal when a newer version appears. */
static bool keeps_goal(const struct target *target, const cJSON *core)
{
    if (!is_above(&target->goal, &target->running) || is_above(&target->goal, &target->available))
        return false;
    return *target->running.text ||
           json_int64_or(json_get(core, "status", "hooks"), "generation", 0) == spec_generation(core);
}

/* Without a version to select, the spec or the listing can still show that the hop is no longer wanted. */
static bool excludes_hop(const struct target *target, const cJSON *spec, const struct chart_listing *listing)
{
    if (!target_is_hop(target))
        return false;
    if (chart_versions_spec_is_below(spec, &target->next))
        return true;
    return listing->state == CHART_LISTED && !chart_versions_has(listing->versions, &target->next);
}

static void follow_unattended(struct target *target, const cJSON *core, const struct chart_listing *listing)
{
    CLEANUP_ERROR struct error *err = NULL;
    const cJSON *spec = json_get(core, "spec", "version");
    if (chart_versions_select(listing->versions, spec, &target->available, &err) == 0) {
        if (!keeps_goal(target, core))
            target->goal = target->available;
        return;
    }
    if (excludes_hop(target, spec, listing)) {
        target->goal = target->running;
    } else if (listing->state == CHART_REPOSITORY_UNREACHABLE && *target->goal.text) {
        target->available = version_at(json_get(core, "status"), "availableVersion");
        return;
    }
    refuse(target, "VersionUnresolved",
           xstrdup(listing->state == CHART_LISTED ? error_text(err) : listing->message));
}

static bool needs_confirmation(const struct target *target, const cJSON *core)
{
    return str_equal(json_str(core, "status", "uncheckedVersion"), target->running.text) &&
           !str_equal(kube_object_annotation(core, RELEASE_CONFIRM_ANNOTATION), target->running.text) &&
           !target_skips_batched_check(core);
}

static void choose_hop(struct target *target, const cJSON *core, const struct chart_listing *listing)
{
    CLEANUP_ERROR struct error *err = NULL;
    struct semver hop;
    if (needs_confirmation(target, core)) {
        target->is_held = true;
        refuse(
            target, "BatchedMigrationsUnchecked",
            xasprintf("Chart %s has no Job that checks batched background migrations, so the upgrade to %s "
                      "waits for you. When GitLab's Admin area shows them finished, run `kubectl annotate "
                      "--overwrite -n %s gitlabcore/%s " RELEASE_CONFIRM_ANNOTATION "=%s`.",
                      target->running.text, target->goal.text, kube_object_namespace(core),
                      kube_object_name(core), target->running.text));
    } else if (chart_versions_next_hop(listing->obtainable, &target->running, &target->goal, &hop, &err) <
               0) {
        refuse(target, "MissingIntermediateChart", xstrdup(error_text(err)));
    } else {
        target->next = hop;
    }
}

/* A migration that cannot succeed is usually fixed in a later patch of its minor. So selecting such a patch
 * replaces the hop that has begun. */
static void replace_hop(struct target *target, const struct chart_listing *listing)
{
    if (semver_same_minor(&target->goal, &target->next) &&
        chart_versions_has(listing->obtainable, &target->goal))
        target->next = target->goal;
}

/* A partly applied install may have migrated the database, so it can only move to a newer patch. */
static void choose_install(struct target *target, const cJSON *status)
{
    struct semver begun = version_at(status, "targetVersion");
    if (json_str(status, "valuesDigest") && *begun.text &&
        (!semver_same_minor(&begun, &target->goal) || is_above(&begun, &target->goal))) {
        refuse(
            target, "InstallUnfinished",
            xasprintf(
                "Chart %s is partly applied, and must finish installing before the version changes. Fix what "
                "Available reports, or delete the GitLabCore and create it again.",
                begun.text));
        target->goal = begun;
    }
    target->next = target->goal;
}

struct target target_decide(const cJSON *core, const cJSON *config_map, const char *read_problem,
                            const struct chart_listing *listing)
{
    const cJSON *status = json_get(core, "status"), *spec = json_get(core, "spec", "version");
    struct semver begun = version_at(json_get(status, "upgrade"), "version");
    struct target target = {.running = version_at(status, "version"),
                            .goal = version_at(status, "targetVersion"),
                            .is_unattended = spec_is_unattended(core)};
    target.next = is_move(&begun, &target.running) ? begun : target.running;
    if (!*target.goal.text)
        target.goal = target.next;
    if (target.is_unattended)
        follow_unattended(&target, core, listing);
    else
        follow_static(&target, spec, config_map, read_problem);

    if (!*target.running.text) {
        choose_install(&target, status);
    } else if (is_above(&target.next, &target.goal)) {
        refuse(&target, DOWNGRADE_REFUSED,
               xasprintf("spec.version selects chart %s, but the release %s %s and cannot be downgraded. "
                         "Select %s or later.",
                         target.goal.text, target_is_hop(&target) ? "is upgrading to" : "runs",
                         target.next.text, target.next.text));
        target.is_withdrawn = target_is_hop(&target);
        target.goal = target.next;
    } else if (!target_is_hop(&target) &&
               (target.is_unattended ? is_above : is_move)(&target.goal, &target.running)) {
        choose_hop(&target, core, listing);
    } else if (target_is_hop(&target) && !target.is_unattended) {
        replace_hop(&target, listing);
    }
    return target;
}
