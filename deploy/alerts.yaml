# SPDX-License-Identifier: Apache-2.0
#
# Prometheus alert rules; see docs/monitoring.md.
#
# The labels `cluster` and `namespace` tell controllers apart, so that a healthy one does not hide another's failure.
# Either label may be absent. No rule matches __name__ with a regular expression, which Google's managed Prometheus rejects.
groups:
  - name: neoset-controller
    rules:
      # A controller whose pods are all Pending has no series. If another leads, it is expected for an hour, because it may have been
      # uninstalled; that needs the label `namespace`. If none leads, absent() gives one alert that does not end.
      - alert: NeoSetNoLeader
        expr: >-
          group by (cluster, namespace) (
          neoset_leading or up{job="neoset-metrics"} or (last_over_time(neoset_leading{namespace!=""}[1h]) and on () neoset_leading == 1))
          unless on (cluster, namespace) neoset_leading == 1
          or on () absent(neoset_leading == 1)
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: No neoset controller leads{{ with $labels.namespace }} in namespace {{ . }}{{ end }}, so new pods of NeoSets do not become Ready.
          runbook: Run `kubectl get pods -A -l app.kubernetes.io/name=neoset-controller` and read their logs.
      - alert: NeoSetTwoLeaders
        expr: neoset_other_leaders > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: Controller {{ $labels.instance }} and another one manage the same objects under different Leases.
          runbook: Stop the other controller; the log names its Lease and holder.
      - alert: NeoSetEvictionWebhookUnreachable
        expr: neoset_eviction_webhook_reachable == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The API server does not reach the eviction webhook of controller {{ $labels.instance }}, so drains do not switch over.
          runbook: Read the controller's log. Check the certificate, and that firewalls and NetworkPolicies admit the API server to the chart's evictionHooks.port, by default 10250.
      - alert: NeoSetReplicaDown
        expr: up{job="neoset-metrics"} == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Controller {{ $labels.instance }} cannot be scraped, so there may be no standby.
          runbook: Describe its pod, and check its node and journal PVC.
      # A Pending pod has no address, so it is not even a scrape target.
      - alert: NeoSetStandbyMissing
        expr: >-
          count by (cluster, namespace) (up{job="neoset-metrics"}) == 1
          and max_over_time(count by (cluster, namespace) (neoset_leading)[7d:5m]) > 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A neoset controller replica is gone{{ with $labels.namespace }} from namespace {{ . }}{{ end }}, so no standby can take over.
          runbook: Run `kubectl get pods -A -l app.kubernetes.io/name=neoset-controller`, then describe the one that is Pending.
      # The limit of 2 GiB keeps a large shared disk from alerting early.
      - alert: NeoSetJournalDiskLow
        expr: >-
          neoset_journal_disk_available_bytes{job!="neoset-recorder"} < 64 * 2^20
          or (neoset_journal_disk_available_bytes{job!="neoset-recorder"} < 0.15 * neoset_journal_disk_size_bytes < 2 * 2^30)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The journal disk of controller {{ $labels.instance }} has only {{ $value | humanize1024 }}B free.
          runbook: Expand the journal PVC, or remove other files from its disk. A lower --journal-retention frees no disk space.
      - alert: NeoSetJournalDamaged
        expr: neoset_journal_damaged{job!="neoset-recorder"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The journal of controller {{ $labels.instance }} is damaged, and grows until its disk is full.
          runbook: Save a copy with `neoset-audit backup`, then give this replica an empty journal by deleting its PVC and pod.
      - alert: NeoSetJournalUnwritable
        expr: neoset_journal_well{job!="neoset-recorder"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: The journal of controller {{ $labels.instance }} is full or its disk does not respond.
          runbook: Read the controller's log, then expand the journal PVC. Never delete the -wal file.
      - alert: NeoSetStepInDoubt
        expr: neoset_steps_parked > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Controller {{ $labels.instance }} cannot tell whether a write was applied.
          runbook: Run `neoset-audit in-doubt` in its pod, inspect the object, then run `neosetctl settle`.
      - alert: NeoSetObjectSkipped
        expr: neoset_object_skipped == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Controller {{ $labels.instance }} skips {{ $labels.kind }} {{ $labels.namespace }}/{{ $labels.name }}, which kept crashing it.
          runbook: Report the bug with the controller's log. To try again, change the object's spec or an annotation.
      - alert: NeoSetAPIErrors
        expr: >-
          sum by (cluster, instance) (rate(neoset_api_errors_total[5m]))
          / sum by (cluster, instance) (rate(neoset_api_request_duration_seconds_count[5m])) > 0.2
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Over 20% of the API requests of controller {{ $labels.instance }} fail.
          runbook: Graph neoset_api_errors_total by reason. For denied, check RBAC and quotas; otherwise the API server and its webhooks.
      - alert: NeoSetWatchFailing
        expr: increase(neoset_watch_errors_total{job!="neoset-recorder"}[5m]) > 2
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Controller {{ $labels.instance }} keeps failing to list or watch.
          runbook: Its log names the resource. Apply the missing CRD or RBAC rule, or check the API server.
  # One group, because the recording rules must be evaluated just before the alerts.
  - name: neoset-workloads
    rules:
      # Only the leader reports an object. These were reported lately by a replica that has since lost or gained the lead.
      - record: neoset:objects_in_failover
        expr: >-
          group by (cluster, namespace, name) (
          (last_over_time(neoset_set_stalled[3m]) or last_over_time(neoset_release_stalled[3m])
          or last_over_time(neoset_statefulset_volume_state[3m]))
          unless on (cluster, instance) (neoset_leading == 1 unless changes(neoset_epoch[3m]) > 0))
      # Each alert ends with its series of this rule, so that it does not start anew. A pending alert lasts until the new leader
      # reports the object. A firing alert lasts through the failover, while the new leader confirms the cause.
      - record: neoset:alerts_in_failover
        expr: >-
          group by (alertname, cluster, namespace, name, kind, component, cronjob) (
          ALERTS{alertstate="firing"} or ALERTS unless on (cluster, namespace, name)
          (neoset_set_stalled or neoset_release_stalled or neoset_statefulset_volume_state))
          and on (cluster, namespace, name) neoset:objects_in_failover
      - alert: NeoSetDown
        expr: >-
          max by (cluster, namespace, name) (neoset_set_replicas_ready) == 0
          and max by (cluster, namespace, name) (neoset_set_replicas_desired) > 0
          or ignoring (alertname) neoset:alerts_in_failover{alertname="NeoSetDown"}
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: NeoSet {{ $labels.namespace }}/{{ $labels.name }} has no Ready pod.
          runbook: Run `neosetctl -n {{ $labels.namespace }} why {{ $labels.name }}`, then describe the pods.
      - alert: NeoSetMajorityDown
        expr: >-
          max by (cluster, namespace, name) (neoset_set_majority_lost) == 1
          or ignoring (alertname) neoset:alerts_in_failover{alertname="NeoSetMajorityDown"}
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: Half or more of the pods of NeoSet {{ $labels.namespace }}/{{ $labels.name }} are not Ready, so its database may have no quorum.
          runbook: Run `neosetctl -n {{ $labels.namespace }} why {{ $labels.name }}`, then describe the pods.
      - alert: NeoSetNoPrimary
        expr: >-
          max by (cluster, namespace, name) (neoset_set_primary_missing) == 1
          or ignoring (alertname) neoset:alerts_in_failover{alertname="NeoSetNoPrimary"}
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: NeoSet {{ $labels.namespace }}/{{ $labels.name }} has no Ready primary.
          runbook: Run `neosetctl -n {{ $labels.namespace }} why {{ $labels.name }}`, then check the database and the pods' labels.
      - alert: NeoSetTooManyPrimaries
        expr: >-
          max by (cluster, namespace, name) (neoset_set_excess_primaries) > 0
          or ignoring (alertname) neoset:alerts_in_failover{alertname="NeoSetTooManyPrimaries"}
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: NeoSet {{ $labels.namespace }}/{{ $labels.name }} has more Ready primaries than primary.count, so writes can be lost.
          runbook: Run `neosetctl -n {{ $labels.namespace }} why {{ $labels.name }}`, then check the database and the pods' labels.
      - alert: NeoSetStalled
        expr: >-
          max by (cluster, namespace, name) (neoset_set_stalled) == 1
          or ignoring (alertname) neoset:alerts_in_failover{alertname="NeoSetStalled"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: NeoSet {{ $labels.namespace }}/{{ $labels.name }} cannot make progress.
          runbook: Run `neosetctl -n {{ $labels.namespace }} why {{ $labels.name }}`, which names the cause and the next command.
      - alert: NeoSetReplicasNotReady
        expr: >-
          max by (cluster, namespace, name) (neoset_set_replicas_desired - neoset_set_replicas_ready) > 0
          unless max by (cluster, namespace, name) (changes(neoset_set_replicas_updated[10m])) > 0
          or ignoring (alertname) neoset:alerts_in_failover{alertname="NeoSetReplicasNotReady"}
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: NeoSet {{ $labels.namespace }}/{{ $labels.name }} has pods that are not Ready.
          runbook: Run `neosetctl -n {{ $labels.namespace }} why {{ $labels.name }}`, then describe the pods.
      - alert: NeoSetRolloutSlow
        expr: >-
          max by (cluster, namespace, name) (neoset_set_rollout_age_seconds * neoset_set_progressing) > 3600
          unless max by (cluster, namespace, name) (neoset_set_awaiting_turn) == 1
          or ignoring (alertname) neoset:alerts_in_failover{alertname="NeoSetRolloutSlow"}
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A rollout of NeoSet {{ $labels.namespace }}/{{ $labels.name }} has lasted over an hour.
          runbook: Run `neosetctl -n {{ $labels.namespace }} why {{ $labels.name }}` to see what it waits for.
      - alert: NeoSetVolumesNotExpanded
        expr: >-
          max by (cluster, namespace, name) (neoset_set_volume_state{state!~"AsLargeAsDeclared|Unverified|ShrinkRefused"})
          or ignoring (alertname) neoset:alerts_in_failover{alertname="NeoSetVolumesNotExpanded"}
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: The volumes of NeoSet {{ $labels.namespace }}/{{ $labels.name }} do not have their requested size.
          runbook: Run `kubectl -n {{ $labels.namespace }} describe neoset {{ $labels.name }}`, then describe the PVC that it names.
      - alert: StatefulSetVolumesNotExpanded
        expr: >-
          max by (cluster, namespace, name) (neoset_statefulset_volume_state{state!="AsLargeAsDeclared"})
          or ignoring (alertname) neoset:alerts_in_failover{alertname="StatefulSetVolumesNotExpanded"}
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: The volumes of StatefulSet {{ $labels.namespace }}/{{ $labels.name }} do not have the size that was deployed, or it is stuck terminating.
          runbook: Run `neosetctl -n {{ $labels.namespace }} why statefulset/{{ $labels.name }}`, then describe the PVC that it names.
      - alert: GitLabCoreStalled
        expr: >-
          max by (cluster, namespace, name) (neoset_release_stalled) == 1
          or ignoring (alertname) neoset:alerts_in_failover{alertname="GitLabCoreStalled"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: GitLabCore {{ $labels.namespace }}/{{ $labels.name }} cannot make progress.
          runbook: Run `neosetctl -n {{ $labels.namespace }} why gitlabcore/{{ $labels.name }}` and follow its advice.
      - alert: GitLabCoreComponentDown
        expr: >-
          max by (cluster, namespace, name, kind, component) (neoset_release_component_down) == 1
          or ignoring (alertname) neoset:alerts_in_failover{alertname="GitLabCoreComponentDown"}
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.kind }} {{ $labels.component }} of GitLabCore {{ $labels.namespace }}/{{ $labels.name }} has lost Ready replicas."
          runbook: Run `neosetctl -n {{ $labels.namespace }} why gitlabcore/{{ $labels.name }}` to see the cause.
      - alert: GitLabCoreCronJobFailed
        expr: >-
          max by (cluster, namespace, name, cronjob) (neoset_release_cronjob_failed) == 1
          or ignoring (alertname) neoset:alerts_in_failover{alertname="GitLabCoreCronJobFailed"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The last run of CronJob {{ $labels.cronjob }} of GitLabCore {{ $labels.namespace }}/{{ $labels.name }} did not succeed.
          runbook: Run `neosetctl -n {{ $labels.namespace }} why gitlabcore/{{ $labels.name }}` for the last success and how to retry.
      - alert: GitLabCoreReplicasNotReady
        expr: >-
          max by (cluster, namespace, name) (neoset_release_replicas_desired - neoset_release_replicas_ready) > 0
          unless max by (cluster, namespace, name) (changes(neoset_release_replicas_updated[10m])) > 0
          or ignoring (alertname) neoset:alerts_in_failover{alertname="GitLabCoreReplicasNotReady"}
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: GitLabCore {{ $labels.namespace }}/{{ $labels.name }} has pods that are not Ready.
          runbook: Run `neosetctl -n {{ $labels.namespace }} why gitlabcore/{{ $labels.name }}`, then describe the pods.
      - alert: GitLabCoreRolloutSlow
        expr: >-
          max by (cluster, namespace, name) (neoset_release_rollout_age_seconds * neoset_release_progressing) > 14400
          or ignoring (alertname) neoset:alerts_in_failover{alertname="GitLabCoreRolloutSlow"}
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A rollout of GitLabCore {{ $labels.namespace }}/{{ $labels.name }} has lasted over four hours.
          runbook: Run `neosetctl -n {{ $labels.namespace }} why gitlabcore/{{ $labels.name }}` to see what it waits for.
      - alert: GitLabCoreVolumesNotExpanded
        expr: >-
          max by (cluster, namespace, name) (neoset_release_volume_state{state!="Idle"})
          or ignoring (alertname) neoset:alerts_in_failover{alertname="GitLabCoreVolumesNotExpanded"}
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: The volumes of GitLabCore {{ $labels.namespace }}/{{ $labels.name }} do not have their requested size.
          runbook: Run `kubectl -n {{ $labels.namespace }} describe gitlabcore {{ $labels.name }}`, then describe the PVC that it names.
