/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/cache/spec.h"

#include "neoset/model/cache/object.h"
#include "neoset/model/cache/object_read.h"

enum { GRACE_PERIOD_MAX_S = 86400 };

void spec_complain(char **problem, const char *format, ...)
{
    if (*problem)
        return;
    *problem = FORMAT_ARGUMENTS(format);
}

/* The member that a path such as "spec.ordinals.start" ends in. NULL if it is absent or null. The functions
 * below take the whole path, because their complaints name it. */
static const cJSON *member_at(const cJSON *object, const char *path)
{
    const cJSON *node = json_get(object, strrchr(path, '.') + 1);
    return cJSON_IsNull(node) ? NULL : node;
}

/* An integer member between minimum and maximum; absent or null: fallback. */
static int read_int_up_to(char **problem, const cJSON *object, int minimum, int maximum, int fallback,
                          const char *path)
{
    const cJSON *node = member_at(object, path);
    if (!node)
        return fallback;
    int64_t number = 0;
    if (json_node_int64(node, &number) && number >= minimum && number <= maximum)
        return (int)number;
    if (maximum == INT32_MAX)
        spec_complain(problem, "%s must be an integer of at least %d.", path, minimum);
    else
        spec_complain(problem, "%s must be an integer from %d to %d.", path, minimum, maximum);
    return fallback;
}

static int read_int(char **problem, const cJSON *object, int minimum, int fallback, const char *path)
{
    return read_int_up_to(problem, object, minimum, INT32_MAX, fallback, path);
}

/* Absent or null: false. */
static bool read_bool(char **problem, const cJSON *object, const char *path)
{
    const cJSON *node = member_at(object, path);
    if (node && !cJSON_IsBool(node))
        spec_complain(problem, "%s must be true or false.", path);
    return cJSON_IsTrue(node);
}

/* Absent or null: NULL. Any other type is an error, or its fields would silently get their defaults. */
static const cJSON *read_object(char **problem, const cJSON *object, const char *path)
{
    const cJSON *node = member_at(object, path);
    if (node && !cJSON_IsObject(node))
        spec_complain(problem, "%s must be an object.", path);
    return cJSON_IsObject(node) ? node : NULL;
}

/* Whether the value is the second of two texts. Absent, null or empty means the first. */
static bool read_second(char **problem, const cJSON *object, const char *first, const char *second,
                        const char *path)
{
    const cJSON *node = member_at(object, path);
    if (!node)
        return false;
    const char *text = cJSON_GetStringValue(node);
    if (str_equal(text, second))
        return true;
    if (!str_equal(text, first) && !str_equal(text, ""))
        spec_complain(problem, "%s must be %s or %s.", path, first, second);
    return false;
}

/* Absent or null: IfPossible. */
static enum neoset_prefetch read_prefetch(char **problem, const cJSON *in_place)
{
    static const char *const texts[] = {
        [NEOSET_PREFETCH_IF_POSSIBLE] = "IfPossible",
        [NEOSET_PREFETCH_NEVER] = "Never",
        [NEOSET_PREFETCH_REQUIRED] = "Required",
    };
    const cJSON *node = json_get(in_place, "prefetch");
    if (!node || cJSON_IsNull(node))
        return NEOSET_PREFETCH_IF_POSSIBLE;
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        if (cJSON_IsString(node) && str_equal(node->valuestring, texts[i]))
            return (enum neoset_prefetch)i;
    spec_complain(problem, "spec.updateStrategy.inPlaceUpdateStrategy.prefetch must be IfPossible, Never or "
                           "Required.");
    return NEOSET_PREFETCH_NEVER;
}

/* A number of at least 1, or "1%" to "100%". */
static struct pod_share read_max_unavailable(char **problem, const cJSON *strategy, const char *path)
{
    const cJSON *node = json_get(strategy, "maxUnavailable");
    if (!node || cJSON_IsNull(node))
        return (struct pod_share){.number = 1};
    int64_t number = 0;
    if (json_node_int64(node, &number) && number >= 1 && number <= INT32_MAX)
        return (struct pod_share){.number = (int)number};
    if (cJSON_IsString(node)) {
        const char *text = node->valuestring;
        size_t digits = strspn(text, "0123456789");
        bool is_percent = digits >= 1 && digits <= 3 && str_equal(text + digits, "%");
        long percent = is_percent ? strtol(text, NULL, 10) : 0;
        if (percent >= 1 && percent <= 100)
            return (struct pod_share){.number = (int)percent, .is_percent = true};
    }
    spec_complain(
        problem, "%s.maxUnavailable must be a number of at least 1 or a percentage from 1%% to 100%%.", path);
    return (struct pod_share){.number = 1};
}

int pod_share_of(struct pod_share share, int pods)
{
    return share.is_percent ? (int)MAX((int64_t)pods * share.number / 100, 1) : share.number;
}

static enum neoset_strategy read_strategy_type(char **problem, const cJSON *strategy)
{
    static const char *const texts[] = {
        [NEOSET_IN_PLACE] = "InPlace",
        [NEOSET_RECREATE] = "Recreate",
        [NEOSET_ROLLING_UPDATE] = "RollingUpdate",
        [NEOSET_ON_DELETE] = "OnDelete",
    };
    const char *type = json_str(strategy, "type");
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        if (str_equal(type, texts[i]))
            return (enum neoset_strategy)i;
    if (object_is_set(strategy, "type") && !str_equal(type, ""))
        spec_complain(problem,
                      "spec.updateStrategy.type must be InPlace, RollingUpdate, Recreate or OnDelete.");
    return NEOSET_IN_PLACE;
}

static bool is_overridden(const cJSON *strategy, const char *key, int64_t crd_default)
{
    const cJSON *rolling = json_get(strategy, "rollingUpdate");
    if (!object_is_set(rolling, key) || !object_is_set(strategy, key))
        return false;
    /* A value that equals the CRD's default may have been filled in by the API server. It does not count as
     * overridden, or the user would be warned about a field that they never set. */
    return json_int64_or(strategy, key, -1) != crd_default &&
           !json_equal(json_get(strategy, key), json_get(rolling, key));
}

/* partition and maxUnavailable can stand directly in updateStrategy, or under rollingUpdate as in a
 * StatefulSet. The CRD always fills in the former with defaults, so a value under rollingUpdate wins. */
static void read_rollout_limits(struct neoset_spec *spec, char **problem, const cJSON *strategy)
{
    const cJSON *rolling = read_object(problem, strategy, "spec.updateStrategy.rollingUpdate");
    bool nested = object_is_set(rolling, "partition");
    spec->partition_path =
        nested ? "spec.updateStrategy.rollingUpdate.partition" : "spec.updateStrategy.partition";
    spec->partition = read_int(problem, nested ? rolling : strategy, 0, 0, spec->partition_path);
    if (spec->strategy == NEOSET_ON_DELETE)
        spec->partition = spec->replicas;
    spec->unavailable_share =
        object_is_set(rolling, "maxUnavailable")
            ? read_max_unavailable(problem, rolling, "spec.updateStrategy.rollingUpdate")
            : read_max_unavailable(problem, strategy, "spec.updateStrategy");
    spec->max_unavailable = pod_share_of(spec->unavailable_share, spec->replicas);
    spec->has_nested_partition = nested;
    spec->ignored_field = is_overridden(strategy, "partition", 0)        ? "partition"
                          : is_overridden(strategy, "maxUnavailable", 1) ? "maxUnavailable"
                                                                         : NULL;
}

static enum neoset_readiness read_readiness(char **problem, const cJSON *in_place)
{
    const char *text = json_str(in_place, "readiness");
    if (str_equal(text, "Ready"))
        return NEOSET_READY;
    if (str_equal(text, "Containers"))
        return NEOSET_CONTAINERS;
    if (object_is_set(in_place, "readiness") && !str_equal(text, "Probe"))
        spec_complain(
            problem,
            "spec.updateStrategy.inPlaceUpdateStrategy.readiness must be Probe, Ready or Containers.");
    return NEOSET_PROBE;
}

bool in_place_keeps_init(const struct in_place_options *options, const char *container)
{
    uint64_t hash = text_hash64(container);
    return ANY(kept, options->kept_inits, options->kept_init_count, *kept == hash);
}

bool in_place_keep_init(struct in_place_options *options, const char *container)
{
    if (options->kept_init_count == KEPT_INIT_CONTAINERS_MAX)
        return false;
    options->kept_inits[options->kept_init_count++] = text_hash64(container);
    return true;
}

static void read_kept_inits(struct in_place_options *options, char **problem, const cJSON *in_place)
{
    const cJSON *list = json_get(in_place, "keepInitResults");
    bool is_valid = cJSON_IsArray(list) || !object_is_set(in_place, "keepInitResults");
    JSON_EACH (name, list)
        is_valid = is_valid && cJSON_IsString(name) && in_place_keep_init(options, name->valuestring);
    if (!is_valid)
        spec_complain(
            problem,
            "spec.updateStrategy.inPlaceUpdateStrategy.keepInitResults must be a list of at most %d "
            "names of init containers.",
            KEPT_INIT_CONTAINERS_MAX);
}

static void read_resize(struct in_place_options *options, char **problem, const cJSON *in_place)
{
    const cJSON *list = json_get(in_place, "resize");
    options->resize_cpu = json_has_str(list, "cpu");
    options->resize_memory = json_has_str(list, "memory");
    if (object_is_set(in_place, "resize") &&
        (!cJSON_IsArray(list) || cJSON_GetArraySize(list) != options->resize_cpu + options->resize_memory))
        spec_complain(
            problem,
            "spec.updateStrategy.inPlaceUpdateStrategy.resize must be a list of cpu, memory or both.");
}

static struct in_place_options read_in_place_options(char **problem, const cJSON *in_place)
{
    struct in_place_options options = {
        .restart_with_image = read_second(problem, in_place, "Recreate", "RestartWithImage",
                                          "spec.updateStrategy.inPlaceUpdateStrategy.onChecksumChange")};
    read_kept_inits(&options, problem, in_place);
    read_resize(&options, problem, in_place);
    return options;
}

static void read_primary(struct neoset_spec *spec, char **problem, const cJSON *strategy)
{
    const cJSON *primary = read_object(problem, strategy, "spec.updateStrategy.primary");
    spec->has_primary = primary != NULL;
    spec->awaits_switchover =
        read_second(problem, primary, "Last", "AfterSwitchover", "spec.updateStrategy.primary.update");
    spec->primary_count = read_int(problem, primary, 1, 0, "spec.updateStrategy.primary.count");
    spec->primary_is_optional = read_bool(problem, primary, "spec.updateStrategy.primary.optional");
}

static void read_strategy(struct neoset_spec *spec, char **problem, const cJSON *spec_node)
{
    const cJSON *strategy = read_object(problem, spec_node, "spec.updateStrategy");
    const cJSON *in_place = read_object(problem, strategy, "spec.updateStrategy.inPlaceUpdateStrategy");
    spec->strategy = read_strategy_type(problem, strategy);
    read_rollout_limits(spec, problem, strategy);
    read_primary(spec, problem, strategy);
    spec->pause = read_bool(problem, strategy, "spec.updateStrategy.pause");
    spec->readiness = read_readiness(problem, in_place);
    spec->readiness_timeout_seconds = read_int(
        problem, in_place, 1, 300, "spec.updateStrategy.inPlaceUpdateStrategy.readinessTimeoutSeconds");
    spec->grace_period_seconds =
        read_int_up_to(problem, in_place, 0, GRACE_PERIOD_MAX_S, 0,
                       "spec.updateStrategy.inPlaceUpdateStrategy.gracePeriodSeconds");
    spec->no_gate = read_second(problem, in_place, "Always", "Never",
                                "spec.updateStrategy.inPlaceUpdateStrategy.readinessGate");
    spec->prefetch = read_prefetch(problem, in_place);
    spec->in_place = read_in_place_options(problem, in_place);
}

static void read_ordinals(struct neoset_spec *spec, char **problem, const cJSON *node)
{
    const cJSON *ordinals = read_object(problem, node, "spec.ordinals");
    spec->replicas = read_int(problem, node, 0, 1, "spec.replicas");
    spec->start = read_int(problem, ordinals, 0, 0, "spec.ordinals.start");
    if (spec->replicas > NEOSET_REPLICAS_MAX) {
        spec_complain(problem, "spec.replicas must be at most %d.", NEOSET_REPLICAS_MAX);
        spec->replicas = NEOSET_REPLICAS_MAX;
    }
    if (spec->start > INT32_MAX - spec->replicas) {
        spec_complain(problem, "spec.ordinals.start is too large.");
        spec->start = 0;
    }
}

static void read_settings(struct neoset_spec *spec, char **problem, const cJSON *node)
{
    const cJSON *retention = read_object(problem, node, "spec.persistentVolumeClaimRetentionPolicy");
    spec->management = read_second(problem, node, "OrderedReady", "Parallel", "spec.podManagementPolicy")
                           ? NEOSET_PARALLEL
                           : NEOSET_ORDERED_READY;
    spec->min_ready_seconds = read_int(problem, node, 0, 0, "spec.minReadySeconds");
    spec->history_limit = read_int(problem, node, INT32_MIN, 10, "spec.revisionHistoryLimit");
    if (spec->history_limit < 0) /* no limit, as in a StatefulSet */
        spec->history_limit = INT32_MAX;
    spec->delete_claims_with_set = read_second(problem, retention, "Retain", "Delete",
                                               "spec.persistentVolumeClaimRetentionPolicy.whenDeleted");
    spec->delete_claims_scaled = read_second(problem, retention, "Retain", "Delete",
                                             "spec.persistentVolumeClaimRetentionPolicy.whenScaled");
    spec->new_volumes_may_be_smaller = read_bool(problem, node, "spec.newVolumesMayBeSmaller");
    read_strategy(spec, problem, node);
    const cJSON *hooks = read_object(problem, node, "spec.hooks");
    spec->postpone_exit_code = read_int_up_to(problem, json_get(hooks, "beforeUpdate"), 1, UINT8_MAX, 0,
                                              "spec.hooks.beforeUpdate.postponeExitCode");
}

void neoset_spec_read(const cJSON *node, struct neoset_spec *spec, char **problem, char **bad_setting)
{
    read_ordinals(spec, problem, node);
    read_settings(spec, bad_setting, node);
}

bool spec_has_ordinal(const struct neoset_spec *spec, int64_t ordinal)
{
    return ordinal >= spec->start && ordinal - spec->start < spec->replicas;
}
