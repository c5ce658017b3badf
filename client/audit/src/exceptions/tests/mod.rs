//! The report of journals that are written by hand, including events that newer rules refuse.

mod compliance;
mod contracts;
mod corrections;
mod courts;
mod journal;
mod money;
mod people;
mod trading;

use super::{Kind, ReportState, ReportStateError};
use journal::{Journal, WEDNESDAY, date};

#[test]
fn both_documents_list_every_kind_once() {
    let pages = [
        include_str!("../../../../../docs/market/exceptions.md"),
        include_str!("../../../../../docs/zh/market/exceptions.md"),
    ];
    for (page, kind) in pages.iter().flat_map(|page| Kind::ALL.iter().map(move |kind| (page, kind)))
    {
        assert_eq!(page.matches(&format!("\n| `{}` |", kind.code())).count(), 1, "{kind:?}");
    }
}

#[test]
fn a_damaged_state_and_another_file_are_refused() {
    let (_, state) = Journal::new().run(WEDNESDAY + 1, ReportState::default());
    let bytes = state.to_bytes();
    let mut altered = bytes.clone();
    altered[bytes.len() / 2] ^= 1;
    for damaged in [&altered[..], &bytes[..bytes.len() - 1], &bytes[..24]] {
        assert!(matches!(ReportState::read(damaged), Err(ReportStateError::Unusable)));
    }
    assert!(matches!(ReportState::read(&b"event,kind"[..]), Err(ReportStateError::OtherFile)));
}

#[test]
fn a_state_that_includes_the_day_is_not_used_for_it() {
    let journal = Journal::new();
    let (_, later) = journal.run(WEDNESDAY, ReportState::default());
    assert!(later.precedes(date(WEDNESDAY)) && !later.precedes(date(WEDNESDAY - 1)));
    assert_eq!(journal.run(WEDNESDAY - 1, later).0.event_count, 4);
}
