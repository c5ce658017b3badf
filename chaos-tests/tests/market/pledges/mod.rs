//! Pledges under concurrency and faults: races for the same allowances, streams that miss nothing,
//! and a city that is cut off.

mod crowd;
mod cut_off;
mod races;

use registry_chaos_tests::cluster::{Layout, RaftSection};
use registry_chaos_tests::market::let_act_alone;
use registry_chaos_tests::pledging::Close;
use registry_chaos_tests::scratch;
use registry_client::proto::VerifyPledgeRequest;
use registry_client::{BankClient, FirmClient};

use super::scene::{RTT, Scene};

/// Starts six nodes with equal firms, and settles a closing price.
async fn start(name: &str, firms: u64, tonnes: i64) -> anyhow::Result<(Scene, Close)> {
    let plan = scratch::plan(name, Layout::DualCity, RaftSection::keep_leader)?;
    let scene = Scene::start_empty(plan, RTT).await?;
    scene.open_firms(firms, tonnes).await?;
    for firm in 1..=firms {
        scene.certify_firm(firm)?;
        let_act_alone(scene.year.officers(), firm).await?;
    }
    let close = scene.settle_close().await?;
    Ok((scene, close))
}

fn firm_in(scene: &Scene, account: u64, city: &str) -> anyhow::Result<FirmClient> {
    let nodes = scene.cluster.nodes_in(city);
    Ok(FirmClient::new(scene.cluster.connect_to(&format!("firm-{account}"), &nodes)?))
}

fn bank_in(scene: &Scene, bank_id: u32, city: &str) -> anyhow::Result<BankClient> {
    let nodes = scene.cluster.nodes_in(city);
    Ok(BankClient::new(scene.cluster.connect_to(&format!("bank-{bank_id}"), &nodes)?))
}

fn verification(pledge_id: u64) -> VerifyPledgeRequest {
    VerifyPledgeRequest { pledge_id, ..Default::default() }
}
