//! Tracks whether an abandoned request was sent.
//!
//! A channel sends a queued request as soon as it has a connection. A caller that gives up before
//! that moment knows that the request was not sent and never will be.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};
use std::task::{Context, Poll};

use http_body::{Frame, SizeHint};
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::{Bytes, Service, http};
use tonic::transport::Channel;

const WAITING: u8 = 0;
const SENT: u8 = 1;
const GIVEN_UP: u8 = 2;

/// Records whether a request was sent or abandoned. The sending task and the waiting caller share
/// it, and only the first of the two to set it succeeds.
#[derive(Clone, Debug, Default)]
pub(crate) struct Ticket(Arc<AtomicU8>);

impl Ticket {
    /// Marks the request as sent. Returns `false` if it was already abandoned and must not be sent.
    pub(crate) fn try_mark_sent(&self) -> bool {
        self.settle(SENT)
    }

    /// Abandons the request. Returns `true` if it was never sent, in which case it never will be.
    pub(crate) fn give_up(&self) -> bool {
        self.settle(GIVEN_UP)
    }

    fn settle(&self, as_what: u8) -> bool {
        let found = self.0.compare_exchange(WAITING, as_what, Ordering::AcqRel, Ordering::Acquire);
        found.is_ok() || found == Err(as_what)
    }
}

/// A channel for one attempt.
#[derive(Clone, Debug)]
pub(crate) struct AttemptChannel {
    shared: Arc<Channel>,
    /// This attempt's own clone of the channel. Cloning a channel allocates memory, and an attempt
    /// on a shared stream never uses its channel, so the clone is made on first use.
    own: Option<Box<Channel>>,
    ticket: Ticket,
}

impl AttemptChannel {
    pub(crate) fn new(shared: Arc<Channel>) -> Self {
        Self { shared, own: None, ticket: Ticket::default() }
    }

    fn channel(&mut self) -> &mut Channel {
        self.own.get_or_insert_with(|| Box::new(Channel::clone(&self.shared)))
    }

    pub(crate) fn ticket(&self) -> &Ticket {
        &self.ticket
    }

    /// Returns the same channel with a new ticket, for a stream that outlives this attempt.
    pub(crate) fn apart(&self) -> Self {
        Self::new(Arc::clone(&self.shared))
    }
}

impl Service<http::Request<Body>> for AttemptChannel {
    type Response = http::Response<Body>;
    type Error = tonic::transport::Error;
    type Future = <Channel as Service<http::Request<Body>>>::Future;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Self::Error>> {
        self.channel().poll_ready(context)
    }

    fn call(&mut self, request: http::Request<Body>) -> Self::Future {
        let ticket = self.ticket.clone();
        self.channel().call(request.map(|message| Body::new(Message { message, ticket })))
    }
}

/// A request body. It is first polled when there is a connection to write it to.
struct Message {
    message: Body,
    ticket: Ticket,
}

impl http_body::Body for Message {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        if !self.ticket.try_mark_sent() {
            return Poll::Ready(Some(Err(Status::cancelled("the caller abandoned the request"))));
        }
        Pin::new(&mut self.message).poll_frame(context)
    }

    fn is_end_stream(&self) -> bool {
        self.message.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.message.size_hint()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn who_comes_first_decides_whether_it_was_sent() {
        let ticket = Ticket::default();
        assert!(ticket.give_up() && ticket.give_up() && !ticket.try_mark_sent());
        let ticket = Ticket::default();
        assert!(ticket.try_mark_sent() && ticket.try_mark_sent() && !ticket.give_up());
    }
}
