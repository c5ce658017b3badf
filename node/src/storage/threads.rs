//! The threads that own the databases. The process must not exit before they have closed them,
//! because RocksDB's cleanup at exit can crash while a database is open.

use std::pin::pin;
use std::sync::Arc;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use futures::channel::oneshot;
use futures::executor::block_on;
use futures::future::{self, Either};
use parking_lot::Mutex;

use crate::env::simulation;

struct Running {
    handle: JoinHandle<()>,
    /// A channel that disconnects when the thread ends.
    alive: mpsc::Receiver<()>,
    give_up: oneshot::Sender<()>,
}

/// Every storage thread of one node. Clones share the list.
#[derive(Clone)]
pub(crate) struct StorageThreads {
    running: Arc<Mutex<Vec<Running>>>,
}

impl Default for StorageThreads {
    fn default() -> Self {
        let threads = Self { running: Arc::default() };
        #[cfg(test)]
        of_tests::join_later(&threads);
        threads
    }
}

impl StorageThreads {
    /// Starts a named thread for `work`. In a simulation, which is single-threaded, it spawns a
    /// task instead.
    pub(super) fn spawn(
        &self,
        name: &str,
        work: impl Future<Output = ()> + Send + 'static,
    ) -> std::io::Result<()> {
        if simulation().is_some() {
            tokio::spawn(work);
            return Ok(());
        }
        let ((lives, alive), (give_up, given_up)) = (mpsc::channel(), oneshot::channel());
        let handle = thread::Builder::new().name(name.to_owned()).spawn(move || {
            let _lives = lives;
            let given_up = async {
                if given_up.await.is_err() {
                    future::pending::<()>().await;
                }
            };
            // `work` is polled before the stop signal, so the thread stops only when it has no
            // queued work.
            if let Either::Right(_) = block_on(future::select(pin!(work), pin!(given_up))) {
                tracing::warn!(
                    thread = thread::current().name(),
                    "stopped an idle storage thread, although a handle to it still existed"
                );
            }
        })?;
        self.running.lock().push(Running { handle, alive, give_up });
        Ok(())
    }

    /// Lets every thread finish its queued work, and waits until it has closed its database. Call
    /// this after all tasks have ended.
    ///
    /// It does not wait for the threads' job senders to be dropped, because a reference cycle can
    /// keep a sender alive after its runtime has ended.
    pub(crate) fn join_when_idle(&self) {
        self.join_within(Duration::ZERO);
    }

    /// Like [`Self::join_when_idle`], but first waits up to five seconds per thread for running
    /// tasks to end.
    #[cfg(test)]
    pub(crate) fn join(&self) {
        self.join_within(Duration::from_secs(5));
    }

    fn join_within(&self, patience: Duration) {
        for Running { handle, alive, give_up } in std::mem::take(&mut *self.running.lock()) {
            if alive.recv_timeout(patience) == Err(RecvTimeoutError::Timeout) {
                let _ended_meanwhile = give_up.send(());
            }
            if handle.join().is_err() {
                tracing::error!("a storage thread panicked");
            }
        }
    }
}

/// Makes each test wait for its storage threads to close their databases. Otherwise the process
/// could exit during a close, and abort after all tests had passed.
#[cfg(test)]
mod of_tests {
    use std::cell::RefCell;

    use super::StorageThreads;

    #[derive(Default)]
    struct Started(RefCell<Vec<StorageThreads>>);

    impl Drop for Started {
        fn drop(&mut self) {
            self.0.take().iter().for_each(StorageThreads::join);
        }
    }

    thread_local! {
        /// The storage threads that the test on this thread started. They are joined when this
        /// value is dropped, which is after the test's runtime has ended and before the harness
        /// finishes the test.
        static STARTED: Started = Started::default();
    }

    pub(super) fn join_later(threads: &StorageThreads) {
        STARTED.with(|started| started.0.borrow_mut().push(threads.clone()));
    }

    #[test]
    fn a_test_s_thread_ends_after_the_storage_that_it_started() {
        let (work, open) = futures::channel::oneshot::channel::<()>();
        let (closed, closes) = std::sync::mpsc::channel();
        let test = std::thread::spawn(move || {
            let closing = async move {
                let _ended = open.await;
                // Close slowly, so that the test fails unless the spawning thread waits for this
                // storage thread.
                std::thread::sleep(std::time::Duration::from_millis(50));
                closed.send(()).expect("somebody waits");
            };
            StorageThreads::default().spawn("closing", closing).expect("a thread");
            drop(work);
        });
        test.join().expect("it ends");
        closes.try_recv().expect("closed before");
    }

    #[test]
    fn a_sender_that_is_never_dropped_keeps_no_thread_and_loses_no_work() {
        let (left_over, mut jobs) = tokio::sync::mpsc::unbounded_channel();
        let (done, finished) = std::sync::mpsc::channel();
        let threads = StorageThreads::default();
        let work = async move {
            while let Some(job) = jobs.recv().await {
                std::thread::sleep(std::time::Duration::from_millis(20));
                done.send(job).expect("somebody waits");
            }
        };
        threads.spawn("writer", work).expect("a thread");
        for job in 1..=3 {
            left_over.send(job).expect("it runs");
        }
        threads.join_when_idle();
        assert_eq!(finished.try_iter().collect::<Vec<_>>(), [1, 2, 3]);
    }
}
