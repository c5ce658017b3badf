//! Suspends a person without the CA, for example after the loss of a computer.
//!
//! One person may suspend, because every minute counts. A dishonest suspension only delays the
//! participant. Officers, operators and the exchange cannot be suspended, because one person could
//! otherwise stop the market and lock out everybody who can reinstate.

use super::{RosterEntry, RosterEvent, Suspension, check_identity, messages, participant_of};
use crate::base::rejection::{Reason, Rejection};
use crate::base::validation::text;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::store::Table as _;
use crate::topics::holder::{firm_of, is_officer};

const IDENTITY: &str = "identity";

/// Returns whether `actor` may suspend `identity`. The shared identity of a bank or a province runs
/// its programs, so only an officer may suspend that identity.
fn may_suspend(actor: &str, identity: &str) -> bool {
    let participant = participant_of(identity);
    let is_person = firm_of(identity).is_some() || participant != Some(identity);
    is_officer(actor) || (participant_of(actor) == participant && is_person)
}

pub(super) fn suspended(identity: &str, field: &str) -> Rejection {
    Rejection::new(Reason::PersonSuspended, field, messages::suspended(identity))
}

impl Ledger {
    /// Rejects a command that a suspended person sent before the node knew of the suspension.
    pub(crate) fn check_not_suspended(&self, actor: &str) -> Result<(), Rejection> {
        if self.suspended_identities().contains(actor) { Err(suspended(actor, "")) } else { Ok(()) }
    }

    pub(super) fn suspend(
        &mut self,
        actor: &str,
        identity: &str,
        reason: &str,
    ) -> Result<Receipt, Rejection> {
        let key = check_identity(identity, IDENTITY)?;
        if !may_suspend(actor, identity) {
            let message = messages::not_a_colleague(actor, identity);
            return Err(Rejection::new(Reason::NotColleague, IDENTITY, message));
        }
        self.check_participant(identity, IDENTITY)?;
        text::check_line(reason, "reason")?;
        // A thief could fill the roster, so its limit does not bind an officer.
        let entry = match self.entry_of(key, identity, IDENTITY) {
            Err(_) if is_officer(actor) => self.new_entry(identity),
            entry => entry?,
        };
        if entry.suspension.is_some() {
            return Err(suspended(identity, IDENTITY));
        }

        let (by, reason) = (actor.to_owned(), reason.to_owned());
        let suspension = Some(Suspension { by, at: self.now(), reason: reason.clone() });
        self.put(key, RosterEntry { suspension, ..entry });
        let what =
            RosterEvent::PersonSuspended { identity: identity.to_owned(), reason: reason.clone() };
        let receipt = self.record_decision(what, Vec::new());
        // The proposals are closed, and not only blocked, so that a reinstatement cannot revive an
        // order that a thief made.
        self.close_proposals_of(identity, actor, &reason);
        Ok(receipt)
    }

    pub(super) fn reinstate(
        &mut self,
        identity: &str,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        let key = check_identity(identity, IDENTITY)?;
        text::check_line(document, "document")?;
        if self.roster.persons.get(key).is_none_or(|entry| entry.suspension.is_none()) {
            let message = messages::not_suspended(identity);
            return Err(Rejection::new(Reason::NotSuspended, IDENTITY, message));
        }

        self.change(key, |entry| entry.suspension = None);
        let (identity, document) = (identity.to_owned(), document.to_owned());
        Ok(self.record_decision(RosterEvent::PersonReinstated { identity, document }, Vec::new()))
    }
}
