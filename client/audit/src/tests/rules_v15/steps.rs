//! The effects of the steps that move no allowances to or from a province.

use super::*;
use crate::HolderKind;
use crate::tests::account_lifecycle::stories::surrendered;
use crate::tests::{compliance, help};

#[test]
fn a_list_of_emitters_opens_and_equips_exactly_the_listed_firms() {
    let (account, uscc, name) = (NEW, "913301007996550586".to_owned(), "New".to_owned());
    let listed = FirmRow {
        uscc: uscc.clone(),
        name: name.clone(),
        installations: vec![unit()],
        signing_key: Some([3; 32]),
        representative: "li".into(),
        ..row(0)
    };
    let key = |holder: &str, key| {
        plain(E::SigningKeyRegistered { holder: holder.into(), key, document: DOCUMENT.into() })
    };
    let effects = vec![
        plain(E::AccountOpened { account, uscc, name, holder: HolderKind::Emitter }),
        plain(E::ProvinceAssigned { account, province: HUBEI, document: DOCUMENT.into() }),
        plain(E::InstallationsSet { account, installations: vec![unit()] }),
        plain(E::SectorsSet { account, sectors: vec![Sector::Power], document: DOCUMENT.into() }),
        key("firm/6-li", [3; 32]),
    ];
    let with = |effects| file(Step::Emitters, listed.clone(), effects);
    let opened = with(effects.clone()).after(&[]);
    sound(&with(vec![]).after(&opened));
    let larger = vec![Installation { capacity: figure("601"), ..unit() }];
    let changes = [
        (1, assigned(NEW, 31)),
        (2, plain(E::InstallationsSet { account, installations: larger })),
        (4, key("firm/6", [3; 32])),
        (4, key("firm/6-li", [4; 32])),
    ];
    for (index, change) in changes {
        let mut effects = effects.clone();
        effects[index] = change;
        forged(&with(effects).after(&[]), WRONG_EFFECT);
    }
    let misnamed = FirmRow { name: "Other".into(), ..row(0) };
    forged(&file(Step::Emitters, misnamed, vec![]).after(&[]), "holder of account 1");
}

#[test]
fn an_installation_keeps_its_first_spelling() {
    let listed = Installation { name: "ＵＮＩＴ1".into(), retired: true, ..unit() };
    let with = |stored| {
        let row = FirmRow { name: "Firm 1".into(), installations: vec![listed.clone()], ..row(0) };
        let set = plain(E::InstallationsSet { account: SELLER, installations: vec![stored] });
        file(Step::Emitters, row, vec![set]).after(&with_unit())
    };
    sound(&with(Installation { retired: true, ..unit() }));
    forged(&with(listed.clone()), WRONG_EFFECT);
}

#[test]
fn verified_emissions_are_recorded_or_corrected_as_the_row_states() {
    let with = |year, tonnes, effects| {
        let listed = FirmRow { report_sha256: Some([5; 32]), ..row(tonnes) };
        File { year, ..file(Step::VerifiedEmissions, listed, effects) }.after(&[])
    };
    sound(&with(2020, 1_000, vec![]));
    sound(&with(2021, 900, vec![emitted(2, 2021, 900)]));
    forged(&with(2021, 900, vec![emitted(2, 2021, 899)]), WRONG_EFFECT);
    forged(&with(2021, 900, vec![emitted(2, 2019, 900)]), WRONG_EFFECT);
    let corrected = plain(E::EmissionsCorrected {
        emissions: 2,
        corrects: 1,
        account: SELLER,
        tonnes: 900,
        report_sha256: [5; 32],
        document: DOCUMENT.into(),
    });
    sound(&with(2020, 900, vec![corrected.clone()]));
    forged(&with(2020, 900, vec![]), WRONG_EFFECT);
    forged(&with(2020, 1_000, vec![corrected]), WRONG_EFFECT);
}

#[test]
fn a_notice_states_the_obligation_and_the_deadline_once() {
    let notice = |obligation, deadline| {
        let (account, deadline, document) = (SELLER, date(deadline), DOCUMENT.into());
        let what =
            E::ComplianceNoticeIssued { account, year: 2020, obligation, deadline, document };
        file(Step::Notices, row(obligation), vec![plain(what)])
    };
    let issued = notice(1_000, 20_211_231).after(&[]);
    sound(&File { effects: vec![], ..notice(1_000, 20_211_231) }.after(&issued));
    forged(&notice(1_000, 20_211_231).after(&issued), WRONG_EFFECT);
    sound(
        &notice(900, 20_211_231).after(&all![issued, officers(compliance::corrected(2, 1, 900))]),
    );
    forged(&notice(1_000, 20_220_101).after(&[]), WRONG_EFFECT);
    forged(&notice(999, 20_211_231).after(&[]), "quantity in line 2");
}

fn decision(tonnes: i64, reason: &str, effect: Change) -> File {
    let listed = FirmRow { surrender: 1, reason: reason.into(), ..row(tonnes) };
    file(Step::SurrenderDecisions, listed, vec![effect])
}

#[test]
fn only_the_province_proposes_its_surrender_decisions() {
    let (applied, approved) = ([surrendered(1, 50)], compliance::approved(1, cea(), 50));
    let mut entries = decision(50, "", approved.clone()).after(&applied);
    sound(&File { effects: vec![], ..decision(50, "", approved.clone()) }.after(&entries));
    forged(&decision(50, "no", approved.clone()).after(&applied), WRONG_EFFECT);
    forged(&decision(50, "", compliance::declined(1, 50)).after(&applied), WRONG_EFFECT);
    forged(&decision(51, "", approved.clone()).after(&applied), "quantity in line 2");
    forged(
        &File { year: 2021, ..decision(50, "", approved) }.after(&applied),
        "year of surrender 1",
    );
    entries[3] = entries[3].clone().by_two(MAKER, OFFICER);
    forged(&entries, "expected province/42");
}

#[test]
fn a_file_decides_a_surrender_with_another_holders_allowances() {
    let before = [help::asked(1), help::given(1)].map(|(actor, change, _)| alone(actor, change));
    sound(&decision(200, "", help::accepted(1).1).after(&before));
    sound(&decision(200, "no", help::given_back(1).1).after(&before));
    forged(&decision(200, "late", help::given_back(1).1).after(&before), WRONG_EFFECT);
}

#[test]
fn a_certificate_needs_a_met_obligation() {
    let certificate = |in_time| {
        let (account, year, obligation, document) = (SELLER, 2020, 1_000, DOCUMENT.into());
        let what = E::ComplianceCertificateIssued { account, year, obligation, in_time, document };
        file(Step::Certificates, row(obligation), vec![plain(what)])
    };
    let met = |tonnes, later_ms| {
        let approved = alone(PROVINCE, compliance::approved(1, cea(), tonnes));
        [surrendered(1, tonnes).later(later_ms), approved]
    };
    sound(&certificate(1_000).after(&met(1_000, 0)));
    forged(&certificate(999).after(&met(999, 0)), "whether the obligation is met");
    sound(&certificate(0).after(&met(1_000, 60 * DAY_MS)));
    forged(&certificate(1_000).after(&met(1_000, 60 * DAY_MS)), "surrendered on time");
}
