//! Offsets: reductions that another registry keeps count once, and only when it has cancelled
//! them.

use registry_ledger::history::Source as _;
use registry_ledger::journal::Subject;
use registry_ledger::{
    AccountId, Command, EntryFilter, InstructionKind, MarketReceipt, Offset, OffsetCommand,
    OffsetItem, OffsetRefusal, ParameterName as Name, Quantity, Reason, Scope, SurrenderState,
};

use crate::compliance::{apply, approve, correct, decline, record};
use crate::fixture::*;
use crate::opening;

/// 100 t for firm 1, of a project whose owner has no account.
pub(crate) fn item() -> OffsetItem {
    OffsetItem {
        reference: "F-1".to_owned(),
        account: SELLER,
        uscc: credit_code(1),
        project: "P-7".to_owned(),
        project_name: "sea wind".to_owned(),
        project_type: "wind".to_owned(),
        owner_uscc: credit_code(6),
        registered_on: date("2024-01-22"),
        quantity: Quantity(100),
    }
}

pub(crate) fn receive(item: OffsetItem) -> Command {
    Command::Offset(OffsetCommand::Receive(Box::new(item)))
}

fn changed(change: fn(&mut OffsetItem)) -> Command {
    let mut item = item();
    change(&mut item);
    receive(item)
}

pub(crate) fn offset_for(account: AccountId, of: u32, tonnes: i64) -> Command {
    let (year, quantity) = (year(of), Quantity(tonnes));
    Command::Offset(OffsetCommand::Surrender { account, year, offset: 1, quantity })
}

fn offset(tonnes: i64) -> Command {
    offset_for(SELLER, 2025, tonnes)
}

pub(crate) fn release(account: AccountId, tonnes: i64) -> Command {
    Command::Offset(OffsetCommand::Release { account, offset: 1, quantity: Quantity(tonnes) })
}

pub(crate) fn answer(instruction: u64, is_refused: bool, text: &str) -> Command {
    Command::Offset(OffsetCommand::Answer { instruction, is_refused, answer: text.to_owned() })
}

fn done(instruction: u64) -> Command {
    answer(instruction, false, "done")
}

/// Firm 1 owes 1,200 t for 2025, of which 60 t may be reductions.
pub(crate) fn bridged() -> World {
    market().on("2026-12-24").after([set(Name::CcerBridge, "on"), record(SELLER, 2025, 1_200)])
}

fn received() -> World {
    bridged().after([receive(item())])
}

/// Instruction 1 is to cancel 40 t.
fn confirming() -> World {
    received().after([offset(40), approve(hubei(), 1)])
}

fn the_offset(world: &World) -> Offset {
    world.ledger.offsets_after(EntryFilter::default(), 0, 1)[0].clone()
}

/// Left, used, and what the firm still owes.
fn figures(world: &World) -> [i64; 3] {
    let owed = world.ledger.obligation(SELLER, year(2025), None).unwrap().shortfall();
    [the_offset(world).left.0, the_offset(world).used.0, owed.0]
}

fn state(world: &World) -> SurrenderState {
    world.ledger.surrenders_after(EntryFilter::default(), 0, 1)[0].state
}

fn open(world: &World) -> Vec<(u32, InstructionKind, i64)> {
    world.ledger.open_instructions(0).map(|it| (it.part, it.kind, it.quantity.0)).collect()
}

pub(crate) const ROWS: &[Row] = &[
    (Reason::SwitchedOff, "", || (market(), receive(item()))),
    (Reason::SwitchedOff, "", || (received().after([set(Name::CcerBridge, "off")]), offset(1))),
    (Reason::FieldMissing, "item.reference", || (bridged(), changed(|it| it.reference.clear()))),
    (Reason::TooLong, "item.project", || (bridged(), changed(|it| it.project = "p".repeat(201)))),
    (Reason::NotPositive, "item.quantity_tco2e", || (bridged(), changed(|it| it.quantity.0 = 0))),
    (Reason::OffsetConflict, "item.reference", || (received(), changed(|it| it.quantity.0 = 99))),
    (Reason::UnknownOffset, "offset_id", || (bridged(), offset(1))),
    (Reason::UnknownOffset, "offset_id", || (received(), offset_for(BUYER, 2025, 1))),
    (Reason::UnknownOffset, "offset_id", || (received(), release(BUYER, 1))),
    (Reason::UnknownAccount, "account_id", || (received(), release(NOBODY, 1))),
    (Reason::NotPositive, "quantity_tco2e", || (received(), offset(-1))),
    (Reason::NotPositive, "quantity_tco2e", || (received(), release(SELLER, 0))),
    (Reason::InsufficientHolding, "quantity_tco2e", || (confirming(), release(SELLER, 61))),
    (Reason::NoObligation, "year", || (received(), offset_for(SELLER, 2026, 1))),
    (Reason::CcerShare, "quantity_tco2e", || (confirming(), offset(21))),
    (Reason::CcerShare, "surrender_id", || {
        (confirming().after([offset(20), correct(1, 1_199)]), approve(hubei(), 2))
    }),
    (Reason::OverSurrender, "quantity_tco2e", || {
        let vintage = code("CEA-2025");
        (
            confirming().after([issue_of(SELLER, vintage, 1_200)]),
            apply(SELLER, 2025, vintage, 1_161),
        )
    }),
    (Reason::OffsetNotEligible, "offset_id", || {
        (bridged().after([changed(|it| it.registered_on = date("2024-01-21"))]), offset(1))
    }),
    (Reason::OffsetNotEligible, "offset_id", || (received().after([open_account(6)]), offset(1))),
    (Reason::SurrenderClosed, "surrender_id", || (confirming(), approve(hubei(), 1))),
    (Reason::SurrenderClosed, "surrender_id", || (confirming(), decline(hubei(), 1))),
    (Reason::UnknownSurrender, "surrender_id", || {
        (received().after([offset(1)]), approve(shanghai(), 1))
    }),
    (Reason::UnknownOffset, "instruction_id", || (confirming(), done(2))),
    (Reason::FieldMissing, "answer", || (confirming(), answer(1, true, ""))),
    (Reason::OffsetConflict, "refused", || (confirming().after([done(1)]), answer(1, true, "no"))),
    (Reason::OffsetConflict, "refused", || (confirming().after([answer(1, true, "no")]), done(1))),
    (Reason::NotIssuedHere, "instrument", || (bridged(), issue_of(SELLER, ccer(), 1))),
    (Reason::NotIssuedHere, "accounts[0].holdings[0].instrument", || {
        let mut books = opening::books(7);
        books.holdings[0].instrument = ccer();
        (bridged(), opening::load(vec![books]))
    }),
    (Reason::SecondPersonNeeded, "account_id", || {
        (received().after([set_limits(SELLER, Some(allowance(9, 0)))]), offset(10))
    }),
];

#[test]
fn an_obligation_falls_when_the_other_registry_has_cancelled_and_not_before() {
    let mut it = Checked::new(bridged()).after([freeze(SELLER), receive(item())]);
    let steps = [
        (offset(40), SurrenderState::Pending, [60, 0, 1_200], vec![]),
        (
            approve(hubei(), 1),
            SurrenderState::Confirming,
            [60, 0, 1_200],
            vec![(1, InstructionKind::Cancel, 40)],
        ),
        (done(1), SurrenderState::Approved, [60, 40, 1_160], vec![]),
        (
            release(SELLER, 60),
            SurrenderState::Approved,
            [0, 40, 1_160],
            vec![(2, InstructionKind::Release, 60)],
        ),
        (done(2), SurrenderState::Approved, [0, 40, 1_160], vec![]),
    ];
    for (command, stands, tonnes, instructions) in steps {
        it.play(command);
        let world = &it.world;
        assert_eq!((state(world), figures(world), open(world)), (stands, tonnes, instructions));
        assert_eq!(holding(world, SELLER, ccer()).total(), Some(Quantity(0)));
    }
}

#[test]
fn what_province_or_other_registry_refuses_is_not_left_again_and_frees_the_share() {
    let mut declined = Checked::new(received()).after([offset(40), decline(hubei(), 1)]);
    assert_eq!(open(&declined.world), [(1, InstructionKind::Release, 40)]);
    declined.play(done(1));
    let refused = Checked::new(confirming()).after([answer(1, true, "seized")]);
    for (mut it, reason) in [(declined, "wrong year"), (refused, "seized")] {
        assert_eq!(state(&it.world), SurrenderState::Declined);
        assert_eq!(figures(&it.world), [60, 0, 1_200]);
        let surrenders = it.world.ledger.surrenders_after(EntryFilter::default(), 0, 1);
        assert_eq!(surrenders[0].reason, reason);
        it.play(offset(60));
    }
}

#[test]
fn a_message_that_comes_again_makes_no_event_also_with_the_bridge_off() {
    let mut it = Checked::new(confirming()).after([set(Name::CcerBridge, "off"), done(1)]);
    assert_eq!(it.events_of(answer(1, false, "in other words")), []);
    assert_eq!(it.events_of(receive(item())), []);
    let offset = the_offset(&it.world);
    assert_eq!(of_market(it.play(receive(item()))), MarketReceipt::Offset { offset });
    assert_eq!(figures(&it.world), [60, 40, 1_160]);
    it.play(release(SELLER, 1));
}

#[test]
fn an_item_that_can_never_be_used_is_released_at_once_and_for_good() {
    let rows = [
        (changed(|it| it.account = NOBODY), OffsetRefusal::NotBound),
        (changed(|it| it.uscc = credit_code(2)), OffsetRefusal::NotBound),
        (changed(|it| it.uscc = "no code".to_owned()), OffsetRefusal::NotBound),
        (changed(|it| (it.account, it.uscc) = (FUND, credit_code(5))), OffsetRefusal::NotBound),
        (changed(|it| it.owner_uscc = credit_code(3)), OffsetRefusal::EmittersProject),
    ];
    for (command, refusal) in rows {
        let mut it = Checked::new(bridged());
        let before = it.end().event;
        assert_eq!(it.events_of(command.clone()).len(), 2);
        assert_eq!(it.events_of(command), []);
        assert_eq!(the_offset(&it.world).refusal, Some(refusal));
        assert_eq!(open(&it.world), [(1, InstructionKind::Release, 100)]);
        it.play(done(1));
        assert_eq!(figures(&it.world), [0, 0, 1_200]);

        let is_told = refusal == OffsetRefusal::EmittersProject;
        let told = it.about(Subject::Account(SELLER), before, 9).unwrap();
        let own = EntryFilter { account: Some(SELLER), province: None };
        let listed = it.world.ledger.offsets_after(own, 0, 9).len();
        assert_eq!((told.len(), listed), if is_told { (3, 1) } else { (0, 0) });
        let reason = if is_told { Reason::InsufficientHolding } else { Reason::UnknownOffset };
        assert_eq!(it.refused(offset(1)).reason, reason);
    }
}

#[test]
fn an_owners_code_must_be_one_and_an_institutions_project_is_taken() {
    let refused = bridged().refused(changed(|it| it.owner_uscc.push('0')));
    assert_eq!(refused.field, "item.owner_uscc");
    bridged().after([changed(|it| it.owner_uscc = credit_code(5)), offset(60)]);
}

#[test]
fn old_reductions_serve_through_their_last_day() {
    let ready = market().on("2024-12-31").after([set(Name::CcerBridge, "on")]);
    let ready = ready.after([record(SELLER, 2023, 1_000)]);
    let apply = offset_for(SELLER, 2023, 1);
    let old = ready.clone().after([changed(|it| it.registered_on = date("2017-03-13"))]);
    let old = old.later(8 * HOUR_MS - 1).after([apply.clone()]);
    assert_eq!(old.later(1).refused(apply.clone()).reason, Reason::OffsetNotEligible);

    let new = ready.after([changed(|it| it.registered_on = date("2017-03-14"))]);
    let mut new = new.on("2025-01-01").after([apply.clone()]);
    new.ok(set_for(Name::CcerRegisteredFrom, Scope::Year(year(2023)), "2017-03-15", None));
    assert_eq!(new.refused(apply).reason, Reason::OffsetNotEligible);
}

#[test]
fn what_was_cancelled_counts_whatever_has_changed_and_as_of_its_application() {
    let changes = [correct(1, 40), set(Name::CcerShare, "0"), open_account(6), done(1)];
    let it = Checked::new(confirming()).on("2027-01-05").after(changes);
    assert_eq!(figures(&it.world), [60, 40, 0]);
    let standing = it.world.ledger.year_standing(SELLER, year(2025), None).unwrap();
    assert_eq!(standing.in_time, Quantity(40));
}

#[test]
fn reductions_that_were_issued_here_stay_usable_under_the_same_share() {
    let world = market().on("2026-12-24").after([issue_of(SELLER, ccer(), 100)]);
    let world = world.after([set(Name::CcerBridge, "on"), record(SELLER, 2025, 1_200)]);
    let mut it = Checked::new(world).after([receive(item()), offset(40), approve(hubei(), 1)]);
    assert_eq!(it.refused(apply(SELLER, 2025, ccer(), 21)).reason, Reason::CcerShare);
    let mut it = it.after([apply(SELLER, 2025, ccer(), 20), approve(hubei(), 2), done(1)]);
    assert_eq!(it.refused(offset(1)).reason, Reason::CcerShare);
    assert_eq!(figures(&it.world), [60, 40, 1_140]);
    assert_eq!(holding(&it.world, SELLER, ccer()).registered, Quantity(80));
}

#[test]
fn two_people_apply_beyond_the_limits_and_offsets_keep_an_account_open() {
    let limited = received().after([set_limits(SELLER, Some(allowance(0, 0)))]);
    assert_eq!(figures(&limited.after([order(SELLER, offset(10))]))[0], 90);

    let own = changed(|it| (it.account, it.uscc) = (POOR, credit_code(3)));
    let mut it = Checked::new(bridged()).after([assign(POOR, hubei()), own]);
    assert_eq!(it.refused(close(POOR, None)).reason, Reason::AccountInUse);
    let mut it = it.after([release(POOR, 100), close(POOR, None), done(1)]);
    let late =
        changed(|it| (it.reference, it.account, it.uscc) = ("F-2".into(), POOR, credit_code(3)));
    let MarketReceipt::Offset { offset } = of_market(it.play(late)) else { panic!("no offset") };
    assert_eq!(offset.refusal, Some(OffsetRefusal::NotBound));
}

#[test]
fn a_reference_that_is_only_written_differently_is_not_received_twice() {
    let again = receive(OffsetItem { reference: "ｆ - 1".to_owned(), ..item() });
    let mut world = received();

    assert_eq!(world.refused(again).reason, Reason::OffsetConflict);
    world.ok(receive(item()));
}

#[test]
fn the_last_refused_cancellation_is_the_latest_by_the_time_of_its_answer() {
    let approved = (1..=3).flat_map(|surrender| [offset(10), approve(hubei(), surrender)]);
    // Instructions 1 to 3 cancel, and instruction 4 releases.
    let mut world = received().after(approved).after([release(SELLER, 5)]);
    let refuse = |instruction| answer(instruction, true, "seized");
    for (answer, expected) in
        [(done(3), None), (refuse(2), Some(2)), (refuse(1), Some(1)), (refuse(4), Some(1))]
    {
        world = world.later(1).after([answer]);
        for ledger in [&reloaded(&mut world), &world.ledger] {
            assert_eq!(ledger.last_refused_cancellation().map(|it| it.number), expected);
        }
    }
}
