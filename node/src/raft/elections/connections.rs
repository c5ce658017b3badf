//! Counts the connections that each peer has open to this node.

use std::collections::BTreeMap;

use tokio::sync::watch;

use crate::security::Principal;
use crate::security::accept::Secured;

/// The number of open connections by node id. A peer without connections has no entry.
pub(in crate::raft) type ConnectionCounts = BTreeMap<u64, usize>;

/// The open connections on the peer port.
#[derive(Clone, Default)]
pub(in crate::raft) struct PeerConnections(watch::Sender<ConnectionCounts>);

/// Keeps one connection counted until it is dropped.
struct CountedConnection {
    connections: PeerConnections,
    node_id: u64,
}

impl PeerConnections {
    /// Counts a newly accepted connection for as long as it stays open.
    pub(in crate::raft) fn track(&self, mut connection: Secured) -> Secured {
        let (transport, tls) = connection.get_mut();
        let certificate = tls.peer_certificates().and_then(<[_]>::first);
        let principal = certificate.and_then(|own| Principal::from_certificate(own).ok());
        if let Some(node_id) = principal.and_then(|principal| principal.id()) {
            transport.hold_until_closed(self.count(node_id));
        }
        connection
    }

    fn count(&self, node_id: u64) -> CountedConnection {
        self.0.send_modify(|counts| *counts.entry(node_id).or_default() += 1);
        CountedConnection { connections: self.clone(), node_id }
    }

    pub(in crate::raft) fn is_connected(&self, node_id: u64) -> bool {
        self.0.borrow().contains_key(&node_id)
    }

    pub(in crate::raft) fn subscribe(&self) -> watch::Receiver<ConnectionCounts> {
        self.0.subscribe()
    }
}

impl Drop for CountedConnection {
    fn drop(&mut self) {
        self.connections.0.send_modify(|counts| {
            counts.entry(self.node_id).and_modify(|count| *count -= 1);
            counts.retain(|_, count| *count > 0);
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_peer_is_connected_until_its_last_connection_closes() {
        let connections = PeerConnections::default();
        let (first, second, _other) =
            (connections.count(11), connections.count(11), connections.count(12));
        drop(first);
        assert!(connections.is_connected(11));
        drop(second);
        assert!(!connections.is_connected(11));
        assert!(connections.is_connected(12));
    }
}
