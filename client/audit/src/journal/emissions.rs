//! Compound values in the events of installations, declarations, factors and their certificates.

use std::fmt;

use super::bytes::wire_struct;
use super::code::{Date, EmissionsFlag, InstallationClass};

/// A decimal number with six decimals. It is displayed without trailing zeros, such as `0.7902`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Figure {
    /// The number times 1,000,000.
    pub millionths: i64,
}

wire_struct!(Figure: millionths);

impl Figure {
    /// Parses a decimal of a request, such as `199650.25`. An empty text is 0.
    pub(crate) fn from_text(text: &str) -> Option<Self> {
        let (whole, decimals) = text.split_once('.').unwrap_or((text, ""));
        let decimals = Some(decimals.trim_end_matches('0')).filter(|it| it.len() <= 6)?;
        let millionths: u64 = format!("0{whole}{decimals:0<6}").parse().ok()?;
        Some(Self { millionths: millionths.try_into().ok()? })
    }
}

impl fmt::Display for Figure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sign = if self.millionths < 0 { "-" } else { "" };
        let size = self.millionths.unsigned_abs();
        let digits = format!("{sign}{}.{:06}", size / 1_000_000, size % 1_000_000);
        f.write_str(digits.trim_end_matches('0').trim_end_matches('.'))
    }
}

/// A generating unit, a production line or a process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Installation {
    /// The firm's own name for the installation.
    pub name: String,
    /// The kind of installation.
    pub class: InstallationClass,
    /// MW for a generating unit, and otherwise tonnes of output a year.
    pub capacity: Figure,
    /// Whether the installation no longer runs.
    pub retired: bool,
}

wire_struct!(Installation: name, class, capacity, retired);

/// The emissions and the output of an installation in a period.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Activity {
    /// Tonnes of CO2 equivalent.
    pub emissions: Figure,
    /// MWh generated, or tonnes of the product.
    pub output: Figure,
    /// GJ of heat supplied.
    pub heat: Figure,
    /// Running hours.
    pub hours: Figure,
    /// The reason why the allocation equals the emissions, or an empty string.
    pub exemption: String,
}

wire_struct!(Activity: emissions, output, heat, hours, exemption);

/// An installation's activity, with the class and the capacity that it had at that time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InstallationActivity {
    /// The installation's name.
    pub installation: String,
    /// The kind of installation.
    pub class: InstallationClass,
    /// The installation's capacity.
    pub capacity: Figure,
    /// The emissions and the output.
    pub activity: Activity,
}

wire_struct!(InstallationActivity: installation, class, capacity, activity);

/// A firm's declaration of one installation's month.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Declaration {
    /// The declaration's number. Numbers begin at 1 for each firm and year.
    pub number: u32,
    /// The month, from 1 to 12.
    pub month: u32,
    /// The declared figures.
    pub figures: InstallationActivity,
    /// The hash of the firm's detailed file.
    pub file_sha256: [u8; 32],
    /// The number of the declaration that this declaration replaces, or 0.
    pub corrects: u32,
    /// The reasons to review the figures.
    pub flags: Vec<EmissionsFlag>,
    /// The ledger time of the declaration, in Unix milliseconds.
    pub declared_at_ms: i64,
}

wire_struct!(Declaration: number, month, figures, file_sha256, corrects, flags, declared_at_ms);

/// The value of an emission factor or a benchmark for some years.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Factor {
    /// The factor's name, such as `benchmark/gas`.
    pub name: String,
    /// The first year to which the value applies.
    pub first_year: u64,
    /// The last year to which the value applies.
    pub last_year: u64,
    /// The value.
    pub value: Figure,
    /// The document that states the value.
    pub source: String,
}

wire_struct!(Factor: name, first_year, last_year, value, source);

/// The months for which an intensity is certified, and the year with which they are compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct IntensityPeriod {
    /// The year of the months.
    pub year: u64,
    /// The first month, from 1 to 12.
    pub first_month: u32,
    /// The last month, from `first_month` to 12.
    pub last_month: u32,
    /// An earlier year.
    pub base_year: u64,
}

wire_struct!(IntensityPeriod: year, first_month, last_month, base_year);

/// The emissions per unit of output in one period.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Intensity {
    /// Tonnes of CO2 equivalent per MWh or per tonne of the product, with four decimals.
    pub value: Figure,
    /// False if the figures are only declared by the firm.
    pub verified: bool,
    /// The number of months of running installations that are not declared.
    pub missing_months: u32,
    /// The number of declared months with a flag other than [`EmissionsFlag::Late`].
    pub flagged_months: u32,
}

wire_struct!(Intensity: value, verified, missing_months, flagged_months);

/// The intensity of a firm's installations of one class.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClassIntensity {
    /// The kind of installation. [`InstallationClass::Ironmaking`] includes sintering.
    pub class: InstallationClass,
    /// The intensity in the certified months.
    pub period: Intensity,
    /// The intensity in the base year, if that year has figures.
    pub base_year: Option<Intensity>,
    /// The year's benchmark or balance value, if it is known.
    pub benchmark: Option<Figure>,
}

wire_struct!(ClassIntensity: class, period, base_year, benchmark);

/// A step that a firm took to reduce an installation's emissions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Measure {
    /// The installation's name.
    pub installation: String,
    /// The firm's description of the measure.
    pub description: String,
    /// A patent's number, or an empty string. The registry does not check it.
    pub patent: String,
    /// The day on which the measure began.
    pub start: Date,
    /// A year that ended before `start`.
    pub base_year: u64,
}

wire_struct!(Measure: installation, description, patent, start, base_year);
