//! One stream per node, shared by all callers of a connector.
//!
//! A request on a shared stream costs only two messages, which is much cheaper than a separate RPC.
//! Each request still has its own response and its own retries.

use std::collections::{HashMap, VecDeque};
use std::mem::take;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::task::{Context, Poll};
use std::time::Duration;

use futures::future::BoxFuture;
use futures::stream::{BoxStream, Stream};
use registry_proto::registry::Refusal;
use registry_wording::text;
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;
use tonic::{Code, Extensions, Request, Response, Status, Streaming};

use crate::error::{Failure, classify};
use crate::transport::leader::Attempt;
use crate::transport::ticket::{AttemptChannel, Ticket};

/// Maximum number of requests queued for one stream.
const QUEUE: usize = 4_096;
/// How long a stream accepts new requests before a new stream replaces it. A node checks the TLS
/// certificate, cluster id and recovery epoch when a stream opens, so replacing the stream repeats
/// those checks.
const STREAM_RENEWAL_INTERVAL: Duration = Duration::from_secs(10);

/// A stream of requests. It is a newtype because, with a bare trait object, the compiler cannot
/// prove that the call is `Send`.
pub(crate) struct Requests<Q>(BoxStream<'static, Q>);

impl<Q> Stream for Requests<Q> {
    type Item = Q;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Q>> {
        self.0.as_mut().poll_next(context)
    }
}

pub(crate) type Opened<Q> = Result<Response<Streaming<<Q as StreamedRequest>::Item>>, Status>;

/// A request type that can be sent over a stream, on which the node responds in order.
pub(crate) trait StreamedRequest: Sized + Send + 'static {
    /// The message that the node sends for each request.
    type Item: Send;
    type Reply: Send;

    fn open(
        way: AttemptChannel,
        requests: Request<Requests<Self>>,
    ) -> BoxFuture<'static, Opened<Self>>;

    /// Converts a stream item to the result that a unary call would have returned.
    fn reply(item: Self::Item) -> Result<Self::Reply, Status>;
}

pub(crate) fn refused(Refusal { code, message, status }: Refusal) -> Status {
    Status::with_details(Code::from_i32(code), message, status)
}

pub(crate) fn empty() -> Status {
    Status::internal("the node's response is empty")
}

type ResponseSender<Q> = oneshot::Sender<Result<Response<<Q as StreamedRequest>::Reply>, Status>>;

struct QueuedRequest<Q: StreamedRequest> {
    request: Q,
    answer: ResponseSender<Q>,
    ticket: Ticket,
}

/// The callers' end of a stream.
struct OpenStream<Q: StreamedRequest> {
    queue: mpsc::Sender<QueuedRequest<Q>>,
    opened_at: Instant,
    /// The status that ended the stream. It is set before the queue closes.
    failure: Arc<OnceLock<Status>>,
}

impl<Q: StreamedRequest> OpenStream<Q> {
    fn share(&self) -> Self {
        Self {
            queue: self.queue.clone(),
            opened_at: self.opened_at,
            failure: Arc::clone(&self.failure),
        }
    }

    async fn ask(self, request: Q, ticket: Ticket) -> Result<Response<Q::Reply>, Status> {
        let Self { queue, failure, .. } = self;
        let (answer, answered) = oneshot::channel();
        // A node can deny the stream before the request is queued. The caller must then get that
        // denial, because any other failure would make the outcome look unknown.
        let failure = || {
            failure
                .get()
                .cloned()
                .unwrap_or_else(|| Status::unavailable("the stream to the node broke"))
        };
        queue.send(QueuedRequest { request, answer, ticket }).await.map_err(|_| failure())?;
        // A waiting caller must not keep a replaced stream open.
        drop(queue);
        answered.await.map_err(|_| failure())?
    }
}

/// The open streams of a connector, by node.
pub(crate) struct SharedStreams<Q: StreamedRequest> {
    by_node: Mutex<HashMap<usize, OpenStream<Q>>>,
}

impl<Q: StreamedRequest> Default for SharedStreams<Q> {
    fn default() -> Self {
        Self { by_node: Mutex::default() }
    }
}

impl<Q: StreamedRequest> std::fmt::Debug for SharedStreams<Q> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SharedStreams").finish_non_exhaustive()
    }
}

impl<Q: StreamedRequest> SharedStreams<Q> {
    /// Makes later requests open new streams. The existing streams end after their outstanding
    /// responses.
    pub(crate) fn forget(&self) {
        self.by_node.lock().unwrap_or_else(PoisonError::into_inner).clear();
    }

    pub(crate) async fn ask(
        &self,
        attempt: Attempt,
        request: Q,
    ) -> Result<Response<Q::Reply>, Status> {
        self.stream_to(&attempt).ask(request, attempt.channel.ticket().clone()).await
    }

    /// Returns the stream to a node, and opens a new one if there is no usable stream.
    fn stream_to(&self, attempt: &Attempt) -> OpenStream<Q> {
        let mut streams = self.by_node.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(open) = streams.get(&attempt.node)
            && !open.queue.is_closed()
            && open.opened_at.elapsed() < STREAM_RENEWAL_INTERVAL
        {
            return open.share();
        }
        let (queue, requests) = mpsc::channel(QUEUE);
        let open = OpenStream { queue, opened_at: Instant::now(), failure: Arc::default() };
        streams.insert(attempt.node, open.share());
        tokio::spawn(run(attempt.clone(), requests, Arc::clone(&open.failure)));
        open
    }
}

/// The pending requests of one stream.
struct PendingRequests<Q: StreamedRequest> {
    /// Requests that have not been sent yet.
    asked: mpsc::Receiver<QueuedRequest<Q>>,
    /// The response channels of the sent requests, in order.
    unanswered: VecDeque<ResponseSender<Q>>,
}

/// Drives one stream until it breaks or all its senders are dropped.
async fn run<Q: StreamedRequest>(
    attempt: Attempt,
    asked: mpsc::Receiver<QueuedRequest<Q>>,
    failure: Arc<OnceLock<Status>>,
) {
    let questions = Arc::new(Mutex::new(PendingRequests { asked, unanswered: VecDeque::new() }));
    let sending = Arc::clone(&questions);
    let (closing, mut closed) = oneshot::channel::<()>();
    let mut ended = false;
    let requests = futures::stream::poll_fn(move |context| {
        ended = ended || Pin::new(&mut closed).poll(context).is_ready();
        if ended {
            return Poll::Ready(None);
        }
        let PendingRequests { asked, unanswered } = &mut *lock(&sending);
        loop {
            match std::task::ready!(asked.poll_recv(context)) {
                Some(QueuedRequest { request, answer, ticket }) if ticket.try_mark_sent() => {
                    unanswered.push_back(answer);
                    return Poll::Ready(Some(request));
                }
                // The caller abandoned this request and relies on it never being sent.
                Some(_) => {}
                None => return Poll::Ready(None),
            }
        }
    });
    let status = receive(&attempt, Requests(Box::pin(requests)), &questions).await;
    let failure = failure.get_or_init(|| broken(status));
    drop(closing);
    for answer in lock(&questions).close() {
        drop(answer.send(Err(failure.clone())));
    }
}

/// Converts a stream's failure into the status that each waiting caller receives.
///
/// Another caller's request may have caused the failure, so the status must not look like a
/// rejection. It says only that the request should be retried, and whether the node was reached.
fn broken(failure: Status) -> Status {
    match failure.code() {
        // Pass access errors through: a caller that is not allowed to open the stream is not
        // allowed to make the request either.
        Code::Unavailable | Code::Unauthenticated | Code::PermissionDenied => failure,
        _ if of_other_cluster(&failure) => failure,
        _ => Status::unavailable(text!("the stream to the node broke: {}", failure.message())),
    }
}

fn of_other_cluster(failure: &Status) -> bool {
    matches!(classify(failure), Failure::Final(error) if error.is_rejected_with("OTHER_CLUSTER"))
}

fn lock<Q: StreamedRequest>(
    questions: &Mutex<PendingRequests<Q>>,
) -> MutexGuard<'_, PendingRequests<Q>> {
    questions.lock().unwrap_or_else(PoisonError::into_inner)
}

impl<Q: StreamedRequest> PendingRequests<Q> {
    /// Closes the queue, and returns the response channels of all waiting callers, whether or not
    /// their requests were sent. Later requests open a new stream.
    fn close(&mut self) -> Vec<ResponseSender<Q>> {
        self.asked.close();
        let mut waiting: Vec<_> = self.unanswered.drain(..).collect();
        while let Ok(QueuedRequest { answer, .. }) = self.asked.try_recv() {
            waiting.push(answer);
        }
        waiting
    }
}

/// Passes responses to the waiting callers, and returns the status that ended the stream.
async fn receive<Q: StreamedRequest>(
    attempt: &Attempt,
    requests: Requests<Q>,
    questions: &Mutex<PendingRequests<Q>>,
) -> Status {
    // The stream must continue even if the caller that opened it gives up.
    let opened = Q::open(attempt.channel.apart(), attempt.stream(requests)).await;
    let (mut metadata, mut replies, _) = match opened {
        Ok(replies) => replies.into_parts(),
        Err(status) => return status,
    };
    loop {
        let reply = match replies.message().await {
            Ok(Some(reply)) => reply,
            Ok(None) => return Status::unavailable("the node ended the stream"),
            Err(status) => return status,
        };
        let first = lock(questions).unanswered.pop_front();
        let Some(answer) = first else {
            return Status::internal("the node sent more responses than there were requests");
        };
        // The first response carries the node's cluster id and recovery epoch to the connector.
        let told = |reply| Response::from_parts(take(&mut metadata), reply, Extensions::new());
        // The send fails if the caller has stopped waiting. That is harmless, because the caller
        // retries the request itself.
        drop(answer.send(Q::reply(reply).map(told)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Connector;
    use crate::transport::connect::Route;
    use crate::transport::fake_node::{FakeNode, Script};
    use crate::transport::leader::{Attempts, Call};

    struct ForbiddenRequest;

    impl StreamedRequest for ForbiddenRequest {
        type Item = ();
        type Reply = ();

        fn open(_: AttemptChannel, _: Request<Requests<Self>>) -> BoxFuture<'static, Opened<Self>> {
            Box::pin(std::future::ready(Err(Status::permission_denied("another role is needed"))))
        }

        fn reply((): ()) -> Result<(), Status> {
            Ok(())
        }
    }

    #[tokio::test]
    async fn a_request_that_is_queued_after_the_denial_of_its_stream_is_denied() {
        let (node, timeout) = (FakeNode::start(Script::default()).await, Duration::from_secs(20));
        let connector =
            Connector::plaintext_with(std::slice::from_ref(&node.address), timeout, timeout);
        let mut attempts =
            Attempts::new(&connector, Call::write("settle_trade", "id"), Route::Leader);
        let stream = SharedStreams::<ForbiddenRequest>::default()
            .stream_to(&attempts.next().await.expect("a node"));
        stream.queue.closed().await;
        let refusal = stream.ask(ForbiddenRequest, Ticket::default()).await.expect_err("a denial");
        assert_eq!(refusal.code(), Code::PermissionDenied);
    }
}
