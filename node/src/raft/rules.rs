//! Guards against rules that are newer than this binary.
//!
//! A node stops before it applies an entry under unknown rules, because its state would diverge
//! from the other nodes. A leader proposes no command that would stop a member.

use std::fmt;

use prost::Message as _;
use prost::bytes::Bytes;
use registry_ledger::{Command, Ledger, RULES_KNOWN, Reason, Rejection};
use registry_proto::storage::{LogBatch, LogCommand};
use registry_wording::{error_texts, text};

use super::commands::{BATCH_FORMAT, SALT_BYTES};
use crate::consensus_types::LogId;
use crate::operations::schema::{UnknownField, check_known, check_released};
use crate::operations::{check_is_safe, messages};

/// The advice that is appended to each error about unsupported rules.
const ADVICE: &str = "No data is lost or damaged: install the release that the other nodes run (`registryctl \
     cluster status --wide` shows each node's release and the rules that it supports) and \
     restart the node with the same data folder; do not wipe it";
const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The log needs rules that this binary does not support. No data is lost: after an upgrade, the
/// node resumes where it stopped.
#[error_texts]
#[derive(Clone, Debug, thiserror::Error, PartialEq, Eq)]
pub(crate) enum LaterRules {
    /// An unsupported rules version is in force.
    #[error(
        "{met} version {version} of the rules; this release ({}) supports versions up to \
         {known}, so the node stops before it applies anything under the newer rules. {}",
        VERSION,
        ADVICE
    )]
    InForce { met: Met, version: u32, known: u32 },
    /// An entry contains a command, field or format that this binary does not know.
    #[error(
        "log entry {log_index} has {what}: it was written by a newer release than this one \
         ({}), so the node stops before it applies the entry. {}",
        VERSION,
        ADVICE
    )]
    Entry { log_index: u64, what: String },
}

/// Where the unsupported rules version was found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Met {
    /// A log entry activates the unsupported rules version.
    Entry { log_index: u64 },
    /// The unsupported rules version is in force in the stored ledger of this node, or of a
    /// read-only copy.
    Ledger,
    /// The unsupported rules version is in force in a snapshot from another node.
    Snapshot { log_index: u64 },
}

impl fmt::Display for Met {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Entry { log_index } => f.write_str(&text!("log entry {log_index} activates")),
            Self::Ledger => write!(f, "the ledger in the data folder uses"),
            Self::Snapshot { log_index } => {
                f.write_str(&text!("the received snapshot at log index {log_index} uses"))
            }
        }
    }
}

/// Fails if the ledger's rules version is newer than `known`.
pub(crate) fn check(ledger: &Ledger, known: u32, met: Met) -> Result<(), LaterRules> {
    match ledger.rules_version() {
        version if version > known => Err(LaterRules::InForce { met, version, known }),
        _ => Ok(()),
    }
}

/// Rejects an entry with content that this binary does not know and would otherwise silently skip.
pub(crate) fn check_entry(
    log_id: &LogId,
    payload: &Bytes,
    batch: &LogBatch,
) -> Result<(), LaterRules> {
    let refused = |what| Err(LaterRules::Entry { log_index: log_id.index, what });
    if batch.format != BATCH_FORMAT {
        return refused(text!("the unknown format {}", batch.format));
    }
    if ![0, SALT_BYTES].contains(&batch.salt.len()) {
        return refused(text!("a salt of {} bytes", batch.salt.len()));
    }
    let has_commands = batch.commands.iter().all(|command| command.command.is_some());
    // Decoding skips unknown fields, which changes the length of the re-encoded batch. Search for
    // unknown fields only if the lengths differ or a command is empty.
    if has_commands && batch.encoded_len() == payload.len() {
        return Ok(());
    }
    match check_known(payload) {
        Err(UnknownField { number, of: "storage.v1.LogCommand", .. }) => {
            refused(text!("a command of the unknown kind {number}"))
        }
        Err(UnknownField { number, of, .. }) => {
            refused(text!("the unknown field or value number {number} of {of}"))
        }
        Ok(()) if !has_commands => refused("an empty command".to_owned()),
        Ok(()) => Ok(()),
    }
}

/// The rules version in force, and the newest version that this binary supports.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Rules {
    /// The rules version in force. Every entry so far was applied under this version or an earlier
    /// version.
    pub(crate) in_force: u32,
    /// The newest rules version that this binary supports.
    pub(crate) known: u32,
}

/// Rejects a command that some member could not apply or would apply differently, and a command
/// that only old logs may contain.
pub(super) fn check_proposal(
    command: &LogCommand,
    decoded: &Command,
    Rules { in_force, known }: Rules,
) -> Result<(), Rejection> {
    let refused = |field: &str, message| Err(Rejection::new(Reason::RulesVersion, field, message));
    // Activating rules that this leader does not support would stop it, and every node on the same
    // release.
    if let Some(version) = decoded.rules_to_activate().filter(|version| *version > known) {
        let message = messages::rules_not_supported(known, version);
        return refused("rules_version", message);
    }
    if in_force < RULES_KNOWN {
        return check_released(command)
            .or_else(|field| refused(field.name, messages::upgrade_unfinished(field.name)));
    }
    command.command.as_ref().map_or(Ok(()), check_is_safe)
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::{self, RecvTimeoutError};
    use std::thread;
    use std::time::Duration;

    use openraft::vote::RaftLeaderId as _;
    use registry_ledger::ANSWER_RETENTION_MS;
    use registry_proto::registry::controlled_command::Command as Controlled;
    use registry_proto::registry::{
        ApproveRequest, ControlledCommand, OpenBankRequest, ProposeRequest, RulesActivation,
    };
    use registry_proto::storage::log_command::Command;
    use registry_proto::storage::{Approve, City, Genesis, LogBatch, LogCommand, Member};
    use sha2::{Digest as _, Sha256};

    use super::*;
    use crate::consensus_types::{LeaderId, LogId};
    use crate::raft::commands::{BATCH_FORMAT, apply_commands};
    use crate::raft::state_machine::StateMachine;
    use crate::storage::{LedgerStore, SnapshotStore, StorageThreads};

    const DAY_MS: i64 = 24 * 3_600_000;

    fn open_bank(request_id: &str) -> Command {
        let request_id = request_id.to_owned();
        Command::OpenBank(OpenBankRequest { request_id, bank_id: 102, name: "A bank".to_owned() })
    }

    #[test]
    fn a_thread_that_waits_for_the_ledger_ends_when_the_node_must() {
        let folder = tempfile::tempdir().expect("a folder");
        let snapshots = SnapshotStore::open(&folder.path().join("snapshots")).expect("a snapshots");
        let ledger = folder.path().join("ledger");
        let (store, opened) =
            LedgerStore::open(&ledger, &StorageThreads::default()).expect("a ledger");
        let (_machine, applied) =
            StateMachine::new(opened, store, snapshots, &Default::default()).expect("a machine");
        drop(applied.wait_for_view());

        std::mem::forget(applied.view.blocking_write());
        let (alive, ended) = mpsc::channel::<()>();
        let waiting = applied.clone();
        let thread = thread::spawn(move || {
            let _alive = alive;
            drop(waiting.wait_for_view());
        });
        let later = LaterRules::InForce { met: Met::Ledger, version: 2, known: 1 };
        applied.stopped.set(later.into()).expect("the first reason");
        assert_eq!(
            ended.recv_timeout(Duration::from_secs(30)),
            Err(RecvTimeoutError::Disconnected)
        );
        thread.join().expect_err("no ledger");
    }

    /// The approval that activates the new rules reuses an old request id. The stored response for
    /// that id expires just as the approval is applied. The approval is therefore executed, and
    /// must stop the node.
    #[test]
    fn rules_that_are_not_known_stop_a_node_also_under_a_request_id_used_before() {
        let member = Member { node_id: 11, storage_id: vec![7; 16].into() };
        let genesis = Command::Genesis(Genesis {
            cluster_id: "test".to_owned(),
            layout: "single-city".to_owned(),
            cities: vec![City { name: "shanghai".to_owned(), members: vec![member] }],
        });
        let rules = RulesActivation { rules_version: 2, document: "decision 7".to_owned() };
        let content = ControlledCommand { command: Some(Controlled::RulesActivation(rules)) };
        let content = content.encode_to_vec();
        let propose = Command::Propose(ProposeRequest {
            request_id: "proposal".to_owned(),
            content: content.clone().into(),
            time_to_live_ms: 10 * DAY_MS,
        });
        let content_sha256 = Sha256::digest(&content).to_vec().into();
        let request_id = "used".to_owned();
        let approval = ApproveRequest { request_id, proposal_id: 1, content_sha256 };
        let approve =
            Approve { request: Some(approval), content: content.into(), ..Default::default() };
        let retention_days = ANSWER_RETENTION_MS / DAY_MS;
        let log = [
            (0, "operator/1", genesis),
            (0, "registry/officer-2", open_bank("used")),
            (retention_days - 1, "registry/officer-1", propose),
            (retention_days + 1, "registry/officer-2", Command::Approve(approve)),
        ];

        let mut ledger = Ledger::new();
        let mut outcomes = Vec::new();
        for (index, (day, actor, command)) in (1..).zip(log) {
            let log_id = LogId { leader_id: LeaderId::new(1, 11), index };
            let command = LogCommand {
                actor: actor.to_owned(),
                command: Some(command),
                ..Default::default()
            };
            let batch = LogBatch {
                format: BATCH_FORMAT,
                proposed_at_ms: day * DAY_MS,
                commands: vec![command],
                ..Default::default()
            };
            outcomes.push(apply_commands(&mut ledger, &log_id, &batch, 1));
        }
        let met = Met::Entry { log_index: 4 };
        let later = LaterRules::InForce { met, version: 2, known: 1 };
        assert_eq!(outcomes.pop().expect("four entries"), Err(later));
        for answers in outcomes {
            answers.expect("known rules").remove(0).outcome.expect("accepted");
        }
    }

    fn batch(command: Option<Command>, salt: &[u8]) -> LogBatch {
        let command =
            LogCommand { actor: "registry/officer-1".to_owned(), command, ..Default::default() };
        let (commands, salt) = (vec![command], Bytes::copy_from_slice(salt));
        LogBatch { format: BATCH_FORMAT, proposed_at_ms: 7, commands, salt }
    }

    #[test]
    fn an_entry_with_anything_unknown_stops_a_node() {
        let log_id = LogId { leader_id: LeaderId::new(1, 11), index: 9 };
        let checked = |bytes: &[u8]| {
            let payload = Bytes::copy_from_slice(bytes);
            let batch = LogBatch::decode(payload.clone()).expect("a batch");
            check_entry(&log_id, &payload, &batch).map_err(|later| later.to_string())
        };
        let known = batch(Some(open_bank("r")), &[7; SALT_BYTES]);
        assert_eq!(checked(&known.encode_to_vec()), Ok(()));
        assert_eq!(checked(&batch(Some(open_bank("r")), &[]).encode_to_vec()), Ok(()), "earlier");
        // An unknown command with field number 1000, and an unknown field 15 in the batch.
        let command = [&known.encode_to_vec()[..], &[0x1a, 0x03, 0xc2, 0x3e, 0x00]].concat();
        let field = [&known.encode_to_vec()[..], &[0x78, 0x01]].concat();
        for (bytes, what) in [
            (command, "log entry 9 has a command of the unknown kind 1000"),
            (field, "number 15 of storage.v1.LogBatch"),
            (batch(None, &[]).encode_to_vec(), "an empty command"),
            (batch(Some(open_bank("r")), &[7; 5]).encode_to_vec(), "a salt of 5 bytes"),
            (LogBatch { format: 2, ..known }.encode_to_vec(), "the unknown format 2"),
        ] {
            let told = checked(&bytes).expect_err(what);
            assert!(told.contains(what) && told.contains("do not wipe it"), "{told}");
        }
    }

    /// A salt in an entry shows that its leader validated the commands, so an undecodable command
    /// must come from a newer release. Older leaders add no salt, and may log malformed commands.
    #[test]
    fn a_command_that_only_a_later_leader_could_read_stops_a_node() {
        let log_id = LogId { leader_id: LeaderId::new(1, 11), index: 9 };
        let mut ledger = Ledger::new();
        let mut apply = |salt: &[u8]| {
            apply_commands(&mut ledger, &log_id, &batch(Some(open_bank("")), salt), 5)
        };
        let refused = apply(&[]).expect("as ever").remove(0).outcome.expect_err("without an id");
        assert_eq!(refused.reason, Reason::FieldMissing);
        let later = apply(&[7; SALT_BYTES]).expect_err("the leader knows more");
        assert!(later.to_string().contains("cannot decode (request_id"), "{later}");
    }
}
