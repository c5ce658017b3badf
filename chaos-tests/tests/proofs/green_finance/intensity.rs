//! Certificates of intensity and of a measure, for firm 1's large coal unit.

use anyhow::Context as _;
use registry_chaos_tests::beijing;
use registry_chaos_tests::file_year::library::SmallFile;
use registry_chaos_tests::market::credit_code;
use registry_chaos_tests::proving::give_signing_key;
use registry_client::FirmClient;
use registry_client::proto::{
    Activity, ComplianceStep, DeclareEmissionsRequest, FirmRow, Installation, InstallationClass,
    MonthFigures, VerifiedFigures,
};
use serde_json::{Value, json};

use super::{OTHER_BANK, PROVINCE, column};
use crate::{ANYBODY, BANK, OFFICER, Scene};

const UNIT: &str = "1号机组";
const NO_CONSENT: (i32, &str) = (3, "NO_CONSENT");

/// Applies a compliance file whose only row is about firm 1.
async fn apply(scene: &Scene, step: ComplianceStep, year: u32, row: FirmRow) -> anyhow::Result<()> {
    let rows = vec![FirmRow { line: 2, uscc: credit_code(1), ..row }];
    SmallFile { province: PROVINCE, step, year, rows }.apply(&scene.cluster.officers()?).await
}

fn activity([emissions, output, heat, hours]: [i64; 4]) -> Option<Activity> {
    Some(Activity {
        emissions: emissions.to_string(),
        output: output.to_string(),
        heat: heat.to_string(),
        running_hours: hours.to_string(),
        exemption: String::new(),
    })
}

/// Verifies 2024 and 2025, and declares two months of 2025. March's output is above the unit's
/// capacity, so that month is flagged.
pub(super) async fn register_figures(scene: &Scene) -> anyhow::Result<()> {
    let account = scene.ok(OFFICER, "account get --account 1").await?;
    let name = account["name"].as_str().context("a name")?.to_owned();
    let installations = vec![Installation {
        name: UNIT.to_owned(),
        class: InstallationClass::CoalLarge.into(),
        capacity: "600".to_owned(),
        retired: false,
    }];
    let emitter = FirmRow { name, installations, ..Default::default() };
    apply(scene, ComplianceStep::Emitters, 2024, emitter).await?;

    give_signing_key(&scene.cluster, "firm/1").await?;
    let months = [(1, [200_000, 250_000, 0, 600]), (3, [415_000, 500_000, 0, 700])];
    let months = months.map(|(month, figures)| MonthFigures {
        installation: UNIT.to_owned(),
        month,
        activity: activity(figures),
        corrects_number: 0,
    });
    let declaration = DeclareEmissionsRequest {
        account_id: 1,
        year: 2025,
        file_sha256: vec![2; 32].into(),
        months: months.into(),
        ..Default::default()
    };
    FirmClient::new(scene.cluster.connect_as("firm-1")?).declare_emissions(declaration).await?;

    let years =
        [(2024, [2_500_000, 3_000_000, 0, 7_000]), (2025, [2_395_800, 2_900_000, 500_000, 7_000])];
    for (year, figures) in years {
        let verified =
            VerifiedFigures { installation: UNIT.to_owned(), activity: activity(figures) };
        let row = FirmRow {
            quantity_tco2e: figures[0],
            report_sha256: vec![3; 32].into(),
            verified: vec![verified],
            ..Default::default()
        };
        apply(scene, ComplianceStep::VerifiedEmissions, year, row).await?;
    }
    Ok(())
}

pub(super) async fn only_the_intensity_consent_gives_a_bank_certificates(
    scene: &Scene,
) -> anyhow::Result<()> {
    let record = format!(
        "measure record --installation {UNIT} --description <b>retrofit</b> --patent ZL1 \
         --start-date 2025-03-01 --base-year 2024"
    );
    let recorded = scene.ok("firm-1", &record).await?;
    assert!(recorded.to_string().contains("never creates allowances"), "{recorded}");
    let listed = scene.ok("province-42", "measure list --account 1").await?;
    assert_eq!(column(&listed, "measures", "measure_id"), [recorded["measure_id"].clone()]);

    let intensity = "certificate intensity --account 1 --year 2025 --base-year 2024";
    let measure = format!("certificate measure --account 1 --measure {}", recorded["measure_id"]);
    let requests = [intensity.to_owned(), format!("{measure} --year 2025")];
    let is_refused = async |bank| {
        for line in &requests {
            scene.fails(bank, &format!("{line} --out refused.txt"), NO_CONSENT).await?;
        }
        anyhow::Ok(())
    };
    let consent = format!("--account 1 --bank 102 --until {}", beijing::date_in(30));
    scene.ok("firm-1", &format!("consent give {consent}")).await?;
    is_refused(BANK).await?;
    assert_eq!(scene.ok(BANK, "intensity-consent list").await?["consents"], json!([]));

    scene.ok("firm-1", "consent end --account 1 --bank 102").await?;
    scene.ok("firm-1", &format!("intensity-consent give {consent}")).await?;
    let consents = scene.ok(BANK, "intensity-consent list").await?;
    assert_eq!(column(&consents, "consents", "account_id"), [1]);
    scene.fails(BANK, "consent show --account 1", NO_CONSENT).await?;
    is_refused(OTHER_BANK).await?;
    scene.fails("firm-2", &format!("{intensity} --out refused.txt"), (6, "NOT_AUTHORISED")).await?;
    scene.ok(BANK, &format!("{intensity} --out year.txt")).await?;
    let quarter = format!("{intensity} --last-month 3 --out quarter.txt --html quarter.html");
    scene.ok(BANK, &quarter).await?;
    scene.ok(BANK, &format!("{measure} --year 2025 --out measure.txt --html measure.html")).await?;
    let unverified = format!("{measure} --year 2026 --out refused.txt");
    scene.fails(BANK, &unverified, (3, "NO_FIGURES")).await?;
    let unknown = "certificate measure --account 1 --measure 1 --year 2025 --out refused.txt";
    scene.fails(BANK, unknown, (3, "UNKNOWN_MEASURE")).await?;

    scene.ok("firm-1", "intensity-consent end --bank 102").await?;
    is_refused(BANK).await?;
    assert!(!scene.path("refused.txt").exists());
    Ok(())
}

fn assert_has(found: &Value, expected: &Value) {
    for (key, value) in expected.as_object().into_iter().flatten() {
        assert_eq!(&found[key], value, "{key} in {found}");
    }
}

pub(super) async fn the_certificates_verify_offline(scene: &Scene) -> anyhow::Result<()> {
    let verify = async |name: &str| {
        scene.ok(ANYBODY, &format!("verify {name}.txt --policy policy.txt")).await
    };
    // 500,000 GJ count as 500,000 x 0.1027 / 0.7902 = 64,984 MWh.
    let year = verify("year").await?;
    let in_year = json!({
        "class": "COAL_LARGE", "intensity": "0.8080", "basis": "VERIFIED", "missing_months": 0,
        "benchmark": "0.7902", "against_benchmark_percent": "2.25",
    });
    assert_has(&year["intensity_in_period"][0], &in_year);
    let in_base_year =
        json!({ "intensity": "0.8333", "basis": "VERIFIED", "change_percent": "-3.04" });
    assert_has(&year["intensity_in_base_year"][0], &in_base_year);
    assert!(!year.to_string().contains("2395800"), "the certificate reveals tonnes: {year}");

    let in_quarter = json!({
        "intensity": "0.8200", "basis": "DECLARED", "missing_months": 1, "flagged_months": 1,
    });
    assert_has(&verify("quarter").await?["intensity_in_period"][0], &in_quarter);
    let page = scene.read("quarter.html")?;
    assert!(["NOT verified", "未经核查", "0.8200"].iter().all(|it| page.contains(it)), "{page}");

    let measure = verify("measure").await?;
    let change = json!({
        "installation": UNIT, "patent": "ZL1", "base_intensity": "0.8333", "intensity": "0.8080",
        "change_percent": "-3.04",
    });
    assert_has(&measure, &change);
    assert!(measure["limits"].to_string().contains("does not prove that the measure caused"));
    assert!(!scene.read("measure.html")?.contains("<b>retrofit"), "a description became markup");
    Ok(())
}
