//! `deploy renumber`: gives the machines of a lost city new node ids and names in the topology
//! file, because the id and the name of a retired node are never used again.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail, ensure};
use clap::Args;
use registry_client::proto::{self, NodeRecord};
use registry_cluster::health::{Sickness, fitness};
use registry_command_context::global::Global;
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_support::errors::Usage;
use registry_support::output_file::{self, Audience};
use registry_support::statuses::error_if_all_unreachable;
use registry_support::text::read_text;

use super::topology::{City, Topology, span};
use crate::cluster::ensure_no_other_city_is_out;
use crate::cluster::health::Health;

#[derive(Debug, Args)]
pub struct Renumber {
    /// TOML file that describes the cities and hosts. The command changes this file.
    #[arg(value_name = "FILE")]
    topology: PathBuf,
    /// Name of the city as in `cluster record`, such as wuhan.
    #[arg(long)]
    city: String,
}

impl Renumber {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let (source, city) = (read_text(&self.topology)?, self.city.as_str());
        let nodes = global.operator()?.statuses_of_all(0).await;
        if let Some(error) = error_if_all_unreachable(&nodes) {
            return Err(error);
        }
        let health = Health::new(&nodes);
        let mut statuses = health.responding().iter().map(|(_, status)| *status);
        let split = statuses.find(|it| fitness(it).sickness() == Some(Sickness::LedgerSplit));
        if let Some(name) = split.map(|status| &status.node_name) {
            bail!(say!(
                "{name} reports a split ledger, so nothing was changed: follow `registryctl \
                 runbook ledger-split` first"
            ));
        }
        let leader = health.leader().context("no leader responds: see `cluster status`")?;
        let cluster = leader.topology.clone().unwrap_or_default();
        let (found, own) =
            (&leader.cluster_id, Topology::parse(&source, &self.topology)?.cluster_id);
        ensure!(
            *found == own,
            Usage(say!("the topology file describes the cluster {own}, not {found}"))
        );
        let renumbered = renumbered(&source, &self.topology, city, &cluster)?;
        if renumbered != source {
            output_file::replace(&self.topology, renumbered.as_bytes(), Audience::Public)?;
        }
        let topology = Topology::parse(&renumbered, &self.topology)?;
        let members = topology.members().filter(|(of, _)| of.name == city).map(|(_, host)| {
            Record::default()
                .with("node_id", host.id)
                .with("node_name", host.name.as_str())
                .with("client_address", host.address(topology.ports.client))
        });
        let retired = cluster.nodes.iter().filter(|node| node.city == city && is_retired(node));
        let record = Record::default()
            .with("changed", renumbered != source)
            .with("recovery_epoch", cluster.recovery_epoch)
            .with_detail("retired_node_ids", retired.map(|node| node.node_id).collect::<Vec<_>>());
        Ok(Page::default().one(record).many("nodes", members.collect()))
    }
}

fn is_retired(node: &NodeRecord) -> bool {
    node.standing == "retired"
}

/// Returns the file's text with an unused id and name for each retired member of the city.
/// Everything else in the text stays as it is.
pub(super) fn renumbered(
    source: &str,
    path: &Path,
    city: &str,
    cluster: &proto::Topology,
) -> Result<String> {
    let topology = Topology::parse(source, path)?;
    ensure_no_other_city_is_out(cluster, city)?;
    let Some(city_index) = topology.cities.iter().position(|of| of.name == city) else {
        bail!(Usage(say!("the topology file has no city {city:?}")));
    };
    let of_file = topology.hosts().map(|(_, host)| (host.id, host.name.clone()));
    let of_cluster = cluster.nodes.iter().map(|node| (node.node_id, node.node_name.clone()));
    let (mut ids, mut names): (BTreeSet<u64>, BTreeSet<String>) = of_file.chain(of_cluster).unzip();
    let City { hosts, .. } = &topology.cities[city_index];
    let mut text = source.to_owned();
    for (index, host) in hosts.iter().enumerate().filter(|(_, host)| !host.spare) {
        if !cluster.nodes.iter().any(|node| node.node_id == host.id && is_retired(node)) {
            continue;
        }
        let old = &host.name;
        ensure!(
            cluster.one_city.is_some(),
            Usage(say!(
                "{old} is retired, but {city} is in the quorum: list the city's current nodes in \
                 the topology file"
            ))
        );
        let id = (host.id..u64::MAX).find(|id| !ids.contains(id)).unwrap_or_default();
        let name = next_name(old, &names);
        for (key, value) in [("id", id.to_string()), ("name", format!("{name:?}"))] {
            let range = span(&text, &format!("cities.{city_index}.hosts.{index}.{key}"));
            text.replace_range(range, &value);
        }
        ids.insert(id);
        names.insert(name);
    }
    Topology::parse(&text, path)?;
    Ok(text)
}

/// Continues the numbering of a name: `sh-1` becomes `sh-4` if `sh-3` is the highest name in use.
/// Gaps are not filled, because the cluster may have forgotten the name of an early node.
fn next_name(old: &str, used: &BTreeSet<String>) -> String {
    let stem = old.trim_end_matches(|letter: char| letter.is_ascii_digit());
    let numbers = used.iter().filter_map(|name| name.strip_prefix(stem)?.parse::<u64>().ok());
    [stem, &numbers.max().unwrap_or(1).saturating_add(1).to_string()].concat()
}
