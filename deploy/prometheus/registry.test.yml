# `promtool test rules registry.test.yml`, or `make alerts`.
rule_files:
  - registry.rules.yml
evaluation_interval: 15s
group_eval_order: [registry-alarms, registry-service, registry-pages]

tests:
  - name: a split ledger pages immediately
    interval: 15s
    input_series:
      - series: registry_alarm{job="registry", instance="sh-1", code="LEDGER_SPLIT"}
        values: 0x4 1x4
    alert_rule_test:
      - eval_time: 75s
        alertname: RegistryLedgerInDoubt
        exp_alerts:
          - exp_labels: {job: registry, severity: page}
            exp_annotations:
              summary: "The nodes may not hold one correct ledger"
              runbook: docs/runbooks/paged.md

  # A rolling restart: each node in turn says that it stops, ends, and is back within a
  # minute or two. The leader changes, and with it who tells.
  - name: a planned restart wakes nobody
    interval: 15s
    input_series:
      - series: registry_alarm{job="registry", instance="sh-1", code="MEMBER_STOPPED"}
        values: 0x8 1x8 0x8 1x8 0x100
      - series: registry_alarm{job="registry", instance="wh-1", code="MEMBER_STOPPED"}
        values: 0x40 1x8 0x100
      - series: registry_alarm{job="registry", instance="sh-1", code="MEMBER_UNREACHABLE"}
        values: 0x140
      - series: registry_alarm{job="registry", instance="sh-1", code="COMMITS_STALL"}
        values: 0x140
      # What a node says of itself while it starts.
      - series: registry_alarm{job="registry", instance="sh-2", code="MEMBER_LAGS"}
        values: 0x10 1x4 0x130
      - series: registry_serving{job="registry", instance="sh-1"}
        values: 1x20 _x8 0x1 1x120
      - series: registry_serving{job="registry", instance="wh-1"}
        values: 1x140
      - series: registry_is_leader{job="registry", instance="sh-1"}
        values: 1x20 _x8 0x120
      - series: registry_is_leader{job="registry", instance="wh-1"}
        values: 0x20 1x130
      - series: registry_process_start_time_seconds{job="registry", instance="sh-1"}
        values: 1000x20 _x8 2000x120
    alert_rule_test:
      - { eval_time: 3m, alertname: RegistryMemberStopped }
      - { eval_time: 5m, alertname: RegistryMemberUnreachable }
      - { eval_time: 8m, alertname: RegistryMemberUnreachable }
      - { eval_time: 8m, alertname: RegistryCommitsStall }
      - { eval_time: 8m, alertname: RegistryMemberLags }
      - { eval_time: 8m, alertname: RegistryNotObserved }
      - { eval_time: 8m, alertname: RegistryTwoLeaders }
      - { eval_time: 30m, alertname: RegistryNodeRestarts }
      - { eval_time: 30m, alertname: RegistryMemberStopped }

  - name: a time that cannot be trusted pages, and a difference between the cities does not
    interval: 1m
    input_series:
      - series: registry_serving{job="registry", instance="sh-1"}
        values: 1x20
      - series: registry_alarm{job="registry", instance="sh-1", code="CLOCK_STEPPED"}
        values: 1x20
      - series: registry_alarm{job="registry", instance="sh-1", code="LEDGER_TIME_AHEAD"}
        values: 1x20
      - series: registry_alarm{job="registry", instance="sh-2", code="CLOCK_UNCONFIRMED"}
        values: 1x20
      - series: registry_alarm{job="registry", instance="wh-1", code="CITY_CLOCKS_DIFFER"}
        values: 1x20
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="page"})
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="RegistryTimeInDoubt"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="ticket"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="RegistryCityClocksDiffer"}', value: 1 }
          - { labels: '{alertname="RegistryClockStepped"}', value: 1 }
          - { labels: '{alertname="RegistryClockUnconfirmed"}', value: 1 }
          - { labels: '{alertname="RegistryLedgerTimeAhead"}', value: 1 }

  - name: a node that was stopped and forgotten is a matter for office hours
    interval: 1m
    input_series:
      - series: registry_alarm{job="registry", instance="wh-1", code="MEMBER_STOPPED"}
        values: 0x5 1x400
    alert_rule_test:
      - { eval_time: 4h, alertname: RegistryMemberStopped }
      - eval_time: 4h10m
        alertname: RegistryMemberStopped
        exp_alerts:
          - exp_labels: { job: registry, severity: ticket }
            exp_annotations:
              summary: "A voter was shut down and has not restarted"
              runbook: docs/runbooks/member-unreachable.md

  # Two operators take a city out; then its nodes may stop.
  - name: a city's maintenance wakes nobody
    interval: 1m
    input_series:
      - series: registry_alarm{job="registry", instance="wh-1", code="ONE_CITY"}
        values: 0x5 1x200
      - series: registry_alarm{job="registry", instance="wh-1", code="CITY_WITHOUT_QUORUM"}
        values: 0x205
      - series: registry_alarm{job="registry", instance="wh-1", code="MEMBER_UNREACHABLE"}
        values: 0x205
    alert_rule_test:
      - eval_time: 2h
        alertname: RegistryOneCity
        exp_alerts:
          - exp_labels: { job: registry, severity: ticket }
            exp_annotations:
              summary: "Commits are durable in only one city"
              runbook: docs/runbooks/city-returns.md
      - { eval_time: 2h, alertname: RegistryCityWithoutQuorum }
      - { eval_time: 2h, alertname: RegistryMemberUnreachable }

  # Whoever leads tells of it; that another one leads after a minute does not matter.
  - name: a crash opens a ticket after two minutes
    interval: 15s
    input_series:
      - series: registry_alarm{job="registry", instance="sh-1", code="MEMBER_UNREACHABLE"}
        values: 0x4 1x4 _x40
      - series: registry_alarm{job="registry", instance="wh-1", code="MEMBER_UNREACHABLE"}
        values: 0x8 1x40
    alert_rule_test:
      - { eval_time: 2m45s, alertname: RegistryMemberUnreachable }
      - eval_time: 3m45s
        alertname: RegistryMemberUnreachable
        exp_alerts:
          - exp_labels: { job: registry, severity: ticket }
            exp_annotations:
              summary: "A voter is unreachable, and was not shut down deliberately"
              runbook: docs/runbooks/member-unreachable.md

  - name: a registry that commits nothing wakes somebody at once, an election nobody
    interval: 15s
    input_series:
      - series: registry_alarm{job="registry", instance="wh-1", code="COMMITS_STALL"}
        values: 0x4 1 0x4 1x10
    alert_rule_test:
      - { eval_time: 1m30s, alertname: RegistryCommitsStall }
      - eval_time: 3m15s
        alertname: RegistryCommitsStall
        exp_alerts:
          - exp_labels: { job: registry, severity: page }
            exp_annotations:
              summary: "No entries are being committed, and the registry is unavailable"
              runbook: docs/runbooks/commits-stall.md

  # From the fifth minute, writes fail for 12 of every 15 seconds, but no scrape sees a stall.
  - name: a flapping link pages within a minute, despite a spare node and a restarted node
    interval: 15s
    input_series:
      - series: registry_serving{job="registry", instance="sh-1"}
        values: 1x80
      - series: registry_write_outage_seconds_total{job="registry", instance="sh-1"}
        values: 0x20 12+12x4 60x54
      - series: registry_quorum_age_seconds{job="registry", instance="sh-1"}
        values: 0x80
      - series: registry_write_outage_seconds_total{job="registry", instance="wh-1"}
        values: 0x20 13+13x4 65x54
      - series: registry_quorum_age_seconds{job="registry", instance="wh-1"}
        values: 0x80
      - series: registry_alarm{job="registry", instance="wh-1", code="WRITES_INTERRUPTED"}
        values: 0x22 1x19 0x37
      - series: registry_write_outage_seconds_total{job="registry", instance="sh-4"}
        values: 0x80
      - series: registry_quorum_age_seconds{job="registry", instance="sh-4"}
        values: -1x80
      - series: registry_write_outage_seconds_total{job="registry", instance="sh-2"}
        values: 0x80
      - series: registry_quorum_age_seconds{job="registry", instance="sh-2"}
        values: 0x80
      - series: registry_process_start_time_seconds{job="registry", instance="sh-2"}
        values: 1000x21 2000x58
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="page"})
        eval_time: 5m30s
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="page"})
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="RegistryWritesInterrupted"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="page"})
        eval_time: 12m
        exp_samples: []

  - name: leader changes and one node with a flapping link do not page
    interval: 15s
    input_series:
      - series: registry_serving{job="registry", instance="sh-1"}
        values: 1x80
      - series: registry_write_outage_seconds_total{job="registry", instance="sh-1"}
        values: 0+1x80
      - series: registry_quorum_age_seconds{job="registry", instance="sh-1"}
        values: 0x80
      - series: registry_write_outage_seconds_total{job="registry", instance="wh-1"}
        values: 0+12x80
      - series: registry_quorum_age_seconds{job="registry", instance="wh-1"}
        values: 0x80
      - series: registry_alarm{job="registry", instance="wh-1", code="WRITES_INTERRUPTED"}
        values: 1x80
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="page"})
        eval_time: 15m
        exp_samples: []

  - name: a single outage does not page again after its repair
    interval: 15s
    input_series:
      - series: registry_serving{job="registry", instance="sh-1"}
        values: 1x80
      - series: registry_write_outage_seconds_total{job="registry", instance="sh-1"}
        values: 0x20 15+15x4 75x54
      - series: registry_quorum_age_seconds{job="registry", instance="sh-1"}
        values: 0x80
      - series: registry_alarm{job="registry", instance="sh-1", code="WRITES_INTERRUPTED"}
        values: 0x80
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="page"})
        eval_time: 8m
        exp_samples: []

  - name: a lossy link opens a ticket even if its alarm comes and goes, and a short burst does not
    interval: 15s
    input_series:
      - series: registry_serving{job="registry", instance="sh-1"}
        values: 1x80
      - series: registry_alarm{job="registry", instance="sh-1", code="LINK_DEGRADED"}
        values: 0x4 1x4 0x30 1x3 0x3 1x3 0x3 1x3 0x3 1x15
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="ticket"})
        eval_time: 7m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="ticket"})
        eval_time: 16m
        exp_samples:
          - { labels: '{alertname="RegistryLinkDegraded"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="page"})
        eval_time: 16m
        exp_samples: []

  - name: missing precautions open tickets after an hour, until the serving nodes know of them
    interval: 1m
    input_series:
      - series: registry_serving{job="registry", instance="sh-1"}
        values: 1x120
      - series: registry_alarm{job="registry", instance="sh-1", code="NO_OVERRIDE"}
        values: 1x90 0x29
      - series: registry_alarm{job="registry", instance="sh-1", code="NO_ARCHIVE"}
        values: 1x90 0x29
      - series: registry_serving{job="registry", instance="sh-2"}
        values: 0x120
      - series: registry_alarm{job="registry", instance="sh-2", code="NO_OVERRIDE"}
        values: 1x120
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="ticket"})
        eval_time: 50m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="ticket"})
        eval_time: 70m
        exp_samples:
          - { labels: '{alertname="RegistryNoOverride"}', value: 1 }
          - { labels: '{alertname="RegistryNoArchive"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="page"})
        eval_time: 70m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="ticket"})
        eval_time: 100m
        exp_samples: []

  - name: silence is an alarm
    interval: 1m
    input_series:
      - series: registry_serving{job="registry", instance="sh-1"}
        values: 1x5 _x30
    alert_rule_test:
      - { eval_time: 9m, alertname: RegistryNotObserved }
      - eval_time: 20m
        alertname: RegistryNotObserved
        exp_alerts:
          - exp_labels: { severity: page }
            exp_annotations:
              summary: "No node reports metrics: all nodes are down, or Prometheus cannot reach them"
              runbook: docs/runbooks/commits-stall.md

  - name: a node that ends again and again is told, one that was upgraded is not
    interval: 1m
    input_series:
      - series: registry_process_start_time_seconds{job="registry", instance="sh-1"}
        values: 1x10 2x2 3x2 4x2 5x2 6x60
      - series: registry_process_start_time_seconds{job="registry", instance="sh-2"}
        values: 1x10 2x80
    alert_rule_test:
      - eval_time: 25m
        alertname: RegistryNodeRestarts
        exp_alerts:
          - exp_labels: { job: registry, instance: sh-1, severity: ticket }
            exp_annotations:
              summary: "A node has restarted more than three times in an hour"
              runbook: docs/runbooks/member-unreachable.md

  - name: requests that get no answer, or a late one, are told; refusals are not
    interval: 1m
    input_series:
      - series: registry_request_errors_total{job="registry", instance="sh-1", method="SettlementService/SettleTrade", kind="failed"}
        values: 0+60x60
      - series: registry_request_errors_total{job="refuses", instance="sh-1", method="SettlementService/SettleTrade", kind="refused"}
        values: 0+600x60
      - series: registry_request_duration_seconds_count{job="registry", instance="sh-1", method="SettlementService/SettleTrade"}
        values: 0+600x60
      - series: registry_request_duration_seconds_count{job="refuses", instance="sh-1", method="SettlementService/SettleTrade"}
        values: 0+600x60
      - series: registry_request_duration_seconds_bucket{job="registry", instance="sh-1", method="SettlementService/SettleTrade", le="0.5"}
        values: 0+500x60
      - series: registry_request_duration_seconds_bucket{job="refuses", instance="sh-1", method="SettlementService/SettleTrade", le="0.5"}
        values: 0+599x60
    alert_rule_test:
      - eval_time: 30m
        alertname: RegistryRequestsFail
        exp_alerts:
          - exp_labels: { job: registry, severity: page }
            exp_annotations:
              summary: "More than 5% of requests fail"
              runbook: docs/runbooks/requests-fail.md
      - eval_time: 30m
        alertname: RegistryRequestsSlow
        exp_alerts:
          - exp_labels: { job: registry, severity: ticket }
            exp_annotations:
              summary: "More than 5% of requests take longer than 500 ms"
              runbook: docs/runbooks/requests-fail.md

  # The node has waited an hour before it says so; whoever leads tells of it.
  - name: a bridge that waits is a matter for office hours, one that catches up is none
    interval: 1m
    input_series:
      - series: registry_alarm{job="registry", instance="sh-1", code="BRIDGE_WAITS"}
        values: 0x4 1x5 0x30
      - series: registry_alarm{job="registry", instance="wh-1", code="BRIDGE_WAITS"}
        values: 0x10 1x14 0x15
      - series: registry_alarm{job="caught-up", instance="sh-1", code="BRIDGE_WAITS"}
        values: 0x4 1x7 0x30
    alert_rule_test:
      - { eval_time: 14m, alertname: RegistryBridgeWaits }
      - eval_time: 16m
        alertname: RegistryBridgeWaits
        exp_alerts:
          - exp_labels: { job: registry, severity: ticket }
            exp_annotations:
              summary: "The CCER registry has not responded to an instruction for over an hour"
              runbook: docs/runbooks/bridge-waits.md
      - { eval_time: 30m, alertname: RegistryBridgeWaits }

  - name: a refused offset opens a ticket at once
    interval: 1m
    input_series:
      - series: registry_alarm{job="registry", instance="sh-1", code="OFFSET_REFUSED"}
        values: 0x4 1x5
    alert_rule_test:
      - { eval_time: 4m, alertname: RegistryOffsetRefused }
      - eval_time: 5m
        alertname: RegistryOffsetRefused
        exp_alerts:
          - exp_labels: { job: registry, severity: ticket }
            exp_annotations:
              summary: "The CCER registry has refused to cancel an offset"
              runbook: docs/runbooks/bridge-waits.md

  - name: a short bank pages unless it corrects its report within ten minutes
    interval: 1m
    input_series:
      - series: registry_alarm{job="registry", instance="sh-1", code="BANK_SHORT"}
        values: 0x4 1x20
      - series: registry_alarm{job="corrected", instance="sh-1", code="BANK_SHORT"}
        values: 0x4 1x7 0x12
    alert_rule_test:
      - { eval_time: 14m, alertname: RegistryBankShort }
      - eval_time: 16m
        alertname: RegistrySettlementBlocked
        exp_alerts:
          - exp_labels: { job: registry, severity: page }
            exp_annotations:
              summary: "Settlement cannot continue until officers act"
              runbook: docs/runbooks/paged.md

  - name: an inconsistent ledger pages at once
    interval: 1m
    input_series:
      - series: registry_alarm{job="registry", instance="wh-2", code="LEDGER_INCONSISTENT"}
        values: 0x4 1x20
    alert_rule_test:
      - { eval_time: 4m, alertname: RegistryLedgerInconsistent }
      - eval_time: 6m
        alertname: RegistryLedgerInDoubt
        exp_alerts:
          - exp_labels: { job: registry, severity: page }
            exp_annotations:
              summary: "The nodes may not hold one correct ledger"
              runbook: docs/runbooks/paged.md

  - name: two histories wake somebody at once, missing signatures wait for office hours
    interval: 1m
    input_series:
      - series: registry_alarm{job="registry", instance="wh-2", code="HISTORIES_DIFFER"}
        values: 0x4 1x20
      - series: registry_alarm{job="registry", instance="sh-1", code="CHECKPOINTS_STALL"}
        values: 0x4 1x20
    alert_rule_test:
      - eval_time: 6m
        alertname: RegistryLedgerInDoubt
        exp_alerts:
          - exp_labels: { job: registry, severity: page }
            exp_annotations:
              summary: "The nodes may not hold one correct ledger"
              runbook: docs/runbooks/paged.md
      - { eval_time: 6m, alertname: RegistryCheckpointsStall }
      - eval_time: 16m
        alertname: RegistryCheckpointsStall
        exp_alerts:
          - exp_labels: { job: registry, severity: ticket }
            exp_annotations:
              summary: "Log checkpoints are not being signed, so new proof certificates do not verify"
              runbook: docs/runbooks/checkpoints.md

  - name: a hardware module that keeps failing opens a ticket, and a short outage does not
    interval: 1m
    input_series:
      - series: registry_alarm{job="registry", instance="sh-2", code="KEY_MODULE_FAILS"}
        values: 0 1x2 0x5 1x10
    alert_rule_test:
      - { eval_time: 3m, alertname: RegistryKeyModuleFails }
      - eval_time: 16m
        alertname: RegistryKeyModuleFails
        exp_alerts:
          - exp_labels: { job: registry, severity: ticket }
            exp_annotations:
              summary: "A node's hardware module is absent, fails or is slow"
              runbook: docs/runbooks/checkpoints.md

  - name: a backup that is too old, or never was, is missed
    interval: 4m
    input_series:
      - series: registry_backup_age_seconds{job="old", instance="sh-1"}
        values: 0+240x800
      - series: registry_backup_age_seconds{job="none", instance="sh-1"}
        values: -1x800
      - series: registry_backup_age_seconds{job="fresh", instance="sh-1"}
        values: 60x800
    alert_rule_test:
      - eval_time: 12h
        alertname: RegistryBackupOld
        exp_alerts:
          - exp_labels: { job: none, severity: ticket }
            exp_annotations: &backup
              summary: "No backup was taken in the last 36 hours"
              runbook: docs/runbooks/backup-behind.md
      - eval_time: 48h
        alertname: RegistryBackupOld
        exp_alerts:
          - exp_labels: { job: none, severity: ticket }
            exp_annotations: *backup
          - exp_labels: { job: old, severity: ticket }
            exp_annotations: *backup

  - name: a failed restore test opens a ticket
    interval: 1m
    input_series:
      - series: registry_alarm{job="failed", instance="sh-1", code="BACKUP_UNVERIFIED"}
        values: 0 1x30
      - series: registry_alarm{job="passed", instance="sh-1", code="BACKUP_UNVERIFIED"}
        values: 0x31
    alert_rule_test:
      - eval_time: 20m
        alertname: RegistryBackupUnverified
        exp_alerts:
          - exp_labels: { job: failed, severity: ticket }
            exp_annotations:
              summary: "The latest restore test failed, or no restore test has passed for eight days"
              runbook: docs/runbooks/backup-behind.md

  # sh-1 runs an older release, which keeps is_leader and COMMITS_STALL. wh-4 is a spare node.
  - name: a leader that was cut off and replaced pages nobody, whatever it reports
    interval: 1m
    input_series:
      - series: registry_serving{job="registry", instance="sh-1"}
        values: 1 0x40
      - series: registry_last_log_index{job="registry", instance="sh-1"}
        values: 900x41
      - series: registry_is_leader{job="registry", instance="sh-1"}
        values: 1x41
      - series: registry_quorum_age_seconds{job="registry", instance="sh-1"}
        values: 0+60x41
      - series: registry_alarm{job="registry", instance="sh-1", code="COMMITS_STALL"}
        values: 0 1x40
      - series: registry_alarm{job="registry", instance="sh-1", code="CITY_WITHOUT_QUORUM"}
        values: 0 1x40
      - series: registry_alarm{job="registry", instance="sh-1", code="CITY_FENCED"}
        values: 0 1x40
      - series: registry_alarm{job="registry", instance="sh-1", code="MEMBERSHIP_WRONG"}
        values: 0 1x40
      - series: registry_alarm{job="registry", instance="sh-1", code="RECOVERY_UNFINISHED"}
        values: 0 1x40
      - series: registry_alarm{job="registry", instance="sh-1", code="DAY_DISPUTED"}
        values: 0 1x40
      - series: registry_alarm{job="registry", instance="sh-1", code="DAY_LATE"}
        values: 0 1x40
      - series: registry_alarm{job="registry", instance="sh-1", code="CALENDAR_MISSING"}
        values: 0 1x40
      - series: registry_alarm{job="registry", instance="sh-1", code="ONE_CITY"}
        values: 0 1x40
      - series: registry_alarm{job="registry", instance="sh-1", code="MEMBER_LAGS"}
        values: 0 1x40
      - series: registry_alarm{job="registry", instance="sh-1", code="ARCHIVE_BEHIND"}
        values: 0 1x40
      - series: registry_request_errors_total{job="registry", instance="sh-1", method="CashService/Deposit", kind="failed"}
        values: 0+600x41
      - series: registry_request_duration_seconds_count{job="registry", instance="sh-1", method="CashService/Deposit"}
        values: 0+600x41
      - series: registry_serving{job="registry", instance="wh-1"}
        values: 1x41
      - series: registry_is_leader{job="registry", instance="wh-1"}
        values: 0 1x40
      - series: registry_quorum_age_seconds{job="registry", instance="wh-1"}
        values: 0.1x41
      - series: registry_alarm{job="registry", instance="wh-1", code="MEMBER_UNREACHABLE"}
        values: 0 1x40
      - series: registry_request_errors_total{job="registry", instance="wh-1", method="CashService/Deposit", kind="failed"}
        values: 0x41
      - series: registry_request_duration_seconds_count{job="registry", instance="wh-1", method="CashService/Deposit"}
        values: 0+600x41
      - series: registry_serving{job="registry", instance="wh-4"}
        values: 0x41
      - series: registry_last_log_index{job="registry", instance="wh-4"}
        values: 0x41
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - { labels: '{alertname="RegistryMemberUnreachable"}', value: 1 }
          - { labels: '{alertname="RegistryNodeNotServing"}', value: 1 }
      - expr: max_over_time(ALERTS{alertstate="firing", severity="page"}[40m])
        eval_time: 40m
        exp_samples: []

  - name: cities that are cut off from each other page
    interval: 1m
    input_series:
      - series: registry_serving{job="registry", instance="sh-1"}
        values: 1 0x10
      - series: registry_alarm{job="registry", instance="sh-1", code="COMMITS_STALL"}
        values: 0 1x10
      - series: registry_alarm{job="registry", instance="sh-1", code="CITY_WITHOUT_QUORUM"}
        values: 0 1x10
      - series: registry_serving{job="registry", instance="wh-1"}
        values: 1 0x10
      - series: registry_alarm{job="registry", instance="wh-1", code="COMMITS_STALL"}
        values: 0 1x10
      - series: registry_alarm{job="registry", instance="wh-1", code="CITY_WITHOUT_QUORUM"}
        values: 0 1x10
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="page"})
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="RegistryCommitsStall"}', value: 1 }

  - name: an outage pages although only a spare node is left to scrape
    interval: 1m
    input_series:
      - series: registry_serving{job="registry", instance="sh-1"}
        values: 1x5 stale
      - series: registry_serving{job="registry", instance="wh-4"}
        values: 0x10
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="page"})
        eval_time: 8m
        exp_samples:
          - { labels: '{alertname="RegistryCommitsStall"}', value: 1 }

  - name: a cluster that is not bootstrapped yet pages nobody
    interval: 1m
    input_series:
      - series: registry_serving{job="registry", instance="sh-1"}
        values: 0x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: []

  - name: two leaders that each have a quorum page
    interval: 1m
    input_series:
      - series: registry_serving{job="registry", instance="sh-1"}
        values: 1x10
      - series: registry_is_leader{job="registry", instance="sh-1"}
        values: 1x10
      - series: registry_quorum_age_seconds{job="registry", instance="sh-1"}
        values: 0.1x10
      - series: registry_serving{job="registry", instance="wh-1"}
        values: 1x10
      - series: registry_is_leader{job="registry", instance="wh-1"}
        values: 1x10
      - series: registry_quorum_age_seconds{job="registry", instance="wh-1"}
        values: 0.1x10
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="page"})
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="RegistryLedgerInDoubt"}', value: 1 }

  - name: one stalled disk is a ticket while the registry serves
    interval: 1m
    input_series:
      - series: registry_serving{job="registry", instance="sh-1"}
        values: 1x10
      - series: registry_alarm{job="registry", instance="sh-1", code="DISK_STALLS"}
        values: 1x10
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="ticket"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="RegistryDiskStalls"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="page"})
        eval_time: 5m
        exp_samples: []

  - name: a nearly full disk pages although its node lags and does not serve
    interval: 1m
    input_series:
      - series: registry_serving{job="registry", instance="sh-1"}
        values: 1x15
      - series: registry_serving{job="registry", instance="sh-2"}
        values: 0x15
      - series: registry_alarm{job="registry", instance="sh-2", code="DISK_LOW"}
        values: 1x15
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="page"})
        eval_time: 12m
        exp_samples:
          - { labels: '{alertname="RegistryOutageAhead"}', value: 1 }

  - name: lasting memory use and a caller's piled-up responses are tickets
    interval: 1m
    input_series:
      - series: registry_serving{job="registry", instance="sh-1"}
        values: 1x20
      - series: registry_alarm{job="registry", instance="sh-1", code="MEMORY_HIGH"}
        values: 1x20
      - series: registry_alarm{job="registry", instance="sh-1", code="RESPONSES_PILE_UP"}
        values: 1x20
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="ticket"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="RegistryResponsesPileUp"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="ticket"})
        eval_time: 16m
        exp_samples:
          - { labels: '{alertname="RegistryMemoryHigh"}', value: 1 }
          - { labels: '{alertname="RegistryResponsesPileUp"}', value: 1 }

  - name: damage pages only if it lasts, and a repair or a missing check is a ticket
    interval: 1m
    input_series:
      - series: registry_serving{job="registry", instance="sh-1"}
        values: 1x1500
      - series: registry_alarm{job="registry", instance="sh-2", code="DATA_DAMAGED"}
        values: 1x40 0x1460
      - series: registry_alarm{job="registry", instance="sh-2", code="NODE_REPAIRING"}
        values: 1x40 0x1460
      - series: registry_damaged_files_set_aside{job="registry", instance="sh-2"}
        values: 0x40 1x60 0x1400
      - series: registry_scrub_age_seconds{job="registry", instance="sh-1"}
        values: -1x1500
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"Registry(Data|NodeRep|Scrub).*"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="RegistryNodeRepairing"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"Registry(Data|NodeRep|Scrub).*"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="RegistryNodeRepairing"}', value: 1 }
          - { labels: '{alertname="RegistryDataDamaged"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"Registry(Data|NodeRep|Scrub).*"})
        eval_time: 60m
        exp_samples:
          - { labels: '{alertname="RegistryDataRepaired"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname=~"Registry(Data|NodeRep|Scrub).*"})
        eval_time: 1470m
        exp_samples:
          - { labels: '{alertname="RegistryScrubOverdue"}', value: 1 }

  - name: wrong voters page when no node serves
    interval: 1m
    input_series:
      - series: registry_serving{job="registry", instance="sh-1"}
        values: 0x10
      - series: registry_alarm{job="registry", instance="sh-1", code="MEMBERSHIP_WRONG"}
        values: 1x10
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="page"})
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="RegistryLedgerInDoubt"}', value: 1 }

  - name: a serving node that accepts revoked certificates pages
    interval: 1m
    input_series:
      - series: registry_serving{job="registry", instance="sh-1"}
        values: 1x120
      - series: registry_alarm{job="registry", instance="sh-1", code="REVOCATION_LIST_BEHIND"}
        values: 1x120
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="page"})
        eval_time: 2h
        exp_samples:
          - { labels: '{alertname="RegistryRevokedAccess"}', value: 1 }

  - name: revocation warnings, a refused caller and a node that is cut off do not page
    interval: 1m
    input_series:
      - series: registry_serving{job="registry", instance="sh-1"}
        values: 1x120
      - series: registry_alarm{job="registry", instance="sh-1", code="REVOCATION_LIST_UNCONFIRMED"}
        values: 1x120
      - series: registry_alarm{job="registry", instance="sh-1", code="REVOCATION_LIST_AT_RISK"}
        values: 1x120
      - series: registry_alarm{job="registry", instance="sh-1", code="LIMIT_REACHED"}
        values: 1x120
      - series: registry_serving{job="registry", instance="sh-2"}
        values: 0x120
      - series: registry_alarm{job="registry", instance="sh-2", code="REVOCATION_LIST_BEHIND"}
        values: 1x120
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="page"})
        eval_time: 2h
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="ticket"})
        eval_time: 2h
        exp_samples:
          - { labels: '{alertname="RegistryRevocationListUnconfirmed"}', value: 1 }
          - { labels: '{alertname="RegistryRevocationListAtRisk"}', value: 1 }
          - { labels: '{alertname="RegistryLimitReached"}', value: 1 }

  - name: one slow disk opens a ticket, and two slow disks page
    interval: 1m
    input_series:
      - series: registry_serving{job="registry", instance="sh-1"}
        values: 1x20
      - series: registry_log_fsync_recent_seconds{job="registry", instance="sh-1"}
        values: 0.4x20
      - series: registry_log_fsync_recent_seconds{job="registry", instance="sh-2"}
        values: 0.002x9 0.4x10
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - { labels: '{alertname="RegistryDiskSlow"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="page"})
        eval_time: 16m
        exp_samples:
          - { labels: '{alertname="RegistryWritesSlow"}', value: 1 }
