//! Audits trade reversals. Two officers can reverse a settled trade once, if its buyer or seller
//! has objected to that day's statement.
//!
//! The audit retains only a short hash of each trade of a finalized day. It rebuilds the trade from
//! the postings of the reversal, and compares the hashes.

use std::collections::{BTreeMap, BTreeSet};

use sha2::{Digest as _, Sha256};

use crate::auditor::Auditor;
use crate::books::Books;
use crate::finding::{CheckResult, Violation, same};
use crate::journal::bytes::Wire as _;
use crate::journal::code::{CashPart, CashPot, Date, Instrument, PositionPart, TradeStatus};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::journal::trade::TradeLine;
use crate::pledge::must_post;
use crate::settlement::day::Day;
use crate::state::stored_books::kept;

type Fingerprint = [u8; 8];

#[derive(Clone, Debug, Default)]
pub(crate) struct TradeReversals {
    /// The first settlement day whose trades and objections are recorded. An audit state from an
    /// older release has no data on earlier days.
    known_from: Option<Date>,
    /// The accounts that have objected, by day.
    objectors: BTreeMap<Date, BTreeSet<u64>>,
    /// The short hashes of the settled trades, by finalized day. A day is retained only if an
    /// account has objected to it or can still object.
    settled: BTreeMap<Date, Vec<Fingerprint>>,
    /// The reversed trades, by day and trade number.
    reversed: BTreeSet<(Date, u64)>,
}

kept!(TradeReversals: known_from, objectors, settled, reversed);

impl TradeReversals {
    pub(super) fn note(&mut self, event: &Event) {
        match event.what {
            EventKind::DayOpened { date, .. } => {
                self.known_from.get_or_insert(date);
                self.settled.retain(|day, _| self.objectors.contains_key(day));
            }
            EventKind::ObjectionRaised { date, account, .. } => {
                self.objectors.entry(date).or_default().insert(account);
            }
            _ => {}
        }
    }

    pub(crate) fn finish(&mut self, day: &Day) {
        self.settled.insert(day.date, settled_trades(day).map(fingerprint).collect());
    }

    /// Checks that a party has objected and that the trade was settled as stated. `open` is the
    /// trade's day, if that day is not yet finalized.
    fn check_reversible(
        &self,
        (date, number): (Date, u64),
        trade: &ReversedTrade,
        open: Option<&Day>,
    ) -> CheckResult {
        if self.known_from.is_none_or(|first| date < first) {
            return Ok(());
        }
        let objectors = self.objectors.get(&date).into_iter().flatten();
        let has_objected = objectors.copied().any(|it| it == trade.buyer || it == trade.seller);
        same(
            format!("whether a party to trade {number} has raised an objection"),
            true,
            has_objected,
        )?;
        let stated = trade.fingerprint(number);
        let is_settled = match open {
            Some(day) => {
                settled_trades(day).any(|it| it.number == number && fingerprint(it) == stated)
            }
            None => self.settled.get(&date).is_some_and(|trades| trades.contains(&stated)),
        };
        let what = format!("whether trade {number} was settled with these parties and amounts");
        same(what, true, is_settled)
    }
}

fn settled_trades(day: &Day) -> impl Iterator<Item = &TradeLine> {
    day.trades(|status| matches!(status, TradeStatus::Delivered | TradeStatus::Covered))
}

fn fingerprint(trade: &TradeLine) -> Fingerprint {
    let TradeLine { buyer, seller, instrument, tonnes, .. } = *trade;
    let (buyer_bank, seller_bank) = (trade.buyer_bank.into(), trade.seller_bank.into());
    let fen = tonnes.saturating_mul(trade.price_fen);
    ReversedTrade { buyer, seller, buyer_bank, seller_bank, instrument, tonnes, fen }
        .fingerprint(trade.number)
}

/// A trade as stated by the postings of its reversal.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ReversedTrade {
    pub(crate) buyer: u64,
    pub(crate) seller: u64,
    pub(crate) buyer_bank: u64,
    pub(crate) seller_bank: u64,
    instrument: Instrument,
    pub(crate) tonnes: i64,
    pub(crate) fen: i64,
}

impl ReversedTrade {
    pub(crate) fn of(postings: &[Posting]) -> Option<Self> {
        postings.windows(3).find_map(|window| match *window {
            [
                Posting::Goods { account: seller, instrument, tonnes: tonnes @ 1.., .. },
                Posting::Cash { bank: seller_bank, .. },
                Posting::Cash { account: buyer, bank: buyer_bank, fen: fen @ 1.., .. },
            ] => Some(Self { buyer, seller, buyer_bank, seller_bank, instrument, tonnes, fen }),
            _ => None,
        })
    }

    pub(crate) fn stated_by(event: &Event) -> CheckResult<Self> {
        Self::of(&event.postings).ok_or_else(|| {
            let expected = format!("the postings that a {} event requires", event.what.name());
            Violation::new("postings", expected, format!("{:?}", event.postings))
        })
    }

    fn fingerprint(&self, number: u64) -> Fingerprint {
        let mut bytes = Vec::with_capacity(64);
        [number, self.buyer, self.seller, self.buyer_bank, self.seller_bank].put(&mut bytes);
        (self.instrument, self.tonnes, self.fen).put(&mut bytes);
        Sha256::digest(bytes).first_chunk().copied().unwrap_or_default()
    }

    fn postings(&self, books: &Books) -> Vec<Posting> {
        let Self { buyer, seller, buyer_bank, seller_bank, instrument, tonnes, fen } = *self;
        let goods = |account, part, tonnes| Posting::Goods { account, instrument, part, tonnes };
        let cash =
            |account, bank, fen| Posting::Cash { account, bank, part: CashPart::Available, fen };
        let interbank = |bank, fen| Posting::CashPot { bank, pot: CashPot::Interbank, fen };
        let (mut missing, mut postings) = (tonnes, Vec::new());
        for part in [PositionPart::PendingIn, PositionPart::Trading, PositionPart::Registered] {
            let taken = books.tonnes(buyer, instrument, part).min(missing);
            missing -= taken;
            postings.extend((taken > 0).then(|| goods(buyer, part, -taken)));
        }
        postings.push(goods(seller, PositionPart::Trading, tonnes));
        postings.extend([cash(seller, seller_bank, -fen), cash(buyer, buyer_bank, fen)]);
        if buyer_bank != seller_bank {
            postings.extend([interbank(seller_bank, fen), interbank(buyer_bank, -fen)]);
        }
        postings
    }
}

impl Auditor {
    pub(super) fn reverse_trade(&mut self, event: &Event, date: Date, number: u64) -> CheckResult {
        let trade = ReversedTrade::stated_by(event)?;
        let reversals = &mut self.controls.trade_reversals;
        let is_first = reversals.reversed.insert((date, number));
        same(format!("whether trade {number} was reversed before"), false, !is_first)?;
        let open = self.day.as_ref().filter(|day| day.date == date);
        reversals.check_reversible((date, number), &trade, open)?;
        must_post(event, &trade.postings(&self.books))?;
        self.books.must_be_free(&event.postings)?;

        let fee_bp = self.parameters.trading_fee_bp(date);
        for (account, sold) in [(trade.seller, trade.tonnes), (trade.buyer, -trade.tonnes)] {
            self.books.forget_sale(account, (date, trade.instrument), sold)?;
            self.fees.reverse((account, date), trade.fen.into(), fee_bp, open.is_none());
        }
        Ok(())
    }
}
