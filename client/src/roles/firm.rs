//! The client of an account holder: its allowances, its money and its pledges.

use registry_proto::calls;

use crate::roles::reads::ReadClient;
use crate::transport::calls::{role_client, write_calls};
use crate::transport::connect::Connector;

/// Client for calls made with an account holder's identity.
#[derive(Clone, Debug)]
pub struct FirmClient {
    pub(crate) connector: Connector,
    reads: ReadClient,
}

role_client!(FirmClient);

impl FirmClient {
    calls!(firm, write_calls);
}
