//! The formulas of the ministry's accounting guidelines, for one line of a form.
//!
//! Each function returns tonnes of CO2 equivalent with two decimals. Rounding is half up. As in the
//! guidelines' forms, an amount is first rounded to two decimals, a heat value to three, carbon as
//! received to four and carbon per GJ to five. Products are not rounded in between.
//!
//! Nothing overflows if an amount is at most 10<sup>10</sup> and every factor is at most 100,000.

use rust_decimal::{Decimal, RoundingStrategy};

/// How much carbon a fuel contains. A unit of fuel is a tonne, or 10,000 Nm³ of a gas.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Carbon {
    /// Measured tonnes of carbon per unit of fuel as received.
    AsReceived(Decimal),
    /// Measured on dried coal.
    Dry {
        /// Tonnes of carbon per tonne of dry coal.
        carbon: Decimal,
        /// The moisture of the coal as received, in per cent.
        moisture: Decimal,
    },
    /// Derived from the fuel's heat.
    ByHeat {
        /// GJ per unit of fuel.
        heat_value: Decimal,
        /// Tonnes of carbon per GJ.
        carbon_per_gj: Decimal,
    },
}

/// Rounds half up.
#[must_use]
pub fn rounded(value: Decimal, decimals: u32) -> Decimal {
    value.round_dp_with_strategy(decimals, RoundingStrategy::MidpointAwayFromZero)
}

/// Returns the emissions of burning a fuel. `oxidation` is a share, which is 1 for steel.
#[must_use]
pub fn combustion(amount: Decimal, carbon: Carbon, oxidation: Decimal) -> Decimal {
    let carbon = match carbon {
        Carbon::AsReceived(carbon) => rounded(carbon, 4),
        Carbon::Dry { carbon, moisture } => {
            rounded(carbon * (Decimal::ONE_HUNDRED - moisture) / Decimal::ONE_HUNDRED, 4)
        }
        Carbon::ByHeat { heat_value, carbon_per_gj } => {
            rounded(heat_value, 3) * rounded(carbon_per_gj, 5)
        }
    };
    carbon_dioxide(rounded(amount, 2) * carbon * oxidation)
}

/// Returns the emissions of clinker, a substitute or a material, whose factor is in tCO2 per tonne.
#[must_use]
pub fn by_factor(tonnes: Decimal, factor: Decimal) -> Decimal {
    rounded(rounded(tonnes, 2) * factor, 2)
}

/// Returns the emissions of a potline's anodes. The loss, the sulphur and the ash are shares.
#[must_use]
pub fn anodes(tonnes: Decimal, loss: Decimal, sulphur: Decimal, ash: Decimal) -> Decimal {
    carbon_dioxide(rounded(tonnes, 2) * (Decimal::ONE - loss) * (Decimal::ONE - sulphur - ash))
}

/// Returns the emissions of a potline's anode effects. Each gas has its kilograms per tonne of metal,
/// and its global warming potential.
#[must_use]
pub fn anode_effects(metal_tonnes: Decimal, gases: [(Decimal, Decimal); 2]) -> Decimal {
    let kilograms: Decimal = gases.iter().map(|(kilograms, potential)| kilograms * potential).sum();
    by_factor(metal_tonnes, kilograms / Decimal::ONE_THOUSAND)
}

/// Divides last, because 44/12 has no exact decimal and a result such as 299,001.285 must round up.
fn carbon_dioxide(carbon_tonnes: Decimal) -> Decimal {
    rounded(carbon_tonnes * Decimal::from(44) / Decimal::from(12), 2)
}
