//! Refills a damaged node with a peer's snapshot and log, and then restarts the node.
//!
//! A node whose log is intact keeps its entries and its vote. It has broken no promise, so it needs
//! only one peer with a ledger, and neither a leader nor a quorum. Without such a peer, it uses its
//! own snapshot if that is intact.
//!
//! The node copies the data itself, before it takes part in Raft again. A leader therefore never
//! sees the node's log shrink, and needs no knowledge of the repair.

use std::collections::BTreeSet;
use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::copy::{self, Source};
use super::plan::{Obstacle, Round, plan};
use super::survey::Survey;
use crate::consensus_types::LeaderId;
use crate::raft::Closed;
use crate::raft::consensus::Consensus;
use crate::raft::progress::durability::Durability;
use crate::storage::LogStore;
use crate::storage::scrub::{Damage, FileKind};

const RETRY_INTERVAL: Duration = Duration::from_millis(500);
/// How long a repair must look impossible before the node exits. Starting peers are unusable for up
/// to five seconds, and other damaged nodes need time to reach the same verdict.
const HOPELESS_TIMEOUT: Duration = Duration::from_secs(10);

/// Tries to refill this node until it succeeds, or until that turns out to be impossible.
pub(super) async fn run(consensus: Consensus, own_vote: Option<LeaderId>) {
    let (config, repair) = (&consensus.inner.config, &consensus.inner.repair);
    let later = repair.lost.iter().flat_map(|lost| &lost.later_members).map(|(id, _)| *id);
    let members: BTreeSet<u64> = config.members.iter().map(|it| it.id).chain(later).collect();
    let (own, storage_id) = (config.node.id, consensus.directory().own_storage_id());
    // A log that was rolled back has intact checksums, but lacks entries that it acknowledged.
    let is_whole = |log: &LogStore| {
        Durability::open(own, consensus.epoch_id(), log.clone())
            .is_ok_and(|it| it.lacks().is_none())
    };
    let mut intact_log = repair.lost.as_ref().and_then(|it| it.intact_log.clone()).filter(is_whole);
    #[cfg(feature = "planted")]
    intact_log.take_if(|_| crate::planted::is(crate::planted::Bug::IntactLogDiscarded));
    let describe = |obstacle: Obstacle| obstacle.describe(|id| consensus.name_of(id));
    let (mut failures, mut hopeless_since) = (0, None);
    let mut hopeless_round = Round::default();
    // If the previous repair used the snapshot, the damage may have come from there.
    let mut may_use_own_snapshot = repair.lost.as_ref().is_some_and(|lost| !lost.follows_repair);
    loop {
        if consensus.enter_missed_epoch(intact_log.as_ref().map(LogStore::last)) {
            let kind = if intact_log.is_some() { FileKind::Ledger } else { FileKind::Log };
            let cause = repair.lost.iter().map(|lost| lost.cause.clone()).collect();
            return consensus.close_for(Closed::Repair(Damage { kind, cause }));
        }
        // Connect anew each time, because the certificates may be renewed during a long wait.
        let mut survey = Survey::new(&consensus);
        survey.discover().await;
        let (first, second) = (survey.round().await, survey.round().await);
        if let Some(log) = &intact_log
            && (failures > 0 || second.ledger_donors(own, &storage_id).is_empty())
            && std::mem::take(&mut may_use_own_snapshot)
        {
            match copy::from_own_snapshot(&consensus, log.clone(), second.highest_vote()).await {
                Ok(()) => return consensus.close_for(Closed::Refilled),
                Err(error) => tracing::warn!(%error, "this node's own snapshot cannot repair it"),
            }
        }
        // A damaged peer that has reached the same verdict exits. Its silence is no reason for hope.
        hopeless_round = second.with_repairing_of(&hopeless_round);
        let is_hopeless = match intact_log {
            Some(_) => hopeless_round.has_no_ledger(own, &members),
            None => hopeless_round.is_hopeless(own, &members),
        };
        if !is_hopeless {
            (hopeless_since, hopeless_round) = (None, Round::default());
        } else if hopeless_since.get_or_insert_with(Instant::now).elapsed() >= HOPELESS_TIMEOUT {
            // Nothing else sets this value.
            let _ = repair.impossible.set(describe(Obstacle::TooFewIntact));
            return;
        }
        let planned = match &intact_log {
            Some(log) => Some(second.ledger_donors(own, &storage_id))
                .filter(|donors| !donors.is_empty())
                .map(|donors| (donors, Source::OwnLog(log.clone(), second.highest_vote())))
                .ok_or(Obstacle::TooFewIntact),
            None => plan(own, own_vote, &first, &second)
                .map(|plan| (plan.donors.clone(), Source::Donor(plan))),
        };
        match planned {
            Err(obstacle) => repair.set_obstacle(Some(describe(obstacle))),
            Ok((donors, source)) => {
                if failures == 0 {
                    repair.set_obstacle(None);
                }
                // The donor's own files may be damaged, so a failed copy moves on to the next donor.
                let donor = donors[failures % donors.len()];
                if let Some(client) = survey.client(donor)
                    && copy::from_donor(&consensus, donor, client, &source).await
                {
                    return consensus.close_for(Closed::Refilled);
                }
                failures += 1;
                // Reading the node's own log may have revealed damage in it.
                if consensus.repair_folders().take_request().is_ok_and(|it| it.is_some()) {
                    intact_log = None;
                }
            }
        }
        sleep(RETRY_INTERVAL).await;
    }
}
