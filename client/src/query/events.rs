//! An asynchronous iterator that reads events page by page.

use std::collections::VecDeque;

use registry_proto::registry::{
    Consistency, Event, EventFilter, ListEventsReply, ListEventsRequest, Stamp,
};
use registry_wording::text;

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
    page: VecDeque<Event>,
    stamp: Option<Stamp>,
    ended: bool,
}

impl EventPages {
    pub(crate) fn new(
        reads: ReadClient,
        after_event: u64,
        filter: Option<EventFilter>,
        consistency: Consistency,
    ) -> Self {
        let page = VecDeque::new();
        Self { reads, filter, consistency, after_event, page, stamp: None, ended: false }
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
                filter: self.filter.clone(),
                consistency: self.consistency.into(),
                ..Default::default()
            };
            let mut reply = self.reads.list_events(request).await?;
            in_order(&reply.events, self.after_event).map_err(ClientError::Protocol)?;
            if self.filter.is_none() {
                self.without_gap(&mut reply)?;
            }
            self.ended = reply.next_after_event <= self.after_event;
            self.after_event = self.after_event.max(reply.next_after_event);
            self.page = reply.events.into();
            self.stamp = reply.stamp;
        }
        Ok(self.page.pop_front())
    }

    /// Truncates a page at the first missing event number. Nodes of older releases may omit events
    /// from the middle of a page, but return them when they are requested again.
    fn without_gap(&self, reply: &mut ListEventsReply) -> Result<(), ClientError> {
        let due = self.after_event + 1..;
        let good = reply.events.iter().zip(due).take_while(|(event, due)| event.event == *due);
        let good = good.count();
        if good < reply.events.len() {
            reply.events.truncate(good);
            let last = reply.events.last().map(|event| event.event);
            reply.next_after_event = last.ok_or_else(|| {
                ClientError::Protocol(text!(
                    "event {} is missing from the node's response",
                    self.after_event + 1
                ))
            })?;
        }
        Ok(())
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

    /// Nodes of older releases occasionally omitted events from a page.
    #[tokio::test]
    async fn events_that_a_node_leaves_out_are_asked_for_again() {
        const EVENTS: u64 = 45;
        let node = FakeNode::start(Script {
            list_events: Box::new(|request| {
                let behind = request.after_event + 1..=EVENTS;
                let mut page: Vec<Event> =
                    behind.take(7).map(|event| Event { event, ..Default::default() }).collect();
                if page.len() > 4 {
                    page.remove(3);
                }
                let last = page.last().map_or(0, |event| event.event);
                let next_after_event = if page.len() >= 6 { last } else { 0 };
                Ok(ListEventsReply { stamp: None, events: page, next_after_event })
            }),
            ..Default::default()
        })
        .await;
        let connector = Connector::plaintext(&[node.address], Duration::from_secs(5));
        let reads = ReadClient::new(connector);
        let mut events = reads.all_events(0, None, Consistency::Linearizable);
        for number in 1..=EVENTS {
            assert_eq!(events.next().await.expect("a page").map(|event| event.event), Some(number));
        }
        assert_eq!(events.next().await.expect("the end"), None);
    }
}
