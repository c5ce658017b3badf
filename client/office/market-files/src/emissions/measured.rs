//! Takes each factor of a line from the line's measured value, or else from the registry.

use std::ops::RangeInclusive;

use registry_tables::{Fault, Problem};
use registry_wording::text;
use rust_decimal::Decimal;

use super::Factors;
use super::entry::Entry;
use super::formulas::Carbon;
use super::items::Fuel;

pub(super) const HEAT_VALUE: &str = "heat_value";
pub(super) const CARBON_PER_GJ: &str = "carbon_per_gj";
pub(super) const CARBON_AS_RECEIVED: &str = "carbon_as_received";
pub(super) const DRY_CARBON: &str = "dry_carbon";
pub(super) const MOISTURE: &str = "moisture";
pub(super) const OXIDATION: &str = "oxidation";
pub(super) const EMISSION_FACTOR: &str = "emission_factor";
/// All columns of measured values.
pub(super) const MEASURED: [&str; 7] = [
    HEAT_VALUE,
    CARBON_PER_GJ,
    CARBON_AS_RECEIVED,
    DRY_CARBON,
    MOISTURE,
    OXIDATION,
    EMISSION_FACTOR,
];

/// Builds the fault for a line that is well formed, but that the formulas cannot use.
pub(super) fn unusable(
    row: &Entry,
    column: &str,
    why: impl Into<String>,
    remedy: impl Into<String>,
) -> Fault {
    let mut fault = row.fault(column, Problem::Unusable { why: why.into(), remedy: remedy.into() });
    fault.place.found.take_if(|found| found.is_empty());
    fault
}

/// Parses a number without a sign.
pub(super) fn number(text: &str) -> Option<Decimal> {
    let is_plain = text.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.');
    Decimal::from_str_exact(text).ok().filter(|_| is_plain)
}

/// The measured values of one line, and the registry's factors.
pub(super) struct Values<'a> {
    pub(super) row: &'a Entry,
    pub(super) factors: &'a Factors,
}

impl Values<'_> {
    /// Refuses a measured value that the line's formula would ignore.
    pub(super) fn allow_only(&self, columns: &[&str]) -> Result<(), Fault> {
        let is_unused =
            |column: &&str| !columns.contains(column) && !self.row.text(column).is_empty();
        MEASURED.into_iter().find(is_unused).map_or(Ok(()), |column| {
            Err(unusable(
                self.row,
                column,
                "the formula of this line does not use this value",
                "empty the cell",
            ))
        })
    }

    /// Returns a measured value. The range is wide, and catches a value in another unit.
    fn measured(
        &self,
        column: &str,
        range: RangeInclusive<Decimal>,
        unit: &str,
    ) -> Result<Option<Decimal>, Fault> {
        let text = self.row.text(column);
        if text.is_empty() {
            return Ok(None);
        }
        let text = if unit == "%" { text.trim_end_matches(['%', ' ']) } else { text };
        let (lowest, highest) = (range.start().normalize(), range.end().normalize());
        let refused = || {
            self.row.refuse(column, text!("write a number from {lowest} to {highest}, in {unit}"))
        };
        number(text).filter(|value| range.contains(value)).map(Some).ok_or_else(refused)
    }

    /// Returns the registry's factor. A missing factor is demanded in `column`, and never assumed.
    pub(super) fn factor(&self, name: &str, column: &str) -> Result<Decimal, Fault> {
        self.factors.get(name).ok_or_else(|| {
            let year = self.factors.year();
            let why = text!("the registry has no value of the factor {name} for {year}");
            let remedy = match self.row.heading(column) {
                "" => text!("add the column {column} to the file, and write the value in it"),
                heading => text!("write the value in the column {heading}"),
            };
            unusable(self.row, column, why, remedy)
        })
    }

    /// Returns the measured tCO2 per tonne, if the line has that value.
    pub(super) fn measured_factor(&self) -> Result<Option<Decimal>, Fault> {
        self.allow_only(&[EMISSION_FACTOR])?;
        self.measured(EMISSION_FACTOR, Decimal::ZERO..=Decimal::from(4), "tCO2/t")
    }

    pub(super) fn emission_factor(&self, name: &str) -> Result<Decimal, Fault> {
        self.measured_factor()?.map_or_else(|| self.factor(name, EMISSION_FACTOR), Ok)
    }

    /// Returns a fuel's carbon and its oxidation.
    pub(super) fn of_fuel(&self, fuel: &Fuel) -> Result<(Carbon, Decimal), Fault> {
        let mut used = vec![HEAT_VALUE, CARBON_PER_GJ];
        used.extend(fuel.oxidation.as_ref().map(|_| OXIDATION));
        if fuel.allows_measured_carbon {
            used.push(CARBON_AS_RECEIVED);
            used.extend([DRY_CARBON, MOISTURE].into_iter().filter(|_| !fuel.is_gas));
        }
        self.allow_only(&used)?;
        let oxidation =
            fuel.oxidation.as_ref().map_or(Ok(Decimal::ONE), |name| self.oxidation(name));
        Ok((self.carbon(fuel)?, oxidation?))
    }

    fn carbon(&self, fuel: &Fuel) -> Result<Carbon, Fault> {
        let (most, unit) = if fuel.is_gas { (20, "tC/10^4Nm3") } else { (1, "tC/t") };
        let range = || Decimal::new(5, 2)..=Decimal::from(most);
        let as_received = self.measured(CARBON_AS_RECEIVED, range(), unit)?;
        // A moisture below 1 is probably a share instead of a percentage.
        let moisture = self.measured(MOISTURE, Decimal::ONE..=Decimal::from(80), "%")?;
        match (as_received, self.measured(DRY_CARBON, range(), unit)?, moisture) {
            (Some(_), Some(_), _) => {
                let why = "the line has both dry carbon and carbon as received";
                Err(unusable(self.row, DRY_CARBON, why, "empty one of the two cells"))
            }
            (Some(carbon), None, _) => Ok(Carbon::AsReceived(carbon)),
            (None, Some(carbon), Some(moisture)) => Ok(Carbon::Dry { carbon, moisture }),
            (None, Some(_), None) => {
                let remedy = "write the moisture as received, in per cent";
                Err(unusable(self.row, DRY_CARBON, "dry carbon needs the coal's moisture", remedy))
            }
            (None, None, _) => {
                let range = Decimal::new(5, 3)..=Decimal::new(2, 1);
                let carbon = self.measured(CARBON_PER_GJ, range, "tC/GJ")?;
                let carbon =
                    carbon.map_or_else(|| self.factor(&fuel.carbon_per_gj, CARBON_PER_GJ), Ok);
                Ok(Carbon::ByHeat { heat_value: self.heat_value(fuel)?, carbon_per_gj: carbon? })
            }
        }
    }

    fn heat_value(&self, fuel: &Fuel) -> Result<Decimal, Fault> {
        let (range, unit) = match self.factors.get(&fuel.heat_value) {
            _ if !fuel.is_gas => (Decimal::from(3)..=Decimal::from(60), "GJ/t"),
            // A gas's value in MJ/Nm³ is a tenth of the right value, and would suit another gas.
            Some(usual) => (usual / Decimal::from(4)..=usual * Decimal::from(4), "GJ/10^4Nm3"),
            None => (Decimal::TEN..=Decimal::from(1_500), "GJ/10^4Nm3"),
        };
        self.measured(HEAT_VALUE, range, unit)?
            .map_or_else(|| self.factor(&fuel.heat_value, HEAT_VALUE), Ok)
    }

    /// Accepts a share or a percentage, because their ranges do not overlap.
    fn oxidation(&self, name: &str) -> Result<Decimal, Fault> {
        let share = number(self.row.text(OXIDATION)).filter(|_| !self.row.is_per_cent(OXIDATION));
        if let Some(share) = share.filter(|it| (Decimal::new(5, 1)..=Decimal::ONE).contains(it)) {
            return Ok(share);
        }
        let per_cent = self.measured(OXIDATION, Decimal::from(50)..=Decimal::ONE_HUNDRED, "%")?;
        per_cent.map_or_else(|| self.factor(name, OXIDATION), |it| Ok(it / Decimal::ONE_HUNDRED))
    }
}
