//! Certificates of intensity and of measures state what the earlier events imply.

use super::declarations::{declared, month, ready};
use super::*;
use crate::{
    ClassIntensity, Declaration, EmissionsFlag as Flag, Factor, Intensity, IntensityPeriod, Measure,
};

const INTENSITIES: &str = "intensities stated in the proof certificate";

fn verified(year: u64, activity: Activity) -> File {
    let figures = vec![of_unit(activity.clone())];
    let mut effects =
        vec![plain(E::InstallationsVerified { account: SELLER, year, verified: figures })];
    if year != 2020 {
        effects.insert(0, emitted(2, year, 1_000));
    }
    let verified = vec![("unit1".to_owned(), activity)];
    let listed = FirmRow { report_sha256: Some([5; 32]), verified, ..row(1_000) };
    File { year, ..file(Step::VerifiedEmissions, listed, effects) }
}

/// In 2020, the unit's verified intensity is 1,000 / (1,000 + 1,000 × 0.1027 / 0.7902) = 0.88498.
/// In October and November 2021, it declares 400,025 t for 500,000 MWh, which is exactly 0.80005.
fn figures() -> Vec<Entry> {
    let october = of_unit(activity("175025", "400000", "0"));
    let october = Declaration { figures: october, ..month(1, 10, &[Flag::Late]) };
    let november = of_unit(activity("225000", "100000", "0"));
    let november = Declaration { figures: november, ..month(2, 11, &[Flag::Intensity]) };
    let base = verified(2020, activity("1000", "1000", "1000"));
    all![base.after(&ready()), declared(&[october, november])]
}

fn whole_year(value: &str) -> Intensity {
    Intensity { value: figure(value), verified: true, missing_months: 0, flagged_months: 0 }
}

fn line() -> ClassIntensity {
    let value = figure("0.8001");
    let period = Intensity { value, verified: false, missing_months: 1, flagged_months: 1 };
    let base_year = Some(whole_year("0.885"));
    ClassIntensity { class: Class::CoalLarge, period, base_year, benchmark: None }
}

fn certified(months: [u32; 2], classes: Vec<ClassIntensity>) -> Entry {
    let [first_month, last_month] = months;
    let period = IntensityPeriod { year: 2021, first_month, last_month, base_year: 2020 };
    let (uscc, name) = (SELLER_CODE.into(), "Firm 1".into());
    alone(A, plain(E::IntensityCertified { account: SELLER, uscc, name, period, classes }))
}

fn benchmark(value: &str) -> Entry {
    let (name, value, source) = ("benchmark/coal-large".into(), figure(value), DOCUMENT.into());
    let factor = Factor { name, first_year: 2021, last_year: 2021, value, source };
    officers(plain(E::FactorSet { factor }))
}

#[test]
fn every_field_of_an_intensity_is_recomputed() {
    sound(&all![figures(), certified([9, 11], vec![line()])]);
    let changes: [fn(&mut ClassIntensity); 8] = [
        |it| it.class = Class::Gas,
        |it| it.period.value = figure("0.8"),
        |it| it.period.verified = true,
        |it| it.period.missing_months = 0,
        |it| it.period.flagged_months = 0,
        |it| it.base_year = Some(whole_year("0.8849")),
        |it| it.base_year = None,
        |it| it.benchmark = Some(figure("0.7902")),
    ];
    for change in changes {
        let mut stated = line();
        change(&mut stated);
        forged(&all![figures(), certified([9, 11], vec![stated])], INTENSITIES);
    }
    forged(&all![figures(), certified([9, 11], vec![])], INTENSITIES);
    forged(&all![figures(), certified([1, 9], vec![])], INTENSITIES);
    forged(&all![figures(), certified([11, 9], vec![line()])], "month stated");
}

#[test]
fn a_benchmark_that_two_officers_set_applies_to_both_periods() {
    // A GJ now counts as 0.1027 / 1.027 = 0.1 MWh.
    let (base_year, benchmark_value) = (Some(whole_year("0.9091")), Some(figure("1.027")));
    let stated = certified(
        [9, 11],
        vec![ClassIntensity { base_year, benchmark: benchmark_value, ..line() }],
    );
    sound(&all![figures(), benchmark("0.5"), benchmark("1.027"), stated]);
    forged(&all![figures(), benchmark("1.027"), benchmark("0.5"), stated], INTENSITIES);
    forged(&[benchmark("1.027").by(OFFICER)], "Approval");
}

#[test]
fn verified_figures_replace_the_declarations_of_a_whole_year_only() {
    let before = verified(2021, activity("750", "1000", "0")).after(&figures());
    let stated = ClassIntensity { period: whole_year("0.75"), ..line() };
    sound(&all![before, certified([1, 12], vec![stated]), certified([9, 11], vec![line()])]);
    let mut altered = verified(2021, activity("750", "1000", "0"));
    altered.rows[0].verified[0].1.output = figure("999");
    forged(&altered.after(&figures()), WRONG_EFFECT);
}

#[test]
fn version_16_certifies_only_figures_that_add_up_to_the_total() {
    // The total is 1,000 t, from which one installation may differ by 1.01 t.
    let certificate = |emissions, value| {
        let before = verified(2021, activity(emissions, "1000", "0")).after(&figures());
        let stated = ClassIntensity { period: whole_year(value), ..line() };
        let change = crate::ClusterChange::RulesActivated;
        let activation = officers(plain(cluster_changed(change, 0, "", "version 16: decision 7")));
        all![before, activation, certified([1, 12], vec![stated])]
    };
    sound(&certificate("999", "0.999"));
    forged(&certificate("998", "0.998"), INTENSITIES);
}

#[test]
fn a_bank_needs_the_intensity_consent() {
    const CONSENT: &str = "bank 102 has the intensity consent";
    let until = Some(date(20_211_216));
    let consent =
        |bank, until| alone(A, plain(E::IntensityConsentSet { account: SELLER, bank, until }));
    let by_bank = certified([9, 11], vec![line()]).by(BANK);
    sound(&all![figures(), consent(102, until), by_bank]);
    forged(&all![figures(), consent(102, until), by_bank.clone().later(DAY_MS)], CONSENT);
    forged(&all![figures(), consent(102, until), consent(102, None), by_bank], CONSENT);
    forged(&all![figures(), consent(103, until), by_bank], CONSENT);
    let of_obligations = alone(A, plain(E::ConsentSet { account: SELLER, bank: 102, until }));
    forged(&all![figures(), of_obligations, by_bank], CONSENT);
    forged(&[consent(102, until).by(OFFICER)], "expected firm/1");
    forged(&all![figures(), by_bank.by("firm/2")], "firm/1 or an officer");
}

#[test]
fn a_measure_is_certified_from_verified_figures() {
    let measure = |patent: &str| Measure {
        installation: unit().name,
        description: "new burners".into(),
        patent: patent.into(),
        start: date(20_210_301),
        base_year: 2020,
    };
    let recorded = alone(A, plain(E::MeasureRecorded { account: SELLER, measure: measure("ZL1") }));
    let measure_id = next_event(&figures());
    let certificate = |patent, base_intensity, intensity| {
        let what = E::MeasureCertified {
            account: SELLER,
            uscc: SELLER_CODE.into(),
            name: "Firm 1".into(),
            measure_id,
            measure: measure(patent),
            year: 2021,
            base_intensity: figure(base_intensity),
            intensity: figure(intensity),
        };
        alone(OFFICER, plain(what))
    };
    let only_declared = all![figures(), recorded];
    let before = verified(2021, activity("750", "1000", "0")).after(&only_declared);
    sound(&all![before, certificate("ZL1", "0.885", "0.75")]);
    forged(&all![before, certificate("ZL2", "0.885", "0.75")], "measure stated");
    forged(&all![before, certificate("ZL1", "0.8851", "0.75")], "verified intensity in 2020");
    forged(&all![before, certificate("ZL1", "0.885", "0.7499")], "verified intensity in 2021");
    forged(&all![before, certificate("ZL1", "0.885", "0.75").by(BANK)], "intensity consent");
    forged(
        &all![only_declared, certificate("ZL1", "0.885", "0.8001")],
        "verified intensity in 2021",
    );
    forged(std::slice::from_ref(&recorded), "a registered installation");
    forged(&all![figures(), recorded.by(OFFICER)], "expected firm/1");
}
