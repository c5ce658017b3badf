//! Audits auctions: the announcer must be authorized, and each auction trade must comply with
//! exactly one notice.

use std::collections::BTreeMap;

use registry_wording::text;

use crate::auditor::Auditor;
use crate::compliance::goods::passed;
use crate::controls::actors::{by_role, is_officer};
use crate::controls::awaited::Awaited;
use crate::finding::{CheckResult, Violation, between, label, same};
use crate::journal::code::{
    AuctionSide, Date, HolderKind, Instrument, PositionPart, TradeStatus, TradeWay,
};
use crate::journal::event::{Event, EventKind};
use crate::journal::terms::AuctionNotice;
use crate::journal::trade::TradeLine;
use crate::parameters::{InclusiveSpan, read_hours, within};
use crate::postings::check_net_postings;
use crate::settlement::day::State;
use crate::state::stored_books::kept;

const MAX_AUCTIONS_PER_DAY: u64 = 100;
const LAST_SECOND: i64 = 86_399;
/// First rules version in which each auction of a province gets its own allowances.
const AUCTIONS_ADD_UP: u32 = 16;

/// The auctions of each day. Auction number `n` is at index `n - 1`.
#[derive(Clone, Debug, Default)]
pub(crate) struct Auctions {
    days: BTreeMap<Date, Vec<Auction>>,
}

kept!(Auctions: days);

#[derive(Clone, Debug)]
struct Auction {
    notice: AuctionNotice,
    hours: Vec<InclusiveSpan>,
    /// Quantity traded so far, excluding voided trades.
    traded_tonnes: i64,
}

kept!(Auction: notice, hours, traded_tonnes);

impl Auction {
    fn of(notice: &AuctionNotice) -> CheckResult<Self> {
        between("quantity in the auction notice", (1, i64::MAX), notice.tonnes)?;
        let highest_fen = notice.highest_price_fen.unwrap_or(i64::MAX);
        between(
            "lowest price in the auction notice, in fen",
            (1, highest_fen),
            notice.lowest_price_fen,
        )?;
        let hours = match notice.hours.as_str() {
            "" => vec![(0, LAST_SECOND)],
            text => read_hours(text).ok_or_else(|| {
                Violation::new(
                    "hours in the auction notice",
                    "valid time ranges in ascending order",
                    text,
                )
            })?,
        };
        Ok(Self { notice: notice.clone(), hours, traded_tonnes: 0 })
    }

    /// Returns whether a single trade could match both auctions.
    fn conflicts_with(&self, other: &Self) -> bool {
        let (one, two) = (&self.notice, &other.notice);
        let overlaps = |(first, last): &InclusiveSpan| {
            other.hours.iter().any(|(from, to)| first <= to && from <= last)
        };
        one.instrument == two.instrument
            && (one.applicant == two.applicant) == (one.side == two.side)
            && self.hours.iter().any(overlaps)
    }

    fn has(&self, trade: &TradeLine) -> bool {
        let notice = &self.notice;
        let applicant = match notice.side {
            AuctionSide::Sells => trade.seller,
            AuctionSide::Buys => trade.buyer,
        };
        let second = trade.traded_at_ms.saturating_sub(notice.date.midnight_ms()).div_euclid(1_000);
        (notice.instrument, notice.applicant) == (trade.instrument, applicant)
            && second <= LAST_SECOND
            && within(&self.hours, second)
    }
}

impl Auctions {
    fn announce(&mut self, number: u64, notice: &AuctionNotice) -> CheckResult {
        let new = Auction::of(notice)?;
        let all = self.days.entry(notice.date).or_default();
        let replaced = all.iter().position(|one| {
            (&one.notice.reference, one.notice.applicant) == (&notice.reference, notice.applicant)
        });
        let place = replaced.unwrap_or(all.len());
        same("number assigned to the auction", place as u64 + 1, number)?;
        between(
            label!("number of auctions on {}", notice.date),
            (1, MAX_AUCTIONS_PER_DAY),
            number,
        )?;
        if replaced.is_some() {
            same(
                "quantity already traded under the auction notice that is replaced",
                0,
                all.remove(place).traded_tonnes,
            )?;
        }
        if let Some(other) = all.iter().find(|other| other.conflicts_with(&new)) {
            let what = label!("notices that overlap with auction {number}");
            return Err(Violation::new(what, "none", &other.notice.reference));
        }
        all.insert(place, new);
        Ok(())
    }

    /// Drops the auctions before `date`. Once a day opens, earlier days accept no more trades.
    pub(crate) fn forget_before(&mut self, date: Date) {
        self.days = self.days.split_off(&date);
    }

    /// Checks newly accepted auction trades against their notices and adds them to the traded
    /// quantities.
    pub(crate) fn add(&mut self, date: Date, trades: &[TradeLine]) -> CheckResult {
        for trade in trades.iter().filter(|trade| trade.way == TradeWay::Auction) {
            let Auction { notice, traded_tonnes, .. } = self.of(date, trade)?;
            let prices = (notice.lowest_price_fen, notice.highest_price_fen.unwrap_or(i64::MAX));
            between(label!("price of auction trade {}", trade.number), prices, trade.price_fen)?;
            let left = notice.tonnes - *traded_tonnes;
            between(label!("quantity of auction trade {}", trade.number), (1, left), trade.tonnes)?;
            *traded_tonnes += trade.tonnes;
        }
        Ok(())
    }

    /// Subtracts a replaced or voided trade from its auction's traded quantity.
    pub(crate) fn take_out(&mut self, date: Date, trade: &TradeLine) -> CheckResult {
        if trade.way == TradeWay::Auction {
            self.of(date, trade)?.traded_tonnes -= trade.tonnes;
        }
        Ok(())
    }

    /// Whether a trade belongs to an auction whose applicant is the trade's seller.
    pub(crate) fn is_of_seller(&self, date: Date, trade: &TradeLine) -> bool {
        let is_its_auction =
            |one: &Auction| one.notice.side == AuctionSide::Sells && one.has(trade);
        trade.way == TradeWay::Auction
            && self.days.get(&date).into_iter().flatten().any(is_its_auction)
    }

    fn of(&mut self, date: Date, trade: &TradeLine) -> CheckResult<&mut Auction> {
        let found = self.days.get_mut(&date).into_iter().flatten().find(|one| one.has(trade));
        found.ok_or_else(|| {
            Violation::new(
                text!("auction notice that covers trade {}", trade.number),
                "a matching notice",
                "none",
            )
        })
    }
}

impl Auditor {
    /// Records an auction notice. If the applicant is a provincial authority, returns the approval
    /// that must follow.
    pub(crate) fn announce_auction(&mut self, event: &Event) -> CheckResult<Option<Awaited>> {
        let EventKind::AuctionAnnounced { auction, notice } = &event.what else { return Ok(None) };
        let AuctionNotice { date, instrument, applicant, .. } = *notice;
        self.books.account(applicant)?;
        same(
            label!("whether {instrument} is registered"),
            true,
            self.books.instruments.contains_key(&instrument),
        )?;
        let takes_trades = match self.day.as_ref().filter(|day| day.date == date) {
            Some(day) => matches!(day.state, State::Open | State::Disputed),
            None => self.can_open_one_of(date, date),
        };
        same(label!("whether {date} still accepts trades"), true, takes_trades)?;
        self.auctions.announce(*auction, notice)?;

        let is_authority = self.books.kind(applicant) == Some(HolderKind::Province)
            || self.compliance.allocators.contains(&applicant);
        if !is_authority && !is_officer(&event.actor) {
            by_role(event, "exchange")?;
            return check_net_postings(event, &[]).map(|()| None);
        }
        self.books.must_be_of_kind(applicant, HolderKind::Province)?;
        // The kind of an imported account is compared later with the kind that the node reports.
        self.compliance.allocators.insert(applicant);
        same("side of a provincial authority in an auction", AuctionSide::Sells, notice.side)?;
        self.books.must_not_be_frozen(applicant)?;
        let (from, to) =
            ((applicant, PositionPart::Registered), (applicant, PositionPart::Trading));
        let needed = match self.cluster.rules_version() >= AUCTIONS_ADD_UP {
            true => self.unsettled_tonnes(applicant, instrument),
            false => notice.tonnes,
        };
        let lacks = needed - self.books.tonnes(applicant, instrument, PositionPart::Trading);
        check_net_postings(event, &passed(instrument, from, to, lacks.max(0)))?;
        let province = Some(self.compliance.province_of(applicant)?);
        Ok(Some(Awaited::Approval { province, by_operators: false }))
    }

    /// Returns the quantity that an applicant's auctions can still take from it, on the days that
    /// are not delivered or have held trades.
    fn unsettled_tonnes(&self, applicant: u64, instrument: Instrument) -> i64 {
        let unsettled = |auction: &Auction| match &self.day {
            _ if Some(auction.notice.date) > self.last_date => auction.notice.tonnes,
            Some(day) if day.state != State::Delivered || day.held > 0 => {
                let settled = day.trades(|status| {
                    matches!(status, TradeStatus::Delivered | TradeStatus::Covered)
                });
                let own = settled.filter(|it| it.way == TradeWay::Auction && auction.has(it));
                auction.notice.tonnes - own.map(|trade| trade.tonnes).sum::<i64>()
            }
            _ => 0,
        };
        let all = self.auctions.days.values().flatten();
        all.filter(|it| (it.notice.applicant, it.notice.instrument) == (applicant, instrument))
            .map(unsettled)
            .fold(0, i64::saturating_add)
    }
}
