//! The way into the cluster that all services share: a write goes through the log. What
//! reads do is in [`reading`](super::reading).

use std::sync::Arc;
use std::time::Duration;

use registry_ledger::{Answer, Reason, Receipt, Rejection};
use registry_proto::registry::Stamp;
use registry_proto::storage::log_command::Command;
use registry_proto::storage::{LogCommand, Signature};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};
use tonic::Status;

use crate::config::Config;
use crate::raft::{Replica, Unavailable, whole_ms};
use crate::security::{Caller, Certificates};
use crate::services::quota::Quotas;
use crate::services::status;

/// What every service holds.
#[derive(Clone)]
pub(super) struct Gateway {
    pub(super) config: Arc<Config>,
    pub(super) certificates: Arc<Certificates>,
    pub(super) replica: Replica,
    pub(super) quotas: Arc<Quotas>,
    /// Turns true when the node stops: streams that clients keep open end then.
    pub(super) stopping: watch::Receiver<bool>,
    /// Reads that look at much more than they answer take turns.
    pub(super) long_reads: Arc<Semaphore>,
}

/// How many of them read at once: each may need hundreds of megabytes and a processor.
pub(super) const LONG_READS: usize = 4;

impl Gateway {
    /// Queues a command now, in call order; the future gives its answer.
    ///
    /// # Errors
    /// At once, when the command does not reach the log: it is malformed, or the rules in
    /// force do not have it.
    pub(super) fn propose(
        &self,
        caller: &Caller,
        command: Command,
    ) -> Result<impl Future<Output = Result<(Stamp, Receipt), Status>> + Send + 'static, Status>
    {
        let signature = caller.signature.clone().map(|key_and_signature| {
            Box::new(Signature { key_and_signature, cluster_id: self.config.cluster_id.clone() })
        });
        let actor = caller.principal.actor();
        let command = LogCommand { actor, signature, command: Some(command) };
        let proposed = self.replica.proposal().of_one(&command);
        let answer = proposed.map_err(|rejection| status::rejected(&rejection))?;
        let gateway = self.clone();
        Ok(async move {
            let answer = answer.await.map_err(|reason| gateway.unavailable(&reason))?;
            gateway.answered(answer, gateway.cluster_stamp())
        })
    }

    /// Carries out one command and waits for its answer.
    pub(super) async fn write(
        &self,
        caller: &Caller,
        command: Command,
    ) -> Result<(Stamp, Receipt), Status> {
        self.propose(caller, command)?.await
    }

    /// What every stamp says of the cluster.
    pub(super) fn cluster_stamp(&self) -> Stamp {
        let directory = self.replica.directory();
        Stamp {
            one_city: directory.is_one_city(),
            recovery_epoch: directory.recovery_epoch(),
            ..Stamp::default()
        }
    }

    /// Waits for the turn of a read that looks at much; others go on once it is dropped.
    pub(super) async fn long_read(&self) -> Option<OwnedSemaphorePermit> {
        // Nobody closes it.
        self.long_reads.clone().acquire_owned().await.ok()
    }

    /// The status of a cluster that cannot answer now.
    pub(super) fn unavailable(&self, reason: &Unavailable) -> Status {
        let client_address = |id| {
            let member = self.replica.directory().member(id);
            member.map_or_else(String::new, |member| member.client_address)
        };
        status::unavailable(reason, client_address)
    }

    /// The receipt with its stamp, of which `cluster` is the [`Gateway::cluster_stamp`].
    pub(super) fn answered(
        &self,
        answer: Answer,
        cluster: Stamp,
    ) -> Result<(Stamp, Receipt), Status> {
        let stamp = Stamp {
            term: answer.term,
            log_index: answer.log_index,
            ledger_time_ms: answer.ledger_time.0,
            served_by_node: self.config.node.id,
            ..cluster
        };
        match answer.outcome {
            Ok(receipt) => Ok((stamp, receipt)),
            Err(ref rejection) => Err(status::rejected_in_log(rejection, &answer)),
        }
    }
}

/// An age; -1 when it is not known.
pub(super) fn milliseconds(age: Option<Duration>) -> i64 {
    age.map_or(-1, |age| i64::try_from(whole_ms(age)).unwrap_or(i64::MAX))
}

/// The ledger answered a command with another command's receipt.
pub(super) fn unexpected(receipt: &Receipt) -> Status {
    status::fault(&format!("receipt of another kind: {receipt:?}"))
}

/// Length of a page: 1 to 1,000, 0 for 100.
pub(super) fn page_size(asked: u32) -> Result<usize, Status> {
    page_size_of(asked, 100, 1_000)
}

/// Length of a page of large items: 1 to `most`, 0 for `usual`.
pub(super) fn page_size_of(asked: u32, usual: u32, most: u32) -> Result<usize, Status> {
    match asked {
        0 => Ok(usual as usize),
        asked if asked <= most => Ok(asked as usize),
        _ => Err(status::rejected(&Rejection::new(
            Reason::OutOfRange,
            "page_size",
            format!("page_size = {asked}: at most {most}, 0 for {usual}"),
        ))),
    }
}
