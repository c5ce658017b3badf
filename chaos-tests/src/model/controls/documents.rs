//! One document supports one issuance or allocation.

use registry_ledger::{AccountId, AllocationKind, Giver, InstrumentCode, Reason, Reversible};

use crate::model::{Model, Planted, Refused, refuse};

/// Whether two texts differ only in spaces, case and the width of their characters.
pub(in crate::model) fn is_same_document(one: &str, other: &str) -> bool {
    let plain = |text: &str| -> String {
        let narrowed = text.split_whitespace().flat_map(str::chars).map(|letter| match letter {
            '！'..='～' => char::from(b'!' + (letter as u32 - '！' as u32) as u8),
            _ => letter,
        });
        narrowed.collect()
    };
    plain(one).eq_ignore_ascii_case(&plain(other))
}

impl Model {
    pub(in crate::model) fn check_entrustment_is_new(
        &self,
        firm: AccountId,
        of: InstrumentCode,
        reference: &str,
    ) -> Result<(), Refused> {
        let is_used = self.surrenders().iter().any(|it| {
            let Some(Giver::Province { document, .. }) = &it.giver else { return false };
            (it.account, it.instrument) == (firm, of)
                && it.quantity.0 > 0
                && is_same_document(document, reference)
        });
        self.refuse_used(is_used)
    }

    fn refuse_used(&self, is_used: bool) -> Result<(), Refused> {
        if is_used && !self.plants(Planted::DocumentUsedTwice) {
            return refuse(Reason::DocumentUsed, "document");
        }
        Ok(())
    }

    /// Whether each issuance under a document is reversed, the newest first.
    pub(in crate::model) fn reversals_under(
        &self,
        to: AccountId,
        of: InstrumentCode,
        document: &str,
    ) -> Vec<bool> {
        let issuances = self.controls.bookings.iter().rev().filter(|it| {
            matches!(it.figures, Reversible::Issuance { account, instrument, .. }
                if (account, instrument) == (to, of))
                && it.document.as_ref().is_some_and(|earlier| is_same_document(earlier, document))
        });
        issuances.map(|it| it.is_reversed).collect()
    }

    pub(in crate::model) fn check_issuance_is_new(
        &self,
        to: AccountId,
        of: InstrumentCode,
        document: &str,
    ) -> Result<(), Refused> {
        self.refuse_used(self.reversals_under(to, of, document).contains(&false))
    }

    pub(in crate::model) fn check_allocation_is_new(
        &self,
        entry: (AccountId, InstrumentCode, AllocationKind),
        document: &str,
    ) -> Result<(), Refused> {
        self.refuse_used(self.lasting_allocations().any(|it| {
            (it.account, it.instrument, it.kind) == entry
                && is_same_document(&it.document, document)
        }))
    }
}
