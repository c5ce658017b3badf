//! Audits the exchange's reservations: who makes and ends them, that the account could cover them,
//! and that no outflow other than a trade or a court order takes reserved assets.

use std::collections::{BTreeMap, BTreeSet};

use crate::auditor::Auditor;
use crate::cash::fees::fee_rounded_half_up;
use crate::controls::actors::by_role;
use crate::finding::{CheckResult, Violation, between, same};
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
}

kept!(Reservations: tonnes, fen);

/// Adds `change` to a reservation, and removes the reservation if nothing is left.
fn add<K: Ord>(reserved: &mut BTreeMap<K, i64>, key: K, change: i64) {
    let rest = reserved.remove(&key).unwrap_or_default().saturating_add(change);
    if rest > 0 {
        reserved.insert(key, rest);
    }
}

fn release<K: Ord>(reserved: &mut BTreeMap<K, i64>, key: K, amount: i64) -> CheckResult {
    let before = reserved.get(&key).copied().unwrap_or_default();
    between("released part of a reservation", (1, before), amount)?;
    add(reserved, key, -amount);
    Ok(())
}

impl Reservations {
    fn is_empty(&self) -> bool {
        self.tonnes.is_empty() && self.fen.is_empty()
    }

    /// Returns a function that tells how much of the balance that a posting reduces is reserved,
    /// including the trading fee. The function returns 0 for a posting that reduces no such balance.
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
                add(&mut self.tonnes, (trade.seller, trade.instrument), -trade.tonnes);
            }
            let fen = trade.tonnes.saturating_mul(trade.price_fen);
            add(&mut self.fen, (trade.buyer, trade.buyer_bank.into()), -fen);
        }
    }

    fn end(&mut self, accounts: &[u64]) -> CheckResult {
        let holders = self.tonnes.keys().map(|key| key.0).chain(self.fen.keys().map(|key| key.0));
        let first = BTreeSet::from_iter(holders).into_iter().take(ACCOUNTS_PER_EVENT);
        let is_right = !accounts.is_empty() && first.eq(accounts.iter().copied());
        same("whether the event lists the next accounts that have reservations", true, is_right)?;
        self.tonnes.retain(|(account, _), _| accounts.binary_search(account).is_err());
        self.fen.retain(|(account, _), _| accounts.binary_search(account).is_err());
        Ok(())
    }
}

impl Auditor {
    /// Checks an event that makes, releases or ends reservations, and updates the reservations.
    pub(crate) fn take_reservation(&mut self, event: &Event) -> CheckResult {
        match event.what {
            EventKind::AllowancesReserved { date, account, instrument, tonnes } => {
                self.check_may_reserve(event, date, account, tonnes)?;
                add(&mut self.controls.reservations.tonnes, (account, instrument), tonnes);
                let part = PositionPart::Trading;
                self.check_covered(&Posting::Goods { account, instrument, part, tonnes: -1 })
            }
            EventKind::MoneyReserved { date, account, bank, fen } => {
                self.check_may_reserve(event, date, account, fen)?;
                add(&mut self.controls.reservations.fen, (account, bank), fen);
                let part = CashPart::Available;
                self.check_covered(&Posting::Cash { account, bank, part, fen: -1 })
            }
            EventKind::ReservedAllowancesReleased { date, account, instrument, tonnes } => {
                self.check_may_release(event, date)?;
                release(&mut self.controls.reservations.tonnes, (account, instrument), tonnes)
            }
            EventKind::ReservedMoneyReleased { date, account, bank, fen } => {
                self.check_may_release(event, date)?;
                release(&mut self.controls.reservations.fen, (account, bank), fen)
            }
            EventKind::ReservationsEnded { date, expired, ref accounts } => {
                match expired {
                    true => self.day(date)?.must_be(&[State::Delivered])?,
                    false => self.check_may_release(event, date)?,
                }
                self.controls.reservations.end(accounts)
            }
            _ => Ok(()),
        }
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
    fn check_covered(&self, posting: &Posting) -> CheckResult {
        let (account, left) = match *posting {
            Posting::Goods { account, instrument, part, .. } => {
                (account, self.books.tonnes(account, instrument, part))
            }
            Posting::Cash { account, bank, part, .. } => {
                (account, self.books.fen(account, bank, part))
            }
            _ => return Ok(()),
        };
        let needed = self.controls.reservations.needs(self.open_day_fee_bp())(posting);
        if needed <= left.into() {
            return Ok(());
        }
        let what = format!("balance that account {account} has for its reservation");
        Err(Violation::new(what, format!("{needed} or more"), left))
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
            _ => event.postings.iter().try_for_each(|posting| self.check_covered(posting)),
        }
    }
}
