//! The invariants of pledged and frozen allowances.

use std::collections::BTreeMap;

use crate::base::types::FreezeId;
use crate::invariants::{BrokenInvariant, InvariantReport, count, ensure};
use crate::ledger::Ledger;
use crate::topics::freeze::FreezeTarget;

impl Ledger {
    /// Checks the `pledged` and `frozen` positions against the pledges and freezes:
    ///
    /// - The pledged quantity equals the total of the open pledges and the security for debts to
    ///   the reserve.
    /// - The frozen quantity equals the total of the freezes.
    /// - Each pledge's `stays` count equals the number of freezes that block it.
    pub(crate) fn check_encumbered(
        &self,
        report: &mut InvariantReport,
    ) -> Result<(), BrokenInvariant> {
        let mut pledged: BTreeMap<_, i128> = BTreeMap::new();
        let mut frozen: BTreeMap<_, i128> = BTreeMap::new();
        let mut stays: BTreeMap<_, u32> = BTreeMap::new();
        for freeze in self.freezes_after(None, FreezeId(0)) {
            if let FreezeTarget::Tonnes { account, instrument, .. } = freeze.target {
                let sum = frozen.entry((account.0, instrument)).or_default();
                *sum = sum
                    .saturating_add(freeze.registered.0.into())
                    .saturating_add(freeze.trading.0.into());
            }
            for pledge in &freeze.stayed {
                let count = stays.entry(*pledge).or_default();
                *count = count.saturating_add(1);
            }
        }
        for pledge in self.pledge.pledges.entries.iter() {
            count(&mut report.pledges);
            let id = pledge.id.0;
            ensure(pledge.state.is_open() == (pledge.quantity.0 > 0), || {
                format!("pledge {id} is {} with {} t", pledge.state.name(), pledge.quantity.0)
            })?;
            ensure(id <= self.pledge.numbers.pledges, || {
                format!("pledge {id} of {}", self.pledge.numbers.pledges)
            })?;
            ensure(stays.remove(&pledge.id).unwrap_or_default() == pledge.stays, || {
                format!("pledge {id} has {} stays, which no freezes are", pledge.stays)
            })?;
            for (instrument, quantity) in pledge.held() {
                let sum = pledged.entry((pledge.pledgor.0, instrument)).or_default();
                *sum = sum.saturating_add(quantity.0.into());
            }
        }
        for ((account, bank), security) in self.all_securities() {
            ensure(self.claims_of(*account).any(|(owed_at, _)| owed_at == *bank), || {
                format!("account {} has security at bank {} without a debt", account.0, bank.0)
            })?;
            for (instrument, quantity) in &security.allowances {
                let sum = pledged.entry((account.0, *instrument)).or_default();
                *sum = sum.saturating_add(quantity.0.into());
            }
        }
        ensure(stays.is_empty(), || format!("freezes stay unknown pledges: {stays:?}"))?;
        for (number, balances) in self.all_balances() {
            for (instrument, holding) in balances.holdings() {
                let key = (number, instrument);
                let in_pledges = pledged.remove(&key).unwrap_or_default();
                let in_freezes = frozen.remove(&key).unwrap_or_default();
                ensure(i128::from(holding.pledged.0) == in_pledges, || {
                    format!("account {number} has {holding:?}, its pledges hold {in_pledges} t")
                })?;
                ensure(i128::from(holding.frozen.0) == in_freezes, || {
                    format!("account {number} has {holding:?}, its freezes hold {in_freezes} t")
                })?;
            }
        }
        let nothing_else = pledged.values().chain(frozen.values()).all(|sum| *sum == 0);
        ensure(nothing_else, || format!("pledged {pledged:?} and frozen {frozen:?} of nobody"))
    }
}
