//! Converts histories, balances and overviews to proto messages.

use registry_ledger::amount::{format_price, format_yuan};
use registry_ledger::history::{About, AccountBalances, AccountEntry, TradeStep};
use registry_ledger::journal::{Event, Posting};
use registry_ledger::{
    AccountOverview, BankId, Candle, Date, Fen, HoldingValue, InstrumentTotals, Ledger, TradeRecord,
};
use registry_proto::registry as proto;
use registry_proto::registry::posting::Line;
use registry_proto::registry::statement_entry::About as Shown;

use crate::services::cash::flows::claim;
use crate::services::encode::{self, events};
use crate::services::holder;
use crate::services::view::{self, Audience};

/// Encodes balances. If `bank` is set, only the cash at that bank is included.
pub(super) fn balances(found: &AccountBalances, bank: Option<BankId>) -> proto::Balances {
    let holdings = found.holdings.iter().filter(|_| bank.is_none());
    let cash = found.cash.iter().filter(|(of, _)| bank.is_none_or(|bank| **of == bank));
    proto::Balances {
        holdings: holdings.map(|(code, held)| encode::holding(*code, held)).collect(),
        cash: cash.map(|(of, held)| encode::cash(*of, held)).collect(),
    }
}

/// Encodes a page of an account's statement. `next` is the first entry of the following page.
pub(super) fn entries(
    page: &[AccountEntry],
    next: Option<&AccountEntry>,
    audience: Audience,
) -> Vec<proto::StatementEntry> {
    let is_hidden = |it: &AccountEntry, next: &AccountEntry| match (&it.about, &next.about) {
        (About::Trade(_, record), About::Trade(_, later)) if record.trade == later.trade => {
            view::trade::is_hidden_step(audience, (record, it.log_index), next.log_index)
        }
        _ => false,
    };
    let following = page.iter().skip(1).map(Some).chain([next]);
    let shown = page
        .iter()
        .zip(following)
        .filter(|(it, next)| !next.is_some_and(|next| is_hidden(it, next)));
    shown.filter_map(|(it, _)| entry(it, audience)).collect()
}

/// Encodes an entry of an account's statement. A bank gets only the entries that move money at that
/// bank.
fn entry(entry: &AccountEntry, audience: Audience) -> Option<proto::StatementEntry> {
    let postings = view::event::postings(audience, &entry.postings);
    let about = about(entry, audience);
    if postings.is_empty() && (audience.bank().is_some() || about.is_none()) {
        return None;
    }
    Some(proto::StatementEntry {
        event: entry.place.event,
        sequence: entry.place.sequence,
        log_index: entry.log_index,
        ledger_time_ms: entry.ledger_time.0,
        // The actor of an entry whose details are private could be the other party.
        actor: if about.is_some() { entry.actor.clone() } else { String::new() },
        postings,
        about,
    })
}

fn about(entry: &AccountEntry, audience: Audience) -> Option<Shown> {
    Some(match &entry.about {
        About::Event(what) => {
            let what = Some(view::event::content(audience, what)?);
            Shown::Details(proto::Event { what, ..Default::default() })
        }
        About::Trade(date, record) => Shown::Trade(dated_trade(*date, record, audience)?),
        About::Amended { .. } | About::Released(_) if audience.bank().is_some() => return None,
        About::Amended { date, before, after, reason } => Shown::Amended(proto::AmendedTrade {
            date: date.to_string(),
            before: before.and_then(|trade| view::trade::terms(audience, &trade)),
            after: after.and_then(|trade| view::trade::terms(audience, &trade)),
            reason: reason.clone(),
        }),
        About::Released(date) => Shown::OpenedDay(proto::OpenedDay { date: date.to_string() }),
    })
}

fn dated_trade(
    date: Date,
    record: &TradeRecord,
    audience: Audience,
) -> Option<proto::AccountTrade> {
    let record = Some(view::trade::record(audience, record)?);
    Some(proto::AccountTrade { date: date.to_string(), record })
}

pub(super) fn steps(steps: &[&TradeStep], audience: Audience) -> Vec<proto::TradeStep> {
    let is_hidden = |place: usize, it: &TradeStep| {
        let next = steps.get(place + 1).map(|next| next.log_index);
        next.is_some_and(|next| {
            view::trade::is_hidden_step(audience, (&it.trade, it.log_index), next)
        })
    };
    let shown = steps.iter().enumerate().filter(|(place, it)| !is_hidden(*place, it));
    shown.map(|(_, it)| step(it, audience)).collect()
}

fn step(step: &TradeStep, audience: Audience) -> proto::TradeStep {
    proto::TradeStep {
        event: step.event,
        log_index: step.log_index,
        ledger_time_ms: step.ledger_time.0,
        actor: step.actor.clone(),
        record: view::trade::record(audience, &step.trade),
    }
}

pub(super) fn reversal(event: Event, trade: &TradeRecord, audience: Audience) -> proto::TradeStep {
    let reversed = |record| proto::TradeRecord { reversal_event: event.ordinal, ..record };
    proto::TradeStep {
        event: event.ordinal,
        log_index: event.log_index,
        ledger_time_ms: event.ledger_time.0,
        record: view::trade::record(audience, trade).map(reversed),
        actor: event.actor,
    }
}

/// Encodes an overview without proposals. A bank gets only the money at that bank.
pub(super) fn overview(
    ledger: &Ledger,
    found: &AccountOverview,
    audience: Audience,
) -> proto::GetOverviewReply {
    let there = |of: BankId| audience.bank().is_none_or(|bank| of == bank);
    let withdrawals = found.withdrawals.iter().filter(|open| there(open.bank));
    let claims = found.claims.iter().filter(|(of, _)| there(*of));
    let numbers = withdrawals.clone().map(|open| open.number);
    let money = proto::GetOverviewReply {
        reopened_withdrawal_ids: numbers.filter(|it| ledger.is_withdrawal_reopened(*it)).collect(),
        withdrawals: withdrawals.map(encode::withdrawal).collect(),
        claims: claims.map(|(of, owed)| claim(ledger, (found.account.id, *of, *owed))).collect(),
        ..Default::default()
    };
    if let Some(bank) = audience.bank() {
        let account = Some(view::account::for_bank(ledger, &found.account, bank));
        return proto::GetOverviewReply { account, ..money };
    }
    let total = found.values.iter().fold(0_i128, |sum, one| sum.saturating_add(one.value_fen));
    let held = found.held_trades.iter();
    let objections = found
        .objections
        .iter()
        .map(|(date, text)| proto::OpenObjection { date: date.to_string(), text: text.clone() });
    proto::GetOverviewReply {
        account: Some(holder::account(ledger, &found.account)),
        values: found.values.iter().map(value).collect(),
        total_value_yuan: yuan(total),
        held_trades: held.filter_map(|(date, it)| dated_trade(*date, it, audience)).collect(),
        held_trade_count: found.held_count,
        topup_deadline_ms: found.topup_deadline.map_or(0, |time| time.0),
        objections: objections.collect(),
        ..money
    }
}

fn value(value: &HoldingValue) -> proto::HoldingValue {
    proto::HoldingValue {
        instrument: value.instrument.to_string(),
        close_yuan: format_price(value.close),
        close_date: value.close_date.map(|date| date.to_string()).unwrap_or_default(),
        value_yuan: yuan(value.value_fen),
    }
}

/// Formats a non-negative amount in fen that may exceed `i64`.
fn yuan(fen: i128) -> String {
    i64::try_from(fen)
        .map_or_else(|_| format!("{}.{:02}", fen / 100, fen % 100), |fen| format_yuan(Fen(fen)))
}

fn pots(totals: &InstrumentTotals) -> Vec<proto::GoodsPotTotal> {
    let instrument = totals.code;
    let pots = totals.control_accounts.iter().filter_map(|(control, quantity)| {
        let line = Posting::GoodsControl { instrument, control: *control, quantity: *quantity };
        match events::posting(&line).line? {
            Line::GoodsPot(pot) => {
                Some(proto::GoodsPotTotal { pot: pot.pot, quantity_tco2e: pot.quantity_tco2e })
            }
            _ => None,
        }
    });
    pots.collect()
}

pub(super) fn totals(totals: &InstrumentTotals) -> proto::InstrumentTotals {
    let instrument = totals.code;
    proto::InstrumentTotals {
        instrument: instrument.to_string(),
        issued_tco2e: totals.issued.0,
        positions: Some(encode::holding(instrument, &totals.positions)),
        pots: pots(totals),
        last_close_yuan: format_price(totals.last_close),
        last_close_date: totals.last_close_date.map(|date| date.to_string()).unwrap_or_default(),
        as_of_cut_off: false,
    }
}

/// Encodes an instrument's totals as of the last publication cut-off, without the breakdown by
/// position.
pub(super) fn published_totals(published: &InstrumentTotals) -> proto::InstrumentTotals {
    let instrument = published.code.to_string();
    let total_tco2e = published.held.0;
    let held = proto::Holding { instrument: instrument.clone(), total_tco2e, ..Default::default() };
    proto::InstrumentTotals {
        instrument,
        issued_tco2e: published.issued.0,
        positions: Some(held),
        pots: pots(published),
        last_close_yuan: format_price(published.last_close),
        last_close_date: published.last_close_date.map(|date| date.to_string()).unwrap_or_default(),
        as_of_cut_off: true,
    }
}

pub(super) fn candle(candle: &Candle) -> proto::Candle {
    let price = encode::daily_price(&candle.price);
    proto::Candle {
        date: price.date,
        open_yuan: price.open_yuan,
        high_yuan: price.high_yuan,
        low_yuan: price.low_yuan,
        close_yuan: price.close_yuan,
        vwap_yuan: candle.vwap.map(format_price).unwrap_or_default(),
        volume_tco2e: candle.volume.0,
        turnover_yuan: format_yuan(candle.amount),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_beyond_one_number_are_written_in_full() {
        assert_eq!(yuan(123_456), "1234.56");
        assert_eq!(yuan(i128::from(i64::MAX) * 1_000 + 5), "92233720368547758070.05");
    }
}
