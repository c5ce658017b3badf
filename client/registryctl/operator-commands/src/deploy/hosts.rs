//! Renders the files that are installed on the hosts.

use std::fmt::Display;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use toml_edit::{ArrayOfTables, DocumentMut, Item, Table, table, value};

use super::template::{HEADER, fill, lines};
use super::topology::{City, Host, Layout, Runtime, Setting, Topology};
use super::{Files, firewall};

/// The keys of a node's configuration that the topology determines, and that settings cannot change.
pub(super) const RENDERED_KEYS: [&str; 13] = [
    "node.id",
    "node.name",
    "node.city",
    "node.data_dir",
    "node.client_listen",
    "node.peer_listen",
    "node.metrics_listen",
    "tls.client_ca",
    "tls.client_cert",
    "tls.client_key",
    "tls.peer_ca",
    "tls.peer_cert",
    "tls.peer_key",
];

pub(super) fn files(topology: &Topology) -> Files {
    let mut files = Files::new();
    for (city, host) in topology.hosts() {
        let mut add = |name: &str, text: String| {
            files.insert(format!("hosts/{}/{name}", host.name), text);
        };
        add(&format!("{}.toml", host.name), configuration(topology, city, host));
        add("firewall.nft", firewall::rules(topology));
        for (name, template) in templates(topology.runtime) {
            add(name, fill_for_host(template, topology, city, host));
        }
    }
    if topology.runtime == Runtime::Kubernetes {
        for city in &topology.cities {
            let folders = city.hosts.iter().map(|host| format!(r"- ../../hosts/{}", host.name));
            let values: [(&str, &dyn Display); 2] =
                [("CITY", &city.name), ("HOSTS", &lines(2, folders))];
            for (name, template) in [
                ("kustomization.yaml", include_str!("templates/city-kustomization.yaml")),
                ("budget.yaml", include_str!("templates/budget.yaml")),
            ] {
                files.insert(format!("cities/{}/{name}", city.name), fill(template, &values));
            }
        }
    }
    files
}

/// Returns the name and the template of each file that a host needs for a runtime.
fn templates(runtime: Runtime) -> Vec<(&'static str, &'static str)> {
    let firewall = ("registry-firewall.service", include_str!("templates/firewall.service"));
    match runtime {
        Runtime::Systemd => {
            vec![firewall, ("firewall.conf", include_str!("templates/firewall.conf"))]
        }
        Runtime::Compose => {
            vec![firewall, ("compose.yaml", include_str!("templates/compose.yaml"))]
        }
        Runtime::Kubernetes => vec![
            firewall,
            ("node.yaml", include_str!("templates/node.yaml")),
            ("kustomization.yaml", include_str!("templates/host-kustomization.yaml")),
        ],
    }
}

fn fill_for_host(template: &str, topology: &Topology, city: &City, host: &Host) -> String {
    fill(
        template,
        &[
            ("NAME", &host.name),
            ("CITY", &city.name),
            ("IMAGE", &topology.image.as_deref().unwrap_or_default()),
            ("REPLICAS", &u8::from(!host.spare)),
            ("CLIENT_PORT", &topology.ports.client),
            ("PEER_PORT", &topology.ports.peer),
            ("METRICS_PORT", &topology.ports.metrics),
        ],
    )
}

/// Returns a table with the id, name and city of a host's node.
pub(super) fn identity(city: &City, host: &Host) -> Table {
    let mut entry = Table::new();
    entry["id"] = value(i64::try_from(host.id).expect("TOML integers have 64 bits with a sign"));
    entry["name"] = value(&host.name);
    entry["city"] = value(&city.name);
    entry
}

fn configuration(topology: &Topology, city: &City, host: &Host) -> String {
    let ports = &topology.ports;
    let mut file = DocumentMut::new();
    file["cluster_id"] = value(&topology.cluster_id);
    file["layout"] = value(topology.layout.name());
    file["node"] = Item::Table(identity(city, host));
    file["node"]["data_dir"] = value("data");
    let any_address: IpAddr = match host.ip {
        IpAddr::V4(_) => Ipv4Addr::UNSPECIFIED.into(),
        IpAddr::V6(_) => Ipv6Addr::UNSPECIFIED.into(),
    };
    for (name, port) in [("client", ports.client), ("peer", ports.peer), ("metrics", ports.metrics)]
    {
        let address = SocketAddr::new(any_address, port);
        file["node"][&format!("{name}_listen")] = value(address.to_string());
    }
    file["tls"] = table();
    for port in ["client", "peer"] {
        for (key, ending) in [("ca", "-ca.pem"), ("cert", ".pem"), ("key", ".key")] {
            let path = format!("/etc/registry/tls/{port}{ending}");
            file["tls"][&format!("{port}_{key}")] = value(path);
        }
    }
    for (section, settings) in &topology.settings {
        let section = file.entry(section).or_insert_with(table);
        for (key, setting) in settings {
            section[key] = match setting {
                Setting::Text(text) => value(text),
                Setting::Number(number) => value(*number),
                Setting::Switch(is_on) => value(*is_on),
            };
        }
    }
    file["members"] = Item::ArrayOfTables(members(topology, city, host));
    format!("{HEADER}{file}")
}

/// Returns the members that a node's configuration lists: the current members and the node itself.
fn members(topology: &Topology, own_city: &City, own_host: &Host) -> ArrayOfTables {
    // A node refuses a configuration with two witnesses, so a spare witness omits the current one.
    let is_witness = topology.layout == Layout::Witnessed && own_city.members().count() == 1;
    let is_listed = |(city, host): &(&City, &Host)| {
        host.id == own_host.id || !(host.spare || (is_witness && city.name == own_city.name))
    };
    let entry = |(city, host): (&City, &Host)| {
        let mut entry = identity(city, host);
        entry["peer_address"] = value(host.address(topology.ports.peer));
        entry["client_address"] = value(host.address(topology.ports.client));
        entry
    };
    topology.hosts().filter(is_listed).map(entry).collect()
}
