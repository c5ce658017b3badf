//! Checks the addresses on which the node listens.

use std::io::ErrorKind;
use std::net::IpAddr;

use registry_proto::registry::HostFinding;

use super::code::Code;
use super::messages;
use crate::config::Config;
use crate::env::ports::bind_without_listening;
use crate::storage::data_dir;

/// Returns whether the node is running, and a finding for each port that it could not open.
pub(super) fn check_free(config: &Config) -> (bool, Vec<HostFinding>) {
    let node = &config.node;
    let ports = [
        ("node.client_listen", Some(node.client_listen)),
        ("node.peer_listen", Some(node.peer_listen)),
        ("node.metrics_listen", node.metrics_listen),
    ];
    let (mut is_running, mut findings) = (false, Vec::new());
    for (key, address) in ports {
        let Some(address) = address else { continue };
        match bind_without_listening(address) {
            Ok(_) => {}
            // Test the lock only when a port is in use. A node cannot be starting successfully
            // then, so the test cannot make a start fail.
            Err(error)
                if error.kind() == ErrorKind::AddrInUse && data_dir::is_locked(&node.data_dir) =>
            {
                is_running = true;
            }
            Err(error) => {
                let cause = messages::port_unavailable(address, key, error);
                findings.push(Code::PortUnavailable.because(cause));
            }
        }
    }
    (is_running, findings)
}

/// Finds ports that accept only local connections, although other hosts are told to use them.
pub(super) fn check_addresses(config: &Config) -> Vec<HostFinding> {
    let Some(own) = config.member(config.node.id) else { return Vec::new() };
    let ports = [
        ("node.client_listen", config.node.client_listen, &own.client_address),
        ("node.peer_listen", config.node.peer_listen, &own.peer_address),
    ];
    let mut findings = Vec::new();
    for (key, listen, advertised) in ports {
        if listen.ip().is_loopback() && !is_loopback(advertised) {
            let cause = messages::listens_on_loopback(key, listen, advertised);
            findings.push(Code::ListensOnLoopback.because(cause));
        }
    }
    findings
}

fn is_loopback(address: &str) -> bool {
    let host = address.rsplit_once(':').map_or(address, |(host, _)| host);
    let ip = host.trim_matches(['[', ']']).parse::<IpAddr>();
    host == "localhost" || ip.is_ok_and(|ip| ip.is_loopback())
}
