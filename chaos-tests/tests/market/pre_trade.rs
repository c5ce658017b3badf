//! Pre-trade data and reservations on six nodes.

use std::ops::ControlFlow;
use std::time::Duration;

use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::market::{INSTRUMENT, Market, bank_of, open_day};
use registry_chaos_tests::scratch;
use registry_client::proto::{DepositRequest, GetJournalRequest, ReserveRequest};
use registry_client::{PreTradeBook, ReadClient};
use tokio::sync::mpsc;
use tokio::time::timeout;

use super::rules_v9::{OFFICER, Scene, column};
use super::strict::DAY;

const EXCHANGE: &str = "exchange-sh";
const DEADLINE: Duration = Duration::from_secs(180);

#[tokio::test(flavor = "multi_thread")]
async fn a_reservation_blocks_a_withdrawal_until_it_is_released_or_expires() -> anyhow::Result<()> {
    let (scene, bank) = (Scene::with_controls("reservations").await?, bank_of(1));
    scene.certify("firm", "1").await?;
    scene.run(OFFICER, &format!("day open --date {DAY}")).await?;
    let reserve = format!("pre-trade reserve --account 1 --bank {bank} --amount 9000");
    let sale = format!("pre-trade reserve --account 2 --instrument {INSTRUMENT} --quantity 400");
    scene.run(EXCHANGE, &reserve).await?;
    scene.run(EXCHANGE, &sale).await?;

    let withdraw = format!("cash withdraw --account 1 --bank {bank} --amount 1000.01");
    scene.assert_refused("firm-1", &withdraw, "RESERVED_FOR_ORDERS").await;
    let own = scene.run("firm-1", "pre-trade show").await?;
    assert_eq!(column(&own["money"], "reserved_yuan"), "9000.00", "{own}");
    assert_eq!(column(&own["money"], "spendable_yuan"), "1000.00", "{own}");
    let all = scene.run(EXCHANGE, "pre-trade show").await?;
    assert_eq!(column(&all["allowances"], "sellable_tco2e"), "1000 600 1000 1000", "{all}");
    assert_eq!(column(&all["instruments"], "listed_upper_limit_yuan"), "47.37", "{all}");

    let clerk = format!("bank-{bank}");
    for (user, line) in [
        ("firm-1", "pre-trade show --account 2"),
        ("firm-1", &format!("pre-trade release --date {DAY} --account 1")),
        ("firm-1", &format!("{reserve} --date {DAY}")),
        (OFFICER, &reserve),
        (&clerk, "pre-trade show"),
        (&clerk, "pre-trade show --account 1"),
    ] {
        scene.assert_refused(user, line, "NOT_AUTHORISED").await;
    }
    let firm = ReadClient::new(scene.cluster.connect_as("firm-1")?);
    let refused = firm.watch_pre_trade(String::new(), |_| ControlFlow::Break(())).await;
    assert_eq!(refused.expect_err("a firm has no feed").reason(), Some("NOT_AUTHORISED"));

    scene.run(OFFICER, "pre-trade release --account 1").await?;
    scene.assert_refused(OFFICER, "pre-trade release --account 1", "NOT_RESERVED").await;
    scene.run("firm-1", &withdraw).await?;

    scene.deliver(tempfile::tempdir()?.path(), &[(3, 2, 100, 43)]).await?;
    let seller = scene.run(EXCHANGE, "pre-trade show --account 2").await?;
    assert_eq!(column(&seller["allowances"], "sellable_tco2e"), "900", "{seller}");
    scene.audit().await
}

/// Returns a new consistent snapshot.
async fn snapshot(reads: &ReadClient) -> anyhow::Result<PreTradeBook> {
    let mut book = PreTradeBook::default();
    let watch = reads.watch_pre_trade(String::new(), |reply| {
        book.apply(reply);
        if book.is_consistent { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    });
    timeout(DEADLINE, watch).await??;
    Ok(book)
}

/// The rules are those of the first release, because only reservations need a later version.
#[tokio::test(flavor = "multi_thread")]
async fn the_feed_continues_after_a_leader_change_without_a_gap_or_a_duplicate()
-> anyhow::Result<()> {
    const FIRMS: u64 = 1_200;
    const DEPOSITS: u64 = 40;
    let plan = scratch::plan("pre-trade-feed", Layout::DualCity, |_| {})?;
    let mut cluster = Cluster::start(plan, Duration::from_millis(2)).await?;
    cluster.bootstrap_with_rules(1).await?;
    Market::take_over(&cluster.officers()?, FIRMS, 1_000, 1_000_000).await?;
    let (registry, exchange) = (cluster.registry()?, cluster.exchange()?);
    let (registry, exchange) = (registry.with_timeout(DEADLINE), exchange.with_timeout(DEADLINE));
    registry.open_day(open_day(DAY)).await?;
    let (date, instrument) = (DAY.to_owned(), INSTRUMENT.to_owned());
    let sale =
        ReserveRequest { date, account_id: 1, instrument, quantity_tco2e: 1, ..Default::default() };
    assert_eq!(
        exchange.reserve(sale).await.expect_err("too early").reason(),
        Some("RULES_VERSION")
    );
    let damaged = exchange.reads().watch_pre_trade("00".into(), |_| ControlFlow::Break(())).await;
    assert_eq!(damaged.expect_err("a damaged cursor").reason(), Some("CURSOR_MISMATCH"));

    // Read only the first page from the leader, and resume the snapshot at any node.
    let leader = cluster.leader().await?.node_id;
    let at_leader =
        ReadClient::new(cluster.connect_to(EXCHANGE, &[leader])?.with_timeout(DEADLINE));
    let mut book = PreTradeBook::default();
    let first_page = at_leader.watch_pre_trade(String::new(), |reply| {
        book.apply(reply);
        ControlFlow::Break(())
    });
    first_page.await?;
    assert_eq!((book.accounts.len(), book.is_consistent), (500, false));

    let mut nodes = cluster.node_ids();
    nodes.sort_by_key(|node| *node != leader);
    let reads = ReadClient::new(cluster.connect_to(EXCHANGE, &nodes)?.with_timeout(DEADLINE));
    let ((sender, mut replies), cursor) = (mpsc::unbounded_channel(), book.cursor.clone());
    let watching = tokio::spawn(async move {
        let forward = |reply: &_| match sender.send(Clone::clone(reply)) {
            Ok(()) => ControlFlow::Continue(()),
            Err(_) => ControlFlow::Break(()),
        };
        reads.watch_pre_trade(cursor, forward).await
    });
    let mut received = book.accounts.len() as u64;
    let mut catch_up = async || {
        let last = registry.reads().get_journal(GetJournalRequest::default()).await?.event_count;
        while !(book.is_consistent && book.through_event >= last) {
            let reply = timeout(DEADLINE, replies.recv()).await?.expect("the feed continues");
            book.apply(&reply);
            assert!(!reply.starts_snapshot && reply.market.is_none(), "{reply:?}");
            received += reply.accounts.len() as u64;
        }
        anyhow::Ok(())
    };
    catch_up().await?;
    for account_id in 1..=DEPOSITS {
        if account_id == DEPOSITS / 2 {
            cluster.kill(leader)?;
        }
        let (bank_id, amount_yuan) = (bank_of(account_id), "1.00".to_owned());
        let deposit = DepositRequest { account_id, bank_id, amount_yuan, ..Default::default() };
        registry.deposit(deposit).await?;
    }
    catch_up().await?;
    watching.abort();

    assert_eq!(received, FIRMS + DEPOSITS, "each account once, and each change once");
    let fresh = snapshot(exchange.reads()).await?;
    assert_eq!((&book.market, &book.accounts), (&fresh.market, &fresh.accounts));
    assert_eq!(book.accounts[&DEPOSITS].money[0].spendable_yuan, "10001.00");
    Ok(())
}
