/* SPDX-License-Identifier: Apache-2.0
 *
 * Text formats of API requests and responses. No I/O. */
#pragma once

#include "kube/client.h"

/* Calls warn for each `299 AGENT "TEXT"` in a comma-separated list of Warning header values. */
void kube_warnings_each(const char *headers, kube_warn *warn, void *context);
/* The same JSON, with escapes for the characters that a YAML parser folds or refuses. The API server reads
 * the body of a server-side apply as YAML, and so does Helm its values. The caller frees it. */
char *kube_json_for_yaml(const char *json, size_t length);
