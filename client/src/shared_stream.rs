//! One stream per node for all callers of a connector, so that a request costs two messages and
//! not a whole call. Each is still a request of its own, with its own answer and attempts.

use std::collections::{HashMap, VecDeque};
use std::mem::take;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll};
use std::time::Duration;

use futures::future::BoxFuture;
use futures::stream::{BoxStream, Stream};
use registry_proto::registry::Refusal;
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;
use tonic::{Code, Extensions, Request, Response, Status, Streaming};

use crate::error::{Failure, classify};
use crate::leader::Attempt;
use crate::ticket::{Ticket, Way};

/// Requests that may wait for their turn on a stream.
const QUEUE: usize = 4_096;
/// So long a stream takes requests. A node looks at certificate, cluster and recovery epoch when
/// one is opened.
const OPEN_FOR: Duration = Duration::from_secs(10);

/// A type of its own: of a bare trait object the compiler cannot prove that a call is `Send`.
pub(crate) struct Requests<Q>(BoxStream<'static, Q>);

impl<Q> Stream for Requests<Q> {
    type Item = Q;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Q>> {
        self.0.as_mut().poll_next(context)
    }
}

pub(crate) type Opened<Q> = Result<Response<Streaming<<Q as Question>::Item>>, Status>;

/// A request of which a node answers a stream, in its order.
pub(crate) trait Question: Sized + Send + 'static {
    /// What the node sends for each.
    type Item: Send;
    type Reply: Send;

    fn open(way: Way, requests: Request<Requests<Self>>) -> BoxFuture<'static, Opened<Self>>;

    /// As a call of its own would have ended.
    fn reply(item: Self::Item) -> Result<Self::Reply, Status>;
}

pub(crate) fn refused(Refusal { code, message, status }: Refusal) -> Status {
    Status::with_details(Code::from_i32(code), message, status)
}

pub(crate) fn empty() -> Status {
    Status::internal("the node's answer is empty")
}

type Answer<Q> = oneshot::Sender<Result<Response<<Q as Question>::Reply>, Status>>;

struct Asked<Q: Question> {
    request: Q,
    answer: Answer<Q>,
    ticket: Ticket,
}

/// A stream that takes requests, and since when.
type Open<Q> = (mpsc::Sender<Asked<Q>>, Instant);

/// The open streams of a connector, by node.
pub(crate) struct SharedStreams<Q: Question> {
    by_node: Mutex<HashMap<usize, Open<Q>>>,
}

impl<Q: Question> Default for SharedStreams<Q> {
    fn default() -> Self {
        Self { by_node: Mutex::default() }
    }
}

impl<Q: Question> std::fmt::Debug for SharedStreams<Q> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SharedStreams").finish_non_exhaustive()
    }
}

impl<Q: Question> SharedStreams<Q> {
    /// The next requests open new streams; those that are open end with their answers.
    pub(crate) fn forget(&self) {
        self.by_node.lock().unwrap_or_else(PoisonError::into_inner).clear();
    }

    pub(crate) async fn ask(
        &self,
        attempt: Attempt,
        request: Q,
    ) -> Result<Response<Q::Reply>, Status> {
        let (answer, answered) = oneshot::channel();
        let asked = Asked { request, answer, ticket: attempt.channel.ticket().clone() };
        // Unless it is sent nothing can have been applied, but a stream that
        // just broke may have taken it: the retry decides, under the same id.
        let broken = || Status::unavailable("the stream to the node broke");
        self.stream_to(&attempt).send(asked).await.map_err(|_| broken())?;
        answered.await.map_err(|_| broken())?
    }

    /// The stream to a node; a new one unless one is open.
    fn stream_to(&self, attempt: &Attempt) -> mpsc::Sender<Asked<Q>> {
        let mut streams = self.by_node.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((open, since)) = streams.get(&attempt.node)
            && !open.is_closed()
            && since.elapsed() < OPEN_FOR
        {
            return open.clone();
        }
        let (asked, requests) = mpsc::channel(QUEUE);
        streams.insert(attempt.node, (asked.clone(), Instant::now()));
        tokio::spawn(run(attempt.clone(), requests));
        asked
    }
}

/// One stream's questions.
struct Questions<Q: Question> {
    /// Not sent yet.
    asked: mpsc::Receiver<Asked<Q>>,
    /// Who waits for what was sent, in order.
    unanswered: VecDeque<Answer<Q>>,
}

/// Carries one stream until it breaks or nobody can ask any more.
async fn run<Q: Question>(attempt: Attempt, asked: mpsc::Receiver<Asked<Q>>) {
    let questions = Arc::new(Mutex::new(Questions { asked, unanswered: VecDeque::new() }));
    let sending = Arc::clone(&questions);
    let (closing, mut closed) = oneshot::channel::<()>();
    let mut ended = false;
    let requests = futures::stream::poll_fn(move |context| {
        ended = ended || Pin::new(&mut closed).poll(context).is_ready();
        if ended {
            return Poll::Ready(None);
        }
        let Questions { asked, unanswered } = &mut *lock(&sending);
        loop {
            match std::task::ready!(asked.poll_recv(context)) {
                Some(Asked { request, answer, ticket }) if ticket.is_sent_now() => {
                    unanswered.push_back(answer);
                    return Poll::Ready(Some(request));
                }
                // Whoever gave it up counts on that it is never sent.
                Some(_) => {}
                None => return Poll::Ready(None),
            }
        }
    });
    let failure = broken(receive(&attempt, Requests(Box::pin(requests)), &questions).await);
    drop(closing);
    for answer in lock(&questions).close() {
        drop(answer.send(Err(failure.clone())));
    }
}

/// The end of a stream is nobody's answer: what ended it may have been another
/// caller's request. It only says that the question is to be retried, and
/// whether the node was reached at all.
fn broken(failure: Status) -> Status {
    match failure.code() {
        // Who may not open the stream may not ask at all.
        Code::Unavailable | Code::Unauthenticated | Code::PermissionDenied => failure,
        _ if of_other_cluster(&failure) => failure,
        _ => Status::unavailable(format!("the stream to the node broke: {}", failure.message())),
    }
}

fn of_other_cluster(failure: &Status) -> bool {
    matches!(classify(failure), Failure::Final(error) if error.is_rejected_with("OTHER_CLUSTER"))
}

fn lock<Q: Question>(questions: &Mutex<Questions<Q>>) -> MutexGuard<'_, Questions<Q>> {
    questions.lock().unwrap_or_else(PoisonError::into_inner)
}

impl<Q: Question> Questions<Q> {
    /// Everyone who waits: whether anything was sent is for the stream's failure
    /// to say. Whoever asks from now on opens another stream.
    fn close(&mut self) -> Vec<Answer<Q>> {
        self.asked.close();
        let mut waiting: Vec<_> = self.unanswered.drain(..).collect();
        while let Ok(Asked { answer, .. }) = self.asked.try_recv() {
            waiting.push(answer);
        }
        waiting
    }
}

/// Hands out the answers; says why there are no more.
async fn receive<Q: Question>(
    attempt: &Attempt,
    requests: Requests<Q>,
    questions: &Mutex<Questions<Q>>,
) -> Status {
    // The stream goes on when whoever opened it has given up.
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
            return Status::internal("the node answered more than was asked");
        };
        // Of which cluster and epoch the node is, the first answer tells the connector.
        let told = |reply| Response::from_parts(take(&mut metadata), reply, Extensions::new());
        // A caller that gave up has retried elsewhere, or will.
        drop(answer.send(Q::reply(reply).map(told)));
    }
}
