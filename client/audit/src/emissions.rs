//! Audits the figures of firms' installations: declarations, factors, reduction measures, and the
//! certificates that are computed from them.

mod declarations;
pub(crate) mod events;
mod factors;
mod flags;
mod intensity;

use std::collections::BTreeMap;

use self::declarations::DeclaredYear;
pub(crate) use self::declarations::is_declared_by;
use self::factors::Factors;
use crate::auditor::Auditor;
use crate::controls::actors::by_firm;
use crate::controls::documents::compared_text;
use crate::finding::{CheckResult, Violation, label, same};
use crate::holder::check_consent;
use crate::journal::code::Date;
use crate::journal::emissions::{Installation, InstallationActivity, Measure};
use crate::journal::event::{Event, EventKind};
use crate::state::stored_books::kept;

/// The firms' installations, and everything that the events state about them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Plants {
    installations: BTreeMap<u64, Vec<Installation>>,
    /// The verified figures, by account and year.
    verified: BTreeMap<(u64, u64), Vec<InstallationActivity>>,
    /// The declarations in force, by account and year.
    declared: BTreeMap<(u64, u64), DeclaredYear>,
    factors: Factors,
    /// The last day on which a bank may get certificates of a firm's intensity, by account and bank.
    consents: BTreeMap<(u64, u64), Date>,
    /// The reduction measures, by account and number.
    measures: BTreeMap<(u64, u64), Measure>,
}

kept!(Plants: installations, verified, declared, factors, consents, measures);

impl Plants {
    pub(crate) fn installations(&self, account: u64) -> &[Installation] {
        self.installations.get(&account).map_or(&[], Vec::as_slice)
    }

    pub(crate) fn verified(&self, account: u64, year: u64) -> &[InstallationActivity] {
        self.verified.get(&(account, year)).map_or(&[], Vec::as_slice)
    }
}

/// Finds one of an account's installations. Names that differ only in spaces, width or case are the
/// same name.
pub(crate) fn find_installation<'a>(
    installations: &'a [Installation],
    account: u64,
    name: &str,
) -> CheckResult<&'a Installation> {
    let wanted = compared_text(name);
    installations.iter().find(|known| compared_text(&known.name) == wanted).ok_or_else(|| {
        let what = label!("installation of account {account}");
        Violation::new(what, "a registered installation", name)
    })
}

impl Auditor {
    /// Checks and books an event about installations (event kinds 200 to 203 and 215 to 218).
    pub(crate) fn take_emissions(&mut self, event: &Event) -> CheckResult {
        let plants = &mut self.compliance.plants;
        match &event.what {
            // These two events are compared with their file's row when its part ends.
            EventKind::InstallationsSet { account, installations } => {
                plants.installations.insert(*account, installations.clone());
            }
            EventKind::InstallationsVerified { account, year, verified } => {
                plants.verified.insert((*account, *year), verified.clone());
            }
            EventKind::EmissionsDeclared { account, year, declarations } => {
                by_firm(event, *account)?;
                plants.declare(event, (*account, *year), declarations)?;
            }
            EventKind::FactorSet { factor } => plants.factors.set(factor)?,
            EventKind::IntensityConsentSet { account, bank, until } => {
                check_consent(event, &self.books)?;
                plants.consents.remove(&(*account, *bank));
                plants.consents.extend(until.map(|until| ((*account, *bank), until)));
            }
            EventKind::MeasureRecorded { account, measure } => {
                by_firm(event, *account)?;
                let name = &measure.installation;
                let known = find_installation(plants.installations(*account), *account, name)?;
                same(label!("installation of account {account}"), &known.name, name)?;
                let is_earlier = measure.base_year < measure.start.year();
                same("whether the base year ended before the period", true, is_earlier)?;
                plants.measures.insert((*account, self.cluster.ids.id_of(event)), measure.clone());
            }
            EventKind::IntensityCertified { account, uscc, name, .. }
            | EventKind::MeasureCertified { account, uscc, name, .. } => {
                self.check_certified_holder(*account, uscc, name)?;
                self.check_intensity_reader(event, *account)?;
                let superseded = self.superseded_years(*account);
                self.compliance.plants.check_certificate(&event.what, &superseded)?;
            }
            _ => {}
        }
        Ok(())
    }
}
