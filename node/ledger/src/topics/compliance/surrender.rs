//! Surrender in two steps: the units are set aside when the firm applies, and retired permanently
//! when its province approves.

use super::{
    Compliance, ComplianceEvent, ComplianceReceipt, ComplianceYear, ProvinceCode, QUANTITY,
    Surrender, SurrenderQuantities, SurrenderState, YearLine, help, into_control_account, less_of,
    messages, minus, more_of, negative, plus, record,
};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, DayState, InstrumentCode, Quantity};
use crate::base::validation::text;
use crate::journal::{EventKind, GoodsControl, Position};
use crate::ledger::Ledger;
use crate::receipt::{Holding, Receipt};
use crate::replay::OldRule;
use crate::topics::cluster::Series;
use crate::topics::outflow::{Outflow, Purpose};
use crate::topics::parameters::{Percent, Vintages};

impl Ledger {
    pub(super) fn apply_surrender(
        &mut self,
        account: AccountId,
        year: ComplianceYear,
        instrument: InstrumentCode,
        quantity: Quantity,
    ) -> Result<Receipt, Rejection> {
        let province = self.province_of_firm(account, "account_id")?;
        self.check_outflow(Outflow::new(account, Purpose::Surrender), "account_id")?;
        let bought = self.needed_from_purchases(account, instrument, quantity);
        let from_registered = minus(quantity, bought)?;
        let holding = match from_registered {
            Quantity(0) if bought.0 > 0 => {
                self.known_balances(account, "account_id")?.holding(instrument)
            }
            _ => self.registered(account, instrument, from_registered)?,
        };
        self.check_application(account, year, instrument, quantity, QUANTITY)?;
        let after = Holding {
            registered: minus(holding.registered, from_registered)?,
            pending_in: minus(holding.pending_in, bought)?,
            pending_out: plus(holding.pending_out, quantity)?,
            ..holding
        };

        let surrender = self.new_surrender(account, province, year, instrument, quantity);
        let number = surrender.number;
        self.set_holding(account, instrument, after);
        self.put(record::Surrender(number), surrender.clone());
        let sources = [(Position::Registered, from_registered), (Position::PendingIn, bought)];
        let taken = sources.into_iter().filter(|(_, part)| part.0 > 0);
        let postings = taken
            .map(|(position, part)| less_of(account, instrument, position, part))
            .chain([more_of(account, instrument, Position::PendingOut, quantity)])
            .collect();
        self.record(
            ComplianceEvent::SurrenderApplied { surrender: number, province, year },
            postings,
        );
        Ok(ComplianceReceipt::Surrender { surrender, holding: after }.into())
    }

    /// Returns how much of a surrender must come from the day's purchases (`pending_in`), because
    /// the `registered` position has too little.
    ///
    /// Purchases cannot be used while the day still accepts trades. Otherwise a declined surrender
    /// would return them to `registered`, and the firm could resell them on the day it bought them.
    fn needed_from_purchases(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
    ) -> Quantity {
        let held = self.balances_at(account).map(|it| it.holding(instrument)).unwrap_or_default();
        let missing = Quantity(quantity.0.saturating_sub(held.registered.0).max(0));
        let last = self.all_days().last_key_value();
        let is_closed = last.is_some_and(|(_, day)| day.underlying_state() != DayState::Open);
        let may_use = is_closed && !self.replays(OldRule::PurchasesCannotBeSurrendered);
        #[cfg(feature = "planted")]
        let may_use =
            may_use && !crate::planted::is_disabled(crate::planted::Fix::PurchasesCanBeSurrendered);
        if may_use && missing <= held.pending_in { missing } else { Quantity(0) }
    }

    pub(super) fn approve_surrender(
        &mut self,
        province: ProvinceCode,
        number: u64,
    ) -> Result<Receipt, Rejection> {
        let (open, holding) = self.pending_surrender(province, number)?;
        let Surrender { account, instrument, quantity, .. } = open;
        self.check_still_owed(&open)?;
        if let Some(offset) = self.offset_of(&open) {
            return Ok(self.decide_offset(&open, offset, None));
        }
        let holder = open.holder();
        self.check_outflow(Outflow::new(holder, Purpose::SurrenderApproval), "surrender_id")?;
        let after = Holding { pending_out: minus(holding.pending_out, quantity)?, ..holding };

        self.set_holding(holder, instrument, after);
        let surrender = self.decide(&open, SurrenderState::Approved, "");
        self.retire(instrument, quantity);
        let postings = vec![
            less_of(holder, instrument, Position::PendingOut, quantity),
            into_control_account(instrument, GoodsControl::Surrendered, quantity),
        ];
        let what = match open.helper() {
            None => EventKind::Compliance(ComplianceEvent::SurrenderApproved { surrender: number }),
            Some(_) => {
                EventKind::Compliance(ComplianceEvent::HelpApproved { surrender: number, account })
            }
        };
        self.record(what, postings);
        Ok(self.surrender_receipt(surrender, account))
    }

    /// Checks an application against the obligation again before it is approved, because the
    /// emissions may have been corrected since.
    pub(super) fn check_still_owed(&self, open: &Surrender) -> Result<(), Rejection> {
        let Surrender { account, year, instrument, quantity, .. } = *open;
        let line = self.compliance.books.years.get(&(year, account)).copied().unwrap_or_default();
        let share = self.surrender_terms(year).ccer_share;
        let decided = self.decided_means(account, year, line.surrendered)?;
        check_within(&line, decided, share, instrument, quantity, "surrender_id")
    }

    pub(super) fn decline_surrender(
        &mut self,
        province: ProvinceCode,
        number: u64,
        reason: &str,
    ) -> Result<Receipt, Rejection> {
        let (open, holding) = self.pending_surrender(province, number)?;
        text::check_line(reason, "reason")?;
        if let Some(offset) = self.offset_of(&open) {
            return Ok(self.decide_offset(&open, offset, Some(reason)));
        }
        let Surrender { account, instrument, quantity, .. } = open;
        let after = Holding {
            registered: plus(holding.registered, quantity)?,
            pending_out: minus(holding.pending_out, quantity)?,
            ..holding
        };

        let holder = open.holder();
        self.set_holding(holder, instrument, after);
        let surrender = self.decide(&open, SurrenderState::Declined, reason);
        let postings = vec![
            less_of(holder, instrument, Position::PendingOut, quantity),
            more_of(holder, instrument, Position::Registered, quantity),
        ];
        let what = match open.helper() {
            None => {
                ComplianceEvent::SurrenderDeclined { surrender: number, reason: reason.to_owned() }
            }
            Some(_) => help::declined(&surrender),
        };
        if open.helper().is_some() && self.excuses_delays() {
            self.put(record::RefusedHelp(number), self.next_event());
        }
        self.record(what, postings);
        Ok(self.surrender_receipt(surrender, account))
    }

    /// Adds the offsets that the province has approved, but the CCER registry has not yet
    /// confirmed, to the already surrendered quantities in `means`. Returns the sum.
    fn decided_means(
        &self,
        account: AccountId,
        year: ComplianceYear,
        mut means: SurrenderQuantities,
    ) -> Result<SurrenderQuantities, Rejection> {
        for waiting in self.surrenders_waiting(account, usize::MAX) {
            if (waiting.year, waiting.state) == (year, SurrenderState::Confirming) {
                means.reductions = plus(means.reductions, waiting.quantity)?;
            }
        }
        Ok(means)
    }

    /// Checks that the instrument can be surrendered for the year. Also checks that `quantity`,
    /// together with all approved and pending surrenders, does not exceed the obligation.
    pub(super) fn check_application(
        &self,
        account: AccountId,
        year: ComplianceYear,
        instrument: InstrumentCode,
        quantity: Quantity,
        field: &str,
    ) -> Result<(), Rejection> {
        self.check_vintage(year, instrument)?;
        let line = self.owed_line(account, year)?;
        let share = self.surrender_terms(year).ccer_share;
        check_within(&line, line.asked()?, share, instrument, quantity, field)
    }

    /// Checks that the instrument can be surrendered for the year.
    ///
    /// CCER can be used for any year, and allowances only for the years that accept their vintage.
    /// For arrears, a vintage is accepted even after its last usable day.
    pub(super) fn check_vintage(
        &self,
        year: ComplianceYear,
        instrument: InstrumentCode,
    ) -> Result<(), Rejection> {
        const FIELD: &str = "instrument";
        let Some(vintage) = instrument.vintage() else {
            return self.check_still_usable(instrument, FIELD);
        };
        if self.replays(OldRule::FixedVintages) {
            return self.check_fixed_vintage(year, instrument, FIELD);
        }
        let terms = self.surrender_terms(year);
        let Vintages(first, last) = terms.vintages;
        let message = match (terms.vintages.contains(vintage), terms.is_late) {
            (true, true) => return Ok(()),
            (true, false) => return self.check_still_usable(instrument, FIELD),
            (false, true) => messages::vintage_not_for_arrears(instrument, year, first, last),
            (false, false) => {
                messages::vintage_not_for_obligation(instrument, year, first, last, terms.deadline)
            }
        };
        Err(Rejection::new(Reason::VintageNotAllowed, FIELD, message))
    }

    pub(super) fn owed_line(
        &self,
        account: AccountId,
        year: ComplianceYear,
    ) -> Result<YearLine, Rejection> {
        self.compliance.books.years.get(&(year, account)).copied().ok_or_else(|| {
            let message = messages::no_obligation(account.0, year);
            Rejection::new(Reason::NoObligation, "year", message)
        })
    }

    /// Builds a pending surrender application with the next number, for allowances or CCER from the
    /// firm's own holding.
    pub(super) fn new_surrender(
        &self,
        account: AccountId,
        province: ProvinceCode,
        year: ComplianceYear,
        instrument: InstrumentCode,
        quantity: Quantity,
    ) -> Surrender {
        Surrender {
            number: self.next_number(Series::Surrender),
            account,
            province,
            year,
            instrument,
            quantity,
            state: SurrenderState::Pending,
            applied_at: self.now(),
            decided_at: None,
            reason: String::new(),
            giver: None,
        }
    }

    /// Builds a surrender's receipt, which shows the current holding of the account `of`. If
    /// another holder surrenders for the firm, the caller must choose `of` so that the firm and the
    /// province never see that holder's holding.
    pub(super) fn surrender_receipt(&self, surrender: Surrender, of: AccountId) -> Receipt {
        let holding = self.balances_at(of).map(|held| held.holding(surrender.instrument));
        ComplianceReceipt::Surrender { surrender, holding: holding.unwrap_or_default() }.into()
    }

    /// Returns a surrender application that awaits this province's decision, and the holding from
    /// which its units come. Another province's application is reported as unknown.
    pub(super) fn pending_surrender(
        &self,
        province: ProvinceCode,
        number: u64,
    ) -> Result<(Surrender, Holding), Rejection> {
        const FIELD: &str = "surrender_id";
        let found = self.compliance.books.surrenders.get(number);
        let Some(found) = found.filter(|found| found.province == province) else {
            let message = messages::unknown_surrender(province, number);
            return Err(Rejection::new(Reason::UnknownSurrender, FIELD, message));
        };
        if found.state == SurrenderState::Asked {
            let message = messages::help_not_given(number);
            return Err(Rejection::new(Reason::HelpNotGiven, FIELD, message));
        }
        if found.state != SurrenderState::Pending {
            let message = messages::surrender_closed(number);
            return Err(Rejection::new(Reason::SurrenderClosed, FIELD, message));
        }
        let holder = self.known_balances(found.holder(), "account_id")?;
        // An offset's CCER stay in the CCER registry, so nothing is reserved here.
        if self.offset_of(&found).is_none() {
            let (claim, of) =
                (|| messages::surrender_claim(number), (found.holder(), found.instrument));
            self.require_reserved(claim, of, Position::PendingOut, found.quantity)?;
        }
        let holding = holder.holding(found.instrument);
        Ok((found, holding))
    }

    pub(super) fn decide(
        &mut self,
        open: &Surrender,
        state: SurrenderState,
        reason: &str,
    ) -> Surrender {
        let decided = Surrender {
            state,
            decided_at: Some(self.now()),
            reason: reason.to_owned(),
            ..open.clone()
        };
        self.put(record::Surrender(open.number), decided.clone());
        decided
    }
}

impl Compliance {
    #[cfg(feature = "planted")]
    pub(super) fn count_surrendered(&mut self, surrender: &Surrender) {
        let line = self.years.entry((surrender.year, surrender.account)).or_default();
        more(&mut line.surrendered, surrender.instrument, surrender.quantity);
    }

    /// Adds an application to the indexes, according to its current state.
    pub(super) fn count_surrender(&mut self, surrender: &Surrender) {
        let (instrument, quantity) = (surrender.instrument, surrender.quantity);
        let line = self.years.entry((surrender.year, surrender.account)).or_default();
        match surrender.state {
            SurrenderState::Pending | SurrenderState::Confirming => {
                more(&mut line.pending, instrument, quantity);
            }
            SurrenderState::Approved => {
                more(&mut line.surrendered, instrument, quantity);
                if surrender.offset().is_none() {
                    self.note_retired(instrument, GoodsControl::Surrendered, quantity);
                }
            }
            SurrenderState::Declined | SurrenderState::Asked => {}
        }
        if surrender.decided_at.is_none() {
            self.waiting.insert((surrender.account, surrender.number));
            self.waiting.insert((surrender.holder(), surrender.number));
        }
    }

    /// Removes an application from the indexes before its record is replaced.
    pub(super) fn uncount_surrender(&mut self, surrender: &Surrender) {
        if surrender.state == SurrenderState::Approved {
            let (instrument, quantity) = (surrender.instrument, surrender.quantity);
            let line = self.years.entry((surrender.year, surrender.account)).or_default();
            less(&mut line.surrendered, instrument, quantity);
            if surrender.offset().is_none() {
                self.note_retired(instrument, GoodsControl::Surrendered, negative(quantity));
            }
        }
        if matches!(surrender.state, SurrenderState::Pending | SurrenderState::Confirming)
            && let Some(line) = self.years.get_mut(&(surrender.year, surrender.account))
        {
            less(&mut line.pending, surrender.instrument, surrender.quantity);
        }
        self.waiting.remove(&(surrender.account, surrender.number));
        self.waiting.remove(&(surrender.holder(), surrender.number));
    }
}

// The sums in this function and the next cannot overflow, because they count only allowances and
// CCER that accounts once held.
fn more(means: &mut SurrenderQuantities, instrument: InstrumentCode, quantity: Quantity) {
    let part = means.part_mut(instrument);
    *part = part.checked_add(quantity).unwrap_or_default();
}

fn less(means: &mut SurrenderQuantities, instrument: InstrumentCode, quantity: Quantity) {
    let part = means.part_mut(instrument);
    *part = part.checked_sub(quantity).unwrap_or_default();
}

/// Checks that the instrument is an allowance. Only the firm itself may surrender CCER.
pub(super) fn require_allowance(instrument: InstrumentCode) -> Result<(), Rejection> {
    if instrument.vintage().is_some() {
        return Ok(());
    }
    Err(Rejection::new(
        Reason::VintageNotAllowed,
        "instrument",
        messages::not_an_allowance(instrument),
    ))
}

/// Checks that surrendering `quantity` on top of the quantities in `before` exceeds neither the
/// obligation nor the share of it that CCER may cover.
pub(super) fn check_within(
    line: &YearLine,
    before: SurrenderQuantities,
    ccer_share: Percent,
    instrument: InstrumentCode,
    quantity: Quantity,
    field: &str,
) -> Result<(), Rejection> {
    let verified = i128::from(line.verified.0);
    let more = i128::from(quantity.0);
    let reductions = i128::from(before.part(instrument).0).saturating_add(more);
    if instrument.vintage().is_none() && reductions > ccer_share.of(verified) {
        let message = messages::ccer_share(reductions, verified, ccer_share);
        return Err(Rejection::new(Reason::CcerShare, field, message));
    }
    let all = before.total().saturating_add(more);
    if all > verified {
        let message = messages::over_surrender(all, verified);
        return Err(Rejection::new(Reason::OverSurrender, field, message));
    }
    Ok(())
}
