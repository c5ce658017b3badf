//! Runs one call, and sends its response as fast as the client's window allows.

use std::convert::Infallible;
use std::future::poll_fn;
use std::time::Duration;

use bytes::Bytes;
use h2::server::SendResponse;
use h2::{Reason, SendStream};
use http_body::Body as _;
use http_body_util::BodyExt as _;
use tonic::body::Body;
use tonic::codegen::Service;
use tonic::codegen::http::{HeaderMap, Request, Response};
use tonic::{Status, TimeoutExpired};

pub(super) type Responder = SendResponse<Bytes>;

/// Responds to a request. The handler is dropped as soon as the client cancels the call.
pub(super) async fn respond<S>(mut service: S, request: Request<Body>, mut responder: Responder)
where
    S: Service<Request<Body>, Response = Response<Body>, Error = Infallible>,
{
    let handled = async move {
        let timeout = grpc_timeout(request.headers());
        poll_fn(|cx| service.poll_ready(cx)).await?;
        let response = service.call(request);
        let Some(timeout) = timeout else { return response.await };
        let expired = |_| Ok(Status::cancelled(TimeoutExpired(()).to_string()).into_http());
        tokio::time::timeout(timeout, response).await.unwrap_or_else(expired)
    };
    let Ok(response) = tokio::select! {
        biased;
        response = handled => response,
        _ = poll_fn(|cx| responder.poll_reset(cx)) => return,
    };
    let (head, body) = response.into_parts();
    let is_empty = body.is_end_stream();
    if let Ok(mut stream) = responder.send_response(Response::from_parts(head, ()), is_empty)
        && !is_empty
        && let Err(error) = send_body(body, &mut stream).await
    {
        tracing::debug!(%error, "response not completed");
        stream.send_reset(Reason::INTERNAL_ERROR);
    }
}

async fn send_body(mut body: Body, stream: &mut SendStream<Bytes>) -> Result<(), h2::Error> {
    loop {
        let frame = tokio::select! {
            biased;
            reset = poll_fn(|cx| stream.poll_reset(cx)) => return reset.map(drop),
            frame = body.frame() => frame,
        };
        let Some(frame) = frame else { return stream.send_data(Bytes::new(), true) };
        let data = match frame.map_err(|_| Reason::INTERNAL_ERROR)?.into_data() {
            Ok(data) => data,
            Err(frame) => return stream.send_trailers(frame.into_trailers().unwrap_or_default()),
        };
        // `h2` buffers without limit, so wait until the window has room beyond the earlier data.
        stream.reserve_capacity(1);
        while stream.capacity() == 0 {
            poll_fn(|cx| stream.poll_capacity(cx)).await.ok_or(Reason::CANCEL)??;
        }
        stream.send_data(data, false)?;
    }
}

/// Parses the header `grpc-timeout`, which has at most eight digits and a unit.
fn grpc_timeout(headers: &HeaderMap) -> Option<Duration> {
    let text = headers.get("grpc-timeout")?.to_str().ok().filter(|text| text.len() <= 9)?;
    let (count, unit) = text.split_at_checked(text.len().checked_sub(1)?)?;
    let count: u64 = count.parse().ok()?;
    match unit {
        "H" => Some(Duration::from_hours(count)),
        "M" => Some(Duration::from_mins(count)),
        "S" => Some(Duration::from_secs(count)),
        "m" => Some(Duration::from_millis(count)),
        "u" => Some(Duration::from_micros(count)),
        "n" => Some(Duration::from_nanos(count)),
        _ => None,
    }
}
