//! The index and the totals of obligations by year and province.

use std::collections::BTreeMap;

use super::{Compliance, ComplianceYear, ProvinceCode, YearLine};
use crate::base::collections::number_index::NumberIndex;
use crate::base::types::AccountId;

/// The totals of the obligations of a group of firms in one year.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct ObligationTotals {
    pub(crate) firms: usize,
    /// Number of firms that have a shortfall.
    pub(crate) short_firms: usize,
    pub(crate) verified: i128,
    pub(crate) shortfall: i128,
}

impl ObligationTotals {
    fn of(line: &YearLine) -> Self {
        let (verified, shortfall) = (line.verified.0.into(), line.shortfall().0.into());
        Self { firms: 1, short_firms: usize::from(shortfall > 0), verified, shortfall }
    }

    pub(crate) fn add(&mut self, other: Self) {
        self.firms = self.firms.saturating_add(other.firms);
        self.short_firms = self.short_firms.saturating_add(other.short_firms);
        self.verified = self.verified.saturating_add(other.verified);
        self.shortfall = self.shortfall.saturating_add(other.shortfall);
    }

    fn subtract(&mut self, other: Self) {
        self.firms = self.firms.saturating_sub(other.firms);
        self.short_firms = self.short_firms.saturating_sub(other.short_firms);
        self.verified = self.verified.saturating_sub(other.verified);
        self.shortfall = self.shortfall.saturating_sub(other.shortfall);
    }
}

/// Obligations by year and by the province to which the firm belongs now.
#[derive(Clone, Debug, Default)]
pub(crate) struct ObligationIndex {
    /// Account numbers by year, province and whether the firm has a shortfall.
    accounts: NumberIndex<(ComplianceYear, ProvinceCode, bool)>,
    totals: BTreeMap<ComplianceYear, BTreeMap<ProvinceCode, ObligationTotals>>,
}

impl ObligationIndex {
    /// Iterates over the totals of the provinces that have obligations in a year, in order.
    pub(crate) fn totals(
        &self,
        year: ComplianceYear,
    ) -> impl Iterator<Item = (ProvinceCode, ObligationTotals)> {
        let totals = self.totals.get(&year).into_iter().flatten();
        totals.filter(|(_, totals)| totals.firms > 0).map(|(province, totals)| (*province, *totals))
    }

    /// Iterates over the accounts after `after` that have a matching obligation, in order.
    pub(super) fn accounts_after(
        &self,
        year: ComplianceYear,
        province: Option<ProvinceCode>,
        only_short: bool,
        after: AccountId,
    ) -> impl Iterator<Item = AccountId> {
        let provinces = self.totals(year).map(|(of, _)| of);
        let provinces = provinces.filter(move |of| province.is_none_or(|wanted| wanted == *of));
        let keys = provinces.flat_map(move |of| [(year, of, true), (year, of, false)]);
        let keys = keys.filter(move |(.., is_short)| *is_short || !only_short);
        let numbers = self.accounts.after(keys, after.0.into());
        numbers.filter_map(|number| u32::try_from(number).ok().map(AccountId))
    }
}

impl Compliance {
    /// Makes a change that affects a firm's obligations in `years`, and updates the index.
    pub(super) fn change_obligations(
        &mut self,
        account: AccountId,
        years: &[ComplianceYear],
        change: impl FnOnce(&mut Self),
    ) {
        for year in years {
            if let Some((province, own)) = self.obligation_totals(*year, account) {
                let index = &mut self.obligations;
                index.accounts.remove((*year, province, own.short_firms > 0), account.0.into());
                index.totals.entry(*year).or_default().entry(province).or_default().subtract(own);
            }
        }
        change(self);
        for year in years {
            if let Some((province, own)) = self.obligation_totals(*year, account) {
                let index = &mut self.obligations;
                index.accounts.insert((*year, province, own.short_firms > 0), account.0.into());
                index.totals.entry(*year).or_default().entry(province).or_default().add(own);
            }
        }
    }

    /// Returns the years in which any firm has an obligation.
    pub(super) fn obligation_years(&self) -> Vec<ComplianceYear> {
        self.obligations.totals.keys().copied().collect()
    }

    /// Returns a firm's province, and what its obligation adds to the totals of that province.
    fn obligation_totals(
        &self,
        year: ComplianceYear,
        account: AccountId,
    ) -> Option<(ProvinceCode, ObligationTotals)> {
        let line = self.years.get(&(year, account))?;
        Some((*self.provinces.get(&account)?, ObligationTotals::of(line)))
    }
}
