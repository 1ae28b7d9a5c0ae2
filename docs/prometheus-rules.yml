# Alerts for a shop that Prometheus scrapes at /metrics of the front-end. Processes that die are started again within seconds,
# so an alert is for what lasts. A machine that stands by for another one is well.
groups:
  - name: bazaar
    rules:
      - alert: BazaarUnreachable
        expr: up{job="bazaar"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          { summary: "No metrics from {{ $labels.instance }}: the shop does not answer, or it refuses the token." }
      - alert: BazaarNotReady
        expr: sum without (process) (bazaar_ready) == 0 unless sum without (process) (bazaar_standby) == 1
        for: 30s
        labels: { severity: critical }
        annotations: { summary: "The shop at {{ $labels.instance }} does not take orders: GET /ready says why." }
      - alert: BazaarNoLeader
        expr: >-
          sum without (process) (bazaar_process_up{process=~"order-.+"})
          unless sum without (process) (bazaar_leading) > 0 unless sum without (process) (bazaar_standby) == 1
          unless sum without (process) (bazaar_ready) == 1
        for: 30s
        labels: { severity: critical }
        annotations:
          { summary: "No order replica leads, and {{ $value }} of them answer: orders wait, and then get a 503." }
      - alert: BazaarProcessDown
        expr: bazaar_process_up == 0
        for: 1m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.process }} is down. With two order replicas down nobody can order." }
      - alert: BazaarRestarting
        expr: resets(process_uptime_seconds[10m]) > 3
        labels: { severity: warning }
        annotations:
          { summary: "{{ $labels.process }} was started {{ $value }} times in ten minutes: its log says why." }
      - alert: BazaarDiskFull
        expr: bazaar_disk_full == 1
        for: 1m
        labels: { severity: critical }
        annotations: { summary: "The disk of {{ $labels.process }} is full." }
      - alert: BazaarDiskFilling
        expr: bazaar_disk_free_bytes / bazaar_disk_size_bytes < 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          {
            summary: "{{ $value | humanizePercentage }} of the disk of {{ $labels.process }} are left. Without room nobody can order.",
          }
      - alert: BazaarCertificateEnds
        # Certificates are renewed when a third of their time is left, be that for three months or for six days.
        expr: >-
          bazaar_certificate_end_timestamp_seconds - time()
          < 0.2 * (bazaar_certificate_end_timestamp_seconds - bazaar_certificate_begin_timestamp_seconds)
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "The certificate of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}." }
      - alert: BazaarCertificateUnusable
        expr: bazaar_certificate_unusable == 1
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.instance }} still serves its old certificate: the new files are unusable." }
      - alert: BazaarBackupOld
        expr: time() - bazaar_last_backup_timestamp_seconds > 2 * 86400
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "The newest copy by bazaar backup is {{ $value | humanizeDuration }} old." }
      # Leave this one out if something else copies your shop, such as snapshots of its disk or of its database.
      - alert: BazaarNeverCopied
        # The shop sells, and did so two days ago. With `for: 2d`, each restart would begin the two days again.
        expr: >-
          sum without (process) (max_over_time(bazaar_ready[1h])) == 1
          and sum without (process) (max_over_time(bazaar_ready[5d] offset 2d)) == 1
          unless sum without (process) (last_over_time(bazaar_last_backup_timestamp_seconds[1h]))
        labels: { severity: warning }
        annotations: { summary: "The shop at {{ $labels.instance }} was never copied by bazaar backup." }
      - alert: BazaarClockBehind
        expr: bazaar_clock_behind_seconds > 60
        for: 1m
        labels: { severity: warning }
        annotations:
          { summary: "The clock is {{ $value | humanizeDuration }} behind the newest order: run bazaar clock." }
      - alert: BazaarClockJumped
        expr: increase(bazaar_clock_jumps_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          { summary: "The clock of {{ $labels.process }} has jumped. If it is wrong now, sales get wrong days." }
      - alert: BazaarBehind
        expr: bazaar_log_lag > 10000
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $labels.process }} is {{ $value }} log entries behind, and does not catch up." }
      - alert: BazaarFailing
        expr: >-
          sum without (process, http_request_method, http_route, http_response_status_code)
          (rate(http_server_request_duration_seconds_count{http_response_status_code=~"5..",http_route!="/ready"}[5m])) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations: { summary: "{{ $value | humanize }} requests a second fail." }
      - alert: BazaarHookStuck
        expr: bazaar_hooks_stuck > 0 and on (instance) sum by (instance) (bazaar_leading) > 0
        for: 1h
        labels: { severity: warning }
        annotations: { summary: "A receiver takes no changes of orders: bazaar hooks says why." }
      - alert: BazaarNeedsAttention
        # The kinds that are left out have rules of their own above.
        expr: >-
          max without (process) (bazaar_alerts{kind!~"backup-missing|disk-low|replica-down|webhook-stuck"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          { summary: "Open {{ $labels.kind }} alerts: {{ $value }}. See Home in the admin, or run bazaar status." }
