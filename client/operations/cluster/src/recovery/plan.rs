//! Derives a recovery plan from the logs of the nodes that survived the loss of a city.

use std::collections::BTreeSet;

use prost::Message as _;
use registry_client::ClientError;
use registry_client::proto::{InspectReply, RecoveryPlan, Survivor, Topology, VoterSet};
use registry_wording::{error_texts, text};
use sha2::{Digest as _, Sha256};

/// How much a recovery increases the Raft term. The new term must exceed any term that the
/// partitioned city could reach by repeated elections.
pub(super) const TERM_STEP: u64 = 1_000;

/// Why no recovery plan can be made.
#[error_texts]
#[derive(Debug, thiserror::Error)]
pub enum PlanError {
    /// No eligible node outside the lost city responds.
    #[error(
        "no node outside {0} that could take over is responding: start such a node, or list it \
         in --endpoints"
    )]
    NobodyLeft(String),
    /// Nodes of the supposedly lost city still respond.
    #[error(
        "{lost} is not lost, because these nodes still respond: {answering}. Stop every node of \
         {lost} permanently first; if both cities kept running, their ledgers would diverge"
    )]
    Answering {
        /// The supposedly lost city.
        lost: String,
        /// Names or addresses of the nodes that respond.
        answering: String,
    },
    /// Only the supposedly lost city responds, so the operator has probably named the wrong city.
    #[error(
        "only the nodes of {lost} respond, so {lost} is not the lost city: --lost names the city \
         that does not respond, which is {other}"
    )]
    OtherCityLost {
        /// The supposedly lost city.
        lost: String,
        /// The city that does not respond.
        other: String,
    },
    /// The city is not in the cluster, is a witness site, or is the cluster's only city.
    #[error(
        "cannot fail over from {city:?}: name one of two main cities exactly as the cluster does, \
         and not a witness site; the cluster has {cities}"
    )]
    City {
        /// The requested city.
        city: String,
        /// The cluster's cities.
        cities: String,
    },
    /// The city is already out of the quorum.
    #[error("{0} is already out of the quorum: the other nodes are running without it")]
    CityOut(String),
    /// Too few voters survived to rule out the loss of acknowledged entries.
    #[error(
        "{survivors} of {voters} voters survived, but {needed} are needed: an acknowledged \
         entry may exist only on the missing voters. Find another survivor, or accept the \
         possible loss with --accept-loss: any entries acknowledged after the survivors' last \
         entry would be lost. A log archive may contain later entries, so compare it first \
         (`registryctl runbook restore-from-backup`)"
    )]
    TooFew {
        /// Number of voters that responded.
        survivors: usize,
        /// Number of voters in the set.
        voters: usize,
        /// Number of survivors needed to rule out a loss.
        needed: usize,
    },
    /// Some survivors' disks were restored from older copies, and too few intact survivors remain.
    #[error(
        "{names}: the log is missing entries that the node acknowledged, because its disk was \
         restored from an older copy; only {whole} of the survivors have a complete log, but \
         {needed} are needed. {lost}. Find another survivor, or accept the loss with \
         --accept-loss. A log archive may contain later entries, so compare it first \
         (`registryctl runbook restore-from-backup`)"
    )]
    Lacking {
        /// Names of the survivors with incomplete logs.
        names: String,
        /// Number of survivors whose logs are complete, as far as is known.
        whole: usize,
        /// Number of complete logs needed to rule out a loss.
        needed: usize,
        /// Description of the lost entries, as far as they are known.
        lost: String,
    },
    /// A recovery was started, but too few of its survivors respond to finish it.
    #[error(
        "recovery epoch {recovery_epoch} was started with {survivors} and is not finished: \
         {missing} does not respond. {needed}. Start the missing node and run this command \
         again; a copy of each data folder from before the recovery is stored next to the folder"
    )]
    Unfinished {
        /// The unfinished recovery epoch.
        recovery_epoch: u64,
        /// Names of the plan's survivors.
        survivors: String,
        /// Names of the survivors that do not respond.
        missing: String,
        /// Description of the unsatisfied condition for finishing the recovery.
        needed: String,
    },
    /// Some nodes started a recovery, but the other survivors have since continued with the
    /// supposedly lost city.
    #[error(
        "{begun} started recovery epoch {recovery_epoch} but never finished it, and {gone_on} \
         continued in the previous epoch. Stop {begun} permanently, run this command again, and \
         replace the stopped node later (`registryctl runbook node-replaced`)"
    )]
    GoneOn {
        /// The unfinished recovery epoch.
        recovery_epoch: u64,
        /// Names of the nodes that entered the epoch.
        begun: String,
        /// Names of the survivors whose logs differ from the plan.
        gone_on: String,
    },
    /// The survivors' view of the cluster topology may be out of date.
    #[error(
        "{node_name}: {what}: the other city may be running alone, or may have the right to \
         recover. Restore contact if it is still up; if it is certainly lost, use a sealed \
         override and --accept-loss"
    )]
    Uncertain {
        /// The node whose log shows that the cluster topology may have changed.
        node_name: String,
        /// Description of why the survivors' view of the cluster topology may be out of date.
        what: String,
    },
    /// Another city has the right to recover.
    #[error(
        "{own} does not have the right to recover alone, because {holder} holds that right: use \
         a sealed override that was issued to {own} in this recovery epoch (`--override FILE`, \
         and `--with-override` for the checker)"
    )]
    NoRight {
        /// The city of the survivors.
        own: String,
        /// The city that may continue alone if the other city is lost.
        holder: String,
    },
    /// The plan cannot include a sick voter, and omitting that voter might lose entries.
    #[error(
        "a sick node cannot take part in the recovery, and the other survivors cannot prove that \
         they have every acknowledged entry: {0}. Repair each named node. If that is impossible, \
         stop it permanently and run this command again"
    )]
    Sick(String),
    /// A voter reports its status, but does not complete the inspection of its log and disk.
    #[error(
        "{node_name} responds, but did not complete the check of its log and disk, so its disk \
         may be hung. Stop that node, and run this command again to recover with the other \
         survivors: {cause}"
    )]
    NotInspected {
        /// The node to stop.
        node_name: String,
        /// Why the inspection failed.
        cause: String,
    },
    /// The survivors belong to different clusters or recovery epochs.
    #[error("the survivors are in different clusters or recovery epochs: {0}")]
    Disagree(String),
    /// A node could not be queried.
    #[error(transparent)]
    Client(#[from] ClientError),
}

/// The inspected state of the surviving nodes.
#[derive(Clone, Debug)]
pub struct Survey {
    /// Each survivor's client address and inspection result.
    pub survivors: Vec<(String, InspectReply)>,
}

fn check_right(topology: &Topology, lost_city: &str) -> Result<(), PlanError> {
    let mut going_on = topology.cities.iter().filter(|of| of.city != lost_city && !of.is_witness);
    let holder = topology.recovery_city.clone();
    match going_on.next() {
        Some(own) if own.city != holder => {
            Err(PlanError::NoRight { own: own.city.clone(), holder })
        }
        _ => Ok(()),
    }
}

impl Survey {
    /// Derives the recovery plan: the cluster continues with the survivor that has the highest log
    /// position, and the other survivors follow it. A sick voter is omitted if that loses nothing.
    ///
    /// # Errors
    /// A [`PlanError`] that says why no plan is possible. For example, `TooFew` means that too few
    /// voters survived and `accept_loss` is not set.
    pub fn plan(
        &self,
        lost_city: &str,
        with_override: bool,
        accept_loss: bool,
    ) -> Result<RecoveryPlan, PlanError> {
        self.check_sick_omitted(self.plan_of_fit(lost_city, with_override, accept_loss))
    }

    /// Derives the plan in which only the fit nodes survive.
    fn plan_of_fit(
        &self,
        lost_city: &str,
        with_override: bool,
        accept_loss: bool,
    ) -> Result<RecoveryPlan, PlanError> {
        let replies = || self.replies();
        let epochs: BTreeSet<(&str, u64)> =
            replies().map(|reply| (reply.cluster_id.as_str(), reply.recovery_epoch)).collect();
        if epochs.len() > 1 {
            let told: Vec<String> =
                epochs.iter().map(|(of, epoch)| text!("{of} in epoch {epoch}")).collect();
            return Err(PlanError::Disagree(told.join(", ")));
        }
        let newest = self.fit_replies().max_by_key(|reply| reply.position());
        let nobody = || PlanError::NobodyLeft(lost_city.to_owned());
        let topology = newest.and_then(|reply| reply.topology.clone()).ok_or_else(nobody)?;
        let uncertain = replies().find(|reply| !reply.uncertain.is_empty());
        if let Some(reply) = uncertain.filter(|_| !(with_override && accept_loss)) {
            let (node_name, what) = (reply.node_name.clone(), reply.uncertain.join("; "));
            return Err(PlanError::Uncertain { node_name, what });
        }
        // Nodes whose city was taken out of the quorum count as survivors only with both an
        // override and `accept_loss`, because the other city may still be running.
        let voters = match with_override && accept_loss {
            true => seated(&topology).chain(voters(&topology)).collect(),
            false => voters(&topology),
        };
        let survivors: Vec<Survivor> = self
            .fit_replies()
            .filter(|reply| voters.contains(&reply.node_id) && reply.city != lost_city)
            .map(survivor)
            .collect();
        // A node that was being replaced still votes and has the log, but it is leaving the
        // cluster.
        let goes = |of: &Survivor| {
            let mut nodes = topology.nodes.iter();
            nodes.any(|node| node.node_id == of.node_id && node.standing == "retired")
        };
        if survivors.iter().all(goes) {
            return Err(nobody());
        }
        let rank = |of: &&Survivor| (of.position(), !goes(of));
        let chosen = survivors.iter().max_by_key(rank);
        let chosen_node_id = chosen.ok_or_else(nobody)?.node_id;
        let is_out = is_out(&topology, lost_city);
        if is_out {
            check_stopped(&topology, lost_city, &survivors, accept_loss)?;
        }
        let (alive, voters, needed) = sufficient(&topology, &survivors);
        if alive < needed && !accept_loss {
            return Err(PlanError::TooFew { survivors: alive, voters, needed });
        }
        let held = self.held();
        let lacks = |of: &Survivor| Some(&of.position()) < held.get(&of.node_id);
        let (lacking, whole): (Vec<Survivor>, Vec<Survivor>) =
            survivors.iter().cloned().partition(lacks);
        let (whole, _, needed) = sufficient(&topology, &whole);
        if whole < needed && !accept_loss {
            let names: Vec<&str> = lacking.iter().map(|of| of.node_name.as_str()).collect();
            let ends = survivors.iter().map(Survivor::position).max().unwrap_or_default();
            let known = held.into_values().filter(|position| *position > ends);
            let lost = lost(ends.2, known.map(|(_, _, index)| index).max());
            return Err(PlanError::Lacking { names: names.join(", "), whole, needed, lost });
        }
        if !with_override {
            check_right(&topology, lost_city)?;
        }
        let voted = survivors.iter().map(|of| of.vote_term.max(of.last_term)).max().unwrap_or(0);
        let first = newest.ok_or_else(nobody)?;
        Ok(RecoveryPlan {
            cluster_id: first.cluster_id.clone(),
            recovery_epoch: first.recovery_epoch + 1,
            lost_city: lost_city.to_owned(),
            chosen_node_id,
            new_term: voted + TERM_STEP,
            with_override,
            with_possible_loss: whole < needed || uncertain.is_some() || is_out,
            survivors,
        })
    }

    /// Returns the plan of a recovery that was started but has not finished at every responding
    /// survivor.
    ///
    /// # Errors
    /// - `Unfinished` if the recovery cannot continue yet. Either the responding nodes are not a
    ///   majority of the plan's survivors, or none of those nodes has the newest log.
    /// - `GoneOn` if the plan can never be completed.
    pub fn unfinished(&self) -> Result<Option<RecoveryPlan>, PlanError> {
        let Some(plan) = self.latest_plan() else { return Ok(None) };
        let is_recorded = self.is_recorded(&plan);
        if !is_recorded {
            self.check_can_continue(&plan)?;
        }
        let waits = plan.survivors.iter().any(|of| self.waits(of, &plan));
        Ok((waits || !is_recorded).then_some(plan))
    }

    fn check_can_continue(&self, plan: &RecoveryPlan) -> Result<(), PlanError> {
        // A survivor that has begun the plan may have lost its log since then.
        let has_log = |of: &Survivor| {
            self.replies().any(|it| it.node_id == of.node_id && it.position() >= of.position())
        };
        let takes_part = |of: &&Survivor| {
            (self.has_begun(of.node_id, plan) && has_log(of)) || self.waits(of, plan)
        };
        let there: Vec<&Survivor> = plan.survivors.iter().filter(takes_part).collect();
        let newest = plan.survivors.iter().map(Survivor::position).max();
        let names = |of: &mut dyn Iterator<Item = &Survivor>| {
            of.map(|of| of.node_name.as_str()).collect::<Vec<_>>().join(", ")
        };
        let majority = plan.survivors.len() / 2 + 1;
        // These nodes respond, but their logs have changed since the plan was made.
        let gone_on = |of: &&Survivor| !takes_part(of) && self.is_fit(of);
        let gone_on: Vec<&Survivor> = plan.survivors.iter().filter(gone_on).collect();
        if plan.survivors.len() - gone_on.len() < majority {
            let mut begun = plan.survivors.iter().filter(|of| self.has_begun(of.node_id, plan));
            return Err(PlanError::GoneOn {
                recovery_epoch: plan.recovery_epoch,
                begun: names(&mut begun),
                gone_on: names(&mut gone_on.into_iter()),
            });
        }
        let needed = if there.len() < majority {
            text!("At least {majority} of the survivors must respond")
        } else if !there.iter().any(|of| Some(of.position()) == newest) {
            let mut newest = plan.survivors.iter().filter(|of| Some(of.position()) == newest);
            text!("The newest log is on {}", names(&mut newest))
        } else {
            return Ok(());
        };
        let mut missing = plan.survivors.iter().filter(|of| !takes_part(of));
        Err(PlanError::Unfinished {
            recovery_epoch: plan.recovery_epoch,
            survivors: names(&mut plan.survivors.iter()),
            missing: names(&mut missing),
            needed,
        })
    }

    /// Returns whether a survivor can still start the plan's recovery epoch. It must be fit and in
    /// the previous epoch, and its log must not have changed since the plan was made.
    fn waits(&self, survivor: &Survivor, plan: &RecoveryPlan) -> bool {
        self.fit_replies().any(|reply| {
            reply.node_id == survivor.node_id
                && reply.recovery_epoch + 1 == plan.recovery_epoch
                && reply.position() == survivor.position()
        })
    }

    /// Returns the plan's survivors that respond and have not yet started its epoch.
    pub fn waiting<'a>(&'a self, plan: &'a RecoveryPlan) -> impl Iterator<Item = &'a Survivor> {
        plan.survivors.iter().filter(|of| self.waits(of, plan))
    }

    /// Returns the names of the plan's survivors that do not respond, or that fell sick before they
    /// began its epoch.
    #[must_use]
    pub fn absent(&self, plan: &RecoveryPlan) -> Vec<String> {
        let is_absent = |of: &&Survivor| !self.is_fit(of) && !self.has_begun(of.node_id, plan);
        let absent = plan.survivors.iter().filter(is_absent);
        absent.map(|of| of.node_name.clone()).collect()
    }

    /// Returns the names of the voters outside the lost city that the plan excludes.
    #[must_use]
    pub fn left_out(&self, plan: &RecoveryPlan) -> Vec<String> {
        let newest = self.fit_replies().max_by_key(|reply| reply.position());
        let Some(topology) = newest.and_then(|reply| reply.topology.as_ref()) else {
            return Vec::new();
        };
        let voters = voters(topology);
        let votes = |id: u64| voters.contains(&id);
        let survives = |id: u64| plan.survivors.iter().any(|of| of.node_id == id);
        let left_out = topology.nodes.iter().filter(|node| {
            votes(node.node_id) && !survives(node.node_id) && node.city != plan.lost_city
        });
        left_out.map(|node| node.node_name.clone()).collect()
    }

    /// Returns whether a node has already started the plan's epoch.
    #[must_use]
    pub fn has_begun(&self, node_id: u64, plan: &RecoveryPlan) -> bool {
        let found = self.survivors.iter().find(|(_, reply)| reply.node_id == node_id);
        found.is_some_and(|(_, reply)| reply.recovery_epoch >= plan.recovery_epoch)
    }

    /// Returns the client address of a survivor.
    #[must_use]
    pub fn endpoint_of(&self, node_id: u64) -> Option<&str> {
        let found = self.survivors.iter().find(|(_, reply)| reply.node_id == node_id);
        found.map(|(endpoint, _)| endpoint.as_str())
    }
}

fn survivor(reply: &InspectReply) -> Survivor {
    Survivor {
        node_id: reply.node_id,
        node_name: reply.node_name.clone(),
        city: reply.city.clone(),
        vote_term: reply.vote_term,
        last_term: reply.last_term,
        last_leader_node_id: reply.last_leader_node_id,
        last_log_index: reply.last_log_index,
        committed_log_index: reply.committed_log_index,
    }
}

/// Returns whether the city has completely left the quorum. While the membership change is still in
/// progress, commits may need the city's votes.
fn is_out(topology: &Topology, city: &str) -> bool {
    let out = topology.one_city.as_ref().is_some_and(|one| one.city_out == city);
    out && topology.in_force == topology.commanded
}

/// Checks a lost city that is already out of the quorum. Normally this needs no recovery, and the
/// function returns `CityOut`.
///
/// If the remaining voters have also lost their majority, recovery is allowed, but only with
/// `accept_loss`. The unresponsive voters may have later entries, or may still be running.
fn check_stopped(
    topology: &Topology,
    lost_city: &str,
    survivors: &[Survivor],
    accept_loss: bool,
) -> Result<(), PlanError> {
    let survives = |id: &&u64| survivors.iter().any(|of| of.node_id == **id);
    let count = |set: &VoterSet| set.node_ids.iter().filter(survives).count();
    match topology.in_force.iter().find(|set| count(set) * 2 <= set.node_ids.len()) {
        None => Err(PlanError::CityOut(lost_city.to_owned())),
        Some(_) if accept_loss => Ok(()),
        Some(set) => {
            let (survivors, voters) = (count(set), set.node_ids.len());
            Err(PlanError::TooFew { survivors, voters, needed: voters / 2 + 1 })
        }
    }
}

/// Returns all nodes that may have acknowledged entries: the current voters and the desired voters.
pub(super) fn voters(topology: &Topology) -> BTreeSet<u64> {
    let sets = topology.in_force.iter().chain(&topology.commanded);
    sets.flat_map(|set| set.node_ids.iter().copied()).collect()
}

/// Returns the nodes that vote, or will vote once their city rejoins the quorum.
pub(super) fn seated(topology: &Topology) -> impl Iterator<Item = u64> {
    let nodes = topology.nodes.iter().filter(|node| node.standing == "voter");
    nodes.map(|node| node.node_id)
}

/// Counts the survivors in a voter set, and returns `(survivors, voters, needed)`.
///
/// `needed` is the smallest number of nodes that overlaps every majority of the set, for example 2
/// of 3. The function prefers a set that has at least `needed` survivors, and then the set with the
/// most survivors.
///
/// During a membership change, the result describes the desired voters if too few of them survived.
/// Otherwise it describes the current voters.
pub(super) fn sufficient(topology: &Topology, survivors: &[Survivor]) -> (usize, usize, usize) {
    let alive: BTreeSet<u64> = survivors.iter().map(|of| of.node_id).collect();
    let judged = |set: &VoterSet| {
        let size = set.node_ids.len();
        let have = set.node_ids.iter().filter(|id| alive.contains(id)).count();
        (have, size, size - (size / 2 + 1) + 1)
    };
    let best = |sets: &[VoterSet]| {
        let judged = sets.iter().map(judged);
        judged.max_by_key(|(have, _, needed)| (have >= needed, *have)).unwrap_or((0, 0, 1))
    };
    let (before, after) = (best(&topology.in_force), best(&topology.commanded));
    if after.0 < after.2 { after } else { before }
}

/// Describes the lost entries. `kept_through` is the end of the surviving log, and
/// `acknowledged_through` is the highest later index known to have been acknowledged.
pub(super) fn lost(kept_through: u64, acknowledged_through: Option<u64>) -> String {
    let first = kept_through + 1;
    match acknowledged_through {
        Some(last) => text!("At least log entries {first} to {last} are lost"),
        None => text!("Any entries acknowledged after log entry {kept_through} are lost"),
    }
}

/// Returns the SHA-256 by which operators identify a plan.
#[must_use]
pub fn plan_sha256(plan: &RecoveryPlan) -> [u8; 32] {
    Sha256::digest(plan.encode_to_vec()).into()
}

#[cfg(test)]
#[path = "plan_tests.rs"]
mod tests;
