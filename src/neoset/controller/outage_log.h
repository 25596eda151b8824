/* SPDX-License-Identifier: Apache-2.0
 *
 * Logs the outages that nobody asked the workload for, so that a log shipper can show them.
 *
 * Each lost pod gets the line "workload degraded". One line "workload recovered" follows when all of them are
 * back. Example: db-0 is down from second 0 to 20, and db-1 from 10 to 30. That is two lines and one recovery
 * of 30 seconds.
 *
 * A flapping pod gets one last line, and the recovery waits until that pod has stayed Ready. The journal's
 * count (outage.h) starts again with each new pod, so losses are counted here by ordinal. */
#pragma once

#include "neoset/controller/internal.h"
#include "neoset/model/observed/outage.h"

/* The time since a workload lost its first pod. All zero while none is lost. */
struct degradation {
    int64_t since_us;
    int64_t until_us;  /* when the last pod so far came back */
    int64_t steady_us; /* when the flapping pods will have stayed Ready long enough; 0: none flaps */
    int lost_pods;     /* that are not back yet */
    bool may_be_longer, may_be_shorter;
};

/* The losses of one ordinal since its pod last stayed Ready for OUTAGE_STEADY_US. */
struct loss_count {
    int64_t up_us; /* when the last one ended */
    int ordinal;
    int losses;
};

/* Call for each outage as it is journaled, and only once after it has ended. */
void outage_log_take(const struct controller *controller, struct tracked_set *tracked, struct outage *outage);
/* Call once the journal has every outage of the workload. */
void outage_log_finish(const struct controller *controller, struct tracked_set *tracked);
