//! Records which writes a job has in flight, so that a program that is interrupted can name their
//! request ids, including the random ids that this library chose.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::Poll;

use crate::error::{ClientError, is_decided_by_log};

tokio::task_local! {
    static CURRENT: WriteTracker;
}

/// The outcomes of a job's writes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct WriteSummary {
    /// The request ids of the writes whose outcome is unknown. For a stream of trade chunks, only
    /// the id of the first unacknowledged chunk is included.
    pub unresolved: BTreeSet<String>,
    /// The request id of the write that was acknowledged last.
    pub last_applied: Option<String>,
    /// Whether the last write got a rejection that is recorded in the Raft log. A retry with the
    /// same request id gets the same rejection.
    pub has_final_rejection: bool,
}

/// Observes the writes of a job. Clones share their records, so another thread can read them.
#[derive(Clone, Debug, Default)]
pub struct WriteTracker(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    summary: WriteSummary,
    is_stopped: bool,
    /// Whether a write was held back because the tracker is stopped.
    has_blocked_write: bool,
}

impl WriteTracker {
    /// Runs a job and records its writes. Writes of tasks that the job spawns are not recorded.
    pub fn track<F: Future>(&self, job: F) -> impl Future<Output = F::Output> + use<F> {
        CURRENT.scope(self.clone(), job)
    }

    /// Runs a job until it is about to send its first write with a request id, and then drops it.
    /// Returns the job's result if it ends without such a write.
    ///
    /// A program can use this to check its input before a person confirms the write.
    pub async fn until_first_write<F: Future>(job: F) -> Option<F::Output> {
        let tracker = Self::default();
        tracker.state().is_stopped = true;
        let mut job = std::pin::pin!(tracker.track(job));
        std::future::poll_fn(|context| match job.as_mut().poll(context) {
            Poll::Pending if tracker.state().has_blocked_write => Poll::Ready(None),
            polled => polled.map(Some),
        })
        .await
    }

    /// Returns the outcomes of the writes so far.
    #[must_use]
    pub fn summary(&self) -> WriteSummary {
        self.state().summary.clone()
    }

    /// Returns the summary of the writes so far, and blocks all later writes indefinitely. The
    /// summary therefore stays complete while the program reports it and exits.
    #[must_use]
    pub fn stop(&self) -> WriteSummary {
        let mut state = self.state();
        state.is_stopped = true;
        state.summary.clone()
    }

    /// Records a write as unresolved. Returns false if the write must not be sent.
    fn try_begin(&self, request_id: &str) -> bool {
        let mut state = self.state();
        if !state.is_stopped {
            state.summary.unresolved.insert(request_id.to_owned());
        }
        state.has_blocked_write = state.is_stopped;
        !state.is_stopped
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns whether the running job's writes are held back instead of being sent.
pub(crate) fn blocks_writes() -> bool {
    CURRENT.try_with(|tracker| tracker.state().is_stopped).unwrap_or(false)
}

/// One write of a tracked job. If it is dropped before `end` is called, the write's outcome stays
/// recorded as unknown.
pub(crate) struct TrackedWrite(Option<(WriteTracker, String)>);

impl TrackedWrite {
    /// Records that a write is starting. Call this before the first attempt. A call without a
    /// request id is not recorded.
    pub(crate) async fn begin(request_id: &str) -> Self {
        let tracker = CURRENT.try_with(WriteTracker::clone).ok();
        let Some(tracker) = tracker.filter(|_| !request_id.is_empty()) else { return Self(None) };
        if !tracker.try_begin(request_id) {
            std::future::pending::<()>().await;
        }
        Self(Some((tracker, request_id.to_owned())))
    }

    /// Records that a stream's write was applied, and that `next_id` is now its first
    /// unacknowledged write. `next_id` is empty at the end of the stream.
    pub(crate) fn advance(&mut self, next_id: &str) {
        let Some((tracker, request_id)) = self.0.take() else { return };
        if !next_id.is_empty() {
            tracker.state().summary.unresolved.insert(next_id.to_owned());
            self.0 = Some((tracker.clone(), next_id.to_owned()));
        }
        Self(Some((tracker, request_id))).end(None);
    }

    /// Records how the call ended.
    pub(crate) fn end(self, error: Option<&ClientError>) {
        let Some((tracker, request_id)) = self.0 else { return };
        if matches!(error, Some(ClientError::Unknown { .. } | ClientError::Protocol(_))) {
            return;
        }
        let summary = &mut tracker.state().summary;
        summary.unresolved.remove(&request_id);
        summary.has_final_rejection = error.is_some_and(is_decided_by_log);
        if error.is_none() {
            summary.last_applied = Some(request_id);
        }
    }
}
