//! Monthly declarations and forecasts.

mod examples;
mod forecast;
mod reference;
mod refusals;

use registry_client::proto::Factor;
use registry_ledger::{ComplianceYear, Ledger};

/// Returns the ledger's default factors for a year, as a node lists them.
fn default_factors(year: u32) -> Vec<Factor> {
    let year = ComplianceYear::from_year(year).expect("a compliance year");
    let rows = Ledger::new().factors_of(year).into_iter().map(|row| Factor {
        name: row.name,
        first_year: row.first_year.into(),
        last_year: row.last_year.into(),
        value: row.value.to_string(),
        source: row.source,
    });
    rows.collect()
}
