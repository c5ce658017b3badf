//! What everybody may read: the daily report, the composite index, and how firms comply.

use std::collections::BTreeMap;

use registry_ledger::{
    ComplianceGroup, ComplianceSummary, ComplianceYear, DailyReport, Date, DayState, EarlierTotals,
    InstrumentCode, Ledger, MarketReceipt, Obligation, ObligationStatus, ParameterName as Name,
    Price, ProvinceCode, Quantity, Reason, ReportLine, Scope, TradeKind, Volume, Volumes,
};

use super::calendar::{beijing_day, date_of, day_number};
use super::compare::{Difference, same};
use super::compliance::vintage;
use super::day::{Day, volume};
use super::positions::fits;
use super::{Model, Outcome, Planted, check_text, refuse, written};

/// None for reductions, which the report does not show.
fn published(instrument: InstrumentCode) -> Option<String> {
    vintage(instrument)
        .map(|year| if year <= 2020 { "CEA".to_owned() } else { format!("CEA{}", year - 2000) })
}

fn volumes_of(day: &Day, instrument: InstrumentCode) -> Volumes {
    let of = |kind| {
        let mut trades = day.counted();
        trades.retain(|trade| (trade.instrument, trade.kind) == (instrument, kind));
        volume(&trades)
    };
    Volumes {
        listed: of(TradeKind::Listed),
        block: of(TradeKind::Block),
        auction: of(TradeKind::Auction),
    }
}

/// Of several days that each fit, the sum need not.
fn add(sum: &mut Volumes, more: Volumes) {
    let add = |sum: &mut Volume, more: Volume| {
        sum.quantity.0 = sum.quantity.0.saturating_add(more.quantity.0);
        sum.amount.0 = sum.amount.0.saturating_add(more.amount.0);
    };
    add(&mut sum.listed, more.listed);
    add(&mut sum.block, more.block);
    add(&mut sum.auction, more.auction);
}

fn manifest_stands(day: &Day) -> bool {
    ![DayState::Open, DayState::Disputed].contains(&day.suspended_from.unwrap_or(day.state))
}

fn shortfall(line: &Obligation) -> i64 {
    fits((i128::from(line.verified.0) - line.surrendered.total()).max(0))
}

impl Model {
    pub(super) fn set_earlier_totals(&mut self, totals: &EarlierTotals) -> Outcome {
        self.check_instrument(totals.instrument, "instrument")?;
        if self.days.keys().next().is_some_and(|first| *first <= totals.through) {
            return refuse(Reason::OutOfRange, "through_date");
        }
        let Volumes { listed, block, auction } = totals.volumes;
        for (volume, field) in [(listed, "listed"), (block, "block"), (auction, "auction")] {
            if volume.quantity.0 < 0 || volume.amount.0 < 0 {
                return refuse(Reason::OutOfRange, field);
            }
        }
        check_text(&totals.document, 200, "document")?;
        self.earlier_totals.insert(totals.instrument, totals.clone());
        Ok(MarketReceipt::EarlierTotals { totals: totals.clone() }.into())
    }

    /// Without lines of zeros.
    fn daily_report(&self, day: &Day) -> DailyReport {
        let mut lines = BTreeMap::<String, ReportLine>::new();
        let mut total = ReportLine::default();
        for instrument in self.instruments.keys().copied() {
            let Some(code) = published(instrument) else { continue };
            let earlier = self.earlier_totals.get(&instrument).map(|totals| totals.volumes);
            let earlier = earlier.filter(|_| !self.plants(Planted::EarlierTotalsLeftOut));
            let days = self.days.range(..=day.date).map(|(_, day)| volumes_of(day, instrument));
            let so_far: Vec<_> = days.chain(earlier).collect();
            for line in [lines.entry(code).or_default(), &mut total] {
                add(&mut line.day, volumes_of(day, instrument));
                so_far.iter().for_each(|volumes| add(&mut line.so_far, *volumes));
            }
        }
        lines.retain(|_, line| *line != ReportLine::default());
        let mut trades = day.counted();
        trades.retain(|trade| vintage(trade.instrument).is_some());
        let all = volume(&trades);
        let (tonnes, fen) = (i128::from(all.quantity.0), i128::from(all.amount.0));
        DailyReport {
            date: day.date,
            lines,
            total,
            average_price: (tonnes > 0).then(|| Price(fits((2 * fen + tonnes) / (2 * tonnes)))),
            counted_from: self.counted_from(),
        }
    }

    /// The first day, while something that it knew may have been traded before it uncounted.
    fn counted_from(&self) -> Option<Date> {
        let first = self.days.values().next()?;
        for instrument in first.instruments.iter().copied() {
            let is_old = vintage(instrument).is_some_and(|of| of < first.date.yyyymmdd() / 10_000);
            let mut entered = self.earlier_totals.keys().copied().map(published);
            if is_old && !entered.any(|code| code == published(instrument)) {
                return Some(first.date);
            }
        }
        None
    }

    fn composite_index(&self, day: &Day) -> Option<(Date, Price)> {
        let text = self.parameter(Name::IndexWeights, Scope::All, day_number(day.date));
        let mut sum = None;
        for (vintage, hundredths) in written::weights(&text) {
            let code = InstrumentCode::parse(&format!("CEA-{vintage}"))?;
            if self.pledges.usable_until.get(&code).is_some_and(|last| day.date > *last) {
                return None;
            }
            let line = day.board.as_ref()?.get(&code)?;
            *sum.get_or_insert(0) += i128::from(line.close.0) * hundredths;
        }
        Some((day.date, Price(fits((sum? + 5_000) / 10_000))))
    }

    fn status(&self, line: &Obligation) -> ObligationStatus {
        match (shortfall(line) == 0, self.was_ever_behind(line.account, line.year)) {
            (true, false) => ObligationStatus::Met,
            (true, true) => ObligationStatus::MetLate,
            (false, false) => ObligationStatus::Open,
            (false, true) => ObligationStatus::InArrears,
        }
    }

    fn compliance_summary(&self, year: ComplianceYear) -> ComplianceSummary {
        let minimum_group =
            written::count(&self.parameter_today(Name::MinimumGroup, Scope::All)) as usize;
        let mut provinces = BTreeMap::<ProvinceCode, Vec<Obligation>>::new();
        for line in self.obligations().into_iter().filter(|line| line.year == year) {
            provinces.entry(line.province).or_default().push(line);
        }
        let group = |province, firms: &[Obligation]| {
            let short = firms.iter().filter(|line| shortfall(line) > 0).count();
            (firms.len() >= minimum_group).then(|| ComplianceGroup {
                province,
                firms: firms.len() as u64,
                verified: Quantity(firms.iter().map(|line| line.verified.0).sum()),
                shortfall: (short == 0 || short >= minimum_group)
                    .then(|| Quantity(firms.iter().map(shortfall).sum())),
            })
        };
        let mut groups: Vec<_> =
            provinces.iter().filter_map(|(code, firms)| group(Some(*code), firms)).collect();
        let others: Vec<_> =
            provinces.into_values().filter(|firms| firms.len() < minimum_group).flatten().collect();
        groups.extend(group(None, &others));
        let left_out = if others.len() < minimum_group { others.len() as u64 } else { 0 };
        ComplianceSummary { minimum_group, groups, left_out }
    }
}

pub(super) fn compare_publication(model: &Model, ledger: &Ledger) -> Result<(), Difference> {
    for day in model.days.values() {
        let expected = manifest_stands(day).then(|| model.daily_report(day));
        let mut found = ledger.daily_report(Some(day.date)).ok();
        if let Some(report) = &mut found {
            report.lines.retain(|_, line| *line != ReportLine::default());
        }
        same(|| format!("report of {}", day.date), &expected, &found)?;
    }
    let closed = model.days.values().filter(|day| manifest_stands(day));
    let expected: Vec<_> = closed.filter_map(|day| model.composite_index(day)).collect();
    let found = ledger.composite_index(None, None).map(|(date, price, _)| (date, price)).collect();
    same(|| "composite index".to_owned(), &expected, &found)?;
    let Some(today) = date_of(beijing_day(model.now)) else { return Ok(()) };
    for line in model.obligations() {
        let found = ledger.obligation_status(&line, today);
        same(|| format!("status of {line:?}"), &model.status(&line), &found)?;
    }
    for year in (2019..=2026).filter_map(ComplianceYear::from_year) {
        let found = ledger.compliance_summary(year, today);
        same(|| format!("summary of {year}"), &model.compliance_summary(year), &found)?;
    }
    Ok(())
}
