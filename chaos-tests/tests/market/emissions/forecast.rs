//! The workbook of firms at risk. Firm 2 has the coal unit and the kiln of the worked examples.

use std::fs;

use anyhow::{Context as _, Result};
use registry_chaos_tests::cluster::Layout;
use registry_chaos_tests::file_year::library::SmallFile;
use registry_chaos_tests::market::credit_code;
use registry_chaos_tests::proving::give_signing_key;
use registry_chaos_tests::scratch;
use registry_client::proto::{
    ComplianceStep as Step, FirmRow, Installation, InstallationClass as Class,
};

use crate::scene::{HUBEI, RTT, Scene};

pub(super) const YEAR: u32 = 2025;
pub(super) const FIRM: &str = "firm-2";
const HEADER: &str = "设施名称,月份,项目,数量,单位,收到基元素碳含量\n";

/// Returns the lines of both installations for one month.
fn month(month: u32) -> String {
    format!(
        "1号机组,{month}月,燃煤,100000,吨,0.5500\n1号机组,{month}月,发电量,24000,万千瓦时,\n\
         1号机组,{month}月,供热量,40000,GJ,\n1号机组,{month}月,运行小时数,600,小时,\n\
         kiln,{month},clinker,8,10^4t,\nkiln,{month},bituminous,10400,t,\n\
         kiln,{month},steel slag,1600,t,\n"
    )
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
    let scene = Scene::start_empty(plan, RTT).await?;
    scene.year.open_authority(HUBEI, credit_code(1)).await?;
    scene.year.register("CEA-2025").await?;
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
    scene.certify_firm(2)?;
    Ok(scene)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_workbook_of_firms_at_risk_has_numbers_and_no_formulas() -> Result<()> {
    let scene = start("emissions").await?;
    give_signing_key(&scene.cluster, "firm/2").await?;
    let months = scene.cluster.plan().work_dir().join("months.csv");
    fs::write(&months, format!("{HEADER}{}", (1..=6).map(month).collect::<String>()))?;
    scene.run(FIRM, &format!("emissions declare {} --year {YEAR}", months.display())).await?;

    let book = scene.cluster.plan().work_dir().join("risk.xlsx");
    let line = format!("emissions at-risk --year {YEAR} --lang zh --out {}", book.display());
    let list = scene.run("province-42", &line).await?;
    let mut parts = zip::ZipArchive::new(fs::File::open(book)?)?;
    let sheet = std::io::read_to_string(parts.by_name("xl/worksheets/sheet1.xml")?)?;
    let gap = format!("<v>{}</v>", list["firms"][0]["gap_tco2e"].as_str().context("a gap")?);
    assert!(sheet.contains(&gap) && !sheet.contains("<f>"), "{sheet}");
    Ok(())
}
