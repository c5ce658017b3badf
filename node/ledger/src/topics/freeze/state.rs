//! The ledger's state of freezes.

use std::collections::BTreeMap;

use super::{messages, record};
use crate::base::collections::number_index::NumberIndex;
use crate::base::encoding::codec::Problem;
use crate::base::encoding::stored::stored_enum;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{
    AccountId, BankId, Date, Fen, FreezeId, InstrumentCode, LedgerTime, PledgeId, Quantity,
};
use crate::journal::Position;
use crate::ledger::Ledger;
use crate::store::{Removable, Table};

stored_enum! {
    /// The target of a court freeze.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
    pub enum FreezeTarget ("frozen target") {
        /// A whole account. While it is frozen, it cannot dispose of any of its assets.
        Account = 1 {
            account: AccountId,
        }
        /// A quantity of an account's allowances.
        Tonnes = 2 {
            account: AccountId,
            instrument: InstrumentCode,
            /// The quantity, which must be positive.
            quantity: Quantity,
        }
        /// An active pledge. While it is frozen, it can be neither released nor enforced.
        Pledge = 3 {
            pledge: PledgeId,
        }
        /// An amount of an account's money at one bank.
        Money = 4 {
            account: AccountId,
            bank: BankId,
            amount: Fen,
        }
    }
}

/// The optional terms of a court's order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FreezeTerms {
    /// The freeze ends when this day ends in Beijing.
    pub expires_on: Option<Date>,
    /// Whether the freeze queues for assets that other freezes hold (轮候冻结).
    pub queues: bool,
}

/// A freeze that has not been lifted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Freeze {
    pub id: FreezeId,
    /// The frozen assets.
    pub target: FreezeTarget,
    pub account: AccountId,
    /// Name of the court, 1 to 200 bytes.
    pub court: String,
    /// Reference of the court's order, 1 to 200 bytes.
    pub document: String,
    /// The time at which the freeze was imposed.
    pub imposed_at: LedgerTime,
    /// The frozen tonnes that came from `registered`.
    pub registered: Quantity,
    /// The frozen tonnes that came from `trading`.
    pub trading: Quantity,
    /// The pledges that this freeze blocks from being released or enforced, in order of id.
    pub stayed: Vec<PledgeId>,
}

impl Freeze {
    /// Returns the tonnes that the freeze holds in the position `frozen`.
    #[must_use]
    pub fn frozen(&self) -> Quantity {
        // This cannot overflow, because both came from one holding.
        self.registered.checked_add(self.trading).unwrap_or_default()
    }
}

/// All active freezes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Freezes {
    pub(crate) by_id: BTreeMap<FreezeId, Freeze>,
    /// For each account that is frozen as a whole, the number of such freezes.
    accounts: BTreeMap<AccountId, u32>,
    /// Index of all freezes by account.
    by_account: NumberIndex<AccountId>,
}

impl Table<record::Freeze> for Freezes {
    type Value = Freeze;

    fn get(&self, record::Freeze(id): record::Freeze) -> Option<&Freeze> {
        self.by_id.get(&id)
    }

    fn put(&mut self, record::Freeze(id): record::Freeze, freeze: Freeze) {
        if let FreezeTarget::Account { account } = freeze.target {
            let count = self.accounts.entry(account).or_default();
            *count = count.saturating_add(1);
        }
        self.by_account.insert(freeze.account, id.0);
        self.by_id.insert(id, freeze);
    }

    fn keys(&self) -> impl Iterator<Item = record::Freeze> {
        self.by_id.keys().copied().map(record::Freeze)
    }

    /// Changes a freeze in place. The caller must not change which assets the freeze targets,
    /// because the index is not updated.
    fn change(&mut self, record::Freeze(id): record::Freeze, change: impl FnOnce(&mut Freeze)) {
        if let Some(freeze) = self.by_id.get_mut(&id) {
            change(freeze);
        }
    }

    fn load(&mut self, key: record::Freeze, freeze: Freeze) -> Result<(), Problem> {
        if freeze.id != key.0 {
            return Err(crate::diagnostic!("is freeze {}", freeze.id.0));
        }
        self.put(key, freeze);
        Ok(())
    }
}

impl Removable<record::Freeze> for Freezes {
    fn remove(&mut self, record::Freeze(id): record::Freeze) {
        let Some(freeze) = self.by_id.remove(&id) else { return };
        self.by_account.remove(freeze.account, id.0);
        if let FreezeTarget::Account { account } = freeze.target {
            let left = self.accounts.get(&account).map_or(0, |count| count.saturating_sub(1));
            if left == 0 {
                self.accounts.remove(&account);
            } else {
                self.accounts.insert(account, left);
            }
        }
    }
}

impl Ledger {
    /// Returns whether a court has frozen the whole account.
    #[must_use]
    pub fn is_frozen(&self, account: AccountId) -> bool {
        !self.freeze.freezes.accounts.is_empty()
            && self.freeze.freezes.accounts.contains_key(&account)
    }

    /// Returns a freeze, unless it has ended.
    #[must_use]
    pub fn freeze(&self, id: FreezeId) -> Option<&Freeze> {
        self.freeze.freezes.by_id.get(&id)
    }

    pub(super) fn active_freeze(&self, id: FreezeId) -> Result<&Freeze, Rejection> {
        let freeze = self.freeze(id).ok_or_else(|| {
            let message = messages::unknown_freeze(id.0);
            Rejection::new(Reason::UnknownFreeze, "freeze_id", message)
        })?;
        if let FreezeTarget::Tonnes { account, instrument, .. } = freeze.target {
            let claim = || messages::claim(id.0);
            self.require_reserved(claim, (account, instrument), Position::Frozen, freeze.frozen())?;
        }
        if let FreezeTarget::Money { account, bank, .. } = freeze.target {
            let reserved = self.cash_of(account, bank).pending_out;
            self.require_consistent(reserved >= self.frozen_money(id), || {
                messages::money_not_reserved(id.0, account.0)
            })?;
        }
        Ok(freeze)
    }

    /// Returns the active freezes with numbers greater than `after`, in order, optionally of one
    /// account only.
    pub fn freezes_after(
        &self,
        account: Option<AccountId>,
        after: FreezeId,
    ) -> Box<dyn Iterator<Item = &Freeze> + '_> {
        use std::ops::Bound::{Excluded, Unbounded};
        let Freezes { by_id, by_account, .. } = &*self.freeze.freezes;
        let Some(account) = account else {
            return Box::new(by_id.range((Excluded(after), Unbounded)).map(|(_, freeze)| freeze));
        };
        Box::new(by_account.after([account], after.0).filter_map(|id| by_id.get(&FreezeId(id))))
    }
}
