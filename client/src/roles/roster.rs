//! The client for the persons who act for a firm, a bank or a province.

use registry_proto::calls;

use crate::roles::reads::ReadClient;
use crate::transport::calls::{role_client, write_calls};
use crate::transport::connect::Connector;

/// Client with which a colleague or an officer suspends a participant's person.
#[derive(Clone, Debug)]
pub struct RosterClient {
    connector: Connector,
    reads: ReadClient,
}

role_client!(RosterClient);

impl RosterClient {
    calls!(roster_service, write_calls);
}
