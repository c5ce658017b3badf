//! An older file never undoes a newer file or a correction.

use registry_ledger::{AccountId, ComplianceStep as Step, ComplianceYear, FirmRow, Reason};

use super::File;
use super::rows::RowOutcome;
use crate::model::Model;
use crate::model::controls::is_same_document;

/// A correction of a firm's verified figures.
#[derive(Clone, Debug)]
pub(super) struct Correction {
    subject: (AccountId, ComplianceYear),
    /// The file that made the correction, or `None` for a single command.
    by_file: Option<u64>,
    /// The files that had begun by then.
    existing_files: Vec<u64>,
}

impl Model {
    pub(in crate::model) fn remember_correction(
        &mut self,
        subject: (AccountId, ComplianceYear),
        by_file: Option<u64>,
    ) {
        let existing_files = self.files.files.iter().map(|it| it.id).collect();
        self.files.corrections.push(Correction { subject, by_file, existing_files });
    }

    pub(super) fn book_row_of(&mut self, file: &File, row: &FirmRow) -> RowOutcome {
        let header = &file.header;
        if let Some(reason) = self.conflict_with_newer_file(file, row) {
            return Err(reason.code().to_owned());
        }
        let mut ids = (1..).map(AccountId).zip(&self.accounts);
        let firm = ids.find(|(_, it)| it.uscc == row.uscc).map(|(id, _)| id);
        let Some(firm) = firm.filter(|it| self.counting(*it, header.year).is_some()) else {
            return self.book_row(header, row);
        };
        let is_verification = header.step == Step::VerifiedEmissions;
        let last = self.files.corrections.iter().rfind(|it| it.subject == (firm, header.year));
        if let Some(correction) = last.filter(|it| it.existing_files.contains(&file.id)) {
            let trial = self.clone().book_row(header, row)?;
            if header.step == Step::FinalAllocation {
                return Err(Reason::EmissionsSuperseded.code().to_owned());
            }
            if is_verification && trial.changes && correction.by_file.is_none_or(|id| id > file.id)
            {
                return Err(Reason::FileState.code().to_owned());
            }
        }
        let booked = self.book_row(header, row)?;
        if is_verification && booked.changes {
            self.remember_correction((firm, header.year), Some(file.id));
        }
        Ok(booked)
    }

    fn conflict_with_newer_file(&self, file: &File, row: &FirmRow) -> Option<Reason> {
        let (own, mut booked) = (&file.header, Vec::new());
        for newer in self.files.files.iter().filter(|it| it.id > file.id) {
            let is_of_year = newer.header.year == own.year || own.step == Step::Emitters;
            if is_of_year && (newer.header.province, newer.header.step) == (own.province, own.step)
            {
                let rows = newer.parts.iter().flatten().zip(newer.outcomes.iter().flatten());
                booked
                    .extend(rows.filter(|it| it.0.uscc == row.uscc && it.1.is_ok()).map(|it| it.0));
            }
        }
        match own.step {
            Step::Emitters => {
                let differs = booked.iter().flat_map(|it| &it.installations).any(|new| {
                    row.installations.iter().any(|old| {
                        is_same_document(&old.name, &new.name)
                            && (old.class, old.capacity, old.is_retired)
                                != (new.class, new.capacity, new.is_retired)
                    })
                });
                differs.then_some(Reason::FiguresDiffer)
            }
            Step::PreAllocation | Step::VerifiedEmissions | Step::FinalAllocation => {
                let newest = FirmRow { line: row.line, ..booked.pop()?.clone() };
                (newest != *row).then_some(Reason::FileState)
            }
            _ => None,
        }
    }
}
