//! Finds the few events that changed a firm's status: its name, province, sectors, entitlement or
//! returned excess. A report about the past needs these events, but none of the firm's payments.

use super::Source;
use super::days::{Days, SubjectEvents};
use crate::base::types::{AccountId, Date};
use crate::journal::{Event, EventKind, Subject};
use crate::topics::compliance::ComplianceEvent;
use crate::topics::holder::HolderEvent;

/// Returns whether an event changes the status of the accounts under which it is indexed.
pub(super) fn changes_status(event: &Event) -> bool {
    matches!(
        event.what,
        EventKind::Holder(HolderEvent::AccountChanged { .. })
            | EventKind::Compliance(
                ComplianceEvent::ProvinceAssigned { .. }
                    | ComplianceEvent::SectorsSet { .. }
                    | ComplianceEvent::EntitlementCarried { .. }
                    | ComplianceEvent::EntitlementInherited { .. }
                    | ComplianceEvent::ExcessReturned { .. }
            )
    )
}

/// One account's status events.
pub(super) struct StatusEvents<'a, S> {
    source: &'a S,
    /// The status events up to and including the event `saved_through`.
    saved: Vec<u64>,
    saved_through: u64,
    all: SubjectEvents<'a, S>,
}

impl<'a, S: Source> StatusEvents<'a, S> {
    /// `dates` are the dates of all settlement days.
    pub(super) fn of(source: &'a S, dates: &[Date], account: AccountId) -> Result<Self, S::Error> {
        let (saved_through, saved) = match source.saved_status_events(dates, account)? {
            Some((day, saved)) => {
                (Days::new(source, &[day]).opening(Some(0))?.saturating_sub(1), saved)
            }
            None => (0, Vec::new()),
        };
        let all = SubjectEvents::new(source, Subject::Account(account));
        Ok(Self { source, saved, saved_through, all })
    }

    /// Returns the status events after `after`, up to and including `through`, latest first.
    pub(super) fn between(&self, after: u64, through: u64) -> Result<Vec<Event>, S::Error> {
        let saved = self.saved.iter().copied().filter(|it| after < *it && *it <= through);
        let unsaved = self.all.between(after.max(self.saved_through), through)?;
        let mut found = Vec::new();
        for number in saved.chain(unsaved).rev() {
            found.extend(Some(self.source.event(number)?).filter(changes_status));
        }
        Ok(found)
    }
}
