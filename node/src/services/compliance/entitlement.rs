//! The query of a firm's entitlement.

use registry_ledger::{Ledger, Rejection};
use registry_proto::registry as proto;

use super::optional;
use crate::decode::fields;

pub(super) fn reply(
    ledger: &Ledger,
    request: &proto::GetObligationRequest,
) -> Result<proto::GetEntitlementReply, Rejection> {
    let account = fields::account(request.account_id, "account_id")?;
    let year = fields::year(request.year, "year")?;
    let province = optional(request.province, |code| fields::province(code, "province"))?;
    let (vintage, entitlement) = ledger.entitlement_for_year(account, year, province)?;
    let pending = ledger.pending_recalls_of(account).find(|(code, _)| *code == vintage);
    let (due, allocated) = (entitlement.due(), ledger.allocated_so_far(account, vintage));
    Ok(proto::GetEntitlementReply {
        stamp: None,
        instrument: vintage.to_string(),
        is_final: due.is_some(),
        final_allocation_tco2e: due.unwrap_or_default().0,
        given_tco2e: entitlement.given().0,
        withheld_tco2e: entitlement.withheld().0,
        recalled_tco2e: entitlement.recalled.0,
        pending_recall_tco2e: pending.map_or(0, |(_, tonnes)| tonnes.0),
        still_due_tco2e: due.map_or(0, |due| due.0.saturating_sub(allocated.0)),
        inherited_tco2e: entitlement.inherited.given.0,
        unexplained_tco2e: entitlement.unexplained.0,
        carried: Some(proto::CarriedSteps {
            account_id: request.account_id,
            instrument: vintage.to_string(),
            given_tco2e: entitlement.carried.given.0,
            withheld_tco2e: entitlement.carried.withheld.0,
            final_allocation_tco2e: entitlement.carried_due.unwrap_or_default().0,
            is_final: entitlement.carried_due.is_some(),
        }),
    })
}
