use registry_presentation::language::{Reader, read_by};

use super::*;
use crate::outcome::{Booked, Outcome, ReviewReason};
use crate::plan::decide;

fn table(rows: &str) -> Statement {
    read(format!("date,bank_reference,credit,debit,remittance\n{rows}"))
}

#[test]
fn a_payment_in_two_files_is_planned_once_with_the_details_of_both() {
    let statements =
        [table("2021-12-16,e 1,5000.50,,\n2021-12-16,E2,,2000,\n"), read(NOTIFICATION_08)];
    let plan = planned(&statements);
    assert_eq!(plan[..3], ["E1 5000.50 DEPOSIT 1", "E2 -2000.00 DEBIT", "E1 5000.50 DUPLICATE"]);
    assert_eq!(plan[5], "E2 -2000.00 DUPLICATE");
}

#[test]
fn two_different_credits_with_one_reference_are_refused() {
    let first = "2021-12-16,A,1,,\n";
    let cases = [
        (vec![table(&first.repeat(2))], "line 3 of f"),
        (vec![table(first), table("2021-12-16,A,2,,\n")], "line 2 of f"),
        (vec![table(first), table("2021-12-17,A,1,,\n")], "line 2 of f"),
    ];
    for (statements, place) in cases {
        let error = || decide(&statements, &[], Reporter::SILENT).expect_err("a conflict");
        assert_refusal(error, place, "also used by another credit (line 2 of f)");
        let skipped =
            decide(&statements, &["a".to_owned()], Reporter::SILENT).expect("no conflict");
        assert!(skipped.iter().all(|item| item.outcome == Outcome::Skipped));
    }
}

#[test]
fn a_mistyped_skip_is_a_usage_error() {
    let statements = [table("2021-12-16,A,1,,\n")];
    let error =
        decide(&statements, &["B".to_owned()], Reporter::SILENT).expect_err("no such entry");
    assert!(error.is::<registry_support::errors::Usage>());
}

#[test]
fn a_batch_total_is_not_booked_in_addition_to_its_transactions() {
    let with_total = |yuan| {
        planned(&[table(&format!("2021-12-16,BATCH7,{yuan},,\n")), read(NOTIFICATION_08)]).remove(0)
    };
    assert_eq!(with_total(700), "BATCH7 700.00 DUPLICATE");
    assert_eq!(with_total(900), "BATCH7 900.00 REVIEW UNSPLIT_BATCH");
}

#[test]
fn a_credit_that_a_reversal_may_cancel_is_withheld() {
    let credits = "2021-12-15,A,5,,REGACCT 1\n2021-12-15,B,5,,REGACCT 2\n\
        2021-12-15,C,6,,REGACCT 3\n2021-12-17,D,5,,REGACCT 4\n";
    let withheld = |reversal: &str| {
        let plan = planned(&[table(credits), table(reversal)]);
        let withheld = plan.iter().filter(|line| line.ends_with("POSSIBLY_REVERSED"));
        withheld.map(|line| &line[..1]).collect::<String>()
    };
    assert_eq!(withheld("2021-12-16,B,,5,冲正\n"), "B");
    assert_eq!(withheld("2021-12-16,R,,5,冲正\n"), "AB");
    assert_eq!(withheld("2021-12-15,C,6,,已冲正\n"), "C");
    assert_eq!(withheld("2021-12-16,R,,5,出金\n"), "");
}

#[test]
fn explanations_with_arguments_are_translated_only_for_people() {
    let (date, reference) = (time::Date::MAX, "A".to_owned());
    let booked = Booked { event: 7, date, fen: Some(5), account: None, reference };
    let reasons = [
        ReviewReason::PossiblyBooked { booked: booked.clone(), reference: "B".to_owned() },
        ReviewReason::UnconfirmedWithdrawal { withdrawal: 7 },
        ReviewReason::BookedDifferently { booked, free_reference: "B".to_owned() },
        ReviewReason::BookedUnderOtherReference { reference: "7: A; B".to_owned() },
    ];
    for reason in reasons {
        let outcome = Outcome::Review(reason);
        let explain = || outcome.reason().expect("an explanation").1;
        assert_eq!(read_by(Reader::Spreadsheet(Language::Zh), explain), explain());
        let chinese = reading(Language::Zh, explain);
        assert!(chinese.contains('7') && !chinese.contains(" the "), "{chinese}");
    }
}
