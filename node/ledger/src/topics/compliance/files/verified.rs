//! Verified emissions. A row records or corrects a firm's total, and the figures of its
//! installations.

use super::{FileHeader, FirmRow, RowResult};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::AccountId;
use crate::ledger::Ledger;
use crate::topics::compliance::{Emissions, messages};
use crate::topics::emissions::{
    EmissionsFlag, Figure, InstallationActivity, has_unusual_intensity, total_emissions,
};

/// The hours of a leap year.
const YEAR_HOURS: Figure = Figure::new(8_784, 0);

impl Ledger {
    pub(super) fn check_verified_row(
        &self,
        header: &FileHeader,
        row: &FirmRow,
        account: AccountId,
    ) -> Result<RowResult, Rejection> {
        self.check_year_has_begun(header.year)?;
        let figures = self.figures_of_row(row, account)?;
        let recorded = self.emissions_in_force(header, account);
        let changes = !recorded.as_ref().is_some_and(|it| is_same_total(it, row))
            || figures != self.recorded_figures(account, header.year);
        Ok(RowResult {
            recomputed: (!figures.is_empty()).then(|| total_emissions(&figures)),
            flags: Vec::from_iter(
                figures.iter().any(has_unusual_intensity).then_some(EmissionsFlag::Intensity),
            ),
            corrects: changes && recorded.is_some(),
            ..RowResult::of(account, changes)
        })
    }

    pub(super) fn apply_verified_row(
        &mut self,
        header: &FileHeader,
        row: &FirmRow,
        account: AccountId,
    ) -> Result<(), Rejection> {
        let FileHeader { province, year, ref document, .. } = *header;
        let (verified, report) =
            (self.figures_of_row(row, account)?, row.report_sha256.unwrap_or_default());
        match self.emissions_in_force(header, account) {
            None => {
                drop(self.record_emissions(Some(province), account, year, row.quantity, &report)?)
            }
            Some(recorded) if is_same_total(&recorded, row) => {}
            Some(recorded) => {
                drop(self.correct_emissions(recorded.number, row.quantity, &report, document)?)
            }
        }
        self.set_verified_figures(account, year, verified);
        Ok(())
    }

    fn emissions_in_force(&self, header: &FileHeader, account: AccountId) -> Option<Emissions> {
        self.compliance
            .books
            .emissions
            .get(self.compliance.books.years.get(&(header.year, account))?.emissions)
    }

    /// Validates the row's figures, and returns them in order of installation.
    pub(super) fn figures_of_row(
        &self,
        row: &FirmRow,
        account: AccountId,
    ) -> Result<Vec<InstallationActivity>, Rejection> {
        let checked = row.verified.iter().map(|(name, activity)| {
            self.known_installation(account, name)?.with_activity(activity, YEAR_HOURS)
        });
        let mut figures = checked.collect::<Result<Vec<_>, _>>()?;
        figures.sort_by(|a, b| a.installation.cmp(&b.installation));
        if let Some([twice, _]) =
            figures.array_windows().find(|[a, b]| a.installation == b.installation)
        {
            let message = messages::installation_repeated(&twice.installation);
            return Err(Rejection::new(Reason::Malformed, "installation", message));
        }
        Ok(figures)
    }
}

fn is_same_total(recorded: &Emissions, row: &FirmRow) -> bool {
    (recorded.verified, Some(recorded.report_sha256)) == (row.quantity, row.report_sha256)
}
