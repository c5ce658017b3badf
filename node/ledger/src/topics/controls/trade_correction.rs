//! Rebooks or adds a trade of a finalized day by order of two officers.
//!
//! Only the difference between the wrong and the right trade moves. A wrong price can therefore be
//! corrected after the buyer has sold the allowances on. The day's statements, clearing and prices
//! stay as they were issued.

use std::collections::{BTreeMap, BTreeSet};

use super::trade_reversal::TRADE;
use super::{ControlsEvent, ReversedTrade, messages, record};
use crate::base::calendar::day_number;
use crate::base::encoding::stored::stored_struct;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{
    Date, DayState, Fen, InstrumentCode, Quantity, Trade, TradeKind, TradeNumber,
};
use crate::base::validation::text;
use crate::journal::{CashControl, CashPosition, Position, Posting};
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::topics::compliance::more_of;
use crate::topics::outflow::{Outflow, Purpose};
use crate::topics::settlement::auction::AuctionNotice;
use crate::topics::settlement::day::Day;
use crate::topics::settlement::trade::{Place, TradeCheck, check_number};

/// The most days between a corrected trade and the latest settlement day. The limit bounds the
/// trades that an audit must remember.
const CORRECTION_LIMIT_DAYS: i64 = 366;

/// A trade that officers have booked after its day was finalized.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CorrectedTrade {
    /// The event of the latest correction.
    pub event: u64,
    pub trade: Trade,
    pub is_reversed: bool,
}

stored_struct!(CorrectedTrade: event, trade, is_reversed);

impl Ledger {
    /// Returns a day's rebooked and added trades, in order of number.
    #[must_use]
    pub fn corrected_trades_on(&self, date: Date) -> Vec<CorrectedTrade> {
        let of_day = self.controls.corrected_trades.range((date, 0)..=(date, u64::MAX));
        of_day.map(|(_, it)| *it).collect()
    }

    /// Returns how many of a day's trades in an instrument were reversed, rebooked or added.
    #[must_use]
    pub fn corrected_trade_count(&self, date: Date, instrument: InstrumentCode) -> u64 {
        let of_day = || (date, 0)..=(date, u64::MAX);
        let reversed = self.controls.reversed_trades.range(of_day());
        let booked = self.controls.corrected_trades.range(of_day());
        let numbers: BTreeSet<_> = (reversed.map(|(key, it)| (key, it.instrument)))
            .chain(booked.map(|(key, it)| (key, it.trade.instrument)))
            .filter(|(_, of)| *of == instrument)
            .collect();
        numbers.len() as u64
    }

    pub(super) fn require_correctable(&self, date: Date) -> Result<(), Rejection> {
        let latest = self.all_days().last_key_value().map_or(date, |(latest, _)| *latest);
        if day_number(latest).saturating_sub(day_number(date)) <= CORRECTION_LIMIT_DAYS {
            return Ok(());
        }
        let message = messages::day_too_old(date, CORRECTION_LIMIT_DAYS);
        Err(Rejection::new(Reason::NotReversible, "date", message))
    }

    /// Replaces the settled trade with this number, if there is one, by the trade `after`.
    pub(super) fn correct_trade(
        &mut self,
        date: Date,
        number: TradeNumber,
        after: Option<Trade>,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        text::check_line(document, "document")?;
        let day = self.known_day(date)?.in_state(DayState::Final)?;
        self.require_correctable(date)?;
        let original = self.lasting_original(date, number)?;
        let corrected = self.controls.corrected_trades.get(&(date, number.0));
        let before = original.or(corrected.filter(|it| !it.is_reversed).map(|it| it.trade));
        if before == after {
            let message = messages::trade_unchanged(number.0, date);
            return Err(Rejection::new(Reason::TradeDuplicate, "trade.trade_number", message));
        }
        if let Some(trade) = &after {
            check_number(trade, None, Place::Immediate)?;
            let mut check = TradeCheck::new(self, day);
            if trade.kind == TradeKind::Auction {
                check.auctioned = self.auctioned_besides(day, number);
            }
            check.trade(trade, Place::Immediate)?;
        }
        let changes: Vec<_> = [(before, -1), (after, 1)]
            .into_iter()
            .filter_map(|(it, sign)| Some((it?, sign)))
            .collect();
        let postings = self.difference(&changes)?;

        self.post_money(&postings);
        changes.iter().for_each(|(trade, _)| self.keep_purchases(date, trade));
        let parties: BTreeSet<_> =
            changes.iter().flat_map(|(it, _)| [it.buyer, it.seller]).collect();
        let uncounted = |ledger: &Self, party| ledger.reversed_turnover(party, date);
        let parties: Vec<_> = parties.into_iter().map(|it| (it, uncounted(self, it))).collect();
        let event = self.next_event();
        if let Some(original) = &original {
            self.put(record::ReversedTrade(date, number.0), ReversedTrade::of(original, event));
        }
        if let Some(trade) = after.or(before) {
            let corrected = CorrectedTrade { event, trade, is_reversed: after.is_none() };
            self.put(record::CorrectedTrade(date, number.0), corrected);
        }
        let document = document.to_owned();
        let what = ControlsEvent::TradeCorrected { date, trade: number, before, after, document };
        let receipt = self.record_decision(what, postings);
        for (party, earlier) in parties {
            // Cannot fail: the turnover changes by at most the amount of one trade.
            let removed = i64::try_from(uncounted(self, party).saturating_sub(earlier));
            self.refund_trading_fee(party, date, Fen(removed.unwrap_or_default()));
        }
        Ok(receipt)
    }

    /// Returns the quantity that the trades other than `number` use of each auction of a day.
    /// Reversed trades do not count, and rebooked or added trades do.
    fn auctioned_besides(&self, day: &Day, number: TradeNumber) -> BTreeMap<u32, Quantity> {
        let corrected = self.corrected_trades_on(day.date);
        let used = |notice: &AuctionNotice| {
            let mut own = day.whole().trades_of(notice.applicant);
            own.retain(|it| self.trade_reversal(day.date, it.trade.number).is_none());
            let corrected = corrected.iter().filter(|it| !it.is_reversed).map(|it| &it.trade);
            let trades = own.iter().map(|it| &it.trade).chain(corrected);
            notice.total(trades.filter(|it| it.number != number))
        };
        self.auctions_of(day.date).map(|(auction, notice)| (auction, used(notice))).collect()
    }

    /// Returns the exchange's own trade with this number, if it is settled and not reversed.
    fn lasting_original(
        &self,
        date: Date,
        number: TradeNumber,
    ) -> Result<Option<Trade>, Rejection> {
        let found = self.trade(date, number).filter(|it| it.status.is_settled());
        let Some(found) = found.filter(|_| self.trade_reversal(date, number).is_none()) else {
            return Ok(None);
        };
        let loans = self.outstanding_loans(date, &found.trade);
        if loans.buyer_owes.0 > 0
            || loans.seller_owes.0 > 0
            || self.collateral_sale(date, &found.trade).is_some()
        {
            let message = messages::trade_has_credit(number.0, date);
            return Err(Rejection::new(Reason::NotReversible, TRADE, message));
        }
        Ok(Some(found.trade))
    }

    /// Returns the net postings of trades that are booked (sign 1) or taken back (sign -1).
    fn difference(&self, changes: &[(Trade, i64)]) -> Result<Vec<Posting>, Rejection> {
        let (mut goods, mut money, mut banks) = (BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
        for &(trade, sign) in changes {
            let sides = [
                (trade.buyer, trade.buyer_bank, sign),
                (trade.seller, trade.seller_bank, sign.saturating_neg()),
            ];
            for (account, bank, bought) in sides {
                self.known_balances(account, TRADE)?;
                self.check_outflow(Outflow::new(account, Purpose::TradeReversal), TRADE)?;
                let paid = trade.amount().unwrap_or_default().0.saturating_mul(bought);
                add(
                    &mut goods,
                    (account, trade.instrument),
                    trade.quantity.0.saturating_mul(bought),
                );
                add(&mut money, (account, bank), paid.saturating_neg());
                add(&mut banks, bank, paid);
            }
        }
        let mut postings = Vec::new();
        for ((account, instrument), tonnes) in goods {
            if tonnes > 0 {
                postings.push(more_of(account, instrument, Position::Trading, Quantity(tonnes)));
            } else if tonnes < 0 {
                let quantity = Quantity(tonnes.saturating_neg());
                postings.extend(self.taken_allowances(
                    account,
                    instrument,
                    quantity,
                    Quantity(0),
                )?);
            }
        }
        for ((account, bank), fen) in money.into_iter().filter(|(_, fen)| *fen != 0) {
            if fen < 0 {
                self.available_cash(
                    Purpose::TradeReversal,
                    account,
                    bank,
                    Fen(fen.saturating_neg()),
                )?;
            }
            let position = CashPosition::Available;
            postings.push(Posting::Cash { account, bank, position, amount: Fen(fen) });
        }
        for (bank, fen) in banks.into_iter().filter(|(_, fen)| *fen != 0) {
            let control = CashControl::Interbank;
            postings.push(Posting::CashControl { bank, control, amount: Fen(fen) });
        }
        Ok(postings)
    }
}

fn add<K: Ord>(sums: &mut BTreeMap<K, i64>, key: K, amount: i64) {
    let sum = sums.entry(key).or_default();
    *sum = sum.saturating_add(amount);
}
