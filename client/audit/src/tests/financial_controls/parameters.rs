//! The new parameters, and rows that cannot be meant.

use super::*;
use crate::ParameterName::*;

#[test]
fn the_new_parameters_have_their_ranges_and_need_version_12() {
    for (name, right, wrong) in [
        (Controls, "strict", "on"),
        (CoverLimit, "0", "0.5"),
        (RepaymentDays, "365", "366"),
        (MarginVolume, "1", "0"),
        (GraceDays, "1", "0"),
    ] {
        sound(&[row(1, name, "", right)]);
        forged(&[row(1, name, "", wrong)], "value");
        forged_under(11, &[row(1, name, "", right)], "version");
    }
}

#[test]
fn strict_controls_end_tomorrow_at_the_earliest() {
    forged(&[strict(), row(2, Controls, "", "basic")], "switched off with effect from today");
    let ending = all![strict(), officers(set(2, Controls, "", "basic", DAY + 1))];
    forged(&all![ending, alone(OFFICER, fee(1))], "Approval");
    sound(&all![ending, alone(OFFICER, fee(1)).later(DAY_MS)]);
}

#[test]
fn dates_contradict_neither_each_other_nor_the_calendar() {
    let sales = row(1, CarryOverSalesFrom, "2025", "2021-12-01");
    let leap_day = officers(set(1, ClosedDays, "2027", "02-29", 20_220_101));
    for rows in [
        vec![row(1, SurrenderDeadline, "2025", "2025-12-31")],
        vec![sales, row(2, CarryOverCutOff, "2025", "2021-11-30")],
        vec![row(1, CarryOverDeadline, "2025", "2021-12-31")],
        vec![leap_day],
        vec![officers(set(1, ClosedDays, "2022", "01-05", 20_220_106))],
    ] {
        judged(&story(11, &rows)).expect("earlier rules accept it");
        forged(&rows, "is consistent with the calendar");
    }
    let past = |number| row(number, SurrenderDeadline, "2020", "2021-12-01");
    sound(&[past(1)]);
    forged(&[strict(), past(2)], "is consistent with the calendar");
}
