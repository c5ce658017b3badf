//! Certificates of intensity and of reduction measures.

use registry_ledger::ComplianceStep::VerifiedEmissions;
use registry_ledger::journal::{EventKind, ProofEvent};
use registry_ledger::{
    CertificateSubject, ClassIntensity, Command, EmissionsCommand, Installation, Intensity,
    IntensityPeriod, Measure, ProofCommand, Reason,
};

use super::{FIRM, activity, coal_unit, kiln, market_with, month, verified};
use crate::consents::consent;
use crate::fixture::*;

const BANK: &str = "bank/102";

/// Returns a firm with two kilns. Kiln A is verified for 2024 and 2025, and has declared two months
/// of 2026.
pub(crate) fn cement_works() -> World {
    let policy = ProofCommand::SetPolicy { origin: "log".to_owned(), text: "log log\n".to_owned() };
    let mut world = market_with(&[kiln(), Installation { name: "Kiln B".to_owned(), ..kiln() }])
        .after([Command::Proof(policy)]);
    for (of, tonnes) in [(2024, "850000"), (2025, "815789")] {
        let figures = [("Kiln A", activity([tonnes, "1000000", "", ""]))];
        world.apply_row(VerifiedEmissions, of, verified(1, tonnes.parse().unwrap(), &figures));
    }
    let months = [(1, "80000"), (2, "8000")]
        .map(|(number, it)| month("Kiln A", number, activity([it, "100000", "", ""])));
    world.declare_months(2026, months.to_vec()).unwrap();
    world
}

pub(crate) fn intensity_consent(until: Option<&str>) -> Command {
    Command::Emissions(EmissionsCommand::SetIntensityConsent {
        account: FIRM,
        bank: ICBC,
        until: until.map(date),
    })
}

pub(crate) fn intensity(of: u32, last_month: u32) -> CertificateSubject {
    let period =
        IntensityPeriod { year: year(of), first_month: 1, last_month, base_year: year(2024) };
    CertificateSubject::Intensity { account: FIRM, period }
}

pub(crate) fn record_measure(base_year: u32) -> Command {
    let measure = Measure {
        installation: "kiln a".to_owned(),
        description: "余热回收".to_owned(),
        patent: "ZL 1".to_owned(),
        start: date("2025-02-01"),
        base_year: year(base_year),
    };
    Command::Emissions(EmissionsCommand::RecordMeasure { account: FIRM, measure })
}

fn certificate(world: &World, actor: &str, about: CertificateSubject) -> Result<EventKind, Reason> {
    let mut world = world.clone();
    world
        .apply_as(actor, Command::Proof(ProofCommand::Certify(about)))
        .outcome
        .map_err(|it| it.reason)?;
    world.ledger.seal();
    Ok(decoded(&world.ledger.take_events().pop().unwrap().bytes).what)
}

fn only_class(world: &World, about: CertificateSubject) -> ClassIntensity {
    let Ok(EventKind::Proof(ProofEvent::IntensityCertified { classes, .. })) =
        certificate(world, "firm/1", about)
    else {
        panic!("not certified")
    };
    assert_eq!(classes.len(), 1);
    classes[0]
}

#[test]
fn a_bank_needs_the_new_consent_and_neither_consent_widens() {
    let bank_gets = |world: &World, bank| certificate(world, bank, intensity(2025, 12)).map(drop);
    let old = cement_works().after([consent(FIRM, ICBC, Some("2026-12-31"))]);
    assert_eq!(bank_gets(&old, BANK), Err(Reason::NoConsent));
    let new = cement_works().after([intensity_consent(Some("2026-03-31"))]);
    assert_eq!(
        [bank_gets(&new, BANK), bank_gets(&new, "bank/103")],
        [Ok(()), Err(Reason::NoConsent)]
    );
    assert!(new.ledger.consented_obligations(FIRM, ICBC, date("2026-03-02")).is_err());
    assert_eq!(bank_gets(&new.clone().on("2026-04-01"), BANK), Err(Reason::NoConsent));
    assert_eq!(bank_gets(&new.after([intensity_consent(None)]), BANK), Err(Reason::NoConsent));
}

#[test]
fn a_certificate_says_what_is_verified_declared_missing_and_flagged() {
    let world = cement_works();
    let of = |value, is_verified, missing_months, flagged_months| Intensity {
        value: figure(value),
        is_verified,
        missing_months,
        flagged_months,
    };
    let whole_year = only_class(&world, intensity(2025, 12));
    assert_eq!(
        (whole_year.period, whole_year.base_year),
        (of("0.8158", true, 0, 0), Some(of("0.85", true, 0, 0)))
    );
    assert_eq!(whole_year.benchmark, None, "an unconfirmed balance value is not certified");
    assert_eq!(only_class(&world, intensity(2026, 2)).period, of("0.44", false, 2, 1));
    assert_eq!(certificate(&world, "firm/1", intensity(2025, 6)), Err(Reason::NoFigures));
    assert_eq!(certificate(&world, "firm/1", intensity(2024, 12)), Err(Reason::OutOfRange));
}

#[test]
fn heat_counts_towards_a_generating_units_output() {
    let mut world = cement_works();
    world.apply_row(
        registry_ledger::ComplianceStep::Emitters,
        2025,
        super::emitter(1, &[coal_unit()]),
    );
    // These emissions are exactly what the benchmarks of 2025 allocate.
    let figures = activity(["194242", "240000", "44732.2298", "600"]);
    world.declare_months(2025, vec![month("1号机组", 1, figures)]).unwrap();
    let unit = only_class(&world, intensity(2025, 1));
    assert_eq!((unit.period.value, unit.benchmark), (figure("0.7902"), Some(figure("0.7902"))));
}

#[test]
fn a_measure_certifies_only_verified_years_and_creates_no_allowances() {
    let mut world = cement_works();
    assert_eq!(world.refused(record_measure(2025)).reason, Reason::OutOfRange);
    let before = world.ledger.account(FIRM);
    let measure = event_of(world.ok(record_measure(2024)));
    assert_eq!(world.ledger.account(FIRM), before);
    let certify = |actor, measure, of| {
        certificate(
            &world,
            actor,
            CertificateSubject::Measure { account: FIRM, measure, year: year(of) },
        )
    };
    let Ok(EventKind::Proof(ProofEvent::MeasureCertified { base_intensity, intensity, .. })) =
        certify("firm/1", measure, 2025)
    else {
        panic!("not certified")
    };
    assert_eq!((base_intensity, intensity), (figure("0.85"), figure("0.8158")));
    assert_eq!(certify("firm/1", measure, 2026), Err(Reason::NoFigures));
    assert_eq!(certify("firm/1", measure, 2024), Err(Reason::OutOfRange));
    assert_eq!(certify("firm/1", measure + 1, 2025), Err(Reason::UnknownMeasure));
    assert_eq!(certify(BANK, measure, 2025), Err(Reason::NoConsent));
}
