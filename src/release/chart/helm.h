/* SPDX-License-Identifier: Apache-2.0
 *
 * Runs Helm: one process at a time, with limits, and without our environment. */
#pragma once

#include "release/chart/charts.h"
#include "release/chart/shared.h"

enum { HELM_OUTPUT_MAX = 64 << 20 };

struct helm;
struct helm *helm_make(struct chart_shared *shared);
/* Kills what runs. No callback comes any more. */
void helm_free(struct helm *helm);

/* Polls for Helm's version, "v4.2.0". The text lives as long as helm. */
int helm_poll_version(struct helm *helm, const char **ret, struct error **err);
/* False for a Helm that is not known to refuse expired keys. */
bool helm_can_verify(const char *version);

/* Paths are absolute: Helm takes a relative path that is missing for the name of a remote chart. */
void helm_verify(struct helm *helm, const char *archive, const char *keyring, env_child_done *done,
                 void *context);
void helm_show_chart(struct helm *helm, const char *archive, env_child_done *done, void *context);
void helm_template(struct helm *helm, const char *archive, const struct chart_request *request,
                   env_child_done *done, void *context);

/* Fails when the run says nothing about the chart, because there was no process. */
int helm_check_started(const struct child_result *result, struct error **err);
/* Why a run failed, as one line with values (may be NULL) hidden. The caller's. */
char *helm_failure(const struct child_result *result, const cJSON *values);
