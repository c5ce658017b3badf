//! The client of a provincial authority: allocations, verified emissions and its firms' surrender
//! applications.

use registry_proto::calls;

use crate::roles::reads::ReadClient;
use crate::transport::calls::{role_client, write_calls};
use crate::transport::connect::Connector;

/// Client for calls made with a provincial authority's identity.
#[derive(Clone, Debug)]
pub struct ProvinceClient {
    pub(crate) connector: Connector,
    reads: ReadClient,
}

role_client!(ProvinceClient);

impl ProvinceClient {
    calls!(province, write_calls);
}
