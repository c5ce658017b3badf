//! A second freeze queues behind the first freeze before it stays a pledge.

use super::*;
use crate::FreezeTarget;
use crate::PositionPart::{Frozen, Registered, Trading};
use crate::tests::account_lifecycle::stories::pledged;
use crate::tests::pledges;

fn target(tonnes: i64) -> FreezeTarget {
    FreezeTarget::Tonnes { account: SELLER, instrument: cea(), tonnes }
}

/// Pledges 100 t and freezes the seller's other allowances. Also returns the frozen quantity.
fn first_freeze() -> (Vec<Entry>, i64) {
    let auditor = sound(&pledged());
    let [registered, trading] =
        [Registered, Trading].map(|part| auditor.books.tonnes(SELLER, cea(), part));
    let held = registered + trading;
    let postings = [(Registered, -registered), (Trading, -trading), (Frozen, held)]
        .into_iter()
        .filter(|(_, tonnes)| *tonnes != 0)
        .map(|(part, tonnes)| goods(SELLER, part, tonnes));
    let freeze = officers((court_order(1, SELLER, target(held), vec![]), postings.collect()));
    (all![pledged(), freeze], held)
}

fn second_freeze(tonnes: i64, stays_pledge: bool) -> Entry {
    let stayed = if stays_pledge { vec![pledges::parties()] } else { vec![] };
    officers((court_order(2, SELLER, target(tonnes), stayed), vec![]))
}

fn queued(tonnes: i64) -> Change {
    (EventKind::FreezeQueued { freeze: 2, account: SELLER, tonnes, fen: 0 }, vec![])
}

#[test]
fn a_freeze_that_the_queue_covers_either_queues_or_stays_the_pledge() {
    let (first, _) = first_freeze();
    let queuing = all![first, second_freeze(50, false).and(queued(50))];
    sound(&queuing);
    forged_under(15, &queuing, "pledges that the freeze blocks");
    sound(&all![first, second_freeze(50, true)]);
    forged(&all![first, second_freeze(50, false)], "FreezeQueued");
    forged(&all![first, second_freeze(50, true).and(queued(50))], "required follow-up event");
}

#[test]
fn a_larger_freeze_queues_for_all_frozen_allowances_and_stays_the_pledge() {
    let (first, held) = first_freeze();
    let second = |stays_pledge, tonnes| second_freeze(held + 1, stays_pledge).and(queued(tonnes));
    sound(&all![first, second(true, held)]);
    forged(&all![first, second(true, held - 1)], "required follow-up event");
    forged(&all![first, second(false, held)], "pledges that the freeze blocks");
}
