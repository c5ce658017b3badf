//! Installations, their declared and verified figures, factors and reduction measures, as lists.
//!
//! The model decides whether a certificate can be issued. The auditor recomputes its intensities.

mod certificates;
mod declarations;
mod factors;
mod installations;

use std::collections::BTreeMap;

use registry_ledger::{
    AccountId, BankId, ComplianceYear, Date, Declaration, EmissionsCommand, Factor, Figure,
    Installation, InstallationActivity, Ledger, MarketReceipt, Measure,
};

use super::compare::{Difference, same};
use super::{Model, Outcome};

const MILLION: i128 = 1_000_000;

#[derive(Clone, Debug, Default)]
pub(super) struct FigureBook {
    installations: BTreeMap<AccountId, Vec<Installation>>,
    verified: BTreeMap<(AccountId, ComplianceYear), Vec<InstallationActivity>>,
    /// Every declaration, including the corrected declarations.
    declarations: BTreeMap<(AccountId, ComplianceYear), Vec<Declaration>>,
    factors: Vec<Factor>,
    consents: BTreeMap<(AccountId, BankId), Date>,
    /// A measure's id is the number of an event. It is 0 until the command has ended.
    pub(super) measures: Vec<(AccountId, u64, Measure)>,
}

/// Converts a figure through its text, so that the model uses none of the ledger's arithmetic.
fn millionths(figure: Figure) -> i128 {
    let text = figure.to_string();
    let (whole, decimals) = text.split_once('.').unwrap_or((&text, ""));
    format!("{whole}{decimals:0<6}").parse().expect("a figure consists of digits")
}

impl Model {
    pub(super) fn decide_emissions(&mut self, command: &EmissionsCommand) -> Outcome {
        match *command {
            EmissionsCommand::Declare { account, year, file_sha256, ref months } => {
                self.declare_months(account, year, file_sha256, months)
            }
            EmissionsCommand::RecordMeasure { account, ref measure } => {
                self.record_measure(account, measure)
            }
            EmissionsCommand::SetFactor(ref factor) => self.set_factor(factor),
            EmissionsCommand::SetIntensityConsent { account, bank, until } => {
                self.check_consent(account, bank, until)?;
                match until {
                    Some(until) => self.plant_figures.consents.insert((account, bank), until),
                    None => self.plant_figures.consents.remove(&(account, bank)),
                };
                Ok(MarketReceipt::Consent { account, bank, until }.into())
            }
        }
    }

    /// Reads the id of a new file, undertaking or measure from the ledger. These ids are numbers
    /// of events, and the model writes no events.
    pub fn learn_ids(&mut self, ledger: &Ledger) {
        self.learn_files(ledger);
        self.learn_undertaking(ledger);
        if let Some((account, id, _)) = self.plant_figures.measures.last_mut()
            && *id == 0
        {
            *id = ledger.measures_of(*account).map(|it| it.0).max().unwrap_or_default();
        }
    }
}

pub(super) fn compare_figures(model: &Model, ledger: &Ledger) -> Result<(), Difference> {
    let book = &model.plant_figures;
    for account in (1..=model.last_account().0).map(AccountId) {
        let (expected, found) = (model.installations(account), ledger.installations_of(account));
        same(|| format!("installations of {}", account.0), &expected, &found)?;
        let own = book.measures.iter().filter(|it| it.0 == account);
        let expected: Vec<_> = own.map(|it| (it.1, &it.2)).collect();
        let found = ledger.measures_of(account).collect();
        same(|| format!("measures of {}", account.0), &expected, &found)?;
    }
    for &(account, year) in book.verified.keys() {
        let expected = model.verified_figures(account, year);
        let found = ledger.verified_figures(account, year);
        same(
            || format!("verified figures of {} in {year:?}", account.0),
            &expected,
            &found.as_slice(),
        )?;
    }
    for (&(account, year), expected) in &book.declarations {
        let found = ledger.declarations_after(account, year, 0).collect();
        same(|| format!("declarations of {} for {year:?}", account.0), expected, &found)?;
    }
    let expected: Vec<_> =
        book.consents.iter().map(|(key, until)| (key.0, key.1, *until)).collect();
    let found = ledger.intensity_consents_after(None, AccountId(0)).collect();
    same(|| "intensity consents".to_owned(), &expected, &found)?;
    factors::compare_factors(model, ledger)
}
