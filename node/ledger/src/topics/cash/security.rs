//! Limits and security for loans from the reserve.
//!
//! When the reserve pays for a buyer, the purchased allowances stay in the buyer's `pledged`
//! position until the buyer has repaid the debt.

use super::{CashEvent, messages, minus, record};
use crate::base::calendar::days_after;
use crate::base::encoding::stored::stored_struct;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, BankId, Date, Fen, InstrumentCode, Price, Quantity, Trade};
use crate::base::validation::text;
use crate::journal::{Position, Posting};
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::topics::compliance::{less_of, more_of};
use crate::topics::outflow::{Outflow, Purpose};

/// The allowances that secure one account's debt to the reserve at one bank.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Security {
    /// The last day on which the account may repay. After that day, two officers can seize the
    /// allowances.
    pub repay_by: Date,
    /// The locked quantity of each instrument, sorted by instrument. No quantity is zero.
    pub allowances: Vec<(InstrumentCode, Quantity)>,
}

stored_struct!(Security: repay_by, allowances);

/// The money or allowances that the reserve would lend for a trade.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Credit {
    ToBuyer(Fen),
    ToSeller(Quantity),
}

impl Ledger {
    /// Returns the security for an account's debt at a bank.
    #[must_use]
    pub fn security(&self, account: AccountId, bank: BankId) -> Option<&Security> {
        self.cash.securities.get(&(account, bank))
    }

    /// Returns an instrument's previous close on a settlement day.
    pub(crate) fn previous_close_on(
        &self,
        date: Date,
        instrument: InstrumentCode,
    ) -> Result<Price, Rejection> {
        Ok(self
            .known_day(date)?
            .prices
            .get(&instrument)
            .map_or(Price(0), |line| line.previous_close))
    }

    /// Returns the price band for block trades around a price.
    pub(crate) fn block_band(
        &self,
        date: Date,
        instrument: InstrumentCode,
        price: Price,
    ) -> (Price, Price) {
        self.price_limits(instrument, date, price).block.unwrap_or((price, price))
    }

    /// Checks a loan from the reserve. Rejects it if the trade's price is outside the price band
    /// for block trades, or if the borrower's debt would exceed the limit.
    pub(crate) fn check_credit(
        &self,
        date: Date,
        trade: &Trade,
        credit: Credit,
    ) -> Result<(), Rejection> {
        const FIELD: &str = "trade_number";
        if self.replays(OldRule::UnsecuredLoans) {
            return Ok(());
        }
        let published = self.previous_close_on(date, trade.instrument)?;
        let close = self.delivered_price(trade.instrument).unwrap_or(published);
        let (lowest, highest) = self.block_band(date, trade.instrument, close);
        let (debtor, value, is_in_band) = match credit {
            Credit::ToBuyer(amount) => (trade.buyer, amount.0.into(), trade.price <= highest),
            Credit::ToSeller(lent) => (trade.seller, value_of(lent, close), trade.price >= lowest),
        };
        #[cfg(feature = "planted")]
        let is_in_band =
            is_in_band || crate::planted::is_disabled(crate::planted::Fix::CoverKeepsToBand);
        if !is_in_band {
            let message =
                messages::cover_price_outside_band(lowest, highest, trade.number.0, trade.price);
            return Err(Rejection::new(Reason::CoverLimit, FIELD, message));
        }
        #[cfg(feature = "planted")]
        if crate::planted::is_disabled(crate::planted::Fix::CoverHasLimit) {
            return Ok(());
        }
        let limit = self.cover_limit();
        if self.debt_to_reserve(debtor).saturating_add(value) > limit.0.into() {
            let message = messages::cover_exceeds_limit(debtor.0, limit);
            return Err(Rejection::new(Reason::CoverLimit, FIELD, message));
        }
        Ok(())
    }

    /// Returns an account's total debt to the reserve, in fen: the money that it owes at all banks,
    /// plus the allowances that it owes, valued at their last delivered price.
    fn debt_to_reserve(&self, account: AccountId) -> i128 {
        let claims =
            self.claims_after(None, account, BankId(0)).take_while(|(of, ..)| *of == account);
        let lent = self
            .tonnes_owed_by(account)
            .map(|(code, owed)| value_of(owed, self.credit_price(code)));
        claims.map(|(.., claim)| claim.0.into()).chain(lent).fold(0, i128::saturating_add)
    }

    /// Returns the price that values debts and security, and that limits repos.
    pub(crate) fn credit_price(&self, instrument: InstrumentCode) -> Price {
        let published = || Some(self.all_instruments().get(&instrument)?.last_close);
        self.delivered_price(instrument).or_else(published).unwrap_or(Price(0))
    }

    /// Locks the allowances of a trade that the reserve has just paid for.
    pub(super) fn secure_cover(&mut self, date: Date, trade: &Trade) {
        if self.replays(OldRule::UnsecuredLoans) {
            return;
        }
        #[cfg(feature = "planted")]
        if crate::planted::is_disabled(crate::planted::Fix::CoverIsSecured) {
            return;
        }
        let Trade { buyer: account, buyer_bank: bank, instrument, quantity, .. } = *trade;
        let mut security = self.security(account, bank).cloned().unwrap_or_else(|| Security {
            repay_by: days_after(self.today(), self.repayment_days()),
            allowances: Vec::new(),
        });
        let at = security.allowances.partition_point(|(code, _)| *code < instrument);
        match security.allowances.get_mut(at).filter(|(code, _)| *code == instrument) {
            // Cannot overflow: the sum is at most the issued quantity.
            Some((_, locked)) => locked.0 = locked.0.saturating_add(quantity.0),
            None => security.allowances.insert(at, (instrument, quantity)),
        }

        let repay_by = security.repay_by;
        self.put(record::Security(account, bank), security);
        self.mark_loan_secured(account, date, trade);
        let postings = vec![
            less_of(account, instrument, Position::PendingIn, quantity),
            more_of(account, instrument, Position::Pledged, quantity),
        ];
        let what = CashEvent::CoverSecured { date, trade: trade.number, account, bank, repay_by };
        self.post_and_record(what, postings);
    }

    /// Removes the allowances of a reversed trade from its buyer's security.
    pub(super) fn reduce_security(&mut self, trade: &Trade, returned: Quantity) {
        let Some(mut security) = self.security(trade.buyer, trade.buyer_bank).cloned() else {
            return;
        };
        for (_, locked) in security.allowances.iter_mut().filter(|it| it.0 == trade.instrument) {
            locked.0 = locked.0.saturating_sub(returned.0);
        }
        security.allowances.retain(|(_, locked)| locked.0 > 0);
        let key = record::Security(trade.buyer, trade.buyer_bank);
        if security.allowances.is_empty() { self.remove(key) } else { self.put(key, security) }
    }

    /// Unlocks the allowances that secured a debt to the reserve, once the debt has been repaid in
    /// full.
    pub(super) fn release_security(&mut self, account: AccountId, bank: BankId) {
        let Some(security) = self.security(account, bank) else { return };
        let unlock = |(code, quantity): &(_, _)| unlocked(account, *code, *quantity);
        let postings = security.allowances.iter().flat_map(unlock).collect();
        self.remove(record::Security(account, bank));
        self.post_and_record(CashEvent::SecurityReleased { account, bank }, postings);
    }

    pub(super) fn require_overdue(
        &self,
        account: AccountId,
        repay_by: Date,
    ) -> Result<(), Rejection> {
        if self.today() > repay_by {
            return Ok(());
        }
        let message = messages::repayment_period_open(account.0, repay_by);
        Err(Rejection::new(Reason::CurePeriodOpen, "account_id", message))
    }

    /// Seizes the allowances that secure an overdue debt to the reserve.
    ///
    /// They are valued at the last delivered price. Enough of them to pay the debt move to the
    /// reserve's account, which can then sell them. The rest are unlocked.
    pub(crate) fn take_security(
        &mut self,
        account: AccountId,
        bank: BankId,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        const ACCOUNT: &str = "account_id";
        text::check_line(document, "document")?;
        let Some(security) = self.security(account, bank) else {
            let message = messages::no_secured_debt(account.0, bank.0);
            return Err(Rejection::new(Reason::UnknownClaim, ACCOUNT, message));
        };
        self.require_overdue(account, security.repay_by)?;
        self.check_outflow(Outflow::new(account, Purpose::SecurityTaking), ACCOUNT)?;
        let reserve = self.open_reserve_account()?;
        let (mut claim, mut postings) = (self.claim(account, bank), Vec::new());
        for (instrument, Quantity(locked)) in security.allowances.iter().copied() {
            let price = self.credit_price(instrument).0.max(1);
            let needed = claim.0.unsigned_abs().div_ceil(price.unsigned_abs());
            let taken = locked.min(i64::try_from(needed).unwrap_or(locked));
            claim = minus(claim, Fen(taken.saturating_mul(price).min(claim.0)))?;
            if taken > 0 {
                postings.push(less_of(account, instrument, Position::Pledged, Quantity(taken)));
                postings.push(more_of(reserve, instrument, Position::Registered, Quantity(taken)));
            }
            if taken < locked {
                postings.extend(unlocked(
                    account,
                    instrument,
                    Quantity(locked.saturating_sub(taken)),
                ));
            }
        }

        self.remove(record::Security(account, bank));
        self.set_claim(account, bank, claim);
        self.mark_security_seized(account, bank, None);
        let what = CashEvent::SecurityTaken { account, bank, claim, document: document.to_owned() };
        Ok(self.record_decision(what, postings))
    }

    /// Limits each time to repay to a full period from today, after ledger time was set back.
    pub(crate) fn redate_securities(&mut self) {
        let latest = days_after(self.today(), self.repayment_days());
        let late = self.cash.securities.iter().filter(|(_, security)| security.repay_by > latest);
        for (account, bank) in late.map(|(key, _)| *key).collect::<Vec<_>>() {
            self.change(record::Security(account, bank), |security| security.repay_by = latest);
        }
    }

    pub(crate) fn all_securities(&self) -> impl Iterator<Item = (&(AccountId, BankId), &Security)> {
        self.cash.securities.iter()
    }
}

/// Returns the postings that unlock allowances which secured a debt. The allowances move to
/// `pending_in` and, like any purchase, become tradable when the next day opens.
fn unlocked(account: AccountId, instrument: InstrumentCode, quantity: Quantity) -> [Posting; 2] {
    [
        less_of(account, instrument, Position::Pledged, quantity),
        more_of(account, instrument, Position::PendingIn, quantity),
    ]
}

fn value_of(quantity: Quantity, price: Price) -> i128 {
    i128::from(quantity.0).saturating_mul(price.0.into())
}
