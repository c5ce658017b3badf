//! Previews a job's first write instead of sending it.

use std::sync::{Arc, Mutex, PoisonError};

use prost::bytes::Bytes;
use registry_proto::registry::{PreviewReply, PreviewRequest};
use tonic::Code;

use super::calls::read_calls;
use super::connect::Connector;
use super::write_tracker::WriteTracker;
use crate::error::ClientError;
use crate::roles::reads::ReadClient;

tokio::task_local! {
    /// Set while a job is previewed. It receives the reply to the preview of the job's write.
    static REPLY: Arc<Mutex<Option<PreviewReply>>>;
}

/// How the preview of a job ended. Nothing was sent to the log in any case.
#[derive(Debug)]
pub enum Preview<T> {
    /// The job ended by itself, for example with the rejection that its write would get.
    Ended(T),
    /// The job's first write would succeed.
    Accepted(PreviewReply),
    /// The job's first write cannot be previewed, because it is a stream or changes the cluster, or
    /// because the caller's role may not write.
    Unsupported,
}

/// Runs a job whose writes are only previewed, and drops it when a write would succeed.
///
/// A write that would be rejected returns that rejection to the job, which may then try another
/// write. Writes without a request id, and writes of tasks that the job spawns, are sent as usual.
pub async fn preview<F: Future>(job: F) -> Preview<F::Output> {
    let reply = Arc::default();
    let ended = WriteTracker::until_first_write(REPLY.scope(Arc::clone(&reply), job)).await;
    let reply = reply.lock().unwrap_or_else(PoisonError::into_inner).take();
    ended.map(Preview::Ended).or(reply.map(Preview::Accepted)).unwrap_or(Preview::Unsupported)
}

/// Previews a write if its job is previewed. Returns whether that is so, in which case the job's
/// tracker blocks the write.
pub(crate) async fn before_write(
    connector: &Connector,
    path: &str,
    body: &Bytes,
) -> Result<bool, ClientError> {
    let Ok(slot) = REPLY.try_with(Arc::clone) else { return Ok(false) };
    let method = path.trim_start_matches('/').to_owned();
    let reads = ReadClient::new(connector.clone());
    match reads.preview(PreviewRequest { method, request: body.clone() }).await {
        Ok(reply) => *slot.lock().unwrap_or_else(PoisonError::into_inner) = Some(reply),
        Err(error) if is_unsupported(&error) => {}
        Err(error) => return Err(error),
    }
    Ok(true)
}

fn is_unsupported(error: &ClientError) -> bool {
    match error {
        ClientError::Rejected(why) => why.code == Code::Unimplemented || why.field == "method",
        // A role that never writes may not call `Preview`. The message quotes the call's name.
        ClientError::Denied { message, .. } => message.ends_with("PreviewService/Preview"),
        _ => false,
    }
}

impl ReadClient {
    read_calls! { at Leader:
        /// Evaluates an encoded write, and commits nothing. [`crate::preview()`] does this for a typed
        /// call.
        preview_service::preview(PreviewRequest) -> PreviewReply;
    }
}
