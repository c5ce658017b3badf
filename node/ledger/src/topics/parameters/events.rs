//! The events of the topic `parameters`, and the subjects under which they are indexed.

use super::ParameterName;
use crate::base::types::{Date, InstrumentCode};
use crate::journal::{Subject, topic_events};
use crate::topics::compliance::ComplianceYear;

topic_events! {
    ParametersEvent;

    /// The list of holidays was replaced.
    HolidaysSet = 8 {
        /// All holidays, in ascending order.
        dates: Vec<Date>,
    }
    /// A parameter was set, effective from a given day.
    ParameterSet = 27 {
        /// The number of the new row in the ledger's list of parameter settings.
        parameter: u64,
        name: ParameterName,
        /// The instrument to which the parameter's value applies. If `instrument` and `year`
        /// are both `None`, the value applies to all instruments and years.
        instrument: Option<InstrumentCode>,
        year: Option<ComplianceYear>,
        value: String,
        valid_from: Date,
        /// Reference of the authority's notice.
        document: String,
    }
}

impl ParametersEvent {
    pub(crate) fn subjects(&self) -> Vec<Subject> {
        match *self {
            Self::HolidaysSet { .. } => Vec::new(),
            Self::ParameterSet { instrument, .. } => {
                instrument.map(Subject::Instrument).into_iter().collect()
            }
        }
    }
}
