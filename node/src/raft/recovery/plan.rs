//! What a recovery plan must be before this node takes part in it, judged from the
//! plan and the ledger's record alone.

use std::collections::{BTreeMap, BTreeSet};

use prost::Message as _;
use registry_ledger::{Standing, Topology, VoterSets};
use registry_proto::LogPosition;
use registry_proto::registry::{RecoveryPlan, Survivor};
use sha2::{Digest as _, Sha256};

/// How far terms go up: further than elections of a city that is cut off.
pub(crate) const TERM_STEP: u64 = 1_000;

/// Why a plan is not carried out here; nothing was changed.
#[derive(Debug, thiserror::Error, PartialEq, Eq)]
pub(crate) enum NotRecovered {
    /// The bytes are no plan.
    #[error("the bytes are no recovery plan; make one with `registryctl failover recover`")]
    Malformed,
    /// The node knows no cluster.
    #[error(
        "this node belongs to no cluster yet and survived nothing: leave it out of --endpoints"
    )]
    NotBootstrapped,
    /// Of another cluster.
    #[error(
        "the plan is for cluster {plan}, this node is of {own}: name the nodes of one cluster in --endpoints"
    )]
    OtherCluster {
        /// The plan's.
        plan: String,
        /// This node's.
        own: String,
    },
    /// Not the next epoch.
    #[error(
        "the plan begins recovery epoch {plan}, this node is in {own}: it was carried out already, or is of another time; look at `registryctl cluster status`"
    )]
    Epoch {
        /// The plan's.
        plan: u64,
        /// This node's.
        own: u64,
    },
    /// Not one of two cities.
    #[error(
        "{0:?} is not one of the cities that can be lost and gone on without; `registryctl cluster record` lists them"
    )]
    City(String),
    /// It is out of the quorum already.
    #[error(
        "{0} is out of the quorum already: the others go on without it, and nothing is to be recovered"
    )]
    CityOut(String),
    /// This node stands there.
    #[error(
        "this node stands in {0}, the city that the plan gives up: it is not asked to recover, but stopped for good"
    )]
    OwnCity(String),
    /// Somebody there lives.
    #[error(
        "{lost} is not lost, these still answer: {answering}. Stop every node of {lost} for good first; two halves that both go on would each record their own truth"
    )]
    Answering {
        /// The city.
        lost: String,
        /// Names.
        answering: String,
    },
    /// A voter that survived is not in the plan.
    #[error(
        "the plan goes on without {0}, which answers this node and may hold what the others lack: make a new plan while it can be reached, or stop it first"
    )]
    LeftOut(String),
    /// Another city holds the right.
    #[error(
        "{own} has not the right to recover, {holder} has it: use a sealed override that was issued to {own} in this recovery epoch (`--override FILE`)"
    )]
    NoRight {
        /// The city of the survivors.
        own: String,
        /// Who may.
        holder: String,
    },
    /// The secret is none that was issued.
    #[error(
        "the override was not issued to {0} in this recovery epoch, or is not whole: each is good once, and a later one of the same city ends it; use the last one that was issued"
    )]
    Override(String),
    /// Not signed in both cities.
    #[error(
        "the override is not sealed: {0}; `registryctl failover seal FILE` has nodes of both cities sign it, while both are there"
    )]
    NotSealed(String),
    /// The node is not named, or its log is another one.
    #[error(
        "this node's log ends at term {last_term}, index {last_index}, the plan says otherwise: something changed since; make a new plan"
    )]
    Outdated {
        /// This node's last term.
        last_term: u64,
        /// This node's last index.
        last_index: u64,
    },
    /// What the record here says of the cluster may be of yesterday.
    #[error(
        "{0}: the other city may be going on by itself, or may have the right to recover. Reach it if it lives; if it is surely lost, this needs a sealed override and --accept-loss"
    )]
    Uncertain(String),
    /// The plan's own numbers do not fit each other.
    #[error("the plan contradicts itself: {0}; make a new one with `registryctl failover recover`")]
    Contradiction(&'static str),
    /// Too few survived.
    #[error(
        "{survivors} of {voters} voters survived; {needed} must, to hold everything that was acknowledged: find another one, or accept the possible loss with `--accept-loss`"
    )]
    TooFew {
        /// That answered.
        survivors: usize,
        /// Of the set.
        voters: usize,
        /// To be sure.
        needed: usize,
    },
    /// Disks were put back from older copies.
    #[error(
        "{names} came back with less of the log than acknowledged, and only {whole} of the survivors have all of theirs; {needed} must: find another one, or accept the loss with `--accept-loss`"
    )]
    Lacking {
        names: String,
        /// Survivors whose logs are whole.
        whole: usize,
        /// To be sure.
        needed: usize,
    },
    /// The statement by which others are told cannot be signed.
    #[error("this node cannot sign for the epoch that begins: {0}; correct its peer key")]
    NotSigned(String),
    /// The preflight found that this node would fail.
    #[error(
        "this node could not complete the recovery, so nothing was changed: {0}. Correct that, or stop this node and recover with the other survivors"
    )]
    Obstacles(String),
    /// One person, or nobody.
    #[error(
        "{0} approved this plan at this node; two different people must: `registryctl failover approve` by another operator"
    )]
    Approvals(String),
}

/// A plan and its hash, as it was sent.
pub(crate) fn decode_plan(bytes: &[u8]) -> Result<(RecoveryPlan, [u8; 32]), NotRecovered> {
    let plan = RecoveryPlan::decode(bytes).map_err(|_| NotRecovered::Malformed)?;
    // What is hashed and approved must be what is carried out.
    if plan.encode_to_vec() != bytes || plan.survivors.is_empty() {
        return Err(NotRecovered::Malformed);
    }
    Ok((plan, Sha256::digest(bytes).into()))
}

/// Whether the operators accept both that another city may be going on and that
/// something acknowledged may be gone.
pub(in crate::raft) fn is_told_all(plan: &RecoveryPlan) -> bool {
    plan.with_override && plan.with_possible_loss
}

/// Whoever may have acknowledged: the voters in force, and those that are commanded.
pub(in crate::raft) fn voters(topology: &Topology) -> BTreeSet<u64> {
    topology.in_force.iter().chain(&topology.voters()).flatten().copied().collect()
}

pub(in crate::raft) fn check_cities(
    topology: &Topology,
    plan: &RecoveryPlan,
) -> Result<(), NotRecovered> {
    let lost = &plan.lost_city;
    let can_be_lost =
        topology.seats.contains_key(lost) && !topology.is_witness(lost) && topology.seats.len() > 1;
    if !can_be_lost {
        return Err(NotRecovered::City(lost.clone()));
    }
    // Until the voters in force are confirmed the city may still be needed.
    match &topology.one_city {
        Some(one) if one.city_out == *lost && !topology.is_changing() => {
            check_stopped(topology, plan)
        }
        Some(_) | None => Ok(()),
    }
}

/// A city that is out already stops nobody. But the others stop when most of them are
/// lost, and then go on when told that those who do not answer may know more, or live.
fn check_stopped(topology: &Topology, plan: &RecoveryPlan) -> Result<(), NotRecovered> {
    let survives = |id: &&u64| plan.survivors.iter().any(|of| of.node_id == **id);
    let count = |set: &BTreeSet<u64>| set.iter().filter(survives).count();
    match topology.in_force.iter().find(|set| count(set) * 2 <= set.len()) {
        None => Err(NotRecovered::CityOut(plan.lost_city.clone())),
        Some(_) if plan.with_possible_loss => Ok(()),
        Some(set) => {
            let (survivors, voters) = (count(set), set.len());
            Err(NotRecovered::TooFew { survivors, voters, needed: voters / 2 + 1 })
        }
    }
}

/// The greatest position leads, and enough survived to hold all acknowledged.
pub(in crate::raft) fn check_survivors(
    topology: &Topology,
    plan: &RecoveryPlan,
) -> Result<(), NotRecovered> {
    let contradiction = |what| Err(NotRecovered::Contradiction(what));
    let greatest = plan.survivors.iter().map(Survivor::position).max();
    let chosen = plan.survivors.iter().find(|of| of.node_id == plan.chosen_node_id);
    if chosen.map(Survivor::position) != greatest {
        return contradiction("the chosen node has not the greatest log position");
    }
    let voted = plan.survivors.iter().map(|of| of.vote_term.max(of.last_term)).max();
    if plan.new_term < voted.unwrap_or(0).saturating_add(TERM_STEP) {
        return contradiction("the new term is not far enough above the old ones");
    }
    let ids: BTreeSet<u64> = plan.survivors.iter().map(|of| of.node_id).collect();
    if ids.len() != plan.survivors.len() {
        return contradiction("a node survives twice");
    }
    // A node that another one was replacing still votes, and holds the log; but it goes.
    let stays = |id: &u64| {
        topology.members.get(id).is_some_and(|member| member.standing == Standing::Voter)
    };
    let voters = voters(topology);
    let may_go_on = |id: &u64| voters.contains(id) || (is_told_all(plan) && stays(id));
    if !ids.iter().all(may_go_on) {
        return contradiction("a survivor is no voter");
    }
    if !ids.iter().any(stays) {
        return contradiction("every survivor was being replaced: nobody would be left to vote");
    }
    if plan.survivors.iter().any(|of| of.city == plan.lost_city) {
        return contradiction("a survivor stands in the lost city");
    }
    check_enough(topology, plan, &ids)
}

/// The same of those alone that still have all that they acknowledged, as far as this node
/// knows: `held` is where the log of each must end at least.
pub(in crate::raft) fn check_whole(
    topology: &Topology,
    plan: &RecoveryPlan,
    held: &BTreeMap<u64, LogPosition>,
) -> Result<(), NotRecovered> {
    let is_whole = |of: &&Survivor| Some(&of.position()) >= held.get(&of.node_id);
    let (whole, lacking): (Vec<&Survivor>, Vec<&Survivor>) =
        plan.survivors.iter().partition(is_whole);
    let ids = whole.iter().map(|survivor| survivor.node_id).collect();
    check_enough(topology, plan, &ids).map_err(|refused| match refused {
        NotRecovered::TooFew { needed, .. } if !lacking.is_empty() => {
            let names: Vec<&str> = lacking.iter().map(|of| of.node_name.as_str()).collect();
            NotRecovered::Lacking { names: names.join(", "), whole: whole.len(), needed }
        }
        other => other,
    })
}

/// Whether these hold everything that was acknowledged, or a loss is accepted.
fn check_enough(
    topology: &Topology,
    plan: &RecoveryPlan,
    ids: &BTreeSet<u64>,
) -> Result<(), NotRecovered> {
    // An entry is acknowledged when a majority of every set has it. All but one less
    // than a majority of one set hold together whatever any majority of it holds.
    let enough = |set: &BTreeSet<u64>| {
        let needed = set.len() - (set.len() / 2 + 1) + 1;
        (set.intersection(ids).count(), set.len(), needed)
    };
    let best = |sets: &VoterSets| {
        let found = sets.iter().map(enough);
        found.max_by_key(|(have, _, needed)| (have >= needed, *have)).unwrap_or((0, 0, 1))
    };
    // While voters change, those before and those after may have acknowledged.
    let best = [&topology.in_force, &topology.voters()].map(best);
    let [before, after] = best;
    let (survivors, voters, needed) = if after.0 < after.2 { after } else { before };
    if survivors < needed && !plan.with_possible_loss {
        return Err(NotRecovered::TooFew { survivors, voters, needed });
    }
    Ok(())
}

/// The cities of those who signed, as the ledger knows them.
pub(in crate::raft) fn check_signers(
    topology: &Topology,
    signed_by: &BTreeSet<u64>,
) -> Result<(), NotRecovered> {
    let city_of = |id: &u64| topology.members.get(id).map(|member| member.city.as_str());
    let cities: BTreeSet<&str> = signed_by.iter().filter_map(city_of).collect();
    let mut leading = topology.seats.keys().filter(|city| !topology.is_witness(city));
    match leading.find(|city| !cities.contains(city.as_str())) {
        Some(city) => Err(NotRecovered::NotSealed(format!("no node of {city} signed it"))),
        None => Ok(()),
    }
}

pub(in crate::raft) fn check_right(
    topology: &Topology,
    plan: &RecoveryPlan,
    secret: &[u8],
) -> Result<(), NotRecovered> {
    let lost = &plan.lost_city;
    let own = topology.seats.keys().find(|city| *city != lost && !topology.is_witness(city));
    let own = own.cloned().unwrap_or_default();
    if topology.recovery_city == own && !plan.with_override {
        return Ok(());
    }
    if !plan.with_override {
        return Err(NotRecovered::NoRight { own, holder: topology.recovery_city.clone() });
    }
    let sha256: [u8; 32] = Sha256::digest(secret).into();
    let issued = topology.overrides.iter();
    let mut issued = issued.filter(|of| of.city == own && of.secret_sha256 == sha256);
    if issued.next().is_some() { Ok(()) } else { Err(NotRecovered::Override(own)) }
}

#[cfg(test)]
#[path = "plan_tests.rs"]
mod tests;
