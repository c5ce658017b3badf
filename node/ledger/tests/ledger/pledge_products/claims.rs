//! An insurer pays the bank's claim, and receives what the pledge brings afterwards.

use registry_ledger::journal::{EventKind, PledgeEvent};
use registry_ledger::{
    Command, DayState, Fen, FreezeTarget, PledgeCommand, PledgeId, PledgeState, Quantity, Reason,
    Trade,
};

use super::{
    ACTIVE, DEFAULTED, INSURER, assert_rejected, events_as, insured, pledge, remove_insurer,
    take_over, taken_over, waive,
};
use crate::controls::{document, reverse_trade};
use crate::fixture::*;
use crate::holder::pay;
use crate::pledge::CLAIM;

/// The money that the bank has received as a pledgee.
fn proceeds(world: &World) -> i64 {
    world.ledger.banks().iter().map(|bank| bank.proceeds.0).sum()
}

fn enforce() -> Command {
    Command::Pledge(PledgeCommand::Enforce { pledge: DEFAULTED, version: 4, document: document() })
}

/// Sells collateral at 43.06 yuan.
fn sell(number: u64, tonnes: i64) -> Command {
    let trade = Trade { seller_bank: ICBC, quantity: Quantity(tonnes), ..trade_at_noon(number) };
    Command::Pledge(PledgeCommand::Sell { pledge: DEFAULTED, date: monday(), trade })
}

#[test]
fn the_insurer_pays_the_bank_and_the_collateral_stays_pledged() {
    let mut it = Checked::new(insured());
    let (before, pledgor) = (pledge(&it.world, DEFAULTED), it.world.ledger.account(SELLER));
    let paid = EventKind::Pledge(PledgeEvent::ClaimTakenOver {
        pledge: before.to_ref(),
        insurer: FUND,
        amount: Fen(CLAIM),
    });
    assert_eq!(events_as(&mut it, "firm/5-a", take_over(FUND, DEFAULTED, CLAIM)), [paid]);
    assert_eq!((available(&it.world, FUND), proceeds(&it.world)), (0, CLAIM));
    assert_eq!((pledge(&it.world, DEFAULTED), it.world.ledger.account(SELLER)), (before, pledgor));
    let (_, insurance) = it.world.ledger.insured_after(FUND, ACTIVE).next().unwrap();
    assert_eq!(insurance.paid, Some(Fen(CLAIM)));

    let take = PledgeCommand::TakeProceeds { bank: ICBC, amount: Fen(CLAIM) };
    it.outcome(PLEDGEE, Command::Pledge(take)).unwrap();
    it.outcome(PLEDGOR, pay(2, 4, 7)).unwrap();
    assert_eq!((available(&it.world, FUND), proceeds(&it.world)), (7, 0));
    it.check_history();
}

#[test]
fn the_insurer_pays_exactly_what_is_outstanding() {
    let mut world = insured().after([enforce(), sell(1, 100)]);
    ok_as(&mut world, PLEDGOR, pay(2, 4, 400));
    let due = CLAIM - 430_600 - 400;
    for fen in [CLAIM, due + 1, due - 1, 0, -1, i64::MIN, i64::MAX] {
        let expected = (Reason::FiguresDiffer, "amount_yuan");
        assert_rejected(&mut world, INSURER, take_over(FUND, DEFAULTED, fen), expected);
    }
    ok_as(&mut world, INSURER, take_over(FUND, DEFAULTED, due));
    assert_eq!((available(&world, FUND), proceeds(&world)), (CLAIM - due, CLAIM));
}

#[test]
fn later_sales_repay_the_insurer_and_the_surplus_goes_to_the_pledgor() {
    let mut it = Checked::new(taken_over()).after([enforce()]);
    let (of, money) = (pledge(&it.world, DEFAULTED).to_ref(), available(&it.world, SELLER));
    let forwarded = EventKind::Pledge(PledgeEvent::ProceedsForwarded {
        pledge: of,
        insurer: FUND,
        amount: Fen(1_291_800),
    });
    assert_eq!(it.events_of(sell(1, 300)).last(), Some(&forwarded));
    // 488 t bring 21,013.28 yuan for a claim of 21,000.
    it.play(sell(2, 188));
    assert_eq!(pledge(&it.world, DEFAULTED).state, PledgeState::Disposed);
    assert_eq!((available(&it.world, FUND), proceeds(&it.world)), (CLAIM, CLAIM));
    assert_eq!(available(&it.world, SELLER), money + 1_328);
    it.check_history();
}

#[test]
fn the_pledgor_repays_the_insurer_and_gets_the_collateral_back() {
    let mut it = Checked::new(taken_over());
    let events = events_as(&mut it, PLEDGOR, pay(2, 4, CLAIM));
    assert!(matches!(
        events[..],
        [
            EventKind::Pledge(PledgeEvent::ClaimPaid { .. }),
            EventKind::Pledge(PledgeEvent::ProceedsForwarded { amount: Fen(CLAIM), .. }),
            EventKind::Pledge(PledgeEvent::PledgeReleased { .. })
        ]
    ));
    assert_eq!((available(&it.world, FUND), proceeds(&it.world)), (CLAIM, CLAIM));
    assert_eq!(holding(&it.world, SELLER, cea()).pledged, Quantity(1_000));
}

#[test]
fn an_insurer_that_has_not_paid_receives_nothing_and_waives_nothing() {
    let mut world = insured();
    ok_as(&mut world, PLEDGOR, pay(2, 4, 7));
    assert_eq!((available(&world, FUND), proceeds(&world)), (CLAIM, 7));
    let expected = (Reason::NotCounterparty, "pledge_id");
    assert_rejected(&mut world, INSURER, waive(FUND, DEFAULTED), expected);
}

#[test]
fn a_bank_that_was_paid_no_longer_disposes_of_the_pledge() {
    let mut world = taken_over();
    let release = |quantity| PledgeCommand::Release { pledge: DEFAULTED, version: 4, quantity };
    for (actor, command) in [
        (PLEDGEE, Command::Pledge(release(None))),
        (PLEDGEE, Command::Pledge(release(Some(Quantity(1))))),
        (PLEDGEE, remove_insurer(DEFAULTED)),
        (INSURER, take_over(FUND, DEFAULTED, CLAIM)),
    ] {
        assert_rejected(&mut world, actor, command, (Reason::ClaimTakenOver, "pledge_id"));
    }
    let stranger = world.refused_as("bank/103", Command::Pledge(release(None)));
    assert_eq!(stranger.reason, Reason::NotCounterparty);
    ok_as(&mut world, PLEDGEE, crate::pledge::release(3, None));
}

#[test]
fn a_waiver_releases_all_collateral_once() {
    let mut it = Checked::new(taken_over());
    let registered = holding(&it.world, SELLER, cea()).registered.0;
    let events = events_as(&mut it, INSURER, waive(FUND, DEFAULTED));
    assert!(matches!(
        events[..],
        [EventKind::Pledge(PledgeEvent::PledgeReleased { left: Quantity(0), .. })]
    ));
    assert_eq!(holding(&it.world, SELLER, cea()).registered, Quantity(registered + 1_000));
    assert_eq!((available(&it.world, FUND), proceeds(&it.world)), (0, CLAIM));
    let expected = (Reason::PledgeNotActive, "pledge_id");
    assert_rejected(&mut it.world, INSURER, waive(FUND, DEFAULTED), expected);
    assert_rejected(&mut it.world, PLEDGOR, pay(2, 4, 1), expected);
}

#[test]
fn a_claim_needs_a_default_and_the_insurers_own_money_at_the_pledgee_bank() {
    let mut world = insured();
    for (pledge, reason) in [(ACTIVE, Reason::PledgeNotActive), (PledgeId(9), Reason::NotInsured)] {
        for command in [take_over(FUND, pledge, 0), waive(FUND, pledge)] {
            assert_rejected(&mut world, INSURER, command, (reason, "pledge_id"));
        }
    }
    for stranger in [PLEDGOR, PLEDGEE, OFFICER, "firm/55"] {
        let rejection = world.refused_as(stranger, take_over(FUND, DEFAULTED, CLAIM));
        assert_eq!(rejection.reason, Reason::NotCounterparty);
        let rejection = taken_over().refused_as(stranger, waive(FUND, DEFAULTED));
        assert_eq!(rejection.reason, Reason::NotCounterparty);
    }
    let elsewhere = Command::Deposit { account: FUND, bank: ABC, amount: Fen(CLAIM) };
    let mut world = world.after([withdraw(FUND, ICBC, Fen(1)), elsewhere]);
    let expected = (Reason::InsufficientCash, "amount_yuan");
    assert_rejected(&mut world, INSURER, take_over(FUND, DEFAULTED, CLAIM), expected);
}

#[test]
fn a_courts_stay_blocks_the_take_over_and_the_waiver() {
    for (world, command) in
        [(insured(), take_over(FUND, DEFAULTED, CLAIM)), (taken_over(), waive(FUND, DEFAULTED))]
    {
        let mut world = world.after([impose(FreezeTarget::Pledge { pledge: DEFAULTED })]);
        assert_rejected(&mut world, INSURER, command, (Reason::CourtStay, "pledge_id"));
    }
}

#[test]
fn an_insurer_cannot_close_its_account_while_it_holds_a_claim() {
    let mut world = taken_over();
    assert_rejected(&mut world, OFFICER, close(FUND, None), (Reason::AccountInUse, "account_id"));
    let (pledge, document) = (DEFAULTED, document());
    world.ok(Command::Pledge(PledgeCommand::ReleaseByCourt { pledge, version: 4, document }));
    world.ok(close(FUND, None));
}

/// Sells 100 t of collateral in trade 1, to which the pledgor then objects.
fn objected_sale(world: World) -> World {
    let world = world.after([enforce(), sell(1, 100)]).until(DayState::Final);
    world.after([object_on("2021-12-20", SELLER)])
}

#[test]
fn the_insurer_returns_its_share_of_a_reversed_sale() {
    let (world, reversal) = (objected_sale(taken_over()), reverse_trade("2021-12-20", 1));
    let mut spent = world.clone().after([withdraw(FUND, ICBC, Fen(1))]);
    assert_rejected(
        &mut spent,
        OFFICER,
        reversal.clone(),
        (Reason::InsufficientCash, "amount_yuan"),
    );
    let it = Checked::new(world).after([reversal]);
    assert_eq!((available(&it.world, FUND), proceeds(&it.world)), (0, CLAIM));
    let restored = pledge(&it.world, DEFAULTED);
    assert_eq!((restored.quantity.0, restored.proceeds.0), (1_000, 0));
}

#[test]
fn a_sale_is_final_once_the_insurer_has_paid_the_rest_of_the_claim() {
    let mut world = objected_sale(insured());
    ok_as(&mut world, INSURER, take_over(FUND, DEFAULTED, CLAIM - TRADE_FEN));
    assert_rejected(
        &mut world,
        OFFICER,
        reverse_trade("2021-12-20", 1),
        (Reason::ClaimTakenOver, "trade_number"),
    );
}
