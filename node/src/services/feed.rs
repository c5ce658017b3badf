//! Streams without an end. Whoever reads one must be able to tell a quiet registry from a
//! node that is cut off: while there is nothing else to tell, a message says how far the
//! node is, and from a node that is cut off there are none for long.
//!
//! Every other stream answers what was asked, and within the time of a request.

use std::time::Duration;

use registry_proto::registry::Stamp;
use tokio::time::Instant;
use tonic::Status;

use crate::raft::{Replica, Unavailable};
use crate::services::gateway::Gateway;

/// A quiet stream says something so often: readers are promised 5 s, and the way to them
/// takes time as well.
pub(super) const SIGN_OF_LIFE: Duration = Duration::from_secs(3);

/// When a stream last said something.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Pulse {
    told_at: Option<Instant>,
}

impl Pulse {
    /// Whether the stream has said nothing at all yet.
    pub(super) fn is_first(self) -> bool {
        self.told_at.is_none()
    }

    /// A message goes out now.
    pub(super) fn told(&mut self) {
        self.told_at = Some(Instant::now());
    }

    /// Since the last message.
    pub(super) fn quiet_for(self) -> Duration {
        self.told_at.map_or(Duration::ZERO, |at| at.elapsed())
    }

    /// The news, if there are any before a sign of life is due: at the beginning of a
    /// stream that is at once.
    pub(super) async fn news<T>(self, news: impl Future<Output = T>) -> Option<T> {
        let due_at = self.told_at.map_or_else(Instant::now, |at| at + SIGN_OF_LIFE);
        tokio::time::timeout_at(due_at, news).await.ok()
    }
}

impl Gateway {
    /// Why a feed ends when this node is cut off.
    pub(super) fn cut_off(&self) -> Status {
        self.unavailable(match self.replica {
            Replica::Member(_) => &Unavailable::NoQuorum,
            Replica::Copy(_) => &Unavailable::ReadOnlyCopy,
        })
    }

    /// A sign of life, and the number of the last event there is. The first one of a stream
    /// comes from a node that is cut off, too, and says so by its age: clients of the first
    /// release go on trying when every node gives one.
    ///
    /// # Errors
    /// When this node is cut off, or what it knows does not count.
    pub(super) async fn sign_of_life(&self, pulse: Pulse) -> Result<(Stamp, u64), Status> {
        self.must_serve()?;
        match pulse.is_first() || !self.replica.is_cut_off() {
            true => Ok(self.applied_here().await),
            false => Err(self.cut_off()),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::future::{pending, ready};

    use tokio::time::sleep;

    use super::*;
    use crate::services::reading_tests::methods;

    /// What the protos say.
    const PROMISED: Duration = Duration::from_secs(5);
    /// Of the paused clock.
    const TICK: Duration = Duration::from_millis(2);

    #[tokio::test(start_paused = true)]
    async fn a_quiet_stream_speaks_at_once_and_at_least_every_five_seconds() {
        let (begun, mut pulse) = (Instant::now(), Pulse::default());
        assert_eq!(pulse.news(ready(7)).await, Some(7), "news that wait go first");
        assert_eq!(pulse.news(pending::<u64>()).await, None);
        assert!(begun.elapsed() < TICK, "a reader learns at once whom it listens to");
        pulse.told();
        for _ in 0..4 {
            assert_eq!(pulse.news(pending::<u64>()).await, None);
            assert!((SIGN_OF_LIFE..PROMISED).contains(&pulse.quiet_for()));
            pulse.told();
        }

        // Whatever else is told puts the sign off.
        let soon = async { sleep(SIGN_OF_LIFE / 2).await };
        assert_eq!(pulse.news(soon).await, Some(()));
        pulse.told();
        let late = async { sleep(SIGN_OF_LIFE * 2).await };
        assert_eq!(pulse.news(late).await, None);
        assert!((SIGN_OF_LIFE..PROMISED).contains(&pulse.quiet_for()));
    }

    /// A new stream belongs to one side or the other.
    #[test]
    fn every_stream_is_a_feed_or_answers_what_was_asked() {
        const FEEDS: [&str; 3] = [
            "registry.v1.BackupService/FollowLog",
            "registry.v1.EventService/WatchEvents",
            "registry.v1.PledgeService/WatchPledges",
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
