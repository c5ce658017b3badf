//! Observes the bookings of the cluster's real clients during a drill.
//!
//! The observer follows the journal's feed, which refuses to continue on a ledger that lacks an
//! event that it has delivered. A feed that reaches the journal's end after the drill therefore
//! shows that no observed booking was lost.

use std::ops::ControlFlow;
use std::time::Instant;

use anyhow::{Context as _, Result};
use registry_client::proto::{GetJournalRequest, ListEventsRequest, WatchEventsReply};
use registry_client::{ClientError, FeedPosition, RegistryClient};
use registry_cluster::probe::impatient;
use serde::Serialize;
use tokio::sync::watch;
use tokio::task::JoinHandle;

use crate::rehearsal::PATIENCE;
use crate::session::{BUCKET_MS, since};
use crate::target::Target;

pub(super) struct Traffic {
    registry: RegistryClient,
    observed: watch::Receiver<Observed>,
    task: JoinHandle<ClientError>,
}

#[derive(Default)]
struct Observed {
    position: FeedPosition,
    /// The number of bookings in each message that had some, with the time of its arrival.
    arrivals: Vec<(Instant, usize)>,
}

/// The bookings of all clients during a session. The probes book nothing.
#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct TrafficLine {
    pub(super) events: usize,
    /// The start of each 100 ms bucket that has events, and their number.
    pub(super) arrived: Vec<(u64, usize)>,
}

impl Traffic {
    pub(super) async fn observe(target: &Target) -> Result<Self> {
        let endpoints = target.nodes.iter().map(|node| node.endpoint.clone()).collect();
        let registry = impatient(target.officer()?, endpoints, PATIENCE)?;
        let position = last_event(&registry).await?.into();
        let (tell, observed) = watch::channel(Observed { position, ..Observed::default() });
        let task = tokio::spawn(follow(registry.clone(), tell));
        Ok(Self { registry, observed, task })
    }

    /// Waits until the feed has reached the journal's end, and returns what it has delivered.
    pub(super) async fn finish(mut self, began: Instant) -> Result<TrafficLine> {
        let last = last_event(&self.registry).await?;
        let caught_up = self.observed.wait_for(|observed| observed.position.after_event >= last);
        let caught_up = tokio::time::timeout(PATIENCE, caught_up).await;
        let caught_up = caught_up.context("the feed did not reach the end of the journal")?.is_ok();
        if !caught_up {
            return Err((&mut self.task).await?.into());
        }
        // The feed may have passed that end on a ledger that the failover has discarded.
        let FeedPosition { after_event, history } = self.observed.borrow().position.clone();
        let next = ListEventsRequest { after_event, history, page_size: 1, ..Default::default() };
        self.registry.reads().list_events(next).await?;
        let mut line = TrafficLine::default();
        for (at, events) in &self.observed.borrow().arrivals {
            let bucket = since(began, *at) / BUCKET_MS * BUCKET_MS;
            match line.arrived.last_mut() {
                Some((last, sum)) if *last == bucket => *sum += events,
                _ => line.arrived.push((bucket, *events)),
            }
            line.events += events;
        }
        Ok(line)
    }
}

impl Drop for Traffic {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn last_event(registry: &RegistryClient) -> Result<u64> {
    Ok(registry.reads().get_journal(GetJournalRequest::default()).await?.event_count)
}

/// Follows the journal through outages, and returns the error that ends the feed.
async fn follow(registry: RegistryClient, tell: watch::Sender<Observed>) -> ClientError {
    loop {
        let start = tell.borrow().position.clone();
        let on_reply = |reply: &WatchEventsReply| {
            let is_booking =
                |actor: &str| !actor.starts_with("operator/") && !actor.starts_with("node/");
            let bookings = reply.events.iter().filter(|event| is_booking(&event.actor)).count();
            tell.send_modify(|observed| {
                observed.position.advance(reply);
                observed.arrivals.extend((bookings > 0).then(|| (Instant::now(), bookings)));
            });
            ControlFlow::Continue(())
        };
        match registry.reads().watch_events(start, None, on_reply).await {
            Ok(_) | Err(ClientError::Unavailable { .. }) => {}
            Err(error) => return error,
        }
    }
}
