//! The state of a city's return, as the leader reports it.

use anyhow::{Context as _, Result, bail};
use registry_client::OperatorClient;
use registry_client::proto::{GetStatusReply, NodeRecord, Topology};
use registry_cluster::health::Observation;
use registry_presentation::say;
use registry_support::errors::Usage;

use crate::cluster::{ensure_no_other_city_is_out, observe};

/// The cluster's topology and health, with regard to the city that returns.
pub(super) struct ClusterState {
    observation: Observation,
    topology: Topology,
    pub(super) city: String,
    pub(super) leader: GetStatusReply,
    pub(super) leader_endpoint: String,
    /// The number of voters that the city must have.
    pub(super) seats: usize,
    /// The main city that is not the recovery city, and therefore needs an override.
    pub(super) standby_city: String,
}

impl ClusterState {
    pub(super) async fn read(operator: &OperatorClient, city: &str) -> Result<Self> {
        let observation = observe(operator, None).await?;
        let health = observation.health();
        let leader_id = health.leader().map(|leader| leader.node_id);
        let leader = health.responding().iter().find(|(_, of)| Some(of.node_id) == leader_id);
        let (node, leader) = leader.context("no leader responds: see `cluster status`")?;
        let (leader_endpoint, leader) = (node.endpoint.clone(), GetStatusReply::clone(leader));
        let topology = leader.topology.clone().unwrap_or_default();
        let main_cities = || topology.cities.iter().filter(|of| !of.is_witness);
        let seats = main_cities().find(|of| of.city == city).map(|of| of.seats as usize);
        let standby = main_cities().find(|of| of.city != topology.recovery_city);
        let (Some(seats), Some(standby_city)) = (seats, standby.map(|of| of.city.clone())) else {
            let cities = main_cities().map(|of| of.city.as_str()).collect::<Vec<_>>().join(", ");
            bail!(Usage(say!("--city must be one of two main cities: {cities}")));
        };
        ensure_no_other_city_is_out(&topology, city)?;
        let city = city.to_owned();
        Ok(Self { observation, topology, city, leader, leader_endpoint, seats, standby_city })
    }

    /// Like [`Self::read`], for a wait that outlasts a failure such as an election.
    pub(super) async fn poll(operator: &OperatorClient, city: &str) -> Result<Self, String> {
        Self::read(operator, city).await.map_err(|error| error.to_string())
    }

    pub(super) fn is_out(&self) -> bool {
        self.topology.one_city.is_some()
    }

    /// Returns whether the city is out of the quorum and its return has not been approved.
    pub(super) fn awaits_proposal(&self) -> bool {
        self.topology.one_city.as_ref().is_some_and(|one| !one.returning)
    }

    pub(super) fn has_override(&self) -> bool {
        self.topology.overrides.iter().any(|issued| issued.city == self.standby_city)
    }

    /// Iterates over the city's nodes that are not retired.
    pub(super) fn city_nodes(&self) -> impl Iterator<Item = &NodeRecord> {
        let nodes = self.topology.nodes.iter();
        nodes.filter(|node| node.city == self.city && node.standing != "retired")
    }

    pub(super) fn city_node_names(&self) -> String {
        self.city_nodes().map(|node| node.node_name.as_str()).collect::<Vec<_>>().join(", ")
    }

    /// Fails with a description of the city's first node that is not healthy.
    pub(super) fn check_nodes(&self) -> Result<(), String> {
        let health = self.observation.health();
        let describe = |node: &NodeRecord| {
            let (name, ailment) = (&node.node_name, health.ailment(node.node_id)?);
            Some(say!("{name} is not healthy: {ailment}"))
        };
        self.city_nodes().find_map(describe).map_or(Ok(()), Err)
    }
}
