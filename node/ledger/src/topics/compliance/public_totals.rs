//! Computes the published compliance totals, without revealing any single firm's figures.
//!
//! Totals are published as of a cut-off at the end of a day. The cut-off advances only when enough
//! different firms have new entries. The difference between two published totals is therefore never
//! one firm's figure.
//!
//! The cut-offs are derived from the times of the stored entries, so every node publishes the same
//! totals.

use std::collections::BTreeMap;

use super::public_index::{DailyFigures, Figure, YearFigures};
use super::{ComplianceYear, ProvinceCode};
use crate::base::types::{Date, InstrumentCode, Quantity};
use crate::journal::GoodsControl;
use crate::ledger::Ledger;
use crate::receipt::Holding;
use crate::topics::query::publication::{ComplianceGroup, ComplianceSummary};
use crate::topics::query::totals::InstrumentTotals;

/// The figures from which a year's published totals are computed, as they were at one moment. The
/// computation needs no access to the ledger.
#[derive(Clone, Debug)]
pub struct PublicFigures {
    figures: YearFigures,
    today: Date,
    /// The parameter `minimum-group` on `today`.
    minimum_group: usize,
    /// The parameter `minimum-group` on each day that has a figure.
    minimums: BTreeMap<Date, usize>,
}

impl Ledger {
    /// Returns the surrendered tonnes of an instrument that are not yet included in the published
    /// totals.
    #[must_use]
    pub fn unpublished_surrenders(&self, instrument: InstrumentCode, today: Date) -> Quantity {
        let published =
            self.compliance.books.public.by_instrument.get(&instrument).map_or(0, |days| {
                days.tonnes_before(days.cut_off(today, |date| self.minimum_group(date)))
            });
        let published = i64::try_from(published).unwrap_or(i64::MAX);
        Quantity(self.compliance.books.retired(instrument).surrendered.0.saturating_sub(published))
    }

    /// Returns an instrument's totals for publication. Surrenders that are not yet published still
    /// count as held by their accounts.
    ///
    /// The breakdown by position is left empty, because a single firm's application or pledge would
    /// be visible in it.
    #[must_use]
    pub fn published_totals(&self, mut totals: InstrumentTotals, today: Date) -> InstrumentTotals {
        let unpublished = self.unpublished_surrenders(totals.code, today).0;
        totals.held.0 = totals.held.0.saturating_add(unpublished);
        totals.positions = Holding::default();
        totals.control_accounts.retain_mut(|(control, quantity)| {
            if *control != GoodsControl::Surrendered {
                return true;
            }
            quantity.0 = quantity.0.saturating_sub(unpublished);
            quantity.0 != 0
        });
        totals
    }

    /// Takes the figures for a year's published totals. The cost does not depend on the number of
    /// firms, because the figures are shared and not copied.
    #[must_use]
    pub fn public_figures(&self, year: ComplianceYear, today: Date) -> PublicFigures {
        let figures = self.compliance.books.public.by_year.get(&year).cloned().unwrap_or_default();
        let minimums =
            figures.dates.iter().map(|date| (*date, self.minimum_group(*date))).collect();
        PublicFigures { figures, today, minimum_group: self.minimum_group(today), minimums }
    }
}

impl PublicFigures {
    /// Returns the year's totals for publication, by province. Each province's totals are as of its
    /// own publication cut-off.
    ///
    /// Provinces with too few firms are omitted, not combined into one group. If a province later
    /// left such a group, the change in the group's total would reveal the figures of a few firms.
    #[must_use]
    pub fn summary(&self) -> ComplianceSummary {
        let mut by_province: BTreeMap<ProvinceCode, (Vec<&Figure>, Vec<&Figure>)> = BTreeMap::new();
        let mut provinces = BTreeMap::new();
        for entry in self.figures.emissions.iter() {
            // A firm that moves stays in its group, because leaving would reveal its figures.
            let province = *provinces.entry(entry.account).or_insert(entry.province);
            by_province.entry(province).or_default().0.push(entry);
        }
        let mut approvals = BTreeMap::new();
        for (number, figure) in self.figures.approvals.iter() {
            approvals.insert(number, figure);
        }
        for surrender in approvals.into_values().flatten() {
            let province = provinces.get(&surrender.account).unwrap_or(&surrender.province);
            by_province.entry(*province).or_default().1.push(surrender);
        }
        let groups = by_province.iter().filter_map(|(province, (entries, surrenders))| {
            self.group(*province, entries, surrenders)
        });
        let groups: Vec<_> = groups.collect();
        let firms = u64::try_from(provinces.len()).unwrap_or(u64::MAX);
        let left_out = groups.iter().fold(firms, |left, group| left.saturating_sub(group.firms));
        ComplianceSummary { minimum_group: self.minimum_group, groups, left_out }
    }

    /// Returns the figures that are before their publication cut-off.
    fn published<'a>(&self, figures: &[&'a Figure]) -> Vec<&'a Figure> {
        let mut days = DailyFigures::default();
        figures.iter().for_each(|figure| days.add(figure));
        let minimum = |date| self.minimums.get(&date).copied().unwrap_or(usize::MAX);
        let cut_off = days.cut_off(self.today, minimum);
        figures.iter().copied().filter(|figure| figure.at < cut_off).collect()
    }

    fn group(
        &self,
        province: ProvinceCode,
        entries: &[&Figure],
        surrenders: &[&Figure],
    ) -> Option<ComplianceGroup> {
        // If a firm has several entries of emissions, the latest one wins.
        let published = self.published(entries).into_iter();
        let mut owed: BTreeMap<_, _> = published.map(|it| (it.account, it.quantity.0)).collect();
        let (minimum, verified) = (self.minimum_group, sum(owed.values().copied()));
        for surrender in self.published(surrenders) {
            let paid = |left: &mut i64| *left = left.saturating_sub(surrender.quantity.0).max(0);
            owed.entry(surrender.account).and_modify(paid);
        }
        let short = owed.values().filter(|left| **left > 0).count();
        (owed.len() >= minimum).then(|| ComplianceGroup {
            province: Some(province),
            firms: u64::try_from(owed.len()).unwrap_or(u64::MAX),
            verified: Quantity(verified),
            shortfall: (short == 0 || short >= minimum)
                .then(|| Quantity(sum(owed.values().copied()))),
        })
    }
}

fn sum(tonnes: impl Iterator<Item = i64>) -> i64 {
    tonnes.fold(0, i64::saturating_add)
}
