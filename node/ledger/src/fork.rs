//! Evaluates commands on a private copy of the ledger, so that a person sees a rejection before
//! anything is committed.
//!
//! The copy shares every table with the ledger. A command copies only the tables that it changes, and
//! of the balances only the segments that it changes.

use crate::base::rejection::Rejection;
use crate::entry::Entry;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::requests::index::RequestKey;

/// A copy of the ledger whose changes are discarded.
#[derive(Debug)]
pub struct Fork(Ledger);

impl Ledger {
    /// Returns the response that a retry of this entry's request would get, or `None` if the request
    /// is new.
    #[must_use]
    pub fn known_outcome(&self, entry: &Entry) -> Option<Result<Receipt, Rejection>> {
        let request = entry.request.as_ref()?;
        let key = RequestKey::of(&entry.actor, &request.id);
        let known = self.remembered_answer(key, &entry.actor, request).transpose()?;
        Some(known.map_err(|it| self.in_stored_form(it)).and_then(|answer| answer.outcome))
    }

    /// Returns a copy of the current state. The ledger's records and digests stay the same.
    pub fn fork(&mut self) -> Fork {
        Fork(self.shared_copy())
    }
}

impl Fork {
    /// Executes a new request as [`Ledger::apply`] would. Later calls see its changes.
    ///
    /// The request's signature is not checked. A person has not confirmed a previewed request, so
    /// nobody may have its signature yet.
    ///
    /// # Errors
    /// Returns the rejection that the request would get.
    pub fn evaluate(&mut self, entry: &Entry) -> Result<Receipt, Rejection> {
        let ledger = &mut self.0;
        ledger.advance_time(entry.proposed_at);
        ledger.execute_request(entry).map_err(|rejection| ledger.in_stored_form(rejection))
    }
}
