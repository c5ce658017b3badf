//! One person within the limits, two beyond them.

use super::stories::*;
use super::{forged, sound};
use crate::tests::fixture::*;
use crate::tests::pledges;
use crate::{EventKind, ParameterName};

const NEEDS_TWO: &str = "expected SecondPerson";

#[test]
fn every_deed_keeps_to_the_limits_unless_it_is_an_order() {
    for mut deed in every_deed() {
        let (account, (tonnes, fen)) = (deed.account, deed.commits);
        let too_low = limited(account, Some(((tonnes - 1).max(0), (fen - 1).max(0))));
        sound(&deed.after(limited(account, Some(deed.commits))));
        forged(&deed.after(too_low.clone()), NEEDS_TWO);

        let checker = deed.entry.actor;
        let firm = checker.trim_end_matches("-a");
        deed.entry = deed.entry.by_two(firm, checker);
        sound(&deed.after(too_low.clone()));

        deed.entry = deed.entry.by_two(MAKER, OFFICER);
        let is_open_to_officers =
            ["SurrenderApplied", "UnitsCancelled", "WithdrawalRequested"].contains(&deed.kind());
        let by_officers = judged(&story(8, &deed.after(too_low)));
        assert_eq!(by_officers.is_ok(), is_open_to_officers, "{}", deed.kind());
    }
}

#[test]
fn a_day_counts_all_who_act_alone_and_no_order() {
    let limits = |tonnes| limited(SELLER, Some((tonnes, 100)));
    let used = || cancelled(1, 60);
    let by_officer = |tonnes| surrendered(1, tonnes).by(OFFICER);
    sound(&[limits(100), used(), by_officer(40), withdrawn(1, 100)]);
    forged(&[limits(100), used(), by_officer(41)], NEEDS_TWO);
    forged(&[limits(100), used(), by_officer(41), withdrawn(1, 1)], "found WithdrawalRequested");
    forged(&[limits(100), withdrawn(1, 60), withdrawn(2, 41)], NEEDS_TWO);

    sound(&[limits(100), used().by_two(B, A), by_officer(100)]);
    sound(&[limits(100), cancelled(1, 500).by_two(B, A), by_officer(100)]);
    forged(&[limits(100), used(), cancelled(2, 500).by_two(B, A), by_officer(41)], NEEDS_TWO);

    sound(&[limits(100), used(), by_officer(100).later(NEXT_DAY_MS)]);
    sound(&[used(), limits(100), by_officer(100)]);
    sound(&[limits(100), used(), limited(SELLER, None), limits(100), by_officer(100)]);
    forged(&[limits(100), used(), limits(120), by_officer(61)], NEEDS_TWO);
    sound(&[limits(100), used(), limits(10), withdrawn(1, 100)]);
}

#[test]
fn the_parameter_leaves_nothing_to_one_person_without_limits() {
    let on = || switched(1, ParameterName::SecondPerson, "on");
    forged(&[on(), withdrawn(1, 1)], NEEDS_TWO);
    sound(&[on(), withdrawn(1, 1).by_two(B, A)]);
    sound(&[on(), limited(SELLER, Some((0, 1))), withdrawn(1, 1)]);
    sound(&[on(), switched(2, ParameterName::SecondPerson, "off"), withdrawn(1, 1)]);
    forged_under(7, &[on()], "version 8");
}

#[test]
fn no_officer_alone_cancels_since_the_eighth_version() {
    let by_officer = [cancelled(1, 1).by(OFFICER)];
    judged(&story(7, &by_officer)).expect("right before");
    forged(&by_officer, NEEDS_TWO);
    forged_under(7, &[cancelled(1, 1).by_two(MAKER, OFFICER)], "event before an approval");
}

#[test]
fn an_order_has_two_of_one_kind() {
    let rows = [
        (A, OFFICER, "checker of the operation: expected firm/1"),
        (MAKER, A, "checker of the operation: expected an officer"),
        ("firm/2-a", A, "maker of the operation: expected firm/1"),
        ("firm/11-a", A, "maker of the operation: expected firm/1"),
        (A, "firm/2", "checker of the operation: expected firm/1"),
        (A, A, "someone other than firm/1-a"),
    ];
    for (maker, checker, what) in rows {
        forged(&[withdrawn(1, 1).by_two(maker, checker)], what);
    }
}

#[test]
fn two_officers_set_limits() {
    let limits = || limited(SELLER, Some((1, 1)));
    forged(&[limits().by(OFFICER)], "expected Approval");
    forged(&[limits().by_two(B, A)], "an officer");
    forged(&[limited(SELLER, Some((1, -1)))], "0 or more");
    forged(&[limited(99, None)], "one of the 5 accounts");
    forged_under(7, &[limits()], "version 8");
}

#[test]
fn representatives_act_for_their_own_firm_since_the_eighth_version() {
    let (seller, buyer, reason) = (SELLER, BUYER, String::new());
    let no_repo = EventKind::RepoDeclined { repo: 1, seller, buyer, reason };
    let no_pledge = EventKind::PledgeDeclined { parties: pledges::parties() };
    sound(&[repo_offered(BUYER), alone("firm/2-b", (no_repo, vec![]))]);
    sound(&[pledge_offered(), alone(B, (no_pledge, pledges::back(100)))]);
    for entry in [pledge_offered(), repo_offered(BUYER), help_asked(LOADED)] {
        forged_under(7, std::slice::from_ref(&entry), "found firm/1-a");
        for stranger in ["firm/2-a", "firm/1-", "bank/1-a"] {
            forged(&[entry.clone().by(stranger)], "expected firm/1");
        }
    }
}

#[test]
fn a_firm_declines_only_its_own_orders() {
    let before = story(8, &[]);
    let made = before.iter().filter(|step| step.event.what.name() == "Proposed").count();
    let proposal = made as u64 + 1;
    let declined = |maker, decliner| -> [Entry; 2] {
        let no = EventKind::Declined { proposal, reason: "no".to_owned() };
        [alone(maker, (proposal_of(proposal), vec![])), alone(decliner, (no, vec![]))]
    };
    for (maker, decliner) in [(A, B), (A, OFFICER), (MAKER, A), ("exchange/sh", OFFICER)] {
        sound(&declined(maker, decliner));
    }
    for maker in ["firm/2-a", "province/42"] {
        forged(&declined(maker, A), "expected firm/1 or an officer");
    }
}
