//! The invariants of money.

use std::collections::BTreeMap;

use super::ControlAccounts;
use crate::invariants::{BrokenInvariant, InvariantReport, count, ensure};
use crate::ledger::Ledger;
use crate::topics::freeze::FreezeTarget;

impl Ledger {
    /// Checks that money is conserved.
    ///
    /// - At each bank, deposits plus interbank receipts minus withdrawals must equal the accounts'
    ///   balances plus the fees, reserve, suspense and proceeds.
    /// - The interbank positions of all banks must sum to zero.
    pub(crate) fn check_money(&self, report: &mut InvariantReport) -> Result<(), BrokenInvariant> {
        let mut sums: BTreeMap<_, i128> = BTreeMap::new();
        for (number, balances) in self.all_balances() {
            for (bank, balance) in balances.all_cash() {
                ensure(balance.available.0 >= 0 && balance.pending_out.0 >= 0, || {
                    format!("account {number} has {balance:?} at bank {}", bank.0)
                })?;
                let sum = sums.entry(bank).or_default();
                *sum = sum
                    .saturating_add(i128::from(balance.available.0))
                    .saturating_add(i128::from(balance.pending_out.0));
            }
        }
        let mut interbank: i128 = 0;
        for (id, bank) in self.cash.banks.iter() {
            count(&mut report.banks);
            interbank = interbank.saturating_add(i128::from(bank.books.interbank.0));
            let ControlAccounts { fees, reserve, suspense, withdrawn } = bank.own.control_accounts;
            ensure(bank.own.control_accounts.is_sound() && bank.proceeds.0 >= 0, || {
                format!(
                    "bank {} has control accounts {{ fees: {fees:?}, reserve: {reserve:?}, \
                     suspense: {suspense:?}, withdrawn: {withdrawn:?} }}",
                    id.0
                )
            })?;
            let balance = [bank.books.deposited, bank.books.interbank]
                .iter()
                .fold(i128::from(withdrawn.0).saturating_neg(), |sum, part| {
                    sum.saturating_add(part.0.into())
                });
            let sum = sums.remove(&id).unwrap_or_default();
            let parts = [fees, reserve, suspense, bank.proceeds];
            let sum = parts.iter().fold(sum, |sum, part| sum.saturating_add(part.0.into()));
            ensure(balance == sum, || {
                format!("bank {}: balance {balance} fen, all its accounts {sum} fen", id.0)
            })?;
            ensure(balance == i128::from(bank.balance().0), || {
                format!("bank {}: balance {balance} fen does not fit", id.0)
            })?;
        }
        ensure(interbank == 0, || format!("interbank positions sum to {interbank} fen"))?;
        ensure(sums.is_empty(), || format!("money at unknown banks: {sums:?}"))
    }

    /// Checks that each account's money in `pending_out` equals its open withdrawals, frozen
    /// amounts and locked proceeds together.
    ///
    /// Also checks that every debt to the reserve belongs to a known account and bank.
    pub(crate) fn check_withdrawals(&self) -> Result<(), BrokenInvariant> {
        let mut asked: BTreeMap<_, i128> = BTreeMap::new();
        let last = self.last_withdrawal();
        for withdrawal in self.cash.withdrawals.iter() {
            let number = withdrawal.number;
            ensure((1..=last).contains(&number) && withdrawal.amount.0 > 0, || {
                format!("withdrawal {number} of {last} is {withdrawal:?}")
            })?;
            let sum = asked.entry((withdrawal.account.0, withdrawal.bank)).or_default();
            *sum = sum.saturating_add(withdrawal.amount.0.into());
        }
        for (id, frozen) in self.frozen_amounts() {
            let target = self.freeze(id).map(|freeze| freeze.target);
            let Some(FreezeTarget::Money { account, bank, .. }) = target else {
                return Err(BrokenInvariant(format!("freeze {} cannot hold money", id.0)));
            };
            let sum = asked.entry((account.0, bank)).or_default();
            *sum = sum.saturating_add(frozen.0.into());
        }
        for ((account, instrument, bank), locked) in self.cash.locked_proceeds.iter() {
            ensure(self.owed_tonnes(*account, *instrument).0 > 0, || {
                format!("account {} has locked proceeds of {instrument} without a debt", account.0)
            })?;
            let sum = asked.entry((account.0, *bank)).or_default();
            *sum = sum.saturating_add(locked.amount.0.into());
        }
        for (number, balances) in self.all_balances() {
            for (bank, balance) in balances.all_cash() {
                let sum = asked.remove(&(number, bank)).unwrap_or_default();
                ensure(i128::from(balance.pending_out.0) == sum, || {
                    format!("account {number} has {balance:?}, its withdrawals ask {sum} fen")
                })?;
            }
        }
        ensure(asked.is_empty(), || format!("withdrawals without money: {asked:?}"))?;
        for (account, bank, claim) in self.claims() {
            let known = self.account_at(account).is_some() && self.cash.banks.get(bank).is_some();
            ensure(known && claim.0 > 0, || {
                format!("account {} owes {claim:?} at bank {}", account.0, bank.0)
            })?;
        }
        Ok(())
    }
}
