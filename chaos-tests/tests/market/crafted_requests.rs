//! Wrong requests that a client library can send, but that `registryctl` never builds.

use anyhow::Result;
use registry_chaos_tests::beijing::date_in;
use registry_client::RepoClient;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::event_filter::About;
use registry_client::proto::{
    AcceptRepoRequest, CarryOverFigures, CarryOverLimits, ChargeFeeRequest, ControlledCommand,
    EventFilter, ListEventsRequest, ProposeRequest, Reversal, ReversalKind, Sector,
};

use super::reason;
use super::scene::{CHECKER, OFFICER, Scene, approval, column};

#[tokio::test(flavor = "multi_thread")]
async fn one_officer_cannot_charge_a_fee() -> Result<()> {
    let scene = Scene::start("crafted-fee").await?;
    let fee = ChargeFeeRequest {
        account_id: 1,
        bank_id: 103,
        amount_yuan: "9.00".to_owned(),
        document: "t".to_owned(),
        ..Default::default()
    };
    assert_eq!(reason(scene.year.registry().charge_fee(fee).await), "SECOND_OFFICER_NEEDED");
    scene.audit().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_deposit_cannot_be_reversed_in_part() -> Result<()> {
    let scene = Scene::start("crafted-reversal").await?;
    scene
        .run("bank-310", "cash deposit --account 7 --bank 310 --amount 12 --bank-reference p")
        .await?;
    let filter = Some(EventFilter { about: Some(About::AccountId(7)) });
    let request = ListEventsRequest { filter, page_size: 100, ..Default::default() };
    let events = scene.year.registry().reads().list_events(request).await?.events;
    let reversal = |yuan: &str| {
        Command::Reversal(Reversal {
            event: events.last().map_or(0, |deposit| deposit.event),
            kind: ReversalKind::Deposit.into(),
            account_id: 7,
            bank_id: 310,
            amount_yuan: yuan.to_owned(),
            document: "d".to_owned(),
            ..Default::default()
        })
    };
    let officers = scene.year.officers();
    assert_eq!(reason(officers.carry_out("", reversal("11.00")).await), "NOT_REVERSIBLE");
    officers.carry_out("", reversal("12.00")).await?;
    scene.audit().await
}

/// The journal begins after the cut-off, so it shows that the firm held nothing.
#[tokio::test(flavor = "multi_thread")]
async fn carry_over_limits_with_a_false_holding_are_not_approved() -> Result<()> {
    let scene = Scene::start("crafted-limits").await?;
    scene.year.register("CEA-2021").await?;
    for date in ["sales-from 2021-12-01", "cut-off 2021-12-16", "deadline 2099-12-31"] {
        let set = format!("parameter set carry-over-{date} --year 2021 --document n");
        scene.by_two([OFFICER, CHECKER], &set).await?;
    }
    let figures = CarryOverFigures {
        account_id: 1,
        sector: Sector::Power.into(),
        held_tco2e: 950,
        ..Default::default()
    };
    let order = Command::CarryOverLimits(CarryOverLimits {
        to_instrument: "CEA-2021".to_owned(),
        cut_off_date: "2021-12-16".to_owned(),
        firms: vec![figures],
        document: "d".to_owned(),
    });
    let content = prost::Message::encode_to_vec(&ControlledCommand { command: Some(order) });
    let request = ProposeRequest { content: content.into(), ..Default::default() };
    let id = scene.year.registry().propose(request).await?.proposal_id;
    let proposal = scene.run(CHECKER, &format!("control show --proposal {id}")).await?;
    assert_eq!(column(&proposal["firms"], "held_at_cut_off_tco2e"), "950");
    for text in ["FIGURES_DIFFER", "not 950 t"] {
        scene.assert_refused(CHECKER, &approval(&proposal), text).await;
    }
    scene.audit().await
}

/// The leader ends an expired offer by itself, so the reason depends on which comes first.
#[tokio::test(flavor = "multi_thread")]
async fn an_acceptance_that_races_with_the_expiry_of_a_repo_is_rejected() -> Result<()> {
    let scene = Scene::start("crafted-expiry").await?;
    scene.by_two([OFFICER, CHECKER], "parameter set repos on --document d").await?;
    scene.certify_firm(1)?;
    scene.certify_firm(2)?;
    let buyer = RepoClient::new(scene.cluster.connect_as("firm-2")?);
    let offer = format!(
        "repo propose --buyer 2 --seller-bank 103 --buyer-bank 104 --instrument CEA --quantity 1 \
         --opening-price 40 --return-price 41 --return-date {} --time-to-live-ms 1",
        date_in(3)
    );
    scene.run("firm-1", &offer).await?;
    let accept = AcceptRepoRequest { repo_id: 1, account_id: 2, ..Default::default() };
    let told = reason(buyer.accept_repo(accept).await);
    assert!(["REPO_EXPIRED", "REPO_STATE"].contains(&told.as_str()), "{told}");
    Ok(())
}
