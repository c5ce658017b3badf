//! The reversal of a sale of collateral restores the pledge. The claim is 21,000 yuan on 1,000 t,
//! and a sale of 488 t for 21,013.28 yuan pays it in full.

use registry_ledger::PledgeState::Enforcing;
use registry_ledger::{
    Command, DayState, Fen, FreezeTarget, PledgeCommand, PledgeId, PledgeState, Quantity, Reason,
};

use super::book;
use crate::controls::{assert_accepted, reverse_trade};
use crate::fixture::*;
use crate::holder::pay;
use crate::pledge::{CLAIM, enforcing, pledge, release, sale, sell};

const DAY: &str = "2022-10-12";

/// Sells collateral in trade 1, to which the pledgor then objects.
pub(crate) fn sold<T: Plays>(it: T, tonnes: i64) -> T {
    it.after([sell(sale(1, tonnes))]).until(DayState::Final).after([object_on(DAY, SELLER)])
}

pub(crate) fn reversal() -> Command {
    reverse_trade(DAY, 1)
}

/// The pledge's state, its tonnes and its unpaid fen.
pub(crate) fn standing(it: &Checked) -> (PledgeState, i64, i64) {
    let pledge = pledge(&it.world);
    (pledge.state, pledge.quantity.0, pledge.claim.0 - pledge.proceeds.0)
}

#[test]
fn the_bank_returns_its_share_and_gets_all_collateral_back() {
    let cases = [
        (100, "102 Proceeds -430600, 2@102 Available 430600", 100),
        (488, "1@102 Available -1328, 102 Proceeds -2100000, 2@102 Available 2101328", 1_000),
    ];
    for (tonnes, money, pledged) in cases {
        let mut it = sold(Checked::new(enforcing()), tonnes);
        let events = it.recorded(reversal());
        assert_eq!(kinds(&events), [187, 231]);
        assert_eq!(
            postings_text(&events[0]),
            format!("2 PendingIn -{tonnes}, 1 Registered {tonnes}, {money}")
        );
        assert_eq!(
            postings_text(&events[1]),
            format!("1 Registered -{pledged}, 1 Pledged {pledged}")
        );
        assert_eq!((standing(&it), pledge(&it.world).version), ((Enforcing, 1_000, CLAIM), 7));
        it.check_history();
    }
}

#[test]
fn a_released_pledge_owes_only_the_share_again() {
    for (actor, ending) in [(PLEDGEE, release(6, None)), (PLEDGOR, pay(1, 6, CLAIM - TRADE_FEN))] {
        let mut it = sold(Checked::new(enforcing()), 100).after([deposit(SELLER, CLAIM)]);
        assert_accepted(&mut it, actor, ending);
        assert_eq!(standing(&it.after([reversal()])), (Enforcing, 100, TRADE_FEN));
    }
}

#[test]
fn proceeds_that_the_bank_has_taken_must_come_back_first() {
    let mut it = sold(Checked::new(enforcing()), 100);
    let taking = Command::Pledge(PledgeCommand::TakeProceeds { bank: ICBC, amount: Fen(1) });
    let refund = book(&mut it, taking);
    assert_eq!(why(&it.refused(reversal())), (Reason::InsufficientCash, "trade_number"));
    // The bank really held less until it returned the money, so this reversal is not backdated.
    let mut it = it.later(DAY_MS);
    let events = it.recorded(refund);
    assert_eq!(kinds(&events), [170]);
    assert_eq!(postings_text(&events[0]), "102 Proceeds 1, 102 Withdrawn -1");
    it.play(reversal());
}

#[test]
fn a_stay_or_missing_collateral_prevents_the_reversal() {
    let cases = [
        (100, impose(FreezeTarget::Pledge { pledge: PledgeId(1) }), Reason::CourtStay),
        (488, to_trading(SELLER, Quantity(1)), Reason::InsufficientHolding),
    ];
    for (tonnes, obstacle, reason) in cases {
        assert_eq!(sold(enforcing(), tonnes).after([obstacle]).refused(reversal()).reason, reason);
    }
}
