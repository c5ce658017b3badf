//! Bootstraps a cluster. This happens once, with a single request to one node.
//!
//! That node runs these steps:
//!
//! 1. Check that every member can join. This step does not commit any member to the bootstrap.
//! 2. Get a promise from every member to join this bootstrap and no other.
//! 3. Become the only voter, then widen the membership to the configured layout.
//! 4. Propose the genesis, which is the ledger's first command. It needs a quorum of the full
//!    membership. The ledger rejects every other command before the genesis.
//!
//! To resume an interrupted bootstrap, repeat the request on the same node, or on the current
//! leader.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use openraft::async_runtime::WatchReceiver as _;
use openraft::impls::EmptyNode;
use parking_lot::Mutex;
use registry_ledger::Message;
use registry_ledger::next_voters;
use registry_proto::peer::HelloReply;
use registry_proto::storage::log_command::Command;
use registry_proto::storage::{City, Genesis, LogCommand, Member};
use registry_wording::text;
use tokio::time::Instant;

use crate::config::{Layout, MemberConfig};
use crate::raft::activation::Occasion;
use crate::raft::consensus::Consensus;
use crate::raft::membership::hello;
use crate::raft::membership::voters;
use crate::raft::messages;
use crate::raft::reads::read_gate::ReadPriority;

const HELLO_TIMEOUT: Duration = Duration::from_secs(5);
pub(in crate::raft) const STEP_TIMEOUT: Duration = Duration::from_secs(30);
/// Timeout for a bootstrap step if the registry was restored from a backup. It is long, because the
/// members must first fetch the snapshot.
const RESTORED_STEP_TIMEOUT: Duration = Duration::from_secs(1_800);
/// How long a bootstrap waits for the learners to receive the log. Behind a tunnel, a connection
/// that was opened before its member started fails only after five seconds.
const LEARNERS_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a promise to join a bootstrap stays valid.
const PROMISE_TIMEOUT: Duration = Duration::from_secs(30);

/// This node's promise to join the bootstrap that one particular node runs, and no other bootstrap.
///
/// A bootstrapping node also promises to itself. If two nodes bootstrap concurrently, each needs
/// the other's promise, so at most one proceeds. Both request the promises in node id order. The
/// slower node is therefore refused by the first member, before it has obtained any promise.
#[derive(Default)]
pub(in crate::raft) struct Promise {
    held: Mutex<Option<(u64, Instant)>>,
}

impl Promise {
    /// Promises to join the bootstrap that `caller` runs, unless an unexpired promise was given to
    /// another node. Returns the node that now has the promise.
    pub(in crate::raft) fn keep(&self, caller: u64) -> u64 {
        let mut held = self.held.lock();
        match *held {
            Some((holder, until)) if holder != caller && until > Instant::now() => holder,
            _ => {
                *held = Some((caller, Instant::now() + PROMISE_TIMEOUT));
                caller
            }
        }
    }

    /// Returns the node whose bootstrap this node has promised to join, unless the promise has
    /// expired.
    pub(in crate::raft) fn holder(&self) -> Option<u64> {
        let held = *self.held.lock();
        held.filter(|(_, until)| *until > Instant::now()).map(|(holder, _)| holder)
    }
}

/// Why the bootstrap failed.
#[derive(Debug, thiserror::Error)]
#[error("{}", self.message())]
pub(crate) enum BootstrapError {
    /// The cluster is already bootstrapped.
    AlreadyBootstrapped { cluster_id: String },
    /// Some members did not respond.
    Unreachable(String),
    /// A member has promised to join another node's bootstrap.
    Promised {
        node: String,
        holder: u64,
        /// Maximum time until the node's promise to join the other bootstrap expires, in seconds.
        wait_s: u64,
    },
    /// A member cannot join the bootstrap.
    Foreign { node: String, why: String },
    /// The caller asked for a rules version other than the newest, which is `known`.
    OtherRules { known: u32 },
    /// The bootstrap failed for another reason. A retry resumes it.
    Failed(String),
}

impl BootstrapError {
    /// Returns the message that the caller gets.
    pub(crate) fn message(&self) -> Message {
        match self {
            Self::AlreadyBootstrapped { cluster_id } => {
                messages::bootstrap_already_bootstrapped(cluster_id)
            }
            Self::Unreachable(members) => messages::bootstrap_unreachable(members),
            Self::Promised { node, holder, wait_s } => {
                messages::bootstrap_promised(node, holder, wait_s)
            }
            Self::Foreign { node, why } => messages::bootstrap_foreign(node, why),
            Self::OtherRules { known } => messages::bootstrap_other_rules(known),
            Self::Failed(cause) => messages::bootstrap_failed(cause),
        }
    }
}

fn promised(node: &str, holder: u64) -> BootstrapError {
    BootstrapError::Promised { node: node.to_owned(), holder, wait_s: PROMISE_TIMEOUT.as_secs() }
}

pub(in crate::raft) fn failed(error: impl std::fmt::Display) -> BootstrapError {
    BootstrapError::Failed(error.to_string())
}

impl Consensus {
    /// Bootstraps the configured cluster and returns the log index of its genesis.
    ///
    /// `recovery_city` is the city that may continue alone if the other city is lost. If it is
    /// empty, this node's city is used. `rules_version` is the version that the caller asks for,
    /// which must be the newest version or 0.
    pub(crate) async fn bootstrap(
        &self,
        actor: String,
        recovery_city: &str,
        rules_version: u32,
    ) -> Result<u64, BootstrapError> {
        if self.has_genesis() || self.is_repairing() {
            return Err(self.already_bootstrapped());
        }
        let known = self.inner.config.rules_known;
        if ![0, known].contains(&rules_version) {
            return Err(BootstrapError::OtherRules { known });
        }
        let recovery_city = self.recovery_city(recovery_city)?;
        let resuming = self.has_log();
        if resuming && self.is_alone() {
            // A sole voter that has just restarted elects itself shortly.
            let wait = self.raft().wait(Some(STEP_TIMEOUT));
            let own = self.inner.config.node.id;
            wait.current_leader(own, "the only voter").await.map_err(failed)?;
        }
        if resuming && !self.leads() {
            // Either the cluster was bootstrapped earlier, or an interrupted bootstrap has a new
            // leader.
            let leader_id = self
                .read_barrier(ReadPriority::Normal)
                .await
                .ok()
                .and_then(|()| self.current_leader());
            if self.has_genesis() {
                return Err(self.already_bootstrapped());
            }
            return Err(self.cannot_take_part(match leader_id {
                Some(id) => text!("node {id} is the leader: resume the bootstrap on that node"),
                None => "the node already has a Raft log, and there is currently no leader".into(),
            }));
        }
        // The other nodes may already have a log only if the interrupted bootstrap had added them
        // as members.
        let has_members = resuming && !self.is_alone();
        self.look(has_members).await?;
        let restored = self.ledger().read().await.ledger.restoration().is_some();
        let storage_ids = self.gather_promises(has_members).await?;
        if !resuming {
            // Renew this node's own promise, which may have expired while it waited for the others.
            self.promise_itself()?;
            let alone = BTreeMap::from([(self.inner.config.node.id, EmptyNode {})]);
            self.raft().initialize(alone).await.map_err(failed)?;
        }
        let limit = if restored { RESTORED_STEP_TIMEOUT } else { STEP_TIMEOUT };
        tokio::time::timeout(limit, self.widen(limit)).await.map_err(failed)??;
        let genesis = self.genesis(actor.clone(), &recovery_city, &storage_ids);
        let _exclusive = self.inner.activation.lock().await;
        let log_index = self.found(genesis).await?;
        let occasion =
            if restored { Occasion::Upgrade } else { Occasion::Founding { operator: &actor } };
        if let Err(error) = self.activate_rules(known, occasion).await {
            // The bootstrap itself succeeded, and the leader continues the activation.
            tracing::warn!(%error, "the newest rules are not in force yet");
        }
        Ok(log_index)
    }

    pub(in crate::raft) fn already_bootstrapped(&self) -> BootstrapError {
        BootstrapError::AlreadyBootstrapped { cluster_id: self.inner.config.cluster_id.clone() }
    }

    /// Validates the requested recovery city, or chooses the default if `asked` is empty.
    fn recovery_city(&self, asked: &str) -> Result<String, BootstrapError> {
        let config = &self.inner.config;
        let cities = config.cities();
        let witness = |nodes: &[u64]| config.layout == Layout::Witnessed && nodes.len() == 1;
        let mut leading = cities.iter().filter(|(_, nodes)| !witness(nodes)).map(|(city, _)| city);
        let asked = match asked {
            // A witness site cannot be the recovery city, so use the first main city.
            "" if !leading.clone().any(|city| *city == config.node.city) => leading.next(),
            "" => Some(&config.node.city),
            asked => leading.find(|city| *city == asked),
        };
        let unknown = || {
            let cities: Vec<&str> = cities.iter().map(|(city, _)| city.as_str()).collect();
            self.cannot_take_part(text!(
                "recovery_city must be a main city, not a witness site; the configured sites \
                 are {}",
                cities.join(", ")
            ))
        };
        asked.cloned().ok_or_else(unknown)
    }

    /// Returns whether this node is the only member.
    fn is_alone(&self) -> bool {
        let stored = self.raft().metrics().borrow_watched().membership_config.clone();
        let mut nodes = stored.membership().nodes().map(|(id, _)| *id);
        nodes.next() == Some(self.inner.config.node.id) && nodes.next().is_none()
    }

    fn cannot_take_part(&self, why: String) -> BootstrapError {
        BootstrapError::Foreign { node: self.inner.config.node.name.clone(), why }
    }

    fn promise_itself(&self) -> Result<(), BootstrapError> {
        let own = self.inner.config.node.id;
        match self.inner.promise.keep(own) {
            holder if holder == own => Ok(()),
            holder => Err(promised(&self.inner.config.node.name, holder)),
        }
    }

    /// Checks that every other member can join.
    ///
    /// It requests no promises, so a bootstrap that was started too early or on the wrong node does
    /// not block a later attempt.
    async fn look(&self, has_members: bool) -> Result<(), BootstrapError> {
        let config = &self.inner.config;
        let others = config.members.iter().filter(|member| member.id != config.node.id);
        let asked = others.map(async |member| (member, self.greet(member, false).await));
        let mut unreachable = Vec::new();
        for (member, hello) in join_all(asked).await {
            match hello {
                Ok(hello) if hello.rules_known < config.rules_known => {
                    let why =
                        text!("it runs an earlier release: install this release on every node");
                    return Err(BootstrapError::Foreign { node: member.name.clone(), why });
                }
                Ok(hello) => self.check_hello(member, &hello, has_members)?,
                Err(why) => unreachable.push(why),
            }
        }
        match unreachable.is_empty() {
            true => Ok(()),
            false => Err(BootstrapError::Unreachable(unreachable.join("; "))),
        }
    }

    /// Gets every member, including this node, to promise to join this bootstrap. Asks in node id
    /// order, and returns each member's storage id.
    pub(in crate::raft) async fn gather_promises(
        &self,
        has_members: bool,
    ) -> Result<BTreeMap<u64, Bytes>, BootstrapError> {
        let own = self.inner.config.node.id;
        let mut storage_ids = BTreeMap::new();
        let members: BTreeMap<u64, &MemberConfig> =
            self.inner.config.members.iter().map(|member| (member.id, member)).collect();
        for (id, member) in members {
            if id == own {
                self.promise_itself()?;
                storage_ids.insert(own, self.inner.directory.own_storage_id());
                continue;
            }
            let hello = self.greet(member, true).await.map_err(BootstrapError::Unreachable)?;
            self.check_hello(member, &hello, has_members)?;
            if hello.promised_to != own {
                return Err(promised(&member.name, hello.promised_to));
            }
            storage_ids.insert(id, hello.storage_id);
        }
        Ok(storage_ids)
    }

    /// Sends a hello request to a member. The error names the member, its address and the cause.
    async fn greet(
        &self,
        member: &MemberConfig,
        promise_bootstrap: bool,
    ) -> Result<HelloReply, String> {
        let answer =
            hello::probe(&self.inner.peers, member.id, promise_bootstrap, HELLO_TIMEOUT).await;
        let MemberConfig { name, peer_address, .. } = member;
        answer.map_err(|why| text!("node {name} at {peer_address} ({why})"))
    }

    fn check_hello(
        &self,
        member: &MemberConfig,
        hello: &HelloReply,
        has_members: bool,
    ) -> Result<(), BootstrapError> {
        let foreign = |why| Err(BootstrapError::Foreign { node: member.name.clone(), why });
        let config = &self.inner.config;
        if hello.layout != config.layout.as_str() {
            return foreign(text!(
                "that node is configured with the layout {}, but the bootstrapping node has the \
                 layout {}",
                hello.layout,
                config.layout.as_str()
            ));
        }
        if hello.has_log && !has_members {
            return foreign(
                "that node already has a Raft log. Either the cluster was bootstrapped before, \
                 or the node's data folder is not empty, or the node holds a restored registry. \
                 In the last case, run the bootstrap on that node"
                    .into(),
            );
        }
        Ok(())
    }

    /// Changes the membership step by step, from a single voter to the configured layout.
    pub(in crate::raft) async fn widen(&self, limit: Duration) -> Result<(), BootstrapError> {
        let config = &self.inner.config;
        let wait = self.raft().wait(Some(STEP_TIMEOUT));
        wait.current_leader(config.node.id, "bootstrap leader").await.map_err(failed)?;
        // A leader may change the membership only after it has committed an entry of its own term.
        self.raft().write_blank().await.map_err(failed)?;
        let nodes: BTreeSet<u64> = config.members.iter().map(|member| member.id).collect();
        loop {
            let stored = self.raft().metrics().borrow_watched().membership_config.clone();
            let current: Vec<BTreeSet<u64>> = stored.membership().get_joint_config().clone();
            let known = stored.membership().nodes().count();
            let next = if known < nodes.len() {
                // Add the nodes as learners first, so that they already receive the log when they
                // become voters.
                current
            } else {
                if stored.membership().voter_ids().eq([config.node.id]) {
                    self.wait_for_learners(&nodes).await;
                }
                match next_voters(&current, &voters::layout_sets(config)) {
                    Some(next) => next,
                    None => return Ok(()),
                }
            };
            let log_id =
                voters::append(self.raft(), &nodes, next, &stored).await.map_err(failed)?;
            let seen = self.raft().wait(Some(limit));
            seen.metrics(
                |metrics| metrics.membership_config.log_id().as_ref() >= Some(&log_id),
                "bootstrap membership",
            )
            .await
            .map_err(failed)?;
        }
    }

    /// Waits until every node has received a log entry, or until `LEARNERS_TIMEOUT` has passed. A
    /// leader that cannot reach its new voters would lose its leadership, and the bootstrap would
    /// stop.
    async fn wait_for_learners(&self, nodes: &BTreeSet<u64>) {
        let wait = self.raft().wait(Some(LEARNERS_TIMEOUT));
        let replicated = wait.metrics(
            |metrics| {
                let matched = |id| metrics.replication.as_ref()?.get(id)?.as_ref();
                nodes.iter().all(|id| *id == metrics.id || matched(id).is_some())
            },
            "bootstrap learners",
        );
        // Continue after the timeout, because the next step needs only a quorum. A learner may have
        // failed, or may still be fetching a restored registry's snapshot.
        let _ = replicated.await;
    }

    /// Builds the genesis command. The recovery city is listed first, which is how the ledger
    /// identifies it.
    fn genesis(
        &self,
        actor: String,
        recovery_city: &str,
        storage_ids: &BTreeMap<u64, Bytes>,
    ) -> LogCommand {
        let config = &self.inner.config;
        let mut cities: BTreeMap<&str, Vec<Member>> = BTreeMap::new();
        for member in &config.members {
            let storage_id = storage_ids.get(&member.id).cloned().unwrap_or_default();
            cities.entry(&member.city).or_default().push(Member { node_id: member.id, storage_id });
        }
        let mut cities: Vec<City> = cities
            .into_iter()
            .map(|(name, mut members)| {
                members.sort_unstable_by_key(|member| member.node_id);
                City { name: name.to_owned(), members }
            })
            .collect();
        cities.sort_by_key(|city| city.name != recovery_city);
        LogCommand {
            actor,
            command: Some(Command::Genesis(Genesis {
                cluster_id: config.cluster_id.clone(),
                layout: config.layout.as_str().to_owned(),
                cities,
            })),
            ..Default::default()
        }
    }
}
