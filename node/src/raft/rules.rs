//! Rules that came after this program: a node stops before it applies anything by
//! them, because it would come to another state than the others. A leader proposes
//! nothing that would stop a member.

use std::fmt;

use prost::Message as _;
use prost::bytes::Bytes;
use registry_ledger::{Command, Ledger, Reason, Rejection};
use registry_proto::storage::{LogBatch, LogCommand};

use super::commands::{BATCH_FORMAT, SALT_BYTES};
use crate::consensus_types::LogId;
use crate::operations::since::{Unready, check_in_force, check_known};

/// What a person does about it.
const ADVICE: &str = "Nothing of it is lost or damaged: install the program that the other \
                      nodes run (`registryctl cluster status --wide` names each node's version \
                      and the rules that it knows) and start the node again with the same data \
                      folder; do not wipe it";
const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The log goes on by rules that this program does not know. Nothing is lost:
/// the node goes on where it stopped, once it is a later program.
#[derive(Clone, Debug, thiserror::Error, PartialEq, Eq)]
pub(crate) enum LaterRules {
    /// They are in force.
    #[error(
        "{met} version {version} of the rules; this program ({}) applies versions up to {known}, \
         so the node stops before it applies anything by the others. {}",
        VERSION,
        ADVICE
    )]
    InForce { met: Met, version: u32, known: u32 },
    /// Or an entry has what came with them.
    #[error(
        "log entry {log_index} has {what}: it comes of a later program than this one ({}), so the \
         node stops before it applies the entry. {}",
        VERSION,
        ADVICE
    )]
    Entry { log_index: u64, what: String },
}

/// Where later rules were met.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Met {
    /// A command puts them in force.
    Entry { log_index: u64 },
    /// The records of this node's own, or of a copy.
    Ledger,
    /// A snapshot that another node sent.
    Snapshot { log_index: u64 },
}

impl fmt::Display for Met {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Entry { log_index } => write!(f, "log entry {log_index} puts in force"),
            Self::Ledger => write!(f, "the ledger in the data folder goes by"),
            Self::Snapshot { log_index } => {
                write!(f, "the snapshot at log index {log_index} that arrived goes by")
            }
        }
    }
}

/// Refuses a ledger whose rules in force came after those that are known.
pub(crate) fn check(ledger: &Ledger, known: u32, met: Met) -> Result<(), LaterRules> {
    match ledger.rules_version() {
        version if version > known => Err(LaterRules::InForce { met, version, known }),
        _ => Ok(()),
    }
}

/// Refuses an entry with anything that this program does not know, and would pass over.
pub(crate) fn check_entry(
    log_id: &LogId,
    payload: &Bytes,
    batch: &LogBatch,
) -> Result<(), LaterRules> {
    let refused = |what| Err(LaterRules::Entry { log_index: log_id.index, what });
    if batch.format != BATCH_FORMAT {
        return refused(format!("the format {}", batch.format));
    }
    if ![0, SALT_BYTES].contains(&batch.salt.len()) {
        return refused(format!("a salt of {} bytes", batch.salt.len()));
    }
    let has_commands = batch.commands.iter().all(|command| command.command.is_some());
    // What was passed over is missing in the length: only then it is looked for.
    if has_commands && batch.encoded_len() == payload.len() {
        return Ok(());
    }
    match check_known(payload) {
        Err(unready) => refused(told(&unready)),
        Ok(()) if !has_commands => refused("an empty command".to_owned()),
        Ok(()) => Ok(()),
    }
}

fn told(unready: &Unready) -> String {
    match unready {
        Unready::Unknown { number, of } if of == "storage.v1.LogCommand" => {
            format!("a command of kind {number}")
        }
        Unready::Unknown { number, of } => format!("number {number} of {of}"),
        Unready::Later { name, since } => format!("{name} of version {since} of the rules"),
    }
}

/// Versions of the rules.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Rules {
    /// Everything that the log holds so far is decided by this one or an earlier one.
    pub(crate) in_force: u32,
    /// The latest that this program applies.
    pub(crate) known: u32,
}

/// Refuses a command that some member could not apply, or not as the others do.
pub(super) fn check_proposal(
    command: &LogCommand,
    decoded: &Command,
    Rules { in_force, known }: Rules,
) -> Result<(), Rejection> {
    let refused = |field: &str, message| Err(Rejection::new(Reason::RulesVersion, field, message));
    // Rules that this leader does not know would stop it, and whoever else runs the same
    // program.
    if let Some(version) = decoded.rules_to_activate().filter(|version| *version > known) {
        let message = format!(
            "the leader's program knows the rules up to version {known}, not {version}; upgrade \
             every node first (`registryctl runbook rolling-upgrade`)"
        );
        return refused("rules_version", message);
    }
    match check_in_force(command, in_force) {
        Err(Unready::Later { name, since }) => {
            let next = in_force.saturating_add(1);
            let message = format!(
                "{name} comes with version {since} of the rules, and version {in_force} is in \
                 force: this attempt was not applied. Once every node knows it, two registry \
                 officers put version {since} in force, one version after the other, the next with \
                 `registryctl cluster rules activate --to {next}` \
                 (`registryctl runbook rolling-upgrade`)"
            );
            refused(&name, message)
        }
        // It was read by this program.
        Err(Unready::Unknown { .. }) | Ok(()) => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::{self, RecvTimeoutError};
    use std::thread;
    use std::time::Duration;

    use openraft::vote::RaftLeaderId as _;
    use prost::Message as _;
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
        let (_machine, applied) = StateMachine::new(opened, store, snapshots).expect("a machine");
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

    /// The approval comes under the id of an answer that the ledger forgets with it.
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
        let approve = Approve { request: Some(approval), content: content.into() };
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
            let command =
                LogCommand { actor: actor.to_owned(), signature: None, command: Some(command) };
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
            LogCommand { actor: "registry/officer-1".to_owned(), signature: None, command };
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
        // A command of number 1000, and a field 15 of the batch.
        let command = [&known.encode_to_vec()[..], &[0x1a, 0x03, 0xc2, 0x3e, 0x00]].concat();
        let field = [&known.encode_to_vec()[..], &[0x78, 0x01]].concat();
        for (bytes, what) in [
            (command, "log entry 9 has a command of kind 1000"),
            (field, "number 15 of storage.v1.LogBatch"),
            (batch(None, &[]).encode_to_vec(), "an empty command"),
            (batch(Some(open_bank("r")), &[7; 5]).encode_to_vec(), "a salt of 5 bytes"),
            (LogBatch { format: 2, ..known }.encode_to_vec(), "the format 2"),
        ] {
            let told = checked(&bytes).expect_err(what);
            assert!(told.contains(what) && told.contains("do not wipe it"), "{told}");
        }
    }

    /// A leader that salts its entries has read its commands; one before may not have.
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
        assert!(later.to_string().contains("cannot be read here (request_id"), "{later}");
    }
}
