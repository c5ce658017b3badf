//! Streams events as they happen, without gaps or duplicates, even if a stream breaks.
//!
//! Every message states the stream's position. A broken stream is reopened after that position at
//! another node.
//!
//! An idle registry sends a heartbeat every few seconds, and a partitioned node ends its stream. A
//! silent stream therefore means that the node is down, and the client moves to another node.

use std::ops::ControlFlow;

use registry_proto::registry::event_service_client::EventServiceClient;
use registry_proto::registry::pledge_service_client::PledgeServiceClient;
use registry_proto::registry::{
    EventFilter, WatchEventsReply, WatchEventsRequest, WatchPledgesRequest,
};
use registry_wording::text;
use tonic::{Response, Status, Streaming};

use super::stream::{self, Ended};
use crate::error::ClientError;
use crate::query::events::in_order;
use crate::transport::connect::{Connector, Route};
use crate::transport::leader::{Attempt, Attempts, Call};

/// Summary of a watch that has ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct WatchReport {
    /// Number of events passed to the caller.
    pub events: u64,
    /// Number of the last event that was scanned. Pass it as `after_event` to resume.
    pub through_event: u64,
    /// Number of times the stream was reopened.
    pub resumptions: u32,
}

/// Where a feed starts. A plain event number converts to a position without a history.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FeedPosition {
    /// The number of the last event that was processed.
    pub after_event: u64,
    /// The `history` of the last reply that had one. A ledger with other events refuses it.
    pub history: String,
}

impl FeedPosition {
    /// Moves the position past a reply.
    pub fn advance(&mut self, reply: &WatchEventsReply) {
        self.after_event = reply.through_event;
        if !reply.history.is_empty() {
            self.history.clone_from(&reply.history);
        }
    }
}

impl From<u64> for FeedPosition {
    fn from(after_event: u64) -> Self {
        Self { after_event, history: String::new() }
    }
}

/// The stream of events to watch.
#[derive(Clone, Debug)]
pub(crate) enum Watched {
    /// The journal's events, optionally filtered.
    Events(Option<EventFilter>),
    /// The events of one bank's pledges.
    Pledges(u32),
}

impl Watched {
    async fn open(
        self,
        attempt: &Attempt,
        FeedPosition { after_event, history }: FeedPosition,
    ) -> Result<Response<Streaming<WatchEventsReply>>, Status> {
        let channel = attempt.channel.clone();
        match self {
            Self::Events(filter) => {
                let request = WatchEventsRequest { after_event, filter, history };
                EventServiceClient::new(channel).watch_events(attempt.stream(request)).await
            }
            Self::Pledges(pledgee_bank) => {
                let request = WatchPledgesRequest { pledgee_bank, after_event, history };
                PledgeServiceClient::new(channel).watch_pledges(attempt.stream(request)).await
            }
        }
    }
}

pub(crate) async fn watch(
    connector: &Connector,
    mut position: FeedPosition,
    watched: Watched,
    mut on_reply: impl FnMut(&WatchEventsReply) -> ControlFlow<()>,
) -> Result<WatchReport, ClientError> {
    let mut report = WatchReport { through_event: position.after_event, ..WatchReport::default() };
    let mut attempts = Attempts::new(connector, Call::read("watch_events"), Route::Any);
    loop {
        let attempt = attempts.next().await?;
        let opening = Box::pin(watched.clone().open(&attempt, position.clone()));
        let stream = stream::read(connector, opening, |reply| {
            if let Err(message) = report.take(reply, matches!(watched, Watched::Events(None))) {
                return ControlFlow::Break(Err(ClientError::Protocol(message)));
            }
            position.advance(reply);
            attempts.progressed(None);
            on_reply(reply).map_break(Ok)
        });
        match Box::pin(stream).await {
            Ended::ByHandler(result) => return result.map(|()| report),
            Ended::ByStatus(status) => attempts.failed(&attempt, &status)?,
            Ended::Silent => attempts.silent(&attempt),
            Ended::Idle => {
                attempts.progressed(None);
                connector.turn(Route::Any, attempt.node, None);
            }
        }
        report.resumptions += 1;
    }
}

impl WatchReport {
    /// Adds a message's events to the report. Fails if the message does not start directly after
    /// the previous message, so that no event is skipped or counted twice.
    fn take(&mut self, reply: &WatchEventsReply, all: bool) -> Result<(), String> {
        let (after, through) = (self.through_event, reply.through_event);
        in_order(&reply.events, after)?;
        let (count, last) = (reply.events.len() as u64, reply.events.last());
        if through < after || last.is_some_and(|last| last.event > through) {
            return Err(text!(
                "the event stream is inconsistent: a message that ends at event {through} \
                 cannot follow event {after}"
            ));
        }
        if all && through != after + count {
            return Err(text!(
                "the event stream has a gap: {count} events that end at event {through} cannot \
                 directly follow event {after}"
            ));
        }
        self.events += count;
        self.through_event = through;
        Ok(())
    }
}
