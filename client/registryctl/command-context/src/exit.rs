//! Exit codes, and how errors are printed.

use std::borrow::Cow;
use std::process::ExitCode;

use registry_audit::{AuditError, Finding, StateError, kind_name};
use registry_client::backup::BackupError;
use registry_client::recovery_report::ReportError;
use registry_client::sealed_override::OverrideError;
use registry_client::workflow::WorkflowError;
use registry_client::{ClientError, RejectedError};
use registry_cluster::recovery::PlanError;
use registry_presentation::language::{self, Language, messages, say, translate};
use registry_presentation::output::{self, Format};
use registry_presentation::words::with_readable_times;
use registry_support::errors::{Advice, Alarm, Coded, FurtherErrors, Place, Usage};
use registry_support::table_file::needs_confirmation;
use registry_tables::Fault;
use serde_json::{Value, json};
use tonic::Code;

use crate::advice::{self, AdviceContext};
use crate::write_outcome::{Interrupted, RequestOutcome};

/// The exit code for any error that has no code of its own.
pub const OTHER: u8 = 1;
/// The exit code for a usage error, the same as clap's.
const USAGE: u8 = 2;
/// The exit code when the registry's rules rejected the request.
pub const REJECTED: u8 = 3;
/// The exit code when the timeout expired and this attempt was not applied. An earlier attempt with
/// the same request id may still take effect.
pub const UNAVAILABLE: u8 = 4;
/// The exit code when the timeout expired and the write may or may not have been applied.
const UNKNOWN: u8 = 5;
/// The exit code when the caller's TLS certificate does not permit the call.
const DENIED: u8 = 6;
/// The exit code when an audit found an inconsistency, or a verification failed.
pub const BROKEN: u8 = 7;

/// The reason codes of [`Coded`] errors that exit with `BROKEN`.
pub const CERTIFICATE_REFUSED: &str = "CERTIFICATE_REFUSED";
pub const LOG_BROKEN: &str = "LOG_BROKEN";

const OTHER_ROOT_HINT: &str = "compare --checkpoint with its source digit by digit. If it is correct, the journal was \
     rewritten. In that case stop all settlement, preserve the disks of all nodes and a \
     `journal export`, and audit another node with --endpoints";

const BROKEN_REPORT_HINT: &str = "check that --peer-ca is the CA of the nodes' peer port. If it is, do not rely on this \
     report. The approved recovery plan is also in the file that `failover recover --report` \
     wrote, and in the file recovery.epoch on each surviving node";

const BROKEN_OVERRIDE_HINT: &str = "check that --peer-ca is the CA of the nodes' peer port; if it is, issue another override \
     while both cities are up: `failover override`, then `failover seal`";

const BROKEN_HINT: &str = "stop all settlement; preserve the disks of all nodes and a `journal export`, and audit \
     another node with --endpoints";

/// The keys that only the metadata of `PAYMENT_BOOKED` has, which need translated titles.
const _: [&str; 4] = [
    language::titled("payment_differs"),
    language::titled("earlier_event"),
    language::titled("earlier_amount_yuan"),
    language::titled("earlier_bank_date"),
];

/// Prints an error to standard error and returns its exit code.
pub fn report(error: &anyhow::Error, format: Format, asked: &AdviceContext) -> ExitCode {
    output::tell(&match format {
        Format::Json => format!("{:#}", as_json(error, asked)),
        Format::Table | Format::Csv => for_people(error, asked),
    });
    ExitCode::from(code(error))
}

/// Returns the error's message as people read it.
pub fn message(error: &anyhow::Error) -> String {
    joined_causes(error, say, worded_rejection(error))
}

/// Joins the error and its causes, without the location, advice and outcome, and passes each
/// through `word`. A cause that an outer error already quotes is not repeated. `rejection` has the
/// text of one cause and its replacement.
fn joined_causes(
    error: &anyhow::Error,
    word: fn(&str) -> Cow<'_, str>,
    rejection: Option<(String, String)>,
) -> String {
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
    let told = told.iter().map(|part| match &rejection {
        Some((sent, worded)) if sent == part => Cow::Borrowed(worded.as_str()),
        _ => word(part),
    });
    told.collect::<Vec<_>>().join(": ")
}

/// Returns a rejection as the node sent it and as people read it, if the node sent the id of its
/// message.
fn worded_rejection(error: &anyhow::Error) -> Option<(String, String)> {
    let Some(ClientError::Rejected(rejected)) = client_error(error) else { return None };
    let message = messages::say(language::chosen(), &rejected.metadata)?;
    let worded = RejectedError { message, ..*rejected.clone() };
    Some((rejected.to_string(), worded.to_string()))
}

/// Replaces a rejection's message. The node's id and arguments are removed, because they no longer
/// describe the message.
pub fn replace_message(rejected: &mut RejectedError, message: String) {
    rejected.message = message;
    rejected.metadata.retain(|key, _| !messages::is_message_key(key));
}

/// Returns the message prefixed with its reason code, unless it already contains the code.
fn with_reason(error: &anyhow::Error) -> String {
    let (reason, message) = (reason(error), message(error));
    match reason == "OTHER" || message.contains(reason) {
        true => message,
        false => format!("{reason}: {message}"),
    }
}

/// Formats the error as text, followed by one line each for its location, outcome, advice and
/// metadata.
pub fn for_people(error: &anyhow::Error, asked: &AdviceContext) -> String {
    let message = output::lines(&with_readable_times(&with_reason(error)));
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
            // The first line of the error already shows the field and the message.
            if !["field", "at_approval"].contains(&key.as_str()) && !messages::is_message_key(key) {
                lines.push(format!("  {}", output::line(key, value)));
            }
        }
    }
    lines.extend(further(error).iter().map(|other| for_people(other, asked)));
    lines.join("\n")
}

/// Returns the other errors that were found in the same file.
pub fn further(error: &anyhow::Error) -> &[anyhow::Error] {
    error.downcast_ref::<FurtherErrors>().map_or(&[], |it| it.errors.as_slice())
}

/// Formats an error as one JSON object.
pub fn as_json(error: &anyhow::Error, asked: &AdviceContext) -> Value {
    // Programs get the node's own sentence. Only the console asks for JSON in Chinese.
    let rejection = worded_rejection(error).filter(|_| language::chosen() == Language::Zh);
    let mut object = json!({
        "reason": reason(error),
        "field": "",
        "message": joined_causes(error, translate, rejection),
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
            "heading": fault.place.heading,
            "found": fault.place.found,
            "remedy": fault.remedy(),
        });
    }
    if needs_confirmation(error) {
        object["needs_confirmation"] = true.into();
    }
    if !further(error).is_empty() {
        object["further_errors"] = further(error).iter().map(|it| as_json(it, asked)).collect();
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

/// Returns a status code's name as gRPC spells it, such as `NOT_FOUND`.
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

/// The reason codes that this program produces itself. `docs/reference/errors.md` lists them
/// separately.
#[cfg(test)]
pub(crate) const OWN_REASONS: [&str; 29] = [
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
    "STORE_FAILED",
    "NO_BACKUP",
    "WRONG_KEY",
    "REPORT_BROKEN",
    "OVERRIDE_BROKEN",
    "NO_PLAN",
    "TARGET_DIFFERS",
    "STOPPED",
    "INTERRUPTED",
    "FILE",
    "OTHER",
];

/// Returns the node's reason code, or a code for the kind of error if no node gave one.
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

/// Returns the reason code for an error that is neither a node's response nor a backup error.
fn uncommon(error: &anyhow::Error) -> &'static str {
    match error.downcast_ref::<Coded>() {
        Some(coded) => coded.reason,
        None if error.downcast_ref::<PlanError>().is_some() => "NO_PLAN",
        None if error.chain().any(|cause| cause.is::<std::io::Error>()) => "FILE",
        None => "OTHER",
    }
}

fn hint(error: &anyhow::Error, asked: &AdviceContext) -> String {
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
        (None, None) if matches!(error.downcast_ref(), Some(PlanError::CityOut(_))) => {
            "no failover is needed now. If a failover has just finished, `registryctl failover \
             report` writes its report"
                .to_owned()
        }
        (None, None) => backup_error(error).map_or_else(String::new, backup_hint),
    }
}

fn backup_hint(error: &BackupError) -> String {
    let hint = match error {
        BackupError::Client(_) => "",
        BackupError::NotRestored { reason, .. } => restore_hint(reason),
        BackupError::Exists(_) => "choose another --out: nothing is ever overwritten",
        BackupError::InUse(_) => "wait until the other command has ended, or choose another --out",
        BackupError::NoSpace { .. } => "free some disk space, or choose another disk for --out",
        BackupError::File { .. } if error.reason() == "NO_SPACE" => {
            "free some disk space, then repeat the command: it continues where it stopped"
        }
        BackupError::File { what: "run", .. } => {
            "install the package registry-node on this machine, or give its program with \
             --node-program"
        }
        BackupError::File { .. } => {
            "check that the folder exists and that you can read and write it"
        }
        BackupError::Broken { .. } => {
            "do not restore from this copy; use another copy, or create a new backup and \
             archive with `backup create` and `backup follow --from-backup`"
        }
        BackupError::Signed { .. } => {
            "check that --peer-ca is the CA of the nodes' peer port; after a rotation, give \
             issued/peer-ca.pem from the PKI folder, which also has the earlier CAs; if the check \
             still fails, do not restore from this backup"
        }
        BackupError::OtherFormat { .. } => "use the release of registryctl that wrote the file",
        BackupError::Gap { .. } => {
            "look for the missing segments of the archive. If they are lost, they cannot be \
             fetched again: create a new backup with `backup create`, and start a new archive \
             with `backup follow --from-backup`"
        }
        BackupError::Recovered { .. } => {
            "create a new backup with `backup create`, and start a new archive with `backup \
             follow --from-backup`; keep the old backup and archive, which hold the data from \
             before the recovery"
        }
        BackupError::OtherCluster { .. } => "use a backup and an archive from the same cluster",
    };
    hint.to_owned()
}

/// Returns advice for a failed restore. The data folder is unchanged in every case.
fn restore_hint(reason: &str) -> &'static str {
    match reason {
        "FOLDER_IN_USE" => {
            "give the node an empty data folder: move its current contents away; nothing is \
             overwritten"
        }
        "MOUNT_POINT" => {
            "set `data_dir` in the node's configuration to a folder below the mount point, such \
             as DATA_DIR/registry; the folder need not exist"
        }
        "FILE" => {
            "run this as the node's user, who needs write access to the parent of the data \
             folder: the restore builds a temporary folder there and renames it when it is \
             complete"
        }
        "NO_SPACE" => "free some space on the data folder's disk; no partial data was kept",
        "BACKUP_BROKEN" => {
            "check that --peer-ca is the peer CA of the cluster that was backed up; if it is, \
             use another copy of the backup and its archive, or an earlier backup"
        }
        "OTHER_FORMAT" => "restore with the release of registry-node that wrote the backup",
        "ARCHIVE_GAP" => {
            "look for the archive's missing segments, or use --to-position to restore up to the \
             entry before the gap"
        }
        "OTHER_CLUSTER" => "use the archive of the backup's own cluster and recovery epoch",
        "POSITION_NOT_HELD" => {
            "to restore to a log position before this backup, use an earlier backup; for a \
             later position, use an archive that reaches that position"
        }
        "SAME_CLUSTER" => {
            "in every node's configuration, set a cluster_id that this registry has never used"
        }
        _ => {
            "check the paths of the backup and the archive, that --node-config is the node's \
             configuration file, and that --node-program runs on this machine"
        }
    }
}

/// Returns the exit code for an error.
pub fn code(error: &anyhow::Error) -> u8 {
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

/// Returns the client library's error, even if a workflow, audit, backup or plan error wraps it.
pub fn client_error(error: &anyhow::Error) -> Option<&ClientError> {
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

/// Returns whether the error means that a backup or an archive cannot be trusted.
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

/// Returns the audit finding in an error, if any.
fn finding(error: &anyhow::Error) -> Option<&Finding> {
    match error.downcast_ref::<AuditError>() {
        Some(AuditError::Broken(finding)) => Some(finding),
        _ => None,
    }
}

#[cfg(test)]
#[path = "exit_tests.rs"]
mod tests;
