//! Reconstructs an account's balances as of a past event, by undoing the later changes from the
//! next saved balances, or from the current balances.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use super::days::{Days, Pending, SettlementEventFinder, SubjectEvents};
use super::legs::{legs, own};
use super::{OwnTrades, Source, index_day, messages};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, BankId, Date, Fen, InstrumentCode, Quantity};
use crate::journal::{CashPosition, Position, Posting, Subject};
use crate::ledger::Ledger;
use crate::receipt::{CashBalance, Holding};
use crate::topics::holder::account::overflow;
use crate::topics::query::views::TradeRecord;
use crate::topics::settlement::day_store::DayVersion;

/// An account's holdings and cash. Zero balances are omitted.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AccountBalances {
    /// The holdings by instrument.
    pub holdings: BTreeMap<InstrumentCode, Holding>,
    /// The cash balances by bank.
    pub cash: BTreeMap<BankId, CashBalance>,
}

/// A consistent snapshot of an account's current state.
pub(super) struct Present {
    pub(super) balances: AccountBalances,
    /// Number of the last event.
    pub(super) last_event: u64,
    /// The dates of all settlement days, in ascending order.
    pub(super) dates: Vec<Date>,
    /// The account's trades on the last settlement day, whose status may still change.
    last_trades: Rc<[TradeRecord]>,
    /// The days whose trades are on disk, latest first.
    evicted: Vec<DayVersion>,
    /// The two earlier days that were read last. A statement reads each day again with the next day.
    recent: RefCell<Vec<(Date, Rc<[TradeRecord]>)>>,
}

impl AccountBalances {
    /// Applies a posting to the balances.
    ///
    /// # Errors
    /// Fails if a sum overflows.
    pub fn add(&mut self, posting: &Posting) -> Result<(), Rejection> {
        match *posting {
            Posting::Goods { instrument, position, quantity, .. } => {
                let holding = self.holdings.entry(instrument).or_default();
                let part = part_of(holding, position);
                *part = part.checked_add(quantity).ok_or_else(|| overflow("postings"))?;
                if *holding == Holding::default() {
                    self.holdings.remove(&instrument);
                }
            }
            Posting::Cash { bank, position, amount, .. } => {
                let balance = self.cash.entry(bank).or_default();
                let part = match position {
                    CashPosition::Available => &mut balance.available,
                    CashPosition::PendingOut => &mut balance.pending_out,
                };
                *part = part.checked_add(amount).ok_or_else(|| overflow("postings"))?;
                if *balance == CashBalance::default() {
                    self.cash.remove(&bank);
                }
            }
            Posting::GoodsControl { .. } | Posting::CashControl { .. } => {}
        }
        Ok(())
    }

    fn undo(&mut self, postings: &[Posting]) -> Result<(), Rejection> {
        postings.iter().try_for_each(|posting| self.add(&opposite(*posting)))
    }
}

fn part_of(holding: &mut Holding, position: Position) -> &mut Quantity {
    match position {
        Position::Registered => &mut holding.registered,
        Position::Trading => &mut holding.trading,
        Position::PendingIn => &mut holding.pending_in,
        Position::Pledged => &mut holding.pledged,
        Position::Frozen => &mut holding.frozen,
        Position::PendingOut => &mut holding.pending_out,
    }
}

fn opposite(mut posting: Posting) -> Posting {
    match &mut posting {
        Posting::Goods { quantity, .. } | Posting::GoodsControl { quantity, .. } => {
            *quantity = Quantity(quantity.0.saturating_neg());
        }
        Posting::Cash { amount, .. } | Posting::CashControl { amount, .. } => {
            *amount = Fen(amount.0.saturating_neg());
        }
    }
    posting
}

impl Ledger {
    /// Returns an account's current balances, omitting those that are zero.
    fn account_balances(&self, account: AccountId) -> Option<AccountBalances> {
        let held = self.balances_at(account)?;
        let holdings = held.holdings().filter(|(_, held)| *held != Holding::default());
        let cash = held.all_cash().filter(|(_, held)| *held != CashBalance::default());
        Some(AccountBalances { holdings: holdings.collect(), cash: cash.collect() })
    }
}

impl Present {
    pub(super) fn read<S: Source>(source: &S, account: AccountId) -> Result<Self, S::Error> {
        if let Some(latest) = source.ledger(|ledger| ledger.all_days().keys().next_back().copied())
        {
            index_day(source, latest);
        }
        let read = source.ledger(|ledger| {
            let last_day = ledger.all_days().values().next_back();
            let last_trades = last_day.map(|day| day.whole().trades_of(account));
            let dates: Vec<_> = ledger.all_days().keys().copied().collect();
            Some(Self {
                balances: ledger.account_balances(account)?,
                last_event: ledger.journal().leaves(),
                last_trades: last_trades.unwrap_or_default().into(),
                evicted: ledger.evicted_days_after(None),
                recent: RefCell::default(),
                dates,
            })
        });
        read.ok_or_else(|| unknown_account(account).into())
    }

    /// Returns the account's trades on a day. The trades of the latest settlement day are read from
    /// this snapshot, because the ledger may have changed them since the snapshot was taken.
    pub(super) fn trades<S: Source>(
        &self,
        source: &S,
        account: AccountId,
        date: Date,
    ) -> Result<Rc<[TradeRecord]>, S::Error> {
        if self.dates.last() == Some(&date) {
            return Ok(self.last_trades.clone());
        }
        let mut recent = self.recent.borrow_mut();
        if let Some((_, trades)) = recent.iter().find(|(of, _)| *of == date) {
            return Ok(Rc::clone(trades));
        }
        let evicted = self.evicted.binary_search_by(|day| date.cmp(&day.date));
        let own = match evicted.ok().and_then(|at| self.evicted.get(at)) {
            Some(day) => OwnTrades::Evicted(*day, account),
            None => source.ledger(|ledger| ledger.own_trades(date, account)),
        };
        let trades: Rc<[TradeRecord]> = own.read(source)?.into();
        recent.truncate(1);
        recent.insert(0, (date, Rc::clone(&trades)));
        Ok(trades)
    }
}

pub(super) fn unknown_account(account: AccountId) -> Rejection {
    let message = messages::unknown_account(account.0);
    Rejection::new(Reason::UnknownAccount, "account_id", message)
}

/// Returns an account's balances immediately after an event. Event 0 means before the first event.
/// The cost is proportional to the days between that event and the next saved balances.
///
/// # Errors
/// Fails if the account or the event does not exist, or if the history cannot be read.
pub fn balances_at<S: Source>(
    source: &S,
    account: AccountId,
    event: u64,
) -> Result<AccountBalances, S::Error> {
    let mut present = Present::read(source, account)?;
    if event > present.last_event {
        let message = messages::event_ahead(event, present.last_event);
        return Err(Rejection::new(Reason::PositionAhead, "event", message).into());
    }
    let mut balances = std::mem::take(&mut present.balances);
    if event == present.last_event {
        return Ok(balances);
    }
    let days = Days::new(source, &present.dates);
    let events = SubjectEvents::new(source, Subject::Account(account));
    let mut at = days.last_opened_through(event)?;
    let saved = match days.next(at) {
        Some(next) => source.saved_balances(&present.dates, next, account)?,
        None => None,
    };
    // `balances` are those after `last_event`, which is before the opening of the day `beyond`.
    let (mut beyond, mut last_event) = (present.dates.len(), present.last_event);
    if let Some((next, saved)) = saved {
        (beyond, last_event, balances) = (next, days.opening(Some(next))?.saturating_sub(1), saved);
    }
    loop {
        let next = days.next(at).filter(|next| *next < beyond);
        let begin = days.opening(at)?;
        let end = match next {
            Some(next) => days.opening(Some(next))?.saturating_sub(1),
            None => last_event,
        };
        let mut pending = Pending::default();
        // If a later day has opened, its opening made this day's purchases tradable. Undoing that
        // step needs all of this day's purchases, so read the whole day. Otherwise read only the
        // changes after `event`.
        let from = if next.is_some() { begin } else { begin.max(event) };
        for number in events.between(from, end)? {
            let postings = own(source.event(number)?.postings, account);
            pending.add(&postings);
            if number > event {
                balances.undo(&postings)?;
            }
        }
        if let Some(date) = days.date(at) {
            let trades = present.trades(source, account, date)?;
            let mut settled = SettlementEventFinder::new(source, date);
            for record in trades.iter().filter(|record| record.status.is_settled()) {
                let postings = legs(&record.trade, account);
                pending.add(&postings);
                if begin > event || settled.by(record)? > event {
                    balances.undo(&postings)?;
                }
            }
        }
        let Some(next) = next else { return Ok(balances) };
        balances.undo(&pending.released(account))?;
        at = Some(next);
    }
}
