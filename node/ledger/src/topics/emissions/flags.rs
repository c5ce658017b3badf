//! Flags for figures that are late or implausible. A flag never rejects a figure.
//!
//! The thresholds are our own. They are wide, so that they catch a wrong unit or a misplaced decimal
//! point and leave a real plant alone.

use super::{Activity, Figure, InstallationActivity, InstallationClass};
use crate::base::encoding::stored::stored_numbers;
use crate::topics::compliance::Sector;

/// A month's figure is flagged if it differs from the previous month's by this factor. A tenfold
/// error is then caught even in a month with half the usual activity.
const JUMP: Figure = Figure::new(5, 0);
/// For this check, a GJ of heat counts as this many MWh. It is about the ratio of the benchmarks.
const MWH_PER_GJ: Figure = Figure::new(13, 2);

/// A reason to look at a figure again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EmissionsFlag {
    /// Declared more than 40 days after the month's end.
    Late = 1,
    AboveCapacity = 2,
    /// The emissions per unit of output are unusual for the class.
    Intensity = 3,
    Jump = 4,
}

stored_numbers!(EmissionsFlag, "flag": Late = 1, AboveCapacity = 2, Intensity = 3, Jump = 4);

/// Returns whether a month's output exceeds the capacity. A generating unit may run 10 % above its
/// rating, and a line 50 % above a twelfth of its yearly capacity.
pub(super) fn is_above_capacity(figures: &InstallationActivity, month_hours: Figure) -> bool {
    let share_of_capacity = match figures.class.sector() {
        Sector::Power => month_hours * Figure::new(11, 1),
        Sector::Steel | Sector::Cement | Sector::Aluminium => Figure::new(125, 3),
    };
    figures.activity.output > figures.capacity * share_of_capacity
}

pub(crate) fn has_unusual_intensity(figures: &InstallationActivity) -> bool {
    use InstallationClass as Class;
    // The usual range, in hundredths of a tonne per unit of output.
    let (lowest, highest) = match figures.class {
        Class::CoalLarge | Class::CoalSmall | Class::CoalUnconventional => (40, 200),
        Class::Gas => (15, 90),
        Class::Clinker => (30, 130),
        Class::Steelworks => (2, 400),
        Class::Sintering => (2, 80),
        Class::Ironmaking => (20, 250),
        Class::Potline => (120, 250),
    };
    let Activity { emissions, output, heat, .. } = figures.activity;
    let Some(intensity) = emissions.divided_by(output + heat * MWH_PER_GJ) else { return false };
    !(Figure::new(lowest, 2)..=Figure::new(highest, 2)).contains(&intensity)
}

/// Returns whether the emissions or the output jumped. A month without activity is an outage and
/// not a jump.
pub(super) fn has_jumped(before: &Activity, after: &Activity) -> bool {
    let jumped = |a: Figure, b: Figure| a.min(b) > Figure::ZERO && a.max(b) >= a.min(b) * JUMP;
    jumped(before.emissions, after.emissions) || jumped(before.output, after.output)
}
