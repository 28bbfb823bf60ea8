# Alert rules for Prometheus; see docs/METRICS.md. After a change, run: promtool test rules alerts.test.yaml
groups:
  - name: remora
    rules:
      - alert: RemoraMemberDown
        expr: up{job=~"remora.*"} == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not answer scrapes. Check its process, and the credentials of the scrape."
      - alert: RemoraGroupUnavailable
        expr: max by (group) (remora_healthy) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Group {{ $labels.group }} has no member that serves. Run remora client status."
      # Dead members report nothing. So a group counts if it has reported within a day, or if its targets have its label.
      - alert: RemoraGroupSilent
        expr: >-
          (
            (group by (group) (last_over_time(remora_healthy[1d])) or group by (group) (up{job=~"remora.*", group!=""}))
            unless group by (group) (remora_healthy)
          )
          or on () absent(remora_healthy)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "No member of {{ with $labels.group }}group {{ . }}{{ else }}any group{{ end }} reports its health. Check the processes, and the scrape."
      - alert: RemoraMemberNotUp
        expr: remora_health{state="UP"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is degraded or does not serve. Run remora client status for the reason."
      - alert: RemoraLeaderChangesOften
        expr: max by (group) (increase(remora_log_terms_total[15m])) > 5
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Group {{ $labels.group }} had more than 5 leader changes in 15 minutes. Check pauses, disks and links."
      - alert: RemoraMemberLags
        expr: remora_log_lag > 1000
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} stays more than 1000 entries behind. Check its link and its disk."
      - alert: RemoraCommandsSlow
        expr: histogram_quantile(0.99, sum by (group, instance, le) (rate(remora_log_command_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "More than 1 % of the commands at {{ $labels.instance }} take over 500 ms."
      - alert: RemoraCommandsFail
        expr: rate(remora_log_command_failures_total[5m]) > 0.05 * rate(remora_log_command_seconds_count[5m])
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "More than 1 command fails for every 20 that succeed at {{ $labels.instance }}. Read its log."
      - alert: RemoraDiskSlow
        expr: histogram_quantile(0.99, sum by (group, instance, files, le) (rate(remora_disk_force_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "More than 1 % of the forced writes to the {{ $labels.files }} of {{ $labels.instance }} take over 100 ms."
      - alert: RemoraDiskHangs
        expr: remora_disk_force_pending_seconds > 5
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "A forced write to the {{ $labels.files }} of {{ $labels.instance }} does not return. Check that disk."
      - alert: RemoraDiskFills
        expr: remora_disk_free_bytes / remora_disk_capacity_bytes < 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The disk with the {{ $labels.files }} of {{ $labels.instance }} is more than 90 % full."
      - alert: RemoraDiskNearLimit
        expr: remora_disk_free_bytes < 2 * remora_disk_needed_bytes
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The disk of {{ $labels.instance }} will soon have no room for a snapshot. Free space, or enlarge it."
      - alert: RemoraSnapshotsPause
        expr: increase(remora_snapshot_pause_seconds_sum[1h]) / increase(remora_snapshot_pause_seconds_count[1h]) > 0.5
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Snapshots stop {{ $labels.instance }} for over 500 ms each. Make capture() of its state machine return sooner."
      - alert: RemoraHeapFills
        expr: min_over_time(remora_heap_used_bytes[15m]) / remora_heap_max_bytes > 0.85
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The heap of {{ $labels.instance }} stays more than 85 % full. Raise -Xmx, or delete data."
      - alert: RemoraStateNearLimit
        expr: max by (group) (remora_state_bytes / (remora_state_limit_bytes > 0)) > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Group {{ $labels.group }} uses more than 80 % of the limit on its state. Raise the limit, or delete data: the store has remora client list and delete --prefix."
      - alert: RemoraLiarReported
        expr: remora_log_liars > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} reports a Byzantine replica. Confirm that with remora client status, and replace the liar."
      - alert: RemoraCertificateExpires
        expr: remora_tls_certificate_expiry_seconds - time() < 14 * 86400
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The certificate {{ $labels.name }} of {{ $labels.instance }} expires within 14 days. Renew it with remora certificates."
      - alert: RemoraOrdererCertificateExpires
        expr: remora_certificate_expiry_seconds - time() < 14 * 86400
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires within 14 days."
      - alert: RemoraMetricsMissing
        expr: remora_metrics_missing == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot collect the part {{ $labels.part }} of its metrics. Its log has the reason."
