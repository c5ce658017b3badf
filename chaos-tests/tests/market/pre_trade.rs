//! The pre-trade feed of the client library.

use std::ops::ControlFlow;
use std::time::Duration;

use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::market::{Market, open_day, payment};
use registry_chaos_tests::scratch;
use registry_client::proto::GetJournalRequest;
use registry_client::{PreTradeBook, ReadClient};
use registry_pki as pki;
use registry_pki::Role;
use tokio::sync::mpsc;
use tokio::time::timeout;

const DAY: &str = "2021-12-16";
const EXCHANGE: &str = "exchange-sh";
const DEADLINE: Duration = Duration::from_secs(180);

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

#[tokio::test(flavor = "multi_thread")]
async fn the_feed_continues_after_a_leader_change_without_a_gap_or_a_duplicate()
-> anyhow::Result<()> {
    const FIRMS: u64 = 1_200;
    const DEPOSITS: u64 = 40;
    let plan = scratch::plan("pre-trade-feed", Layout::DualCity, |_| {})?;
    let mut cluster = Cluster::start(plan, Duration::from_millis(2)).await?;
    cluster.bootstrap().await?;
    Market::take_over(&cluster.officers()?, FIRMS, 1_000, 1_000_000).await?;
    let (registry, exchange) = (cluster.registry()?, cluster.exchange()?);
    let (registry, exchange) = (registry.with_timeout(DEADLINE), exchange.with_timeout(DEADLINE));
    registry.open_day(open_day(DAY)).await?;
    pki::issue_user(&cluster.plan().pki_dir(), Role::Firm, "1")?;
    let firm = ReadClient::new(cluster.connect_as("firm-1")?);
    let refused = firm.watch_pre_trade(String::new(), |_| ControlFlow::Break(())).await;
    assert_eq!(refused.expect_err("a firm has no feed").reason(), Some("NOT_AUTHORISED"));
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
        let bank = cluster.bank_of(account_id)?.with_timeout(DEADLINE);
        bank.deposit(payment("", account_id, "1.00")).await?;
    }
    catch_up().await?;
    watching.abort();

    assert_eq!(received, FIRMS + DEPOSITS, "each account once, and each change once");
    let fresh = snapshot(exchange.reads()).await?;
    assert_eq!((&book.market, &book.accounts), (&fresh.market, &fresh.accounts));
    assert_eq!(book.accounts[&DEPOSITS].money[0].spendable_yuan, "10001.00");
    Ok(())
}
