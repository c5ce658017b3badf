//! Decodes court orders that impose, renew, lift or execute freezes.

use registry_ledger::{Command, FreezeCommand, FreezeId, FreezeTarget, FreezeTerms, Rejection};
use registry_proto::registry as proto;
use registry_proto::registry::freeze_target::Target;

use super::{cash, fields, pledge};

type Decoded = Result<Command, Rejection>;

const EXPIRES_ON: &str = "expires_on_date";

pub(crate) fn freeze_order(message: &proto::FreezeOrder) -> Decoded {
    let target = message.target.as_ref().and_then(|target| target.target.as_ref());
    let target = match target {
        None => return fields::missing("target"),
        Some(Target::AccountId(id)) => {
            FreezeTarget::Account { account: fields::account(*id, "account_id")? }
        }
        Some(Target::Tonnes(tonnes)) => FreezeTarget::Tonnes {
            account: fields::account(tonnes.account_id, "account_id")?,
            instrument: fields::instrument(&tonnes.instrument, "instrument")?,
            quantity: fields::quantity(tonnes.quantity_tco2e, "quantity_tco2e")?,
        },
        Some(Target::PledgeId(id)) => FreezeTarget::Pledge { pledge: pledge::pledge_id(*id)? },
        Some(Target::Money(money)) => FreezeTarget::Money {
            account: fields::account(money.account_id, "account_id")?,
            bank: fields::bank(money.bank_id, "bank_id")?,
            amount: cash::positive(&money.amount_yuan)?,
        },
    };
    let court = fields::line(&message.court, "court")?;
    let document = fields::line(&message.document, "document")?;
    let expires_on = match &*message.expires_on_date {
        "" => None,
        date => Some(fields::date(date, EXPIRES_ON)?),
    };
    let terms = FreezeTerms { expires_on, queues: message.queue };
    Ok(Command::Freeze(FreezeCommand::Impose { target, court, document, terms }))
}

pub(crate) fn freeze_renewal(message: &proto::FreezeRenewal) -> Decoded {
    Ok(Command::Freeze(FreezeCommand::Renew {
        freeze: freeze_id(message.freeze_id)?,
        expires_on: fields::date(&message.expires_on_date, EXPIRES_ON)?,
        document: fields::line(&message.document, "document")?,
    }))
}

pub(crate) fn freeze_lifting(message: &proto::FreezeLifting) -> Decoded {
    let freeze = freeze_id(message.freeze_id)?;
    let document = fields::line(&message.document, "document")?;
    Ok(Command::Freeze(FreezeCommand::Lift { freeze, document }))
}

pub(crate) fn freeze_execution(message: &proto::FreezeExecution) -> Decoded {
    Ok(Command::Freeze(FreezeCommand::Execute {
        freeze: freeze_id(message.freeze_id)?,
        to: fields::account(message.to_account_id, "to_account_id")?,
        quantity: fields::quantity(message.quantity_tco2e, "quantity_tco2e")?,
        document: fields::line(&message.document, "document")?,
        document_sha256: fields::sha256(&message.document_sha256, "document_sha256")?,
    }))
}

pub(crate) fn frozen_money_payment(message: &proto::FrozenMoneyPayment) -> Decoded {
    Ok(Command::Freeze(FreezeCommand::Pay {
        freeze: freeze_id(message.freeze_id)?,
        amount: cash::positive(&message.amount_yuan)?,
        payee: fields::line(&message.payee, "payee")?,
        document: fields::line(&message.document, "document")?,
        document_sha256: fields::sha256(&message.document_sha256, "document_sha256")?,
    }))
}

fn freeze_id(id: u64) -> Result<FreezeId, Rejection> {
    if id == 0 { fields::missing("freeze_id") } else { Ok(FreezeId(id)) }
}
