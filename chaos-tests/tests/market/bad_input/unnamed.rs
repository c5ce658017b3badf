//! A request that names no account, bank, province or platform is about all of them, so a
//! participant is denied. `registryctl` fills in the caller's own name.

use registry_client::proto::{
    GetOverviewRequest, ListObligationsRequest, ListWithdrawalsRequest, ReturnRepoRequest,
};
use registry_client::{ReadClient, RepoClient};

use super::Bench;
use crate::reason;

pub(super) async fn tables(bench: &mut Bench) -> anyhow::Result<()> {
    let reads = |user| bench.cluster.connect_as(user).map(ReadClient::new);
    let (firm, bank) = (reads("firm-1")?, reads("bank-103")?);
    let (province, platform) = (reads("province-42")?, reads("platform-sh-carbon")?);
    let seller = RepoClient::new(bench.cluster.connect_as("firm-1")?);
    let withdrawals = ListWithdrawalsRequest { bank_id: 103, ..Default::default() };
    let obligations = ListObligationsRequest { year: 2020, ..Default::default() };
    let overview = GetOverviewRequest { account_id: 1, ..Default::default() };
    let return_leg = ReturnRepoRequest { repo_id: 1, ..Default::default() };
    for (what, found) in [
        ("withdrawals, as a firm", reason(firm.list_withdrawals(withdrawals).await)),
        ("offsets, as a firm", reason(firm.list_offsets(Default::default()).await)),
        ("repos, as a firm", reason(firm.list_repos(Default::default()).await)),
        ("a repo's return, as a firm", reason(seller.return_repo(return_leg).await)),
        ("withdrawals, as a bank", reason(bank.list_withdrawals(Default::default()).await)),
        ("reconciliation, as a bank", reason(bank.get_reconciliation(Default::default()).await)),
        ("events, as a bank", reason(bank.list_events(Default::default()).await)),
        ("an overview, as a bank", reason(bank.get_overview(overview).await)),
        ("obligations, as a province", reason(province.list_obligations(obligations).await)),
        ("platforms, as a platform", reason(platform.list_platforms(Default::default()).await)),
    ] {
        bench.refusals.compare(what, &found, "NOT_AUTHORISED").await;
    }
    Ok(())
}
