//! The indexes from which the published compliance totals are computed.

use std::collections::{BTreeMap, BTreeSet};

use super::{ComplianceYear, Emissions, ProvinceCode, Surrender, SurrenderState};
use crate::base::calendar::{beijing_date, beijing_day_end, beijing_day_number};
use crate::base::collections::shared_log::SharedLog;
use crate::base::types::{AccountId, Date, InstrumentCode, LedgerTime, Quantity};

/// The figures of an entry of emissions or of an approved surrender.
#[derive(Clone, Copy, Debug)]
pub(super) struct Figure {
    pub(super) account: AccountId,
    pub(super) province: ProvinceCode,
    /// The time at which the emissions were recorded or the surrender was approved.
    pub(super) at: LedgerTime,
    pub(super) quantity: Quantity,
}

impl Figure {
    /// Returns `None` unless the surrender is approved.
    fn of_approval(surrender: &Surrender) -> Option<Self> {
        let at = surrender.decided_at.filter(|_| surrender.state == SurrenderState::Approved)?;
        let Surrender { account, province, quantity, .. } = *surrender;
        Some(Self { account, province, at, quantity })
    }
}

/// Figures grouped by their day in Beijing.
#[derive(Clone, Debug, Default)]
pub(super) struct DailyFigures(BTreeMap<i64, DayFigures>);

#[derive(Clone, Debug)]
struct DayFigures {
    /// Any time within the day.
    at: LedgerTime,
    /// The number of figures of each firm.
    firms: BTreeMap<AccountId, usize>,
    tonnes: i128,
}

impl DailyFigures {
    pub(super) fn add(&mut self, figure: &Figure) {
        let empty = DayFigures { at: figure.at, firms: BTreeMap::new(), tonnes: 0 };
        let day = self.0.entry(beijing_day_number(figure.at)).or_insert(empty);
        let count = day.firms.entry(figure.account).or_default();
        *count = count.saturating_add(1);
        day.tonnes = day.tonnes.saturating_add(figure.quantity.0.into());
    }

    fn remove(&mut self, figure: &Figure) {
        let number = beijing_day_number(figure.at);
        let Some(day) = self.0.get_mut(&number) else { return };
        day.tonnes = day.tonnes.saturating_sub(figure.quantity.0.into());
        if let Some(count @ 2..) = day.firms.remove(&figure.account) {
            day.firms.insert(figure.account, count.saturating_sub(1));
        }
        if day.firms.is_empty() {
            self.0.remove(&number);
        }
    }

    /// Returns the publication cut-off: only figures before this time are published.
    ///
    /// The cut-off advances to the end of a day once at least `minimum_group` different firms have
    /// had figures since the previous cut-off. Only days before `today` count.
    pub(super) fn cut_off(&self, today: Date, minimum_group: impl Fn(Date) -> usize) -> LedgerTime {
        let (mut cut_off, mut changed) = (LedgerTime(i64::MIN), BTreeSet::<AccountId>::new());
        for day in self.0.values() {
            let Some(date) = beijing_date(day.at).filter(|date| *date < today) else { continue };
            let minimum = minimum_group(date);
            // A day with more firms than the minimum advances the cut-off in any case.
            changed.extend(day.firms.keys().take(minimum));
            if changed.len() >= minimum {
                cut_off = beijing_day_end(date);
                changed.clear();
            }
        }
        cut_off
    }

    /// Sums the tonnes before `cut_off`, which must be the end of a day.
    pub(super) fn tonnes_before(&self, cut_off: LedgerTime) -> i128 {
        let days = self.0.values().take_while(|day| day.at < cut_off);
        days.fold(0, |sum, day| sum.saturating_add(day.tonnes))
    }
}

/// The figures of one compliance year. Cloning it copies no figure.
#[derive(Clone, Debug, Default)]
pub(super) struct YearFigures {
    /// The entries of emissions, in order.
    pub(super) emissions: SharedLog<Figure>,
    /// Every change to an approved surrender, with the surrender's number. The last change of each
    /// surrender counts, and `None` means that the surrender is no longer approved.
    pub(super) approvals: SharedLog<(u64, Option<Figure>)>,
    /// The days on which the figures were recorded or approved.
    pub(super) dates: BTreeSet<Date>,
}

/// The entries that count towards published totals.
#[derive(Clone, Debug, Default)]
pub(super) struct PublicIndex {
    /// The approved surrenders of allowances, by instrument.
    pub(super) by_instrument: BTreeMap<InstrumentCode, DailyFigures>,
    pub(super) by_year: BTreeMap<ComplianceYear, YearFigures>,
}

impl PublicIndex {
    pub(super) fn add_emissions(&mut self, entry: &Emissions) {
        let Emissions { account, province, recorded_at: at, verified: quantity, .. } = *entry;
        let year = self.by_year.entry(entry.year).or_default();
        year.emissions.push(Figure { account, province, at, quantity });
        year.dates.extend(beijing_date(at));
    }

    /// Dates a year's emissions to `now` at the latest.
    pub(super) fn redate_emissions(&mut self, year: ComplianceYear, now: LedgerTime) {
        let year = self.by_year.entry(year).or_default();
        if year.emissions.iter().any(|figure| figure.at > now) {
            for figure in std::mem::take(&mut year.emissions).iter() {
                year.emissions.push(Figure { at: figure.at.min(now), ..*figure });
            }
            year.dates.extend(beijing_date(now));
        }
    }

    /// Indexes a new or changed surrender. A change never affects the year or the instrument.
    pub(super) fn put_surrender(&mut self, before: Option<&Surrender>, surrender: &Surrender) {
        let (old, new) = (before.and_then(Figure::of_approval), Figure::of_approval(surrender));
        if old.is_none() && new.is_none() {
            return;
        }
        let year = self.by_year.entry(surrender.year).or_default();
        year.approvals.push((surrender.number, new));
        year.dates.extend(new.and_then(|figure| beijing_date(figure.at)));
        if surrender.offset().is_none() {
            let days = self.by_instrument.entry(surrender.instrument).or_default();
            old.iter().for_each(|figure| days.remove(figure));
            new.iter().for_each(|figure| days.add(figure));
        }
    }
}
