//! What one row of a compliance file does. A refused row changes nothing.

use registry_ledger::{
    AccountId, AccountKind, ComplianceCommand, ComplianceStep as Step, ComplianceYear, FileHeader,
    FirmRow, Reason, SurrenderState,
};

use crate::model::calendar::{beijing_day, date_of};
use crate::model::controls::is_same_document;
use crate::model::{Model, Planted, Refused, refuse};

/// The tonnes that a row moved.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Booked {
    pub(super) changes: bool,
    pub(super) allocated: i128,
    pub(super) withheld: i128,
    pub(super) recalled: i128,
    pub(super) pending: i128,
}

/// The error is a reason code.
pub(super) type RowOutcome = Result<Booked, String>;

impl Model {
    pub(super) fn book_row(&mut self, header: &FileHeader, row: &FirmRow) -> RowOutcome {
        let outcome = self.try_row(header, row);
        self.note(match (&outcome, header.step) {
            (Err(_), _) => "row: refused",
            (Ok(Booked { changes: false, .. }), _) => "row: unchanged",
            (_, Step::Emitters) => "row: emitter",
            (_, Step::PreAllocation) => "row: pre-allocation",
            (_, Step::VerifiedEmissions) => "row: verified emissions",
            (_, Step::FinalAllocation) => "row: final allocation",
            (_, Step::Deductions) => "row: deduction",
            (_, Step::Notices) => "row: notice",
            (_, Step::SurrenderDecisions) => "row: surrender decision",
            (_, Step::Certificates) => "row: certificate",
        });
        outcome.map_err(|(reason, _)| reason.code().to_owned())
    }

    fn try_row(&mut self, header: &FileHeader, row: &FirmRow) -> Result<Booked, Refused> {
        let mut ids = (1..).map(AccountId).zip(&self.accounts);
        let known = ids.find(|(_, it)| it.uscc == row.uscc).map(|(id, _)| id);
        let account = known.ok_or((Reason::UnknownAccount, String::new()));
        let firm =
            account.clone().and_then(|it| match self.firm_province(it)? == header.province {
                true => Ok(it),
                false => refuse(Reason::OtherProvince, ""),
            });
        let changes = match header.step {
            Step::PreAllocation => return self.pre_allocate(header, firm?, row.quantity.0.into()),
            Step::FinalAllocation => return self.finalize(header, firm?, row.quantity.0.into()),
            Step::Emitters => self.list_emitter(header, row, known)?,
            Step::VerifiedEmissions => self.verify(header, row, firm?)?,
            Step::Deductions => self.deduct(firm?, row.quantity.0.into(), &header.document)?,
            Step::Notices | Step::Certificates => self.issue_document(header, row, firm?)?,
            Step::SurrenderDecisions => self.decide_application(header, row, account?)?,
        };
        Ok(Booked { changes, ..Booked::default() })
    }

    fn list_emitter(
        &mut self,
        header: &FileHeader,
        row: &FirmRow,
        known: Option<AccountId>,
    ) -> Result<bool, Refused> {
        let installations = self.installations_after(known, row);
        if known.is_none() {
            installations.clone()?;
            self.open_account(&row.uscc, &row.name, AccountKind::Emitter)?;
        }
        let account = known.unwrap_or(self.last_account());
        self.check_open(account, "")?;
        let holder = &self.accounts[account.0 as usize - 1];
        if holder.kind != AccountKind::Emitter || !is_same_document(&holder.name, &row.name) {
            return refuse(Reason::AccountExists, "");
        }
        let FileHeader { province, document, .. } = header.clone();
        let own = self.province_of(account);
        if own.is_some_and(|own| own != province) {
            return refuse(Reason::OtherProvince, "");
        }
        let installations = installations?;
        if own.is_none() {
            self.comply(&ComplianceCommand::AssignProvince { account, province, document })?;
        }
        Ok(self.register_installations(account, row, installations) || own.is_none())
    }

    fn verify(
        &mut self,
        header: &FileHeader,
        row: &FirmRow,
        account: AccountId,
    ) -> Result<bool, Refused> {
        let FileHeader { province, year, document, .. } = header.clone();
        let this_year = date_of(beijing_day(self.now)).map_or(0, |it| it.yyyymmdd() / 10_000);
        if u32::from(year.year()) > this_year {
            return refuse(Reason::FutureDay, "");
        }
        let figures = self.figures_of_row(account, row)?;
        let (verified, report_sha256) = (row.quantity, row.report_sha256.unwrap_or_default());
        let command = match self.counting(account, year) {
            Some(it) if (it.verified, it.report_sha256) == (verified, report_sha256) => {
                return Ok(self.set_verified_figures(account, year, figures));
            }
            Some(it) => {
                let corrects = it.number;
                ComplianceCommand::CorrectEmissions { corrects, verified, report_sha256, document }
            }
            None => {
                let by = Some(province);
                ComplianceCommand::RecordEmissions { by, account, year, verified, report_sha256 }
            }
        };
        self.comply(&command)?;
        self.set_verified_figures(account, year, figures);
        Ok(true)
    }

    fn deduct(&mut self, firm: AccountId, tonnes: i128, document: &str) -> Result<bool, Refused> {
        let mut orders = self.files.deductions.iter();
        match orders.find(|it| it.0 == firm && is_same_document(&it.2, document)) {
            Some(_) if self.plants(Planted::DeductionOrderedTwice) => {}
            Some(earlier) if earlier.1 == tonnes => return Ok(false),
            Some(_) => return refuse(Reason::DocumentUsed, ""),
            None => {}
        }
        if self.deduction_left(firm) + tonnes < 0 {
            return refuse(Reason::OutOfRange, "");
        }
        self.files.deductions.push((firm, tonnes, document.to_owned()));
        Ok(true)
    }

    fn issue_document(
        &mut self,
        header: &FileHeader,
        row: &FirmRow,
        firm: AccountId,
    ) -> Result<bool, Refused> {
        let owed = self.owed(firm, header.year)?;
        if owed != row.quantity.0.into() {
            return refuse(Reason::FiguresDiffer, "");
        }
        let surrendered = self.means(firm, header.year, SurrenderState::Approved).total();
        if header.step == Step::Certificates && surrendered < owed {
            return refuse(Reason::ObligationOpen, "");
        }
        let document = (header.step, self.counting(firm, header.year).map_or(0, |it| it.number));
        let is_new = !self.files.documents.contains(&document);
        self.files.documents.push(document);
        Ok(is_new)
    }

    /// Returns whether a file has ever issued a firm's compliance certificate for a year.
    #[must_use]
    pub fn has_compliance_certificate(&self, firm: AccountId, year: ComplianceYear) -> bool {
        let mut own = self.emissions().iter().filter(|it| (it.account, it.year) == (firm, year));
        own.any(|it| self.files.documents.contains(&(Step::Certificates, it.number)))
    }

    fn decide_application(
        &mut self,
        header: &FileHeader,
        row: &FirmRow,
        firm: AccountId,
    ) -> Result<bool, Refused> {
        let meant = (row.surrender, firm, header.province, header.year);
        let mut all = self.surrenders().iter();
        let Some(entry) = all.find(|it| (it.number, it.account, it.province, it.year) == meant)
        else {
            return refuse(Reason::UnknownSurrender, "");
        };
        if entry.quantity != row.quantity && !self.plants(Planted::StaleDecisionApplied) {
            return refuse(Reason::FiguresDiffer, "");
        }
        match (entry.state, &*row.reason) {
            (SurrenderState::Approved | SurrenderState::Confirming, "") => Ok(false),
            (_, "") => self.approve_surrender(header.province, row.surrender).map(|_| true),
            (SurrenderState::Declined, _) => Ok(false),
            (_, why) => self.decline_surrender(header.province, row.surrender, why).map(|_| true),
        }
    }
}
