# promtool test rules alerts.test.yaml
# Each alert must fire for the group "bad", and not for "good". A series has one value a minute.
rule_files: [alerts.yaml]
tests:
  - interval: 1m
    input_series:
      - { series: 'up{group="bad",instance="a",job="remora"}', values: '0+0x40' }
      - { series: 'up{group="good",instance="b",job="remora"}', values: '1 0 1+0x38' }
    alert_rule_test:
      - alertname: RemoraMemberDown
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, group: bad, instance: a, job: remora }
            exp_annotations:
              summary: "a does not answer scrapes. Check its process, and the credentials of the scrape."
  - interval: 1m
    input_series:
      - { series: 'remora_healthy{group="bad",instance="a"}', values: '0+0x40' }
      - { series: 'remora_healthy{group="bad",instance="a",process="2"}', values: '0+0x40' }
      - { series: 'remora_healthy{group="good",instance="b"}', values: '1+0x40' }
      - { series: 'remora_healthy{group="good",instance="b",process="2"}', values: '0+0x40' }
    alert_rule_test:
      - alertname: RemoraGroupUnavailable
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: critical, group: bad }
            exp_annotations:
              summary: "Group bad has no member that serves. Run remora client status."
  - interval: 1m
    input_series:
      - { series: 'remora_healthy{group="bad",instance="a"}', values: '1+0x9 stale' }
      - { series: 'up{group="never",instance="d",job="remora"}', values: '0+0x40' }
      - { series: 'remora_healthy{group="good",instance="b"}', values: '1+0x40' }
      - { series: 'remora_healthy{group="good",instance="c"}', values: '1+0x9 stale' }
      - { series: 'up{group="good",instance="c",job="remora"}', values: '1+0x9 0+0x30' }
      - { series: 'up{instance="a",job="remora"}', values: '1+0x9 0+0x30' }
    alert_rule_test:
      - alertname: RemoraGroupSilent
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: critical, group: bad }
            exp_annotations:
              summary: "No member of group bad reports its health. Check the processes, and the scrape."
          - exp_labels: { severity: critical, group: never }
            exp_annotations:
              summary: "No member of group never reports its health. Check the processes, and the scrape."
  - interval: 1m
    input_series:
      - { series: 'up{instance="a",job="other"}', values: '0+0x40' }
    alert_rule_test:
      - alertname: RemoraGroupSilent
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: "No member of any group reports its health. Check the processes, and the scrape."
  - interval: 1m
    input_series:
      - { series: 'remora_health{group="bad",instance="a",state="UP"}', values: '0+0x40' }
      - { series: 'remora_health{group="bad",instance="a",state="BEHIND"}', values: '1+0x40' }
      - { series: 'remora_health{group="good",instance="b",state="UP"}', values: '1+0x28 0+0x12' }
      - { series: 'remora_health{group="good",instance="b",state="BEHIND"}', values: '0+0x40' }
    alert_rule_test:
      - alertname: RemoraMemberNotUp
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, group: bad, instance: a, state: UP }
            exp_annotations:
              summary: "a is degraded or does not serve. Run remora client status for the reason."
  - interval: 1m
    input_series:
      - { series: 'remora_log_terms_total{group="bad",instance="a"}', values: '0+1x40' }
      - { series: 'remora_log_terms_total{group="good",instance="b"}', values: '1+0x20 4+0x20' }
    alert_rule_test:
      - alertname: RemoraLeaderChangesOften
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, group: bad }
            exp_annotations:
              summary: "Group bad had more than 5 leader changes in 15 minutes. Check pauses, disks and links."
  - interval: 1m
    input_series:
      - { series: 'remora_log_lag{group="bad",instance="a"}', values: '5000+0x40' }
      - { series: 'remora_log_lag{group="good",instance="b"}', values: '0+0x25 5000+0x15' }
    alert_rule_test:
      - alertname: RemoraMemberLags
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, group: bad, instance: a }
            exp_annotations:
              summary: "a stays more than 1000 entries behind. Check its link and its disk."
  - interval: 1m
    input_series:
      - { series: 'remora_log_command_seconds_bucket{group="bad",instance="a",le="0.5"}', values: '0+50x40' }
      - { series: 'remora_log_command_seconds_bucket{group="bad",instance="a",le="1"}', values: '0+100x40' }
      - { series: 'remora_log_command_seconds_bucket{group="bad",instance="a",le="+Inf"}', values: '0+100x40' }
      - { series: 'remora_log_command_seconds_bucket{group="good",instance="b",le="0.5"}', values: '0+100x40' }
      - { series: 'remora_log_command_seconds_bucket{group="good",instance="b",le="1"}', values: '0+100x40' }
      - { series: 'remora_log_command_seconds_bucket{group="good",instance="b",le="+Inf"}', values: '0+100x40' }
    alert_rule_test:
      - alertname: RemoraCommandsSlow
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, group: bad, instance: a }
            exp_annotations:
              summary: "More than 1 % of the commands at a take over 500 ms."
  - interval: 1m
    input_series:
      - { series: 'remora_log_command_failures_total{group="bad",instance="a"}', values: '0+10x40' }
      - { series: 'remora_log_command_seconds_count{group="bad",instance="a"}', values: '0+100x40' }
      - { series: 'remora_log_command_failures_total{group="good",instance="b"}', values: '0+1x40' }
      - { series: 'remora_log_command_seconds_count{group="good",instance="b"}', values: '0+100x40' }
    alert_rule_test:
      - alertname: RemoraCommandsFail
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, group: bad, instance: a }
            exp_annotations:
              summary: "More than 1 command fails for every 20 that succeed at a. Read its log."
  - interval: 1m
    input_series:
      - { series: 'remora_disk_force_seconds_bucket{group="bad",instance="a",files="journal",le="0.1"}', values: '0+50x40' }
      - { series: 'remora_disk_force_seconds_bucket{group="bad",instance="a",files="journal",le="0.25"}', values: '0+100x40' }
      - { series: 'remora_disk_force_seconds_bucket{group="bad",instance="a",files="journal",le="+Inf"}', values: '0+100x40' }
      - { series: 'remora_disk_force_seconds_bucket{group="good",instance="b",files="journal",le="0.1"}', values: '0+100x40' }
      - { series: 'remora_disk_force_seconds_bucket{group="good",instance="b",files="journal",le="0.25"}', values: '0+100x40' }
      - { series: 'remora_disk_force_seconds_bucket{group="good",instance="b",files="journal",le="+Inf"}', values: '0+100x40' }
    alert_rule_test:
      - alertname: RemoraDiskSlow
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, group: bad, instance: a, files: journal }
            exp_annotations:
              summary: "More than 1 % of the forced writes to the journal of a take over 100 ms."
  - interval: 1m
    input_series:
      - { series: 'remora_disk_force_pending_seconds{group="bad",instance="a",files="journal"}', values: '0+60x40' }
      - { series: 'remora_disk_force_pending_seconds{group="good",instance="b",files="journal"}', values: '0.01+0x40' }
    alert_rule_test:
      - alertname: RemoraDiskHangs
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: critical, group: bad, instance: a, files: journal }
            exp_annotations:
              summary: "A forced write to the journal of a does not return. Check that disk."
  - interval: 1m
    input_series:
      - { series: 'remora_disk_free_bytes{group="bad",instance="a",files="journal"}', values: '9+0x40' }
      - { series: 'remora_disk_capacity_bytes{group="bad",instance="a",files="journal"}', values: '100+0x40' }
      - { series: 'remora_disk_free_bytes{group="good",instance="b",files="journal"}', values: '11+0x40' }
      - { series: 'remora_disk_capacity_bytes{group="good",instance="b",files="journal"}', values: '100+0x40' }
    alert_rule_test:
      - alertname: RemoraDiskFills
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, group: bad, instance: a, files: journal }
            exp_annotations:
              summary: "The disk with the journal of a is more than 90 % full."
  - interval: 1m
    input_series:
      - { series: 'remora_disk_free_bytes{group="bad",instance="a",files="store"}', values: '19+0x40' }
      - { series: 'remora_disk_free_bytes{group="bad",instance="a",files="journal"}', values: '19+0x40' }
      - { series: 'remora_disk_needed_bytes{group="bad",instance="a",files="store"}', values: '10+0x40' }
      - { series: 'remora_disk_free_bytes{group="good",instance="b",files="store"}', values: '21+0x40' }
      - { series: 'remora_disk_needed_bytes{group="good",instance="b",files="store"}', values: '10+0x40' }
    alert_rule_test:
      - alertname: RemoraDiskNearLimit
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: critical, group: bad, instance: a, files: store }
            exp_annotations:
              summary: "The disk of a will soon have no room for a snapshot. Free space, or enlarge it."
  - interval: 1m
    input_series:
      - { series: 'remora_snapshot_pause_seconds_sum{group="bad",instance="a"}', values: '0+2x40' }
      - { series: 'remora_snapshot_pause_seconds_count{group="bad",instance="a"}', values: '0+1x40' }
      - { series: 'remora_snapshot_pause_seconds_sum{group="good",instance="b"}', values: '0+0.1x40' }
      - { series: 'remora_snapshot_pause_seconds_count{group="good",instance="b"}', values: '0+1x40' }
    alert_rule_test:
      - alertname: RemoraSnapshotsPause
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, group: bad, instance: a }
            exp_annotations:
              summary: "Snapshots stop a for over 500 ms each. Make capture() of its state machine return sooner."
  - interval: 1m
    input_series:
      - { series: 'remora_heap_used_bytes{group="bad",instance="a"}', values: '90+0x40' }
      - { series: 'remora_heap_max_bytes{group="bad",instance="a"}', values: '100+0x40' }
      - { series: 'remora_heap_used_bytes{group="good",instance="b"}', values: '90+0x19 30 90+0x20' }
      - { series: 'remora_heap_max_bytes{group="good",instance="b"}', values: '100+0x40' }
    alert_rule_test:
      - alertname: RemoraHeapFills
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, group: bad, instance: a }
            exp_annotations:
              summary: "The heap of a stays more than 85 % full. Raise -Xmx, or delete data."
  - interval: 1m
    input_series:
      - { series: 'remora_state_bytes{group="bad",instance="a"}', values: '81+0x40' }
      - { series: 'remora_state_limit_bytes{group="bad",instance="a"}', values: '100+0x40' }
      - { series: 'remora_state_bytes{group="bad",instance="a",process="2"}', values: '1+0x40' }
      - { series: 'remora_state_limit_bytes{group="bad",instance="a",process="2"}', values: '0+0x40' }
      - { series: 'remora_state_bytes{group="good",instance="b"}', values: '79+0x40' }
      - { series: 'remora_state_limit_bytes{group="good",instance="b"}', values: '100+0x40' }
      - { series: 'remora_state_bytes{group="good",instance="b",process="2"}', values: '1+0x40' }
      - { series: 'remora_state_limit_bytes{group="good",instance="b",process="2"}', values: '0+0x40' }
    alert_rule_test:
      - alertname: RemoraStateNearLimit
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, group: bad }
            exp_annotations:
              summary: "Group bad uses more than 80 % of the limit on its state. Raise the limit, or delete data: the store has remora client list and delete --prefix."
  - interval: 1m
    input_series:
      - { series: 'remora_log_liars{group="bad",instance="a"}', values: '1+0x40' }
      - { series: 'remora_log_liars{group="good",instance="b"}', values: '0+0x40' }
    alert_rule_test:
      - alertname: RemoraLiarReported
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: critical, group: bad, instance: a }
            exp_annotations:
              summary: "a reports a Byzantine replica. Confirm that with remora client status, and replace the liar."
  - interval: 1m
    input_series:
      - { series: 'remora_certificate_expiry_seconds{group="bad",instance="a"}', values: '86400+0x40' }
      - { series: 'remora_certificate_expiry_seconds{group="good",instance="b"}', values: '8640000+0x40' }
    alert_rule_test:
      - alertname: RemoraOrdererCertificateExpires
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, group: bad, instance: a }
            exp_annotations:
              summary: "A certificate of a expires within 14 days."
  - interval: 1m
    input_series:
      - { series: 'remora_tls_certificate_expiry_seconds{group="bad",instance="a",name="process-1"}', values: '86400+0x40' }
      - { series: 'remora_tls_certificate_expiry_seconds{group="good",instance="b",name="process-1"}', values: '8640000+0x40' }
    alert_rule_test:
      - alertname: RemoraCertificateExpires
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, group: bad, instance: a, name: process-1 }
            exp_annotations:
              summary: "The certificate process-1 of a expires within 14 days. Renew it with remora certificates."
  - interval: 1m
    input_series:
      - { series: 'remora_metrics_missing{group="bad",instance="a",part="disk"}', values: '1+0x40' }
      - { series: 'remora_metrics_missing{group="good",instance="b",part="disk"}', values: '0+0x29 1 0+0x10' }
    alert_rule_test:
      - alertname: RemoraMetricsMissing
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, group: bad, instance: a, part: disk }
            exp_annotations:
              summary: "a cannot collect the part disk of its metrics. Its log has the reason."
