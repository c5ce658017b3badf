//! The events of holidays and dated parameters.

use crate::journal::event::topic_events;

topic_events! {
    /// The list of holidays was replaced.
    8 HolidaysSet (Parameters, since 1, None, Alone) { dates: Vec<Date>, }
    /// A parameter was set, with effect from `valid_from`.
    27 ParameterSet (Parameters, since 7, None, Checker) {
        parameter: u64, name: ParameterName, instrument: Option<Instrument>, year: Option<u64>,
        value: String, valid_from: Date, document: String,
    }
}
