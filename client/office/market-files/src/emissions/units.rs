//! The units in which a line may state its amount.

use rust_decimal::Decimal;

/// Each unit's name, with the other names that a file may use.
pub const UNITS: &[(&str, &[&str])] = &[
    ("t", &["吨", "tonne", "tonnes"]),
    ("kg", &["千克", "公斤"]),
    ("10^4t", &["万吨", "万t", "10⁴t"]),
    ("10^4Nm3", &["万标准立方米", "万标方", "万Nm3", "万Nm³", "10⁴Nm³", "10^4Nm³"]),
    ("Nm3", &["标准立方米", "标方", "Nm³"]),
    ("MWh", &["兆瓦时", "MW·h"]),
    ("kWh", &["千瓦时", "度", "kW·h"]),
    ("10^4kWh", &["万千瓦时", "万度", "万kWh", "万kW·h", "10⁴kWh"]),
    ("10^8kWh", &["亿千瓦时", "亿度", "亿kWh"]),
    ("GWh", &["吉瓦时"]),
    ("GJ", &["吉焦"]),
    ("10^4GJ", &["万吉焦", "万GJ"]),
    ("TJ", &["太焦"]),
    ("h", &["小时", "hour", "hours"]),
    ("tCO2", &["吨二氧化碳", "吨二氧化碳当量", "tCO2e", "tCO₂", "tCO₂e"]),
];

/// The physical quantity that an item's amount measures.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Dimension {
    Mass,
    GasVolume,
    Electricity,
    Heat,
    Time,
    Emissions,
}

impl Dimension {
    /// Returns the accepted units, each with the power of ten that converts it to the first unit.
    fn units(self) -> &'static [(&'static str, i32)] {
        match self {
            Self::Mass => &[("t", 0), ("kg", -3), ("10^4t", 4)],
            Self::GasVolume => &[("10^4Nm3", 0), ("Nm3", -4)],
            Self::Electricity => {
                &[("MWh", 0), ("kWh", -3), ("10^4kWh", 1), ("GWh", 3), ("10^8kWh", 5)]
            }
            Self::Heat => &[("GJ", 0), ("TJ", 3), ("10^4GJ", 4)],
            Self::Time => &[("h", 0)],
            Self::Emissions => &[("tCO2", 0), ("t", 0), ("10^4t", 4)],
        }
    }

    /// Converts an amount to the unit of the formulas. Returns `None` if `unit` measures something
    /// else, or if the amount overflows.
    pub(super) fn converted(self, amount: Decimal, unit: &str) -> Option<Decimal> {
        let (_, power) = self.units().iter().find(|(name, _)| *name == unit)?;
        let scale = Decimal::from(10_u32.pow(power.unsigned_abs()));
        if *power < 0 { amount.checked_div(scale) } else { amount.checked_mul(scale) }
    }

    /// Lists the accepted units for a message.
    pub(super) fn listed(self) -> String {
        self.units().iter().map(|(name, _)| *name).collect::<Vec<_>>().join(", ")
    }
}
