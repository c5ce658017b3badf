//! The effects of proposals about carry-overs and provincial auctions.

use registry_client::proto::{
    AuthorityAuction, CarryOverApplication, CarryOverFigures, CarryOverLimits, CarryOverProcessing,
    CarryOverState, ListCarryOverApplicationsRequest,
};
use registry_command_context::proposals::display::Effects;
use registry_presentation::sentence;
use registry_presentation::words::grouped;

use super::{EffectLookup, named};

/// Lists the figures of a carry-over proposal that the registry cannot verify: imported holdings
/// and firms' individual deadlines. The checker must compare them with the document.
pub(super) fn limits(order: &CarryOverLimits) -> Vec<String> {
    let mut effects = Vec::new();
    for firm in &order.firms {
        let CarryOverFigures { account_id: account, apply_until_date: day, .. } = firm;
        if firm.taken_over {
            let (held, sold) = (grouped(firm.held_tco2e), grouped(firm.net_sold_tco2e));
            effects.push(sentence!(
                "the proposal states that account {account} held {held} t and had net sales of \
                 {sold} t; the registry cannot verify this, so check the supporting document"
            ));
        }
        if !day.is_empty() {
            effects.push(sentence!("account {account} has its own application deadline, {day}"));
        }
    }
    effects
}

impl EffectLookup<'_> {
    pub(super) async fn processing(&self, order: &CarryOverProcessing) -> Effects {
        let mut wanted = order.application_ids.clone();
        wanted.sort_unstable();
        let (mut effects, mut page) = (Vec::new(), Vec::<CarryOverApplication>::new());
        for id in wanted {
            if page.last().is_none_or(|last| last.application_id < id) {
                let request = ListCarryOverApplicationsRequest {
                    after_id: id.saturating_sub(1),
                    page_size: 1_000,
                    consistency: self.global.consistency(),
                    ..Default::default()
                };
                page = self.reads.list_carry_over_applications(request).await?.applications;
            }
            let found = page.iter().find(|found| found.application_id == id);
            let Some(open) = found.filter(|found| found.state() == CarryOverState::Pending) else {
                let why = sentence!("application {id} is not pending");
                return Ok(vec![sentence!("as things stand this would be refused: {why}")]);
            };
            let (account, tonnes) = (open.account_id, grouped(open.quantity_tco2e));
            let (from, to) = (&open.from_instrument, &open.to_instrument);
            effects.push(sentence!(
                "account {account} exchanges {tonnes} t of {from} for the same quantity of \
                     {to}"
            ));
        }
        Ok(effects)
    }

    pub(super) async fn authority_auction(&self, order: &AuthorityAuction) -> Effects {
        let notice = order.notice.clone().unwrap_or_default();
        let seller = self.account(notice.account_id).await?;
        let held = seller.holdings.iter().find(|held| held.instrument == notice.instrument);
        let (trading, registered) =
            held.map_or((0, 0), |held| (held.trading_tco2e, held.registered_tco2e));
        let tonnes = grouped(notice.quantity_tco2e.saturating_sub(trading).max(0));
        let (who, registered) = (named(&seller), grouped(registered));
        Ok(vec![sentence!(
            "{who} moves {tonnes} t to its trading position, out of {registered} t in its \
             registered position"
        )])
    }
}
