//! Reads one server stream until it ends. The caller decides where to reopen it.

use std::ops::ControlFlow;

use tokio::time::timeout;
use tonic::{Response, Status, Streaming};

use crate::transport::connect::Connector;

/// Why a stream ended.
pub(super) enum Ended<T> {
    /// The handler of the messages stopped with this value.
    ByHandler(T),
    ByStatus(Status),
    /// The node did not open the stream in time.
    Silent,
    /// The open stream delivered nothing within the stall timeout.
    Idle,
}

/// Opens a stream, and passes each message to `on_reply`.
pub(super) async fn read<Reply, T>(
    connector: &Connector,
    opening: impl Future<Output = Result<Response<Streaming<Reply>>, Status>>,
    mut on_reply: impl FnMut(&Reply) -> ControlFlow<T>,
) -> Ended<T> {
    let stall = connector.stream_stall_timeout();
    let mut replies = match timeout(stall, opening).await {
        Ok(Ok(opened)) => connector.accept_stream(opened),
        Ok(Err(status)) => return Ended::ByStatus(status),
        Err(_) => return Ended::Silent,
    };
    loop {
        let reply = match timeout(stall, replies.message()).await {
            Ok(Ok(Some(reply))) => reply,
            Ok(Ok(None)) => {
                return Ended::ByStatus(Status::unavailable("the node ended the stream"));
            }
            Ok(Err(status)) => return Ended::ByStatus(status),
            Err(_) => return Ended::Idle,
        };
        if let ControlFlow::Break(value) = on_reply(&reply) {
            return Ended::ByHandler(value);
        }
    }
}
