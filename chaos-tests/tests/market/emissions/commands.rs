//! `registryctl emissions` on six nodes. Firm 2 has the coal unit and the kiln of the worked examples.

use std::fs;
use std::time::Duration;

use anyhow::{Context as _, Result};
use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::file_year::library::SmallFile;
use registry_chaos_tests::market::credit_code;
use registry_chaos_tests::proving::give_signing_key;
use registry_chaos_tests::scratch;
use registry_chaos_tests::year::YearEnd;
use registry_client::hex;
use registry_client::proto::{
    Activity, ComplianceStep as Step, FirmRow, GetFilePartRequest, Installation,
    InstallationClass as Class, VerifiedFigures,
};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use crate::rules_v9::{CHECKER, HUBEI, OFFICER, Scene, approval, column};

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

/// Writes the months up to `last`, and returns the command that declares them and the file's hash.
fn detailed_file(scene: &Scene, last: u32, edit: (&str, &str)) -> Result<(String, String)> {
    let text = format!("{HEADER}{}", (1..=last).map(month).collect::<String>())
        .replacen(edit.0, edit.1, 1);
    let sha256 = hex(&Sha256::digest(&text));
    let path = scene.cluster.plan().work_dir().join(format!("{}.csv", &sha256[..8]));
    fs::write(&path, text)?;
    Ok((format!("emissions declare {} --year {YEAR}", path.display()), sha256))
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
    let plan = scratch::plan(name, Layout::DualCity, |_| {})?;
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

async fn declarations(scene: &Scene, flags: &str) -> Result<Value> {
    let line = format!("emissions declarations --account 2 --year {YEAR}{flags}");
    Ok(scene.run(PROVINCE, &line).await?["declarations"].take())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_firm_declares_each_month_once_and_its_forecast_becomes_the_final_figure() -> Result<()> {
    let scene = start("emissions").await?;
    only_the_firm_declares_and_only_with_its_key(&scene).await?;
    months_are_declared_once_and_changed_only_on_purpose(&scene).await?;
    the_province_sees_its_firms_at_risk(&scene).await?;
    the_forecast_of_a_whole_year_is_the_recomputed_allocation(&scene).await?;
    scene.audit().await
}

async fn only_the_firm_declares_and_only_with_its_key(scene: &Scene) -> Result<()> {
    let (declare, _) = detailed_file(scene, 1, ("", ""))?;
    scene.assert_refused(FIRM, &declare, "SIGNATURE_NEEDED").await;
    for holder in ["firm/2", "firm/3"] {
        give_signing_key(&scene.cluster, holder).await?;
    }
    for stranger in ["firm-3", OFFICER, PROVINCE] {
        scene.assert_refused(stranger, &format!("{declare} --account 2"), "NOT_AUTHORISED").await;
    }
    let dry = scene.run(FIRM, &format!("{declare} --dry-run")).await?;
    assert_eq!(column(&dry["months"], "emissions_tco2e"), "199650 65263.1");
    let (too_many_hours, _) =
        detailed_file(scene, 2, ("2月,运行小时数,600", "2月,运行小时数,700"))?;
    scene.assert_refused(FIRM, &too_many_hours, "line 9 of").await;
    assert_eq!(declarations(scene, " --all").await?, json!([]));
    Ok(())
}

async fn months_are_declared_once_and_changed_only_on_purpose(scene: &Scene) -> Result<()> {
    let (tenfold, sha256) = detailed_file(scene, 2, ("2月,燃煤,100000", "2月,燃煤,1000000"))?;
    scene.assert_refused(FIRM, &format!("{tenfold} --yes"), "some figures are implausible").await;
    let first = scene.run(FIRM, &format!("{tenfold} --accept-implausible")).await?;
    assert_eq!(column(&first["months"], "number"), "1 2 3 4");
    assert_eq!(first["months"][1]["flags"], json!(["LATE", "INTENSITY", "JUMP"]));
    let again = scene.run(FIRM, &tenfold).await?;
    assert_eq!(column(&again["months"], "result"), ["UNCHANGED"; 4].join(" "));

    let (right, _) = detailed_file(scene, 6, ("", ""))?;
    scene.assert_refused(FIRM, &right, "changes months that are already declared").await;
    let recorded = declarations(scene, " --all").await?;
    assert_eq!(column(&recorded, "file_sha256"), [&*sha256; 4].join(" "));
    for count in [9, 0] {
        assert_eq!(scene.run(FIRM, &format!("{right} --correct")).await?["declared_count"], count);
    }
    assert_eq!(column(&declarations(scene, "").await?, "number"), "1 3 4 5 6 7 8 9 10 11 12 13");
    let all = declarations(scene, " --all").await?;
    assert_eq!(
        (&all[1]["emissions_tco2e"], &all[4]["corrects_number"]),
        (&json!("1996500"), &json!(2))
    );
    Ok(())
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
    assert_eq!(
        scene.run(FIRM, &detailed_file(scene, 12, ("", ""))?.0).await?["declared_count"],
        12
    );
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
