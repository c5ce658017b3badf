//! The findings of `doctor`. Their codes must stay stable, because scripts refer to them.

use std::collections::BTreeSet;

use registry_presentation::language::{say, worded};
use registry_presentation::output::Record;
use registry_presentation::say;

/// How serious a finding is, the most serious first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Severity {
    /// Something is broken now, or would break at the next restart or failover.
    Error,
    Warning,
    /// A check could not run, so it is unknown whether there is a problem.
    NotChecked,
}

impl Severity {
    pub(super) const ALL: [Self; 3] = [Self::Error, Self::Warning, Self::NotChecked];

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Error => "error",
            Self::Warning => "warning",
            Self::NotChecked => "not_checked",
        }
    }

    /// Parses a node's severity. A severity of a newer release counts as an error.
    pub(super) fn parse(name: &str) -> Self {
        Self::ALL.into_iter().find(|severity| severity.name() == name).unwrap_or(Self::Error)
    }

    fn word(self) -> String {
        match self {
            Self::Error => worded("ERROR"),
            Self::Warning => worded("WARNING"),
            Self::NotChecked => worded("NOT CHECKED"),
        }
    }
}

/// Declares each code with its name, its severity and its remedy.
macro_rules! codes {
    ($($code:ident $name:literal $severity:ident $remedy:literal;)*) => {
        /// The kind of a finding about the cluster. `docs/operation/doctor.md` describes each code.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(super) enum Code {
            $($code,)*
        }

        impl Code {
            #[cfg(test)]
            pub(super) const ALL: &[Self] = &[$(Self::$code,)*];

            /// Creates a finding with this code.
            pub(super) fn because(self, cause: impl Into<String>) -> Finding {
                let (code, severity, remedy) = match self {
                    $(Self::$code => ($name, Severity::$severity, $remedy),)*
                };
                Finding { severity, code: code.into(), cause: cause.into(), remedy: remedy.into() }
            }
        }
    };
}

codes! {
    NodeUnreachable "NODE_UNREACHABLE" Error
        "run `registry-node check` on that host, and check the network from here to its client port";
    NodeNotChecked "NODE_NOT_CHECKED" NotChecked
        "use an operator's identity";
    NodeEmpty "NODE_EMPTY" Warning "admit the node: see `registryctl runbook node-replaced`";
    NodeBehind "NODE_BEHIND" Warning "follow `registryctl runbook member-lags`";
    NotBootstrapped "NOT_BOOTSTRAPPED" Warning
        "correct any errors, then run `registryctl cluster bootstrap`";
    NotServing "NOT_SERVING" Error "follow `registryctl runbook commits-stall`";
    StatesDiffer "STATES_DIFFER" Error "follow `registryctl runbook ledger-fault`";
    FsyncSlow "FSYNC_SLOW" Warning "give the node an SSD that no other program uses";
    DiskSlow "DISK_SLOW" Error "follow `registryctl runbook disk`";
    CityLost "CITY_LOST" Error "follow `registryctl runbook city-lost`";
    CitiesCutOff "CITIES_CUT_OFF" Error "follow `registryctl runbook city-cut-off`";
    LinkDown "LINK_DOWN" Error
        "check the firewall in this direction, and the peer address in the dialling node's \
         configuration";
    LinkRejected "LINK_REJECTED" Error
        "compare both nodes' cluster_id and tls.peer_ca, and check the peer address in the dialling \
         node's configuration";
    LinkSlow "LINK_SLOW" Warning "follow `registryctl runbook heartbeat-too-short`";
    ClockOffset "CLOCK_OFFSET" Warning "follow `registryctl runbook clock-wrong`";
    LocalClockOffset "LOCAL_CLOCK_OFFSET" Warning
        "check the time source of this machine and of the nodes";
    ClusterDiffers "CLUSTER_DIFFERS" Error
        "give all nodes the same cluster_id and layout, and list only this cluster's endpoints";
    SettingDiffers "SETTING_DIFFERS" Warning
        "use the same value on all nodes, and restart the changed nodes one at a time";
    MembersDiffer "MEMBERS_DIFFER" Error
        "correct the members in the configuration, and restart the changed nodes one at a time";
    AuthoritiesDiffer "CA_DIFFERS" Warning
        "finish the CA rotation, or install the same CA file on all nodes";
    LogKeyDiffers "LOG_KEY_DIFFERS" Warning
        "install the same log.key on all nodes: see `registryctl runbook checkpoints`";
    VersionDiffers "VERSION_DIFFERS" Warning "follow `registryctl runbook rolling-upgrade`";
    CityLossUnsafe "CITY_LOSS_UNSAFE" Error
        "repair the nodes and links that would have to continue, and keep both cities in the quorum";
    NoOverride "NO_OVERRIDE" Error "follow `registryctl runbook sealed-override`";
    OverrideInvalid "OVERRIDE_INVALID" Error "follow `registryctl runbook sealed-override`";
    OverrideNotChecked "OVERRIDE_NOT_CHECKED" NotChecked "give the file with --override";
    BackupOld "BACKUP_OLD" Warning "schedule `registryctl backup create` to run every day";
    NoArchive "NO_ARCHIVE" Warning "run `registryctl backup follow` as a service";
    NoVerifiedBackup "NO_VERIFIED_BACKUP" Warning
        "schedule the restore test: see `registryctl runbook backup-behind`";
    BackupNotChecked "BACKUP_NOT_CHECKED" NotChecked
        "use an operator's identity";
    StoreFileInvalid "STORE_FILE_INVALID" Error "correct the store file, or the file that it names";
    StoreUnusable "STORE_UNUSABLE" Error
        "compare the store file with the provider's settings, and let the access key list, read and \
         write";
    StoreBackupInvalid "STORE_BACKUP_INVALID" Error
        "check `peer_ca` in the store file. If it is right, find out who changed the bucket";
    StoreEmpty "STORE_EMPTY" Warning "schedule `registryctl backup create` to run every day";
    StoreCannotDelete "STORE_CANNOT_DELETE" Warning
        "give `registryctl backup prune` an access key that may delete objects";
    StoreUnprotected "STORE_UNPROTECTED" Warning "enable versioning or object lock on the bucket";
    StoreClockOffset "STORE_CLOCK_OFFSET" Warning
        "check the time source of this machine and of the object store";
    StoreNotChecked "STORE_NOT_CHECKED" NotChecked
        "let the access key read the versioning state of the bucket";
    DrillOld "DRILL_OLD" Warning "run `registryctl drill` with this cluster as its --target";
    DrillFailed "DRILL_FAILED" Warning "correct the failures in the report, then repeat the drill";
    DrillReportsBroken "DRILL_REPORTS_BROKEN" Error "restore the folder from your archive of reports";
    DrillNotChecked "DRILL_NOT_CHECKED" NotChecked
        "give the folder of the drills' reports with --reports, and use an operator's identity";
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Finding {
    pub(super) severity: Severity,
    pub(super) code: String,
    pub(super) cause: String,
    pub(super) remedy: String,
}

/// The errors to deal with first, in that order. A doubt about the ledger comes before an outage,
/// and an outage before a loss of redundancy.
const CAUSES: [&str; 25] = [
    "LEDGER_SPLIT",
    "RIVAL_LEDGER",
    "STATES_DIFFER",
    "LEDGER_INCONSISTENT",
    "HISTORIES_DIFFER",
    "RECOVERY_UNFINISHED",
    "CITY_LOST",
    "CITIES_CUT_OFF",
    "CITY_FENCED",
    "MEMBERSHIP_WRONG",
    "CLOCK_UNCONFIRMED",
    "CLOCK_STEPPED",
    "LEDGER_TIME_AHEAD",
    "DISK_STALLS",
    "DISK_SLOW",
    "DISK_LOW",
    "DATA_DAMAGED",
    "REVOCATION_LIST_BEHIND",
    "NODE_UNREACHABLE",
    "LINK_REJECTED",
    "LINK_DOWN",
    "WRITES_INTERRUPTED",
    "NOT_SERVING",
    "COMMITS_STALL",
    "CITY_WITHOUT_QUORUM",
];
/// The errors that only follow from other errors, or that concern a missing precaution.
const CONSEQUENCES: [&str; 5] =
    ["CITY_LOSS_UNSAFE", "NO_OVERRIDE", "NO_ARCHIVE", "ONE_CITY", "SUPERSEDED"];

/// The distinct findings, each with the names of the nodes that it concerns.
#[derive(Default)]
pub(super) struct Findings(Vec<(Finding, Vec<String>)>);

impl Findings {
    /// Adds a finding about the whole cluster.
    pub(super) fn add(&mut self, finding: Finding) {
        self.add_for(&[], finding);
    }

    /// Adds a finding about these nodes. Equal findings are merged.
    pub(super) fn add_for(&mut self, nodes: &[&str], finding: Finding) {
        let nodes = nodes.iter().map(|node| (*node).to_owned());
        match self.0.iter_mut().find(|(known, _)| *known == finding) {
            Some((_, known)) => known.extend(nodes),
            None => self.0.push((finding, nodes.collect())),
        }
    }

    pub(super) fn count(&self, severity: Severity) -> usize {
        self.0.iter().filter(|(finding, _)| finding.severity == severity).count()
    }

    pub(super) fn worst(&self) -> Option<Severity> {
        self.0.iter().map(|(finding, _)| finding.severity).min()
    }

    /// Returns the error that the other errors most probably follow from, with its nodes.
    pub(super) fn root_cause(&self) -> Option<(&Finding, String)> {
        let rank = |code: &str| {
            let place = |codes: &[&str]| codes.iter().position(|it| *it == code);
            (place(&CONSEQUENCES).is_some(), place(&CAUSES).unwrap_or(CAUSES.len()))
        };
        let errors = self.0.iter().filter(|(finding, _)| finding.severity == Severity::Error);
        let (finding, _) = errors.min_by_key(|(finding, _)| rank(&finding.code))?;
        let same = self.0.iter().filter(|(other, _)| other.code == finding.code);
        let nodes: BTreeSet<&str> = same.flat_map(|(_, nodes)| nodes).map(String::as_str).collect();
        Some((finding, Vec::from_iter(nodes).join(" ")))
    }

    /// Returns a record for each finding, the most serious first.
    pub(super) fn into_records(mut self) -> Vec<Record> {
        self.0.sort_by_key(|(finding, _)| finding.severity);
        let record = |(finding, mut nodes): (Finding, Vec<String>)| {
            let Finding { severity, code, cause, remedy } = finding;
            nodes.sort_unstable();
            nodes.dedup();
            let nodes = nodes.join(" ");
            let heading = format!("{} {code} {nodes}", say(&severity.word()));
            Record::default()
                .with_text(heading.trim_end().to_owned())
                .with_text(cause.clone())
                .with_text(say!("remedy: {remedy}"))
                .with("severity", severity.name())
                .with("code", code)
                .with("nodes", nodes)
                .with("cause", cause)
                .with("remedy", remedy)
        };
        self.0.into_iter().map(record).collect()
    }
}
