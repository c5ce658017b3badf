//! The allowances that an account must keep for its pending recalls.

use super::Outflow;
use crate::base::types::{AccountId, InstrumentCode, Quantity};
use crate::claims::Claim;
use crate::ledger::Ledger;
use crate::replay::OldRule;
use crate::topics::pre_trade::Asset;

/// The allowances that an outflow takes from the `registered` position.
#[derive(Clone, Copy, Debug)]
pub(super) enum RegisteredDebit {
    Part(InstrumentCode, Quantity),
    All,
}

impl Ledger {
    /// Returns whether an outflow would put allowances out of a pending recall's reach.
    ///
    /// The firm can still sell its tradable allowances, so they never replace registered allowances
    /// as the recall's cover.
    pub(super) fn impairs_recall(&self, outflow: Outflow) -> bool {
        let Outflow { account, asset, registered, .. } = outflow;
        if self.replays(OldRule::RecallsBlockEverything) {
            return self.has_claim(account, Claim::PendingRecall);
        }
        self.pending_recalls_of(account).any(|(recalled, owed)| {
            let surplus = self.holding_of(account, recalled).registered.0.saturating_sub(owed.0);
            match (registered, asset) {
                (Some(RegisteredDebit::All), _) => true,
                (Some(RegisteredDebit::Part(instrument, quantity)), _) => {
                    instrument == recalled && quantity.0 > surplus
                }
                (None, Some(Asset::TradingAllowances(instrument, quantity))) => {
                    let free = self.uncommitted_allowances(account, recalled).0;
                    instrument == recalled
                        && surplus < 0
                        && quantity.0 > free.saturating_add(surplus)
                }
                // The step binds allowances that were set aside earlier, or that arrive later.
                (None, _) => surplus < 0,
            }
        })
    }

    /// Returns the part of an account's `registered` position that no pending recall needs.
    pub(crate) fn registered_beyond_recall(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
    ) -> Quantity {
        let registered = self.holding_of(account, instrument).registered;
        Quantity(registered.0.saturating_sub(self.pending_recall(account, instrument).0).max(0))
    }
}
