//! Tonnes locked for a clearing house.

use registry_ledger::{
    AccountId, AccountKind, InstrumentCode, Ledger, Lock, LockCommand, LockState, MarketReceipt,
    Quantity, Reason,
};

use super::compare::{Difference, same};
use super::compliance::QUANTITY;
use super::positions::Position;
use super::registration::check_positive;
use super::{Model, Outcome, Planted, Refused, check_text, refuse};

const LOCK: &str = "lock_id";
const HOUSE: &str = "house_account_id";
const HOLDING: [LockState; 2] = [LockState::Offered, LockState::Locked];

fn check_holds(lock: &Lock, quantity: Quantity) -> Result<(), Refused> {
    check_positive(quantity.0, QUANTITY)?;
    if quantity > lock.quantity { refuse(Reason::InsufficientHolding, QUANTITY) } else { Ok(()) }
}

impl Model {
    pub(super) fn decide_lock(&mut self, command: &LockCommand) -> Outcome {
        let lock = match *command {
            LockCommand::Offer { account, house, instrument, quantity, ref reference } => {
                self.offer_lock(account, house, instrument, quantity, reference)?
            }
            LockCommand::Withdraw { account, lock } => {
                let states = if self.plants(Planted::HolderEndsLock) {
                    &HOLDING[..]
                } else {
                    &[LockState::Offered]
                };
                let lock = self.lock_in(lock, |it| it.account == account, states)?;
                self.unlock(lock.quantity, account, lock)
            }
            LockCommand::Accept { house, lock } => {
                let lock = self.lock_in(lock, |it| it.house == house, &[LockState::Offered])?;
                self.check_offer_may_bind(lock.account, LOCK)?;
                Lock { state: LockState::Locked, ..lock }
            }
            LockCommand::Release { house, lock, quantity } => {
                let lock = self.lock_in(lock, |it| it.house == house, &HOLDING)?;
                check_holds(&lock, quantity)?;
                self.unlock(quantity, lock.account, lock)
            }
            LockCommand::Take { house, lock, quantity, to, ref document } => {
                let lock = self.lock_in(lock, |it| it.house == house, &[LockState::Locked])?;
                check_holds(&lock, quantity)?;
                self.check_open(to, "to_account_id")?;
                if to == lock.account {
                    return refuse(Reason::SelfTransfer, "to_account_id");
                }
                self.refuse_frozen(lock.account, LOCK)?;
                check_text(document, 200, "document")?;
                self.note_lock_taking(&lock, to, quantity);
                self.unlock(
                    quantity,
                    to,
                    Lock { taken: Quantity(lock.taken.0 + quantity.0), ..lock },
                )
            }
        };
        match self.locks.get_mut(lock.number as usize - 1) {
            Some(before) => *before = lock.clone(),
            None => self.locks.push(lock.clone()),
        }
        Ok(MarketReceipt::Lock { lock }.into())
    }

    fn offer_lock(
        &mut self,
        account: AccountId,
        house: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
        reference: &str,
    ) -> Result<Lock, Refused> {
        let tonnes = self.check_registered(account, instrument, quantity)?;
        self.check_may_give_collateral(account, "account_id")?;
        self.check_open(house, HOUSE)?;
        if self.kind_of(house) != Some(AccountKind::Institution) || house == account {
            return refuse(Reason::AccountKind, HOUSE);
        }
        check_text(reference, 200, "reference")?;
        self.shift(account, instrument, tonnes, (Position::Registered, Position::PendingOut));
        Ok(Lock {
            number: self.locks.len() as u64 + 1,
            account,
            house,
            instrument,
            quantity,
            taken: Quantity(0),
            state: LockState::Offered,
            reference: reference.to_owned(),
            offered_at: self.now,
        })
    }

    /// A lock of who asks, where the command needs it.
    fn lock_in(
        &self,
        number: u64,
        is_own: impl Fn(&Lock) -> bool,
        states: &[LockState],
    ) -> Result<Lock, Refused> {
        match self.locks.iter().find(|lock| lock.number == number && is_own(lock)) {
            None => refuse(Reason::UnknownLock, LOCK),
            Some(lock) if states.contains(&lock.state) => Ok(lock.clone()),
            Some(_) => refuse(Reason::LockState, LOCK),
        }
    }

    /// The lock after so many of its tonnes are registered somewhere.
    fn unlock(&mut self, quantity: Quantity, at: AccountId, lock: Lock) -> Lock {
        self.post(lock.account, lock.instrument, Position::PendingOut, -i128::from(quantity.0));
        self.post(at, lock.instrument, Position::Registered, quantity.0.into());
        let state = if quantity == lock.quantity { LockState::Ended } else { lock.state };
        Lock { quantity: Quantity(lock.quantity.0 - quantity.0), state, ..lock }
    }
}

pub(super) fn compare_locks(model: &Model, ledger: &Ledger) -> Result<(), Difference> {
    for party in (1..=model.last_account().0).map(|id| Some(AccountId(id))).chain([None]) {
        let of =
            |lock: &&Lock| party.is_none_or(|party| [lock.account, lock.house].contains(&party));
        let expected: Vec<_> = model.locks.iter().filter(of).collect();
        same(
            || format!("locks of {party:?}"),
            &expected,
            &ledger.locks_after(party, 0, usize::MAX).iter().collect(),
        )?;
    }
    Ok(())
}
