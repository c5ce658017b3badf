//! Pending recalls: allowances that a firm must still give back because it was allocated too many.
//!
//! A recall cannot take allowances that the firm has sold or encumbered, so officers record the rest
//! as still owed. Until later recalls have collected that quantity, the account must leave it in
//! `registered`.

use super::{ComplianceEvent, QUANTITY, messages, record};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, InstrumentCode, Quantity};
use crate::base::validation::text;
use crate::journal::{Position, Posting};
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::topics::compliance::{less_of, more_of};

impl Ledger {
    /// Returns the allowances that are still to be recalled from an account, in order of
    /// instrument.
    pub fn pending_recalls_of(
        &self,
        account: AccountId,
    ) -> impl Iterator<Item = (InstrumentCode, Quantity)> {
        let pending = move |code: &InstrumentCode| {
            Some((*code, *self.compliance.pending_recalls.get(&(account, *code))?))
        };
        self.all_instruments().keys().filter_map(pending)
    }

    pub(crate) fn pending_recall(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
    ) -> Quantity {
        self.compliance.pending_recalls.get(&(account, instrument)).copied().unwrap_or_default()
    }

    pub(crate) fn set_pending_recall(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        self.known_balances(account, "account_id")?;
        self.known_province_of(account, "account_id")?;
        self.known_instrument(instrument, "instrument")?;
        if quantity.0 < 0 {
            let message = messages::quantity_negative(QUANTITY, quantity.0);
            return Err(Rejection::new(Reason::OutOfRange, QUANTITY, message));
        }
        if quantity.0 == 0 && !self.compliance.pending_recalls.contains_key(&(account, instrument))
        {
            let message = messages::no_pending_recall(account.0, instrument);
            return Err(Rejection::new(Reason::UnknownClaim, "account_id", message));
        }
        text::check_line(document, "document")?;

        self.store_pending_recall(account, instrument, quantity);
        self.limit_uncounted_recalls(account, instrument);
        let document = document.to_owned();
        let what = ComplianceEvent::PendingRecallSet { account, instrument, quantity, document };
        let postings = self.withdrawn_from_trading(account, instrument, quantity);
        Ok(self.record_decision(what, postings))
    }

    /// Keeps the allowances that firms must return off the market. A day's opening calls this
    /// function, because the previous day's purchases have just become tradable.
    pub(crate) fn secure_pending_recalls(&mut self) {
        for ((account, instrument), owed) in self
            .compliance
            .pending_recalls
            .iter()
            .map(|(key, owed)| (*key, *owed))
            .collect::<Vec<_>>()
        {
            let postings = self.withdrawn_from_trading(account, instrument, owed);
            if !postings.is_empty() {
                self.post_and_record(ComplianceEvent::RecallSecured { account }, postings);
            }
        }
    }

    /// Returns the postings that fill the `registered` position up to the quantity to recall, so
    /// that the firm cannot sell those allowances first.
    fn withdrawn_from_trading(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
        recall: Quantity,
    ) -> Vec<Posting> {
        if self.replays(OldRule::RecallsLeaveTrading) {
            return Vec::new();
        }
        let held = self.holding_of(account, instrument);
        let (mut missing, mut postings) = (recall.0.saturating_sub(held.registered.0), Vec::new());
        let free = self.uncommitted_allowances(account, instrument);
        for (position, available) in
            [(Position::Trading, free), (Position::PendingIn, held.pending_in)]
        {
            let moved = available.min(Quantity(missing));
            if moved.0 > 0 {
                missing = missing.saturating_sub(moved.0);
                postings.push(less_of(account, instrument, position, moved));
                postings.push(more_of(account, instrument, Position::Registered, moved));
            }
        }
        postings
    }

    /// Makes a single recall, and records how much of a pending recall it collected, for a reversal.
    /// A compliance file's recall needs no such record, because it leaves that quantity pending.
    pub(super) fn recall_by_officers(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        let collected = self.pending_recall(account, instrument).min(quantity);
        let receipt = self.recall(account, instrument, quantity, document)?;
        if collected.0 > 0 && !self.replays(OldRule::IncompleteReversals) {
            self.put(record::CollectedRecall(self.compliance.books.allocations.last()), collected);
        }
        Ok(receipt)
    }

    /// Subtracts the `recalled` quantity from the account's pending recall, if it has one.
    pub(super) fn collect_pending_recall(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        recalled: Quantity,
    ) {
        if let Some(&pending) = self.compliance.pending_recalls.get(&(account, instrument)) {
            let rest = Quantity(pending.0.saturating_sub(recalled.0));
            self.store_pending_recall(account, instrument, rest);
        }
    }

    fn store_pending_recall(&mut self, account: AccountId, code: InstrumentCode, rest: Quantity) {
        if rest.0 > 0 {
            self.put(record::PendingRecall(account, code), rest);
        } else {
            self.remove(record::PendingRecall(account, code));
        }
    }
}
