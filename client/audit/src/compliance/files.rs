//! Audits compliance files: their upload, their approval, and the order in which their parts are
//! applied.

mod effects;
mod part;
mod precedence;

use std::collections::{BTreeMap, BTreeSet};

use prost::Message as _;
use registry_proto::registry as proto;
use registry_wording::text;
use sha2::{Digest as _, Sha256};

use self::part::OpenPart;
use crate::auditor::Auditor;
use crate::controls::actors::{by_role, institution, is_officer};
use crate::controls::awaited::Awaited;
use crate::finding::{CheckResult, Violation, between, label, same, same_hash};
use crate::journal::bytes::Wire as _;
use crate::journal::code::ComplianceStep;
use crate::journal::compliance_file::{FileHeader, FirmRow};
use crate::journal::event::{Event, EventKind};
use crate::state::stored_books::kept;

/// Maximum number of rows in a part.
const MAX_PART_ROWS: usize = 200;

/// The compliance files that are neither discarded nor completely applied.
#[derive(Clone, Debug, Default)]
pub(crate) struct Files {
    /// The files that await rows or their approval, by number.
    unapproved: BTreeMap<u64, File>,
    /// The approved files with their numbers, in the order in which they must be applied.
    approved: Vec<(u64, File)>,
    /// The credit codes of imported accounts, as inferred from the rows that were applied to them.
    imported_codes: BTreeMap<u64, String>,
    /// The rows that were booked while an older file was unfinished, by credit code and file.
    overtaking_rows: BTreeMap<(String, u64), (FileHeader, FirmRow)>,
    /// The events at which verified figures were last corrected, by account and year: the decision
    /// and the booking.
    corrections: BTreeMap<(u64, u64), (u64, u64)>,
    /// The part whose effects are being read.
    part: Option<OpenPart>,
}

kept!(Files: unapproved, approved, imported_codes, overtaking_rows, corrections; without part);

#[derive(Clone, Debug)]
struct File {
    header: FileHeader,
    /// The rows of each part. The rows of a part are dropped when the part is applied.
    parts: Vec<Vec<FirmRow>>,
    applied_parts: u32,
}

kept!(File: header, parts, applied_parts);

impl File {
    fn row_count(&self) -> u64 {
        self.parts.iter().map(|rows| rows.len() as u64).sum()
    }

    fn add_part(&mut self, part: u32, rows: &[FirmRow]) -> CheckResult {
        same("number of a new part of the file", self.parts.len() as u64 + 1, part.into())?;
        between("number of rows in the part", (1, MAX_PART_ROWS), rows.len())?;
        let previous = self.parts.last().and_then(|rows| rows.last());
        let keys = previous.into_iter().chain(rows).map(|row| (&row.uscc, row.surrender));
        let is_sorted = keys.is_sorted_by(|one, next| one < next);
        same("whether the rows are sorted and free of duplicates", true, is_sorted)?;
        let is_decision = self.header.step == ComplianceStep::SurrenderDecisions;
        let is_fitting = rows.iter().all(|row| (row.surrender != 0) == is_decision);
        same("whether exactly the rows of surrender decisions name a surrender", true, is_fitting)?;
        self.parts.push(rows.to_vec());
        between("number of rows in the file", (1, self.header.row_count.into()), self.row_count())
    }

    /// Returns the hash of the only proposal that describes this file and its rows.
    fn proposal_sha256(&self, file_id: u64) -> [u8; 32] {
        let rows_sha256 = self.parts.iter().fold([0; 32], |hash: [u8; 32], rows| {
            let mut bytes = hash.to_vec();
            rows.put(&mut bytes);
            Sha256::digest(bytes).into()
        });
        let FileHeader { province, step, year, document, file_sha256, row_count } =
            self.header.clone();
        let mut step_code = Vec::new();
        step.put(&mut step_code);
        let header = proto::FileHeader {
            province: province.into(),
            step: step_code.first().map_or(0, |code| (*code).into()),
            year: u32::try_from(year).unwrap_or(u32::MAX),
            document,
            file_sha256: file_sha256.to_vec().into(),
            row_count,
        };
        let rows_sha256 = rows_sha256.to_vec().into();
        let approval = proto::FileApproval { file_id, header: Some(header), rows_sha256 };
        let command = Some(proto::controlled_command::Command::FileApproval(approval));
        Sha256::digest(proto::ControlledCommand { command }.encode_to_vec()).into()
    }
}

impl Files {
    /// Returns the province of the file whose part is being applied, if any.
    pub(crate) fn applying_for(&self) -> Option<u8> {
        self.part.as_ref().map(|part| part.header.province)
    }

    /// Checks an account's credit code against the code of the rows that were applied to it. The
    /// events do not state the code of an imported account, so this check has to come later.
    pub(crate) fn check_imported_code(&self, account: u64, uscc: &str) -> CheckResult {
        let Some(in_rows) = self.imported_codes.get(&account) else { return Ok(()) };
        same(label!("credit code of account {account}"), in_rows.as_str(), uscc)
    }

    /// Forgets the inferred code of an account whose code an event now states.
    pub(crate) fn rename(&mut self, account: u64, former_uscc: &str) -> CheckResult {
        self.check_imported_code(account, former_uscc)?;
        self.imported_codes.remove(&account);
        Ok(())
    }

    /// Checks that no part is still being applied at the end of a log entry.
    pub(crate) fn check_no_open_part(&self) -> CheckResult {
        match self.part {
            None => Ok(()),
            Some(_) => {
                Err(Violation::new("required follow-up event", "FilePartApplied", "nothing"))
            }
        }
    }

    fn take_unapproved(&mut self, number: u64) -> CheckResult<File> {
        let none = || Violation::new("compliance file", "a file that awaits its approval", number);
        self.unapproved.remove(&number).ok_or_else(none)
    }

    /// Records an approval, and returns the checker's event that must follow.
    fn approve(&mut self, number: u64) -> CheckResult<Awaited> {
        let file = self.take_unapproved(number)?;
        same("number of rows in the file", file.header.row_count.into(), file.row_count())?;
        let awaited = Awaited::FileApproval {
            province: file.header.province,
            only_province: file.header.step == ComplianceStep::SurrenderDecisions,
            content_sha256: file.proposal_sha256(number),
        };
        self.approved.push((number, file));
        Ok(awaited)
    }

    /// Begins the next part of the file that was approved first.
    fn start_part(&mut self, event: &Event, number: u64, part: u32) -> CheckResult {
        let first = self.approved.first_mut().filter(|(first, _)| *first == number);
        let Some((_, file)) = first else {
            let expected = "the unfinished file that was approved first";
            return Err(Violation::new("compliance file", expected, number));
        };
        file.applied_parts += 1;
        same("part of the file that is applied next", file.applied_parts, part)?;
        let rows = file.parts.get_mut(part as usize - 1).map(std::mem::take).unwrap_or_default();
        self.part = Some(OpenPart::new(event, (number, part), file.header.clone(), rows));
        if part as usize >= file.parts.len() {
            self.approved.remove(0);
        }
        Ok(())
    }
}

impl Auditor {
    /// Checks an event about a compliance file itself (event kinds 204 to 209), and returns the
    /// approval that must follow it.
    pub(crate) fn take_file(&mut self, event: &Event) -> CheckResult<Option<Awaited>> {
        let files = &mut self.compliance.files;
        match &event.what {
            EventKind::FileBegun { header } => {
                by_uploader(event, header)?;
                between("number of rows in the file", (1, u32::MAX), header.row_count)?;
                let file = File { header: header.clone(), parts: Vec::new(), applied_parts: 0 };
                files.unapproved.insert(self.cluster.ids.id_of(event), file);
            }
            EventKind::FilePartUploaded { file: number, part, rows } => {
                let mut file = files.take_unapproved(*number)?;
                by_uploader(event, &file.header)?;
                file.add_part(*part, rows)?;
                files.unapproved.insert(*number, file);
            }
            EventKind::FileDiscarded { file } => {
                by_uploader(event, &files.take_unapproved(*file)?.header)?;
            }
            EventKind::FileApproved { file } => return files.approve(*file).map(Some),
            EventKind::FilePartStarted { file, part } => {
                by_role(event, "node")?;
                files.start_part(event, *file, *part)?;
            }
            EventKind::FilePartApplied { file, part, refused } => {
                let is_sorted = refused.is_sorted_by(|one, next| one < next);
                same("whether the rows are sorted and free of duplicates", true, is_sorted)?;
                let refused: BTreeSet<u32> = refused.iter().copied().collect();
                self.finish_part(event, (*file, *part), &refused)?;
            }
            _ => {}
        }
        Ok(None)
    }

    /// Checks that the proposal which approves a file describes the uploaded header and rows.
    /// Called before the approval closes the proposal.
    pub(crate) fn check_approved_rows(
        &self,
        proposal: u64,
        awaited: Option<&Awaited>,
    ) -> CheckResult {
        match (awaited, self.proposals.content_sha256(proposal)) {
            (Some(Awaited::FileApproval { content_sha256, .. }), Some(proposed)) => {
                same_hash("hash of the proposal for the uploaded rows", content_sha256, &proposed)
            }
            _ => Ok(()),
        }
    }
}

fn by_uploader(event: &Event, header: &FileHeader) -> CheckResult {
    let province = format!("province/{}", header.province);
    match is_officer(&event.actor) || institution(&event.actor) == province {
        true => Ok(()),
        false => Err(Violation::new("actor", text!("{province} or an officer"), &event.actor)),
    }
}
