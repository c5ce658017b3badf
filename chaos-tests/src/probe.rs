//! Probes of a cluster of this harness: callers that write and read all the time,
//! see [`registry_cluster::probe`].

use std::time::Duration;

use anyhow::ensure;
use registry_client::{Identity, RegistryClient};
use registry_cluster::probe::{Probe, ProbeAccount, ProbeLog, impatient};

use crate::cluster::Cluster;
use crate::market::bank_of;

/// How a probe works.
#[derive(Clone, Debug)]
pub struct ProbeSettings {
    /// Nodes that it knows at first, the nearest first; others it learns.
    pub nodes: Vec<u64>,
    /// Whose account of the [market](crate::market) it pays into.
    pub account_id: u64,
    /// Time for one call with all its attempts; then it counts as failed.
    pub call_timeout: Duration,
}

/// Returns the user who sends a probe's writes: the account's bank, unless the probe moves no money.
fn writer_of(account: ProbeAccount) -> String {
    match account == ProbeAccount::without_money(account.account_id) {
        true => "registry-officer-1".to_owned(),
        false => format!("bank-{}", account.bank_id),
    }
}

impl Cluster {
    /// Begins to write and to read.
    ///
    /// # Errors
    /// When the officer or the bank has no certificate, or there is no such node.
    pub fn probe(&self, name: &str, settings: &ProbeSettings) -> anyhow::Result<Probe> {
        let account_id = settings.account_id;
        let account = ProbeAccount { account_id, bank_id: bank_of(account_id) };
        let connect = |user: &str| self.impatient(user, &settings.nodes, settings.call_timeout);
        let (officer, bank) = (connect("registry-officer-1")?, connect(&writer_of(account))?);
        Ok(Probe::start_with_writer(officer, bank, name, account))
    }

    /// Retries every acknowledged write: the answer must be the same, at the same place
    /// in the log. Answers how many were retried.
    ///
    /// # Errors
    /// Names those that are not.
    pub async fn has_everything_of(&self, log: &ProbeLog) -> anyhow::Result<usize> {
        let nodes: Vec<u64> = self.running().collect();
        let writer = self.impatient(&writer_of(log.account), &nodes, Duration::from_secs(30))?;
        let presence = log.presence(&writer).await?;
        ensure!(presence.lost.is_empty(), "lost: {}", presence.lost.join("; "));
        Ok(presence.asked)
    }

    fn impatient(
        &self,
        user: &str,
        nodes: &[u64],
        call_timeout: Duration,
    ) -> anyhow::Result<RegistryClient> {
        let identity = Identity::from_pki(&self.plan().pki_dir(), user)?;
        let endpoints: Result<Vec<_>, _> = nodes.iter().map(|id| self.endpoint(*id)).collect();
        Ok(impatient(identity, endpoints?, call_timeout)?)
    }
}
