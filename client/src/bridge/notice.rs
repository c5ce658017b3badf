//! What a bridge has to tell whoever runs it.

/// Each is told once. What the other registry wrote has become one line in it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[non_exhaustive]
pub enum Notice {
    /// An item was not recorded, or its acknowledgement not taken.
    #[error("item {reference} waits and is tried again: {why}")]
    ItemWaits {
        /// The other registry's.
        reference: String,
        /// The refusal.
        why: String,
    },
    /// An item names a wrong account, and is released.
    #[error("item {reference} is given back: no emitter has its account number and credit code")]
    NotBound {
        /// The other registry's.
        reference: String,
    },
    /// An item is of an emitter's project, and is released.
    #[error("item {reference} is given back: the owner of its project is an emitter")]
    EmittersProject {
        /// The other registry's.
        reference: String,
    },
    /// The other registry did not take an instruction, or this one its answer.
    #[error(
        "instruction {instruction_id} for item {reference} stays open and is tried again: {why}"
    )]
    InstructionWaits {
        /// Its number here.
        instruction_id: u64,
        /// Of its item.
        reference: String,
        /// The refusal.
        why: String,
    },
    /// The other registry's answer is no, and is recorded.
    #[error(
        "the registry of CCER refuses instruction {instruction_id} for item {reference}: {why}"
    )]
    Declined {
        /// Its number here.
        instruction_id: u64,
        /// Of its item.
        reference: String,
        /// Its reason.
        why: String,
    },
    /// Calls to the other registry begin to fail.
    #[error("the registry of CCER does not answer: {cause}")]
    OtherFails {
        /// What the first of them met.
        cause: String,
    },
    /// Calls to this registry begin to fail.
    #[error("this registry does not answer the bridge: {cause}")]
    RegistryFails {
        /// What the first of them met.
        cause: String,
    },
    /// A round has passed in which no call failed.
    #[error("both registries answer again")]
    Mended,
}
