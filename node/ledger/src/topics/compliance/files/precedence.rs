//! Keeps an older file from undoing a newer decision, whatever the order of their approvals.
//!
//! Precedence is decided row by row, so a file about some firms never cancels the rows of other firms.

use std::borrow::Cow;
use std::collections::BTreeMap;

use super::{ComplianceFile, ComplianceStep, FileState, FirmRow, RowResult};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::AccountId;
use crate::base::validation::text::comparable;
use crate::ledger::Ledger;
use crate::replay::OldRule;
use crate::topics::compliance::{ComplianceYear, QUANTITY, messages, record};
use crate::topics::emissions::{AllocationPlan, Installation};

/// The reason code of a superseded row. No other refusal of a row has this code.
const SUPERSEDED: Reason = Reason::FileState;

/// A row together with its file.
pub(super) struct FiledRow<'a> {
    pub(super) file: &'a ComplianceFile,
    pub(super) row: Cow<'a, FirmRow>,
    /// `None` until the row's part is applied.
    pub(super) result: Option<Cow<'a, RowResult>>,
}

impl FiledRow<'_> {
    pub(super) fn is_booked(&self) -> bool {
        self.result.as_ref().is_some_and(|it| it.refusal.is_none())
    }

    /// Returns whether another row of the same firm and step would overwrite this row's figures.
    pub(super) fn contradicts(&self, other: &FirmRow) -> bool {
        let own = &*self.row;
        match self.file.header.step {
            ComplianceStep::Emitters => {
                let keyed = |it: &Installation| {
                    (comparable(&it.name), (it.class, it.capacity, it.is_retired))
                };
                let listed: BTreeMap<_, _> = own.installations.iter().map(keyed).collect();
                let mut others = other.installations.iter().map(keyed);
                others.any(|(name, values)| listed.get(&name).is_some_and(|it| *it != values))
            }
            ComplianceStep::PreAllocation
            | ComplianceStep::VerifiedEmissions
            | ComplianceStep::FinalAllocation => {
                (own.quantity, own.report_sha256, &own.verified)
                    != (other.quantity, other.report_sha256, &other.verified)
            }
            ComplianceStep::Deductions
            | ComplianceStep::Notices
            | ComplianceStep::SurrenderDecisions
            | ComplianceStep::Certificates => false,
        }
    }
}

impl RowResult {
    /// Returns whether the row is refused for a cause that somebody must remove. A superseded row is
    /// only skipped.
    pub(super) fn has_failed(&self) -> bool {
        self.refusal.as_ref().is_some_and(|(reason, _)| reason != SUPERSEDED.code())
    }
}

impl Ledger {
    /// Returns the result that a row of a file would have now.
    pub(super) fn check_row_of(
        &self,
        file: &ComplianceFile,
        row: &FirmRow,
        plan: &AllocationPlan,
    ) -> Result<RowResult, Rejection> {
        let header = &file.header;
        if !self.replays(OldRule::SupersededFiguresCount) {
            self.check_newer_files(file, row)?;
        }
        let result = self.check_row(header, row, plan)?;
        let (decided, booked) =
            result.account.map_or((0, 0), |it| self.last_correction(it, header.year));
        if header.step == ComplianceStep::VerifiedEmissions && decided > file.id && result.changes {
            return Err(Rejection::new(SUPERSEDED, QUANTITY, messages::row_precedes_correction()));
        }
        if header.step == ComplianceStep::FinalAllocation && booked > file.id {
            let message = messages::allocation_precedes_correction();
            return Err(Rejection::new(Reason::EmissionsSuperseded, QUANTITY, message));
        }
        Ok(result)
    }

    fn check_newer_files(&self, file: &ComplianceFile, row: &FirmRow) -> Result<(), Rejection> {
        let mut newer = self.related_rows(file, row, file.id).filter(FiledRow::is_booked);
        let refusal = if file.header.step == ComplianceStep::Emitters {
            // Skipping the row would lose the installations that only the older list has.
            let found = newer.find(|it| it.contradicts(row));
            found.map(|it| (Reason::FiguresDiffer, messages::list_superseded(it.file.id)))
        } else {
            let found = newer.next().filter(|it| it.contradicts(row));
            found.map(|it| (SUPERSEDED, messages::row_superseded(it.file.id)))
        };
        refusal.map_or(Ok(()), |(reason, message)| Err(Rejection::new(reason, "uscc", message)))
    }

    /// Returns the id of a newer file that awaits its approval and contradicts the row.
    pub(super) fn waiting_successor(&self, file: &ComplianceFile, row: &FirmRow) -> Option<u64> {
        self.waiting_rival(file, row, file.id)
    }

    /// Returns the id of the newest file above `after` that awaits its approval and contradicts the
    /// row. A file that precedes a booked row of the firm is already superseded, and does not count.
    pub(super) fn waiting_rival(
        &self,
        file: &ComplianceFile,
        row: &FirmRow,
        after: u64,
    ) -> Option<u64> {
        if self.replays(OldRule::SupersededFiguresCount) {
            return None;
        }
        // A list of emitters may name only some of a firm's installations.
        let is_partial = file.header.step == ComplianceStep::Emitters;
        self.related_rows(file, row, after)
            .take_while(|it| is_partial || !it.is_booked())
            .find(|it| it.file.state == FileState::Uploaded && it.contradicts(row))
            .map(|it| it.file.id)
    }

    /// Iterates over the rows about the same firm, step and year in the province's files with ids
    /// above `after`, newest first. Installations belong to no year.
    pub(super) fn related_rows<'a>(
        &'a self,
        file: &'a ComplianceFile,
        row: &'a FirmRow,
        after: u64,
    ) -> impl Iterator<Item = FiledRow<'a>> {
        let (step, year) = (file.header.step, file.header.year);
        let files = self.files_after(file.header.province, after).rev().filter(move |it| {
            it.header.step == step && (it.header.year == year || step == ComplianceStep::Emitters)
        });
        files.filter_map(move |it| self.find_row(it, &row.uscc, row.surrender))
    }

    /// Finds a row by binary search, since a file's rows are sorted across its parts.
    pub(super) fn find_row<'a>(
        &'a self,
        file: &'a ComplianceFile,
        uscc: &str,
        surrender: u64,
    ) -> Option<FiledRow<'a>> {
        let (mut first, mut last) = (1_u32, file.uploaded_parts);
        while first <= last {
            let middle = first.midpoint(last);
            let part = self.stored_part(file.id, middle)?;
            match part
                .rows
                .binary_search_by(|it| (it.uscc.as_str(), it.surrender).cmp(&(uscc, surrender)))
            {
                Ok(index) => {
                    let row = Cow::Owned(part.rows.get(index)?.clone());
                    let result = part.results.get(index).cloned().map(Cow::Owned);
                    return Some(FiledRow { file, row, result });
                }
                Err(0) => last = middle.saturating_sub(1),
                Err(_) => first = middle.saturating_add(1),
            }
        }
        None
    }

    /// Returns when a firm's verified figures were last corrected, on the scale of files' ids: the
    /// decision and the booking. Both are 0 if no correction is on record.
    pub(super) fn last_correction(&self, account: AccountId, year: ComplianceYear) -> (u64, u64) {
        self.compliance.last_corrections.get(&(account, year.into())).copied().unwrap_or_default()
    }

    pub(in crate::topics::compliance) fn note_corrected_figures(
        &mut self,
        account: AccountId,
        year: ComplianceYear,
        decided: u64,
    ) {
        if !self.replays(OldRule::SupersededFiguresCount) {
            self.put(record::LastCorrection(account, year.into()), (decided, self.next_id()));
        }
    }
}
