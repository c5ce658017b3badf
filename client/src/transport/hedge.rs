//! Hedged reads, which keep one unresponsive node from delaying callers for long.
//!
//! A read that gets no prompt response is also sent to a second node, and the slow node is tried
//! last for a while. Writes go to one node at a time.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures::future::{BoxFuture, Either, select};
use tokio::sync::Semaphore;
use tokio::time::Instant;
use tonic::Status;
use tonic::metadata::MetadataMap;

use crate::error::ClientError;
use crate::transport::connect::{Connector, Route};
use crate::transport::leader::{Attempt, Attempts};
use crate::transport::slow_attempts::SlowAttempts;

/// How long a read waits for the first node before it is also sent to a second node.
pub(crate) const HEDGE_DELAY: Duration = Duration::from_millis(300);
/// Maximum number of concurrent hedged reads per connector. When all nodes are slow, doubling the
/// reads would slow them further.
const CONCURRENT_HEDGES_LIMIT: usize = 16;
/// How long a node is tried last after it was slow to respond.
pub(crate) const SLOW_NODE_PENALTY_INTERVAL: Duration = Duration::from_secs(10);

/// A closure that sends one attempt and returns the response metadata. It stores the response body
/// itself, so that the retry loop need not know the body's type.
pub(crate) type SendAttempt<'a> =
    dyn Fn(Attempt) -> BoxFuture<'a, Result<MetadataMap, Status>> + Send + Sync + 'a;

/// The nodes that were recently slow to respond, by endpoint index.
#[derive(Debug)]
pub(crate) struct SlowNodes {
    since: Mutex<BTreeMap<usize, Instant>>,
    /// Whether any node is marked as slow. In the common case no node is, and this flag avoids
    /// taking the lock.
    any: AtomicBool,
    turns: Semaphore,
}

impl Default for SlowNodes {
    fn default() -> Self {
        let (since, any) = (Mutex::default(), AtomicBool::default());
        Self { since, any, turns: Semaphore::new(CONCURRENT_HEDGES_LIMIT) }
    }
}

impl SlowNodes {
    /// Marks a node as slow.
    pub(crate) fn note(&self, node: usize) {
        self.since().insert(node, Instant::now());
        self.any.store(true, Ordering::Release);
    }

    /// Stops treating a node as slow, because it has responded.
    pub(crate) fn clear(&self, node: usize) {
        if self.any.load(Ordering::Acquire) {
            let mut since = self.since();
            since.remove(&node);
            self.any.store(!since.is_empty(), Ordering::Release);
        }
    }

    /// Returns whether a node was recently slow, and should therefore be tried last.
    pub(crate) fn has(&self, node: usize) -> bool {
        self.any.load(Ordering::Acquire)
            && self
                .since()
                .get(&node)
                .is_some_and(|since| since.elapsed() < SLOW_NODE_PENALTY_INTERVAL)
    }

    /// Returns the next node after `node` that is not marked as slow, or simply the next node if
    /// all others are slow.
    pub(crate) fn after(&self, node: usize, nodes: usize) -> usize {
        let mut others = (1..nodes).map(|step| (node + step) % nodes);
        others.find(|other| !self.has(*other)).unwrap_or((node + 1) % nodes)
    }

    /// Clears the oldest mark if every node is slow or unreachable. A call would otherwise try only
    /// the unreachable nodes until a mark expires.
    pub(crate) fn readmit_if_needed(&self, nodes: usize, is_unreachable: impl Fn(usize) -> bool) {
        if !(0..nodes).all(|node| self.has(node) || is_unreachable(node)) {
            return;
        }
        let oldest = (self.since().iter())
            .filter(|(_, since)| since.elapsed() < SLOW_NODE_PENALTY_INTERVAL)
            .min_by_key(|(_, since)| **since)
            .map(|(node, _)| *node);
        if let Some(node) = oldest {
            self.clear(node);
        }
    }

    fn since(&self) -> MutexGuard<'_, BTreeMap<usize, Instant>> {
        self.since.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// An attempt with its result, which is `None` if it timed out.
pub(crate) type Outcome = (Attempt, Option<Result<MetadataMap, Status>>);

impl Attempts<'_> {
    /// Records the outcome of an attempt, and returns whether it succeeded.
    pub(crate) fn take(&mut self, (attempt, answer): Outcome) -> Result<bool, ClientError> {
        match answer {
            Some(Ok(metadata)) => {
                self.connector().heard(&metadata);
                self.connector().hanging().clear(attempt.node);
                return Ok(true);
            }
            Some(Err(status)) => self.failed(&attempt, &status)?,
            None => self.silent(&attempt),
        }
        Ok(false)
    }
}

impl Connector {
    /// Makes one attempt of a read, and a concurrent second attempt if the first is slow.
    pub(crate) async fn hedged<'a>(
        &self,
        attempts: &mut Attempts<'_>,
        first: Attempt,
        slow: &SlowAttempts<'a>,
        ask: &SendAttempt<'a>,
    ) -> Result<bool, ClientError> {
        let node = first.node;
        let mut first = pin!(slow.make(ask, first));
        let turn = pin!(async {
            tokio::time::sleep(HEDGE_DELAY).await;
            self.hanging().turns.acquire().await
        });
        let _turn = match select(first.as_mut(), turn).await {
            Either::Left((answered, _)) => return attempts.take(answered),
            Either::Right((turn, _)) => turn,
        };
        let Some(second) = attempts.beside(node) else { return attempts.take(first.await) };
        let second = pin!(slow.make(ask, second));
        match select(first, second).await {
            Either::Left((answered, second)) => {
                Ok(attempts.take(answered)? || attempts.take(second.await)?)
            }
            Either::Right((answered, first)) => {
                let is_answered = attempts.take(answered)?;
                if is_answered {
                    self.hanging().note(node);
                    self.turn(Route::Any, node, None);
                }
                Ok(is_answered || attempts.take(first.await)?)
            }
        }
    }
}

#[cfg(test)]
#[path = "hedge_tests.rs"]
mod tests;
