//! An asynchronous iterator that reads events page by page.

use std::collections::VecDeque;

use registry_proto::registry::{Consistency, Event, EventFilter, ListEventsRequest, Stamp};
use registry_wording::text;

use crate::FeedPosition;
use crate::error::ClientError;
use crate::roles::reads::ReadClient;

const PAGE_SIZE: u32 = 1_000;

/// Iterates over events, fetching them in pages. Created by [`ReadClient::all_events`].
#[derive(Clone, Debug)]
pub struct EventPages {
    reads: ReadClient,
    filter: Option<EventFilter>,
    consistency: Consistency,
    /// Number of the last event that has been scanned.
    after_event: u64,
    history: String,
    page: VecDeque<Event>,
    stamp: Option<Stamp>,
    ended: bool,
}

impl EventPages {
    pub(crate) fn new(
        reads: ReadClient,
        FeedPosition { after_event, history }: FeedPosition,
        filter: Option<EventFilter>,
        consistency: Consistency,
    ) -> Self {
        let page = VecDeque::new();
        Self { reads, filter, consistency, after_event, history, page, stamp: None, ended: false }
    }

    /// Returns the response metadata of the last page. If that page was a stale read, later events
    /// may exist.
    #[must_use]
    pub fn stamp(&self) -> Option<&Stamp> {
        self.stamp.as_ref()
    }

    /// Returns the next event, or `None` after the last event that currently exists.
    ///
    /// # Errors
    /// Same as [`ReadClient::list_events`]. Calling again resumes after the last event.
    pub async fn next(&mut self) -> Result<Option<Event>, ClientError> {
        while self.page.is_empty() && !self.ended {
            let request = ListEventsRequest {
                after_event: self.after_event,
                page_size: PAGE_SIZE,
                history: self.history.clone(),
                filter: self.filter.clone(),
                consistency: self.consistency.into(),
                ..Default::default()
            };
            let reply = self.reads.list_events(request).await?;
            in_order(&reply.events, self.after_event).map_err(ClientError::Protocol)?;
            if self.filter.is_none() {
                self.check_complete(&reply.events).map_err(ClientError::Protocol)?;
            }
            self.ended = reply.next_after_event <= self.after_event;
            self.after_event = self.after_event.max(reply.next_after_event);
            self.page = reply.events.into();
            (self.stamp, self.history) = (reply.stamp, reply.history);
        }
        Ok(self.page.pop_front())
    }

    /// Checks that a page of unfiltered events skips no event number.
    fn check_complete(&self, events: &[Event]) -> Result<(), String> {
        match events.iter().zip(self.after_event + 1..).find(|(event, due)| event.event != *due) {
            Some((_, due)) => Err(text!("event {} is missing from the node's response", due)),
            None => Ok(()),
        }
    }
}

/// Checks that the event numbers are greater than `after_event` and strictly ascending.
pub(crate) fn in_order(events: &[Event], after_event: u64) -> Result<(), String> {
    let mut last = after_event;
    for event in events {
        if event.event <= last {
            return Err(text!("event {} arrived out of order, after event {last}", event.event));
        }
        last = event.event;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use registry_proto::registry::ListEventsReply;

    use super::*;
    use crate::transport::connect::Connector;
    use crate::transport::fake_node::{FakeNode, Script};

    #[tokio::test]
    async fn a_page_with_a_gap_is_an_error() {
        let node = FakeNode::start(Script {
            list_events: Box::new(|_| {
                let events = [1, 2, 4].map(|event| Event { event, ..Default::default() }).into();
                Ok(ListEventsReply {
                    stamp: None,
                    events,
                    next_after_event: 0,
                    history: String::new(),
                })
            }),
            ..Default::default()
        })
        .await;
        let reads = ReadClient::new(Connector::plaintext(&[node.address], Duration::from_secs(5)));
        let mut events = reads.all_events(0, None, Consistency::Linearizable);
        let error = events.next().await.expect_err("a gap").to_string();
        assert!(error.contains("event 3 is missing"), "{error}");
    }
}
