//! The effects of proposals that change a firm's entitlement, or the emissions on which it rests.

use registry_client::ClientError;
use registry_client::proto::{
    Account, AllocationKind, AllocationOrder, CarriedEntitlements, CarriedSteps, Emissions,
    EmissionsCorrection, GetEntitlementReply, GetObligationRequest, ListComplianceRequest,
    ListInstrumentsRequest, NonTradeTransfer, TransferCause,
};
use registry_command_context::proposals::display::Effects;
use registry_presentation::sentence;

use super::{EffectLookup, named};

/// Maximum number of carried lines that are described, because each line costs two queries.
const DESCRIBED_LINES_LIMIT: usize = 20;

impl EffectLookup<'_> {
    pub(super) async fn allocation(&self, order: &AllocationOrder) -> Effects {
        let AllocationOrder { province, account_id, instrument, .. } = order;
        let Some(before) = self.entitlement(*account_id, instrument, *province).await? else {
            return Ok(Vec::new());
        };
        let (who, quantity) = (self.holder_label(*account_id).await?, order.quantity_tco2e);
        let open = before.still_due_tco2e.max(0);
        if before.is_final && (order.kind() == AllocationKind::PreAllocation || quantity > open) {
            return Ok(vec![sentence!(
                "{who} has its final allocation, so only a true-up of at most {open} t can be \
                 approved"
            )]);
        }
        let GetEntitlementReply {
            given_tco2e: given,
            recalled_tco2e: recalled,
            unexplained_tco2e: unexplained,
            ..
        } = before;
        let mut effects = vec![sentence!(
            "{who} gets {quantity} t of {instrument}; it was already given {given} t, and \
             {recalled} t were recalled"
        )];
        if unexplained > 0 {
            effects.push(sentence!(
                "warning: the firm had {unexplained} t of unknown origin, which may be an earlier \
                 allocation"
            ));
        }
        if let passed @ 1.. = before.inherited_tco2e.saturating_neg() {
            effects.push(sentence!(
                "warning: the firm has passed an advance of {passed} t to a successor"
            ));
        }
        Ok(effects)
    }

    pub(super) async fn carried_entitlements(&self, order: &CarriedEntitlements) -> Effects {
        let mut effects = Vec::new();
        for line in order.lines.iter().take(DESCRIBED_LINES_LIMIT) {
            if let Some(before) = self.entitlement(line.account_id, &line.instrument, 0).await? {
                let who = self.holder_label(line.account_id).await?;
                effects.extend(carried_effects(&who, &before, line));
            }
        }
        if let count @ 1.. = order.lines.len().saturating_sub(DESCRIBED_LINES_LIMIT) {
            effects.push(sentence!("further lines that are not compared with the books: {count}"));
        }
        Ok(effects)
    }

    pub(super) async fn emissions_correction(&self, order: &EmissionsCorrection) -> Effects {
        let id = order.corrects_emissions_id;
        let request = ListComplianceRequest {
            after_id: id.saturating_sub(1),
            page_size: 1,
            consistency: self.global.consistency(),
            ..Default::default()
        };
        let entries = self.reads.list_emissions(request).await?.emissions;
        let Some(entry) = entries.into_iter().find(|it| it.emissions_id == id) else {
            return Ok(Vec::new());
        };
        let Emissions { account_id, year, verified_tco2e: old, .. } = entry;
        let (who, new) = (self.holder_label(account_id).await?, order.verified_tco2e);
        Ok(vec![sentence!("the {year} emissions of {who} change from {old} t to {new} t")])
    }

    /// Warns if `quantity` more allowances would take a firm above its final allocation.
    pub(super) async fn excess(
        &self,
        account: &Account,
        instrument: &str,
        quantity: i64,
    ) -> Effects {
        let before = self.entitlement(account.account_id, instrument, 0).await?;
        let open = before.filter(|it| it.is_final).map(|it| it.still_due_tco2e);
        let warning =
            open.and_then(|open| excess_warning(&named(account), quantity.saturating_sub(open)));
        Ok(warning.into_iter().collect())
    }

    /// Describes the advances that pass with a transfer.
    pub(super) async fn transferred_advances(
        &self,
        order: &NonTradeTransfer,
        [from, to]: [&Account; 2],
    ) -> Effects {
        if order.cause() == TransferCause::Court {
            return Ok(Vec::new());
        }
        let moved = |instrument: &str| match order.instrument.as_str() {
            "" => super::goods::holding(from, instrument).registered_tco2e,
            only if only == instrument => order.quantity_tco2e,
            _ => 0,
        };
        let is_whole = order.cause() != TransferCause::Division
            && from.holdings.iter().all(|it| it.registered_tco2e == moved(&it.instrument));
        self.passed_advances([from, to], |it| if is_whole { i64::MAX } else { moved(it) }).await
    }

    /// Describes the advances that pass to a successor. `limit` gives each vintage's maximum.
    pub(super) async fn passed_advances(
        &self,
        [from, to]: [&Account; 2],
        limit: impl Fn(&str) -> i64,
    ) -> Effects {
        let (consistency, account_id) = (self.global.consistency(), from.account_id);
        let known = self.reads.list_instruments(ListInstrumentsRequest { consistency }).await?;
        let (mut effects, successor) = (Vec::new(), named(to));
        for instrument in known.instruments.into_iter().map(|it| it.instrument) {
            let Some(year) = vintage(&instrument) else { continue };
            let request = GetObligationRequest { account_id, year, province: 0, consistency };
            let before = self.reads.get_entitlement(request).await?;
            let advance = kept(&before).min(limit(&instrument));
            if before.is_final || advance == 0 {
                continue;
            }
            let obligation = match self.reads.get_obligation(request).await {
                Err(ClientError::Rejected(_)) => None,
                reply => reply?.obligation,
            };
            if obligation.is_some_and(|it| it.obligation_tco2e > 0) {
                effects.push(sentence!(
                    "the advance of {instrument} does not pass, because account {account_id} has \
                     emissions for {year} and gets its own final allocation"
                ));
                continue;
            }
            effects.push(sentence!(
                "an advance of {advance} t of {instrument} then counts as given to {successor}"
            ));
            effects.extend(self.excess(to, &instrument, advance).await?);
        }
        Ok(effects)
    }

    /// Returns a firm's entitlement, or `None` if the instrument has no vintage.
    async fn entitlement(
        &self,
        account_id: u64,
        instrument: &str,
        province: u32,
    ) -> Result<Option<GetEntitlementReply>, ClientError> {
        let Some(year) = vintage(instrument) else { return Ok(None) };
        let consistency = self.global.consistency();
        let request = GetObligationRequest { account_id, year, province, consistency };
        Ok(Some(self.reads.get_entitlement(request).await?))
    }
}

/// Turns a failed lookup of entitlements into a notice, so that a command's other effects are still
/// shown.
pub(super) fn or_notice(effects: Effects) -> Vec<String> {
    effects.unwrap_or_else(|error| vec![sentence!("the advances cannot be looked up now: {error}")])
}

pub(crate) fn vintage(instrument: &str) -> Option<u32> {
    instrument.strip_prefix("CEA-")?.parse().ok()
}

/// Returns the given allowances that a firm does not have to give back.
fn kept(entitlement: &GetEntitlementReply) -> i64 {
    let recalls = entitlement.recalled_tco2e.saturating_add(entitlement.pending_recall_tco2e);
    entitlement.given_tco2e.saturating_sub(recalls).max(0)
}

fn excess_warning(who: &str, excess: i64) -> Option<String> {
    (excess > 0).then(|| {
        sentence!("warning: {who} will have been given {excess} t more than its final allocation")
    })
}

/// Describes a carried line, and compares its result with the final allocation that is in force.
fn carried_effects(who: &str, before: &GetEntitlementReply, line: &CarriedSteps) -> Vec<String> {
    let old = before.carried.clone().unwrap_or_default();
    let mut effects = replaced_steps(who, &old, line);
    let stated =
        (line.is_final || line.final_allocation_tco2e != 0).then_some(line.final_allocation_tco2e);
    let is_carried = old.is_final && old.final_allocation_tco2e == before.final_allocation_tco2e;
    let own = (before.is_final && !is_carried).then_some(before.final_allocation_tco2e);
    if let Some(due) = own.filter(|due| stated.is_some_and(|it| it != *due)) {
        effects.push(sentence!("this registry's final allocation of {due} t stays in force"));
    }
    let total = |steps: &CarriedSteps| steps.given_tco2e.saturating_add(steps.withheld_tco2e);
    let allocated = kept(before).saturating_add(before.withheld_tco2e);
    let after = allocated.saturating_add(total(line).saturating_sub(total(&old)));
    effects.extend(own.or(stated).and_then(|due| excess_warning(who, after.saturating_sub(due))));
    effects
}

/// Compares carried figures. A new line replaces all of them, including figures that it omits.
fn replaced_steps(who: &str, before: &CarriedSteps, after: &CarriedSteps) -> Vec<String> {
    let (instrument, old, new) = (&after.instrument, before.given_tco2e, after.given_tco2e);
    let mut effects = vec![sentence!(
        "the quantity of {instrument} that the previous system gave {who} is recorded as {new} t, \
         which replaces {old} t"
    )];
    let (old, new) = (before.withheld_tco2e, after.withheld_tco2e);
    if old != new {
        effects.push(sentence!("the withheld quantity changes from {old} t to {new} t"));
    }
    let (old, new) = (before.final_allocation_tco2e, after.final_allocation_tco2e);
    if before.is_final && !after.is_final && new == 0 {
        effects.push(sentence!(
            "warning: the previous system's final allocation of {old} t is removed"
        ));
    } else if before.is_final && old != new {
        effects.push(sentence!(
            "the previous system's final allocation changes from {old} t to {new} t"
        ));
    }
    effects
}
