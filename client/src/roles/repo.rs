//! The client for repos (repurchase agreements).

use registry_proto::calls;

use crate::roles::reads::ReadClient;
use crate::transport::calls::{role_client, write_calls};
use crate::transport::connect::Connector;

/// Client for repos, used with a firm's identity. The exchange and registry officers use it with
/// their own identities to request a return leg.
#[derive(Clone, Debug)]
pub struct RepoClient {
    connector: Connector,
    reads: ReadClient,
}

role_client!(RepoClient);

impl RepoClient {
    calls!(repo_service, write_calls);
}
