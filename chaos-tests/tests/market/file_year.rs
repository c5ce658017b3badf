//! Large generated compliance files, interrupted uploads and a change of leader.

use std::time::Duration;

use registry_chaos_tests::cluster::{Cluster, Layout, find_binary};
use registry_chaos_tests::file_year::firms::{self, Firm};
use registry_chaos_tests::file_year::{Desk, OFFICER, VINTAGE, YEAR, approve, submit_line, tonnes};
use registry_chaos_tests::market::{Market, credit_code, open_day};
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;
use registry_chaos_tests::year::YearEnd;
use registry_client::journal::audit_node;
use registry_client::proto::{
    ApproveRequest, BeginFileRequest, ComplianceStep, Consistency, FileHeader, FileState, FirmRow,
    ListProposalsRequest, SettleTradeRequest, UploadFilePartRequest,
};
use registry_client::unhex;
use serde_json::{Value, json};

use super::words;

const HUBEI: u32 = 42;
const REJECTED: i32 = 3;

struct Bed {
    cluster: Cluster,
    year: YearEnd,
    desk: Desk,
}

impl Bed {
    async fn start(name: &str, layout: Layout, rtt_ms: u64) -> anyhow::Result<Self> {
        let plan = scratch::plan(name, layout, |_| {})?;
        let cluster = Cluster::start_bootstrapped(plan, Duration::from_millis(rtt_ms)).await?;
        let (year, desk) = (YearEnd::new(&cluster, YEAR, &[HUBEI])?, Desk::new(&cluster, HUBEI)?);
        Ok(Self { cluster, year, desk })
    }

    async fn run(&self, line: &str) -> anyhow::Result<Value> {
        self.desk.run(&self.cluster, line).await
    }

    async fn complete(&self, step: &str, content: &str) -> anyhow::Result<()> {
        let name = format!("{step}.csv");
        self.desk.write(&name, content)?;
        self.desk.complete(&self.cluster, step, &name).await.map(drop)
    }

    /// Runs a command that must be rejected without making a proposal.
    async fn blocked(&self, line: &str) -> anyhow::Result<Value> {
        let (code, result) = self.desk.try_run(&self.cluster, line).await?;
        assert_eq!((code, self.open_proposals().await?), (REJECTED, 0), "{result:#}");
        Ok(result)
    }

    async fn open_proposals(&self) -> anyhow::Result<usize> {
        let request = ListProposalsRequest { page_size: 100, ..Default::default() };
        Ok(self.year.registry().reads().list_proposals(request).await?.proposals.len())
    }

    async fn apply(&self, submitted: &Value) -> anyhow::Result<()> {
        approve(&self.cluster, submitted).await?;
        self.desk.applied(submitted).await.map(drop)
    }

    async fn report(&self, key: &str) -> anyhow::Result<i64> {
        tonnes(&self.run(&format!("year report --year {YEAR}")).await?, key)
    }

    async fn audit(&self) -> anyhow::Result<u64> {
        let reads = self.year.registry().reads();
        Ok(Box::pin(audit_node(reads, Consistency::Linearizable, None, |_, _| {})).await?.accounts)
    }

    /// Begins the pre-allocation that `line` would submit, and uploads `rows` as its first part, as
    /// an interrupted command would have done.
    async fn begin(&self, line: &str, document: &str, rows: Vec<FirmRow>) -> anyhow::Result<u64> {
        let parsed = self.run(&format!("{line} --dry-run")).await?;
        let header = FileHeader {
            province: HUBEI,
            step: ComplianceStep::PreAllocation.into(),
            year: YEAR,
            document: document.to_owned(),
            file_sha256: parsed["file_sha256"].as_str().and_then(unhex).unwrap_or_default().into(),
            row_count: serde_json::from_value(parsed["row_count"].clone())?,
        };
        let client = &self.year.provinces()[&HUBEI];
        let request = BeginFileRequest { header: Some(header), ..Default::default() };
        let file_id = client.begin_file(request).await?.file_id;
        let request =
            UploadFilePartRequest { province: HUBEI, file_id, part: 1, rows, ..Default::default() };
        client.upload_file_part(request).await?;
        Ok(file_id)
    }
}

fn findings(result: &Value) -> Vec<Value> {
    let findings = result["findings"].as_array().into_iter().flatten();
    findings.map(|it| json!([it["line"], it["kind"]])).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_file_is_proposed_only_when_it_is_in_order_and_is_booked_once() -> anyhow::Result<()> {
    let bed = Bed::start("file-year-guards", Layout::SingleNode, 0).await?;
    let firms: Vec<Firm> = (1..=210).map(Firm::with_one_unit).collect();
    bed.year.register(VINTAGE).await?;
    let own = bed.year.open_authority(HUBEI, credit_code(999)).await?;
    bed.complete("emitters", &firms::emitters(&firms)).await?;
    let total = i64::try_from(firms.iter().map(Firm::pre_allocation).sum::<u64>())?;
    bed.year.issue(own, VINTAGE, total - 1).await?;

    // An unknown firm is refused with its line.
    bed.desk.write(
        "unknown.csv",
        &firms::pre_allocation(&[firms[1].clone(), Firm::with_one_unit(500)]),
    )?;
    let unknown = bed.blocked(&submit_line("pre-allocation", "unknown.csv")).await?;
    assert_eq!(findings(&unknown), [json!([3, "REFUSAL"])]);
    bed.run(&format!("year discard --file {}", unknown["file_id"])).await?;

    // Other rows under this file's hash are never proposed.
    bed.desk.write("pre.csv", &firms::pre_allocation(&firms))?;
    let (line, document) = (submit_line("pre-allocation", "pre.csv"), "pre-allocation/pre.csv");
    let first_part = |more: i64| -> Vec<FirmRow> {
        let row = |firm: &Firm| FirmRow {
            uscc: firm.uscc.clone(),
            quantity_tco2e: firm.pre_allocation().cast_signed() + more,
            ..Default::default()
        };
        firms[..10].iter().map(row).collect()
    };
    let other = bed.begin(&line, document, first_part(-1)).await?;
    let (code, error) = bed.desk.try_run(&bed.cluster, &line).await?;
    assert!(code == 2 && error.to_string().contains("other rows"), "{error}");
    bed.run(&format!("year discard --file {other}")).await?;

    // An interrupted upload is continued, but the province is one tonne short.
    let begun = bed.begin(&line, document, first_part(0)).await?;
    let short = bed.blocked(&line).await?;
    assert_eq!((&short["file_id"], findings(&short)), (&json!(begun), vec![]));
    assert_eq!(bed.desk.file(&short).await?.uploaded_parts, 2);
    bed.year.issue(own, VINTAGE, 1).await?;
    bed.run(&format!("{line} --check")).await?;
    assert_eq!(bed.open_proposals().await?, 0);

    // A repeated command finds its proposal, even if the file was sorted differently.
    let proposed = bed.run(&line).await?;
    let reversed: Vec<Firm> = firms.iter().rev().cloned().collect();
    bed.desk.write("pre.csv", &firms::pre_allocation(&reversed))?;
    assert_eq!(bed.run(&line).await?["proposal_id"], proposed["proposal_id"]);
    assert_eq!(bed.open_proposals().await?, 1);
    bed.run(&format!("control withdraw --proposal {}", proposed["proposal_id"])).await?;
    let again = bed.run(&line).await?;
    assert_ne!(again["proposal_id"], proposed["proposal_id"]);
    bed.apply(&again).await?;
    let repeated = bed.run(&line).await?;
    assert_eq!((&repeated["state"], &repeated["file_id"]), (&json!("APPLIED"), &json!(begun)));
    let renamed = bed.run(&line.replace(document, "another")).await?;
    assert_eq!((&renamed["changed_count"], bed.open_proposals().await?), (&json!(0), 0));
    assert_eq!(bed.report("pre_allocated_tco2e").await?, total);
    let earlier = bed.blocked(&format!("year report --year {YEAR} --as-of 2020-01-01")).await?;
    assert_eq!(earlier["reason"], "POSITION_BEFORE_RECORDS");

    differences_need_acceptance(&bed, &firms[..2]).await?;
    bed.audit().await.map(drop)
}

async fn differences_need_acceptance(bed: &Bed, firms: &[Firm]) -> anyhow::Result<()> {
    let (file, emitted) = (firms::verified_emissions(firms), firms[1].emissions());
    let stated = |tonnes: u64| format!("{},{tonnes},", firms[1].uscc);
    bed.desk.write("verified.csv", &file.replace(&stated(emitted), &stated(emitted + 7)))?;
    let line = submit_line("verified-emissions", "verified.csv");
    assert_eq!(findings(&bed.blocked(&line).await?), [json!([3, "DIFFERENCE"])]);
    let accepted = bed.run(&format!("{line} --accept-differences")).await?;
    let show = format!("control show --proposal {}", accepted["proposal_id"]);
    for (line, expected) in [(show.as_str(), "in line 3, for"), ("inbox", "0 refused, 1 differing")]
    {
        let shown = bed.cluster.registryctl(OFFICER, words(line)).await?;
        assert!(shown.contains(expected), "{shown}");
    }
    bed.apply(&accepted).await?;

    bed.desk.write("verified.csv", &file)?;
    assert_eq!(findings(&bed.blocked(&line).await?), [json!([3, "CORRECTION"])]);

    // A prepared workbook agrees with the registry's own figures. The province has no allowances
    // left, so the file is not proposed.
    bed.run(&format!("year prepare final-allocation --year {YEAR} --out final.xlsx")).await?;
    let line = submit_line("final-allocation", "final.xlsx");
    let checked = bed.blocked(&line).await?;
    assert_eq!((&checked["row_count"], &checked["differing_count"]), (&json!(2), &json!(0)));
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_large_file_is_applied_once_across_a_trade_and_a_leader_change() -> anyhow::Result<()> {
    const DATE: &str = "2021-12-16";
    const FIRMS: u64 = 8_000;
    let mut bed = Bed::start("file-year-large", Layout::DualCity, 40).await?;
    let market = Market::take_over(&bed.cluster.officers()?, 4, 1_000_000, 100_000_000).await?;
    bed.year.registry().open_day(open_day(DATE)).await?;
    let firms: Vec<Firm> = (10..10 + FIRMS).map(Firm::with_one_unit).collect();
    bed.desk.write("emitters.csv", &firms::emitters(&firms))?;
    let submitted = bed.run(&submit_line("emitters", "emitters.csv")).await?;
    let (exchange, leader) = (bed.cluster.exchange()?, bed.cluster.leader().await?.node_id);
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
    bed.year.registry().approve(request).await?;
    eventually("the first part is applied", Duration::from_secs(30), || async {
        Ok((bed.desk.file(&submitted).await?.applied_parts > 0).then_some(()))
    })
    .await?;
    exchange.settle_trade(trades.next().unwrap_or_default()).await?;
    let file = bed.desk.file(&submitted).await?;
    bed.cluster.kill(leader)?;
    assert_eq!(file.state(), FileState::Applying, "the trade waited for the file");
    assert!(file.applied_parts + 2 < file.uploaded_parts, "the leader died too late: {file:?}");

    // The next step needs the firm in the file's last row, so both commands must wait for the file.
    let last = firms.iter().max_by_key(|it| &it.uscc).into_iter().cloned().collect::<Vec<_>>();
    bed.desk.write("verified.csv", &firms::verified_emissions(&last))?;
    let check = submit_line("verified-emissions", "verified.csv --check");
    let prepare = format!("year prepare pre-allocation --year {YEAR} --out next.xlsx");
    let (checked, prepared) = tokio::try_join!(bed.run(&check), bed.run(&prepare))?;
    assert_eq!((&checked["changed_count"], &prepared["row_count"]), (&json!(1), &json!(FIRMS)));

    let shown = bed.run(&format!("year show --file {} --wait 60s", submitted["file_id"])).await?;
    assert_eq!((&shown["changed_count"], &shown["refused_count"]), (&json!(FIRMS), &json!(0)));
    assert_eq!(bed.audit().await?, 4 + FIRMS);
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
