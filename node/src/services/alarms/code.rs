//! Every alarm by its code, which stays: rules of monitoring name it.

/// Declares the codes: name in status and metrics, and the page that says what to do.
macro_rules! codes {
    ($($(#[$about:meta])* $code:ident $name:literal $runbook:literal;)*) => {
        /// What is wrong.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(crate) enum Code {
            $($(#[$about])* $code,)*
        }

        impl Code {
            /// All of them, in the order of `docs/operation/two-cities.md`.
            pub(crate) const ALL: &[Self] = &[$(Self::$code,)*];

            /// As status and metrics have it.
            pub(crate) fn name(self) -> &'static str {
                match self {
                    $(Self::$code => $name,)*
                }
            }

            /// What to do, as a path in the repository.
            pub(crate) fn runbook(self) -> &'static str {
                match self {
                    $(Self::$code => concat!("docs/runbooks/", $runbook, ".md"),)*
                }
            }
        }
    };
}

codes! {
    /// Nothing was committed in the last seconds.
    CommitsStall "COMMITS_STALL" "commits-stall";
    /// Most voters of a city do not answer.
    CityWithoutQuorum "CITY_WITHOUT_QUORUM" "commits-stall";
    /// The log's disk does not take what is written.
    DiskStalls "DISK_STALLS" "disk";
    /// The data folder's disk is nearly full.
    DiskLow "DISK_LOW" "disk";
    /// A recovery could not copy the data folder.
    DataFolderNotCopyable "DATA_FOLDER_NOT_COPYABLE" "disk";
    /// Voters do not answer the leader, and nobody told them to stop.
    MemberUnreachable "MEMBER_UNREACHABLE" "member-unreachable";
    /// Voters were told to stop, and are not back.
    MemberStopped "MEMBER_STOPPED" "member-unreachable";
    /// A member answers, and does not keep up with the log.
    MemberLags "MEMBER_LAGS" "member-lags";
    /// A voter came back without its data, or with less of it, and is refused.
    MemberFenced "MEMBER_FENCED" "node-replaced";
    /// So many voters of a city are fenced that nothing is written.
    CityFenced "CITY_FENCED" "city-lost";
    /// The others were recovered without this node.
    Superseded "SUPERSEDED" "node-replaced";
    /// This node was let go.
    Retired "RETIRED" "node-replaced";
    /// A city has fewer voters than places.
    VotersMissing "VOTERS_MISSING" "node-replaced";
    /// A change of voters waits for nodes that do not answer.
    VotersChangeWaits "VOTERS_CHANGE_WAITS" "node-replaced";
    /// The voters are not those that the ledger commands.
    MembershipWrong "MEMBERSHIP_WRONG" "membership-wrong";
    /// A commit is durable in one city only.
    OneCity "ONE_CITY" "city-returns";
    /// A city comes back once its nodes answer.
    ReturnWaits "RETURN_WAITS" "city-returns";
    /// A recovery was begun and is not finished.
    RecoveryUnfinished "RECOVERY_UNFINISHED" "city-lost";
    /// This node's clock runs ahead of most others.
    ClockAhead "CLOCK_AHEAD" "clock-wrong";
    /// This node's clock runs behind most others.
    ClockBehind "CLOCK_BEHIND" "clock-wrong";
    /// A heartbeat is not answered before the next one goes out.
    HeartbeatTooShort "HEARTBEAT_TOO_SHORT" "heartbeat-too-short";
    /// A certificate in use, or an authority, ends soon.
    CertificateEnds "CERTIFICATE_ENDS" "certificates";
    /// The files hold certificates that cannot be used.
    CertificateNotTaken "CERTIFICATE_NOT_TAKEN" "certificates";
    /// A member has a revocation list that this node needs and cannot verify.
    RevocationListBehind "REVOCATION_LIST_BEHIND" "certificates";
    /// A member has not confirmed that it has this node's revocation lists.
    RevocationListUnconfirmed "REVOCATION_LIST_UNCONFIRMED" "certificates";
    /// A revocation list is in force, but its file was lost or it could not be stored.
    RevocationListAtRisk "REVOCATION_LIST_AT_RISK" "certificates";
    /// Checkpoints lack signatures, or the log has ended.
    CheckpointsStall "CHECKPOINTS_STALL" "checkpoints";
    /// This node has no key of the policy.
    CannotCosign "CANNOT_COSIGN" "checkpoints";
    /// The ledger has a policy, and this node has no list of accepted policies.
    AcceptedPoliciesMissing "ACCEPTED_POLICIES_MISSING" "checkpoints";
    /// This node has met two histories.
    HistoriesDiffer "HISTORIES_DIFFER" "checkpoints";
    /// Records of the ledger contradict each other.
    LedgerInconsistent "LEDGER_INCONSISTENT" "ledger-fault";
    /// A caller was refused at a limit of connections, calls, streams or bytes.
    LimitReached "LIMIT_REACHED" "requests-fail";
    /// The archive of the log ended, or fell behind.
    ArchiveBehind "ARCHIVE_BEHIND" "backup-behind";
    /// A settlement day is not final although its date is over.
    DayLate "DAY_LATE" "day-late";
    /// The closed days of the coming year have not been entered.
    CalendarMissing "CALENDAR_MISSING" "calendar-missing";
    /// The exchange's clearing of a settlement day is not the registry's.
    DayDisputed "DAY_DISPUTED" "day-late";
    /// The registry of CCER has not answered for long.
    BridgeWaits "BRIDGE_WAITS" "bridge-waits";
    /// Every node knows later rules than those in force.
    RulesBehind "RULES_BEHIND" "rolling-upgrade";
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    fn repository() -> &'static Path {
        Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/.."))
    }

    fn read(path: &str) -> String {
        std::fs::read_to_string(repository().join(path)).unwrap_or_else(|e| panic!("{path}: {e}"))
    }

    #[test]
    fn every_alarm_has_a_runbook_that_names_it_and_a_line_in_the_manual() {
        let manual = read("docs/operation/two-cities.md");
        for code in Code::ALL {
            let (name, runbook) = (code.name(), code.runbook());
            assert!(read(runbook).contains(&format!("`{name}`")), "{runbook}: no word of {name}");
            let page = runbook.strip_prefix("docs/").expect("a page");
            let row = manual.lines().find(|line| line.starts_with(&format!("| `{name}` |")));
            let row =
                row.unwrap_or_else(|| panic!("docs/operation/two-cities.md has no row for {name}"));
            assert!(row.contains(&format!("](../{page})")), "{row}");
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
