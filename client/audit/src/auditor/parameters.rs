//! Applies the events of the topic `parameters` to the auditor's books.

use super::{Auditor, without_check};
use crate::finding::CheckResult;
use crate::journal::event::{Event, EventKind};

impl Auditor {
    pub(super) fn check_parameters_event(&mut self, event: &Event) -> CheckResult {
        match &event.what {
            EventKind::ParameterSet { .. } => self.parameters.take(event, self.last_date)?,
            EventKind::HolidaysSet { dates } => self.holidays = dates.iter().copied().collect(),
            _ => return Err(without_check(event)),
        }
        Ok(())
    }
}
