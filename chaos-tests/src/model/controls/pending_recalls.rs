//! Allowances that are still to be recalled from an account.

use registry_ledger::{
    AccountId, Command, ComplianceCommand, FreePosition, InstrumentCode, LockCommand,
    PledgeCommand, Quantity, Reason, RepoCommand,
};

use super::recorded;
use crate::model::compliance::QUANTITY;
use crate::model::positions::Position;
use crate::model::pre_trade::Reservable;
use crate::model::{Model, Outcome, Planted, Refused, check_text, refuse};

/// The allowances that leave a free position.
type Debit = (FreePosition, InstrumentCode, Quantity);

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

    /// Checks that a step leaves enough allowances for the account's pending recalls.
    pub(in crate::model) fn check_recall_stays(
        &self,
        account: AccountId,
        debit: Option<Debit>,
        field: &str,
    ) -> Result<(), Refused> {
        let is_covered = |(of, owed): (InstrumentCode, Quantity)| {
            let change = match debit {
                None => 0,
                Some((_, other, _)) if other != of => return true,
                Some((FreePosition::Registered, _, taken)) => -i128::from(taken.0),
                Some((FreePosition::Trading, _, taken)) => {
                    (self.uncommitted_tonnes(account, of) - i128::from(taken.0)).max(0)
                }
            };
            self.positions.goods(account, of, Position::Registered) + change >= i128::from(owed.0)
        };
        if self.pending_recalls(account).into_iter().all(is_covered) {
            return Ok(());
        }
        self.check_no_recall(account, field)
    }

    /// Returns the allowances that a command takes or offers.
    pub(in crate::model) fn debit_of(&self, command: &Command) -> Option<Debit> {
        Some(match command {
            Command::MoveHolding { from, instrument, quantity, .. } => {
                (*from, *instrument, *quantity)
            }
            Command::Pledge(PledgeCommand::Propose(it)) => (it.from, it.instrument, it.quantity),
            Command::Pledge(step @ PledgeCommand::AcceptDraft { .. }) => {
                self.debit_of(&self.drafted_offer(step)?)?
            }
            Command::Pledge(PledgeCommand::Substitute { offer, .. }) => {
                (offer.from, offer.instrument, offer.quantity)
            }
            Command::Pledge(PledgeCommand::Add { pledge, from, quantity, .. }) => {
                (*from, self.contract(*pledge).ok()?.instrument, *quantity)
            }
            Command::Repo(RepoCommand::Propose { terms, .. }) => {
                (FreePosition::Trading, terms.instrument, terms.quantity)
            }
            Command::Lock(LockCommand::Offer { instrument, quantity, .. })
            | Command::Compliance(
                ComplianceCommand::Cancel { instrument, quantity, .. }
                | ComplianceCommand::Transfer { part: Some((instrument, quantity)), .. },
            ) => (FreePosition::Registered, *instrument, *quantity),
            Command::Compliance(ComplianceCommand::GiveHelp { surrender, .. }) => {
                let asked = self.surrenders().iter().find(|it| it.number == *surrender)?;
                (FreePosition::Registered, asked.instrument, asked.quantity)
            }
            _ => return None,
        })
    }

    /// Returns the tonnes in `trading` that no sale and no order needs.
    fn uncommitted_tonnes(&self, account: AccountId, of: InstrumentCode) -> i128 {
        self.spare_tonnes(account, of).min(self.unreserved(account, Reservable::Tonnes(of))).max(0)
    }

    /// Returns the most that a recall can take.
    pub(in crate::model) fn recallable(&self, account: AccountId, of: InstrumentCode) -> i128 {
        let tradable =
            if self.is_frozen(account) { self.uncommitted_tonnes(account, of) } else { 0 };
        self.positions.goods(account, of, Position::Registered) + tradable
    }

    pub(super) fn set_pending_recall(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
        document: &str,
    ) -> Outcome {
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
        self.cap_uncounted_recalls(account, instrument);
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

    /// Moves allowances that no order or trade needs to `registered`,
    /// until it has this quantity. Returns whether any allowances moved.
    fn fill_registered(
        &mut self,
        account: AccountId,
        of: InstrumentCode,
        quantity: Quantity,
    ) -> bool {
        if self.plants(Planted::RecallLeavesAllowancesTradable) {
            return false;
        }
        let mut has_moved = false;
        let tradable = self.uncommitted_tonnes(account, of);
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
        part: Option<(InstrumentCode, Quantity)>,
        field: &str,
    ) -> Result<(), Refused> {
        let debit = part.map(|(of, quantity)| (FreePosition::Registered, of, quantity));
        self.check_recall_stays(account, debit, field)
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
            let number = self.compliance.allocations.len() as u64 + 1;
            self.controls.collected_recalls.insert(number, collected);
            self.note("pending recall: reduced by a recall");
        }
    }
}
