//! Decodes account restrictions, limits and closure, and a firm's own maker-checker orders.

pub(crate) mod account;

use registry_ledger::{
    Authority, Command, DailyTotals, HolderCommand, Quantity, Reason, Rejection, Restricted, amount,
};
use registry_proto::registry as proto;
use registry_proto::registry::firm_order::Order;
use registry_proto::registry::{
    AccountClosure, AccountLimits, AccountRestriction, FirmOrder, RestrictionLifting,
};

use super::pledge::{self, products};
use super::{cash, compliance, fields, lock, repo};
use crate::decode::messages;

type Decoded = Result<Command, Rejection>;

pub(crate) fn account_restriction(message: &AccountRestriction) -> Decoded {
    let scope = match proto::RestrictionScope::try_from(message.scope) {
        Ok(proto::RestrictionScope::Trading) => Restricted::Trading,
        Ok(proto::RestrictionScope::Units) => Restricted::Units,
        Ok(proto::RestrictionScope::Cash) => Restricted::Cash,
        Ok(proto::RestrictionScope::All) => Restricted::All,
        Ok(proto::RestrictionScope::Unspecified) => return fields::missing("scope"),
        Err(_) => return fields::unknown_value("scope", message.scope),
    };
    Ok(Command::Holder(HolderCommand::Restrict {
        account: fields::account(message.account_id, "account_id")?,
        by: authority(message.by_exchange),
        scope,
        reason: fields::line(&message.reason, "reason")?,
        document: fields::line(&message.document, "document")?,
    }))
}

pub(crate) fn restriction_lifting(message: &RestrictionLifting) -> Decoded {
    Ok(Command::Holder(HolderCommand::Lift {
        account: fields::account(message.account_id, "account_id")?,
        restriction: fields::number(message.restriction_id, "restriction_id")?,
        by: authority(message.by_exchange),
        document: fields::line(&message.document, "document")?,
    }))
}

fn authority(is_exchange: bool) -> Authority {
    if is_exchange { Authority::Exchange } else { Authority::Registry }
}

pub(crate) fn account_limits(message: &AccountLimits) -> Decoded {
    let limits = message.limits.as_ref().map(allowance).transpose();
    Ok(Command::Holder(HolderCommand::SetLimits {
        account: fields::account(message.account_id, "account_id")?,
        limits: limits.map_err(|refused| fields::inside("limits", refused))?,
        document: fields::line(&message.document, "document")?,
    }))
}

pub(super) fn allowance(message: &proto::DailyLimits) -> Result<DailyTotals, Rejection> {
    let amount = amount::parse_yuan(&message.daily_yuan, "daily_yuan")?;
    for (limit, field) in [(message.daily_tco2e, "daily_tco2e"), (amount.0, "daily_yuan")] {
        if limit < 0 {
            let message = messages::limit_negative();
            return Err(Rejection::new(Reason::OutOfRange, field, message));
        }
    }
    Ok(DailyTotals { quantity: Quantity(message.daily_tco2e), amount })
}

pub(crate) fn account_closure(message: &AccountClosure) -> Decoded {
    Ok(Command::Holder(HolderCommand::Close {
        account: fields::account(message.account_id, "account_id")?,
        successor: fields::any_account(message.successor_account_id, "successor_account_id")?,
        document: fields::line(&message.document, "document")?,
    }))
}

/// Decodes an order that a firm's representatives propose and approve.
///
/// Some nested commands name only a pledge, so the ledger checks that the command concerns the
/// order's account.
pub(crate) fn firm_order(message: &FirmOrder) -> Decoded {
    let account = fields::account(message.account_id, "account_id")?;
    let Some(order) = &message.order else { return fields::missing("order") };
    let (name, request_id, command) = match order {
        Order::Surrender(it) => ("surrender", &it.request_id, compliance::apply_surrender(it)),
        Order::Cancellation(it) => ("cancellation", &it.request_id, compliance::cancel_units(it)),
        Order::Withdrawal(it) => ("withdrawal", &it.request_id, cash::request_withdrawal(it)),
        Order::Help(it) => ("help", &it.request_id, compliance::give_help(it)),
        Order::Pledge(it) => ("pledge", &it.request_id, pledge::propose_pledge(it)),
        Order::PledgeAddition(it) => ("pledge_addition", &it.request_id, pledge::add_to_pledge(it)),
        Order::Substitution(it) => ("substitution", &it.request_id, pledge::offer_substitution(it)),
        Order::Repo(it) => ("repo", &it.request_id, repo::propose_repo(it)),
        Order::RepoAcceptance(it) => ("repo_acceptance", &it.request_id, repo::accept_repo(it)),
        Order::ClaimPayment(it) => ("claim_payment", &it.request_id, pledge::pay_claim(it)),
        Order::Lock(it) => ("lock", &it.request_id, lock::offer_lock(it)),
        Order::Undertaking(it) => ("undertaking", &it.request_id, products::make_undertaking(it)),
        Order::ClaimTakeover(it) => {
            ("claim_takeover", &it.request_id, products::take_over_claim(it))
        }
        Order::PledgeAmendment(it) => {
            ("pledge_amendment", &it.request_id, pledge::amendment::amend_pledge(it))
        }
        Order::DraftAcceptance(it) => {
            ("draft_acceptance", &it.request_id, pledge::amendment::accept_draft(it))
        }
        Order::ClaimWaiver(it) => ("claim_waiver", &it.request_id, products::waive_claim(it)),
    };
    let command = fields::ordered(name, request_id, command)?;
    Ok(Command::Holder(HolderCommand::Order { account, command }))
}
