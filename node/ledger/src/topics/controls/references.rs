//! Prevents double issuance and double allocation. Each document can be used only once for the same
//! account and instrument.

use super::{messages, record};
use crate::base::collections::sha256::Sha256;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, InstrumentCode};
use crate::base::validation::text::comparable;
use crate::ledger::Ledger;
use crate::replay::OldRule;
use crate::topics::compliance::AllocationKind;

fn issuance_key(account: AccountId, instrument: InstrumentCode, document: &str) -> [u8; 32] {
    let hasher = Sha256::new().chain_update(account.0.to_be_bytes());
    hasher.chain_update(instrument.to_bytes()).chain_update(comparable(document)).finalize()
}

impl Ledger {
    /// Returns the latest event that issued this instrument to this account under this document,
    /// unless it was reversed. Issuances before version 12 of the rules are not recorded.
    #[must_use]
    pub fn earlier_issuance(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
        document: &str,
    ) -> Option<u64> {
        self.controls.issuances.get(&issuance_key(account, instrument, document)).copied()
    }

    pub(crate) fn check_new_issuance(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
        document: &str,
    ) -> Result<(), Rejection> {
        #[cfg(feature = "planted")]
        if crate::planted::is_disabled(crate::planted::Fix::DocumentIssuesOnce) {
            return Ok(());
        }
        let earlier = self.earlier_issuance(account, instrument, document);
        let Some(event) = earlier.filter(|_| !self.replays(OldRule::DocumentsAreReusable)) else {
            return Ok(());
        };
        let message = messages::issuance_document_used(event, instrument, account.0);
        Err(Rejection::new(Reason::DocumentUsed, "document", message))
    }

    /// Remembers that `document` is used to issue this instrument to this account, so that a second
    /// use can be detected. Call it just before recording the issuance event.
    pub(crate) fn note_issuance(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        document: &str,
    ) {
        if self.replays(OldRule::IssuancesAreNotIndexed) {
            return;
        }
        let (key, event) = (issuance_key(account, instrument, document), self.next_event());
        if let Some(&earlier) = self.controls.issuances.get(&key)
            && !self.replays(OldRule::OnlyLastIssuanceIsIndexed)
        {
            self.put(record::EarlierIssuance(event), earlier);
        }
        self.put(record::Issuance(key), event);
    }

    /// Forgets an issuance that is being reversed, so that its document can be used again. The
    /// document stays in use if an earlier issuance that was not reversed also cites it.
    pub(super) fn forget_issuance(&mut self, event: u64) {
        let Some((&key, _)) = self.controls.issuances.iter().find(|(_, issued)| **issued == event)
        else {
            return;
        };
        let previous = |event: &u64| self.controls.earlier_issuances.get(event).copied();
        let mut earlier = std::iter::successors(previous(&event), previous);
        match earlier.find(|event| !self.controls.reversals.contains_key(event)) {
            Some(earlier) => self.put(record::Issuance(key), earlier),
            None => self.remove(record::Issuance(key)),
        }
    }

    pub(crate) fn check_new_allocation(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
        kind: AllocationKind,
        document: &str,
    ) -> Result<(), Rejection> {
        if self.replays(OldRule::DocumentsAreReusable) {
            return Ok(());
        }
        let document = comparable(document);
        let earlier = self
            .allocations_in_force(account, instrument)
            .find(|it| it.kind == kind && comparable(&it.document) == document);
        let Some(earlier) = earlier else { return Ok(()) };
        let message = messages::allocation_document_used(earlier.number, instrument, account.0);
        Err(Rejection::new(Reason::DocumentUsed, "document", message))
    }
}
