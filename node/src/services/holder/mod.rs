//! Converts an account's restrictions, limits and closure, and the public register of
//! reorganisations, to proto messages.

pub(super) mod account;
pub(super) mod consent;
mod events;
pub(super) mod find_accounts;

use registry_ledger::amount::format_yuan;
use registry_ledger::{
    AccountId, Authority, DailyTotals, Ledger, Reorganisation, Restricted, Restriction,
};
use registry_proto::registry as proto;

use crate::services::encode;
use crate::services::encode::wire_field::OnWire as _;

/// Encodes an account's current state, for callers that may see all of it.
pub(super) fn account(ledger: &Ledger, view: &registry_ledger::AccountView) -> proto::Account {
    let holder = ledger.holder(view.id).cloned().unwrap_or_default();
    let limited = ledger.limits_of(view.id);
    proto::Account {
        restrictions: holder.restrictions.iter().map(restriction).collect(),
        limits: limited.map(limits),
        sectors: ledger.sectors_of(view.id).iter().map(|sector| sector.on_wire()).collect(),
        used_today: limited.map(|_| limits(holder.used_on(ledger.today()))),
        closure: holder.closure.map(|closure| proto::Closure {
            closed_at_ms: closure.closed_at.0,
            successor_account_id: closure.successor.on_wire(),
            document: closure.document,
        }),
        ..encode::account(view)
    }
}

fn restriction(restriction: &Restriction) -> proto::Restriction {
    proto::Restriction {
        restriction_id: restriction.number,
        by_exchange: restriction.by == Authority::Exchange,
        scope: scope(restriction.scope).into(),
        reason: restriction.reason.clone(),
        document: restriction.document.clone(),
        imposed_at_ms: restriction.imposed_at.0,
    }
}

pub(super) fn scope(scope: Restricted) -> proto::RestrictionScope {
    match scope {
        Restricted::Trading => proto::RestrictionScope::Trading,
        Restricted::Units => proto::RestrictionScope::Units,
        Restricted::Cash => proto::RestrictionScope::Cash,
        Restricted::All => proto::RestrictionScope::All,
    }
}

pub(super) fn limits(limits: DailyTotals) -> proto::DailyLimits {
    proto::DailyLimits { daily_tco2e: limits.quantity.0, daily_yuan: format_yuan(limits.amount) }
}

/// Returns the holder's public name. It is empty for a natural person, whose name is not public.
pub(super) fn public_name(ledger: &Ledger, account: AccountId) -> String {
    let holder = ledger.account(account);
    let entity = holder.filter(|holder| holder.kind != registry_ledger::AccountKind::Person);
    entity.map(|holder| holder.name).unwrap_or_default()
}

pub(super) fn reorganisation(ledger: &Ledger, entry: &Reorganisation) -> proto::Reorganisation {
    proto::Reorganisation {
        reorganisation_id: entry.number,
        cause: entry.cause.on_wire(),
        from_account_id: entry.from.on_wire(),
        from_name: public_name(ledger, entry.from),
        to_account_id: entry.to.on_wire(),
        to_name: public_name(ledger, entry.to),
        province: entry.succession.province.on_wire(),
        liable_account_id: entry.succession.liable.on_wire(),
        document: entry.document.clone(),
        registered_at_ms: entry.registered_at.0,
    }
}
