//! Decodes commands that lock allowances for a clearing house.

use registry_ledger::{Command, LockCommand, Rejection};
use registry_proto::registry::{
    AcceptLockRequest, OfferLockRequest, ReleaseLockRequest, TakeLockRequest, WithdrawLockRequest,
};

use super::fields;

const HOUSE: &str = "house_account_id";
const LOCK: &str = "lock_id";
const QUANTITY: &str = "quantity_tco2e";

type Decoded = Result<Command, Rejection>;

pub(crate) fn offer_lock(message: &OfferLockRequest) -> Decoded {
    Ok(Command::Lock(LockCommand::Offer {
        account: fields::account(message.account_id, "account_id")?,
        house: fields::account(message.house_account_id, HOUSE)?,
        instrument: fields::instrument(&message.instrument, "instrument")?,
        quantity: fields::quantity(message.quantity_tco2e, QUANTITY)?,
        reference: fields::line(&message.reference, "reference")?,
    }))
}

pub(crate) fn withdraw_lock(message: &WithdrawLockRequest) -> Decoded {
    Ok(Command::Lock(LockCommand::Withdraw {
        account: fields::account(message.account_id, "account_id")?,
        lock: fields::number(message.lock_id, LOCK)?,
    }))
}

pub(crate) fn accept_lock(message: &AcceptLockRequest) -> Decoded {
    Ok(Command::Lock(LockCommand::Accept {
        house: fields::account(message.house_account_id, HOUSE)?,
        lock: fields::number(message.lock_id, LOCK)?,
    }))
}

pub(crate) fn release_lock(message: &ReleaseLockRequest) -> Decoded {
    Ok(Command::Lock(LockCommand::Release {
        house: fields::account(message.house_account_id, HOUSE)?,
        lock: fields::number(message.lock_id, LOCK)?,
        quantity: fields::quantity(message.quantity_tco2e, QUANTITY)?,
    }))
}

pub(crate) fn take_lock(message: &TakeLockRequest) -> Decoded {
    let house = fields::account(message.house_account_id, HOUSE)?;
    Ok(Command::Lock(LockCommand::Take {
        house,
        lock: fields::number(message.lock_id, LOCK)?,
        quantity: fields::quantity(message.quantity_tco2e, QUANTITY)?,
        to: fields::any_account(message.to_account_id, "to_account_id")?.unwrap_or(house),
        document: fields::line(&message.document, "document")?,
    }))
}
