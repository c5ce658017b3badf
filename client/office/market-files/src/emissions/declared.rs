//! Compares a computed month with the declarations that the registry has recorded.

use std::collections::BTreeSet;

use registry_client::proto::{Activity, Declaration, Installation, InstallationActivity};
use rust_decimal::Decimal;

use super::ComputedMonth;
use super::formulas::rounded;

/// Returns the declarations of one firm and year that no later declaration has corrected.
#[must_use]
pub fn in_force(declarations: &[Declaration]) -> Vec<&Declaration> {
    let corrected: BTreeSet<u32> = declarations.iter().map(|it| it.corrects_number).collect();
    declarations.iter().filter(|it| !corrected.contains(&it.number)).collect()
}

/// Returns the declaration in force for the month's installation and month, if there is one.
#[must_use]
pub fn replaced_declaration<'d>(
    month: &ComputedMonth,
    in_force: &[&'d Declaration],
) -> Option<&'d Declaration> {
    in_force.iter().copied().find(|it| {
        let installation = it.figures.as_ref().map(|figures| &figures.installation);
        it.month == month.month && installation == Some(&month.installation.name)
    })
}

/// Returns whether two activities have the same figures, however their decimals are written.
#[must_use]
pub fn is_same_activity(one: &Activity, other: &Activity) -> bool {
    let figures = |it: &Activity| {
        [&it.emissions, &it.output, &it.heat, &it.running_hours].map(|text| decimal(text))
    };
    one.exemption == other.exemption && figures(one) == figures(other)
}

/// Adds up a firm's declarations of one year for each installation that is in use or has
/// declarations. An installation in use has no activity unless all twelve months are declared.
/// Exemptions are left out, because only the province grants them.
///
/// Also returns the firm's whole tonnes, if every installation has an activity.
#[must_use]
pub fn yearly_figures(
    installations: &[Installation],
    declarations: &[Declaration],
) -> (Vec<InstallationActivity>, Option<i64>) {
    let declared = in_force(declarations);
    let figures = installations.iter().filter_map(|installation| {
        let months = declared.iter().filter_map(|it| it.figures.as_ref());
        let months = months.filter(|it| it.installation == installation.name);
        let months: Vec<&Activity> = months.filter_map(|it| it.activity.as_ref()).collect();
        let sum = |of: fn(&Activity) -> &String| {
            let figures = months.iter().filter_map(|it| decimal(of(it)));
            figures.fold(Decimal::ZERO, Decimal::saturating_add).normalize().to_string()
        };
        let activity = (months.len() == 12 || installation.retired).then(|| Activity {
            emissions: sum(|it| &it.emissions),
            output: sum(|it| &it.output),
            heat: sum(|it| &it.heat),
            running_hours: sum(|it| &it.running_hours),
            exemption: String::new(),
        });
        let is_listed = !installation.retired || !months.is_empty();
        is_listed.then(|| InstallationActivity {
            installation: installation.name.clone(),
            class: installation.class,
            capacity: installation.capacity.clone(),
            activity,
        })
    });
    let figures: Vec<InstallationActivity> = figures.collect();
    let total = figures.iter().try_fold(Decimal::ZERO, |sum, it| {
        sum.checked_add(decimal(&it.activity.as_ref()?.emissions)?)
    });
    let total =
        total.filter(|_| !figures.is_empty()).and_then(|it| i64::try_from(rounded(it, 0)).ok());
    (figures, total)
}

/// Parses a decimal of the protocol, in which an empty text is 0.
pub(super) fn decimal(text: &str) -> Option<Decimal> {
    if text.is_empty() { Some(Decimal::ZERO) } else { Decimal::from_str_exact(text).ok() }
}
