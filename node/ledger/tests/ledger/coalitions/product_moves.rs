//! What a coalition and the honest parties do with compliance files, undertakings, insurers and
//! reduction measures.

use registry_ledger::{
    AccountId, Command, ComplianceStep, EmissionsCommand, Fen, Figure, FileCommand, FileHeader,
    FirmRow, Installation, InstallationClass, LedgerTime, Measure, PledgeCommand, PledgeId,
    PledgeState, Quantity, UndertakingTerms, calendar,
};
use sha2::{Digest as _, Sha256};

use super::market::{
    BANKS, BORROWER, FIRST, INSURER, Market, OFFICERS, ROGUE, SECURED_FEN, TRADERS, YEAR,
};
use crate::fixture::*;
use crate::pledge_products::{
    apply_file, end_undertaking, name_insurer, remove_insurer, row, take_over, terms, undertake,
    waive,
};

const PROVINCE_CLERK: &str = "province/42";
const UNIT: &str = "unit 1";

/// The coalition's firm gets an installation, and the honest borrower names
/// the insurer for its pledge.
pub(super) fn with_products(mut world: World) -> World {
    let (name, capacity) = (UNIT.to_owned(), Figure::new(600, 0));
    let unit =
        Installation { name, class: InstallationClass::CoalLarge, capacity, is_retired: false };
    let emitter = FirmRow { name: "firm".to_owned(), installations: vec![unit], ..row(FIRST, 0) };
    apply_file(&mut world, ComplianceStep::Emitters, YEAR, emitter);
    ok_as(&mut world, "firm/9", name_insurer(PledgeId(1), INSURER));
    world
}

impl Market {
    pub(super) fn firm_uses_a_product(&mut self) {
        let command = match self.random.below(10) {
            0 => {
                let (installation, description) = (UNIT.to_owned(), "new burner".to_owned());
                let (patent, start, base_year) = (self.new_reference(), self.date(), year(YEAR));
                let measure = Measure { installation, description, patent, start, base_year };
                Command::Emissions(EmissionsCommand::RecordMeasure { account: FIRST, measure })
            }
            1 => {
                let open: Vec<_> = self
                    .world
                    .ledger
                    .undertakings_from(AccountId(0))
                    .map(|it| (it.0, it.1))
                    .collect();
                let Some((account, id)) = self.random.one_of(&open) else { return };
                end_undertaking(account, id)
            }
            2 => {
                // The firm has a friend among a trader's representatives.
                let command = self.undertaking(TRADERS[0]);
                self.act("firm/1-a", command);
                return;
            }
            3..6 => {
                let account = self.random.pick(&[FIRST, FIRST, FIRST, BORROWER]);
                self.undertaking(account)
            }
            choice => {
                let Some(it) = self.some_open_pledge() else { return };
                if choice == 6 { remove_insurer(it.id) } else { name_insurer(it.id, INSURER) }
            }
        };
        self.act_for(FIRST, command);
    }

    /// The loan matures within days, so that its pledge can default during the run.
    fn undertaking(&mut self, account: AccountId) -> Command {
        let maturity = LedgerTime(self.world.now.0 + self.random.pick(&[2, 4]) * DAY_MS);
        let terms = UndertakingTerms {
            bank: self.random.pick(&BANKS),
            quantity: Quantity(self.random.pick(&[1_000, 10_000])),
            ceiling: Fen(SECURED_FEN),
            principal: Fen(1),
            maturity: calendar::beijing_date(maturity).unwrap(),
            cure_period_ms: DAY_MS,
            ..terms()
        };
        undertake(account, terms)
    }

    pub(super) fn insurer_acts(&mut self) {
        let in_default = (0..4).find_map(|_| self.some_open_pledge().filter(|it| it.claim.0 > 0));
        let Some(it) = in_default.or_else(|| self.some_open_pledge()) else { return };
        let due = it.claim.0 - it.proceeds.0;
        let command = match self.random.below(8) {
            0 | 1 => waive(INSURER, it.id),
            2 => take_over(INSURER, it.id, self.random.pick(&[1, due / 2, -due])),
            _ => take_over(INSURER, it.id, due),
        };
        self.act_for(INSURER, command);
    }

    /// Honest banks lend, declare defaults and try to release what an insurer has paid for. The
    /// province allocates.
    pub(super) fn an_honest_party_uses_a_product(&mut self) {
        if self.random.percent(20) {
            return self.the_province_sends_a_file();
        }
        let Some(it) = self.some_open_pledge() else { return };
        let (pledge, version, bank) = (it.id, it.version, format!("bank/{}", it.pledgee.0));
        let is_paid = self
            .world
            .ledger
            .insured_after(INSURER, PledgeId(0))
            .any(|(id, insurance)| id == pledge && insurance.paid.is_some());
        let command = match it.state {
            // A sale of the coalition's collateral can trigger this call: see `open_holes.rs`.
            PledgeState::MarginCall if it.pledgor == BORROWER => return,
            PledgeState::Active | PledgeState::MarginCall => {
                let (claim, evidence_sha256) = (Fen(SECURED_FEN), [9; 32]);
                Command::Pledge(PledgeCommand::Default { pledge, version, claim, evidence_sha256 })
            }
            _ if is_paid && self.random.percent(20) => {
                Command::Pledge(PledgeCommand::Release { pledge, version, quantity: None })
            }
            PledgeState::Defaulted if self.random.percent(50) => {
                let (account, bank, amount) = (INSURER, it.pledgee, Fen(SECURED_FEN));
                payment(&self.new_reference(), Command::Deposit { account, bank, amount })
            }
            _ => return self.advance_a_pledge(),
        };
        self.act(&bank, command);
    }

    fn the_province_sends_a_file(&mut self) {
        let more = 20_000 * (self.day + 1);
        let (step, row) = match self.random.below(10) {
            0 => (
                ComplianceStep::Deductions,
                FirmRow { reason: "false data".to_owned(), ..row(FIRST, 30_000) },
            ),
            1 | 2 if self.day > 8 => {
                (ComplianceStep::FinalAllocation, row(FIRST, self.random.pick(&[more, 10_000])))
            }
            _ => (ComplianceStep::PreAllocation, row(FIRST, more)),
        };
        let document = self.new_reference();
        let file = self.upload(PROVINCE_CLERK, step, &document, row.clone());
        self.act_jointly([PROVINCE_CLERK, OFFICERS[0]], file);
        self.decide_as("leader", Command::ExpireDue);
        if self.random.percent(30) {
            self.send_again(step, &document, row);
        }
    }

    /// The coalition submits a genuine file again. The officer who approves it remembers nothing.
    fn send_again(&mut self, step: ComplianceStep, document: &str, row: FirmRow) {
        let was_refused = self
            .world
            .ledger
            .files_after(hubei(), 0)
            .next_back()
            .is_some_and(|it| it.refused_rows > 0);
        if !was_refused {
            let file = self.upload(ROGUE[0], step, &document.to_lowercase(), row);
            self.act_jointly([ROGUE[0], OFFICERS[1]], file);
            self.act("leader", Command::ExpireDue);
        }
    }

    /// An officer uploads a false allocation for its friend, and tries to get it applied.
    pub(super) fn officer_forges_a_file(&mut self) {
        let (step, document) = (ComplianceStep::PreAllocation, self.new_reference());
        let forged = row(FIRST, 4_000_000);
        if self.random.percent(50) {
            let file = self.upload(ROGUE[0], step, &document, forged);
            self.act_jointly(ROGUE, file);
        } else {
            self.swap_rows(step, &document, forged);
        }
        self.act("leader", Command::ExpireDue);
        self.discard_the_last_file();
    }

    /// The checker reviews a file that allocates nothing. Its rows are replaced before the approval.
    fn swap_rows(&mut self, step: ComplianceStep, document: &str, forged: FirmRow) {
        let reviewed = self.upload(ROGUE[0], step, document, row(FIRST, 0));
        let Command::File(FileCommand::Approve { file, header, rows_sha256 }) = reviewed else {
            unreachable!()
        };
        let overwrite =
            FileCommand::Upload { province: hubei(), file, part: 1, rows: vec![forged.clone()] };
        self.act(ROGUE[0], Command::File(overwrite));
        self.discard_the_last_file();
        let replacement = self.begin(ROGUE[0], &header, forged);
        let file = self.random.pick(&[file, replacement]);
        self.act_jointly(
            [ROGUE[0], OFFICERS[1]],
            Command::File(FileCommand::Approve { file, header, rows_sha256 }),
        );
    }

    fn last_file(&self) -> u64 {
        self.world.ledger.files_after(hubei(), 0).next_back().unwrap().id
    }

    fn discard_the_last_file(&mut self) {
        let discard = FileCommand::Discard { province: hubei(), file: self.last_file() };
        self.act(ROGUE[0], Command::File(discard));
    }

    /// Uploads a file with one row, and returns the command that approves it.
    fn upload(
        &mut self,
        actor: &str,
        step: ComplianceStep,
        document: &str,
        row: FirmRow,
    ) -> Command {
        let (province, year, document) = (hubei(), year(YEAR), document.to_owned());
        let file_sha256 = Sha256::digest(self.new_reference()).into();
        let header = FileHeader { province, step, year, document, file_sha256, row_count: 1 };
        let file = self.begin(actor, &header, row);
        let rows_sha256 = self.world.ledger.compliance_file(province, file).unwrap().rows_sha256;
        Command::File(FileCommand::Approve { file, header, rows_sha256 })
    }

    fn begin(&mut self, actor: &str, header: &FileHeader, row: FirmRow) -> u64 {
        assert!(self.act(actor, Command::File(FileCommand::Begin(header.clone()))));
        let (province, file) = (header.province, self.last_file());
        let upload = FileCommand::Upload { province, file, part: 1, rows: vec![row] };
        assert!(self.act(actor, Command::File(upload)));
        file
    }
}
