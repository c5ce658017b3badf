//! Exceptions about emissions, allocations, surrenders, carry-over and the closure of accounts.

use registry_wording::text;

use crate::exceptions::history::History;
use crate::exceptions::{Exception, Kind};
use crate::journal::code::{Date, Instrument, beijing_days};
use crate::journal::event::Event;
use crate::journal::terms::CarryOverLimit;

/// Lists a correction of emissions, and the harm that it may do to the firm.
pub(super) fn correction(
    event: &Event,
    history: &History,
    account: u64,
    corrected_entry: u64,
    tonnes: i64,
) -> Vec<Exception> {
    let line = |kind, text: String, tonnes| Exception::new(kind, event, text).tonnes(tonnes);
    let (year, obligation) =
        history.obligations.by_entry(account, corrected_entry).unwrap_or_default();
    let (before, submitted) = (obligation.verified_tonnes, obligation.submitted_tonnes);
    let change = tonnes.saturating_sub(before);
    let text = text!("the emissions of {year} were corrected from {before} t to {tonnes} t");
    let mut lines = vec![line(Kind::Reversal, text, change)];
    let today = beijing_days(event.ledger_time_ms);
    if change > 0 && history.calendar.parameters.is_in_arrears(year, today) {
        let text = text!("the emissions of {year} were raised after the deadline for surrender");
        lines.push(line(Kind::LateCorrection, text, change));
    }
    let due = history.entitlements.of((account, Instrument::of_vintage(year))).finalized;
    if change != 0 && due.is_some() {
        let text = text!("the final allocation of {year} was made before this correction");
        lines.push(line(Kind::OutdatedAllocation, text, change));
    }
    if submitted > tonnes {
        let text =
            text!("the firm submitted {submitted} t for {year}, but now owes only {tonnes} t");
        lines.push(line(Kind::ExcessSurrender, text, submitted - tonnes));
    }
    lines
}

/// Lists the fees and emissions that can no longer be booked for an account after its closure.
pub(super) fn closure(event: &Event, history: &History, account: u64) -> Vec<Exception> {
    let mut lines = Vec::new();
    let calendar = &history.calendar;
    let fee_bp = calendar.last_opened.map_or(0, |date| calendar.parameters.trading_fee_bp(date));
    let open_day_fen = history.settlement.fee_fen(account, fee_bp);
    let fen = history.accounts.uncharged_fen(account).saturating_add(open_day_fen);
    if fen > 0 {
        let text = "the account was closed before its trading fees were charged";
        lines.push(Exception::new(Kind::ClosedWithFees, event, text).fen(fen));
    }
    let this_year = Date::from_days(beijing_days(event.ledger_time_ms)).map_or(0, Date::year);
    let text = match history.obligations.of_account(account).last() {
        None if history.accounts.is_emitter(account) => {
            "the emitter was closed before any emissions were entered".to_owned()
        }
        Some((year, _)) if year < this_year => {
            text!("the emitter was closed, and its emissions are entered only through {year}")
        }
        _ => return lines,
    };
    lines.push(Exception::new(Kind::ClosedWithoutEmissions, event, text));
    lines
}

pub(super) fn carry_over_limit(
    event: &Event,
    history: &History,
    limit: &CarryOverLimit,
) -> Vec<Exception> {
    let mut lines = Vec::new();
    let cut_off = limit.cut_off;
    for (repo, terms) in history.contracts.repos_held(limit.account, cut_off) {
        if terms.instrument.vintage().is_some_and(|year| Some(year) < limit.instrument.vintage()) {
            let text = text!(
                "the carry-over limit counts allowances that were held under repo {repo} on {cut_off}"
            );
            let line = Exception::new(Kind::RepoAcrossCutOff, event, text);
            lines.push(line.goods(terms.instrument, terms.tonnes));
        }
    }
    if limit.taken_over || limit.own_deadline.is_some() {
        let text = "the carry-over limit uses imported figures or an individual deadline";
        let line = Exception::new(Kind::Override, event, text);
        lines.push(line.goods(limit.instrument, limit.limit_tonnes));
    }
    lines
}

/// Lists the firms that bought allowances on the day of a surrender deadline, and have not yet
/// applied to surrender their whole obligation.
pub(super) fn deadline_purchases(event: &Event, history: &History, date: Date) -> Vec<Exception> {
    let mut lines = Vec::new();
    let today = beijing_days(event.ledger_time_ms);
    for (account, bought) in history.settlement.purchases() {
        for (year, obligation) in history.obligations.of_account(account) {
            let short = obligation.verified_tonnes.saturating_sub(obligation.submitted_tonnes);
            let deadline = history.calendar.parameters.surrender_deadline(year, today);
            if short > 0 && deadline == Some(date.days()) {
                let text = text!(
                    "the firm bought on the day of the surrender deadline for {year}, and has \
                     not yet applied to surrender {short} t"
                );
                let line = Exception::new(Kind::BoughtOnDeadline, event, text);
                lines.push(line.account(account).tonnes(bought));
            }
        }
    }
    lines
}

/// Lists the firms that were given more than is due, as of the end of the day.
pub(crate) fn over_allocations(history: &History) -> impl Iterator<Item = Exception> {
    history.entitlements.over_allocations().map(|firm| {
        let due = firm.due_tonnes;
        let text = match firm.unexplained_tonnes {
            0 => text!("the firm was given more than its final allocation of {due} t"),
            unexplained => text!(
                "the firm was given more than its final allocation of {due} t, if its \
                 unexplained opening balance of {unexplained} t was an allocation"
            ),
        };
        Exception::summary(Kind::OverAllocation, (firm.event, firm.ledger_time_ms), text)
            .account(firm.account)
            .goods(firm.instrument, firm.excess_tonnes)
    })
}

/// Lists the rows of an approved file that had no effect because the ledger refused them.
pub(super) fn refused_rows(
    event: &Event,
    history: &History,
    (file, part): (u64, u32),
    refused: &[u32],
) -> Vec<Exception> {
    let files = &history.files;
    let lines = refused.iter().filter_map(|index| {
        let (line, code, tonnes) = files.rows.get(&(file, part))?.get(*index as usize)?;
        let text = text!("line {line} of file {file} was not applied to the firm {code}");
        let document = files.documents.get(&file).cloned().unwrap_or_default();
        Some(Exception {
            document,
            ..Exception::new(Kind::RefusedRow, event, text).tonnes(*tonnes)
        })
    });
    lines.collect()
}
