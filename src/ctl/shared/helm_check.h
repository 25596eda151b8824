/* SPDX-License-Identifier: Apache-2.0
 *
 * An empty ConfigMap that lets the admission policy neoset-helm refuse client-side Helm. Such a Helm sends no
 * request for a NeoSet that its record lacks, as after an adoption. It always writes this ConfigMap, because
 * the API server never stores the empty `data`. */
#pragma once

#include "base/buf.h"
#include "ctl/shared/manifest.h"

bool helm_check_is(const cJSON *object);
/* Adds a YAML document with that ConfigMap for each NeoSet that Helm has rendered, unless it has one. */
void helm_check_print_missing(struct buf *text, const struct manifests *manifests);
