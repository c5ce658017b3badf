//! Allowances that were surrendered beyond the corrected emissions go back to their holder.

use registry_ledger::ObligationStatus::Met;
use registry_ledger::{Command, ControlsCommand, Quantity, Reason};

use super::punctuality::{apply, owing, status, surrendered};
use super::{assert_rejected, document};
use crate::compliance::{approve, correct};
use crate::fixture::*;
use crate::holder::{ask_help, give_help};

const TOO_MUCH: (Reason, &str) = (Reason::OutOfRange, "quantity_tco2e");

pub(crate) fn return_excess(surrender: u64, tonnes: i64) -> Command {
    let (quantity, document) = (Quantity(tonnes), document());
    Command::Controls(ControlsCommand::ReturnExcess { surrender, quantity, document })
}

#[test]
fn exactly_the_excess_goes_back_and_the_year_stays_met() {
    let mut it = Checked::new(surrendered()).on("2022-01-10");
    assert_rejected(&mut it, OFFICER, return_excess(1, 1), TOO_MUCH);
    it.play(correct(1, 100));
    assert_rejected(&mut it, OFFICER, return_excess(1, 901), TOO_MUCH);
    let mut it = it.after([return_excess(1, 899), return_excess(1, 1)]);
    assert_rejected(&mut it, OFFICER, return_excess(1, 1), TOO_MUCH);
    assert_eq!(holding(&it.world, SELLER, cea()).registered, Quantity(9_900));
    let known = it.world.ledger.instruments().into_iter().find(|known| known.code == cea());
    assert_eq!(known.unwrap().retired.surrendered, Quantity(100));
    assert_eq!(status(&it, "2022-03-01"), Met);
    it.check_history();
}

#[test]
fn a_helpers_allowances_go_back_to_the_helper_up_to_what_it_gave() {
    let help = [issue_of(BUYER, cea(), 100), ask_help(SELLER, BUYER), give_help(BUYER, 1)];
    let own = [approve(hubei(), 1), apply(900), approve(hubei(), 2), correct(1, 0)];
    let mut it = Checked::new(owing().after(help).after(own));
    assert_rejected(&mut it, OFFICER, return_excess(1, 101), TOO_MUCH);
    it.play(return_excess(1, 100));
    assert_eq!(holding(&it.world, BUYER, cea()).registered, Quantity(100));
}

#[test]
fn only_a_positive_part_of_an_approved_surrender_goes_back() {
    let before = [apply(500), approve(hubei(), 1), apply(500), correct(1, 0)];
    let mut it = Checked::new(owing().after(before));
    for surrender in [2, 3] {
        let expected = (Reason::NotSurrendered, "surrender_id");
        assert_rejected(&mut it, OFFICER, return_excess(surrender, 1), expected);
    }
    assert_rejected(&mut it, OFFICER, return_excess(1, 0), (Reason::NotPositive, "quantity_tco2e"));
}

#[test]
fn a_return_never_makes_a_punctual_firm_late() {
    let it = Checked::new(surrendered()).on("2022-01-10");
    let mut it = it.after([correct(1, 1_500), apply(500), approve(hubei(), 2), correct(2, 900)]);
    let expected = (Reason::DeadlineMissed, "surrender_id");
    assert_rejected(&mut it, OFFICER, return_excess(1, 101), expected);
    let it = it.after([return_excess(1, 100), return_excess(2, 500)]);
    assert_eq!(status(&it, "2022-03-01"), Met);
}
