//! Tests of everything that an import does without a node.

mod archive;
mod camt;
mod charges;
mod continuity;
mod layout;
mod payee;
mod plan;
mod table;
mod totals;

use std::path::Path;

use anyhow::{Error, Result};
use registry_client::amount::format_fen;
use registry_presentation::language::{Language, reading};
use registry_support::errors::{Advice, Place};
use registry_support::reporter::Reporter;

use super::statement::Statement;

const STATEMENT_02: &str = include_str!("../testdata/camt.053.001.02.xml");
const STATEMENT_08: &str = include_str!("../testdata/camt.053.001.08.xml");
const NOTIFICATION_02: &str = include_str!("../testdata/camt.054.001.02.xml");
const NOTIFICATION_08: &str = include_str!("../testdata/camt.054.001.08.xml");

fn try_read(content: impl AsRef<[u8]>) -> Result<Vec<Statement>> {
    super::file::parse(Path::new("f"), content.as_ref(), &mut Vec::new(), Reporter::SILENT)
}

fn read(content: impl AsRef<[u8]>) -> Statement {
    try_read(content).expect("a valid statement").remove(0)
}

/// Returns the notes about a file. The notes about the whole file must be translated.
fn notes(content: &str) -> Vec<String> {
    let parse = || {
        let mut notes = Vec::new();
        super::file::parse(Path::new("f"), content.as_bytes(), &mut notes, Reporter::SILENT)
            .expect(content);
        notes
    };
    let notes = parse();
    for (note, chinese) in notes.iter().zip(reading(Language::Zh, parse)) {
        assert!(note.starts_with("f: ") || *note != chinese, "{note}");
    }
    notes
}

/// Replaces the first occurrence of a text that must be there.
fn edited(content: &str, from: &str, to: &str) -> String {
    assert!(content.contains(from), "the sample has no {from}");
    content.replacen(from, to, 1)
}

/// One line for each entry: its reference, amount, result, and the reason or the account.
fn planned(statements: &[Statement]) -> Vec<String> {
    let items = super::plan::decide(statements, &[], Reporter::SILENT).expect("a plan");
    let line = |item: &super::plan::Item<'_>| {
        let reason = item.outcome.reason().map(|(code, _)| code.to_owned());
        let account = item.account.map(|number| number.to_string());
        let code = item.payee.credit_codes.first().cloned().filter(|_| item.outcome.is_booking());
        let words = [
            Some(item.entry.reference.clone().unwrap_or_else(|| "-".to_owned())),
            Some(format_fen(item.entry.fen)),
            Some(item.outcome.result().0.to_owned()),
            reason.or(account).or(code),
        ];
        words.into_iter().flatten().collect::<Vec<_>>().join(" ")
    };
    items.iter().map(line).collect()
}

/// A statement's period and balances in one line.
fn balances(statement: &Statement) -> String {
    let of = statement.balances.expect("balances");
    format!("{} {} {} {}", of.from, format_fen(of.opening_fen), of.to, format_fen(of.closing_fen))
}

/// Checks a refusal's place and cause, and that cause and remedy are translated.
#[track_caller]
fn assert_refusal(refuse: impl Fn() -> Error, place: &str, cause: &str) {
    registry_wording::remember(1 << 20);
    let (error, chinese) = (refuse(), reading(Language::Zh, refuse));
    let found = error.root_cause().to_string();
    assert!(found.contains(cause), "{found}");
    assert_eq!(error.downcast_ref::<Place>().expect("a place").0, place, "{found}");
    let remedy = |error: &Error| error.downcast_ref::<Advice>().expect("a remedy").0.clone();
    assert_ne!(Language::Zh.say(&chinese.root_cause().to_string()), found);
    assert_ne!(Language::Zh.say(&remedy(&chinese)), remedy(&error));
}

#[track_caller]
fn assert_refused(content: impl AsRef<[u8]>, place: &str, cause: &str) {
    assert_refusal(|| try_read(content.as_ref()).expect_err("a refusal"), place, cause);
}
