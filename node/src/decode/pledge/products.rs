//! Decodes the commands about undertakings to pledge and about insurers.

use registry_ledger::amount::parse_yuan;
use registry_ledger::{Command, PledgeId, PledgeProductCommand, Rejection, UndertakingTerms};
use registry_proto::registry as proto;

use crate::decode::{cash, fields};

type Decoded = Result<Command, Rejection>;

pub(crate) fn make_undertaking(message: &proto::MakeUndertakingRequest) -> Decoded {
    let account = fields::account(message.account_id, "account_id")?;
    let terms = fields::nested(message.terms.as_ref(), "terms", |terms| {
        Ok(Box::new(UndertakingTerms {
            bank: fields::bank(terms.bank_id, "bank_id")?,
            instrument: fields::instrument(&terms.instrument, "instrument")?,
            quantity: fields::quantity(terms.quantity_tco2e, "quantity_tco2e")?,
            contract: fields::line(&terms.contract, "contract")?,
            principal: parse_yuan(&terms.principal_yuan, "principal_yuan")?,
            ceiling: parse_yuan(&terms.max_secured_yuan, "max_secured_yuan")?,
            maturity: fields::date(&terms.maturity_date, "maturity_date")?,
            loan_to_value_bp: terms.loan_to_value_bp,
            warning_bp: terms.warning_bp,
            disposal_bp: terms.disposal_bp,
            cure_period_ms: terms.cure_period_ms,
        }))
    })?;
    Ok(Command::PledgeProduct(PledgeProductCommand::MakeUndertaking { account, terms }))
}

pub(crate) fn end_undertaking(message: &proto::EndUndertakingRequest) -> Decoded {
    Ok(Command::PledgeProduct(PledgeProductCommand::EndUndertaking {
        account: fields::account(message.account_id, "account_id")?,
        undertaking: fields::number(message.undertaking_id, "undertaking_id")?,
    }))
}

pub(crate) fn set_insurer(message: &proto::SetInsurerRequest) -> Decoded {
    if message.insurer_account_id == 0 && message.insurance_policy.is_empty() {
        return remove_insurer(message.pledge_id);
    }
    Ok(Command::PledgeProduct(PledgeProductCommand::NameInsurer {
        pledge: pledge(message.pledge_id)?,
        insurer: fields::account(message.insurer_account_id, "insurer_account_id")?,
        policy: fields::line(&message.insurance_policy, "insurance_policy")?,
    }))
}

pub(super) fn remove_insurer(pledge_id: u64) -> Decoded {
    Ok(Command::PledgeProduct(PledgeProductCommand::RemoveInsurer { pledge: pledge(pledge_id)? }))
}

pub(crate) fn take_over_claim(message: &proto::TakeOverClaimRequest) -> Decoded {
    Ok(Command::PledgeProduct(PledgeProductCommand::TakeOverClaim {
        insurer: fields::account(message.account_id, "account_id")?,
        pledge: pledge(message.pledge_id)?,
        amount: cash::positive(&message.amount_yuan)?,
    }))
}

pub(crate) fn waive_claim(message: &proto::WaiveClaimRequest) -> Decoded {
    Ok(Command::PledgeProduct(PledgeProductCommand::WaiveClaim {
        insurer: fields::account(message.account_id, "account_id")?,
        pledge: pledge(message.pledge_id)?,
    }))
}

fn pledge(id: u64) -> Result<PledgeId, Rejection> {
    fields::number(id, "pledge_id").map(PledgeId)
}
