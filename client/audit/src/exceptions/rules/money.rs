//! Exceptions about deposits, bank balances and the reserve.

use std::collections::BTreeMap;

use registry_core::amount::format_fen;
use registry_wording::text;

use crate::controls::lent_tonnes;
use crate::exceptions::history::{Banks, Controls, History, deposits};
use crate::exceptions::{Exception, Kind};
use crate::journal::code::{CashPot, Date, beijing_days};
use crate::journal::event::{Event, EventKind as E};
use crate::journal::posting::Posting;

/// Returns an "unconfirmed deposit" line for each bank at which the event books a deposit. The
/// reporter changes the line's kind if the bank later confirms the deposit.
pub(super) fn unconfirmed_deposits(event: &Event) -> impl Iterator<Item = Exception> {
    deposits(event).into_iter().map(|(bank, fen)| {
        let text =
            "the bank has not confirmed this money with a balance that agrees with the books";
        let line = Exception::new(Kind::UnconfirmedDeposit, event, text).bank(bank).fen(fen);
        match event.what {
            // An import covers many accounts, so the line names no account and no allowances.
            E::AccountsLoaded { .. } => {
                Exception { account: None, instrument: None, tonnes: None, ..line }
            }
            _ => line,
        }
    })
}

/// Summarizes, for each bank, the deposits from before `day` that are still unconfirmed.
pub(crate) fn overdue_deposits(history: &History, day: i64) -> impl Iterator<Item = Exception> {
    let mut banks = BTreeMap::new();
    for (&(bank, booked_day), &(origin, count, fen)) in &history.banks.unconfirmed {
        if booked_day < day {
            let (_, all, sum) = banks.entry(bank).or_insert((origin, 0, 0_i64));
            (*all, *sum) = (*all + count, sum.saturating_add(fen));
        }
    }
    banks.into_iter().map(|(bank, (origin, count, fen))| {
        let text = text!("deposits of earlier days are still unconfirmed ({count} in total)");
        Exception::summary(Kind::OverdueDeposits, origin, text).bank(bank).fen(fen)
    })
}

pub(super) fn balance_report(
    event: &Event,
    history: &History,
    bank: u64,
    as_of: Date,
    reported_fen: i64,
) -> Vec<Exception> {
    let mut lines = Vec::new();
    if !Banks::is_actor(event, bank) {
        let text = text!("an officer, and not the bank, reported the balance of {as_of}");
        lines
            .push(Exception::new(Kind::BalanceByOfficer, event, text).bank(bank).fen(reported_fen));
    }
    let (_, books_fen) = history.banks.books_for(event, bank, as_of);
    if reported_fen != books_fen {
        let (reported, books) = (format_fen(reported_fen), format_fen(books_fen));
        let text = text!(
            "the reported balance of {as_of} is {reported} yuan, but the books show {books} yuan"
        );
        let difference = reported_fen.saturating_sub(books_fen);
        lines.push(Exception::new(Kind::BankDifference, event, text).bank(bank).fen(difference));
    }
    lines
}

/// Lists a payment by the reserve for a buyer. The line states the value of the purchased
/// allowances, and whether they secure the debt.
pub(super) fn reserve_payment(event: &Event, history: &History, number: u64) -> Vec<Exception> {
    // If the trade is not held, `History::record` fails on this event afterwards.
    let Some(trade) = history.settlement.held_trade(number) else { return Vec::new() };
    let close_fen = history.settlement.previous_closes_fen.get(&trade.instrument);
    let value = format_fen(close_fen.unwrap_or(&0).saturating_mul(trade.tonnes));
    let text = match history.calendar.controls(beijing_days(event.ledger_time_ms)) {
        Controls::Basic => text!(
            "the reserve paid for trade {number} without security, and the allowances are worth \
             {value} yuan at the previous close"
        ),
        Controls::Strict => text!(
            "the reserve paid for trade {number}, and the allowances that secure the debt are \
             worth {value} yuan at the previous close"
        ),
    };
    vec![Exception::new(Kind::ReserveDraw, event, text).goods(trade.instrument, trade.tonnes)]
}

/// Lists the allowances that were provided to deliver a seller's trade: one line for those from its
/// own `registered` position, and one for those from the reserve.
pub(super) fn tonnes_cover(event: &Event, trade: u64, seller: u64) -> Vec<Exception> {
    let text = text!("the seller's registered allowances were taken to deliver trade {trade}");
    let own = Exception::new(Kind::DefaultCover, event, text).account(seller);
    let text = text!("the reserve delivered allowances for trade {trade}");
    let lent = Exception::new(Kind::ReserveDraw, event, text).account(seller);
    let lent_tonnes = lent_tonnes(event, seller);
    let own_tonnes = own.tonnes.unwrap_or(0).saturating_sub(lent_tonnes);
    [(own, own_tonnes), (lent, lent_tonnes)]
        .into_iter()
        .filter(|(_, tonnes)| *tonnes > 0)
        .map(|(line, tonnes)| Exception { tonnes: Some(tonnes), ..line })
        .collect()
}

/// Returns the report line for locked proceeds that the reserve took for an overdue debt. The
/// line's amount is the money that the reserve received.
pub(super) fn proceeds_taken(event: &Event) -> Exception {
    let taken_fen = event.postings.iter().find_map(|posting| match *posting {
        Posting::CashPot { pot: CashPot::Reserve, fen, .. } => Some(fen),
        _ => None,
    });
    let text = "the reserve took the locked proceeds shown for an overdue debt, and the allowances \
         shown are still owed";
    Exception::new(Kind::SecurityTaken, event, text).fen(taken_fen.unwrap_or(0))
}

/// Lists the outstanding debts to the reserve.
pub(crate) fn reserve_debts(history: &History) -> impl Iterator<Item = Exception> {
    let line = |origin, account, secured_until: Option<&Date>| {
        let text = match secured_until {
            Some(date) => {
                text!("the account has given security, and must repay the reserve by {date}")
            }
            None => {
                "the account still owes the reserve the amount shown, and has given no security"
                    .to_owned()
            }
        };
        Exception::summary(Kind::ReserveDebt, origin, text).account(account)
    };
    let reserve = &history.reserve;
    let money = reserve.debts_fen.iter().map(move |(key @ &(account, bank), &(at, fen))| {
        line(at, account, reserve.secured_until.get(key)).bank(bank).fen(fen)
    });
    let goods = reserve.debts_tonnes.iter();
    money.chain(goods.map(move |(&(account, code), &(at, tonnes))| {
        line(at, account, reserve.proceeds_locked_until(account, code)).goods(code, tonnes)
    }))
}
