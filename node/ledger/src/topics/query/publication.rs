//! The registry's publications: the daily report, the composite index and the yearly compliance
//! summary. All are computed on request.

use std::collections::BTreeMap;
use std::ops::Bound;

use super::{QueryEvent, messages, record};
use crate::base::encoding::stored::stored_struct;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{Date, DayState, Fen, InstrumentCode, Price, Quantity};
use crate::base::validation::text;
use crate::ledger::Ledger;
use crate::market_receipt::MarketReceipt;
use crate::receipt::Receipt;
use crate::topics::compliance::{ComplianceYear, ObligationTotals, ProvinceCode};
use crate::topics::parameters::{Percent, Weights};
use crate::topics::settlement::day::Day;
use crate::topics::settlement::price::divide_half_up;

/// The total quantity and amount of a set of trades.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Volume {
    pub quantity: Quantity,
    pub amount: Fen,
}

/// Trading volumes by trading method.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Volumes {
    pub listed: Volume,
    pub block: Volume,
    pub auction: Volume,
}

/// An instrument's trading totals from before the registry's first settlement day.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EarlierTotals {
    pub instrument: InstrumentCode,
    pub through: Date,
    pub volumes: Volumes,
    pub document: String,
}

stored_struct!(Volume: quantity, amount);
stored_struct!(Volumes: listed, block, auction);
stored_struct!(EarlierTotals: instrument, through, volumes, document);

/// One line of the daily report.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ReportLine {
    pub day: Volumes,
    /// The cumulative volumes, including the report's day.
    pub so_far: Volumes,
}

/// The daily report (清结算信息日报). It covers allowances only.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DailyReport {
    pub date: Date,
    /// The report's lines, keyed by the instrument code that the exchange publishes, such as
    /// `CEA21`.
    pub lines: BTreeMap<String, ReportLine>,
    pub total: ReportLine,
    /// The day's average price over all trading methods, rounded half up. It is not the composite
    /// index.
    pub average_price: Option<Price>,
    /// The registry's first settlement day, if the cumulative volumes omit all trading before that
    /// day. `None` once officers have entered the totals of that earlier trading for every older
    /// vintage.
    pub counted_from: Option<Date>,
}

/// The totals of a group of firms for one compliance year.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ComplianceGroup {
    /// The group's province. `None` for the pool of all provinces that have too few firms to be
    /// published alone.
    pub province: Option<ProvinceCode>,
    pub firms: u64,
    pub verified: Quantity,
    /// The group's total shortfall. `None` if so few firms have a shortfall that the total would
    /// reveal their figures.
    pub shortfall: Option<Quantity>,
}

/// A compliance year's totals, aggregated so that no single firm's figures are revealed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ComplianceSummary {
    pub minimum_group: usize,
    pub groups: Vec<ComplianceGroup>,
    /// Number of firms that the summary omits, because they are in no published group.
    pub left_out: u64,
}

impl Volume {
    /// Adds two volumes, saturating on overflow.
    fn plus(self, other: Self) -> Self {
        Self {
            quantity: Quantity(self.quantity.0.saturating_add(other.quantity.0)),
            amount: Fen(self.amount.0.saturating_add(other.amount.0)),
        }
    }
}

impl Volumes {
    #[must_use]
    pub fn all(&self) -> Volume {
        self.listed.plus(self.block).plus(self.auction)
    }

    fn add(&mut self, other: &Self) {
        self.listed = self.listed.plus(other.listed);
        self.block = self.block.plus(other.block);
        self.auction = self.auction.plus(other.auction);
    }
}

impl Day {
    /// Returns whether the day's trades match an accepted manifest and are not disputed.
    fn is_closed(&self) -> bool {
        !matches!(self.underlying_state(), DayState::Open | DayState::Disputed)
    }
}

impl Ledger {
    pub(crate) fn set_earlier_totals(
        &mut self,
        totals: &EarlierTotals,
    ) -> Result<Receipt, Rejection> {
        self.known_instrument(totals.instrument, "instrument")?;
        let first = self.all_days().keys().next().copied().unwrap_or(self.today());
        if totals.through >= first {
            let message = messages::totals_counted_here(first);
            return Err(Rejection::new(Reason::OutOfRange, "through_date", message));
        }
        let Volumes { listed, block, auction } = totals.volumes;
        for (volume, field) in [(listed, "listed"), (block, "block"), (auction, "auction")] {
            let (tonnes, fen) = (volume.quantity.0, volume.amount.0);
            if tonnes < 0 || tonnes.signum() != fen.signum() {
                let message = messages::totals_inconsistent();
                return Err(Rejection::new(Reason::OutOfRange, field, message));
            }
        }
        text::check_line(&totals.document, "document")?;

        self.put(record::EarlierTotals(totals.instrument), totals.clone());
        self.record(QueryEvent::EarlierTotalsSet { totals: Box::new(totals.clone()) }, Vec::new());
        Ok(MarketReceipt::EarlierTotals { totals: totals.clone() }.into())
    }

    /// Returns the daily report for `date`. If `date` is `None`, uses the latest settlement day
    /// that is closed to further trades.
    ///
    /// # Errors
    /// Rejects with `UNKNOWN_DAY` if there is no such day, or with `DAY_STATE` while the day's
    /// trades can still change.
    pub fn daily_report(&self, date: Option<Date>) -> Result<DailyReport, Rejection> {
        let day = match date {
            Some(date) => self.known_day(date)?,
            None => self.all_days().values().rfind(|day| day.is_closed()).ok_or_else(|| {
                Rejection::new(Reason::UnknownDay, "date", messages::no_closed_day())
            })?,
        };
        if !day.is_closed() {
            return day.not_in_state(Reason::DayState, DayState::Closed);
        }
        let mut lines: BTreeMap<_, ReportLine> = BTreeMap::new();
        let mut total = ReportLine::default();
        let codes = self.all_instruments().keys().filter(|code| code.vintage().is_some());
        for code in codes {
            let earlier = self.query.earlier_totals.get(code).filter(|it| it.through < day.date);
            let today = day.prices.get(code).map(|line| line.volumes());
            if earlier.is_none() && today.is_none() {
                continue;
            }
            let mut so_far = earlier.map(|it| it.volumes).unwrap_or_default();
            let after = earlier.map_or(Bound::Unbounded, |it| Bound::Excluded(it.through));
            let days = self.all_days().range((after, Bound::Included(day.date)));
            days.filter_map(|(_, day)| day.prices.get(code))
                .for_each(|it| so_far.add(&it.volumes()));
            for line in [lines.entry(code.published()).or_default(), &mut total] {
                line.day.add(&today.unwrap_or_default());
                line.so_far.add(&so_far);
            }
        }
        let Volume { quantity, amount } = total.day.all();
        let average_price = divide_half_up(amount.0.into(), quantity.0.into()).map(Price);
        let first =
            self.all_days().values().next().filter(|first| self.is_missing_earlier_totals(first));
        let counted_from = first.map(|first| first.date);
        Ok(DailyReport { date: day.date, lines, total, average_price, counted_from })
    }

    /// Returns whether officers still have to enter, for some vintage, the trading totals from
    /// before the registry's `first` settlement day.
    ///
    /// Such totals are needed only for allowances that existed on that day and whose vintage is
    /// earlier than that day's year.
    fn is_missing_earlier_totals(&self, first: &Day) -> bool {
        let entered: Vec<_> =
            self.query.earlier_totals.keys().map(|code| code.published()).collect();
        let year = first.date.yyyymmdd() / 10_000;
        let is_earlier =
            |code: &&InstrumentCode| code.vintage().is_some_and(|of| u32::from(of) < year);
        let mut allowances = first.prices.keys().filter(is_earlier);
        allowances.any(|code| !entered.contains(&code.published()))
    }

    /// Iterates over the daily values of the composite price index from `from` to `to` inclusive,
    /// in order of date. Only settlement days that are closed to further trades have a value.
    ///
    /// A day has no value after the last usable day of a vintage with a weight, because the close of
    /// that vintage is no longer a market price.
    pub fn composite_index(
        &self,
        from: Option<Date>,
        to: Option<Date>,
    ) -> impl Iterator<Item = (Date, Price, Weights)> {
        let days = self
            .all_days()
            .range((from.map_or(Bound::Unbounded, Bound::Included), Bound::Unbounded));
        let days = days.take_while(move |(date, _)| to.is_none_or(|to| **date <= to));
        days.filter(|(_, day)| day.is_closed()).filter_map(|(date, day)| {
            let weights = self.index_weights(*date);
            let mut sum = None;
            for (vintage, weight) in weights.iter() {
                let (code, line) =
                    day.prices.iter().find(|(code, _)| code.vintage() == Some(vintage))?;
                if self.usable_until(*code).is_some_and(|last| last < *date) {
                    return None;
                }
                let part = i128::from(line.close().0).saturating_mul(weight.0.into());
                sum = Some(part.saturating_add(sum.unwrap_or_default()));
            }
            Some((*date, Price(divide_half_up(sum?, Percent::WHOLE.0.into())?), weights))
        })
    }

    /// Returns a year's compliance totals by province.
    ///
    /// There is no national total. Subtracting the published groups from it would reveal the
    /// figures of the firms that are left out.
    #[must_use]
    pub fn compliance_summary(&self, year: ComplianceYear, today: Date) -> ComplianceSummary {
        let minimum_group = self.minimum_group(today);
        let (mut groups, mut others) = (Vec::new(), ObligationTotals::default());
        for (province, totals) in self.obligation_index().totals(year) {
            match group(Some(province), totals, minimum_group) {
                Some(group) => groups.push(group),
                None => others.add(totals),
            }
        }
        let pooled = group(None, others, minimum_group);
        let left_out = if pooled.is_some() { 0 } else { count(others.firms) };
        groups.extend(pooled);
        ComplianceSummary { minimum_group, groups, left_out }
    }
}

fn group(
    province: Option<ProvinceCode>,
    totals: ObligationTotals,
    minimum: usize,
) -> Option<ComplianceGroup> {
    let tonnes = |sum: i128| Quantity(i64::try_from(sum).unwrap_or(i64::MAX));
    // The names of firms with a shortfall are public. Their total shortfall is therefore published
    // only if there are at least `minimum` such firms.
    let short = totals.short_firms;
    (totals.firms >= minimum).then(|| ComplianceGroup {
        province,
        firms: count(totals.firms),
        verified: tonnes(totals.verified),
        shortfall: (short == 0 || short >= minimum).then(|| tonnes(totals.shortfall)),
    })
}

fn count(firms: usize) -> u64 {
    u64::try_from(firms).unwrap_or(u64::MAX)
}
