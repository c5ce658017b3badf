//! What a firm has received, holds and has surrendered for a compliance year.

use super::ComplianceYear;
use crate::base::types::{AccountId, Date, InstrumentCode, Price, Quantity};
use crate::ledger::Ledger;
use crate::receipt::Holding;
use crate::topics::parameters::Percent;

/// A firm's position for a compliance year today.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct YearPosition {
    /// The verified emissions, once they are recorded.
    pub obligation: Option<Quantity>,
    /// The whole allocation, once it is final.
    pub final_allocation: Option<Quantity>,
    /// Allowances of the year's vintage that the firm has received, minus recalls.
    pub received: Quantity,
    /// Allowances of the year's vintage that were withheld for deductions.
    pub withheld: Quantity,
    pub deduction_remaining: Quantity,
    /// Accepted allowances that are neither pledged, frozen, set aside nor needed for an earlier
    /// year.
    pub usable: Quantity,
    /// Accepted allowances that are pledged or frozen.
    pub encumbered: Quantity,
    /// Approved and pending surrenders.
    pub surrendered: Quantity,
    surrendered_ccer: Quantity,
    ccer_share: Percent,
    /// The latest close among the accepted vintages. The year's own vintage is preferred.
    pub close: Option<(InstrumentCode, Price, Date)>,
}

impl YearPosition {
    /// Returns what the firm will still receive of an allocation after deductions. It is negative
    /// for a recall, which never exceeds what the firm has received.
    pub(crate) fn still_due(&self, allocation: Quantity) -> Quantity {
        let rest = allocation.0.saturating_sub(self.received.0).saturating_sub(self.withheld.0);
        Quantity(match rest > 0 {
            true => rest.saturating_sub(self.deduction_remaining.0).max(0),
            false => rest.max(self.received.0.max(0).saturating_neg()),
        })
    }

    pub(crate) fn gap(&self, emissions: Quantity, allocation: Quantity) -> Quantity {
        let covered = [self.surrendered, self.usable, self.still_due(allocation)];
        Quantity(covered.into_iter().map(|it| it.0).fold(emissions.0, i64::saturating_sub))
    }

    pub(crate) fn ccer_room(&self, emissions: Quantity) -> Quantity {
        let limit = i64::try_from(self.ccer_share.of(emissions.0.into())).unwrap_or(i64::MAX);
        Quantity(limit.saturating_sub(self.surrendered_ccer.0).max(0))
    }
}

impl Ledger {
    pub(crate) fn year_position(&self, account: AccountId, year: ComplianceYear) -> YearPosition {
        let (terms, vintage) = (self.surrender_terms(year), year.vintage());
        let line = self.compliance.books.years.get(&(year, account)).copied();
        let asked = line.and_then(|it| it.asked().ok()).unwrap_or_default();
        let is_accepted = |code: &InstrumentCode| {
            code.vintage().is_some_and(|it| terms.vintages.contains(it))
                && (terms.is_late || self.check_still_usable(*code, "").is_ok())
        };
        let (mut usable, mut encumbered) = (0_i64, 0_i64);
        for (code, free) in self.free_after_earlier_years(account, year) {
            let Holding { pledged, frozen, .. } = self.holding_of(account, code);
            if is_accepted(&code) {
                usable = usable.saturating_add(free);
                encumbered = encumbered.saturating_add(pledged.0).saturating_add(frozen.0);
            }
        }
        if self.is_frozen(account) {
            (usable, encumbered) = (0, encumbered.saturating_add(usable));
        }
        let accepted = self.all_instruments().iter().filter(|(code, _)| is_accepted(code));
        let closes =
            accepted.filter_map(|(code, it)| Some((*code, it.last_close, it.last_close_date?)));
        let entitlement = self.entitlement(account, vintage);
        YearPosition {
            obligation: line.map(|it| it.verified),
            final_allocation: entitlement.due(),
            received: entitlement.received(),
            withheld: entitlement.withheld(),
            deduction_remaining: self.deduction_remaining(account),
            usable: Quantity(usable),
            encumbered: Quantity(encumbered),
            surrendered: Quantity(asked.allowances.0.saturating_add(asked.reductions.0)),
            surrendered_ccer: asked.reductions,
            ccer_share: terms.ccer_share,
            close: closes.max_by_key(|(code, _, date)| (*date, *code == vintage)),
        }
    }

    /// Returns the firm's free tonnes of each instrument, after the open obligations of earlier years
    /// have taken the oldest vintages that they accept.
    fn free_after_earlier_years(
        &self,
        account: AccountId,
        year: ComplianceYear,
    ) -> Vec<(InstrumentCode, i64)> {
        let free = |code: &InstrumentCode| {
            let held = self.holding_of(account, *code);
            (
                *code,
                held.registered.0.saturating_add(held.trading.0).saturating_add(held.pending_in.0),
            )
        };
        let mut holdings: Vec<_> = self.all_instruments().keys().map(free).collect();
        for earlier in self.obligations_of(account).iter().filter(|it| it.year < year) {
            let vintages = self.surrender_terms(earlier.year).vintages;
            let mut owed = super::types::left_of(earlier.shortfall(), earlier.pending.total()).0;
            for (code, free) in &mut holdings {
                if code.vintage().is_some_and(|it| vintages.contains(it)) {
                    let taken = owed.min(*free);
                    (owed, *free) = (owed.saturating_sub(taken), free.saturating_sub(taken));
                }
            }
        }
        holdings
    }
}
