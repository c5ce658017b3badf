//! The client for search consents, searches for encumbrances and verification codes.

use registry_proto::calls;

use crate::roles::reads::ReadClient;
use crate::transport::calls::{role_client, write_calls};
use crate::transport::connect::Connector;

/// Client with which a bank checks a borrower, and with which a firm allows that check.
#[derive(Clone, Debug)]
pub struct PledgeSearchClient {
    connector: Connector,
    reads: ReadClient,
}

role_client!(PledgeSearchClient);

impl PledgeSearchClient {
    calls!(pledge_search_service, write_calls);
}
