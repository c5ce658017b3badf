//! Generates `docs/reference/parameters.md` from the table of parameters.

use super::{ParameterName, Scoped};
use crate::base::types::Date;

/// The years whose defaults the reference lists.
const YEARS: std::ops::RangeInclusive<u16> = 2023..=2027;

/// Returns the default, or the default of each listed year if the years differ.
fn defaults(name: ParameterName) -> String {
    let in_year = |year| name.default_of(year, Date::last_of_year(year)).to_string();
    let first = in_year(*YEARS.start());
    if YEARS.clone().all(|year| in_year(year) == first) {
        return format!("`{first}`");
    }
    YEARS.map(|year| format!("{year}: `{}`", in_year(year))).collect::<Vec<_>>().join(", ")
}

fn scope(name: ParameterName) -> &'static str {
    match name.scoped() {
        Scoped::Never => "The whole registry",
        Scoped::ByInstrument => "One instrument, or all",
        Scoped::ByYear => "One year, or all",
        Scoped::AlwaysByYear => "One year",
    }
}

#[test]
fn the_reference_lists_every_parameter() {
    let rows = ParameterName::ALL.iter().map(|&name| {
        let (meaning, scope) = (name.description().to_owned(), scope(name).to_owned());
        [format!("`{name}`"), meaning, scope, defaults(name)]
    });
    let table = registry_docs::table(["Name", "Meaning", "Scope", "Default"], rows);
    registry_docs::assert_generated("docs/reference/parameters.md", &table);
}

#[test]
fn the_market_rules_give_a_source_for_every_parameter() {
    for page in ["docs/market/parameters.md", "docs/zh/market/parameters.md"] {
        let text = std::fs::read_to_string(registry_docs::repository().join(page)).unwrap();
        for name in ParameterName::ALL {
            let row = text.lines().find(|line| line.starts_with(&format!("| `{name}` |")));
            let source = row.and_then(|row| row.split('|').nth(5)).map(str::trim);
            assert!(source.is_some_and(|source| !source.is_empty()), "{page}: {name}");
        }
    }
}
