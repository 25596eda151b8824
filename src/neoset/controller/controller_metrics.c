/* SPDX-License-Identifier: Apache-2.0 */
#include "neoset/controller/controller_parts.h"

#include "control/metrics.h"

/* By the phase that was written last, for an alert on Failed. */
static void write_phases(const struct controller *controller, struct buf *text)
{
    static const char *const phases[] = {"Idle", "Canary", "RollingOut", "Paused", "Failed", "Completed"};
    int64_t counts[ARRAY_SIZE(phases)] = {0};
    for (const struct set_group *group = controller->store->groups; group; group = group->hh.next) {
        const struct turn *turn = group->turn;
        for (size_t i = 0; group->set && turn && i < ARRAY_SIZE(phases); i++)
            counts[i] += str_equal(turn->phase, phases[i]);
    }
    buf_addf(text,
             "# HELP neoset_sets_in_phase NeoSets by their phase.\n# TYPE neoset_sets_in_phase gauge\n");
    for (size_t i = 0; i < ARRAY_SIZE(phases); i++)
        buf_addf(text, "neoset_sets_in_phase{phase=\"%s\"} %lld\n", phases[i], (long long)counts[i]);
}

void controller_write_metrics(void *context, struct buf *text)
{
    const struct controller *controller = context;
    metrics_write(text, "neoset_sets", "gauge", "NeoSets known.", (int64_t)controller->store->set_count);
    write_phases(controller, text);
    metrics_write(text, "neoset_pods", "gauge", "Pods known.", (int64_t)controller->store->pod_count);
    int64_t went_back = 0;
    for (size_t i = 0; i < WATCHED_COUNT; i++)
        went_back += controller->watched[i].went_back;
    metrics_write(text, "neoset_watch_went_back_total", "counter",
                  "Lists that were older than what was seen before: the server's storage was restored.",
                  went_back);
    metrics_write(text, "neoset_turns_total", "counter", "NeoSet reconciles.", controller->turns);
    metrics_write(text, "neoset_queue_length", "gauge", "NeoSets in the work queue.",
                  (int64_t)loop_waiting(controller->loop));
}
