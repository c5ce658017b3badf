//! Fetches a node's events with several pages in flight, so that later pages arrive while earlier
//! pages are audited. A round trip costs the same for one event as for a page.

use futures::StreamExt as _;
use futures::future::try_join_all;
use futures::stream::FuturesOrdered;
use registry_proto::registry::{
    Event as WireEvent, ListEventsRequest, ListTradesRequest, TradeStatus,
};
use registry_wording::text;
use std::sync::Arc;
use tokio::task::JoinHandle;

use registry_core::error::ClientError;

use crate::auditor::IMPOSSIBLE_COUNT;
use crate::finding::AuditError;
use crate::journal::bytes::DecodeError;
use crate::journal::event::Event;
use crate::journal::trade::{TradeLine, TradeRange};
use crate::live::registry::Registry;

/// Maximum number of pages in flight.
const MAX_PAGES_IN_FLIGHT: usize = 8;
/// Maximum number of events or trades that a node returns in one page.
const PAGE_SIZE: u64 = 1_000;
/// Maximum number of trades that the events of one page may refer to. A page ends before the event
/// that would exceed it.
const TRADES_PER_PAGE: u64 = 8_192;

/// An event as listed by the node, with its decoded form and the current form of the trades that it
/// refers to.
#[derive(Debug)]
pub(crate) struct FetchedEvent {
    pub(crate) wire: WireEvent,
    pub(crate) event: Result<Event, DecodeError>,
    pub(crate) trades: Result<Vec<TradeLine>, AuditError>,
}

/// An ordered stream of pages of events.
#[derive(Debug)]
pub(crate) struct Pages {
    source: Source,
    coming: FuturesOrdered<JoinHandle<Result<Page, AuditError>>>,
    /// Every event up to this number has been requested.
    asked: u64,
    /// The number of events that the node reported, at the log index `as_of`.
    last: u64,
    as_of: u64,
    /// Number of events to request per page. It is adjusted to the number of events that fitted in
    /// the previous page.
    size: u64,
}

/// A page of events, with the last event received, the last event requested, and the node's log
/// index.
#[derive(Debug)]
struct Page {
    events: Vec<FetchedEvent>,
    reached: u64,
    until: u64,
    log_index: u64,
}

impl Pages {
    /// Creates a stream of the events after `event`. It is empty until `extend_to` is called.
    pub(crate) fn behind(source: Source, event: u64) -> Self {
        let coming = FuturesOrdered::new();
        Self { source, coming, asked: event, last: event, as_of: 0, size: PAGE_SIZE }
    }

    /// Records that the journal has `last` events at `log_index`.
    pub(crate) fn extend_to(&mut self, last: u64, log_index: u64) {
        (self.last, self.as_of) = (self.last.max(last), log_index);
    }

    /// Returns the next page, or `None` when all known events have been returned.
    pub(crate) async fn next(&mut self) -> Result<Option<Vec<FetchedEvent>>, AuditError> {
        while self.asked < self.last && self.coming.len() < MAX_PAGES_IN_FLIGHT {
            let until = self.last.min(self.asked + self.size);
            self.coming.push_back(self.source.ask(self.asked, until));
            self.asked = until;
        }
        let Some(page) = self.coming.next().await else { return Ok(None) };
        let Page { events, reached, until, log_index } = page.map_err(|error| {
            // The task panicked, or the runtime is shutting down.
            ClientError::Protocol(text!("cannot read a page of events: {error}"))
        })??;
        if events.is_empty() {
            let as_of = self.as_of;
            if log_index < as_of {
                let text = text!(
                    "the node's events are at log index {log_index}, but an earlier response \
                     was already at {as_of}"
                );
                return Err(ClientError::Protocol(text).into());
            }
            // The node has fewer events than it reported. The caller detects this when it compares
            // the counts.
            (self.coming, self.asked) = (FuturesOrdered::new(), self.last);
            return Ok(None);
        }
        let count = events.len() as u64;
        if reached < until {
            self.coming.push_front(self.source.ask(reached, until));
            self.size = count;
        } else {
            self.size = PAGE_SIZE.min(self.size.max(count + count / 8 + 1));
        }
        Ok(Some(events))
    }
}

/// The registry from which events and trades are read.
#[derive(Clone, Debug)]
pub(crate) struct Source {
    pub(crate) reads: Arc<dyn Registry>,
    pub(crate) consistency: i32,
}

impl Source {
    /// Starts fetching the events after `after`, up to and including `until`.
    fn ask(&self, after: u64, until: u64) -> JoinHandle<Result<Page, AuditError>> {
        let source = self.clone();
        tokio::spawn(async move { source.page(after, until).await })
    }

    async fn page(&self, after_event: u64, until: u64) -> Result<Page, AuditError> {
        let request = ListEventsRequest {
            after_event,
            page_size: u32::try_from(until - after_event).unwrap_or(u32::MAX),
            consistency: self.consistency,
            ..Default::default()
        };
        let reply = self.reads.list_events(request).await?;
        let log_index = reply.stamp.unwrap_or_default().log_index;
        let (mut events, mut reached, mut named) = (Vec::new(), after_event, 0);
        for wire in reply.events {
            let event = Event::from_bytes(&wire.canonical);
            let trades = event.as_ref().map_or(0, |event| range_of(event).map_or(0, |it| it.count));
            if !events.is_empty() && named + trades > TRADES_PER_PAGE {
                break;
            }
            (reached, named) = (wire.event, named + trades);
            events.push(FetchedEvent { wire, event, trades: Ok(Vec::new()) });
        }
        self.add_trades(&mut events).await;
        Ok(Page { events, reached, until, log_index })
    }

    /// Fetches the trades that the events refer to. Consecutive ranges are fetched together.
    async fn add_trades(&self, events: &mut [FetchedEvent]) {
        let ranges: Vec<_> = events
            .iter()
            .enumerate()
            .filter_map(|(at, told)| Some((at, range_of(told.event.as_ref().ok()?)?)))
            .collect();
        let follows = |(_, one): &(usize, TradeRange), (_, next): &(usize, TradeRange)| {
            one.date == next.date && one.first.saturating_add(one.count) == next.first
        };
        for run in ranges.chunk_by(follows) {
            let (Some((first_event, first)), Some((_, last))) = (run.first(), run.last()) else {
                continue;
            };
            let count = last.first.saturating_add(last.count).saturating_sub(first.first);
            match self.trades(TradeRange { count, ..*first }).await {
                Ok(trades) => {
                    let mut trades = trades.into_iter();
                    for (at, range) in run {
                        let count = usize::try_from(range.count).unwrap_or(usize::MAX);
                        events[*at].trades = Ok(trades.by_ref().take(count).collect());
                    }
                }
                Err(error) => events[*first_event].trades = Err(error),
            }
        }
    }

    /// Fetches the current form of the trades in `range`. Returns fewer if the node has no more.
    pub(crate) async fn trades(&self, range: TradeRange) -> Result<Vec<TradeLine>, AuditError> {
        let page = |skipped| {
            let (first, count) = (range.first + skipped, PAGE_SIZE.min(range.count - skipped));
            self.trades_of_page(TradeRange { first, count, ..range })
        };
        let pages = (0..range.count).step_by(PAGE_SIZE as usize).map(page);
        let mut trades = Vec::new();
        for page in try_join_all(pages).await? {
            let is_last = (page.len() as u64) < PAGE_SIZE;
            trades.extend(page);
            if is_last {
                break;
            }
        }
        Ok(trades)
    }

    /// Fetches a range of at most [`PAGE_SIZE`] trades.
    async fn trades_of_page(&self, range: TradeRange) -> Result<Vec<TradeLine>, AuditError> {
        let (mut trades, mut after_sequence) = (Vec::new(), range.first.saturating_sub(1));
        while (trades.len() as u64) < range.count {
            let left = range.count - trades.len() as u64;
            let request = ListTradesRequest {
                date: range.date.to_string(),
                status: TradeStatus::Unspecified.into(),
                after_sequence,
                page_size: u32::try_from(left).unwrap_or_default(),
                consistency: self.consistency,
            };
            let page = self.reads.list_trades(request).await?;
            if page.trades.is_empty() {
                break;
            }
            for record in page.trades {
                after_sequence += 1;
                let trade = record.trade.unwrap_or_default();
                let line = TradeLine::from_wire(&trade).map_err(ClientError::Protocol)?;
                if record.sequence != after_sequence {
                    let found = record.sequence;
                    let text = text!(
                        "the node returned the trade with sequence number {found} instead of \
                         {after_sequence}"
                    );
                    return Err(ClientError::Protocol(text).into());
                }
                trades.push(line);
            }
        }
        Ok(trades)
    }
}

/// Returns the trades that an event refers to, unless their count is impossibly large.
fn range_of(event: &Event) -> Option<TradeRange> {
    event.trades_named().filter(|range| range.count <= IMPOSSIBLE_COUNT)
}
