//! Expires items whose deadline has passed. Expiry must go through the log, so the leader proposes
//! an `ExpireDue` command when its clock reaches the next deadline. The same command applies the next
//! part of an approved compliance file.

use std::time::Duration;

use registry_proto::storage::ExpireDue;
use registry_proto::storage::log_command::Command;

use super::clocks::clock::now_ms;
use super::consensus::Consensus;

/// Interval between deadline checks, and so the usual maximum delay of an expiry.
const INTERVAL: Duration = Duration::from_millis(500);

/// Proposes `ExpireDue` whenever this node is the leader and a deadline has passed. Runs until the
/// node stops.
pub(super) async fn run(consensus: Consensus) {
    let own = consensus.inner.config.node.id;
    // The parts of a compliance file follow each other without a pause. Each part has its own log
    // entry, so other commands are applied in between.
    let mut is_applying_file = false;
    loop {
        if !std::mem::take(&mut is_applying_file) {
            tokio::time::sleep(INTERVAL).await;
        }
        if consensus.current_leader() != Some(own) {
            continue;
        }
        let (due, now, has_file) = {
            let view = consensus.ledger().read().await;
            // Neither a new registry nor a restored registry accepts commands before the bootstrap.
            if view.ledger.genesis().is_none() {
                continue;
            }
            (view.ledger.next_due(), view.ledger.ledger_time(), view.ledger.is_applying_files())
        };
        // Ledger time may be ahead of this node's clock, if an earlier leader's clock was faster.
        // Compare the deadline with the later of the two times.
        if due.is_none_or(|due| due.0 > now.0.max(now_ms())) {
            continue;
        }
        match consensus.propose_own(Command::ExpireDue(ExpireDue {})).await {
            Ok(_) => is_applying_file = has_file,
            // The next check, on this leader or the next one, will try again.
            Err(error) => {
                tracing::debug!(%error, "cannot propose the command that expires overdue items")
            }
        }
    }
}
