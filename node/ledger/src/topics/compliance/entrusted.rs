//! Entrusted surrender (差异化): the registry surrenders allowances that a province withheld from a
//! firm's allocation, for example because a court froze the firm's account.
//!
//! On the province's instruction, the registry takes the allowances from the province's account.
//! Any surplus goes to the firm, and the firm still owes any shortfall.

use super::surrender::require_allowance;
use super::{
    Allocation, AllocationKind, ComplianceEvent, ComplianceReceipt, ComplianceYear, EntryFilter,
    Giver, ProvinceCode, QUANTITY, Surrender, SurrenderState, into_control_account, less_of,
    messages, minus, more_of, plus, record,
};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, InstrumentCode, Quantity};
use crate::base::validation::text;
use crate::journal::{GoodsControl, Position};
use crate::ledger::Ledger;
use crate::receipt::{Holding, Receipt};
use crate::replay::OldRule;
use crate::topics::cluster::Series;
use crate::topics::outflow::{Outflow, Purpose};

impl Ledger {
    pub(super) fn entrust_surrender(
        &mut self,
        province: ProvinceCode,
        account: AccountId,
        year: ComplianceYear,
        instrument: InstrumentCode,
        withheld: Quantity,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        self.check_own_firm(province, account)?;
        let own = self.own_account(province)?;
        self.check_outflow(Outflow::new(own, Purpose::Allocation), "province")?;
        let gives = self.registered(own, instrument, withheld)?;
        let quantity = self.check_entrustment(account, year, instrument, withheld, document)?;
        let surplus = minus(withheld, quantity)?;
        if surplus.0 > 0 {
            self.require_no_deduction(province, account)?;
        }
        let takes = self.known_balances(account, "account_id")?.holding(instrument);
        let less = Holding { registered: minus(gives.registered, withheld)?, ..gives };
        let more = Holding { registered: plus(takes.registered, surplus)?, ..takes };

        let document = document.to_owned();
        let surrender = Surrender {
            state: SurrenderState::Approved,
            decided_at: Some(self.now()),
            giver: Some(Giver::Province { account: own, document: document.clone() }),
            ..self.new_surrender(account, province, year, instrument, quantity)
        };
        self.set_holding(own, instrument, less);
        self.put(record::Surrender(surrender.number), surrender.clone());
        self.retire(instrument, quantity);
        self.exclude_excess_recalls(account, instrument);
        self.change_entitlement(account, instrument, |it| it.count_given(quantity));
        let mut postings = vec![
            less_of(own, instrument, Position::Registered, withheld),
            into_control_account(instrument, GoodsControl::Surrendered, quantity),
        ];
        let mut allocation = 0;
        if surplus.0 > 0 {
            allocation = self.next_number(Series::Allocation);
            self.set_holding(account, instrument, more);
            self.note_allocation(Allocation {
                number: allocation,
                province,
                account,
                instrument,
                kind: AllocationKind::TrueUp,
                quantity: surplus,
                document: document.clone(),
                decided_at: self.now(),
            });
            postings.push(more_of(account, instrument, Position::Registered, surplus));
        }
        let what = ComplianceEvent::SurrenderEntrusted {
            surrender: surrender.number,
            account,
            province,
            year,
            instrument,
            quantity,
            allocation,
            document,
        };
        self.record(what, postings);
        let line = self.compliance.books.years.get(&(year, account)).copied().unwrap_or_default();
        Ok(ComplianceReceipt::Entrusted { surrender, surplus, shortfall: line.shortfall() }.into())
    }

    /// Validates a province's instruction, and returns the part of `withheld` that is surrendered.
    fn check_entrustment(
        &self,
        account: AccountId,
        year: ComplianceYear,
        instrument: InstrumentCode,
        withheld: Quantity,
        document: &str,
    ) -> Result<Quantity, Rejection> {
        require_allowance(instrument)?;
        self.check_vintage(year, instrument)?;
        let owed = self.owed_line(account, year)?.not_applied_for();
        if owed.0 <= 0 {
            let message = messages::no_gap(account.0, year);
            return Err(Rejection::new(Reason::OverSurrender, QUANTITY, message));
        }
        text::check_line(document, "document")?;
        self.check_new_entrustment(account, instrument, document)?;
        self.check_entitled(account, instrument, AllocationKind::TrueUp, withheld)?;
        Ok(withheld.min(owed))
    }

    /// Rejects a document that has already supported an entrusted surrender.
    fn check_new_entrustment(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
        document: &str,
    ) -> Result<(), Rejection> {
        if self.replays(OldRule::EntrustmentsReuseDocuments) {
            return Ok(());
        }
        let own = EntryFilter { account: Some(account), province: None };
        let wanted = text::comparable(document);
        for earlier in self.surrenders_after(own, 0, usize::MAX) {
            if let Some(Giver::Province { document, .. }) = &earlier.giver
                && earlier.instrument == instrument
                && earlier.quantity.0 > 0
                && text::comparable(document) == wanted
            {
                let message = messages::entrusted_document_used(earlier.number);
                return Err(Rejection::new(Reason::DocumentUsed, "document", message));
            }
        }
        Ok(())
    }
}
