# SPDX-License-Identifier: Apache-2.0
#
# No alert of a workload starts anew when the leader changes, and none is kept for another reason.
rule_files: [../../../deploy/alerts.yaml]
tests:
  # Each fault is there from the start. Nobody reports it in minutes 1 and 2, nor in 36 and 37.
  - interval: 1m
    input_series:
      - {series: 'neoset_leading{instance="a"}', values: 1 stale _x34 1x20}
      - {series: 'neoset_epoch{instance="a"}', values: 1 stale _x34 3x20}
      - {series: 'neoset_leading{instance="b"}', values: 0 0 1x33 0x20}
      - {series: 'neoset_epoch{instance="b"}', values: 0 0 2x53}
      - {series: 'neoset_set_stalled{instance="a",namespace="shop",name="db"}', values: 1 stale _x36 1x18}
      - {series: 'neoset_set_stalled{instance="b",namespace="shop",name="db"}', values: _x3 1x32 stale}
      - {series: 'neoset_set_replicas_desired{instance="a",namespace="shop",name="db"}', values: 3 stale _x36 3x18}
      - {series: 'neoset_set_replicas_desired{instance="b",namespace="shop",name="db"}', values: _x3 3x32 stale}
      - {series: 'neoset_set_replicas_ready{instance="a",namespace="shop",name="db"}', values: 0 stale _x36 0x18}
      - {series: 'neoset_set_replicas_ready{instance="b",namespace="shop",name="db"}', values: _x3 0x32 stale}
      - {series: 'neoset_set_majority_lost{instance="a",namespace="shop",name="db"}', values: 1 stale _x36 1x18}
      - {series: 'neoset_set_majority_lost{instance="b",namespace="shop",name="db"}', values: _x3 1x32 stale}
      - {series: 'neoset_set_primary_missing{instance="a",namespace="shop",name="db"}', values: 1 stale _x36 1x18}
      - {series: 'neoset_set_primary_missing{instance="b",namespace="shop",name="db"}', values: _x3 1x32 stale}
      - {series: 'neoset_set_excess_primaries{instance="a",namespace="shop",name="db"}', values: 1 stale _x36 1x18}
      - {series: 'neoset_set_excess_primaries{instance="b",namespace="shop",name="db"}', values: _x3 1x32 stale}
      - {series: 'neoset_set_rollout_age_seconds{instance="a",namespace="shop",name="db"}', values: 20000 stale _x36 20000x18}
      - {series: 'neoset_set_rollout_age_seconds{instance="b",namespace="shop",name="db"}', values: _x3 20000x32 stale}
      - {series: 'neoset_set_progressing{instance="a",namespace="shop",name="db"}', values: 1 stale _x36 1x18}
      - {series: 'neoset_set_progressing{instance="b",namespace="shop",name="db"}', values: _x3 1x32 stale}
      - {series: 'neoset_set_volume_state{instance="a",namespace="shop",name="db",state="Infeasible"}', values: 1 stale _x36 1x18}
      - {series: 'neoset_set_volume_state{instance="b",namespace="shop",name="db",state="Infeasible"}', values: _x3 1x32 stale}
      - {series: 'neoset_statefulset_volume_state{instance="a",namespace="shop",name="queue",state="Refused"}', values: 1 stale _x36 1x18}
      - {series: 'neoset_statefulset_volume_state{instance="b",namespace="shop",name="queue",state="Refused"}', values: _x3 1x32 stale}
      - {series: 'neoset_release_stalled{instance="a",namespace="shop",name="gitlab"}', values: 1 stale _x36 1x18}
      - {series: 'neoset_release_stalled{instance="b",namespace="shop",name="gitlab"}', values: _x3 1x32 stale}
      - {series: 'neoset_release_component_down{instance="a",namespace="shop",name="gitlab",kind="Deployment",component="web"}', values: 1 stale _x36 1x18}
      - {series: 'neoset_release_component_down{instance="b",namespace="shop",name="gitlab",kind="Deployment",component="web"}', values: _x3 1x32 stale}
      - {series: 'neoset_release_cronjob_failed{instance="a",namespace="shop",name="gitlab",cronjob="backup"}', values: 1 stale _x36 1x18}
      - {series: 'neoset_release_cronjob_failed{instance="b",namespace="shop",name="gitlab",cronjob="backup"}', values: _x3 1x32 stale}
      - {series: 'neoset_release_replicas_desired{instance="a",namespace="shop",name="gitlab"}', values: 3 stale _x36 3x18}
      - {series: 'neoset_release_replicas_desired{instance="b",namespace="shop",name="gitlab"}', values: _x3 3x32 stale}
      - {series: 'neoset_release_replicas_ready{instance="a",namespace="shop",name="gitlab"}', values: 0 stale _x36 0x18}
      - {series: 'neoset_release_replicas_ready{instance="b",namespace="shop",name="gitlab"}', values: _x3 0x32 stale}
      - {series: 'neoset_release_rollout_age_seconds{instance="a",namespace="shop",name="gitlab"}', values: 20000 stale _x36 20000x18}
      - {series: 'neoset_release_rollout_age_seconds{instance="b",namespace="shop",name="gitlab"}', values: _x3 20000x32 stale}
      - {series: 'neoset_release_progressing{instance="a",namespace="shop",name="gitlab"}', values: 1 stale _x36 1x18}
      - {series: 'neoset_release_progressing{instance="b",namespace="shop",name="gitlab"}', values: _x3 1x32 stale}
      - {series: 'neoset_release_volume_state{instance="a",namespace="shop",name="gitlab",state="Failed"}', values: 1 stale _x36 1x18}
      - {series: 'neoset_release_volume_state{instance="b",namespace="shop",name="gitlab",state="Failed"}', values: _x3 1x32 stale}
    promql_expr_test:
      - {expr: 'count(ALERTS{name!="",alertstate="firing"})', eval_time: 30m, exp_samples: [{labels: '{}', value: 15}]}
      - {expr: 'min_over_time(count(ALERTS{name!="",alertstate="firing"})[20m:1m])', eval_time: 50m, exp_samples: [{labels: '{}', value: 15}]}
      - {expr: 'min(count_over_time(ALERTS{name!="",alertstate="firing"}[19m30s]))', eval_time: 50m, exp_samples: [{labels: '{}', value: 20}]}
  # The only replica restarts between two scrapes, in minute 3. It reports the GitLabCore a minute later.
  - interval: 1m
    input_series:
      - {series: 'neoset_leading{instance="a"}', values: 1x10}
      - {series: 'neoset_epoch{instance="a"}', values: 1 1 1 2x7}
      - {series: 'neoset_release_stalled{instance="a",namespace="shop",name="gitlab"}', values: 1 1 1 stale 1x6}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 5m, exp_samples: [{labels: '{}', value: 1}]}
  # The new leader needs a minute to confirm a stall. One that has ended resolves.
  - interval: 1m
    input_series:
      - {series: 'neoset_leading{instance="a"}', values: 1x9 stale}
      - {series: 'neoset_leading{instance="b"}', values: 0x9 1x20}
      - {series: 'neoset_set_stalled{instance="a",namespace="shop",name="db"}', values: 1x9 stale}
      - {series: 'neoset_set_stalled{instance="b",namespace="shop",name="db"}', values: _x10 0 1x19}
      - {series: 'neoset_set_stalled{instance="a",namespace="shop",name="cured"}', values: 1x9 stale}
      - {series: 'neoset_set_stalled{instance="b",namespace="shop",name="cured"}', values: _x10 0x20}
    promql_expr_test:
      - {expr: 'count by (name) (ALERTS{alertstate="firing"})', eval_time: 13m, exp_samples: [{labels: '{name="db"}', value: 1}]}
  # A pending alert never fires if its NeoSet is deleted, or if the new leader finds it recovered.
  - interval: 1m
    input_series:
      - {series: 'neoset_leading{instance="a"}', values: 1x13 stale}
      - {series: 'neoset_leading{instance="b"}', values: 0x13 1x20}
      - {series: 'neoset_set_stalled{instance="a",namespace="shop",name="deleted"}', values: 1x4 stale}
      - {series: 'neoset_set_stalled{instance="a",namespace="shop",name="db"}', values: 0x9 1x3 stale}
      - {series: 'neoset_set_stalled{instance="b",namespace="shop",name="db"}', values: _x15 0x20}
    promql_expr_test:
      - {expr: 'count(count_over_time(ALERTS{alertstate="pending",name!=""}[30m]))', eval_time: 25m, exp_samples: [{labels: '{}', value: 2}]}
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[30m])', eval_time: 25m, exp_samples: []}
