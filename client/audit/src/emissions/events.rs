//! The events of installations, declarations, factors and certificates of intensity.

use crate::journal::event::topic_events;

topic_events! {
    /// A firm's installations changed. The list is complete.
    200 InstallationsSet (Emissions, since 15, None, Alone) {
        account: u64, installations: Vec<Installation>,
    }
    /// The verified figures of a firm's installations were recorded. They replace earlier figures
    /// for the year.
    201 InstallationsVerified (Emissions, since 15, None, Alone) {
        account: u64, year: u64, verified: Vec<InstallationActivity>,
    }
    /// A firm declared months of its installations.
    202 EmissionsDeclared (Emissions, since 15, None, Alone) {
        account: u64, year: u64, declarations: Vec<Declaration>,
    }
    /// An emission factor or a benchmark was set.
    203 FactorSet (Emissions, since 15, None, Checker) { factor: Factor, }
    /// A firm allowed a bank to get certificates of its emission intensity until a date, or
    /// withdrew that consent.
    215 IntensityConsentSet (Emissions, since 15, None, Alone) {
        account: u64, bank: u64, until: Option<Date>,
    }
    /// A proof certificate of a firm's emission intensity in a period was issued.
    216 IntensityCertified (Emissions, since 15, None, Alone) {
        account: u64, uscc: String, name: String, period: IntensityPeriod,
        classes: Vec<ClassIntensity>,
    }
    /// A firm recorded a reduction measure. The measure's id is derived from this event's number.
    217 MeasureRecorded (Emissions, since 15, None, Alone) { account: u64, measure: Measure, }
    /// A proof certificate was issued of an installation's verified intensity in a measure's base
    /// year and in `year`.
    218 MeasureCertified (Emissions, since 15, None, Alone) {
        account: u64, uscc: String, name: String, measure_id: u64, measure: Measure, year: u64,
        base_intensity: Figure, intensity: Figure,
    }
}
