//! Counts one call, and the bytes of its request and response, against its caller's quota.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use http_body::Frame;
use parking_lot::Mutex;
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::http::HeaderMap;

use super::decoded_size::Shape;
use super::{Identity, LimitReached, Permit, Quotas, Resource};
use crate::services::rpc::status;

/// A message of at most this size is exempt from the byte limit if it is the first message of its
/// call.
///
/// The response to a write is always this small, so the limit never hides that a write was applied.
/// The limit on open calls bounds the total size of these messages.
const SMALL_MESSAGE_BYTES: usize = 16 << 10;
/// A gRPC message starts with a compression flag and a big-endian length.
const PREFIX_BYTES: usize = 5;

type Polled = Poll<Option<Result<Frame<Bytes>, Status>>>;

/// An admitted call. It counts as open until its last response bytes have left the node.
#[derive(Clone)]
pub(in crate::services) struct CallQuota(Arc<OpenCall>);

struct OpenCall {
    call: Permit,
    _stream: Option<Permit>,
    /// The bytes of the last request message, once its body has ended.
    received: Mutex<Option<Permit>>,
    /// The lists of the last decoded request.
    lists: Mutex<Option<Permit>>,
}

impl CallQuota {
    /// Admits a call if the caller is within its limits. `is_stream` is true for a call that
    /// responds with a stream.
    pub(in crate::services) fn admit(
        quotas: &Arc<Quotas>,
        caller: &Identity,
        is_stream: bool,
    ) -> Result<Self, LimitReached> {
        let call = quotas.acquire(caller, Resource::Calls, 1)?;
        let stream = is_stream.then(|| quotas.acquire(caller, Resource::Streams, 1)).transpose()?;
        let (received, lists) = Default::default();
        Ok(Self(Arc::new(OpenCall { call, _stream: stream, received, lists })))
    }

    /// Wraps the body of a request to the method `rpc`, so that the message being received counts
    /// against the caller's byte limit. The last message counts until the call ends.
    pub(in crate::services) fn request(&self, rpc: &str, body: Body) -> Body {
        let (call, shape) = (self.clone(), Shape::of_request(rpc));
        let (framing, message, incomplete) = Default::default();
        Body::new(RequestBody { body, call, framing, message, shape, incomplete })
    }

    /// Counts a request to the method `rpc` that this call carries, before that request is decoded.
    pub(in crate::services) fn carry(&self, rpc: &str, request: &[u8]) -> Result<(), LimitReached> {
        Shape::of_request(rpc).map_or(Ok(()), |shape| self.count_lists(shape, request))
    }

    fn count_lists(&self, shape: &Shape, request: &[u8]) -> Result<(), LimitReached> {
        let (bytes, mut lists) = (shape.list_bytes(request), self.0.lists.lock());
        *lists = None;
        let is_exempt = bytes <= SMALL_MESSAGE_BYTES;
        let permit = self.reserve(bytes, is_exempt)?;
        // A reservation may pass the limit once. Lists can be far larger than any message, so they
        // must fit completely.
        self.reserve(0, is_exempt)?;
        *lists = Some(permit);
        Ok(())
    }

    /// Wraps a response body, so that each part counts against the caller's byte limit until HTTP/2
    /// has written it to the connection.
    pub(in crate::services) fn response(self, body: Body) -> Body {
        Body::new(ResponseBody { body, call: self, has_begun: false })
    }

    fn reserve(&self, bytes: usize, is_exempt: bool) -> Result<Permit, LimitReached> {
        let Permit { quotas, caller, .. } = &self.0.call;
        match is_exempt {
            true => Ok(quotas.acquire_anyway(caller, Resource::Bytes, bytes as u64)),
            false => quotas.acquire(caller, Resource::Bytes, bytes as u64),
        }
    }
}

/// Follows the boundaries of gRPC messages in a byte stream.
#[derive(Default)]
pub(super) struct Framing {
    prefix: [u8; PREFIX_BYTES],
    /// Bytes of the current message that have arrived, including its prefix.
    received: usize,
}

impl Framing {
    /// Consumes the next bytes of the stream, and returns whether a new gRPC message starts in
    /// them.
    pub(super) fn advance(&mut self, mut data: &[u8]) -> bool {
        let mut has_new_message = false;
        while !data.is_empty() {
            if self.received >= PREFIX_BYTES && self.received == self.length() {
                self.received = 0;
            }
            has_new_message |= self.received == 0;
            let taken = match self.prefix.get_mut(self.received) {
                Some(byte) => {
                    *byte = data[0];
                    1
                }
                None => data.len().min(self.length() - self.received),
            };
            self.received += taken;
            data = &data[taken..];
        }
        has_new_message
    }

    /// The length of the current message including its prefix, once the prefix is complete.
    fn length(&self) -> usize {
        let [_, length @ ..] = self.prefix;
        PREFIX_BYTES + u32::from_be_bytes(length) as usize
    }
}

struct RequestBody {
    body: Body,
    call: CallQuota,
    framing: Framing,
    /// The quota permit for the bytes of the latest message, which the decoder or the handler still
    /// has in memory.
    message: Option<Permit>,
    /// `None` if the request has no lists, so that its bytes are all that it takes.
    shape: Option<&'static Shape>,
    /// The start of a message with lists whose end has not arrived.
    incomplete: Vec<u8>,
}

impl Drop for RequestBody {
    fn drop(&mut self) {
        *self.call.0.received.lock() = self.message.take();
    }
}

impl RequestBody {
    fn count(&mut self, data: &[u8]) -> Result<(), LimitReached> {
        let mut bytes = data.len();
        if self.framing.advance(data) {
            (self.message, bytes) = (None, self.framing.received);
        }
        let permit = self.call.reserve(bytes, self.framing.received <= SMALL_MESSAGE_BYTES)?;
        match &mut self.message {
            Some(message) => message.merge(permit),
            None => self.message = Some(permit),
        }
        self.shape.map_or(Ok(()), |shape| self.count_complete_messages(shape, data))
    }

    /// Counts the lists of each message that `data` completes, before the decoder gets `data`.
    fn count_complete_messages(&mut self, shape: &Shape, data: &[u8]) -> Result<(), LimitReached> {
        self.incomplete.extend_from_slice(data);
        let mut rest = &self.incomplete[..];
        while let Some(([_, length @ ..], after)) = rest.split_first_chunk::<PREFIX_BYTES>()
            && let Some((message, after)) =
                after.split_at_checked(u32::from_be_bytes(*length) as usize)
        {
            self.call.count_lists(shape, message)?;
            rest = after;
        }
        if rest.len() < self.incomplete.len() {
            self.incomplete = rest.to_vec();
        }
        Ok(())
    }
}

impl http_body::Body for RequestBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Polled {
        let polled = ready!(Pin::new(&mut self.body).poll_frame(cx));
        let data = polled.as_ref().and_then(|frame| frame.as_ref().ok()?.data_ref());
        if let Some(Err(reached)) = data.map(|data| self.count(data)) {
            return Poll::Ready(Some(Err(status::cut_off_at_limit(&reached))));
        }
        Poll::Ready(polled)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }
}

struct ResponseBody {
    body: Body,
    call: CallQuota,
    has_begun: bool,
}

/// Response bytes that count against the caller's quota until HTTP/2 has sent and dropped them.
struct Unsent {
    data: Bytes,
    _bytes: Permit,
    _call: CallQuota,
}

impl AsRef<[u8]> for Unsent {
    fn as_ref(&self) -> &[u8] {
        &self.data
    }
}

impl ResponseBody {
    fn count(&mut self, data: Bytes) -> Result<Frame<Bytes>, Status> {
        let is_first = !std::mem::replace(&mut self.has_begun, true);
        match self.call.reserve(data.len(), is_first && data.len() <= SMALL_MESSAGE_BYTES) {
            Ok(permit) => {
                let unsent = Unsent { data, _bytes: permit, _call: self.call.clone() };
                Ok(Frame::data(Bytes::from_owner(unsent)))
            }
            Err(reached) => {
                self.body = Body::empty();
                let mut trailers = HeaderMap::new();
                status::cut_off_at_limit(&reached).add_header(&mut trailers)?;
                Ok(Frame::trailers(trailers))
            }
        }
    }
}

impl http_body::Body for ResponseBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Polled {
        let polled = ready!(Pin::new(&mut self.body).poll_frame(cx));
        Poll::Ready(polled.map(|frame| frame?.into_data().map_or_else(Ok, |data| self.count(data))))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }
}
