//! The client for the persons who act for a firm, a bank or a province.

use registry_proto::registry::{
    ListPersonsReply, ListPersonsRequest, RecordedReply, SuspendPersonRequest,
};

use crate::roles::reads::ReadClient;
use crate::transport::calls::{read_calls, role_client, write_calls};
use crate::transport::connect::Connector;

/// Client with which a colleague or an officer suspends a participant's person.
#[derive(Clone, Debug)]
pub struct RosterClient {
    connector: Connector,
    reads: ReadClient,
}

role_client!(RosterClient);

impl RosterClient {
    write_calls! { roster_service:
        /// Stops a person from using the registry, and closes the person's open proposals.
        suspend_person(SuspendPersonRequest) -> RecordedReply;
    }
}

impl ReadClient {
    read_calls! { roster_service:
        /// Returns the persons of a firm, a bank or a province.
        list_persons(ListPersonsRequest) -> ListPersonsReply;
    }
}
