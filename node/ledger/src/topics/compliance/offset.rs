//! Offsets (抵销): certified emission reductions (CCER) that a firm uses towards its obligation.
//!
//! The CCER registry freezes some of a firm's CCER and reports them to this ledger as one item. The
//! firm then surrenders or releases parts of that item.
//!
//! An item that cannot be used is not rejected. It is recorded and immediately released. Otherwise
//! a delayed copy of the report could be accepted after the CCER registry had been told to release
//! those CCER.

use super::surrender::check_within;
use super::{
    ComplianceEvent, ComplianceReceipt, ComplianceYear, Giver, InstructionKind, Offset,
    OffsetCommand, OffsetItem, OffsetRefusal, QUANTITY, Surrender, messages, minus, record,
};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, AccountKind, InstrumentCode, Quantity};
use crate::base::uscc;
use crate::base::validation::text;
use crate::ledger::Ledger;
use crate::market_receipt::MarketReceipt;
use crate::receipt::{Holding, Receipt};
use crate::replay::OldRule;
use crate::topics::cluster::Series;
use crate::topics::holder::account::positive_quantity;

const OFFSET: &str = "offset_id";

impl Ledger {
    pub(crate) fn execute_offset_command(
        &mut self,
        command: &OffsetCommand,
    ) -> Result<Receipt, Rejection> {
        match command {
            OffsetCommand::Receive(item) => self.receive_offset(item),
            OffsetCommand::Surrender { account, year, offset, quantity } => {
                self.surrender_offset(*account, *year, *offset, *quantity)
            }
            OffsetCommand::Release { account, offset, quantity } => {
                self.release_offset(*account, *offset, *quantity)
            }
            OffsetCommand::Answer { instruction, is_refused, answer } => {
                self.answer_instruction(*instruction, *is_refused, answer)
            }
        }
    }

    fn receive_offset(&mut self, item: &OffsetItem) -> Result<Receipt, Rejection> {
        let known = self.compliance.books.offsets_by_reference.get(&item.reference).or_else(|| {
            let similar = self
                .compliance
                .books
                .offsets_by_comparable_reference
                .get(&text::comparable(&item.reference));
            similar.filter(|_| !self.replays(OldRule::OffsetReferencesAreExact))
        });
        if let Some(known) = known.and_then(|number| self.compliance.books.offsets.get(*number)) {
            if known.item == *item {
                return Ok(MarketReceipt::Offset { offset: known }.into());
            }
            let message = messages::offset_conflict(known.number);
            return Err(Rejection::new(Reason::OffsetConflict, "item.reference", message));
        }
        self.require_bridge()?;
        check_item(item).map_err(|refused| refused.inside("item"))?;

        let (number, refusal) = (self.next_number(Series::Offset), self.refusal_of(item));
        let mut offset = Offset {
            number,
            item: item.clone(),
            refusal,
            left: if refusal.is_none() { item.quantity } else { Quantity(0) },
            used: Quantity(0),
            parts: 0,
            received_at: self.now(),
        };
        self.put(record::Offset(number), offset.clone());
        let received = Box::new(item.clone());
        self.record(
            ComplianceEvent::OffsetReceived { offset: number, item: received, refusal },
            vec![],
        );
        if refusal.is_some() {
            self.instruct(&mut offset, InstructionKind::Release, item.quantity, None);
        }
        Ok(MarketReceipt::Offset { offset }.into())
    }

    fn refusal_of(&self, item: &OffsetItem) -> Option<OffsetRefusal> {
        if self.emitter_with(&item.uscc) != Some(item.account) || self.is_closed(item.account) {
            return Some(OffsetRefusal::NotBound);
        }
        self.is_of_emitter(item).then_some(OffsetRefusal::EmittersProject)
    }

    fn is_of_emitter(&self, item: &OffsetItem) -> bool {
        self.emitter_with(&item.owner_uscc).is_some_and(|owner| !self.is_closed(owner))
    }

    fn emitter_with(&self, code: &str) -> Option<AccountId> {
        let account = self.account_with_code(code)?;
        (self.account_at(account)?.kind == AccountKind::Emitter).then_some(account)
    }

    /// Applies to surrender part of an offset. A court freeze of the account does not block this,
    /// because the CCER are held in the CCER registry.
    fn surrender_offset(
        &mut self,
        account: AccountId,
        year: ComplianceYear,
        number: u64,
        quantity: Quantity,
    ) -> Result<Receipt, Rejection> {
        let instrument = InstrumentCode::CCER;
        let province = self.province_of_firm(account, "account_id")?;
        self.require_bridge()?;
        let offset = self.offset_after_deducting(account, number, quantity)?;
        self.check_eligible(&offset, year)?;
        let line = self.owed_line(account, year)?;
        let share = self.surrender_terms(year).ccer_share;
        check_within(&line, line.asked()?, share, instrument, quantity, QUANTITY)?;

        let surrender = Surrender {
            giver: Some(Giver::OtherRegistry { offset: number }),
            ..self.new_surrender(account, province, year, instrument, quantity)
        };
        self.put(record::Offset(number), offset);
        self.put(record::Surrender(surrender.number), surrender.clone());
        let what = ComplianceEvent::OffsetApplied {
            surrender: surrender.number,
            offset: number,
            account,
            province,
            year,
            quantity,
        };
        self.record(what, Vec::new());
        Ok(ComplianceReceipt::Surrender { surrender, holding: Holding::default() }.into())
    }

    fn check_eligible(&self, offset: &Offset, year: ComplianceYear) -> Result<(), Rejection> {
        let (number, registered) = (offset.number, offset.item.registered_on);
        let terms = self.offset_terms(year);
        let message = if registered < terms.registered_from {
            messages::offset_registered_too_early(number, registered, year, terms.registered_from)
        } else if registered < terms.old_before && self.today() > terms.old_until {
            messages::offset_expired(number, terms.old_before, terms.old_until)
        } else if self.is_of_emitter(&offset.item) {
            messages::offset_of_emitter(number)
        } else {
            return Ok(());
        };
        Err(Rejection::new(Reason::OffsetNotEligible, OFFSET, message))
    }

    fn release_offset(
        &mut self,
        account: AccountId,
        number: u64,
        quantity: Quantity,
    ) -> Result<Receipt, Rejection> {
        self.known_balances(account, "account_id")?;
        let mut offset = self.offset_after_deducting(account, number, quantity)?;

        let instruction = self.instruct(&mut offset, InstructionKind::Release, quantity, None);
        Ok(MarketReceipt::Instruction { instruction }.into())
    }

    /// Returns a firm's offset with `quantity` deducted from its remainder. Another firm's offset
    /// is reported as unknown.
    fn offset_after_deducting(
        &self,
        account: AccountId,
        number: u64,
        quantity: Quantity,
    ) -> Result<Offset, Rejection> {
        let found = self.compliance.books.offsets.get(number);
        let Some(offset) = found.filter(|offset| offset.holder() == Some(account)) else {
            let message = messages::unknown_offset(account.0, number);
            return Err(Rejection::new(Reason::UnknownOffset, OFFSET, message));
        };
        positive_quantity(quantity, QUANTITY)?;
        if offset.left < quantity {
            let message = messages::offset_short(offset.left.0, number, quantity.0);
            return Err(Rejection::new(Reason::InsufficientHolding, QUANTITY, message));
        }
        Ok(Offset { left: minus(offset.left, quantity)?, ..offset })
    }
}

fn check_item(item: &OffsetItem) -> Result<(), Rejection> {
    let texts = [
        (&item.reference, "reference"),
        (&item.uscc, "uscc"),
        (&item.project, "project"),
        (&item.project_name, "project_name"),
        (&item.project_type, "project_type"),
    ];
    texts.into_iter().try_for_each(|(line, field)| text::check_line(line, field))?;
    // Validate the project owner's credit code. A malformed code would match no account, and so
    // could hide that the owner is an emitter.
    uscc::check(&item.owner_uscc)
        .map_err(|refused| Rejection { field: "owner_uscc".to_owned(), ..refused })?;
    positive_quantity(item.quantity, QUANTITY)
}
