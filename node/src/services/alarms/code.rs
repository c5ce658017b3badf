//! The alarm codes. They must stay stable, because monitoring rules refer to them.

/// Declares each code with its name in status and metrics, and its runbook.
macro_rules! codes {
    ($($(#[doc = $about:literal])+ $code:ident $name:literal $runbook:literal;)*) => {
        /// The condition that an alarm reports.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(crate) enum Code {
            $($(#[doc = $about])+ $code,)*
        }

        impl Code {
            /// All codes, grouped by topic.
            pub(crate) const ALL: &[Self] = &[$(Self::$code,)*];

            /// Returns the name used in status and metrics.
            pub(crate) fn name(self) -> &'static str {
                match self {
                    $(Self::$code => $name,)*
                }
            }

            #[cfg(test)]
            fn description(self) -> &'static str {
                match self {
                    $(Self::$code => concat!($($about),+),)*
                }
            }

            /// Returns the path of the alarm's runbook in the repository.
            pub(crate) fn runbook(self) -> &'static str {
                match self {
                    $(Self::$code => concat!("docs/runbooks/", $runbook, ".md"),)*
                }
            }
        }
    };
}

codes! {
    /// Nothing was committed in the last few seconds. A node that cannot reach any other voter does
    /// not know whether the cluster commits, so it raises only `CITY_WITHOUT_QUORUM`.
    CommitsStall "COMMITS_STALL" "commits-stall";
    /// Fewer than a majority of a city's voters respond.
    CityWithoutQuorum "CITY_WITHOUT_QUORUM" "commits-stall";
    /// Repeated outages stopped writes for at least 30 seconds of the last five minutes, as this
    /// node sees it.
    WritesInterrupted "WRITES_INTERRUPTED" "link-unstable";
    /// At least 10% of this node's probes to another city were late or lost in the last minute.
    LinkDegraded "LINK_DEGRADED" "link-unstable";
    /// A write to the Raft log has waited for the disk for more than three seconds.
    DiskStalls "DISK_STALLS" "disk";
    /// Less than 5% of the data folder's disk is free.
    DiskLow "DISK_LOW" "disk";
    /// The node cannot read part of its data folder, so the safety copy before a recovery would
    /// fail.
    DataFolderNotCopyable "DATA_FOLDER_NOT_COPYABLE" "disk";
    /// The node uses more memory than `limits.memory_budget_bytes`, or more than 80% of the limit of
    /// its container or systemd unit.
    MemoryHigh "MEMORY_HIGH" "memory";
    /// The responses to one caller's writes of the last 30 days take at least half of that caller's
    /// limit.
    ResponsesPileUp "RESPONSES_PILE_UP" "memory";
    /// A file of this node's log, ledger or snapshot is damaged, and has not been repaired yet.
    DataDamaged "DATA_DAMAGED" "data-damaged";
    /// This node is being refilled from its peers. It neither votes nor serves until then.
    NodeRepairing "NODE_REPAIRING" "data-damaged";
    /// The leader cannot reach some voters, which were not shut down deliberately.
    MemberUnreachable "MEMBER_UNREACHABLE" "member-unreachable";
    /// Some voters were shut down deliberately and have not restarted.
    MemberStopped "MEMBER_STOPPED" "member-unreachable";
    /// A member responds but does not keep up with the log.
    MemberLags "MEMBER_LAGS" "member-lags";
    /// A voter restarted with some or all of its data missing. It is fenced, which means that it no
    /// longer votes or acknowledges entries.
    MemberFenced "MEMBER_FENCED" "node-replaced";
    /// At least half of a city's voters are fenced, so nothing can be committed.
    CityFenced "CITY_FENCED" "city-lost";
    /// The cluster has failed over without this node.
    Superseded "SUPERSEDED" "node-replaced";
    /// This node has stopped serving, and its ledger has entries that the continuing ledger does
    /// not have.
    LedgerSplit "LEDGER_SPLIT" "ledger-split";
    /// This node continues, but retired nodes still have a ledger with other entries.
    RivalLedger "RIVAL_LEDGER" "ledger-split";
    /// This node was retired.
    Retired "RETIRED" "node-replaced";
    /// A city has fewer voters than the cluster topology provides for.
    VotersMissing "VOTERS_MISSING" "node-replaced";
    /// A membership change is waiting for nodes that do not respond.
    VotersChangeWaits "VOTERS_CHANGE_WAITS" "node-replaced";
    /// The actual voters differ from the desired membership in the ledger.
    MembershipWrong "MEMBERSHIP_WRONG" "membership-wrong";
    /// One city is out of the quorum, so committed writes are stored only in the other city.
    OneCity "ONE_CITY" "city-returns";
    /// A city cannot rejoin the quorum until its nodes respond.
    ReturnWaits "RETURN_WAITS" "city-returns";
    /// A recovery was started and has not finished.
    RecoveryUnfinished "RECOVERY_UNFINISHED" "city-lost";
    /// A missing precaution: the city that is not the recovery city has no sealed override, so it
    /// could not fail over.
    NoOverride "NO_OVERRIDE" "sealed-override";
    /// This node's clock is ahead of a majority of the other nodes.
    ClockAhead "CLOCK_AHEAD" "clock-wrong";
    /// This node's clock is behind a majority of the other nodes.
    ClockBehind "CLOCK_BEHIND" "clock-wrong";
    /// The clocks of this node's city are behind those of another city, and neither city has a
    /// majority of the voters.
    CityClocksDiffer "CITY_CLOCKS_DIFFER" "clock-wrong";
    /// The wall clock has made a large step, possibly on most nodes. This node ignores the step,
    /// and counts on from its last trusted time.
    ClockStepped "CLOCK_STEPPED" "clock-stepped";
    /// This node booted with a clock that shows an implausibly long downtime. It accepts no writes
    /// until the clock is corrected or confirmed.
    ClockUnconfirmed "CLOCK_UNCONFIRMED" "clock-stepped";
    /// Ledger time is more than a minute ahead of the clocks of a majority of the voters.
    LedgerTimeAhead "LEDGER_TIME_AHEAD" "ledger-time-ahead";
    /// A member's round-trip time exceeds the heartbeat interval.
    HeartbeatTooShort "HEARTBEAT_TOO_SHORT" "heartbeat-too-short";
    /// A TLS certificate in use, or a CA certificate, expires soon.
    CertificateEnds "CERTIFICATE_ENDS" "certificates";
    /// The TLS certificate files on disk cannot be used.
    CertificateNotTaken "CERTIFICATE_NOT_TAKEN" "certificates";
    /// A member has a revocation list that this node cannot verify, so this node may accept
    /// revoked TLS certificates.
    RevocationListBehind "REVOCATION_LIST_BEHIND" "certificates";
    /// A member has not confirmed that it has this node's revocation lists.
    RevocationListUnconfirmed "REVOCATION_LIST_UNCONFIRMED" "certificates";
    /// A revocation list is in force, but its file was lost or it could not be stored.
    RevocationListAtRisk "REVOCATION_LIST_AT_RISK" "certificates";
    /// Log checkpoints do not get enough signatures, or no signing policy is valid any longer.
    CheckpointsStall "CHECKPOINTS_STALL" "checkpoints";
    /// This node has no key that the signing policy lists.
    CannotCosign "CANNOT_COSIGN" "checkpoints";
    /// A hardware module that holds a signing key of this node is absent, fails or is slow.
    KeyModuleFails "KEY_MODULE_FAILS" "checkpoints";
    /// This node has seen two conflicting histories of the journal. The alarm stays active, even
    /// across restarts, until an operator clears it.
    HistoriesDiffer "HISTORIES_DIFFER" "checkpoints";
    /// Records of the ledger contradict each other.
    LedgerInconsistent "LEDGER_INCONSISTENT" "ledger-fault";
    /// A caller was refused because a limit on connections, calls, streams or buffered bytes was
    /// reached.
    LimitReached "LIMIT_REACHED" "requests-fail";
    /// Log archiving has stopped or fallen behind.
    ArchiveBehind "ARCHIVE_BEHIND" "backup-behind";
    /// A missing precaution: the cluster has never had a log archive.
    NoArchive "NO_ARCHIVE" "backup-behind";
    /// The latest restore test failed, or no restore test has passed for eight days.
    BackupUnverified "BACKUP_UNVERIFIED" "backup-behind";
    /// A settlement day is not final although its date is over.
    DayLate "DAY_LATE" "day-late";
    /// The trading calendar for the new year has not been entered.
    CalendarMissing "CALENDAR_MISSING" "calendar-missing";
    /// The exchange's clearing result for a settlement day differs from the registry's.
    DayDisputed "DAY_DISPUTED" "day-late";
    /// A settlement bank has reported less money than the registry's books require.
    BankShort "BANK_SHORT" "bank-short";
    /// The CCER registry has not responded to an instruction for over an hour.
    BridgeWaits "BRIDGE_WAITS" "bridge-waits";
    /// The CCER registry has refused to cancel an offset within the last 24 hours.
    OffsetRefused "OFFSET_REFUSED" "bridge-waits";
    /// Every node supports a newer rules version than the one in force.
    RulesBehind "RULES_BEHIND" "rolling-upgrade";
}

#[cfg(test)]
mod tests {
    use registry_docs::repository;

    use super::*;

    fn read(path: &str) -> String {
        std::fs::read_to_string(repository().join(path)).unwrap_or_else(|e| panic!("{path}: {e}"))
    }

    #[test]
    fn the_reference_lists_every_alarm() {
        let rows = Code::ALL.iter().map(|code| {
            let file = code.runbook().strip_prefix("docs/runbooks/").expect("a runbook");
            let link = format!("[{}](../runbooks/{file})", file.trim_end_matches(".md"));
            [format!("`{}`", code.name()), code.description().to_owned(), link]
        });
        let table = registry_docs::table(["Code", "Meaning", "Runbook"], rows);
        registry_docs::assert_generated("docs/reference/alarms.md", &table);
    }

    #[test]
    fn every_alarm_has_a_runbook_that_names_it() {
        for code in Code::ALL {
            let (name, runbook) = (code.name(), code.runbook());
            assert!(read(runbook).contains(&format!("`{name}`")), "{runbook} does not name {name}");
        }
    }

    #[test]
    fn every_alarm_has_a_rule_that_leads_to_its_runbook() {
        let rules = read("deploy/prometheus/registry.rules.yml");
        let rules: Vec<&str> = rules.split("- alert: ").skip(1).collect();
        for code in Code::ALL {
            let expression = format!("registry_alarm{{code=\"{}\"}}", code.name());
            let rule = rules.iter().find(|rule| rule.contains(&expression));
            let rule = rule.unwrap_or_else(|| panic!("no rule for {expression}"));
            assert!(rule.contains(&format!("runbook: {}\n", code.runbook())), "{rule}");
        }
        for rule in rules {
            let runbook = rule.split_once("runbook: ").and_then(|(_, rest)| rest.lines().next());
            assert!(read(runbook.expect("a runbook")).starts_with("# "), "{rule}");
        }
    }
}
