//! Finds the rows of applied files that a province still has to put right.

use super::precedence::FiledRow;
use super::{ComplianceStep, FileHeader, FirmRow};
use crate::base::message::Message;
use crate::base::types::{AccountId, Quantity};
use crate::ledger::Ledger;
use crate::topics::compliance::{ComplianceYear, messages};
use crate::topics::emissions::AllocationPlan;

impl Ledger {
    /// Returns what is left to do about an applied row, unless a newer file has dealt with the firm.
    pub(super) fn unresolved_task(
        &self,
        filed: &FiledRow<'_>,
        plan: &AllocationPlan,
    ) -> Option<Message> {
        let (FiledRow { file, row, .. }, result) = (filed, filed.result.as_ref()?);
        let message = if result.has_failed() {
            self.books_differ(&file.header, row, plan).then(messages::row_still_refused)
        } else {
            let is_outdated = self.is_outdated(filed) && !self.is_obsolete(&file.header, row);
            is_outdated.then(|| messages::allocation_outdated(row.quantity.0))
        };
        message.filter(|_| self.related_rows(file, row, file.id).all(|it| it.result.is_none()))
    }

    /// Returns whether the books are not as a row says.
    pub(super) fn books_differ(
        &self,
        header: &FileHeader,
        row: &FirmRow,
        plan: &AllocationPlan,
    ) -> bool {
        let agrees = self.check_row(header, row, plan).is_ok_and(|it| !it.changes);
        !agrees && !self.is_obsolete(header, row)
    }

    /// Returns whether no file of the province can change the row's subject any more.
    fn is_obsolete(&self, header: &FileHeader, row: &FirmRow) -> bool {
        if header.step == ComplianceStep::SurrenderDecisions {
            return self.pending_surrender(header.province, row.surrender).is_err();
        }
        let Some(account) = self.account_with_code(&row.uscc) else {
            return header.step != ComplianceStep::Emitters;
        };
        self.is_closed(account)
            || self.province_of(account).is_some_and(|it| it != header.province)
            || (header.step == ComplianceStep::PreAllocation
                && self.entitlement(account, header.year.vintage()).due().is_some())
    }

    /// Returns the years whose final allocation the firm's current province must correct or confirm.
    #[must_use]
    pub fn outdated_allocations(&self, account: AccountId) -> Vec<ComplianceYear> {
        let years = self.obligations_of(account).into_iter().map(|it| it.year);
        years
            .filter(|year| !self.is_closed(account) && self.has_outdated_allocation(account, *year))
            .collect()
    }

    /// Returns whether a firm's final allocation rests on figures that were corrected afterwards.
    pub(crate) fn has_outdated_allocation(&self, account: AccountId, year: ComplianceYear) -> bool {
        let Some(due) = self.entitlement(account, year.vintage()).due() else { return false };
        // Few firms have a correction, and only their files are searched.
        if self.last_correction(account, year).1 == 0
            && self.verified_figures(account, year).len()
                == self.recorded_figures(account, year).len()
        {
            return false;
        }
        let Ok((uscc, _)) = self.code_and_name(account) else { return false };
        let files = self.compliance.files.values();
        let files = files.filter(|it| {
            (it.header.step, it.header.year) == (ComplianceStep::FinalAllocation, year)
        });
        let rows = files.filter_map(|it| self.find_row(it, &uscc, 0)).filter(FiledRow::is_booked);
        match rows.max_by_key(|it| it.file.id) {
            Some(filed) => self.is_outdated(&filed),
            // A carried allocation is taken to precede every correction in this registry.
            None => self.has_lost_basis((account, year), 0, due, None),
        }
    }

    fn is_outdated(&self, FiledRow { file, row, result }: &FiledRow<'_>) -> bool {
        let result =
            result.as_ref().filter(|_| file.header.step == ComplianceStep::FinalAllocation);
        let Some((Some(account), computed)) = result.map(|it| (it.account, it.recomputed)) else {
            return false;
        };
        self.has_lost_basis((account, file.header.year), file.id, row.quantity, computed)
    }

    /// Returns whether a correction affects the allocation `due`, which was decided at the event
    /// `decided`, when the plan gave `computed`.
    fn has_lost_basis(
        &self,
        (account, year): (AccountId, ComplianceYear),
        decided: u64,
        due: Quantity,
        computed: Option<Quantity>,
    ) -> bool {
        let is_corrected = self.last_correction(account, year).1 > decided;
        let figures = self.verified_figures(account, year);
        if figures.is_empty() {
            return is_corrected || computed.is_some();
        }
        // A correction is harmless if the plan gives what it gave before, or what was booked.
        let is_harmless = |planned| planned == due || Some(planned) == computed;
        is_corrected && !self.allocation_plan(year).allocation(&figures).is_ok_and(is_harmless)
    }
}
