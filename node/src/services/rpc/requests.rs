//! Counts the calls, errors and durations of each method of the client port.
//!
//! This code runs for every single trade, so a successful call costs only two clock reads and two
//! additions. Only errors need more work.

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};

use http_body_util::BodyExt as _;
use pin_project_lite::pin_project;
use prost::Message as _;
use tonic::body::Body;
use tonic::codegen::http::Response;
use tonic::{Code, Status};
use tonic_types::StatusExt as _;

use crate::operations::access::client_methods;
use crate::services::rpc::status::transport::NOT_LEADER;

/// Upper bounds of the buckets of the call duration histogram. They separate calls that are served
/// locally, calls that need a round trip between the cities, and calls that are noticeably slow.
pub(crate) const BOUNDS: [Duration; 5] = [
    Duration::from_millis(5),
    Duration::from_millis(25),
    Duration::from_millis(100),
    Duration::from_millis(500),
    Duration::from_millis(2_500),
];

/// The metrics of each method, indexed as in the access table.
pub(crate) struct Requests(Vec<Method>);

/// The metrics of one method. Aligned to avoid false sharing, because many threads update them.
#[derive(Default)]
#[repr(align(128))]
pub(crate) struct Method {
    /// The name, as `Service/Method`.
    pub(crate) name: &'static str,
    /// Whether the method responds with a stream, whose status arrives at its end.
    streams: bool,
    /// Call counts by duration: one bucket for each duration in `BOUNDS`, and a last bucket for
    /// slower calls.
    within: [AtomicU64; BOUNDS.len() + 1],
    total_us: AtomicU64,
    refused: AtomicU64,
    failed: AtomicU64,
}

impl Requests {
    /// Creates the metrics with all counters at zero.
    pub(crate) fn new() -> Arc<Self> {
        let streaming = streaming();
        let methods = client_methods().map(|rpc| Method {
            name: rpc.rsplit_once('.').map_or(rpc, |(_, name)| name),
            streams: streaming.iter().any(|name| name == rpc),
            ..Method::default()
        });
        Arc::new(Self(methods.collect()))
    }

    /// Returns the methods that have been called at least once.
    pub(crate) fn called(&self) -> impl Iterator<Item = &Method> {
        self.0.iter().filter(|method| method.count() > 0)
    }

    /// Returns whether the method at this index of the access table responds with a stream.
    pub(crate) fn is_stream(&self, place: usize) -> bool {
        self.0.get(place).is_some_and(|method| method.streams)
    }

    /// Counts a call that was refused before it reached a handler.
    pub(crate) fn refused(&self, place: usize) {
        if let Some(method) = self.0.get(place) {
            method.took(Duration::ZERO);
            method.refused.fetch_add(1, Ordering::Relaxed);
        }
    }
}

impl Method {
    fn took(&self, duration: Duration) {
        let bucket = BOUNDS.iter().take_while(|bound| duration > **bound).count();
        self.within[bucket].fetch_add(1, Ordering::Relaxed);
        let us = u64::try_from(duration.as_micros()).unwrap_or(u64::MAX);
        self.total_us.fetch_add(us, Ordering::Relaxed);
    }

    fn ended(&self, status: &Status) {
        let is_failure = match status.code() {
            // A redirect to the leader is normal, not a failure.
            Code::Unavailable => {
                status.get_details_error_info().is_none_or(|info| info.reason != NOT_LEADER)
            }
            Code::Unknown
            | Code::DeadlineExceeded
            | Code::ResourceExhausted
            | Code::Internal
            | Code::DataLoss => true,
            _ => false,
        };
        let errors = if is_failure { &self.failed } else { &self.refused };
        errors.fetch_add(1, Ordering::Relaxed);
    }

    /// Returns the latency histogram: for each duration in `BOUNDS`, the number of calls that took
    /// at most that long. The last element counts all calls.
    pub(crate) fn cumulative(&self) -> [u64; BOUNDS.len() + 1] {
        let mut sum = 0;
        std::array::from_fn(|at| {
            sum += self.within[at].load(Ordering::Relaxed);
            sum
        })
    }

    fn count(&self) -> u64 {
        self.cumulative()[BOUNDS.len()]
    }

    pub(crate) fn seconds(&self) -> f64 {
        self.total_us.load(Ordering::Relaxed) as f64 / 1e6
    }

    /// Returns the number of refused calls, which the caller must correct, and the number of failed
    /// calls, which the registry could not serve.
    pub(crate) fn errors(&self) -> [(&'static str, u64); 2] {
        let load = |of: &AtomicU64| of.load(Ordering::Relaxed);
        [("refused", load(&self.refused)), ("failed", load(&self.failed))]
    }
}

/// Returns the names of the methods that respond with a stream.
fn streaming() -> Vec<String> {
    let descriptors = [
        registry_proto::SCHEMA,
        tonic_health::pb::FILE_DESCRIPTOR_SET,
        tonic_reflection::pb::v1::FILE_DESCRIPTOR_SET,
        tonic_reflection::pb::v1alpha::FILE_DESCRIPTOR_SET,
    ];
    let sets = descriptors.map(prost_types::FileDescriptorSet::decode);
    let mut names = Vec::new();
    for file in sets.into_iter().flatten().flat_map(|set| set.file) {
        for service in &file.service {
            let streams = service.method.iter().filter(|method| method.server_streaming());
            names.extend(
                streams.map(|method| {
                    format!("{}.{}/{}", file.package(), service.name(), method.name())
                }),
            );
        }
    }
    names
}

/// A call in progress, which is counted when its response is ready.
pub(crate) struct Call {
    requests: Arc<Requests>,
    place: usize,
    began: Instant,
}

impl Call {
    pub(crate) fn begin(requests: &Arc<Requests>, place: usize) -> Self {
        Self { requests: Arc::clone(requests), place, began: Instant::now() }
    }

    fn answered(self, response: Response<Body>) -> Response<Body> {
        let Some(method) = self.requests.0.get(self.place) else { return response };
        method.took(self.began.elapsed());
        if let Some(status) = response.extensions().get::<Status>() {
            method.ended(status);
            return response;
        }
        if method.streams { response.map(|body| self.watched(body)) } else { response }
    }

    /// Wraps a response stream to count an error in its trailers.
    fn watched(self, body: Body) -> Body {
        Body::new(body.map_frame(move |frame| {
            let status = frame.trailers_ref().and_then(Status::from_header_map);
            if let (Some(status), Some(method)) = (status, self.requests.0.get(self.place))
                && status.code() != Code::Ok
            {
                method.ended(&status);
            }
            frame
        }))
    }
}

pin_project! {
    /// A response future that records its call's metrics, if the port has any.
    pub(crate) struct Counted<F> {
        #[pin]
        answer: F,
        call: Option<Call>,
    }
}

impl<F> Counted<F> {
    pub(crate) fn new(answer: F, call: Option<Call>) -> Self {
        Self { answer, call }
    }
}

impl<F, E> Future for Counted<F>
where
    F: Future<Output = Result<Response<Body>, E>>,
{
    type Output = F::Output;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let this = self.project();
        let answer = ready!(this.answer.poll(cx));
        Poll::Ready(match this.call.take() {
            Some(call) => answer.map(|response| call.answered(response)),
            None => answer,
        })
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::raft::Unavailable;
    use crate::services::rpc::status;

    fn place(requests: &Requests, name: &str) -> usize {
        requests.0.iter().position(|method| method.name == name).expect("a method")
    }

    fn answer(requests: &Arc<Requests>, place: usize, response: Response<Body>) -> Response<Body> {
        Call::begin(requests, place).answered(response)
    }

    fn errors(method: &Method) -> BTreeMap<&str, u64> {
        method.errors().into()
    }

    #[test]
    fn calls_are_counted_by_how_long_they_took_and_how_they_ended() {
        let requests = Requests::new();
        let at = place(&requests, "SettlementService/SettleTrade");
        assert_eq!(requests.called().count(), 0);
        let method = &requests.0[at];
        for ms in [4, 5, 6, 90, 3_000] {
            method.took(Duration::from_millis(ms));
        }
        assert_eq!(method.cumulative(), [2, 3, 4, 4, 4, 5]);
        assert!((method.seconds() - 3.105).abs() < 1e-9);

        let unavailable = |why| status::unavailable(&why, |_| String::new()).into_http();
        answer(&requests, at, Response::new(Body::empty()));
        answer(&requests, at, Status::not_found("").into_http());
        answer(&requests, at, unavailable(Unavailable::NotLeader { leader_id: Some(12) }));
        requests.refused(at);
        assert_eq!(errors(method), [("refused", 3), ("failed", 0)].into());
        answer(&requests, at, unavailable(Unavailable::NoQuorum));
        answer(&requests, at, Status::internal("").into_http());
        assert_eq!(errors(method), [("refused", 3), ("failed", 2)].into());
        assert_eq!(requests.called().map(|of| of.name).collect::<Vec<_>>(), [method.name]);
    }

    #[tokio::test]
    async fn a_stream_that_breaks_off_is_an_error_too() {
        let requests = Requests::new();
        let at = place(&requests, "EventService/WatchEvents");
        let mut trailers = tonic::codegen::http::HeaderMap::new();
        Status::internal("").add_header(&mut trailers).expect("headers");
        let stream = http_body_util::Full::new(bytes::Bytes::from("event"));
        let stream = stream.with_trailers(std::future::ready(Some(Ok(trailers))));
        let response = answer(&requests, at, Response::new(Body::new(stream)));
        assert_eq!(errors(&requests.0[at])["failed"], 0, "nobody knows yet");
        let whole = response.into_body().collect().await.expect("all of it");
        assert_eq!(whole.to_bytes(), "event");
        assert_eq!(errors(&requests.0[at])["failed"], 1);
    }
}
