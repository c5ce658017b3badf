//! Surrenders, requests for help and surrender deadlines in the inbox.

use anyhow::Result;
use registry_chaos_tests::beijing::date_in;
use registry_chaos_tests::ccer::{ReferenceRegistry, item};

use super::{CHECKER, EMPTY, OFFICER, Scene, inbox, start};
use crate::rules_v9::HUBEI;

const PROVINCE: &str = "province-42";
const VINTAGE: &str = "CEA-2025";
const DEADLINE: &str = "surrender_deadline";

#[tokio::test(flavor = "multi_thread")]
async fn a_shortfall_is_a_deadline_until_the_firm_has_applied_for_all_of_it() -> Result<()> {
    let scene = start("inbox-compliance").await?;
    let deadline = format!("parameter set surrender-deadline {} --year 2025", date_in(10));
    scene.by_two([OFFICER, CHECKER], &format!("{deadline} --document d")).await?;
    scene.year.register(VINTAGE).await?;
    for firm in [1, 2] {
        scene.year.issue(firm, VINTAGE, 20_000).await?;
    }
    scene.year.assign(1, HUBEI).await?;
    scene.year.verify_emissions(HUBEI, 1, 20_000).await?;
    inbox(&scene, "firm-1", ["", "", DEADLINE]).await?.says("shortfall for 2025 is 20,000 t");
    let province = inbox(&scene, PROVINCE, ["", "", DEADLINE]).await?;
    province.says("a total of 20,000 t").act("compliance shortfall", "").await?;

    help(&scene).await?;
    offset(&scene).await?;

    let firm = inbox(&scene, "firm-1", ["", "", DEADLINE]).await?;
    firm.says("surrender 14,400 t").act("compliance apply", "--instrument CEA25").await?;
    inbox(&scene, "firm-1", ["", "surrender", ""]).await?;
    inbox(&scene, PROVINCE, ["surrender", "", ""]).await?.act("compliance approve", "").await?;
    for user in ["firm-1", "firm-2", PROVINCE] {
        inbox(&scene, user, EMPTY).await?;
    }
    Ok(())
}

async fn help(scene: &Scene) -> Result<()> {
    let ask =
        "compliance ask-help --account 1 --helper 2 --year 2025 --instrument CEA25 --quantity 5000";
    scene.run("firm-1", ask).await?;
    inbox(scene, "firm-1", ["", "help_request", DEADLINE]).await?;
    inbox(scene, PROVINCE, ["", "", DEADLINE]).await?;
    let helper = inbox(scene, "firm-2", ["help_request", "", ""]).await?;
    helper.says("account 1 asks account 2").act("compliance give-help", "").await?;
    inbox(scene, "firm-2", ["", "surrender", ""]).await?;
    let province = inbox(scene, PROVINCE, ["surrender", "", DEADLINE]).await?;
    province.says("obligation of Firm 1 (account 1)").says("a total of 15,000 t");
    province.act("compliance approve", "").await
}

async fn offset(scene: &Scene) -> Result<()> {
    let other = ReferenceRegistry::start(1)?;
    scene.certify("bridge", "a").await?;
    scene.year.switch_bridge_on().await?;
    other.books().buy_and_freeze(item("F-1", 1, "2025-03-06", 600))?;
    let round = format!("bridge run --once --other {}", other.address());
    scene.run("bridge-a", &round).await?;
    scene.year.apply_offset(1, 1, 600).await?;
    inbox(scene, PROVINCE, ["surrender", "", DEADLINE])
        .await?
        .act("compliance approve", "")
        .await?;
    for user in ["firm-1", PROVINCE] {
        inbox(scene, user, ["", "offset_confirmation", DEADLINE]).await?;
    }
    scene.run("bridge-a", &round).await?;
    Ok(())
}
