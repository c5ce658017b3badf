//! Large generated compliance files, interrupted uploads and a change of leader.

use std::time::Duration;

use registry_audit::audit_node;
use registry_chaos_tests::cluster::{Layout, find_binary};
use registry_chaos_tests::file_year::firms::{self, Firm};
use registry_chaos_tests::file_year::{Desk, VINTAGE, YEAR, submit_line, tonnes};
use registry_chaos_tests::market::{credit_code, open_day};
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;
use registry_client::proto::{
    ApproveRequest, BeginFileRequest, ComplianceStep, Consistency, FileHeader, FileState, FirmRow,
    SettleTradeRequest, UploadFilePartRequest,
};
use registry_client::unhex;
use serde_json::{Value, json};

use super::scene::{HUBEI, RTT, Scene};
use super::words;

/// Begins the pre-allocation that `dry_run` describes, and uploads `rows` as its first part, as an
/// interrupted command would have done.
async fn begin_upload(scene: &Scene, dry_run: &Value, rows: Vec<FirmRow>) -> anyhow::Result<u64> {
    let header = FileHeader {
        province: HUBEI,
        step: ComplianceStep::PreAllocation.into(),
        year: YEAR,
        document: "pre-allocation/pre.csv".to_owned(),
        file_sha256: dry_run["file_sha256"].as_str().and_then(unhex).unwrap_or_default().into(),
        row_count: serde_json::from_value(dry_run["row_count"].clone())?,
    };
    let client = &scene.year.provinces()[&HUBEI];
    let request = BeginFileRequest { header: Some(header), ..Default::default() };
    let file_id = client.begin_file(request).await?.file_id;
    let request =
        UploadFilePartRequest { province: HUBEI, file_id, part: 1, rows, ..Default::default() };
    client.upload_file_part(request).await?;
    Ok(file_id)
}

#[tokio::test(flavor = "multi_thread")]
async fn an_interrupted_upload_is_continued_only_with_the_same_rows() -> anyhow::Result<()> {
    let plan = scratch::plan("file-year-upload", Layout::SingleNode, |_| {})?;
    let scene = Scene::start_empty(plan, RTT).await?;
    let (cluster, desk) = (&scene.cluster, Desk::new(&scene.cluster, HUBEI)?);
    let firms: Vec<Firm> = (1..=210).map(Firm::with_one_unit).collect();
    let total = i64::try_from(firms.iter().map(Firm::pre_allocation).sum::<u64>())?;
    scene.year.register(VINTAGE).await?;
    let own = scene.year.open_authority(HUBEI, credit_code(999)).await?;
    scene.year.issue(own, VINTAGE, total).await?;
    desk.write("emitters.csv", &firms::emitters(&firms))?;
    desk.complete(cluster, "emitters", "emitters.csv").await?;

    desk.write("pre.csv", &firms::pre_allocation(&firms))?;
    let line = submit_line("pre-allocation", "pre.csv");
    let dry_run = desk.run(cluster, &format!("{line} --dry-run")).await?;
    let first_part = |more: i64| -> Vec<FirmRow> {
        let row = |firm: &Firm| FirmRow {
            uscc: firm.uscc.clone(),
            quantity_tco2e: firm.pre_allocation().cast_signed() + more,
            ..Default::default()
        };
        firms[..10].iter().map(row).collect()
    };

    // Other rows under this file's hash are never proposed.
    let other = begin_upload(&scene, &dry_run, first_part(-1)).await?;
    let (code, error) = desk.try_run(cluster, &line).await?;
    assert!(code == 2 && error.to_string().contains("other rows"), "{error}");
    desk.run(cluster, &format!("year discard --file {other}")).await?;

    let begun = begin_upload(&scene, &dry_run, first_part(0)).await?;
    let continued = desk.complete(cluster, "pre-allocation", "pre.csv").await?;
    assert_eq!(continued["file_id"], begun);
    assert_eq!(desk.file(&continued).await?.uploaded_parts, 2);
    let report = desk.run(cluster, &format!("year report --year {YEAR}")).await?;
    assert_eq!(tonnes(&report, "pre_allocated_tco2e")?, total);
    scene.audit().await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_large_file_is_applied_once_across_a_trade_and_a_leader_change() -> anyhow::Result<()> {
    const DATE: &str = "2021-12-16";
    const FIRMS: u64 = 8_000;
    let plan = scratch::plan("file-year-large", Layout::DualCity, |_| {})?;
    let mut scene = Scene::start_empty(plan, Duration::from_millis(40)).await?;
    let desk = Desk::new(&scene.cluster, HUBEI)?;
    let market = scene.open_firms(4, 1_000_000).await?;
    scene.year.registry().open_day(open_day(DATE)).await?;
    let firms: Vec<Firm> = (10..10 + FIRMS).map(Firm::with_one_unit).collect();
    desk.write("emitters.csv", &firms::emitters(&firms))?;
    let submitted = desk.run(&scene.cluster, &submit_line("emitters", "emitters.csv")).await?;
    let (exchange, leader) = (scene.cluster.exchange()?, scene.cluster.leader().await?.node_id);
    let mut trades = market.trades(DATE, 1, 2)?.into_iter().map(|trade| SettleTradeRequest {
        date: DATE.to_owned(),
        trade: Some(trade),
        ..Default::default()
    });
    // The first trade connects the exchange to the leader.
    exchange.settle_trade(trades.next().unwrap_or_default()).await?;

    let sha256 = submitted["content_sha256"].as_str().and_then(unhex).unwrap_or_default();
    let proposal_id = submitted["proposal_id"].as_u64().unwrap_or_default();
    let request =
        ApproveRequest { proposal_id, content_sha256: sha256.into(), ..Default::default() };
    scene.year.registry().approve(request).await?;
    eventually("the first part is applied", Duration::from_secs(30), || async {
        Ok((desk.file(&submitted).await?.applied_parts > 0).then_some(()))
    })
    .await?;
    exchange.settle_trade(trades.next().unwrap_or_default()).await?;
    let file = desk.file(&submitted).await?;
    scene.cluster.kill(leader)?;
    assert_eq!(file.state(), FileState::Applying, "the trade waited for the file");
    assert!(file.applied_parts + 2 < file.uploaded_parts, "the leader died too late: {file:?}");

    // The next step needs the firm in the file's last row, so both commands must wait for the file.
    let last = firms.iter().max_by_key(|it| &it.uscc).into_iter().cloned().collect::<Vec<_>>();
    desk.write("verified.csv", &firms::verified_emissions(&last))?;
    let check = submit_line("verified-emissions", "verified.csv --check");
    let prepare = format!("year prepare pre-allocation --year {YEAR} --out next.xlsx");
    let (checked, prepared) =
        tokio::try_join!(desk.run(&scene.cluster, &check), desk.run(&scene.cluster, &prepare))?;
    assert_eq!((&checked["changed_count"], &prepared["row_count"]), (&json!(1), &json!(FIRMS)));

    let shown = desk
        .run(&scene.cluster, &format!("year show --file {} --wait 60s", submitted["file_id"]))
        .await?;
    assert_eq!((&shown["changed_count"], &shown["refused_count"]), (&json!(FIRMS), &json!(0)));
    let audit =
        audit_node(scene.year.registry().reads(), Consistency::Linearizable, None, |_, _| {});
    assert_eq!(Box::pin(audit).await?.accounts, 4 + FIRMS);
    Ok(())
}

#[tokio::test]
async fn the_demo_runs_a_whole_year_with_ten_commands_for_each_province() -> anyhow::Result<()> {
    let folder = scratch::folder("file-year-demo")?;
    let mut demo = tokio::process::Command::new(find_binary("demo", "REGISTRY_DEMO_BIN")?);
    demo.args(words("year --firms 66 --provinces 2 --timed-rows 10 --rtt-ms 2 --work-dir"));
    let done = demo.arg(&folder).output().await?;
    let shown = String::from_utf8_lossy(&done.stdout);
    assert!(done.status.success(), "{shown}{}", String::from_utf8_lossy(&done.stderr));
    for part in [
        "withheld",
        "recalled",
        "66 signed notices",
        "power+steel",
        "at most 10 commands",
        "audit: ",
    ] {
        assert!(shown.contains(part), "{part}: {shown}");
    }
    for name in ["notices.zip", "certificates-results.xlsx", "report.xlsx"] {
        zip::ZipArchive::new(std::fs::File::open(folder.join("province-42").join(name))?)?;
    }
    Ok(())
}
