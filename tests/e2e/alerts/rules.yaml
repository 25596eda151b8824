# SPDX-License-Identifier: Apache-2.0
#
# Each series is harmless for 30 minutes, then shows the fault. Harmless includes a set scaled to zero, a pod that is
# down while its rollout advances, and an old rollout that is paused or at its partition.
rule_files: [../../../deploy/alerts.yaml, ../../../deploy/recorder/alerts.yaml]
tests:
  - interval: 1m
    input_series:
      - {series: 'neoset_leading{instance="a"}', values: 1x29 0x40}
    alert_rule_test:
      - {alertname: NeoSetNoLeader, eval_time: 32m, exp_alerts: []}
      - alertname: NeoSetNoLeader
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: No neoset controller leads, so new pods of NeoSets do not become Ready.
              runbook: Run `kubectl get pods -A -l app.kubernetes.io/name=neoset-controller` and read their logs.
  - interval: 1m
    input_series:
      - {series: 'neoset_other_leaders{instance="a"}', values: 0x29 1x40}
    alert_rule_test:
      - {alertname: NeoSetTwoLeaders, eval_time: 31m, exp_alerts: []}
      - alertname: NeoSetTwoLeaders
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: Controller a and another one manage the same objects under different Leases.
              runbook: Stop the other controller; the log names its Lease and holder.
  - interval: 1m
    input_series:
      - {series: 'neoset_eviction_webhook_reachable{instance="a"}', values: 1x29 0x40}
    alert_rule_test:
      - {alertname: NeoSetEvictionWebhookUnreachable, eval_time: 39m, exp_alerts: []}
      - alertname: NeoSetEvictionWebhookUnreachable
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: The API server does not reach the eviction webhook of controller a, so drains do not switch over.
              runbook: Read the controller's log. Check the certificate, and that firewalls and NetworkPolicies admit the API server to the chart's evictionHooks.port, by default 10250.
  - interval: 1m
    input_series:
      - {series: 'up{instance="a",job="neoset-metrics"}', values: 1x29 0x40}
    alert_rule_test:
      - {alertname: NeoSetReplicaDown, eval_time: 39m, exp_alerts: []}
      - alertname: NeoSetReplicaDown
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, job: neoset-metrics}
            exp_annotations:
              summary: Controller a cannot be scraped, so there may be no standby.
              runbook: Describe its pod, and check its node and journal PVC.
  - interval: 1m
    input_series: # one replica, then two, then one again
      - {series: 'up{instance="a",job="neoset-metrics"}', values: 1x70}
      - {series: 'neoset_leading{instance="a"}', values: 1x70}
      - {series: 'up{instance="b",job="neoset-metrics"}', values: _x20 1x9 stale}
      - {series: 'neoset_leading{instance="b"}', values: _x20 0x9 stale}
    alert_rule_test:
      - {alertname: NeoSetStandbyMissing, eval_time: 19m, exp_alerts: []}
      - {alertname: NeoSetStandbyMissing, eval_time: 44m, exp_alerts: []}
      - {alertname: NeoSetReplicaDown, eval_time: 65m, exp_alerts: []}
      - alertname: NeoSetStandbyMissing
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: A neoset controller replica is gone, so no standby can take over.
              runbook: Run `kubectl get pods -A -l app.kubernetes.io/name=neoset-controller`, then describe the one that is Pending.
  - interval: 1m
    input_series: # 8 GiB; a small disk; a large one with 10% free
      - {series: 'neoset_journal_disk_size_bytes{instance="a"}', values: 8589934592x70}
      - {series: 'neoset_journal_disk_available_bytes{instance="a"}', values: 4294967296x29 1073741824x40}
      - {series: 'neoset_journal_disk_size_bytes{instance="b"}', values: 209715200x70}
      - {series: 'neoset_journal_disk_available_bytes{instance="b"}', values: 104857600x29 52428800x40}
      - {series: 'neoset_journal_disk_size_bytes{instance="c"}', values: 1000000000000x70}
      - {series: 'neoset_journal_disk_available_bytes{instance="c"}', values: 100000000000x70}
    alert_rule_test:
      - {alertname: NeoSetJournalDiskLow, eval_time: 34m, exp_alerts: []}
      - alertname: NeoSetJournalDiskLow
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: The journal disk of controller a has only 1GiB free.
              runbook: Expand the journal PVC, or remove other files from its disk. A lower --journal-retention frees no disk space.
          - exp_labels: {severity: warning, instance: b}
            exp_annotations:
              summary: The journal disk of controller b has only 50MiB free.
              runbook: Expand the journal PVC, or remove other files from its disk. A lower --journal-retention frees no disk space.
  - interval: 1m
    input_series:
      - {series: 'neoset_journal_well{instance="a"}', values: 1x29 0x40}
    alert_rule_test:
      - {alertname: NeoSetJournalUnwritable, eval_time: 31m, exp_alerts: []}
      - alertname: NeoSetJournalUnwritable
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: The journal of controller a is full or its disk does not respond.
              runbook: Read the controller's log, then expand the journal PVC. Never delete the -wal file.
  - interval: 1m
    input_series:
      - {series: 'neoset_journal_damaged{instance="a"}', values: 0x29 1x40}
      - {series: 'neoset_journal_damaged{instance="b", job="neoset-recorder"}', values: 0x29 1x40}
    alert_rule_test:
      - {alertname: NeoSetJournalDamaged, eval_time: 34m, exp_alerts: []}
      - alertname: NeoSetJournalDamaged
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: The journal of controller a is damaged, and grows until its disk is full.
              runbook: Save a copy with `neoset-audit backup`, then give this replica an empty journal by deleting its PVC and pod.
      - {alertname: NeoSetRecorderJournalDamaged, eval_time: 34m, exp_alerts: []}
      - alertname: NeoSetRecorderJournalDamaged
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, instance: b, job: neoset-recorder}
            exp_annotations:
              summary: The journal of recorder b is damaged, and grows until its disk is full.
              runbook: Save a copy with `neoset-audit backup`, then give this replica an empty journal by deleting its PVC and pod.
  - interval: 1m
    input_series:
      - {series: 'neoset_steps_parked{instance="a"}', values: 0x29 1x40}
    alert_rule_test:
      - {alertname: NeoSetStepInDoubt, eval_time: 34m, exp_alerts: []}
      - alertname: NeoSetStepInDoubt
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: Controller a cannot tell whether a write was applied.
              runbook: Run `neoset-audit in-doubt` in its pod, inspect the object, then run `neosetctl settle`.
  - interval: 1m
    input_series:
      - {series: 'neoset_object_skipped{instance="a",kind="NeoSet",namespace="shop",name="db"}', values: _x30 1x40}
    alert_rule_test:
      - {alertname: NeoSetObjectSkipped, eval_time: 29m, exp_alerts: []}
      - alertname: NeoSetObjectSkipped
        eval_time: 35m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a, kind: NeoSet, namespace: shop, name: db}
            exp_annotations:
              summary: Controller a skips NeoSet shop/db, which kept crashing it.
              runbook: Report the bug with the controller's log. To try again, change the object's spec or an annotation.
  - interval: 1m
    input_series:
      - {series: 'neoset_api_errors_total{instance="a",reason="server"}', values: 0+5x29 1000+50x40}
      - {series: 'neoset_api_request_duration_seconds_count{instance="a"}', values: 0+100x29 3000+100x40}
    alert_rule_test:
      - {alertname: NeoSetAPIErrors, eval_time: 39m, exp_alerts: []}
      - alertname: NeoSetAPIErrors
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: Over 20% of the API requests of controller a fail.
              runbook: Graph neoset_api_errors_total by reason. For denied, check RBAC and quotas; otherwise the API server and its webhooks.
  - interval: 1m
    input_series:
      - {series: 'neoset_watch_errors_total{instance="a"}', values: 7x29 10+4x40}
    alert_rule_test:
      - {alertname: NeoSetWatchFailing, eval_time: 39m, exp_alerts: []}
      - alertname: NeoSetWatchFailing
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: Controller a keeps failing to list or watch.
              runbook: Its log names the resource. Apply the missing CRD or RBAC rule, or check the API server.
  - interval: 1m
    input_series:
      - {series: 'neoset_set_replicas_ready{namespace="shop",name="db"}', values: 0x29 0x40}
      - {series: 'neoset_set_replicas_desired{namespace="shop",name="db"}', values: 0x29 3x40}
    alert_rule_test:
      - {alertname: NeoSetDown, eval_time: 34m, exp_alerts: []}
      - alertname: NeoSetDown
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: shop, name: db}
            exp_annotations:
              summary: NeoSet shop/db has no Ready pod.
              runbook: Run `neosetctl -n shop why db`, then describe the pods.
  - interval: 1m
    input_series: # a failover within a minute, then none
      - {series: 'neoset_set_primary_missing{namespace="shop",name="db"}', values: 0x9 1 0x18 1x40}
    alert_rule_test:
      - {alertname: NeoSetNoPrimary, eval_time: 10m, exp_alerts: []}
      - {alertname: NeoSetNoPrimary, eval_time: 11m, exp_alerts: []}
      - alertname: NeoSetNoPrimary
        eval_time: 32m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: shop, name: db}
            exp_annotations:
              summary: NeoSet shop/db has no Ready primary.
              runbook: Run `neosetctl -n shop why db`, then check the database and the pods' labels.
  - interval: 1m
    input_series: # a label that lags, then two primaries; and shards without a count
      - {series: 'neoset_set_excess_primaries{namespace="shop",name="db"}', values: 0x9 1 0x18 1x40}
      - {series: 'neoset_set_primaries{namespace="shop",name="shards"}', values: 3x70}
    alert_rule_test:
      - {alertname: NeoSetTooManyPrimaries, eval_time: 10m, exp_alerts: []}
      - {alertname: NeoSetTooManyPrimaries, eval_time: 11m, exp_alerts: []}
      - alertname: NeoSetTooManyPrimaries
        eval_time: 32m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: shop, name: db}
            exp_annotations:
              summary: NeoSet shop/db has more Ready primaries than primary.count, so writes can be lost.
              runbook: Run `neosetctl -n shop why db`, then check the database and the pods' labels.
  - interval: 1m
    input_series:
      - {series: 'neoset_set_majority_lost{namespace="shop",name="db"}', values: 0x20 1 1 0x6 1x40}
    alert_rule_test:
      - {alertname: NeoSetMajorityDown, eval_time: 23m, exp_alerts: []}
      - {alertname: NeoSetMajorityDown, eval_time: 31m, exp_alerts: []}
      - alertname: NeoSetMajorityDown
        eval_time: 32m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: shop, name: db}
            exp_annotations:
              summary: Half or more of the pods of NeoSet shop/db are not Ready, so its database may have no quorum.
              runbook: Run `neosetctl -n shop why db`, then describe the pods.
  - interval: 1m
    input_series:
      - {series: 'neoset_set_stalled{namespace="shop",name="db"}', values: 0x29 1x40}
    alert_rule_test:
      - {alertname: NeoSetStalled, eval_time: 34m, exp_alerts: []}
      - alertname: NeoSetStalled
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, name: db}
            exp_annotations:
              summary: NeoSet shop/db cannot make progress.
              runbook: Run `neosetctl -n shop why db`, which names the cause and the next command.
  - interval: 1m
    input_series:
      - {series: 'neoset_set_replicas_desired{namespace="shop",name="db"}', values: 50x29 50x40}
      - {series: 'neoset_set_replicas_ready{namespace="shop",name="db"}', values: 49x29 49x40}
      - {series: 'neoset_set_replicas_updated{namespace="shop",name="db"}', values: 0+1x29 30x40}
    alert_rule_test:
      - {alertname: NeoSetReplicasNotReady, eval_time: 44m, exp_alerts: []}
      - alertname: NeoSetReplicasNotReady
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, name: db}
            exp_annotations:
              summary: NeoSet shop/db has pods that are not Ready.
              runbook: Run `neosetctl -n shop why db`, then describe the pods.
  - interval: 1m
    input_series:
      - {series: 'neoset_set_rollout_age_seconds{namespace="shop",name="db"}', values: 20000x29 20000x40}
      - {series: 'neoset_set_progressing{namespace="shop",name="db"}', values: 0x29 1x40}
      - {series: 'neoset_set_rollout_age_seconds{namespace="shop",name="next"}', values: 20000x70}
      - {series: 'neoset_set_progressing{namespace="shop",name="next"}', values: 1x70}
      - {series: 'neoset_set_awaiting_turn{namespace="shop",name="next"}', values: 1x70}
    alert_rule_test:
      - {alertname: NeoSetRolloutSlow, eval_time: 44m, exp_alerts: []}
      - alertname: NeoSetRolloutSlow
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, name: db}
            exp_annotations:
              summary: A rollout of NeoSet shop/db has lasted over an hour.
              runbook: Run `neosetctl -n shop why db` to see what it waits for.
  - interval: 1m
    input_series:
      - {series: 'neoset_set_volume_state{namespace="shop",name="rolled-back",state="ShrinkRefused"}', values: 1x70}
      - {series: 'neoset_set_volume_state{namespace="shop",name="db",state="AsLargeAsDeclared"}', values: 1x29 _x40}
      - {series: 'neoset_set_volume_state{namespace="shop",name="db",state="Resizing"}', values: _x30 1x40}
    alert_rule_test:
      - {alertname: NeoSetVolumesNotExpanded, eval_time: 59m, exp_alerts: []}
      - alertname: NeoSetVolumesNotExpanded
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, name: db}
            exp_annotations:
              summary: The volumes of NeoSet shop/db do not have their requested size.
              runbook: Run `kubectl -n shop describe neoset db`, then describe the PVC that it names.
  - interval: 1m
    input_series:
      - {series: 'neoset_statefulset_volume_state{namespace="shop",name="done",state="AsLargeAsDeclared"}', values: 1x70}
      - {series: 'neoset_statefulset_volume_state{namespace="shop",name="db",state="Resizing"}', values: _x30 1x9 stale}
      - {series: 'neoset_statefulset_volume_state{namespace="shop",name="db",state="Infeasible"}', values: _x40 1x30}
    alert_rule_test:
      - {alertname: StatefulSetVolumesNotExpanded, eval_time: 59m, exp_alerts: []}
      - alertname: StatefulSetVolumesNotExpanded
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, name: db}
            exp_annotations:
              summary: The volumes of StatefulSet shop/db do not have the size that was deployed, or it is stuck terminating.
              runbook: Run `neosetctl -n shop why statefulset/db`, then describe the PVC that it names.
  - interval: 1m
    input_series:
      - {series: 'neoset_release_stalled{namespace="shop",name="db"}', values: 0x29 1x40}
    alert_rule_test:
      - {alertname: GitLabCoreStalled, eval_time: 34m, exp_alerts: []}
      - alertname: GitLabCoreStalled
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, name: db}
            exp_annotations:
              summary: GitLabCore shop/db cannot make progress.
              runbook: Run `neosetctl -n shop why gitlabcore/db` and follow its advice.
  - interval: 1m
    input_series:
      - {series: 'neoset_release_component_down{namespace="shop",name="db",kind="StatefulSet",component="db-gitaly"}', values: 0x29 1x40}
      - {series: 'neoset_release_component_down{namespace="shop",name="db",kind="Deployment",component="db-webservice"}', values: 0x70}
    alert_rule_test:
      - {alertname: GitLabCoreComponentDown, eval_time: 30m, exp_alerts: []}
      - alertname: GitLabCoreComponentDown
        eval_time: 31m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, name: db, kind: StatefulSet, component: db-gitaly}
            exp_annotations:
              summary: StatefulSet db-gitaly of GitLabCore shop/db has lost Ready replicas.
              runbook: Run `neosetctl -n shop why gitlabcore/db` to see the cause.
  - interval: 1m
    input_series:
      - {series: 'neoset_release_cronjob_failed{namespace="shop",name="db",cronjob="db-toolbox-backup"}', values: 0x29 1x19 0x20}
    alert_rule_test:
      - {alertname: GitLabCoreCronJobFailed, eval_time: 34m, exp_alerts: []}
      - alertname: GitLabCoreCronJobFailed
        eval_time: 35m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, name: db, cronjob: db-toolbox-backup}
            exp_annotations:
              summary: The last run of CronJob db-toolbox-backup of GitLabCore shop/db did not succeed.
              runbook: Run `neosetctl -n shop why gitlabcore/db` for the last success and how to retry.
      - {alertname: GitLabCoreCronJobFailed, eval_time: 51m, exp_alerts: []}
  - interval: 1m
    input_series:
      - {series: 'neoset_release_replicas_desired{namespace="shop",name="db"}', values: 50x29 50x40}
      - {series: 'neoset_release_replicas_ready{namespace="shop",name="db"}', values: 49x29 49x40}
      - {series: 'neoset_release_replicas_updated{namespace="shop",name="db"}', values: 0+1x29 30x40}
    alert_rule_test:
      - {alertname: GitLabCoreReplicasNotReady, eval_time: 44m, exp_alerts: []}
      - alertname: GitLabCoreReplicasNotReady
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, name: db}
            exp_annotations:
              summary: GitLabCore shop/db has pods that are not Ready.
              runbook: Run `neosetctl -n shop why gitlabcore/db`, then describe the pods.
  - interval: 1m
    input_series:
      - {series: 'neoset_release_rollout_age_seconds{namespace="shop",name="db"}', values: 20000x29 20000x40}
      - {series: 'neoset_release_progressing{namespace="shop",name="db"}', values: 0x29 1x40}
    alert_rule_test:
      - {alertname: GitLabCoreRolloutSlow, eval_time: 44m, exp_alerts: []}
      - alertname: GitLabCoreRolloutSlow
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, name: db}
            exp_annotations:
              summary: A rollout of GitLabCore shop/db has lasted over four hours.
              runbook: Run `neosetctl -n shop why gitlabcore/db` to see what it waits for.
  - interval: 1m
    input_series:
      - {series: 'neoset_release_volume_state{namespace="shop",name="db",state="Idle"}', values: 1x29 _x40}
      - {series: 'neoset_release_volume_state{namespace="shop",name="db",state="Resizing"}', values: _x30 1x40}
    alert_rule_test:
      - {alertname: GitLabCoreVolumesNotExpanded, eval_time: 59m, exp_alerts: []}
      - alertname: GitLabCoreVolumesNotExpanded
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: shop, name: db}
            exp_annotations:
              summary: The volumes of GitLabCore shop/db do not have their requested size.
              runbook: Run `kubectl -n shop describe gitlabcore db`, then describe the PVC that it names.
  - interval: 1m
    input_series: # two recorders and no controller
      - {series: 'neoset_recording{instance="a",job="neoset-recorder"}', values: 1x70}
      - {series: 'neoset_recording{instance="b",job="neoset-recorder"}', values: 0x70}
      - {series: 'neoset_journal_well{instance="a",job="neoset-recorder"}', values: 1x29 0x40}
      - {series: 'neoset_journal_well{instance="b",job="neoset-recorder"}', values: 1x70}
      - {series: 'up{instance="a",job="neoset-recorder"}', values: 1x29 0x40}
      - {series: 'neoset_journal_disk_available_bytes{instance="a",job="neoset-recorder"}', values: 104857600x29 52428800x40}
      - {series: 'neoset_watch_errors_total{instance="a",job="neoset-recorder"}', values: 0x29 0+2x40}
    alert_rule_test:
      - alertname: NeoSetNoLeader
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: No neoset controller leads, so new pods of NeoSets do not become Ready.
              runbook: Run `kubectl get pods -A -l app.kubernetes.io/name=neoset-controller` and read their logs.
      - {alertname: NeoSetReplicaDown, eval_time: 65m, exp_alerts: []}
      - {alertname: NeoSetStandbyMissing, eval_time: 65m, exp_alerts: []}
      - {alertname: NeoSetJournalDiskLow, eval_time: 65m, exp_alerts: []}
      - {alertname: NeoSetJournalUnwritable, eval_time: 65m, exp_alerts: []}
      - {alertname: NeoSetWatchFailing, eval_time: 65m, exp_alerts: []}
      - {alertname: NeoSetNotRecording, eval_time: 34m, exp_alerts: []}
      - alertname: NeoSetNotRecording
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: No neoset recorder writes to its journal, so the history of StatefulSets has a gap.
              runbook: Run `kubectl get pods -A -l app.kubernetes.io/name=neoset-controller,app.kubernetes.io/component=recorder` and read their logs.
      - {alertname: NeoSetRecorderDown, eval_time: 34m, exp_alerts: []}
      - alertname: NeoSetRecorderDown
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, job: neoset-recorder}
            exp_annotations:
              summary: Recorder a cannot be scraped, so its part of the history may be unreadable.
              runbook: Describe its pod, and check its node and journal PVC.
      - {alertname: NeoSetRecorderDiskLow, eval_time: 34m, exp_alerts: []}
      - alertname: NeoSetRecorderDiskLow
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, job: neoset-recorder}
            exp_annotations:
              summary: The journal disk of recorder a has only 50MiB free.
              runbook: Expand the journal PVC, or remove other files from its disk. A lower --journal-retention frees no disk space.
      - {alertname: NeoSetRecorderWatchFailing, eval_time: 34m, exp_alerts: []}
      - alertname: NeoSetRecorderWatchFailing
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, job: neoset-recorder}
            exp_annotations:
              summary: Recorder a keeps failing to list or watch.
              runbook: Its log names the resource. Add the missing RBAC rule, or check the API server.
