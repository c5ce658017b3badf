//! Reads the evicted days that decide whether firms are late, before a query locks the ledger.
//!
//! Invalid arguments select no obligation here, because the query itself rejects them.

use registry_ledger::{AccountId, Ledger, Obligation};
use tonic::Status;

use super::optional;
use crate::decode::fields;
use crate::services::parameters::today;
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::status;

impl Gateway {
    /// Prepares a query of one firm's obligations.
    pub(in crate::services) async fn load_late_days_of(&self, account: u64) -> Result<(), Status> {
        let Ok(account) = u32::try_from(account).map(AccountId) else { return Ok(()) };
        self.load_late_days(&|ledger: &Ledger| Some(ledger.obligations_of(account))).await
    }

    /// Prepares a query of a page of a year's obligations.
    pub(in crate::services) async fn load_late_days_of_page(
        &self,
        year: u32,
        province: u32,
        only_short: bool,
        after: AccountId,
        limit: usize,
    ) -> Result<(), Status> {
        let page = |ledger: &Ledger| {
            let year = fields::year(year, "year").ok()?;
            let province = optional(province, |code| fields::province(code, "province")).ok()?;
            Some(ledger.obligations_after(year, province, only_short, after, limit))
        };
        self.load_late_days(&page).await
    }

    async fn load_late_days(
        &self,
        select: &(dyn Fn(&Ledger) -> Option<Vec<Obligation>> + Sync),
    ) -> Result<(), Status> {
        let days = {
            let view = self.replica.ledger().read().await;
            let lines = select(&view.ledger).unwrap_or_default();
            view.ledger.unsummed_late_days(
                lines.into_iter().map(|it| (it.account, it.year)),
                today(&view.ledger),
            )
        };
        for day in days {
            let summed = self.unlocked(true, move || day.sum_sales()).await?;
            summed.map_err(|corrupt| status::fault(&corrupt.to_string()))?;
        }
        Ok(())
    }
}
