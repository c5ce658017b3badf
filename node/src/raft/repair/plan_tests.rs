//! Which responses allow a repair, and which log it must copy.

use std::collections::BTreeSet;

use bytes::Bytes;
use openraft::vote::RaftLeaderId as _;
use registry_proto::peer::replica_state::Condition;

use super::handover::check_turn;
use super::plan::{Obstacle, Plan, Report, Round, plan};
use crate::consensus_types::LeaderId;
use crate::storage::tests::log_id;

const OWN: u64 = 21;
const CITIES: [[u64; 3]; 2] = [[11, 12, 13], [21, 22, 23]];

fn storage_id(node_id: u64) -> Bytes {
    node_id.to_string().into()
}

/// A round in which these intact nodes follow node 11 in term 3, with logs that end at entry 100.
fn round(intact: &[u64]) -> Round {
    let report = |id: &u64| Report {
        condition: Condition::Intact,
        vote: Some(LeaderId::new(3, 11)),
        end: Some(log_id(3, 100)),
        voter_sets: CITIES.map(BTreeSet::from).into(),
        voters_are_settled: true,
        storage_id: storage_id(*id),
        members: CITIES.as_flattened().iter().map(|id| (*id, storage_id(*id))).collect(),
        cosigned: Vec::new(),
    };
    Round { reports: intact.iter().map(|id| (*id, report(id))).collect() }
}

fn with(mut round: Round, ids: &[u64], change: impl Fn(&mut Report)) -> Round {
    ids.iter().for_each(|id| change(round.reports.get_mut(id).expect("it responds")));
    round
}

fn repairing(report: &mut Report) {
    let storage_id = report.storage_id.clone();
    *report = Report { condition: Condition::Repairing, storage_id, ..Report::default() };
}

fn planned(own_vote: (u64, u64), round: &Round) -> Result<Plan, Obstacle> {
    plan(OWN, Some(LeaderId::new(own_vote.0, own_vote.1)), round, round)
}

#[test]
fn two_damaged_nodes_of_a_city_are_refilled_from_the_other_city() {
    let seen = with(round(&[11, 12, 22]), &[22], repairing);
    let seen = with(seen, &[12], |it| it.end = Some(log_id(3, 104)));
    let plan = planned((3, 11), &seen).expect("every quorum has node 11 or 12");
    assert_eq!((plan.target, plan.donors), (Some(log_id(3, 104)), vec![12, 11]));
}

#[test]
fn peers_that_some_quorum_avoids_are_not_enough() {
    // The nodes 12, 13, 21 and 22 may have committed an entry that neither of these has.
    assert_eq!(planned((3, 11), &round(&[11, 23])), Err(Obstacle::TooFewIntact));
    for spoil in [repairing, |it: &mut Report| it.storage_id = storage_id(99)] {
        let seen = with(round(&[11, 12, 23]), &[12], spoil);
        planned((3, 11), &seen).expect_err("node 12 has forgotten its past");
    }
}

#[test]
fn a_silent_leader_may_still_count_the_lost_acknowledgements_until_it_is_deposed() {
    let seen = round(&[12, 13, 22, 23]);
    assert_eq!(planned((3, 11), &seen), Err(Obstacle::Silent(11)));
    let later = Some(LeaderId::new(4, 12));
    let one_knows = with(seen, &[12], |it| it.vote = later);
    assert_eq!(planned((3, 11), &one_knows), Err(Obstacle::Silent(11)));
    let deposed = with(one_knows, &[13], |it| it.vote = later);
    assert_eq!(planned((3, 11), &deposed).ok().map(|plan| plan.vote), later);
}

#[test]
fn a_vote_that_no_peer_knows_is_kept_and_needs_every_voter() {
    // Node 13 may lead an earlier term, and the peers would still accept its entries.
    assert_eq!(planned((5, OWN), &round(&[11, 12, 22, 23])), Err(Obstacle::Silent(13)));
    let plan = planned((5, OWN), &round(&[11, 12, 13, 22, 23])).expect("no leader is unknown");
    assert_eq!(plan.vote, LeaderId::new(5, OWN));
}

#[test]
fn a_lost_vote_is_replaced_by_the_highest_vote_of_all_voters() {
    let most = round(&[11, 12, 13, 22]);
    assert_eq!(plan(OWN, None, &most, &most), Err(Obstacle::Silent(23)));
    let candidate = LeaderId::new(4, 23);
    let all = with(round(&[11, 12, 13, 22, 23]), &[23], |it| it.vote = Some(candidate));
    assert_eq!(plan(OWN, None, &all, &all).map(|plan| plan.vote), Ok(candidate));
}

#[test]
fn a_leader_counts_only_with_its_log_of_both_rounds() {
    let (vote, second) = (Some(LeaderId::new(3, 11)), round(&[11, 12, 13]));
    assert_eq!(plan(OWN, vote, &round(&[12, 13]), &second), Err(Obstacle::Silent(11)));
    let before_its_crash = with(second.clone(), &[11], |it| it.end = Some(log_id(3, 101)));
    let target = plan(OWN, vote, &before_its_crash, &second).map(|plan| plan.target);
    assert_eq!(target, Ok(Some(log_id(3, 101))));
}

#[test]
fn a_city_that_may_have_left_the_quorum_cannot_vouch_alone() {
    let changing = |ids: &[u64]| with(round(ids), ids, |it| it.voters_are_settled = false);
    assert_eq!(planned((3, 11), &changing(&[11, 12, 13, 23])), Err(Obstacle::VotersChange));
    planned((3, 11), &changing(&[11, 12, 22, 23])).expect("both cities vouch");
}

#[test]
fn a_repair_is_hopeless_only_if_silent_peers_could_not_help() {
    let configured = CITIES.as_flattened().iter().copied().collect();
    let is_hopeless = |round: &Round| round.is_hopeless(OWN, &configured);
    assert!(!is_hopeless(&round(&[])));
    assert!(!is_hopeless(&with(round(&[11, 22, 23]), &[11, 22], repairing)));
    assert!(is_hopeless(&with(round(&[11, 12, 22, 23]), &[11, 12, 22], repairing)));
}

#[test]
fn a_hopeless_repair_stays_so_when_other_damaged_nodes_exit_but_not_when_they_recover() {
    let configured = CITIES.as_flattened().iter().copied().collect();
    let earlier = with(round(&[11, 12, 22, 23]), &[11, 12, 22], repairing);
    let is_hopeless =
        |intact: &[u64]| round(intact).with_repairing_of(&earlier).is_hopeless(OWN, &configured);
    assert!(is_hopeless(&[23]));
    assert!(!is_hopeless(&[12, 23]));
}

#[test]
fn running_nodes_leave_for_their_repair_one_at_a_time_and_only_if_they_can_be_spared() {
    let all = || round(&[11, 12, 13, 22, 23]);
    let damaged = |it: &mut Report| it.condition = Condition::Damaged;
    assert_eq!(check_turn(OWN, &with(all(), &[22], damaged)), Ok(()));
    assert_eq!(check_turn(OWN, &with(all(), &[13], damaged)), Err(Obstacle::OtherFirst(13)));
    assert_eq!(check_turn(OWN, &with(all(), &[22], repairing)), Err(Obstacle::OtherFirst(22)));
    assert_eq!(check_turn(OWN, &round(&[11, 12, 13, 22])), Err(Obstacle::Needed));
}

#[test]
fn an_obstacle_names_the_awaited_node() {
    for obstacle in [Obstacle::Silent(13), Obstacle::OtherFirst(13)] {
        assert!(obstacle.describe(|id| format!("sh-{}", id % 10)).starts_with("node sh-3 "));
    }
}
