//! The effects of surrenders: the account that provides the allowances, and the obligation that
//! they cover.

use registry_client::proto::{
    EntrustedSurrender, GetObligationRequest, GetOverviewRequest, GetProvinceRequest,
    ListComplianceRequest, Obligation, Surrender, SurrenderState,
};
use registry_command_context::global::Global;
use registry_command_context::proposals::display::Effects;
use registry_presentation::sentence;

use super::goods::{holding, still_owed};
use super::{EffectLookup, named};

impl EffectLookup<'_> {
    pub(super) async fn entrusted(&self, order: &EntrustedSurrender) -> Effects {
        let EntrustedSurrender { province, account_id, year, .. } = *order;
        let consistency = self.global.consistency();
        let request = GetObligationRequest { account_id, year, province, consistency };
        let owed = self.reads.get_obligation(request).await?.obligation.unwrap_or_default();
        let own = self.reads.get_province(GetProvinceRequest { province, consistency }).await?;
        let held = own.holdings.iter().find(|held| held.instrument == order.instrument);
        let who = self.holder_label(account_id).await?;
        Ok(entrusted(order, &who, &owed, held.map_or(0, |held| held.registered_tco2e)))
    }
}

fn entrusted(
    order: &EntrustedSurrender,
    who: &str,
    owed: &Obligation,
    registered: i64,
) -> Vec<String> {
    let EntrustedSurrender { province, year, instrument, quantity_tco2e: quantity, .. } = order;
    let pending = owed.pending_allowances_tco2e.saturating_add(owed.pending_reductions_tco2e);
    let open = owed.shortfall_tco2e.saturating_sub(pending);
    if open <= 0 {
        let why = sentence!(
            "{who} has already surrendered, or applied to surrender, its full obligation for \
             {year}"
        );
        return vec![sentence!("as things stand this would be refused: {why}")];
    }
    let met = open.min(*quantity);
    let (surplus, gap) = (quantity.saturating_sub(met), owed.shortfall_tco2e.saturating_sub(met));
    let mut effects = vec![
        sentence!(
            "the account of province {province} provides {quantity} t of {instrument}, out of \
             {registered} t in its registered position"
        ),
        sentence!(
            "{met} t of the province's allowances are permanently surrendered for the {year} \
             obligation of {who}"
        ),
    ];
    if surplus > 0 {
        effects.push(sentence!(
            "the remaining {surplus} t go to {who} as its final allocation (true-up)"
        ));
    }
    if gap > 0 {
        let tonnes = gap;
        effects.push(sentence!("the holder must still surrender {tonnes} t for {year}"));
    }
    effects
}

/// Describes the allowances that a province's approval takes from a firm or from its helper.
pub(crate) async fn surrendered(
    global: &Global,
    province: u32,
    surrender_id: u64,
) -> anyhow::Result<Vec<String>> {
    let among = ListComplianceRequest { province, ..Default::default() };
    Ok(find(global, among, surrender_id).await?.iter().filter_map(approved).collect())
}

fn approved(surrender: &Surrender) -> Option<String> {
    let Surrender { account_id: account, year, instrument, quantity_tco2e: quantity, .. } =
        surrender;
    (surrender.state() != SurrenderState::Asked).then(|| match surrender.helper_account_id {
        0 => sentence!(
            "account {account} permanently surrenders {quantity} t of {instrument} for {year}"
        ),
        helper => sentence!(
            "account {helper} permanently loses {quantity} t of {instrument}, to cover the \
             {year} obligation of account {account}"
        ),
    })
}

/// Describes the effects of providing allowances for another firm's surrender, and returns the
/// requested quantity too. Returns `None` if that request is not waiting for `helper`.
pub(crate) async fn helped(
    global: &Global,
    helper: u64,
    surrender_id: u64,
) -> anyhow::Result<Option<(Vec<String>, i64)>> {
    let among = ListComplianceRequest { account_id: helper, ..Default::default() };
    let waits =
        |of: &Surrender| of.helper_account_id == helper && of.state() == SurrenderState::Asked;
    let Some(asked) = find(global, among, surrender_id).await?.filter(waits) else {
        return Ok(None);
    };
    let request = GetOverviewRequest { account_id: helper, ..Default::default() };
    let overview = global.reads()?.get_overview(request).await?;
    let own = overview.account.unwrap_or_default();
    let Surrender { account_id: account, province, year, instrument, .. } = &asked;
    let (who, quantity) = (named(&own), asked.quantity_tco2e);
    let registered = holding(&own, instrument).registered_tco2e;
    let mut effects = vec![sentence!(
        "{who} provides {quantity} t of {instrument}, out of {registered} t in its registered \
         position, to cover the {year} obligation of account {account}"
    )];
    effects.extend(still_owed(&overview.obligations));
    effects.push(sentence!(
        "the registry pays nothing for these allowances, and returns them only if province \
         {province} declines the surrender"
    ));
    Ok(Some((effects, quantity)))
}

/// Looks up a surrender. A missing surrender is not an error here, because the registry rejects the
/// request itself.
async fn find(
    global: &Global,
    among: ListComplianceRequest,
    surrender_id: u64,
) -> anyhow::Result<Option<Surrender>> {
    let request =
        ListComplianceRequest { after_id: surrender_id.saturating_sub(1), page_size: 1, ..among };
    let next = global.reads()?.list_surrenders(request).await?.surrenders.into_iter().next();
    Ok(next.filter(|of| of.surrender_id == surrender_id))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_approval_names_the_account_that_loses_the_tonnes() {
        let own = Surrender {
            account_id: 17,
            year: 2025,
            instrument: "CEA-2025".to_owned(),
            quantity_tco2e: 5,
            state: SurrenderState::Pending.into(),
            ..Default::default()
        };
        assert!(
            approved(&own)
                .is_some_and(|told| told.starts_with("account 17 permanently surrenders 5 t"))
        );
        let helped = Surrender { helper_account_id: 21, ..own };
        let expected = "account 21 permanently loses 5 t of CEA-2025, to cover the 2025 obligation of \
             account 17";
        assert_eq!(approved(&helped).as_deref(), Some(expected));
        assert_eq!(approved(&Surrender { state: SurrenderState::Asked.into(), ..helped }), None);
    }

    #[test]
    fn what_was_withheld_is_split_by_what_is_neither_surrendered_nor_applied_for() {
        let told = |withheld, shortfall_tco2e, pending_allowances_tco2e| {
            let order =
                EntrustedSurrender { year: 2025, quantity_tco2e: withheld, ..Default::default() };
            let owed =
                Obligation { shortfall_tco2e, pending_allowances_tco2e, ..Default::default() };
            entrusted(&order, "F", &owed, 500).join("; ")
        };
        assert!(told(100, 100, 0).ends_with(
            "100 t of the province's allowances are permanently surrendered for the 2025 \
             obligation of F"
        ));
        assert!(
            told(120, 100, 0)
                .ends_with("the remaining 20 t go to F as its final allocation (true-up)")
        );
        assert!(told(70, 100, 0).ends_with("the holder must still surrender 30 t for 2025"));
        assert!(told(100, 100, 40).contains("60 t of the province's allowances are permanently"));
        assert!(told(100, 100, 100).contains("would be refused"));
    }
}
