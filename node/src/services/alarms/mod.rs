//! Alarms: conditions that need an operator's attention, as one node sees itself and its cluster.
//!
//! Each alarm has a [`Code`] and a message. Monitoring uses the codes, and `deploy/prometheus` has a
//! rule for each.

mod banks;
mod calendar;
mod clocks;
mod code;
mod damage;
mod days;
mod members;
mod memory;
pub(crate) mod messages;
mod network;
mod node;
mod offsets;
mod precautions;
mod proofs;
mod revocation;
mod shared;

use registry_ledger::{LedgerTime, Message};
use registry_proto::registry as proto;

use crate::config::Config;
use crate::raft::{RaftStatus, Replica, now_ms};
use crate::security::Certificates;
use crate::services::parameters::today;
use crate::services::quota::Quotas;
use crate::services::rpc::status::message_parts;
pub(crate) use code::Code;
pub(super) use node::{disk, disk_of};
pub(super) use precautions::missing_precautions;
pub(super) use shared::share;

/// One active alarm.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Alarm {
    pub(crate) code: Code,
    pub(crate) message: Message,
}

impl Alarm {
    fn new(code: Code, message: Message) -> Self {
        Self { code, message }
    }

    pub(super) fn encoded(&self) -> proto::Alarm {
        proto::Alarm {
            code: self.code.name().to_owned(),
            text: self.message.to_string(),
            text_parts: message_parts(&self.message),
            runbook: self.code.runbook().to_owned(),
        }
    }
}

/// Returns the active alarms, most important first, except the [`missing_precautions`].
pub(super) async fn of(
    config: &Config,
    certificates: &Certificates,
    quotas: &Quotas,
    replica: &Replica,
    raft: &RaftStatus,
) -> Vec<Alarm> {
    // Release the ledger's lock before checking disks, so that writes are not blocked.
    let (last_day, instruction, market, fault) = {
        let ledger = &replica.ledger().read().await.ledger;
        let mut market = banks::of(ledger);
        market.extend(calendar::of(ledger, today(ledger)));
        let refused = ledger.last_refused_cancellation();
        market.extend(refused.and_then(|it| offsets::of_refusal(&it, LedgerTime(now_ms()))));
        let fault = ledger
            .inconsistency()
            .map(|what| Alarm::new(Code::LedgerInconsistent, messages::ledger_inconsistent(what)));
        (ledger.last_day(), ledger.open_instructions(0).next().cloned(), market, fault)
    };
    let directory = replica.directory();
    let mut alarms = members::of_epochs(replica);
    // The topology of a retired or superseded node no longer describes the cluster.
    let is_member = !directory.is_retired() && directory.superseded_by().is_none();
    if let Some(topology) = directory.topology().filter(|_| is_member) {
        alarms.extend(members::of_commits(config.node.id, &topology, directory, raft));
        alarms.extend(members::of_cluster(&topology, directory, raft));
    }
    alarms.extend(fault);
    if let Replica::Member(consensus) = replica {
        alarms.extend(damage::of(&consensus.data_condition()));
    }
    alarms.extend(members::fenced_member_alarms(config.node.id, replica, raft));
    alarms.extend(members::peer_alarms(config, directory, raft));
    alarms.extend(node::of(config, certificates, raft));
    alarms.extend(memory::of_process(config));
    alarms.extend(quotas.recent_refusal().map(|why| Alarm::new(Code::LimitReached, why.message())));
    // These alarms do not apply to a read-only copy, whose state never changes.
    if let Replica::Member(consensus) = replica {
        alarms.extend(network::of(consensus));
        alarms.extend(memory::of_callers(consensus).await);
        alarms.extend(clocks::of(&consensus.clock_report().await, raft.clock_behind_ms.is_some()));
        alarms.extend(revocation::of(consensus));
        alarms.extend(proofs::of(consensus).await);
        alarms.extend(node::of_copies(consensus.copies()));
        alarms.extend(node::of_restore_tests(consensus.copies()));
        alarms.extend(last_day.iter().flat_map(days::of));
        alarms.extend(market);
        alarms.extend(instruction.and_then(|oldest| offsets::of(&oldest, LedgerTime(now_ms()))));
    }
    alarms
}
