//! Certified reductions that another registry keeps, and what that registry is told to do
//! with them. None of them is ever in a holding here.

use super::book::Entry;
use super::{ComplianceYear, ProvinceCode};
use crate::stored::{stored_numbers, stored_struct};
use crate::types::{AccountId, Date, LedgerTime, Quantity};

/// What bridge and firms ask about offsets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OffsetCommand {
    /// The other registry has frozen an item.
    Receive(Box<OffsetItem>),
    /// The firm asks its province to count a part of an offset.
    Surrender { account: AccountId, year: ComplianceYear, offset: u64, quantity: Quantity },
    /// The firm gives a part back.
    Release { account: AccountId, offset: u64, quantity: Quantity },
    /// The other registry has carried an instruction out, or never will.
    Answer { instruction: u64, is_refused: bool, answer: String },
}

/// Tonnes of one project, as the other registry has frozen them. Texts have 1 to 200 bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OffsetItem {
    /// The other registry's, for ever unique there.
    pub reference: String,
    /// As the firm named it there.
    pub account: AccountId,
    /// Of who holds it there.
    pub uscc: String,
    pub project: String,
    pub project_name: String,
    pub project_type: String,
    pub owner_uscc: String,
    pub registered_on: Date,
    pub quantity: Quantity,
}

/// Why an item meets no obligation of any year.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OffsetRefusal {
    /// No open account of an emitter has its number and credit code.
    NotBound,
    /// Its project is an emitter's.
    EmittersProject,
}

/// An item, and what became of it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Offset {
    /// From 1.
    pub number: u64,
    pub item: OffsetItem,
    pub refusal: Option<OffsetRefusal>,
    /// To be offset (待抵销).
    pub left: Quantity,
    /// Cancelled there, and counted here.
    pub used: Quantity,
    /// Instructions about it so far.
    pub parts: u32,
    pub received_at: LedgerTime,
}

/// What the other registry is to do with frozen tonnes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InstructionKind {
    Cancel,
    Release,
}

/// Whether the other registry has answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InstructionState {
    Open,
    Done,
    Refused,
}

/// One message to the other registry, which knows it by the item's reference and its part.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OffsetInstruction {
    /// From 1.
    pub number: u64,
    pub offset: u64,
    /// The item's.
    pub reference: String,
    /// From 1 for each item.
    pub part: u32,
    pub kind: InstructionKind,
    pub quantity: Quantity,
    pub surrender: Option<u64>,
    pub state: InstructionState,
    /// Empty while it is open.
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
    /// The firm whose it is. Whom an item names wrongly learns nothing of it.
    #[must_use]
    pub fn holder(&self) -> Option<AccountId> {
        Some(self.item.account).filter(|_| self.refusal != Some(OffsetRefusal::NotBound))
    }
}

/// No account has this number.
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
    fn account(&self) -> AccountId {
        NOBODY
    }

    fn province(&self) -> Option<ProvinceCode> {
        None
    }
}
