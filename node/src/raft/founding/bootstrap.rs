//! Forms a cluster in one step, once.
//!
//! The node that is asked looks whether every member can take part, which binds
//! nobody, gets the promise of every member, becomes the only voter, then widens the
//! membership to the layout; only after every commit needs both cities is the
//! ledger's genesis proposed, and before the genesis the ledger refuses everything
//! else. An interrupted bootstrap is resumed by asking the same node again, or the
//! one that leads by then.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use openraft::async_runtime::WatchReceiver as _;
use openraft::impls::EmptyNode;
use parking_lot::Mutex;
use registry_ledger::next_voters;
use registry_proto::peer::HelloReply;
use registry_proto::storage::log_command::Command;
use registry_proto::storage::{City, Genesis, LogCommand, Member};
use tokio::time::Instant;

use crate::config::{Layout, MemberConfig};
use crate::raft::consensus::Consensus;
use crate::raft::membership::hello;
use crate::raft::membership::voters;

const HELLO_TIMEOUT: Duration = Duration::from_secs(5);
pub(in crate::raft) const STEP_TIMEOUT: Duration = Duration::from_secs(30);
/// The same while the members fetch a restored registry.
const RESTORED_STEP_TIMEOUT: Duration = Duration::from_secs(1_800);
/// How long a node keeps itself free for the bootstrap that it promised to join.
const PROMISE: Duration = Duration::from_secs(30);

/// Whose bootstrap this node takes part in. A node that forms a cluster itself
/// promises that to itself: of two that begin at once each needs the other's
/// promise, so at most one gets on. All ask in the order of ids: whoever comes
/// second is refused by the first node, and has bound nobody.
#[derive(Default)]
pub(in crate::raft) struct Promise {
    held: Mutex<Option<(u64, Instant)>>,
}

impl Promise {
    /// Promises unless another holds it; answers who holds it now.
    pub(in crate::raft) fn keep(&self, caller: u64) -> u64 {
        let mut held = self.held.lock();
        match *held {
            Some((holder, until)) if holder != caller && until > Instant::now() => holder,
            _ => {
                *held = Some((caller, Instant::now() + PROMISE));
                caller
            }
        }
    }

    /// Who holds it.
    pub(in crate::raft) fn holder(&self) -> Option<u64> {
        let held = *self.held.lock();
        held.filter(|(_, until)| *until > Instant::now()).map(|(holder, _)| holder)
    }
}

/// Why the cluster was not formed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum BootstrapError {
    /// It was formed before.
    #[error("cluster {cluster_id} was formed before; a cluster is formed once")]
    AlreadyBootstrapped { cluster_id: String },
    /// Members did not answer.
    #[error(
        "not every member answers: {0}; no cluster was formed: start every member, then ask the same node again"
    )]
    Unreachable(String),
    /// A member takes part in another bootstrap.
    #[error(
        "node {node} takes part in a bootstrap by node {holder}: ask node {holder} again, which goes on where it stopped, or wait {wait_s} s if that one was a mistake; no cluster was formed here"
    )]
    Promised {
        node: String,
        holder: u64,
        /// Until it is free, at the latest.
        wait_s: u64,
    },
    /// A member cannot take part.
    #[error("node {node} cannot take part: {why}")]
    Foreign { node: String, why: String },
    /// Something else stopped it; a retry resumes.
    #[error("the bootstrap stopped: {0}; ask the same node again to resume it")]
    Failed(String),
}

fn promised(node: &str, holder: u64) -> BootstrapError {
    BootstrapError::Promised { node: node.to_owned(), holder, wait_s: PROMISE.as_secs() }
}

pub(in crate::raft) fn failed(error: impl std::fmt::Display) -> BootstrapError {
    BootstrapError::Failed(error.to_string())
}

impl Consensus {
    /// Forms the configured cluster and returns the log index of its genesis.
    /// `recovery_city` may recover alone at first; the city of this node when it is
    /// empty. A new registry goes by this version of the rules from its first day on; by
    /// the latest that every member knows when it is 0.
    pub(crate) async fn bootstrap(
        &self,
        actor: String,
        recovery_city: &str,
        rules_version: u32,
    ) -> Result<u64, BootstrapError> {
        if self.has_genesis() {
            return Err(self.already_bootstrapped());
        }
        let recovery_city = self.recovery_city(recovery_city)?;
        let resuming = self.has_log();
        if resuming && self.is_alone() {
            // One that was just started elects itself soon.
            let wait = self.raft().wait(Some(STEP_TIMEOUT));
            let own = self.inner.config.node.id;
            wait.current_leader(own, "the only voter").await.map_err(failed)?;
        }
        if resuming && !self.leads() {
            // Formed long ago, or left half-way and led by another since.
            let leader_id = self.read_barrier().await.ok().and_then(|()| self.current_leader());
            if self.has_genesis() {
                return Err(self.already_bootstrapped());
            }
            return Err(self.cannot_take_part(match leader_id {
                Some(id) => format!("node {id} leads: ask that one to resume the bootstrap"),
                None => "it holds a log already, and nobody leads at the moment".into(),
            }));
        }
        // Until others were made members, none of them has a part of this log.
        let has_members = resuming && !self.is_alone();
        let known = self.look(has_members).await?;
        let restored = self.ledger().read().await.ledger.restoration().is_some();
        let rules_version = self.first_rules(rules_version, known, restored)?;
        let storage_ids = self.gather_promises(has_members).await?;
        if !resuming {
            // Not given away meanwhile, however long the others took.
            self.promise_itself()?;
            let alone = BTreeMap::from([(self.inner.config.node.id, EmptyNode {})]);
            self.raft().initialize(alone).await.map_err(failed)?;
        }
        let limit = if restored { RESTORED_STEP_TIMEOUT } else { STEP_TIMEOUT };
        tokio::time::timeout(limit, self.widen(limit)).await.map_err(failed)??;
        let genesis = self.genesis(actor.clone(), &recovery_city, &storage_ids);
        let log_index = self.found(genesis).await?;
        if !restored {
            let consensus = self.clone();
            // It goes on when whoever asked is gone.
            let beginning = async move { consensus.begin_with_rules(&actor, rules_version).await };
            let begun = tokio::spawn(beginning).await.map_err(anyhow::Error::from).flatten();
            if let Err(error) = begun {
                // The cluster stands. An alarm tells which rules wait to be activated.
                tracing::warn!(%error, rules_version, "the newest rules were not put in force");
            }
        }
        Ok(log_index)
    }

    pub(in crate::raft) fn already_bootstrapped(&self) -> BootstrapError {
        BootstrapError::AlreadyBootstrapped { cluster_id: self.inner.config.cluster_id.clone() }
    }

    /// The version of the rules that a new registry begins with.
    fn first_rules(&self, asked: u32, known: u32, restored: bool) -> Result<u32, BootstrapError> {
        let refused = |why| Err(self.cannot_take_part(why));
        match asked {
            0 => Ok(known),
            _ if restored => refused(
                "it has a restored registry, whose rules stay in force: leave the version out, \
                 and activate later ones once the cluster stands"
                    .to_owned(),
            ),
            asked if asked > known => refused(format!(
                "every member must know version {asked} of the rules, and one knows them up to \
                 {known}: upgrade it first, or begin with that version"
            )),
            asked => Ok(asked),
        }
    }

    /// The city that may recover alone, if it is one that can.
    fn recovery_city(&self, asked: &str) -> Result<String, BootstrapError> {
        let config = &self.inner.config;
        let cities = config.cities();
        let witness = |nodes: &[u64]| config.layout == Layout::Witnessed && nodes.len() == 1;
        let mut leading = cities.iter().filter(|(_, nodes)| !witness(nodes)).map(|(city, _)| city);
        let asked = match asked {
            // The third place cannot, so somebody else must.
            "" if !leading.clone().any(|city| *city == config.node.city) => leading.next(),
            "" => Some(&config.node.city),
            asked => leading.find(|city| *city == asked),
        };
        let unknown = || {
            let cities: Vec<&str> = cities.iter().map(|(city, _)| city.as_str()).collect();
            self.cannot_take_part(format!(
                "recovery_city must be one of the cities that may lead, of {}",
                cities.join(", ")
            ))
        };
        asked.cloned().ok_or_else(unknown)
    }

    /// Whether the membership has no node but this one.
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

    /// Asks every other member whether it could take part, and for no promise: a
    /// bootstrap that comes too early, or of the wrong node, binds nobody. Answers the
    /// latest version of the rules that all know.
    async fn look(&self, has_members: bool) -> Result<u32, BootstrapError> {
        let config = &self.inner.config;
        let others = config.members.iter().filter(|member| member.id != config.node.id);
        let asked = others.map(async |member| (member, self.greet(member, false).await));
        let (mut unreachable, mut rules_known) = (Vec::new(), config.rules_known);
        for (member, hello) in join_all(asked).await {
            match hello {
                Ok(hello) => {
                    self.check_hello(member, &hello, has_members)?;
                    rules_known = rules_known.min(hello.rules_known);
                }
                Err(why) => unreachable.push(why),
            }
        }
        match unreachable.is_empty() {
            true => Ok(rules_known),
            false => Err(BootstrapError::Unreachable(unreachable.join("; "))),
        }
    }

    /// Asks every member to take part, this one included, in the order of ids;
    /// answers everyone's storage id.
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

    /// What a member says of itself, or where it was looked for and what happened.
    async fn greet(
        &self,
        member: &MemberConfig,
        promise_bootstrap: bool,
    ) -> Result<HelloReply, String> {
        let answer =
            hello::ask(self.inner.peers.client(member.id), promise_bootstrap, HELLO_TIMEOUT);
        let MemberConfig { name, peer_address, .. } = member;
        answer.await.map_err(|why| format!("node {name} at {peer_address} ({why})"))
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
            return foreign(format!(
                "its layout is {}, here it is {}",
                hello.layout,
                config.layout.as_str()
            ));
        }
        if hello.has_log && !has_members {
            return foreign("it holds a log already: the cluster was formed before, its data folder is not empty, or it has a restored registry and must itself be asked to bootstrap".into());
        }
        Ok(())
    }

    /// Steps from the single voter to the layout.
    pub(in crate::raft) async fn widen(&self, limit: Duration) -> Result<(), BootstrapError> {
        let config = &self.inner.config;
        let wait = self.raft().wait(Some(STEP_TIMEOUT));
        wait.current_leader(config.node.id, "bootstrap leader").await.map_err(failed)?;
        // A leader may change the membership only after a commit of its own term.
        self.raft().write_blank().await.map_err(failed)?;
        let nodes: BTreeSet<u64> = config.members.iter().map(|member| member.id).collect();
        loop {
            let stored = self.raft().metrics().borrow_watched().membership_config.clone();
            let current: Vec<BTreeSet<u64>> = stored.membership().get_joint_config().clone();
            let known = stored.membership().nodes().count();
            let next = if known < nodes.len() {
                // Learners first: a node that joins the quorum can answer at once.
                current
            } else {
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

    /// The city that may recover goes first: the ledger takes it from there.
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
            signature: None,
            command: Some(Command::Genesis(Genesis {
                cluster_id: config.cluster_id.clone(),
                layout: config.layout.as_str().to_owned(),
                cities,
            })),
        }
    }
}
