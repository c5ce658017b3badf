//! Search consents, and the firm's record of each bank's searches.

use registry_ledger::{AccountId, Command, Quantity, Reason, SearchConsent};

use super::{SEARCHER, consent, consent_for_today, search};
use crate::fixture::*;

#[track_caller]
fn assert_no_consent(mut world: World, actor: &str, account: AccountId) {
    assert_eq!(why(&world.refused_as(actor, search(account))), (Reason::NoConsent, "account_id"));
}

#[test]
fn a_consent_covers_one_bank_and_one_firm_until_its_last_day_ends() {
    let mut world = market().after([consent_for_today()]).later(8 * HOUR_MS - 1);
    ok_as(&mut world, SEARCHER, search(SELLER));
    assert_no_consent(world.clone(), PLEDGEE, SELLER);
    assert_no_consent(world.clone(), SEARCHER, BUYER);
    assert_no_consent(world.clone(), SEARCHER, NOBODY);
    assert_no_consent(world.clone().after([consent(SELLER, ABC, None)]), SEARCHER, SELLER);
    assert_no_consent(world.later(1), SEARCHER, SELLER);
}

#[test]
fn a_consent_to_obligations_and_a_search_consent_do_not_widen_each_other() {
    let older = Command::SetConsent { account: SELLER, bank: ABC, until: Some(today()) };
    assert_no_consent(market().after([older]), SEARCHER, SELLER);
    let ledger = market().after([consent_for_today()]).ledger;
    assert_eq!(
        ledger.consented_obligations(SELLER, ABC, today()).unwrap_err().reason,
        Reason::NoConsent
    );
}

#[test]
fn a_consent_ends_with_its_account_and_does_not_pass_to_the_successor() {
    let given = consent(POOR, ABC, Some("2021-12-16"));
    let mut world = market().after([given.clone(), close(POOR, Some(BUYER))]);
    assert_eq!(world.refused(given).reason, Reason::AccountClosed);
    assert_no_consent(world.clone(), SEARCHER, POOR);
    assert_no_consent(world, SEARCHER, BUYER);
}

#[test]
fn an_invalid_consent_or_search_changes_nothing() {
    let mut world = market().after([consent(SELLER, ABC, Some("2024-12-16"))]);
    for (command, expected) in [
        (consent(NOBODY, ABC, None), (Reason::UnknownAccount, "account_id")),
        (consent(SELLER, NO_BANK, None), (Reason::UnknownBank, "bank_id")),
        (consent(SELLER, ICBC, None), (Reason::NoConsent, "bank_id")),
        (consent(SELLER, ABC, Some("2021-12-15")), (Reason::OutOfRange, "until_date")),
        (consent(SELLER, ABC, Some("2024-12-17")), (Reason::OutOfRange, "until_date")),
        (search(NOBODY), (Reason::UnknownAccount, "account_id")),
    ] {
        assert_eq!(why(&world.refused(command)), expected);
    }
}

#[test]
fn only_an_unchanged_report_is_reused_and_every_search_of_the_bank_is_counted() {
    let (mut world, clerk) = (market().after([consent_for_today()]), "bank/103-li");
    let first = event_of(ok_as(&mut world, clerk, search(SELLER)));
    assert_eq!(event_of(ok_as(&mut world, clerk, search(SELLER))), first);
    world.ok(issue(SELLER, Quantity(1)));
    assert!(event_of(ok_as(&mut world, clerk, search(SELLER))) > first);
    ok_as(&mut world, PLEDGOR, search(SELLER));
    world.ok(consent(SELLER, ABC, None));

    let ledger = reloaded(&mut world);
    let listed: Vec<_> = ledger.search_consents_after(Some(ABC), AccountId(0)).collect();
    let last_search = Some((clerk.to_owned(), world.now));
    assert_eq!(listed, [(SELLER, ABC, SearchConsent { until: None, searches: 3, last_search })]);
}
