//! A cluster of two cities with nodes down, lagging or in disagreement.

use registry_client::proto::{Alarm, MemberStatus, VoterSet};
use registry_client::{ClientError, NodeStatus};

use super::*;
use crate::health::Ailment;

const IDS: [u64; 6] = [11, 12, 13, 21, 22, 23];

fn city(id: u64) -> String {
    if id < 20 { "shanghai".to_owned() } else { "wuhan".to_owned() }
}

fn up(id: u64) -> NodeStatus {
    let member = |id: u64| MemberStatus {
        node_id: id,
        city: city(id),
        client_address: format!("127.0.0.1:{id}"),
        ..Default::default()
    };
    let status = GetStatusReply {
        node_id: id,
        bootstrapped: true,
        membership_as_layout: true,
        raft_state: if id == 11 { "leader".to_owned() } else { "follower".to_owned() },
        term: 3,
        leader_id: 11,
        quorum_age_ms: -1,
        applied_log_index: 7,
        digest_at_index: vec![1; 32].into(),
        voter_sets: vec![
            VoterSet { node_ids: vec![11, 12, 13] },
            VoterSet { node_ids: vec![21, 22, 23] },
        ],
        members: IDS.into_iter().map(member).collect(),
        ..Default::default()
    };
    NodeStatus { endpoint: format!("127.0.0.1:{id}"), status: Ok(status), clock_offset_ms: 0 }
}

fn down(id: u64) -> NodeStatus {
    let cause = "refused".to_owned();
    let error = ClientError::Unavailable { call: "get_status", write: false, cause };
    NodeStatus { endpoint: format!("127.0.0.1:{id}"), status: Err(error), clock_offset_ms: 0 }
}

fn cluster(dead: &[u64]) -> Vec<NodeStatus> {
    IDS.into_iter().map(|id| if dead.contains(&id) { down(id) } else { up(id) }).collect()
}

fn changed(mut node: NodeStatus, change: impl FnOnce(&mut GetStatusReply)) -> NodeStatus {
    if let Ok(status) = &mut node.status {
        change(status);
    }
    node
}

#[test]
fn a_cluster_serves_with_a_majority_in_each_city_and_a_leader() {
    let cases: [(&[u64], &[&str]); 5] = [
        (&[], &[]),
        (&[13, 23], &[]),
        (&[22, 23], &["NO QUORUM IN wuhan"]),
        (&[11], &["NO LEADER"]),
        (&[11, 12, 13], &["NO QUORUM IN shanghai", "NO LEADER"]),
    ];
    for (dead, expected) in cases {
        let nodes = cluster(dead);
        assert_eq!(Health::new(&nodes).faults(), expected, "{dead:?}");
    }
}

#[test]
fn a_fenced_node_answers_and_counts_as_lost() {
    let with_fenced = |fenced: &[u64]| -> Vec<NodeStatus> {
        let put_back = |id: u64| changed(up(id), |status| status.lacks_log_index = 90);
        let node = |id: u64| if fenced.contains(&id) { put_back(id) } else { up(id) };
        IDS.into_iter().map(node).collect()
    };
    let one = with_fenced(&[23]);
    assert_eq!(Health::new(&one).faults(), Vec::<String>::new());
    assert_eq!(Health::new(&one).fenced().len(), 1);
    assert_eq!(Health::new(&with_fenced(&[22, 23])).faults(), ["NO QUORUM IN wuhan"]);
}

#[test]
fn a_fenced_majority_is_a_fault_while_the_leaders_last_quorum_is_still_recent() {
    let faults = |fenced: &[u64], dead: &[u64]| {
        let mut nodes = cluster(dead);
        for status in nodes.iter_mut().filter_map(|node| node.status.as_mut().ok()) {
            status.quorum_age_ms = 200;
            status.lacks_log_index = if fenced.contains(&status.node_id) { 90 } else { 0 };
        }
        Health::new(&nodes).faults()
    };
    assert_eq!(faults(&[22, 23], &[]), ["NO QUORUM IN wuhan"]);
    assert_eq!(faults(&[23], &[22]), Vec::<String>::new(), "the leader may still reach node 22");
}

#[test]
fn a_city_that_only_the_caller_does_not_reach_is_no_fault() {
    let cut_off = |age_ms| -> Vec<NodeStatus> {
        let nodes = cluster(&[11, 12, 13]).into_iter();
        nodes.map(|node| changed(node, |status| status.quorum_age_ms = age_ms)).collect()
    };
    let nodes = cut_off(200);
    let health = Health::new(&nodes);
    assert_eq!((health.faults(), health.silent_cities()), (vec![], vec!["shanghai".to_owned()]));
    assert_eq!(Health::new(&cut_off(3_000)).faults(), ["NO QUORUM IN shanghai", "NO LEADER"]);
}

#[test]
fn a_leader_of_an_old_term_does_not_lead() {
    let mut nodes = cluster(&[]);
    nodes[1] = changed(up(12), |status| status.term = 4);
    assert!(Health::new(&nodes).leader().is_none());
}

#[test]
fn a_leader_that_is_cut_off_from_a_city_does_not_serve_though_all_answer() {
    let aged = |age_ms| {
        let mut nodes = cluster(&[]);
        nodes[0] = changed(up(11), |status| status.quorum_age_ms = age_ms);
        Health::new(&nodes).faults()
    };
    assert_eq!(aged(200), Vec::<String>::new());
    assert_eq!(aged(-1), Vec::<String>::new(), "it has just been elected");
    assert_eq!(aged(4_000), ["THE LEADER HEARS NO QUORUM (last contact 4000 ms ago)"]);
    let mut nodes = cluster(&[]);
    nodes[1] = changed(up(12), |status| status.quorum_age_ms = 4_000);
    assert_eq!(Health::new(&nodes).faults(), Vec::<String>::new(), "of a follower");
}

#[test]
fn a_cluster_serves_only_while_its_leader_knows_of_a_commit() {
    let led_by = |change: fn(&mut GetStatusReply)| {
        let mut nodes = cluster(&[]);
        nodes[0] = changed(up(11), change);
        Health::new(&nodes).faults()
    };
    let stall = ["NOTHING HAS BEEN COMMITTED RECENTLY"];
    assert_eq!(led_by(|leader| leader.commit_age_ms = 4_000), Vec::<String>::new());
    assert_eq!(led_by(|leader| leader.commit_age_ms = -1), stall);
    assert_eq!(
        led_by(|leader| {
            let code = COMMITS_STALL.to_owned();
            leader.alarm_list = vec![Alarm { code, ..Default::default() }];
        }),
        stall
    );
    // The leader does not answer here, and a follower hears it.
    let mut nodes = cluster(&[11]);
    let hears = |of: &mut GetStatusReply| (of.quorum_age_ms, of.commit_age_ms) = (200, 4_000);
    nodes[1] = changed(up(12), hears);
    assert_eq!(Health::new(&nodes).faults(), Vec::<String>::new());
}

#[test]
fn a_missing_city_is_a_fault() {
    let mut nodes = cluster(&[]);
    nodes[3] = changed(up(21), |status| status.membership_as_layout = false);
    assert_eq!(Health::new(&nodes).faults(), ["THE VOTERS DO NOT MATCH THE LAYOUT"]);
}

#[test]
fn members_are_known_by_their_address() {
    let nodes = [up(11), down(21)];
    let health = Health::new(&nodes);
    assert_eq!(health.member_at("127.0.0.1:21").map(|member| member.node_id), Some(21));
}

#[test]
fn two_leaders_without_a_voter_in_common_are_a_split() {
    let alone = |ids: [u64; 3]| vec![VoterSet { node_ids: ids.to_vec() }];
    let half = |id: u64, ids: [u64; 3], state: &str| {
        let state = state.to_owned();
        changed(up(id), |status| (status.raft_state, status.voter_sets) = (state, alone(ids)))
    };
    let nodes = [
        half(11, [11, 12, 13], "leader"),
        half(12, [11, 12, 13], "follower"),
        half(13, [11, 12, 13], "follower"),
        half(21, [21, 22, 23], "leader"),
        half(22, [21, 22, 23], "follower"),
        half(23, [21, 22, 23], "follower"),
    ];
    let faults = Health::new(&nodes).faults();
    assert!(faults.iter().any(|fault| fault.contains("THE CLUSTER IS SPLIT")), "{faults:?}");
    // During a leadership transfer two may say so for a moment, of the same voters.
    let handing_over = [up(11), changed(up(21), |of| of.raft_state = "leader".to_owned())];
    let faults = Health::new(&handing_over).faults();
    assert!(!faults.iter().any(|fault| fault.contains("SPLIT")), "{faults:?}");
}

#[test]
fn nodes_that_stopped_for_a_rival_epoch_do_not_serve() {
    let split = |id: u64| {
        let alarm = Alarm { code: "LEDGER_SPLIT".to_owned(), ..Default::default() };
        changed(up(id), |status| status.alarm_list = vec![alarm])
    };
    let faults = Health::new(&IDS.map(split)).faults();
    assert!(faults[0].starts_with("THE LEDGER IS SPLIT"), "{faults:?}");
    let nodes = [up(11), up(12), up(13), split(21), split(22), up(23)];
    assert_eq!(Health::new(&nodes).faults(), ["NO QUORUM IN wuhan"]);
}

#[test]
fn a_follower_that_reports_its_own_lag_is_lagging_even_if_it_lacks_few_entries() {
    let mut nodes = cluster(&[]);
    nodes[1] = changed(up(12), |status| status.is_lagging = true);
    let health = Health::new(&nodes);
    assert_eq!((health.ailment(12), health.ailment(13)), (Some(Ailment::Lagging), None));
}
