//! No view does anything but read, whatever a page asks.

use std::collections::BTreeSet;

use super::*;
use crate::menu::{FORM_PAGES, PAGES, PUBLIC_WALL};

fn holder(role: &str) -> Holder {
    Holder { role: role.to_owned(), name: "42".to_owned(), issuer: String::new(), expires_at_ms: 0 }
}

fn view(name: &str) -> (&'static View, &'static [&'static str]) {
    let view = VIEWS.iter().find(|view| view.name == name).expect(name);
    let Source::Command(words) = view.source else { panic!("{name} is no command") };
    (view, words)
}

fn asked(pairs: &[(&str, &str)]) -> QueryParams {
    pairs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect()
}

#[test]
fn every_view_that_is_a_command_only_reads() {
    let value = |key: &'static str| match key {
        "date" | "from" | "to" | "from-date" | "to-date" => (key, "2021-12-16"),
        _ => (key, "7"),
    };
    for view in VIEWS {
        let Source::Command(words) = view.source else { continue };
        let all: Vec<(&str, &str)> = view.asks.iter().map(|key| value(key)).collect();
        let role = view.own.first().copied().unwrap_or("registry");
        let command = view.parsed(words, &holder(role), &asked(&all)).expect(view.name);
        assert!(command.task().is_read(), "{}", view.name);
    }
}

#[test]
fn a_page_gives_no_flag_that_its_view_does_not_name() {
    let (payments, _) = view("payments");
    for flag in ["out", "identity", "endpoints", "bank", "stale-ok"] {
        assert!(payments.checked(&asked(&[(flag, "x")])).is_err(), "{flag}");
    }
    let (accounts, words) = view("accounts");
    let found = accounts.parsed(words, &holder("registry"), &asked(&[("text", "--after=9")]));
    let found = format!("{:?}", found.expect("a text"));
    assert!(found.contains("text: \"--after=9\", after: 0"), "{found}");
}

#[test]
fn a_firm_names_itself_whatever_its_page_says() {
    let (overview, words) = view("overview");
    for name in ["42", "42-a", "42-li-na"] {
        let firm = Holder { name: name.to_owned(), ..holder("firm") };
        let command = overview.parsed(words, &firm, &asked(&[("account", "7")]));
        let command = format!("{:?}", command.expect("its own"));
        assert!(command.contains("Number(42)"), "{command}");
    }
}

#[test]
fn pages_read_the_views_that_there_are() {
    let pages = PAGES.iter().chain(FORM_PAGES).chain([&PUBLIC_WALL]);
    let read: BTreeSet<&str> = pages.flat_map(|page| page.views.iter().copied()).collect();
    assert_eq!(read, VIEWS.iter().map(|view| view.name).collect());
}
