//! A clearing house's calls for the allowances that are locked for it.

use registry_proto::calls;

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
    calls!(clearing, write_calls);
}
