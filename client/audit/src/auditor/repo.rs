//! Applies the events of the topic `repo` to the auditor's books.

use super::Auditor;
use crate::cluster::OUTFLOWS_GATED;
use crate::controls::actors::principal;
use crate::controls::outflows::leg_shortage;
use crate::finding::CheckResult;
use crate::journal::event::Event;

/// First rules version in which a repo offer cannot be accepted if its return date arrived while
/// the offer was open.
const REPO_OPENS_BEFORE_ITS_RETURN: u32 = 4;

impl Auditor {
    pub(super) fn check_repo_event(&mut self, event: &Event) -> CheckResult {
        let rules_version = self.cluster.rules_version();

        self.parameters.check_repo(event)?;
        let books = &self.books;
        let return_ahead = rules_version >= REPO_OPENS_BEFORE_ITS_RETURN;
        let principal = principal(event, rules_version);
        let day = self.day.as_ref().filter(|_| rules_version >= OUTFLOWS_GATED);
        let reserved = self.controls.reservations.needs(self.open_day_fee_bp());
        let short_of = |leg: &[_]| leg_shortage(books, day, &reserved, leg);
        self.repos.take(event, principal, return_ahead, short_of)?;
        Ok(())
    }
}
