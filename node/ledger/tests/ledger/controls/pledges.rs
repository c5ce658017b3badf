//! A pledgee's claim is bounded, margin calls rest on delivered volume, and collateral has a lowest
//! price.

use registry_ledger::{
    AuctionNotice, AuctionSide, Command, ControlsCommand, DayState, Fen, ParameterName as Name,
    PledgeCommand, PledgeId, PledgeOffer, PledgeState, Price, Quantity, Reason, Trade,
};

use super::{assert_accepted, assert_rejected, assert_rejects, document};
use crate::auctions::{announce, bid, notice};
use crate::fixture::*;
use crate::pledge::{self, active, after_maturity, offer, offered};

const PLEDGE: PledgeId = PledgeId(1);
pub(crate) const PRINCIPAL: i64 = 2_000_000;
pub(crate) const TOO_HIGH: (Reason, &str) = (Reason::ClaimExceeded, "claim_yuan");

fn offer_up_to(fen: i64) -> PledgeOffer {
    PledgeOffer { ceiling: Some(Fen(fen)), ..offer() }
}

pub(crate) fn set_ceiling(fen: i64) -> Command {
    let (ceiling, document) = (Fen(fen), document());
    Command::Controls(ControlsCommand::SetPledgeCeiling { pledge: PLEDGE, ceiling, document })
}

pub(crate) fn claim(fen: i64) -> Command {
    let (claim, evidence_sha256) = (Fen(fen), [9; 32]);
    Command::Pledge(PledgeCommand::Default { pledge: PLEDGE, version: 3, claim, evidence_sha256 })
}

#[test]
fn a_new_pledge_states_its_maximum_and_a_day_to_cure() {
    assert_rejects(
        pledge::settled(),
        PLEDGOR,
        offered(PledgeOffer { ceiling: None, ..offer() }),
        (Reason::FieldMissing, "max_secured_yuan"),
    );
    let mut hasty = offer_up_to(PRINCIPAL);
    hasty.terms.cure_period_ms = DAY_MS - 1;
    let expected = (Reason::OutOfRange, "terms.cure_period_ms");
    let mut it = assert_rejects(pledge::settled(), PLEDGOR, offered(hasty.clone()), expected);
    hasty.terms.cure_period_ms = DAY_MS;
    assert_accepted(&mut it, PLEDGOR, offered(hasty));
    assert_eq!(it.world.ledger.pledge_view(PLEDGE).unwrap().ceiling, Some(Fen(PRINCIPAL)));
}

#[test]
fn a_maximum_is_at_least_the_principal() {
    let mut it = Checked::new(pledge::settled());
    let expected = (Reason::OutOfRange, "max_secured_yuan");
    assert_rejected(&mut it, PLEDGOR, offered(offer_up_to(PRINCIPAL - 1)), expected);
}

#[test]
fn a_stated_maximum_bounds_the_claim() {
    let mut world = pledge::settled();
    ok_as(&mut world, PLEDGOR, offered(offer_up_to(9_000_000)));
    ok_as(&mut world, PLEDGEE, pledge::accept(1));
    let mut it = Checked::new(after_maturity(world.after([pledge::activate(2, "filing 1")])));
    assert_rejected(&mut it, PLEDGEE, claim(9_000_001), TOO_HIGH);
    assert_accepted(&mut it, PLEDGEE, claim(9_000_000));
}

/// A listed trade at 39.00, which is below the pledge's warning price of 40.00.
pub(crate) fn cheap(number: u64, tonnes: i64) -> Trade {
    Trade { price: Price(3_900), quantity: Quantity(tonnes), ..trade(number) }
}

fn is_called(it: &Checked) -> bool {
    it.world.ledger.pledge(PLEDGE).unwrap().state == PledgeState::MarginCall
}

#[test]
fn a_margin_call_needs_the_minimum_volume_of_a_final_day() {
    for (tonnes, expected) in [(999, false), (1_000, true)] {
        let it = Checked::new(active()).day("2021-12-17", &[cheap(1, tonnes)], DayState::Delivered);
        assert!(!is_called(&it));
        assert_eq!(is_called(&it.until(DayState::Final)), expected);
    }
    let it = Checked::new(active()).after([set(Name::MarginVolume, "1")]);
    assert!(is_called(&it.day("2021-12-17", &[cheap(1, 1)], DayState::Final)));
}

#[test]
fn a_failed_trade_sets_the_close_but_not_the_margin_price() {
    let fair = Trade { quantity: Quantity(1_000), ..trade(2) };
    let trades = [Trade { seller: POOR, ..cheap(1, 99_000) }, fair];
    let it = Checked::new(active())
        .day("2021-12-17", &trades, DayState::Delivered)
        .with_first_trade_failed();
    assert!(!is_called(&it));
    assert_eq!(it.world.ledger.instruments()[0].last_close, Price(3_904));
}

#[test]
fn a_changed_pledge_is_checked_against_the_margin_price() {
    let it = Checked::new(active());
    let it = it.day("2021-12-17", &[cheap(1, 1_000)], DayState::Final);
    let thin_rise = Trade { price: Price(4_200), ..cheap(1, 1) };
    let mut it = it.day("2021-12-20", &[thin_rise], DayState::Final);
    // 1,026 t at 39.00 are the first quantity that is worth 1,000 t at 40.00.
    for (tonnes, expected) in [(25, true), (1, false)] {
        let version = it.world.ledger.pledge(PLEDGE).unwrap().version;
        assert_accepted(&mut it, PLEDGOR, pledge::add(version, tonnes));
        assert_eq!(is_called(&it), expected);
    }
}

#[test]
fn added_collateral_cures_a_margin_call_whatever_the_age_of_the_margin_price() {
    for day in ["2021-12-27", "2021-12-28"] {
        let it = Checked::new(active());
        let mut it = it.day("2021-12-17", &[cheap(1, 1_000)], DayState::Final).on(day);
        assert_accepted(&mut it, PLEDGOR, pledge::add(4, 26));
        assert!(!is_called(&it), "{day}");
    }
}

#[test]
fn an_active_pledge_is_checked_against_a_margin_price_for_ten_days() {
    // The margin price of 39.00 is set before the pledge is active, so no call has been made.
    for (day, expected) in [("2021-12-27", true), ("2021-12-28", false)] {
        let mut world = pledge::settled();
        let time_to_live_ms = 14 * DAY_MS;
        ok_as(&mut world, PLEDGOR, offered(PledgeOffer { time_to_live_ms, ..offer() }));
        ok_as(&mut world, PLEDGEE, pledge::accept(1));
        let it = Checked::new(world).day("2021-12-17", &[cheap(1, 1_000)], DayState::Final);
        let it = it.on(day).after([pledge::activate(2, "filing 1")]);
        assert_eq!(is_called(&it), expected, "{day}");
    }
}

#[test]
fn collateral_is_not_auctioned_below_the_block_band() {
    let mut world = active().day("2021-12-17", &[], DayState::Final).on("2022-07-05");
    ok_as(&mut world, PLEDGEE, pledge::default(3));
    let (day, quantity) = (date("2022-07-05"), Quantity(500));
    let (side, lowest) = (AuctionSide::Buy, Price(1));
    let auction = AuctionNotice { date: day, side, applicant: BUYER, quantity, lowest, ..notice() };
    let world = world.after([pledge::enforce(4), open_day(day), announce(auction)]);
    let sell = |price| {
        let trade =
            traded_on(day, Trade { seller_bank: ICBC, quantity, price: Price(price), ..bid(1) });
        Command::Pledge(PledgeCommand::Sell { pledge: PLEDGE, date: day, trade })
    };
    // The previous close is 43.06, so the band starts at 30.14.
    for price in [1, 3_013] {
        let expected = (Reason::PriceLimit, "trade.price_yuan");
        let it = assert_rejects(world.clone(), OFFICER, sell(price), expected);
        assert_eq!(
            it.after([sell(3_014)]).world.ledger.pledge(PLEDGE).unwrap().proceeds,
            Fen(1_507_000)
        );
    }
}

fn decline(version: u32) -> Command {
    Command::Pledge(PledgeCommand::Decline { pledge: PLEDGE, version })
}

#[test]
fn declining_an_accepted_pledge_needs_two_officers() {
    let expected = (Reason::SecondOfficerNeeded, "");
    let it = assert_rejects(pledge::accepted(), OFFICER, decline(2), expected);
    let it = it.after([order_of_officers(decline(2))]);
    assert_eq!(it.world.ledger.pledge(PLEDGE).unwrap().state, PledgeState::Declined);
}

#[test]
fn the_bank_declines_its_accepted_pledge_alone_and_one_officer_declines_an_offer() {
    assert_accepted(&mut Checked::new(pledge::accepted()), PLEDGEE, decline(2));
    let mut world = pledge::settled();
    ok_as(&mut world, PLEDGOR, offered(offer()));
    assert_accepted(&mut Checked::new(world), OFFICER, decline(1));
}
