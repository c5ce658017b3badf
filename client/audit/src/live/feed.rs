//! Streams a node's events in order up to a log index, and restores amended trades to their
//! original form.

use std::collections::VecDeque;
use std::sync::Arc;

use registry_proto::registry::event_filter::About;
use registry_proto::registry::{
    EventFilter, GetJournalReply, GetJournalRequest, ListEventsRequest,
};
use registry_wording::text;

use super::pages::{FetchedEvent, Pages, Source};
use registry_core::error::ClientError;

use crate::finding::{AuditError, Finding, Violation};
use crate::journal::code::Date;
use crate::journal::event::{Event, EventKind};
use crate::journal::trade::{TradeLine, TradeRange};
use crate::live::registry::Registry;
use crate::settlement::originals::Originals;

const PAGE_SIZE: u32 = 1_000;

/// Prefetches a node's events for a consumer.
#[derive(Debug)]
pub(crate) struct Feed {
    source: Source,
    pages: Pages,
    ready: VecDeque<FetchedEvent>,
    /// The log index at which the node last reported its event count. `pages` can fetch all events
    /// up to that index.
    complete_at: u64,
    originals: Originals,
}

impl Feed {
    /// Creates a feed of the events after the event number `event`.
    pub(crate) fn behind(reads: &Arc<dyn Registry>, consistency: i32, event: u64) -> Self {
        let source = Source { reads: Arc::clone(reads), consistency };
        Self {
            pages: Pages::behind(source.clone(), event),
            source,
            ready: VecDeque::new(),
            complete_at: 0,
            originals: Originals::default(),
        }
    }

    /// Fetches the size and root of the node's journal, and extends the feed to that size.
    pub(crate) async fn journal(&mut self) -> Result<GetJournalReply, ClientError> {
        let Source { reads, consistency } = &self.source;
        let journal = reads.get_journal(GetJournalRequest { consistency: *consistency }).await?;
        let log_index = journal.stamp.unwrap_or_default().log_index;
        if log_index < self.complete_at {
            let at = self.complete_at;
            let text = text!(
                "the node's journal is at log index {log_index}, but an earlier response was \
                 already at {at}"
            );
            return Err(ClientError::Protocol(text));
        }
        self.complete_at = log_index;
        self.pages.extend_to(journal.event_count, log_index);
        Ok(journal)
    }

    /// Returns the next event, or `None` if there is no further event up to `log_index`.
    pub(crate) async fn next_through(
        &mut self,
        log_index: u64,
    ) -> Result<Option<FetchedEvent>, AuditError> {
        while self.ready.is_empty() {
            if let Some(page) = self.pages.next().await? {
                self.ready.extend(page);
            } else if self.complete_at >= log_index {
                return Ok(None);
            } else {
                self.look(log_index).await?;
            }
        }
        let due = self.ready.front().is_some_and(|told| told.wire.log_index <= log_index);
        Ok(if due { self.ready.pop_front() } else { None })
    }

    /// Returns whether a trade is amended by any event that the caller has not yet taken from the
    /// feed.
    pub(crate) async fn amends_through(&mut self, log_index: u64) -> Result<bool, AuditError> {
        self.look(log_index).await?;
        while let Some(page) = self.pages.next().await? {
            self.ready.extend(page);
        }
        let amends = |told: &FetchedEvent| {
            told.event
                .as_ref()
                .is_ok_and(|event| matches!(event.what, EventKind::TradeAmended { .. }))
        };
        Ok(self.ready.iter().any(amends))
    }

    /// Refreshes the journal's size. Fails if the node is behind `log_index`, which an earlier
    /// response reported.
    async fn look(&mut self, log_index: u64) -> Result<(), ClientError> {
        let at = self.journal().await?.stamp.unwrap_or_default().log_index;
        if at < log_index {
            let text = text!(
                "the node's events are at log index {at}, but an earlier response was already \
                 at {log_index}"
            );
            return Err(ClientError::Protocol(text));
        }
        Ok(())
    }

    /// Restores `trades` to their original form, using the amendments read so far.
    pub(crate) fn undo_amendments(&self, range: TradeRange, trades: &mut [TradeLine]) {
        self.originals.restore(range, trades);
    }

    /// Reads a day's amendments after `event`, skipping those already read.
    pub(crate) async fn read_amendments(
        &mut self,
        event: &Event,
        date: Date,
    ) -> Result<(), AuditError> {
        // A trade can be amended only after its acceptance, so start at that event.
        let mut after = self.originals.read_through.get(&date).copied().unwrap_or(event.number);
        loop {
            let request = ListEventsRequest {
                after_event: after,
                page_size: PAGE_SIZE,
                filter: Some(EventFilter { about: Some(About::Date(date.to_string())) }),
                consistency: self.source.consistency,
                ..Default::default()
            };
            let page = self.source.reads.list_events(request).await?;
            for wire in page.events {
                let amended = Event::from_bytes(&wire.canonical);
                self.originals.note(&amended.map_err(|error| unreadable(wire.event, error))?);
                after = after.max(wire.event);
            }
            after = after.max(page.next_after_event);
            self.originals.read_through.insert(date, after);
            if page.next_after_event == 0 {
                return Ok(());
            }
        }
    }
}

fn unreadable(event: u64, error: crate::DecodeError) -> Finding {
    Violation::new("encoding of the event", "a valid event", error).at(event, "")
}
