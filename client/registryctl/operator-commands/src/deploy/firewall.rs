//! Renders nftables rules.

use std::net::IpAddr;

use super::network::Network;
use super::template::{fill, lines};
use super::topology::{City, Topology};

/// Returns the name of an address's protocol in nftables.
fn protocol(address: IpAddr) -> &'static str {
    if address.is_ipv4() { "ip" } else { "ip6" }
}

/// Renders the rules that guard a node's three ports. They are the same on every host.
pub(super) fn rules(topology: &Topology) -> String {
    let Topology { allow, ports, .. } = topology;
    let hosts: Vec<Network> = topology.hosts().map(|(_, host)| host.ip.into()).collect();
    // Each network has its own rule, because nftables refuses a set whose networks overlap.
    let accept = |groups: &[&[Network]]| {
        let rule = |of: &Network| format!(r"{} saddr {of} accept", protocol(of.address));
        lines(4, groups.concat().iter().map(rule))
    };
    fill(
        include_str!("templates/firewall.nft"),
        &[
            ("CLIENT_PORT", &ports.client),
            ("PEER_PORT", &ports.peer),
            ("METRICS_PORT", &ports.metrics),
            ("CLIENTS", &accept(&[&hosts, &allow.operators, &allow.clients])),
            ("PEERS", &accept(&[&hosts])),
            ("SCRAPERS", &accept(&[&allow.operators, &allow.monitoring])),
        ],
    )
}

/// Renders the rules with which a drill cuts the hosts of `city` off from the other sites.
pub(super) fn isolation(topology: &Topology, city: &City) -> String {
    let others = topology.hosts().filter(|(other, _)| other.name != city.name);
    let addresses: Vec<IpAddr> = others.map(|(_, host)| host.ip).collect();
    let protocol = addresses.first().copied().map_or("ip", protocol);
    let address_type = if protocol == "ip" { "ipv4_addr" } else { "ipv6_addr" };
    let addresses: Vec<String> = addresses.iter().map(IpAddr::to_string).collect();
    fill(
        include_str!("templates/isolate.nft"),
        &[
            ("TYPE", &address_type),
            ("PROTOCOL", &protocol),
            ("ADDRESSES", &addresses.join(", ")),
            ("PEER_PORT", &topology.ports.peer),
        ],
    )
}
