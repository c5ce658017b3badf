//! Reconciles the Raft membership with the desired membership in the ledger, one step at a time.
//!
//! When the two match, the leader records a confirmation in the ledger. Whichever node is the
//! leader does this work, so a change continues after a leader failure.

use std::collections::BTreeSet;
use std::time::Duration;

use openraft::async_runtime::WatchReceiver as _;
use registry_ledger::{Topology, VoterSets, next_voters};
use registry_proto::registry::VoterSet;
use registry_proto::storage::ConfirmVoters;
use registry_proto::storage::log_command::Command;
use tokio::time::Instant;

use crate::raft::consensus::Consensus;
use crate::raft::membership::voters;
use crate::raft::quorum::is_quorum;

const INTERVAL: Duration = Duration::from_millis(100);
/// How long nodes must stay caught up and responsive before they become voters. The delay keeps the
/// quorum from depending on a city that is still unstable.
const STABILITY_DELAY: Duration = Duration::from_secs(2);

/// How long a replaced voter keeps its vote while its replacement has not caught up. After this
/// time the replacement gets the vote anyway, because a pending change blocks all other membership
/// changes.
const REPLACEMENT_TIMEOUT: Duration = Duration::from_secs(60);

/// The next step that brings the Raft membership closer to the desired membership.
#[derive(Debug, PartialEq, Eq)]
enum Step {
    /// The membership is as desired.
    Nothing,
    /// The new voters have not caught up yet.
    Wait,
    /// The desired voters are in place, but the ledger has not recorded that yet.
    Confirm(VoterSets),
    /// This leader is about to lose its vote, so it must transfer leadership to one of the given
    /// nodes.
    TransferLeadership(BTreeSet<u64>),
    /// Append one membership entry to the log.
    Append { voters: VoterSets, nodes: BTreeSet<u64> },
}

/// The leader's view of the Raft membership.
struct MembershipView {
    own: u64,
    voters: VoterSets,
    /// All voters and learners.
    nodes: BTreeSet<u64>,
    /// The nodes that have caught up and are not sick, and this node.
    caught_up: BTreeSet<u64>,
    /// Whether the leader has given up waiting for replacement nodes to catch up.
    is_patience_over: bool,
}

impl MembershipView {
    /// Returns whether every new voter has caught up, or the wait for them has timed out.
    ///
    /// The nodes of a city that rejoins the quorum are not checked here, because only a majority of
    /// those nodes must have caught up.
    fn has_newcomers(&self, topology: &Topology, next: &VoterSets) -> bool {
        let returning = topology.one_city.as_ref().filter(|one| one.returning);
        let returns = |id: &u64| {
            let city = topology.members.get(id).map(|member| &member.city);
            returning.is_some_and(|one| city == Some(&one.city_out))
        };
        let votes = |id: &u64| self.voters.iter().any(|set| set.contains(id));
        let mut newcomers = next.iter().flatten().filter(|id| !votes(id) && !returns(id));
        self.is_patience_over || newcomers.all(|id| self.caught_up.contains(id))
    }
}

fn next_step(topology: &Topology, seen: &MembershipView) -> Step {
    let goal = topology.voters();
    let present: BTreeSet<u64> = topology.present().map(|member| member.node_id).collect();
    let nodes: BTreeSet<u64> = seen.nodes.union(&present).copied().collect();
    if nodes != seen.nodes {
        return Step::Append { voters: seen.voters.clone(), nodes };
    }
    match next_voters(&seen.voters, &goal) {
        Some(next) => {
            let voters: BTreeSet<u64> = goal.iter().flatten().copied().collect();
            if !voters.contains(&seen.own) {
                return Step::TransferLeadership(voters);
            }
            // A new voter set needs a caught-up majority, so that it can acknowledge entries
            // immediately.
            let is_ready = |set: &BTreeSet<u64>| {
                seen.voters.contains(set)
                    || is_quorum(std::slice::from_ref(set), |id| seen.caught_up.contains(&id))
            };
            match next.iter().all(is_ready) && seen.has_newcomers(topology, &next) {
                true => Step::Append { voters: next, nodes },
                false => Step::Wait,
            }
        }
        None if topology.in_force != goal => Step::Confirm(goal),
        None if nodes != present => Step::Append { voters: goal, nodes: present },
        None => Step::Nothing,
    }
}

/// Reconciles the membership until the node stops.
pub(in crate::raft) async fn run(consensus: Consensus) {
    let (mut ready_since, mut changing_since) = (None, None);
    loop {
        tokio::time::sleep(INTERVAL).await;
        let own = consensus.inner.config.node.id;
        // Act only as a leader that has applied an entry of its own term. Before that, the applied
        // topology may be older than the Raft membership in the log.
        if consensus.current_leader() != Some(own) || !consensus.has_applied_own() {
            (ready_since, changing_since) = (None, None);
            continue;
        }
        let Some(topology) = consensus.directory().topology() else { continue };
        // Wait until the ledger has recorded the latest recovery. Before that, the topology
        // describes the previous recovery epoch.
        if topology.recovery_epoch != consensus.directory().recovery_epoch() {
            continue;
        }
        if !topology.is_changing() {
            changing_since = None;
        }
        let waited = changing_since.get_or_insert_with(Instant::now).elapsed();
        if let Err(error) = step(&consensus, &topology, &mut ready_since, waited).await {
            // Another membership change or a leader change interfered. The next iteration retries.
            tracing::debug!(%error, "membership step failed");
        }
    }
}

async fn step(
    consensus: &Consensus,
    topology: &Topology,
    ready_since: &mut Option<Instant>,
    waited: Duration,
) -> anyhow::Result<()> {
    let own = consensus.inner.config.node.id;
    let metrics = consensus.raft().metrics().borrow_watched().clone();
    let stored = metrics.membership_config.clone();
    let mut caught_up: BTreeSet<u64> =
        consensus.healthy_members(&metrics).into_iter().map(|(_, id)| id).collect();
    caught_up.insert(own);
    let seen = MembershipView {
        own,
        voters: stored.membership().get_joint_config().clone(),
        nodes: stored.membership().nodes().map(|(id, _)| *id).collect(),
        caught_up,
        is_patience_over: waited >= REPLACEMENT_TIMEOUT,
    };
    let next = next_step(topology, &seen);
    let adds_voters = match &next {
        Step::Append { voters, .. } => voters.iter().any(|set| !seen.voters.contains(set)),
        Step::Nothing | Step::Wait | Step::Confirm(_) | Step::TransferLeadership(_) => false,
    };
    if !adds_voters {
        *ready_since = None;
    } else if ready_since.get_or_insert_with(Instant::now).elapsed() < STABILITY_DELAY {
        return Ok(());
    }
    match next {
        Step::Nothing | Step::Wait => {}
        Step::TransferLeadership(to) => {
            consensus.transfer_leadership(|id| to.contains(&id)).await?;
        }
        Step::Append { voters, nodes } => {
            tracing::info!(from = ?seen.voters, to = ?voters, ?nodes, "changing the membership");
            voters::append(consensus.raft(), &nodes, voters, &stored).await?;
        }
        Step::Confirm(voters) => {
            let voter_sets = voters
                .iter()
                .map(|set| VoterSet { node_ids: set.iter().copied().collect() })
                .collect();
            let command = Command::ConfirmVoters(ConfirmVoters { voter_sets });
            let answer = consensus.propose_own(command).await?;
            tracing::info!(
                ?voters,
                confirmed = answer.outcome.is_ok(),
                "the voters match the desired membership"
            );
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use registry_ledger::{Genesis, Member, OneCity, Standing};

    use super::*;

    fn ids(ids: &[u64]) -> BTreeSet<u64> {
        ids.iter().copied().collect()
    }

    fn two_cities() -> Topology {
        let members = |ids: &[u64]| {
            ids.iter().map(|id| Member { node_id: *id, storage_id: [*id as u8; 16] }).collect()
        };
        Topology::founded(&Genesis {
            cluster_id: "test".to_owned(),
            layout: "dual-city".to_owned(),
            cities: vec![
                ("shanghai".to_owned(), members(&[11, 12, 13])),
                ("wuhan".to_owned(), members(&[21, 22, 23])),
            ],
        })
    }

    fn seen(own: u64, voters: &[&[u64]], nodes: &[u64], caught_up: &[u64]) -> MembershipView {
        let voters = voters.iter().map(|set| ids(set)).collect();
        let (nodes, caught_up) = (ids(nodes), ids(caught_up));
        MembershipView { own, voters, nodes, caught_up, is_patience_over: false }
    }

    const BOTH: &[&[u64]] = &[&[11, 12, 13], &[21, 22, 23]];
    const ALL: &[u64] = &[11, 12, 13, 21, 22, 23];

    #[test]
    fn nothing_is_done_while_all_is_as_commanded() {
        assert_eq!(next_step(&two_cities(), &seen(11, BOTH, ALL, ALL)), Step::Nothing);
    }

    #[test]
    fn a_city_that_leaves_first_transfers_the_leadership() {
        let mut topology = two_cities();
        topology.one_city = Some(OneCity {
            city_out: "shanghai".to_owned(),
            since: registry_ledger::LedgerTime(1),
            document: "maintenance".to_owned(),
            returning: false,
        });
        let wuhan = vec![ids(&[21, 22, 23])];
        assert_eq!(
            next_step(&topology, &seen(11, BOTH, ALL, ALL)),
            Step::TransferLeadership(ids(&[21, 22, 23]))
        );
        assert_eq!(
            next_step(&topology, &seen(21, BOTH, ALL, ALL)),
            Step::Append { voters: wuhan.clone(), nodes: ids(ALL) }
        );
        let alone = seen(21, &[&[21, 22, 23]], ALL, ALL);
        assert_eq!(next_step(&topology, &alone), Step::Confirm(wuhan.clone()));
        topology.in_force = wuhan;
        assert_eq!(next_step(&topology, &alone), Step::Nothing);
    }

    #[test]
    fn a_city_comes_back_when_a_majority_of_it_has_the_log() {
        let mut topology = two_cities();
        topology.one_city = Some(OneCity {
            city_out: "shanghai".to_owned(),
            since: registry_ledger::LedgerTime(1),
            document: "change 8".to_owned(),
            returning: true,
        });
        topology.in_force = vec![ids(&[21, 22, 23])];
        let late = seen(21, &[&[21, 22, 23]], ALL, &[11, 21, 22, 23]);
        assert_eq!(next_step(&topology, &late), Step::Wait);
        let ready = seen(21, &[&[21, 22, 23]], ALL, &[11, 12, 21, 22, 23]);
        let both: VoterSets = BOTH.iter().map(|set| ids(set)).collect();
        assert_eq!(next_step(&topology, &ready), Step::Append { voters: both, nodes: ids(ALL) });
    }

    /// A city's return to the quorum can be cancelled at any stage, and the topology does not
    /// record that stage. Reconciliation must succeed from each stage.
    #[test]
    fn a_return_that_was_taken_back_is_confirmed_however_far_it_had_come() {
        let mut topology = two_cities();
        topology.one_city = Some(OneCity {
            city_out: "shanghai".to_owned(),
            since: registry_ledger::LedgerTime(1),
            document: "change 8".to_owned(),
            returning: false,
        });
        let (two, wuhan) = (&[21, 22, 23][..], vec![ids(&[21, 22, 23])]);
        assert_eq!((topology.in_force.len(), topology.voters()), (2, wuhan.clone()));

        // Shanghai was not voting yet, so there is nothing to change.
        let not_begun = seen(21, &[two], ALL, two);
        assert_eq!(next_step(&topology, &not_begun), Step::Confirm(wuhan.clone()));
        // Shanghai is already voting, and the leader may even be in Shanghai.
        let out = Step::Append { voters: wuhan.clone(), nodes: ids(ALL) };
        assert_eq!(next_step(&topology, &seen(21, BOTH, ALL, ALL)), out);
        assert_eq!(next_step(&topology, &seen(21, BOTH, ALL, two)), out, "dead since");
        assert_eq!(
            next_step(&topology, &seen(11, BOTH, ALL, ALL)),
            Step::TransferLeadership(ids(two))
        );
        // Once Shanghai is removed again, only Wuhan votes, as in `not_begun`. After the ledger has
        // recorded these voters, there is nothing left to do.
        topology.in_force = wuhan;
        assert_eq!(next_step(&topology, &not_begun), Step::Nothing);
    }

    /// In the witnessed layout, all sites share one voter set. A membership change therefore passes
    /// through a joint consensus of the old and the new set.
    #[test]
    fn a_return_is_taken_back_halfway_between_two_sets() {
        let members = |ids: &[u64]| {
            ids.iter().map(|id| Member { node_id: *id, storage_id: [*id as u8; 16] }).collect()
        };
        let mut topology = Topology::founded(&Genesis {
            cluster_id: "test".to_owned(),
            layout: "witnessed".to_owned(),
            cities: vec![
                ("hefei".to_owned(), members(&[31])),
                ("shanghai".to_owned(), members(&[11, 12])),
                ("wuhan".to_owned(), members(&[21, 22])),
            ],
        });
        topology.one_city = Some(OneCity {
            city_out: "shanghai".to_owned(),
            since: registry_ledger::LedgerTime(1),
            document: "change 8".to_owned(),
            returning: false,
        });
        let (all, rest) = (&[11, 12, 21, 22, 31][..], &[21, 22, 31][..]);
        let out = Step::Append { voters: vec![ids(rest)], nodes: ids(all) };
        for halfway in [&[all, rest][..], &[rest, all]] {
            assert!(topology.allows(&seen(21, halfway, all, all).voters), "no alarm");
            assert_eq!(next_step(&topology, &seen(21, halfway, all, all)), out);
        }
        let there = seen(21, &[rest], all, all);
        assert_eq!(next_step(&topology, &there), Step::Confirm(vec![ids(rest)]));
    }

    /// Replacing a node in a city that is out of the quorum changes no voter. Replication to the
    /// old node stops.
    #[test]
    fn a_place_of_a_city_that_is_out_is_taken_without_a_change_of_voters() {
        let mut topology = two_cities();
        topology.one_city = Some(OneCity {
            city_out: "shanghai".to_owned(),
            since: registry_ledger::LedgerTime(1),
            document: "change 7".to_owned(),
            returning: false,
        });
        topology.in_force = topology.voters();
        let mut new = topology.members[&13].clone();
        (new.node_id, new.standing) = (14, Standing::Voter);
        topology.members.insert(14, new);
        topology.members.get_mut(&13).expect("a voter").standing = Standing::Retired;
        let (two, with_new) = (&[21, 22, 23][..], [ALL, &[14]].concat());
        let voters = vec![ids(two)];
        let first = next_step(&topology, &seen(21, &[two], ALL, two));
        assert_eq!(first, Step::Append { voters: voters.clone(), nodes: ids(&with_new) });
        let rest = ids(&[11, 12, 14, 21, 22, 23]);
        let then = next_step(&topology, &seen(21, &[two], &with_new, two));
        assert_eq!(then, Step::Append { voters, nodes: rest });
    }

    #[test]
    fn a_new_node_gets_the_log_before_it_votes_and_the_old_one_goes_last() {
        let mut topology = two_cities();
        let mut new = topology.members[&13].clone();
        (new.node_id, new.standing) = (14, Standing::Learner);
        topology.members.insert(14, new);
        let with_new = [ALL, &[14]].concat();
        let before = seen(11, BOTH, ALL, ALL);
        let learner = Step::Append { voters: before.voters.clone(), nodes: ids(&with_new) };
        assert_eq!(next_step(&topology, &before), learner);

        topology.members.get_mut(&14).expect("a learner").standing = Standing::Voter;
        topology.members.get_mut(&13).expect("a voter").standing = Standing::Retired;
        let to: &[&[u64]] = &[&[11, 12, 14], &[21, 22, 23]];
        let promoted = next_step(&topology, &seen(11, BOTH, &with_new, &with_new));
        let voters: VoterSets = to.iter().map(|set| ids(set)).collect();
        assert_eq!(promoted, Step::Append { voters: voters.clone(), nodes: ids(&with_new) });
        // If the replacement node is down, it becomes a voter only after the wait for it has timed
        // out.
        let mut without_new = seen(11, BOTH, &with_new, ALL);
        assert_eq!(next_step(&topology, &without_new), Step::Wait);
        without_new.is_patience_over = true;
        assert_eq!(next_step(&topology, &without_new), promoted);
        let there = seen(11, to, &with_new, &with_new);
        assert_eq!(next_step(&topology, &there), Step::Confirm(voters.clone()));
        topology.in_force = voters.clone();
        let rest = ids(&[11, 12, 14, 21, 22, 23]);
        assert_eq!(next_step(&topology, &there), Step::Append { voters, nodes: rest });
    }
}
