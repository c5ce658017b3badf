//! A snapshot of many accounts comes in bounded pages, while commands change the accounts.

use registry_ledger::journal::{EventKind, PreTradeEvent};
use registry_ledger::{AccountId, FeedPosition, PreTradeFeed, Reason, ReleaseScope};

use super::subscriber::Subscriber;
use super::{open, release, reserve, tonnes};
use crate::fixture::*;
use crate::opening::{books, load};

const FIRST: u32 = 6;
const LAST: u32 = 2_505;
const PAGE_SIZE: usize = 100;

fn crowded() -> World {
    open().after([load((FIRST..=LAST).map(books).collect())])
}

#[test]
fn a_snapshot_is_read_in_pages_and_ends_consistent_although_accounts_change() {
    let (mut world, mut subscriber) = (crowded(), Subscriber::new(PAGE_SIZE));
    let mut sent = 0;
    for page in 1.. {
        let update = subscriber.receive(&mut world.ledger);
        assert!(update.accounts.len() <= PAGE_SIZE);
        assert_eq!(update.starts_snapshot, page == 1);
        sent += update.accounts.len();
        if update.is_consistent {
            break;
        }
        // The first account has already been sent, and the last account has not.
        world = world.after([deposit(AccountId(FIRST), page), deposit(AccountId(LAST), page)]);
    }
    assert_eq!(sent, LAST as usize + 1, "only the first account is sent twice");
    subscriber.catch_up(&mut world.ledger);
}

#[test]
fn the_end_of_many_reservations_is_split_into_events_that_the_feed_follows() {
    let mut world = crowded().after((FIRST..=LAST).map(|id| reserve(AccountId(id), tonnes(1))));
    let mut subscriber = Subscriber::new(PAGE_SIZE);
    subscriber.catch_up(&mut world.ledger);
    world.ok(release(ReleaseScope::AllAccounts));
    let sizes = happened(&mut world.clone()).into_iter().map(|what| match what {
        EventKind::PreTrade(PreTradeEvent::ReservationsEnded { accounts, .. }) => accounts.len(),
        other => panic!("{other:?}"),
    });
    assert_eq!(sizes.collect::<Vec<_>>(), [1_000, 1_000, 500]);
    subscriber.catch_up(&mut world.ledger);
}

#[test]
fn a_position_beyond_the_journal_is_refused() {
    let it = Checked::new(open());
    let position = FeedPosition { through_event: it.end().event + 1, ..FeedPosition::default() };
    let refused = PreTradeFeed::new(Some(position), PAGE_SIZE).step(&it).unwrap_err();
    assert_eq!(refused.reason, Reason::PositionAhead);
}
