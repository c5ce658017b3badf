//! A new node is admitted as a learner while faults happen, and may then replace a voter.

use std::time::Duration;

use registry_client::OperatorClient;
use registry_client::proto::{AdmitNodeRequest, SeatNodeRequest, Topology};
use registry_cluster::health::Health;
use tokio::time::sleep;

use super::{Desk, INTERVAL, Seat};

/// The longest delay before each of the operator's two steps, in milliseconds.
const LONGEST_DELAY_MS: u64 = 1_500;

/// An empty node that is running.
#[derive(Clone, Debug)]
pub struct Learner {
    pub node_id: u64,
    pub seat: Seat,
    pub peer_address: String,
    /// The id and the name of the voter that it replaces. With `None`, it stays a learner.
    pub replaces: Option<(u64, String)>,
}

/// Repeats the admission of a node until it succeeds.
pub(super) async fn admit(operator: &OperatorClient, learner: &Learner) {
    let Learner { node_id, seat, peer_address, .. } = learner.clone();
    let request = AdmitNodeRequest {
        node_id,
        node_name: seat.name,
        city: seat.city,
        peer_address,
        client_address: seat.endpoint,
        ..Default::default()
    };
    while operator.admit_node(request.clone()).await.is_err() {
        sleep(INTERVAL).await;
    }
}

/// Admits the learner, and seats it if it replaces a voter. Afterwards the desk's site lists the
/// nodes that must agree in the end.
pub(super) async fn run(desk: &mut Desk, operator: &OperatorClient, learner: &Learner) {
    let Learner { node_id, seat, replaces, .. } = learner.clone();
    sleep(Duration::from_millis(desk.rng.below(LONGEST_DELAY_MS))).await;
    admit(operator, learner).await;
    desk.history.note(&format!("{} is a learner", seat.name));
    desk.site.nodes.push(seat);
    let Some((replaces_node_id, old_name)) = replaces else { return };

    sleep(Duration::from_millis(desk.rng.below(LONGEST_DELAY_MS))).await;
    desk.stage.is_seating.set(true);
    let request = SeatNodeRequest { node_id, replaces_node_id, ..Default::default() };
    let votes =
        |topology: &Topology, id| topology.in_force.iter().any(|it| it.node_ids.contains(&id));
    loop {
        // The request is refused until the learner has the log, and again once it has succeeded.
        let _outcome = operator.seat_node(request.clone()).await;
        let nodes = operator.statuses_of_all(0).await;
        let topology = Health::new(&nodes).leader().and_then(|leader| leader.topology.as_ref());
        if topology.is_some_and(|it| votes(it, node_id) && !votes(it, replaces_node_id)) {
            break;
        }
        sleep(INTERVAL).await;
    }
    desk.history.note(&format!("{old_name} is replaced"));
    desk.site.nodes.retain(|node| node.name != old_name);
}
