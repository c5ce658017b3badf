//! Firms that are loaded with the numbers of their file.

use std::time::Duration;

use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::scratch;
use registry_client::proto::Consistency;
use registry_client::proto::event::What;
use registry_market_files::sample::Population;
use registry_market_files::load::{LoadOptions, load_population};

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
