//! The facts about a loan that only its pledge's history tells.

use registry_client::proto::event::What;
use registry_client::proto::event_filter::About;
use registry_client::proto::{Consistency, Event, EventFilter, Pledge, PledgeStatus};
use registry_client::{ClientError, ReadClient};

pub(super) async fn events(
    reads: &ReadClient,
    pledge_id: u64,
    freshness: Consistency,
) -> Result<Vec<Event>, ClientError> {
    let filter = EventFilter { about: Some(About::PledgeId(pledge_id)) };
    let mut pages = reads.all_events(0, Some(filter), freshness);
    let mut events = Vec::new();
    while let Some(event) = pages.next().await? {
        events.push(event);
    }
    Ok(events)
}

/// Returns whether an insurer has paid the lender, and now holds the claim of a pledge in default.
pub(crate) async fn is_taken_over(
    reads: &ReadClient,
    pledge: &Pledge,
    freshness: Consistency,
) -> Result<bool, ClientError> {
    if !matches!(pledge.status(), PledgeStatus::Defaulted | PledgeStatus::Enforcing) {
        return Ok(false);
    }
    let events = events(reads, pledge.pledge_id, freshness).await?;
    Ok(events.iter().any(|it| matches!(it.what, Some(What::ClaimTakenOver(_)))))
}
