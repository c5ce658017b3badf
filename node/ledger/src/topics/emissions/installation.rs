//! A firm's generating units, lines and processes, and what they emit and produce.

use super::exemption::is_reason;
use super::{EmissionsEvent, Figure, messages, record};
use crate::base::encoding::stored::{stored_numbers, stored_struct};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, Quantity};
use crate::base::validation::text::{self, comparable};
use crate::ledger::Ledger;
use crate::replay::OldRule;
use crate::topics::compliance::{ComplianceYear, Sector};

/// Maximum number of installations of one firm, including retired installations.
pub const INSTALLATIONS_LIMIT: usize = 100;

/// The kind of an installation. It determines the sector, the benchmark and the units.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum InstallationClass {
    /// A conventional coal unit above the 300 MW class.
    CoalLarge = 1,
    /// A conventional coal unit of the 300 MW class or below.
    CoalSmall = 2,
    /// An unconventional coal unit, such as a fluidised bed.
    CoalUnconventional = 3,
    Gas = 4,
    Clinker = 5,
    /// A steel firm as a whole.
    Steelworks = 6,
    /// A process inside a steelworks.
    Sintering = 7,
    /// A process inside a steelworks.
    Ironmaking = 8,
    Potline = 9,
}

stored_numbers!(InstallationClass, "class of installation":
    CoalLarge = 1, CoalSmall = 2, CoalUnconventional = 3, Gas = 4, Clinker = 5, Steelworks = 6,
    Sintering = 7, Ironmaking = 8, Potline = 9);

impl InstallationClass {
    pub const ALL: [Self; 9] = [
        Self::CoalLarge,
        Self::CoalSmall,
        Self::CoalUnconventional,
        Self::Gas,
        Self::Clinker,
        Self::Steelworks,
        Self::Sintering,
        Self::Ironmaking,
        Self::Potline,
    ];

    #[must_use]
    pub fn sector(self) -> Sector {
        match self {
            Self::CoalLarge | Self::CoalSmall | Self::CoalUnconventional | Self::Gas => {
                Sector::Power
            }
            Self::Clinker => Sector::Cement,
            Self::Steelworks | Self::Sintering | Self::Ironmaking => Sector::Steel,
            Self::Potline => Sector::Aluminium,
        }
    }

    /// Returns whether this is a process, whose emissions are already part of its steelworks'.
    pub(super) fn is_process(self) -> bool {
        matches!(self, Self::Sintering | Self::Ironmaking)
    }

    pub(super) fn is_conventional_coal(self) -> bool {
        matches!(self, Self::CoalLarge | Self::CoalSmall)
    }
}

/// A generating unit, a line or a process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Installation {
    /// The firm's own name for it. Names that differ only in spaces, width or case are the same.
    pub name: String,
    pub class: InstallationClass,
    /// MW for a generating unit, and otherwise tonnes of output a year.
    pub capacity: Figure,
    /// Whether it no longer runs, so that no further months are expected.
    pub is_retired: bool,
}

/// An installation's emissions and output in a period.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Activity {
    /// Tonnes of CO2 equivalent.
    pub emissions: Figure,
    /// MWh generated, or tonnes of the product.
    pub output: Figure,
    /// GJ of heat supplied.
    pub heat: Figure,
    /// Running hours.
    pub hours: Figure,
    /// The reason why the allocation equals the emissions. It is empty if the benchmark applies.
    pub exemption: String,
}

/// An installation's activity, with the class and capacity that it had at that time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InstallationActivity {
    pub installation: String,
    pub class: InstallationClass,
    pub capacity: Figure,
    pub activity: Activity,
}

stored_struct!(Installation: name, class, capacity, is_retired);
stored_struct!(Activity: emissions, output, heat, hours, exemption);
stored_struct!(InstallationActivity: installation, class, capacity, activity);

/// Returns whether installations account for a firm's `total`. Reports round their figures, so the
/// sum may differ by one tonne for each installation and ten tonnes in a million.
fn adds_up_to(figures: &[InstallationActivity], total: Quantity) -> bool {
    let counted = figures.iter().filter(|it| !it.class.is_process());
    let sum: Figure = counted.map(|it| it.activity.emissions).sum();
    let total = Figure::from(total);
    sum.max(total) - sum.min(total) <= Figure::count(figures.len()) + total * Figure::new(1, 5)
}

impl Activity {
    /// Adds the activity of another period. The sum is exempt only if both periods are, or if this
    /// activity is empty.
    pub(super) fn add(&mut self, other: &Self) {
        let ends_exemption = !self.exemption.is_empty() && !is_reason(&other.exemption);
        if *self == Self::default() || ends_exemption {
            self.exemption.clone_from(&other.exemption);
        }
        self.emissions = self.emissions + other.emissions;
        self.output = self.output + other.output;
        self.heat = self.heat + other.heat;
        self.hours = self.hours + other.hours;
    }
}

impl Installation {
    pub(crate) fn check(&self) -> Result<(), Rejection> {
        text::check_line(&self.name, "installation")?;
        if self.capacity > Figure::ZERO {
            return Ok(());
        }
        let message = messages::capacity_not_positive(&self.name);
        Err(Rejection::new(Reason::NotPositive, "capacity", message))
    }

    /// Validates this installation's activity in a period of `period_hours`.
    pub(crate) fn with_activity(
        &self,
        activity: &Activity,
        period_hours: Figure,
    ) -> Result<InstallationActivity, Rejection> {
        let Self { name, class, capacity, .. } = self.clone();
        if !activity.exemption.is_empty() {
            text::check_line(&activity.exemption, "exemption")?;
        }
        if activity.hours > period_hours {
            let message = messages::too_many_hours(name, period_hours);
            return Err(Rejection::new(Reason::OutOfRange, "running_hours", message));
        }
        let has_run = activity.output > Figure::ZERO;
        if class.is_conventional_coal() && has_run && activity.hours == Figure::ZERO {
            let message = messages::hours_missing(name);
            return Err(Rejection::new(Reason::FieldMissing, "running_hours", message));
        }
        if class.sector() != Sector::Power && activity.heat > Figure::ZERO {
            let message = messages::heat_not_used(name);
            return Err(Rejection::new(Reason::OutOfRange, "heat", message));
        }
        Ok(InstallationActivity { installation: name, class, capacity, activity: activity.clone() })
    }
}

impl Ledger {
    /// Returns a firm's installations in the order in which they were registered.
    #[must_use]
    pub fn installations_of(&self, account: AccountId) -> &[Installation] {
        self.emissions.installations.get(&account).map_or(&[], Vec::as_slice)
    }

    /// Returns the verified figures of a firm's installations for a year. There are none while the
    /// recorded figures contradict the firm's total, for example after a correction of that total.
    #[must_use]
    pub fn verified_figures(
        &self,
        account: AccountId,
        year: ComplianceYear,
    ) -> Vec<InstallationActivity> {
        let recorded = self.recorded_figures(account, year);
        let is_superseded = !self.replays(OldRule::SupersededFiguresCount)
            && self
                .verified_total(account, year)
                .is_some_and(|total| !adds_up_to(&recorded, total));
        if is_superseded { Vec::new() } else { recorded }
    }

    /// Returns the figures of a firm's installations as they were recorded, even if superseded.
    pub(crate) fn recorded_figures(
        &self,
        account: AccountId,
        year: ComplianceYear,
    ) -> Vec<InstallationActivity> {
        let key = record::VerifiedFigures(account, year.into());
        self.emissions.verified_figures.find(key).map(|it| it.to_vec()).unwrap_or_default()
    }

    pub(crate) fn known_installation(
        &self,
        account: AccountId,
        name: &str,
    ) -> Result<&Installation, Rejection> {
        text::check_line(name, "installation")?;
        let all = self.installations_of(account);
        let similar = || {
            let wanted = comparable(name);
            all.iter().find(|it| comparable(&it.name) == wanted)
        };
        all.iter().find(|it| it.name == name).or_else(similar).ok_or_else(|| {
            let message = messages::unknown_installation(account.0, name);
            Rejection::new(Reason::UnknownInstallation, "installation", message)
        })
    }

    /// Stores a firm's installations and records the event, unless they are unchanged.
    pub(crate) fn set_installations(
        &mut self,
        account: AccountId,
        installations: Vec<Installation>,
    ) {
        if installations != self.installations_of(account) {
            self.put(record::Installations(account), installations.clone());
            self.record(EmissionsEvent::InstallationsSet { account, installations }, Vec::new());
        }
    }

    /// Stores a firm's verified figures and records the event, unless they are unchanged.
    pub(crate) fn set_verified_figures(
        &mut self,
        account: AccountId,
        year: ComplianceYear,
        verified: Vec<InstallationActivity>,
    ) {
        if verified != self.recorded_figures(account, year) {
            self.put(record::VerifiedFigures(account, year.into()), verified.clone());
            self.record(
                EmissionsEvent::InstallationsVerified { account, year, verified },
                Vec::new(),
            );
        }
    }
}
