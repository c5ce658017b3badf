//! The registry's factors for one year.

use std::collections::BTreeMap;

use registry_client::ClientError;
use registry_client::proto::Factor;
use registry_wording::text;
use rust_decimal::Decimal;

/// The largest value that the registry accepts. The formulas rely on this limit.
const LARGEST_VALUE: u32 = 100_000;

/// The factors of one year, by name.
#[derive(Clone, Debug)]
pub struct Factors {
    year: u32,
    values: BTreeMap<String, Decimal>,
}

impl Factors {
    /// Parses the rows that [`registry_client::ReadClient::list_factors`] returned for a year.
    ///
    /// # Errors
    /// Returns `Protocol` if a value is not a decimal from 0 to 100,000.
    pub fn new(year: u32, rows: &[Factor]) -> Result<Self, ClientError> {
        let parse = |Factor { name, value, .. }: &Factor| {
            let range = Decimal::ZERO..=LARGEST_VALUE.into();
            let parsed = super::declared::decimal(value).filter(|it| range.contains(it));
            let invalid =
                || ClientError::Protocol(text!("the factor {name} has the invalid value {value}"));
            Ok((name.clone(), parsed.ok_or_else(invalid)?))
        };
        Ok(Self { year, values: rows.iter().map(parse).collect::<Result<_, ClientError>>()? })
    }

    /// Returns the year to which these factors apply.
    #[must_use]
    pub fn year(&self) -> u32 {
        self.year
    }

    /// Returns a factor's value, or `None` if the registry has no value for the year.
    #[must_use]
    pub fn get(&self, name: &str) -> Option<Decimal> {
        self.values.get(name).copied()
    }
}
