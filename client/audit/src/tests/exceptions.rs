//! The exceptions report, read from a scripted node in small pages.

use super::node::{Held, LINEARIZABLE, held_after, serving};
use crate::AuditError;
use crate::exceptions::{Kind, Report, ReportState, read_report};
use crate::tests::fixture::*;

async fn read(
    node: &Held,
    day: u32,
    state: ReportState,
) -> Result<(Report, ReportState, u64), AuditError> {
    let mut events_read = 0;
    let reads = serving(node);
    let report = read_report(&reads, LINEARIZABLE, date(day), state, |done, _| events_read = done);
    let (report, state, _) = report.await?;
    Ok((report, state, events_read))
}

#[tokio::test]
async fn the_report_covers_every_page_of_events() {
    let node = held_after(&life());
    let (report, _, events_read) = read(&node, DAY, ReportState::default()).await.expect("read");
    let count = |kind| report.lines.iter().filter(|line| line.kind == kind).count();
    assert_eq!((report.event_count, events_read), (45, 45));
    assert_eq!([Kind::Reversal, Kind::Override, Kind::FailedTrade].map(count), [2, 2, 1]);
}

#[tokio::test]
async fn a_saved_state_skips_earlier_days_of_its_own_journal_only() {
    let mut node = held_after(&life());
    let (whole, state, _) = read(&node, DAY + 1, ReportState::default()).await.expect("read");
    let (resumed, _, events_read) = read(&node, DAY + 1, state.clone()).await.expect("read");
    assert_eq!((resumed, events_read), (whole, 0));

    node.journal.root_sha256 = vec![7; 32].into();
    let other = read(&node, DAY + 1, state).await;
    assert!(matches!(other, Err(AuditError::OtherRoot { .. })), "{other:?}");
    let altered = read(&node, DAY, ReportState::default()).await;
    assert!(matches!(altered, Err(AuditError::Broken(_))), "{altered:?}");
}

#[tokio::test]
async fn a_missing_event_or_trade_is_an_error_and_not_a_shorter_report() {
    let (mut few_events, mut few_trades) = (held_after(&life()), held_after(&life()));
    few_events.events.truncate(40);
    few_trades.trades.truncate(4);
    for (node, missing) in [(few_events, "event 41"), (few_trades, "sequence number 5")] {
        let error = read(&node, DAY, ReportState::default()).await.expect_err(missing);
        assert!(error.to_string().contains(missing), "{error}");
    }
}

#[tokio::test]
async fn the_state_of_another_release_counts_as_empty() {
    use sha2::{Digest as _, Sha256};
    let node = held_after(&life());
    let (_, state, _) = read(&node, DAY + 1, ReportState::default()).await.expect("read");
    let mut bytes = state.to_bytes();
    assert_eq!(ReportState::read(&bytes[..]).expect("its own").event_count(), 45);
    bytes.truncate(bytes.len() - 32);
    bytes[b"registry.v1.exceptions\0".len()] = 1;
    bytes.extend(Sha256::digest(&bytes));
    assert_eq!(ReportState::read(&bytes[..]).expect("intact").event_count(), 0);
}
