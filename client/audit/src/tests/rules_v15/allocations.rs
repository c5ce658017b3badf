//! Allocations, recalls and deductions follow from a row's target and the earlier events.

use super::*;
use crate::tests::account_lifecycle::stories::cancelled;
use crate::tests::compliance;
use crate::tests::entrusted::entrusted;
use crate::{GoodsPot, HolderKind};

fn deduction(account: u64, tonnes: i64, document: &'static str) -> File {
    let (reason, uscc) = ("false data".to_owned(), format!("91330100799655058{account}"));
    let listed = FirmRow { uscc, reason: reason.clone(), ..row(tonnes) };
    let ordered = E::DeductionOrdered { account, tonnes, reason, document: document.into() };
    File { document, ..file(Step::Deductions, listed, vec![plain(ordered)]) }
}

fn deducted(tonnes: i64) -> Vec<Entry> {
    deduction(SELLER, tonnes, DOCUMENT).after(&[])
}

fn withheld(tonnes: i64, remaining: i64) -> Change {
    plain(E::DeductionWithheld { account: SELLER, instrument: cea(), tonnes, remaining })
}

fn true_up(allocation: u64, tonnes: i64) -> Change {
    allocated(allocation, AllocationKind::TrueUp, SELLER, tonnes)
}

fn recalled(allocation: u64, tonnes: i64) -> Change {
    let (province, allocated, document) = (HUBEI, AllocationKind::Recall, DOCUMENT.into());
    let retired = goods_pot(cea(), GoodsPot::Recalled, tonnes);
    let postings = vec![goods(SELLER, Registered, -tonnes), retired];
    (E::Allocated { allocation, province, allocated, document }, postings)
}

fn pending(tonnes: i64) -> Change {
    let (account, instrument, document) = (SELLER, cea(), DOCUMENT.into());
    plain(E::PendingRecallSet { account, instrument, tonnes, document })
}

/// Asserts that the row demands exactly these effects: leaving out any of them is a finding.
#[track_caller]
fn demands(before: &[Entry], step: Step, target: i64, effects: &[Change]) -> Vec<Entry> {
    for index in 0..effects.len() {
        let mut fewer = effects.to_vec();
        fewer.remove(index);
        forged(&file(step, row(target), fewer).after(before), WRONG_EFFECT);
    }
    let entries = file(step, row(target), effects.to_vec()).after(before);
    sound(&entries);
    entries
}

#[test]
fn a_pre_allocation_books_the_difference_from_earlier_allocations() {
    let single = [officers(pre_allocated(1, 100))];
    let given = demands(&single, Step::PreAllocation, 300, &[pre_allocated(2, 200)]);
    demands(&given, Step::PreAllocation, 300, &[]);
    let with = |target, effects| file(Step::PreAllocation, row(target), effects).after(&single);
    forged(&with(300, vec![pre_allocated(2, 300)]), WRONG_EFFECT);
    forged(&with(300, vec![true_up(2, 200)]), WRONG_EFFECT);
    forged(&with(99, vec![]), "quantity in line 2");
    let again = file(Step::PreAllocation, row(300), vec![pre_allocated(3, 200)]);
    forged(&again.after(&given), WRONG_EFFECT);

    let ended = demands(&given, Step::FinalAllocation, 300, &[finalized(300)]);
    demands(&ended, Step::FinalAllocation, 300, &[]);
    forged(&file(Step::PreAllocation, row(300), vec![]).after(&ended), "its final allocation");
    let moved = [alone(OFFICER, assigned(SELLER, 31))];
    forged(&file(Step::PreAllocation, row(0), vec![]).after(&moved), "province of account 1");
}

#[test]
fn a_deduction_comes_off_the_pre_allocation_and_then_off_the_true_up() {
    let all_withheld = demands(&deducted(400), Step::PreAllocation, 300, &[withheld(300, 100)]);
    let effects = [true_up(1, 150), withheld(100, 0), finalized(550)];
    let ended = demands(&all_withheld, Step::FinalAllocation, 550, &effects);
    // The firm gives back the 150 t that it received, and 200 t are to be deducted again.
    let effects = [recalled(2, 150), withheld(-200, 200), finalized(200)];
    demands(&ended, Step::FinalAllocation, 200, &effects);

    let with = |effects| file(Step::PreAllocation, row(300), effects).after(&deducted(400));
    forged(&with(vec![pre_allocated(1, 300)]), WRONG_EFFECT);
    forged(&with(vec![pre_allocated(1, 1), withheld(299, 101)]), WRONG_EFFECT);
    forged(&with(vec![withheld(300, 0)]), "deductions that remain for account 1");
}

#[test]
fn the_limit_of_a_pre_allocation_applies_before_deductions() {
    let of_2025 = |tonnes| {
        let (instrument, remaining) = (code("CEA-2025"), 900 - tonnes);
        let effect = plain(E::DeductionWithheld { account: SELLER, instrument, tonnes, remaining });
        File { year: 2025, ..file(Step::PreAllocation, row(tonnes), vec![effect]) }
    };
    sound(&of_2025(500).after(&deducted(900)));
    forged(&of_2025(501).after(&deducted(900)), "expected 0 to 500");
}

#[test]
fn a_recall_stays_pending_for_what_the_firm_no_longer_has() {
    let has_50 = all![officers(pre_allocated(1, 300)), cancelled(1, 20_750)];
    let effects = [recalled(2, 50), pending(150), finalized(100)];
    let owing = demands(&has_50, Step::FinalAllocation, 100, &effects);
    demands(&owing, Step::FinalAllocation, 100, &[]);
    // The new recall of 30 t does not pay off the 150 t that were already pending.
    let has_30 = all![owing, super::super::financial_controls::issuance(30, "more")];
    demands(&has_30, Step::FinalAllocation, 70, &[recalled(3, 30), pending(150), finalized(70)]);
}

#[test]
fn an_entrusted_surrender_counts_as_allocated() {
    let before = [officers(entrusted(1, [600, 600], 0).1)];
    demands(&before, Step::FinalAllocation, 700, &[true_up(1, 100), finalized(700)]);
}

#[test]
fn a_remaining_deduction_blocks_single_allocations_and_the_closure() {
    const REMAINS: &str = "deductions that remain for account 1";
    forged(&all![deducted(1), officers(pre_allocated(1, 100))], REMAINS);
    let surrendered = alone(A, compliance::applied(1, 2020, cea(), 700));
    forged(&all![deducted(1), surrendered, officers(entrusted(2, [500, 300], 1).1)], REMAINS);
    sound(&all![deducted(1), officers(entrusted(1, [600, 600], 0).1), officers(recalled(1, 5))]);
    let cancelled = deduction(SELLER, -1, "another").after(&deducted(1));
    sound(&all![cancelled, officers(pre_allocated(1, 100))]);

    let empty = all![opened(HolderKind::Emitter), alone(OFFICER, assigned(NEW, HUBEI))];
    forged(&all![deduction(NEW, 1, DOCUMENT).after(&empty), closed(NEW)], "a remaining deduction");
}

#[test]
fn a_deduction_is_ordered_once_per_document() {
    let again = deduction(SELLER, 400, "鄂环发１５");
    forged(&again.after(&deducted(400)), WRONG_EFFECT);
    sound(&File { effects: vec![], ..again }.after(&deducted(400)));
    forged(&deduction(SELLER, -401, "another").after(&deducted(400)), "quantity in line 2");
    let more = File { rows: deduction(SELLER, 5, DOCUMENT).rows, ..deduction(SELLER, 6, DOCUMENT) };
    forged(&more.after(&[]), WRONG_EFFECT);
}

#[test]
fn an_allocation_above_the_final_allocation_is_listed_until_it_is_claimed_back() {
    let excesses = |entries: &[Entry]| {
        Vec::from_iter(
            sound(entries).over_allocations().iter().map(|it| (it.account, it.excess_tonnes)),
        )
    };
    let paid =
        file(Step::FinalAllocation, row(300), vec![true_up(1, 300), finalized(300)]).after(&[]);
    assert_eq!(excesses(&paid), []);
    let twice = all![paid, officers(pre_allocated(2, 50)), officers(entrusted(1, [300, 300], 0).1)];
    assert_eq!(excesses(&twice), [(SELLER, 350)]);
    let claimed = all![twice, officers(pending(200)), officers(recalled(3, 120))];
    assert_eq!(excesses(&claimed), [(SELLER, 150)]);
    assert_eq!(excesses(&all![claimed, officers(pending(230))]), []);
}
