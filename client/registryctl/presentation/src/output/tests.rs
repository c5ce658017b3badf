//! One record feeds tables, JSON and spreadsheets.

use registry_client::proto::Stamp;
use serde_json::{Value, json};

use super::*;

fn page() -> Page {
    Page::default()
        .one(Record::default().with("date", "2021-12-16").with("amount_yuan", "1234.00"))
        .many("banks", vec![Record::default().with("bank_id", 102).with("hash", "a".repeat(64))])
        .stamp(Record::default().with("term", 3).with("log_index", 9))
}

fn table(page: &Page, room: usize) -> String {
    tables::text(page, Look { room, coloured: false })
}

#[test]
fn a_notice_is_told_once_and_programs_get_it_too() {
    let page =
        Page::default().stamp(Record::default()).with_notice("mind this").with_notice("mind this");
    assert!(matches!(page.sections[..], [page::Section::Note(_), page::Section::Stamp(_)]));
    assert_eq!(page.json()["notice"], "mind this");
}

#[test]
fn json_is_one_object_with_snake_case_keys() {
    let expected = json!({
        "date": "2021-12-16",
        "amount_yuan": "1234.00",
        "banks": [{"bank_id": 102, "hash": "a".repeat(64)}],
        "stamp": {"term": 3, "log_index": 9},
    });
    assert_eq!(page().json(), expected);
}

#[test]
fn tables_show_the_same_values() {
    let text = table(&page(), 80);
    for part in ["amount yuan", "1,234.00", "banks:", "102", "aaaaaaaaaaaaaaaa…", "term 3"] {
        assert!(text.contains(part), "{part} in {text}");
    }
}

#[test]
fn a_list_leaves_out_columns_that_say_nothing() {
    let row = |id: u64, at: i64, said: &str| {
        let row = Record::default().with("pledge_id", id).with("cure_deadline_ms", at);
        row.with("claim_yuan", said).with("filing", "")
    };
    let list = Page::default().many("pledges", vec![row(1, 0, ""), row(2, 0, "9.00")]);
    let text = table(&list, 80);
    assert!(text.contains("claim yuan") && !text.contains("deadline"), "{text}");
    assert!(!text.contains("filing"), "{text}");
    assert_eq!(list.json()["pledges"][0]["cure_deadline_ms"], 0);
}

#[test]
fn wide_columns_are_left_out_without_room_and_never_for_programs() {
    let row = Record::default().with("pledge_id", 1).with_wide("filing", "F 9");
    let list = Page::default().many("pledges", vec![row.with("bank", 102)]);
    let narrow = table(&list, 16);
    assert!(!narrow.contains("F 9") && narrow.contains("102"), "{narrow}");
    assert!(narrow.contains("more columns with --wide"), "{narrow}");
    assert!(table(&list, 80).contains("F 9"));
    assert_eq!(list.json()["pledges"][0]["filing"], "F 9");
    let one = Page::default().one(Record::default().with_wide("filing", "F 9"));
    assert!(table(&one, 16).contains("F 9"));
}

#[test]
fn words_are_for_people_and_values_for_programs() {
    let held = json!([{ "instrument": "CEA-2020", "total_tco2e": "558" }]);
    let row = Record::default().with_words("held", held.clone(), "CEA-2020:558".to_owned());
    assert_eq!(row.words("held"), "CEA-2020:558");
    assert_eq!(row.into_json()["held"], held);
}

#[test]
fn an_empty_list_says_so() {
    assert_eq!(table(&Page::default().many("held_trades", vec![]), 80), "no held trades\n");

    // One node's own state is not all there may be.
    let stale = Stamp { stale: true, stale_ms: 7, log_index: 9, ..Default::default() };
    let page = Page::default().many("pledges", vec![]).stamp(crate::views::stamp(Some(stale)));
    let told = table(&page, 80);
    assert!(told.starts_with("this node knows of no pledges\n"), "{told}");
    assert!(told.contains("changes of the last 7 ms"), "{told}");
    assert!(stale_end(&stale, Format::Table).contains("changes of the last 7 ms"));
}

#[test]
fn the_zone_of_moments_is_said_once() {
    let day = || Page::default().one(Record::default().with("traded_at_ms", 1_639_618_200_000_i64));
    let told = table(&day(), 80);
    assert!(told.contains("traded at  2021-12-16 09:30:00\n"), "{told}");
    assert_eq!(told.matches("Beijing").count(), 1, "{told}");
    let stamp = Stamp { log_index: 9, ledger_time_ms: 1_639_618_200_000, ..Default::default() };
    let told = table(&day().stamp(crate::views::stamp(Some(stamp))), 80);
    assert_eq!(told.matches("Beijing").count(), 1, "{told}");
    assert_eq!(day().json()["traded_at_ms"], 1_639_618_200_000_i64);
}

#[test]
fn details_are_for_programs_only() {
    let page = Page::default().one(Record::default().with("a", 1).with_detail("b", "long"));
    assert!(!table(&page, 80).contains("long"));
    assert_eq!(page.json()["b"], "long");
}

#[test]
fn a_list_that_goes_on_says_how() {
    let list = |next: u64| {
        let next = Record::default().with("next_after_account_id", next);
        Page::default().many("accounts", vec![Record::default().with("account_id", 7)]).one(next)
    };
    let told = table(&list(7), 80);
    assert!(told.lines().last().is_some_and(|line| line.starts_with("next: ")), "{told}");
    assert!(told.ends_with(" --after 7\n"), "{told}");
    let json = list(7).json();
    assert_eq!((&json["next"], &json["next_after_account_id"]), (&json!("--after 7"), &json!(7)));
    assert!(!table(&list(0), 80).contains("next"));
    assert_eq!(list(0).json()["next"], Value::Null);
}

#[test]
fn names_cannot_forge_a_line_or_a_column() {
    let name = "Good\n2    Firm\x1b[1A\x1b[31m    1,000,000";
    let row = |id: u64, name: &str| Record::default().with("account_id", id).with("name", name);
    let list = Page::default().many("accounts", vec![row(1, name), row(3, "Firm")]);
    let told = table(&list, 80);
    assert_eq!(told.lines().count(), 5, "{told}");
    assert!(!told.contains('\x1b') && !told.contains("Firm  "), "{told}");
    let headline = Page::default().with_headline("a\nb".to_owned());
    assert_eq!(table(&headline, 80), "a\\nb\n");
}

fn sheet(page: Page, list: Option<&str>) -> String {
    page.into_sheet(list).expect("a list").trim_start_matches(sheet::BYTE_ORDER_MARK).to_owned()
}

#[test]
fn spreadsheets_get_one_list_with_a_header() {
    assert_eq!(sheet(page(), None), format!("bank_id,hash\n102,{}\n", "a".repeat(64)));
    let with_detail = Record::default().with("a", 1).with_detail("b", json!([{ "c": 2 }]));
    let rows = vec![with_detail, Record::default().with("a", 3).with("d", "e")];
    let rows = sheet(Page::default().many("rows", rows), None);
    assert_eq!(rows, "a,b,d\n1,\"[{\"\"c\"\":2}]\",\n3,,e\n");
    // Without a list the values are one.
    let values =
        Page::default().one(Record::default().with("a", 1)).one(Record::default().with("b", 2));
    assert_eq!(sheet(values, None), "a,b\n1,2\n");
}

#[test]
fn an_empty_list_of_messages_has_its_header() {
    let view =
        |stamp: &Stamp| Record::default().with("term", stamp.term).with("stale", stamp.stale);
    assert_eq!(sheet(Page::default().list("stamps", &[], view), None), "term,stale\n");
}

#[test]
fn one_of_several_lists_is_chosen() {
    let both = || page().many("claims", vec![Record::default().with("claim_yuan", "1.00")]);
    assert_eq!(sheet(both(), Some("claims")), "claim_yuan\n1.00\n");
    for (page, list, told) in [
        (both(), None, "choose with --list from banks, claims"),
        (both(), Some("trades"), "no such list, only banks, claims"),
        (Page::default().one(Record::default()), Some("trades"), "remove --list"),
    ] {
        let error = page.into_sheet(list).expect_err(told);
        assert!(error.to_string().contains(told), "{error}");
        assert!(error.is::<registry_support::errors::Usage>());
    }
    // What stands beside a list when something is wrong does not make two of them.
    let alarms = vec![Record::default().with("alarm", "the disk is full")];
    assert!(sheet(page().many("node_alarms", alarms), None).starts_with("bank_id"));
}

#[test]
fn lines_outside_of_tables_fit_and_commands_stay_whole() {
    let long =
        "the buyer lacks money at its bank, and so the trade is held until a top-up; ".repeat(2);
    let command =
        format!("registryctl day retry-held --date 2021-12-16 --trades {}", "17,".repeat(20));
    let stamp = Stamp {
        log_index: 123_456_789,
        ledger_time_ms: 1_639_618_200_000,
        stale: true,
        stale_ms: -1,
        ..Default::default()
    };
    let record = Record::default().with_text(long.clone()).with_text("配额不足".repeat(20));
    let page = Page::default()
        .with_headline(long.clone())
        .told("steps", vec![record.clone()])
        .note(format!("{} `day held --date 2021-12-16` says why", "x".repeat(30)))
        .note(format!("after a top-up: {command}"))
        .stamp(crate::views::stamp(Some(stamp)));
    for room in [40, 80] {
        let told = table(&page, room) + &lines::for_people(&record, room);
        let wide: Vec<&str> = told.lines().filter(|line| grid::width(line) > room).collect();
        assert_eq!(wide, [format!("  {command}")], "{told}");
        assert!(told.contains("`day held --date 2021-12-16`"), "{told}");
    }
    assert!(table(&page, usize::MAX).starts_with(long.trim_end()));
}
