//! Notices that a bridge reports to its operator.

use registry_wording::error_texts;

/// A notice for the bridge's operator. Each notice is reported once. Text from the CCER registry is
/// sanitized into a single line.
#[error_texts]
#[derive(Clone, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[non_exhaustive]
pub enum Notice {
    /// An item was not recorded, or its acknowledgement was rejected.
    #[error("offset item {reference} is pending and will be retried: {why}")]
    ItemWaits {
        /// The item's reference in the CCER registry.
        reference: String,
        /// The reason for the rejection.
        why: String,
    },
    /// The item's account number and credit code match no emitter, so the item is returned to the
    /// CCER registry.
    #[error("item {reference} is returned: no emitter matches its account number and credit code")]
    NotBound {
        /// The item's reference in the CCER registry.
        reference: String,
    },
    /// The item comes from a project that an emitter owns, so the item is returned to the CCER
    /// registry.
    #[error("item {reference} is returned: the owner of its project is an emitter")]
    EmittersProject {
        /// The item's reference in the CCER registry.
        reference: String,
    },
    /// The CCER registry did not accept an instruction, or this registry did not accept the
    /// response.
    #[error(
        "instruction {instruction_id} for item {reference} stays open and will be retried: {why}"
    )]
    InstructionWaits {
        /// The instruction's id in this registry.
        instruction_id: u64,
        /// The reference of the instruction's item.
        reference: String,
        /// The reason for the rejection.
        why: String,
    },
    /// The CCER registry declined an instruction, and its response has been recorded.
    #[error("the CCER registry declined instruction {instruction_id} for item {reference}: {why}")]
    Declined {
        /// The instruction's id in this registry.
        instruction_id: u64,
        /// The reference of the instruction's item.
        reference: String,
        /// The CCER registry's reason.
        why: String,
    },
    /// Calls to the CCER registry have started to fail.
    #[error("the CCER registry does not respond: {cause}")]
    OtherFails {
        /// The error of the first failed call.
        cause: String,
    },
    /// Calls to this registry have started to fail.
    #[error("this registry does not respond to the bridge: {cause}")]
    RegistryFails {
        /// The error of the first failed call.
        cause: String,
    },
    /// After an outage, a round has completed without a failed call.
    #[error("both registries are responding again")]
    Mended,
}
