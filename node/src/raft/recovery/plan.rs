//! Validates a recovery plan against the cluster topology, before this node executes it.

use std::collections::{BTreeMap, BTreeSet};

use prost::Message as _;
use registry_ledger::Message;
use registry_ledger::{Standing, Topology, VoterSets};
use registry_proto::LogPosition;
use registry_proto::registry::{RecoveryPlan, Survivor};
use registry_wording::text;
use sha2::{Digest as _, Sha256};

use crate::raft::messages;

/// Minimum amount by which a recovery raises the Raft term. It is larger than any increase that
/// elections in a partitioned city could cause.
pub(crate) const TERM_STEP: u64 = 1_000;

/// Why this node refuses a recovery plan. Nothing was changed.
#[derive(Debug, thiserror::Error, PartialEq, Eq)]
#[error("{}", self.message())]
pub(crate) enum RecoveryError {
    /// The bytes are not a valid plan.
    Malformed,
    /// This node does not belong to a bootstrapped cluster.
    NotBootstrapped,
    /// The plan is for another cluster.
    OtherCluster {
        /// The plan's cluster id.
        plan: String,
        /// This node's cluster id.
        own: String,
    },
    /// The plan does not begin the next epoch.
    Epoch {
        /// The recovery epoch that the plan begins.
        plan: u64,
        /// This node's epoch.
        own: u64,
    },
    /// The lost city is not one of the two main cities.
    City(String),
    /// The lost city is already out of the quorum.
    CityOut(String),
    /// This node is in the lost city.
    OwnCity(String),
    /// Some nodes in the lost city still respond.
    Answering {
        /// The city that the plan declares lost.
        lost: String,
        /// The names of the responding nodes.
        answering: String,
    },
    /// A surviving voter is not in the plan.
    LeftOut(String),
    /// The other city has the right to recover.
    NoRight {
        /// The city of the survivors.
        own: String,
        /// The city that has the right to recover.
        holder: String,
    },
    /// The override's secret does not match any override that was issued.
    Override(String),
    /// The override was not signed in both cities.
    NotSealed(String),
    /// The recovery plan does not list this node, or lists it with a different log position.
    Outdated {
        /// The term of this node's last log entry.
        last_term: u64,
        /// The index of this node's last log entry.
        last_index: u64,
    },
    /// This node's cluster topology may be out of date, so the other city may have continued
    /// without it.
    Uncertain(String),
    /// The plan is internally inconsistent.
    Contradiction(&'static str),
    /// Too few voters survived.
    TooFew {
        /// The number of survivors in the voter set.
        survivors: usize,
        /// The number of voters in the voter set.
        voters: usize,
        /// The number of survivors that guarantees that no acknowledged write is lost.
        needed: usize,
    },
    /// Some survivors' disks were restored from older copies.
    Lacking {
        names: String,
        /// The number of survivors with a complete log.
        whole: usize,
        /// The number of survivors that guarantees that no acknowledged write is lost.
        needed: usize,
    },
    /// This node cannot sign the statement that begins the new recovery epoch.
    NotSigned(String),
    /// A rehearsal of the recovery showed that this node could not complete it.
    Obstacles(String),
    /// Fewer than two people approved the plan.
    Approvals(String),
    /// This node does not have a stopped ledger that operators could choose.
    NoChoice,
    /// A choice between two ledgers is invalid, or could not be stored.
    NotChosen(String),
}

impl RecoveryError {
    /// Returns the message that the caller gets.
    pub(crate) fn message(&self) -> Message {
        match self {
            Self::Malformed => messages::recovery_malformed(),
            Self::NotBootstrapped => messages::recovery_not_bootstrapped(),
            Self::OtherCluster { plan, own } => messages::recovery_other_cluster(plan, own),
            Self::Epoch { plan, own } => messages::recovery_epoch(plan, own),
            Self::City(city) => messages::recovery_city(city),
            Self::CityOut(city) => messages::recovery_city_out(city),
            Self::OwnCity(city) => messages::recovery_own_city(city),
            Self::Answering { lost, answering } => messages::recovery_answering(lost, answering),
            Self::LeftOut(nodes) => messages::recovery_left_out(nodes),
            Self::NoRight { own, holder } => messages::recovery_no_right(own, holder),
            Self::Override(city) => messages::recovery_override(city),
            Self::NotSealed(cause) => messages::recovery_not_sealed(cause),
            Self::Outdated { last_term, last_index } => {
                messages::recovery_outdated(last_term, last_index)
            }
            Self::Uncertain(cause) => messages::recovery_uncertain(cause),
            Self::Contradiction(cause) => messages::recovery_contradiction(cause),
            Self::TooFew { survivors, voters, needed } => {
                messages::recovery_too_few(survivors, voters, needed)
            }
            Self::Lacking { names, whole, needed } => {
                messages::recovery_lacking(names, whole, needed)
            }
            Self::NotSigned(cause) => messages::recovery_not_signed(cause),
            Self::Obstacles(cause) => messages::recovery_obstacles(cause),
            Self::Approvals(approvers) => messages::recovery_approvals(approvers),
            Self::NoChoice => messages::recovery_no_choice(),
            Self::NotChosen(cause) => messages::recovery_not_chosen(cause),
        }
    }
}

/// Decodes a plan, and returns it with the SHA-256 of its bytes.
pub(crate) fn decode_plan(bytes: &[u8]) -> Result<(RecoveryPlan, [u8; 32]), RecoveryError> {
    let plan = RecoveryPlan::decode(bytes).map_err(|_| RecoveryError::Malformed)?;
    // Require the canonical encoding, so that the approved hash covers exactly the plan that is
    // executed.
    if plan.encode_to_vec() != bytes || plan.survivors.is_empty() {
        return Err(RecoveryError::Malformed);
    }
    Ok((plan, Sha256::digest(bytes).into()))
}

/// Returns whether the operators accept both risks: the other city may still be running, and
/// acknowledged entries may be lost.
pub(in crate::raft) fn accepts_all_risks(plan: &RecoveryPlan) -> bool {
    plan.with_override && plan.with_possible_loss
}

/// Returns every node that may have acknowledged entries: the voters in force and the desired
/// voters.
pub(in crate::raft) fn voters(topology: &Topology) -> BTreeSet<u64> {
    topology.in_force.iter().chain(&topology.voters()).flatten().copied().collect()
}

pub(in crate::raft) fn check_cities(
    topology: &Topology,
    plan: &RecoveryPlan,
) -> Result<(), RecoveryError> {
    let lost = &plan.lost_city;
    let can_be_lost =
        topology.seats.contains_key(lost) && !topology.is_witness(lost) && topology.seats.len() > 1;
    if !can_be_lost {
        return Err(RecoveryError::City(lost.clone()));
    }
    // A city counts as out of the quorum only once the change of voters is confirmed. Until then,
    // the quorum may still need that city.
    match &topology.one_city {
        Some(one) if one.city_out == *lost && !topology.is_changing() => {
            check_stopped(topology, plan)
        }
        Some(_) | None => Ok(()),
    }
}

/// Checks a recovery plan whose lost city is already out of the quorum.
///
/// A recovery is then needed only if the remaining voters have lost their majority. The operators
/// must accept that the missing voters may still be running, or may have entries that the survivors
/// do not have.
fn check_stopped(topology: &Topology, plan: &RecoveryPlan) -> Result<(), RecoveryError> {
    let survives = |id: &&u64| plan.survivors.iter().any(|of| of.node_id == **id);
    let count = |set: &BTreeSet<u64>| set.iter().filter(survives).count();
    match topology.in_force.iter().find(|set| count(set) * 2 <= set.len()) {
        None => Err(RecoveryError::CityOut(plan.lost_city.clone())),
        Some(_) if plan.with_possible_loss => Ok(()),
        Some(set) => {
            let (survivors, voters) = (count(set), set.len());
            Err(RecoveryError::TooFew { survivors, voters, needed: voters / 2 + 1 })
        }
    }
}

/// Checks that the survivor with the highest log position is chosen, and that enough voters
/// survived to hold every acknowledged entry.
pub(in crate::raft) fn check_survivors(
    topology: &Topology,
    plan: &RecoveryPlan,
) -> Result<(), RecoveryError> {
    let contradiction = |what| Err(RecoveryError::Contradiction(what));
    let greatest = plan.survivors.iter().map(Survivor::position).max();
    let chosen = plan.survivors.iter().find(|of| of.node_id == plan.chosen_node_id);
    if chosen.map(Survivor::position) != greatest {
        return contradiction(
            "the survivor that was chosen to lead does not have the most recent log",
        );
    }
    let voted = plan.survivors.iter().map(|of| of.vote_term.max(of.last_term)).max();
    if plan.new_term < voted.unwrap_or(0).saturating_add(TERM_STEP) {
        return contradiction("the new Raft term is not far enough above the survivors' terms");
    }
    let ids: BTreeSet<u64> = plan.survivors.iter().map(|of| of.node_id).collect();
    if ids.len() != plan.survivors.len() {
        return contradiction("a survivor is listed twice");
    }
    // A node that was being replaced still votes and holds the log, but it will leave the cluster,
    // so it does not count as staying.
    let stays = |id: &u64| {
        topology.members.get(id).is_some_and(|member| member.standing == Standing::Voter)
    };
    let voters = voters(topology);
    let may_go_on = |id: &u64| voters.contains(id) || (accepts_all_risks(plan) && stays(id));
    if !ids.iter().all(may_go_on) {
        return contradiction("one of the survivors is not a voter");
    }
    if !ids.iter().any(stays) {
        return contradiction("every survivor was being replaced: no voter would remain");
    }
    if plan.survivors.iter().any(|of| of.city == plan.lost_city) {
        return contradiction("a survivor is in the lost city");
    }
    check_enough(topology, plan, &ids)
}

/// Checks that enough survivors remain after excluding those that have lost acknowledged entries.
/// `held` has the last entry that each member is known to have acknowledged.
pub(in crate::raft) fn check_whole(
    topology: &Topology,
    plan: &RecoveryPlan,
    held: &BTreeMap<u64, LogPosition>,
) -> Result<(), RecoveryError> {
    let is_whole = |of: &&Survivor| Some(&of.position()) >= held.get(&of.node_id);
    let (whole, lacking): (Vec<&Survivor>, Vec<&Survivor>) =
        plan.survivors.iter().partition(is_whole);
    let ids = whole.iter().map(|survivor| survivor.node_id).collect();
    check_enough(topology, plan, &ids).map_err(|refused| match refused {
        RecoveryError::TooFew { needed, .. } if !lacking.is_empty() => {
            let names: Vec<&str> = lacking.iter().map(|of| of.node_name.as_str()).collect();
            RecoveryError::Lacking { names: names.join(", "), whole: whole.len(), needed }
        }
        other => other,
    })
}

/// Checks that the nodes in `ids` together hold every acknowledged entry, unless the plan accepts a
/// loss.
fn check_enough(
    topology: &Topology,
    plan: &RecoveryPlan,
    ids: &BTreeSet<u64>,
) -> Result<(), RecoveryError> {
    // An entry is acknowledged once a majority of every voter set has it. It is therefore enough
    // if, in any one set, every possible majority includes a survivor. For example, a set of 3
    // voters needs 2 survivors.
    let enough = |set: &BTreeSet<u64>| {
        let needed = set.len() - (set.len() / 2 + 1) + 1;
        (set.intersection(ids).count(), set.len(), needed)
    };
    let best = |sets: &VoterSets| {
        let found = sets.iter().map(enough);
        found.max_by_key(|(have, _, needed)| (have >= needed, *have)).unwrap_or((0, 0, 1))
    };
    // During a membership change, either the old or the new voters may have acknowledged an entry.
    let best = [&topology.in_force, &topology.voters()].map(best);
    let [before, after] = best;
    let (survivors, voters, needed) = if after.0 < after.2 { after } else { before };
    if survivors < needed && !plan.with_possible_loss {
        return Err(RecoveryError::TooFew { survivors, voters, needed });
    }
    Ok(())
}

/// Checks that an override was signed by a node in each main city. The signers' cities are taken
/// from the ledger.
pub(in crate::raft) fn check_signers(
    topology: &Topology,
    signed_by: &BTreeSet<u64>,
) -> Result<(), RecoveryError> {
    let city_of = |id: &u64| topology.members.get(id).map(|member| member.city.as_str());
    let cities: BTreeSet<&str> = signed_by.iter().filter_map(city_of).collect();
    let mut leading = topology.seats.keys().filter(|city| !topology.is_witness(city));
    match leading.find(|city| !cities.contains(city.as_str())) {
        Some(city) => Err(RecoveryError::NotSealed(text!("no node in {city} signed the override"))),
        None => Ok(()),
    }
}

pub(in crate::raft) fn check_right(
    topology: &Topology,
    plan: &RecoveryPlan,
    secret_sha256: &[u8],
) -> Result<(), RecoveryError> {
    let lost = &plan.lost_city;
    let own = topology.seats.keys().find(|city| *city != lost && !topology.is_witness(city));
    let own = own.cloned().unwrap_or_default();
    if topology.recovery_city == own && !plan.with_override {
        return Ok(());
    }
    if !plan.with_override {
        return Err(RecoveryError::NoRight { own, holder: topology.recovery_city.clone() });
    }
    let issued = topology.overrides.iter();
    let mut issued = issued.filter(|of| of.city == own && of.secret_sha256[..] == *secret_sha256);
    if issued.next().is_some() { Ok(()) } else { Err(RecoveryError::Override(own)) }
}

#[cfg(test)]
#[path = "plan_tests.rs"]
mod tests;
