use serde_json::json;

use super::*;
use crate::help;

/// What programs are told of a line that is refused.
fn refused(line: &str) -> serde_json::Value {
    let line = std::iter::once("registryctl").chain(line.split_whitespace());
    match help::parse(line.clone()).expect_err("a line that cannot be meant") {
        Refusal::Usage { error, .. } => {
            exit::as_json(&error, &AdviceContext { task: Task::Read, role: String::new() })
        }
        Refusal::Shown(shown) => panic!("{:?}: {shown}", line.collect::<Vec<_>>()),
    }
}

/// Message and advice of a line that is refused.
fn told(line: &str) -> (String, String) {
    let told = refused(line);
    let text = |key: &str| told[key].as_str().unwrap_or_default().to_owned();
    assert_eq!((&told["reason"], &told["exit_code"]), (&json!("USAGE"), &json!(2)));
    (text("message"), text("hint"))
}

#[test]
fn a_value_that_nodes_refuse_ends_as_their_refusal() {
    let cases = [
        ("day show --date 2021-02-30", "BAD_DATE", "date", "2021-02-30 does not exist"),
        (
            "query candles --instrument CEA-2020 --from 01/02/2024",
            "BAD_DATE",
            "from",
            "write the year first",
        ),
        ("day open --date soon", "BAD_DATE", "date", "is not a date"),
        ("account get --account 914403001922038217", "CHECK_CHARACTER", "account", "check"),
        ("account get --account 91440300192203821O", "BAD_CHARACTER", "account", "'O'"),
    ];
    for (line, reason, field, message) in cases {
        let told = refused(line);
        let codes = [&told["reason"], &told["field"], &told["code"], &told["exit_code"]];
        assert_eq!(codes, [&json!(reason), &json!(field), &json!("INVALID_ARGUMENT"), &json!(3)]);
        let said = told["message"].as_str().unwrap_or_default();
        assert!(said.contains(message), "{line}: {said}");
        assert!(told["hint"].as_str().is_some_and(|hint| !hint.is_empty()), "{line}");
    }
}

#[test]
fn a_line_that_cannot_be_meant_says_what_is_wrong_and_how_it_is_right() {
    let cases = [
        ("accounts", "`registryctl` has no command \"accounts\"", "did you mean `account list`?"),
        ("account", "`registryctl account` needs", "such as `account find`"),
        ("frobnicate", "no command \"frobnicate\"", "lists its commands, such as `whoami`"),
        (
            "day submit",
            "also needs --date <DATE>, --trades <TRADES>",
            "`registryctl day submit --help`",
        ),
        ("day open", "also needs --date <DATE>", "--date: Trading day to open, YYYY-MM-DD"),
        ("release", "no command \"release\"", "`registryctl pledge release --help` has examples"),
        ("day open --day 2021-12-16", "has no flag \"--day\"", "did you mean `--date`?"),
        ("account get 17", "unexpected argument \"17\"", "`registryctl account get --account 17`"),
        (
            "account get --account one",
            "one is neither an account number nor an 18-character credit code",
            "Number of the account",
        ),
        ("account get --account", "--account needs a value", "Number of the account"),
        ("pledge verify --pledge 99999999999999999999", "is too large", "`pledge list`"),
        ("bank list --timeout 0", "--timeout \"0\": 0 is not in 1..=3600", "in seconds"),
        ("day trades --date 2021-12-16 --status hold", "one of accepted, ", "did you mean held?"),
        ("account get --account 1 --account 2", "--account can be given once", "for example"),
        ("audit --file a --state b", "cannot be given together with --", "for example"),
        ("account get --account 1 --wide=yes", "--wide takes no value, but got \"yes\"", "columns"),
        ("inclusive load", "also needs ", "`registryctl inclusive load --help` explains"),
        ("drill nothing", "<DRILL> cannot be \"nothing\"", "--help"),
        ("bank list --request-id a/b", "--request-id \"a/b\": must be", "Request id of a write"),
    ];
    for (line, message, advice) in cases {
        // Without a table's help for a group that is named alone.
        let (told_message, told_advice) = told(&format!("{line} --output json"));
        assert!(told_message.contains(message), "{line}: {told_message}");
        assert!(told_advice.contains(advice), "{line}: {told_advice}");
    }
}

#[test]
fn no_example_that_changes_something_is_ready_to_be_pasted() {
    for command in ["account get", "failover switchover", "price show", "cluster status"] {
        assert!(example_of(command).is_some(), "{command}");
    }
    let changing = [
        "cash deposit",
        "compliance cancel",
        "cluster bootstrap",
        "day deliver",
        "failover wipe",
        "failover approve",
        "cash instructions",
        "settle-day",
    ];
    for command in changing {
        assert_eq!(example_of(command), None);
    }
}

#[test]
fn the_form_of_the_answer_is_known_even_if_the_line_is_not_understood() {
    let cases = [
        ("accounts --output json", Format::Json),
        ("--output=json accounts", Format::Json),
        ("--output json accounts --output table", Format::Table),
        ("accounts --output yaml", Format::Table),
        ("accounts", Format::Table),
        ("accounts --output", Format::Table),
    ];
    for (line, expected) in cases {
        let typed: Vec<OsString> = line.split(' ').map(OsString::from).collect();
        assert_eq!(format(&typed), expected, "{line}");
    }
}

#[test]
fn a_command_without_a_version_refuses_that_flag_instead_of_doing_nothing() {
    let refusal =
        help::parse("registryctl pledge sell --version 5".split(' ')).expect_err("refused");
    assert!(matches!(refusal, Refusal::Usage { .. }));
}

#[test]
fn help_that_was_asked_for_is_no_error() {
    for (line, code) in [("--help", 0), ("day open -h", 0), ("--version", 0), ("cash", 2), ("", 2)]
    {
        let line = std::iter::once("registryctl").chain(line.split_whitespace());
        match help::parse(line).expect_err("help") {
            Refusal::Shown(shown) => assert_eq!(shown.exit_code(), code),
            Refusal::Usage { error, .. } => panic!("{error}"),
        }
    }
}

#[test]
fn a_short_question_means_what_the_long_one_does() {
    let meant = |line: &str| {
        let cli = help::parse(format!("registryctl {line}").split(' ')).expect(line);
        format!("{:?} {:?}", cli.command, cli.global.output)
    };
    let cases = [
        ("day", "day show"),
        ("price", "price show"),
        ("day --output json", "day show --output json"),
        ("price --instrument CCER", "price show --instrument CCER"),
    ];
    for (short, long) in cases {
        assert_eq!(meant(short), meant(long));
    }
    assert!(meant("pledge verify 7").contains("Verify { pledge: PledgeNumber { number: Some(7)"));
    assert!(told("day shw").0.contains("has no command \"shw\""));
}
