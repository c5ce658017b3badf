//! Installations, their declared and verified figures, the allocation plan and the forecast.
//!
//! Everything here is a check or a forecast. Nothing in this module changes an obligation or a
//! balance. `docs/market/emissions.md` explains the formulas.

mod declaration;
mod default_factors;
mod estimate;
mod events;
mod exemption;
mod factors;
mod figure;
mod flags;
mod forecast;
mod installation;
mod intensity;
mod measure;
pub(crate) mod messages;
mod peak_factor;
mod plan;
mod tables;

pub use self::events::EmissionsEvent;
pub(crate) use self::tables::{EmissionsTables, record};
use crate::base::correction::Correction;
use crate::base::rejection::Rejection;
use crate::base::types::{AccountId, BankId, Date};
use crate::facts::Facts;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::topics::compliance::ComplianceYear;
pub use declaration::{
    DECLARATIONS_PER_REQUEST_LIMIT, DECLARATIONS_PER_YEAR_LIMIT, Declaration, MonthFigures,
};
pub use factors::{FACTOR_ROWS_LIMIT, Factor};
pub use figure::Figure;
pub use flags::EmissionsFlag;
pub(crate) use flags::has_unusual_intensity;
pub use forecast::{
    Estimate, Forecast, ForecastBasis, ForecastInput, ForecastMonth, ShortfallRisk,
};
pub use installation::{
    Activity, INSTALLATIONS_LIMIT, Installation, InstallationActivity, InstallationClass,
};
pub use intensity::{ClassIntensity, Intensity, IntensityPeriod};
pub use measure::{MEASURES_LIMIT, Measure};
pub use peak_factor::peak_factor;
pub(crate) use plan::sector_emissions;
pub use plan::{AllocationPlan, total_emissions};

/// A command about emission figures.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EmissionsCommand {
    /// Records a firm's declarations atomically. It must be signed.
    Declare {
        account: AccountId,
        year: ComplianceYear,
        /// Hash of the detailed file, which stays with the firm.
        file_sha256: [u8; 32],
        months: Vec<MonthFigures>,
    },
    /// Sets a factor for some years. Needs a checker.
    SetFactor(Factor),
    /// A firm allows a bank to get certificates of its intensity until a date, or withdraws that
    /// consent.
    SetIntensityConsent { account: AccountId, bank: BankId, until: Option<Date> },
    /// Records a reduction measure.
    RecordMeasure { account: AccountId, measure: Measure },
}

impl EmissionsCommand {
    pub(crate) fn facts(&self) -> Facts {
        match self {
            Self::SetFactor(_) => Facts::CHECKER,
            Self::Declare { .. }
            | Self::SetIntensityConsent { .. }
            | Self::RecordMeasure { .. } => Facts::ONE_PERSON,
        }
    }

    pub(crate) fn correction(&self) -> Correction {
        match self {
            Self::SetFactor(_)
            | Self::Declare { .. }
            | Self::SetIntensityConsent { .. }
            | Self::RecordMeasure { .. } => Correction::MovesNoValue,
        }
    }
}

impl Ledger {
    pub(crate) fn execute_emissions_command(
        &mut self,
        command: &EmissionsCommand,
    ) -> Result<Receipt, Rejection> {
        match command {
            EmissionsCommand::Declare { account, year, file_sha256, months } => {
                self.declare(*account, *year, file_sha256, months)
            }
            EmissionsCommand::SetFactor(factor) => self.set_factor(factor),
            EmissionsCommand::SetIntensityConsent { account, bank, until } => {
                self.set_intensity_consent(*account, *bank, *until)
            }
            EmissionsCommand::RecordMeasure { account, measure } => {
                self.record_measure(*account, measure)
            }
        }
    }
}
