//! Tests for failures, limits and command lines. The items themselves are tested on real nodes.

use anyhow::anyhow;
use registry_client::ClientError;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{FreezeLifting, Stamp};
use registry_command_context::exit;
use registry_presentation::language::{Language, reading};
use registry_presentation::output::Page;
use serde_json::{Value, json};

use super::Source;
use super::action::Action;
use super::item::{Findings, Item, List};
use super::names::{Names, Party};
use super::reader::{Entries, end_of};
use super::report::Report;

fn unavailable() -> anyhow::Error {
    let cause = "no quorum is available to confirm the result".to_owned();
    ClientError::Unavailable { call: "ListPledges", write: false, cause }.into()
}

fn findings(items: Vec<Item>) -> Findings {
    Findings { items, stamp: Some(Stamp::default()), ..Findings::default() }
}

fn chinese_page(report: Report) -> Page {
    reading(Language::Zh, || report.into_page(&Names::default()))
}

fn is_chinese(what: &Value) -> bool {
    let said = Language::Zh.say(what.as_str().expect("a sentence"));
    !["the ", "inbox", " of "].iter().any(|word| said.contains(word))
}

#[test]
fn a_failed_source_is_named_and_sets_the_exit_code() {
    let item = Item::new(List::ForMe, "withdrawal", "pay".to_owned());
    let results = vec![
        (Source::Pledges, Err(unavailable())),
        (Source::Withdrawals, Ok(findings(vec![item]))),
    ];
    let page = chinese_page(Report::new(results).expect("one source was read"));
    assert_eq!(page.alarm().expect("an alarm").exit_code, exit::UNAVAILABLE);
    let answer = page.json();
    assert_eq!(answer["for_me"][0]["what"], "pay");
    assert_eq!(answer["failures"][0]["source"], "pledges");
    assert!(is_chinese(&answer["failures"][0]["what"]), "{answer:#}");
}

#[test]
fn the_inbox_fails_with_the_first_error_if_no_source_can_be_read() {
    let results = vec![(Source::Pledges, Err(unavailable())), (Source::Day, Err(anyhow!("other")))];
    let error = Report::new(results).err().expect("nothing was read");
    assert_eq!(exit::code(&error), exit::UNAVAILABLE);
}

#[test]
fn the_most_urgent_items_of_a_kind_are_kept_and_the_rest_are_counted() {
    let item = |list, kind, due: i64| Item::new(list, kind, due.to_string()).due(due);
    let mut items: Vec<_> = [30, 10, 20].map(|due| item(List::ForMe, "a", due)).into();
    items.extend([item(List::ForMe, "b", 500), item(List::Deadlines, "a", 100)]);
    items.push(item(List::Deadlines, "a", 101));
    let mut report = Report::new(vec![(Source::Day, Ok(findings(items)))]).expect("read");
    report.select(100, 2);
    let answer = chinese_page(report).json();
    let dues = |list: &str| -> Value {
        answer[list].as_array().expect("a list").iter().map(|it| it["due_at_ms"].clone()).collect()
    };
    assert_eq!((dues("for_me"), dues("deadlines")), (json!([10, 20, 500]), json!([100])));
    let [more] = &answer["more"].as_array().expect("a list")[..] else { panic!("{answer:#}") };
    assert_eq!(json!([more["list"], more["kind"], more["count"]]), json!(["for_me", "a", 1]));
    assert!(is_chinese(&more["what"]), "{more}");
}

#[tokio::test]
async fn a_list_that_is_too_long_to_read_is_reported() {
    let endless = Entries::read(|after| async move { Ok((vec![after], after + 1, None)) });
    let endless = endless.await.expect("pages");
    assert_eq!(endless.entries, Vec::from_iter(0..100));
    let results = vec![(Source::Locks, Ok(endless.findings(|_| None)))];
    let answer = chinese_page(Report::new(results).expect("read")).json();
    assert!(is_chinese(&answer["more"][0]["what"]), "{answer:#}");
}

#[test]
fn the_inbox_is_stale_if_one_source_is() {
    let source = |stale, log_index| {
        let stamp = Some(Stamp { stale, log_index, ..Stamp::default() });
        (Source::Day, Ok(Findings { stamp, ..Findings::default() }))
    };
    let report = Report::new(vec![source(false, 7), source(true, 9)]).expect("read");
    assert_eq!(report.into_page(&Names::default()).json()["stamp"]["stale"], true);
}

#[test]
fn a_command_line_has_placeholders_for_unknown_required_flags() {
    let decline = Action::new(&["control", "decline"]).flag("proposal", 7);
    assert_eq!(decline.line(), "registryctl control decline --proposal 7 --reason REASON");
    let expected = json!({ "command": "control decline", "values": { "proposal": "7" } });
    assert_eq!(decline.json(), expected);
}

#[test]
fn a_name_with_separators_is_translated_around() {
    let mut names = Names::default();
    names.firms.insert(Party::Account(7), (7, "A; B: C\n".to_owned()));
    let firm = reading(Language::Zh, || names.firm(Party::Account(7)));
    assert_eq!(firm, "A; B: C\\n（账户 7）");
}

#[test]
fn a_proposal_is_translated_even_if_its_document_has_separators() {
    let lifting = FreezeLifting { freeze_id: 3, document: "A: 7; 8".to_owned() };
    let command = Command::FreezeLifting(lifting);
    let effect = reading(Language::Zh, || crate::controls::proposal_words::does(&command));
    let chinese = Language::Zh.say(&effect);
    assert!(chinese.contains("A: 7; 8") && !chinese.contains("freeze"), "{chinese}");
}

#[test]
fn a_date_ends_at_midnight_in_beijing() {
    assert_eq!(end_of("2021-12-16"), Some(1_639_670_400_000 - 1));
}
