# Prometheus alert rules for the registry. Scrape every node of one cluster under one job name.
# Route alerts by the label `severity` in Alertmanager. To read an alert's runbook, pass its
# `runbook` annotation to `registryctl runbook`.
#
# severity: page wakes the person on call, for ten symptoms. `registryctl doctor` then names the
# cause and the next command.
# severity: ticket marks the causes, including the loss of nodes that the registry survives.
# To be woken for lost redundancy as well, route RegistryMemberUnreachable to the pager.
#
# A node that is cut off reports an outdated view of the cluster. While any other node serves, the
# rules ignore that node's alarms about the cluster, and open the ticket RegistryNodeNotServing.
#
# Planned work does not page. A node that receives SIGTERM informs its peers (MEMBER_STOPPED
# instead of MEMBER_UNREACHABLE), and a city leaves the quorum before its nodes stop (ONE_CITY).
#
# `promtool test rules registry.test.yml` tests the rules, and `registryctl drill` evaluates them
# against the metrics of real nodes.
#
# For dashboards: registry_log_fsync_seconds_total divided by registry_log_fsyncs_total is the
# disk's mean fsync latency. In registry_request_errors_total, a redirect to the leader counts as "refused".
groups:
  - name: registry-alarms
    rules:
      # Nodes that do not serve while another node of their cluster does.
      - record: registry:outdated_node
        expr: registry_serving == 0 and on (job) registry_serving == 1

      # The second line covers an outage in which only isolated, spare or retired nodes still run.
      - alert: RegistryCommitsStall
        expr: >-
          (max by (job) (registry_alarm{code="COMMITS_STALL"}) == 1
            or max by (job) (max_over_time(registry_serving[1d])) == 1 and on (job) registry_serving == 0)
          unless on (job) registry_serving == 1
        for: 30s
        labels:
          severity: page
        annotations:
          summary: "No entries are being committed, and the registry is unavailable"
          runbook: docs/runbooks/commits-stall.md

      - alert: RegistryCityWithoutQuorum
        expr: >-
          max by (job) (registry_alarm{code="CITY_WITHOUT_QUORUM"}) == 1
          unless on (job) registry_serving == 1
        for: 1m
        labels:
          severity: ticket
        annotations:
          summary: "A majority of a city's voters do not respond"
          runbook: docs/runbooks/commits-stall.md

      # A node that is cut off counts an outage while the others serve, so the smallest count is the
      # registry's. A node that has never seen a quorum, or has just started, has counted too little.
      - alert: RegistryWritesInterrupted
        expr: >-
          min by (job) (increase(registry_write_outage_seconds_total[5m])
            and on (job, instance) registry_quorum_age_seconds >= 0
            unless on (job, instance) changes(registry_process_start_time_seconds[5m]) > 0) > 30
          and on (job) max by (job) (registry_alarm{code="WRITES_INTERRUPTED"}) == 1
        labels:
          severity: page
        annotations:
          summary: "Repeated outages have stopped writes for more than 10% of the last five minutes"
          runbook: docs/runbooks/link-unstable.md

      # The alarm of a bad link comes and goes, so a gap of up to two minutes does not reset the wait.
      - alert: RegistryLinkDegraded
        expr: max by (job) (max_over_time(registry_alarm{code="LINK_DEGRADED"}[2m])) == 1
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "The link between the cities loses packets or is slow"
          runbook: docs/runbooks/link-unstable.md

      - alert: RegistryDiskStalls
        expr: max by (job) (registry_alarm{code="DISK_STALLS"}) == 1
        for: 1m
        labels:
          severity: ticket
        annotations:
          summary: "Writes to a node's disk are stalled"
          runbook: docs/runbooks/disk.md

      - alert: RegistryDataDamaged
        expr: max by (job) (registry_alarm{code="DATA_DAMAGED"}) == 1
        for: 30m
        labels:
          severity: ticket
        annotations:
          summary: "A node's damaged files have not been repaired for half an hour"
          runbook: docs/runbooks/data-damaged.md

      - alert: RegistryNodeRepairing
        expr: max by (job) (registry_alarm{code="NODE_REPAIRING"}) == 1
        for: 1m
        labels:
          severity: ticket
        annotations:
          summary: "A node is being refilled from its peers"
          runbook: docs/runbooks/data-damaged.md

      - alert: RegistryDataRepaired
        expr: increase(registry_local_repairs_total[6h]) > 0 or registry_damaged_files_set_aside == 1
        for: 1m
        labels:
          severity: ticket
        annotations:
          summary: "A node has repaired damaged files, so its disk may be failing"
          runbook: docs/runbooks/data-damaged.md

      - alert: RegistryScrubOverdue
        expr: >-
          registry_scrub_age_seconds > 86400
            or (max_over_time(registry_scrub_age_seconds[1d]) == -1
              and registry_scrub_age_seconds offset 1d)
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "A node has not checked all its stored files for a day"
          runbook: docs/runbooks/data-damaged.md

      - alert: RegistryDiskLow
        expr: max by (job) (registry_alarm{code="DISK_LOW"}) == 1
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "A node's disk is nearly full"
          runbook: docs/runbooks/disk.md

      - alert: RegistryDataFolderNotCopyable
        expr: max by (job) (registry_alarm{code="DATA_FOLDER_NOT_COPYABLE"}) == 1
        for: 1h
        labels:
          severity: ticket
        annotations:
          summary: "A recovery would be unable to copy a node's data folder"
          runbook: docs/runbooks/disk.md

      - alert: RegistryMemoryHigh
        expr: max by (job) (registry_alarm{code="MEMORY_HIGH"}) == 1
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "A node uses more memory than its budget"
          runbook: docs/runbooks/memory.md

      - alert: RegistryResponsesPileUp
        expr: max by (job) (registry_alarm{code="RESPONSES_PILE_UP"}) == 1
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "A caller has used half of its limit on stored responses"
          runbook: docs/runbooks/memory.md

      - alert: RegistryLimitReached
        expr: max by (job) (registry_alarm{code="LIMIT_REACHED"}) == 1
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "A node keeps refusing a caller at one of its limits"
          runbook: docs/runbooks/requests-fail.md

      - alert: RegistryMemberUnreachable
        expr: >-
          max by (job) (registry_alarm{code="MEMBER_UNREACHABLE"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 2m
        labels:
          severity: ticket
        annotations:
          summary: "A voter is unreachable, and was not shut down deliberately"
          runbook: docs/runbooks/member-unreachable.md

      - alert: RegistryMemberStopped
        expr: >-
          max by (job) (registry_alarm{code="MEMBER_STOPPED"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 4h
        labels:
          severity: ticket
        annotations:
          summary: "A voter was shut down and has not restarted"
          runbook: docs/runbooks/member-unreachable.md

      - alert: RegistryMemberLags
        expr: >-
          max by (job) (registry_alarm{code="MEMBER_LAGS"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 30m
        labels:
          severity: ticket
        annotations:
          summary: "A member is lagging behind the leader's log"
          runbook: docs/runbooks/member-lags.md

      - alert: RegistryMemberFenced
        expr: max by (job) (registry_alarm{code="MEMBER_FENCED"}) == 1
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "A voter has lost acknowledged entries and is fenced"
          runbook: docs/runbooks/node-replaced.md

      - alert: RegistryCityFenced
        expr: >-
          max by (job) (registry_alarm{code="CITY_FENCED"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 1m
        labels:
          severity: ticket
        annotations:
          summary: "Writes have stopped because too many of a city's voters are fenced"
          runbook: docs/runbooks/city-lost.md

      - alert: RegistrySuperseded
        expr: max by (job) (registry_alarm{code="SUPERSEDED"}) == 1
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "A node is still running although the cluster was recovered without it"
          runbook: docs/runbooks/node-replaced.md

      - alert: RegistryLedgerSplit
        expr: max by (job) (registry_alarm{code="LEDGER_SPLIT"}) == 1
        labels:
          severity: ticket
        annotations:
          summary: "The ledger has split, and the nodes of one side have stopped serving"
          runbook: docs/runbooks/ledger-split.md

      - alert: RegistryRivalLedger
        expr: max by (job) (registry_alarm{code="RIVAL_LEDGER"}) == 1
        labels:
          severity: ticket
        annotations:
          summary: "The registry continues, but retired nodes have a ledger with other bookings"
          runbook: docs/runbooks/ledger-split.md

      - alert: RegistryRetired
        expr: max by (job) (registry_alarm{code="RETIRED"}) == 1
        for: 1h
        labels:
          severity: ticket
        annotations:
          summary: "A retired node is still running"
          runbook: docs/runbooks/node-replaced.md

      - alert: RegistryVotersMissing
        expr: >-
          max by (job) (registry_alarm{code="VOTERS_MISSING"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 1h
        labels:
          severity: ticket
        annotations:
          summary: "A city has fewer voters than voter slots"
          runbook: docs/runbooks/node-replaced.md

      - alert: RegistryVotersChangeWaits
        expr: >-
          max by (job) (registry_alarm{code="VOTERS_CHANGE_WAITS"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "A membership change is waiting for nodes that do not respond"
          runbook: docs/runbooks/node-replaced.md

      - alert: RegistryMembershipWrong
        expr: >-
          max by (job) (registry_alarm{code="MEMBERSHIP_WRONG"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 1m
        labels:
          severity: ticket
        annotations:
          summary: "The actual voters differ from the desired membership in the ledger"
          runbook: docs/runbooks/membership-wrong.md

      - alert: RegistryOneCity
        expr: >-
          max by (job) (registry_alarm{code="ONE_CITY"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "Commits are durable in only one city"
          runbook: docs/runbooks/city-returns.md

      - alert: RegistryReturnWaits
        expr: >-
          max by (job) (registry_alarm{code="RETURN_WAITS"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 30m
        labels:
          severity: ticket
        annotations:
          summary: "A city cannot rejoin the quorum because its nodes do not respond"
          runbook: docs/runbooks/city-returns.md

      - alert: RegistryRecoveryUnfinished
        expr: >-
          max by (job) (registry_alarm{code="RECOVERY_UNFINISHED"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "A recovery was started and has not finished"
          runbook: docs/runbooks/city-lost.md

      - alert: RegistryNoOverride
        expr: >-
          max by (job) (registry_alarm{code="NO_OVERRIDE"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 1h
        labels:
          severity: ticket
        annotations:
          summary: "A city has no sealed override, and could not continue without the recovery city"
          runbook: docs/runbooks/sealed-override.md

      - alert: RegistryClockAhead
        expr: max by (job) (registry_alarm{code="CLOCK_AHEAD"}) == 1
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "A node's clock is ahead of a majority of the voters"
          runbook: docs/runbooks/clock-wrong.md

      - alert: RegistryClockBehind
        expr: max by (job) (registry_alarm{code="CLOCK_BEHIND"}) == 1
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "A node's clock is behind a majority of the voters"
          runbook: docs/runbooks/clock-wrong.md

      - alert: RegistryCityClocksDiffer
        expr: max by (job) (registry_alarm{code="CITY_CLOCKS_DIFFER"}) == 1
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "One city's clocks are behind the other city's clocks"
          runbook: docs/runbooks/clock-wrong.md

      - alert: RegistryClockStepped
        expr: max by (job) (registry_alarm{code="CLOCK_STEPPED"}) == 1
        for: 30s
        labels:
          severity: ticket
        annotations:
          summary: "The nodes ignore a large step of their clocks"
          runbook: docs/runbooks/clock-stepped.md

      - alert: RegistryClockUnconfirmed
        expr: max by (job) (registry_alarm{code="CLOCK_UNCONFIRMED"}) == 1
        for: 1m
        labels:
          severity: ticket
        annotations:
          summary: "A node has booted with an implausible clock and accepts no writes"
          runbook: docs/runbooks/clock-stepped.md

      - alert: RegistryLedgerTimeAhead
        expr: max by (job) (registry_alarm{code="LEDGER_TIME_AHEAD"}) == 1
        for: 1m
        labels:
          severity: ticket
        annotations:
          summary: "Ledger time is ahead of the clocks"
          runbook: docs/runbooks/ledger-time-ahead.md

      - alert: RegistryHeartbeatTooShort
        expr: max by (job) (registry_alarm{code="HEARTBEAT_TOO_SHORT"}) == 1
        for: 1h
        labels:
          severity: ticket
        annotations:
          summary: "A member's round-trip time exceeds the heartbeat interval"
          runbook: docs/runbooks/heartbeat-too-short.md

      - alert: RegistryCertificateEnds
        expr: max by (job) (registry_alarm{code="CERTIFICATE_ENDS"}) == 1
        for: 1h
        labels:
          severity: ticket
        annotations:
          summary: "A node's TLS certificate expires within 30 days, or a CA certificate within 90 days"
          runbook: docs/runbooks/certificates.md

      - alert: RegistryCertificateNotTaken
        expr: max by (job) (registry_alarm{code="CERTIFICATE_NOT_TAKEN"}) == 1
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "A node cannot use the TLS certificate files on its disk"
          runbook: docs/runbooks/certificates.md

      - alert: RegistryRevocationListBehind
        expr: >-
          max by (job) (registry_alarm{code="REVOCATION_LIST_BEHIND"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 1m
        labels:
          severity: ticket
        annotations:
          summary: "A node accepts certificates that another node has revoked"
          runbook: docs/runbooks/certificates.md

      - alert: RegistryRevocationListUnconfirmed
        expr: max by (job) (registry_alarm{code="REVOCATION_LIST_UNCONFIRMED"}) == 1
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "A member has not confirmed the current revocation lists"
          runbook: docs/runbooks/certificates.md

      - alert: RegistryRevocationListAtRisk
        expr: max by (job) (registry_alarm{code="REVOCATION_LIST_AT_RISK"}) == 1
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "A revocation list is in force, but its file was lost or it could not be stored"
          runbook: docs/runbooks/certificates.md

      - alert: RegistryArchiveBehind
        expr: >-
          max by (job) (registry_alarm{code="ARCHIVE_BEHIND"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "Log archiving has stopped or fallen behind"
          runbook: docs/runbooks/backup-behind.md

      - alert: RegistryNoArchive
        expr: >-
          max by (job) (registry_alarm{code="NO_ARCHIVE"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 1h
        labels:
          severity: ticket
        annotations:
          summary: "The log has never been archived"
          runbook: docs/runbooks/backup-behind.md

      - alert: RegistryBackupUnverified
        expr: >-
          max by (job) (registry_alarm{code="BACKUP_UNVERIFIED"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "The latest restore test failed, or no restore test has passed for eight days"
          runbook: docs/runbooks/backup-behind.md

      - alert: RegistryDayLate
        expr: >-
          max by (job) (registry_alarm{code="DAY_LATE"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 30m
        labels:
          severity: ticket
        annotations:
          summary: "A settlement day is not final although its date is over"
          runbook: docs/runbooks/day-late.md

      - alert: RegistryCalendarMissing
        expr: >-
          max by (job) (registry_alarm{code="CALENDAR_MISSING"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 30m
        labels:
          severity: ticket
        annotations:
          summary: "The market's closed days for the coming year have not been entered"
          runbook: docs/runbooks/calendar-missing.md

      - alert: RegistryDayDisputed
        expr: >-
          max by (job) (registry_alarm{code="DAY_DISPUTED"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "The exchange disputes the clearing of a settlement day"
          runbook: docs/runbooks/day-late.md

      - alert: RegistryBankShort
        expr: >-
          max by (job) (registry_alarm{code="BANK_SHORT"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "A settlement bank has reported less money than the registry's books require"
          runbook: docs/runbooks/bank-short.md

      - alert: RegistryOffsetRefused
        expr: >-
          max by (job) (registry_alarm{code="OFFSET_REFUSED"}
            unless on (job, instance) registry:outdated_node) == 1
        labels:
          severity: ticket
        annotations:
          summary: "The CCER registry has refused to cancel an offset"
          runbook: docs/runbooks/bridge-waits.md

      - alert: RegistryBridgeWaits
        expr: >-
          max by (job) (registry_alarm{code="BRIDGE_WAITS"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "The CCER registry has not responded to an instruction for over an hour"
          runbook: docs/runbooks/bridge-waits.md

      - alert: RegistryCheckpointsStall
        expr: >-
          max by (job) (registry_alarm{code="CHECKPOINTS_STALL"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "Log checkpoints are not being signed, so new proof certificates do not verify"
          runbook: docs/runbooks/checkpoints.md

      - alert: RegistryCannotCosign
        expr: max by (job) (registry_alarm{code="CANNOT_COSIGN"}) == 1
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "A node cannot sign log checkpoints"
          runbook: docs/runbooks/checkpoints.md

      - alert: RegistryKeyModuleFails
        expr: max by (job) (registry_alarm{code="KEY_MODULE_FAILS"}) == 1
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "A node's hardware module is absent, fails or is slow"
          runbook: docs/runbooks/checkpoints.md

      - alert: RegistryHistoriesDiffer
        expr: max by (job) (registry_alarm{code="HISTORIES_DIFFER"}) == 1
        labels:
          severity: ticket
        annotations:
          summary: "A node has seen two conflicting histories of the journal"
          runbook: docs/runbooks/checkpoints.md

      - alert: RegistryLedgerInconsistent
        expr: max by (job) (registry_alarm{code="LEDGER_INCONSISTENT"}) == 1
        labels:
          severity: ticket
        annotations:
          summary: "Records of the ledger contradict each other"
          runbook: docs/runbooks/ledger-fault.md

      - alert: RegistryRulesBehind
        expr: >-
          max by (job) (registry_alarm{code="RULES_BEHIND"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 7d
        labels:
          severity: ticket
        annotations:
          summary: "The newest rules are not in force, because a member is down or not upgraded"
          runbook: docs/runbooks/rolling-upgrade.md

  - name: registry-service
    rules:
      - alert: RegistryNotObserved
        expr: absent(registry_serving)
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "No node reports metrics: all nodes are down, or Prometheus cannot reach them"
          runbook: docs/runbooks/commits-stall.md

      # Older releases still report is_leader on a leader that was cut off and replaced.
      - alert: RegistryTwoLeaders
        expr: >-
          count by (job) (registry_is_leader == 1
            unless (registry_quorum_age_seconds >= 6 or registry_quorum_age_seconds < 0)) > 1
        for: 1m
        labels:
          severity: ticket
        annotations:
          summary: "Two nodes are leaders: the cluster may be split"
          runbook: docs/runbooks/membership-wrong.md

      # A spare node has no log, and is not expected to serve.
      - alert: RegistryNodeNotServing
        expr: registry:outdated_node and on (job, instance) registry_last_log_index > 0
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "A node is not serving, although other nodes are"
          runbook: docs/runbooks/commits-stall.md

      - alert: RegistryNodeRestarts
        expr: changes(registry_process_start_time_seconds[1h]) > 3
        for: 1m
        labels:
          severity: ticket
        annotations:
          summary: "A node has restarted more than three times in an hour"
          runbook: docs/runbooks/member-unreachable.md

      - alert: RegistryRequestsFail
        expr: >-
          sum by (job) (rate(registry_request_errors_total{kind="failed"}[5m])
            unless on (job, instance) registry:outdated_node)
          > 0.05 * sum by (job) (rate(registry_request_duration_seconds_count[5m])
            unless on (job, instance) registry:outdated_node)
        for: 10m
        labels:
          severity: page
        annotations:
          summary: "More than 5% of requests fail"
          runbook: docs/runbooks/requests-fail.md

      - alert: RegistryRequestsSlow
        expr: >-
          sum by (job) (rate(registry_request_duration_seconds_bucket{le="0.5"}[5m])
            unless on (job, instance) registry:outdated_node)
          < 0.95 * sum by (job) (rate(registry_request_duration_seconds_count[5m])
            unless on (job, instance) registry:outdated_node)
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "More than 5% of requests take longer than 500 ms"
          runbook: docs/runbooks/requests-fail.md

      - alert: RegistryDiskSlow
        expr: registry_log_fsync_recent_seconds > 0.2
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "Every write to a node's log takes more than 200 ms"
          runbook: docs/runbooks/disk.md

      - alert: RegistryCertificateEndsSoon
        expr: >-
          registry_certificate_expiry_timestamp_seconds - time() < 3 * 86400
          unless on (job, instance) registry:outdated_node
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "A TLS certificate expires within three days, after which its node will be refused"
          runbook: docs/runbooks/certificates.md

      - alert: RegistryBackupOld
        expr: >-
          min by (job) (registry_backup_age_seconds >= 0) > 36 * 3600
          or max by (job) (registry_backup_age_seconds) == -1
        for: 2h
        labels:
          severity: ticket
        annotations:
          summary: "No backup was taken in the last 36 hours"
          runbook: docs/runbooks/backup-behind.md

  # Each of these pages sums up tickets that cannot wait. Keep the group last, because it reads the
  # alerts of the other groups.
  - name: registry-pages
    rules:
      # A quorum does not wait for a single slow node.
      - alert: RegistryWritesSlow
        expr: >-
          count by (job) (ALERTS{alertstate="firing", alertname="RegistryDiskSlow"}) > 1
        labels:
          severity: page
        annotations:
          summary: "Slow disks delay the writes"
          runbook: docs/runbooks/paged.md

      - alert: RegistryLedgerInDoubt
        expr: >-
          group by (job) (ALERTS{alertstate="firing", alertname=~
            "Registry(LedgerSplit|RivalLedger|HistoriesDiffer|LedgerInconsistent|TwoLeaders|MembershipWrong)"})
        labels:
          severity: page
        annotations:
          summary: "The nodes may not hold one correct ledger"
          runbook: docs/runbooks/paged.md

      - alert: RegistryTimeInDoubt
        expr: >-
          group by (job) (ALERTS{alertstate="firing", alertname=~
            "Registry(ClockStepped|ClockUnconfirmed|LedgerTimeAhead)"})
        labels:
          severity: page
        annotations:
          summary: "The registry's time cannot be trusted"
          runbook: docs/runbooks/paged.md

      - alert: RegistryOutageAhead
        expr: >-
          group by (job) (ALERTS{alertstate="firing", alertname=~
            "Registry(DiskLow|DataDamaged|CertificateEndsSoon|RecoveryUnfinished)"})
        labels:
          severity: page
        annotations:
          summary: "A node will stop serving unless somebody acts"
          runbook: docs/runbooks/paged.md

      - alert: RegistrySettlementBlocked
        expr: >-
          group by (job) (ALERTS{alertstate="firing", alertname=~
            "Registry(DayDisputed|BankShort)"})
        labels:
          severity: page
        annotations:
          summary: "Settlement cannot continue until officers act"
          runbook: docs/runbooks/paged.md

      - alert: RegistryRevokedAccess
        expr: >-
          group by (job) (ALERTS{alertstate="firing", alertname=~
            "Registry(RevocationListBehind)"})
        labels:
          severity: page
        annotations:
          summary: "A node accepts certificates that were revoked"
          runbook: docs/runbooks/paged.md
