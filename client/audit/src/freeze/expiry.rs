//! Audits the expiry of freezes. A freeze can have a last day, and expires only after that day has
//! ended in Beijing.

use super::Freezes;
use crate::controls::awaited::Awaited;
use crate::finding::{CheckResult, Violation, between, same};
use crate::journal::code::beijing_days;
use crate::journal::event::{Event, EventKind};

/// The last day of a freeze is at most three years ahead.
const MAX_TERM_DAYS: i64 = 1_096;

impl Freezes {
    pub(super) fn set_expiry(&mut self, event: &Event, awaited: Option<&Awaited>) -> CheckResult {
        let EventKind::FreezeExpirySet { freeze, account, expires_on, ref document } = event.what
        else {
            return Ok(());
        };
        if document.is_empty() && awaited.is_none() {
            return Err(Violation::new(
                "court document that renews the freeze",
                "a document number",
                "none",
            ));
        }
        let days_left = expires_on.days() - beijing_days(event.ledger_time_ms);
        between("days until the last day of the freeze", (0, MAX_TERM_DAYS), days_left)?;
        self.get_mut((freeze, account))?.expires_on = Some(expires_on);
        Ok(())
    }

    /// Checks that this freeze is the next to expire. Freezes expire in order of their last day,
    /// then their number.
    pub(super) fn check_expired(&self, event: &Event, freeze: u64) -> CheckResult {
        let today = beijing_days(event.ledger_time_ms);
        let dated = self.standing.iter().filter_map(|(id, it)| Some((it.expires_on?, *id)));
        let next = dated.min().filter(|(last_day, _)| last_day.days() < today);
        let expected = next.map_or("none".to_owned(), |(_, id)| id.to_string());
        same("next freeze to expire", expected, freeze.to_string())
    }
}
