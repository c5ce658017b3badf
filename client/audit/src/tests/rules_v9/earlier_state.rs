//! An audit goes on from the state that a release before version 9 of the rules wrote.

use super::*;
use crate::tests::compliance;
use crate::{AuditState, PositionPart};

/// Written by that release, behind the application below.
const WRITTEN: &[u8] = include_bytes!("state-of-rules-8.bin");

#[test]
fn its_books_are_read_and_what_it_did_not_keep_accuses_nobody() {
    let before = under(8, &[officer(compliance::applied(1, 2020, cea(), 600))]);
    let state = AuditState::read(WRITTEN).expect("an earlier release wrote it");
    assert_eq!(state.event_count(), before.len() as u64);
    let fees = EventKind::TradingFeesCharged { account: BUYER, through: date(DAY), fen: 0 };
    let steps = after(
        activated(before.clone(), 9),
        &[
            by("province/42", officer(compliance::approved(1, cea(), 600))),
            by("firm/1", officer(locks::offered_to(BUYER).events.remove(0))),
            officer((fees, vec![])),
        ],
    );
    let (_, mut auditor) = state.into_parts();
    for step in &steps[before.len()..] {
        let bytes = step.event.to_bytes();
        let event = auditor.read(&bytes).expect("the next one");
        auditor.take(&bytes, &event, &step.trades).expect("sound");
    }
    let whole = audit(&steps).expect("sound");
    assert_eq!((auditor.root(), auditor.counts()), (whole.root(), whole.counts()));
    assert_eq!(auditor.books.tonnes(SELLER, cea(), PositionPart::PendingOut), 100);
}
