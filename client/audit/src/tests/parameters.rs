//! Rows of parameters: what may be entered, and which one counts.

use ParameterName::*;

use super::super::*;
use super::compliance::carried;
use crate::parameters::Parameters;
use crate::tests::fixture::*;

/// The first day after the last one that was opened.
const FREE_DAY: u32 = 20_211_218;

fn entered(row: Change) -> Vec<Step> {
    under(7, &[officer(row)])
}

/// Enters a row without the story around it.
fn enter(parameters: &mut Parameters, (what, postings): Change) -> Result<(), String> {
    let actor = String::new();
    let event =
        Event { number: 1, log_index: 1, ledger_time_ms: 0, actor, what, postings, salt: None };
    parameters.take(&event, None).map_err(|wrong| wrong.what)
}

#[test]
fn a_row_has_the_bytes_of_the_formats() {
    let mut bytes = Vec::new();
    set(3, CcerShare, "2020", "7.5", DAY).0.put(&mut bytes);
    let expected =
        [&[27, 3, 7, 0, 1, 0xe4, 0x0f, 3], &b"7.5"[..], &DAY.to_be_bytes(), b"\x06notice"];
    assert_eq!(bytes, expected.concat());
}

#[test]
fn a_value_is_in_its_range_and_written_in_one_way() {
    let minutes = |count: u32| {
        let stretches = (0..count).map(|n| format!("{0:02}:{1}0-{0:02}:{1}5", n / 6, n % 6));
        stretches.collect::<Vec<_>>().join(",")
    };
    let (forty, too_many) = (minutes(40), minutes(41));
    let rows: [(ParameterName, &str, &[&str], &[&str]); 14] = [
        (ListedBand, "", &["0.01", "7.5", "99.99"], &["0", "100", "7.50", "07", "7.", ".5"]),
        (BlockBand, "CCER", &["30", "1.05"], &["30.0", "1.005", "+3", "-3", "3.-1", ""]),
        (BlockThreshold, "", &["1", "100000"], &["0", "010", "1e5", "99999999999999999999"]),
        (
            ListedHours,
            "",
            &["00:00-24:00", "09:30-11:30,13:00-15:00", &forty],
            &["9:30-11:30", "09:30-11:30,11:30-15:00", "13:00-15:00,09:30-11:30", &too_many],
        ),
        (BlockHours, "", &["13:00-15:00"], &["15:00-13:00", "13:60-15:00", "13:00-24:01", "none"]),
        (
            ClosedDays,
            "2024",
            &["none", "02-29", "01-01..01-03,04-06"],
            &["", "02-30", "1-1", "01-03..01-01", "04-06..04-06", "01-01..01-03,01-03"],
        ),
        (CcerShare, "", &["0", "100"], &["100.01", "00"]),
        (SurrenderDeadline, "2025", &["2026-12-31"], &["20261231", "2026-02-30", "2026-1-231"]),
        (Vintages, "2025", &["2025-2025", "2025-2026"], &["2025", "2026-2025", "25-26"]),
        (ArrearsVintages, "2025", &["2019-2099"], &["2019-2020,2022-2023"]),
        (PreAllocationShare, "2025", &["50"], &["101"]),
        (CarryOverBase, "", &["0", "10000"], &["-1", "1.5"]),
        (CarryOverShare, "", &["0", "1000"], &["1000.01"]),
        (Repos, "", &["on", "off"], &["ON", "1"]),
    ];
    for (name, scope, right, wrong) in rows {
        let answer = |value| enter(&mut Parameters::default(), set(1, name, scope, value, DAY));
        for value in right {
            assert_eq!(answer(value), Ok(()), "{name} {value}");
        }
        for value in wrong {
            assert_eq!(answer(value), Err(format!("value of {name}")), "{value}");
        }
    }
}

#[test]
fn a_row_that_cannot_be_is_caught() {
    audit(&entered(set(1, ListedBand, "CEA-2020", "5", FREE_DAY))).expect("after the last day");
    audit(&entered(set(1, CcerShare, "2020", "5", DAY))).expect("from today on");
    let rows = [
        ("a gap", set(2, Repos, "", "off", DAY), "number of a new parameter"),
        ("a band of a year", set(1, ListedBand, "2021", "5", FREE_DAY), "scope of"),
        ("vintages of all years", set(1, Vintages, "", "2019-2020", DAY), "scope of"),
        ("a share of an instrument", set(1, CcerShare, "CCER", "5", DAY), "scope of"),
        ("repos of a year", set(1, Repos, "2021", "off", DAY), "scope of"),
        ("another spelling", set(1, CcerShare, "", "5.0", DAY), "value of"),
        ("on an opened day", set(1, ClosedDays, "2021", "none", FREE_DAY - 1), "after 2021-12-17"),
        ("from yesterday", set(1, CcerShare, "", "5", DAY - 1), "today or later"),
        ("with postings", (set(1, Repos, "", "on", DAY).0, carried(1, 1, 0).1), "postings"),
    ];
    for (case, row, what) in rows {
        caught(case, &entered(row), what);
    }
    let row = || officer(set(1, Repos, "", "off", DAY));
    caught("too early", &under(6, &[row()]), "version 7");
    let mut alone = under(7, &[row()]);
    alone.pop();
    caught("without a checker", &after(alone, &[officer(prepared().remove(2))]), "Approval");
}

#[test]
fn there_are_at_most_2000_rows() {
    let mut parameters = Parameters::default();
    let mut row = |number| enter(&mut parameters, set(number, Repos, "", "on", DAY));
    (1..=2_000).try_for_each(&mut row).expect("there is room");
    assert_eq!(row(2_001), Err("number of parameter changes".to_owned()));
}

#[test]
fn the_own_row_that_began_last_counts_then_one_for_all_then_the_default() {
    let mut parameters = Parameters::default();
    let rows =
        [("", "1", 2), ("CEA-2020", "2", 5), ("CEA-2020", "3", 3), ("", "4", 4), ("", "5", 4)];
    for (number, (scope, value, day)) in (1..).zip(rows) {
        enter(&mut parameters, set(number, ListedBand, scope, value, 20_220_100 + day))
            .expect("a row");
    }
    let bands = |of| {
        [1, 2, 3, 4, 5]
            .map(|day| parameters.band_bp(TradeWay::Listed, of, date(20_220_100 + day).days()))
    };
    assert_eq!(bands(cea()), [1_000, 100, 300, 300, 200]);
    assert_eq!(bands(code("CCER")), [1_000, 100, 100, 500, 500]);
}

#[test]
fn a_year_has_its_default_deadline_and_vintages() {
    let rows = [
        (2019, 20_211_231, (2019, 2020), (2019, 2026)),
        (2020, 20_211_231, (2019, 2020), (2019, 2026)),
        (2021, 20_231_231, (2019, 2022), (2019, 2026)),
        (2022, 20_231_231, (2019, 2022), (2019, 2026)),
        (2023, 20_241_231, (2019, 2023), (2019, 2026)),
        (2024, 20_251_231, (2019, 2024), (2019, 2026)),
        (2025, 20_261_231, (2025, 2026), (2025, 2099)),
        (2026, 20_271_231, (2025, 2026), (2025, 2099)),
        (2027, 20_281_231, (2025, 2027), (2025, 2099)),
    ];
    for (year, deadline, in_time, arrears) in rows {
        let on = |later| Parameters::default().vintages(year, date(deadline).days() + later);
        assert_eq!((on(0), on(1)), (in_time, arrears), "{year}");
    }
}

#[test]
fn a_closed_day_is_not_opened_and_so_counts_for_a_carry_over() {
    const FRIDAY: u32 = 20_211_217;
    let closed = |year, days, from, last: Change| {
        let mut steps = life();
        steps.truncate(place_of(&steps, "DayOpened", 1));
        let changes = prepared().into_iter().chain([set(1, ClosedDays, year, days, from), last]);
        after((2..=7).fold(steps, activated), &changes.map(officer).collect::<Vec<_>>())
    };
    let opened = || (EventKind::DayOpened { date: date(FRIDAY), topup_window_ms: 1 }, vec![]);
    let carried_up_to_friday = || {
        let (mut what, postings) = carried(1, 1, 400);
        let EventKind::CarriedOver { sold_to, .. } = &mut what else { unreachable!() };
        *sold_to = date(FRIDAY);
        (what, postings)
    };
    caught("closed", &closed("2021", "12-01..12-17", FRIDAY, opened()), "the market is closed on");
    audit(&closed("2021", "12-17", FRIDAY, carried_up_to_friday())).expect("nothing can be sold");
    for (year, days, from) in
        [("2021", "12-20", FRIDAY), ("2022", "12-17", FRIDAY), ("2021", "12-17", FRIDAY + 1)]
    {
        audit(&closed(year, days, from, opened())).expect("a trading day");
        caught(days, &closed(year, days, from, carried_up_to_friday()), "can still be opened");
    }
}
