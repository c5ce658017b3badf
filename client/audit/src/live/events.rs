//! Reads a range of events without their trades.

use futures::{Stream, StreamExt as _, stream};
use registry_core::error::ClientError;
use registry_proto::registry::ListEventsRequest;
use registry_wording::text;

use super::PAGE_SIZE;
use super::pages::Source;
use crate::finding::{Finding, Violation};
use crate::journal::event::Event;

const PAGES_IN_FLIGHT: usize = 8;

pub(crate) fn decode_event(bytes: &[u8], number: u64) -> Result<Event, Finding> {
    Event::from_bytes(bytes).map_err(|error| {
        Violation::new("encoding of the event", "a valid event", error).at(number, "")
    })
}

/// Returns the pages of the events after `skipped`, up to and including `last`.
pub(crate) fn event_pages(
    source: &Source,
    skipped: u64,
    last: u64,
) -> impl Stream<Item = Result<Vec<Vec<u8>>, ClientError>> + Send + Unpin {
    stream::iter((skipped..last).step_by(PAGE_SIZE as usize))
        .map(move |after| read_events(source, after, last.min(after + u64::from(PAGE_SIZE))))
        .buffered(PAGES_IN_FLIGHT)
}

/// Reads the canonical bytes of the events after `after`, up to and including `last`.
async fn read_events(
    source: &Source,
    mut after: u64,
    last: u64,
) -> Result<Vec<Vec<u8>>, ClientError> {
    let mut events = Vec::new();
    while after < last {
        let request = ListEventsRequest {
            after_event: after,
            page_size: u32::try_from(last - after).unwrap_or(PAGE_SIZE),
            consistency: source.consistency,
            ..Default::default()
        };
        let next = after + 1;
        for event in source.reads.list_events(request).await?.events {
            if event.event != after + 1 || after == last {
                break;
            }
            after += 1;
            events.push(event.canonical.into());
        }
        if after < next {
            return Err(ClientError::Protocol(text!("the node did not return event {next}")));
        }
    }
    Ok(events)
}
