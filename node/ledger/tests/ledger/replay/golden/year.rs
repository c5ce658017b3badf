//! Pins the stored form of the events 200 to 218 and the records 77 to 89. The state digest
//! covers every record, and through the journal's Merkle tree also every event.

use registry_ledger::ComplianceStep::{
    Certificates, Deductions, FinalAllocation, Notices, PreAllocation,
};
use registry_ledger::{CertificateSubject, Command, FileCommand, ProofCommand};

use crate::compliance::{apply, approve};
use crate::fixture::*;
use crate::year::certificates::{cement_works, intensity, intensity_consent, record_measure};
use crate::year::{FIRM, deduction, row, set_factor};

#[test]
fn a_year_of_files_has_the_same_bytes_in_every_release() {
    let _rules = pin_rules(1);
    let mut world = cement_works()
        .after([set_factor("balance/cement", 2025, "0.8"), intensity_consent(Some("2026-12-31"))]);
    world.apply_row(Deductions, 2025, deduction(1, 700));
    world.apply_row(PreAllocation, 2025, row(1, 500_000));
    world.apply_row(FinalAllocation, 2025, row(1, 820_000));
    world.apply_row(Notices, 2025, row(1, 815_789));
    let measure = event_of(world.ok(record_measure(2024)));
    let subjects = [
        intensity(2025, 12),
        CertificateSubject::Measure { account: FIRM, measure, year: year(2025) },
    ];
    let world = world.after(subjects.map(|about| Command::Proof(ProofCommand::Certify(about))));
    let mut world =
        world.after([apply(FIRM, 2025, code("CEA-2025"), 815_789), approve(hubei(), 1)]);
    world.apply_row(Certificates, 2025, row(1, 815_789));
    let [discarded, applying] =
        [0, 1].map(|_| world.upload_file(&world.new_header(Notices, 2024, 1), &[row(1, 1)]));
    world.ok(Command::File(FileCommand::Discard { province: hubei(), file: discarded }));
    world.ok(world.file_approval(applying));

    assert!((77..=89).all(|kind| has_record(&world, kind)));
    assert_eq!(
        world.state_digest().to_string(),
        "fe37b4685b2717279db1c3c1700659c7cd6e3db85b9aa49e01e105e8cf52a69b"
    );
}
