//! Audits the prices that value collateral, and derives the margin calls that they cause.

use super::{Pledge, Pledges, Stage, holds};
use crate::books::Books;
use crate::controls::awaited::Awaited;
use crate::finding::{CheckResult, label, same};
use crate::journal::code::{Date, Instrument, beijing_days};
use crate::journal::event::Event;

/// Maximum age in days of a closing price that is used to value collateral.
const PRICE_LIFE_DAYS: i64 = 10;

/// A pledge contract's warning price and disposal price, and the closing price on which they are
/// based.
pub(super) struct Lines {
    pub(super) reference_fen: i64,
    pub(super) date: Date,
    pub(super) warning_fen: i64,
    pub(super) disposal_fen: i64,
}

impl Pledges {
    /// Returns the margin calls and cures that a day's closes or margin prices require.
    pub(crate) fn watched(&self, prices: &[(Instrument, i64)], books: &Books) -> Vec<Awaited> {
        let demanded = |pledge: &Pledge| {
            let (_, fen) =
                prices.iter().find(|(instrument, _)| *instrument == pledge.instrument)?;
            margin_at(pledge, *fen, books)
        };
        self.all.iter().filter_map(demanded).collect()
    }
}

/// Returns the margin call, or the cure of a margin call, that must follow a change to a pledge.
///
/// Under basic controls, the latest closing price decides. Strict controls use the margin price
/// instead, and only a recent margin price can cause a call. A cure uses the latest margin price,
/// or the closing price if there is no margin price.
pub(super) fn margin(pledge: &Pledge, books: &Books) -> Vec<Awaited> {
    let known = books.instruments.get(&pledge.instrument);
    let close_fen = known.filter(|it| it.last_close_date.is_some()).map(|it| it.last_close_fen);
    let price_fen = match (books.strict_day, books.margin_prices.get(&pledge.instrument)) {
        (None, _) => close_fen,
        (Some(_), None) => close_fen.filter(|_| pledge.stage == Stage::MarginCall),
        (Some(today), Some((date, fen))) => {
            let is_recent = today - date.days() <= PRICE_LIFE_DAYS;
            (is_recent || pledge.stage == Stage::MarginCall).then_some(*fen)
        }
    };
    price_fen.and_then(|fen| margin_at(pledge, fen, books)).into_iter().collect()
}

fn margin_at(pledge: &Pledge, price_fen: i64, books: &Books) -> Option<Awaited> {
    let called = pledge.needs_more(price_fen, books);
    matches!((pledge.stage, called), (Stage::Active, true) | (Stage::MarginCall, false))
        .then_some(Awaited::Margin { pledge: pledge.parties.pledge, called })
}

/// Checks the price stated in a margin call or a cure.
pub(super) fn at_watched_price(
    books: &Books,
    instrument: Instrument,
    price_fen: i64,
    date: Date,
) -> CheckResult {
    let Some((day, fen)) = books.strict_day.and(books.margin_prices.get(&instrument)) else {
        return at_close(books, instrument, price_fen, date);
    };
    same(
        label!("margin price of {instrument}"),
        format!("{day} {fen}"),
        format!("{date} {price_fen}"),
    )
}

/// Checks that a price and its date are those of the instrument's latest closing price.
fn at_close(books: &Books, instrument: Instrument, price_fen: i64, date: Date) -> CheckResult {
    let known = books.instruments.get(&instrument).copied().unwrap_or_default();
    same(label!("last close of {instrument}, in fen"), known.last_close_fen, price_fen)?;
    let expected = known.last_close_date.map_or("none".to_owned(), |date| date.to_string());
    same(label!("day of the last close of {instrument}"), expected, date.to_string())
}

/// Returns the instrument's latest closing price, which must be at most `PRICE_LIFE_DAYS` days old.
pub(super) fn fresh_close(
    event: &Event,
    books: &Books,
    instrument: Instrument,
) -> CheckResult<i64> {
    let known = books.instruments.get(&instrument).copied().unwrap_or_default();
    let today = beijing_days(event.ledger_time_ms);
    let fresh = known.last_close_date.is_some_and(|date| today - date.days() <= PRICE_LIFE_DAYS);
    holds("whether the instrument has a closing price from the last ten days", fresh)?;
    Ok(known.last_close_fen)
}

pub(super) fn check_lines(
    event: &Event,
    books: &Books,
    instrument: Instrument,
    lines: &Lines,
) -> CheckResult {
    at_close(books, instrument, lines.reference_fen, lines.date)?;
    fresh_close(event, books, instrument)?;
    let is_optional = books.rules_version >= crate::cluster::NO_MODES && lines.warning_fen > 0;
    let in_order = (0 < lines.disposal_fen || (is_optional && lines.disposal_fen == 0))
        && lines.disposal_fen <= lines.warning_fen
        && lines.warning_fen <= lines.reference_fen;
    holds(
        "whether the disposal, warning and reference prices are positive and in ascending order",
        in_order,
    )
}
