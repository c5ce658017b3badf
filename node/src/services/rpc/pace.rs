//! Rate limits for participants, so that no participant can starve the exchange.
//!
//! While the node is accepting trades, each participant gets a fixed number of calls per second.
//! Each KiB of response counts as one call, so streams and long pages are throttled too.
//!
//! A call over the limit is delayed rather than refused. A refusal costs as much as most responses,
//! and a flooding client would simply retry.

use std::collections::HashMap;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::Bytes;
use http_body::Frame;
use parking_lot::Mutex;
use tokio::time::{Instant, Sleep, sleep_until};
use tonic::Status;
use tonic::body::Body;

use crate::services::quota::Identity;

/// Burst allowance: an idle caller may immediately make as many calls as its rate allows in this
/// time.
const BURST: Duration = Duration::from_secs(1);
/// Maximum time for which the rate limit delays a call. A call that would have to wait longer is
/// refused after this time.
pub(in crate::services) const LONGEST_WAIT: Duration = Duration::from_secs(2);
const BYTES_PER_CALL: u32 = 1 << 10;
/// When more callers than this are tracked, the idle callers are forgotten.
const MAX_TRACKED_CALLERS: usize = 10_000;

/// The rate limit state of all participants on this node.
pub(in crate::services) struct RateLimits {
    per_call: Duration,
    is_trading: Box<dyn Fn() -> bool + Send + Sync>,
    /// For each caller, the time at which all its calls so far will have been admitted, at the
    /// allowed rate.
    free_at: Mutex<HashMap<String, Instant>>,
}

/// The rate limiter of one participant.
pub(in crate::services) struct RateLimiter {
    all: Arc<RateLimits>,
    caller: String,
}

/// The rate limiter's decision on when a call may run.
#[derive(Debug, PartialEq, Eq)]
pub(in crate::services) enum Turn {
    Now,
    At(Instant),
    Never,
}

impl RateLimits {
    /// Creates the rate limits. Returns `None` if `calls_per_second` is 0, which means unlimited.
    pub(in crate::services) fn new(
        calls_per_second: u32,
        is_trading: impl Fn() -> bool + Send + Sync + 'static,
    ) -> Option<Arc<Self>> {
        let per_call = Duration::from_secs(1).checked_div(calls_per_second)?;
        Some(Arc::new(Self {
            per_call,
            is_trading: Box::new(is_trading),
            free_at: Mutex::default(),
        }))
    }

    /// Returns a participant's rate limiter. Returns `None` for the exchange, officers, auditors
    /// and operators, which have no rate limit.
    pub(in crate::services) fn of(self: &Arc<Self>, caller: &Identity) -> Option<RateLimiter> {
        caller
            .is_participant()
            .then(|| RateLimiter { all: self.clone(), caller: caller.name().to_owned() })
    }
}

impl RateLimiter {
    pub(in crate::services) fn call(&self) -> Turn {
        self.take(self.all.per_call, LONGEST_WAIT)
    }

    fn take(&self, cost: Duration, longest_wait: Duration) -> Turn {
        if !(self.all.is_trading)() {
            return Turn::Now;
        }
        let (now, mut all) = (Instant::now(), self.all.free_at.lock());
        if all.len() > MAX_TRACKED_CALLERS {
            all.retain(|_, free_at| *free_at > now);
        }
        let free_at = all.entry(self.caller.clone()).or_insert(now);
        let wait = free_at.saturating_duration_since(now).saturating_sub(BURST);
        if wait > longest_wait {
            return Turn::Never;
        }
        *free_at = now.max(*free_at) + cost;
        if wait.is_zero() { Turn::Now } else { Turn::At(now + wait) }
    }

    /// Wraps a response body so that it is sent at the caller's rate.
    pub(in crate::services) fn answer(self, body: Body) -> Body {
        Body::new(PacedBody { body, pace: self, has_begun: false, held: None })
    }
}

struct PacedBody {
    body: Body,
    pace: RateLimiter,
    /// Whether the response's first frame was sent. That frame is never delayed, because the call
    /// has already waited for the rate limit.
    has_begun: bool,
    held: Option<(Frame<Bytes>, Pin<Box<Sleep>>)>,
}

impl http_body::Body for PacedBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        loop {
            if let Some((_, turn)) = &mut self.held {
                ready!(turn.as_mut().poll(cx));
                return Poll::Ready(self.held.take().map(|(frame, _)| Ok(frame)));
            }
            let frame = match ready!(Pin::new(&mut self.body).poll_frame(cx)) {
                Some(Ok(frame)) if frame.is_data() => frame,
                other => return Poll::Ready(other),
            };
            let bytes = u32::try_from(frame.data_ref().map_or(0, Bytes::len)).unwrap_or(u32::MAX);
            let cost = self.pace.all.per_call.saturating_mul(bytes) / BYTES_PER_CALL;
            // Limit how much of the caller's rate one frame uses up, so that one large response
            // does not cause the caller's next calls to be refused.
            let turn = self.pace.take(cost.min(LONGEST_WAIT), Duration::MAX);
            match (turn, std::mem::replace(&mut self.has_begun, true)) {
                (Turn::At(at), true) => self.held = Some((frame, Box::pin(sleep_until(at)))),
                _ => return Poll::Ready(Some(Ok(frame))),
            }
        }
    }

    fn is_end_stream(&self) -> bool {
        self.held.is_none() && self.body.is_end_stream()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicBool, Ordering};

    use http_body_util::{BodyExt as _, StreamBody};

    use super::*;
    use crate::security::{Principal, Role};

    fn pace(all: &Arc<RateLimits>, role: Role, name: &str) -> Option<RateLimiter> {
        all.of(&Identity::of(&Principal { role, name: name.to_owned() }))
    }

    #[tokio::test(start_paused = true)]
    async fn who_floods_while_trades_are_taken_waits_and_nobody_else_does() {
        let is_trading = Arc::new(AtomicBool::new(false));
        let asked = is_trading.clone();
        let all = RateLimits::new(10, move || asked.load(Ordering::Relaxed)).expect("a limit");
        let flood = pace(&all, Role::Firm, "17-a").expect("a participant");
        assert!((0..100).all(|_| flood.call() == Turn::Now), "the exchange rests");

        is_trading.store(true, Ordering::Relaxed);
        let turns: Vec<Turn> = (0..32).map(|_| flood.call()).collect();
        let after = |ms| Turn::At(Instant::now() + Duration::from_millis(ms));
        assert!(turns[..11].iter().all(|turn| *turn == Turn::Now));
        assert_eq!(
            (&turns[11], &turns[30], &turns[31]),
            (&after(100), &after(2_000), &Turn::Never)
        );
        let call = |role, name| pace(&all, role, name).map(|pace| pace.call());
        assert_eq!(call(Role::Firm, "17-b"), Some(Turn::Never));
        assert_eq!(call(Role::Bank, "17"), Some(Turn::Now));
        assert_eq!(call(Role::Exchange, "sh"), None);
        tokio::time::advance(Duration::from_secs(3)).await;
        assert_eq!(flood.call(), Turn::Now);
        assert!(RateLimits::new(0, || true).is_none());
    }

    #[tokio::test(start_paused = true)]
    async fn a_stream_leaves_at_the_pace_of_its_bytes() {
        let all = RateLimits::new(10, || true).expect("a limit");
        let frames = (0..41).map(|_| Ok::<_, Status>(Frame::data(Bytes::from(vec![7; 1 << 10]))));
        let stream = Body::new(StreamBody::new(futures::stream::iter(frames)));
        let (began, bank) = (Instant::now(), pace(&all, Role::Bank, "102").expect("a participant"));
        let arrived = bank.answer(stream).collect().await.expect("whole").to_bytes();
        assert_eq!((arrived.len(), began.elapsed().as_secs()), (41 << 10, 3));

        let firm = || pace(&all, Role::Firm, "17").expect("a participant");
        let statement = Body::new(http_body_util::Full::new(Bytes::from(vec![7; 4 << 20])));
        firm().answer(statement).collect().await.expect("whole");
        assert_eq!(firm().call(), Turn::At(Instant::now() + LONGEST_WAIT.saturating_sub(BURST)));
    }
}
