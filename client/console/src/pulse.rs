//! Polls the cluster for three facts: whether it has a quorum, whether the ledger has changed, and
//! the status of each node. All browser tabs share the poll, which runs only while a tab is open.
//!
//! The age of a result is measured with the console's clock, because ledger time does not advance
//! while nothing is booked.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use anyhow::Result;
use registry_client::proto::{Consistency, GetJournalRequest, ListInstrumentTotalsRequest, Stamp};
use registry_client::{Holder, ReadClient};
use registry_command_context::global::Global;
use registry_operator_commands::cluster;
use registry_presentation::language::{self, Language};
use registry_presentation::views::stamp;
use registry_support::clock::now_ms;
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until, timeout};

use crate::menu::STAFF;
use crate::told;

const POLL_INTERVAL: Duration = Duration::from_millis(400);
/// How long the data from a quorum-confirmed read is treated as current, counted from the start of
/// the read. Browsers poll every 0.3 s, so they show a lost quorum within 1.5 s.
const FRESHNESS_TIMEOUT: Duration = Duration::from_millis(1_100);
const READ_TIMEOUT: Duration = Duration::from_secs(2);
/// The longest that an unresponsive node can delay the status of the other nodes.
const STATUS_TIMEOUT: Duration = Duration::from_millis(700);
/// The time without a request from a page after which polling stops.
const IDLE_TIMEOUT: Duration = Duration::from_secs(3);

/// The result of the latest poll of the ledger.
#[derive(Clone, Default)]
pub(crate) struct LedgerStatus {
    /// The time at which the latest read started, or `None` if no quorum confirmed that read. This
    /// is not an `Instant`, because the monotonic clock stops while a laptop sleeps.
    confirmed_at: Option<SystemTime>,
    /// The metadata (stamp) of the latest response, plus the field `as_of_ms`. It is null until the
    /// first response arrives.
    stamp: Option<(Option<Stamp>, i64)>,
    /// A counter that changes whenever the ledger changes in a way that the caller can see.
    pub(super) changes: u64,
    /// The error, if no node responds.
    pub(super) fault: Option<Arc<anyhow::Error>>,
}

impl LedgerStatus {
    /// Returns the metadata of the latest response in the reader's language, or null before the
    /// first response.
    pub(super) fn stamp(&self) -> Value {
        let Some((at, asked_at_ms)) = self.stamp else { return Value::Null };
        let mut shown = stamp(at).into_json().into();
        told::date(&mut shown, asked_at_ms);
        shown
    }

    pub(super) fn is_current(&self) -> bool {
        let age = self.confirmed_at.and_then(|at| at.elapsed().ok());
        age.is_some_and(|age| age <= FRESHNESS_TIMEOUT)
    }
}

pub(crate) struct StatusPoller {
    wanted: watch::Sender<Option<PageActivity>>,
    ledger: watch::Sender<LedgerStatus>,
    /// The latest output of `cluster status`, or null if the console's role may not run that
    /// command.
    cluster: watch::Sender<BTreeMap<Language, Value>>,
    expires_at_ms: watch::Sender<i64>,
}

impl StatusPoller {
    pub(crate) fn new(expires_at_ms: i64) -> Self {
        Self {
            wanted: watch::Sender::new(None),
            ledger: watch::Sender::default(),
            cluster: watch::Sender::default(),
            expires_at_ms: watch::Sender::new(expires_at_ms),
        }
    }

    /// Returns the latest poll result. If polling had stopped because no page was open, it first
    /// waits for a fresh result.
    pub(super) async fn look(&self) -> LedgerStatus {
        let mut ledger = self.ledger.subscribe();
        let now = Instant::now();
        let mut woken_at = now;
        self.wanted.send_modify(|wanted| {
            woken_at = PageActivity::woken_at(*wanted, now);
            *wanted = Some(PageActivity { at: now, woken_at });
        });
        let left = (woken_at + FRESHNESS_TIMEOUT).saturating_duration_since(now);
        let _ = timeout(left, ledger.wait_for(LedgerStatus::is_current)).await;
        self.ledger.borrow().clone()
    }

    /// Waits until a poll shows that the cluster has no quorum or cannot be reached.
    pub(super) async fn lost(&self) {
        while self.look().await.is_current() {
            sleep(POLL_INTERVAL / 4).await;
        }
    }

    pub(crate) fn cluster(&self) -> Value {
        self.cluster.borrow().get(&language::chosen()).cloned().unwrap_or_default()
    }

    /// Returns the expiry time of the TLS certificate in use.
    pub(super) fn expires_at_ms(&self) -> i64 {
        *self.expires_at_ms.borrow()
    }

    pub(super) fn set_expires_at_ms(&self, expires_at_ms: i64) {
        self.expires_at_ms.send_replace(expires_at_ms);
    }

    pub(super) async fn beat(&self, global: &Global, holder: &Holder) -> Infallible {
        let role = holder.role.as_str();
        let sees_nodes = STAFF.contains(&role);
        tokio::select! {
            never = self.while_wanted(POLL_INTERVAL, async || self.read_ledger(global, role).await) => never,
            never = self.while_wanted(POLL_INTERVAL, async || self.ask_nodes(global).await), if sees_nodes => never,
        }
    }

    async fn while_wanted(&self, every: Duration, work: impl AsyncFn()) -> Infallible {
        let mut wanted = self.wanted.subscribe();
        loop {
            let _ = wanted.wait_for(|of| of.is_some_and(|of| of.at.elapsed() < IDLE_TIMEOUT)).await;
            let began = Instant::now();
            Box::pin(work()).await;
            sleep_until(began + every).await;
        }
    }

    async fn read_ledger(&self, global: &Global, role: &str) {
        let (began, began_ms) = (SystemTime::now(), now_ms());
        let (read, confirmed_at) = match position(global, role, Consistency::Linearizable).await {
            Ok(read) => (Ok(read), Some(began)),
            Err(_) => (position(global, role, Consistency::StaleOk).await, None),
        };
        self.ledger.send_modify(|beat| {
            beat.confirmed_at = confirmed_at;
            match read {
                Ok((at, changes)) => {
                    beat.stamp = Some((at, began_ms));
                    (beat.changes, beat.fault) = (changes, None);
                }
                Err(error) => beat.fault = Some(Arc::new(error)),
            }
        });
    }

    async fn ask_nodes(&self, global: &Global) {
        let asked = async {
            let operator = global.operator()?.with_timeout(STATUS_TIMEOUT);
            cluster::observe(&operator, None).await
        };
        let observation = asked.await.ok();
        self.cluster.send_modify(|by_language| {
            for language in [Language::En, Language::Zh] {
                let page = || observation.as_ref().map(|seen| cluster::page(seen).into_json());
                let last = by_language.entry(language).or_default();
                *last = merge_with_last_seen(last, language::reading(language, page), now_ms());
            }
        });
    }
}

/// When a browser last sent a request, and when browsers resumed sending requests after the last
/// idle period.
#[derive(Clone, Copy)]
struct PageActivity {
    at: Instant,
    woken_at: Instant,
}

impl PageActivity {
    fn woken_at(before: Option<Self>, now: Instant) -> Instant {
        before.filter(|of| now - of.at < IDLE_TIMEOUT).map_or(now, |of| of.woken_at)
    }
}

/// Polls the ledger with the cheapest read that `role` may make. Returns the response's metadata
/// (stamp), and a counter that changes whenever the ledger does.
async fn position(
    global: &Global,
    role: &str,
    consistency: Consistency,
) -> Result<(Option<Stamp>, u64)> {
    let reads = ReadClient::new(global.connector()?.with_timeout(READ_TIMEOUT));
    let consistency = consistency.into();
    // These roles may not read the number of events, so detect changes by the Raft log index
    // instead.
    if ["operator", "display", "clearing"].contains(&role) {
        let reply =
            reads.list_instrument_totals(ListInstrumentTotalsRequest { consistency }).await?;
        return Ok((reply.stamp, reply.stamp.map_or(0, |stamp| stamp.log_index)));
    }
    let reply = reads.get_journal(GetJournalRequest { consistency }).await?;
    Ok((reply.stamp, reply.event_count))
}

/// Merges a new cluster status with the previous one. An unresponsive node stays listed, with its
/// last known details and the time when it was last seen. This applies even if no node responds.
fn merge_with_last_seen(before: &Value, status: Option<Value>, now_ms: i64) -> Value {
    let known = before["nodes"].as_array().map(Vec::as_slice).unwrap_or_default();
    let mut status = status.unwrap_or_else(|| {
        let silent =
            |node: &Value| json!({ "endpoint": node["endpoint"], "raft_state": "unreachable" });
        json!({ "nodes": known.iter().map(silent).collect::<Value>() })
    });
    for node in status["nodes"].as_array_mut().into_iter().flatten() {
        if !node["term"].is_null() {
            node["last_seen_ms"] = now_ms.into();
        } else if let Some(earlier) = known.iter().find(|of| of["endpoint"] == node["endpoint"]) {
            for key in ["node_id", "node_name", "city", "last_seen_ms"] {
                if node[key].is_null() || node[key] == "" {
                    node[key] = earlier[key].clone();
                }
            }
        }
    }
    status
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dead_node_stays_listed_with_when_it_was_last_seen() {
        let up = json!({ "endpoint": "a:1", "node_name": "wh-1", "city": "wuhan", "term": 2 });
        let seen = merge_with_last_seen(&Value::Null, Some(json!({ "nodes": [up] })), 100);
        let down = json!({ "endpoint": "a:1", "node_name": "", "city": "", "term": null });
        let silent = merge_with_last_seen(&seen, Some(json!({ "nodes": [down] })), 200);
        let nobody = merge_with_last_seen(&silent, None, 300);
        for status in [&silent, &nobody] {
            let node = &status["nodes"][0];
            assert_eq!((&node["node_name"], &node["city"]), (&json!("wh-1"), &json!("wuhan")));
            assert_eq!(node["last_seen_ms"], 100);
        }
        assert_eq!(nobody["nodes"][0]["raft_state"], "unreachable");
    }

    #[test]
    fn a_confirmation_counts_neither_long_after_it_nor_before_it() {
        let now = SystemTime::now();
        let at =
            |confirmed_at| LedgerStatus { confirmed_at, ..LedgerStatus::default() }.is_current();
        assert!(!at(None));
        assert!(!at(Some(now - FRESHNESS_TIMEOUT * 2)));
        assert!(!at(Some(now + Duration::from_secs(600))), "the clock was put back");
    }
}
