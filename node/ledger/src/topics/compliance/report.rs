//! The figures of the reports that a province and the ministry file.

use std::ops::Bound::{Excluded, Unbounded};

use super::types::left_of;
use super::{
    AllocationKind, ComplianceYear, EntryFilter, ProvinceCode, Sector, SurrenderQuantities,
};
use crate::base::calendar::beijing_day_end;
use crate::base::rejection::Rejection;
use crate::base::types::{AccountId, Date, InstrumentCode, Quantity};
use crate::ledger::Ledger;
use crate::replay::OldRule;

/// Identifies a firm in a list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FirmIdentity {
    pub account: AccountId,
    pub uscc: String,
    pub name: String,
    pub province: ProvinceCode,
    pub sectors: Vec<Sector>,
}

/// A firm's allocation and surrender for one year, at the end of a date.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct YearAsOf {
    pub pre_allocated: Quantity,
    pub true_up: Quantity,
    pub recalled: Quantity,
    pub obligation: Option<Quantity>,
    pub surrendered: SurrenderQuantities,
    pub shortfall: Quantity,
    /// The part of the shortfall for which the firm was late.
    pub arrears: Quantity,
}

impl YearAsOf {
    /// Counts a quantity as surrendered, because it was returned only after the report's date.
    pub(crate) fn add_surrendered(&mut self, instrument: InstrumentCode, quantity: Quantity) {
        let part = self.surrendered.part_mut(instrument);
        part.0 = part.0.saturating_add(quantity.0);
        self.shortfall = left_of(self.shortfall, quantity.0.into());
        self.arrears = self.arrears.min(self.shortfall);
    }
}

impl Ledger {
    /// Returns up to `limit` firms after the account `after`, in order. Closed accounts are included.
    ///
    /// # Errors
    /// Rejects if `filter` names an account that is not a firm, or not a firm of its province.
    pub fn firms_after(
        &self,
        filter: EntryFilter,
        after: AccountId,
        limit: usize,
    ) -> Result<Vec<FirmIdentity>, Rejection> {
        let later = (Excluded(after), Unbounded);
        let accounts: Box<dyn Iterator<Item = AccountId>> = match (filter.account, filter.province)
        {
            (Some(account), province) => {
                match province {
                    Some(province) => self.check_own_firm(province, account)?,
                    None => self.province_of_firm(account, "account_id").map(drop)?,
                }
                Box::new((account > after).then_some(account).into_iter())
            }
            (None, Some(province)) => {
                let firms = self.compliance.books.firms.get(&province).into_iter();
                Box::new(firms.flat_map(move |firms| firms.range(later)).copied())
            }
            (None, None) => {
                let assigned =
                    self.compliance.books.provinces.range(later).map(|(account, _)| *account);
                Box::new(assigned.filter(|account| !self.is_provincial(*account)))
            }
        };
        Ok(accounts.filter_map(|account| self.firm_identity(account)).take(limit).collect())
    }

    pub(crate) fn firm_identity(&self, account: AccountId) -> Option<FirmIdentity> {
        let (uscc, name) = self.code_and_name(account).ok()?;
        let (province, sectors) = (self.province_of(account)?, self.sectors_of(account).to_vec());
        Some(FirmIdentity { account, uscc, name, province, sectors })
    }

    /// Iterates over the firms after the account `after` that belong or once belonged to a province.
    ///
    /// A move before version 16 of the rules has no record, but the province's entries reveal it.
    pub(crate) fn firms_ever_of(
        &self,
        province: Option<ProvinceCode>,
        after: AccountId,
    ) -> impl Iterator<Item = AccountId> {
        let has_left = move |account: AccountId, former: ProvinceCode| {
            let both = EntryFilter { account: Some(account), province };
            self.compliance.former_provinces.contains_key(&(account, u32::from(former.code())))
                || self.compliance.books.emissions.has_any(both)
                || self.compliance.books.allocations.has_any(both)
                || self.compliance.books.surrenders.has_any(both)
        };
        let assigned = self.compliance.books.provinces.range((Excluded(after), Unbounded));
        assigned.filter_map(move |(&account, &current)| {
            let belongs = province.is_none_or(|it| it == current || has_left(account, it));
            (belongs && !self.is_provincial(account)).then_some(account)
        })
    }

    /// Dates allocations, recalls, their reversals and verified emissions from the future to now,
    /// after ledger time was set back. Otherwise reports would omit them until the wrong date.
    pub(crate) fn redate_allocations_and_emissions(&mut self) {
        let now = self.now();
        let future = self.compliance.books.allocations.iter().filter(|it| it.decided_at > now);
        for mut entry in future.collect::<Vec<_>>() {
            entry.decided_at = now;
            self.put(super::record::Allocation(entry.number), entry);
        }
        let future = self.compliance.books.emissions.iter().filter(|it| it.recorded_at > now);
        for mut entry in future.collect::<Vec<_>>() {
            entry.recorded_at = now;
            self.put(super::record::Emissions(entry.number), entry);
        }
    }

    /// Returns a firm's figures for a year and its vintage, as they were at the end of `date`.
    #[must_use]
    pub fn year_as_of(&self, account: AccountId, year: ComplianceYear, date: Date) -> YearAsOf {
        let (books, end) = (&self.compliance.books, beijing_day_end(date));
        let add = |sum: &mut Quantity, more: Quantity| sum.0 = sum.0.saturating_add(more.0);
        let mut figures = YearAsOf::default();
        let vintage = year.vintage();
        for entry in books.allocations.of_year(account, Some(year)) {
            if entry.instrument == vintage && entry.decided_at < end {
                let sum = match entry.kind {
                    AllocationKind::PreAllocation => &mut figures.pre_allocated,
                    AllocationKind::TrueUp => &mut figures.true_up,
                    AllocationKind::Recall => &mut figures.recalled,
                };
                add(sum, entry.quantity);
            }
        }
        for entry in books.surrenders.of_year(account, Some(year)) {
            if (entry.account, entry.year) == (account, year) {
                let quantity = self.surrendered_before(&entry, end);
                add(figures.surrendered.part_mut(entry.instrument), quantity);
            }
        }
        let mut emissions = books.emissions.of_year(account, Some(year)).into_iter().rev();
        figures.obligation = emissions.find(|it| it.recorded_at < end).map(|it| it.verified);
        figures.shortfall =
            left_of(figures.obligation.unwrap_or_default(), figures.surrendered.total());
        if self.surrender_terms_on(year, date).is_late {
            figures.arrears = figures.shortfall;
            if !OldRule::UndatedReports.is_part_of(self.delays_on(date).rules_version) {
                figures.arrears.0 =
                    figures.arrears.0.min(self.missed_tonnes((account, year), date));
            }
        }
        figures
    }
}
