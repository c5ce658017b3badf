//! Notices and their trades, and previous closes.

use registry_ledger::{
    AuctionNotice, AuctionSide, Chunk, Command, DayState, Hours, LedgerTime, Price, Quantity,
    Trade, TradeKind,
};

use super::calls::{last_day, last_day_in};
use super::compliance::registered;
use super::{Asked, Workload};
use crate::model::Model;
use crate::model::auctions::hours_of;
use crate::model::calendar::{date_of, day_number};
use crate::model::day::Day;
use crate::model::positions::fits;

const HOURS: [&str; 4] = ["10:00-11:00", "11:00-12:00", "09:00-09:30,13:00-14:00", "00:00-24:00"];
const EXCHANGE: &str = "exchange/sh";

impl Workload {
    pub(super) fn auction_call(&mut self, model: &Model) -> Option<Asked> {
        let day = last_day(model)?;
        let takes_trades = [DayState::Open, DayState::Disputed].contains(&day.state);
        if takes_trades
            && self.rng.chance(70)
            && let Some(command) = self.auction_trades(model, day)
        {
            return Some((EXCHANGE.to_owned(), command));
        }
        if !takes_trades && self.rng.chance(65) {
            return None;
        }
        let mut notice = self.notice(model, day)?;
        if !takes_trades || self.rng.chance(8) {
            notice.date = date_of(day_number(day.date) + self.rng.between(-1, 3))?;
        }
        let province = self.some_province().filter(|_| self.rng.chance(30));
        let Some((province, own)) = province.and_then(|it| Some((it, model.own_account(it)?)))
        else {
            return Some((
                EXCHANGE.to_owned(),
                Command::AnnounceAuction { notice: Box::new(notice), province: None },
            ));
        };
        notice.applicant = self.or_stranger(model, own);
        notice.quantity = self.up_to(registered(model, own, notice.instrument).max(1));
        notice.side = if self.rng.chance(92) { AuctionSide::Sell } else { AuctionSide::Buy };
        let two = [format!("province/{province}"), self.officer()];
        let sale = Command::AnnounceAuction { notice: Box::new(notice), province: Some(province) };
        Some(self.by_two(model, two, sale))
    }

    /// Often like one that the day has, so that it replaces that or meets its hours.
    fn notice(&mut self, model: &Model, day: &Day) -> Option<AuctionNotice> {
        let lowest = self.rng.between(1, 12_000);
        let mut notice = AuctionNotice {
            reference: self.document(),
            date: day.date,
            instrument: self.some_instrument(model)?,
            side: *self.rng.pick(&[AuctionSide::Sell, AuctionSide::Buy])?,
            applicant: self.some_account(model)?,
            quantity: self.up_to(20_000),
            lowest: Price(lowest),
            highest: self.rng.chance(60).then(|| Price(lowest + self.rng.between(0, 500))),
            hours: Hours::parse(self.rng.pick(&HOURS)?)?,
        };
        match (self.rng.below(20), self.rng.pick(&model.notices_of(day.date))) {
            (0, _) => notice.highest = Some(Price(lowest - 1)),
            (1..5, Some(like)) => {
                (notice.reference, notice.applicant) = (like.reference.clone(), like.applicant)
            }
            (5..8, Some(like)) => {
                (notice.instrument, notice.applicant) = (like.instrument, like.applicant)
            }
            (8..12, Some(like)) => notice.instrument = like.instrument,
            _ => {}
        }
        Some(notice)
    }

    /// In any of the ways in which trades come.
    fn auction_trades(&mut self, model: &Model, day: &Day) -> Option<Command> {
        let date = day.date;
        let notice = *self.rng.pick(&model.notices_of(date))?;
        let mut trade = self.auction_trade(model, day, notice)?;
        if day.state == DayState::Disputed {
            let number = day.before.auctioned.last().or(day.stream().first().copied())?.number;
            trade.number = number;
            let replacement = self.rng.chance(70).then_some(trade);
            return Some(Command::AmendTrade {
                date,
                number,
                replacement,
                reason: self.document(),
            });
        }
        if self.rng.chance(25) {
            return Some(Command::SettleTrade { date, trade });
        }
        let mut trades = vec![trade];
        trades.extend(self.auction_trade(model, day, notice).filter(|_| self.rng.chance(30)));
        Some(Command::SubmitTrades(Chunk { date, number: day.chunks.len() as u32 + 1, trades }))
    }

    fn auction_trade(&mut self, model: &Model, day: &Day, notice: &AuctionNotice) -> Option<Trade> {
        let [first, last] = *self.rng.pick(&hours_of(notice))?;
        let highest = notice.highest.map_or(notice.lowest.0 + 9_000, |price| price.0);
        let left = notice.quantity.0 - fits(model.auctioned(notice));
        let mut trade = Trade {
            kind: TradeKind::Auction,
            instrument: notice.instrument,
            quantity: Quantity(self.up_to(left).0.max(1)),
            price: Price(self.rng.between(notice.lowest.0, highest)),
            traded_at: LedgerTime(self.rng.between(first, last)),
            ..self.trade(model, day)?
        };
        match notice.side {
            AuctionSide::Sell => trade.seller = notice.applicant,
            AuctionSide::Buy => trade.buyer = notice.applicant,
        }
        match self.rng.below(30) {
            0 => trade.price = Price(notice.lowest.0 - 1),
            1 => trade.price = Price(highest + 1),
            2 => trade.traded_at = LedgerTime(first - 1),
            3 => trade.traded_at = LedgerTime(last + 1),
            4 => (trade.buyer, trade.seller) = (trade.seller, trade.buyer),
            5..8 => (trade.traded_at, trade.price) = (LedgerTime(last), Price(highest)),
            8..11 => (trade.traded_at, trade.price) = (LedgerTime(first), notice.lowest),
            _ => {}
        }
        Some(trade)
    }

    /// Mostly of an instrument that the day has no trade of.
    pub(super) fn previous_close(&mut self, model: &Model) -> Option<Asked> {
        let date = match last_day_in(model, &[DayState::Open]) {
            Some(day) => day.date,
            None => self.some_date(model).filter(|_| self.rng.chance(10))?,
        };
        let mut codes = model.instruments.keys().copied();
        let untraded = codes
            .find(|code| model.days[&date].deals.iter().all(|deal| deal.trade.instrument != *code));
        let instrument =
            untraded.or_else(|| self.some_instrument(model).filter(|_| self.rng.chance(30)))?;
        let price = Price(if self.rng.chance(4) { 0 } else { self.rng.between(3_000, 9_999) });
        let document = self.document();
        Some((self.officer(), Command::SetPreviousClose { date, instrument, price, document }))
    }
}
