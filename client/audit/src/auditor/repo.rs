//! Applies the events of the topic `repo` to the auditor's books.

use super::{Auditor, Step};
use crate::cluster::OUTFLOWS_GATED;
use crate::controls::actors::{is_officer, principal};
use crate::controls::awaited::{Awaited, CLOSURE_REASON};
use crate::controls::outflows::leg_shortage;
use crate::finding::CheckResult;
use crate::journal::event::{Event, EventKind};

/// First rules version in which a repo offer cannot be accepted if its return date arrived while
/// the offer was open.
const REPO_OPENS_BEFORE_ITS_RETURN: u32 = 4;
/// First rules version in which a closure declines the offers that the account has received.
const CLOSURE_DECLINES_OFFERS: u32 = 16;

impl Auditor {
    pub(super) fn check_repo_event(&mut self, event: &Event, step: &mut Step<'_>) -> CheckResult {
        let rules_version = self.cluster.rules_version();

        self.parameters.check_repo(event)?;
        let books = &self.books;
        let return_ahead = rules_version >= REPO_OPENS_BEFORE_ITS_RETURN;
        let principal = match event.what {
            // The officer who closes an account declines its offers in the firm's name.
            EventKind::RepoDeclined { repo: after_repo, buyer: account, ref reason, .. }
                if rules_version >= CLOSURE_DECLINES_OFFERS
                    && is_officer(&event.actor)
                    && reason == CLOSURE_REASON =>
            {
                step.follows.push(Awaited::Closure { account, after_repo, after_surrender: 0 });
                &format!("firm/{account}")
            }
            _ => principal(event, rules_version),
        };
        let day = self.day.as_ref().filter(|_| rules_version >= OUTFLOWS_GATED);
        let reserved = self.controls.reservations.needs(self.open_day_fee_bp());
        let short_of = |leg: &[_]| leg_shortage(books, day, &reserved, leg);
        self.repos.take(event, principal, return_ahead, short_of)?;
        Ok(())
    }
}
