//! A clearing house's calls for the allowances that are locked for it.

use registry_proto::registry as proto;

use crate::roles::reads::ReadClient;
use crate::transport::calls::{role_client, write_calls};
use crate::transport::connect::Connector;

/// Client for calls made with a clearing house's identity.
#[derive(Clone, Debug)]
pub struct ClearingClient {
    connector: Connector,
    reads: ReadClient,
}

role_client!(ClearingClient);

impl ClearingClient {
    write_calls! { lock_service:
        /// Accepts an offered lock. From then on, only the clearing house controls the locked
        /// allowances.
        accept_lock(proto::AcceptLockRequest) -> proto::LockReply;
        /// Releases locked allowances to their holder.
        release_lock(proto::ReleaseLockRequest) -> proto::LockReply;
        /// Transfers locked allowances to the clearing house or to another account.
        take_lock(proto::TakeLockRequest) -> proto::LockReply;
    }
}
