//! Bounds the work that queries cause, so that no reader slows settlement.
//!
//! Each kind of query has a lane with a limited number of concurrent queries. One participant gets
//! only a part of a lane, and waiting callers take turns. While trades are being settled, a lane also
//! has a budget of working time per second, of which one participant gets half.
//!
//! A query over a limit waits and is never refused here. Some writes read the ledger after they were
//! applied, and a refusal would then report a booked write as not applied.

use std::collections::HashMap;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::Bytes;
use http_body::Frame;
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, sleep};
use tonic::Status;
use tonic::body::Body;

use crate::raft::ReadPriority;
use crate::services::quota::Identity;

/// Concurrent scans of all institutions together. Each may need hundreds of megabytes and a core.
const INSTITUTION_SCANS: usize = 4;
/// An idle budget permits the work of this period immediately.
const BURST: Duration = Duration::from_secs(1);
/// The most that one piece of work takes from a lane's shared budget. The caller's own budget pays
/// in full, so that a single expensive query delays its caller and hardly anybody else.
const LONGEST_SHARED_CHARGE: Duration = Duration::from_millis(50);
/// The most that one piece of work takes from its caller's budget. Work is measured as elapsed time,
/// so a pause of the machine would otherwise count.
const LONGEST_CHARGE: Duration = Duration::from_secs(1);
/// When a lane tracks more callers than this, it forgets the idle callers.
const TRACKED_CALLERS_LIMIT: usize = 10_000;

tokio::task_local! {
    /// The participant whose call is being served. It is not set for institutions.
    static PARTICIPANT: Identity;
}

/// A kind of query. Each kind has its own lane, so that cheap queries never wait behind costly ones.
#[derive(Clone, Copy, Debug)]
pub(in crate::services) enum QueryKind {
    /// Reads a bounded amount, such as one account or one page of a list.
    Lookup,
    /// Reads the next events for a subscription.
    Feed,
    /// Reads history, or much more data than it returns.
    Scan,
}

impl QueryKind {
    /// Returns how many queries may run concurrently for all participants, and for one of them.
    fn concurrency(self) -> (usize, usize) {
        match self {
            Self::Lookup | Self::Feed => (4, 2),
            Self::Scan => (8, 1),
        }
    }

    /// Returns the estimated work of a query that happens outside its turn: TLS, HTTP/2 and, except
    /// for a feed, the quorum round.
    fn overhead(self) -> Duration {
        match self {
            Self::Lookup | Self::Scan => Duration::from_micros(100),
            Self::Feed => Duration::from_micros(50),
        }
    }
}

/// A number of permits, and a budget of working time.
struct Share {
    permits: Arc<Semaphore>,
    /// The time at which the work so far will have been paid for.
    paid_at: Mutex<Instant>,
}

impl Share {
    fn new(permits: usize) -> Arc<Self> {
        Arc::new(Self {
            permits: Arc::new(Semaphore::new(permits)),
            paid_at: Instant::now().into(),
        })
    }

    async fn permit(&self) -> Option<OwnedSemaphorePermit> {
        // Acquiring cannot fail, because the semaphore is never closed.
        self.permits.clone().acquire_owned().await.ok()
    }

    fn charge(&self, time: Duration) {
        let mut paid_at = self.paid_at.lock();
        *paid_at = Instant::now().max(*paid_at) + time;
    }

    fn delay(&self) -> Duration {
        self.paid_at.lock().saturating_duration_since(Instant::now()).saturating_sub(BURST)
    }
}

struct Lane {
    shared: Arc<Share>,
    callers: Mutex<HashMap<Identity, Arc<Share>>>,
}

/// Decides when each query runs.
pub(in crate::services) struct QueryScheduler {
    /// Each lane's budget. 0 means no limit.
    ms_per_second: u32,
    is_trading: Box<dyn Fn() -> bool + Send + Sync>,
    lanes: [Lane; 3],
    institution_scans: Arc<Share>,
}

/// The right to run one query. Dropping it lets the next waiting query start.
pub(in crate::services) struct Turn {
    /// `None` for an institution, whose work is not limited.
    budgets: Option<Budgets>,
    _permits: [Option<OwnedSemaphorePermit>; 2],
}

struct Budgets {
    scheduler: Arc<QueryScheduler>,
    caller: Arc<Share>,
    shared: Arc<Share>,
}

impl QueryScheduler {
    pub(in crate::services) fn new(
        ms_per_second: u32,
        is_trading: impl Fn() -> bool + Send + Sync + 'static,
    ) -> Arc<Self> {
        let lane = |kind: QueryKind| Lane {
            shared: Share::new(kind.concurrency().0),
            callers: Mutex::default(),
        };
        Arc::new(Self {
            ms_per_second,
            is_trading: Box::new(is_trading),
            lanes: [QueryKind::Lookup, QueryKind::Feed, QueryKind::Scan].map(lane),
            institution_scans: Share::new(INSTITUTION_SCANS),
        })
    }

    /// Waits until the current call's caller may run a query of this kind.
    pub(in crate::services) async fn turn(self: &Arc<Self>, kind: QueryKind) -> Turn {
        let Ok(caller) = PARTICIPANT.try_with(|caller| self.share_of(caller, kind)) else {
            let permit = match kind {
                QueryKind::Scan => self.institution_scans.permit().await,
                QueryKind::Lookup | QueryKind::Feed => None,
            };
            return Turn { budgets: None, _permits: [permit, None] };
        };
        let shared = self.lanes[kind as usize].shared.clone();
        // A caller pays its own debt before it queues for the lane, so that it blocks nobody else.
        let own_permit = caller.permit().await;
        self.wait(caller.delay()).await;
        let shared_permit = shared.permit().await;
        self.wait(shared.delay()).await;
        let budgets = Some(Budgets { scheduler: self.clone(), caller, shared });
        let turn = Turn { budgets, _permits: [own_permit, shared_permit] };
        turn.charge(kind.overhead());
        turn
    }

    /// Returns the priority of the current call's quorum round. It is low for a participant while
    /// trades are being settled.
    pub(in crate::services) fn read_priority(&self) -> ReadPriority {
        let is_limited = self.ms_per_second > 0 && PARTICIPANT.try_with(|_| ()).is_ok();
        if is_limited && (self.is_trading)() { ReadPriority::Low } else { ReadPriority::Normal }
    }

    fn share_of(&self, caller: &Identity, kind: QueryKind) -> Arc<Share> {
        let mut callers = self.lanes[kind as usize].callers.lock();
        if let Some(share) = callers.get(caller) {
            return share.clone();
        }
        if callers.len() >= TRACKED_CALLERS_LIMIT {
            callers.retain(|_, share| Arc::strong_count(share) > 1 || !share.delay().is_zero());
        }
        callers.entry(caller.clone()).or_insert_with(|| Share::new(kind.concurrency().1)).clone()
    }

    /// Waits for `delay`, or until trading ends.
    async fn wait(&self, mut delay: Duration) {
        while let Some(step) = self.next_step(&mut delay) {
            sleep(step).await;
        }
    }

    /// Takes the next step off `delay`. Returns `None` if the wait is over.
    fn next_step(&self, delay: &mut Duration) -> Option<Duration> {
        let step = BURST.min(*delay);
        *delay -= step;
        (!step.is_zero() && (self.is_trading)()).then_some(step)
    }
}

impl Turn {
    /// Counts `work` against the caller's budget and the lane's budget.
    pub(in crate::services) fn charge(&self, work: Duration) {
        let Some(Budgets { scheduler, caller, shared }) = &self.budgets else { return };
        let price = |work: Duration| (work * 1_000).checked_div(scheduler.ms_per_second);
        let prices = price(work.min(LONGEST_CHARGE)).zip(price(work.min(LONGEST_SHARED_CHARGE)));
        if let Some((own_price, shared_price)) = prices.filter(|_| (scheduler.is_trading)()) {
            caller.charge(2 * own_price);
            shared.charge(shared_price);
        }
    }

    /// Runs `work`, and counts the time that it takes.
    pub(in crate::services) fn measure<T>(&self, work: impl FnOnce() -> T) -> T {
        let began = Instant::now();
        let result = work();
        self.charge(began.elapsed());
        result
    }

    /// Waits until the budgets permit more work. Call this between the steps of a long query.
    pub(in crate::services) async fn rest(&self) {
        let Some(Budgets { scheduler, caller, shared }) = &self.budgets else { return };
        scheduler.wait(caller.delay().max(shared.delay())).await;
    }

    /// Like [`Self::rest`], but blocks the thread. The thread must not hold a lock.
    pub(in crate::services) fn rest_blocking(&self) {
        let Some(Budgets { scheduler, caller, shared }) = &self.budgets else { return };
        let mut delay = caller.delay().max(shared.delay());
        while let Some(step) = scheduler.next_step(&mut delay) {
            std::thread::sleep(step);
        }
    }
}

/// Runs a call's handler, and later its response stream, so that their queries count as the queries
/// of `participant`.
pub(in crate::services) async fn on_behalf_of<E>(
    participant: Identity,
    handler: impl Future<Output = Result<tonic::codegen::http::Response<Body>, E>>,
) -> Result<tonic::codegen::http::Response<Body>, E> {
    let response = PARTICIPANT.scope(participant.clone(), handler).await?;
    Ok(response.map(|body| Body::new(ParticipantBody { body, participant })))
}

struct ParticipantBody {
    body: Body,
    participant: Identity,
}

impl http_body::Body for ParticipantBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        PARTICIPANT.sync_scope(self.participant.clone(), || Pin::new(&mut self.body).poll_frame(cx))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }
}

#[cfg(test)]
#[path = "scheduler_tests.rs"]
mod tests;
