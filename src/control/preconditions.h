/* SPDX-License-Identifier: Apache-2.0
 *
 * Builds and checks the preconditions of a step's request (README.md, "In doubt", rule 2). No I/O.
 * A patch has metadata.uid and metadata.resourceVersion in its body. A delete has both in its DeleteOptions
 * body, because the API server ignores the query of a DELETE that has a body. A create has a fixed name and
 * neither. */
#pragma once

#include "control/step.h"

/* False for "" and "0", which make a write to a core kind unconditional. */
bool preconditions_version_is_real(const char *version);
/* The bytes to send: the request's body plus the preconditions and the step key. A delete's body may hold
 * propagationPolicy and gracePeriodSeconds. The caller frees them. */
char *preconditions_make_bytes(const struct step_request *request, const char *key);
/* Checks the serialized body. Returns -ERROR_INVALID and names what is missing. */
int preconditions_check(enum step_kind kind, const char *name, const char *bytes, size_t length,
                        struct error **err);

/* The DeleteOptions of a delete with cascade=orphan (src/volume/README.md, Converge 6). The caller frees
 * it. */
cJSON *preconditions_orphan_delete(const char *uid, const char *version, bool dry_run);
/* Returns -ERROR_INVALID unless body is exactly such a DeleteOptions. */
int preconditions_check_orphan_delete(const cJSON *body, bool dry_run, struct error **err);
/* The body for pods/eviction. Only a dry run may leave out the version. The caller frees it. */
cJSON *preconditions_eviction(const char *pod, const char *uid, const char *version);
