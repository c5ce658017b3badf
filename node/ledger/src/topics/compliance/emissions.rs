//! Verified emissions. They are recorded once, and corrected only by adding a new entry.

use super::{
    ComplianceEvent, ComplianceReceipt, ComplianceYear, Emissions, ProvinceCode, messages, record,
};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, Date, Quantity};
use crate::base::validation::text;
use crate::journal::EventKind;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::topics::cluster::Series;

impl Ledger {
    pub(super) fn record_emissions(
        &mut self,
        by: Option<ProvinceCode>,
        account: AccountId,
        year: ComplianceYear,
        verified: Quantity,
        report_sha256: &[u8; 32],
    ) -> Result<Receipt, Rejection> {
        let province = self.province_of_firm(account, "account_id")?;
        if let Some(by) = by {
            self.check_own_firm(by, account)?;
        }
        check_verified(verified)?;
        if !self.replays(OldRule::FutureEmissions) {
            self.check_year_has_begun(year)?;
        }
        if let Some(line) = self.compliance.books.years.get(&(year, account)) {
            let message = messages::emissions_recorded(line.emissions, account.0, year);
            return Err(Rejection::new(Reason::EmissionsRecorded, "year", message));
        }
        Ok(self.note_emissions(Emissions {
            number: self.next_number(Series::Emissions),
            account,
            province,
            year,
            verified,
            report_sha256: *report_sha256,
            corrects: None,
            document: String::new(),
            recorded_at: self.now(),
        }))
    }

    pub(super) fn check_year_has_begun(&self, year: ComplianceYear) -> Result<(), Rejection> {
        if Date::from_ymd(year.into(), 1, 1).is_some_and(|first| self.today() < first) {
            return Err(Rejection::new(Reason::FutureDay, "year", messages::year_not_begun(year)));
        }
        Ok(())
    }

    pub(super) fn correct_emissions(
        &mut self,
        corrects: u64,
        verified: Quantity,
        report_sha256: &[u8; 32],
        document: &str,
    ) -> Result<Receipt, Rejection> {
        const FIELD: &str = "corrects_emissions_id";
        let Some(before) = self.compliance.books.emissions.get(corrects) else {
            let message = messages::unknown_emissions(corrects);
            return Err(Rejection::new(Reason::UnknownEmissions, FIELD, message));
        };
        let (account, year) = (before.account, before.year);
        let follows = !self.replays(OldRule::CorrectionsKeepProvince);
        let province = self.province_of(account).filter(|_| follows).unwrap_or(before.province);
        let newest =
            self.compliance.books.years.get(&(year, account)).map_or(0, |line| line.emissions);
        if newest != corrects {
            let message = messages::emissions_superseded(corrects, newest);
            return Err(Rejection::new(Reason::EmissionsSuperseded, FIELD, message));
        }
        self.require_open(account, FIELD)?;
        check_verified(verified)?;
        text::check_line(document, "document")?;
        self.note_corrected_figures(account, year, self.next_id());
        Ok(self.note_emissions(Emissions {
            number: self.next_number(Series::Emissions),
            account,
            province,
            year,
            verified,
            report_sha256: *report_sha256,
            corrects: Some(corrects),
            document: document.to_owned(),
            recorded_at: self.now(),
        }))
    }

    fn note_emissions(&mut self, entry: Emissions) -> Receipt {
        self.put(record::Emissions(entry.number), entry.clone());
        let Emissions { number, account, year, verified, report_sha256, .. } = entry;
        let what = match entry.corrects {
            None => EventKind::Compliance(ComplianceEvent::EmissionsRecorded {
                emissions: number,
                account,
                year,
                verified,
                report_sha256,
            }),
            Some(corrects) => EventKind::Compliance(ComplianceEvent::EmissionsCorrected {
                emissions: number,
                corrects,
                account,
                verified,
                report_sha256,
                document: entry.document.clone(),
            }),
        };
        self.record(what, Vec::new());
        ComplianceReceipt::Emissions { emissions: entry }.into()
    }

    /// Returns a firm's verified emissions in force.
    pub(crate) fn verified_total(
        &self,
        account: AccountId,
        year: ComplianceYear,
    ) -> Option<Quantity> {
        self.compliance.books.years.get(&(year, account)).map(|line| line.verified)
    }
}

fn check_verified(verified: Quantity) -> Result<(), Rejection> {
    const FIELD: &str = "verified_tco2e";
    if verified.0 >= 0 {
        return Ok(());
    }
    let message = messages::quantity_negative(FIELD, verified.0);
    Err(Rejection::new(Reason::OutOfRange, FIELD, message))
}
