//! Compares a computed month with the declarations that the registry has recorded.

use std::collections::BTreeSet;

use registry_proto::registry::{Activity, Declaration};
use rust_decimal::Decimal;

use super::ComputedMonth;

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

/// Parses a decimal of the protocol, in which an empty text is 0.
pub(super) fn decimal(text: &str) -> Option<Decimal> {
    if text.is_empty() { Some(Decimal::ZERO) } else { Decimal::from_str_exact(text).ok() }
}
