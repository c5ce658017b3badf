//! Clients from outside that write and read all the time and note what they get:
//! how long the service was gone, what was acknowledged, and whether all of that
//! is there afterwards. For drills and tests.

mod contest;
mod log;
mod stalls;

use std::time::{Duration, Instant};

use registry_proto::registry::{Consistency, DepositRequest, GetAccountRequest, Stamp};
use tokio::sync::watch;
use tokio::task::JoinHandle;

use crate::connect::Cluster;
use crate::error::ClientError;
use crate::identity::Identity;
use crate::registry::RegistryClient;

pub use contest::{Contest, ContestLog, Contested};
pub use log::{Presence, ProbeLog};
pub use stalls::{StallMonitor, Stalls};

/// A node that is silent for so long is taken for lost.
const ATTEMPT_TIMEOUT: Duration = Duration::from_millis(500);
const CONNECT_TIMEOUT: Duration = ATTEMPT_TIMEOUT;
/// A bank id that the ledger never admits: under every version of the rules, settlement banks
/// have the ids 100 to 999.
const NONEXISTENT_BANK: u32 = 1;
/// How the ledger rejects a deposit at that bank, under basic and under strict controls.
const PROBE_REJECTIONS: [&str; 2] = ["UNKNOWN_BANK", "BANK_MUST_CONFIRM"];

/// Where a probe writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProbeAccount {
    /// The account that the probe reads and names in its writes.
    pub account_id: u64,
    /// The settlement bank at which each write deposits one fen. For a registry that holds
    /// real money, use [`ProbeAccount::without_money`].
    pub bank_id: u32,
}

impl ProbeAccount {
    /// Makes a probe whose writes change no balance and add no event to the journal.
    ///
    /// Each write is a deposit at a bank that cannot exist. It is replicated, persisted and
    /// applied like any other write. The ledger rejects it, and remembers the rejection and its
    /// log index under the request id. The probe counts that rejection as the acknowledgement.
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
        // Only a rejection that went through the log has a log index.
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

/// A probe at work.
#[derive(Debug)]
pub struct Probe {
    stop: watch::Sender<bool>,
    acknowledged: watch::Receiver<usize>,
    task: JoinHandle<ProbeLog>,
}

/// One write or read.
#[derive(Clone, Debug)]
pub struct Sample {
    /// When it was asked.
    pub began: Instant,
    /// When it was answered, or given up.
    pub ended: Instant,
    /// Log index of the answer, or what went wrong.
    pub outcome: Result<u64, String>,
}

/// A registry officer's client that soon gives up a silent node, the nearest first.
/// `call_timeout` is the time for one call with all its attempts.
///
/// # Errors
/// `Setup` for an address or certificate that cannot be used.
pub fn impatient(
    identity: Identity,
    endpoints: Vec<String>,
    call_timeout: Duration,
) -> Result<RegistryClient, ClientError> {
    Ok(RegistryClient::new(impatient_cluster(identity, endpoints, call_timeout).connector()?))
}

/// The same, which never asks another node than these.
///
/// # Errors
/// As [`impatient`].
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
    /// Begins to write, each time when the write before was answered, and to read.
    /// The name is part of each request id.
    #[must_use]
    pub fn start(registry: RegistryClient, name: &str, account: ProbeAccount) -> Self {
        let (stop, stopped) = watch::channel(false);
        let (count, acknowledged) = watch::channel(0);
        let name = name.to_owned();
        let task = tokio::spawn(async move {
            let began = Instant::now();
            let (writes, reads) = tokio::join!(
                write(&registry, &name, account, stopped.clone(), count),
                read(&registry, account, stopped),
            );
            ProbeLog { name, account, began, ended: Instant::now(), writes, reads }
        });
        Self { stop, acknowledged, task }
    }

    /// Waits until so many more writes are acknowledged; says whether they were in time.
    pub async fn more(&self, writes: usize, timeout: Duration) -> bool {
        let mut acknowledged = self.acknowledged.clone();
        let goal = *acknowledged.borrow() + writes;
        let reached = acknowledged.wait_for(|count| *count >= goal);
        matches!(tokio::time::timeout(timeout, reached).await, Ok(Ok(_)))
    }

    /// How many writes are acknowledged so far, for whoever looks on.
    #[must_use]
    pub fn acknowledged(&self) -> watch::Receiver<usize> {
        self.acknowledged.clone()
    }

    /// Ends it after what is under way; nothing when its task came to harm.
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
    let request = DepositRequest {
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
    use super::*;
    use crate::error::RejectedError;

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
