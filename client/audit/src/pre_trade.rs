//! Audits the exchange's reservations: who makes and ends them, that the account could cover them,
//! and that no outflow other than a trade or a court order takes reserved assets.

mod compare;
mod orders;
mod proceeds;

use std::collections::{BTreeMap, BTreeSet};

use registry_wording::text;

use self::orders::{Asset, Orders};
use self::proceeds::AcceptedSums;
use crate::auditor::Auditor;
use crate::cash::fees::fee_rounded_half_up;
use crate::controls::actors::by_role;
use crate::controls::awaited::{Awaited, amount_of_consequence, without_cause};
use crate::finding::{CheckResult, Violation, between, label, same};
use crate::journal::code::{CashPart, Date, Instrument, PositionPart, RestrictionScope};
use crate::journal::event::{Event, EventKind, topic_events};
use crate::journal::posting::Posting;
use crate::journal::trade::TradeLine;
use crate::settlement::day::State;
use crate::state::stored_books::kept;

topic_events! {
    /// The exchange reserved more of an account's tradable allowances for orders.
    192 AllowancesReserved (PreTrade, since 14, None, Alone) {
        date: Date, account: u64, instrument: Instrument, tonnes: i64,
    }
    /// The exchange reserved more of an account's money for orders. `fen` excludes the trading fee.
    193 MoneyReserved (PreTrade, since 14, None, Alone) {
        date: Date, account: u64, bank: u64, fen: i64,
    }
    /// A reservation of allowances was reduced.
    194 ReservedAllowancesReleased (PreTrade, since 14, None, Alone) {
        date: Date, account: u64, instrument: Instrument, tonnes: i64,
    }
    /// A reservation of money was reduced.
    195 ReservedMoneyReleased (PreTrade, since 14, None, Alone) {
        date: Date, account: u64, bank: u64, fen: i64,
    }
    /// All reservations of these accounts expired or were released.
    196 ReservationsEnded (PreTrade, since 14, None, Alone) {
        date: Date, expired: bool, accounts: Vec<u64>,
    }
    /// The previous event reserved or released its amount for this order.
    232 OrderNamed (PreTrade, since 16, None, Alone) { account: u64, order: String, }
    /// The proceeds of fully reserved sales, after the trading fee, can back the seller's orders.
    233 ProceedsExpected (PreTrade, since 16, None, Alone) {
        date: Date, account: u64, bank: u64, fen: i64,
    }
}

/// The number of accounts in each event that ends reservations, except in the last such event.
const ACCOUNTS_PER_EVENT: usize = 1_000;

/// The reservations of the settlement day in progress. A reservation of zero has no entry.
#[derive(Clone, Debug, Default)]
pub(crate) struct Reservations {
    /// Reserved tonnes, by account and instrument.
    tonnes: BTreeMap<(u64, Instrument), i64>,
    /// The reserved value of orders in fen, without the trading fee, by account and bank.
    fen: BTreeMap<(u64, u64), i64>,
    orders: Orders,
    /// The expected proceeds of fully reserved sales, by account and bank.
    expected_fen: BTreeMap<(u64, u64), i64>,
    accepted: AcceptedSums,
    /// The accounts that have had a reservation on the latest settlement day.
    involved: BTreeSet<u64>,
}

kept!(Reservations: tonnes, fen, orders, expected_fen, accepted, involved);

/// Adds `change` to an entry, and returns the result. The entry is removed if nothing is left.
fn add<K: Ord>(amounts: &mut BTreeMap<K, i64>, key: K, change: i64) -> i64 {
    let rest = amounts.remove(&key).unwrap_or_default().saturating_add(change).max(0);
    if rest > 0 {
        amounts.insert(key, rest);
    }
    rest
}

impl Reservations {
    fn is_empty(&self) -> bool {
        self.tonnes.is_empty() && self.fen.is_empty() && self.expected_fen.is_empty()
    }

    pub(crate) fn open_day(&mut self) {
        self.accepted = AcceptedSums::default();
        self.involved.clear();
    }

    /// Returns the accounts that have a reservation or expected proceeds.
    fn holders(&self) -> BTreeSet<u64> {
        let money = self.fen.keys().chain(self.expected_fen.keys());
        self.tonnes.keys().map(|key| key.0).chain(money.map(|key| key.0)).collect()
    }

    fn reserved(&self, account: u64, asset: Asset) -> i64 {
        let amount = match asset {
            (Some(instrument), _) => self.tonnes.get(&(account, instrument)),
            (None, bank) => self.fen.get(&(account, bank)),
        };
        amount.copied().unwrap_or_default()
    }

    /// Returns the part of a reservation that belongs to no order.
    fn unnamed(&self, account: u64, asset: Asset) -> i64 {
        self.reserved(account, asset) - self.orders.total(account, asset)
    }

    fn change(&mut self, account: u64, asset: Asset, change: i64) {
        let left = match asset {
            (Some(instrument), _) => add(&mut self.tonnes, (account, instrument), change),
            (None, bank) => add(&mut self.fen, (account, bank), change),
        };
        self.orders.note_change(account, asset, change, left);
    }

    /// Adds to a reservation, and returns the event that may follow.
    fn reserve(&mut self, account: u64, asset: Asset, amount: i64) -> Awaited {
        self.involved.insert(account);
        self.change(account, asset, amount);
        Awaited::OrderId { account, is_required: false }
    }

    /// Returns a function that tells how much of the balance that a posting reduces is reserved,
    /// including the trading fee. The function returns 0 for a posting that reduces no such
    /// balance.
    pub(crate) fn needs(&self, fee_bp: i64) -> impl Fn(&Posting) -> i128 {
        move |posting: &Posting| match *posting {
            Posting::Goods { account, instrument, part: PositionPart::Trading, tonnes: ..0 } => {
                self.tonnes.get(&(account, instrument)).copied().unwrap_or_default().into()
            }
            Posting::Cash { account, bank, part: CashPart::Available, fen: ..0 } => {
                let value = i128::from(self.fen.get(&(account, bank)).copied().unwrap_or(0));
                value + fee_rounded_half_up(value, fee_bp)
            }
            _ => 0,
        }
    }

    /// Uses up the reservations of the parties to immediately settled trades. An enforcement sale
    /// takes pledged allowances, so it leaves the seller's reservation unchanged.
    pub(crate) fn settle(&mut self, trades: &[TradeLine], is_enforced: bool) {
        if self.is_empty() {
            return;
        }
        for trade in trades {
            if !is_enforced {
                self.use_up(trade.seller, (Some(trade.instrument), 0), trade.tonnes);
            }
            let fen = trade.tonnes.saturating_mul(trade.price_fen);
            self.use_up(trade.buyer, (None, trade.buyer_bank.into()), fen);
        }
    }

    fn use_up(&mut self, account: u64, asset: Asset, amount: i64) {
        self.change(account, asset, -amount.min(self.unnamed(account, asset)));
    }

    fn end(&mut self, accounts: &[u64]) -> CheckResult {
        let first = self.holders().into_iter().take(ACCOUNTS_PER_EVENT);
        let is_right = !accounts.is_empty() && first.eq(accounts.iter().copied());
        same("whether the event lists the next accounts that have reservations", true, is_right)?;
        let remains = |account: &u64| accounts.binary_search(account).is_err();
        self.tonnes.retain(|(account, _), _| remains(account));
        self.fen.retain(|(account, _), _| remains(account));
        self.expected_fen.retain(|(account, _), _| remains(account));
        self.orders.retain_accounts(remains);
        Ok(())
    }
}

impl Auditor {
    /// Checks an event that makes, releases or ends reservations, and updates the reservations.
    /// Returns the event that may or must follow.
    pub(crate) fn take_reservation(
        &mut self,
        event: &Event,
        awaited: Option<&Awaited>,
    ) -> CheckResult<Option<Awaited>> {
        match event.what {
            EventKind::AllowancesReserved { date, account, instrument, tonnes } => {
                self.check_may_reserve(event, date, account, tonnes)?;
                let order =
                    self.controls.reservations.reserve(account, (Some(instrument), 0), tonnes);
                let part = PositionPart::Trading;
                self.check_covered(&Posting::Goods { account, instrument, part, tonnes: -1 }, 0)?;
                return Ok(Some(order));
            }
            EventKind::MoneyReserved { date, account, bank, fen } => {
                self.check_may_reserve(event, date, account, fen)?;
                let order = self.controls.reservations.reserve(account, (None, bank), fen);
                let expected = self.controls.reservations.expected_fen.get(&(account, bank));
                let debit = Posting::Cash { account, bank, part: CashPart::Available, fen: -1 };
                self.check_covered(&debit, expected.copied().unwrap_or_default())?;
                return Ok(Some(order));
            }
            EventKind::ReservedAllowancesReleased { date, account, instrument, tonnes } => {
                self.check_may_release(event, date)?;
                return self.release(account, (Some(instrument), 0), tonnes, awaited).map(Some);
            }
            EventKind::ReservedMoneyReleased { date, account, bank, fen } => {
                self.check_may_release(event, date)?;
                return self.release(account, (None, bank), fen, awaited).map(Some);
            }
            EventKind::ReservationsEnded { date, expired, ref accounts } => {
                match expired {
                    true => self.day(date)?.must_be(&[State::Delivered])?,
                    false => self.check_may_release(event, date)?,
                }
                self.controls.reservations.end(accounts)?;
            }
            EventKind::OrderNamed { account, ref order } => {
                awaited.ok_or_else(without_cause)?;
                self.controls.reservations.orders.name(account, order)?;
            }
            EventKind::ProceedsExpected { account, bank, .. } => {
                let fen = amount_of_consequence(awaited)?;
                add(&mut self.controls.reservations.expected_fen, (account, bank), fen);
            }
            _ => {}
        }
        Ok(None)
    }

    /// Reduces a reservation, and returns the event that may or must follow. A release that takes
    /// from an order must name that order, unless it releases all of the account's reservations.
    fn release(
        &mut self,
        account: u64,
        asset: Asset,
        amount: i64,
        awaited: Option<&Awaited>,
    ) -> CheckResult<Awaited> {
        let reservations = &mut self.controls.reservations;
        let (before, releases_all) = (reservations.reserved(account, asset), awaited.is_some());
        let least = if releases_all { before.max(1) } else { 1 };
        between("released part of a reservation", (least, before), amount)?;
        let takes_from_order = amount > reservations.unnamed(account, asset);
        reservations.change(account, asset, -amount);
        if amount < before {
            return Ok(Awaited::OrderId { account, is_required: takes_from_order });
        }
        let instruments = self.books.instruments.keys().map(|of| (Some(*of), 0));
        let mut assets = instruments.chain(self.books.banks.keys().map(|bank| (None, *bank)));
        let has_more = assets.any(|asset| reservations.reserved(account, asset) > 0);
        Ok(match has_more && (takes_from_order || releases_all) {
            true => Awaited::OrderIdOrRelease { account },
            false => Awaited::OrderId { account, is_required: false },
        })
    }

    fn check_may_reserve(
        &mut self,
        event: &Event,
        date: Date,
        account: u64,
        amount: i64,
    ) -> CheckResult {
        by_role(event, "exchange")?;
        self.day(date)?.must_be(&[State::Open])?;
        between("reserved quantity or amount", (1, i64::MAX), amount)?;
        self.books.must_not_be_frozen(account)?;
        self.holders.check_free(account, &[RestrictionScope::Trading], i64::MAX)
    }

    fn check_may_release(&mut self, event: &Event, date: Date) -> CheckResult {
        by_role(event, "exchange").or_else(|_| by_role(event, "registry"))?;
        self.day(date).map(drop)
    }

    /// Returns the fee rate of the settlement day in progress, in basis points.
    pub(crate) fn open_day_fee_bp(&self) -> i64 {
        self.day.as_ref().map_or(0, |day| self.parameters.trading_fee_bp(day.date))
    }

    /// Checks that the balance which a posting reduces still covers its reservation.
    /// `expected_fen` counts as if it were available money.
    fn check_covered(&self, posting: &Posting, expected_fen: i64) -> CheckResult {
        let (account, left) = match *posting {
            Posting::Goods { account, instrument, part, .. } => {
                (account, self.books.tonnes(account, instrument, part))
            }
            Posting::Cash { account, bank, part, .. } => {
                (account, self.books.fen(account, bank, part).saturating_add(expected_fen))
            }
            _ => return Ok(()),
        };
        let needed = self.controls.reservations.needs(self.open_day_fee_bp())(posting);
        if needed <= left.into() {
            return Ok(());
        }
        let what = label!("balance that account {account} has for its reservation");
        Err(Violation::new(what, text!("{needed} or more"), left))
    }

    /// Checks that the event respects the reservations. Called after its postings are booked.
    pub(crate) fn check_reservations_kept(&self, event: &Event) -> CheckResult {
        if self.controls.reservations.is_empty() {
            return Ok(());
        }
        match event.what {
            // A court order takes precedence. The pledgee's share of an enforcement sale comes out
            // of that sale's proceeds.
            EventKind::Frozen { .. }
            | EventKind::FreezeAdvanced { .. }
            | EventKind::ProceedsPaid { .. } => Ok(()),
            EventKind::HeldTradesTried { .. }
            | EventKind::ReserveUsed { .. }
            | EventKind::StatementsIssued { .. } => {
                same("whether the reservations expired when delivery ended", true, false)
            }
            _ => event.postings.iter().try_for_each(|posting| self.check_covered(posting, 0)),
        }
    }
}
