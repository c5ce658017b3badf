//! Waits until the survivors of a recovery serve again, and collects their signed reports.
//!
//! A survivor can fail while it reopens its storage, for example on a damaged file. The recovery
//! has succeeded all the same once the other survivors have committed its record.

use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use futures::future::join_all;
use registry_client::proto::{GetStatusReply, RecoveryPlan, SignedDocument};
use registry_client::{OperatorClient, hex};
use registry_cluster::recovery::Survey;
use registry_presentation::say;

/// Timeout for the first survivor to resume service.
const SERVING_TIMEOUT: Duration = Duration::from_secs(60);
/// How long to wait for the remaining survivors once service has resumed.
const STRAGGLER_TIMEOUT: Duration = Duration::from_secs(15);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The state of the survivors after they have resumed service.
pub struct RecoveryOutcome {
    pub(super) city: String,
    pub(super) leader_node_id: u64,
    pub(super) log_index: u64,
    /// The number of log entries that a survivor had before the recovery and that are now missing.
    pub(super) missing_entries: u64,
    pub(super) states_agree: bool,
    pub(super) digests: Vec<(String, String)>,
    /// The recovery report that each serving survivor signed.
    pub(super) reports: Vec<SignedDocument>,
    /// The names of the survivors that responded before the recovery, but do not serve now.
    pub(super) not_resumed: Vec<String>,
}

/// A survivor that serves in the new epoch: its endpoint and its status.
type ServingSurvivor<'a> = (&'a str, GetStatusReply);

/// Waits until the recovery is recorded, and for a limited time until every responding survivor has
/// applied that record.
pub(super) async fn serving(
    operator: &OperatorClient,
    survey: &Survey,
    plan: &RecoveryPlan,
) -> Result<RecoveryOutcome> {
    let expected = plan.survivors.len() - survey.absent(plan).len();
    let began = Instant::now();
    let (mut resumed_at, mut at_log_index) = (None, 0);
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        let resumed = poll(operator, survey, plan, at_log_index).await;
        if !resumed.is_empty() {
            let waited = resumed_at.get_or_insert_with(Instant::now).elapsed();
            let needed = needed_reports(expected, plan.survivors.len(), waited);
            if at_log_index > 0 && resumed.len() >= needed {
                let signed = with_reports(operator, &resumed, at_log_index).await;
                if signed.len() >= needed {
                    return Ok(outcome(survey, plan, signed));
                }
            }
            // The next poll compares the state digests at this index.
            at_log_index = resumed.iter().map(|(_, of)| of.applied_log_index).min().unwrap_or(0);
        }
        match resumed_at {
            None if began.elapsed() >= SERVING_TIMEOUT => bail!(say!(
                "the surviving nodes did not resume service within {SERVING_TIMEOUT:?}: read \
                 their logs, and see `registryctl runbook city-lost`; {}",
                describe_silent(operator, survey, plan).await
            )),
            Some(at) if at.elapsed() >= SERVING_TIMEOUT => bail!(
                "the recovery is recorded, but no survivor has signed its report: check `cluster \
                 status`, then run `failover report`"
            ),
            None | Some(_) => {}
        }
    }
}

/// Returns how many signed reports to wait for, when service resumed `waited` ago.
///
/// At first, every responding survivor is awaited. Then a majority of the plan's survivors is
/// enough, which `failover verify-report` requires. Finally one report is enough, because only a
/// majority can have committed the record of the recovery.
fn needed_reports(responding: usize, survivors: usize, waited: Duration) -> usize {
    match waited.as_secs() / STRAGGLER_TIMEOUT.as_secs() {
        0 => responding,
        1 => responding.min(survivors / 2 + 1),
        _ => 1,
    }
}

/// Returns the survivors that have applied the record of the recovery and follow the newest leader.
async fn poll<'a>(
    operator: &OperatorClient,
    survey: &'a Survey,
    plan: &RecoveryPlan,
    at_log_index: u64,
) -> Vec<ServingSurvivor<'a>> {
    let endpoints = plan.survivors.iter().filter_map(|of| survey.endpoint_of(of.node_id));
    let asked = endpoints.map(async |at| Some((at, operator.status(at, at_log_index).await.ok()?)));
    let mut resumed: Vec<ServingSurvivor<'_>> =
        join_all(asked).await.into_iter().flatten().collect();
    resumed.retain(|(_, status)| {
        let epoch = status.topology.as_ref().map_or(0, |topology| topology.recovery_epoch);
        let has_record = status.applied_log_index > plan.last_log_index();
        epoch == plan.recovery_epoch && has_record && status.leader_id > 0
    });
    let leader = resumed.iter().map(|(_, of)| (of.term, of.leader_id)).max().map(|(_, id)| id);
    resumed.retain(|(_, status)| Some(status.leader_id) == leader);
    resumed
}

/// Returns the survivors that sign a report on their state at this log index, with their reports.
async fn with_reports<'a>(
    operator: &OperatorClient,
    resumed: &'a [ServingSurvivor<'_>],
    at_log_index: u64,
) -> Vec<(&'a GetStatusReply, SignedDocument)> {
    let with_digest = resumed.iter().filter(|(_, status)| !status.digest_at_index.is_empty());
    let asked = with_digest.map(async |(at, status)| {
        Some((status, operator.recovery_report(at, at_log_index).await.ok()??))
    });
    join_all(asked).await.into_iter().flatten().collect()
}

fn outcome(
    survey: &Survey,
    plan: &RecoveryPlan,
    signed: Vec<(&GetStatusReply, SignedDocument)>,
) -> RecoveryOutcome {
    let (statuses, reports): (Vec<&GetStatusReply>, _) = signed.into_iter().unzip();
    let digests: Vec<(String, String)> =
        statuses.iter().map(|of| (of.node_name.clone(), hex(&of.digest_at_index))).collect();
    let log_index = statuses.iter().map(|of| of.last_log_index).max().unwrap_or(0);
    let leader_node_id = statuses.first().map_or(0, |of| of.leader_id);
    let leader = plan.survivors.iter().find(|of| of.node_id == leader_node_id);
    let not_resumed = plan.survivors.iter().filter(|survivor| {
        survey.endpoint_of(survivor.node_id).is_some()
            && statuses.iter().all(|status| status.node_id != survivor.node_id)
    });
    RecoveryOutcome {
        city: leader.or(plan.survivors.first()).map(|of| of.city.clone()).unwrap_or_default(),
        leader_node_id,
        log_index,
        missing_entries: plan.last_log_index().saturating_sub(log_index),
        states_agree: digests.windows(2).all(|pair| pair[0].1 == pair[1].1),
        digests,
        reports,
        not_resumed: not_resumed.map(|of| of.node_name.clone()).collect(),
    }
}

/// Names the survivors that do not respond, which are the likely cause of a failed recovery.
async fn describe_silent(
    operator: &OperatorClient,
    survey: &Survey,
    plan: &RecoveryPlan,
) -> String {
    let asked = plan.survivors.iter().map(async |survivor| {
        let responds = match survey.endpoint_of(survivor.node_id) {
            Some(at) => operator.status(at, 0).await.is_ok(),
            None => false,
        };
        (!responds).then_some(survivor.node_name.as_str())
    });
    let silent: Vec<&str> = join_all(asked).await.into_iter().flatten().collect();
    match silent.is_empty() {
        true => "every survivor responds".to_owned(),
        false => say!("these survivors do not respond: {}", silent.join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_survivor_that_does_not_resume_is_awaited_only_for_a_while() {
        let needed =
            |responding, seconds| needed_reports(responding, 3, Duration::from_secs(seconds));
        assert_eq!([0, 14, 15, 29, 30].map(|seconds| needed(3, seconds)), [3, 3, 2, 2, 1]);
        assert_eq!([0, 15, 30].map(|seconds| needed(1, seconds)), [1, 1, 1]);
    }
}
