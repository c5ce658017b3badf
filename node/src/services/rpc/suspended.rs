//! Ends the open streams of a person who is suspended, before they send any further data.

use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use http_body::Frame;
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::http::HeaderMap;

use crate::raft::Replica;
use crate::security::AccessError;

/// The refusal of every call of a suspended person.
pub(super) const SUSPENDED: AccessError =
    AccessError::NoIdentity("this person is suspended; ask the registry's officers");

/// A response stream that ends when its caller is suspended.
pub(super) struct UntilSuspended {
    /// `None` once the stream has ended.
    pub(super) body: Option<Body>,
    pub(super) replica: Replica,
    pub(super) actor: String,
}

impl http_body::Body for UntilSuspended {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        let Some(body) = &mut self.body else { return Poll::Ready(None) };
        let frame = ready!(Pin::new(body).poll_frame(cx));
        let is_data = matches!(&frame, Some(Ok(frame)) if frame.is_data());
        if !is_data || !self.replica.is_suspended(&self.actor) {
            return Poll::Ready(frame);
        }
        self.body = None;
        let mut trailers = HeaderMap::new();
        let written = Status::from(SUSPENDED).add_header(&mut trailers);
        Poll::Ready(Some(written.map(|()| Frame::trailers(trailers))))
    }

    fn is_end_stream(&self) -> bool {
        self.body.as_ref().is_none_or(Body::is_end_stream)
    }
}
