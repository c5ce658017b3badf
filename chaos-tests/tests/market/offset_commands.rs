//! An offset by the command line: a part is surrendered, a part declined, a part given back.

use registry_chaos_tests::ccer::{ReferenceRegistry, Tally, item};
use serde_json::json;

use super::rules_v9::{CHECKER, HUBEI, OFFICER, Scene, column};

const FIRM: &str = "firm-1";
const SEED: u64 = 1;

#[tokio::test(flavor = "multi_thread")]
async fn what_a_firm_surrenders_or_gives_back_becomes_instructions_to_the_other_registry()
-> anyhow::Result<()> {
    let (scene, other) = (Scene::start("offset-commands").await?, ReferenceRegistry::start(SEED)?);
    for (role, name) in [("firm", "1"), ("firm", "2"), ("bridge", "a")] {
        scene.certify(role, name).await?;
    }
    scene.year.assign(1, HUBEI).await?;
    scene.year.verify_emissions(HUBEI, 1, 20_000).await?;
    scene.year.switch_bridge_on().await?;
    other.books().buy_and_freeze(item("F-1", 1, "2025-03-06", 3_000))?;
    let round = format!("bridge run --once --other {}", other.address());
    scene.run("bridge-a", &round).await?;

    applied_and_decided(&scene).await?;
    given_back(&scene).await?;
    listed(&scene).await?;
    assert_eq!(scene.year.obligation(1).await?.shortfall_tco2e, 20_000);

    scene.run("bridge-a", &round).await?;
    let all = scene.run(OFFICER, "offset instructions").await?;
    assert_eq!(column(&all["instructions"], "state"), "DONE DONE DONE");
    assert_eq!(scene.run(OFFICER, "offset instructions --open").await?["instructions"], json!([]));
    let offsets = &scene.run(FIRM, "offset list").await?["offsets"];
    assert_eq!(["left_tco2e", "used_tco2e"].map(|key| column(offsets, key)), ["500", "600"]);
    let there = Tally { frozen_tco2e: 500, cancelled_tco2e: 600, released_tco2e: 1_900 };
    assert_eq!(other.books().tally("F-1"), Some(there));
    assert_eq!(scene.year.obligation(1).await?.shortfall_tco2e, 19_400);
    scene.audit().await
}

/// Five per cent of the obligation are 1,000 t: 600 t are approved, 400 t declined.
async fn applied_and_decided(scene: &Scene) -> anyhow::Result<()> {
    let apply = "compliance apply --account 1 --year 2025 --offset 1 --quantity";
    let applied = scene.run(FIRM, &format!("{apply} 600")).await?;
    let told = ["instrument", "offset_id", "quantity_tco2e", "state"].map(|key| &applied[key]);
    assert_eq!(json!(told), json!(["CCER", 1, "600", "PENDING"]));
    scene.assert_refused(FIRM, &format!("{apply} 401"), "CCER_SHARE").await;
    scene.assert_refused(FIRM, &format!("{apply} 1 --instrument CEA"), "MALFORMED").await;
    let ordered = scene.by_two([OFFICER, CHECKER], &format!("{apply} 400 --propose")).await?;
    assert_eq!(ordered["offset_id"], 1);

    let province = "province-42";
    scene.run(province, "compliance approve --province 42 --surrender 1").await?;
    scene.run(province, "compliance decline --province 42 --surrender 2 --reason no").await?;
    Ok(())
}

/// 2,000 t are left, for what was declined goes back to the other registry.
async fn given_back(scene: &Scene) -> anyhow::Result<()> {
    let release =
        |firm, tonnes| format!("offset release --account {firm} --offset 1 --quantity {tonnes}");
    for (user, firm, tonnes, reason) in [
        (FIRM, 1, 2_001, "INSUFFICIENT_HOLDING"),
        (FIRM, 1, -1, "NOT_POSITIVE"),
        ("firm-2", 1, 1, "NOT_AUTHORISED"),
        ("firm-2", 2, 1, "UNKNOWN_OFFSET"),
    ] {
        scene.assert_refused(user, &release(firm, tonnes), reason).await;
    }
    // A retry gives nothing more back.
    for _ in 0..2 {
        let given = scene.run(FIRM, &format!("{} --request-id back-1", release(1, 1_500))).await?;
        let told = ["instruction_id", "kind", "quantity_tco2e", "state"].map(|key| &given[key]);
        assert_eq!(json!(told), json!([3, "RELEASE", "1500", "OPEN"]));
    }
    Ok(())
}

async fn listed(scene: &Scene) -> anyhow::Result<()> {
    let open = &scene.run(OFFICER, "offset instructions --open").await?["instructions"];
    assert_eq!(column(open, "kind"), "CANCEL RELEASE RELEASE");
    assert_eq!(column(open, "quantity_tco2e"), "600 400 1500");
    assert_eq!(column(open, "part"), "1 2 3");
    let page = scene.run(OFFICER, "offset instructions --after 1 --page-size 1").await?;
    assert_eq!(column(&page["instructions"], "instruction_id"), "2");
    assert_eq!(page["next_after"], 2);
    scene.assert_refused(FIRM, "offset instructions", "NOT_AUTHORISED").await;
    Ok(())
}
