//! Repos: the malformed requests that `registryctl` never builds, and the limit of open offers.

use registry_chaos_tests::beijing::date_in;
use registry_chaos_tests::market::{INSTRUMENT, bank_of, let_act_alone, set_parameter};
use registry_client::RepoClient;
use registry_client::proto::{ListReposRequest, ParameterName, ProposeRepoRequest, RepoTerms};
use tonic::Code::{FailedPrecondition, InvalidArgument};

use super::Bench;

fn terms() -> RepoTerms {
    RepoTerms {
        seller_account: 1,
        buyer_account: 2,
        seller_bank: bank_of(1),
        buyer_bank: bank_of(2),
        instrument: INSTRUMENT.to_owned(),
        quantity_tco2e: 10,
        opening_price_yuan: "40.00".to_owned(),
        return_price_yuan: "41.00".to_owned(),
        return_date: date_in(30).to_string(),
        grace_ms: 0,
    }
}

fn propose(terms: RepoTerms) -> ProposeRepoRequest {
    ProposeRepoRequest { terms: Some(terms), ..Default::default() }
}

pub(super) async fn tables(bench: &mut Bench) -> anyhow::Result<()> {
    let seller = RepoClient::new(bench.cluster.connect_as("firm-1")?);
    let no_price = RepoTerms { return_price_yuan: String::new(), ..terms() };
    let no_such_day = RepoTerms { return_date: "2021-02-29".to_owned(), ..terms() };
    for (terms, reason, field) in
        [(no_price, "FIELD_MISSING", "return_price_yuan"), (no_such_day, "BAD_DATE", "return_date")]
    {
        let outcome = seller.propose_repo(propose(terms)).await;
        bench.refusals.row("a repo's terms", outcome, (InvalidArgument, reason, field)).await;
    }
    let list = ListReposRequest { state: 9, account_id: 1, ..Default::default() };
    let expected = (InvalidArgument, "MALFORMED", "state");
    bench.refusals.row("repos of no state", seller.reads().list_repos(list).await, expected).await;

    set_parameter(&bench.officers, ParameterName::Repos, "on").await?;
    let_act_alone(&bench.officers, 1).await?;
    for _ in 0..100 {
        seller.propose_repo(propose(terms())).await?;
    }
    bench.refusals.accept_changes().await?;
    let expected = (FailedPrecondition, "TOO_MANY_REPOS", "seller_account");
    let outcome = seller.propose_repo(propose(terms())).await;
    bench.refusals.row("the 101st offer", outcome, expected).await;
    Ok(())
}
