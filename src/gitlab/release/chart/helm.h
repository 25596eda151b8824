/* SPDX-License-Identifier: Apache-2.0
 *
 * Runs Helm: one process at a time, with limits, and without our environment. */
#pragma once

#include "gitlab/release/chart/charts.h"
#include "gitlab/release/chart/shared.h"

enum { HELM_OUTPUT_MAX = 64 << 20 };

/* HELM_4 is `helm4` from PATH. Without one, or with HELM_BINARY, it is the same as HELM_DEFAULT. */
enum helm_program { HELM_DEFAULT, HELM_4 };
/* Helm 4 from chart 10 on. Another Helm could change the render of a chart 9 that already runs. */
enum helm_program helm_program_for(const struct semver *chart);

struct helm;
struct helm *helm_make(struct chart_shared *shared);
/* Kills what runs. No callback comes any more. */
void helm_free(struct helm *helm);

/* Polls for Helm's version, "v4.2.0". The text lives as long as helm. Call it before a program's other runs.
 */
int helm_poll_version(struct helm *helm, enum helm_program program, const char **ret, struct error **err);
/* The default Helm stands in for the program, because PATH lacks it. Known once its version is polled. */
bool helm_is_missing(const struct helm *helm, enum helm_program program);
/* False for a Helm that is not known to refuse expired keys. */
bool helm_can_verify(const char *version);

/* Paths are absolute: Helm takes a relative path that is missing for the name of a remote chart. */
void helm_run(struct helm *helm, enum helm_program program, const char *const *arguments,
              env_child_done *done, void *context);
void helm_template(struct helm *helm, enum helm_program program, const char *archive,
                   const struct chart_request *request, env_child_done *done, void *context);

/* Fails when the run says nothing about the chart, because there was no process. */
int helm_check_started(const struct child_result *result, struct error **err);
/* Why a run failed, as one line, which can quote values (see quote.h). The caller's. */
char *helm_failure(const struct child_result *result);
