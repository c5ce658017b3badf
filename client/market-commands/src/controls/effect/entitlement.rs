//! The effects of proposals that change a firm's entitlement, or the emissions on which it rests.

use registry_client::ClientError;
use registry_client::proto::{
    AllocationOrder, CarriedEntitlements, CarriedSteps, Emissions, EmissionsCorrection,
    GetEntitlementReply, GetObligationRequest, ListComplianceRequest,
};
use registry_command_context::proposals::display::Effects;
use registry_presentation::sentence;

use super::EffectLookup;

/// Maximum number of carried lines that are described, because each line costs two queries.
const DESCRIBED_LINES_LIMIT: usize = 20;

impl EffectLookup<'_> {
    pub(super) async fn allocation(&self, order: &AllocationOrder) -> Effects {
        let AllocationOrder { province, account_id, instrument, .. } = order;
        let Some(before) = self.entitlement(*account_id, instrument, *province).await? else {
            return Ok(Vec::new());
        };
        let (who, quantity) = (self.holder_label(*account_id).await?, order.quantity_tco2e);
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
                effects.extend(replaced_steps(&who, &before.carried.unwrap_or_default(), line));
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

    /// Returns a firm's entitlement, or `None` if the instrument has no vintage.
    async fn entitlement(
        &self,
        account_id: u64,
        instrument: &str,
        province: u32,
    ) -> Result<Option<GetEntitlementReply>, ClientError> {
        let vintage = instrument.strip_prefix("CEA-").and_then(|it| it.parse::<u32>().ok());
        let Some(year) = vintage else { return Ok(None) };
        let consistency = self.global.consistency();
        let request = GetObligationRequest { account_id, year, province, consistency };
        Ok(Some(self.reads.get_entitlement(request).await?))
    }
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
