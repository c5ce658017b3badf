//! The steps of a year. Each returns `None` if it does not apply or the ledger rejects it.

use registry_chaos_tests::market::credit_code;
use registry_chaos_tests::model::Rng;
use registry_ledger::{
    AccountId, AccountKind, AllocationKind, AllowanceBookingKind, BookingDetails, CarriedSteps,
    Command, ComplianceCommand, ComplianceStep, ComplianceYear, ControlsCommand, FileCommand,
    FileHeader, FirmRow, FreePosition, HolderCommand, InstrumentCode, OpeningBooks, OpeningHolding,
    Price, ProvinceCode, Quantity, Reversible, Succession, TransferCause,
};

use super::{File, Firm, Registry, Year};

type Step = fn(&mut Year, AccountId) -> Option<()>;

pub(super) const STEPS: &[(&str, Step)] = &[
    ("opening", |year, _| year.rng.chance(40).then(|| year.add_firm(false))),
    ("import", |year, _| year.rng.chance(60).then(|| year.add_firm(true))),
    ("carried steps", Year::carry),
    ("pre-allocation file", |year, firm| year.submit(firm, ComplianceStep::PreAllocation)),
    ("emissions file", |year, firm| year.submit(firm, ComplianceStep::VerifiedEmissions)),
    ("deductions file", |year, firm| year.submit(firm, ComplianceStep::Deductions)),
    ("final file", |year, firm| year.submit(firm, ComplianceStep::FinalAllocation)),
    ("late approval", |year, _| year.approve_any_file()),
    ("overtaken file", Year::overtake),
    ("pre-allocation", |year, firm| year.give(firm, Some(AllocationKind::PreAllocation))),
    ("true-up", |year, firm| year.give(firm, Some(AllocationKind::TrueUp))),
    ("entrusted surrender", |year, firm| year.give(firm, None)),
    ("recall", Year::recall),
    ("emissions", Year::record_emissions),
    ("corrected emissions", Year::correct_emissions),
    ("returned excess", Year::return_excess),
    ("reversal", Year::reverse),
    ("move to trading", Year::move_to_trading),
    ("court order", |year, firm| year.transfer(firm, TransferCause::Court)),
    ("merger", |year, firm| year.transfer(firm, TransferCause::Merger)),
    ("division", |year, firm| year.transfer(firm, TransferCause::Division)),
    ("succession", |year, firm| year.transfer(firm, TransferCause::Succession)),
    ("closure", Year::close),
    ("other province", Year::assign),
    ("new name and code", Year::rename),
];

fn compliance_year() -> ComplianceYear {
    ComplianceYear::from_year(2025).unwrap()
}

fn vintage() -> InstrumentCode {
    compliance_year().vintage()
}

fn provinces() -> [ProvinceCode; 2] {
    [31, 42].map(|code| ProvinceCode::from_code(code).unwrap())
}

impl Year {
    pub(super) fn new(seed: u64) -> Self {
        let (mut registry, instrument) = (Registry::new(), vintage());
        registry
            .order(Command::RegisterInstrument { instrument, reference_price: Price(8_000) })
            .unwrap();
        for (account, province) in [1, 2].map(AccountId).into_iter().zip(provinces()) {
            let (uscc, name) = (credit_code(account.0.into()), format!("Province {}", account.0));
            registry
                .send(Command::OpenAccount { uscc, name, kind: AccountKind::Province })
                .unwrap();
            let document = registry.document();
            let assignment = ComplianceCommand::AssignProvince { account, province, document };
            registry.order(Command::Compliance(assignment)).unwrap();
            let (quantity, document) = (Quantity(1_000_000), registry.document());
            registry.decide(Command::Issue { account, instrument, quantity, document }).unwrap();
        }
        let (firms, unapproved, cases) = Default::default();
        let mut year = Self { rng: Rng::new(seed), registry, firms, unapproved, cases };
        year.add_firm(false);
        year.add_firm(true);
        year
    }

    fn province(&self, account: AccountId) -> ProvinceCode {
        self.registry.ledger.province_of(account).unwrap()
    }

    fn quantity(&mut self, most: i64) -> Option<Quantity> {
        (most > 0).then(|| Quantity(self.rng.between(1, most)))
    }

    fn new_code_and_name(&self) -> (String, String) {
        let number = self.registry.ledger.next_event();
        (credit_code(number), format!("Firm {number}"))
    }

    /// An imported firm may have bought allowances, or sold a part of its pre-allocation.
    fn add_firm(&mut self, is_imported: bool) {
        let ((uscc, name), kind) = (self.new_code_and_name(), AccountKind::Emitter);
        let mut advance = 0;
        if is_imported {
            advance = self.rng.between(0, 500);
            let (registered, trading) = (Quantity(self.rng.between(1, 500)), Quantity(0));
            let holdings = vec![OpeningHolding { instrument: vintage(), registered, trading }];
            let books = vec![OpeningBooks { uscc, name, kind, holdings, cash: Vec::new() }];
            let document = self.registry.document();
            self.registry.decide(Command::LoadAccounts { books, document }).unwrap();
        } else {
            self.registry.send(Command::OpenAccount { uscc, name, kind }).unwrap();
        }
        let account = AccountId(self.registry.ledger.account_count());
        let firm =
            Firm { elsewhere: -self.held(account), uncarried: Some(advance), ..Firm::default() };
        self.firms.insert(account, firm);
        self.assign(account).unwrap();
    }

    pub(super) fn carry(&mut self, account: AccountId) -> Option<()> {
        let given = self.firm(account).uncarried?;
        let (withheld, due) = (given / 10, (given > 400).then(|| self.rng.between(0, 1_000)));
        let lines = vec![CarriedSteps {
            account,
            instrument: vintage(),
            given: Quantity(given),
            withheld: Quantity(withheld),
            due: due.map(Quantity),
        }];
        let command =
            ControlsCommand::CarryEntitlements { lines, document: self.registry.document() };
        self.registry.decide(Command::Controls(command)).unwrap();
        let firm = self.firm(account);
        firm.elsewhere += given;
        firm.withheld += withheld;
        (firm.due, firm.uncarried) = (firm.due.or(due), None);
        Some(())
    }

    pub(super) fn upload(
        &mut self,
        account: AccountId,
        step: ComplianceStep,
        tonnes: i64,
    ) -> Option<File> {
        let (province, year, document) =
            (self.province(account), compliance_year(), self.registry.document());
        let header =
            FileHeader { province, step, year, document, file_sha256: [1; 32], row_count: 1 };
        let rows = vec![FirmRow {
            uscc: self.registry.ledger.account(account)?.uscc,
            quantity: Quantity(tonnes),
            report_sha256: (step == ComplianceStep::VerifiedEmissions).then_some([2; 32]),
            reason: if step == ComplianceStep::Deductions { "false data" } else { "" }.to_owned(),
            ..FirmRow::default()
        }];
        self.registry.send(Command::File(FileCommand::Begin(header.clone())))?;
        let id = self.registry.events.last()?.number;
        let part = FileCommand::Upload { province, file: id, part: 1, rows };
        self.registry.send(Command::File(part)).unwrap();
        Some(File { id, header, account, tonnes })
    }

    /// Applies a file. An allocation must then be exactly the row's figure.
    pub(super) fn approve(&mut self, File { id, header, account, tonnes }: File) -> Option<()> {
        let stored = self.registry.ledger.compliance_file(header.province, id).unwrap();
        let step = header.step;
        let approval = FileCommand::Approve { file: id, header, rows_sha256: stored.rows_sha256 };
        self.registry.decide(Command::File(approval)).unwrap();
        if self.observe(account) || !self.firms.contains_key(&account) {
            self.cases.insert("refused row");
            return None;
        }
        if matches!(step, ComplianceStep::PreAllocation | ComplianceStep::FinalAllocation) {
            assert_eq!(self.allocated(account), tonnes, "{account:?} after file {id}");
        }
        if step == ComplianceStep::FinalAllocation {
            self.firm(account).due = Some(tonnes);
        }
        Some(())
    }

    fn submit(&mut self, account: AccountId, step: ComplianceStep) -> Option<()> {
        let tonnes =
            self.rng.between(1, if step == ComplianceStep::Deductions { 50 } else { 1_000 });
        let file = self.upload(account, step, tonnes)?;
        if self.rng.chance(25) {
            self.unapproved.push(file);
            return None;
        }
        self.approve(file)
    }

    pub(super) fn approve_any_file(&mut self) -> Option<()> {
        let id = self.rng.pick(&self.unapproved)?.id;
        let place = self.unapproved.iter().position(|file| file.id == id)?;
        let file = self.unapproved.remove(place);
        self.approve(file)
    }

    /// Approves a final allocation after its correction.
    fn overtake(&mut self, account: AccountId) -> Option<()> {
        let right = self.rng.between(0, 1_000);
        let older = self.upload(account, ComplianceStep::FinalAllocation, right + 100)?;
        let newer = self.upload(account, ComplianceStep::FinalAllocation, right);
        let corrected = newer.and_then(|file| self.approve(file));
        self.approve(older);
        corrected?;
        assert_eq!(self.allocated(account), right, "{account:?} after an older file");
        Some(())
    }

    /// Makes a single allocation, or an entrusted surrender if `kind` is `None`.
    fn give(&mut self, account: AccountId, kind: Option<AllocationKind>) -> Option<()> {
        let (province, year, instrument) = (self.province(account), compliance_year(), vintage());
        let (quantity, document) = (self.quantity(400)?, self.registry.document());
        let after = self.allocated(account) + quantity.0;
        let outcome = self.registry.decide(Command::Compliance(match kind {
            Some(kind) => ComplianceCommand::Allocate {
                province,
                account,
                instrument,
                kind,
                quantity,
                document,
            },
            None => ComplianceCommand::EntrustSurrender {
                province,
                account,
                year,
                instrument,
                quantity,
                document,
            },
        }));
        if self.firm(account).due.is_some_and(|due| after > due) {
            assert_eq!(outcome, None, "{account:?} was given more than is due");
            self.cases.insert("blocked excess");
        }
        outcome
    }

    /// Officers take back only allocated allowances, here and in the corrections below.
    fn recall(&mut self, account: AccountId) -> Option<()> {
        let (quantity, document) = (self.quantity(self.kept(account))?, self.registry.document());
        let recall =
            ComplianceCommand::Recall { account, instrument: vintage(), quantity, document };
        self.registry.decide(Command::Compliance(recall))
    }

    fn return_excess(&mut self, account: AccountId) -> Option<()> {
        let (surrender, document) = (self.firm(account).surrender?, self.registry.document());
        let quantity = self.quantity(self.kept(account).min(20))?;
        let command = ControlsCommand::ReturnExcess { surrender, quantity, document };
        self.registry.decide(Command::Controls(command))
    }

    fn reverse(&mut self, account: AccountId) -> Option<()> {
        let booking = self.firm(account).bookings.pop()?;
        let original = Reversible::of(&booking)?;
        if matches!(&original, Reversible::Allowances(it)
            if it.kind != AllowanceBookingKind::Recall && it.quantity.0 > self.kept(account))
        {
            return None;
        }
        let (event, document) = (booking.ordinal, self.registry.document());
        let details = Box::new(BookingDetails::of(&[booking]));
        let reversal = ControlsCommand::Reverse { event, original, details, document };
        self.registry.decide(Command::Controls(reversal))
    }

    pub(super) fn record_emissions(&mut self, account: AccountId) -> Option<()> {
        let (year, verified, report_sha256) = (compliance_year(), self.quantity(1_000)?, [3; 32]);
        let command =
            ComplianceCommand::RecordEmissions { by: None, account, year, verified, report_sha256 };
        self.registry.order(Command::Compliance(command))
    }

    fn correct_emissions(&mut self, account: AccountId) -> Option<()> {
        let (corrects, document) = (self.firm(account).emissions?, self.registry.document());
        let (verified, report_sha256) = (self.quantity(200)?, [4; 32]);
        let command =
            ComplianceCommand::CorrectEmissions { corrects, verified, report_sha256, document };
        self.registry.decide(Command::Compliance(command))
    }

    fn move_to_trading(&mut self, account: AccountId) -> Option<()> {
        let (from, quantity) = (FreePosition::Registered, self.quantity(self.held(account))?);
        self.registry.send(Command::MoveHolding { account, instrument: vintage(), from, quantity })
    }

    fn transfer(&mut self, from: AccountId, cause: TransferCause) -> Option<()> {
        self.carry(from);
        let (to, held, province) = (self.any_firm(), self.held(from), self.province(from));
        let is_whole = matches!(cause, TransferCause::Merger | TransferCause::Succession);
        let is_reviewed = matches!(cause, TransferCause::Merger | TransferCause::Division)
            || (cause == TransferCause::Succession && self.province(to) != province);
        let part = if is_whole { None } else { Some((vintage(), self.quantity(held)?)) };
        let liable = (cause != TransferCause::Court).then_some(to);
        let succession = Succession { province: is_reviewed.then_some(province), liable };
        let (document, document_sha256) = (self.registry.document(), [5; 32]);
        let command = Command::Compliance(ComplianceCommand::Transfer {
            cause,
            from,
            to,
            part,
            document,
            document_sha256,
            succession,
        });
        match is_reviewed {
            true => self.registry.decide_as(&format!("province/{}", province.code()), command)?,
            false => self.registry.decide(command)?,
        }
        let moved = held - self.held(from);
        self.firm(from).elsewhere += moved;
        self.firm(to).elsewhere -= moved;
        if cause != TransferCause::Court {
            self.pass_plant(from, to, (!is_whole).then_some(moved));
        }
        Some(())
    }

    /// The advance for a plant counts for the firm that will report the plant's emissions.
    fn pass_plant(&mut self, from: AccountId, to: AccountId, part: Option<i64>) {
        let sender = &self.firms[&from];
        if sender.emissions.is_some() || sender.due.is_some() {
            return;
        }
        let kept = self.kept(from);
        let (given, withheld) = part.map_or((kept, sender.withheld), |part| (kept.min(part), 0));
        for (account, sign) in [(from, -1), (to, 1)] {
            self.firm(account).elsewhere += sign * given;
            self.firm(account).withheld += sign * withheld;
        }
    }

    fn close(&mut self, account: AccountId) -> Option<()> {
        self.carry(account);
        self.observe(account);
        for year in [2026, 2027].into_iter().filter_map(ComplianceYear::from_year) {
            let (verified, report_sha256) = (Quantity(0), [3; 32]);
            let command = ComplianceCommand::RecordEmissions {
                by: None,
                account,
                year,
                verified,
                report_sha256,
            };
            self.registry.order(Command::Compliance(command));
        }
        self.registry.events.clear();
        let (heir, document) = (self.any_firm(), self.registry.document());
        let closure = HolderCommand::Close { account, successor: Some(heir), document };
        self.registry.decide(Command::Holder(closure))?;
        self.pass_plant(account, heir, None);
        self.firms.remove(&account).map(drop)
    }

    fn assign(&mut self, account: AccountId) -> Option<()> {
        let (province, document) = (*self.rng.pick(&provinces())?, self.registry.document());
        let assignment = ComplianceCommand::AssignProvince { account, province, document };
        self.registry.order(Command::Compliance(assignment))
    }

    fn rename(&mut self, account: AccountId) -> Option<()> {
        let ((uscc, name), document) = (self.new_code_and_name(), self.registry.document());
        let (uscc, name) = (Some(uscc), Some(name));
        self.registry.decide(Command::ChangeAccount { account, name, uscc, document })
    }
}
