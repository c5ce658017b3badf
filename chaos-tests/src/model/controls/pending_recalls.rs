//! Allowances that are still to be recalled from an account.

use registry_ledger::{AccountId, InstrumentCode, Quantity, Reason};

use super::recorded;
use crate::model::compliance::QUANTITY;
use crate::model::positions::Position;
use crate::model::pre_trade::Reservable;
use crate::model::{Model, Outcome, Planted, Refused, check_text, refuse};

impl Model {
    /// The claims on an account, in order of instrument.
    pub(in crate::model) fn pending_recalls(
        &self,
        account: AccountId,
    ) -> Vec<(InstrumentCode, Quantity)> {
        let all = self.controls.recalls.iter();
        let own = all.filter(|((of, _), tonnes)| *of == account && tonnes.0 > 0);
        own.map(|((_, instrument), tonnes)| (*instrument, *tonnes)).collect()
    }

    pub(in crate::model) fn check_no_recall(
        &self,
        account: AccountId,
        field: &str,
    ) -> Result<(), Refused> {
        if self.pending_recalls(account).is_empty() || self.plants(Planted::RecallBlocksNothing) {
            return Ok(());
        }
        refuse(Reason::RecallPending, field)
    }

    pub(super) fn set_pending_recall(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
        document: &str,
    ) -> Outcome {
        self.check_thirteenth_rules()?;
        self.check_open(account, "account_id")?;
        if self.province_of(account).is_none() {
            return refuse(Reason::ProvinceMissing, "account_id");
        }
        self.check_instrument(instrument, "instrument")?;
        if quantity.0 < 0 {
            return refuse(Reason::OutOfRange, QUANTITY);
        }
        if quantity.0 == 0 && self.pending_recalls(account).iter().all(|it| it.0 != instrument) {
            return refuse(Reason::UnknownClaim, "account_id");
        }
        check_text(document, 200, "document")?;
        self.record_pending_recall(account, instrument, quantity);
        recorded()
    }

    pub(in crate::model) fn record_pending_recall(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
    ) {
        self.controls.recalls.insert((account, instrument), quantity);
        if self.fill_registered(account, instrument, quantity) {
            self.note("pending recall: allowances set aside");
        }
    }

    /// Keeps later purchases off the market when a day opens.
    pub(in crate::model) fn secure_pending_recalls(&mut self) {
        for ((account, instrument), quantity) in self.controls.recalls.clone() {
            if self.fill_registered(account, instrument, quantity) {
                self.note("pending recall: secured at an opening");
            }
        }
    }

    /// Under the extra controls, moves allowances that no order or trade needs to `registered`,
    /// until it has this quantity. Returns whether any allowances moved.
    fn fill_registered(
        &mut self,
        account: AccountId,
        of: InstrumentCode,
        quantity: Quantity,
    ) -> bool {
        if !self.has_extra_controls() || self.plants(Planted::RecallLeavesAllowancesTradable) {
            return false;
        }
        let mut has_moved = false;
        let tradable =
            self.spare_tonnes(account, of).min(self.unreserved(account, Reservable::Tonnes(of)));
        let bought = self.positions.goods(account, of, Position::PendingIn);
        for (source, free) in [(Position::Trading, tradable), (Position::PendingIn, bought)] {
            let registered = self.positions.goods(account, of, Position::Registered);
            let tonnes = free.min(i128::from(quantity.0) - registered);
            if tonnes > 0 {
                self.shift(account, of, tonnes, (source, Position::Registered));
                has_moved = true;
            }
        }
        has_moved
    }

    pub(in crate::model) fn check_recall_allows_carry_over(
        &self,
        account: AccountId,
        field: &str,
    ) -> Result<(), Refused> {
        if self.has_extra_controls() { self.check_no_recall(account, field) } else { Ok(()) }
    }

    /// The recall's entry must be the next allocation.
    pub(in crate::model) fn reduce_pending_recall(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        recalled: Quantity,
    ) {
        let claim = self.controls.recalls.get_mut(&(account, instrument));
        if let Some(claim) = claim.filter(|claim| claim.0 > 0) {
            let collected = Quantity(claim.0.min(recalled.0));
            claim.0 -= collected.0;
            if self.has_sixteenth_rules() {
                let number = self.compliance.allocations.len() as u64 + 1;
                self.controls.collected_recalls.insert(number, collected);
            }
            self.note("pending recall: reduced by a recall");
        }
    }
}
