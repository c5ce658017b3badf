# Prometheus alert rules for the registry. Scrape every node of one cluster under one job name.
# Route by the label `severity` in Alertmanager. `registryctl runbook` prints the page that a
# rule's `runbook` names.
#
# severity: page wakes the person on call. It is used only when
#   - the registry does not serve, or fails its callers;
#   - the ledger's integrity is in doubt (two leaders, two histories, a serving node that
#     accepts revoked certificates);
#   - service or settlement will stop unless somebody acts (a nearly full disk, a certificate that
#     expires within three days, a disputed settlement day).
# severity: ticket is everything else, including the loss of nodes that the registry survives.
# To be woken for lost redundancy as well, route RegistryMemberUnreachable to the pager.
#
# A node that is cut off reports an outdated view of the cluster. While any other node serves, the
# rules ignore what that node says about the cluster, and open the ticket RegistryNodeNotServing.
#
# Planned work does not page. A node that receives SIGTERM informs its peers (MEMBER_STOPPED
# instead of MEMBER_UNREACHABLE), and a city leaves the quorum before its nodes stop (ONE_CITY).
#
# `promtool test rules registry.test.yml` tests the rules, and `registryctl drill` evaluates them
# against the metrics of real nodes.
#
# For dashboards: registry_log_fsync_seconds_total divided by registry_log_fsyncs_total is the
# disk's latency. In registry_request_errors_total, a redirect to the leader counts as "refused".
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
          summary: "Nothing is committed: the registry does not serve"
          runbook: docs/runbooks/commits-stall.md

      - alert: RegistryCityWithoutQuorum
        expr: >-
          max by (job) (registry_alarm{code="CITY_WITHOUT_QUORUM"}) == 1
          unless on (job) registry_serving == 1
        for: 1m
        labels:
          severity: page
        annotations:
          summary: "Most voters of a city do not answer"
          runbook: docs/runbooks/commits-stall.md

      - alert: RegistryDiskStalls
        expr: max by (job) (registry_alarm{code="DISK_STALLS"}) == 1
        for: 1m
        labels:
          severity: ticket
        annotations:
          summary: "A node's disk does not take what is written"
          runbook: docs/runbooks/disk.md

      - alert: RegistryDiskLow
        expr: >-
          max by (job) (registry_alarm{code="DISK_LOW"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 10m
        labels:
          severity: page
        annotations:
          summary: "A node's disk is nearly full"
          runbook: docs/runbooks/disk.md

      - alert: RegistryDataFolderNotCopyable
        expr: max by (job) (registry_alarm{code="DATA_FOLDER_NOT_COPYABLE"}) == 1
        for: 1h
        labels:
          severity: ticket
        annotations:
          summary: "A recovery could not copy a node's data folder"
          runbook: docs/runbooks/disk.md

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
          summary: "A voter is lost, and nobody told it to stop"
          runbook: docs/runbooks/member-unreachable.md

      - alert: RegistryMemberStopped
        expr: >-
          max by (job) (registry_alarm{code="MEMBER_STOPPED"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 4h
        labels:
          severity: ticket
        annotations:
          summary: "A voter was told to stop and is not back"
          runbook: docs/runbooks/member-unreachable.md

      - alert: RegistryMemberLags
        expr: >-
          max by (job) (registry_alarm{code="MEMBER_LAGS"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 30m
        labels:
          severity: ticket
        annotations:
          summary: "A member does not keep up with the log"
          runbook: docs/runbooks/member-lags.md

      - alert: RegistryMemberFenced
        expr: max by (job) (registry_alarm{code="MEMBER_FENCED"}) == 1
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "A voter came back without its data and is refused"
          runbook: docs/runbooks/node-replaced.md

      - alert: RegistryCityFenced
        expr: >-
          max by (job) (registry_alarm{code="CITY_FENCED"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 1m
        labels:
          severity: page
        annotations:
          summary: "So many voters of a city are fenced that nothing is written"
          runbook: docs/runbooks/city-lost.md

      - alert: RegistrySuperseded
        expr: max by (job) (registry_alarm{code="SUPERSEDED"}) == 1
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "A node belongs to the time before a recovery"
          runbook: docs/runbooks/node-replaced.md

      - alert: RegistryRetired
        expr: max by (job) (registry_alarm{code="RETIRED"}) == 1
        for: 1h
        labels:
          severity: ticket
        annotations:
          summary: "A node that was let go still runs"
          runbook: docs/runbooks/node-replaced.md

      - alert: RegistryVotersMissing
        expr: >-
          max by (job) (registry_alarm{code="VOTERS_MISSING"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 1h
        labels:
          severity: ticket
        annotations:
          summary: "A city has fewer voters than places"
          runbook: docs/runbooks/node-replaced.md

      - alert: RegistryVotersChangeWaits
        expr: >-
          max by (job) (registry_alarm{code="VOTERS_CHANGE_WAITS"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "A change of voters waits for nodes that do not answer"
          runbook: docs/runbooks/node-replaced.md

      - alert: RegistryMembershipWrong
        expr: >-
          max by (job) (registry_alarm{code="MEMBERSHIP_WRONG"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 1m
        labels:
          severity: page
        annotations:
          summary: "The voters are not those that the ledger commands"
          runbook: docs/runbooks/membership-wrong.md

      - alert: RegistryOneCity
        expr: >-
          max by (job) (registry_alarm{code="ONE_CITY"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "A commit is durable in one city only"
          runbook: docs/runbooks/city-returns.md

      - alert: RegistryReturnWaits
        expr: >-
          max by (job) (registry_alarm{code="RETURN_WAITS"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 30m
        labels:
          severity: ticket
        annotations:
          summary: "A city cannot come back: its nodes do not answer"
          runbook: docs/runbooks/city-returns.md

      - alert: RegistryRecoveryUnfinished
        expr: >-
          max by (job) (registry_alarm{code="RECOVERY_UNFINISHED"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 15m
        labels:
          severity: page
        annotations:
          summary: "A recovery was begun and is not finished"
          runbook: docs/runbooks/city-lost.md

      - alert: RegistryClockAhead
        expr: max by (job) (registry_alarm{code="CLOCK_AHEAD"}) == 1
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "A node's clock runs ahead"
          runbook: docs/runbooks/clock-wrong.md

      - alert: RegistryClockBehind
        expr: max by (job) (registry_alarm{code="CLOCK_BEHIND"}) == 1
        for: 5m
        labels:
          severity: ticket
        annotations:
          summary: "A node's clock runs behind"
          runbook: docs/runbooks/clock-wrong.md

      - alert: RegistryHeartbeatTooShort
        expr: max by (job) (registry_alarm{code="HEARTBEAT_TOO_SHORT"}) == 1
        for: 1h
        labels:
          severity: ticket
        annotations:
          summary: "Heartbeats follow each other faster than they are answered"
          runbook: docs/runbooks/heartbeat-too-short.md

      - alert: RegistryCertificateEnds
        expr: max by (job) (registry_alarm{code="CERTIFICATE_ENDS"}) == 1
        for: 1h
        labels:
          severity: ticket
        annotations:
          summary: "A certificate ends within 30 days"
          runbook: docs/runbooks/certificates.md

      - alert: RegistryCertificateNotTaken
        expr: max by (job) (registry_alarm{code="CERTIFICATE_NOT_TAKEN"}) == 1
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "The files hold certificates that cannot be used"
          runbook: docs/runbooks/certificates.md

      - alert: RegistryRevocationListBehind
        expr: >-
          max by (job) (registry_alarm{code="REVOCATION_LIST_BEHIND"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 1m
        labels:
          severity: page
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
          summary: "The archive of the log ended, or fell behind"
          runbook: docs/runbooks/backup-behind.md

      - alert: RegistryDayLate
        expr: >-
          max by (job) (registry_alarm{code="DAY_LATE"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 30m
        labels:
          severity: ticket
        annotations:
          summary: "A settlement day is not final on its own date"
          runbook: docs/runbooks/day-late.md

      - alert: RegistryCalendarMissing
        expr: >-
          max by (job) (registry_alarm{code="CALENDAR_MISSING"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 30m
        labels:
          severity: ticket
        annotations:
          summary: "The closed days of the coming year are missing"
          runbook: docs/runbooks/calendar-missing.md

      - alert: RegistryDayDisputed
        expr: >-
          max by (job) (registry_alarm{code="DAY_DISPUTED"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 10m
        labels:
          severity: page
        annotations:
          summary: "The exchange disputes the clearing of a settlement day"
          runbook: docs/runbooks/day-late.md

      - alert: RegistryBridgeWaits
        expr: >-
          max by (job) (registry_alarm{code="BRIDGE_WAITS"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "The registry of CCER has not answered for an hour"
          runbook: docs/runbooks/bridge-waits.md

      - alert: RegistryCheckpointsStall
        expr: >-
          max by (job) (registry_alarm{code="CHECKPOINTS_STALL"}
            unless on (job, instance) registry:outdated_node) == 1
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "No new certificate verifies"
          runbook: docs/runbooks/checkpoints.md

      - alert: RegistryCannotCosign
        expr: max by (job) (registry_alarm{code="CANNOT_COSIGN"}) == 1
        for: 10m
        labels:
          severity: ticket
        annotations:
          summary: "A node signs no checkpoints"
          runbook: docs/runbooks/checkpoints.md

      - alert: RegistryAcceptedPoliciesMissing
        expr: max by (job) (registry_alarm{code="ACCEPTED_POLICIES_MISSING"}) == 1
        for: 1h
        labels:
          severity: ticket
        annotations:
          summary: "A node signs under any policy because it has no list of accepted policies"
          runbook: docs/runbooks/checkpoints.md

      - alert: RegistryHistoriesDiffer
        expr: max by (job) (registry_alarm{code="HISTORIES_DIFFER"}) == 1
        labels:
          severity: page
        annotations:
          summary: "A node has met two histories of the ledger"
          runbook: docs/runbooks/checkpoints.md

      - alert: RegistryLedgerInconsistent
        expr: max by (job) (registry_alarm{code="LEDGER_INCONSISTENT"}) == 1
        labels:
          severity: page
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
          summary: "Every node knows later rules than those in force"
          runbook: docs/runbooks/rolling-upgrade.md

  - name: registry-service
    rules:
      - alert: RegistryNotObserved
        expr: absent(registry_serving)
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "No node tells anything: all are down, or monitoring does not reach them"
          runbook: docs/runbooks/commits-stall.md

      # Older releases still report is_leader on a leader that was cut off and replaced.
      - alert: RegistryTwoLeaders
        expr: >-
          count by (job) (registry_is_leader == 1
            unless (registry_quorum_age_seconds >= 6 or registry_quorum_age_seconds < 0)) > 1
        for: 1m
        labels:
          severity: page
        annotations:
          summary: "Two nodes lead: the cluster may be split"
          runbook: docs/runbooks/membership-wrong.md

      # A spare node has no log, and is not expected to serve.
      - alert: RegistryNodeNotServing
        expr: registry:outdated_node and on (job, instance) registry_last_log_index > 0
        for: 15m
        labels:
          severity: ticket
        annotations:
          summary: "A node does not serve, but the registry does"
          runbook: docs/runbooks/commits-stall.md

      - alert: RegistryNodeRestarts
        expr: changes(registry_process_start_time_seconds[1h]) > 3
        for: 1m
        labels:
          severity: ticket
        annotations:
          summary: "A node ends and is started again and again"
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
          summary: "More than one request in twenty gets no answer"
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
          summary: "More than one request in twenty takes longer than half a second"
          runbook: docs/runbooks/requests-fail.md

      - alert: RegistryCertificateEndsSoon
        expr: >-
          registry_certificate_expiry_timestamp_seconds - time() < 3 * 86400
          unless on (job, instance) registry:outdated_node
        for: 10m
        labels:
          severity: page
        annotations:
          summary: "A certificate ends within three days: its node will be refused"
          runbook: docs/runbooks/certificates.md

      - alert: RegistryBackupOld
        expr: >-
          min by (job) (registry_backup_age_seconds >= 0) > 36 * 3600
          or max by (job) (registry_backup_age_seconds) == -1
        for: 2h
        labels:
          severity: ticket
        annotations:
          summary: "There is no backup of the last day and a half"
          runbook: docs/runbooks/backup-behind.md
