//! After a failover in both cities, the first contact stops one side, and one command lists the
//! bookings that differ.

use std::ops::ControlFlow;

use anyhow::Context as _;
use registry_chaos_tests::cluster::Cluster;
use registry_chaos_tests::day::ExchangeDay;
use registry_chaos_tests::link::Command;
use registry_chaos_tests::market::{Market, credit_code, open_day};
use registry_client::proto::{GetPeriodStatementRequest, GetStatusReply, ListEventsRequest};
use registry_client::{ExchangeClient, FeedPosition, ReadClient, RegistryClient, SubmitOptions};
use serde_json::Value;

use super::{DEADLINE, await_superseded, lose, recover, start};

/// Runs a command against the nodes of one city.
pub(crate) async fn in_city(
    cluster: &Cluster,
    city: &str,
    user: &str,
    arguments: &[&str],
) -> anyhow::Result<String> {
    let endpoints = cluster.nodes_in(city).into_iter().map(|id| cluster.endpoint(id));
    let endpoints = endpoints.collect::<anyhow::Result<Vec<_>>>()?.join(",");
    cluster.registryctl_alone(user, [arguments, &["--endpoints", &endpoints]].concat()).await
}

/// Opens an account in a city's ledger, and names it after that city.
pub(crate) async fn open_account(
    cluster: &Cluster,
    city: &str,
    firm: u64,
    more: &[&str],
) -> anyhow::Result<String> {
    let open = ["account", "open", "--uscc", &credit_code(firm), "--name", city];
    in_city(cluster, city, "registry-officer-1", &[&open, more].concat()).await
}

pub(crate) async fn await_alarm(cluster: &Cluster, city: &str, code: &str) -> anyhow::Result<()> {
    for id in cluster.nodes_in(city) {
        cluster.await_alarm(id, code).await?;
    }
    Ok(())
}

/// Fails over in each city while the other city is down, and opens another account in each ledger.
/// Leaves the link between the cities cut, and returns Wuhan's nodes, which are down.
pub(crate) async fn fail_over_twice(cluster: &mut Cluster) -> anyhow::Result<Vec<u64>> {
    fail_over_twice_with(cluster, &[201]).await
}

/// Does the same, and opens accounts in Wuhan only for these firms.
async fn fail_over_twice_with(cluster: &mut Cluster, firms: &[u64]) -> anyhow::Result<Vec<u64>> {
    let sealed = cluster.path_argument("sealed.json");
    cluster.issue_override("shanghai", "vault", &sealed).await?;
    cluster.registryctl("operator-1", ["failover", "seal", &sealed]).await?;
    let shanghai = lose(cluster, "shanghai")?;
    recover(cluster, "shanghai", &[]).await?;
    for firm in firms {
        open_account(cluster, "wuhan", *firm, &[]).await?;
    }
    let wuhan = lose(cluster, "wuhan")?;
    cluster.links()?.apply(&Command::cut("shanghai", "wuhan"));
    cluster.start_all(&shanghai).await?;
    recover(cluster, "wuhan", &["--override", &sealed, "--accept-loss"]).await?;
    open_account(cluster, "shanghai", 202, &[]).await?;
    Ok(wuhan)
}

/// Returns the name of each account that only one ledger has opened, with that ledger's node.
async fn differing_accounts(cluster: &Cluster) -> anyhow::Result<Vec<(String, String)>> {
    let listed = cluster.registryctl_json("auditor-1", &["failover", "compare"]).await?;
    let events = listed["events"].as_array().into_iter().flatten();
    let account = |event: &Value| {
        let city = event["node_name"].as_str()?.split('-').next()?;
        Some((city.to_owned(), event["content"]["name"].as_str()?.to_owned()))
    };
    Ok(events.filter_map(account).collect())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_city_with_the_override_stops_on_contact_and_stays_stopped() -> anyhow::Result<()> {
    let mut cluster = start("split-ledger", &[]).await?;
    let wuhan = fail_over_twice(&mut cluster).await?;
    cluster.start_all(&wuhan).await?;
    cluster.links()?.heal();
    await_alarm(&cluster, "shanghai", "LEDGER_SPLIT").await?;
    await_alarm(&cluster, "wuhan", "RIVAL_LEDGER").await?;
    let expected = [("wh", "wuhan"), ("sh", "shanghai")];
    let expected = expected.map(|(node, name)| (node.to_owned(), name.to_owned()));
    assert_eq!(differing_accounts(&cluster).await?, expected);
    open_account(&cluster, "wuhan", 203, &[]).await?;

    cluster.links()?.apply(&Command::cut("shanghai", "wuhan"));
    let shanghai = lose(&mut cluster, "shanghai")?;
    cluster.start_all(&shanghai).await?;
    let refused = open_account(&cluster, "shanghai", 204, &["--timeout", "1"]).await;
    let refused = refused.expect_err("shanghai has stopped").to_string();
    assert!(refused.contains("continued in recovery epoch 1 without this node"), "{refused}");

    let endpoint = cluster.endpoint(11)?;
    let wipe = ["failover", "wipe", "--node", "sh-1", "--endpoints", &endpoint];
    let refused = cluster.registryctl_alone("operator-1", wipe).await;
    let refused = refused.expect_err("it has bookings").to_string();
    assert!(refused.contains("--discard-split-ledger"), "{refused}");
    let discard = [&wipe[..], &["--discard-split-ledger"]].concat();
    cluster.registryctl_alone("operator-1", discard).await.map(drop)
}

/// A node that has crashed does not know that its failover was recorded until it has a leader.
#[tokio::test(flavor = "multi_thread")]
async fn the_recovery_city_continues_if_it_meets_its_rival_while_it_starts() -> anyhow::Result<()> {
    let mut cluster = start("split-at-start", &[]).await?;
    let wuhan = fail_over_twice(&mut cluster).await?;
    cluster.links()?.heal();
    for id in wuhan {
        cluster.restart(id).await?;
        // Shanghai calls the retired nodes every second. Without a quorum, this takes longer.
        drop(open_account(&cluster, "wuhan", 203, &["--timeout", "2"]).await);
    }
    await_alarm(&cluster, "shanghai", "LEDGER_SPLIT").await?;
    await_alarm(&cluster, "wuhan", "RIVAL_LEDGER").await?;
    open_account(&cluster, "wuhan", 204, &[]).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failover_without_bookings_yields_to_the_ledger_that_has_some() -> anyhow::Result<()> {
    let mut cluster = start("split-unused", &[]).await?;
    let wuhan = fail_over_twice_with(&mut cluster, &[]).await?;
    cluster.start_all(&wuhan).await?;
    cluster.links()?.heal();
    for id in wuhan {
        let status = await_superseded(&cluster, id).await?;
        assert!(status.alarm_list.iter().all(|alarm| alarm.code != "LEDGER_SPLIT"), "{status:?}");
    }
    open_account(&cluster, "shanghai", 203, &[]).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_missed_both_failovers_does_not_hinder_the_comparison() -> anyhow::Result<()> {
    let mut cluster = start("split-with-absentee", &[]).await?;
    let sealed = cluster.path_argument("sealed.json");
    cluster.issue_override("shanghai", "vault", &sealed).await?;
    cluster.registryctl("operator-1", ["failover", "seal", &sealed]).await?;
    cluster.agreed_state(DEADLINE).await?;
    let shanghai = lose(&mut cluster, "shanghai")?;
    cluster.kill(21)?;
    recover(&cluster, "shanghai", &[]).await?;
    open_account(&cluster, "wuhan", 201, &[]).await?;
    cluster.kill_each(&[22, 23])?;
    cluster.start_all(&shanghai).await?;
    recover(&cluster, "wuhan", &["--override", &sealed, "--accept-loss"]).await?;
    open_account(&cluster, "shanghai", 202, &[]).await?;
    cluster.start_all(&[21, 22, 23]).await?;
    await_alarm(&cluster, "shanghai", "LEDGER_SPLIT").await?;
    // A node shows its bookings only once it has applied them again.
    open_account(&cluster, "wuhan", 203, &[]).await?;
    let names: Vec<_> = differing_accounts(&cluster).await?.into_iter().map(|it| it.1).collect();
    assert_eq!(names, ["wuhan", "wuhan", "shanghai"]);
    Ok(())
}

/// Returns the position at the end of a city's journal.
async fn end_of_feed(cluster: &Cluster, city: &str) -> anyhow::Result<FeedPosition> {
    let all = ListEventsRequest { page_size: 1_000, ..Default::default() };
    let page = reads_in(cluster, city)?.list_events(all).await?;
    let after_event = page.events.last().map_or(0, |last| last.event);
    Ok(FeedPosition { after_event, history: page.history })
}

fn reads_in(cluster: &Cluster, city: &str) -> anyhow::Result<ReadClient> {
    Ok(ReadClient::new(cluster.connect_to("auditor-1", &cluster.nodes_in(city))?))
}

#[tokio::test(flavor = "multi_thread")]
async fn neither_a_number_nor_a_feed_of_one_ledger_works_in_the_other() -> anyhow::Result<()> {
    let mut cluster = start("split-numbers", &[]).await?;
    let wuhan = fail_over_twice_with(&mut cluster, &[201, 203, 204, 205]).await?;
    let opened = open_account(&cluster, "shanghai", 206, &["--output", "json"]).await?;
    let account = serde_json::from_str::<Value>(&opened)?["account_id"].to_string();
    let pay = ["cash", "deposit", "--account", &account, "--bank", "102", "--amount", "500"];
    let pay = [&pay[..], &["--bank-reference", "p-1", "--request-id", "payment-1"]].concat();
    in_city(&cluster, "shanghai", "bank-102", &pay).await?;
    in_city(&cluster, "shanghai", "auditor-1", &["audit"]).await?;
    let position = end_of_feed(&cluster, "shanghai").await?;
    let mut statement =
        GetPeriodStatementRequest { account_id: 1, page_size: 1, ..Default::default() };
    let in_shanghai = reads_in(&cluster, "shanghai")?;
    statement.cursor = in_shanghai.get_period_statement(statement.clone()).await?.next_cursor;
    in_shanghai.get_period_statement(statement.clone()).await?;

    cluster.start_all(&wuhan).await?;
    cluster.links()?.heal();
    await_alarm(&cluster, "shanghai", "LEDGER_SPLIT").await?;
    let refused = in_city(&cluster, "wuhan", "bank-102", &pay).await.expect_err("no such account");
    assert!(refused.to_string().contains("UNKNOWN_ACCOUNT"), "{refused}");

    for firm in 207..210 {
        open_account(&cluster, "wuhan", firm, &[]).await?;
    }
    let (own, reads) = (end_of_feed(&cluster, "wuhan").await?, reads_in(&cluster, "wuhan")?);
    assert!(own.after_event > position.after_event, "{own:?} must be beyond {position:?}");
    reads.watch_events(own, None, |_| ControlFlow::Break(())).await?;
    let moved = reads.get_period_statement(statement).await;
    assert_eq!(moved.expect_err("another ledger").reason(), Some("CURSOR_MISMATCH"));
    let moved = reads.all_events(position.clone(), None, Default::default()).next().await;
    assert_eq!(moved.expect_err("another ledger").reason(), Some("POSITION_AHEAD"));
    let (after, history) = (position.after_event.to_string(), position.history.clone());
    let moved = reads.watch_events(position, None, |_| ControlFlow::Break(())).await;
    assert_eq!(moved.expect_err("another ledger").reason(), Some("POSITION_AHEAD"));
    let watch = ["events", "watch", "--after", &after, "--history", &history];
    let moved = in_city(&cluster, "wuhan", "auditor-1", &watch).await.expect_err("another ledger");
    assert!(moved.to_string().contains("POSITION_AHEAD"), "{moved}");

    let listed = cluster.registryctl_json("auditor-1", &["failover", "compare"]).await?;
    assert_ne!(listed["ledgers"][0]["failover_id"], listed["ledgers"][1]["failover_id"]);
    let requests = listed["requests_to_repeat"].as_array().expect("a list");
    let last = requests.last().map(|it| [&it["actor"], &it["request_id"]]);
    assert_eq!((requests.len(), last), (3, Some([&"bank/102".into(), &"payment-1".into()])));
    assert_eq!(listed["accounts_to_restrict"][0]["account_id"].to_string(), account);
    assert_eq!(listed["accounts_to_restrict"][0]["only_in_stopped_ledger"], true);
    Ok(())
}

/// Restricts account 1 in a city's ledger, and returns the restriction's id.
async fn restrict(cluster: &Cluster, city: &str) -> anyhow::Result<u64> {
    let restrict = ["restrict", "--account", "1", "--scope", "all", "--reason", city];
    change_account(cluster, city, &restrict).await?;
    let get = ["account", "get", "--account", "1", "--output", "json"];
    let account: Value = serde_json::from_str(&in_city(cluster, city, "auditor-1", &get).await?)?;
    account["restrictions"][0]["restriction_id"].as_u64().with_context(|| account.to_string())
}

async fn change_account(cluster: &Cluster, city: &str, change: &[&str]) -> anyhow::Result<()> {
    let propose = [&["account"], change, &["--document", city, "--output", "json"]].concat();
    let proposal = in_city(cluster, city, "registry-officer-1", &propose).await?;
    let proposal: Value = serde_json::from_str(&proposal)?;
    let (id, hash) = (proposal["proposal_id"].to_string(), proposal["content_sha256"].as_str());
    let approve = ["control", "approve", "--proposal", &id, "--sha256", hash.context("a hash")?];
    in_city(cluster, city, "registry-officer-2", &approve).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn an_id_from_an_event_number_is_unknown_in_the_other_ledger() -> anyhow::Result<()> {
    let mut cluster = start("split-ids", &[]).await?;
    let wuhan = fail_over_twice(&mut cluster).await?;
    cluster.start_all(&wuhan).await?;
    let ids = [restrict(&cluster, "wuhan").await?, restrict(&cluster, "shanghai").await?];
    assert_eq!(ids.map(|id| id / 10_000_000_000), [0, 2]);
    for (city, own) in [("wuhan", ids[0]), ("shanghai", ids[1])] {
        for id in [ids[0] + ids[1] - own, own] {
            let lift = ["lift", "--account", "1", "--restriction", &id.to_string()];
            let lifted = change_account(&cluster, city, &lift).await;
            assert_eq!(lifted.is_ok(), id == own, "{lifted:?}");
        }
        in_city(&cluster, city, "auditor-1", &["audit"]).await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn two_operators_can_continue_the_stopped_ledger_instead() -> anyhow::Result<()> {
    let mut cluster = start("split-choice", &[]).await?;
    let wuhan = fail_over_twice(&mut cluster).await?;
    cluster.start_all(&wuhan).await?;
    cluster.links()?.heal();
    await_alarm(&cluster, "shanghai", "LEDGER_SPLIT").await?;
    let choose = ["failover", "choose", "--city", "shanghai"];
    let refused = in_city(&cluster, "shanghai", "operator-1", &choose).await;
    assert!(refused.expect_err("wuhan is not listed").to_string().contains("stays stopped"));
    for _ in 0..2 {
        let alone = cluster.registryctl_json("operator-1", &choose).await?;
        assert_eq!(alone["needs_second_approval"], true);
    }
    open_account(&cluster, "wuhan", 203, &[]).await?;

    let shanghai = cluster.nodes_in("shanghai");
    cluster.kill_each(&shanghai[1..])?;
    let refused = cluster.registryctl_json("operator-2", &choose).await;
    assert!(refused.expect_err("one node of three").to_string().contains("could not serve"));
    cluster.start_all(&shanghai[1..2]).await?;
    let chosen = cluster.registryctl_json("operator-2", &choose).await?;
    assert_eq!(chosen["stopped_nodes"], "wh-1, wh-2, wh-3");
    assert_eq!(chosen["missed_nodes"], "sh-3");
    open_account(&cluster, "shanghai", 204, &[]).await?;
    cluster.start_all(&shanghai[2..]).await?;
    cluster.registryctl_json("operator-1", &choose).await?;
    assert_eq!(cluster.registryctl_json("operator-2", &choose).await?["missed_nodes"], "");
    let all = cluster.node_ids();
    cluster.kill_each(&all)?;
    cluster.start_all(&all).await?;
    open_account(&cluster, "shanghai", 205, &[]).await?;
    await_alarm(&cluster, "wuhan", "LEDGER_SPLIT").await?;
    await_alarm(&cluster, "shanghai", "RIVAL_LEDGER").await
}

/// Takes Wuhan out of the quorum. Wuhan then fails over while Shanghai is down, and Shanghai opens an
/// account while Wuhan is down. Returns Wuhan's nodes, which are down.
async fn fail_over_beside_a_serving_city(
    cluster: &mut Cluster,
    firms: &[u64],
) -> anyhow::Result<Vec<u64>> {
    let sealed = cluster.path_argument("sealed.json");
    cluster
        .by_two_operators(&["failover", "right", "--city", "shanghai", "--document", "d"])
        .await?;
    cluster.issue_override("wuhan", "vault", &sealed).await?;
    cluster.registryctl("operator-1", ["failover", "seal", &sealed]).await?;
    cluster.by_two_operators(&["failover", "leave", "--city", "wuhan", "--document", "d"]).await?;
    let is_out =
        |it: &GetStatusReply| it.topology.as_ref().is_some_and(|it| it.in_force.len() == 1);
    cluster.leader_when("wuhan to leave the quorum", is_out).await?;
    cluster.agreed_state(DEADLINE).await?;
    let shanghai = lose(cluster, "shanghai")?;
    recover(cluster, "shanghai", &["--override", &sealed, "--accept-loss"]).await?;
    for firm in firms {
        open_account(cluster, "wuhan", *firm, &[]).await?;
    }
    let wuhan = lose(cluster, "wuhan")?;
    cluster.start_all(&shanghai).await?;
    open_account(cluster, "shanghai", 202, &[]).await?;
    Ok(wuhan)
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unused_failover_yields_to_a_city_that_never_failed_over() -> anyhow::Result<()> {
    let mut cluster = start("split-unused-higher", &[]).await?;
    let wuhan = fail_over_beside_a_serving_city(&mut cluster, &[]).await?;
    cluster.start_all(&wuhan).await?;
    for id in wuhan {
        await_superseded(&cluster, id).await?;
    }
    open_account(&cluster, "shanghai", 203, &[]).await.map(drop)
}

#[tokio::test(flavor = "multi_thread")]
async fn two_operators_can_choose_the_ledger_with_the_lower_epoch() -> anyhow::Result<()> {
    let mut cluster = start("split-choice-lower", &[]).await?;
    let wuhan = fail_over_beside_a_serving_city(&mut cluster, &[201]).await?;
    cluster.start_all(&wuhan).await?;
    await_alarm(&cluster, "shanghai", "LEDGER_SPLIT").await?;
    open_account(&cluster, "wuhan", 203, &[]).await?;
    let choose = ["failover", "choose", "--city", "shanghai"];
    cluster.registryctl_json("operator-1", &choose).await?;
    let chosen = cluster.registryctl_json("operator-2", &choose).await?;
    assert_eq!(chosen["stopped_nodes"], "wh-1, wh-2, wh-3");
    open_account(&cluster, "shanghai", 204, &[]).await?;
    let all = cluster.node_ids();
    cluster.kill_each(&all)?;
    cluster.start_all(&all).await?;
    await_alarm(&cluster, "wuhan", "LEDGER_SPLIT").await?;
    // A client that knows both cities must not adopt the stopped ledger's higher epoch.
    let open = ["account", "open", "--uscc", &credit_code(205), "--name", "both"];
    let endpoints = all.iter().rev().map(|id| cluster.endpoint(*id));
    let endpoints = endpoints.collect::<anyhow::Result<Vec<_>>>()?.join(",");
    cluster
        .registryctl_alone("registry-officer-1", [&open[..], &["--endpoints", &endpoints]].concat())
        .await?;
    let names: Vec<_> = differing_accounts(&cluster).await?.into_iter().map(|it| it.1).collect();
    assert_eq!(names, ["shanghai", "shanghai", "both", "wuhan", "wuhan"]);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_comparison_lists_the_parties_of_the_stopped_ledgers_trades() -> anyhow::Result<()> {
    const DATE: &str = "2021-12-16";
    let mut cluster = start("split-trades", &[]).await?;
    let trades = Market::of_firms(2).trades(DATE, 1, 1)?;
    cluster.registry()?.open_day(open_day(DATE)).await?;
    let wuhan = fail_over_twice(&mut cluster).await?;
    let exchange =
        ExchangeClient::new(cluster.connect_to("exchange-sh", &cluster.nodes_in("shanghai"))?);
    let day = ExchangeDay::new(DATE, trades)?;
    exchange.submit_trades(DATE, day.chunks(10), &SubmitOptions::default(), |_| {}).await?;
    let officer = cluster.connect_to("registry-officer-1", &cluster.nodes_in("shanghai"))?;
    day.confirm(&RegistryClient::new(officer), &exchange).await?;
    exchange.deliver_day(DATE, 0, |_| {}).await?;
    cluster.start_all(&wuhan).await?;
    cluster.links()?.heal();
    await_alarm(&cluster, "shanghai", "LEDGER_SPLIT").await?;
    let listed = cluster.registryctl_json("auditor-1", &["failover", "compare"]).await?;
    let accounts = listed["accounts_to_restrict"].as_array().expect("a list");
    assert!(accounts.iter().map(|it| it["account_id"].as_u64()).eq([Some(1), Some(2)]), "{listed}");
    assert_eq!(accounts[0]["only_in_stopped_ledger"], false);
    let delivery = listed["requests_to_repeat"].as_array().and_then(|it| it.last()).expect("a row");
    assert_eq!([&delivery["request_id"], &delivery["kinds"]], ["", "trades_delivered"], "{listed}");
    let table = cluster.registryctl("auditor-1", ["failover", "compare"]).await?;
    let is_row = |line: &str| line.starts_with("sh-") && line.contains("clearing_confirmed");
    assert!(table.lines().any(is_row), "{table}");
    Ok(())
}
