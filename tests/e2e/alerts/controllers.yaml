# SPDX-License-Identifier: Apache-2.0
#
# One Prometheus scrapes several controllers, and a healthy one hides no failure of another.
rule_files: [../../../deploy/alerts.yaml, ../../../deploy/recorder/alerts.yaml]
tests:
  # From minute 10 on, no replica leads in `idle`, none answers in `down`, none has an address in `gone`, and `alone` has no standby.
  - interval: 1m
    input_series:
      - {series: 'up{job="neoset-metrics",namespace="well",instance="a",node="1"}', values: 1x90}
      - {series: 'neoset_leading{job="neoset-metrics",namespace="well",instance="a",node="1"}', values: 1x90}
      - {series: 'up{job="neoset-metrics",namespace="well",instance="b",node="2"}', values: 1x90}
      - {series: 'neoset_leading{job="neoset-metrics",namespace="well",instance="b",node="2"}', values: 0x90}
      - {series: 'up{job="neoset-metrics",namespace="idle",instance="c"}', values: 1x90}
      - {series: 'neoset_leading{job="neoset-metrics",namespace="idle",instance="c"}', values: 1x9 0x80}
      - {series: 'up{job="neoset-metrics",namespace="down",instance="d"}', values: 1x9 0x80}
      - {series: 'neoset_leading{job="neoset-metrics",namespace="down",instance="d"}', values: 1x9 stale}
      - {series: 'up{job="neoset-metrics",namespace="gone",instance="e"}', values: 1x9 stale}
      - {series: 'neoset_leading{job="neoset-metrics",namespace="gone",instance="e"}', values: 1x9 stale}
      - {series: 'up{job="neoset-metrics",namespace="alone",instance="f"}', values: 1x90}
      - {series: 'neoset_leading{job="neoset-metrics",namespace="alone",instance="f"}', values: 0x9 1x80}
      - {series: 'up{job="neoset-metrics",namespace="alone",instance="g"}', values: 1x9 stale}
      - {series: 'neoset_leading{job="neoset-metrics",namespace="alone",instance="g"}', values: 1x9 stale}
    promql_expr_test:
      - {expr: 'ALERTS{alertname=~"NeoSetNoLeader|NeoSetStandbyMissing"}', eval_time: 9m, exp_samples: []}
      - expr: &no-leader count by (cluster, namespace) (ALERTS{alertname="NeoSetNoLeader",alertstate="firing"})
        eval_time: 13m
        exp_samples:
          - {labels: '{namespace="idle"}', value: 1}
          - {labels: '{namespace="down"}', value: 1}
          - {labels: '{namespace="gone"}', value: 1}
      - expr: *no-leader
        eval_time: 75m
        exp_samples:
          - {labels: '{namespace="idle"}', value: 1}
          - {labels: '{namespace="down"}', value: 1}
    alert_rule_test:
      - alertname: NeoSetStandbyMissing
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: alone}
            exp_annotations:
              summary: A neoset controller replica is gone from namespace alone, so no standby can take over.
              runbook: Run `kubectl get pods -A -l app.kubernetes.io/name=neoset-controller`, then describe the one that is Pending.
  # The only controller vanishes. That is one alert, which does not end with the hour.
  - interval: 1m
    input_series:
      - {series: 'neoset_leading{namespace="gone",instance="a"}', values: 1x9 stale}
    alert_rule_test:
      - alertname: NeoSetNoLeader
        eval_time: 13m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: No neoset controller leads, so new pods of NeoSets do not become Ready.
              runbook: Run `kubectl get pods -A -l app.kubernetes.io/name=neoset-controller` and read their logs.
    promql_expr_test:
      - {expr: *no-leader, eval_time: 70m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: *no-leader, eval_time: 90m, exp_samples: [{labels: '{}', value: 1}]}
  # The scrape job gets the label `namespace`, which is no lost controller.
  - interval: 1m
    input_series:
      - {series: 'neoset_leading{instance="a"}', values: 1x9 stale}
      - {series: 'neoset_leading{namespace="well",instance="a"}', values: _x10 1x20}
    promql_expr_test:
      - {expr: *no-leader, eval_time: 20m, exp_samples: []}
  # Two clusters have the same names. In the west, the NeoSet is down, and the controller stops leading in minute 10.
  - interval: 1m
    input_series:
      - {series: 'neoset_leading{cluster="east",namespace="neoset-system",instance="a"}', values: 1x20}
      - {series: 'neoset_set_stalled{cluster="east",namespace="shop",name="db",instance="a"}', values: 0x20}
      - {series: 'neoset_set_replicas_desired{cluster="east",namespace="shop",name="db",instance="a"}', values: 3x20}
      - {series: 'neoset_set_replicas_ready{cluster="east",namespace="shop",name="db",instance="a"}', values: 3x20}
      - {series: 'neoset_leading{cluster="west",namespace="neoset-system",instance="a"}', values: 1x9 0x10}
      - {series: 'neoset_set_stalled{cluster="west",namespace="shop",name="db",instance="a"}', values: 0x9 stale}
      - {series: 'neoset_set_replicas_desired{cluster="west",namespace="shop",name="db",instance="a"}', values: 3x9 stale}
      - {series: 'neoset_set_replicas_ready{cluster="west",namespace="shop",name="db",instance="a"}', values: 0x9 stale}
    promql_expr_test:
      - expr: count by (cluster) (ALERTS{alertname="NeoSetDown",alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{cluster="west"}', value: 1}]
      - {expr: *no-leader, eval_time: 13m, exp_samples: [{labels: '{cluster="west",namespace="neoset-system"}', value: 1}]}
  # The only recorder vanishes. Its alert does not pause after the hour.
  - interval: 1m
    input_series:
      - {series: 'up{job="neoset-recorder",namespace="gone",instance="a"}', values: 1x9 stale}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="NeoSetNotRecording",alertstate="firing"})', eval_time: 72m, exp_samples: [{labels: '{}', value: 1}]}
  # From minute 10 on, the recorder in `full` cannot write, and the one in `gone` has no address.
  - interval: 1m
    input_series:
      - {series: 'up{job="neoset-recorder",namespace="well",instance="a"}', values: 1x20}
      - {series: 'neoset_recording{job="neoset-recorder",namespace="well",instance="a"}', values: 1x20}
      - {series: 'neoset_journal_well{job="neoset-recorder",namespace="well",instance="a"}', values: 1x20}
      - {series: 'up{job="neoset-recorder",namespace="full",instance="b"}', values: 1x20}
      - {series: 'neoset_recording{job="neoset-recorder",namespace="full",instance="b"}', values: 1x20}
      - {series: 'neoset_journal_well{job="neoset-recorder",namespace="full",instance="b"}', values: 1x9 0x10}
      - {series: 'up{job="neoset-recorder",namespace="gone",instance="c"}', values: 1x9 stale}
      - {series: 'neoset_recording{job="neoset-recorder",namespace="gone",instance="c"}', values: 1x9 stale}
      - {series: 'neoset_journal_well{job="neoset-recorder",namespace="gone",instance="c"}', values: 1x9 stale}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="NeoSetNotRecording"}', eval_time: 9m, exp_samples: []}
      - expr: count by (namespace) (ALERTS{alertname="NeoSetNotRecording",alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{namespace="full"}', value: 1}
          - {labels: '{namespace="gone"}', value: 1}
