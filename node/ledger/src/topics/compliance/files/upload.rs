//! Beginning, uploading, discarding and approving a compliance file.

use std::sync::Arc;

use super::{
    ComplianceFile, ComplianceStep, FILE_LINES_LIMIT, FileHeader, FilePart, FileState, FirmRow,
    OPEN_FILES_LIMIT, PART_INSTALLATIONS_LIMIT, PART_ROWS_LIMIT,
};
use crate::base::collections::sha256::Sha256;
use crate::base::encoding::codec::Writer;
use crate::base::encoding::stored::Stored as _;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::Quantity;
use crate::base::uscc;
use crate::base::validation::text;
use crate::journal::EventKind;
use crate::ledger::Ledger;
use crate::market_receipt::MarketReceipt;
use crate::receipt::Receipt;
use crate::topics::compliance::{ComplianceEvent, ProvinceCode, QUANTITY, messages, record};
use crate::topics::emissions::INSTALLATIONS_LIMIT;

const FILE: &str = "file_id";
/// A row's quantity must be below this, which is more than the whole country emits in a year.
const QUANTITY_LIMIT: i64 = 100_000_000_000;

fn receipt(file: u64) -> Receipt {
    MarketReceipt::Recorded { event: file }.into()
}

impl Ledger {
    pub(super) fn begin_file(
        &mut self,
        actor: &str,
        header: &FileHeader,
    ) -> Result<Receipt, Rejection> {
        text::check_line(&header.document, "document")?;
        if !(1..=FILE_LINES_LIMIT).contains(&header.row_count) {
            let message = messages::file_row_count(FILE_LINES_LIMIT);
            return Err(Rejection::new(Reason::OutOfRange, "row_count", message));
        }
        let own = || self.files_after(header.province, 0);
        // A file with refused rows may be sent again, once their causes are removed.
        let same = own().rfind(|it| it.header == *header);
        if let Some(file) = same.filter(|it| it.state != FileState::Applied || it.refused_rows == 0)
        {
            return Ok(receipt(file.id));
        }
        if own().filter(|it| it.is_open()).count() >= OPEN_FILES_LIMIT {
            let message = messages::too_many_files(header.province, OPEN_FILES_LIMIT);
            return Err(Rejection::new(Reason::TooManyFiles, "province", message));
        }

        let file = ComplianceFile {
            id: self.next_id(),
            header: header.clone(),
            state: FileState::Uploading,
            uploaded_parts: 0,
            uploaded_rows: 0,
            lines: 0,
            rows_sha256: [0; 32],
            applied_parts: 0,
            refused_rows: 0,
            uploader: actor.to_owned(),
            begun_at: self.now(),
        };
        self.put(file.key(), file);
        Ok(self.record_creation(ComplianceEvent::FileBegun { header: header.clone() }))
    }

    pub(super) fn upload_part(
        &mut self,
        province: ProvinceCode,
        id: u64,
        part: u32,
        rows: &[FirmRow],
    ) -> Result<Receipt, Rejection> {
        let mut file = self.compliance_file(province, id)?.clone();
        if self.stored_part(id, part).is_some_and(|stored| stored.rows == rows) {
            return Ok(receipt(id));
        }
        let next = file.uploaded_parts.saturating_add(1);
        if file.state != FileState::Uploading || part != next {
            let message = messages::part_out_of_order(
                id,
                file.uploaded_parts,
                file.uploaded_rows,
                file.header.row_count,
            );
            return Err(Rejection::new(Reason::FileState, "part", message));
        }
        file.count_rows(rows)?;
        let last_part = self.stored_part(id, file.uploaded_parts);
        let mut previous = last_part.as_ref().and_then(|it| it.rows.last());
        for (index, row) in rows.iter().enumerate() {
            let checked = row.check(file.header.step).and_then(|()| row.check_follows(previous));
            checked.map_err(|refused| refused.inside(&format!("rows[{index}]")))?;
            previous = Some(row);
        }

        let (rows, mut encoded) = (rows.to_vec(), Writer::new());
        rows.write(&mut encoded);
        file.rows_sha256 =
            Sha256::new_with_prefix(file.rows_sha256).chain_update(encoded.finish()).finalize();
        file.uploaded_parts = part;
        if file.uploaded_rows == file.header.row_count {
            file.state = FileState::Uploaded;
        }
        self.put(file.key(), file);
        self.put(record::FilePart(id, part), FilePart { rows: rows.clone(), results: Vec::new() });
        self.record(ComplianceEvent::FilePartUploaded { file: id, part, rows }, Vec::new());
        Ok(receipt(id))
    }

    pub(super) fn stored_part(&self, file: u64, part: u32) -> Option<Arc<FilePart>> {
        self.compliance.file_parts.find(record::FilePart(file, part))
    }

    pub(super) fn discard_file(
        &mut self,
        province: ProvinceCode,
        id: u64,
    ) -> Result<Receipt, Rejection> {
        let file = self.compliance_file(province, id)?;
        if !file.is_open() {
            let message = messages::approved_file_kept(id);
            return Err(Rejection::new(Reason::FileState, FILE, message));
        }
        let (key, parts) = (file.key(), file.uploaded_parts);

        self.remove(key);
        (1..=parts).for_each(|part| self.remove(record::FilePart(id, part)));
        self.record(ComplianceEvent::FileDiscarded { file: id }, Vec::new());
        Ok(receipt(id))
    }

    pub(super) fn approve_file(
        &mut self,
        id: u64,
        header: &FileHeader,
        rows_sha256: &[u8; 32],
    ) -> Result<Receipt, Rejection> {
        let file = self.compliance_file(header.province, id)?;
        if file.state != FileState::Uploaded {
            let message = match file.is_open() {
                true => messages::file_incomplete(id),
                false => messages::file_already_approved(id),
            };
            return Err(Rejection::new(Reason::FileState, FILE, message));
        }
        if file.header != *header || file.rows_sha256 != *rows_sha256 {
            let message = messages::file_differs_from_proposal(id);
            return Err(Rejection::new(Reason::ContentMismatch, FILE, message));
        }

        self.change(file.key(), |file| file.state = FileState::Applying);
        self.put(record::ApplyingFile(self.next_event()), (header.province, id));
        Ok(self.record_decision(
            EventKind::Compliance(ComplianceEvent::FileApproved { file: id }),
            Vec::new(),
        ))
    }
}

impl ComplianceFile {
    pub(super) fn key(&self) -> record::ComplianceFile {
        record::ComplianceFile(self.header.province.code().into(), self.id)
    }

    fn is_open(&self) -> bool {
        matches!(self.state, FileState::Uploading | FileState::Uploaded)
    }

    /// Adds a part's rows to the file's counts, and rejects a part that exceeds a limit.
    fn count_rows(&mut self, rows: &[FirmRow]) -> Result<(), Rejection> {
        let installations =
            |row: &FirmRow| row.installations.len().saturating_add(row.verified.len());
        let count = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
        let lines: usize = rows.iter().map(|row| installations(row).max(1)).sum();
        self.uploaded_rows = self.uploaded_rows.saturating_add(count(rows.len()));
        self.lines = self.lines.saturating_add(count(lines));
        let refuse = |reason, message| Err(Rejection::new(reason, "rows", message));
        if rows.is_empty() {
            return refuse(Reason::FieldMissing, messages::rows_missing());
        }
        if rows.len() > PART_ROWS_LIMIT
            || rows.iter().map(installations).sum::<usize>() > PART_INSTALLATIONS_LIMIT
            || rows.iter().any(|row| installations(row) > INSTALLATIONS_LIMIT)
        {
            let message = messages::part_too_large(
                PART_ROWS_LIMIT,
                PART_INSTALLATIONS_LIMIT,
                INSTALLATIONS_LIMIT,
            );
            return refuse(Reason::TooLong, message);
        }
        if self.uploaded_rows > self.header.row_count || self.lines > FILE_LINES_LIMIT {
            let message = messages::part_exceeds_file(self.header.row_count, FILE_LINES_LIMIT);
            return refuse(Reason::TooLong, message);
        }
        Ok(())
    }
}

impl FirmRow {
    /// Checks that the row has the fields that its step needs, and no others.
    fn check(&self, step: ComplianceStep) -> Result<(), Rejection> {
        uscc::check(&self.uscc)?;
        let mut unused = Self { line: 0, uscc: String::new(), ..self.clone() };
        let mut smallest = 0;
        match step {
            ComplianceStep::Emitters => {
                text::check_line(&self.name, "name")?;
                self.check_representative()?;
                (unused.name, unused.installations) = Default::default();
                (unused.signing_key, unused.representative) = Default::default();
            }
            ComplianceStep::VerifiedEmissions => {
                require(self.report_sha256.is_some(), "report_sha256")?;
                (unused.report_sha256, unused.verified) = Default::default();
            }
            ComplianceStep::Deductions => {
                require(self.quantity.0 != 0, QUANTITY)?;
                text::check_line(&self.reason, "reason")?;
                (smallest, unused.reason) = (-QUANTITY_LIMIT, String::new());
            }
            ComplianceStep::SurrenderDecisions => {
                require(self.surrender != 0, "surrender_id")?;
                if !self.reason.is_empty() {
                    text::check_line(&self.reason, "reason")?;
                }
                (unused.surrender, unused.reason) = Default::default();
            }
            ComplianceStep::PreAllocation
            | ComplianceStep::FinalAllocation
            | ComplianceStep::Notices
            | ComplianceStep::Certificates => {}
        }
        if !(smallest..QUANTITY_LIMIT).contains(&self.quantity.0) {
            let message = messages::figure_out_of_range(QUANTITY, smallest, QUANTITY_LIMIT);
            return Err(Rejection::new(Reason::OutOfRange, QUANTITY, message));
        }
        if step != ComplianceStep::Emitters {
            unused.quantity = Quantity(0);
        }
        if unused != Self::default() {
            let message = messages::row_field_unused();
            return Err(Rejection::new(Reason::Malformed, "uscc", message));
        }
        Ok(())
    }

    fn check_representative(&self) -> Result<(), Rejection> {
        if self.representative.is_empty() {
            return Ok(());
        }
        require(self.signing_key.is_some(), "signing_key")?;
        let is_plain =
            self.representative.bytes().all(|it| it.is_ascii_alphanumeric() || it == b'-');
        if is_plain && self.representative.len() <= 64 {
            return Ok(());
        }
        let message = messages::invalid_representative();
        Err(Rejection::new(Reason::Malformed, "representative", message))
    }

    /// Checks the order of the rows. It ensures that no firm appears twice, so that each row can be
    /// checked on its own.
    fn check_follows(&self, previous: Option<&Self>) -> Result<(), Rejection> {
        if previous.is_none_or(|it| (&it.uscc, it.surrender) < (&self.uscc, self.surrender)) {
            return Ok(());
        }
        let message = messages::rows_out_of_order(&self.uscc);
        Err(Rejection::new(Reason::Malformed, "uscc", message))
    }
}

fn require(is_given: bool, field: &str) -> Result<(), Rejection> {
    match is_given {
        true => Ok(()),
        false => Err(Rejection::new(Reason::FieldMissing, field, messages::field_missing(field))),
    }
}
