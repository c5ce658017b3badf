//! A compliance year from files: installations, declarations, the allocation plan and the forecast.
//! All plants are invented.

mod allocations;
pub(crate) mod certificates;
mod declarations;
pub(crate) mod entitlement_paths;
mod files;
mod forecasts;
mod plan;
mod reversals;
pub(crate) mod sources;

use registry_ledger::{
    AccountId, Activity, Command, ComplianceStep, Declaration, EmissionsCommand, Factor,
    FileCommand, FileHeader, FirmRow, Installation, InstallationClass, MarketReceipt, MonthFigures,
    PART_ROWS_LIMIT, ProofCommand, Quantity, Reason, Rejection, Request, RowResult, Signed,
};

use crate::fixture::*;
pub(crate) use files::ROWS;

/// The firm of most tests. Its province is Hubei.
pub(crate) const FIRM: AccountId = SELLER;
const FIRM_KEY: [u8; 32] = [1; 32];
const ISSUED: i64 = 50_000_000;
/// The reasons that the tests of this module provoke without a row in `ROWS`.
pub(crate) const OTHERS: &[Reason] = &[
    Reason::RowsRefused,
    Reason::AlreadyAllocated,
    Reason::MonthDeclared,
    Reason::NoFigures,
    Reason::UnknownMeasure,
];

/// Returns the market in March 2026. Hubei holds allowances of 2025, and the firm has a signing key.
fn market() -> World {
    let world = at_least(15, with_provinces());
    let (holder, document) = ("firm/1".to_owned(), "key".to_owned());
    let key = Command::Proof(ProofCommand::RegisterKey { holder, key: FIRM_KEY, document });
    world.on("2026-03-02").after([issue_of(OWN, code("CEA-2025"), ISSUED), key])
}

/// Returns the market in which the firm has these installations.
fn market_with(installations: &[Installation]) -> World {
    let mut world = market();
    assert_eq!(
        world.apply_file(ComplianceStep::Emitters, 2025, &[emitter(1, installations)])[0].refusal,
        None
    );
    world
}

fn installation(name: &str, class: InstallationClass, capacity: &str) -> Installation {
    Installation { name: name.to_owned(), class, capacity: figure(capacity), is_retired: false }
}

fn coal_unit() -> Installation {
    installation("1号机组", InstallationClass::CoalLarge, "600")
}

fn kiln() -> Installation {
    installation("Kiln A", InstallationClass::Clinker, "1200000")
}

/// Builds an activity from its emissions, output, heat and hours.
fn activity(figures: [&str; 4]) -> Activity {
    let [emissions, output, heat, hours] = figures.map(figure);
    Activity { emissions, output, heat, hours, exemption: String::new() }
}

pub(crate) fn row(firm: u32, tonnes: i64) -> FirmRow {
    FirmRow {
        line: firm + 1,
        uscc: credit_code(firm),
        quantity: Quantity(tonnes),
        ..FirmRow::default()
    }
}

fn emitter(firm: u32, installations: &[Installation]) -> FirmRow {
    FirmRow {
        name: format!("第{firm}电厂"), installations: installations.to_vec(), ..row(firm, 0)
    }
}

fn verified(firm: u32, tonnes: i64, figures: &[(&str, Activity)]) -> FirmRow {
    let verified = figures.iter().map(|(name, it)| ((*name).to_owned(), it.clone())).collect();
    FirmRow { report_sha256: Some([5; 32]), verified, ..row(firm, tonnes) }
}

pub(crate) fn deduction(firm: u32, tonnes: i64) -> FirmRow {
    FirmRow { reason: "数据不实".to_owned(), ..row(firm, tonnes) }
}

fn month(installation: &str, month: u32, activity: Activity) -> MonthFigures {
    MonthFigures { installation: installation.to_owned(), month, activity, corrects: 0 }
}

pub(crate) fn set_factor(name: &str, of: u32, value: &str) -> Command {
    Command::Emissions(EmissionsCommand::SetFactor(Factor {
        name: name.to_owned(),
        first_year: year(of),
        last_year: year(of),
        value: figure(value),
        source: "notice".to_owned(),
    }))
}

fn refusal(result: &RowResult) -> Option<&str> {
    result.refusal.as_ref().map(|(reason, _)| &**reason)
}

impl World {
    /// Builds a header whose document no earlier file has.
    pub(crate) fn new_header(&self, step: ComplianceStep, of: u32, rows: usize) -> FileHeader {
        FileHeader {
            province: hubei(),
            step,
            year: year(of),
            document: format!("鄂环函 {}", self.log_index),
            file_sha256: [9; 32],
            row_count: u32::try_from(rows).unwrap(),
        }
    }

    pub(crate) fn upload_file(&mut self, header: &FileHeader, rows: &[FirmRow]) -> u64 {
        let file = event_of(self.ok(begin_file(header.clone())));
        for (part, rows) in (1..).zip(rows.chunks(PART_ROWS_LIMIT)) {
            self.ok(upload_part(file, part, rows));
        }
        file
    }

    pub(crate) fn file_approval(&self, file: u64) -> Command {
        let stored = self.ledger.compliance_file(hubei(), file).unwrap();
        Command::File(FileCommand::Approve {
            file,
            header: stored.header.clone(),
            rows_sha256: stored.rows_sha256,
        })
    }

    pub(crate) fn file_results(&self, file: u64) -> Vec<RowResult> {
        let parts = 1..=self.ledger.compliance_file(hubei(), file).unwrap().uploaded_parts;
        let rows = parts.flat_map(|part| self.ledger.file_part(hubei(), file, part).unwrap().rows);
        rows.map(|it| it.result).collect()
    }

    /// Approves and applies a file, and checks that its review predicted each row's result.
    pub(crate) fn finish_file(&mut self, file: u64) -> Vec<RowResult> {
        let reviewed = self.file_results(file);
        self.ok(self.file_approval(file));
        while self.ledger.is_applying_files() {
            self.ok(Command::ExpireDue);
        }
        let results = self.file_results(file);
        for (reviewed, result) in reviewed.into_iter().zip(&results) {
            assert_eq!(
                RowResult { account: reviewed.account.or(result.account), ..reviewed },
                *result
            );
        }
        self.ledger.check_invariants().unwrap();
        *self = restarted(self);
        results
    }

    fn apply_file(&mut self, step: ComplianceStep, of: u32, rows: &[FirmRow]) -> Vec<RowResult> {
        let file = self.upload_file(&self.new_header(step, of, rows.len()), rows);
        self.finish_file(file)
    }

    pub(crate) fn apply_row(&mut self, step: ComplianceStep, of: u32, row: FirmRow) -> RowResult {
        self.apply_file(step, of, &[row]).remove(0)
    }

    /// Sends the firm's signed declarations, and returns them as they were recorded.
    fn declare_months(
        &mut self,
        of: u32,
        months: Vec<MonthFigures>,
    ) -> Result<Vec<Declaration>, Rejection> {
        let command = EmissionsCommand::Declare {
            account: FIRM,
            year: year(of),
            file_sha256: [3; 32],
            months,
        };
        let mut entry = self.entry("firm/1", Command::Emissions(command));
        let made_for = Some("test".to_owned());
        let signed = Signed {
            operation: 160,
            request: vec![1],
            key: FIRM_KEY,
            signature: [2; 64],
            made_for,
        };
        let request = Request::new(format!("r{}", entry.log_index), [7; 32]);
        entry.request = Some(Request { signed: Some(Box::new(signed)), ..request });
        let outcome = self.ledger.apply(&entry).outcome;
        self.ledger.seal();
        let MarketReceipt::Declared { first } = of_market(outcome?) else { panic!("not declared") };
        Ok(self.ledger.declarations_after(FIRM, year(of), first - 1).collect())
    }

    fn registered_2025(&self, account: AccountId) -> i64 {
        holding(self, account, code("CEA-2025")).registered.0
    }
}
