//! The state of a node's clock, as the node's services see it.

use std::io;
use std::sync::Arc;

use registry_proto::registry::AcceptTimeReply;

use super::clock::time;
use crate::env;
use crate::raft::consensus::Consensus;

/// Ledger time counts as ahead only if it is ahead by more than this, and by more than
/// `raft.clock_ahead_limit_ms`. A smaller lead passes before anybody could react.
const LEDGER_AHEAD_LIMIT_MS: i64 = 60_000;

/// The problems with time that one node sees, apart from a wrong clock on this node alone.
#[derive(Debug, Default)]
pub(crate) struct ClockReport {
    /// How far the wall clock is ahead of the trusted time. It is 0 unless the node holds.
    pub(crate) step_ms: i64,
    /// Whether a majority of the voters has no step and agrees with this node's trusted time.
    pub(crate) is_lone_step: bool,
    /// The downtime that the wall clock shows, if the downtime guard blocks this node.
    pub(crate) blocked_downtime_ms: Option<i64>,
    /// How far ledger time is ahead of the clocks of a majority of the voters.
    pub(crate) ledger_ahead_ms: Option<i64>,
    /// Another city whose clocks are ahead of this node's clock, and by how much.
    pub(crate) city_ahead: Option<(String, i64)>,
}

impl Consensus {
    /// Returns the problems with time that this node sees. Needs no quorum.
    pub(crate) async fn clock_report(&self) -> ClockReport {
        let ledger_ms = self.ledger().read().await.ledger.ledger_time().0;
        let (clock, node, now) = (&self.inner.clock, &self.inner.config.node, time());
        let mut others = self.directory().present();
        others.retain(|member| member.city != node.city);
        let offsets = clock.offsets.lock();
        let city_ahead = others.iter().find_map(|member| {
            let of_city = others.iter().filter(|other| other.city == member.city);
            let by_ms = offsets.behind_group_ms(of_city.map(|other| other.id), clock.limit_ms)?;
            Some((member.city.clone(), by_ms))
        });
        let ledger_ahead_ms = offsets.lead_over_most_ms(ledger_ms - now.now_ms, node.id);
        ClockReport {
            step_ms: now.step_ms(),
            is_lone_step: clock.lone_step_ms().is_some(),
            blocked_downtime_ms: clock.trust.blocked_downtime_ms(now),
            ledger_ahead_ms: ledger_ahead_ms
                .filter(|by_ms| *by_ms > clock.limit_ms.max(LEDGER_AHEAD_LIMIT_MS)),
            city_ahead,
        }
    }

    /// Records an operator's statement that the time is `stated_ms`. See [`super::trust`].
    ///
    /// # Errors
    /// If the accepted time cannot be persisted.
    pub(crate) async fn accept_time(
        &self,
        operator: String,
        stated_ms: i64,
    ) -> io::Result<AcceptTimeReply> {
        let clock = Arc::clone(&self.inner.clock);
        env::blocking(move || clock.trust.accept(operator, stated_ms)).await?
    }
}
