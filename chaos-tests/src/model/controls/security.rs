//! The reserve's credit has bounds, and the purchase secures it.

use registry_ledger::{
    AccountId, BankId, Date, InstrumentCode, ParameterName as Name, Quantity, Reason, Scope,
    Security, Trade,
};

use super::recorded;
use crate::model::calendar::{beijing_day, date_of, day_number};
use crate::model::positions::{Position, fits};
use crate::model::{Model, Outcome, Planted, Refused, check_text, refuse, written};

/// A covered trade whose allowances are still locked.
#[derive(Clone, Copy, Debug)]
pub(in crate::model) struct Collateral {
    pub(in crate::model) trade: Trade,
    /// The number of the last day to repay, which the oldest cover has set.
    pub(super) repay_by: i64,
}

impl Model {
    /// Whether the reserve may give a trade's seller these tonnes and its buyer this money.
    pub(in crate::model) fn may_lend(
        &self,
        date: Date,
        trade: &Trade,
        tonnes: i128,
        fen: i128,
    ) -> bool {
        if self.plants(Planted::CoverWithoutBounds) {
            return true;
        }
        let limit = written::count(&self.parameter_today(Name::CoverLimit, Scope::All));
        let left = |account| i128::from(limit) * 100 - self.whole_debt(account);
        let price = self.credit_price(trade.instrument);
        let band =
            self.parameter(Name::BlockBand, Scope::Instrument(trade.instrument), day_number(date));
        let (low, high) = self.around(price, &band);
        let worth = tonnes * i128::from(price.0);
        (tonnes == 0 || (trade.price.0 >= low && worth <= left(trade.seller)))
            && (fen == 0 || (trade.price.0 <= high && fen <= left(trade.buyer)))
    }

    /// In fen, with allowances at their credit price.
    fn whole_debt(&self, account: AccountId) -> i128 {
        let money: i128 = self.banks.keys().map(|bank| self.claim(account, *bank)).sum();
        let owed = self.tonnes_owed(account).into_iter();
        let worth = owed.map(|(of, it)| i128::from(it.0) * i128::from(self.credit_price(of).0));
        money + worth.sum::<i128>()
    }

    pub(in crate::model) fn check_no_debt(
        &self,
        account: AccountId,
        field: &str,
    ) -> Result<(), Refused> {
        if self.owes_reserve(account) && !self.plants(Planted::DebtorGivesAway) {
            return refuse(Reason::ReserveOwed, field);
        }
        Ok(())
    }

    /// Locks what the buyer has just received with the reserve's money.
    pub(in crate::model) fn secure(&mut self, trade: &Trade) {
        if self.plants(Planted::CoverWithoutSecurity) {
            return;
        }
        let days = written::count(&self.parameter_today(Name::RepaymentDays, Scope::All));
        let way = (Position::PendingIn, Position::Pledged);
        self.shift(trade.buyer, trade.instrument, trade.quantity.0.into(), way);
        let earlier = self.security(trade.buyer, trade.buyer_bank);
        let repay_by = earlier.map_or(beijing_day(self.now) + days, |it| day_number(it.repay_by));
        self.controls.collateral.push(Collateral { trade: *trade, repay_by });
    }

    /// The oldest cover sets the last day to repay.
    pub(in crate::model) fn security(&self, account: AccountId, bank: BankId) -> Option<Security> {
        let all = self.controls.collateral.iter();
        let own = all.filter(|it| (it.trade.buyer, it.trade.buyer_bank) == (account, bank));
        let repay_by = date_of(own.clone().next()?.repay_by)?;
        let locked = |code: &InstrumentCode| {
            let of_code = own.clone().filter(|it| it.trade.instrument == *code);
            (*code, Quantity(of_code.map(|it| it.trade.quantity.0).sum()))
        };
        let allowances = self.instruments.keys().map(locked).filter(|(_, it)| it.0 > 0).collect();
        Some(Security { repay_by, allowances })
    }

    pub(in crate::model) fn unlock_security(&mut self, account: AccountId, bank: BankId) {
        for locked in std::mem::take(&mut self.controls.collateral) {
            let Trade { buyer, buyer_bank, instrument, quantity, .. } = locked.trade;
            if (buyer, buyer_bank) == (account, bank) {
                let way = (Position::Pledged, Position::PendingIn);
                self.shift(account, instrument, quantity.0.into(), way);
            } else {
                self.controls.collateral.push(locked);
            }
        }
    }

    /// Unlocks everything, and then takes as much as the debt needs.
    pub(super) fn take_security(
        &mut self,
        account: AccountId,
        bank: BankId,
        document: &str,
    ) -> Outcome {
        check_text(document, 200, "document")?;
        let Some(security) = self.security(account, bank) else {
            return refuse(Reason::UnknownClaim, "account_id");
        };
        if beijing_day(self.now) <= day_number(security.repay_by) {
            return refuse(Reason::CurePeriodOpen, "account_id");
        }
        self.refuse_frozen(account, "account_id")?;
        let Some(reserve) = self.reserve_account().filter(|id| !self.is_closed(*id)) else {
            return refuse(Reason::SwitchedOff, "");
        };
        self.unlock_security(account, bank);
        for (code, locked) in security.allowances {
            let (debt, close) = (self.claim(account, bank), i128::from(self.credit_price(code).0));
            let tonnes = i128::from(locked.0.min(fits((debt + close - 1) / close)));
            self.post(account, code, Position::PendingIn, -tonnes);
            self.post(reserve, code, Position::Registered, tonnes);
            self.cash.claims.push((account, bank, -debt.min(tonnes * close)));
        }
        recorded()
    }
}
