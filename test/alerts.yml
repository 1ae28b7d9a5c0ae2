# What `promtool test rules` has the alerts of docs/prometheus-rules.yml judge. `a` sells, `b` stands by.
rule_files: [../docs/prometheus-rules.yml]
evaluation_interval: 1m
tests:
  - name: a healthy pair of machines sets off nothing within an hour
    interval: 1m
    input_series:
      - { series: 'up{job="bazaar",instance="a"}', values: "1x90" }
      - { series: 'up{job="bazaar",instance="b"}', values: "1x90" }
      - { series: 'bazaar_ready{instance="a",process="frontend-1"}', values: "1x90" }
      - { series: 'bazaar_ready{instance="b",process="frontend-1"}', values: "0x90" }
      - { series: 'bazaar_standby{instance="a",process="frontend-1"}', values: "0x90" }
      - { series: 'bazaar_standby{instance="b",process="frontend-1"}', values: "1x90" }
      - { series: 'bazaar_process_up{instance="a",process="order-1"}', values: "1x90" }
      - { series: 'bazaar_process_up{instance="b",process="order-1"}', values: "1x90" }
      - { series: 'bazaar_leading{instance="a",process="order-1"}', values: "1x90" }
      - { series: 'bazaar_leading{instance="b",process="order-1"}', values: "0x90" }
      - { series: 'process_uptime_seconds{instance="a",process="order-1"}', values: "0+60x90" }
      - { series: 'bazaar_disk_full{instance="a",process="order-1"}', values: "0x90" }
      - { series: 'bazaar_disk_free_bytes{instance="a",process="order-1"}', values: "50x90" }
      - { series: 'bazaar_disk_size_bytes{instance="a",process="order-1"}', values: "100x90" }
      - { series: 'bazaar_clock_behind_seconds{instance="a",process="order-1"}', values: "0x90" }
      - { series: 'bazaar_log_lag{instance="a",process="order-1"}', values: "3x90" }
      - { series: 'bazaar_last_backup_timestamp_seconds{instance="a",process="frontend-1"}', values: "0x90" }
      # For six days, the first of which is not over.
      - { series: 'bazaar_certificate_begin_timestamp_seconds{instance="a",process="frontend-1"}', values: "0x90" }
      - { series: 'bazaar_certificate_end_timestamp_seconds{instance="a",process="frontend-1"}', values: "518400x90" }
      # The load balancer asks every 5 s whether the second machine is ready.
      - series: 'http_server_request_duration_seconds_count{instance="b",http_route="/ready",http_response_status_code="503"}'
        values: "0+12x90"
    alert_rule_test:
      - { eval_time: 1h, alertname: BazaarUnreachable, exp_alerts: [] }
      - { eval_time: 1h, alertname: BazaarNotReady, exp_alerts: [] }
      - { eval_time: 1h, alertname: BazaarNoLeader, exp_alerts: [] }
      - { eval_time: 1h, alertname: BazaarProcessDown, exp_alerts: [] }
      - { eval_time: 1h, alertname: BazaarRestarting, exp_alerts: [] }
      - { eval_time: 1h, alertname: BazaarDiskFull, exp_alerts: [] }
      - { eval_time: 1h, alertname: BazaarDiskFilling, exp_alerts: [] }
      - { eval_time: 1h, alertname: BazaarCertificateEnds, exp_alerts: [] }
      - { eval_time: 1h, alertname: BazaarBackupOld, exp_alerts: [] }
      - { eval_time: 1h, alertname: BazaarNeverCopied, exp_alerts: [] }
      - { eval_time: 1h, alertname: BazaarClockBehind, exp_alerts: [] }
      - { eval_time: 1h, alertname: BazaarBehind, exp_alerts: [] }
      - { eval_time: 1h, alertname: BazaarFailing, exp_alerts: [] }
  - name: the shop does not answer, or refuses the token
    interval: 1m
    input_series:
      - { series: 'up{job="bazaar",instance="a"}', values: "0x20" }
    alert_rule_test:
      - eval_time: 10m
        alertname: BazaarUnreachable
        exp_alerts:
          [
            {
              exp_labels: { severity: critical, job: bazaar, instance: a },
              exp_annotations: { summary: "No metrics from a: the shop does not answer, or it refuses the token." },
            },
          ]
  - name: the shop takes no orders
    interval: 1m
    input_series:
      - { series: 'bazaar_ready{instance="a",process="frontend-1"}', values: "0x20" }
      - { series: 'bazaar_standby{instance="a",process="frontend-1"}', values: "0x20" }
    alert_rule_test:
      - eval_time: 10m
        alertname: BazaarNotReady
        exp_alerts:
          [
            {
              exp_labels: { severity: critical, instance: a },
              exp_annotations: { summary: "The shop at a does not take orders: GET /ready says why." },
            },
          ]
  - name: every replica is paused, so that none tells whether it leads
    interval: 1m
    input_series:
      - { series: 'bazaar_process_up{instance="a",process="order-1"}', values: "0x20" }
      - { series: 'bazaar_process_up{instance="a",process="order-2"}', values: "0x20" }
    alert_rule_test:
      - eval_time: 10m
        alertname: BazaarNoLeader
        exp_alerts:
          [
            {
              exp_labels: { severity: critical, instance: a },
              exp_annotations:
                { summary: "No order replica leads, and 0 of them answer: orders wait, and then get a 503." },
            },
          ]
  - name: a process is down
    interval: 1m
    input_series:
      - { series: 'bazaar_process_up{instance="a",process="catalog-1"}', values: "0x20" }
    alert_rule_test:
      - eval_time: 10m
        alertname: BazaarProcessDown
        exp_alerts:
          [
            {
              exp_labels: { severity: warning, instance: a, process: catalog-1 },
              exp_annotations: { summary: "catalog-1 is down. With two order replicas down nobody can order." },
            },
          ]
  - name: a process dies again and again
    interval: 1m
    input_series:
      - { series: 'process_uptime_seconds{instance="a",process="order-1"}', values: "9 8 7 6 5 4 4 4 4 4 4" }
    alert_rule_test:
      - eval_time: 10m
        alertname: BazaarRestarting
        exp_alerts:
          [
            {
              exp_labels: { severity: warning, instance: a, process: order-1 },
              exp_annotations: { summary: "order-1 was started 5 times in ten minutes: its log says why." },
            },
          ]
  - name: the disk is full
    interval: 1m
    input_series:
      - { series: 'bazaar_disk_full{instance="a",process="order-1"}', values: "1x20" }
    alert_rule_test:
      - eval_time: 10m
        alertname: BazaarDiskFull
        exp_alerts:
          [
            {
              exp_labels: { severity: critical, instance: a, process: order-1 },
              exp_annotations: { summary: "The disk of order-1 is full." },
            },
          ]
  - name: the disk fills
    interval: 1m
    input_series:
      - { series: 'bazaar_disk_free_bytes{instance="a",process="order-1"}', values: "5x20" }
      - { series: 'bazaar_disk_size_bytes{instance="a",process="order-1"}', values: "100x20" }
    alert_rule_test:
      - eval_time: 10m
        alertname: BazaarDiskFilling
        exp_alerts:
          [
            {
              exp_labels: { severity: warning, instance: a, process: order-1 },
              exp_annotations: { summary: "5% of the disk of order-1 are left. Without room nobody can order." },
            },
          ]
  - name: the certificate ends
    interval: 1m
    input_series:
      - {
          series: 'bazaar_certificate_begin_timestamp_seconds{instance="a",process="frontend-1"}',
          values: "-431400x20",
        }
      - { series: 'bazaar_certificate_end_timestamp_seconds{instance="a",process="frontend-1"}', values: "87000x20" }
    alert_rule_test:
      - eval_time: 10m
        alertname: BazaarCertificateEnds
        exp_alerts:
          [
            {
              exp_labels: { severity: warning, instance: a, process: frontend-1 },
              exp_annotations: { summary: "The certificate of a ends in 1d 0h 0m 0s." },
            },
          ]
  - name: a certificate was renewed without its key
    interval: 1m
    input_series:
      - { series: 'bazaar_certificate_unusable{instance="a",process="frontend-1"}', values: "1x20" }
      - { series: 'bazaar_certificate_unusable{instance="b",process="frontend-1"}', values: "0x8 1 0x10" }
    alert_rule_test:
      - eval_time: 10m
        alertname: BazaarCertificateUnusable
        exp_alerts:
          [
            {
              exp_labels: { severity: warning, instance: a, process: frontend-1 },
              exp_annotations: { summary: "a cannot start again: its certificate and key do not fit." },
            },
          ]
  - name: nobody made a copy for days
    interval: 1m
    input_series:
      - { series: 'bazaar_last_backup_timestamp_seconds{instance="a",process="frontend-1"}', values: "-200000x20" }
    alert_rule_test:
      - eval_time: 10m
        alertname: BazaarBackupOld
        exp_alerts:
          [
            {
              exp_labels: { severity: warning, instance: a, process: frontend-1 },
              exp_annotations: { summary: "The newest copy by bazaar backup is 2d 7h 43m 20s old." },
            },
          ]
  - name: nobody ever made a copy of a shop that restarts daily
    interval: 1m
    input_series:
      - { series: 'bazaar_ready{instance="a",process="frontend-1"}', values: "1x1400 stale _x9 0 1x1400 0 0 1x300" }
      - { series: 'bazaar_ready{instance="b",process="frontend-1"}', values: "0x3100" }
      - { series: 'bazaar_ready{instance="c",process="frontend-1"}', values: "1x3100" }
      - { series: 'bazaar_last_backup_timestamp_seconds{instance="c",process="frontend-1"}', values: "90000x3100" }
    alert_rule_test:
      - { eval_time: 47h, alertname: BazaarNeverCopied, exp_alerts: [] }
      - eval_time: 50h
        alertname: BazaarNeverCopied
        exp_alerts:
          [
            {
              exp_labels: { severity: warning, instance: a },
              exp_annotations: { summary: "The shop at a was never copied by bazaar backup." },
            },
          ]
  - name: the clock was set back
    interval: 1m
    input_series:
      - { series: 'bazaar_clock_behind_seconds{instance="a",process="order-1"}', values: "3600x20" }
    alert_rule_test:
      - eval_time: 10m
        alertname: BazaarClockBehind
        exp_alerts:
          [
            {
              exp_labels: { severity: warning, instance: a, process: order-1 },
              exp_annotations: { summary: "The clock is 1h 0m 0s behind the newest order: run bazaar clock." },
            },
          ]
  - name: the clock jumps
    interval: 1m
    input_series:
      - { series: 'bazaar_clock_jumps_total{instance="a",process="order-1"}', values: "0x5 1x90" }
    alert_rule_test:
      - { eval_time: 4m, alertname: BazaarClockJumped, exp_alerts: [] }
      - { eval_time: 80m, alertname: BazaarClockJumped, exp_alerts: [] }
      - eval_time: 10m
        alertname: BazaarClockJumped
        exp_alerts:
          - exp_labels: { severity: warning, instance: a, process: order-1 }
            exp_annotations: { summary: "The clock of order-1 has jumped. If it is wrong now, sales get wrong days." }
  - name: a replica does not catch up
    interval: 1m
    input_series:
      - { series: 'bazaar_log_lag{instance="a",process="order-1"}', values: "20000x20" }
    alert_rule_test:
      - eval_time: 10m
        alertname: BazaarBehind
        exp_alerts:
          [
            {
              exp_labels: { severity: warning, instance: a, process: order-1 },
              exp_annotations: { summary: "order-1 is 20000 log entries behind, and does not catch up." },
            },
          ]
  - name: requests fail
    interval: 1m
    input_series:
      - {
          series: 'http_server_request_duration_seconds_count{instance="a",process="frontend-1",http_route="/orders",http_response_status_code="503"}',
          values: "0+60x20",
        }
    alert_rule_test:
      - eval_time: 10m
        alertname: BazaarFailing
        exp_alerts:
          [
            {
              exp_labels: { severity: warning, instance: a },
              exp_annotations: { summary: "1 requests a second fail." },
            },
          ]
  - name: a hook is stuck on the machine that leads
    interval: 1m
    input_series:
      - { series: 'bazaar_hooks_stuck{instance="a",process="frontend-1"}', values: "1x90" }
      - { series: 'bazaar_leading{instance="a",process="order-1"}', values: "1x90" }
      - { series: 'bazaar_hooks_stuck{instance="b",process="frontend-1"}', values: "1x90" }
    alert_rule_test:
      - eval_time: 70m
        alertname: BazaarHookStuck
        exp_alerts:
          - exp_labels: { severity: warning, instance: a, process: frontend-1 }
            exp_annotations: { summary: "A receiver takes no changes of orders: bazaar hooks says why." }
