//! Checks and applies the rows of a compliance file.
//!
//! Each step has a `check_` function, which returns the row's result without changing anything, and
//! an `apply_` function, which books exactly that result. A review therefore shows what the approval
//! will do.

use super::{ComplianceFile, ComplianceStep, FileHeader, FileState, FirmRow, RowResult};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, LedgerTime, Quantity};
use crate::ledger::Ledger;
use crate::topics::compliance::{ComplianceEvent, Deduction, messages, record};
use crate::topics::emissions::AllocationPlan;

impl RowResult {
    pub(super) fn of(account: AccountId, changes: bool) -> Self {
        Self { account: Some(account), changes, ..Self::default() }
    }

    pub(super) fn refused(rejection: Rejection) -> Self {
        let refusal = Some((rejection.reason.code().to_owned(), rejection.message));
        Self { refusal, ..Self::default() }
    }
}

impl Ledger {
    /// Returns whether an approved file has parts that are not applied yet.
    #[must_use]
    pub fn is_applying_files(&self) -> bool {
        !self.compliance.applying_files.is_empty()
    }

    pub(crate) fn next_file_due(&self) -> Option<LedgerTime> {
        self.is_applying_files().then(|| self.now())
    }

    /// Applies the next part of the file that was approved first.
    pub(crate) fn apply_next_file_part(&mut self) {
        let Some((&approval, &(province, id))) = self.compliance.applying_files.first_key_value()
        else {
            return;
        };
        let found = self.compliance_file(province, id).ok().and_then(|file| {
            let part = file.applied_parts.saturating_add(1);
            Some((file.clone(), part, self.stored_part(id, part)?.rows.clone()))
        });
        let Some((mut file, part, rows)) = found else {
            self.remove(record::ApplyingFile(approval));
            return self.report_missing(record::ComplianceFile(province.code().into(), id));
        };
        let plan = self.allocation_plan(file.header.year);

        self.record(ComplianceEvent::FilePartStarted { file: id, part }, Vec::new());
        let mut apply = |row| {
            let result = self.apply_row(&file, row, &plan);
            result.unwrap_or_else(|rejection| RowResult::refused(self.in_stored_form(rejection)))
        };
        let results: Vec<RowResult> = rows.iter().map(&mut apply).collect();
        let refused = (0..).zip(&results).filter(|(_, it)| it.refusal.is_some());
        let refused: Vec<u32> = refused.map(|(index, _)| index).collect();
        file.applied_parts = part;
        let failed = results.iter().filter(|it| it.has_failed()).count();
        file.refused_rows =
            file.refused_rows.saturating_add(u32::try_from(failed).unwrap_or(u32::MAX));
        if part == file.uploaded_parts {
            file.state = FileState::Applied;
            self.remove(record::ApplyingFile(approval));
        }
        self.put(file.key(), file);
        self.change(record::FilePart(id, part), |stored| stored.results = results);
        self.record(ComplianceEvent::FilePartApplied { file: id, part, refused }, Vec::new());
    }

    /// Compares a row with the books, without regard to newer decisions.
    pub(super) fn check_row(
        &self,
        header: &FileHeader,
        row: &FirmRow,
        plan: &AllocationPlan,
    ) -> Result<RowResult, Rejection> {
        let known = self.account_with_code(&row.uscc);
        let account = || {
            known.ok_or_else(|| {
                let message = messages::unknown_credit_code(&row.uscc);
                Rejection::new(Reason::UnknownAccount, "uscc", message)
            })
        };
        let firm =
            || account().and_then(|it| self.check_own_firm(header.province, it).map(|()| it));
        match header.step {
            ComplianceStep::Emitters => self.check_emitter(header, row, known),
            ComplianceStep::PreAllocation => self.check_pre_allocation_row(header, row, firm()?),
            ComplianceStep::VerifiedEmissions => self.check_verified_row(header, row, firm()?),
            ComplianceStep::FinalAllocation => {
                self.check_final_allocation(header, row, firm()?, plan)
            }
            ComplianceStep::Deductions => {
                let account = firm()?;
                let changes = self.check_deduction(account, &deduction(header, row))?;
                let more = if changes { row.quantity.0 } else { 0 };
                let deduction_remaining =
                    Quantity(self.deduction_remaining(account).0.saturating_add(more));
                Ok(RowResult { deduction_remaining, ..RowResult::of(account, changes) })
            }
            ComplianceStep::Notices | ComplianceStep::Certificates => {
                self.check_document(header, row, firm()?)
            }
            // A firm that has moved is still decided by the province to which it applied.
            ComplianceStep::SurrenderDecisions => self.check_decision(header, row, account()?),
        }
    }

    fn apply_row(
        &mut self,
        file: &ComplianceFile,
        row: &FirmRow,
        plan: &AllocationPlan,
    ) -> Result<RowResult, Rejection> {
        let (header, mut result) = (&file.header, self.check_row_of(file, row, plan)?);
        if !result.changes {
            return Ok(result);
        }
        let account = match result.account {
            Some(account) => account,
            None => self.open_emitter(row)?,
        };
        match header.step {
            ComplianceStep::Emitters => self.apply_emitter(header, row, account)?,
            ComplianceStep::PreAllocation | ComplianceStep::FinalAllocation => {
                self.apply_allocation(header, row, account, &result)?;
            }
            ComplianceStep::VerifiedEmissions => {
                self.apply_verified_row(header, row, account)?;
                if result.corrects {
                    self.note_corrected_figures(account, header.year, file.id);
                }
            }
            ComplianceStep::Deductions => self.order_deduction(account, deduction(header, row)),
            ComplianceStep::Notices | ComplianceStep::Certificates => {
                self.issue_document(header, account)?
            }
            ComplianceStep::SurrenderDecisions => self.apply_decision(header, row)?,
        }
        result.account = Some(account);
        Ok(result)
    }
}

fn deduction(header: &FileHeader, row: &FirmRow) -> Deduction {
    Deduction {
        quantity: row.quantity,
        reason: row.reason.clone(),
        document: header.document.clone(),
    }
}
