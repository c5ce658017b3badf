//! `cluster admit`, `seat`, `retire` and `move`: change the membership of the cluster.

use anyhow::Result;
use clap::Args;
use registry_client::proto::{
    AdmitNodeRequest, ClusterReply, GetStatusReply, MoveNodeRequest, NodeRecord, RetireNodeRequest,
    SeatNodeRequest, Stamp, Topology,
};
use registry_client::{ClientError, NodeStatus, OperatorClient};
use registry_command_context::awaited::awaited;
use registry_command_context::global::Global;
use registry_command_context::{confirmation, exit};
use registry_presentation::output::Page;
use registry_presentation::say;
use registry_presentation::views::{cluster, stamp};
use registry_support::errors::Alarm;

use super::health::Health;

#[derive(Debug, Args)]
pub struct Admit {
    /// Id of the new node, a number that was never used in this cluster.
    #[arg(long)]
    node_id: u64,
    /// Name of the new node, such as sh-4.
    #[arg(long)]
    name: String,
    /// City of the new node, named as in `cluster record`, such as shanghai.
    #[arg(long)]
    city: String,
    /// Address at which the other nodes reach the new node, host:port.
    #[arg(long)]
    peer_address: String,
    /// Address at which clients reach the new node, host:port.
    #[arg(long)]
    client_address: String,
}

#[derive(Debug, Args)]
pub struct Seat {
    /// Id of the admitted node, as `cluster record` shows it.
    #[arg(long)]
    node_id: u64,
    /// Id of the voter to replace, which is retired permanently. Default: use a free voter slot.
    #[arg(long, value_name = "NODE_ID", default_value_t = 0, hide_default_value = true)]
    replaces: u64,
}

#[derive(Debug, Args)]
pub struct Retire {
    /// Id of the node, as `cluster record` shows it.
    #[arg(long)]
    node_id: u64,
}

#[derive(Debug, Args)]
pub struct Move {
    /// Id of the node, as `cluster record` shows it.
    #[arg(long)]
    node_id: u64,
    /// New address at which the other nodes reach this node, host:port.
    #[arg(long)]
    peer_address: String,
    /// New address at which clients reach this node, host:port.
    #[arg(long)]
    client_address: String,
}

/// Returns the page that shows the cluster topology after a change.
pub(crate) fn page(reply: &ClusterReply) -> Page {
    page_of(&reply.topology.clone().unwrap_or_default(), reply.stamp)
}

fn page_of(topology: &Topology, decided: Option<Stamp>) -> Page {
    Page::default()
        .one(cluster::topology(topology))
        .many("nodes", cluster::nodes(topology))
        .stamp(stamp(decided))
}

fn log_index(decided: Option<Stamp>) -> u64 {
    decided.unwrap_or_default().log_index
}

/// Builds the alarm for a change that was committed but did not take effect in time.
fn not_done(text: String, hint: &str) -> Alarm {
    Alarm { text, exit_code: exit::OTHER, hint: hint.to_owned() }
}

impl Admit {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let request = AdmitNodeRequest {
            request_id: global.write_id(),
            node_id: self.node_id,
            node_name: self.name.clone(),
            city: self.city.clone(),
            peer_address: self.peer_address.clone(),
            client_address: self.client_address.clone(),
        };
        let headline = say!(
            "node {} is admitted and is receiving the log; it has no vote: run `cluster seat` \
             once `cluster status` shows that its applied log index has caught up",
            self.node_id
        );
        Ok(page(&global.operator()?.admit_node(request).await?).with_headline(headline))
    }
}

impl Seat {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let request = SeatNodeRequest {
            request_id: global.write_id(),
            node_id: self.node_id,
            replaces_node_id: self.replaces,
        };
        let operator = global.operator()?;
        let reply = operator.seat_node(request).await?;
        let mut newest = reply.topology.clone().unwrap_or_default();
        let what = say!("the leader to make node {} a voter", self.node_id);
        let in_force = awaited(global, &what, async || {
            if let Some(topology) = record_since(&operator, log_index(reply.stamp)).await {
                newest = topology;
            }
            match cluster::changing(&newest) {
                changing if changing.is_empty() => Ok(()),
                changing => Err(changing),
            }
        });
        let in_force = in_force.await;
        let page = page_of(&newest, reply.stamp);
        Ok(match in_force {
            Ok(()) => page.with_headline(seated(self.node_id, &newest)),
            Err(changing) => {
                let text = say!("node {} is not a voter yet: {changing}", self.node_id);
                let hint = "see `registryctl runbook node-replaced`";
                page.with_headline(changing).with_alarm(not_done(text, hint))
            }
        })
    }
}

/// Returns the cluster topology, if the most advanced node has applied `log_index`.
async fn record_since(operator: &OperatorClient, log_index: u64) -> Option<Topology> {
    let nodes = operator.statuses_of_all(0).await;
    let newest = Health::new(&nodes).newest()?;
    newest.topology.clone().filter(|_| newest.applied_log_index >= log_index)
}

fn seated(node_id: u64, topology: &Topology) -> String {
    let votes = topology.in_force.iter().any(|set| set.node_ids.contains(&node_id));
    match &topology.one_city {
        Some(one) if !votes => {
            say!("node {node_id} will become a voter when {} rejoins the quorum", one.city_out)
        }
        _ => say!("node {node_id} is now a voter"),
    }
}

fn retired(node: &NodeRecord) -> String {
    let NodeRecord { node_id, node_name, city, .. } = node;
    say!(
        "{node_name} in {city} will be retired permanently: it stops receiving the log, and its \
         id {node_id}, name and data folder can never be used again"
    )
}

impl Retire {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let operator = global.operator()?;
        if confirmation::is_asked(global) {
            let nodes = operator.statuses_of_all(0).await;
            let topology = Health::new(&nodes).newest().and_then(|of| of.topology.as_ref());
            let node =
                topology.and_then(|of| of.nodes.iter().find(|of| of.node_id == self.node_id));
            // For an unknown node or a voter, skip the prompt and let the registry reject the
            // request.
            if let Some(node) = node.filter(|node| node.standing == "learner") {
                confirmation::ask(global, &[retired(node)], &node.node_name)?;
            }
        }
        let request = RetireNodeRequest { request_id: global.write_id(), node_id: self.node_id };
        Ok(page(&operator.retire_node(request).await?))
    }
}

impl Move {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let request = MoveNodeRequest {
            request_id: global.write_id(),
            node_id: self.node_id,
            peer_address: self.peer_address.clone(),
            client_address: self.client_address.clone(),
        };
        let operator = global.operator()?;
        let reply = operator.move_node(request).await?;
        let what = say!("node {} to resume replication at its new addresses", self.node_id);
        let follows = awaited(global, &what, async || {
            let nodes = operator.statuses_of_all(0).await;
            let answer = operator.status(&self.client_address, 0).await;
            self.follows(log_index(reply.stamp), &nodes, &answer)
        });
        let page = page(&reply);
        Ok(match follows.await {
            Ok(told) => page.with_headline(told),
            Err(missing) => {
                let text = say!("the new addresses are recorded, but {missing}");
                let hint = "`cluster status` shows when the node has caught up; see `registryctl \
                     runbook operation`";
                page.with_headline(text.clone()).with_alarm(not_done(text, hint))
            }
        })
    }

    /// Checks that both clients and the leader reach the node at its new addresses.
    fn follows(
        &self,
        decided_at: u64,
        nodes: &[NodeStatus],
        answer: &Result<GetStatusReply, ClientError>,
    ) -> Result<String, String> {
        let Self { node_id, peer_address, client_address } = self;
        match answer {
            Ok(status) if status.node_id == *node_id => {}
            Ok(status) => {
                return Err(say!(
                    "a different node, node {}, responds at {client_address}",
                    status.node_id
                ));
            }
            Err(error) => {
                return Err(say!("node {node_id} does not respond at {client_address}: {error}"));
            }
        }
        let health = Health::new(nodes);
        let Some(leader) = health.leader() else {
            return Err(say!(
                "no leader responds, so it is unknown whether node {node_id} receives the log"
            ));
        };
        let member = leader.members.iter().find(|of| of.node_id == *node_id);
        let has_it = member.is_some_and(|of| of.matched_log_index >= decided_at);
        if leader.node_id != *node_id && !has_it {
            let name = &leader.node_name;
            return Err(match self.outdated_dial_address(leader) {
                None => say!("the leader {name} cannot reach node {node_id} yet"),
                Some(address) => say!(
                    "the leader {name} cannot reach node {node_id}: it dials {address}, because \
                     its configuration file overrides the cluster topology; correct \
                     `[[members]]` or `[[dial]]` in that file, and restart the leader"
                ),
            });
        }
        let answers = nodes.iter().filter_map(|node| node.status.as_ref().ok());
        let elsewhere = answers.filter(|by| self.outdated_dial_address(by).is_some());
        let elsewhere: Vec<&str> = elsewhere.map(|by| by.node_name.as_str()).collect();
        let followed = say!(
            "node {node_id} is replicating the log, and clients can reach it at {client_address}"
        );
        Ok(match &elsewhere[..] {
            [] => followed,
            names => say!(
                "{followed}; the configuration of {} still has an address other than \
                 {peer_address} for this node: correct that configuration before the old \
                 address is shut down",
                names.join(", ")
            ),
        })
    }

    /// Returns the address at which node `by` dials the moved node, if it differs from the new
    /// address.
    fn outdated_dial_address<'a>(&self, by: &'a GetStatusReply) -> Option<&'a str> {
        let moved = by.members.iter().find(|of| of.node_id == self.node_id)?;
        let address = moved.peer_address.as_str();
        let is_elsewhere = !address.is_empty() && address != self.peer_address;
        (by.node_id != self.node_id && is_elsewhere).then_some(address)
    }
}

#[cfg(test)]
mod tests {
    use registry_client::proto::{MemberStatus, OneCity, VoterSet};

    use super::*;

    const NEW: &str = "10.1.0.15:7200";
    const OLD: &str = "10.1.0.14:7200";

    fn answers(node_id: u64, of_moved: MemberStatus) -> NodeStatus {
        let status = GetStatusReply {
            node_id,
            node_name: format!("sh-{node_id}"),
            raft_state: if node_id == 1 { "leader" } else { "follower" }.to_owned(),
            bootstrapped: true,
            members: vec![of_moved],
            ..Default::default()
        };
        NodeStatus { endpoint: String::new(), status: Ok(status), clock_offset_ms: 0 }
    }

    /// Returns the message about node 4, which was moved at log index 9.
    fn told(
        matched_log_index: u64,
        dialled: [&str; 2],
        is_at: Option<u64>,
    ) -> Result<String, String> {
        let moved = Move {
            node_id: 4,
            peer_address: NEW.to_owned(),
            client_address: "10.1.0.15:7100".to_owned(),
        };
        let member = |peer_address: &str| MemberStatus {
            node_id: 4,
            matched_log_index,
            peer_address: peer_address.to_owned(),
            ..Default::default()
        };
        let nodes = [answers(1, member(dialled[0])), answers(2, member(dialled[1]))];
        let silent = || ClientError::Unavailable {
            call: "get_status",
            write: false,
            cause: "refused".to_owned(),
        };
        let answer = is_at.map(|node_id| GetStatusReply { node_id, ..Default::default() });
        moved.follows(9, &nodes, &answer.ok_or_else(silent))
    }

    #[test]
    fn a_node_has_moved_once_clients_and_the_leader_reach_it() {
        assert!(
            told(9, [NEW, NEW], Some(4)).is_ok_and(|told| told.contains("node 4 is replicating"))
        );
        let unheard = told(9, [NEW, NEW], None).expect_err("silent");
        assert!(unheard.contains("does not respond at 10.1.0.15:7100"), "{unheard}");
        let another = told(9, [NEW, NEW], Some(5)).expect_err("another node");
        assert!(another.starts_with("a different node, node 5, responds at"), "{another}");
        let behind = told(8, [NEW, NEW], Some(4)).expect_err("the leader does not reach it");
        assert!(behind.contains("the leader sh-1 cannot reach node 4 yet"), "{behind}");
    }

    #[test]
    fn who_dials_a_moved_node_elsewhere_by_configuration_is_named() {
        let out = told(8, [OLD, NEW], Some(4)).expect_err("the leader does not reach it");
        assert!(out.contains("it dials 10.1.0.14:7200") && out.contains("`[[members]]`"), "{out}");
        let some = told(9, [NEW, OLD], Some(4)).expect("it follows");
        assert!(some.contains("of sh-2 still has an address other than"), "{some}");
    }

    #[test]
    fn a_seat_in_a_city_that_is_out_is_no_vote_yet() {
        let mut topology =
            Topology { in_force: vec![VoterSet { node_ids: vec![14, 21] }], ..Default::default() };
        assert_eq!(seated(14, &topology), "node 14 is now a voter");
        topology.in_force[0].node_ids = vec![21];
        topology.one_city = Some(OneCity { city_out: "shanghai".to_owned(), ..Default::default() });
        assert_eq!(
            seated(14, &topology),
            "node 14 will become a voter when shanghai rejoins the quorum"
        );
    }
}
