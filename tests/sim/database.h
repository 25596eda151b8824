/* SPDX-License-Identifier: Apache-2.0
 *
 * What a database world has beside its NeoSets: a PDB that they share, and a database that elects a primary.
 * In other worlds these functions do nothing. */
#pragma once

#include "world.h"

#define DATABASE_BUDGET "shared"

void database_begin(struct world *world);
/* Adds the primary, the hooks and the PDB's name to the spec of a new NeoSet. */
void database_add_fields(const struct world *world, cJSON *spec);
/* A pod changed: a set that has no primary elects one soon. Does not call into the server. */
void database_note_change(struct world *world);
/* False: it is not an operation of a database world. */
bool database_do(struct world *world, const struct operation *operation);
/* Evicts the pod through the webhook. Every third client gives up after its first 429. */
void database_drain(struct world *world, const char *pod);
/* Hooks succeed, and the PDB allows a disruption. */
void database_heal(struct world *world);

/* The label `app` of another workload's PVC. */
#define DATABASE_FOREIGN "foreign"

bool database_has_bad_setting(const cJSON *spec);
bool database_is_primary(const cJSON *pod);
bool database_is_hook_name(const char *name);
