//! Prints events as they occur, one per line.
//!
//! If no node can confirm that the output is up to date, a warning goes to standard error. Users
//! can thus tell an outage from an idle market.

use std::mem::replace;
use std::ops::ControlFlow;
use std::pin::pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::Result;
use clap::Args;
use registry_client::proto::{Event, WatchEventsReply};
use registry_client::{ClientError, FeedPosition, WatchReport};
use registry_presentation::language::say;
use registry_presentation::output::{self, Format, Lines};
use registry_presentation::say;
use registry_presentation::views::event;
use serde_json::json;
use tokio::time::Instant;

/// If no node has confirmed for this long that all events were delivered, the feed is reported as
/// cut off.
const CUT_OFF: Duration = Duration::from_secs(10);
const STALENESS_CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The callback that receives each reply of a watch.
pub(crate) type OnReply = Box<dyn FnMut(&WatchEventsReply) -> ControlFlow<()> + Send>;

/// Where a feed starts.
#[derive(Debug, Args)]
pub(crate) struct Start {
    /// Start after the event with this number; 0 starts with the first event.
    #[arg(long, default_value_t = 0)]
    after: u64,
    /// The last `history` that the JSON output has shown. Give it with --after, so that a ledger
    /// with other events refuses to continue the feed, for example after a split.
    #[arg(long, requires = "after")]
    history: Option<String>,
}

impl Start {
    pub(crate) fn position(&self) -> FeedPosition {
        FeedPosition { after_event: self.after, history: self.history.clone().unwrap_or_default() }
    }
}

/// The state of an event feed.
#[derive(Debug, Default)]
struct Feed {
    /// The latest time up to which all events are known to have been received. `None` until a node
    /// reports how fresh its data is.
    current_at: Option<Instant>,
    through_event: u64,
    is_cut_off: bool,
    /// The error that occurred while printing events.
    failed: Option<anyhow::Error>,
}

impl Feed {
    fn heard(&mut self, reply: &WatchEventsReply, now: Instant) {
        self.through_event = reply.through_event;
        let Some(stamp) = &reply.stamp else { return };
        let age = u64::try_from(stamp.stale_ms).ok().map(Duration::from_millis);
        let current_at = age.and_then(|age| now.checked_sub(age));
        // If the node does not know the age of its data, measure the feed's age from the first
        // reply.
        self.current_at = self.current_at.max(current_at).or(Some(now));
    }

    /// Returns a message if the feed has been cut off or has recovered since the last call.
    fn news(&mut self, now: Instant, format: Format) -> Option<String> {
        let age = now.saturating_duration_since(self.current_at?);
        let is_cut_off = age >= CUT_OFF;
        if replace(&mut self.is_cut_off, is_cut_off) == is_cut_off {
            return None;
        }
        let through = self.through_event;
        let (state, message) = match is_cut_off {
            true => (
                "CUT_OFF",
                say!(
                    "the feed is cut off: for {} s no node could confirm whether there are new \
                     events after event {through}; the feed resumes automatically",
                    age.as_secs()
                ),
            ),
            false => ("CURRENT", "the feed is current again; no event was missed".to_owned()),
        };
        Some(match format {
            Format::Table | Format::Csv => say!("warning: {message}"),
            Format::Json => {
                json!({ "feed": state, "through_event": through, "message": message }).to_string()
            }
        })
    }
}

/// Prints the events of a watch until it fails or the output is closed.
pub(crate) async fn print<W>(format: Format, watch: impl FnOnce(OnReply) -> W) -> Result<()>
where
    W: Future<Output = std::result::Result<WatchReport, ClientError>>,
{
    let feed = Arc::new(Mutex::new(Feed::default()));
    let printed = Arc::clone(&feed);
    let mut lines = Lines::new(format, event::event(&Event::default()));
    let on_reply: OnReply = Box::new(move |reply| {
        let mut feed = lock(&printed);
        feed.heard(reply, Instant::now());
        print_all(reply, format, &mut lines).unwrap_or_else(|error| {
            feed.failed = Some(error);
            ControlFlow::Break(())
        })
    });
    let mut watch = pin!(watch(on_reply));
    let mut looks = tokio::time::interval(STALENESS_CHECK_INTERVAL);
    let ended = loop {
        tokio::select! {
            ended = &mut watch => break ended,
            _ = looks.tick() => {
                if let Some(news) = lock(&feed).news(Instant::now(), format) {
                    output::tell(&say(&news));
                }
            }
        }
    };
    ended?;
    match lock(&feed).failed.take() {
        Some(error) => Err(error),
        None => Ok(()),
    }
}

fn lock(feed: &Mutex<Feed>) -> MutexGuard<'_, Feed> {
    feed.lock().unwrap_or_else(PoisonError::into_inner)
}

fn print_all(
    reply: &WatchEventsReply,
    format: Format,
    lines: &mut Lines,
) -> Result<ControlFlow<()>> {
    for event in &reply.events {
        let record = match format {
            Format::Json => event::event(event).with_detail("history", reply.history.as_str()),
            Format::Table | Format::Csv => event::event(event),
        };
        if lines.print(record)?.is_break() {
            return Ok(ControlFlow::Break(()));
        }
    }
    Ok(ControlFlow::Continue(()))
}

#[cfg(test)]
mod tests {
    use registry_client::proto::Stamp;

    use super::*;

    fn reply(through_event: u64, stale_ms: i64) -> WatchEventsReply {
        let stamp = Some(Stamp { stale: true, stale_ms, ..Default::default() });
        WatchEventsReply { through_event, stamp, ..Default::default() }
    }

    #[test]
    fn a_feed_is_told_to_be_cut_off_once_and_current_once() {
        let (zero, mut feed) = (Instant::now(), Feed::default());
        let at = |seconds| zero + Duration::from_secs(seconds);
        assert_eq!(feed.news(at(60), Format::Table), None, "nobody has said anything yet");
        feed.heard(&reply(7, 40), at(60));
        assert_eq!(feed.news(at(69), Format::Table), None);
        // A node that is cut off reports how stale it is.
        feed.heard(&reply(7, 9_000), at(69));
        let told = feed.news(at(71), Format::Table).expect("a warning");
        assert!(told.contains("cut off: for 11 s") && told.contains("event 7"), "{told}");
        feed.heard(&reply(7, -1), at(72));
        assert_eq!(feed.news(at(90), Format::Table), None, "told already");
        feed.heard(&reply(9, 3), at(95));
        let told = feed.news(at(95), Format::Json).expect("news");
        let told: serde_json::Value = serde_json::from_str(&told).expect("one object");
        assert_eq!((&told["feed"], &told["through_event"]), (&json!("CURRENT"), &json!(9)));
    }

    #[test]
    fn nodes_that_give_no_sign_of_life_are_not_taken_for_lost() {
        let (now, mut feed) = (Instant::now(), Feed::default());
        feed.heard(&WatchEventsReply { through_event: 7, ..Default::default() }, now);
        assert_eq!(feed.news(now + CUT_OFF * 9, Format::Table), None);
    }
}
