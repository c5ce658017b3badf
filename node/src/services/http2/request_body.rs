//! Buffers the unread bytes of a request compactly, within its flow-control window.

use std::collections::VecDeque;
use std::future::{Future, poll_fn};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use bytes::Bytes;
use futures::future::{AbortHandle, abortable};
use h2::RecvStream;
use http_body::Frame;
use parking_lot::Mutex;
use tonic::Status;

/// Frames are joined into chunks of at most this size, which is also the largest size of a frame.
const CHUNK_BYTES: usize = 16 << 10;

/// A request body that reopens the sender's window as the handler reads it.
pub(super) struct RequestBody {
    buffer: Arc<Mutex<Buffer>>,
    receiver: Option<AbortHandle>,
}

struct Buffer {
    stream: RecvStream,
    chunks: VecDeque<Vec<u8>>,
    has_ended: bool,
    error: Option<h2::Error>,
    reader: Option<Waker>,
}

impl RequestBody {
    /// Returns the body and, unless the request is complete, the future that receives the rest.
    pub(super) fn new(stream: RecvStream) -> (Self, Option<impl Future<Output: Send> + Send>) {
        let mut buffer =
            Buffer { stream, chunks: VecDeque::new(), has_ended: false, error: None, reader: None };
        let is_open = buffer.receive(&mut Context::from_waker(Waker::noop())).is_pending();
        let buffer = Arc::new(Mutex::new(buffer));
        let receiving = is_open.then(|| {
            let buffer = Arc::clone(&buffer);
            abortable(poll_fn(move |cx| buffer.lock().receive(cx)))
        });
        let (receiving, receiver) = receiving.unzip();
        (Self { buffer, receiver }, receiving)
    }
}

impl Buffer {
    /// Takes all frames from `h2`. Is ready when the request has ended.
    fn receive(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        while !self.has_ended
            && let Poll::Ready(frame) = self.stream.poll_data(cx)
        {
            match frame {
                Some(Ok(data)) => match self.chunks.back_mut() {
                    Some(last) if last.len() + data.len() <= CHUNK_BYTES => {
                        last.extend_from_slice(&data);
                    }
                    _ => self.chunks.push_back(data.to_vec()),
                },
                Some(Err(error)) => (self.has_ended, self.error) = (true, Some(error)),
                None => self.has_ended = true,
            }
        }
        if let Some(reader) = self.reader.take() {
            reader.wake();
        }
        if self.has_ended { Poll::Ready(()) } else { Poll::Pending }
    }

    /// Removes the oldest chunk, and lets the client send as many bytes again.
    fn take_chunk(&mut self) -> Option<Vec<u8>> {
        let chunk = self.chunks.pop_front()?;
        // This fails only if `h2` has already released the capacity of a closed stream.
        let _ = self.stream.flow_control().release_capacity(chunk.len());
        Some(chunk)
    }
}

impl http_body::Body for RequestBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        let mut buffer = self.buffer.lock();
        if let Some(chunk) = buffer.take_chunk() {
            return Poll::Ready(Some(Ok(Frame::data(chunk.into()))));
        }
        if buffer.has_ended {
            // `tonic` would treat the status `CANCELLED` as the regular end of the request.
            let status = buffer.error.take().map(|error| Status::aborted(error.to_string()));
            return Poll::Ready(status.map(Err));
        }
        buffer.reader = Some(cx.waker().clone());
        Poll::Pending
    }
}

impl Drop for RequestBody {
    fn drop(&mut self) {
        if let Some(receiver) = &self.receiver {
            receiver.abort();
        }
    }
}

impl Drop for Buffer {
    fn drop(&mut self) {
        while self.take_chunk().is_some() {}
    }
}
