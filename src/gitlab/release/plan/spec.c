/* SPDX-License-Identifier: Apache-2.0 */
#include "gitlab/release/plan/spec.h"

#include "base/json_make.h"
#include "gitlab/release/plan/objects.h"
#include "kube/known_fields.h"

/* A test compares these lists with deploy/gitlabcore/crd.yaml. */
static const struct kube_known_fields known_fields[] = {
    {"spec", " chart edition hostname license objectStorage postgresql redis suspend upgrade version "},
    {"spec.chart", " values "},
    {"spec.license", " secretRef "},
    {"spec.license.secretRef", " key name "},
    {"spec.objectStorage", " connectionSecretRef "},
    {"spec.objectStorage.connectionSecretRef", " key name "},
    {"spec.postgresql", " host passwordSecretRef "},
    {"spec.postgresql.passwordSecretRef", " key name "},
    {"spec.redis", " host passwordSecretRef "},
    {"spec.redis.passwordSecretRef", " key name "},
    {"spec.upgrade", " skipBatchedMigrationCheck "},
    {"spec.version", " major minor type version versionRef "},
    {"spec.version.versionRef", " key kind name "},
};

char *spec_unknown_field(const cJSON *core)
{
    return kube_unknown_field(json_get(core, "spec"), known_fields, ARRAY_SIZE(known_fields));
}

bool spec_is_suspended(const cJSON *core)
{
    return json_bool_or(json_get(core, "spec"), "suspend", false);
}

bool spec_is_unattended(const cJSON *core)
{
    return !str_equal(json_str(core, "spec", "version", "type") ?: "Static", "Static");
}

static char *digest_of(const cJSON *core)
{
    CLEANUP_JSON cJSON *spec = json_copy(json_get(core, "spec"));
    json_remove(spec, "suspend");
    return release_digest(spec);
}

int64_t spec_generation(const cJSON *core)
{
    const cJSON *change = json_get(core, "status", "specChange");
    int64_t generation = kube_object_generation(core);
    int64_t recorded = json_int64_or(change, "generation", generation);
    if (recorded >= generation)
        return generation;
    CLEANUP_FREE char *digest = digest_of(core);
    return str_equal(json_str(change, "digest"), digest) ? recorded : generation;
}

cJSON *spec_change(const cJSON *core)
{
    CLEANUP_FREE char *digest = digest_of(core);
    return json_make("{digest: %s, generation: %jd}", digest, spec_generation(core));
}
