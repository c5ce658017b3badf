//! A bank that searches a firm's encumbrances while the firm pledges in both cities.
//!
//! The checker requires each search to follow, in the log, every write that was acknowledged before
//! it began. It also requires the report to state the naive model's collateral at that position.

use std::time::Duration;

use anyhow::Context as _;
use registry_chaos_tests::market::bank_of;
use registry_client::PledgeSearchClient;
use registry_client::proto::{SearchEncumbrancesRequest, SetConsentRequest};
use registry_ledger::{LedgerTime, calendar};
use tokio::time::sleep;

use super::Desk;

const SEARCH_INTERVAL: Duration = Duration::from_millis(100);
/// The consent must outlast the fault that advances all clocks by weeks.
const CONSENT_MS: i64 = 365 * 86_400_000;

pub(super) async fn run(desk: Desk, account_id: u64) -> anyhow::Result<()> {
    desk.begun().await;
    let bank_id = bank_of(account_id);
    let firm = PledgeSearchClient::new(desk.cluster(&format!("firm-{account_id}"))?.connector()?);
    let bank = PledgeSearchClient::new(desk.cluster(&format!("bank-{bank_id}"))?.connector()?);
    let end = LedgerTime(desk.history.wall_ms(desk.history.now()) + CONSENT_MS);
    let until = calendar::beijing_date(end).context("the consent's last day")?;
    let consent = async |request_id| {
        let until_date = until.to_string();
        firm.set_search_consent(SetConsentRequest { request_id, account_id, bank_id, until_date })
            .await
    };
    desk.caller(format!("firm/{account_id}")).insist("consent", "consent", consent).await?;

    let calls = desk.caller(format!("bank/{bank_id}"));
    for round in (1_u64..).take_while(|_| desk.works()) {
        let search = async |request_id| {
            bank.search_encumbrances(SearchEncumbrancesRequest { request_id, account_id }).await
        };
        calls.write("search", &format!("search-{account_id}-{round}"), search).await;
        sleep(SEARCH_INTERVAL).await;
    }
    desk.finished();
    Ok(())
}
