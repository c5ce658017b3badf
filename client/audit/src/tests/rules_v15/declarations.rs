//! A declaration is signed by its firm, numbered without gaps, and flagged by the rules.

use registry_proof::request::{Operation, RequestSignature};

use super::*;
use crate::{Declaration, EmissionsFlag as Flag};

fn key_of(holder: &str) -> Entry {
    let (holder, key, document) = (holder.into(), secret_key(1).public().0, DOCUMENT.into());
    officers(plain(E::SigningKeyRegistered { holder, key, document }))
}

/// `SELLER` has an installation, and its representative `A` has a key.
pub(super) fn ready() -> Vec<Entry> {
    all![with_unit(), key_of(A)]
}

/// Returns a month of 2021 with 0.8 t/MWh.
pub(super) fn month(number: u32, month: u32, flags: &[Flag]) -> Declaration {
    Declaration {
        number,
        month,
        figures: of_unit(activity("200000", "250000", "0")),
        file_sha256: [7; 32],
        corrects: 0,
        flags: flags.to_vec(),
        declared_at_ms: last_event(&story(15, &[])).ledger_time_ms,
    }
}

fn signature(declarations: &[Declaration]) -> Change {
    let signed = |it: &Declaration| {
        let Activity { emissions, output, heat, hours, .. } = it.figures.activity;
        let [emissions, output, heat, hours] =
            [emissions, output, heat, hours].map(|it| it.to_string());
        let activity = wire::Activity {
            emissions,
            output,
            heat,
            running_hours: hours,
            exemption: String::new(),
        };
        wire::MonthFigures {
            installation: it.figures.installation.to_lowercase(),
            month: it.month,
            activity: Some(activity),
            corrects_number: it.corrects,
        }
    };
    let request = wire::DeclareEmissionsRequest {
        request_id: "1".into(),
        account_id: SELLER,
        year: 2021,
        file_sha256: vec![7; 32].into(),
        months: declarations.iter().map(signed).collect(),
    };
    let request = request.encode_to_vec();
    let request_sha256 = Operation::DeclareEmissions.digest(&request);
    let RequestSignature { key, signature } =
        RequestSignature::new(&secret_key(1), "test", &request_sha256);
    plain(E::RequestSigned { operation: 160, request, request_sha256, key: key.0, signature })
}

fn unsigned(declarations: &[Declaration]) -> Change {
    plain(E::EmissionsDeclared { account: SELLER, year: 2021, declarations: declarations.to_vec() })
}

pub(super) fn declared(declarations: &[Declaration]) -> Entry {
    alone(A, signature(declarations)).and(unsigned(declarations))
}

#[test]
fn a_declaration_states_what_its_firm_signed() {
    let november = [month(1, 11, &[])];
    sound(&all![ready(), declared(&november)]);
    forged(&all![ready(), alone(A, unsigned(&november))], "a required signature is missing");
    let by_other = declared(&november).by("firm/2");
    forged(&all![with_unit(), key_of("firm/2"), by_other], "expected firm/1");
    let changes: [fn(&mut Declaration); 3] = [
        |it| it.figures.activity.emissions.millionths += 1,
        |it| it.month = 10,
        |it| it.file_sha256 = [8; 32],
    ];
    for change in changes {
        let mut recorded = november.clone();
        change(&mut recorded[0]);
        let entry = alone(A, signature(&november)).and(unsigned(&recorded));
        forged(&all![ready(), entry], "matches the signed request");
    }
}

#[test]
fn declarations_are_numbered_and_name_what_they_correct() {
    let first = all![ready(), declared(&[month(1, 11, &[])])];
    let correction = |number, corrects| Declaration { corrects, ..month(number, 11, &[]) };
    sound(&all![first, declared(&[correction(2, 1)]), declared(&[correction(3, 2)])]);
    let mut unknown = month(2, 10, &[Flag::Late]);
    unknown.figures.installation = "Unit 2".into();
    let mut resized = month(2, 10, &[Flag::Late]);
    resized.figures.capacity = figure("700");
    let cases = [
        (vec![correction(3, 1)], "number of a new declaration"),
        (vec![correction(2, 0)], "that declaration 2 corrects"),
        (vec![correction(2, 1), correction(3, 2)], "number of different months"),
        (vec![month(2, 12, &[])], "a month that is over"),
        (vec![month(2, 13, &[])], "a month that is over"),
        (vec![Declaration { declared_at_ms: 1, ..correction(2, 1) }], "time of the declaration"),
        (vec![unknown], "a registered installation"),
        (vec![resized], "installation of account 1"),
    ];
    for (declarations, what) in cases {
        forged(&all![first, declared(&declarations)], what);
    }
}

#[test]
fn each_flag_is_set_exactly_from_its_threshold() {
    // 600 MW for 720 hours, plus 10 %, are 475,200 MWh. October had 200,000 t and 250,000 MWh.
    let cases = [
        (["380000", "475200", "0"], None),
        (["380000", "475200.000001", "0"], Some(Flag::AboveCapacity)),
        (["226000", "100000", "100000"], None),
        (["226000.000001", "100000", "100000"], Some(Flag::Intensity)),
        (["40000.000001", "60000", "0"], None),
        (["40000", "60000", "0"], Some(Flag::Jump)),
        (["0", "0", "0"], None),
    ];
    for ([emissions, output, heat], flag) in cases {
        let with = |flags: &[Flag]| {
            let figures = of_unit(activity(emissions, output, heat));
            let november = Declaration { figures, ..month(1, 11, flags) };
            all![ready(), declared(&[november, month(2, 10, &[Flag::Late])])]
        };
        sound(&with(flag.as_slice()));
        forged(&with(if flag.is_some() { &[] } else { &[Flag::Jump] }), "flags of declaration 1");
    }
    forged(&all![ready(), declared(&[month(1, 10, &[])])], "flags of declaration 1");
}
