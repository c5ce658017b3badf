//! Computes an account's holdings at the cut-off of a carry-over.

use super::balances::Present;
use super::days::{Days, SettlementEventFinder, every};
use super::legs::{legs, own};
use super::{Edge, End, Moment, Source, balances_at, read_evicted, through};
use crate::base::calendar::beijing_day_end;
use crate::base::types::{AccountId, Date, InstrumentCode, Quantity};
use crate::journal::{EventKind, Position, Posting, Subject};
use crate::topics::compliance::CarryOverStanding;
use crate::topics::settlement::day_store::EvictedDay;

/// Returns the same result as [`crate::Ledger::carry_over_standing`]. It first loads and sums any
/// evicted days one at a time, so that the ledger is not locked while the disk is read.
///
/// # Errors
/// Fails in the same cases as [`crate::Ledger::carry_over_standing`], or if a day cannot be read
/// from disk.
pub fn carry_over_standing<S: Source>(
    source: &S,
    account: AccountId,
    to: InstrumentCode,
) -> Result<CarryOverStanding, S::Error> {
    let dates: Vec<_> = source.ledger(|ledger| {
        let terms = to.vintage_year().map(|vintage| ledger.carry_over_terms(vintage));
        let counts =
            |date: &Date| terms.is_some_and(|it| (it.sold_from..=it.cut_off).contains(date));
        let days = ledger
            .all_days()
            .iter()
            .filter(|(date, day)| counts(date) && day.sums_need_disk_read());
        days.map(|(date, _)| *date).collect()
    });
    for date in dates {
        read_evicted(source, date, EvictedDay::sum_sales)?;
    }
    Ok(source.ledger(|ledger| ledger.carry_over_standing(account, to))?)
}

/// Returns how many allowances of vintages before `to` the account held at the end of the cut-off
/// day in Beijing. If that day has not ended, returns the current quantity.
///
/// Pledged, frozen and locked allowances count. Allowances that are set aside for a surrender or
/// carry-over application do not. A trade that was made by the cut-off but delivered later counts
/// as delivered, because it also counts towards net sales.
///
/// # Errors
/// Fails if the account does not exist or the history cannot be read.
pub fn held_for_carry_over<S: Source>(
    source: &S,
    end: End,
    account: AccountId,
    to: InstrumentCode,
    cut_off: Date,
) -> Result<Quantity, S::Error> {
    let over_at = beijing_day_end(cut_off);
    let event = if end.now < over_at {
        end.event
    } else if super::moment::time_of(source, &source.event(1)?) < over_at {
        through(source, end, Moment::Date(cut_off), Edge::Closing, "cut_off_date")?
    } else {
        return Ok(Quantity(0));
    };
    let counts = |code: &InstrumentCode| code.vintage().is_some() && code.vintage() < to.vintage();
    let mut held = 0_i64;
    for (_, holding) in
        balances_at(source, account, event)?.holdings.iter().filter(|it| counts(it.0))
    {
        let all = holding.total().unwrap_or_default();
        held = held.saturating_add(all.0.saturating_sub(holding.pending_out.0));
    }
    if end.now >= over_at {
        for posting in delivered_late(source, account, cut_off, event)? {
            if let Posting::Goods { instrument, quantity, .. } = posting
                && counts(&instrument)
            {
                held = held.saturating_add(quantity.0);
            }
        }
    }
    if !source.ledger(|ledger| ledger.has_had_locks(account)) {
        return Ok(Quantity(held.max(0)));
    }
    // Add the allowances that are locked for a clearing house. They must be summed from events,
    // because their position, `pending_out`, also holds allowances that are reserved for
    // applications.
    for number in every(source, Subject::Account(account), 0, event)? {
        let event = source.event(number)?;
        let EventKind::Lock(_) = event.what else { continue };
        for posting in own(event.postings, account) {
            if let Posting::Goods { instrument, position: Position::PendingOut, quantity, .. } =
                posting
                && counts(&instrument)
            {
                held = held.saturating_add(quantity.0);
            }
        }
    }
    Ok(Quantity(held.max(0)))
}

/// Returns the account's postings for the trades that were made by `cut_off` and settled after
/// `event`.
fn delivered_late<S: Source>(
    source: &S,
    account: AccountId,
    cut_off: Date,
    event: u64,
) -> Result<Vec<Posting>, S::Error> {
    let present = Present::read(source, account)?;
    // Start with the day that was current at `event`. All earlier days had been finalized before
    // that day opened.
    let first = Days::new(source, &present.dates).last_opened_through(event)?.unwrap_or(0);
    let mut postings = Vec::new();
    for date in present.dates.iter().skip(first).take_while(|date| **date <= cut_off) {
        let mut settled = SettlementEventFinder::new(source, *date);
        for record in present.trades(source, account, *date)?.iter() {
            if record.status.is_settled() && settled.by(record)? > event {
                postings.extend(legs(&record.trade, account));
            }
        }
    }
    Ok(postings)
}
