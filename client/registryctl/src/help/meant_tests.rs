//! Wrong lines, and what they are taken for.

use std::ffi::OsString;

use super::*;
use crate::help;

fn typed(line: &str) -> Vec<OsString> {
    std::iter::once("registryctl").chain(line.split(' ')).map(OsString::from).collect()
}

#[test]
fn a_command_that_does_not_exist_is_taken_for_the_one_that_is_meant() {
    let cases = [
        // What people call things.
        ("accounts", "account list"),
        ("trades", "day trades, query trade"),
        ("status", "cluster status"),
        ("balance", "account get, query overview"),
        ("leader", "cluster status"),
        ("approve", "control approve, compliance approve"),
        ("price today", "price show"),
        ("prices", "price show, price list"),
        ("today", "day show, price show"),
        ("held", "day held"),
        ("pledges", "pledge list, pledge verify"),
        ("payments", "cash instructions, cash withdraw"),
        ("candles", "query candles"),
        ("backups", "backup create"),
        ("pending", "control list"),
        // In Chinese.
        ("价格", "price show, price list"),
        ("持仓", "account get, query overview"),
        ("质押", "pledge verify, pledge list"),
        ("今日价格", "price show, price list"),
        ("查余额", "account get, query overview"),
        ("查询 持仓", "account get, query overview"),
        ("待办", "inbox"),
        ("清缴", "compliance apply, compliance surrenders"),
        ("切换", "failover switchover"),
        ("K线", "query candles"),
        // As in kubectl, psql, nats and cockroach.
        ("get accounts", "account list"),
        ("get account 17", "account get"),
        ("describe pledge 7", "pledge show, pledge verify, pledge list"),
        ("get nodes", "cluster status, cluster record"),
        ("ls banks", "bank list"),
        ("list trades", "day trades, query trade"),
        ("show leader", "cluster status"),
        ("create account", "account open"),
        ("account new", "account open"),
        ("release pledge", "pledge release"),
        ("version", "--version"),
        ("login", "whoami"),
        ("sub", "events watch, pledge watch"),
        ("drain", "failover switchover, failover leave"),
        ("decommission", "cluster retire"),
        ("dump", "backup create"),
        // Within a group.
        ("account ls", "account list"),
        ("account balance", "account get"),
        ("account describe", "account get, account list"),
        ("pledge status", "pledge show, pledge verify, pledge list"),
        ("day status", "day show, day list"),
        ("cash balance", "account get, query overview"),
        ("cluster leader", "cluster status"),
        ("compliance reject", "compliance decline"),
        ("price 今天", "price show"),
        // With a slip.
        ("acount", "account"),
        ("settleday", "settle-day"),
        ("account lst", "account list"),
        ("cash witdraw", "cash withdraw"),
        ("finalise", "day finalize"),
        ("day retry", "day retry-held"),
        ("help accounts", "account list"),
        // Nothing sensible.
        ("frobnicate", ""),
        ("get", ""),
        ("ls", ""),
        ("pledge xyzzy", ""),
    ];
    let tree = help::command();
    let wrong: Vec<String> = cases
        .into_iter()
        .filter_map(|(line, expected)| {
            let found = commands(&tree, &Line::new(&tree, &typed(line))).join(", ");
            (found != expected).then(|| format!("{line}: {found:?}, not {expected:?}"))
        })
        .collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn a_flag_that_does_not_exist_is_taken_for_the_one_that_is_meant() {
    let cases = [
        ("day open", "--day", "--date"),
        ("day open", "--dat", "--date"),
        ("account get", "--id", "--account"),
        ("account get", "--acount", "--account"),
        ("account get", "--json", "--output"),
        ("account get", "-o", "--output"),
        ("account get", "--host", "--endpoints"),
        ("account get", "-U", "--identity"),
        ("account get", "-v", "REGISTRYCTL_LOG=debug"),
        ("account move", "--amount", "--quantity"),
        ("cash deposit", "--money", "--amount"),
        ("account list", "--limit", "--page-size"),
        ("pledge verify", "--id", "--pledge"),
        ("query holders", "--symbol", "--instrument"),
        ("account get", "--frobnicate", ""),
    ];
    let tree = help::command();
    for (command, flag, expected) in cases {
        let line = Line::new(&tree, &typed(command));
        assert_eq!(flags(&tree, line.command, flag).join(", "), expected, "{command} {flag}");
    }
}

#[test]
fn whatever_is_suggested_exists() {
    let tree = help::command();
    let known: Vec<String> = all(&tree).collect();
    let mut flags = vec!["--help".to_owned(), "--version".to_owned()];
    each_flag(&tree, &mut flags);
    assert!(SYNONYMS.len() > 300, "{}", SYNONYMS.len());
    for (said, meant) in SYNONYMS.iter() {
        for meant in meant.iter().filter(|meant| !meant.starts_with("REGISTRYCTL_LOG")) {
            let exists = known.iter().chain(&flags).any(|name| name == meant);
            assert!(exists, "{said}: there is no {meant}");
        }
    }
}

fn each_flag(command: &Command, flags: &mut Vec<String>) {
    let longs = command.get_arguments().filter_map(|argument| argument.get_long());
    flags.extend(longs.map(|long| format!("--{long}")));
    for inner in command.get_subcommands() {
        each_flag(inner, flags);
    }
}

#[test]
fn nobody_says_one_word_for_two_things() {
    let lines = FILE.lines().filter(|line| !line.starts_with('#'));
    let said =
        lines.filter_map(|line| line.split_once(": ")).flat_map(|(said, _)| said.split(", "));
    assert_eq!(said.count(), SYNONYMS.len(), "a word stands in two lines of said.txt");
}
