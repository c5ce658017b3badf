//! Tracks open connections, so that a connection can be closed when its certificate is revoked or
//! expires. This is the only way to end a stream, which is authorized only when it starts.

use std::io;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::task::{Context, Poll};

use futures::task::AtomicWaker;
use parking_lot::Mutex;
use rustls::pki_types::CertificateDer;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tonic::transport::server::{Connected, TcpConnectInfo};

use crate::env::Connection;

type Chain = Vec<CertificateDer<'static>>;

#[derive(Default)]
struct Switch {
    is_off: AtomicBool,
    reader: AtomicWaker,
}

/// A connection that another task can close. Closing makes the next read fail, which is enough
/// because HTTP/2 always has a read pending.
pub(crate) struct ClosableConnection {
    connection: Connection,
    switch: Arc<Switch>,
    /// A value, such as a quota permit, that is dropped together with the connection.
    guard: Option<Box<dyn Send + Sync>>,
}

/// The open connections of one port, each with its remote certificate chain.
#[derive(Default)]
pub(super) struct OpenConnections(Mutex<Vec<(Weak<Switch>, Chain)>>);

impl OpenConnections {
    pub(super) fn add(&self, connection: &ClosableConnection, chain: Chain) {
        self.0.lock().push((Arc::downgrade(&connection.switch), chain));
    }

    /// Closes the connections whose certificate chain satisfies `is_over`, and forgets the
    /// connections that are already closed.
    pub(super) fn end_where(&self, is_over: impl Fn(&Chain) -> bool) {
        self.0.lock().retain(|(switch, chain)| {
            let Some(switch) = switch.upgrade() else { return false };
            if !is_over(chain) {
                return true;
            }
            tracing::warn!("closing a connection: its certificate was revoked or has expired");
            switch.is_off.store(true, Ordering::Release);
            switch.reader.wake();
            false
        });
    }
}

impl ClosableConnection {
    pub(super) fn new(connection: Connection) -> Self {
        Self { connection, switch: Arc::default(), guard: None }
    }

    /// Keeps a value, such as a quota's permit, for as long as the connection is open.
    pub(crate) fn hold_until_closed(&mut self, guard: impl Send + Sync + 'static) {
        self.guard = Some(Box::new(guard));
    }

    fn connection(self: Pin<&mut Self>) -> Pin<&mut Connection> {
        Pin::new(&mut self.get_mut().connection)
    }
}

impl Connected for ClosableConnection {
    type ConnectInfo = TcpConnectInfo;

    fn connect_info(&self) -> TcpConnectInfo {
        self.connection.connect_info()
    }
}

impl AsyncRead for ClosableConnection {
    fn poll_read(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.switch.reader.register(cx.waker());
        if self.switch.is_off.load(Ordering::Acquire) {
            return Poll::Ready(Err(io::ErrorKind::ConnectionAborted.into()));
        }
        self.connection().poll_read(cx, buf)
    }
}

impl AsyncWrite for ClosableConnection {
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.connection().poll_write(cx, buf)
    }

    fn poll_write_vectored(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.connection().poll_write_vectored(cx, bufs)
    }

    fn is_write_vectored(&self) -> bool {
        self.connection.is_write_vectored()
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.connection().poll_flush(cx)
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.connection().poll_shutdown(cx)
    }
}
