//! Alarms about the cluster: commits, cities, members and recoveries.

use std::collections::BTreeSet;
use std::time::Duration;

use registry_ledger::{Message, Topology};

use super::{Alarm, Code, messages};
use crate::config::Config;
use crate::raft::{Consensus, Directory, RaftStatus, Replica, Split};

/// If this node has heard of a quorum within this time, it raises no alarm about a missing quorum,
/// even if it cannot reach some peers itself.
const QUORUM_FRESHNESS_TIMEOUT: Duration = Duration::from_secs(3);

fn named(directory: &Directory, id: u64) -> Message {
    let name = directory.member(id).map_or_else(String::new, |member| member.name);
    messages::node(name, id)
}

fn all_named<'a>(directory: &Directory, ids: impl IntoIterator<Item = &'a u64>) -> Message {
    let names = ids.into_iter().map(|id| named(directory, *id));
    names.reduce(messages::nodes).unwrap_or_else(messages::no_node)
}

/// Returns an alarm on each side of a split.
fn of_split(consensus: &Consensus) -> Option<Alarm> {
    if consensus.split().is_some() {
        return Some(Alarm::new(Code::LedgerSplit, messages::ledger_split()));
    }
    let rivals = Some(consensus.rivals()).filter(|rivals| !rivals.is_empty())?;
    Some(Alarm::new(
        Code::RivalLedger,
        messages::rival_ledger(all_named(consensus.directory(), &rivals)),
    ))
}

/// Returns alarms if this node was left out of a recovery, was retired, is part of an unfinished
/// recovery, or knows of a split.
pub(super) fn of_epochs(replica: &Replica) -> Vec<Alarm> {
    let Replica::Member(consensus) = replica else { return Vec::new() };
    let directory = consensus.directory();
    let mut alarms = Vec::from_iter(of_split(consensus));
    let may_be_wiped = consensus.split() != Some(Split::RivalFailover);
    if let Some(epoch) = directory.superseded_by().filter(|_| may_be_wiped) {
        alarms.push(Alarm::new(Code::Superseded, messages::superseded(epoch)));
    }
    if let Some(begun) = directory.unfinished() {
        alarms.push(Alarm::new(
            Code::RecoveryUnfinished,
            messages::recovery_unfinished(begun.id.number, &begun.plan.lost_city),
        ));
    }
    if let Some(begun) = directory.unrecorded() {
        alarms.push(Alarm::new(
            Code::RecoveryUnfinished,
            messages::recovery_unrecorded(begun.id.number, &begun.plan.lost_city),
        ));
    }
    if directory.is_retired() {
        alarms.push(Alarm::new(Code::Retired, messages::retired()));
    }
    alarms
}

/// Whether the node with the id `own` has lost contact with every other voter.
fn is_isolated(own: u64, voter_sets: &[Vec<u64>], unreachable: &[u64]) -> bool {
    let mut others = voter_sets.iter().flatten().filter(|id| **id != own).peekable();
    others.peek().is_some() && others.all(|id| unreachable.contains(id))
}

/// Returns alarms if commits have stalled or a city has no quorum.
pub(super) fn of_commits(
    own: u64,
    topology: &Topology,
    directory: &Directory,
    raft: &RaftStatus,
) -> Vec<Alarm> {
    let mut alarms = Vec::new();
    let stands = raft.quorum_age.is_some_and(|age| age < QUORUM_FRESHNESS_TIMEOUT);
    // A node that reaches no other voter cannot know whether the cluster still commits. It raises
    // only the alarm for a missing quorum, below.
    let is_isolated = !stands && is_isolated(own, &raft.voter_sets, &raft.long_unreachable);
    if raft.commits_stall.is_some() && !is_isolated {
        alarms.push(Alarm::new(Code::CommitsStall, messages::commits_stall()));
    }
    for set in raft.voter_sets.iter().filter(|_| !stands) {
        let unreachable: Vec<&u64> =
            set.iter().filter(|id| raft.long_unreachable.contains(id)).collect();
        if (set.len() - unreachable.len()) * 2 > set.len() {
            continue;
        }
        let city_of = |id: &&u64| topology.members.get(*id).map(|member| member.city.as_str());
        let cities: BTreeSet<&str> = unreachable.iter().filter_map(city_of).collect();
        let cities: Vec<&str> = cities.into_iter().collect();
        alarms.push(Alarm::new(
            Code::CityWithoutQuorum,
            messages::city_without_quorum(cities.join(" and "), all_named(directory, unreachable)),
        ));
    }
    alarms
}

/// Returns alarms about the membership and rules version, compared with the cluster topology in the
/// ledger.
pub(super) fn of_cluster(
    topology: &Topology,
    directory: &Directory,
    raft: &RaftStatus,
) -> Vec<Alarm> {
    let mut alarms = Vec::new();
    if !raft.membership_as_layout {
        alarms.push(Alarm::new(
            Code::MembershipWrong,
            messages::membership_wrong(&raft.voter_sets, topology.voters()),
        ));
    }
    alarms.extend(of_city_out(topology, directory, raft));
    alarms.extend(membership_change_alarm(topology, directory, raft));
    alarms.extend(of_unreachable_voters(topology, directory, raft));
    alarms.extend(of_lagging(directory, raft));
    for (city, missing) in topology.incomplete() {
        alarms.push(Alarm::new(Code::VotersMissing, messages::voters_missing(city, missing)));
    }
    alarms.extend(of_rules(topology.rules_version, raft.rules_of_leader));
    alarms
}

/// Returns alarms for members that lost acknowledged log entries because their disks were restored
/// from older copies.
pub(super) fn fenced_member_alarms(own: u64, replica: &Replica, raft: &RaftStatus) -> Vec<Alarm> {
    let told = |id: &u64| match replica.lacks().filter(|_| *id == own) {
        Some(lacks) => messages::own_log_lost(lacks, raft.last_log_index),
        None => messages::member_log_lost(named(replica.directory(), *id)),
    };
    let lacking = raft.lacking.iter().map(|id| Alarm::new(Code::MemberFenced, told(id)));
    let are_most = |set: &&Vec<u64>| {
        set.iter().filter(|id| raft.lacking.contains(id)).count() * 2 >= set.len()
    };
    let city = raft
        .voter_sets
        .iter()
        .find(are_most)
        .map(|set| Alarm::new(Code::CityFenced, messages::city_fenced(set)));
    lacking.chain(city).collect()
}

/// Returns alarms for members that restarted with a different data folder, or whose latency exceeds
/// the heartbeat interval.
pub(super) fn peer_alarms(config: &Config, directory: &Directory, raft: &RaftStatus) -> Vec<Alarm> {
    let fenced = raft.forgetful.iter().map(|id| {
        Alarm::new(Code::MemberFenced, messages::member_folder_changed(named(directory, *id)))
    });
    let heartbeat_ms = config.raft.heartbeat_interval_ms;
    let distant = raft.distant.iter().map(|(id, took)| {
        Alarm::new(
            Code::HeartbeatTooShort,
            messages::heartbeat_too_short(named(directory, *id), took.as_millis(), heartbeat_ms),
        )
    });
    fenced.chain(distant).collect()
}

/// Returns the alarms that apply while a city is out of the quorum, leaving it or rejoining it.
fn of_city_out(topology: &Topology, directory: &Directory, raft: &RaftStatus) -> Vec<Alarm> {
    let (Some(one), Some(durable)) = (&topology.one_city, topology.durable_city()) else {
        return Vec::new();
    };
    let out = &one.city_out;
    let text = match one.returning {
        true => messages::city_rejoining(out, durable),
        false if topology.is_changing() => messages::city_leaving(out),
        false => messages::one_city(durable, out),
    };
    let mut alarms = vec![Alarm::new(Code::OneCity, text)];
    let is_there = |id: &&u64| topology.members.get(*id).is_some_and(|member| member.city == *out);
    let unreachable: Vec<&u64> = raft.unreachable.iter().filter(is_there).collect();
    // Only the leader reports this, because the other nodes probe their peers less often.
    if one.returning && raft.state == "leader" && !unreachable.is_empty() {
        alarms.push(Alarm::new(
            Code::ReturnWaits,
            messages::return_waits(out, all_named(directory, unreachable)),
        ));
    }
    alarms
}

/// Returns an alarm if a membership change is waiting for unreachable nodes. Only the leader raises
/// it.
fn membership_change_alarm(
    topology: &Topology,
    directory: &Directory,
    raft: &RaftStatus,
) -> Option<Alarm> {
    let is_returning = topology.one_city.as_ref().is_some_and(|one| one.returning);
    if raft.state != "leader" || is_returning || !topology.is_changing() {
        return None;
    }
    let commanded: Vec<u64> = topology.voters().into_iter().flatten().collect();
    let unreachable: Vec<&u64> =
        commanded.iter().filter(|id| raft.unreachable.contains(id)).collect();
    (!unreachable.is_empty()).then(|| {
        Alarm::new(
            Code::VotersChangeWaits,
            messages::voters_change_waits(&commanded, all_named(directory, unreachable)),
        )
    })
}

/// Returns alarms for voters that the leader cannot reach, with a separate alarm for those shut
/// down deliberately. Losing one more voter in the same city can stop all writes.
fn of_unreachable_voters(
    topology: &Topology,
    directory: &Directory,
    raft: &RaftStatus,
) -> Vec<Alarm> {
    // Fenced voters, and voters that a membership change waits for, have their own alarms.
    let is_told = |id: &&u64| {
        raft.forgetful.contains(id) || raft.lacking.contains(id) || topology.is_changing()
    };
    let unreachable = raft.unreachable_voters.iter().filter(|id| !is_told(id));
    let (stopped, lost): (Vec<&u64>, Vec<&u64>) =
        unreachable.partition(|id| raft.stopped.contains(id));
    let stopped = (!stopped.is_empty()).then(|| {
        Alarm::new(Code::MemberStopped, messages::member_stopped(all_named(directory, stopped)))
    });
    let lost = (!lost.is_empty()).then(|| {
        Alarm::new(
            Code::MemberUnreachable,
            messages::member_unreachable(all_named(directory, lost)),
        )
    });
    lost.into_iter().chain(stopped).collect()
}

/// Returns alarms for members that respond but lag behind the log.
fn of_lagging(directory: &Directory, raft: &RaftStatus) -> Vec<Alarm> {
    // Unreachable and fenced members have their own alarms. A fenced member never catches up.
    let is_told = |id: &u64| raft.unreachable.contains(id) || raft.lacking.contains(id);
    let too_slow =
        raft.too_slow.iter().filter(|id| !is_told(id)).map(|id| {
            Alarm::new(Code::MemberLags, messages::member_too_slow(named(directory, *id)))
        });
    let is_told = |id: &u64| is_told(id) || raft.too_slow.contains(id);
    let lagging = raft.lagging.iter().filter(|(id, _)| !is_told(id)).map(|(id, since)| {
        let has = raft.matched.iter().find(|(of, _)| of == id).map_or(0, |(_, index)| *index);
        Alarm::new(
            Code::MemberLags,
            messages::member_lags(
                named(directory, *id),
                since.as_secs(),
                raft.last_log_index.saturating_sub(has),
            ),
        )
    });
    too_slow.chain(lagging).collect()
}

/// Returns an alarm while the rules of the leader's release are not in force, because a member does
/// not respond or runs an earlier release.
fn of_rules(in_force: u32, of_leader: Option<u32>) -> Option<Alarm> {
    let known = of_leader.filter(|known| *known > in_force)?;
    Some(Alarm::new(Code::RulesBehind, messages::rules_await_members(in_force, known)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_is_isolated_only_when_no_other_voter_responds() {
        let voters = [vec![11, 12, 13], vec![21, 22, 23]];
        assert!(is_isolated(11, &voters, &[12, 13, 21, 22, 23]));
        assert!(!is_isolated(11, &voters, &[13, 21, 22, 23]), "its own city is cut off with it");
        assert!(!is_isolated(11, &[vec![11]], &[]), "the only voter depends on no other node");
    }

    #[test]
    fn the_leader_reports_an_unfinished_upgrade() {
        assert_eq!((of_rules(17, Some(17)), of_rules(16, None)), (None, None));
        let alarm = of_rules(16, Some(17)).expect("an alarm");
        assert_eq!(alarm.message, messages::rules_await_members(16_u32, 17_u32));
    }
}
