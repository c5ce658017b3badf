//! Takes a running node with damaged files out of service, so that it can be refilled.
//!
//! Such a node still has all of its data in memory or in intact files, and it may be needed for a
//! quorum. It therefore keeps running until a repair is possible and the other voters can commit
//! without it. Several damaged nodes go one at a time, in the order of their ids.

use std::time::Duration;

use registry_proto::peer::replica_state::Condition;
use registry_wording::error_texts;
use tokio::time::{sleep, timeout};

use super::open::has_peers;
use super::plan::{Obstacle, Report, Round, plan};
use super::survey::Survey;
use crate::raft::Closed;
use crate::raft::consensus::Consensus;
use crate::raft::quorum::is_quorum;

const CHECK_INTERVAL: Duration = Duration::from_secs(1);
const STEP_DOWN_TIMEOUT: Duration = Duration::from_secs(3);

/// Why a running node does not begin its repair yet.
#[error_texts]
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Delay {
    #[error(transparent)]
    Unsafe(#[from] Obstacle),
    #[error("node {0} is being repaired first")]
    OtherFirst(u64),
    #[error("writes would stop without this node")]
    Needed,
}

/// Waits for damage that needs a refill, and then for the moment to restart the node.
pub(super) async fn run(consensus: Consensus) {
    let repair = &consensus.inner.repair;
    let mut was_ready = false;
    loop {
        sleep(CHECK_INTERVAL).await;
        let Some(cause) = repair.scrubber.cause_for_refill() else {
            repair.set_obstacle(repair.scrubber.rewrite_failure());
            was_ready = false;
            continue;
        };
        let delay = check(&consensus).await.err();
        repair.set_obstacle(delay.as_ref().map(ToString::to_string));
        // Check twice. A peer that decided at the same moment has left by the second check.
        if delay.is_none() && was_ready {
            return consensus.close_for(Closed::Repair(cause));
        }
        was_ready = delay.is_none();
        if was_ready {
            // If the transfer fails, the other nodes elect a leader after the restart.
            let _ = timeout(STEP_DOWN_TIMEOUT, consensus.step_down(|_| true)).await;
        }
    }
}

async fn check(consensus: &Consensus) -> Result<(), Delay> {
    let config = &consensus.inner.config;
    // A fenced or superseded node must be replaced, and a refill must not hide that.
    if !has_peers(config) || consensus.serves().is_err() {
        return Err(Obstacle::TooFewIntact.into());
    }
    let mut survey = Survey::new(consensus);
    let (first, second) = (survey.round().await, survey.round().await);
    plan(config.node.id, consensus.inner.log.voted_for(), &first, &second)?;
    check_turn(config.node.id, &second)
}

/// Checks that the cluster can spare node `own` now, and that some peer has undamaged files.
pub(super) fn check_turn(own: u64, round: &Round) -> Result<(), Delay> {
    let first = round.reports.iter().find(|(id, report)| match report.condition {
        Condition::Repairing => true,
        Condition::Damaged => **id < own,
        Condition::Intact | Condition::Unusable | Condition::Unspecified => false,
    });
    if let Some((id, _)) = first {
        return Err(Delay::OtherFirst(*id));
    }
    let has_donor = round.reports.values().any(|report| report.condition == Condition::Intact);
    let newest = round.newest().filter(|_| has_donor).ok_or(Obstacle::TooFewIntact)?;
    let votes = |id: u64| round.reports.get(&id).is_some_and(Report::has_its_log);
    if is_quorum(&newest.voter_sets, votes) { Ok(()) } else { Err(Delay::Needed) }
}
