//! Generates the tables of `docs/reference/factors.md`.

use std::collections::BTreeSet;

use registry_docs::{assert_generated, table};
use registry_market_files::emissions::{ITEMS, UNITS};

use super::default_factors;

#[test]
fn the_reference_lists_every_default_factor_item_and_unit() {
    let factors: BTreeSet<[String; 4]> = (2019..=2030)
        .flat_map(default_factors)
        .map(|it| {
            let years = match it.last_year {
                2099 => format!("from {}", it.first_year),
                last if last == it.first_year => last.to_string(),
                last => format!("{} to {last}", it.first_year),
            };
            let source = if it.source.starts_with("unconfirmed") {
                "**Unconfirmed**".to_owned()
            } else {
                it.source
            };
            [format!("`{}`", it.name), years, it.value, source]
        })
        .collect();
    let names = |(name, also): &(&str, &[&str])| [format!("`{name}`"), also.join(", ")];
    let content = format!(
        "## Defaults\n\n{}\n## Items of a detailed file\n\n{}\n## Units of a detailed file\n\n{}",
        table(["Name", "Years", "Value", "Source"], factors),
        table(["Item", "Other names"], ITEMS.iter().map(names)),
        table(["Unit", "Other names"], UNITS.iter().map(names)),
    );
    assert_generated("docs/reference/factors.md", &content);
}
