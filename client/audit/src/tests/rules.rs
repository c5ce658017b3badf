//! Versions of the rules: what was right before a version is wrong after it, and an
//! audit does not judge by rules that it does not know.

use super::super::cluster::RULES_KNOWN;
use super::super::*;
use super::compliance::{allocated, applied, carried, recalled};
use super::dated_parameters::frozen;
use crate::tests::fixture::*;

/// What happens on the day after the last usable one.
fn the_day_after(steps: Vec<Step>, change: Change) -> Vec<Step> {
    after(steps, &[officer((usable_until(DAY), vec![])), next_day(officer(change))])
}

#[test]
fn a_last_day_binds_surrenders_and_carry_overs_since_the_second_version() {
    for change in [applied(1, 2020, cea(), 600), carried(1, 1, 400)] {
        audit(&the_day_after(year(), change.clone())).expect("right under the first rules");
        caught("too late", &the_day_after(activated(year(), 2), change), "last usable day");
    }
    // Before it is over, and decided before the new rules.
    let mut in_time = activated(year(), 2);
    let until = usable_until(20_301_231);
    add_entry(&mut in_time, OFFICER, until, vec![], 0);
    let (what, postings) = applied(1, 2020, cea(), 600);
    add_entry(&mut in_time, OFFICER, what, postings, NEXT_DAY_MS);
    audit(&in_time).expect("in time");
    let before = the_day_after(year(), applied(1, 2020, cea(), 600));
    audit(&activated(before, 2)).expect("what was decided stands");
}

#[test]
fn versions_follow_each_other_and_unknown_ones_are_not_judged() {
    caught("left out", &activated(year(), 3), "version of the rules that is activated");
    caught("twice", &activated(activated(year(), 2), 2), "version of the rules that is activated");
    let later = life_under(RULES_KNOWN + 1);
    caught("later than this audit", &later, "use a newer release");
}

#[test]
fn events_have_a_salt_since_the_fifth_version() {
    let salted: Vec<_> = life_under(5).iter().map(|step| step.event.salt.is_some()).collect();
    let (rest, last) = salted.split_at(salted.len() - 2);
    assert!(!rest.contains(&true) && !last.contains(&false), "the activation and its approval");
    audit(&life_under(5)).expect("as the rules say");
    for place in [rest.len() - 1, rest.len(), rest.len() + 1] {
        let mut steps = life_under(5);
        let salt = &mut steps[place].event.salt;
        *salt = if salt.is_some() { None } else { Some([1; 16]) };
        caught("too early or too late", &steps, "whether the event has a salt");
    }
}

fn left(steps: Vec<Step>, city: &str) -> Vec<Step> {
    by_maker_and_checker(
        steps,
        OPERATORS,
        cluster_changed(ClusterChange::CityLeft, 0, city, "change 7"),
    )
}

fn returning(steps: Vec<Step>) -> Vec<Step> {
    by_maker_and_checker(
        steps,
        OPERATORS,
        cluster_changed(ClusterChange::CityReturning, 0, "shanghai", "change 8"),
    )
}

fn confirmed(mut steps: Vec<Step>, city: &str) -> Vec<Step> {
    add_entry(
        &mut steps,
        "node/21",
        cluster_changed(ClusterChange::VotersConfirmed, 0, city, ""),
        vec![],
        0,
    );
    steps
}

fn seated(mut steps: Vec<Step>, city: &str) -> Vec<Step> {
    let seated = cluster_changed(ClusterChange::NodeSeated, 14, city, "replaces node 12");
    add_entry(&mut steps, "operator/1", seated, vec![], 0);
    steps
}

/// Shanghai, confirmed.
fn out(version: u32) -> Vec<Step> {
    confirmed(left(life_under(version), "shanghai"), "")
}

#[test]
fn a_return_is_taken_back_since_the_third_version() {
    let taken_back = |version| left(returning(out(version)), "shanghai");
    for version in [1, 2] {
        caught(
            "waits for ever",
            &taken_back(version),
            "city that is out of the quorum: expected none",
        );
        audit(&confirmed(returning(out(version)), "shanghai")).expect("it returns");
    }
    audit(&confirmed(returning(confirmed(taken_back(3), "")), "shanghai")).expect("another time");
    let back = "city that is rejoining the quorum";
    caught("it did not return", &confirmed(taken_back(3), "shanghai"), back);
    caught("it did", &confirmed(returning(out(3)), ""), back);
    caught("twice", &returning(returning(out(3))), back);
    caught("out already", &left(out(3), "shanghai"), "city that is out");
    caught("the other one", &left(returning(out(3)), "wuhan"), "city that is out");
    caught("another returns", &confirmed(returning(out(3)), "wuhan"), back);
}

#[test]
fn a_city_that_is_out_promotes_learners_since_the_third_version() {
    for version in [1, 2] {
        audit(&seated(out(version), "wuhan")).expect("a city in the quorum");
        caught("out", &seated(out(version), "shanghai"), "whose nodes can become voters");
    }
    audit(&confirmed(returning(seated(out(3), "shanghai")), "shanghai")).expect("then it returns");
    caught("returning", &seated(returning(out(3)), "shanghai"), "whose nodes can become voters");
}

#[test]
fn a_frozen_province_allocates_nothing_since_the_fourth_version() {
    let frozen = |version| under(version, &[frozen(POOR)]);
    let then = |steps, change| after_changes(steps, &[change]);
    audit(&then(frozen(3), allocated(1, HUBEI, 10))).expect("right before");
    caught("frozen", &then(frozen(4), allocated(1, HUBEI, 10)), "account 3 is frozen");
    audit(&then(frozen(4), recalled(1, 10))).expect("a recall is by right");
}

#[test]
fn the_time_for_top_ups_waits_for_a_suspended_day_since_the_fourth_version() {
    // Longer than top-ups take on this day.
    const LATER_MS: i64 = 10_000;
    let tried = |number, mark| {
        (EventKind::HeldTradesTried { date: date(DAY), results: vec![(number, mark)] }, vec![])
    };
    let after = |version, later_ms, (what, postings): Change| {
        let mut steps = life_before("HeldTradesTried", version);
        add_entry(&mut steps, OFFICER, EventKind::DaySuspended { date: date(DAY) }, vec![], 0);
        add_entry(&mut steps, OFFICER, EventKind::DayResumed { date: date(DAY) }, vec![], LATER_MS);
        let (paid, money) = deposit(POOR, 500_000);
        add_entry(&mut steps, OFFICER, paid, money, 0);
        add_entry(&mut steps, OFFICER, what, postings, later_ms);
        steps
    };
    let delivered = || tried(3, TradeStatus::Delivered);
    let failed = || tried(4, TradeStatus::FailedForCash);
    caught(
        "too late",
        &after(3, 0, delivered()),
        "failure, because the top-up deadline has passed",
    );
    audit(&after(3, 0, failed())).expect("the time ran on");
    audit(&after(4, 0, delivered())).expect("all the time again");
    caught("too early", &after(4, 0, failed()), "no failure before the top-up deadline");
    audit(&after(4, LATER_MS, failed())).expect("it is over now");
}

#[test]
fn a_carry_over_counts_no_days_that_can_still_be_opened_since_the_fourth_version() {
    // The day after the last settlement day is a Friday.
    let up_to = |version, sold_to_date, holidays: &[u32]| {
        let mut steps = life();
        steps.truncate(place_of(&steps, "DayOpened", 1));
        let mut steps = after_changes(steps, &prepared());
        let dates = holidays.iter().map(|holiday| date(*holiday)).collect();
        add_entry(&mut steps, OFFICER, EventKind::HolidaysSet { dates }, vec![], 0);
        let mut steps = (2..=version).fold(steps, activated);
        let (mut what, postings) = carried(1, 1, 400);
        let EventKind::CarriedOver { sold_to, .. } = &mut what else { unreachable!() };
        *sold_to = date(sold_to_date);
        add_entry(&mut steps, OFFICER, what, postings, 0);
        steps
    };
    audit(&up_to(3, 20_211_217, &[])).expect("right before");
    caught("too early", &up_to(4, 20_211_217, &[]), "can still be opened");
    audit(&up_to(4, 20_211_216, &[])).expect("all of them were opened");
    audit(&up_to(4, 20_211_219, &[20_211_217])).expect("a holiday and a weekend");
    caught("too early", &up_to(4, 20_211_220, &[20_211_217]), "can still be opened");
}
