//! Compliance files. Most are for the same few firms, so that the steps of a year build on each other.

use registry_ledger::{
    AccountId, AccountKind, Command, ComplianceCommand, ComplianceStep as Step, ComplianceYear,
    FileCommand, FileHeader, FileState, FirmRow, ProvinceCode, Quantity, SurrenderState,
};

use super::compliance::registered;
use super::deciders::officers;
use super::{Asked, Workload};
use crate::model::Model;
use crate::model::files::{File, vintage_of};
use crate::model::positions::fits;

const STEPS: [Step; 15] = [
    Step::Emitters,
    Step::PreAllocation,
    Step::PreAllocation,
    Step::PreAllocation,
    Step::VerifiedEmissions,
    Step::VerifiedEmissions,
    Step::FinalAllocation,
    Step::FinalAllocation,
    Step::FinalAllocation,
    Step::Deductions,
    Step::Deductions,
    Step::Deductions,
    Step::Notices,
    Step::SurrenderDecisions,
    Step::Certificates,
];

pub(super) fn expire_due() -> Asked {
    ("node/11".to_owned(), Command::ExpireDue)
}

fn by_province(province: ProvinceCode, command: FileCommand) -> Asked {
    (format!("province/{province}"), Command::File(command))
}

/// The first firms of a province.
pub(super) fn firms_of(model: &Model, province: ProvinceCode) -> Vec<AccountId> {
    let all = (1..=model.last_account().0).map(AccountId);
    all.filter(|id| model.firm_province(*id) == Ok(province)).take(4).collect()
}

impl Workload {
    pub(super) fn file_or_product_call(&mut self, model: &Model) -> Option<Asked> {
        match self.rng.below(100) {
            0..11 => self.file_call(model),
            11 => self.undertaking_call(model),
            12..15 => self.insurer_call(model),
            _ => None,
        }
    }

    /// Usually the first province that has an account.
    pub(super) fn filing_province(&mut self, model: &Model) -> Option<ProvinceCode> {
        let mut all = [42, 31, 11].into_iter().filter_map(ProvinceCode::from_code);
        let first = all.find(|it| model.own_account(*it).is_some());
        first.filter(|_| self.rng.chance(92)).or_else(|| self.some_province())
    }

    pub(super) fn file_call(&mut self, model: &Model) -> Option<Asked> {
        let unfinished = model.files.files.iter();
        let unfinished: Vec<_> =
            unfinished.filter(|it| model.file_state(it) != FileState::Applied).collect();
        if self.rng.chance(4) {
            let file = self.rng.pick(&model.files.files)?;
            return self.file_fault(model, file);
        }
        match self.rng.pick(&unfinished).filter(|_| self.rng.chance(90)) {
            Some(file) => self.continue_file(model, file),
            None => self.new_file(model),
        }
    }

    fn continue_file(&mut self, model: &Model, file: &File) -> Option<Asked> {
        match model.file_state(file) {
            FileState::Uploading => {
                let rest =
                    &self.planned_rows.get(&file.header.file_sha256)?[file.uploaded_rows()..];
                let count = if self.rng.chance(70) { rest.len() } else { 1 };
                Some(upload(file, file.parts.len() + 1, rest.get(..count)?.to_vec()))
            }
            FileState::Uploaded if self.rng.chance(6) => self.file_fault(model, file),
            FileState::Uploaded => {
                if self.rng.chance(60) {
                    self.queued.push(expire_due());
                }
                Some(self.approve_file(model, file, file.rows_sha256))
            }
            FileState::Applying | FileState::Applied => Some(expire_due()),
        }
    }

    fn approve_file(&mut self, model: &Model, file: &File, rows_sha256: [u8; 32]) -> Asked {
        let mut two = officers();
        if self.rng.chance(80) {
            two[0] = format!("province/{}", file.header.province);
        }
        let command =
            FileCommand::Approve { file: file.id, header: file.header.clone(), rows_sha256 };
        self.by_two(model, two, Command::File(command))
    }

    /// A command that is a repetition, or that does not fit the file's state.
    fn file_fault(&mut self, model: &Model, file: &File) -> Option<Asked> {
        let (province, next) = (file.header.province, file.parts.len() + 1);
        let planned = self.planned_rows.get(&file.header.file_sha256)?.clone();
        Some(match self.rng.below(10) {
            0 => by_province(province, FileCommand::Begin(file.header.clone())),
            1 => upload(file, 1, file.parts.first()?.clone()),
            2 => upload(file, next + 1, planned),
            3 => upload(file, next, vec![planned.first()?.clone(); 2]),
            4 => self.approve_file(model, file, [0; 32]),
            5 => self.approve_file(model, file, file.rows_sha256),
            6..9 => by_province(province, FileCommand::Discard { province, file: file.id }),
            _ => {
                let province = self.some_province()?;
                by_province(province, FileCommand::Discard { province, file: file.id + 1 })
            }
        })
    }

    /// Begins a file, or first gives its province an account or allowances.
    fn new_file(&mut self, model: &Model) -> Option<Asked> {
        let (province, document) = (self.filing_province(model)?, self.document());
        let Some(own) = model.own_account(province) else {
            let account = self.some_account_of_kind(model, AccountKind::Province, false)?;
            let assign = ComplianceCommand::AssignProvince { account, province, document };
            return Some((self.officer(), Command::Compliance(assign)));
        };
        let mut year = ComplianceYear::from_year(2020)
            .filter(|_| self.rng.chance(70))
            .or_else(|| self.some_year())?;
        let instrument = vintage_of(year);
        if registered(model, own, instrument) < 20_000 && self.rng.chance(70) {
            let issue =
                Command::Issue { account: own, instrument, quantity: Quantity(300_000), document };
            return Some((self.officer(), issue));
        }
        let firms = firms_of(model, province);
        let is_unverified = firms.iter().any(|it| model.counting(*it, year).is_none());
        let step = match *self.rng.pick(&STEPS)? {
            _ if firms.len() < 2 => Step::Emitters,
            Step::FinalAllocation if is_unverified && self.rng.chance(70) => {
                Step::VerifiedEmissions
            }
            step => step,
        };
        let mut rows = match step {
            Step::SurrenderDecisions => self.decisions(model, province, &mut year),
            _ => self.rows(model, step, year, firms),
        };
        rows.sort_by_key(|it| (it.uscc.clone(), it.surrender));
        rows.dedup_by_key(|it| (it.uscc.clone(), it.surrender));
        let (file_sha256, row_count) = (self.hash(), rows.len() as u32);
        let mut header = FileHeader { province, step, year, document, file_sha256, row_count };
        // The province sends an earlier file again, as a workbook with another hash.
        if let Some(earlier) = self.rng.pick(&model.files.files).filter(|_| self.rng.chance(15)) {
            rows.clone_from(self.planned_rows.get(&earlier.header.file_sha256)?);
            header = FileHeader { file_sha256, ..earlier.header.clone() };
        }
        self.planned_rows.insert(file_sha256, rows);
        Some(by_province(header.province, FileCommand::Begin(header)))
    }

    fn rows(
        &mut self,
        model: &Model,
        step: Step,
        year: ComplianceYear,
        mut firms: Vec<AccountId>,
    ) -> Vec<FirmRow> {
        firms.extend(self.some_account(model).filter(|_| self.rng.chance(25)));
        let mut rows: Vec<_> =
            firms.into_iter().map(|it| self.row(model, step, year, it)).collect();
        if step == Step::Emitters || self.rng.chance(5) {
            let mut unknown = self.row(model, step, year, AccountId(1));
            unknown.uscc = self.uscc();
            rows.push(unknown);
        }
        rows
    }

    fn row(&mut self, model: &Model, step: Step, year: ComplianceYear, firm: AccountId) -> FirmRow {
        let holder = &model.accounts[firm.0 as usize - 1];
        let mut row = FirmRow { uscc: holder.uscc.clone(), ..FirmRow::default() };
        let given = fits(model.given(firm, vintage_of(year)));
        let verified = model.counting(firm, year).map_or(0, |it| it.verified.0);
        let (some, left) = (self.rng.between(1, 9_000), fits(model.deduction_left(firm)));
        let choices = match step {
            Step::Emitters => {
                row.name = if self.rng.chance(90) { holder.name.clone() } else { "other".into() };
                return row;
            }
            Step::PreAllocation => vec![given + some, given + some, given + some, given, some],
            Step::FinalAllocation => vec![given + some, given + some, given, given / 2, 0],
            Step::VerifiedEmissions => {
                row.report_sha256 = Some([u8::from(self.rng.chance(20)); 32]);
                vec![some, 3 * some, verified, 0]
            }
            Step::Deductions => {
                row.reason = "false data".to_owned();
                vec![some, some, some / 10 + 1, -left.max(1), -left - 1]
            }
            Step::Notices | Step::Certificates | Step::SurrenderDecisions => {
                vec![verified, verified, verified, some]
            }
        };
        row.quantity = Quantity(self.rng.pick(&choices).copied().unwrap_or(some));
        row
    }

    /// Decides the province's latest applications. It also sets `year`, preferably to the year of
    /// an application that waits.
    fn decisions(
        &mut self,
        model: &Model,
        province: ProvinceCode,
        year: &mut ComplianceYear,
    ) -> Vec<FirmRow> {
        let mut own: Vec<_> =
            model.surrenders().iter().filter(|it| it.province == province).collect();
        own.sort_by_key(|it| it.state == SurrenderState::Pending);
        *year = own.last().map_or(*year, |it| it.year);
        let rows = own.into_iter().rev().take(4).map(|it| FirmRow {
            uscc: model.accounts[it.account.0 as usize - 1].uscc.clone(),
            surrender: it.number,
            quantity: Quantity(it.quantity.0 + i64::from(self.rng.chance(15))),
            reason: if self.rng.chance(25) { "wrong year".to_owned() } else { String::new() },
            ..FirmRow::default()
        });
        rows.collect()
    }
}

fn upload(file: &File, part: usize, rows: Vec<FirmRow>) -> Asked {
    let province = file.header.province;
    by_province(province, FileCommand::Upload { province, file: file.id, part: part as u32, rows })
}
