//! What the process's exit code means, and how errors are told.

use std::fmt;
use std::process::ExitCode;

use registry_client::ClientError;
use registry_client::backup::BackupError;
use registry_client::journal::{AuditError, Finding, StateError, kind_name};
use registry_client::recovery::PlanError;
use registry_client::recovery_report::ReportError;
use registry_client::sealed_override::OverrideError;
use registry_client::workflow::WorkflowError;
use registry_tables::Fault;
use serde_json::{Value, json};
use tonic::Code;

use crate::advice::{self, Asked};
use crate::language::say;
use crate::output::{self, Format};
use crate::write_outcome::{Interrupted, RequestOutcome};

/// Flags that do not fit together.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(crate) struct Usage(pub(crate) String);

/// A value of the command line that a node would refuse: the command ends as if one had.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{text}")]
pub(crate) struct Malformed {
    pub(crate) reason: &'static str,
    pub(crate) text: String,
}

/// The answer is complete, and it needs a person.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{text}")]
pub(crate) struct Alarm {
    pub(crate) text: String,
    pub(crate) exit_code: u8,
    pub(crate) hint: String,
}

/// An error of this program with a reason code of its own, which `docs/reference/errors.md` lists.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{text}")]
pub(crate) struct Coded {
    pub(crate) reason: &'static str,
    pub(crate) text: String,
    pub(crate) hint: &'static str,
}

/// Where in a file an error lies: context of an error, told on a line of its own
/// so that the reason code comes first.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Place(pub(crate) String);

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// What to do in this very case: context of an error, told instead of the general
/// advice.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Advice(pub(crate) String);

impl fmt::Display for Advice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// Anything not named below.
pub(crate) const OTHER: u8 = 1;
/// As clap's own.
const USAGE: u8 = 2;
/// The rules said no.
pub(crate) const REJECTED: u8 = 3;
/// The deadline passed. This attempt was not applied, but an earlier attempt may still be.
pub(crate) const UNAVAILABLE: u8 = 4;
/// Deadline passed, maybe applied.
const UNKNOWN: u8 = 5;
/// The certificate does not allow it.
const DENIED: u8 = 6;
/// An audit found what cannot be, or a verification failed.
pub(crate) const BROKEN: u8 = 7;

/// Reasons of a [`Coded`] error with that exit code.
pub(crate) const CERTIFICATE_REFUSED: &str = "CERTIFICATE_REFUSED";
pub(crate) const LOG_BROKEN: &str = "LOG_BROKEN";

const OTHER_ROOT_HINT: &str = "compare --checkpoint with its source digit by digit; if it is \
    certain, the journal was changed as a whole: let nothing more be settled, keep the disks of all \
    nodes and `journal export`, and audit another node: --endpoints";

const BROKEN_REPORT_HINT: &str = "see that --peer-ca is the authority of the nodes' peer port; if \
    it is, do not rely on this file: `failover recover --report` of the same recovery, or each \
    survivor's recovery.epoch, has what was approved";

const BROKEN_OVERRIDE_HINT: &str = "see that --peer-ca is the authority of the nodes' peer port; \
    if it is, issue another override while both cities are there: `failover override`, then \
    `failover seal`";

const BROKEN_HINT: &str = "let nothing more be settled; keep the disks of all nodes and \
    `journal export`, and audit another node: --endpoints";

/// Tells an error on standard error and gives its exit code.
pub(crate) fn report(error: &anyhow::Error, format: Format, asked: &Asked) -> ExitCode {
    output::tell(&match format {
        Format::Json => format!("{:#}", as_json(error, asked)),
        Format::Table | Format::Csv => for_people(error, asked),
    });
    ExitCode::from(code(error))
}

/// The error and its causes without place and advice; what an error says of its
/// own cause is not said twice.
fn message(error: &anyhow::Error) -> String {
    let place = error.downcast_ref::<Place>().map(|place| place.0.as_str());
    let advice = error.downcast_ref::<Advice>().map(|advice| advice.0.as_str());
    let outcome = error.downcast_ref::<RequestOutcome>().map(|outcome| outcome.text.as_str());
    let parts = error.chain().map(ToString::to_string);
    let mut told: Vec<String> = Vec::new();
    for part in parts.filter(|part| ![place, advice, outcome].contains(&Some(part.as_str()))) {
        if !told.iter().any(|told| told.contains(&part)) {
            told.push(part);
        }
    }
    let told: Vec<_> = told.iter().map(|part| say(part)).collect();
    told.join(": ")
}

/// The reason code comes first, unless what is told has it already.
fn with_reason(error: &anyhow::Error) -> String {
    let (reason, message) = (reason(error), message(error));
    match reason == "OTHER" || message.contains(reason) {
        true => message,
        false => format!("{reason}: {message}"),
    }
}

/// The error, and below it what helps, a line each.
fn for_people(error: &anyhow::Error, asked: &Asked) -> String {
    let message = output::lines(&with_reason(error));
    let mut lines = vec![format!("{} {message}", output::trouble(&say("error:")))];
    if let Some(place) = error.downcast_ref::<Place>() {
        let place = output::lines(&say(&place.0));
        lines.push(format!("  {} {place}", say("where:")));
    }
    if let Some(outcome) = error.downcast_ref::<RequestOutcome>() {
        lines.push(format!("  {} {}", say("outcome:"), output::lines(&say(&outcome.text))));
    }
    let hint = output::lines(&say(&hint(error, asked)));
    if !hint.is_empty() {
        lines.push(format!("  {} {hint}", say("what to do:")));
    }
    if let Some(ClientError::Rejected(rejected)) = client_error(error) {
        for (key, value) in &rejected.metadata {
            // The field stands in the first line already.
            if key != "field" {
                lines.push(format!("  {}", output::line(key, value)));
            }
        }
    }
    lines.join("\n")
}

/// The error for programs: one object.
pub(crate) fn as_json(error: &anyhow::Error, asked: &Asked) -> Value {
    let mut object = json!({
        "reason": reason(error),
        "field": "",
        "message": message(error),
        "code": Value::Null,
        "exit_code": code(error),
        "hint": hint(error, asked),
    });
    if let Some(place) = error.downcast_ref::<Place>() {
        object["where"] = place.0.as_str().into();
    }
    if let Some(outcome) = error.downcast_ref::<RequestOutcome>() {
        object["request_id"] = outcome.request_id.as_str().into();
        object["request_outcome"] = outcome.text.as_str().into();
    }
    if let Some(Interrupted { request_ids, .. }) = error.downcast_ref()
        && let Some(first) = request_ids.first()
    {
        object["request_id"] = first.as_str().into();
        object["request_ids"] = json!(request_ids);
    }
    if let Some(fault) = error.downcast_ref::<Fault>() {
        object["cell"] = json!({
            "file": fault.place.file,
            "sheet": fault.place.sheet,
            "line": fault.place.line,
            "column": fault.place.column,
            "found": fault.place.found,
            "remedy": fault.remedy(),
        });
    }
    match client_error(error) {
        Some(ClientError::Rejected(rejected)) => {
            object["field"] = rejected.field.as_str().into();
            object["code"] = code_name(rejected.code).into();
            object["metadata"] = json!(rejected.metadata);
        }
        Some(ClientError::Denied { reason, .. }) => {
            let code = match reason.as_str() {
                "NO_IDENTITY" | "UNAUTHENTICATED" => Code::Unauthenticated,
                _ => Code::PermissionDenied,
            };
            object["code"] = code_name(code).into();
        }
        Some(error) if error.is_not_known_here() => {
            object["code"] = code_name(Code::Unavailable).into();
        }
        Some(ClientError::Unknown { request_id, .. }) if !request_id.is_empty() => {
            object["request_id"] = request_id.as_str().into();
        }
        _ => {}
    }
    if let Some(finding) = finding(error) {
        object["finding"] = json!({
            "event": finding.event,
            "kind": kind_name(finding.kind),
            "what": finding.what,
            "expected": finding.expected,
            "found": finding.found,
        });
    }
    object
}

/// As gRPC writes it: NOT_FOUND.
fn code_name(code: Code) -> String {
    let mut name = String::new();
    for (at, letter) in format!("{code:?}").char_indices() {
        if at > 0 && letter.is_ascii_uppercase() {
            name.push('_');
        }
        name.push(letter.to_ascii_uppercase());
    }
    name
}

/// Reasons that no node gives: `docs/reference/errors.md` lists them apart.
#[cfg(test)]
pub(crate) const OWN_REASONS: [&str; 26] = [
    "UNAVAILABLE",
    "MESSAGE_TOO_LARGE",
    "PROTOCOL",
    "SETUP",
    "USAGE",
    "ALARM",
    "BOOKS_BROKEN",
    "ROOT_DIFFERS",
    "BACKUP_BROKEN",
    "ARCHIVE_GAP",
    "ARCHIVE_ENDED",
    "OTHER_CLUSTER",
    "FOLDER_IN_USE",
    "MOUNT_POINT",
    "NO_SPACE",
    "OTHER_FORMAT",
    "SAME_CLUSTER",
    "POSITION_NOT_HELD",
    "REPORT_BROKEN",
    "OVERRIDE_BROKEN",
    "NO_PLAN",
    "TARGET_DIFFERS",
    "STOPPED",
    "INTERRUPTED",
    "FILE",
    "OTHER",
];

/// The node's reason code, or the kind of error where no node gave one.
fn reason(error: &anyhow::Error) -> &str {
    if let Some(interrupted) = error.downcast_ref::<Interrupted>() {
        return interrupted.reason;
    }
    match client_error(error) {
        Some(error) if error.is_not_known_here() => "NOT_KNOWN_HERE",
        Some(ClientError::Unavailable { .. }) => "UNAVAILABLE",
        Some(ClientError::Unknown { .. }) => "OUTCOME_UNKNOWN",
        Some(ClientError::Protocol(_)) => "PROTOCOL",
        Some(ClientError::Setup(_)) => "SETUP",
        Some(error) => error.reason().unwrap_or_default(),
        None if error.downcast_ref::<Usage>().is_some() => "USAGE",
        None if error.downcast_ref::<Alarm>().is_some() => "ALARM",
        None if finding(error).is_some() => "BOOKS_BROKEN",
        None if is_other_root(error) => "ROOT_DIFFERS",
        None if is_broken_report(error) => "REPORT_BROKEN",
        None if is_broken_override(error) => "OVERRIDE_BROKEN",
        None => backup_error(error).map_or_else(|| uncommon(error), BackupError::reason),
    }
}

/// Of an error that is neither a node's nor a backup's.
fn uncommon(error: &anyhow::Error) -> &'static str {
    match error.downcast_ref::<Coded>() {
        Some(coded) => coded.reason,
        None if error.downcast_ref::<PlanError>().is_some() => "NO_PLAN",
        None if error.chain().any(|cause| cause.is::<std::io::Error>()) => "FILE",
        None => "OTHER",
    }
}

fn hint(error: &anyhow::Error, asked: &Asked) -> String {
    if let Some(advice) = error.downcast_ref::<Advice>() {
        return advice.0.clone();
    }
    if let Some(coded) = error.downcast_ref::<Coded>() {
        return coded.hint.to_owned();
    }
    match (client_error(error), error.downcast_ref::<Alarm>()) {
        (Some(error), _) => advice::for_error(error, asked),
        (None, Some(alarm)) => alarm.hint.clone(),
        (None, None) if finding(error).is_some() => BROKEN_HINT.to_owned(),
        (None, None) if is_other_root(error) => OTHER_ROOT_HINT.to_owned(),
        (None, None) if is_broken_report(error) => BROKEN_REPORT_HINT.to_owned(),
        (None, None) if is_broken_override(error) => BROKEN_OVERRIDE_HINT.to_owned(),
        (None, None) => backup_error(error).map_or_else(String::new, backup_hint),
    }
}

fn backup_hint(error: &BackupError) -> String {
    let hint = match error {
        BackupError::Client(_) => "",
        BackupError::NotRestored { reason, .. } => restore_hint(reason),
        BackupError::Exists(_) => "choose another --out: nothing is ever overwritten",
        BackupError::InUse(_) => "wait until the other command has ended, or choose another --out",
        BackupError::NoSpace { .. } => "make room, or choose another disk for --out",
        BackupError::File { .. } if error.reason() == "NO_SPACE" => {
            "make room, then repeat the command: it goes on where it stopped"
        }
        BackupError::File { .. } => "see that the folder is there and yours to read and write",
        BackupError::Broken { .. } => {
            "do not restore from it; take another copy of it, or make a new one: `backup create`, \
             `backup follow --from-backup`"
        }
        BackupError::Signed { .. } => {
            "see that --peer-ca is the authority of the nodes' peer port; if it is, do not restore \
             from this backup"
        }
        BackupError::OtherFormat { .. } => "use the version of this program that wrote it",
        BackupError::Gap { .. } => {
            "look for the missing segments; what is lost cannot be fetched again: make a new \
             backup and a new archive behind it: `backup create`, `backup follow --from-backup`"
        }
        BackupError::Recovered { .. } => {
            "make a new backup and begin a new archive behind it: `backup create`, `backup follow \
             --from-backup`; keep the old ones, which hold the registry up to the recovery"
        }
        BackupError::OtherCluster { .. } => {
            "put the backup and the archive of one cluster together"
        }
    };
    hint.to_owned()
}

/// The data folder is as it was in every case.
fn restore_hint(reason: &str) -> &'static str {
    match reason {
        "FOLDER_IN_USE" => {
            "give the node an empty data folder: move what is there away; nothing is overwritten"
        }
        "MOUNT_POINT" => {
            "name a folder below the mount point as `data_dir` of the node's configuration, such as \
             DATA_DIR/registry; it need not be there"
        }
        "FILE" => {
            "run this as the user that the node runs as, where that user may write: the folder is \
             made beside the data folder and gets its name when it is whole"
        }
        "NO_SPACE" => "make room where the data folder lies; nothing was kept",
        "BACKUP_BROKEN" => {
            "see that --peer-ca is the peer authority of the cluster that was copied; if it is, \
             take another copy of the backup and its archive, or an earlier backup"
        }
        "OTHER_FORMAT" => "restore with the version of registry-node that wrote it",
        "ARCHIVE_GAP" => {
            "look for the archive's missing segments, or restore up to the entry before with \
             --to-position"
        }
        "OTHER_CLUSTER" => "use the archive of the backup's own cluster and recovery epoch",
        "POSITION_NOT_HELD" => {
            "an earlier backup has what is before this one, a longer archive what is behind it"
        }
        "SAME_CLUSTER" => {
            "give the new cluster a cluster_id in every node's configuration that no cluster of \
             this registry ever had"
        }
        _ => "see that --node-config is the node's file and --node-program runs there",
    }
}

/// The exit code of an error.
pub(crate) fn code(error: &anyhow::Error) -> u8 {
    if error.downcast_ref::<Usage>().is_some() {
        return USAGE;
    }
    if let Some(alarm) = error.downcast_ref::<Alarm>() {
        return alarm.exit_code;
    }
    if let Some(interrupted) = error.downcast_ref::<Interrupted>() {
        return interrupted.signal.exit_code();
    }
    let broken = is_other_root(error) || is_broken_backup(error) || is_broken_report(error);
    let reason = error.downcast_ref::<Coded>().map(|coded| coded.reason);
    let is_unproven = matches!(reason, Some(CERTIFICATE_REFUSED | LOG_BROKEN));
    if finding(error).is_some() || broken || is_broken_override(error) || is_unproven {
        return BROKEN;
    }
    if matches!(backup_error(error), Some(BackupError::Recovered { .. })) {
        return REJECTED;
    }
    match client_error(error) {
        Some(ClientError::Rejected(_)) => REJECTED,
        Some(ClientError::Unavailable { .. }) => UNAVAILABLE,
        Some(ClientError::Unknown { .. }) => UNKNOWN,
        Some(ClientError::Denied { .. }) => DENIED,
        Some(ClientError::Protocol(_) | ClientError::Setup(_)) | None => OTHER,
    }
}

/// The client's error inside, also within a job's.
pub(crate) fn client_error(error: &anyhow::Error) -> Option<&ClientError> {
    if let Some(WorkflowError::Call { cause, .. }) = error.downcast_ref::<WorkflowError>() {
        return Some(cause);
    }
    if let Some(AuditError::Client(cause)) = error.downcast_ref::<AuditError>() {
        return Some(cause);
    }
    if let Some(BackupError::Client(cause)) = backup_error(error) {
        return Some(cause);
    }
    if let Some(PlanError::Client(cause)) = error.downcast_ref::<PlanError>() {
        return Some(cause);
    }
    error.downcast_ref::<ClientError>()
}

fn backup_error(error: &anyhow::Error) -> Option<&BackupError> {
    error.downcast_ref()
}

/// A backup or an archive that cannot be relied on.
fn is_broken_backup(error: &anyhow::Error) -> bool {
    let reason = backup_error(error).map(BackupError::reason);
    matches!(reason, Some("BACKUP_BROKEN" | "ARCHIVE_GAP" | "OTHER_CLUSTER"))
        && client_error(error).is_none()
}

fn is_broken_report(error: &anyhow::Error) -> bool {
    error.downcast_ref::<ReportError>().is_some()
        || error.downcast_ref::<Coded>().is_some_and(|coded| coded.reason == "REPORT_BROKEN")
}

fn is_broken_override(error: &anyhow::Error) -> bool {
    error.downcast_ref::<OverrideError>().is_some()
}

fn is_other_root(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref(), Some(AuditError::OtherRoot { .. }))
        || matches!(error.downcast_ref(), Some(StateError::OtherRoot { .. }))
}

/// What an audit found.
fn finding(error: &anyhow::Error) -> Option<&Finding> {
    match error.downcast_ref::<AuditError>() {
        Some(AuditError::Broken(finding)) => Some(finding),
        _ => None,
    }
}

#[cfg(test)]
#[path = "exit_tests.rs"]
mod tests;
