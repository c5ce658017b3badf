//! Under `strict`, credit from the reserve is limited, and is secured by the allowances that it
//! pays for.

use std::collections::BTreeMap;

use registry_wording::text;

use crate::auditor::Auditor;
use crate::compliance::goods::passed;
use crate::controls::awaited::Awaited;
use crate::finding::{CheckResult, Violation, label, same};
use crate::journal::code::{Date, Instrument, PositionPart, beijing_days};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::journal::trade::TradeLine;
use crate::postings::check_net_postings;
use crate::state::stored_books::kept;

/// An account and the bank whose reserve it owes.
type Debt = (u64, u64);

#[derive(Clone, Debug)]
pub(crate) struct Security {
    pub(crate) repay_by: Date,
    pub(crate) tonnes: BTreeMap<Instrument, i64>,
}

kept!(Security: repay_by, tonnes);

/// The current limits on the reserve's credit for the trades of the open day.
pub(crate) struct CreditTerms {
    limit_fen: i128,
    /// Each debtor's total debt, with allowances at their valuation price.
    debts_fen: BTreeMap<u64, i128>,
    /// Each instrument's base price, with the lowest and the highest price allowed for a block
    /// trade.
    prices_fen: BTreeMap<Instrument, (i64, (i64, i64))>,
}

impl CreditTerms {
    /// Returns whether the reserve may lend `tonnes` to the seller and `fen` to the buyer.
    pub(crate) fn allow(&self, trade: &TradeLine, tonnes: i64, fen: i64) -> bool {
        let Some((close, (lowest, highest))) = self.prices_fen.get(&trade.instrument) else {
            return false;
        };
        let fits = |debtor, more: i128| {
            self.debts_fen.get(&debtor).unwrap_or(&0).saturating_add(more) <= self.limit_fen
        };
        let worth = i128::from(tonnes) * i128::from(*close);
        (tonnes == 0 || (trade.price_fen >= *lowest && fits(trade.seller, worth)))
            && (fen == 0 || (trade.price_fen <= *highest && fits(trade.buyer, fen.into())))
    }
}

impl Auditor {
    /// Returns the current credit limits, or `None` under `basic`, which sets no limits.
    pub(crate) fn credit_terms(&self, today: i64) -> Option<CreditTerms> {
        let day = self.day.as_ref().filter(|_| self.parameters.is_strict(today))?;
        let prices = day.last_closes_fen.iter().map(|(of, close)| {
            let price = self.delivered_price_fen(*of).unwrap_or(*close);
            (*of, (price, self.parameters.block_band_fen(*of, price, day.date.days())))
        });
        Some(CreditTerms {
            limit_fen: self.parameters.cover_limit_fen(today),
            debts_fen: self.dues.debts_fen(|of| self.valuation_fen(of)),
            prices_fen: prices.collect(),
        })
    }

    /// Checks that the reserve's payment for a buyer is within the credit limits. Under strict
    /// controls, returns the event that must then lock the security.
    pub(crate) fn check_credit(
        &self,
        event: &Event,
        trade: &TradeLine,
    ) -> CheckResult<Option<Awaited>> {
        let Some(terms) = self.credit_terms(beijing_days(event.ledger_time_ms)) else {
            return Ok(None);
        };
        let what = label!(
            "whether the reserve's payment for trade {} is within the credit and price limits",
            trade.number
        );
        same(what, true, terms.allow(trade, 0, self.books.shortfall(trade)))?;
        Ok(Some(Awaited::Security { trade: trade.number }))
    }

    pub(super) fn secure_cover(&mut self, event: &Event, awaited: Option<&Awaited>) -> CheckResult {
        let EventKind::CoverSecured { date, trade, account, bank, repay_by } = event.what else {
            return Ok(());
        };
        if awaited.is_none() {
            return Err(Violation::new(
                "security for a debt to the reserve",
                "a payment by the reserve directly before this event",
                "no such event",
            ));
        }
        let TradeLine { buyer, buyer_bank, instrument, tonnes, .. } =
            self.day(date)?.trade(trade)?;
        same("account that borrows from the reserve", buyer, account)?;
        same("bank whose reserve pays", u64::from(buyer_bank), bank)?;
        let (from, to) = ((buyer, PositionPart::PendingIn), (buyer, PositionPart::Pledged));
        check_net_postings(event, &passed(instrument, from, to, tonnes))?;

        // A further payment by the reserve does not extend the time to repay.
        let today = beijing_days(event.ledger_time_ms);
        let earlier = self.controls.securities.get(&(account, bank)).map(|it| it.repay_by);
        let due = earlier.or(Date::from_days(today + self.parameters.repayment_days(today)));
        same("last day to repay the reserve", due.unwrap_or(repay_by), repay_by)?;
        let new = Security { repay_by, tonnes: BTreeMap::new() };
        let security = self.controls.securities.entry((account, bank)).or_insert(new);
        *security.tonnes.entry(instrument).or_default() += tonnes;
        self.pledges.hold(account, instrument, tonnes);
        Ok(())
    }

    /// Returns the release that must follow the last repayment of a secured debt.
    pub(super) fn release_after(&self, repayment: &Event) -> Vec<Awaited> {
        let debts = repayment.postings.iter().filter_map(|it| it.account().zip(it.bank()));
        let secured = debts.filter(|debt| self.controls.securities.contains_key(debt));
        secured.map(|(account, bank)| Awaited::SecurityRelease { account, bank }).collect()
    }

    pub(super) fn release_security(
        &mut self,
        event: &Event,
        debt: Debt,
        awaited: Option<&Awaited>,
    ) -> CheckResult {
        if awaited.is_none() {
            return Err(Violation::new(
                "release of security",
                "a repayment directly before this event",
                "no such event",
            ));
        }
        let locked = self.end_security(debt)?.tonnes.into_iter();
        let lines: Vec<_> = locked.flat_map(|(of, tonnes)| unlocked(debt.0, of, tonnes)).collect();
        check_net_postings(event, &lines)
    }

    /// Checks the taking of security. The reserve's account receives the smallest quantity that
    /// pays the debt at the valuation price.
    pub(super) fn take_security(
        &mut self,
        event: &Event,
        debt: Debt,
        claim_fen: i64,
    ) -> CheckResult {
        let (account, today) = (debt.0, beijing_days(event.ledger_time_ms));
        let Security { repay_by, tonnes } = self.end_security(debt)?;
        same("whether the time to repay the reserve is over", true, today > repay_by.days())?;
        self.books.must_not_be_frozen(account)?;
        let keeper = self.parameters.reserve_account(today);
        let keeper = keeper.ok_or_else(|| {
            Violation::new(
                "account that holds the reserve's allowances",
                "a configured account",
                "none",
            )
        })?;
        let owed_fen = self.dues.fen_owed(debt);
        let (mut left_fen, mut lines) = (owed_fen, Vec::new());
        for (of, locked) in tonnes {
            let close_fen = self.valuation_fen(of).max(1);
            let taken = locked.min(left_fen / close_fen + i64::from(left_fen % close_fen > 0));
            left_fen = left_fen.saturating_sub(taken.saturating_mul(close_fen)).max(0);
            let (from, to) = ((account, PositionPart::Pledged), (keeper, PositionPart::Registered));
            lines.extend(passed(of, from, to, taken));
            lines.extend(unlocked(account, of, locked - taken));
        }
        check_net_postings(event, &lines)?;
        self.dues.owe(debt, left_fen - owed_fen, claim_fen)
    }

    /// Takes the allowances of a reversed trade out of a security. An empty security ends.
    pub(super) fn shrink_security(&mut self, debt: Debt, of: Instrument, tonnes: i64) {
        let Some(security) = self.controls.securities.get_mut(&debt) else { return };
        *security.tonnes.entry(of).or_default() -= tonnes;
        security.tonnes.retain(|_, left| *left > 0);
        if security.tonnes.is_empty() {
            self.controls.securities.remove(&debt);
        }
        self.pledges.hold(debt.0, of, -tonnes);
    }

    fn end_security(&mut self, (account, bank): Debt) -> CheckResult<Security> {
        let none = || {
            Violation::new(
                text!("security of account {account} at bank {bank}"),
                "at least one",
                "none",
            )
        };
        let security = self.controls.securities.remove(&(account, bank)).ok_or_else(none)?;
        security.tonnes.iter().for_each(|(of, tonnes)| self.pledges.hold(account, *of, -tonnes));
        Ok(security)
    }
}

fn unlocked(account: u64, of: Instrument, tonnes: i64) -> [Posting; 2] {
    passed(of, (account, PositionPart::Pledged), (account, PositionPart::PendingIn), tonnes)
}
