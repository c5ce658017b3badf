//! Reductions that the other registry keeps: items, applications with them, and instructions.

use registry_ledger::{
    AccountId, AccountKind, ComplianceYear, EntryFilter, Giver, InstructionKind, InstructionState,
    InstrumentCode, Ledger, MarketReceipt, Offset, OffsetCommand, OffsetInstruction, OffsetItem,
    OffsetRefusal, ParameterName as Name, Quantity, Reason, Scope, Surrender, SurrenderState,
};

use super::calendar::{beijing_day, day_number};
use super::compare::{Difference, same};
use super::compliance::QUANTITY;
use super::registration::check_positive;
use super::surrender::COUNTED;
use super::{Model, Outcome, Planted, Refused, check_text, refuse};

const OFFSET: &str = "offset_id";

/// The number of each is its place, from 1.
#[derive(Clone, Debug, Default)]
pub(super) struct OffsetBook {
    pub(super) received: Vec<Offset>,
    pub(super) instructions: Vec<OffsetInstruction>,
}

pub(super) fn offset_of(entry: &Surrender) -> Option<u64> {
    if let Some(Giver::OtherRegistry { offset }) = entry.giver { Some(offset) } else { None }
}

impl Model {
    pub(super) fn decide_offset(&mut self, command: &OffsetCommand) -> Outcome {
        match *command {
            OffsetCommand::Receive(ref item) => self.receive(item),
            OffsetCommand::Surrender { account, year, offset, quantity } => {
                self.apply_with_offset(account, year, offset, quantity)
            }
            OffsetCommand::Release { account, offset, quantity } => {
                self.check_open(account, "account_id")?;
                self.check_left(account, offset, quantity)?;
                self.offset_mut(offset).left.0 -= quantity.0;
                let instruction = self.instruct(offset, InstructionKind::Release, quantity, None);
                Ok(MarketReceipt::Instruction { instruction }.into())
            }
            OffsetCommand::Answer { instruction, is_refused, ref answer } => {
                self.take_answer(instruction, is_refused, answer)
            }
        }
    }

    /// Those that an account is told of.
    pub(super) fn offsets_of(&self, account: AccountId) -> impl Iterator<Item = &Offset> {
        let bound =
            self.offsets.received.iter().filter(|it| it.refusal != Some(OffsetRefusal::NotBound));
        bound.filter(move |offset| offset.item.account == account)
    }

    fn offset_mut(&mut self, number: u64) -> &mut Offset {
        &mut self.offsets.received[number as usize - 1]
    }

    /// The open account of the emitter with a credit code.
    fn emitter_with(&self, uscc: &str) -> Option<AccountId> {
        let mut all = (1..).map(AccountId).zip(&self.accounts);
        let found = all.find(|(_, it)| it.uscc == uscc && it.kind == AccountKind::Emitter);
        found.map(|(id, _)| id).filter(|id| !self.is_closed(*id))
    }

    fn check_bridge_on(&self) -> Result<(), Refused> {
        if self.is_on(Name::CcerBridge) { Ok(()) } else { refuse(Reason::SwitchedOff, "") }
    }

    fn receive(&mut self, item: &OffsetItem) -> Outcome {
        let known = self.offsets.received.iter().find(|it| it.item.reference == item.reference);
        match known {
            Some(offset) if offset.item != *item => {
                return refuse(Reason::OffsetConflict, "item.reference");
            }
            Some(offset) if !self.plants(Planted::ItemReceivedTwice) => {
                return Ok(MarketReceipt::Offset { offset: offset.clone() }.into());
            }
            _ => {}
        }
        self.check_bridge_on()?;
        for (text, field) in [
            (&item.reference, "item.reference"),
            (&item.uscc, "item.uscc"),
            (&item.project, "item.project"),
            (&item.project_name, "item.project_name"),
            (&item.project_type, "item.project_type"),
            (&item.owner_uscc, "item.owner_uscc"),
        ] {
            check_text(text, 200, field)?;
        }
        check_positive(item.quantity.0, "item.quantity_tco2e")?;
        let refusal = match self.emitter_with(&item.uscc) == Some(item.account) {
            true => self.emitter_with(&item.owner_uscc).map(|_| OffsetRefusal::EmittersProject),
            false => Some(OffsetRefusal::NotBound),
        };
        let number = self.offsets.received.len() as u64 + 1;
        self.offsets.received.push(Offset {
            number,
            item: item.clone(),
            refusal,
            left: if refusal.is_some() { Quantity(0) } else { item.quantity },
            used: Quantity(0),
            parts: 0,
            received_at: self.now,
        });
        if refusal.is_some() {
            self.instruct(number, InstructionKind::Release, item.quantity, None);
        }
        Ok(MarketReceipt::Offset { offset: self.offset_mut(number).clone() }.into())
    }

    fn check_left(
        &self,
        account: AccountId,
        number: u64,
        quantity: Quantity,
    ) -> Result<&Offset, Refused> {
        let Some(offset) = self.offsets_of(account).find(|it| it.number == number) else {
            return refuse(Reason::UnknownOffset, OFFSET);
        };
        check_positive(quantity.0, QUANTITY)?;
        if quantity > offset.left {
            refuse(Reason::InsufficientHolding, QUANTITY)
        } else {
            Ok(offset)
        }
    }

    fn is_eligible(&self, item: &OffsetItem, year: ComplianceYear) -> bool {
        let is_old = item.registered_on < self.date_today(Name::OldCcerBefore, Scope::All);
        let old_ones_end = day_number(self.date_today(Name::OldCcerUntil, Scope::All));
        item.registered_on >= self.date_today(Name::CcerRegisteredFrom, Scope::Year(year))
            && (!is_old || beijing_day(self.now) <= old_ones_end)
            && self.emitter_with(&item.owner_uscc).is_none()
    }

    fn apply_with_offset(
        &mut self,
        account: AccountId,
        year: ComplianceYear,
        offset: u64,
        quantity: Quantity,
    ) -> Outcome {
        self.check_bridge_on()?;
        let province = self.firm_province(account)?;
        if !self.is_eligible(&self.check_left(account, offset, quantity)?.item, year) {
            return refuse(Reason::OffsetNotEligible, OFFSET);
        }
        self.check_given(account, year, InstrumentCode::CCER, &COUNTED, quantity, QUANTITY)?;
        self.offset_mut(offset).left.0 -= quantity.0;
        let entry = Surrender {
            giver: Some(Giver::OtherRegistry { offset }),
            ..self.application(account, province, year, InstrumentCode::CCER, quantity)
        };
        let number = entry.number;
        self.compliance.surrenders.push(entry);
        self.surrender_receipt(number, account)
    }

    pub(super) fn approve_offset(&mut self, offset: u64, entry: &Surrender) {
        self.instruct(offset, InstructionKind::Cancel, entry.quantity, Some(entry.number));
        self.compliance.surrenders[entry.number as usize - 1].state =
            match self.plants(Planted::OffsetCountsWhenApproved) {
                true => SurrenderState::Approved,
                false => SurrenderState::Confirming,
            };
    }

    pub(super) fn instruct(
        &mut self,
        offset: u64,
        kind: InstructionKind,
        quantity: Quantity,
        surrender: Option<u64>,
    ) -> OffsetInstruction {
        self.offset_mut(offset).parts += 1;
        let Offset { item, parts, .. } = self.offset_mut(offset).clone();
        let instruction = OffsetInstruction {
            number: self.offsets.instructions.len() as u64 + 1,
            offset,
            reference: item.reference,
            part: parts,
            kind,
            quantity,
            surrender,
            state: InstructionState::Open,
            answer: String::new(),
            issued_at: self.now,
            answered_at: None,
        };
        self.offsets.instructions.push(instruction.clone());
        instruction
    }

    fn take_answer(&mut self, number: u64, is_refused: bool, answer: &str) -> Outcome {
        let Some(asked) = self.offsets.instructions.iter().find(|it| it.number == number).cloned()
        else {
            return refuse(Reason::UnknownOffset, "instruction_id");
        };
        check_text(answer, 200, "answer")?;
        let state = if is_refused { InstructionState::Refused } else { InstructionState::Done };
        if asked.state == state {
            return Ok(MarketReceipt::Instruction { instruction: asked }.into());
        }
        if asked.state != InstructionState::Open {
            return refuse(Reason::OffsetConflict, "refused");
        }
        match asked.surrender.filter(|_| asked.kind == InstructionKind::Cancel) {
            Some(surrender) if is_refused => {
                self.close_surrender(surrender, SurrenderState::Declined, answer)
            }
            Some(surrender) => {
                self.close_surrender(surrender, SurrenderState::Approved, "");
                self.offset_mut(asked.offset).used.0 += asked.quantity.0;
            }
            None => {}
        }
        let (answer, answered_at) = (answer.to_owned(), Some(self.now));
        let instruction = OffsetInstruction { state, answer, answered_at, ..asked };
        self.offsets.instructions[number as usize - 1] = instruction.clone();
        Ok(MarketReceipt::Instruction { instruction }.into())
    }
}

pub(super) fn compare_offsets(model: &Model, ledger: &Ledger) -> Result<(), Difference> {
    let (book, all) = (&model.offsets, EntryFilter::default());
    same(|| "offsets".to_owned(), &book.received, &ledger.offsets_after(all, 0, usize::MAX))?;
    for account in (1..=model.last_account().0).map(AccountId) {
        let expected: Vec<_> = model.offsets_of(account).cloned().collect();
        let found =
            ledger.offsets_after(EntryFilter { account: Some(account), ..all }, 0, usize::MAX);
        same(|| format!("offsets of {}", account.0), &expected, &found)?;
    }
    let mut expected = book.instructions.clone();
    same(|| "instructions".to_owned(), &expected, &ledger.instructions_after(all, 0, usize::MAX))?;
    expected.retain(|instruction| instruction.state == InstructionState::Open);
    same(
        || "open instructions".to_owned(),
        &expected,
        &ledger.open_instructions(0).cloned().collect(),
    )
}
