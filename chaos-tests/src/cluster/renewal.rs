//! Nodes with new ids on the machines of those that are gone: an id is never used twice,
//! a machine and its addresses are.
//!
//! A cluster of this harness names machines by the id of the first node there; its later
//! nodes have that id and some hundreds.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::Path;

use anyhow::{Context as _, ensure};
use registry_pki as pki;

use super::config::{Dial, Member, NodeConfig};
use super::plan::ClusterPlan;
use super::running::Cluster;

const GENERATION: u64 = 100;

/// The machine that a node stands on.
#[must_use]
pub fn machine_of(node_id: u64) -> u64 {
    node_id % GENERATION
}

impl ClusterPlan {
    /// The same, and every node knows beforehand how to dial so many later nodes of each
    /// machine, over the links to it.
    ///
    /// # Errors
    /// When a file cannot be written.
    pub fn renewable(mut self, generations: u64) -> anyhow::Result<Self> {
        for node in &mut self.nodes {
            let ways = ways_from(&node.config);
            for number in 1..=generations {
                let later = ways.iter().map(|(machine, peer_address)| Dial {
                    id: machine + number * GENERATION,
                    peer_address: *peer_address,
                });
                node.config.dial.extend(later);
            }
            node.write()?;
        }
        Ok(self)
    }
}

impl Cluster {
    /// Puts a node with a new id and new certificates on a machine that is down; `members`
    /// are the machines whose nodes take part. Answers the new id: the node is to get an
    /// empty folder, to be started and added as a learner.
    ///
    /// # Errors
    /// When the machine runs, or a file cannot be written.
    pub fn renew(&mut self, machine: u64, members: &[u64]) -> anyhow::Result<u64> {
        let pki = self.plan().pki_dir();
        let present = members.iter().filter(|member| **member != machine);
        let present: Vec<NodeConfig> =
            present.map(|member| self.config(*member).cloned()).collect::<Result<_, _>>()?;
        let node = self.node_mut(machine)?;
        ensure!(node.process.is_none(), "machine {machine} runs: stop it first");
        let config = &mut node.planned.config;
        let ways = ways_from(config);
        let id = config.node.id + GENERATION;
        let name = format!("node-{id}");
        pki::issue_node(&pki, id, &name).context("certificates of a new node")?;
        let tls = &mut config.tls;
        for path in
            [&mut tls.client_cert, &mut tls.client_key, &mut tls.peer_cert, &mut tls.peer_key]
        {
            *path = path.replace(&format!("/{}/", config.node.name), &format!("/{name}/"));
        }
        let own = Member {
            id,
            name: name.clone(),
            city: config.node.city.clone(),
            peer_address: config.node.peer_listen,
            client_address: config.node.client_listen,
        };
        let others = present.into_iter().map(|NodeConfig { node: other, .. }| {
            let way = ways.get(&machine_of(other.id));
            Ok(Member {
                id: other.id,
                peer_address: *way.with_context(|| format!("no way to {}", other.name))?,
                name: other.name,
                city: other.city,
                client_address: other.client_listen,
            })
        });
        config.members = others.chain([Ok(own)]).collect::<anyhow::Result<_>>()?;
        (config.node.id, config.node.name) = (id, name);
        node.planned.write()?;
        Ok(id)
    }
}

/// Writes the configuration and the certificates of a new node for the machine of each named node.
/// The nodes must be all members of one city. Returns the new nodes' names.
///
/// # Errors
/// Fails if a file cannot be read or written.
pub fn renew_city(work_dir: &Path, names: &[String]) -> anyhow::Result<Vec<String>> {
    let read = |name| NodeConfig::read(&work_dir.join(format!("{name}.toml")));
    let old = names.iter().map(read).collect::<anyhow::Result<Vec<_>>>()?;
    let ids: Vec<u64> = old.iter().map(|config| config.node.id).collect();
    let renewed = |id: u64| (id + GENERATION, format!("node-{}", id + GENERATION));
    let write = |mut config: NodeConfig| {
        let (id, name) = renewed(config.node.id);
        pki::issue_node(&work_dir.join("pki"), id, &name).context("certificates of a new node")?;
        let (node, tls) = (&mut config.node, &mut config.tls);
        let keys =
            [&mut tls.client_cert, &mut tls.client_key, &mut tls.peer_cert, &mut tls.peer_key];
        for path in keys.into_iter().chain([&mut node.data_dir]) {
            *path = path.replace(&node.name, &name);
        }
        (node.id, node.name) = (id, name.clone());
        for member in config.members.iter_mut().filter(|member| ids.contains(&member.id)) {
            (member.id, member.name) = renewed(member.id);
        }
        config.dial.retain(|dial| config.members.iter().all(|member| member.id != dial.id));
        std::fs::write(work_dir.join(format!("{name}.toml")), config.to_toml())?;
        Ok(name)
    };
    old.into_iter().map(write).collect()
}

/// How a node dials other machines.
fn ways_from(config: &NodeConfig) -> BTreeMap<u64, SocketAddr> {
    let members = config.members.iter().map(|member| (member.id, member.peer_address));
    let later = config.dial.iter().map(|dial| (dial.id, dial.peer_address));
    let ways = members.chain(later).map(|(id, way)| (machine_of(id), way));
    ways.filter(|(machine, _)| *machine != machine_of(config.node.id)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::{Layout, repository_root};
    use crate::link::routes_between;

    #[test]
    fn later_nodes_are_dialled_over_the_links_of_their_machine() {
        let folder = tempfile::tempdir().expect("a folder");
        let work = folder.path().join("work");
        let plan = ClusterPlan::variant(&repository_root(), &work, Layout::DualCity, |_| {});
        let spares = [(14, "sh-4", "shanghai"), (24, "wh-4", "wuhan")];
        let plan = plan.and_then(|plan| plan.with_spares(&spares)?.linked_within_cities());
        let plan = plan.and_then(|plan| plan.renewable(3)).expect("a variant");
        let configs: Vec<NodeConfig> =
            plan.config_paths().map(|path| NodeConfig::read(path).expect("written")).collect();
        assert_eq!(routes_between(&configs).expect("routes").len(), 8 * 7);
        for config in &configs {
            let dialled = |id: u64| config.dial.iter().find(|dial| dial.id == id);
            let first = config.members.iter().find(|member| member.id == 12);
            if let Some(first) = first.filter(|_| config.node.id != 12) {
                assert_eq!(dialled(312).expect("known").peer_address, first.peer_address);
            }
        }
    }
}
