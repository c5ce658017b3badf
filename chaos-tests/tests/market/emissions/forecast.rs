//! Forecasts from generated declarations, and the workbook of firms at risk. Firm 2 has the coal
//! unit and the kiln of the worked examples.

use std::fs;
use std::time::Duration;

use anyhow::{Context as _, Result};
use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::file_year::library::SmallFile;
use registry_chaos_tests::market::credit_code;
use registry_chaos_tests::proving::give_signing_key;
use registry_chaos_tests::scratch;
use registry_chaos_tests::year::YearEnd;
use registry_client::proto::{
    Activity, ComplianceStep as Step, FirmRow, GetFilePartRequest, Installation,
    InstallationClass as Class, VerifiedFigures,
};
use serde_json::{Value, json};

use crate::scene::{CHECKER, HUBEI, OFFICER, Scene, approval, column};

pub(super) const YEAR: u32 = 2025;
pub(super) const FIRM: &str = "firm-2";
const PROVINCE: &str = "province-42";
const HEADER: &str = "设施名称,月份,项目,数量,单位,收到基元素碳含量\n";

/// Returns the lines of both installations for one month. Twelve months add up to the examples.
fn month(month: u32) -> String {
    let (electricity, heat, kiln) = if month == 12 { (26, 60_000, 12) } else { (24, 40_000, 8) };
    let (coal, slag) = (kiln * 1_300, kiln * 200);
    format!(
        "1号机组,{month}月,燃煤,100000,吨,0.5500\n1号机组,{month}月,发电量,{electricity}000,万千瓦时,\n\
         1号机组,{month}月,供热量,{heat},GJ,\n1号机组,{month}月,运行小时数,600,小时,\n\
         kiln,{month},clinker,{kiln},10^4t,\nkiln,{month},bituminous,{coal},t,\nkiln,{month},steel slag,{slag},t,\n"
    )
}

/// Declares the months up to `last`, and returns the number of new declarations.
async fn declare(scene: &Scene, last: u32) -> Result<Value> {
    let path = scene.cluster.plan().work_dir().join("months.csv");
    fs::write(&path, format!("{HEADER}{}", (1..=last).map(month).collect::<String>()))?;
    let line = format!("emissions declare {} --year {YEAR}", path.display());
    Ok(scene.run(FIRM, &line).await?["declared_count"].take())
}

pub(super) fn file(step: Step, rows: Vec<FirmRow>) -> SmallFile {
    SmallFile { province: HUBEI, step, year: YEAR, rows }
}

pub(super) async fn apply(scene: &Scene, step: Step, rows: Vec<FirmRow>) -> Result<()> {
    file(step, rows).apply(scene.year.officers()).await
}

pub(super) fn row(account: u64) -> FirmRow {
    FirmRow { line: 2, uscc: credit_code(account), ..Default::default() }
}

/// Account 1 is Hubei's. Firm 3 has a gas unit, and never declares.
pub(super) async fn start(name: &str) -> Result<Scene> {
    let plan = scratch::plan(name, Layout::SingleNode, |_| {})?;
    let cluster = Cluster::start(plan, Duration::from_millis(2)).await?;
    cluster.bootstrap().await?;
    let year = YearEnd::new(&cluster, YEAR, &[HUBEI, 31])?;
    year.open_authority(HUBEI, credit_code(1)).await?;
    year.register("CEA-2025").await?;
    let scene = Scene { cluster, year };
    let installation = |name: &str, class: Class, capacity: &str| Installation {
        name: name.to_owned(),
        class: class.into(),
        capacity: capacity.to_owned(),
        retired: false,
    };
    let mixed = vec![
        installation("1号机组", Class::CoalLarge, "660"),
        installation("Kiln", Class::Clinker, "1200000"),
    ];
    let firms = [(2, mixed), (3, vec![installation("G", Class::Gas, "400")])];
    let firms = firms.map(|(account, installations)| FirmRow {
        name: format!("=Firm {account}"),
        installations,
        ..row(account)
    });
    apply(&scene, Step::Emitters, firms.to_vec()).await?;
    for account in ["2", "3"] {
        scene.certify("firm", account).await?;
    }
    Ok(scene)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_forecast_becomes_the_final_figure() -> Result<()> {
    let scene = start("emissions").await?;
    give_signing_key(&scene.cluster, "firm/2").await?;
    assert_eq!(declare(&scene, 6).await?, 12);
    the_province_sees_its_firms_at_risk(&scene).await?;
    the_forecast_of_a_whole_year_is_the_recomputed_allocation(&scene).await?;
    scene.audit().await
}

async fn the_province_sees_its_firms_at_risk(scene: &Scene) -> Result<()> {
    let line = format!("emissions forecast --account 2 --year {YEAR}");
    let forecast = scene.run(FIRM, &line).await?;
    assert_eq!(
        (&forecast["basis"], &forecast["missing_factors"]),
        (&json!("ESTIMATED"), &json!(["balance/cement"]))
    );
    assert_eq!(
        forecast["months"][5],
        json!({ "month": 6, "declared_tco2e": "264913", "estimated_tco2e": "0" })
    );
    assert_eq!(
        forecast["months"][6],
        json!({ "month": 7, "declared_tco2e": "0", "estimated_tco2e": "264913" })
    );
    assert_ne!(forecast["gap_low_tco2e"], forecast["gap_high_tco2e"]);
    scene.assert_refused("firm-3", &line, "NOT_AUTHORISED").await;
    assert!(scene.run("province-31", &line).await.is_err());

    let (line, book) = (
        format!("emissions at-risk --year {YEAR}"),
        scene.cluster.plan().work_dir().join("risk.xlsx"),
    );
    let list = scene.run(PROVINCE, &format!("{line} --lang zh --out {}", book.display())).await?;
    assert_eq!(column(&list["firms"], "risk"), "EXPECTED UNKNOWN");
    assert_eq!(
        (&list["firms"][0]["gap_tco2e"], &list["firms"][1]["gap_tco2e"]),
        (&forecast["gap_tco2e"], &Value::Null)
    );
    let mut parts = zip::ZipArchive::new(fs::File::open(book)?)?;
    let sheet = std::io::read_to_string(parts.by_name("xl/worksheets/sheet1.xml")?)?;
    let gap = format!("<v>{}</v>", forecast["gap_tco2e"].as_str().context("a gap")?);
    assert!(sheet.contains(&gap) && !sheet.contains("<f>"), "{sheet}");
    assert_eq!(scene.run("province-31", &line).await?["firms"], json!([]));
    let installations = scene.run(PROVINCE, "emissions installations").await?;
    assert_eq!(column(&installations["installations"], "class"), "COAL_LARGE CLINKER GAS");
    Ok(())
}

async fn the_forecast_of_a_whole_year_is_the_recomputed_allocation(scene: &Scene) -> Result<()> {
    assert_eq!(declare(scene, 12).await?, 12);
    let proposed = scene
        .run(OFFICER, &format!("emissions set-factor balance/cement 0.80 --year {YEAR} --source n"))
        .await?;
    let review =
        scene.run(CHECKER, &format!("control show --proposal {}", proposed["proposal_id"])).await?;
    assert!(
        column(&review["effects"], "effect").contains("balance/cement has no value yet"),
        "{review}"
    );
    scene.run(CHECKER, &approval(&proposed)).await?;
    let factors =
        scene.run(FIRM, &format!("emissions factors --year {YEAR} --name balance/")).await?;
    assert_eq!(column(&factors["factors"], "value"), "0.8");

    // The examples owe 2,395,800 t and 815,789 t, and get 2,342,930 t and 813,373 t.
    let forecast = scene.run(FIRM, &format!("emissions forecast --year {YEAR}")).await?;
    for (of, expected, tonnes) in [
        ("emissions", "expected_emissions", "3211589"),
        ("allocation", "expected_allocation", "3156303"),
        ("gap", "gap", "55286"),
    ] {
        let keys = [format!("{of}_low"), expected.to_owned(), format!("{of}_high")];
        assert_eq!(keys.map(|key| &forecast[format!("{key}_tco2e")]), [tonnes; 3], "{of}");
    }

    let verified = [
        ("1号机组", ["2395800", "2900000", "500000", "7200"]),
        ("Kiln", ["815788.76", "1000000", "", ""]),
    ];
    let verified = verified.map(|(name, figures)| {
        let [emissions, output, heat, running_hours] = figures.map(str::to_owned);
        let activity =
            Some(Activity { emissions, output, heat, running_hours, exemption: String::new() });
        VerifiedFigures { installation: name.to_owned(), activity }
    });
    let report_sha256 = vec![2; 32].into();
    let firm =
        FirmRow { quantity_tco2e: 3_211_589, report_sha256, verified: verified.to_vec(), ..row(2) };
    apply(scene, Step::VerifiedEmissions, vec![firm]).await?;
    let file_id =
        file(Step::FinalAllocation, vec![row(2)]).upload(scene.year.registry()).await?.file_id;
    let request = GetFilePartRequest { province: HUBEI, file_id, part: 1, ..Default::default() };
    let result = scene.year.registry().reads().get_file_part(request).await?.rows.remove(0).result;
    let result = result.context("a result")?;
    assert_eq!((result.is_recomputed, result.recomputed_tco2e), (true, 3_156_303), "{result:?}");
    Ok(())
}
