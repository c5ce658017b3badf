//! The proceeds of allowances that the reserve lent secure the seller's debt.

use registry_ledger::{
    AccountId, BankId, Fen, InstrumentCode, LockedProceeds, ParameterName as Name, Reason, Scope,
    Trade,
};

use super::recorded;
use crate::model::calendar::{beijing_day, date_of, day_number};
use crate::model::cash::ControlAccount;
use crate::model::instructions::Party;
use crate::model::positions::fits;
use crate::model::{Model, Outcome, Planted, check_text, refuse, written};

/// The money that one trade has locked.
#[derive(Clone, Copy, Debug)]
pub(in crate::model) struct ProceedsLock {
    pub(super) trade: Trade,
    pub(in crate::model) account: AccountId,
    pub(in crate::model) instrument: InstrumentCode,
    pub(in crate::model) bank: BankId,
    pub(in crate::model) fen: i128,
    /// The number of the last day to repay, which the oldest lock has set.
    pub(super) repay_by: i64,
}

impl Model {
    /// Locks what the seller has just received for `lent` tonnes of a trade.
    pub(in crate::model) fn lock_proceeds(&mut self, trade: &Trade, lent: i128) {
        if lent == 0 || self.plants(Planted::ProceedsStayFree) {
            return;
        }
        let Trade { seller: account, seller_bank: bank, instrument, price, .. } = *trade;
        let fen = lent * i128::from(price.0);
        let days = written::count(&self.parameter_today(Name::RepaymentDays, Scope::All));
        let earlier = self.locked_proceeds(account, instrument, bank);
        let repay_by = earlier.map_or(beijing_day(self.now) + days, |it| day_number(it.repay_by));
        self.positions.post_cash(account, bank, -fen);
        self.controls.proceeds.push(ProceedsLock {
            trade: *trade,
            account,
            instrument,
            bank,
            fen,
            repay_by,
        });
        self.note("proceeds: locked");
    }

    /// The oldest lock sets the last day to repay.
    pub(in crate::model) fn locked_proceeds(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
        bank: BankId,
    ) -> Option<LockedProceeds> {
        let all = self.controls.proceeds.iter();
        let own =
            all.filter(|it| (it.account, it.instrument, it.bank) == (account, instrument, bank));
        let repay_by = date_of(own.clone().next()?.repay_by)?;
        Some(LockedProceeds { repay_by, amount: Fen(fits(own.map(|it| it.fen).sum())) })
    }

    fn unlock_proceeds(&mut self, is_unlocked: impl Fn(&ProceedsLock) -> bool) {
        for lock in std::mem::take(&mut self.controls.proceeds) {
            if is_unlocked(&lock) {
                self.positions.post_cash(lock.account, lock.bank, lock.fen);
            } else {
                self.controls.proceeds.push(lock);
            }
        }
    }

    pub(in crate::model) fn unlock_repaid_proceeds(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
    ) {
        let secures = |it: &ProceedsLock| (it.account, it.instrument) == (account, instrument);
        if self.debt_in_tonnes(account, instrument) == 0
            && self.controls.proceeds.iter().any(secures)
        {
            self.unlock_proceeds(secures);
            self.note("proceeds: unlocked");
        }
    }

    pub(in crate::model) fn debt_in_tonnes(&self, account: AccountId, of: InstrumentCode) -> i64 {
        let debts = self.tonnes_owed(account).into_iter();
        debts.filter(|(instrument, _)| *instrument == of).map(|(_, tonnes)| tonnes.0).sum()
    }

    /// Unlocks the money at one bank, and then pays whole tonnes from it.
    pub(super) fn take_locked_proceeds(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        bank: BankId,
        document: &str,
    ) -> Outcome {
        check_text(document, 200, "document")?;
        let Some(locked) = self.locked_proceeds(account, instrument, bank) else {
            return refuse(Reason::UnknownClaim, "account_id");
        };
        if beijing_day(self.now) <= day_number(locked.repay_by) {
            return refuse(Reason::CurePeriodOpen, "account_id");
        }
        self.refuse_frozen(account, "account_id")?;
        self.unlock_proceeds(|it| {
            (it.account, it.instrument, it.bank) == (account, instrument, bank)
        });
        let close = self.credit_price(instrument).0;
        let tonnes = self.debt_in_tonnes(account, instrument).min(locked.amount.0 / close);
        let fen = i128::from(tonnes * close);
        self.positions.post_cash(account, bank, -fen);
        self.post_to(bank, ControlAccount::Reserve, fen);
        self.instruct_payment(bank, Party::Account(account), Party::Reserve, fen);
        self.lent_tonnes.push((account, instrument, -i128::from(tonnes)));
        self.unlock_repaid_proceeds(account, instrument);
        recorded()
    }
}
