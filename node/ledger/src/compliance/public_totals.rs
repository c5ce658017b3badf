//! Computes the compliance totals that are published under `strict` controls, without revealing any
//! single firm's figures.
//!
//! Totals are published as of a cut-off at the end of a day. The cut-off advances only when enough
//! different firms have new entries. The difference between two published totals is therefore never
//! one firm's figure.
//!
//! The cut-offs are derived from the times of the stored entries, so every node publishes the same
//! totals.

use std::collections::{BTreeMap, BTreeSet};

use super::{ComplianceYear, Emissions, ProvinceCode, Surrender, SurrenderState};
use crate::calendar::{beijing_date, beijing_day_end};
use crate::journal::GoodsControl;
use crate::ledger::Ledger;
use crate::query::publication::{ComplianceGroup, ComplianceSummary};
use crate::query::totals::InstrumentTotals;
use crate::receipt::Holding;
use crate::types::{AccountId, Date, InstrumentCode, LedgerTime, Quantity};

impl Ledger {
    /// Returns the publication cut-off: only compliance entries before this time are published.
    ///
    /// The cut-off advances to the end of a day once at least `minimum-group` different firms have
    /// had entries since the previous cut-off. Only days before `today` count.
    fn public_cut_off(
        &self,
        changes: impl Iterator<Item = (LedgerTime, AccountId)>,
        today: Date,
    ) -> LedgerTime {
        let mut by_day: BTreeMap<Date, Vec<AccountId>> = BTreeMap::new();
        for (time, firm) in changes {
            by_day.entry(beijing_date(time).unwrap_or(today)).or_default().push(firm);
        }
        let (mut cut_off, mut changed) = (LedgerTime(i64::MIN), BTreeSet::new());
        for (date, firms) in by_day.range(..today) {
            changed.extend(firms);
            if changed.len() >= self.minimum_group(*date) {
                cut_off = beijing_day_end(*date);
                changed = BTreeSet::<&AccountId>::new();
            }
        }
        cut_off
    }

    /// Returns the approved surrenders among `surrenders` that may be published.
    fn published<'a>(&self, surrenders: &[&'a Surrender], today: Date) -> Vec<&'a Surrender> {
        let approved = surrenders.iter().filter(|it| it.state == SurrenderState::Approved);
        let approved = approved.filter_map(|it| Some((it.decided_at?, *it)));
        let cut_off = self.public_cut_off(approved.clone().map(|(at, it)| (at, it.account)), today);
        approved.filter(|(at, _)| *at < cut_off).map(|(_, it)| it).collect()
    }

    /// Returns the surrendered tonnes of an instrument that are not yet included in the published
    /// totals.
    #[must_use]
    pub fn unpublished_surrenders(&self, instrument: InstrumentCode, today: Date) -> Quantity {
        let all = self.compliance.surrenders.iter();
        let own: Vec<_> =
            all.filter(|it| it.instrument == instrument && it.offset().is_none()).collect();
        let published = sum(self.published(&own, today).iter().map(|it| it.quantity.0));
        Quantity(self.compliance.retired(instrument).surrendered.0.saturating_sub(published))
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

    /// Returns a year's totals for publication, by province. Each province's totals are as of its
    /// own publication cut-off.
    ///
    /// Provinces with too few firms are omitted, not combined into one group. If a province later
    /// left such a group, the change in the group's total would reveal the figures of a few firms.
    #[must_use]
    pub fn published_summary(&self, year: ComplianceYear, today: Date) -> ComplianceSummary {
        let mut by_province: BTreeMap<ProvinceCode, (Vec<&Emissions>, Vec<&Surrender>)> =
            BTreeMap::new();
        let mut provinces = BTreeMap::new();
        for entry in self.compliance.emissions.iter().filter(|it| it.year == year) {
            provinces.insert(entry.account, entry.province);
            by_province.entry(entry.province).or_default().0.push(entry);
        }
        for surrender in self.compliance.surrenders.iter().filter(|it| it.year == year) {
            let province = provinces.get(&surrender.account).unwrap_or(&surrender.province);
            by_province.entry(*province).or_default().1.push(surrender);
        }
        let groups = by_province.iter().filter_map(|(province, (entries, surrenders))| {
            self.published_group(*province, entries, surrenders, today)
        });
        let groups: Vec<_> = groups.collect();
        let firms = u64::try_from(provinces.len()).unwrap_or(u64::MAX);
        let left_out = groups.iter().fold(firms, |left, group| left.saturating_sub(group.firms));
        ComplianceSummary { minimum_group: self.minimum_group(today), groups, left_out }
    }

    fn published_group(
        &self,
        province: ProvinceCode,
        entries: &[&Emissions],
        surrenders: &[&Surrender],
        today: Date,
    ) -> Option<ComplianceGroup> {
        let cut_off =
            self.public_cut_off(entries.iter().map(|it| (it.recorded_at, it.account)), today);
        // If a firm has several entries of emissions, the latest one wins.
        let published = entries.iter().filter(|it| it.recorded_at < cut_off);
        let mut owed: BTreeMap<_, _> = published.map(|it| (it.account, it.verified.0)).collect();
        let (minimum, verified) = (self.minimum_group(today), sum(owed.values().copied()));
        for surrender in self.published(surrenders, today) {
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
