//! A file takes effect only as it was uploaded and approved, part by part.

use super::*;

fn pre_allocation() -> File {
    file(Step::PreAllocation, row(300), vec![pre_allocated(1, 300)])
}

/// Returns the entries of `pre_allocation`, and the file's number.
fn entries() -> ([Entry; 4], u64) {
    let entries = pre_allocation().after(&[]).try_into();
    (entries.unwrap_or_else(|_| panic!("four entries")), next_event(&[]))
}

#[test]
fn the_rows_hash_is_that_of_the_specification() {
    let mut bytes = vec![0; 32];
    vec![row(300)].put(&mut bytes);
    let row_bytes =
        format!("010212{}00000000d80400000000", registry_core::ids::hex(SELLER_CODE.as_bytes()));
    assert_eq!(registry_core::ids::hex(&bytes[32..]), row_bytes);
    assert_eq!(
        registry_core::ids::hex(&Sha256::digest(bytes)),
        "a21bea7b0d6c7edc212dfd510503c714f01ed9e95c6e4d3c9002dd65beaf9cb0"
    );
}

#[test]
fn a_file_needs_two_persons_who_approve_the_uploaded_rows() {
    let ([begun, uploaded, approved, applied], file) = entries();
    let with = |approval: Entry| all![begun, uploaded, approval, applied];
    sound(&with(approved.clone()));
    sound(&with(approved.clone().by_two(MAKER, OFFICER)));
    forged(&with(approved.clone().by(OFFICER)), "FileApproval");
    forged(&with(approved.clone().by_two("province/31", OFFICER)), "maker of the operation");
    forged(&with(approved.clone().by_two(MAKER, PROVINCE)), "checker of the operation");
    let of_other_rows = pre_allocation().approval(file, &[vec![row(301)]]);
    forged(&with(of_other_rows), "hash of the proposal for the uploaded rows");
    let of_other_year = File { year: 2021, ..pre_allocation() }.approval(file, &[vec![row(300)]]);
    forged(&with(of_other_year), "hash of the proposal for the uploaded rows");

    forged(&all![begun, approved], "number of rows in the file");
    forged(&all![begun, uploaded, applied], "approved first");
    forged(&all![begun, uploaded, approved, approved], "awaits its approval");
    let discarded = alone(PROVINCE, plain(E::FileDiscarded { file }));
    sound(&all![begun, uploaded, discarded]);
    forged(&all![begun, uploaded, discarded, approved], "awaits its approval");
    forged(&all![begun, uploaded, approved, discarded], "awaits its approval");
    forged(&[begun.clone().by("province/31")], "province/42 or an officer");
    forged(&all![begun, uploaded.clone().by(A)], "province/42 or an officer");
    forged(&all![begun, uploaded, uploaded], "number of a new part");
    forged_under(14, &[begun], "version 15");
}

#[test]
fn parts_are_applied_once_and_in_order() {
    let (first, file) = (pre_allocation(), next_event(&[]));
    let second = File { effects: vec![], refused: vec![0], ..first.clone() };
    let other = FirmRow { uscc: "913301007996550589".into(), ..row(1) };
    let upload = |parts: [Vec<FirmRow>; 2]| {
        let part = |part: u32| {
            let rows = parts[part as usize - 1].clone();
            alone(OFFICER, plain(E::FilePartUploaded { file, part, rows }))
        };
        let begun = alone(OFFICER, plain(E::FileBegun { header: first.header(2) }));
        all![begun, part(1), part(2), first.approval(file, &parts)]
    };
    forged(&upload([vec![other.clone()], vec![row(300)]]), "sorted and free of duplicates");
    forged(&upload([vec![row(300)], vec![row(300)]]), "sorted and free of duplicates");

    let ready = upload([vec![row(300)], vec![other]]);
    let (one, two) = (first.application(file, 1), second.application(file, 2));
    sound(&all![ready, one, two]);
    forged(&all![ready, two], "applied next");
    forged(&all![ready, one, one], "applied next");
    forged(&all![ready, one, two, two], "approved first");
    forged(&File { effects: vec![], ..first }.after(&all![ready, one]), "approved first");
}

#[test]
fn a_part_is_one_log_entry_of_the_leader() {
    let ([begun, uploaded, approved, applied], file) = entries();
    let ready = all![begun, uploaded, approved];
    forged(&all![ready, applied.clone().by(OFFICER)], "the node");
    let mut unfinished = applied.clone();
    let end = unfinished.events.pop().expect("the last event");
    forged(&all![ready, unfinished], "expected FilePartApplied");
    forged(&all![ready, unfinished, alone(LEADER, end.clone())], "log index");
    forged(&all![ready, alone(LEADER, end)], "cause of the event");

    let deposit = deposit(SELLER, 1);
    let with_deposit = File { effects: vec![pre_allocated(1, 300), deposit], ..pre_allocation() };
    forged(&all![ready, with_deposit.application(file, 1)], "the effect of a row");
}

#[test]
fn the_effects_of_rows_are_findings_outside_a_part() {
    forged(&[alone(LEADER, pre_allocated(1, 300))], "a row of a compliance file");
    forged(&[alone(LEADER, assigned(LOADED, HUBEI))], "a row of a compliance file");
    forged(&[officers(finalized(300))], "a row of a compliance file");
    forged(&[alone(OFFICER, pre_allocated(1, 300))], "Approval");
}

#[test]
fn a_row_is_either_applied_or_listed_as_refused() {
    let with = |effects, refused| File { effects, refused, ..pre_allocation() }.after(&[]);
    sound(&with(vec![], vec![0]));
    forged(&with(vec![], vec![]), WRONG_EFFECT);
    forged(&with(vec![pre_allocated(1, 300)], vec![0]), "row that causes the events of account 1");
    forged(&with(vec![], vec![1]), "position of a refused row");
    let for_other = allocated(2, AllocationKind::PreAllocation, 2, 1);
    forged(&with(vec![pre_allocated(1, 300), for_other], vec![]), "events of account 2");
}

#[test]
fn the_code_of_an_imported_account_is_inferred_from_its_row() {
    const CODE: &str = "91420000000000000X";
    let before = [alone(OFFICER, assigned(LOADED, HUBEI))];
    let for_imported = |uscc: &str, tonnes, number, moved| {
        let effects = vec![allocated(number, AllocationKind::PreAllocation, LOADED, moved)];
        file(Step::PreAllocation, FirmRow { uscc: uscc.into(), ..row(tonnes) }, effects)
    };
    forged(&for_imported(CODE, 300, 1, 301).after(&before), "events of account 4");
    let first = for_imported(CODE, 300, 1, 300).after(&before);
    let files = sound(&first).compliance.files;
    assert!(files.check_imported_code(LOADED, CODE).is_ok());
    assert!(files.check_imported_code(LOADED, SELLER_CODE).is_err());
    sound(&for_imported(CODE, 400, 2, 100).after(&first));
    forged(&for_imported("91420000000000001X", 400, 2, 100).after(&first), "events of account 4");

    // A row without effects could be about any imported account, so nothing is inferred.
    let mut ambiguous = for_imported(CODE, 300, 1, 300);
    ambiguous.rows.push(FirmRow { uscc: "91420000000000001X".into(), ..row(0) });
    let files = sound(&ambiguous.after(&before)).compliance.files;
    assert!(files.check_imported_code(LOADED, SELLER_CODE).is_ok());
}

const SUPERSEDED: &str = "no newer decision supersedes";

/// Returns the entries of a file, with the entries of `overtake` before its approval.
fn overtaken(version: u32, older: &File, overtake: impl Fn(&[Entry]) -> Vec<Entry>) -> Vec<Entry> {
    let change = crate::ClusterChange::RulesActivated;
    let activation = officers(plain(cluster_changed(change, 0, "", "version 16: decision 7")));
    let mut upload = older.after((version == 16).then_some(activation).as_slice());
    let rest = upload.split_off(upload.len() - 2);
    [overtake(&upload), rest].concat()
}

#[test]
fn version_16_books_no_row_that_a_newer_file_has_superseded() {
    let newer = |before: &[Entry]| file(Step::PreAllocation, row(0), vec![]).after(before);
    sound(&overtaken(15, &pre_allocation(), newer));
    forged(&overtaken(16, &pre_allocation(), newer), SUPERSEDED);
    sound(&overtaken(16, &File { effects: vec![], refused: vec![0], ..pre_allocation() }, newer));
}

#[test]
fn version_16_books_no_row_that_precedes_a_correction() {
    let corrected = |corrects: u64, tonnes| {
        plain(E::EmissionsCorrected {
            emissions: corrects + 1,
            corrects,
            account: SELLER,
            tonnes,
            report_sha256: [5; 32],
            document: DOCUMENT.into(),
        })
    };
    let correction =
        |before: &[Entry]| [before.to_vec(), vec![officers(corrected(1, 500))]].concat();
    let verified = FirmRow { report_sha256: Some([5; 32]), ..row(900) };
    for older in [
        file(Step::VerifiedEmissions, verified, vec![corrected(2, 900)]),
        file(Step::FinalAllocation, row(0), vec![finalized(0)]),
    ] {
        sound(&overtaken(15, &older, correction));
        forged(&overtaken(16, &older, correction), SUPERSEDED);
    }
}
