//! The invariants of allowances.

use std::collections::BTreeMap;

use crate::base::collections::dense_set::DenseSet;
use crate::invariants::{BrokenInvariant, InvariantReport, count, ensure};
use crate::ledger::Ledger;
use crate::replay::OldRule;
use crate::topics::query::totals::PositionTotals;

impl Ledger {
    /// Checks that issued = held + retired for each instrument, and that no position is negative.
    pub(crate) fn check_holdings(
        &self,
        report: &mut InvariantReport,
    ) -> Result<(), BrokenInvariant> {
        let mut held: BTreeMap<_, i128> = BTreeMap::new();
        ensure(self.account_count() as usize == self.balances.accounts.len(), || {
            format!(
                "{} accounts, balances of {}",
                self.account_count(),
                self.balances.accounts.len()
            )
        })?;
        let pending_in: DenseSet = self.balances.pending_in.iter().map(|id| id.0).collect();
        for (number, stored) in self.balances.accounts.iter() {
            count(&mut report.accounts);
            // The index `pending_in` must list every account whose balances must be rewritten when
            // the next day opens. It may also list accounts that need no rewrite, for two reasons.
            // Under version 10 of the rules, the account's balances may have changed again. From
            // version 12, its pending allowances may have been surrendered or locked as security.
            let is_indexed = match pending_in.contains(number) {
                true => {
                    stored.has_pending_in() || !self.replays(OldRule::PurchasesCannotBeSurrendered)
                }
                false => !stored.needs_release_on_opening(),
            };
            ensure(is_indexed, || format!("pending_in of account {number} is not indexed"))?;
            let balances = stored.on(self.days_opened());
            for (instrument, holding) in balances.holdings() {
                count(&mut report.holdings);
                let parts = [
                    holding.registered,
                    holding.trading,
                    holding.pending_in,
                    holding.pledged,
                    holding.frozen,
                    holding.pending_out,
                ];
                let total = holding.total();
                ensure(parts.iter().all(|part| part.0 >= 0) && total.is_some(), || {
                    format!("account {number} holds {instrument} {holding:?}")
                })?;
                let sum = held.entry(instrument).or_default();
                *sum = sum.saturating_add(i128::from(total.unwrap_or_default().0));
            }
        }
        self.check_totals()?;
        for (code, instrument) in self.all_instruments() {
            count(&mut report.instruments);
            let sum = held.remove(code).unwrap_or_default();
            let retired = self.retired(*code);
            let kept = retired.total().and_then(|gone| instrument.held.checked_add(gone));
            ensure(Some(instrument.issued) == kept, || {
                let (issued, held) = (instrument.issued.0, instrument.held.0);
                format!("{code}: issued {issued} t, held {held} t, {retired:?}")
            })?;
            ensure(i128::from(instrument.held.0) == sum, || {
                format!("{code}: held {} t, accounts hold {sum} t", instrument.held.0)
            })?;
        }
        ensure(held.is_empty(), || format!("unregistered instruments are held: {held:?}"))
    }

    /// Checks that the cached totals per position equal the sums over all accounts.
    fn check_totals(&self) -> Result<(), BrokenInvariant> {
        let mut sums = PositionTotals::default();
        self.all_balances().for_each(|(_, balances)| sums.add(balances));
        let same = self
            .all_instruments()
            .keys()
            .all(|code| sums.of(*code) == self.balances.totals.of(*code));
        // Compare the totals only if the digests are up to date. Changed balances are missing from
        // the totals until they have been hashed again.
        ensure(same || !self.is_sealed(), || {
            format!("positions add up to {sums:?}, kept are {:?}", self.balances.totals)
        })
    }
}
