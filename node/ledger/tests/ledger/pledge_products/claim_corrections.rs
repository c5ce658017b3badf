//! A bank corrects its claim. The principal is 20,000 yuan.

use registry_ledger::{Command, Fen, PledgeCommand, PledgeId, PledgeState, Reason};

use super::{ACTIVE, DEFAULTED, INSURER, assert_rejected, insured, pledge, take_over, taken_over};
use crate::controls::document;
use crate::fixture::*;
use crate::freeze::freeze_pledge;
use crate::holder::pay;
use crate::pledge::{CLAIM, enforcing};

fn correct(pledge: PledgeId, fen: i64) -> Command {
    let (claim, evidence_sha256) = (Fen(fen), [9; 32]);
    Command::Pledge(PledgeCommand::CorrectClaim { pledge, version: 3, claim, evidence_sha256 })
}

#[test]
fn only_the_unpaid_bank_corrects_a_claim_between_the_proceeds_and_the_ceiling() {
    let mut world = insured();
    ok_as(&mut world, PLEDGOR, pay(2, 4, 500));
    for (actor, id, fen, expected) in [
        (PLEDGOR, DEFAULTED, 501, (Reason::NotCounterparty, "pledge_id")),
        ("bank/103", DEFAULTED, 501, (Reason::NotCounterparty, "pledge_id")),
        (PLEDGEE, ACTIVE, 501, (Reason::PledgeNotActive, "pledge_id")),
        (PLEDGEE, DEFAULTED, 500, (Reason::OutOfRange, "claim_yuan")),
        (PLEDGEE, DEFAULTED, CLAIM, (Reason::OutOfRange, "claim_yuan")),
        (PLEDGEE, DEFAULTED, 4_000_001, (Reason::ClaimExceeded, "claim_yuan")),
    ] {
        assert_rejected(&mut world, actor, correct(id, fen), expected);
    }
    for fen in [501, 4_000_000] {
        ok_as(&mut world, PLEDGEE, correct(DEFAULTED, fen));
        assert_eq!(pledge(&restarted(&mut world), DEFAULTED).claim, Fen(fen));
    }
    let refused = taken_over().refused_as(PLEDGEE, correct(DEFAULTED, 501));
    assert_eq!(refused.reason, Reason::ClaimTakenOver);
}

#[test]
fn a_correction_ends_an_enforcement_even_under_a_stay() {
    let (mut world, id) = (enforcing(), PledgeId(1));
    freeze_pledge(&mut world);
    ok_as(&mut world, PLEDGEE, correct(id, CLAIM + 1));
    let corrected = pledge(&world, id);
    assert_eq!((corrected.state, corrected.stays), (PledgeState::Defaulted, 1));
}

#[test]
fn a_low_claim_is_paid_off_only_after_officers_confirm_it() {
    let limits = [SELLER, FUND].map(|it| set_limits(it, Some(allowance(0, CLAIM))));
    let mut world = insured().after(limits);
    ok_as(&mut world, PLEDGEE, correct(DEFAULTED, 1_999_999));

    ok_as(&mut world, PLEDGOR, pay(2, 4, 1_999_998));
    let too_early = (Reason::PledgeNotActive, "pledge_id");
    assert_rejected(&mut world, PLEDGOR, pay(2, 4, 1), too_early);
    assert_rejected(&mut world, INSURER, take_over(FUND, DEFAULTED, 1), too_early);

    let mut the_debt = world.clone();
    ok_as(&mut the_debt, PLEDGEE, correct(DEFAULTED, 2_000_000));
    ok_as(&mut the_debt, PLEDGOR, pay(2, 4, 2));
    world.ok(Command::Pledge(PledgeCommand::Enforce {
        pledge: DEFAULTED,
        version: pledge(&world, DEFAULTED).version,
        document: document(),
    }));
    ok_as(&mut world, PLEDGOR, pay(2, 4, 1));
    assert_eq!(pledge(&world, DEFAULTED).state, PledgeState::Released);
}

#[test]
fn a_correction_is_golden() {
    let mut world = insured();
    happened(&mut world);
    ok_as(&mut world, PLEDGEE, correct(DEFAULTED, 7));
    let golden = format!("f1 02 01 66 0e {} 00", "09".repeat(32));
    assert_event_bytes(&world.ledger.take_events()[0].bytes, PLEDGEE, &golden);
}
