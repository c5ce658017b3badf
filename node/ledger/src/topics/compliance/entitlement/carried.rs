//! The steps of a year's allocation that took place before a firm came to this registry.

use std::collections::BTreeSet;

use super::{EntitlementPart, difference, sum};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, AccountKind, InstrumentCode, Quantity};
use crate::base::validation::text;
use crate::ledger::Ledger;
use crate::market_receipt::MarketReceipt;
use crate::receipt::Receipt;
use crate::topics::compliance::{ComplianceEvent, messages, negative};

/// Maximum number of lines in one command.
const LINES_LIMIT: usize = 4_096;
/// Maximum of each carried figure.
const TONNES_LIMIT: i64 = 1_000_000_000_000;

/// The previous system's figures for one firm and vintage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CarriedSteps {
    pub account: AccountId,
    pub instrument: InstrumentCode,
    /// Pre-allocations, true-ups and entrusted surrenders, minus recalls.
    pub given: Quantity,
    /// Allowances that were withheld for deductions.
    pub withheld: Quantity,
    /// The final allocation before deductions, if it was decided.
    pub due: Option<Quantity>,
}

impl Ledger {
    /// Atomically replaces the carried figures of entitlements. No allowances move.
    pub(crate) fn carry_entitlements(
        &mut self,
        lines: &[CarriedSteps],
        document: &str,
    ) -> Result<Receipt, Rejection> {
        let keys: BTreeSet<_> = lines.iter().map(|it| (it.account, it.instrument)).collect();
        if keys.len() != lines.len() || !(1..=LINES_LIMIT).contains(&lines.len()) {
            let message = messages::carried_lines_invalid(LINES_LIMIT);
            return Err(Rejection::new(Reason::OutOfRange, "lines", message));
        }
        for (index, line) in lines.iter().enumerate() {
            self.check_carried_steps(line).map_err(|it| it.inside(&format!("lines[{index}]")))?;
        }
        text::check_line(document, "document")?;

        let event = self.next_event();
        for &CarriedSteps { account, instrument, given, withheld, due } in lines {
            self.change_entitlement(account, instrument, |it| {
                // A recall that seemed to exceed the allocation concerned the carried tonnes.
                let added = difference(given, it.carried.given).max(Quantity(0));
                it.uncounted_recalls = difference(it.uncounted_recalls, added).max(Quantity(0));
                it.carried = EntitlementPart { given, withheld };
                (it.carried_due, it.unexplained) = (due, Quantity(0));
            });
            let document = document.to_owned();
            let what = ComplianceEvent::EntitlementCarried {
                account,
                instrument,
                given,
                withheld,
                due,
                document,
            };
            self.record(what, Vec::new());
        }
        Ok(MarketReceipt::Recorded { event }.into())
    }

    fn check_carried_steps(&self, line: &CarriedSteps) -> Result<(), Rejection> {
        if self.known_account(line.account, "account_id")?.kind != AccountKind::Emitter {
            let message = messages::not_an_emitter(line.account.0);
            return Err(Rejection::new(Reason::AccountKind, "account_id", message));
        }
        self.known_instrument(line.instrument, "instrument")?;
        if line.instrument.vintage().is_none() {
            let message = messages::entitlement_needs_vintage(line.instrument);
            return Err(Rejection::new(Reason::VintageNotAllowed, "instrument", message));
        }
        let before = self.entitlement(line.account, line.instrument);
        // A negative figure cancels a mistaken inheritance.
        let cancelling = |inherited: Quantity| negative(inherited).min(Quantity(0));
        // Withheld tonnes that went back on record or passed to a successor must stay covered.
        let covering = negative(sum(before.booked.withheld, before.inherited.withheld));
        for (field, tonnes, least) in [
            ("given_tco2e", line.given, cancelling(before.inherited.given)),
            ("withheld_tco2e", line.withheld, cancelling(before.inherited.withheld).max(covering)),
            ("final_allocation_tco2e", line.due.unwrap_or_default(), Quantity(0)),
        ] {
            if !(least.0..=TONNES_LIMIT).contains(&tonnes.0) {
                let message = messages::carried_out_of_range(tonnes.0, least.0, TONNES_LIMIT);
                return Err(Rejection::new(Reason::OutOfRange, field, message));
            }
        }
        Ok(())
    }
}
