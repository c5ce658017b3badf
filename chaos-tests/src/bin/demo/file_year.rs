//! `demo year`: runs a whole compliance year from files, and then times large files.

use std::ops::Range;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use clap::Args;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use registry_chaos_tests::IS_RELEASE_BUILD;
use registry_chaos_tests::cluster::{Cluster, ClusterPlan, Layout, repository_root};
use registry_chaos_tests::file_year::firms::{self, Firm};
use registry_chaos_tests::file_year::{Desk, OFFICER, VINTAGE, YEAR, tonnes};
use registry_chaos_tests::market::{credit_code, let_act_alone};
use registry_chaos_tests::year::YearEnd;
use registry_client::RegistryClient;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{ApplySurrenderRequest, Factor, GetComplianceReportRequest};
use registry_pki as pki;
use registry_pki::Role;
use serde_json::Value;

use crate::console::{Console, grouped};
use crate::{kept, year_end};

/// The codes of the 31 mainland provinces, beginning with Hubei.
const PROVINCES: [u32; 31] = [
    42, 31, 11, 12, 13, 14, 15, 21, 22, 23, 32, 33, 34, 35, 36, 37, 41, 43, 44, 45, 46, 50, 51, 52,
    53, 54, 61, 62, 63, 64, 65,
];
/// The reported balance values of 2025, which are not confirmed.
const BALANCE_VALUES: [(&str, &str); 3] =
    [("balance/steel", "0.95"), ("balance/cement", "0.80"), ("balance/aluminium", "1.56")];
/// The first serial number for the provincial authorities' credit codes.
const FIRST_AUTHORITY: u64 = 999_999_000;
const COMMANDS_LIMIT: usize = 10;
const CONCURRENT_PROVINCES: usize = 4;
const CONCURRENT_FIRMS: usize = 32;
const FROM_REGISTRY: &str = "--from-registry";
/// A file's time target is one second for this many rows, and at least ten seconds.
const TARGET_ROWS_PER_SECOND: u32 = 400;

#[derive(Args)]
pub(crate) struct YearArgs {
    /// Number of firms to generate.
    #[arg(long, default_value_t = 3_768, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    firms: u32,
    /// Number of provinces among which the firms are divided.
    #[arg(long, default_value_t = 31, value_parser = clap::value_parser!(u8).range(1..=31))]
    provinces: u8,
    /// Sizes of the files to time after the year, in rows.
    #[arg(long, value_delimiter = ',', default_values_t = [4_000, 40_000])]
    timed_rows: Vec<u32>,
    /// Emulated round-trip time between the cities, in milliseconds.
    #[arg(long, default_value_t = 12)]
    rtt_ms: u64,
}

struct Province {
    desk: Desk,
    account_id: u64,
    firms: Vec<Firm>,
}

/// Empties `work_dir`, and runs the year on six nodes in it.
pub(crate) async fn run(
    console: &mut Console,
    of: &YearArgs,
    work_dir: &Path,
) -> anyhow::Result<()> {
    ensure!(of.firms >= of.provinces.into(), "each province needs a firm: increase --firms");
    ensure!(
        kept::running(work_dir)?.is_empty(),
        "a cluster is already running in {}: stop it with `demo stop`",
        work_dir.display()
    );
    console.heading("Starting six nodes in two cities");
    let plan = ClusterPlan::variant(&repository_root(), work_dir, Layout::DualCity, |_| {})?;
    let mut cluster = Cluster::start(plan, Duration::from_millis(of.rtt_ms)).await?;
    cluster.bootstrap().await?;
    let outcome = Box::pin(acts(console, of, &cluster)).await;
    cluster.with_logs(outcome)?;
    console.say(&format!("\nThe provinces' files and results are in {}.", work_dir.display()));
    cluster.stop_all().await
}

async fn acts(console: &mut Console, of: &YearArgs, cluster: &Cluster) -> anyhow::Result<()> {
    let codes = &PROVINCES[..of.provinces.into()];
    let year = YearEnd::new(cluster, YEAR, codes)?;
    console.heading("Two officers issue each province's allowances, and set the balance values");
    let provinces = prepare(cluster, &year, codes, of.firms).await?;

    console.heading(&format!(
        "{} provinces run the year {YEAR} for {} firms, and an officer reviews and approves each file",
        provinces.len(),
        grouped(of.firms)
    ));
    steps(console, cluster, &provinces).await?;
    report(console, cluster, &provinces).await?;

    let mut first = u64::from(of.firms) + 1;
    for &rows in &of.timed_rows {
        let numbers = first..first + u64::from(rows);
        first = numbers.end;
        time_files(console, cluster, &year, &provinces[0], numbers).await?;
    }
    if !IS_RELEASE_BUILD {
        console.say("  This is the quick build, which is slower than a release.");
    }
    console.heading("The auditor replays the journal");
    year_end::audit(console, year.registry().reads()).await
}

async fn prepare(
    cluster: &Cluster,
    year: &YearEnd,
    codes: &[u32],
    firms: u32,
) -> anyhow::Result<Vec<Province>> {
    year.register(VINTAGE).await?;
    for (name, value) in BALANCE_VALUES {
        let (name, value, source) = (name.into(), value.into(), "unconfirmed report".into());
        let factor = Factor { name, first_year: YEAR, last_year: YEAR, value, source };
        year.officers().carry_out("", Command::Factor(factor)).await?;
    }
    let mut provinces = Vec::new();
    for (index, &code) in (0..).zip(codes) {
        let numbers = (index + 1..=firms.into()).step_by(codes.len());
        let firms: Vec<Firm> = numbers.map(Firm::generate).collect();
        let account_id = year.open_authority(code, credit_code(FIRST_AUTHORITY + index)).await?;
        issue(year, account_id, &firms).await?;
        let desk = Desk::new(cluster, code)?;
        desk.write("emitters.csv", &firms::emitters(&firms))?;
        desk.write("deductions.csv", &firms::deductions(&firms))?;
        desk.write("pre-allocation.csv", &firms::pre_allocation(&firms))?;
        desk.write("verified-emissions.csv", &firms::verified_emissions(&firms))?;
        provinces.push(Province { desk, account_id, firms });
    }
    Ok(provinces)
}

/// Issues enough allowances to a province for any allocation to these firms.
async fn issue(year: &YearEnd, account_id: u64, firms: &[Firm]) -> anyhow::Result<()> {
    let emissions: u64 = firms.iter().map(Firm::emissions).sum();
    year.issue(account_id, VINTAGE, i64::try_from(emissions * 7 / 5)?).await
}

/// Runs `work` for every province, and returns the results.
async fn in_each<T>(
    provinces: &[Province],
    work: impl AsyncFn(&Desk) -> anyhow::Result<T>,
) -> anyhow::Result<Vec<T>> {
    let each = stream::iter(provinces).map(|it| work(&it.desk));
    each.buffered(CONCURRENT_PROVINCES).try_collect().await
}

async fn steps(console: &Console, cluster: &Cluster, provinces: &[Province]) -> anyhow::Result<()> {
    let step = async |name: &str, source: &str| -> anyhow::Result<Vec<Value>> {
        let started = Instant::now();
        let results =
            in_each(provinces, async |desk| desk.complete(cluster, name, source).await).await?;
        let rows: u64 = results.iter().filter_map(|it| it["row_count"].as_u64()).sum();
        let mut line = format!(
            "  {name:<20} {:>7} rows {:>6.1} s",
            grouped(rows),
            started.elapsed().as_secs_f64()
        );
        for what in ["allocated", "withheld", "recalled"] {
            let key = format!("{what}_tco2e");
            let sum: i64 = results.iter().filter_map(|it| tonnes(it, &key).ok()).sum();
            line.extend((sum != 0).then(|| format!("   {what} {} t", grouped(sum))));
        }
        console.say(&line);
        Ok(results)
    };
    for name in ["emitters", "deductions", "pre-allocation", "verified-emissions"] {
        step(name, &format!("{name}.csv")).await?;
    }
    step("final-allocation", FROM_REGISTRY).await?;
    let notices = step("notices", FROM_REGISTRY).await?;
    let saved = in_each(provinces, async |desk| {
        let own =
            notices.iter().find(|it| it["province"] == desk.province()).context("no notices")?;
        let saved = desk
            .run(cluster, &format!("year documents --file {} --out notices.zip", own["file_id"]))
            .await?;
        saved["document_count"].as_u64().context("no documents")
    });
    console.say(&format!(
        "  the provinces save {} signed notices",
        grouped(saved.await?.iter().sum::<u64>())
    ));
    let applied = apply_to_surrender(cluster).await?;
    console.say(&format!(
        "  {} firms apply to surrender, each with its own TLS certificate",
        grouped(applied)
    ));
    step("surrender-decisions", FROM_REGISTRY).await?;
    step("certificates", FROM_REGISTRY).await.map(drop)
}

/// Lets every firm apply to surrender as much of its obligation as it holds. No firm buys
/// allowances, so a firm whose allocation is too small keeps a shortfall.
async fn apply_to_surrender(cluster: &Cluster) -> anyhow::Result<usize> {
    let request = GetComplianceReportRequest { year: YEAR, ..Default::default() };
    let rows = cluster.registry()?.reads().whole_compliance_report(request).await?;
    let officers = cluster.officers()?;
    let applications = stream::iter(&rows).map(async |row| -> anyhow::Result<()> {
        let account_id = row.firm.as_ref().context("a row without its firm")?.account_id;
        pki::issue_user(&cluster.plan().pki_dir(), Role::Firm, &account_id.to_string())?;
        let_act_alone(&officers, account_id).await?;
        let firm = RegistryClient::new(cluster.connect_as(&format!("firm-{account_id}"))?);
        let request = ApplySurrenderRequest {
            account_id,
            year: YEAR,
            instrument: VINTAGE.to_owned(),
            quantity_tco2e: row.obligation_tco2e.min(row.held_tco2e),
            ..Default::default()
        };
        firm.apply_surrender(request).await?;
        Ok(())
    });
    applications.buffer_unordered(CONCURRENT_FIRMS).try_collect::<()>().await?;
    Ok(rows.len())
}

/// Saves the reports, and checks them against the generated firms.
async fn report(
    console: &mut Console,
    cluster: &Cluster,
    provinces: &[Province],
) -> anyhow::Result<()> {
    console.heading("Each province saves its report, and an officer saves the national report");
    let line = format!("year report --year {YEAR} --out report.xlsx");
    let reports = in_each(provinces, async |desk| desk.run(cluster, &line).await).await?;
    let mut shortfall = 0;
    for (province, report) in provinces.iter().zip(&reports) {
        let emitted = i64::try_from(province.firms.iter().map(Firm::emissions).sum::<u64>())?;
        let open = tonnes(report, "shortfall_tco2e")?;
        let covered = tonnes(report, "surrendered_allowances_tco2e")? + open;
        ensure!(
            (tonnes(report, "obligation_tco2e")?, covered) == (emitted, emitted),
            "the firms emitted {emitted} t, but their province reports {report:#}"
        );
        shortfall += open;
    }
    let (year, out) = (YEAR.to_string(), cluster.plan().work_dir().join("report.xlsx"));
    let line =
        ["year", "report", "--year", &year, "--output", "json", "--out", &out.to_string_lossy()];
    let national: Value = serde_json::from_str(&cluster.registryctl(OFFICER, line).await?)?;
    ensure!(
        tonnes(&national, "shortfall_tco2e")? == shortfall,
        "the reports disagree: {national:#}"
    );
    let keys = [
        "sectors",
        "firm_count",
        "obligation_tco2e",
        "surrendered_allowances_tco2e",
        "short_count",
        "shortfall_tco2e",
    ];
    let cell = |value: &Value| match value.as_str() {
        Some(text) if text.parse::<i64>().is_err() => text.to_lowercase(),
        text => grouped(text.map_or_else(|| value.to_string(), str::to_owned)),
    };
    let sectors = national["sectors"].as_array().context("the report has no sectors")?;
    let rows = sectors.iter().map(|it| keys.iter().map(|key| cell(&it[key])).collect()).collect();
    console.table(
        &["sectors", "firms", "obligation t", "surrendered t", "firms short", "shortfall t"],
        rows,
    );

    let most = provinces.iter().map(|it| it.desk.commands()).max().unwrap_or_default();
    ensure!(most <= COMMANDS_LIMIT, "a province ran {most} commands");
    console.say(&format!(
        "  Each province ran at most {most} commands. The officer reviewed and approved its eight files."
    ));
    Ok(())
}

/// Times four files for further firms of a province, from reading each file until it is applied.
async fn time_files(
    console: &mut Console,
    cluster: &Cluster,
    year: &YearEnd,
    province: &Province,
    numbers: Range<u64>,
) -> anyhow::Result<()> {
    let (desk, first) = (&province.desk, numbers.start);
    let firms: Vec<Firm> = numbers.map(Firm::with_one_unit).collect();
    let rows = u32::try_from(firms.len())?;
    let target = (rows / TARGET_ROWS_PER_SECOND).max(10);
    console.heading(&format!(
        "Files of {} rows, from reading to applied, including the officer's review (target {target} s)",
        grouped(rows)
    ));
    issue(year, province.account_id, &firms).await?;
    let files = [
        ("emitters", firms::emitters(&firms)),
        ("pre-allocation", firms::pre_allocation(&firms)),
        ("verified-emissions", firms::verified_emissions(&firms)),
        ("final-allocation", firms::final_allocation(&firms)),
    ];
    for (step, content) in files {
        let name = format!("{step}-{first}.csv");
        desk.write(&name, &content)?;
        let started = Instant::now();
        desk.complete(cluster, step, &format!("{name} --accept-differences")).await?;
        let seconds = started.elapsed().as_secs_f64();
        let verdict =
            if seconds <= target.into() { "within the target" } else { "over the target" };
        console.say(&format!("  {step:<20} {seconds:>6.1} s   {verdict}"));
    }
    Ok(())
}
