//! Calls of the bridge to the CCER registry.

use registry_proto::calls;

use crate::roles::reads::ReadClient;
use crate::transport::calls::{role_client, write_calls};
use crate::transport::connect::Connector;

/// Client for calls made with the identity of the bridge to the CCER registry.
#[derive(Clone, Debug)]
pub struct BridgeClient {
    connector: Connector,
    reads: ReadClient,
}

role_client!(BridgeClient);

impl BridgeClient {
    calls!(bridge, write_calls);
}
