# SPDX-License-Identifier: Apache-2.0
#
# Prometheus alert rules for --history-only; see ../docs/monitoring.md. No workload depends on a recorder, so none is critical.
groups:
  - name: neoset-recorder
    rules:
      # Each recorder is judged by itself, as NeoSetNoLeader in ../alerts.yaml judges a controller.
      - alert: NeoSetNotRecording
        expr: >-
          group by (cluster, namespace) (up{job="neoset-recorder"} or (last_over_time(up{job="neoset-recorder",namespace!=""}[1h])
          and on () (neoset_recording{job="neoset-recorder"} == 1 and neoset_journal_well == 1)))
          unless on (cluster, namespace) (neoset_recording{job="neoset-recorder"} == 1 and neoset_journal_well == 1)
          or on () absent(neoset_recording{job="neoset-recorder"} == 1 and neoset_journal_well == 1)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: No neoset recorder{{ with $labels.namespace }} in namespace {{ . }}{{ end }} writes to its journal, so the history of StatefulSets has a gap.
          runbook: Run `kubectl get pods -A -l app.kubernetes.io/name=neoset-controller,app.kubernetes.io/component=recorder` and read their logs.
      - alert: NeoSetRecorderDown
        expr: up{job="neoset-recorder"} == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Recorder {{ $labels.instance }} cannot be scraped, so its part of the history may be unreadable.
          runbook: Describe its pod, and check its node and journal PVC.
      - alert: NeoSetRecorderDiskLow
        expr: >-
          neoset_journal_disk_available_bytes{job="neoset-recorder"} < 64 * 2^20
          or (neoset_journal_disk_available_bytes{job="neoset-recorder"} < 0.15 * neoset_journal_disk_size_bytes < 2 * 2^30)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The journal disk of recorder {{ $labels.instance }} has only {{ $value | humanize1024 }}B free.
          runbook: Expand the journal PVC, or remove other files from its disk. A lower --journal-retention frees no disk space.
      - alert: NeoSetRecorderJournalDamaged
        expr: neoset_journal_damaged{job="neoset-recorder"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The journal of recorder {{ $labels.instance }} is damaged, and grows until its disk is full.
          runbook: Save a copy with `neoset-audit backup`, then give this replica an empty journal by deleting its PVC and pod.
      - alert: NeoSetRecorderWatchFailing
        expr: increase(neoset_watch_errors_total{job="neoset-recorder"}[5m]) > 2
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Recorder {{ $labels.instance }} keeps failing to list or watch.
          runbook: Its log names the resource. Add the missing RBAC rule, or check the API server.
