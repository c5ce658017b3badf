//! Queries of allocations, emissions, surrenders, offsets and obligations.

use std::ops::Bound::{Excluded, Unbounded};

use super::obligation_index::ObligationIndex;
use super::province::same_province;
use super::{
    Allocation, Cancellation, CarryOver, CarryOverApplication, Compliance, ComplianceYear,
    Emissions, EntryFilter, Obligation, Offset, OffsetInstruction, ProvinceCode, ProvinceView,
    Retired, Surrender, YearLine, messages,
};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, InstrumentCode};
use crate::ledger::Ledger;
use crate::store::EntryPage;

macro_rules! pages {
    ($($(#[$doc:meta])+ $page:ident, $read:ident: $book:ident -> $entry:ident;)+) => {$(
        $(#[$doc])+
        #[must_use]
        pub fn $page(&self, filter: EntryFilter, after: u64, limit: usize) -> EntryPage<$entry> {
            self.compliance.books.$book.page(filter, after, limit)
        }

        #[doc = concat!("Like [`Ledger::", stringify!($page), "`], but reads the entries.")]
        #[must_use]
        pub fn $read(&self, filter: EntryFilter, after: u64, limit: usize) -> Vec<$entry> {
            self.$page(filter, after, limit).read_or_panic()
        }
    )+};
}

impl Ledger {
    pages! {
        /// Returns a page of allocations and recalls with numbers greater than `after`.
        allocation_page, allocations_after: allocations -> Allocation;
        /// Returns a page of entries of verified emissions with numbers greater than `after`.
        emissions_page, emissions_after: emissions -> Emissions;
        /// Returns a page of surrender applications with numbers greater than `after`.
        surrender_page, surrenders_after: surrenders -> Surrender;
        /// Returns a page of voluntary cancellations with numbers greater than `after`. A filter by
        /// province matches no cancellation.
        cancellation_page, cancellations_after: cancellations -> Cancellation;
        /// Returns a page of carry-overs with numbers greater than `after`. A filter by province
        /// matches no carry-over.
        carry_over_page, carry_overs_after: carry_overs -> CarryOver;
        /// Returns a page of carry-over applications with numbers greater than `after`. A filter by
        /// province matches no application.
        application_page, applications_after: applications -> CarryOverApplication;
        /// Returns a page of offsets with numbers greater than `after`. A filter by province
        /// matches no offset.
        offset_page, offsets_after: offsets -> Offset;
        /// Returns a page of instructions to the CCER registry with numbers greater than `after`.
        /// Instructions cannot be filtered by account or province.
        instruction_page, instructions_after: instructions -> OffsetInstruction;
    }

    /// Returns the province of an account, if it has one.
    #[must_use]
    pub fn province_of(&self, account: AccountId) -> Option<ProvinceCode> {
        self.compliance.books.provinces.get(&account).copied()
    }

    /// # Errors
    /// Rejects with `OTHER_PROVINCE` if the firm belongs to another province. Also rejects an
    /// account that is unknown, is not an emitter's, or has no province.
    pub fn require_firm_of(
        &self,
        province: ProvinceCode,
        account: AccountId,
    ) -> Result<(), Rejection> {
        self.check_own_firm(province, account)
    }

    /// Returns a province's own account and its number of firms.
    #[must_use]
    pub fn province(&self, province: ProvinceCode) -> ProvinceView {
        let firms = self.compliance.books.firms.get(&province).map_or(0, |firms| firms.len());
        ProvinceView {
            province,
            account: self.compliance.books.own_accounts.get(&province).copied(),
            firms: u64::try_from(firms).unwrap_or(u64::MAX),
        }
    }

    /// Returns a firm's obligation for a year, with the quantities surrendered and pending.
    ///
    /// # Errors
    /// - `UNKNOWN_ACCOUNT` if the account does not exist.
    /// - `NO_OBLIGATION` if its emissions are not yet verified.
    /// - `OTHER_PROVINCE` if `asked_by` is not the firm's province.
    pub fn obligation(
        &self,
        account: AccountId,
        year: ComplianceYear,
        asked_by: Option<ProvinceCode>,
    ) -> Result<Obligation, Rejection> {
        // The obligations of a closed account can still be read.
        match (asked_by, self.province_of(account).filter(|_| self.is_closed(account))) {
            (Some(asking), Some(of)) => same_province(account, of, asking)?,
            (Some(asking), None) => self.check_own_firm(asking, account)?,
            (None, _) if self.is_closed(account) => {}
            (None, _) => self.known_account(account, "account_id").map(drop)?,
        }
        let line = self.compliance.books.years.get(&(year, account));
        line.and_then(|line| self.obligation_of(year, account, line)).ok_or_else(|| {
            let message = messages::emissions_not_verified(account.0, year);
            Rejection::new(Reason::NoObligation, "year", message)
        })
    }

    /// Returns a firm's obligations for all years with verified emissions, in order.
    #[must_use]
    pub fn obligations_of(&self, account: AccountId) -> Vec<Obligation> {
        let years = &self.compliance.books.years;
        let mut found = Vec::new();
        let mut next = years.keys().next().map(|(year, _)| *year);
        while let Some(year) = next {
            let line = years.get(&(year, account));
            found.extend(line.and_then(|line| self.obligation_of(year, account, line)));
            let later = (Excluded((year, AccountId(u32::MAX))), Unbounded);
            next = years.range(later).next().map(|((year, _), _)| *year);
        }
        found
    }

    /// Returns up to `limit` matching undecided surrenders with numbers above `after`, in order.
    #[must_use]
    pub fn open_surrender_page(
        &self,
        filter: EntryFilter,
        after: u64,
        limit: usize,
    ) -> EntryPage<Surrender> {
        self.compliance.books.surrenders.open_page(filter, after, limit)
    }

    /// Returns up to `limit` matching pending carry-over applications with numbers above `after`, in
    /// order.
    #[must_use]
    pub fn open_application_page(
        &self,
        filter: EntryFilter,
        after: u64,
        limit: usize,
    ) -> EntryPage<CarryOverApplication> {
        self.compliance.books.applications.open_page(filter, after, limit)
    }

    /// Returns up to `limit` open instructions with numbers above `after`, in order.
    #[must_use]
    pub fn open_instruction_page(&self, after: u64, limit: usize) -> EntryPage<OffsetInstruction> {
        self.compliance.books.instructions.open_page(EntryFilter::default(), after, limit)
    }

    /// Returns up to `limit` undecided surrenders, in order, in which the account either has the
    /// obligation or provides the allowances.
    #[must_use]
    pub fn surrenders_waiting(&self, account: AccountId, limit: usize) -> Vec<Surrender> {
        let all = (account, 0)..=(account, u64::MAX);
        let numbers = self.compliance.books.waiting.range(all).map(|(_, number)| *number);
        numbers
            .filter_map(|number| self.compliance.books.surrenders.get(number))
            .take(limit)
            .collect()
    }

    /// Returns a page of a year's obligations, in order of account, starting after the account
    /// `after`.
    ///
    /// If `province` is given, only that province's firms are listed. If `only_short` is set, only
    /// obligations with a shortfall are listed.
    #[must_use]
    pub fn obligations_after(
        &self,
        year: ComplianceYear,
        province: Option<ProvinceCode>,
        only_short: bool,
        after: AccountId,
        limit: usize,
    ) -> Vec<Obligation> {
        let Compliance { years, obligations, .. } = &*self.compliance.books;
        let accounts = obligations.accounts_after(year, province, only_short, after);
        let line = |account| self.obligation_of(year, account, years.get(&(year, account))?);
        accounts.filter_map(line).take(limit).collect()
    }

    fn obligation_of(
        &self,
        year: ComplianceYear,
        account: AccountId,
        line: &YearLine,
    ) -> Option<Obligation> {
        let YearLine { emissions, verified, surrendered, pending } = *line;
        let province = self.province_of(account)?;
        Some(Obligation { account, province, year, emissions, verified, surrendered, pending })
    }

    /// Returns the quantities of an instrument that were permanently retired.
    pub(crate) fn retired(&self, instrument: InstrumentCode) -> Retired {
        self.compliance.books.retired(instrument)
    }

    pub(crate) fn has_final_allocation(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
    ) -> bool {
        self.entitlement(account, instrument).due().is_some()
    }

    pub(crate) fn obligation_index(&self) -> &ObligationIndex {
        &self.compliance.books.obligations
    }

    /// Returns the first year for which an account still owes allowances.
    pub(crate) fn first_unmet_year(&self, account: AccountId) -> Option<ComplianceYear> {
        let mut years = self.obligations_of(account).into_iter();
        years.find(|line| line.shortfall().0 > 0).map(|line| line.year)
    }
}
