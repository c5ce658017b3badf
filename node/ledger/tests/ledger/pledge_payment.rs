//! A default ends without a sale: the pledgor pays the claim, or the pledge is released.

use registry_ledger::journal::{EventKind, PledgeEvent};
use registry_ledger::{
    Command, DayState, Fen, PledgeCommand, PledgeId, PledgeState, Quantity, Reason,
};

use crate::fixture::*;
use crate::freeze::{freeze_account, freeze_pledge};
use crate::holder::{firms, pay};
use crate::pledge::{
    CLAIM, active, after_maturity, command, default, done, enforce, pledge, release,
    release_by_court, sale, sell,
};

fn with_money(world: World) -> World {
    world.after([deposit(SELLER, CLAIM + 5)])
}

/// Pledge 1 has version 4.
fn defaulted() -> World {
    let mut world = after_maturity(active());
    done(&mut world, PLEDGEE, default(3));
    with_money(world)
}

/// Pledge 1 has version 5.
fn enforcing() -> World {
    with_money(crate::pledge::enforcing())
}

#[test]
fn the_last_fen_of_the_claim_gives_all_tonnes_back() {
    for mut world in [defaulted(), enforcing()] {
        let (state, of) = (pledge(&world).state, pledge(&world).to_ref());
        happened(&mut world);
        assert_eq!(done(&mut world, PLEDGOR, pay(1, 4, CLAIM - 1)).0, state);
        assert_eq!(holding(&world, SELLER, cea()).pledged, Quantity(1_000));
        assert_eq!(done(&mut world, ANNA, pay(1, 4, 1)).0, PledgeState::Released);
        let (quantity, left, document) = (Quantity(1_000), Quantity(0), String::new());
        assert_eq!(
            happened(&mut world),
            [
                EventKind::Pledge(PledgeEvent::ClaimPaid {
                    pledge: of,
                    amount: Fen(CLAIM - 1),
                    left: Fen(1)
                }),
                EventKind::Pledge(PledgeEvent::ClaimPaid {
                    pledge: of,
                    amount: Fen(1),
                    left: Fen(0)
                }),
                EventKind::Pledge(PledgeEvent::PledgeReleased {
                    pledge: of,
                    quantity,
                    left,
                    document
                }),
            ]
        );

        let mut world = restarted(&mut world);
        let held = holding(&world, SELLER, cea());
        assert_eq!(
            (held.registered, held.pledged, cash_balance(&world, SELLER, ICBC).available.0),
            (quantity, left, 5)
        );
        assert_eq!(world.refused_as(PLEDGOR, pay(1, 4, 1)).reason, Reason::PledgeNotActive);
        let take = |fen| command(PledgeCommand::TakeProceeds { bank: ICBC, amount: Fen(fen) });
        assert_eq!(world.refused(take(CLAIM + 1)).reason, Reason::InsufficientCash);
        world.ok(take(CLAIM));
    }
}

#[test]
fn sales_and_payments_lower_the_same_claim() {
    let mut world = enforcing();
    world.ok(sell(sale(1, 300)));
    let due = CLAIM - 300 * 4_306;
    let refused = world.refused_as(PLEDGOR, pay(1, 5, due + 1));
    assert_eq!(why(&refused), (Reason::ClaimExceeded, "amount_yuan"));
    let mut paid = world.clone();
    assert_eq!(done(&mut paid, PLEDGOR, pay(1, 5, due)).0, PledgeState::Released);
    assert_eq!(holding(&paid, SELLER, cea()).registered, Quantity(700));
    assert_eq!(paid.refused(sell(sale(2, 1))).reason, Reason::PledgeNotActive);

    done(&mut world, PLEDGOR, pay(1, 5, due - 1));
    assert_eq!(world.refused(sell(sale(2, 2))).reason, Reason::OverDisposal);
    world.ok(sell(sale(2, 1)));
    assert_eq!(
        (pledge(&world).state, pledge(&world).proceeds),
        (PledgeState::Disposed, Fen(CLAIM))
    );
}

#[test]
fn every_refusal_of_a_payment_names_reason_and_field() {
    let mut world = defaulted();
    for (actor, command, reason, field) in [
        (PLEDGOR, pay(2, 4, 1), Reason::UnknownPledge, "pledge_id"),
        (PLEDGEE, pay(1, 4, 1), Reason::NotCounterparty, "pledge_id"),
        (OFFICER, pay(1, 4, 1), Reason::NotCounterparty, "pledge_id"),
        ("firm/2-a", pay(1, 4, 1), Reason::NotCounterparty, "pledge_id"),
        (PLEDGOR, pay(1, 5, 1), Reason::StaleVersion, "version"),
        (PLEDGOR, pay(1, 4, 0), Reason::NotPositive, "amount_yuan"),
        (PLEDGOR, pay(1, 4, -1), Reason::NotPositive, "amount_yuan"),
        (PLEDGOR, pay(1, 4, CLAIM + 1), Reason::ClaimExceeded, "amount_yuan"),
    ] {
        assert_eq!(why(&world.refused_as(actor, command)), (reason, field));
    }
    let refused = with_money(active()).refused_as(PLEDGOR, pay(1, 3, 1));
    assert_eq!(why(&refused), (Reason::PledgeNotActive, "pledge_id"));

    let mut stayed = world.clone();
    freeze_pledge(&mut stayed);
    assert_eq!(why(&stayed.refused_as(PLEDGOR, pay(1, 4, 1))), (Reason::CourtStay, "pledge_id"));
    freeze_account(&mut world, SELLER);
    let refused = world.refused_as(PLEDGOR, pay(1, 4, 1));
    assert_eq!(why(&refused), (Reason::AccountFrozen, "account_id"));
}

#[test]
fn money_at_another_bank_pays_nothing() {
    let mut world = crate::pledge::enforcing();
    world.ok(Command::Deposit { account: SELLER, bank: ABC, amount: Fen(CLAIM) });
    let refused = world.refused_as(PLEDGOR, pay(1, 5, 1));
    assert_eq!(why(&refused), (Reason::InsufficientCash, "amount_yuan"));
}

#[test]
fn a_fen_paid_does_not_put_the_enforcement_off() {
    let mut world = defaulted();
    let approval = proposed_by(&mut world, OFFICER, enforce(4));
    done(&mut world, PLEDGOR, pay(1, 4, 1));
    assert_eq!(done(&mut world.clone(), CHECKER, approval.clone()).0, PledgeState::Enforcing);
    assert_eq!(world.refused(enforce(6)).reason, Reason::StaleVersion);

    done(&mut world, PLEDGOR, pay(1, 5, CLAIM - 1));
    assert_eq!(world.refused_as(CHECKER, approval).reason, Reason::PledgeNotActive);
}

#[test]
fn the_bank_or_a_court_releases_what_is_left_of_an_enforced_pledge() {
    let mut sold = enforcing();
    sold.ok(sell(sale(1, 300)));
    let (mut bank, mut court) = (sold.clone(), sold.clone());
    done(&mut bank, PLEDGEE, release(6, None));
    controlled(&mut court, release_by_court(5)).unwrap();
    for mut world in [bank, court] {
        assert_eq!(pledge(&world).state, PledgeState::Released);
        assert_eq!(holding(&world, SELLER, cea()).registered, Quantity(700));
        assert_eq!(world.refused(sell(sale(2, 1))).reason, Reason::PledgeNotActive);
    }
    freeze_pledge(&mut sold);
    assert_eq!(sold.refused_as(PLEDGEE, release(7, None)).reason, Reason::CourtStay);
    assert_eq!(sold.refused(release_by_court(7)).reason, Reason::CourtStay);
}

#[test]
fn a_part_of_an_enforced_pledge_is_released_while_the_rest_covers_the_loan() {
    let mut world = firms();
    let (pledge, document) = (PledgeId(2), "judgment 12".to_owned());
    world.ok(command(PledgeCommand::Enforce { pledge, version: 4, document }));
    let part = |tonnes| {
        command(PledgeCommand::Release { pledge, version: 5, quantity: Some(Quantity(tonnes)) })
    };
    assert_eq!(world.refused_as(PLEDGEE, part(25)).reason, Reason::CoverBelowContract);
    assert_eq!(done(&mut world, PLEDGEE, part(24)).0, PledgeState::Enforcing);
}

#[test]
fn a_partial_release_after_a_default_leaves_cover_for_the_unpaid_claim() {
    // One tonne covers 21.53 yuan. A claim of 20,999.99 yuan needs 976 t, and a claim of
    // 10,000 yuan needs 465 t.
    for (paid, needed) in [(1, 976), (1_100_000, 465)] {
        let mut world = defaulted().day("2022-10-12", &[trade(1)], DayState::Final);
        done(&mut world, PLEDGOR, pay(1, 4, paid));
        let refused = world.refused_as(PLEDGEE, release(5, Some(1_001 - needed)));
        assert_eq!(refused.reason, Reason::CoverBelowContract);
        done(&mut world, PLEDGEE, release(5, Some(1_000 - needed)));
    }
}
