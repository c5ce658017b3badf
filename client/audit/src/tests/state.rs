//! An audit that goes on from the state of an earlier one.

use sha2::{Digest as _, Sha256};

use super::super::*;
use super::node::{LINEARIZABLE, held_after, serving};
use crate::tests::fixture::*;

fn state(steps: &[Step]) -> AuditState {
    let auditor = audit(steps).expect("a good life");
    auditor.check_complete().expect("an audit ends where a log entry does");
    AuditState::after(Vec::new(), auditor)
}

/// So many events, or the next number behind which a log entry ends.
fn entry_end(steps: &[Step], events: usize) -> usize {
    let mut ends = (events..steps.len()).filter(|events| entry_ends(steps, events - 1));
    ends.next().unwrap_or(steps.len())
}

fn written(state: &AuditState) -> Vec<u8> {
    let mut bytes = Vec::new();
    let length = state.write(&mut bytes).expect("memory");
    assert_eq!(length, bytes.len() as u64);
    bytes
}

#[tokio::test]
async fn only_events_behind_the_state_are_read() {
    let steps = life();
    let node = held_after(&steps);
    let whole = audit_node(&serving(&node), LINEARIZABLE, None, |_, _| {}).await;
    let whole = whole.expect("right");
    for events in [0, 1, 10, 20, 30, 40, 45] {
        let events = if events > 0 { entry_end(&steps, events) } else { 0 };
        let before = match events {
            0 => AuditState::default(),
            _ => AuditState::read(&written(&state(&steps[..events]))[..]).expect("as written"),
        };
        assert_eq!(before.event_count(), events as u64);
        let mut seen = Vec::new();
        let on_progress = |done, _| seen.push(done);
        let audited =
            Box::pin(audit_node_from(&serving(&node), LINEARIZABLE, before, on_progress)).await;
        let (report, after) = audited.expect("right");
        assert_eq!(seen, (events as u64 + 1..=45).collect::<Vec<_>>());
        assert_eq!((&report.counts, report.accounts), (&whole.counts, whole.accounts));
        let end = after.checkpoint().expect("45 events");
        assert_eq!((end.event_count, end.root_sha256), (45, whole.root_sha256));
    }
}

#[tokio::test]
async fn a_journal_that_does_not_go_on_from_the_state_is_another_one() {
    let steps = life();
    let audit = async |node, before| {
        let reads = serving(&node);
        let audited = audit_node_from(&reads, LINEARIZABLE, before, |_, _| {});
        Box::pin(audited).await.map(|_| ()).expect_err("not as it was")
    };
    let other = changed("AccountOpened", 0, |step| step.event.actor.push('x'));
    let middle = entry_end(&steps, 30);
    let error = audit(held_after(&steps), state(&other[..middle])).await;
    assert!(matches!(error, AuditError::OtherRoot { .. }), "{error}");

    let mut shorter = held_after(&steps);
    shorter.events.truncate(40);
    shorter.journal.event_count = 40;
    let error = audit(shorter, state(&steps)).await;
    assert!(error.to_string().ends_with("the journal has only 40 events"), "{error}");

    let mut broken = held_after(&steps);
    broken.accounts[0].holdings[0].registered_tco2e += 1;
    let error = audit(broken, state(&steps[..middle])).await;
    assert!(matches!(error, AuditError::Broken(_)), "{error}");
}

#[test]
fn a_checkpoint_must_be_one_that_the_state_was_compared_with() {
    let steps = life();
    let [first, never, last] = [10, 20, 30].map(|events| entry_end(&steps, events));
    let at = |events: usize| state(&steps[..events]).checkpoint().expect("some events");
    let mut auditor = audit(&steps[..last]).expect("a good life");
    auditor.checkpoint = Some(at(first));
    let state = AuditState::after(Vec::new(), auditor);
    let state = AuditState::read(&written(&state)[..]).expect("as written");

    for good in [at(first), at(last), at(steps.len())] {
        state.clone().expecting(good).expect("compared, or to be compared");
    }
    let error = state.clone().expecting(at(never)).expect_err("nobody looked");
    assert!(matches!(error, StateError::Behind { .. }), "{error}");
    let given = Checkpoint { root_sha256: [7; 32], ..at(first) };
    let error = state.expecting(given).expect_err("another root");
    assert!(matches!(error, StateError::OtherRoot { .. }), "{error}");
}

#[test]
fn a_file_that_does_not_fit_is_refused_in_words() {
    let steps = life();
    let good = written(&state(&steps[..entry_end(&steps, 30)]));
    let refused = |bytes: &[u8]| AuditState::read(bytes).expect_err("not as written").to_string();
    for at in 0..good.len() {
        let mut changed = good.clone();
        changed[at] ^= 1;
        assert!(refused(&changed).contains("move the file away"), "byte {at}");
    }
    for end in [0, 1, 17, 18, 40, good.len() - 1] {
        assert!(refused(&good[..end]).contains("move the file away"), "{end} bytes");
    }
}

/// Returns a state as it is read after another release has written it with other books.
fn of_another_release(state: &AuditState) -> AuditState {
    let mut bytes = written(state);
    bytes.truncate(bytes.len() - 32);
    // This byte belongs to the tag of the books.
    bytes[19] ^= 1;
    bytes.extend(Sha256::digest(&bytes));
    AuditState::read(&bytes[..]).expect("an intact file")
}

#[tokio::test]
async fn the_state_of_another_release_is_rebuilt_and_its_root_is_compared() {
    let steps = life();
    let middle = entry_end(&steps, 30);
    let resumed = async |node, before: &AuditState| {
        let (reads, before) = (serving(&node), of_another_release(before));
        assert_eq!(before.event_count(), 0);
        Box::pin(audit_node_from(&reads, LINEARIZABLE, before, |_, _| {})).await
    };
    let before = state(&steps[..middle]);
    let (report, after) = resumed(held_after(&steps), &before).await.expect("right");
    assert_eq!(report.counts.events, 45);
    after.expecting(before.checkpoint().expect("some events")).expect("it is remembered");

    let other = changed("AccountOpened", 0, |step| step.event.actor.push('x'));
    let error = resumed(held_after(&steps), &state(&other[..middle])).await.expect_err("rewritten");
    assert!(matches!(error, AuditError::OtherRoot { .. }), "{error}");

    let error = resumed(held_after(&steps[..middle]), &state(&steps)).await.expect_err("shortened");
    assert!(error.to_string().ends_with(&format!("has only {middle} events")), "{error}");
}

#[test]
fn a_file_of_the_oldest_format_gives_its_count_and_root() {
    let file = include_bytes!("state-of-rules-8.bin");
    let applied = officer(super::compliance::applied(1, 2020, cea(), 600));
    let audited = audit(&under(8, &[applied])).expect("sound");
    let expected = Checkpoint { event_count: audited.event_count(), root_sha256: audited.root() };
    assert_eq!(AuditState::read(&file[..]).expect("intact").checkpoint_ahead(), Some(expected));
}
