//! Collects each node's status and diagnosis. All checks read this one collection.

use std::collections::BTreeMap;

use anyhow::Result;
use futures::future::join_all;
use registry_client::proto::{DiagnoseReply, DiagnoseRequest, GetStatusReply, PeerLink, Topology};
use registry_client::signed::PeerAuthority;
use registry_client::{ClientError, NodeStatus, OperatorClient};
use registry_cluster::comparable;
use registry_cluster::health::Observation;

use crate::cluster::health::Health;
use crate::cluster::observe;

pub(super) struct Survey {
    pub(super) nodes: Vec<NodeStatus>,
    /// The log index at which the statuses have their state digests.
    pub(super) compared_index: u64,
    /// The log index that every healthy node has stored.
    pub(super) required_index: u64,
    /// The diagnosis of each responding node, by endpoint.
    pub(super) diagnoses: BTreeMap<String, Result<DiagnoseReply, ClientError>>,
}

/// A node that responded to the status request.
#[derive(Clone, Copy)]
pub(super) struct Node<'a> {
    pub(super) status: &'a GetStatusReply,
    /// `None` if the node gave no diagnosis, for example because the caller is not an operator.
    pub(super) diagnosis: Option<&'a DiagnoseReply>,
}

impl Survey {
    pub(super) async fn take(operator: &OperatorClient, with_log: bool) -> Result<Self> {
        let first = operator.statuses_of_all(0).await;
        let request = DiagnoseRequest { with_log, with_scrub: true };
        let responding = first.iter().filter(|node| node.status.is_ok());
        let diagnoses = responding.map(async |node| {
            (node.endpoint.clone(), operator.diagnose_with(&node.endpoint, request).await)
        });
        let diagnoses = join_all(diagnoses).await.into_iter().collect();
        // Read the statuses after the diagnoses, so that they show the damage that was just found.
        let Observation { mut nodes, compared_index, required_index } =
            observe(operator, None).await?;
        // The findings must not depend on the order of the endpoints.
        nodes.sort_by(|one, other| one.endpoint.cmp(&other.endpoint));
        Ok(Self { nodes, compared_index, required_index, diagnoses })
    }

    pub(super) fn observation(&self) -> Observation {
        let Self { nodes, compared_index, required_index, .. } = self;
        let (compared_index, required_index) = (*compared_index, *required_index);
        Observation { nodes: nodes.clone(), compared_index, required_index }
    }

    pub(super) fn health(&self) -> Health<'_> {
        Health::new(&self.nodes).requiring(self.required_index)
    }

    /// Returns the responding nodes in order of id. A node with two endpoints appears once.
    pub(super) fn responding(&self) -> Vec<Node<'_>> {
        let nodes = self.nodes.iter().filter_map(|node| {
            let diagnosis = self.diagnoses.get(&node.endpoint).and_then(|it| it.as_ref().ok());
            Some(Node { status: node.status.as_ref().ok()?, diagnosis })
        });
        let mut nodes: Vec<Node<'_>> = nodes.collect();
        nodes.sort_by_key(|node| node.identity());
        nodes.dedup_by_key(|node| node.identity());
        nodes
    }

    /// Returns the responding nodes that participate in the cluster. Before the bootstrap, that is
    /// every responding node.
    pub(super) fn members(&self) -> Vec<Node<'_>> {
        let (mut nodes, members) = (self.responding(), comparable(&self.nodes));
        if self.is_bootstrapped() {
            nodes.retain(|node| members.iter().any(|member| std::ptr::eq(*member, node.status)));
        }
        nodes
    }

    pub(super) fn is_bootstrapped(&self) -> bool {
        self.nodes.iter().any(|node| node.status.as_ref().is_ok_and(|it| it.bootstrapped))
    }

    /// Returns the status with the most recent view of the cluster.
    pub(super) fn newest(&self) -> Option<&GetStatusReply> {
        self.health().newest()
    }

    pub(super) fn topology(&self) -> Option<&Topology> {
        self.newest()?.topology.as_ref()
    }

    /// Returns a member's name, even if the member does not respond.
    pub(super) fn name_of(&self, node_id: u64) -> String {
        let statuses = self.nodes.iter().filter_map(|node| node.status.as_ref().ok());
        let mut members = statuses.flat_map(|status| &status.members);
        let named = members.find(|it| it.node_id == node_id && !it.node_name.is_empty());
        named.map_or_else(|| node_id.to_string(), |member| member.node_name.clone())
    }
}

impl<'a> Node<'a> {
    fn identity(self) -> (u64, &'a str, &'a str) {
        (self.id(), self.name(), &self.status.cluster_id)
    }

    pub(super) fn id(self) -> u64 {
        self.status.node_id
    }

    pub(super) fn name(self) -> &'a str {
        &self.status.node_name
    }

    pub(super) fn links(self) -> &'a [PeerLink] {
        self.diagnosis.map(|it| it.links.as_slice()).unwrap_or_default()
    }

    pub(super) fn link_to(self, node_id: u64) -> Option<&'a PeerLink> {
        self.links().iter().find(|link| link.node_id == node_id)
    }

    pub(super) fn setting(self, key: &str) -> Option<&'a str> {
        let setting = self.diagnosis?.settings.iter().find(|setting| setting.key == key)?;
        Some(&setting.value)
    }

    /// Returns the value of a metric that has no labels.
    pub(super) fn metric(self, name: &str) -> Option<f64> {
        let mut lines = self.diagnosis?.metrics.lines();
        lines.find_map(|line| line.strip_prefix(name)?.strip_prefix(' ')?.parse().ok())
    }

    /// Returns the CAs with which this node verifies other nodes' signatures.
    pub(super) fn peer_authority(self) -> Option<PeerAuthority> {
        let sections = self.diagnosis?.peer_authorities.iter().map(|der| {
            let encoded = data_encoding::BASE64_MIME.encode(der);
            [r"-----BEGIN CERTIFICATE-----", &encoded, r"-----END CERTIFICATE-----", ""].join("\n")
        });
        PeerAuthority::from_pem("tls.peer_ca".to_owned(), sections.collect::<String>().as_bytes())
            .ok()
    }
}
