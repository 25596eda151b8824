/* SPDX-License-Identifier: Apache-2.0
 *
 * Semantic equality of pod templates. Key order, null or empty fields, and the API server's defaults make no
 * difference. Only a copy is normalised, never the user's template. */
#pragma once

#include "base/json.h"

/* A copy of the template without defaults and empty fields. The caller frees it. */
cJSON *defaults_normalise_template(const cJSON *template);
/* Recursively removes members that are null or an empty list. */
void defaults_drop_empty(cJSON *tree);
/* The hexadecimal SHA-256 of the normalised template. */
void defaults_digest_template(const cJSON *template, char digest[static 65]);
/* The digest without spelling.h, by which the first release compared and named revisions. It must not change,
 * so new rules go into spelling.c. */
void defaults_digest_template_v1(const cJSON *template, char digest[static 65]);
