//! Renders the files that stay on the operators' machines.

use toml_edit::{Array, DocumentMut, InlineTable, Item, table, value};

use super::template::{HEADER, fill, lines};
use super::topology::{City, Host, Runtime, Topology};
use super::{Files, firewall, hosts};

/// Pairs each file name with the text of that file in `deploy/ansible`.
macro_rules! playbooks {
    ($($name:literal),* $(,)?) => {
        &[$((
            $name,
            include_str!(concat!("../../../../../deploy/ansible/", $name)),
        )),*]
    };
}

/// The Ansible playbooks and their task files, which are the same for every topology.
const PLAYBOOKS: &[(&str, &str)] = playbooks![
    "prepare.yml",
    "start.yml",
    "upgrade.yml",
    "return.yml",
    "group_vars/all.yml",
    "tasks/await-catch-up.yml",
    "tasks/configure.yml",
    "tasks/install-packages.yml",
];
const ALERT_RULES: &str = include_str!("../../../../../deploy/prometheus/registry.rules.yml");

pub(super) fn files(topology: &Topology) -> Files {
    let mut files = Files::from([
        ("holders.txt".to_owned(), holders(topology)),
        ("prometheus/prometheus.yml".to_owned(), prometheus(topology)),
        ("prometheus/targets.yml".to_owned(), scrape_targets(topology)),
        ("prometheus/registry.rules.yml".to_owned(), ALERT_RULES.to_owned()),
    ]);
    for operator in &topology.operators {
        files.insert(format!("contexts/operator-{operator}.toml"), context(topology, operator));
    }
    if topology.runtime != Runtime::Systemd {
        return files;
    }
    files.extend(PLAYBOOKS.iter().map(|(name, text)| ((*name).to_owned(), fill(text, &[]))));
    files.insert("inventory.yml".to_owned(), inventory(topology));
    files.insert("drill-target.toml".to_owned(), drill_target(topology));
    files.insert("drill/control.sh".to_owned(), fill(include_str!("templates/control.sh"), &[]));
    files.insert("drill/hosts.txt".to_owned(), drill_hosts(topology));
    for city in &topology.cities {
        let rules = firewall::isolation(topology, city);
        files.insert(format!("drill/isolate-{}.nft", city.name), rules);
    }
    files
}

/// Lists the holders whose signing requests `pki sign` may sign.
fn holders(topology: &Topology) -> String {
    let nodes = topology.hosts().map(|(_, host)| format!(r"node {} {}", host.name, host.id));
    let operators = topology.operators.iter().map(|name| format!(r"operator {name}"));
    let officers = topology.officers.iter().map(|name| format!(r"registry {name}"));
    format!("{HEADER}{}\n", lines(0, nodes.chain(operators).chain(officers)))
}

fn prometheus(topology: &Topology) -> String {
    fill(include_str!("templates/prometheus.yml"), &[("CLUSTER_ID", &topology.cluster_id)])
}

/// Lists the members for Prometheus. A spare host runs no node, so it would always be down.
fn scrape_targets(topology: &Topology) -> String {
    let port = topology.ports.metrics;
    let targets = topology.members().map(|(_, host)| format!(r#"- "{}""#, host.address(port)));
    fill(include_str!("templates/targets.yml"), &[("TARGETS", &lines(4, targets))])
}

fn context(topology: &Topology, operator: &str) -> String {
    let name = format!("operator-{operator}");
    let port = topology.ports.client;
    let endpoints: Array = topology.members().map(|(_, host)| host.address(port)).collect();
    fill(
        include_str!("templates/context.toml"),
        &[("NAME", &name), ("ENDPOINTS", &endpoints), ("CLUSTER_ID", &topology.cluster_id)],
    )
}

fn inventory(topology: &Topology) -> String {
    let group = |spare: bool| {
        let line = |(_, host): (&City, &Host)| {
            let (name, address, id) = (&host.name, host.ssh_address(), host.id);
            format!(r#""{name}": {{ ansible_host: "{address}", registry_id: {id} }}"#)
        };
        lines(8, topology.hosts().filter(|(_, host)| host.spare == spare).map(line))
    };
    fill(
        include_str!("templates/inventory.yml"),
        &[
            ("OPERATOR", &topology.operators[0]),
            ("SSH_USER", &topology.ssh.user),
            ("SSH_PORT", &topology.ssh.port),
            ("CLIENT_PORT", &topology.ports.client),
            ("MEMBERS", &group(false)),
            ("SPARES", &group(true)),
        ],
    )
}

fn drill_target(topology: &Topology) -> String {
    let Topology { drill, ports, .. } = topology;
    let mut file = DocumentMut::new();
    file["name"] = value(&topology.cluster_id);
    file["layout"] = value(topology.layout.name());
    file["pki"] = value("../pki");
    let operators = topology.operators.iter().take(2).map(|name| format!("operator-{name}"));
    file["operators"] = value(operators.collect::<Array>());
    file["officer"] = value(format!("registry-{}", topology.officers[0]));
    let account = |id: &u32| InlineTable::from_iter([("account_id", i64::from(*id))]);
    file["accounts"] = value(drill.accounts.iter().map(account).collect::<Array>());
    if let Some(restored) = &drill.restored {
        file["restored"] = value(restored);
    }
    file["commands"] = table();
    for name in ["kill", "stop", "start", "isolate", "heal"] {
        file["commands"][name] = value(format!(r"sh drill/control.sh {name}"));
    }
    for (name, command) in &drill.commands {
        file["commands"][name] = value(command);
    }
    let node = |(city, host): (&City, &Host)| {
        let mut entry = hosts::identity(city, host);
        entry["endpoint"] = value(host.address(ports.client));
        entry["peer_address"] = value(host.address(ports.peer));
        entry["metrics_address"] = value(host.address(ports.metrics));
        entry["spare"] = value(host.spare);
        entry
    };
    file["nodes"] = Item::ArrayOfTables(topology.hosts().map(node).collect());
    format!("{HEADER}{file}")
}

/// Lists each host's name, city and SSH login for `control.sh`.
fn drill_hosts(topology: &Topology) -> String {
    let (user, port) = (&topology.ssh.user, topology.ssh.port);
    let line = |(city, host): (&City, &Host)| {
        format!(r"{} {} {user} {} {port}", host.name, city.name, host.ssh_address())
    };
    format!("{HEADER}{}\n", lines(0, topology.hosts().map(line)))
}
