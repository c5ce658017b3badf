//! A freeze can queue for the allowances or the money that other freezes hold (轮候冻结).
//!
//! When a freeze ends, the queued freezes take the released assets, in the order of their numbers
//! and in the same log entry. The holder therefore never regains the assets in between.

use super::state::{Freeze, FreezeTarget};
use super::{FreezeEvent, record};
use crate::base::types::{AccountId, Fen, FreezeId, Quantity};
use crate::ledger::Ledger;

impl FreezeTarget {
    /// Returns whether two targets compete for the same asset: the same instrument in the same
    /// account, or the same account's money at the same bank.
    pub(super) fn has_same_asset(self, other: Self) -> bool {
        match (self, other) {
            (
                Self::Tonnes { account, instrument, .. },
                Self::Tonnes { account: other_account, instrument: other_instrument, .. },
            ) => (account, instrument) == (other_account, other_instrument),
            (
                Self::Money { account, bank, .. },
                Self::Money { account: other_account, bank: other_bank, .. },
            ) => (account, bank) == (other_account, other_bank),
            _ => false,
        }
    }

    /// Interprets `count` in the target's unit. Returns `(0, count)` for a freeze of money, and
    /// `(count, 0)` for any other freeze.
    fn split(self, count: i64) -> (Quantity, Fen) {
        match self {
            Self::Money { .. } => (Quantity(0), Fen(count)),
            Self::Account { .. } | Self::Tonnes { .. } | Self::Pledge { .. } => {
                (Quantity(count), Fen(0))
            }
        }
    }
}

impl Ledger {
    /// Returns the allowances and the money for which a freeze is still queued.
    #[must_use]
    pub fn queued_for(&self, freeze: &Freeze) -> (Quantity, Fen) {
        freeze.target.split(self.freeze.queue.get(&freeze.id).copied().unwrap_or(0))
    }

    pub(super) fn enqueue(
        &mut self,
        (freeze, account): (FreezeId, AccountId),
        target: FreezeTarget,
        missing: i64,
    ) {
        if missing > 0 {
            self.put(record::FreezeQueue(freeze), missing);
            let (quantity, amount) = target.split(missing);
            self.record(
                FreezeEvent::FreezeQueued { freeze, account, quantity, amount },
                Vec::new(),
            );
        }
    }

    /// Hands the assets that a freeze has just released to the freezes that are queued for them.
    /// `released` is in tonnes or fen, depending on `target`.
    pub(super) fn advance_queue(&mut self, target: FreezeTarget, mut released: i64) {
        let queued = self.freeze.queue.iter().filter_map(|(id, missing)| {
            let freeze = self.freeze(*id).filter(|it| it.target.has_same_asset(target))?;
            Some((*id, freeze.account, *missing))
        });
        for (id, account, missing) in queued.collect::<Vec<_>>() {
            let taken = missing.min(released);
            if taken == 0 {
                return;
            }
            released = released.saturating_sub(taken);
            match missing.saturating_sub(taken) {
                0 => self.remove(record::FreezeQueue(id)),
                rest => self.put(record::FreezeQueue(id), rest),
            }
            let postings = self.hold(id, target, taken);
            self.record(FreezeEvent::FreezeAdvanced { freeze: id, account }, postings);
        }
    }
}
