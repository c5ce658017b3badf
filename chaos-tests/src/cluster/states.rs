//! What a cluster's nodes say of themselves: who leads, how far each is, and
//! whether they hold the same.

use std::fs;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use anyhow::{Context as _, bail};
use registry_client::proto::GetStatusReply;
use registry_client::{Identity, OperatorClient};

use super::running::Cluster;
use crate::wait::eventually;

/// Time for a leader to be found, after a bootstrap or a fault.
const LEADER_TIMEOUT: Duration = Duration::from_secs(60);

/// Time for a node to reach the state that a test waits for.
const STATE_TIMEOUT: Duration = Duration::from_secs(60);

/// A node that says nothing for so long is left out.
const LOOK_TIMEOUT: Duration = Duration::from_secs(2);
/// Who looks at the nodes.
const WATCHER: &str = "operator-1";

/// The client that looks at the nodes, and the certificates that it was made with. It is
/// kept: new connections to every node for every look would take their processors away.
#[derive(Debug, Default)]
pub(super) struct Watcher(Mutex<Option<(String, OperatorClient)>>);

/// What one node of an idle cluster holds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HeldState {
    /// Which node.
    pub node_id: u64,
    pub node_name: String,
    pub city: String,
    /// The log index of the digest.
    pub log_index: u64,
    /// Of the ledger state there.
    pub digest: Vec<u8>,
}

impl Cluster {
    /// Waits until a node says that it leads and most of those that answer
    /// name it; answers its status.
    ///
    /// # Errors
    /// When there is none in time.
    pub async fn leader(&self) -> anyhow::Result<GetStatusReply> {
        let found = eventually("a leader that the others name", LEADER_TIMEOUT, || async {
            let statuses = self.statuses(0).await?;
            let newest_term = statuses.iter().map(|status| status.term).max();
            let leader = statuses.iter().find(|status| {
                let naming = statuses.iter().filter(|other| other.leader_id == status.node_id);
                status.raft_state == "leader"
                    && Some(status.term) == newest_term
                    && naming.count() * 2 > statuses.len()
            });
            Ok(leader.cloned())
        });
        self.with_logs(found.await)
    }

    /// Lets the leader stand in a city; answers its status.
    ///
    /// # Errors
    /// When it does not in time.
    pub async fn led_from(&self, city: &str) -> anyhow::Result<GetStatusReply> {
        let operator = self.operator()?;
        let what = format!("a leader in {city}");
        let found = eventually(&what, LEADER_TIMEOUT, || async {
            let leader = self.leader().await?;
            if leader.city != city {
                // Refused while nobody there has caught up.
                operator.hand_over(city, 0).await?;
                return Ok(None);
            }
            Ok(Some(leader))
        });
        self.with_logs(found.await)
    }

    /// Returns one node's status.
    ///
    /// # Errors
    /// When the node does not respond.
    pub async fn status(&self, id: u64) -> anyhow::Result<GetStatusReply> {
        Ok(self.operator()?.status(&self.endpoint(id)?, 0).await?)
    }

    /// Waits until a node's status satisfies `is_wanted`, and returns that status.
    ///
    /// # Errors
    /// After a timeout. The message names `what` was awaited.
    pub async fn status_when(
        &self,
        id: u64,
        what: &str,
        is_wanted: impl Fn(&GetStatusReply) -> bool,
    ) -> anyhow::Result<GetStatusReply> {
        let (operator, endpoint) = (self.operator()?, self.endpoint(id)?);
        let found = eventually(what, STATE_TIMEOUT, || async {
            Ok(Some(operator.status(&endpoint, 0).await?).filter(&is_wanted))
        });
        self.with_logs(found.await)
    }

    /// Waits until the leader's status satisfies `is_wanted`, and returns that status.
    ///
    /// # Errors
    /// As [`Cluster::status_when`].
    pub async fn leader_when(
        &self,
        what: &str,
        is_wanted: impl Fn(&GetStatusReply) -> bool,
    ) -> anyhow::Result<GetStatusReply> {
        let found = eventually(what, STATE_TIMEOUT, || async {
            Ok(Some(self.leader().await?).filter(&is_wanted))
        });
        self.with_logs(found.await)
    }

    /// Waits until the leader has activated the newest rules that it supports.
    ///
    /// # Errors
    /// As [`Cluster::status_when`].
    pub async fn newest_rules_in_force(&self) -> anyhow::Result<()> {
        let has_newest = |status: &GetStatusReply| {
            status.topology.as_ref().is_some_and(|it| it.rules_version == status.rules_known)
        };
        self.leader_when("the newest rules", has_newest).await.map(drop)
    }

    /// Waits until the statuses of all running nodes satisfy `is_wanted` at the same time, and
    /// returns them.
    ///
    /// # Errors
    /// As [`Cluster::status_when`].
    pub async fn all_statuses_when(
        &self,
        what: &str,
        is_wanted: impl Fn(&GetStatusReply) -> bool,
    ) -> anyhow::Result<Vec<GetStatusReply>> {
        let found = eventually(what, STATE_TIMEOUT, || async {
            let statuses = self.all_statuses().await?;
            Ok(statuses.iter().all(&is_wanted).then_some(statuses))
        });
        self.with_logs(found.await)
    }

    /// Waits until a node has raised the alarm with this code.
    ///
    /// # Errors
    /// After a timeout.
    pub async fn await_alarm(&self, id: u64, code: &str) -> anyhow::Result<()> {
        let is_raised =
            |status: &GetStatusReply| status.alarm_list.iter().any(|alarm| alarm.code == code);
        self.status_when(id, &format!("{code} on node {id}"), is_raised).await.map(drop)
    }

    /// Waits until one of a node's alarms contains this text.
    ///
    /// # Errors
    /// After a timeout.
    pub async fn await_alarm_text(&self, id: u64, text: &str) -> anyhow::Result<()> {
        let is_raised =
            |status: &GetStatusReply| status.alarms.iter().any(|alarm| alarm.contains(text));
        self.status_when(id, &format!("{text:?} on node {id}"), is_raised).await.map(drop)
    }

    /// Asks every node that runs; those that do not answer are left out.
    ///
    /// # Errors
    /// When the operator's certificate cannot be read.
    pub async fn statuses(&self, at_log_index: u64) -> anyhow::Result<Vec<GetStatusReply>> {
        let operator = self.watching()?;
        let endpoints =
            self.running().map(|id| self.endpoint(id)).collect::<anyhow::Result<Vec<_>>>()?;
        let asked = endpoints.iter().map(|endpoint| operator.status(endpoint, at_log_index));
        Ok(futures::future::join_all(asked).await.into_iter().flatten().collect())
    }

    /// Asks until every node that runs has answered at once. On a busy machine one that is
    /// well may be late, and what is said of all must hold for it, too.
    ///
    /// # Errors
    /// When they have not in time.
    pub async fn all_statuses(&self) -> anyhow::Result<Vec<GetStatusReply>> {
        let nodes = self.running().count();
        let found = eventually("every node to answer", LEADER_TIMEOUT, || async {
            let statuses = self.statuses(0).await?;
            Ok((statuses.len() == nodes).then_some(statuses))
        });
        self.with_logs(found.await)
    }

    /// Waits until a node has applied `log_index`; answers its status.
    ///
    /// # Errors
    /// When it has not in time.
    pub async fn applied(
        &self,
        id: u64,
        log_index: u64,
        timeout: Duration,
    ) -> anyhow::Result<GetStatusReply> {
        let operator = self.operator()?;
        let endpoint = self.endpoint(id)?;
        let what = format!("node {id} to apply log index {log_index}");
        let found = eventually(&what, timeout, || async {
            let status = operator.status(&endpoint, 0).await?;
            Ok((status.applied_log_index >= log_index).then_some(status))
        });
        self.with_logs(found.await)
    }

    /// Waits until every running node has applied the same log index and
    /// answers each one's digest there.
    ///
    /// # Errors
    /// When they have not in time.
    pub async fn held_states(&self, timeout: Duration) -> anyhow::Result<Vec<HeldState>> {
        let nodes = self.running().count();
        let found = eventually("the digests of all nodes at one log index", timeout, || async {
            let log_index =
                self.statuses(0).await?.iter().map(|status| status.applied_log_index).max();
            let log_index = log_index.context("no node answers")?;
            self.states_at(log_index, nodes).await
        });
        self.with_logs(found.await)
    }

    /// Waits until every running node holds the same; answers it.
    ///
    /// # Errors
    /// When they differ, or not all have applied the same in time.
    pub async fn agreed_state(&self, timeout: Duration) -> anyhow::Result<HeldState> {
        let mut states = self.held_states(timeout).await?;
        if states.windows(2).any(|pair| pair[0].digest != pair[1].digest) {
            bail!("digests differ at log index {}: {states:?}", states[0].log_index);
        }
        states.pop().context("no node runs")
    }

    /// Made anew when the certificates were.
    pub(super) fn watching(&self) -> anyhow::Result<OperatorClient> {
        let pki = self.plan().pki_dir();
        let read = |file: &str| fs::read_to_string(pki.join(file));
        let certificates = read("client-ca.pem")? + &read(&format!("users/{WATCHER}.pem"))?;
        let mut kept = self.watcher.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((of, client)) = &*kept
            && *of == certificates
        {
            return Ok(client.clone());
        }
        let nodes = self.plan().configs().map(|config| config.node.client_listen.to_string());
        let mut cluster = registry_client::Cluster::new(nodes, Identity::from_pki(&pki, WATCHER)?);
        cluster.attempt_timeout = LOOK_TIMEOUT;
        let client = OperatorClient::new(cluster.connector()?);
        *kept = Some((certificates, client.clone()));
        Ok(client)
    }

    /// Each node's digest at `log_index`, once every node can answer it.
    async fn states_at(
        &self,
        log_index: u64,
        nodes: usize,
    ) -> anyhow::Result<Option<Vec<HeldState>>> {
        let statuses = self.statuses(log_index).await?;
        let mut states = Vec::new();
        for status in statuses {
            let digest =
                match (status.digest_at_index.is_empty(), status.applied_log_index == log_index) {
                    (false, _) => status.digest_at_index,
                    (true, true) => status.state_digest,
                    // Behind, or so far ahead that it has forgotten.
                    (true, false) => return Ok(None),
                };
            states.push(HeldState {
                node_id: status.node_id,
                node_name: status.node_name,
                city: status.city,
                log_index,
                digest: digest.to_vec(),
            });
        }
        Ok((states.len() == nodes).then_some(states))
    }
}
