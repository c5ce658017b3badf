//! Types for offsets, which are CCER held in the CCER registry, and for the instructions sent to
//! that registry. These CCER never enter a holding in this ledger.

use super::book::Entry;
use super::{ComplianceYear, ProvinceCode};
use crate::base::correction::Correction;
use crate::base::encoding::stored::{stored_numbers, stored_struct};
use crate::base::types::{AccountId, Date, LedgerTime, Quantity};
use crate::facts::{Commitment, Facts};

/// A command about offsets. It comes from a firm, or from the bridge program that connects this
/// registry to the CCER registry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OffsetCommand {
    /// Reports that the CCER registry has frozen some of a firm's CCER, so that the firm can use
    /// them as an offset.
    Receive(Box<OffsetItem>),
    /// Applies to the firm's province to surrender part of an offset.
    Surrender { account: AccountId, year: ComplianceYear, offset: u64, quantity: Quantity },
    /// Releases part of an offset back to the firm's account at the CCER registry.
    Release { account: AccountId, offset: u64, quantity: Quantity },
    /// Reports that the CCER registry has executed an instruction, or refused it permanently.
    Answer { instruction: u64, is_refused: bool, answer: String },
}

impl OffsetCommand {
    pub(crate) fn facts(&self) -> Facts {
        match self {
            // Offsets are not part of any account's holdings, so nothing can block them.
            Self::Surrender { account, quantity, .. } => {
                Facts::limited(Commitment::tonnes(*account, *quantity))
            }
            Self::Receive(_) | Self::Release { .. } | Self::Answer { .. } => Facts::ONE_PERSON,
        }
    }

    pub(crate) fn correction(&self) -> Correction {
        match self {
            Self::Receive(_) => Correction::UndoneBy("ReleaseOffset"),
            Self::Surrender { .. } => Correction::UndoneBy("DeclineSurrender"),
            Self::Release { .. } | Self::Answer { .. } => {
                Correction::Final("The CCER registry holds the offsets, and its record decides.")
            }
        }
    }
}

/// CCER from one project that the CCER registry has frozen for a firm. Each text field is 1 to 200
/// bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OffsetItem {
    /// The CCER registry's reference, which it never reuses.
    pub reference: String,
    /// The firm's account in this registry, as the firm stated it to the CCER registry.
    pub account: AccountId,
    /// The credit code of the holder at the CCER registry.
    pub uscc: String,
    pub project: String,
    pub project_name: String,
    pub project_type: String,
    pub owner_uscc: String,
    pub registered_on: Date,
    pub quantity: Quantity,
}

/// The reason why CCER that the CCER registry reported cannot be used as an offset for any year.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OffsetRefusal {
    /// The account number and credit code that the CCER registry reported match no open account of
    /// an emitter.
    NotBound,
    /// The project that generated the CCER is owned by an emitter.
    EmittersProject,
}

/// CCER that the CCER registry has frozen for a firm, and how many of them have been used.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Offset {
    /// A sequential number, starting at 1.
    pub number: u64,
    pub item: OffsetItem,
    pub refusal: Option<OffsetRefusal>,
    /// The quantity still available for offsetting (待抵销).
    pub left: Quantity,
    /// The quantity that the CCER registry has cancelled and that counts as surrendered.
    pub used: Quantity,
    /// Number of instructions issued for this offset.
    pub parts: u32,
    pub received_at: LedgerTime,
}

/// The action that the CCER registry is instructed to take on the CCER that it has frozen for a
/// firm.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InstructionKind {
    Cancel,
    Release,
}

/// The CCER registry's response to an instruction, or `Open` until it responds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InstructionState {
    Open,
    Done,
    Refused,
}

/// An instruction to the CCER registry to cancel or release CCER that it has frozen. That registry
/// identifies the instruction by its `reference` and `part`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OffsetInstruction {
    /// A sequential number, starting at 1.
    pub number: u64,
    pub offset: u64,
    /// The CCER registry's reference for the frozen CCER.
    pub reference: String,
    /// The instruction's number among the instructions for the same offset, starting at 1.
    pub part: u32,
    pub kind: InstructionKind,
    pub quantity: Quantity,
    pub surrender: Option<u64>,
    pub state: InstructionState,
    /// The text of the CCER registry's response. Empty while the instruction is open.
    pub answer: String,
    pub issued_at: LedgerTime,
    pub answered_at: Option<LedgerTime>,
}

stored_numbers!(OffsetRefusal, "refusal of an offset": NotBound = 1, EmittersProject = 2);
stored_numbers!(InstructionKind, "kind of instruction": Cancel = 1, Release = 2);
stored_numbers!(InstructionState, "state of an instruction": Open = 1, Done = 2, Refused = 3);
stored_struct!(OffsetItem:
    reference, account, uscc, project, project_name, project_type, owner_uscc, registered_on,
    quantity);
stored_struct!(Offset: number, item, refusal, left, used, parts, received_at);
stored_struct!(OffsetInstruction:
    number, offset, reference, part, kind, quantity, surrender, state, answer, issued_at,
    answered_at);

impl Offset {
    /// Returns the firm that the offset belongs to. Returns `None` if the stated account number and
    /// credit code match no emitter, so that a wrongly named account cannot see the offset.
    #[must_use]
    pub fn holder(&self) -> Option<AccountId> {
        (self.refusal != Some(OffsetRefusal::NotBound)).then_some(self.item.account)
    }
}

/// An account number that is never assigned.
const NOBODY: AccountId = AccountId(0);

impl Entry for Offset {
    fn account(&self) -> AccountId {
        self.holder().unwrap_or(NOBODY)
    }

    fn province(&self) -> Option<ProvinceCode> {
        None
    }
}

impl Entry for OffsetInstruction {
    fn is_open(&self) -> bool {
        self.state == InstructionState::Open
    }

    fn account(&self) -> AccountId {
        NOBODY
    }

    fn province(&self) -> Option<ProvinceCode> {
        None
    }
}
