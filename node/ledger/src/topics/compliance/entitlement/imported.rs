//! Imported holdings, which may be allocations that the previous system made.
//!
//! An import can have a million accounts, so their holdings are packed into blocks. An entitlement
//! starts with the figure in its block, and ignores the block once it has its own record.

use super::{Entitlement, difference};
use crate::base::encoding::stored::stored_struct;
use crate::base::types::{AccountId, InstrumentCode, Quantity};
use crate::ledger::Ledger;
use crate::replay::OldRule;
use crate::topics::compliance::record;

const ACCOUNTS_PER_BLOCK: u32 = 256;

/// An emitter's opening balance of a vintage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ImportedHolding {
    account: AccountId,
    instrument: InstrumentCode,
    quantity: Quantity,
    is_estimated: bool,
}

stored_struct!(ImportedHolding: account, instrument, quantity, is_estimated);

impl Ledger {
    /// Returns an entitlement that has no record of its own.
    pub(super) fn initial_entitlement(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
    ) -> Entitlement {
        let block = self.compliance.imported_holdings.get(&(account.0 / ACCOUNTS_PER_BLOCK));
        let found = block
            .into_iter()
            .flatten()
            .find(|it| (it.account, it.instrument) == (account, instrument));
        let (unexplained, is_estimated) =
            found.map(|it| (it.quantity, it.is_estimated)).unwrap_or_default();
        Entitlement { unexplained, is_estimated, ..Entitlement::default() }
    }

    /// Records the vintages that the emitters from account `first` onwards hold beyond their
    /// allocations.
    pub(crate) fn note_imported_holdings(&mut self, first: AccountId, is_estimated: bool) {
        if self.replays(OldRule::EntitlementsAreComputed) {
            return;
        }
        for account in self.account_ids_after(first.0.saturating_sub(1)) {
            let balances = self.balances_at(account).filter(|_| self.is_emitter_account(account));
            let Some(balances) = balances else { continue };
            let vintages: Vec<_> =
                balances.holdings().filter(|(code, _)| code.vintage().is_some()).collect();
            for (instrument, holding) in vintages {
                if let Some(quantity) = holding.total().filter(|it| it.0 > 0) {
                    self.note_imported_holding(ImportedHolding {
                        account,
                        instrument,
                        quantity,
                        is_estimated,
                    });
                }
            }
        }
    }

    fn note_imported_holding(&mut self, holding: ImportedHolding) {
        let ImportedHolding { account, instrument, quantity, is_estimated } = holding;
        let block = account.0 / ACCOUNTS_PER_BLOCK;
        if self.compliance.entitlements.contains_key(&(account, instrument)) {
            self.change_entitlement(account, instrument, |it| {
                if it.due().is_none() {
                    it.is_estimated = is_estimated;
                    it.unexplained = difference(quantity, it.received()).max(Quantity(0));
                }
            });
        } else if self.compliance.imported_holdings.contains_key(&block) {
            self.change(record::ImportedHoldings(block), |all| all.push(holding));
        } else {
            self.put(record::ImportedHoldings(block), vec![holding]);
        }
    }
}
