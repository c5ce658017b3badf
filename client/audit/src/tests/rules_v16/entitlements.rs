//! Every allocation is bound by the firm's entitlement, which imports and heirs carry on.

use super::allowances::{allocated, filed, negative, reversal};
use super::*;
use crate::tests::entrusted::entrusted;
use crate::tests::rules_v15 as files;
use crate::{AllocationKind, ComplianceStep, HolderKind, PositionPart, TransferCause};

const TOO_MUCH: &str = "given to account 1";

fn carried(account: u64, [given, withheld]: [i64; 2], due: Option<i64>) -> Entry {
    let (instrument, document) = (cea(), document());
    officers((
        EventKind::EntitlementCarried { account, instrument, given, withheld, due, document },
        vec![],
    ))
}

fn true_up(tonnes: i64) -> Change {
    files::allocated(1, AllocationKind::TrueUp, SELLER, tonnes)
}

fn inherited(from: u64, to: u64, [given, withheld]: [i64; 2]) -> Change {
    (EventKind::EntitlementInherited { from, to, instrument: cea(), given, withheld }, vec![])
}

fn new_firm() -> Vec<Entry> {
    vec![opened(HolderKind::Emitter), assigned_to_hubei(NEW)]
}

fn reorganised(cause: TransferCause, giver: u64, receiver: u64, tonnes: i64) -> Entry {
    let what = EventKind::Transferred { cause, document: document(), document_sha256: [8; 32] };
    let part = PositionPart::Registered;
    let (province, liable) = (Some(HUBEI), Some(receiver));
    let published = EventKind::Reorganised { reorganisation: 1, giver, receiver, province, liable };
    officers((what, vec![goods(giver, part, -tonnes), goods(receiver, part, tonnes)]))
        .and((published, vec![]))
        .by_two(PROVINCE, OFFICER)
}

#[test]
fn single_commands_give_at_most_the_rest_of_the_final_allocation() {
    let due = carried(SELLER, [200, 50], Some(300));
    sound(&all![due, officers(true_up(50))]);
    forged(&all![due, officers(true_up(51))], TOO_MUCH);
    sound(&all![due, officers(entrusted(1, [50, 50], 0).1)]);
    forged(&all![due, officers(entrusted(1, [51, 51], 0).1)], TOO_MUCH);
    forged(&all![due, allocated(1, 1)], "has its final allocation");
}

#[test]
fn a_strict_registry_books_an_instruction_to_surrender_once() {
    let twice = [1, 2].map(|number| officers(entrusted(number, [50, 50], 0).1)).to_vec();
    sound(&twice);
    sound_under(15, &all![strict(), twice]);
    forged(&all![strict(), twice], "earlier surrender with this document");
}

#[test]
fn a_file_pays_only_what_the_latest_carried_steps_leave() {
    let before = [carried(SELLER, [10, 0], None), carried(SELLER, [200, 50], None)];
    let paying = |tonnes| {
        filed(
            &before,
            ComplianceStep::FinalAllocation,
            300,
            vec![true_up(tonnes), files::finalized(300)],
        )
    };
    sound(&paying(50));
    forged(&paying(300), "effect of line 2");
}

#[test]
fn carried_steps_count_towards_the_limit_on_pre_allocations() {
    let before = all![alone(OFFICER, emitted(2, 2019, 1_000)), carried(SELLER, [100, 0], None)];
    sound(&all![before, allocated(1, 1)]);
    forged(&all![before, carried(SELLER, [1_000, 0], None), allocated(1, 1)], "pre-allocated to");
}

#[test]
fn carried_steps_need_an_emitter_two_officers_and_possible_figures() {
    forged(&[carried(POOR, [1, 0], None)], "kind of account 3");
    forged(&[carried(SELLER, [1, 0], None).by(OFFICER)], "required follow-up event");
    forged_under(15, &[carried(SELLER, [1, 0], None)], "version 16");
    for (figures, due) in [([-1, 0], None), ([0, -1], None), ([0, 0], Some(-1))] {
        forged(&[carried(SELLER, figures, due)], "carried for account 1");
    }
}

#[test]
fn an_open_entitlement_passes_to_the_heir() {
    let empty = all![new_firm(), carried(NEW, [200, 50], None)];
    let holding = all![empty, officers(issue(NEW, 80, "more"))];
    let closure =
        EventKind::AccountClosed { account: NEW, successor: Some(SELLER), document: document() };
    for (before, entry, passed) in [
        (&empty, officers((closure, vec![])), [200, 50]),
        (&holding, reorganised(TransferCause::Merger, NEW, SELLER, 80), [200, 50]),
        (&holding, reorganised(TransferCause::Merger, NEW, SELLER, 79), [79, 0]),
        (&holding, reorganised(TransferCause::Division, NEW, SELLER, 80), [80, 0]),
    ] {
        let with = |passed| all![*before, entry.clone().and(inherited(NEW, SELLER, passed))];
        let listed =
            sound(&all![with(passed), carried(SELLER, [0, 0], Some(0))]).over_allocations();
        assert_eq!(listed[0].excess_tonnes, passed[0] + passed[1]);
        forged(&with([1, 0]), "expected Inheritance");
        forged(&all![*before, entry], "expected Inheritance");
        sound(&all![*before, carried(NEW, [200, 50], Some(250)), entry]);
    }
    forged(&[officers(inherited(SELLER, BUYER, [1, 0]))], NO_CAUSE);
}

#[test]
fn an_allocation_that_an_heir_has_inherited_is_not_reversed() {
    let no_emissions = officers(crate::tests::compliance::corrected(2, 1, 0));
    let booked = all![new_firm(), no_emissions, allocated(1, 100)];
    let divided =
        reorganised(TransferCause::Division, SELLER, NEW, 1).and(inherited(SELLER, NEW, [1, 0]));
    forged(&all![booked, divided, reversal(&booked, &[negative(2, 1, 0)])], TOO_MUCH);
}
