//! Bounds the bytes that `h2` reads before its frames are moved to the request bodies.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// Reading pauses after this many bytes. The last read adds at most one TLS record of 16 KiB, and a
/// frame with data has at least 10 bytes, so `h2` stores at most about 2,500 frames.
const BATCH_BYTES: usize = 8 << 10;

/// Counts the bytes that were read from one connection.
#[derive(Default)]
pub(super) struct ReadMeter {
    batch_bytes: AtomicUsize,
    is_active: AtomicBool,
}

impl ReadMeter {
    /// Starts the next batch, and returns whether the previous batch was full. In that case the
    /// caller must poll the connection again, because a paused socket registers no waker.
    pub(super) fn start_batch(&self) -> bool {
        self.batch_bytes.swap(0, Relaxed) >= BATCH_BYTES
    }

    /// Returns whether anything was read since the previous call.
    pub(super) fn take_activity(&self) -> bool {
        self.is_active.swap(false, Relaxed)
    }
}

/// A socket that pauses reading while its meter's batch is full.
pub(super) struct MeteredSocket<'a, T> {
    socket: T,
    meter: &'a ReadMeter,
}

impl<'a, T> MeteredSocket<'a, T> {
    pub(super) fn new(socket: T, meter: &'a ReadMeter) -> Self {
        Self { socket, meter }
    }
}

impl<T: AsyncRead + Unpin> AsyncRead for MeteredSocket<'_, T> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if self.meter.batch_bytes.load(Relaxed) >= BATCH_BYTES {
            return Poll::Pending;
        }
        let before = buffer.filled().len();
        ready!(Pin::new(&mut self.socket).poll_read(cx, buffer))?;
        self.meter.batch_bytes.fetch_add(buffer.filled().len() - before, Relaxed);
        self.meter.is_active.store(true, Relaxed);
        Poll::Ready(Ok(()))
    }
}

impl<T: AsyncWrite + Unpin> AsyncWrite for MeteredSocket<'_, T> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        data: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.socket).poll_write(cx, data)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        data: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.socket).poll_write_vectored(cx, data)
    }

    fn is_write_vectored(&self) -> bool {
        self.socket.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.socket).poll_shutdown(cx)
    }
}
