/* SPDX-License-Identifier: Apache-2.0
 *
 * What the forecasts of Kubernetes' own workloads share. Their controllers replace every pod whose template
 * differs, and find out only then whether the API server admits the new one. */
#pragma once

#include "neoset/client/forecast.h"

/* What differs between a template and that of input->object, or "". The caller frees it. */
char *forecast_template_change(const struct forecast_input *input, const cJSON *from);

/* The pod that a controller makes of the template of input->object. The caller frees it. */
cJSON *forecast_template_pod(const struct forecast_input *input, const char *name);
/* Dry-runs the creation of the pod, and adds a row if it is rejected. Returns the API server's message if
 * only a quota rejects it, and otherwise NULL. The caller frees it. */
char *forecast_try_pod(const struct forecast_input *input, const cJSON *pod, struct forecast *forecast);
