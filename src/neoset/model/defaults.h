/* SPDX-License-Identifier: Apache-2.0
 *
 * When two pod templates mean the same: key order, null and absent, empty and absent, and values that the API
 * server would have put in by itself do not count. The table of those values is in defaults.c. A template is
 * never changed by this: only its copy that is compared is. */
#pragma once

#include "base/json.h"

/* A copy of a pod template without everything that says nothing; the caller's. */
cJSON *defaults_normalise_template(const cJSON *template);
/* Takes the members that are null or an empty list out of tree, at every depth. */
void defaults_drop_empty(cJSON *tree);
/* Hexadecimal SHA-256 of what the template means: equal templates have equal digests. */
void defaults_digest_template(const cJSON *template, char digest[static 65]);
/* The digest without spelling.h, by which the first release compared and named revisions. It must not change,
 * so new rules go into spelling.c. */
void defaults_digest_template_v1(const cJSON *template, char digest[static 65]);
