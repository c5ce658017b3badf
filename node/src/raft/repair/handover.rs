//! Takes a running node with damaged files out of service, so that it can be refilled.
//!
//! Such a node still has all of its data in memory or in intact files, and it may be needed for a
//! quorum. It therefore keeps running until a repair is possible and the other voters can commit
//! without it. Several damaged nodes go one at a time, in the order of their ids. A node whose log
//! was deleted leaves at once, because its acknowledgements are no longer true.

use std::time::Duration;

use registry_proto::peer::replica_state::Condition;
use tokio::time::{sleep, timeout};

use super::open::has_peers;
use super::plan::{Obstacle, Report, Round, plan};
use super::survey::Survey;
use crate::env::blocking;
use crate::raft::Closed;
use crate::raft::consensus::Consensus;
use crate::raft::quorum::is_quorum;
use crate::storage::SnapshotStore;
use crate::storage::repair::RepairFolders;
use crate::storage::scrub::{FileKind, Presence, Scope};

const CHECK_INTERVAL: Duration = Duration::from_secs(1);
const STEP_DOWN_TIMEOUT: Duration = Duration::from_secs(3);

/// Waits for damage that needs a refill, and then for the moment to restart the node.
pub(super) async fn run(consensus: Consensus, snapshots: SnapshotStore) {
    let repair = &consensus.inner.repair;
    let (mut was_ready, mut was_present) = (false, Presence::Complete);
    loop {
        sleep(CHECK_INTERVAL).await;
        let (data, snapshots) = (consensus.inner.config.node.data_dir.clone(), snapshots.clone());
        let looked = blocking(move || {
            (Presence::of(&data, &snapshots), RepairFolders::of(&data).requested())
        });
        let Ok((presence, reported)) = looked.await else { return };
        *repair.scrubber.reported.lock() = reported;
        if std::mem::replace(&mut was_present, presence) != presence {
            repair.scrubber.request(Scope::Metadata);
        }
        let Some(damage) = repair.scrubber.cause_for_refill() else {
            repair.set_obstacle(repair.scrubber.rewrite_failure());
            was_ready = false;
            continue;
        };
        let intact_log = (!damage.kind.is_part_of_log()).then(|| consensus.log_end());
        if presence == Presence::LogDeleted || consensus.enter_missed_epoch(intact_log) {
            return consensus.close_for(Closed::Repair(damage));
        }
        let delay = check(&consensus, damage.kind).await.err();
        repair.set_obstacle(delay.map(|it| it.describe(|id| consensus.name_of(id))));
        // Check twice. A peer that decided at the same moment has left by the second check.
        if delay.is_none() && was_ready {
            return consensus.close_for(Closed::Repair(damage));
        }
        was_ready = delay.is_none();
        if was_ready {
            // If the transfer fails, the other nodes elect a leader after the restart.
            let _ = timeout(STEP_DOWN_TIMEOUT, consensus.step_down(|_| true)).await;
        }
    }
}

async fn check(consensus: &Consensus, kind: FileKind) -> Result<(), Obstacle> {
    let config = &consensus.inner.config;
    // A fenced or superseded node must be replaced, and a refill must not hide that.
    if !has_peers(config) || consensus.serves().is_err() {
        return Err(Obstacle::TooFewIntact);
    }
    let mut survey = Survey::new(consensus);
    let (first, second) = (survey.round().await, survey.round().await);
    if kind.is_part_of_log() {
        plan(config.node.id, consensus.inner.log.voted_for(), &first, &second)?;
    }
    check_turn(config.node.id, &second)
}

/// Checks that the cluster can spare node `own` now, and that some peer has undamaged files.
pub(super) fn check_turn(own: u64, round: &Round) -> Result<(), Obstacle> {
    let first = round.reports.iter().find(|(id, report)| match report.condition {
        Condition::Repairing => true,
        Condition::Damaged => **id < own,
        Condition::Intact | Condition::Unusable | Condition::Unspecified => false,
    });
    if let Some((id, _)) = first {
        return Err(Obstacle::OtherFirst(*id));
    }
    let has_donor = round.reports.values().any(|report| report.condition == Condition::Intact);
    let newest = round.newest().filter(|_| has_donor).ok_or(Obstacle::TooFewIntact)?;
    let votes = |id: u64| round.reports.get(&id).is_some_and(Report::has_its_log);
    // If writes have stopped anyway, as after the loss of a city, waiting would only delay a failover.
    let is_needed = !is_quorum(&newest.voter_sets, votes)
        && is_quorum(&newest.voter_sets, |id| id == own || votes(id));
    if is_needed { Err(Obstacle::Needed) } else { Ok(()) }
}
