/* SPDX-License-Identifier: Apache-2.0 */
#include "control/manager/outcomes.h"

#include "base/time_text.h"
#include "control/manager/metrics.h"

#define X(text) text,
static const char *const kind_names[] = {OPERATION_KINDS(X)};
static const char *const outcome_names[] = {OPERATION_OUTCOMES(X)};
#undef X
static_assert(sizeof(kind_names) <= OUTCOMES_KINDS_MAX * sizeof(char *), "raise OUTCOMES_KINDS_MAX");
static_assert(sizeof(outcome_names) == OUTCOMES_PER_KIND * sizeof(char *), "change OUTCOMES_PER_KIND");

static const int rollout_bounds_s[ROLLOUT_BUCKETS] = {10, 30, 60, 120, 300, 600, 1800, 3600, 14400, 86400};

void outcomes_count(struct outcomes *outcomes, const char *kind, const char *outcome, int64_t duration_us)
{
    for (size_t i = 0; i < ARRAY_SIZE(kind_names); i++)
        for (size_t j = 0; j < ARRAY_SIZE(outcome_names); j++)
            outcomes->counts[i][j] += str_equal(kind, kind_names[i]) && str_equal(outcome, outcome_names[j]);
    if (!str_equal(kind, "rollout") || !str_equal(outcome, "completed"))
        return;
    for (size_t i = 0; i < ROLLOUT_BUCKETS; i++)
        outcomes->rollouts_within[i] += duration_us <= rollout_bounds_s[i] * US_PER_S;
    outcomes->rollouts++;
    outcomes->rollouts_us += duration_us;
}

void outcomes_write_metrics(const struct outcomes *outcomes, struct buf *text)
{
    static const char name[] = "neoset_rollout_duration_seconds";
    metrics_describe(text, "neoset_operations_total", "counter", "Finished operations.");
    for (size_t i = 0; i < ARRAY_SIZE(kind_names); i++)
        for (size_t j = 0; j < ARRAY_SIZE(outcome_names); j++)
            buf_addf(text, "neoset_operations_total{kind=\"%s\",outcome=\"%s\"} %lld\n", kind_names[i],
                     outcome_names[j], (long long)outcomes->counts[i][j]);
    metrics_describe(text, name, "histogram", "Duration of completed rollouts, including pauses.");
    for (size_t i = 0; i < ROLLOUT_BUCKETS; i++)
        buf_addf(text, "%s_bucket{le=\"%d\"} %lld\n", name, rollout_bounds_s[i],
                 (long long)outcomes->rollouts_within[i]);
    buf_addf(text, "%s_bucket{le=\"+Inf\"} %lld\n", name, (long long)outcomes->rollouts);
    buf_addf(text, "%s_sum %.6f\n", name, (double)outcomes->rollouts_us / US_PER_S);
    buf_addf(text, "%s_count %lld\n", name, (long long)outcomes->rollouts);
}
