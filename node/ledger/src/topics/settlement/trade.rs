//! Validation of trades, shared by chunks, immediate trades and amendments.

use std::collections::BTreeMap;

use super::messages;
use crate::base::amount::format_price;
use crate::base::calendar::{beijing_day_number, beijing_ms_of_day, day_number};
use crate::base::message::Message;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{InstrumentCode, Price, Quantity, Trade, TradeKind};
use crate::ledger::Ledger;
use crate::topics::holder::account::overflow;
use crate::topics::outflow::{Outflow, Purpose};
use crate::topics::parameters::TradingTerms;
use crate::topics::settlement::day::Day;

/// The location of a trade in its request. Rejections use it to name the field at fault.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Place {
    /// In a chunk, at this zero-based index.
    Chunk(usize),
    /// The trade was sent alone, in a request for immediate settlement.
    Immediate,
    /// The trade is the replacement trade of an amendment.
    Replacement,
}

impl Place {
    pub(crate) fn field(self, name: &str) -> String {
        match self {
            Self::Chunk(index) => format!("chunk.trades[{index}].{name}"),
            Self::Immediate => format!("trade.{name}"),
            Self::Replacement => format!("replacement.{name}"),
        }
    }
}

/// Rejects a trade whose number is 0 or already in use. `earlier` is the existing trade with the
/// same number, if there is one.
pub(crate) fn check_number(
    trade: &Trade,
    earlier: Option<&Trade>,
    place: Place,
) -> Result<(), Rejection> {
    const NAME: &str = "trade_number";
    let number = trade.number.0;
    if number == 0 {
        return Err(Rejection::new(
            Reason::NotPositive,
            place.field(NAME),
            messages::trade_number_zero(),
        ));
    }
    match earlier {
        None => Ok(()),
        Some(earlier) if earlier == trade => Err(Rejection::new(
            Reason::TradeDuplicate,
            place.field(NAME),
            messages::trade_duplicate(number),
        )),
        Some(_) => Err(Rejection::new(
            Reason::TradeConflict,
            place.field(NAME),
            messages::trade_conflict(number),
        )),
    }
}

/// Validates the trades of one day, except for their trade numbers.
pub(crate) struct TradeCheck<'a> {
    ledger: &'a Ledger,
    day: &'a Day,
    day_number: i64,
    /// The trading limits for the previous trade's instrument. They are cached because trades of
    /// one instrument usually arrive together.
    terms: Option<Terms>,
    /// Whether the trade is an enforced sale of pledged collateral, to which the seller's
    /// restrictions do not apply.
    is_forced: bool,
    /// For each auction that a validated trade belonged to, the total quantity traded so far. The
    /// key is the auction's number.
    pub(crate) auctioned: BTreeMap<u32, Quantity>,
}

/// The limits that apply to one instrument's trades on the day.
struct Terms {
    instrument: InstrumentCode,
    previous_close: Price,
    of_day: TradingTerms,
}

impl<'a> TradeCheck<'a> {
    pub(crate) fn new(ledger: &'a Ledger, day: &'a Day) -> Self {
        let (day_number, auctioned) = (day_number(day.date), BTreeMap::new());
        Self { ledger, day, day_number, terms: None, is_forced: false, auctioned }
    }

    pub(crate) fn forced(self, is_forced: bool) -> Self {
        Self { is_forced, ..self }
    }

    fn terms(&mut self, instrument: InstrumentCode) -> Option<&Terms> {
        if self.terms.as_ref().is_none_or(|terms| terms.instrument != instrument) {
            let previous_close = self.day.prices.get(&instrument)?.previous_close;
            let of_day = self.ledger.trading_terms(instrument, self.day.date, previous_close);
            self.terms = Some(Terms { instrument, previous_close, of_day });
        }
        self.terms.as_ref()
    }

    pub(crate) fn trade(&mut self, trade: &Trade, place: Place) -> Result<(), Rejection> {
        let (ledger, day, day_number) = (self.ledger, self.day, self.day_number);
        let forced = self.is_forced.then_some(trade.seller);
        let refuse =
            |reason, name: &str, message| Err(Rejection::new(reason, place.field(name), message));
        let Some(terms) = self.terms(trade.instrument) else {
            return refuse(
                Reason::WrongInstrument,
                "instrument",
                messages::instrument_not_traded(trade.instrument, day.date),
            );
        };
        for (id, name) in [(trade.buyer, "buyer_account"), (trade.seller, "seller_account")] {
            if ledger.balances_at(id).is_none() {
                return refuse(Reason::UnknownAccount, name, messages::unknown_account(id.0));
            }
            if ledger.is_barred(id, trade.traded_at) && forced != Some(id) {
                ledger.require_open(id, &place.field(name))?;
                ledger.check_outflow(
                    Outflow::new(id, Purpose::TradeAcceptance),
                    &place.field(name),
                )?;
            }
        }
        let sale = Outflow::new(trade.seller, Purpose::OrdinarySale);
        // This runs for every trade, so the field's name is built only when the trade is rejected.
        if ledger.blocker(sale).is_some()
            && forced.is_none()
            && !ledger.is_sellers_auction(day.date, trade)
        {
            ledger.check_outflow(sale, &place.field("seller_account"))?;
        }
        for (id, name) in [(trade.buyer_bank, "buyer_bank"), (trade.seller_bank, "seller_bank")] {
            if ledger.all_banks().get(id).is_none() {
                return refuse(Reason::UnknownBank, name, messages::unknown_bank(id.0));
            }
        }
        if trade.buyer == trade.seller {
            return refuse(
                Reason::SelfTrade,
                "seller_account",
                messages::self_trade(trade.seller.0),
            );
        }
        let quantity = trade.quantity;
        if quantity.0 <= 0 {
            return refuse(
                Reason::NotPositive,
                "quantity_tco2e",
                messages::quantity_not_positive(quantity.0),
            );
        }
        if trade.price.0 <= 0 {
            return refuse(
                Reason::NotPositive,
                "price_yuan",
                messages::price_not_positive(trade.price),
            );
        }
        let TradingTerms { limits, block_from, listed_hours, block_hours } = &terms.of_day;
        let (kind, size_fits, limits, hours): (fn() -> Message, _, _, _) = match trade.kind {
            TradeKind::Listed => {
                (messages::listed, quantity < *block_from, limits.listed, listed_hours)
            }
            TradeKind::Block => {
                (messages::block, quantity >= *block_from, limits.block, block_hours)
            }
            TradeKind::Auction => return self.auction(trade, place),
        };
        if !size_fits {
            return refuse(
                Reason::TradeSize,
                "quantity_tco2e",
                messages::wrong_trade_size(quantity.0, kind(), block_from.0),
            );
        }
        if trade.amount().is_none() {
            return Err(overflow(&place.field("quantity_tco2e")));
        }
        match limits {
            Some((low, high)) if (low..=high).contains(&trade.price) => {}
            Some((low, high)) => {
                return refuse(
                    Reason::PriceLimit,
                    "price_yuan",
                    messages::price_outside_limits(
                        trade.price,
                        low,
                        high,
                        kind(),
                        trade.instrument,
                        day.date,
                        terms.previous_close,
                    ),
                );
            }
            None => return Err(overflow(&place.field("price_yuan"))),
        }
        if beijing_day_number(trade.traded_at) != day_number {
            return Err(on_another_day(trade, day, place));
        }
        if !hours.contains(beijing_ms_of_day(trade.traded_at)) {
            return refuse(
                Reason::TradeTime,
                "traded_at_ms",
                messages::outside_trading_hours(trade.traded_at.0, hours, kind(), day.date),
            );
        }
        Ok(())
    }

    /// Validates an auction trade against its auction's notice. The usual limits on size and price
    /// do not apply.
    fn auction(&mut self, trade: &Trade, place: Place) -> Result<(), Rejection> {
        let (ledger, date) = (self.ledger, self.day.date);
        let refuse =
            |reason, name, message| Err(Rejection::new(reason, place.field(name), message));
        ledger.require_auctions()?;
        if trade.amount().is_none() {
            return Err(overflow(&place.field("quantity_tco2e")));
        }
        if beijing_day_number(trade.traded_at) != self.day_number {
            return Err(on_another_day(trade, self.day, place));
        }
        let Some((number, notice)) = ledger.auctions_of(date).find(|(_, it)| it.has(trade)) else {
            let message = messages::unknown_auction(trade.instrument, date);
            return refuse(Reason::UnknownAuction, "kind", message);
        };
        if trade.price < notice.lowest || notice.highest.is_some_and(|most| trade.price > most) {
            let price = format_price(trade.price);
            let message = messages::price_outside_auction(price, number, date);
            return refuse(Reason::PriceLimit, "price_yuan", message);
        }
        // Leave any existing trade with this number out of the auction's total. If there is one,
        // this trade is an amendment that replaces it.
        let sum = self.auctioned.entry(number);
        let sum = sum.or_insert_with(|| {
            let own = self.day.whole().trades_of(notice.applicant);
            notice.total(own.iter().map(|it| &it.trade).filter(|it| it.number != trade.number))
        });
        match sum.checked_add(trade.quantity).filter(|all| *all <= notice.quantity) {
            Some(all) => *sum = all,
            None => {
                let message =
                    messages::auction_quantity_exceeded(number, date, notice.quantity.0, sum.0);
                return refuse(Reason::TradeSize, "quantity_tco2e", message);
            }
        }
        Ok(())
    }
}

fn on_another_day(trade: &Trade, day: &Day, place: Place) -> Rejection {
    let message = messages::traded_on_other_day(trade.traded_at.0, day.date);
    Rejection::new(Reason::TradeTime, place.field("traded_at_ms"), message)
}
