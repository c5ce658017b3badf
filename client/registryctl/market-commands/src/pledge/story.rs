//! `pledge show`: the current state of a pledge, and its history.

use anyhow::Result;
use clap::Args;
use registry_client::proto::event::What;
use registry_client::proto::event_filter::About;
use registry_client::proto::{Event, EventFilter, ListEventsRequest};
use registry_client::{ClientError, ReadClient};
use registry_command_context::global::Global;
use registry_command_context::operations;
use registry_presentation::output::{Page, Record};
use registry_presentation::views::stamp;
use registry_presentation::words::BEIJING_TIME;

use super::reads::{PledgeNumber, Verify};
use super::story_view;

/// How many events to read after a pledge event, in order to find the approval that caused it.
const APPROVAL_SEARCH_EVENTS: u32 = 50;

#[derive(Debug, Args)]
pub struct Story {
    #[command(flatten)]
    pledge: PledgeNumber,
}

impl Story {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let verify =
            Verify { pledge: self.pledge, every_node: false, filing_reference: None, code: None };
        let (pledge, (page, at)) = (self.pledge.id(), verify.look(global).await?);
        let page = match steps(global, pledge).await {
            Ok(steps) => page.told("steps", steps).note(BEIJING_TIME.to_owned()),
            Err(error) if is_withheld(&error) => page.note(
                "this pledge's history is not shown: only its parties, the registry and \
                 auditors may see it"
                    .to_owned(),
            ),
            Err(error) => return Err(error.into()),
        };
        Ok(page.stamp(stamp(at)))
    }
}

/// The events of a verified pledge are unknown only to a caller that is not a party to it.
fn is_withheld(error: &ClientError) -> bool {
    operations::is_not_authorised(error)
        || matches!(error, ClientError::Rejected(it) if it.reason == "UNKNOWN_PLEDGE")
}

async fn steps(global: &Global, pledge: u64) -> Result<Vec<Record>, ClientError> {
    let reads = global.reads().map_err(|error| ClientError::Setup(error.to_string()))?;
    let mut steps = Vec::new();
    let filter = EventFilter { about: Some(About::PledgeId(pledge)) };
    let mut events = reads.all_events(0, Some(filter), global.freshness());
    while let Some(event) = events.next().await? {
        let maker = maker(&reads, &event, global.consistency()).await?;
        steps.push(story_view::step(&event, maker.as_deref()));
    }
    Ok(steps)
}

/// Returns the maker of the proposal that caused this event, if the caller may see it.
async fn maker(
    reads: &ReadClient,
    event: &Event,
    consistency: i32,
) -> Result<Option<String>, ClientError> {
    let by_two = match &event.what {
        Some(What::PledgeReleased(of)) => !of.document.is_empty(),
        Some(What::PledgeAmended(of)) => !of.confirmation.is_empty(),
        Some(
            What::PledgeActivated(_)
            | What::PledgeEnforcing(_)
            | What::Frozen(_)
            | What::FreezeLifted(_),
        ) => true,
        _ => false,
    };
    if !by_two {
        return Ok(None);
    }
    let request = ListEventsRequest {
        after_event: event.event,
        page_size: APPROVAL_SEARCH_EVENTS,
        consistency,
        ..Default::default()
    };
    let behind = match reads.list_events(request).await {
        Ok(reply) => reply.events,
        Err(ClientError::Denied { .. }) => return Ok(None),
        Err(error) => return Err(error),
    };
    // The approval event follows the events that it caused, in the same log entry.
    let of_entry = behind.into_iter().take_while(|other| other.log_index == event.log_index);
    let mut approvals = of_entry.filter_map(|other| match other.what {
        Some(What::Approved(approved)) => Some(approved.maker),
        _ => None,
    });
    Ok(approvals.next())
}
