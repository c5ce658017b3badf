//! Closes both directions of a leader's append stream together.
//!
//! HTTP/2 keeps sending requests after the responses are dropped. Openraft opens no new stream to a
//! member until the previous request stream is dropped, and that stream may be blocked on reading
//! entries or on flow control.

use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use futures::future::{Either, select};
use futures::{Stream, StreamExt as _, stream};
use parking_lot::Mutex;
use tokio::sync::watch;
use tonic::Status;

/// A request stream that ends when the matching [`Ends`] guard is dropped, even if the stream is
/// not being polled.
pub(in crate::raft) struct Requests<S>(Arc<Mutex<Open<S>>>);

/// A guard that ends the matching [`Requests`] stream when it is dropped.
pub(in crate::raft) struct Ends<S>(Arc<Mutex<Open<S>>>);

struct Open<S> {
    requests: Option<S>,
    waiting: Option<Waker>,
}

pub(in crate::raft) fn ending<S>(requests: S) -> (Requests<S>, Ends<S>) {
    let open = Arc::new(Mutex::new(Open { requests: Some(requests), waiting: None }));
    (Requests(open.clone()), Ends(open))
}

impl<S: Stream + Unpin> Stream for Requests<S> {
    type Item = S::Item;

    fn poll_next(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<S::Item>> {
        let mut open = self.0.lock();
        let Some(requests) = &mut open.requests else { return Poll::Ready(None) };
        let next = requests.poll_next_unpin(context);
        open.waiting = next.is_pending().then(|| context.waker().clone());
        next
    }
}

impl<S> Drop for Ends<S> {
    fn drop(&mut self) {
        let (requests, waiting) = {
            let mut open = self.0.lock();
            (open.requests.take(), open.waiting.take())
        };
        drop(requests);
        if let Some(waiting) = waiting {
            waiting.wake();
        }
    }
}

/// Yields a follower's responses until `let_go` signals that the follower lags too far, and then
/// yields an error. Merely ending the stream would make openraft open a new stream and continue.
pub(in crate::raft) fn until_closed<T, S>(
    answers: impl Stream<Item = Result<T, Status>> + Unpin,
    let_go: watch::Receiver<()>,
    ends: Ends<S>,
) -> impl Stream<Item = Result<T, Status>> {
    stream::unfold(Some((answers, let_go, ends)), |open| async move {
        let (mut answers, mut let_go, ends) = open?;
        let answer = match select(answers.next(), pin!(let_go.changed())).await {
            Either::Left((answer, _)) => answer?,
            Either::Right(_) => {
                let why = "the node lags so far that the log entries it needs are no longer retained: \
                     it will be sent a snapshot";
                return Some((Err(Status::aborted(why)), None));
            }
        };
        Some((answer, Some((answers, let_go, ends))))
    })
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;
    use tokio::sync::mpsc;
    use tokio_stream::wrappers::ReceiverStream;

    use super::*;

    #[tokio::test]
    async fn requests_end_with_their_answers_also_in_the_middle_of_waiting() {
        let (sender, receiver) = mpsc::channel(2);
        let (mut requests, ends) = ending(ReceiverStream::new(receiver));
        let (let_go, is_let_go) = watch::channel(());
        let answers = stream::iter([Ok(1), Ok(2)]).chain(stream::pending());
        let mut answers = Box::pin(until_closed(answers, is_let_go, ends));
        sender.send(7).await.expect("it is open");
        assert_eq!(requests.next().await, Some(7));
        let next = tokio::spawn(async move { requests.next().await });
        assert_eq!(answers.next().await.expect("an answer").expect("no error"), 1);
        assert_eq!(answers.next().await.expect("an answer").expect("no error"), 2);
        assert!(answers.next().now_or_never().is_none(), "nobody is let go");
        assert!(!sender.is_closed());

        let_go.send_replace(());
        let ended = answers.next().await.expect("an answer");
        assert_eq!(ended.expect_err("an error").code(), tonic::Code::Aborted);
        assert!(sender.is_closed(), "the requests were dropped");
        assert_eq!(next.await.expect("no panic"), None);
        assert!(answers.next().await.is_none());
    }

    #[tokio::test]
    async fn answers_that_end_are_no_error() {
        let (_let_go, is_let_go) = watch::channel(());
        let (mut requests, ends) = ending(stream::pending::<()>());
        let answers = stream::iter([Ok(1)]);
        let answers: Vec<_> = until_closed(answers, is_let_go, ends).collect().await;
        assert!(matches!(answers[..], [Ok(1)]));
        assert!(requests.next().await.is_none());
    }
}
