//! Loads firms with the numbers of their file, and into a registry that is not empty.

use std::time::Duration;

use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::scratch;
use registry_client::proto::event::What;
use registry_client::proto::officer_order::Order;
use registry_client::proto::{Consistency, OpenBankRequest};
use registry_market_files::load::{LoadOptions, load_population};
use registry_market_files::sample::{Population, SETTLEMENT_BANKS};

#[tokio::test(flavor = "multi_thread")]
async fn firms_keep_their_numbers_and_are_opened_in_one_step() -> anyhow::Result<()> {
    let plan = scratch::plan("numbered", Layout::SingleNode, |_| {})?;
    let cluster = Cluster::start_bootstrapped(plan, Duration::from_millis(2)).await?;
    let (officers, population) = (cluster.officers()?, Population::generate(60, 1));
    let mut options = LoadOptions::new("1", 4_306);
    options.keep_numbers = true;
    load_population(&officers, &population, &options, |_| {}).await?;

    let reads = officers.maker().reads();
    let accounts = reads.all_accounts(Consistency::Linearizable).await?;
    let opened: Vec<_> = accounts.iter().map(|it| (it.account_id, &it.uscc)).collect();
    let filed: Vec<_> = population.firms().iter().map(|it| (it.account_id, &it.uscc)).collect();
    assert_eq!(opened, filed);
    // One after the other, each would wait for a round between the cities.
    let (mut events, mut openings) = (reads.all_events(0, None, Consistency::Linearizable), 0);
    while let Some(event) = events.next().await? {
        let opens = matches!(event.what, Some(What::AccountOpened(_) | What::AccountsLoaded(_)));
        openings += usize::from(opens);
    }
    assert_eq!(openings, 1);

    let others = Population::generate(60, 2);
    options.run = "2".to_owned();
    let refused = load_population(&officers, &others, &options, |_| {}).await;
    refused.expect_err("their numbers are taken");
    assert_eq!(reads.all_accounts(Consistency::Linearizable).await?.len(), 60);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_load_accepts_only_the_same_banks_and_the_same_price_again() -> anyhow::Result<()> {
    let plan = scratch::plan("loaded-again", Layout::SingleNode, |_| {})?;
    let cluster = Cluster::start_bootstrapped(plan, Duration::from_millis(2)).await?;
    let (officers, population) = (cluster.officers()?, Population::generate(0, 1));
    let load = async |run: &str, price_fen| {
        let options = LoadOptions::new(run, price_fen);
        load_population(&officers, &population, &options, |_| {}).await.map(drop)
    };
    // The load itself registers the Chinese names.
    let bank = SETTLEMENT_BANKS[0];
    let (request_id, name) = ("english".to_owned(), bank.name.to_owned());
    officers
        .order(Order::BankOpening(OpenBankRequest { request_id, bank_id: bank.bank_id, name }))
        .await?;
    load("1", 4_000).await?;
    load("2", 4_000).await?;

    let error = load("3", 4_306).await.expect_err("the price differs").to_string();
    assert!(error.contains("reference price 40.00 yuan") && error.contains("43.06"), "{error}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_load_stops_at_a_bank_with_another_name() -> anyhow::Result<()> {
    let plan = scratch::plan("other-bank", Layout::SingleNode, |_| {})?;
    let cluster = Cluster::start_bootstrapped(plan, Duration::from_millis(2)).await?;
    let (officers, bank) = (cluster.officers()?, SETTLEMENT_BANKS[0]);
    let (request_id, name) = ("other".to_owned(), "Bank of Elsewhere".to_owned());
    officers
        .order(Order::BankOpening(OpenBankRequest { request_id, bank_id: bank.bank_id, name }))
        .await?;

    let (population, options) = (Population::generate(0, 1), LoadOptions::new("1", 4_306));
    let refused = load_population(&officers, &population, &options, |_| {}).await;
    let error = refused.expect_err("the name differs").to_string();
    assert!(error.contains("Bank of Elsewhere") && error.contains(bank.name), "{error}");
    Ok(())
}
