/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/model/rules/startup_probe.h"

#include "neoset/model/cache/object_read.h"

enum { FIRST_FAULTY_MINOR = 35, LAST_FAULTY_MINOR = 37 };
enum { DEFAULT_PERIOD_S = 10, DEFAULT_FAILURE_THRESHOLD = 3 };

bool startup_may_be_inherited(int server_minor)
{
    return server_minor == 0 || server_minor >= FIRST_FAULTY_MINOR;
}

bool startup_is_inherited(int server_minor)
{
    return startup_may_be_inherited(server_minor) && server_minor <= LAST_FAULTY_MINOR;
}

static int64_t period_s(const cJSON *probe)
{
    return object_read_int(probe, "periodSeconds", 1, DEFAULT_PERIOD_S);
}

bool startup_is_outrun_by_liveness(const cJSON *container)
{
    const cJSON *startup = json_get(container, "startupProbe");
    const cJSON *liveness = json_get(container, "livenessProbe");
    if (!cJSON_IsObject(startup) || !cJSON_IsObject(liveness))
        return false;
    /* The first failure can come as soon as the delay is over, and each further one takes a period. */
    int64_t first_failure_s = object_read_int(liveness, "initialDelaySeconds", 0, 0);
    int threshold = object_read_int(liveness, "failureThreshold", 1, DEFAULT_FAILURE_THRESHOLD);
    return first_failure_s + (threshold - 1) * period_s(liveness) <= period_s(startup);
}
