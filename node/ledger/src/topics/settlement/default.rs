//! Settlement default (交收违约): a party is still short of money or allowances when its top-up
//! deadline passes.
//!
//! The registry then covers the shortfall, and the party owes the reserve any amount that it
//! borrowed. The parameters define the sources of cover and their order. A trade fails if the
//! sources cannot cover the whole shortfall.

use super::{SettlementEvent, messages, record};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{
    AccountId, Date, Fen, HeldReason, InstrumentCode, Quantity, Trade, TradeStatus,
};
use crate::journal::{CashControl, Position};
use crate::ledger::Ledger;
use crate::market_receipt::MarketReceipt;
use crate::receipt::{Receipt, TradeResult};
use crate::topics::cash::{ControlAccounts, Credit, into_control_account, out_of_control_account};
use crate::topics::compliance::{less_of, more_of};
use crate::topics::outflow::{Outflow, Purpose};
use crate::topics::parameters::{CoverTerms, Source};

/// The document reference that is recorded when the reserve covers a default automatically, without
/// a decision by officers.
const MANDATORY_COVER_DOCUMENT: &str = "default";

/// The allowances and money that will cover a held trade's shortfall, and where they come from.
#[derive(Clone, Copy, Default)]
struct Cover {
    /// The quantity taken from the seller's own registered position.
    registered: Quantity,
    lent: Option<(AccountId, Quantity)>,
    /// The buyer's whole cash shortfall.
    credit: Fen,
    /// The part of `credit` that comes from the registry's collected fees.
    fees: Fen,
}

/// The outcome for a trade that is not covered: it stays held, or it fails.
enum NoCoverOutcome {
    Waits,
    Fails,
}

impl Ledger {
    /// Resolves each held trade in turn, by supplying its missing money or allowances or by marking
    /// it as failed. A trade may also stay held. Returns the resulting statuses.
    pub(super) fn cover_or_fail(&mut self, date: Date, held: &[(u32, Trade)]) -> Vec<TradeResult> {
        let terms = self.cover_terms(date);
        // The delivery results that are not in an event yet. They are recorded before the reserve
        // lends anything for another trade, so that the events are in the order in which money and
        // allowances moved.
        let mut tried = Vec::new();
        let mut results = Vec::with_capacity(held.len());
        for (place, trade) in held {
            let number = trade.number;
            let cover = self.cover_of(date, trade, &terms);
            if let Ok(cover) = &cover {
                self.cover_tonnes(date, trade, cover, &mut tried);
            }
            let mut status = match (self.try_delivery(trade), &cover) {
                (TradeStatus::Held(reason), Err(NoCoverOutcome::Fails)) => {
                    TradeStatus::Failed(reason)
                }
                (status, _) => status,
            };
            self.set_status(date, *place, status);
            tried.push(TradeResult { number, status });
            let cover = cover.unwrap_or_default();
            if cover.credit.0 > 0 {
                self.record_tried(date, &std::mem::take(&mut tried));
                status = self.cover_money(date, trade, cover.fees);
            }
            if let Some((_, lent)) = cover.lent
                && status.is_settled()
                && self.locks_proceeds()
            {
                self.record_tried(date, &std::mem::take(&mut tried));
                self.lock_proceeds(date, trade, lent);
            }
            results.push(TradeResult { number, status });
        }
        self.record_tried(date, &tried);
        results
    }

    /// Plans how to supply the money or allowances that a held trade is missing, without changing
    /// any state. If that is not possible now, the error says whether the trade stays held or
    /// fails.
    fn cover_of(
        &self,
        date: Date,
        trade: &Trade,
        terms: &CoverTerms,
    ) -> Result<Cover, NoCoverOutcome> {
        if self.is_delivery_blocked(trade) {
            return Err(NoCoverOutcome::Fails);
        }
        let (seller, buyer) = (self.balances_at(trade.seller), self.balances_at(trade.buyer));
        let held = seller.map(|it| it.holding(trade.instrument)).unwrap_or_default();
        let cash = buyer.map(|it| it.cash(trade.buyer_bank)).unwrap_or_default();
        let tonnes = trade.quantity.0.saturating_sub(held.trading.0).max(0);
        let fen = trade.amount().unwrap_or_default().0.saturating_sub(cash.available.0).max(0);
        if (tonnes > 0 && self.has_time(date, terms.seller_deadline_ms))
            || (fen > 0 && self.has_time(date, terms.buyer_deadline_ms))
        {
            return Err(NoCoverOutcome::Waits);
        }
        let may_give = |account, purpose| self.blocker(Outflow::new(account, purpose)).is_none();
        let spare = self.registered_beyond_recall(trade.seller, trade.instrument);
        let own_cover = Outflow::new(trade.seller, Purpose::CoverFromRegistered)
            .of_registered(trade.instrument, spare);
        let own = if self.blocker(own_cover).is_none() { spare.0 } else { 0 };
        let lender = terms.reserve_account.filter(|lender| {
            *lender != trade.seller && may_give(*lender, Purpose::CoverFromReserve)
        });
        let in_reserve = lender.and_then(|lender| self.balances_at(lender));
        let in_reserve = in_reserve.map_or(0, |it| it.holding(trade.instrument).registered.0);
        let [registered, lent] = draw_from_sources(
            tonnes,
            &terms.seller_cover,
            [(Source::Registered, own), (Source::Reserve, in_reserve)],
        )
        .ok_or(NoCoverOutcome::Fails)?;
        let credits = [(lent, Credit::ToSeller(Quantity(lent))), (fen, Credit::ToBuyer(Fen(fen)))];
        for (_, credit) in credits.into_iter().filter(|(needed, _)| *needed > 0) {
            self.check_credit(date, trade, credit).map_err(|_| NoCoverOutcome::Fails)?;
        }
        let controls = self.control_accounts(trade.buyer_bank);
        let [_, fees] = draw_from_sources(
            fen,
            &terms.buyer_cover,
            [(Source::Reserve, controls.reserve.0), (Source::Fees, controls.fees.0)],
        )
        .ok_or(if terms.must_cover {
            NoCoverOutcome::Waits
        } else {
            NoCoverOutcome::Fails
        })?;
        Ok(Cover {
            registered: Quantity(registered),
            lent: lender.filter(|_| lent > 0).map(|lender| (lender, Quantity(lent))),
            credit: Fen(fen),
            fees: Fen(fees),
        })
    }

    /// Returns whether a buyer or seller still has time to top up. `own_ms` is the time that this
    /// party is allowed, counted from the start of the day's top-up window.
    fn has_time(&self, date: Date, own_ms: i64) -> bool {
        let end = self.settlement.days.get(&date).and_then(|day| day.topups_end(own_ms));
        end.is_some_and(|end| self.now() <= end)
    }

    /// Returns whether a trade would stay held if it were decided now.
    pub(super) fn waits(&self, date: Date, trade: &Trade, terms: &CoverTerms) -> bool {
        matches!(self.cover_of(date, trade, terms), Err(NoCoverOutcome::Waits))
    }

    fn cover_tonnes(
        &mut self,
        date: Date,
        trade: &Trade,
        cover: &Cover,
        tried: &mut Vec<TradeResult>,
    ) {
        let Trade { seller, instrument, .. } = *trade;
        let givers = [(seller, cover.registered)].into_iter().chain(cover.lent);
        let postings =
            givers.filter(|(_, quantity)| quantity.0 > 0).flat_map(|(giver, quantity)| {
                [
                    less_of(giver, instrument, Position::Registered, quantity),
                    more_of(seller, instrument, Position::Trading, quantity),
                ]
            });
        let postings: Vec<_> = postings.collect();
        if postings.is_empty() {
            return;
        }
        self.record_tried(date, &std::mem::take(tried));
        let lent = cover.lent.map_or(0, |(_, lent)| lent.0);
        let owed = Quantity(self.owed_tonnes(seller, instrument).0.saturating_add(lent));
        self.set_owed_tonnes(seller, instrument, owed);
        self.note_loan_to_seller(date, trade, Quantity(lent));
        let what = SettlementEvent::TonnesCovered {
            date,
            trade: trade.number,
            account: seller,
            instrument,
            owed,
        };
        self.post_and_record(what, postings);
    }

    /// Pays the buyer's shortfall from the reserve. Any part that comes from collected fees is
    /// first moved into the reserve, so that the buyer owes only the reserve.
    fn cover_money(&mut self, date: Date, trade: &Trade, fees: Fen) -> TradeStatus {
        let bank = trade.buyer_bank;
        if fees.0 > 0 {
            let controls = self.control_accounts(bank);
            let controls = ControlAccounts {
                fees: Fen(controls.fees.0.saturating_sub(fees.0)),
                reserve: Fen(controls.reserve.0.saturating_add(fees.0)),
                ..controls
            };
            self.set_control_accounts(bank, controls);
            let postings = vec![
                out_of_control_account(bank, CashControl::Fees, fees),
                into_control_account(bank, CashControl::Reserve, fees),
            ];
            self.record(SettlementEvent::ReserveToppedUp { date, trade: trade.number }, postings);
        }
        match self.use_reserve(date, trade.number, MANDATORY_COVER_DOCUMENT) {
            Ok(_) => TradeStatus::Covered,
            // The only possible failure is that the buyer's debt would overflow. The trade then
            // stays held.
            Err(_) => TradeStatus::Held(HeldReason::CashShort),
        }
    }

    /// Repays allowances that an account borrowed from the reserve. They move to the account that
    /// the parameter `reserve-account` currently names.
    pub(crate) fn return_tonnes(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
    ) -> Result<Receipt, Rejection> {
        const ACCOUNT: &str = "account_id";
        self.registered(account, instrument, quantity)?;
        self.check_outflow(Outflow::new(account, Purpose::ReserveRepayment), ACCOUNT)?;
        let before = self.owed_tonnes(account, instrument);
        let Some(owed) = before.checked_sub(quantity).filter(|owed| owed.0 >= 0) else {
            let message =
                messages::return_exceeds_debt(account.0, before.0, instrument, quantity.0);
            return Err(Rejection::new(Reason::ClaimExceeded, "quantity_tco2e", message));
        };
        let lender = self.open_reserve_account()?;

        self.book_tonnes_return(account, lender, instrument, quantity);
        Ok(MarketReceipt::TonnesReturned { owed }.into())
    }

    /// Returns a quantity that the account owes and has in its registered position.
    pub(crate) fn book_tonnes_return(
        &mut self,
        account: AccountId,
        lender: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
    ) {
        let owed = Quantity(self.owed_tonnes(account, instrument).0.saturating_sub(quantity.0));
        self.set_owed_tonnes(account, instrument, owed);
        let postings = vec![
            less_of(account, instrument, Position::Registered, quantity),
            more_of(lender, instrument, Position::Registered, quantity),
        ];
        self.post_and_record(
            SettlementEvent::TonnesReturned { account, instrument, owed },
            postings,
        );
        self.unlock_proceeds_if_repaid(account, instrument);
    }

    /// Iterates over the allowances that an account owes the reserve, in order of instrument.
    pub fn tonnes_owed_by(
        &self,
        account: AccountId,
    ) -> impl Iterator<Item = (InstrumentCode, Quantity)> {
        let owed =
            self.all_instruments().keys().map(move |it| (*it, self.owed_tonnes(account, *it)));
        owed.filter(|(_, owed)| owed.0 > 0)
    }

    pub(crate) fn owed_tonnes(&self, account: AccountId, instrument: InstrumentCode) -> Quantity {
        self.settlement.tonnes_owed.get(&(account, instrument)).copied().unwrap_or_default()
    }

    pub(crate) fn set_owed_tonnes(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        owed: Quantity,
    ) {
        if owed.0 == 0 {
            self.remove(record::TonnesOwed(account, instrument));
            self.forget_loans(account, |loan| loan.instrument == Some(instrument));
        } else {
            self.put(record::TonnesOwed(account, instrument), owed);
        }
    }
}

/// Splits the missing amount `lacking` between two sources, which are used in the given order.
/// Returns the amount taken from each source, or `None` if together they have too little.
fn draw_from_sources(
    mut lacking: i64,
    order: &[Source],
    sources: [(Source, i64); 2],
) -> Option<[i64; 2]> {
    let mut given = [0; 2];
    for wanted in order {
        for ((_, has), part) in sources.iter().zip(&mut given).filter(|(it, _)| it.0 == *wanted) {
            *part = lacking.min(*has);
            lacking = lacking.saturating_sub(*part);
        }
    }
    (lacking == 0).then_some(given)
}
