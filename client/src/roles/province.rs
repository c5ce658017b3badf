//! The client of a provincial authority: allocations, verified emissions and its firms' surrender
//! applications.

use registry_proto::registry::{
    ApproveSurrenderRequest, ControlReply, DeclineSurrenderRequest, EmissionsReply, ProposeReply,
    ProposeRequest, RecordEmissionsRequest, SurrenderReply, WithdrawRequest,
};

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
    write_calls! { control_service:
        /// Proposes an allocation from the province's own account, for a registry officer to
        /// approve.
        propose(ProposeRequest) -> ProposeReply;
        /// Withdraws the province's own proposal.
        withdraw(WithdrawRequest) -> ControlReply;
    }

    write_calls! { compliance_service:
        /// Records a firm's verified emissions for a year.
        record_emissions(RecordEmissionsRequest) -> EmissionsReply;
        /// Approves a firm's surrender application. The approval is final.
        approve_surrender(ApproveSurrenderRequest) -> SurrenderReply;
        /// Declines a firm's surrender application.
        decline_surrender(DeclineSurrenderRequest) -> SurrenderReply;
    }
}
