use time::macros::date;

use super::*;
use crate::continuity::{DatedBalance, closing_to_report, gap_after_report, gaps, sort};

const MONDAY: &str = "2021-12-13,A,10,110\n2021-12-13,B,5,115\n";
const MONDAY_MORNING: &str = "2021-12-13,A,10,110\n";
const MONDAY_AFTERNOON: &str = "2021-12-13,B,5,115\n";
const TUESDAY: &str = "2021-12-14,C,20,135\n";
const FRIDAY: &str = "2021-12-17,D,1,136\n";

fn sorted(tables: &[&str]) -> Vec<Statement> {
    let table = |rows: &&str| read(format!("date,bank_reference,credit,balance\n{rows}"));
    let mut statements: Vec<Statement> = tables.iter().map(table).collect();
    sort(&mut statements);
    statements
}

fn reported(day: u8, yuan: i64) -> Option<DatedBalance> {
    let date = date!(2021 - 12 - 01).replace_day(day).expect("a day");
    Some(DatedBalance { date, fen: yuan * 100 })
}

#[test]
fn statements_may_come_in_any_order_overlap_and_skip_quiet_days() {
    let both_days = format!("{MONDAY}{TUESDAY}");
    let runs: [&[&str]; 6] = [
        &[FRIDAY, MONDAY, TUESDAY],
        &[MONDAY, MONDAY, TUESDAY, FRIDAY],
        &[MONDAY, MONDAY_MORNING, TUESDAY, FRIDAY],
        &[MONDAY_MORNING, MONDAY, TUESDAY, FRIDAY],
        &[MONDAY_AFTERNOON, MONDAY_MORNING, TUESDAY, FRIDAY],
        &[&both_days, TUESDAY, MONDAY, FRIDAY],
    ];
    for run in runs {
        let statements = sorted(run);
        assert!(gaps(&statements).is_empty(), "{run:?}");
        assert_eq!(closing_to_report(&statements, None), reported(17, 136), "{run:?}");
    }
}

#[test]
fn a_missing_statement_is_a_gap() {
    let error = || gaps(&sorted(&[FRIDAY, MONDAY])).remove(0).into_error();
    assert_refusal(
        error,
        "f",
        "opens with 135.00 yuan, but the previous statement closes with 115",
    );
    assert_eq!(gaps(&sorted(&[MONDAY_MORNING, TUESDAY])).len(), 1);
}

#[test]
fn a_missing_sequence_number_is_a_gap_even_if_the_balances_agree() {
    let next_day = STATEMENT_08.replace("2021-12-16", "2021-12-17");
    let next_day = edited(&edited(&next_day, "13700.50", "17401.00"), "10000.00", "13700.50");
    let causes = |number: &str| {
        let statements = [read(STATEMENT_08), read(edited(&next_day, ">350<", number))];
        gaps(&statements).into_iter().map(|gap| gap.cause).collect::<Vec<_>>()
    };
    assert_eq!(causes(">351<"), [""; 0]);
    assert_eq!(
        causes(">352<"),
        ["statements are missing between statement number 350 and statement number 352"]
    );
}

#[test]
fn statements_must_follow_the_last_reported_balance() {
    let statements = sorted(&[MONDAY, TUESDAY]);
    let has_gap = |day, yuan| gap_after_report(&statements, reported(day, yuan)).is_some();
    for (day, yuan) in [(10, 100), (13, 110), (13, 115), (14, 135), (15, 999)] {
        assert!(!has_gap(day, yuan), "{day} {yuan}");
    }
    for (day, yuan) in [(10, 99), (10, 115), (13, 135), (14, 110)] {
        assert!(has_gap(day, yuan), "{day} {yuan}");
    }
}

#[test]
fn only_a_new_and_complete_closing_balance_is_reported() {
    let statements = sorted(&[TUESDAY]);
    assert_eq!(closing_to_report(&statements, reported(13, 115)), reported(14, 135));
    assert_eq!(closing_to_report(&statements, reported(14, 135)), None);
    assert_eq!(closing_to_report(&statements, reported(17, 136)), None);
    let page = "</Id><StmtPgntn><PgNb>1</PgNb><LastPgInd>false</LastPgInd></StmtPgntn>";
    assert_eq!(closing_to_report(&[read(edited(STATEMENT_08, "</Id>", page))], None), None);
}
