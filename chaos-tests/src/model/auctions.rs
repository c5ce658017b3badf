//! Notices of auctions, and the trades that belong to each.

use registry_ledger::{
    AccountKind, AuctionNotice, AuctionSide, Date, DayState, Ledger, LedgerTime, MarketReceipt,
    ProvinceCode, Quantity, Reason, Trade, TradeKind,
};

use super::calendar::{DAY_MS, beijing_day, day_number};
use super::compare::{Difference, same};
use super::parameters::stretches_ms;
use super::positions::{Position, fits};
use super::registration::check_positive;
use super::stream::Before;
use super::{Model, Outcome, Planted, Refused, check_text, refuse};

const APPLICANT: &str = "notice.account_id";
const DATE: &str = "notice.date";
const QUANTITY: &str = "notice.quantity_tco2e";

pub(super) fn hours_of(notice: &AuctionNotice) -> Vec<[i64; 2]> {
    stretches_ms(&notice.hours.to_string(), notice.date)
}

fn belongs(trade: &Trade, notice: &AuctionNotice) -> bool {
    let applicant = match notice.side {
        AuctionSide::Sell => trade.seller,
        AuctionSide::Buy => trade.buyer,
    };
    (trade.instrument, applicant) == (notice.instrument, notice.applicant)
        && hours_of(notice)
            .iter()
            .any(|[first, last]| (*first..=*last).contains(&trade.traded_at.0))
}

fn tonnes_of(notice: &AuctionNotice, before: &Before) -> i128 {
    let own = before.auctioned.iter().filter(|trade| belongs(trade, notice));
    own.map(|trade| i128::from(trade.quantity.0)).sum()
}

/// Whether one trade could be of both.
fn conflict(one: &AuctionNotice, other: &AuctionNotice) -> bool {
    let meets =
        |own: &[i64; 2]| hours_of(other).iter().any(|its| own[0] <= its[1] && its[0] <= own[1]);
    one.instrument == other.instrument
        && (one.applicant == other.applicant) == (one.side == other.side)
        && hours_of(one).iter().any(meets)
}

impl Model {
    pub(super) fn notices_of(&self, date: Date) -> Vec<&AuctionNotice> {
        self.notices.iter().filter(|notice| notice.date == date).collect()
    }

    /// Tonnes of a notice's trades that are not voided.
    pub(super) fn auctioned(&self, notice: &AuctionNotice) -> i128 {
        self.days.get(&notice.date).map_or(0, |day| tonnes_of(notice, &day.before))
    }

    pub(super) fn is_auction_of_seller(&self, date: Date, trade: &Trade) -> bool {
        // Only the time of day matters here. A later check refuses a trade of another day.
        let days_off = beijing_day(trade.traded_at) - day_number(date);
        let traded_at = trade.traded_at.0.wrapping_sub(days_off.wrapping_mul(DAY_MS));
        let trade = &Trade { traded_at: LedgerTime(traded_at), ..*trade };
        let is_of_seller = |it: &AuctionNotice| it.side == AuctionSide::Sell && belongs(trade, it);
        trade.kind == TradeKind::Auction && self.notices_of(date).into_iter().any(is_of_seller)
    }

    pub(super) fn check_auctioned(
        &self,
        date: Date,
        before: &Before,
        trade: &Trade,
    ) -> Result<(), Refused> {
        if beijing_day(trade.traded_at) != day_number(date) {
            return refuse(Reason::TradeTime, "traded_at_ms");
        }
        let Some(notice) = self.notices_of(date).into_iter().find(|it| belongs(trade, it)) else {
            return refuse(Reason::UnknownAuction, "kind");
        };
        if trade.price < notice.lowest || notice.highest.is_some_and(|most| trade.price > most) {
            return refuse(Reason::PriceLimit, "price_yuan");
        }
        let others = if self.plants(Planted::AuctionTonnesForEachTrade) {
            0
        } else {
            tonnes_of(notice, before)
        };
        if others + i128::from(trade.quantity.0) > notice.quantity.0.into() {
            return refuse(Reason::TradeSize, "quantity_tco2e");
        }
        Ok(())
    }

    fn check_takes_notices(&self, date: Date) -> Result<(), Refused> {
        match self.days.get(&date).map(|day| day.suspended_from.unwrap_or(day.state)) {
            Some(DayState::Open | DayState::Disputed) => Ok(()),
            Some(_) => refuse(Reason::DayState, DATE),
            None if self.is_trading_day(date) && self.days.keys().all(|opened| *opened < date) => {
                Ok(())
            }
            None => refuse(Reason::NotTradingDay, DATE),
        }
    }

    fn check_notice(&self, notice: &AuctionNotice) -> Result<(), Refused> {
        check_text(&notice.reference, 200, "notice.reference")?;
        check_positive(notice.quantity.0, QUANTITY)?;
        check_positive(notice.lowest.0, "notice.lowest_price_yuan")?;
        if notice.highest.is_some_and(|highest| highest < notice.lowest) {
            return refuse(Reason::OutOfRange, "notice.lowest_price_yuan");
        }
        self.check_instrument(notice.instrument, "notice.instrument")?;
        self.check_open(notice.applicant, APPLICANT)?;
        self.check_takes_notices(notice.date)
    }

    /// What an authority's account has to move to `trading`; nothing for any other applicant.
    fn to_be_offered(
        &self,
        notice: &AuctionNotice,
        by: Option<ProvinceCode>,
    ) -> Result<i128, Refused> {
        let AuctionNotice { applicant, instrument, quantity, .. } = *notice;
        let is_authority = self.kind_of(applicant) == Some(AccountKind::Province);
        let Some(province) = by else {
            return if is_authority { refuse(Reason::AccountKind, APPLICANT) } else { Ok(0) };
        };
        if self.own_account(province) != Some(applicant) || notice.side == AuctionSide::Buy {
            return refuse(Reason::AccountKind, APPLICANT);
        }
        self.refuse_frozen(applicant, APPLICANT)?;
        self.check_may_move_to_trading(applicant, APPLICANT)?;
        let has = |position| self.positions.goods(applicant, instrument, position);
        let lacks = (i128::from(quantity.0) + self.offered_elsewhere(notice)
            - has(Position::Trading))
        .max(0);
        if lacks > has(Position::Registered) {
            return refuse(Reason::InsufficientHolding, QUANTITY);
        }
        Ok(lacks)
    }

    /// The unsettled tonnes of the applicant's other auctions of a notice's instrument.
    fn offered_elsewhere(&self, notice: &AuctionNotice) -> i128 {
        let others = self.notices.iter().filter(|it| {
            (it.applicant, it.instrument) == (notice.applicant, notice.instrument)
                && (&it.reference, it.date) != (&notice.reference, notice.date)
        });
        others.map(|other| self.unsettled(other)).sum()
    }

    /// The tonnes that an auction can still settle. A finished or skipped day settles nothing.
    fn unsettled(&self, notice: &AuctionNotice) -> i128 {
        let day = self.days.get(&notice.date);
        let state = day.map(|day| day.suspended_from.unwrap_or(day.state));
        let is_delivered = matches!(state, Some(DayState::Delivered | DayState::Final));
        if (is_delivered && day.is_some_and(|day| day.held().is_empty()))
            || self.days.keys().any(|date| *date > notice.date)
        {
            return 0;
        }
        let settled = day.iter().flat_map(|day| &day.deals).filter(|deal| deal.was_delivered());
        let own =
            settled.filter(|it| it.trade.kind == TradeKind::Auction && belongs(&it.trade, notice));
        (notice.quantity.0 - own.map(|it| it.trade.quantity.0).sum::<i64>()).into()
    }

    pub(super) fn announce(&mut self, notice: &AuctionNotice, by: Option<ProvinceCode>) -> Outcome {
        self.check_notice(notice)?;
        let is_replaced = |it: &AuctionNotice| {
            (&it.reference, it.date, it.applicant)
                == (&notice.reference, notice.date, notice.applicant)
        };
        let of_day = self.notices_of(notice.date);
        let place = of_day.iter().position(|it| is_replaced(it)).unwrap_or(of_day.len());
        if of_day.get(place).is_some_and(|replaced| self.auctioned(replaced) > 0) {
            return refuse(Reason::AuctionConflict, "notice.reference");
        }
        if of_day.iter().any(|other| !is_replaced(other) && conflict(notice, other)) {
            return refuse(Reason::AuctionConflict, "notice.hours");
        }
        if place >= 100 {
            return refuse(Reason::TooLong, DATE);
        }
        let moved = self.to_be_offered(notice, by)?;
        self.shift(
            notice.applicant,
            notice.instrument,
            moved,
            (Position::Registered, Position::Trading),
        );
        match self.notices.iter_mut().find(|it| is_replaced(it)) {
            Some(replaced) => *replaced = notice.clone(),
            None => self.notices.push(notice.clone()),
        }
        Ok(MarketReceipt::Auction { number: place as u32 + 1, notice: notice.clone() }.into())
    }
}

pub(super) fn compare_auctions(model: &Model, ledger: &Ledger) -> Result<(), Difference> {
    for notice in &model.notices {
        let expected: Vec<_> = (1..).zip(model.notices_of(notice.date)).collect();
        let found: Vec<_> = ledger.auctions_of(notice.date).collect();
        same(|| format!("notices of {}", notice.date), &expected, &found)?;
        let expected = Quantity(fits(model.auctioned(notice)));
        same(|| format!("tonnes of {notice:?}"), &expected, &ledger.auctioned(notice))?;
    }
    Ok(())
}
