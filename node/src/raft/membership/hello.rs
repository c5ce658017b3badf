//! The hello request, which queries a peer's identity and status.

use std::fmt;
use std::time::Duration;

use registry_proto::peer::{HelloReply, HelloRequest};
use registry_wording::text;
use tonic::{Code, Request, Status};

use crate::raft::peers::network::PeerClient;

/// Why a hello request failed.
#[derive(Debug)]
pub(in crate::raft) enum HelloError {
    /// This node has no address for the peer.
    Nowhere,
    /// The peer does not respond.
    Unreachable(String),
    /// The peer rejected the request.
    Refused(Status),
}

impl fmt::Display for HelloError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Nowhere => write!(f, "the peer's address is not known to this node"),
            Self::Unreachable(why) => write!(f, "{why}"),
            Self::Refused(status) => write!(f, "{}", status.message()),
        }
    }
}

/// Sends a hello request. With `promise_bootstrap`, it also asks the peer to promise to join this
/// node's bootstrap.
pub(in crate::raft) async fn ask(
    client: Option<PeerClient>,
    promise_bootstrap: bool,
    within: Duration,
) -> Result<HelloReply, HelloError> {
    let mut client = client.ok_or(HelloError::Nowhere)?;
    let mut request = Request::new(HelloRequest { promise_bootstrap, stopping: false });
    request.set_timeout(within);
    let unanswered =
        || HelloError::Unreachable(text!("no response within {} ms", within.as_millis()));
    let reply = tokio::time::timeout(within, client.hello(request)).await;
    let refused = match reply.map_err(|_elapsed| unanswered())? {
        Ok(hello) => return Ok(hello.into_inner()),
        Err(refused) => refused,
    };
    // Distinguish a rejection by the peer from a transport error. Only a transport error has an
    // underlying `source()` error.
    match refused.code() {
        Code::DeadlineExceeded | Code::Cancelled => Err(unanswered()),
        _ if std::error::Error::source(&refused).is_some() => {
            Err(HelloError::Unreachable(refused.message().to_owned()))
        }
        _ => Err(HelloError::Refused(refused)),
    }
}

/// Announces to a peer that this node is stopping, so that the peer does not report it as failed.
pub(in crate::raft) async fn say_stopping(client: Option<PeerClient>, within: Duration) {
    let Some(mut client) = client else { return };
    let mut request = Request::new(HelloRequest { stopping: true, ..Default::default() });
    request.set_timeout(within);
    // Best effort: a peer that misses this reports the node as unreachable.
    let _ = tokio::time::timeout(within, client.hello(request)).await;
}
