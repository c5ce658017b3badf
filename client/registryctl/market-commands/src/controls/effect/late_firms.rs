//! Counts the firms that would become late if the surrender deadline were moved to a past date.

use std::collections::BTreeMap;

use registry_client::proto::{
    ListComplianceRequest, ListObligationsRequest, ListSurrenderStatusRequest, ObligationStatus,
    SurrenderState,
};
use registry_command_context::proposals::display::Effects;
use registry_presentation::sentence;
use registry_presentation::words::moment;

use super::EffectLookup;

const PAGE_SIZE: u32 = 1_000;

impl EffectLookup<'_> {
    /// Counts the firms that are not late now, but had not applied to surrender their full
    /// obligation by `deadline`.
    ///
    /// The count may be too high, because it ignores the extra time that a firm gets after its
    /// emissions are corrected or its application is declined.
    pub(super) async fn late_firms(&self, year: u32, deadline: &str, today: &str) -> Effects {
        if deadline >= today {
            return Ok(Vec::new());
        }
        let consistency = self.global.consistency();
        let mut missing = BTreeMap::new();
        let mut request = ListObligationsRequest {
            year,
            page_size: PAGE_SIZE,
            consistency,
            ..Default::default()
        };
        loop {
            let page = self.reads.list_obligations(request).await?;
            missing.extend(page.obligations.iter().map(|it| (it.account_id, it.obligation_tco2e)));
            request.after_account_id = page.next_after_account_id;
            if request.after_account_id == 0 {
                break;
            }
        }
        let mut request =
            ListComplianceRequest { page_size: PAGE_SIZE, consistency, ..Default::default() };
        loop {
            let page = self.reads.list_surrenders(request).await?;
            let in_time = page.surrenders.iter().filter(|it| {
                it.year == year
                    && !matches!(it.state(), SurrenderState::Declined | SurrenderState::Asked)
                    && moment(it.applied_at_ms).get(..deadline.len()) <= Some(deadline)
            });
            for surrender in in_time {
                missing
                    .entry(surrender.account_id)
                    .and_modify(|left| *left -= surrender.quantity_tco2e);
            }
            request.after_id = page.next_after_id;
            if request.after_id == 0 {
                break;
            }
        }
        let mut count = 0;
        let mut request = ListSurrenderStatusRequest {
            year,
            page_size: PAGE_SIZE,
            consistency,
            ..Default::default()
        };
        loop {
            let page = self.reads.list_surrender_status(request).await?;
            let punctual = page
                .firms
                .iter()
                .filter(|it| matches!(it.status(), ObligationStatus::Open | ObligationStatus::Met));
            count += punctual.filter(|it| missing.get(&it.account_id) > Some(&0)).count();
            request.after_account_id = page.next_after_account_id;
            if request.after_account_id == 0 {
                return Ok(vec![sentence!(
                    "the deadline is in the past; firms that become late: {count}"
                )]);
            }
        }
    }
}
