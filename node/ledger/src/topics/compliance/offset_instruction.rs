//! Instructions to the CCER registry, and its responses. An offset reduces an obligation only after
//! that registry has confirmed the cancellation.

use super::{
    ComplianceEvent, ComplianceReceipt, InstructionKind, InstructionState, Offset,
    OffsetInstruction, Surrender, SurrenderState, messages, record,
};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::Quantity;
use crate::base::validation::text;
use crate::ledger::Ledger;
use crate::market_receipt::MarketReceipt;
use crate::receipt::{Holding, Receipt};
use crate::topics::cluster::Series;

const INSTRUCTION: &str = "instruction_id";

impl Ledger {
    /// Applies a province's decision on an application to surrender an offset. The application is
    /// declined if `declined_for` gives a reason, and approved otherwise.
    ///
    /// The caller has already validated the decision.
    pub(super) fn decide_offset(
        &mut self,
        open: &Surrender,
        mut offset: Offset,
        declined_for: Option<&str>,
    ) -> Receipt {
        let (surrender, kind) = match declined_for {
            Some(reason) => {
                (self.decide(open, SurrenderState::Declined, reason), InstructionKind::Release)
            }
            None => {
                let approved = Surrender { state: SurrenderState::Confirming, ..open.clone() };
                self.put(record::Surrender(open.number), approved.clone());
                (approved, InstructionKind::Cancel)
            }
        };
        self.instruct(&mut offset, kind, open.quantity, Some(&surrender));
        ComplianceReceipt::Surrender { surrender, holding: Holding::default() }.into()
    }

    /// Returns the offset that a surrender uses, if any.
    pub(super) fn offset_of(&self, surrender: &Surrender) -> Option<Offset> {
        self.compliance.books.offsets.get(surrender.offset()?)
    }

    /// Instructs the CCER registry to cancel or release `quantity` of an offset. Also increments
    /// the offset's count of instructions (`parts`) and stores the offset.
    pub(super) fn instruct(
        &mut self,
        offset: &mut Offset,
        kind: InstructionKind,
        quantity: Quantity,
        surrender: Option<&Surrender>,
    ) -> OffsetInstruction {
        offset.parts = offset.parts.saturating_add(1);
        let instruction = OffsetInstruction {
            number: self.next_number(Series::OffsetInstruction),
            offset: offset.number,
            reference: offset.item.reference.clone(),
            part: offset.parts,
            kind,
            quantity,
            surrender: surrender.map(|of| of.number),
            state: InstructionState::Open,
            answer: String::new(),
            issued_at: self.now(),
            answered_at: None,
        };
        self.put(record::Offset(offset.number), offset.clone());
        self.put(record::OffsetInstruction(instruction.number), instruction.clone());
        let what = ComplianceEvent::OffsetInstructed {
            instruction: instruction.number,
            offset: offset.number,
            account: offset.holder(),
            part: offset.parts,
            kind,
            quantity,
            surrender: instruction.surrender,
            reason: surrender.map(|of| of.reason.clone()).unwrap_or_default(),
        };
        self.record(what, Vec::new());
        instruction
    }

    /// Records the CCER registry's response to an instruction. CCER that it has cancelled count as
    /// surrendered, even if the firm's obligation has changed since the province approved the
    /// surrender.
    pub(super) fn answer_instruction(
        &mut self,
        number: u64,
        is_refused: bool,
        answer: &str,
    ) -> Result<Receipt, Rejection> {
        let Some(known) = self.compliance.books.instructions.get(number) else {
            let message = messages::unknown_instruction(number);
            return Err(Rejection::new(Reason::UnknownOffset, INSTRUCTION, message));
        };
        text::check_line(answer, "answer")?;
        let state = if is_refused { InstructionState::Refused } else { InstructionState::Done };
        if known.state == state {
            return Ok(MarketReceipt::Instruction { instruction: known }.into());
        }
        if known.state != InstructionState::Open {
            let message = messages::instruction_conflict(number);
            return Err(Rejection::new(Reason::OffsetConflict, "refused", message));
        }
        let answer = answer.to_owned();
        let answered_at = Some(self.now());
        let instruction =
            OffsetInstruction { state, answer: answer.clone(), answered_at, ..known.clone() };
        let cancelled =
            instruction.surrender.filter(|_| instruction.kind == InstructionKind::Cancel);
        let waiting = cancelled.and_then(|of| self.compliance.books.surrenders.get(of));
        let account =
            self.compliance.books.offsets.get(instruction.offset).and_then(|it| it.holder());

        self.put(record::OffsetInstruction(number), instruction.clone());
        match waiting {
            Some(waiting) if is_refused => {
                self.decide(&waiting, SurrenderState::Declined, &answer);
            }
            Some(waiting) => {
                self.decide(&waiting, SurrenderState::Approved, "");
                self.change(record::Offset(instruction.offset), |offset| {
                    // Cannot overflow: the sum is at most the offset's total quantity.
                    offset.used = offset.used.checked_add(waiting.quantity).unwrap_or_default();
                });
            }
            None => {}
        }
        let what =
            ComplianceEvent::OffsetAnswered { instruction: number, account, is_refused, answer };
        self.record(what, Vec::new());
        Ok(MarketReceipt::Instruction { instruction }.into())
    }

    /// Iterates over the instructions that the CCER registry has not answered yet, in order,
    /// starting after number `after`.
    pub fn open_instructions(&self, after: u64) -> impl Iterator<Item = &OffsetInstruction> {
        self.compliance.books.instructions.open_after(super::EntryFilter::default(), after)
    }

    /// Returns the latest instruction to cancel that the CCER registry has refused.
    #[must_use]
    pub fn last_refused_cancellation(&self) -> Option<OffsetInstruction> {
        self.compliance.books.instructions.get(self.compliance.books.last_refusal?.1)
    }
}
