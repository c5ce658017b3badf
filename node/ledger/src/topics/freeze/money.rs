//! Freezes of money. A frozen amount is held in the account's `pending_out` position at its bank.
//! While a whole account is frozen, its open withdrawals cannot be paid out.

use super::state::FreezeTarget;
use super::{FreezeEvent, messages, record};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, BankId, Fen, FreezeId};
use crate::base::validation::text;
use crate::journal::{CashControl, CashPosition};
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::topics::cash::{
    ControlAccounts, WithdrawalFilter, cash_debit_posting, into_control_account, minus, plus,
    positive_amount,
};
use crate::topics::outflow::{Outflow, Purpose};

const AMOUNT: &str = "amount_yuan";

impl Ledger {
    /// Returns the money that a freeze holds.
    #[must_use]
    pub fn frozen_money(&self, id: FreezeId) -> Fen {
        self.freeze.frozen_money.get(&id).copied().unwrap_or_default()
    }

    pub(super) fn set_frozen_money(&mut self, id: FreezeId, amount: Fen) {
        if amount.0 > 0 {
            self.put(record::FrozenMoney(id), amount);
        } else if self.freeze.frozen_money.contains_key(&id) {
            self.remove(record::FrozenMoney(id));
        }
    }

    /// Returns how much of `amount` can be frozen immediately.
    ///
    /// If the account has less than `amount` available, the freeze is rejected. The exception is a
    /// freeze that may queue (`queues`), provided that other freezes hold the missing money.
    pub(super) fn freezable_money(
        &self,
        (account, bank): (AccountId, BankId),
        amount: Fen,
        queues: bool,
    ) -> Result<Fen, Rejection> {
        let available = self.known_balances(account, "account_id")?.cash(bank).available;
        self.known_bank(bank, "bank_id")?;
        positive_amount(amount)?;
        let target = FreezeTarget::Money { account, bank, amount };
        let others = self.freezes_after(Some(account), FreezeId(0));
        let mut others = others.filter(|it| it.target.has_same_asset(target));
        let frozen = others.try_fold(Fen(0), |sum, it| plus(sum, self.frozen_money(it.id)))?;
        let reachable = if queues { plus(available, frozen)? } else { available };
        if amount <= reachable {
            return Ok(amount.min(available));
        }
        let message = messages::cash_short(account.0, available, bank.0, frozen, amount);
        Err(Rejection::new(Reason::InsufficientCash, AMOUNT, message))
    }

    /// Pays frozen money out of the market (扣划). The remainder stays frozen.
    pub(super) fn pay_frozen_money(
        &mut self,
        id: FreezeId,
        amount: Fen,
        payee: &str,
        (document, document_sha256): (&str, [u8; 32]),
    ) -> Result<Receipt, Rejection> {
        let (target, frozen) = (self.active_freeze(id)?.target, self.frozen_money(id));
        positive_amount(amount)?;
        let (FreezeTarget::Money { account, bank, .. }, true) = (target, amount <= frozen) else {
            let message = messages::amount_exceeded(id.0, frozen, amount);
            return Err(Rejection::new(Reason::InsufficientCash, AMOUNT, message));
        };
        self.check_outflow(Outflow::new(account, Purpose::CourtOrder), "freeze_id")?;
        text::check_line(payee, "payee")?;
        text::check_line(document, "document")?;
        let controls = self.control_accounts(bank);
        let controls = ControlAccounts { withdrawn: plus(controls.withdrawn, amount)?, ..controls };
        let rest = minus(frozen, amount)?;

        self.set_frozen_money(id, rest);
        self.set_control_accounts(bank, controls);
        let postings = vec![
            cash_debit_posting(account, bank, CashPosition::PendingOut, amount),
            into_control_account(bank, CashControl::Withdrawn, amount),
        ];
        self.post_cash(&postings);
        let (payee, document) = (payee.to_owned(), document.to_owned());
        let what =
            FreezeEvent::FrozenMoneyPaid { freeze: id, account, payee, document, document_sha256 };
        self.record(what, postings);
        self.freeze_receipt(id, account)
    }

    /// Notifies banks that an account has just become frozen or unfrozen, by recording one event
    /// for each of its open withdrawals.
    pub(super) fn notify_banks(&mut self, account: AccountId, was_frozen: bool) {
        if self.replays(OldRule::BanksMissFreezes) || self.is_frozen(account) == was_frozen {
            return;
        }
        let filter = WithdrawalFilter { bank: None, account: Some(account) };
        for open in self.withdrawals_after(filter, 0, usize::MAX) {
            let (withdrawal, bank) = (open.number, open.bank);
            let what = match was_frozen {
                true => FreezeEvent::WithdrawalResumed { withdrawal, account, bank },
                false => FreezeEvent::WithdrawalHeld { withdrawal, account, bank },
            };
            self.record(what, Vec::new());
        }
    }

    /// Iterates over the freezes that hold money, with their amounts.
    pub(crate) fn frozen_amounts(&self) -> impl Iterator<Item = (FreezeId, Fen)> {
        self.freeze.frozen_money.iter().map(|(id, amount)| (*id, *amount))
    }
}
