//! Green finance through `registryctl`: certificates of intensity and of measures, undertakings to
//! pledge, and insurers. The topics share one cluster, and one audit checks them all.

mod insurers;
mod intensity;
mod undertakings;

use anyhow::Context as _;
use registry_chaos_tests::market::credit_code;
use registry_chaos_tests::year::YearEnd;
use registry_client::pki::{self, Role};
use serde_json::Value;

use super::{OFFICER, Scene};

const PROVINCE: u32 = 42;
const OTHER_BANK: &str = "bank-103";

/// Returns the values of one key in a list of a command's result.
fn column(result: &Value, list: &str, key: &str) -> Vec<Value> {
    result[list].as_array().into_iter().flatten().map(|row| row[key].clone()).collect()
}

/// Returns the first item of a kind in a list of the user's inbox, or null. Also checks that the
/// Chinese inbox does not show the item's English sentence.
async fn inbox_item(scene: &Scene, user: &str, list: &str, kind: &str) -> anyhow::Result<Value> {
    let inbox = scene.ok(user, "inbox").await?;
    let Some(item) = inbox[list].as_array().into_iter().flatten().find(|it| it["kind"] == kind)
    else {
        return Ok(Value::Null);
    };
    let chinese = scene.cluster.registryctl(user, ["inbox", "--lang", "zh"]).await?;
    assert!(!chinese.contains(", and ") && !chinese.contains(", which "), "{chinese}");
    Ok(item.clone())
}

/// Has one representative of an account propose an order, and another review and approve it.
/// Returns what the checker saw, and the result of the approval.
async fn by_two_representatives(
    scene: &Scene,
    account: u64,
    line: &str,
) -> anyhow::Result<(Value, Value)> {
    let [maker, checker] = ["a", "b"].map(|name| format!("{account}-{name}"));
    for name in [&maker, &checker] {
        pki::issue_user(&scene.cluster.plan().pki_dir(), Role::Firm, name)?;
    }
    let proposed = scene.ok(&format!("firm-{maker}"), &format!("{line} --propose")).await?;
    let (checker, proposal) = (format!("firm-{checker}"), &proposed["proposal_id"]);
    let review = scene.ok(&checker, &format!("control show --proposal {proposal}")).await?;
    let sha256 = review["content_sha256"].as_str().context("a hash")?;
    let approve = format!("control approve --proposal {proposal} --sha256 {sha256}");
    let approved = scene.ok(&checker, &approve).await?;
    Ok((review, approved))
}

#[tokio::test(flavor = "multi_thread")]
async fn green_finance_products_work_and_their_certificates_verify_offline() -> anyhow::Result<()> {
    let mut scene = Scene::start("proofs-green-finance").await?;
    scene.set_policy("policy.txt").await?;
    let year = YearEnd::new(&scene.cluster, 2020, &[PROVINCE])?;
    let authority = year.open_authority(PROVINCE, credit_code(5)).await?;

    intensity::register_figures(&scene).await?;
    intensity::only_the_intensity_consent_gives_a_bank_certificates(&scene).await?;
    undertakings::an_undertaking_becomes_an_offer(&scene, &year, authority).await?;
    insurers::an_insurer_pays_the_bank_and_receives_later_proceeds(&scene).await?;
    scene.ok(OFFICER, "audit").await?;

    scene.cluster.stop_all().await?;
    intensity::the_certificates_verify_offline(&scene).await
}
