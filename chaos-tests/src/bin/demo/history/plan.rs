//! Plans the days to settle and their trades. Planning finishes before any node starts, so invalid
//! figures are rejected early.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Context as _;
use registry_client::amount::format_fen;
use registry_core::random::Random;
use registry_market_files::sample::{
    DayFigures, DayTrade, GenerateError, Population, PublishedDay,
};
use time::Date;

use super::calendar::{FIRST_DAY, trading_days_before};
use super::published::{Published, Row};
use super::walk::{easy_days, reaches, walk};

/// Default number of listed trades per instrument and day. The day's figures may require more
/// trades or allow fewer.
const LISTED_TRADES: u64 = 12;

/// The figures and trades of one instrument on one day.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Line {
    pub(super) day: PublishedDay,
    pub(super) is_published: bool,
    /// True if the previous close differs from the instrument's last settled close, so that two
    /// officers must set it.
    pub(super) follows_gap: bool,
    /// The day's trades. Empty for the shown row, which has its own firms and trades.
    pub(super) trades: Vec<DayTrade>,
}

pub(super) type Days = BTreeMap<Date, Vec<Line>>;

/// The inputs from which the days are planned.
pub(super) struct Plan<'a> {
    pub(super) published: &'a Published,
    /// The row that is shown step by step.
    pub(super) shown: &'a Row,
    /// The recent days on which every instrument trades, oldest first.
    pub(super) recent: &'a [Date],
    /// The first date on which acts two and three, not the history, set the price of the shown
    /// instrument.
    pub(super) acts_from: Option<Date>,
    pub(super) today: Date,
    pub(super) traders: &'a Population,
    pub(super) seed: u64,
}

impl Plan<'_> {
    pub(super) fn days(&self) -> anyhow::Result<Days> {
        let mut days = Days::new();
        let mut by_instrument: BTreeMap<&str, Vec<&Row>> = BTreeMap::new();
        for row in &self.published.rows {
            days.entry(row.figures.date).or_default().push(self.published_line(row)?);
            by_instrument.entry(&row.instrument).or_default().push(row);
        }
        // Generate nothing on a published day, so that the day's totals also match the published
        // totals.
        let taken: BTreeSet<Date> = days.keys().copied().collect();
        for (instrument, rows) in by_instrument {
            for figures in self.generated(instrument, &rows, &taken)? {
                let (date, day) = (figures.date, PublishedDay::new(instrument, figures));
                let trades = self
                    .trades(&day)
                    .with_context(|| format!("generating {instrument} on {date}"))?;
                let line = Line { day, is_published: false, follows_gap: false, trades };
                days.entry(date).or_default().push(line);
            }
        }
        let mut closes = BTreeMap::new();
        for Line { day, follows_gap, .. } in days.values_mut().flatten() {
            let before = closes.insert(day.instrument.clone(), day.figures.close_fen);
            *follows_gap = before.is_some_and(|fen| fen != day.figures.previous_close_fen);
        }
        Ok(days)
    }

    fn published_line(&self, row: &Row) -> anyhow::Result<Line> {
        let date = row.figures.date;
        if !(FIRST_DAY..=self.today).contains(&date) {
            let cause = format!("{date} is not between {FIRST_DAY} and today, {}", self.today);
            let remedy = "correct the date, or remove the row";
            return Err(self.published.refuse(row, "date", &cause, remedy));
        }
        let trades = self.trades(&row.day()).map_err(|error| {
            let cause = match error {
                GenerateError::Contradiction(found) => found.join("; "),
                GenerateError::TooManyTrades { .. } => {
                    format!("listed_tco2e is too large: {error}")
                }
                error => error.to_string(),
            };
            // A message about invalid figures begins with the name of the column.
            let column = cause.split(' ').next().unwrap_or_default();
            let remedy = "compare the row with the published figures, or remove it";
            self.published.refuse(row, column, &cause, remedy)
        })?;
        Ok(Line {
            day: row.day(),
            is_published: true,
            follows_gap: false,
            trades: if row == self.shown { Vec::new() } else { trades },
        })
    }

    /// Generates the figures of one instrument for the days before, between and after its published
    /// days.
    fn generated(
        &self,
        instrument: &str,
        rows: &[&Row],
        taken: &BTreeSet<Date>,
    ) -> anyhow::Result<Vec<DayFigures>> {
        let (Some(first), Some(last)) = (rows.first(), rows.last()) else { return Ok(Vec::new()) };
        let (first, last) = (&first.figures, &last.figures);
        let end = self.acts_from.filter(|_| instrument == self.shown.instrument);
        let recent = |after: Date, before: Date| -> Vec<Date> {
            let is_free = |date: &Date| after < *date && *date < before && !taken.contains(date);
            self.recent.iter().copied().filter(is_free).collect()
        };
        let random = &mut Random::new(self.seed, &format!("history of {instrument}"));

        let price_fen = first.previous_close_fen;
        let mut days = walk(price_fen, price_fen, &recent(Date::MIN, first.date), random);
        for (earlier, later) in rows.iter().zip(&rows[1..]) {
            let (from_fen, to_fen) = (earlier.figures.close_fen, later.figures.previous_close_fen);
            let (after, before) = (earlier.figures.date, later.figures.date);
            let free = trading_days_before(before).take_while(|date| *date > after);
            let mut dates: Vec<Date> = free.filter(|date| !taken.contains(date)).collect();
            let since = self.recent.first().copied().unwrap_or(Date::MAX);
            let of_recent = dates.partition_point(|date| *date >= since);
            dates.truncate(easy_days(from_fen, to_fen).max(of_recent));
            dates.reverse();
            if reaches(from_fen, to_fen, dates.len()) {
                days.extend(walk(from_fen, to_fen, &dates, random));
            } else if !is_gap(earlier, later) {
                return Err(self.cannot_follow(earlier, later));
            }
        }
        // End at the last published close, so that the generated days suggest no trend.
        let dates = recent(last.date, end.unwrap_or(Date::MAX));
        days.extend(walk(last.close_fen, last.close_fen, &dates, random));
        Ok(days)
    }

    fn cannot_follow(&self, earlier: &Row, later: &Row) -> anyhow::Error {
        let cause = format!(
            "{} cannot follow {}, the close of {} on {} in line {}: no trading day separates them",
            format_fen(later.figures.previous_close_fen),
            format_fen(earlier.figures.close_fen),
            earlier.instrument,
            earlier.figures.date,
            earlier.line,
        );
        let remedy = "correct the price, the date or the instrument, or add the rows between them";
        self.published.refuse(later, "previous_close_yuan", &cause, remedy)
    }

    fn trades(&self, day: &PublishedDay) -> Result<Vec<DayTrade>, GenerateError> {
        // Use a separate seed for each instrument, so that the instruments of a day have different
        // parties and times.
        let seed = Random::new(self.seed, &day.instrument).draw();
        let made = |count| day.generate(self.traders, seed, Some(count));
        let tonnes = day.figures.listed_quantity_tco2e.unsigned_abs();
        match made(LISTED_TRADES.min(tonnes)) {
            // Use twice the minimum. With the minimum, nearly every trade would have the maximum
            // size.
            Err(GenerateError::TooFewTrades { at_least, .. }) => made(2 * at_least),
            outcome => outcome,
        }
    }
}

/// Checks whether the registry lets officers set the previous close of the later row. It does if
/// the earlier row has no listed trades, or if there is a trading day between the rows.
fn is_gap(earlier: &Row, later: &Row) -> bool {
    let day_before = trading_days_before(later.figures.date).next();
    earlier.figures.session.is_none() || day_before.is_some_and(|day| day > earlier.figures.date)
}
