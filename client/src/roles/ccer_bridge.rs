//! Calls of the bridge to the CCER registry.

use registry_proto::registry as proto;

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
    write_calls! { offset_service:
        /// Records one item (a quantity of offsets) that the CCER registry has frozen. Sending the
        /// same item again returns the existing offset record.
        receive_offset(proto::ReceiveOffsetRequest) -> proto::OffsetReply;
        /// Records the CCER registry's response to an instruction. Repeating the same response
        /// changes nothing.
        answer_instruction(proto::AnswerInstructionRequest) -> proto::OffsetInstructionReply;
    }
}
