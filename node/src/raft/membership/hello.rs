//! The hello request, which queries a peer's identity and status.

use std::fmt;
use std::pin::pin;
use std::time::Duration;

use futures::future::select;
use registry_proto::peer::{HelloReply, HelloRequest};
use registry_wording::text;
use tonic::{Code, Request, Status};

use crate::raft::peers::network::{PeerClient, Peers};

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

/// Sends a hello request over the cached connection and over a new connection, and returns the
/// member's first response. Use it where a member that is wrongly taken for silent decides a result.
///
/// Neither connection is enough alone. Behind a tunnel, the cached connection can be dead for five
/// seconds after the member has started. On a slow link, a new connection's handshake can use up the
/// timeout. The member may get both requests, which is harmless because they are idempotent.
pub(in crate::raft) async fn probe(
    peers: &Peers,
    node_id: u64,
    promise_bootstrap: bool,
    within: Duration,
) -> Result<HelloReply, HelloError> {
    let cached = pin!(ask(peers.client(node_id), promise_bootstrap, within));
    let new = pin!(ask(peers.uncached_client(node_id), promise_bootstrap, within));
    match select(cached, new).await.factor_first() {
        (Err(HelloError::Unreachable(_)), other) => other.await,
        (response, _) => response,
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
