//! A bank that searches a firm's encumbrances while the firm pledges in both cities.
//!
//! The checker requires each search to follow, in the log, every write that was acknowledged before
//! it began. It also requires the report to state the naive model's collateral at that position.

use std::time::Duration;

use registry_chaos_tests::market::bank_of;
use registry_client::PledgeSearchClient;
use registry_client::proto::{SearchEncumbrancesRequest, SetConsentRequest};
use tokio::time::sleep;

use super::Desk;

const SEARCH_INTERVAL: Duration = Duration::from_millis(100);
/// The consent must outlast the fault that advances all clocks by weeks.
const CONSENT_DAYS: i64 = 365;

pub(super) async fn run(desk: Desk, account_id: u64) -> anyhow::Result<()> {
    desk.begun().await;
    let bank_id = bank_of(account_id);
    let firm = PledgeSearchClient::new(desk.cluster(&format!("firm-{account_id}"))?.connector()?);
    let until = desk.date_after(CONSENT_DAYS)?;
    let consent = async |request_id| {
        let until_date = until.clone();
        firm.set_search_consent(SetConsentRequest { request_id, account_id, bank_id, until_date })
            .await
    };
    desk.caller(format!("firm/{account_id}")).insist("consent", "consent", consent).await?;

    repeat(&desk, account_id, "search", || !desk.works()).await?;
    desk.finished();
    Ok(())
}

/// Searches repeatedly. The last search begins after `is_over` has become true.
pub(super) async fn repeat(
    desk: &Desk,
    account_id: u64,
    id_prefix: &str,
    is_over: impl Fn() -> bool,
) -> anyhow::Result<()> {
    let bank_id = bank_of(account_id);
    let bank = PledgeSearchClient::new(desk.cluster(&format!("bank-{bank_id}"))?.connector()?);
    let calls = desk.caller(format!("bank/{bank_id}"));
    let search = async |request_id| {
        bank.search_encumbrances(SearchEncumbrancesRequest { request_id, account_id }).await
    };
    for round in 1_u64.. {
        let is_last = is_over();
        calls.write("search", &format!("{id_prefix}-{account_id}-{round}"), &search).await;
        if is_last {
            break;
        }
        sleep(SEARCH_INTERVAL).await;
    }
    Ok(())
}
