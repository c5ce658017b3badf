//! One-way auctions (单向竞价).
//!
//! A trade does not state which auction it belongs to, so it is matched to an auction's notice by
//! instrument, applicant and time. A new notice is rejected if a trade could match both it and
//! another notice.

use super::{SettlementEvent, messages, record};
use crate::base::calendar::beijing_ms_of_day;
use crate::base::encoding::stored::{stored_numbers, stored_struct};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{
    AccountId, AccountKind, Date, DayState, InstrumentCode, Price, Quantity, Trade, TradeKind,
};
use crate::base::validation::text;
use crate::journal::{Position, Posting};
use crate::ledger::Ledger;
use crate::market_receipt::MarketReceipt;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::topics::compliance::{ProvinceCode, less_of, more_of};
use crate::topics::holder::account::positive_quantity;
use crate::topics::outflow::{Outflow, Purpose};
use crate::topics::parameters::Hours;
use crate::topics::query::views::TradeRecord;

/// Maximum number of auction notices per day.
pub const AUCTIONS_PER_DAY_LIMIT: u32 = 100;

const ACCOUNT: &str = "account_id";

/// Whether an auction's applicant sells or buys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AuctionSide {
    Sell,
    Buy,
}

/// The published notice of an auction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AuctionNotice {
    /// The notice's reference, 1 to 200 bytes.
    pub reference: String,
    pub date: Date,
    pub instrument: InstrumentCode,
    pub side: AuctionSide,
    pub applicant: AccountId,
    /// The maximum total quantity of the auction's trades.
    pub quantity: Quantity,
    pub lowest: Price,
    pub highest: Option<Price>,
    pub hours: Hours,
}

stored_numbers!(AuctionSide, "side of an auction": Sell = 1, Buy = 2);
stored_struct!(AuctionNotice:
    reference, date, instrument, side, applicant, quantity, lowest, highest, hours);

impl AuctionNotice {
    pub(super) fn has(&self, trade: &Trade) -> bool {
        let applicant = if self.side == AuctionSide::Sell { trade.seller } else { trade.buyer };
        (trade.kind, trade.instrument, applicant)
            == (TradeKind::Auction, self.instrument, self.applicant)
            && self.hours.contains(beijing_ms_of_day(trade.traded_at))
    }

    /// Returns whether a trade could match both this auction notice and `other`.
    fn collides_with(&self, other: &Self) -> bool {
        let may_share = (self.side == other.side) == (self.applicant == other.applicant);
        self.instrument == other.instrument && may_share && self.hours.overlap(&other.hours)
    }

    fn check(&self) -> Result<(), Rejection> {
        text::check_line(&self.reference, "reference")?;
        positive_quantity(self.quantity, "quantity_tco2e")?;
        if self.lowest.0 > 0 && self.highest.is_none_or(|highest| highest >= self.lowest) {
            return Ok(());
        }
        let message = messages::invalid_auction_prices(self.lowest);
        Err(Rejection::new(Reason::OutOfRange, "lowest_price_yuan", message))
    }
}

impl Ledger {
    /// Records an auction notice. If `province` is set, that provincial authority announces a sale
    /// from its own account. Otherwise the exchange announces the auction.
    pub(crate) fn announce_auction(
        &mut self,
        notice: &AuctionNotice,
        province: Option<ProvinceCode>,
    ) -> Result<Receipt, Rejection> {
        let inside = |refused: Rejection| refused.inside("notice");
        let number = self.check_notice(notice).map_err(inside)?;
        let postings = self.check_applicant(notice, province).map_err(inside)?;

        self.put(record::Auction(notice.date, number), notice.clone());
        let what =
            SettlementEvent::AuctionAnnounced { auction: number, notice: Box::new(notice.clone()) };
        self.post_and_record(what, postings);
        Ok(MarketReceipt::Auction { number, notice: notice.clone() }.into())
    }

    /// Validates an auction notice and returns its number. A notice that replaces an earlier notice
    /// gets the same number.
    fn check_notice(&self, notice: &AuctionNotice) -> Result<u32, Rejection> {
        let refuse = |reason, field: &str, message| Err(Rejection::new(reason, field, message));
        let date = notice.date;
        notice.check()?;
        self.known_instrument(notice.instrument, "instrument")?;
        self.known_balances(notice.applicant, ACCOUNT)?;
        self.require_trades_possible(date)?;
        let same = |other: &AuctionNotice| {
            (&other.reference, other.applicant) == (&notice.reference, notice.applicant)
        };
        let replaced = self.auctions_of(date).find(|(_, other)| same(other));
        if let Some((number, _)) = replaced.filter(|(_, it)| self.auctioned(it).0 > 0) {
            let message = messages::auction_has_trades(number, date);
            return refuse(Reason::AuctionConflict, "reference", message);
        }
        let mut others = self.auctions_of(date).filter(|(_, other)| !same(other));
        if let Some((number, _)) = others.find(|(_, other)| other.collides_with(notice)) {
            let message = messages::auction_hours_overlap(number, date);
            return refuse(Reason::AuctionConflict, "hours", message);
        }
        let last = self.auctions_of(date).last().map_or(0, |(number, _)| number);
        match replaced {
            Some((number, _)) => Ok(number),
            None if last < AUCTIONS_PER_DAY_LIMIT => Ok(last.saturating_add(1)),
            None => {
                let message = messages::too_many_auctions(date, last);
                refuse(Reason::TooLong, "date", message)
            }
        }
    }

    /// Checks that trades can still be added to this date: its settlement day can still be opened,
    /// or accepts trades or amendments.
    fn require_trades_possible(&self, date: Date) -> Result<(), Rejection> {
        if let Some(day) = self.settlement.days.get(&date) {
            return match matches!(day.underlying_state(), DayState::Open | DayState::Disputed) {
                true => Ok(()),
                false => day.wrong_state(Reason::DayState, messages::open_or_disputed()),
            };
        }
        if self.openable_day(date, date).is_some() {
            return Ok(());
        }
        let message = messages::auction_day_unavailable(date);
        Err(Rejection::new(Reason::NotTradingDay, "date", message))
    }

    /// Validates the account that applied to hold the auction. If it is a province's account,
    /// returns the postings that move enough allowances into its trading position. Otherwise
    /// returns no postings.
    fn check_applicant(
        &self,
        notice: &AuctionNotice,
        province: Option<ProvinceCode>,
    ) -> Result<Vec<Posting>, Rejection> {
        let AuctionNotice { applicant, instrument, quantity, .. } = *notice;
        let is_authority = self.known_account(applicant, ACCOUNT)?.kind == AccountKind::Province;
        let is_its_own = |province| self.province(province).account == Some(applicant);
        match province {
            None if !is_authority => return Ok(Vec::new()),
            Some(province) if is_its_own(province) && notice.side == AuctionSide::Sell => {}
            _ => {
                let message = messages::auction_of_authority();
                return Err(Rejection::new(Reason::AccountKind, ACCOUNT, message));
            }
        }
        self.check_outflow(Outflow::new(applicant, Purpose::AuthorityAuction), ACCOUNT)?;
        let trading = self.known_balances(applicant, ACCOUNT)?.holding(instrument).trading;
        let needed = Quantity(quantity.0.saturating_add(self.unsold_in_other_auctions(notice)));
        let Some(lacking) = needed.checked_sub(trading).filter(|lacking| lacking.0 > 0) else {
            return Ok(Vec::new());
        };
        self.registered(applicant, instrument, lacking)?;
        Ok(vec![
            less_of(applicant, instrument, Position::Registered, lacking),
            more_of(applicant, instrument, Position::Trading, lacking),
        ])
    }

    /// Returns the tonnes that the applicant's other auctions of the instrument may still deliver.
    fn unsold_in_other_auctions(&self, notice: &AuctionNotice) -> i64 {
        if self.replays(OldRule::AuctionsShareAllowances) {
            return 0;
        }
        let latest = self.settlement.days.values().next_back();
        let is_undelivered = |other: &&AuctionNotice| {
            latest.is_none_or(|day| {
                let is_delivered =
                    matches!(day.underlying_state(), DayState::Delivered | DayState::Final);
                other.date > day.date || (other.date == day.date && (!is_delivered || day.held > 0))
            })
        };
        let others =
            self.settlement.auctions.values().rev().take_while(is_undelivered).filter(|other| {
                (other.applicant, other.instrument) == (notice.applicant, notice.instrument)
                    && (other.date, &other.reference) != (notice.date, &notice.reference)
            });
        let unsold = others.map(|other| {
            let day = latest.filter(|day| day.date == other.date);
            let mut trades =
                day.map(|day| day.whole().trades_of(other.applicant)).unwrap_or_default();
            trades.retain(|record| record.status.is_settled());
            other.quantity.0.saturating_sub(other.traded(&trades).0)
        });
        unsold.fold(0, i64::saturating_add)
    }

    /// Returns whether a trade belongs to an auction whose applicant is the trade's seller.
    pub(super) fn is_sellers_auction(&self, date: Date, trade: &Trade) -> bool {
        let is_its_notice =
            |notice: &AuctionNotice| notice.side == AuctionSide::Sell && notice.has(trade);
        trade.kind == TradeKind::Auction && self.auctions_of(date).any(|(_, it)| is_its_notice(it))
    }

    /// Iterates over a day's auction notices with their numbers, in order.
    pub fn auctions_of(&self, date: Date) -> impl Iterator<Item = (u32, &AuctionNotice)> {
        let notices = self.settlement.auctions.range((date, 0)..=(date, u32::MAX));
        notices.map(|((_, number), notice)| (*number, notice))
    }

    /// Returns the total quantity that the exchange traded in an auction, excluding voided trades.
    #[must_use]
    pub fn auctioned(&self, notice: &AuctionNotice) -> Quantity {
        let Some(day) = self.settlement.days.get(&notice.date) else { return Quantity(0) };
        notice.traded(&day.whole().trades_of(notice.applicant))
    }
}

impl AuctionNotice {
    /// Returns the total quantity of those of the applicant's trades that belong to this auction.
    #[must_use]
    pub fn traded(&self, own: &[TradeRecord]) -> Quantity {
        self.total(own.iter().map(|record| &record.trade))
    }

    /// Returns the total quantity of those trades that belong to this auction.
    pub(crate) fn total<'a>(&self, trades: impl Iterator<Item = &'a Trade>) -> Quantity {
        let counted = trades.filter(|trade| self.has(trade));
        // Cannot overflow: the sum is at most the day's total, which was checked when the trades
        // were accepted.
        Quantity(counted.fold(0, |sum, trade| sum.saturating_add(trade.quantity.0)))
    }
}
