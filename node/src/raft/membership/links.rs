//! Reports the state of this node's connection to each other member, for `registryctl doctor`.

use std::time::Duration;

use futures::future::join_all;
use registry_proto::registry::PeerLink;
use tokio::time::Instant;

use crate::raft::clocks::clock::now_ms;
use crate::raft::clocks::offsets::ClockOffset;
use crate::raft::consensus::Consensus;
use crate::raft::membership::hello::{self, HelloError};

/// Timeout of one probe. It is longer than the timeout for connecting, so that a failure to connect
/// is reported with its cause.
const PROBE_TIMEOUT: Duration = Duration::from_secs(3);
/// The fastest of this many probes counts, because the first probe may include connection setup.
const PROBES: usize = 3;

impl Consensus {
    /// Returns the link to each other member.
    ///
    /// The values come from the periodic hello requests. A member is probed only if those give no
    /// value, which is the case before the bootstrap and for an unreachable member.
    pub(crate) async fn links(&self) -> Vec<PeerLink> {
        let mut members = self.directory().present();
        members.retain(|member| member.id != self.inner.config.node.id);
        let links = members.into_iter().map(async |member| {
            let (node_id, peer_address) = (member.id, member.peer_address);
            let link = PeerLink { node_id, peer_address, ..PeerLink::default() };
            let round_trip = self.inner.peer_health.round_trip(node_id);
            let measured = match round_trip.zip(self.inner.clock.offset_from(node_id)) {
                Some(known) => Ok(known),
                None => self.probe_link(node_id).await,
            };
            match measured {
                Ok((round_trip, offset)) => PeerLink {
                    round_trip_us: u64::try_from(round_trip.as_micros()).unwrap_or(u64::MAX),
                    clock_offset_ms: offset.behind_ms.max(0) - offset.ahead_ms.max(0),
                    ..link
                },
                Err(error) => {
                    PeerLink { rejected: is_rejection(&error), failure: error.to_string(), ..link }
                }
            }
        });
        join_all(links).await
    }

    /// Returns the round-trip time and the clock offset of the fastest probe.
    async fn probe_link(&self, node_id: u64) -> Result<(Duration, ClockOffset), HelloError> {
        let mut fastest = self.probe_once(node_id).await?;
        for _ in 1..PROBES {
            let next = self.probe_once(node_id).await?;
            fastest = std::cmp::min_by_key(fastest, next, |(took, _)| *took);
        }
        Ok(fastest)
    }

    async fn probe_once(&self, node_id: u64) -> Result<(Duration, ClockOffset), HelloError> {
        let (sent, sent_ms) = (Instant::now(), now_ms());
        let reply = hello::ask(self.inner.peers.client(node_id), false, PROBE_TIMEOUT).await?;
        let took = sent.elapsed();
        let took_ms = i64::try_from(took.as_millis()).unwrap_or(i64::MAX);
        Ok((took, ClockOffset::found(sent_ms, took_ms, reply.clock_ms)))
    }
}

/// Returns whether the member or this node rejected the other side. A failed TLS handshake arrives
/// only as text.
fn is_rejection(error: &HelloError) -> bool {
    match error {
        HelloError::Refused(_) => true,
        HelloError::Unreachable(why) => why.contains("certificate") || why.contains("alert"),
        HelloError::Nowhere => false,
    }
}
