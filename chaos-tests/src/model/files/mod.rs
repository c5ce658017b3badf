//! Compliance files as a list, from their upload to their last applied part.

mod allocations;
mod entitlements;
mod precedence;
mod rows;

use registry_ledger::{
    AccountId, CarriedSteps, ComplianceStep, ComplianceYear, FileCommand, FileHeader, FileState,
    FirmRow, InstrumentCode, Ledger, ProvinceCode, Reason,
};

use super::compare::{Difference, same};
use super::controls::recorded;
use super::{Model, Outcome, Planted, Refused, check_text, refuse};

use rows::{Booked, RowOutcome};

/// Everything that compliance files have recorded.
#[derive(Clone, Debug, Default)]
pub(super) struct FileBook {
    /// The files that were not discarded, the oldest first.
    pub(super) files: Vec<File>,
    /// The ids of the approved files, in the order of their approval.
    approved: Vec<u64>,
    corrections: Vec<precedence::Correction>,
    /// Every deduction that was ordered, with its document.
    deductions: Vec<(AccountId, i128, String)>,
    /// Every quantity that was withheld. It is negative if it went back on record.
    withheld: Vec<(AccountId, InstrumentCode, i128)>,
    final_allocations: Vec<(AccountId, InstrumentCode, i128)>,
    carried: Vec<CarriedSteps>,
    /// Every value of the recalled tonnes that do not count against a firm's allocation.
    uncounted: Vec<(AccountId, InstrumentCode, i128)>,
    /// The given and the withheld tonnes of every inheritance. They are negative for the sender.
    inherited: Vec<(AccountId, InstrumentCode, i128, i128)>,
    /// Every notice and certificate, with the number of the emissions that it was issued for.
    documents: Vec<(ComplianceStep, u64)>,
}

#[derive(Clone, Debug)]
pub(super) struct File {
    /// The number of an event. It is 0 until the command has ended.
    pub(super) id: u64,
    pub(super) header: FileHeader,
    pub(super) parts: Vec<Vec<FirmRow>>,
    /// The hash depends on the ledger's encoding, so the model reads it from the ledger.
    pub(super) rows_sha256: [u8; 32],
    /// The outcomes of the rows of each applied part.
    outcomes: Vec<Vec<RowOutcome>>,
}

impl File {
    pub(super) fn uploaded_rows(&self) -> usize {
        self.parts.iter().map(Vec::len).sum()
    }
}

pub(super) fn vintage_of(year: ComplianceYear) -> InstrumentCode {
    InstrumentCode::parse(&format!("CEA-{}", year.year())).expect("a year is a vintage")
}

impl Model {
    pub(super) fn decide_file(&mut self, command: &FileCommand) -> Outcome {
        match command {
            FileCommand::Begin(header) => self.begin_file(header)?,
            FileCommand::Upload { province, file, part, rows } => {
                self.upload(self.file_index(*province, *file)?, *part, rows)?;
            }
            FileCommand::Discard { province, file } => {
                let index = self.file_index(*province, *file)?;
                if self.files.approved.contains(file) {
                    return refuse(Reason::FileState, "file_id");
                }
                self.files.files.remove(index);
            }
            FileCommand::Approve { file, header, rows_sha256 } => {
                let found = &self.files.files[self.file_index(header.province, *file)?];
                if self.file_state(found) != FileState::Uploaded {
                    return refuse(Reason::FileState, "file_id");
                }
                if (&found.header, &found.rows_sha256) != (header, rows_sha256) {
                    return refuse(Reason::ContentMismatch, "file_id");
                }
                self.files.approved.push(*file);
            }
        }
        recorded()
    }

    fn file_index(&self, province: ProvinceCode, id: u64) -> Result<usize, Refused> {
        let mut all = self.files.files.iter();
        let found = all.position(|it| (it.header.province, it.id) == (province, id));
        found.ok_or((Reason::UnknownFile, "file_id".to_owned()))
    }

    pub(super) fn file_state(&self, file: &File) -> FileState {
        match self.files.approved.contains(&file.id) {
            true if file.outcomes.len() == file.parts.len() => FileState::Applied,
            true => FileState::Applying,
            false if file.uploaded_rows() == file.header.row_count as usize => FileState::Uploaded,
            false => FileState::Uploading,
        }
    }

    fn begin_file(&mut self, header: &FileHeader) -> Result<(), Refused> {
        check_text(&header.document, 200, "document")?;
        if !(1..=100_000).contains(&header.row_count) {
            return refuse(Reason::OutOfRange, "row_count");
        }
        if let Some(earlier) = self.files.files.iter().rfind(|it| it.header == *header) {
            let mut reasons = earlier.outcomes.iter().flatten().filter_map(|it| it.as_ref().err());
            let has_refusal = reasons.any(|it| it != Reason::FileState.code());
            if !has_refusal || self.file_state(earlier) != FileState::Applied {
                return Ok(());
            }
        }
        let own = self.files.files.iter().filter(|it| it.header.province == header.province);
        if own.filter(|it| !self.files.approved.contains(&it.id)).count() >= 8 {
            return refuse(Reason::TooManyFiles, "province");
        }
        let (header, parts, outcomes) = (header.clone(), Vec::new(), Vec::new());
        self.files.files.push(File { id: 0, header, parts, rows_sha256: [0; 32], outcomes });
        Ok(())
    }

    /// The workload's rows are well-formed, so only their number and their order are checked.
    fn upload(&mut self, index: usize, part: u32, rows: &[FirmRow]) -> Result<(), Refused> {
        let file = &self.files.files[index];
        if (1..).zip(&file.parts).any(|(number, stored)| number == part && stored == rows) {
            return Ok(());
        }
        if self.file_state(file) != FileState::Uploading || part as usize != file.parts.len() + 1 {
            return refuse(Reason::FileState, "part");
        }
        if rows.is_empty() {
            return refuse(Reason::FieldMissing, "rows");
        }
        if file.uploaded_rows() + rows.len() > file.header.row_count as usize {
            return refuse(Reason::TooLong, "rows");
        }
        for (number, row) in rows.iter().enumerate() {
            let mut earlier = file.parts.iter().flatten().chain(&rows[..number]);
            if earlier.any(|it| (&it.uscc, it.surrender) >= (&row.uscc, row.surrender)) {
                return refuse(Reason::Malformed, format!("rows[{number}].uscc"));
            }
        }
        self.files.files[index].parts.push(rows.to_vec());
        Ok(())
    }

    /// Returns the index of the file whose next part is due.
    pub(super) fn applying_file(&self) -> Option<usize> {
        self.files.approved.iter().find_map(|id| {
            let mut all = self.files.files.iter();
            all.position(|it| it.id == *id && it.outcomes.len() < it.parts.len())
        })
    }

    pub(super) fn apply_due_part(&mut self) {
        let Some(index) = self.applying_file() else { return };
        let file = self.files.files[index].clone();
        let mut outcomes = Vec::new();
        for row in &file.parts[file.outcomes.len()] {
            let is_stopped = outcomes.last().is_some_and(Result::is_err)
                && self.plants(Planted::RefusedRowStopsPart);
            outcomes.push(match is_stopped {
                true => Ok(Booked::default()),
                false => self.book_row_of(&file, row),
            });
        }
        self.files.files[index].outcomes.push(outcomes);
    }

    pub(super) fn learn_files(&mut self, ledger: &Ledger) {
        for file in self.files.files.iter_mut().filter(|it| it.outcomes.is_empty()) {
            let mut own = ledger.files_after(file.header.province, 0);
            if let Some(found) = own.rfind(|it| [0, it.id].contains(&file.id)) {
                (file.id, file.rows_sha256) = (found.id, found.rows_sha256);
            }
        }
    }
}

/// Compares the files, the result of each applied row, and each firm's remaining deduction.
pub(super) fn compare_files(model: &Model, ledger: &Ledger) -> Result<(), Difference> {
    for province in [11, 31, 42].into_iter().filter_map(ProvinceCode::from_code) {
        let own = model.files.files.iter().filter(|it| it.header.province == province);
        let expected: Vec<_> = own.map(|it| (it.id, &it.header, model.file_state(it))).collect();
        let found = ledger.files_after(province, 0).map(|it| (it.id, &it.header, it.state));
        same(|| format!("files of province {province}"), &expected, &found.collect())?;
    }
    for file in &model.files.files {
        for (part, expected) in (1..).zip(&file.outcomes) {
            let found = outcomes_in(ledger, file, part);
            same(|| format!("part {part} of file {}", file.id), expected, &found)?;
        }
    }
    entitlements::compare(model, ledger)?;
    // A review must show what a row would do. One row is enough, because a copy of the model is slow.
    if let Some(file) = model.files.files.iter().rfind(|it| it.outcomes.is_empty())
        && let Some(row) = file.parts.iter().flatten().next()
    {
        let expected = model.clone().book_row_of(file, row);
        let found = outcomes_in(ledger, file, 1);
        same(|| format!("review of file {}", file.id), &Some(&expected), &found.first())?;
    }
    for account in (1..=model.last_account().0).map(AccountId) {
        let found = ledger.deduction_remaining(account).0.into();
        same(|| format!("deduction of {}", account.0), &model.deduction_left(account), &found)?;
    }
    Ok(())
}

fn outcomes_in(ledger: &Ledger, file: &File, part: u32) -> Vec<RowOutcome> {
    let view = ledger.file_part(file.header.province, file.id, part);
    let results = view.into_iter().flat_map(|it| it.rows).map(|it| it.result);
    results
        .map(|it| match it.refusal {
            Some((reason, _)) => Err(reason),
            None => Ok(Booked {
                changes: it.changes,
                allocated: it.allocated.0.into(),
                withheld: it.withheld.0.into(),
                recalled: it.recalled.0.into(),
                pending: it.recall_pending.0.into(),
            }),
        })
        .collect()
}
