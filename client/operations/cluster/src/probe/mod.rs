//! Probes for drills and tests: clients that write and read continuously and record the results.
//!
//! They measure how long the service was unavailable, and check that every acknowledged write is
//! still present afterwards.

mod contest;
mod log;
mod stalls;

use std::time::{Duration, Instant};

use registry_client::proto::{Consistency, DepositRequest, GetAccountRequest, Stamp};
use registry_client::{ClientError, Cluster, Identity, RegistryClient};
use tokio::sync::watch;
use tokio::task::JoinHandle;

pub use contest::{Contest, ContestLog, Contested};
pub use log::{Presence, ProbeLog};
pub use stalls::{StallMonitor, Stalls};

/// A probe treats a node as unavailable if it does not respond within this time.
const ATTEMPT_TIMEOUT: Duration = Duration::from_millis(500);
const CONNECT_TIMEOUT: Duration = ATTEMPT_TIMEOUT;
/// A bank id that the ledger never admits: under every version of the rules, settlement banks
/// have the ids 100 to 999.
const NONEXISTENT_BANK: u32 = 1;
/// The reason codes with which the ledger rejects a deposit at `NONEXISTENT_BANK`: the first under
/// basic controls, the second under strict controls.
const PROBE_REJECTIONS: [&str; 2] = ["UNKNOWN_BANK", "BANK_MUST_CONFIRM"];

/// The account that a probe writes to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProbeAccount {
    /// The account that the probe reads and names in its writes.
    pub account_id: u64,
    /// The settlement bank at which each write deposits one fen. Only that bank can be the writer.
    /// For a registry that holds real money, use [`ProbeAccount::without_money`].
    pub bank_id: u32,
}

impl ProbeAccount {
    /// Returns probe settings with which the writes change no balance and add no event to the
    /// journal.
    ///
    /// Each write is a deposit at a bank that cannot exist. It is replicated, persisted and applied
    /// like any other write. The ledger rejects it, and stores the rejection and its log index
    /// under the request id. The probe counts that rejection as the acknowledgement.
    #[must_use]
    pub fn without_money(account_id: u64) -> Self {
        Self { account_id, bank_id: NONEXISTENT_BANK }
    }

    /// Returns the log index at which a write was committed, given the write's response.
    fn committed_at(
        self,
        response: Result<Option<Stamp>, ClientError>,
    ) -> Result<u64, ClientError> {
        let error = match response {
            Ok(stamp) => return Ok(log_index(stamp)),
            Err(error) => error,
        };
        // A rejection has a log index only if it was recorded in the Raft log.
        let committed_at = match &error {
            ClientError::Rejected(rejected)
                if self.bank_id == NONEXISTENT_BANK
                    && PROBE_REJECTIONS.contains(&&*rejected.reason) =>
            {
                rejected.metadata.get("log_index").and_then(|index| index.parse().ok())
            }
            _ => None,
        };
        committed_at.ok_or(error)
    }
}

/// A running probe.
#[derive(Debug)]
pub struct Probe {
    stop: watch::Sender<bool>,
    acknowledged: watch::Receiver<usize>,
    task: JoinHandle<ProbeLog>,
}

/// One write or read.
#[derive(Clone, Debug)]
pub struct Sample {
    /// When the request was sent.
    pub began: Instant,
    /// When the response arrived or the call failed.
    pub ended: Instant,
    /// Log index of the response, or the error.
    pub outcome: Result<u64, String>,
}

/// Creates a registry officer's client that quickly abandons an unresponsive node. List the nearest
/// endpoint first. `call_timeout` covers one call with all its attempts.
///
/// # Errors
/// `Setup` if an address or certificate is invalid.
pub fn impatient(
    identity: Identity,
    endpoints: Vec<String>,
    call_timeout: Duration,
) -> Result<RegistryClient, ClientError> {
    Ok(RegistryClient::new(impatient_cluster(identity, endpoints, call_timeout).connector()?))
}

/// Creates a client like `impatient`, except that it calls only the given endpoints and never
/// discovers other nodes.
///
/// # Errors
/// Same as [`impatient`].
pub fn bound_to(
    identity: Identity,
    endpoints: Vec<String>,
    call_timeout: Duration,
) -> Result<RegistryClient, ClientError> {
    let mut cluster = impatient_cluster(identity, endpoints, call_timeout);
    cluster.learns_nodes = false;
    Ok(RegistryClient::new(cluster.connector()?))
}

fn impatient_cluster(
    identity: Identity,
    endpoints: Vec<String>,
    call_timeout: Duration,
) -> Cluster {
    let mut of = Cluster::new(endpoints, identity);
    of.attempt_timeout = ATTEMPT_TIMEOUT;
    of.connect_timeout = CONNECT_TIMEOUT;
    of.call_timeout = call_timeout;
    of
}

impl Probe {
    /// Starts a loop of sequential writes and a loop of sequential reads. `name` becomes part of
    /// each request id.
    #[must_use]
    pub fn start(registry: RegistryClient, name: &str, account: ProbeAccount) -> Self {
        Self::start_with_writer(registry.clone(), registry, name, account)
    }

    /// Starts a probe whose writes use another identity than its reads. Only a bank can book a
    /// deposit, but a bank cannot read an account.
    #[must_use]
    pub fn start_with_writer(
        reader: RegistryClient,
        writer: RegistryClient,
        name: &str,
        account: ProbeAccount,
    ) -> Self {
        let (stop, stopped) = watch::channel(false);
        let (count, acknowledged) = watch::channel(0);
        let name = name.to_owned();
        let task = tokio::spawn(async move {
            let began = Instant::now();
            let (writes, reads) = tokio::join!(
                write(&writer, &name, account, stopped.clone(), count),
                read(&reader, account, stopped),
            );
            ProbeLog { name, account, began, ended: Instant::now(), writes, reads }
        });
        Self { stop, acknowledged, task }
    }

    /// Waits until `writes` more writes are acknowledged. Returns whether that happened within
    /// `timeout`.
    pub async fn more(&self, writes: usize, timeout: Duration) -> bool {
        let mut acknowledged = self.acknowledged.clone();
        let goal = *acknowledged.borrow() + writes;
        let reached = acknowledged.wait_for(|count| *count >= goal);
        matches!(tokio::time::timeout(timeout, reached).await, Ok(Ok(_)))
    }

    /// Returns a receiver for observing the number of acknowledged writes.
    #[must_use]
    pub fn acknowledged(&self) -> watch::Receiver<usize> {
        self.acknowledged.clone()
    }

    /// Stops the probe after its in-flight calls and returns its log. Returns `None` if the probe's
    /// task panicked or was cancelled.
    pub async fn stop(self) -> Option<ProbeLog> {
        self.stop.send_replace(true);
        self.task.await.ok()
    }
}

/// Sends one write, and returns the log index at which it was committed.
async fn deposit(
    registry: &RegistryClient,
    request_id: String,
    account: ProbeAccount,
    amount_yuan: &str,
) -> Result<u64, ClientError> {
    let moves_money = account.bank_id != NONEXISTENT_BANK;
    let request = DepositRequest {
        bank_reference: if moves_money { request_id.clone() } else { String::new() },
        request_id,
        account_id: account.account_id,
        bank_id: account.bank_id,
        amount_yuan: amount_yuan.to_owned(),
        ..Default::default()
    };
    account.committed_at(registry.deposit(request).await.map(|reply| reply.stamp))
}

fn log_index(stamp: Option<Stamp>) -> u64 {
    stamp.unwrap_or_default().log_index
}

async fn write(
    registry: &RegistryClient,
    name: &str,
    account: ProbeAccount,
    stopped: watch::Receiver<bool>,
    count: watch::Sender<usize>,
) -> Vec<Sample> {
    let mut samples = Vec::new();
    while !*stopped.borrow() {
        let began = Instant::now();
        let request_id = log::request_id(name, samples.len());
        let answer = deposit(registry, request_id, account, log::AMOUNT_YUAN).await;
        let outcome = answer.map_err(|error| error.to_string());
        count.send_modify(|count| *count += usize::from(outcome.is_ok()));
        samples.push(Sample { began, ended: Instant::now(), outcome });
    }
    samples
}

async fn read(
    registry: &RegistryClient,
    account: ProbeAccount,
    stopped: watch::Receiver<bool>,
) -> Vec<Sample> {
    let mut samples = Vec::new();
    let consistency = Consistency::Linearizable.into();
    let request = GetAccountRequest { account_id: account.account_id, consistency };
    while !*stopped.borrow() {
        let began = Instant::now();
        let answer = registry.reads().get_account(request).await;
        let outcome = answer.map(|reply| log_index(reply.stamp)).map_err(|e| e.to_string());
        samples.push(Sample { began, ended: Instant::now(), outcome });
    }
    samples
}

#[cfg(test)]
mod tests {
    use registry_client::RejectedError;

    use super::*;

    fn rejection(reason: &str, log_index: Option<&str>) -> Result<Option<Stamp>, ClientError> {
        let metadata = log_index.map(|index| ("log_index".to_owned(), index.to_owned()));
        Err(ClientError::Rejected(Box::new(RejectedError {
            reason: reason.to_owned(),
            field: String::new(),
            message: String::new(),
            code: tonic::Code::NotFound,
            metadata: metadata.into_iter().collect(),
        })))
    }

    #[test]
    fn only_the_expected_rejection_from_the_log_counts_as_an_acknowledgement() {
        let account = ProbeAccount::without_money(7);
        assert_eq!(account.committed_at(rejection("UNKNOWN_BANK", Some("42"))).ok(), Some(42));
        assert!(account.committed_at(rejection("UNKNOWN_BANK", None)).is_err());
        assert!(account.committed_at(rejection("REQUEST_ID_REUSED", Some("42"))).is_err());
        let paying = ProbeAccount { account_id: 7, bank_id: 102 };
        assert!(paying.committed_at(rejection("UNKNOWN_BANK", Some("42"))).is_err());
    }
}
