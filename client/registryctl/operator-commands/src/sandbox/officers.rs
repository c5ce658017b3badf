//! `sandbox --play-officers`: takes the officers' routine steps, so that a participant's program can
//! run from start to end without a person.

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::time::Duration;

use anyhow::Result;
use registry_client::TwoOfficers;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    DayRequest, DayState, ListPledgesRequest, OpenDayRequest, PledgeActivation, PledgeStatus,
};
use registry_command_context::exit;
use registry_presentation::output;

use super::{clock, days};

const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// The pause after a step has failed. The ledger stores every rejection, so retries must be rare.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);

/// Takes each step as soon as it is possible, until the future is dropped.
pub(super) async fn play(officers: &TwoOfficers, clock_ahead_ms: i64) -> Infallible {
    tokio::select! {
        never = repeat(async || Box::pin(advance_day(officers, clock_ahead_ms)).await) => never,
        never = repeat(async || Box::pin(activate_accepted(officers)).await) => never,
    }
}

/// Repeats a step, and reports each of its errors once.
async fn repeat(step: impl AsyncFn() -> Result<()>) -> Infallible {
    let mut reported = BTreeSet::new();
    loop {
        let Err(error) = step().await else {
            tokio::time::sleep(POLL_INTERVAL).await;
            continue;
        };
        let error = error.context("a step of the sandbox's officers failed and will be retried");
        let message = exit::message(&error);
        if reported.insert(message.clone()) {
            output::note(&message);
        }
        tokio::time::sleep(RETRY_INTERVAL).await;
    }
}

/// Takes the next step of the latest settlement day, if that step belongs to an officer.
async fn advance_day(officers: &TwoOfficers, clock_ahead_ms: i64) -> Result<()> {
    let registry = officers.maker();
    let day = days::latest(registry.reads()).await?;
    let request = DayRequest { request_id: String::new(), date: day.date.clone() };
    let next = days::next_to_settle(&day)?;
    match day.state() {
        DayState::Closed => drop(registry.clear_day(request).await?),
        // Held trades and objections need a person's decision.
        _ if day.held_count > 0 || day.open_objections > 0 => {}
        DayState::Delivered if day.statements_issued => drop(registry.finalize_day(request).await?),
        DayState::Delivered => drop(registry.issue_statements(request).await?),
        DayState::Final if next <= clock::today(clock_ahead_ms) => {
            let opening = OpenDayRequest { date: next.to_string(), ..Default::default() };
            registry.open_day(opening).await?;
        }
        _ => {}
    }
    Ok(())
}

/// Activates every pledge that a bank has accepted. A pledge that cannot be activated does not hold
/// up the later pledges.
async fn activate_accepted(officers: &TwoOfficers) -> Result<()> {
    let mut request = ListPledgesRequest { open_only: true, ..Default::default() };
    let mut outcome = Ok(());
    loop {
        let page = officers.maker().reads().list_pledges(request).await?;
        for pledge in page.pledges.into_iter().filter_map(|line| line.pledge) {
            if pledge.status() == PledgeStatus::Accepted {
                outcome = outcome.and(activate(officers, pledge.pledge_id, pledge.version).await);
            }
        }
        if page.next_after_pledge_id == 0 {
            return outcome;
        }
        request.after_pledge_id = page.next_after_pledge_id;
    }
}

/// Activates a pledge under the filing reference `sandbox-` and its number.
pub(super) async fn activate(officers: &TwoOfficers, pledge_id: u64, version: u32) -> Result<()> {
    let filing_reference = format!("sandbox-{pledge_id}");
    let activation = PledgeActivation { pledge_id, version, filing_reference };
    Box::pin(officers.pledge_step("", Command::PledgeActivation(activation))).await?;
    Ok(())
}
