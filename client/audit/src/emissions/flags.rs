//! Recomputes the flags of a declaration. A certificate of intensity counts the flagged months, so a
//! missing flag would mislead a bank.

use crate::journal::code::{EmissionsFlag, InstallationClass as Class, Sector};
use crate::journal::emissions::{Activity, Declaration, Figure};

/// A first declaration is late if it comes more than this many days after the month's last day.
const DAYS_TO_DECLARE: i64 = 40;
/// A figure jumps if it differs from the previous month's figure by at least this factor.
const JUMP_FACTOR: i128 = 5;

/// Returns the flags of a month with `month_days` days that is declared `days_after` its last day.
/// `before` is the installation's activity in the previous month.
pub(super) fn flags_of(
    declaration: &Declaration,
    month_days: i64,
    days_after: i64,
    before: Option<&Activity>,
) -> Vec<EmissionsFlag> {
    let (class, activity) = (declaration.figures.class, &declaration.figures.activity);
    // A generating unit may run 10 % above its rating, and a line 50 % above a twelfth of its
    // yearly capacity.
    let per_thousand = if class.sector() == Sector::Power { month_days * 24 * 1_100 } else { 125 };
    let most = wide(declaration.figures.capacity) * i128::from(per_thousand);
    let has_jumped = before.is_some_and(|before| {
        is_jump(before.emissions, activity.emissions) || is_jump(before.output, activity.output)
    });
    let flags = [
        (EmissionsFlag::Late, declaration.corrects == 0 && days_after > DAYS_TO_DECLARE),
        (EmissionsFlag::AboveCapacity, wide(activity.output) * 1_000 > most),
        (EmissionsFlag::Intensity, is_unusual(class, activity)),
        (EmissionsFlag::Jump, has_jumped),
    ];
    flags.into_iter().filter_map(|(flag, applies)| applies.then_some(flag)).collect()
}

fn wide(figure: Figure) -> i128 {
    figure.millionths.into()
}

fn is_jump(one: Figure, other: Figure) -> bool {
    let (smaller, larger) = (wide(one.min(other)), wide(one.max(other)));
    smaller > 0 && larger >= smaller * JUMP_FACTOR
}

/// Returns whether the emissions per unit of output are outside the usual range of the class. A GJ
/// of heat counts as 0.13 MWh.
fn is_unusual(class: Class, activity: &Activity) -> bool {
    let [least_kg, most_kg]: [i128; 2] = match class {
        Class::CoalLarge | Class::CoalSmall | Class::CoalUnconventional => [400, 2_000],
        Class::Gas => [150, 900],
        Class::Clinker => [300, 1_300],
        Class::Steelworks => [20, 4_000],
        Class::Sintering => [20, 800],
        Class::Ironmaking => [200, 2_500],
        Class::Potline => [1_200, 2_500],
    };
    let output = wide(activity.output) * 100 + wide(activity.heat) * 13;
    let emissions_kg = wide(activity.emissions) * 100 * 1_000;
    output != 0 && !(least_kg * output..=most_kg * output).contains(&emissions_kg)
}
