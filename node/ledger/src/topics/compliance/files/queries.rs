//! Queries of compliance files.

use super::{ComplianceFile, FirmRow, RowResult};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::Quantity;
use crate::ledger::Ledger;
use crate::topics::compliance::{ProvinceCode, QUANTITY, messages};

/// A row with its result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CheckedRow {
    pub row: FirmRow,
    /// The name of the account with the row's credit code, if it is the province's firm.
    pub firm_name: String,
    pub result: RowResult,
}

/// The rows of one part of a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FilePartView {
    /// False if the results are those that the rows would have now.
    pub is_applied: bool,
    pub rows: Vec<CheckedRow>,
}

impl Ledger {
    /// Iterates over a province's files with ids above `after`, oldest first.
    pub fn files_after(
        &self,
        province: ProvinceCode,
        after: u64,
    ) -> impl DoubleEndedIterator<Item = &ComplianceFile> {
        let key = |id| (province.code().into(), id);
        self.compliance.files.range(key(after.saturating_add(1))..=key(u64::MAX)).map(|(_, it)| it)
    }

    /// # Errors
    /// Rejects with `UNKNOWN_FILE` if the province has no such file.
    pub fn compliance_file(
        &self,
        province: ProvinceCode,
        id: u64,
    ) -> Result<&ComplianceFile, Rejection> {
        self.compliance.files.get(&(province.code().into(), id)).ok_or_else(|| {
            let message = messages::unknown_file(province, id);
            Rejection::new(Reason::UnknownFile, "file_id", message)
        })
    }

    /// Returns a part's rows, with their results or with the results that they would have now.
    ///
    /// # Errors
    /// Rejects with `UNKNOWN_FILE` if the province has no such file, or the file has no such part.
    pub fn file_part(
        &self,
        province: ProvinceCode,
        id: u64,
        part: u32,
    ) -> Result<FilePartView, Rejection> {
        let file = self.compliance_file(province, id)?;
        let Some(stored) = self.stored_part(id, part) else {
            return Err(Rejection::new(
                Reason::UnknownFile,
                "part",
                messages::unknown_file_part(id, part),
            ));
        };
        let plan = self.allocation_plan(file.header.year);
        let checked = |(index, row): (usize, &FirmRow)| {
            let now = || self.check_row_of(file, row, &plan).unwrap_or_else(RowResult::refused);
            let own = self
                .account_with_code(&row.uscc)
                .filter(|it| self.province_of(*it) == Some(province));
            CheckedRow {
                row: row.clone(),
                firm_name: own
                    .and_then(|it| self.account_at(it))
                    .map(|it| it.name.to_string())
                    .unwrap_or_default(),
                result: stored.results.get(index).cloned().unwrap_or_else(now),
            }
        };
        let rows = stored.rows.iter().enumerate().map(checked).collect();
        Ok(FilePartView { is_applied: !stored.results.is_empty(), rows })
    }

    /// Checks one part of a file before its approval. `needed` is what the earlier parts take from the
    /// province's account, and the result is that quantity including this part.
    ///
    /// Checking a whole file in the approval's log entry would delay trades. The node that receives
    /// the approval therefore calls this for one part after another.
    ///
    /// # Errors
    /// Rejects with `ROWS_REFUSED` if a row would be refused or contradicts a newer file that awaits
    /// its approval, and with `INSUFFICIENT_HOLDING` if the province holds too little for the parts so far.
    pub fn check_part_for_approval(
        &self,
        province: ProvinceCode,
        id: u64,
        part: u32,
        mut needed: Quantity,
    ) -> Result<Quantity, Rejection> {
        let file = self.compliance_file(province, id)?;
        for CheckedRow { row, result, .. } in self.file_part(province, id, part)?.rows {
            if result.has_failed()
                && let Some((reason, _)) = result.refusal
            {
                let message = messages::row_refused(row.line, id, reason);
                return Err(Rejection::new(Reason::RowsRefused, "file_id", message));
            }
            if result.changes
                && let Some(newer) = self.waiting_successor(file, &row)
            {
                let message = messages::newer_file_waits(row.line, newer);
                return Err(Rejection::new(Reason::RowsRefused, "file_id", message));
            }
            needed.0 = needed.0.saturating_add(result.allocated.0);
        }
        let vintage = file.header.year.vintage();
        if needed.0 > 0 && self.holding_of(self.own_account(province)?, vintage).registered < needed
        {
            let message = messages::file_exceeds_holding(id, vintage, province);
            return Err(Rejection::new(Reason::InsufficientHolding, QUANTITY, message));
        }
        Ok(needed)
    }
}
