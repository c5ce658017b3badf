//! The services' shared entry point to the cluster. Writes go through the log from here. Reads are
//! in [`reading`](super::reading).

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use registry_ledger::{Answer, Reason, Receipt, Rejection};
use registry_proto::registry::Stamp;
use registry_proto::storage::log_command::Command;
use registry_proto::storage::{LogCommand, Signature};
use registry_wording::text;
use tokio::sync::watch;
use tonic::Status;

use crate::config::Config;
use crate::raft::{Replica, Unavailable, whole_ms};
use crate::security::{Caller, Certificates};
use crate::services::quota::Quotas;
use crate::services::rpc::scheduler::QueryScheduler;
use crate::services::rpc::status;
use crate::services::{messages, preview};
use crate::storage::StatementIndex;

/// The handles that every service shares.
#[derive(Clone)]
pub(in crate::services) struct Gateway {
    pub(in crate::services) config: Arc<Config>,
    pub(in crate::services) certificates: Arc<Certificates>,
    pub(in crate::services) replica: Replica,
    pub(in crate::services) quotas: Arc<Quotas>,
    /// Becomes true when the node stops, which ends the clients' open streams.
    pub(in crate::services) stopping: watch::Receiver<bool>,
    pub(in crate::services) scheduler: Arc<QueryScheduler>,
    /// A read-only copy has no index, because it writes no file.
    pub(in crate::services) statements: Option<StatementIndex>,
}

impl Gateway {
    pub(in crate::services) fn new(
        config: Arc<Config>,
        certificates: Arc<Certificates>,
        replica: Replica,
        quotas: Arc<Quotas>,
        stopping: watch::Receiver<bool>,
    ) -> Self {
        let trading = replica.clone();
        let scheduler =
            QueryScheduler::new(config.limits.query_ms_per_second, move || trading.is_trading());
        let is_member = matches!(replica, Replica::Member(_));
        let statements = is_member.then(|| StatementIndex::new(&config.node.data_dir));
        Self { config, certificates, replica, quotas, stopping, scheduler, statements }
    }

    /// Queues a command immediately, in call order, and returns a future for its response.
    ///
    /// # Errors
    /// Fails immediately, before the command reaches the log, if it is malformed or the rules
    /// version in force does not support it.
    pub(in crate::services) fn propose(
        &self,
        caller: &Caller,
        command: Command,
    ) -> Result<impl Future<Output = Result<(Stamp, Receipt), Status>> + Send + 'static, Status>
    {
        self.propose_certified(caller, command, Bytes::new())
    }

    /// Works like [`Gateway::propose`], and logs the TLS certificate of a proposal's maker.
    pub(in crate::services) fn propose_certified(
        &self,
        caller: &Caller,
        command: Command,
        maker_certificate: Bytes,
    ) -> Result<impl Future<Output = Result<(Stamp, Receipt), Status>> + Send + use<>, Status> {
        let signature = caller.signature.clone().map(|key_and_signature| {
            Box::new(Signature { key_and_signature, cluster_id: self.config.cluster_id.clone() })
        });
        let actor = caller.principal.actor();
        let command = LogCommand { actor, signature, maker_certificate, command: Some(command) };
        preview::intercept(&command)?;
        let proposed = self.replica.proposal().of_one(&command);
        let answer = proposed.map_err(|rejection| status::rejected(&rejection))?;
        let gateway = self.clone();
        Ok(async move {
            let answer = answer.await.map_err(|reason| gateway.unavailable(&reason))?;
            gateway.answered(answer, gateway.cluster_stamp())
        })
    }

    /// Proposes one command and waits for its response.
    pub(in crate::services) async fn write(
        &self,
        caller: &Caller,
        command: Command,
    ) -> Result<(Stamp, Receipt), Status> {
        self.propose(caller, command)?.await
    }

    /// Returns a `Stamp` (response metadata) with only its cluster-wide fields set.
    pub(in crate::services) fn cluster_stamp(&self) -> Stamp {
        let directory = self.replica.directory();
        Stamp {
            one_city: directory.is_one_city(),
            recovery_epoch: directory.recovery_epoch(),
            failover_id: directory.failover_id(),
            ..Stamp::default()
        }
    }

    /// Builds the status for a cluster that is currently unavailable.
    pub(in crate::services) fn unavailable(&self, reason: &Unavailable) -> Status {
        let client_address = |id| {
            let member = self.replica.directory().member(id);
            member.map_or_else(String::new, |member| member.client_address)
        };
        status::unavailable(reason, client_address)
    }

    /// Converts the ledger's response to response metadata (`Stamp`) and a receipt, or to an error
    /// status. `cluster` is the result of [`Gateway::cluster_stamp`].
    pub(in crate::services) fn answered(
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

/// Converts an age to milliseconds, or to -1 if it is unknown.
pub(in crate::services) fn milliseconds(age: Option<Duration>) -> i64 {
    age.map_or(-1, |age| i64::try_from(whole_ms(age)).unwrap_or(i64::MAX))
}

/// Returns the fault for a receipt whose type does not match the command.
pub(in crate::services) fn unexpected(receipt: &Receipt) -> Status {
    status::fault(&text!("the ledger returned an unexpected type of receipt: {receipt:?}"))
}

/// Validates a page size of 1 to 1,000. Zero selects the default of 100.
pub(in crate::services) fn page_size(asked: u32) -> Result<usize, Status> {
    page_size_of(asked, 100, 1_000)
}

/// Validates a page size of 1 to `most`. Zero selects the default, `usual`.
pub(in crate::services) fn page_size_of(
    asked: u32,
    usual: u32,
    most: u32,
) -> Result<usize, Status> {
    match asked {
        0 => Ok(usual as usize),
        asked if asked <= most => Ok(asked as usize),
        _ => Err(status::rejected(&Rejection::new(
            Reason::OutOfRange,
            "page_size",
            messages::invalid_page_size(asked, most, usual),
        ))),
    }
}
