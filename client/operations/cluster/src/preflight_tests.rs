use registry_client::ClientError;
use registry_client::proto::CityRecord;

use super::*;

fn topology() -> Topology {
    let nodes = [(11, "sh-1", "shanghai"), (12, "sh-2", "shanghai"), (13, "sh-3", "shanghai")];
    let others = [(21, "wh-1", "wuhan"), (22, "wh-2", "wuhan"), (23, "wh-3", "wuhan")];
    let record = |(node_id, name, city): &(u64, &str, &str)| NodeRecord {
        node_id: *node_id,
        node_name: (*name).to_owned(),
        city: (*city).to_owned(),
        standing: "voter".to_owned(),
        ..Default::default()
    };
    let set = |ids: [u64; 3]| VoterSet { node_ids: ids.to_vec() };
    let voters = vec![set([11, 12, 13]), set([21, 22, 23])];
    let city = |name: &str| CityRecord { city: name.to_owned(), seats: 3, ..Default::default() };
    Topology {
        nodes: nodes.iter().chain(&others).map(record).collect(),
        cities: vec![city("shanghai"), city("wuhan")],
        commanded: voters.clone(),
        in_force: voters,
        ..Default::default()
    }
}

pub(crate) fn cluster() -> Vec<NodeStatus> {
    let topology = topology();
    let each = topology.nodes.iter().map(|node| NodeStatus {
        endpoint: node.node_name.clone(),
        status: Ok(GetStatusReply {
            bootstrapped: true,
            membership_as_layout: true,
            leader_id: 11,
            node_id: node.node_id,
            node_name: node.node_name.clone(),
            city: node.city.clone(),
            raft_state: if node.node_id == 11 { "leader" } else { "follower" }.to_owned(),
            term: 3,
            last_log_index: 1_000,
            applied_log_index: 1_000,
            topology: Some(topology.clone()),
            clock_ms: 1_000_000,
            certificate_expires_at_ms: 1_000_000 + 100 * CERTIFICATE_LEFT_MS,
            disk_free_bytes: 50 << 30,
            disk_total_bytes: 100 << 30,
            version: "1.0.0".to_owned(),
            rules_known: 1,
            digest_at_index: vec![7; 32].into(),
            ..Default::default()
        }),
        clock_offset_ms: 0,
    });
    each.collect()
}

fn failed(nodes: &[NodeStatus], planned: Planned<'_>) -> Vec<&'static str> {
    let checks = preflight(nodes, 1_000, planned);
    checks.into_iter().filter(|check| !check.passed).map(|check| check.what).collect()
}

pub(super) fn with(
    place: usize,
    change: impl FnOnce(&mut NodeStatus, &mut GetStatusReply),
) -> Vec<NodeStatus> {
    let mut nodes = cluster();
    let mut status = nodes[place].status.clone().expect("it answers");
    change(&mut nodes[place], &mut status);
    if nodes[place].status.is_ok() {
        nodes[place].status = Ok(status);
    }
    nodes
}

const LEAD: Planned<'_> = Planned::Lead("wuhan");
const LEAVE: Planned<'_> = Planned::Leave("shanghai");

#[test]
fn a_well_cluster_passes() {
    assert_eq!(failed(&cluster(), LEAD), Vec::<&str>::new());
    assert_eq!(failed(&cluster(), LEAVE), Vec::<&str>::new());
}

#[test]
fn each_fault_is_found_by_its_name() {
    let lag = |nodes: &mut GetStatusReply| nodes.applied_log_index = 1;
    let mut late = cluster();
    for node in &mut late[3..] {
        lag(node.status.as_mut().expect("it answers"));
    }
    assert_eq!(failed(&late, LEAD), ["lag"]);
    assert_eq!(failed(&with(4, |_, status| lag(status)), LEAD), Vec::<&str>::new());
    let digest = with(2, |_, status| status.digest_at_index = vec![8; 32].into());
    assert_eq!(failed(&digest, LEAD), ["state digests"]);
    assert_eq!(failed(&with(2, |node, _| node.clock_offset_ms = -600), LEAD), ["clocks"]);
    assert_eq!(failed(&with(2, |_, status| status.disk_free_bytes = 1 << 30), LEAD), ["disks"]);
    let certificate = with(5, |_, status| status.certificate_expires_at_ms = 2_000_000);
    assert_eq!(failed(&certificate, LEAD), ["certificates"]);
    let no_leader = with(0, |_, status| status.raft_state = "follower".to_owned());
    assert_eq!(failed(&no_leader, LEAD), ["leader", "lag"].as_slice()[..1]);
    assert_eq!(failed(&cluster(), Planned::Lead("beijing")), ["city", "lag"]);
}

#[test]
fn a_city_without_its_majority_stops_the_step() {
    let down = |nodes: &mut [NodeStatus], places: &[usize]| {
        for place in places {
            nodes[*place].status = Err(ClientError::Unavailable {
                call: "get_status",
                write: false,
                cause: "refused".to_owned(),
            });
        }
    };
    let mut nodes = cluster();
    down(&mut nodes, &[3, 4]);
    assert_eq!(failed(&nodes, LEAD), ["quorum after the step"]);
    // The city that leaves need not answer.
    let mut nodes = cluster();
    down(&mut nodes, &[1, 2]);
    assert_eq!(failed(&nodes, LEAVE), Vec::<&str>::new());
}

#[test]
fn an_election_may_pass_soon_and_a_full_disk_may_not() {
    let may_pass = |nodes: &[NodeStatus]| {
        let checks = preflight(nodes, 1_000, LEAD);
        checks.iter().filter(|check| !check.passed).map(Check::may_pass_soon).collect::<Vec<_>>()
    };
    assert_eq!(may_pass(&cluster()), Vec::<bool>::new());
    assert_eq!(may_pass(&with(0, |_, of| of.raft_state = "candidate".to_owned())), [true]);
    assert_eq!(may_pass(&with(2, |_, of| of.disk_free_bytes = 1 << 30)), [false]);
}

#[test]
fn releases_may_differ_while_every_node_supports_the_rules_in_force() {
    let mut nodes = cluster();
    for status in nodes.iter_mut().filter_map(|node| node.status.as_mut().ok()) {
        (status.version, status.rules_known) = match status.city.as_str() {
            "wuhan" => ("1.0.0".to_owned(), 16),
            _ => ("0.1.0".to_owned(), 15),
        };
    }
    for (rules_version, expected) in [(15, &[][..]), (16, &["versions"])] {
        let statuses = nodes.iter_mut().filter_map(|node| node.status.as_mut().ok());
        for topology in statuses.filter_map(|status| status.topology.as_mut()) {
            topology.rules_version = rules_version;
        }
        assert_eq!(failed(&nodes, LEAD), expected);
    }
}
