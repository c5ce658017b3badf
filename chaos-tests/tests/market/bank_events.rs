//! A bank's view of its customers in the client library: the pledges in its pages and streams
//! of events, and closed accounts.

use std::ops::ControlFlow;
use std::time::Duration;

use anyhow::{Context as _, Result};
use registry_chaos_tests::beijing::date_in;
use registry_chaos_tests::market::{credit_code, payment};
use registry_client::ReadClient;
use registry_client::proto::event::What;
use registry_client::proto::event_filter::About;
use registry_client::proto::{
    Event, EventFilter, FindAccountsRequest, ListEventsRequest, WatchEventsReply,
};

use super::scene::{CHECKER, HUBEI, OFFICER, Scene};

const BANK: u32 = 103;
const OTHER_BANK: u32 = 104;

#[tokio::test(flavor = "multi_thread")]
async fn a_banks_events_include_its_pledges_and_nothing_of_other_banks() -> Result<()> {
    let scene = Scene::start("bank-events").await?;
    let close = scene.settle_close().await?;
    scene.certify_firm(1)?;
    for bank_id in [BANK, OTHER_BANK] {
        scene.pledge(1, bank_id, 450, &close).await?;
        scene.cluster.bank(BANK)?.deposit(payment("", 1, "5")).await?;
    }
    // The firm has too few free allowances, so the freeze affects both pledges.
    let freeze = "freeze impose --account 1 --instrument CEA --quantity 900 --court c --document d";
    scene.by_two([OFFICER, CHECKER], freeze).await?;

    let bank = scene.reads("bank-103")?;
    let events = listed(&bank, 1_000).await?;
    for page_size in [1, 2, 3] {
        assert_eq!(listed(&bank, page_size).await?, events, "pages of {page_size}");
    }
    let last = events.last().map_or(0, |event| event.event);
    assert_eq!(watched(&bank, false, last).await?, events);
    // The bank sees its pledges exactly as `pledge watch` shows them.
    let of_pledges = watched(&bank, true, last).await?;
    assert_eq!(
        of_pledges.len(),
        5,
        "offered, capped, accepted, activated and frozen: {of_pledges:?}"
    );
    assert!(of_pledges.iter().all(|event| events.contains(event)), "{events:?}");
    let deposits = events.iter().filter(|event| matches!(event.what, Some(What::Deposited(_))));
    assert_eq!(deposits.count(), 3, "the opening balance and two payments");

    // A page can also begin after a log index.
    let after_log_index = events[2].log_index;
    let request = ListEventsRequest { filter: own_events(), after_log_index, ..Default::default() };
    let later = bank.list_events(request).await?.events;
    assert!(!later.is_empty() && later.iter().all(|event| event.log_index > after_log_index));

    let lines =
        scene.cluster.registryctl("bank-103", ["events", "list", "--output", "csv"]).await?;
    assert_eq!(lines.matches("pledge_proposed").count(), 1, "{lines}");
    Ok(())
}

fn own_events() -> Option<EventFilter> {
    Some(EventFilter { about: Some(About::BankId(BANK)) })
}

async fn listed(bank: &ReadClient, page_size: u32) -> Result<Vec<Event>> {
    let (mut events, mut after_event) = (Vec::new(), 0);
    loop {
        let filter = own_events();
        let request = ListEventsRequest { after_event, page_size, filter, ..Default::default() };
        let page = bank.list_events(request).await?;
        events.extend(page.events);
        after_event = page.next_after_event;
        if after_event == 0 {
            return Ok(events);
        }
    }
}

/// Follows the bank's events, or only its pledges, through the event `last`.
async fn watched(bank: &ReadClient, only_pledges: bool, last: u64) -> Result<Vec<Event>> {
    let mut events = Vec::new();
    let on_reply = |reply: &WatchEventsReply| {
        events.extend(reply.events.iter().cloned());
        if reply.through_event >= last { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    };
    let watch = async {
        match only_pledges {
            true => bank.watch_pledges(BANK, 0, on_reply).await.map(drop),
            false => bank.watch_events(0, own_events(), on_reply).await.map(drop),
        }
    };
    tokio::time::timeout(Duration::from_secs(60), watch).await??;
    Ok(events)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bank_and_a_province_do_not_see_the_details_of_a_closure() -> Result<()> {
    let scene = Scene::start("closed-customer").await?;
    scene.year.assign(7, HUBEI).await?;
    let this_year = date_in(0).yyyymmdd() / 10_000;
    for year in [this_year - 1, this_year] {
        scene.year.of_year(year).verify_emissions(HUBEI, 7, 0).await?;
    }
    scene
        .run("bank-103", "cash deposit --account 7 --bank 103 --amount 5 --bank-reference p")
        .await?;
    scene
        .by_two([OFFICER, CHECKER], "cash fee --account 7 --bank 103 --amount 5 --document d")
        .await?;
    scene
        .by_two([OFFICER, CHECKER], "account close --account 7 --successor 1 --document d")
        .await?;
    for user in ["bank-103", "province-42"] {
        let reads = scene.reads(user)?;
        let text = credit_code(7);
        let request = FindAccountsRequest { text, ..Default::default() };
        let closure = reads.find_accounts(request).await?.accounts.remove(0).closure;
        let closure = closure.context("the account is not closed")?;
        assert_eq!((closure.successor_account_id, closure.document.as_str()), (0, ""));
    }
    Ok(())
}
