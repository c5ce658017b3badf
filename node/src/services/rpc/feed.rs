//! Heartbeats for feeds, which are streams that never end on their own.
//!
//! A subscriber must be able to tell an idle registry from a node that misses new entries. An idle
//! feed therefore sends heartbeats with the node's position. A node soon ends its idle feeds if it
//! has no quorum or lags behind the leader.
//!
//! Other streams need no heartbeats, because they respond to a request within the request timeout.

use std::time::Duration;

use registry_proto::registry::Stamp;
use tokio::time::Instant;
use tonic::Status;

use crate::raft::{Replica, Unavailable};
use crate::services::rpc::gateway::Gateway;

/// Heartbeat interval of an idle feed. Subscribers are promised a message every 5 s, and the
/// difference leaves a margin for network latency.
pub(in crate::services) const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(3);

/// Tracks when a stream last sent a message.
#[derive(Clone, Copy, Debug, Default)]
pub(in crate::services) struct HeartbeatTimer {
    told_at: Option<Instant>,
}

impl HeartbeatTimer {
    /// Returns whether the stream has not sent any message yet.
    pub(in crate::services) fn is_first(self) -> bool {
        self.told_at.is_none()
    }

    /// Records that a message is being sent.
    pub(in crate::services) fn told(&mut self) {
        self.told_at = Some(Instant::now());
    }

    /// Returns the time since the stream last sent a message.
    pub(in crate::services) fn quiet_for(self) -> Duration {
        self.told_at.map_or(Duration::ZERO, |at| at.elapsed())
    }

    /// Waits for the stream's next data (`news`), and returns `None` if a heartbeat is due first.
    /// At the start of a stream, a heartbeat is due immediately.
    pub(in crate::services) async fn news<T>(self, news: impl Future<Output = T>) -> Option<T> {
        let due_at = self.told_at.map_or_else(Instant::now, |at| at + HEARTBEAT_INTERVAL);
        tokio::time::timeout_at(due_at, news).await.ok()
    }
}

impl Gateway {
    /// Returns the status that ends a feed when this node has no quorum.
    pub(in crate::services) fn cut_off(&self) -> Status {
        self.unavailable(match self.replica {
            Replica::Member(_) => &Unavailable::NoQuorum,
            Replica::Copy(_) => &Unavailable::ReadOnlyCopy,
        })
    }

    /// Fails if this node is a follower that does not keep up with the leader's commits.
    pub(in crate::services) fn must_keep_up(&self) -> Result<(), Status> {
        match self.replica.is_lagging() {
            true => Err(self.unavailable(&Unavailable::Lagging)),
            false => Ok(()),
        }
    }

    /// Returns the response metadata for a heartbeat, and the number of the last event.
    ///
    /// Even a node without a quorum sends a stream's first heartbeat, and the metadata shows that
    /// it is stale.
    ///
    /// # Errors
    /// Fails if this node may not serve reads. After the stream's first heartbeat, it also fails if
    /// this node has no quorum or is lagging.
    pub(in crate::services) async fn heartbeat_stamp(
        &self,
        pulse: HeartbeatTimer,
    ) -> Result<(Stamp, u64), Status> {
        self.must_serve()?;
        if !pulse.is_first() {
            self.must_keep_up()?;
            if self.replica.is_cut_off() {
                return Err(self.cut_off());
            }
        }
        Ok(self.applied_here().await)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::future::{pending, ready};

    use tokio::time::sleep;

    use super::*;
    use crate::services::rpc::reading_tests::methods;

    /// The heartbeat interval that the protos promise.
    const PROMISED: Duration = Duration::from_secs(5);
    /// Tolerance for the paused clock's resolution.
    const TICK: Duration = Duration::from_millis(2);

    #[tokio::test(start_paused = true)]
    async fn a_quiet_stream_speaks_at_once_and_at_least_every_five_seconds() {
        let (begun, mut pulse) = (Instant::now(), HeartbeatTimer::default());
        assert_eq!(pulse.news(ready(7)).await, Some(7), "news that wait go first");
        assert_eq!(pulse.news(pending::<u64>()).await, None);
        assert!(begun.elapsed() < TICK, "a reader learns at once whom it listens to");
        pulse.told();
        for _ in 0..4 {
            assert_eq!(pulse.news(pending::<u64>()).await, None);
            assert!((HEARTBEAT_INTERVAL..PROMISED).contains(&pulse.quiet_for()));
            pulse.told();
        }

        // Sending any other message postpones the next heartbeat.
        let soon = async { sleep(HEARTBEAT_INTERVAL / 2).await };
        assert_eq!(pulse.news(soon).await, Some(()));
        pulse.told();
        let late = async { sleep(HEARTBEAT_INTERVAL * 2).await };
        assert_eq!(pulse.news(late).await, None);
        assert!((HEARTBEAT_INTERVAL..PROMISED).contains(&pulse.quiet_for()));
    }

    /// Every new streaming RPC must be added to one of two lists: `FEEDS` if the stream never ends,
    /// and `ANSWERS` otherwise.
    #[test]
    fn every_stream_is_a_feed_or_answers_what_was_asked() {
        const FEEDS: [&str; 4] = [
            "registry.v1.BackupService/FollowLog",
            "registry.v1.EventService/WatchEvents",
            "registry.v1.PledgeService/WatchPledges",
            "registry.v1.PreTradeService/WatchPreTrade",
        ];
        const ANSWERS: [&str; 7] = [
            "registry.v1.BackupService/FetchBackup",
            "registry.v1.CashService/GetPaymentInstructions",
            "registry.v1.PledgeService/VerifyPledges",
            "registry.v1.SettlementService/DeliverDay",
            "registry.v1.SettlementService/SettleTrades",
            "registry.v1.SettlementService/SubmitSignedTrades",
            "registry.v1.SettlementService/SubmitTrades",
        ];
        let streams = methods().into_iter().filter(|method| method.streams_replies);
        let streams: BTreeSet<String> = streams.map(|method| method.rpc).collect();
        let known = FEEDS.into_iter().chain(ANSWERS).map(str::to_owned).collect();
        assert_eq!(streams, known);
        for feed in methods().iter().filter(|method| FEEDS.contains(&&*method.rpc)) {
            assert!(feed.reply.field.iter().any(|field| field.name() == "stamp"), "{}", feed.rpc);
        }
    }
}
