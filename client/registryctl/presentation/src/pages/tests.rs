use std::path::PathBuf;

use super::*;

#[test]
fn every_runbook_of_the_manual_is_carried() {
    let folder = PathBuf::from("../../../docs/runbooks");
    let mut seen = 0;
    for entry in std::fs::read_dir(folder).expect("the runbooks").flatten() {
        let file = entry.file_name().to_string_lossy().into_owned();
        let name = file.strip_suffix(".md").expect("a page");
        if name != "README" {
            assert!(RUNBOOKS.iter().any(|page| page.name == name), "{name} is not in the list");
            seen += 1;
        }
    }
    assert_eq!(seen, RUNBOOKS.len());
}

#[test]
fn a_page_is_found_by_name_by_path_and_by_an_alarm() {
    let found = |asked: &str| Page::find(asked).map(|page| page.name);
    assert_eq!(found("disk"), Some("disk"));
    assert_eq!(found("docs/runbooks/disk.md"), Some("disk"));
    assert_eq!(found("DISK_LOW"), Some("disk"));
    assert_eq!(found("rules_behind"), Some("rolling-upgrade"));
    assert_eq!(found("RegistryDiskLow"), Some("disk"));
    assert_eq!(found("RegistryDisk"), None);
    assert_eq!(found("no-such-page"), None);
    assert_eq!(found(""), None);
}

#[test]
fn every_alarm_of_the_manual_leads_to_a_page() {
    let alarms = Page::find("alarms").expect("carried").markdown;
    let codes = alarms.lines().filter(|line| line.contains("](../runbooks/"));
    let codes = codes.filter_map(|line| line.strip_prefix("| `")?.split_once('`'));
    let mut seen = 0;
    for (code, _) in codes {
        assert!(Page::find(code).is_some(), "{code}");
        seen += 1;
    }
    assert!(seen > 20, "{seen} alarms");
}

#[test]
fn links_become_commands_that_print_the_page() {
    let cases = [
        (
            "see [a lost city](city-lost.md#do).",
            "see a lost city (`registryctl runbook city-lost`).",
        ),
        ("[disk](runbooks/disk.md)", "`registryctl runbook disk`"),
        ("[every\nreason](../errors.md)", "every\nreason (`registryctl explain`)"),
        ("[below](#below), [why](decisions/0008-operation.md)", "below, why"),
        ("`[[members]]` and f(x)", "`[[members]]` and f(x)"),
        ("a](b", "a](b"),
    ];
    for (markdown, expected) in cases {
        assert_eq!(plain(markdown), expected);
    }
}

/// Commands in a page are typed as they stand, so only links may change.
#[test]
fn no_page_that_is_printed_names_a_file_of_the_repository() {
    for page in RUNBOOKS.iter().chain(BACKGROUND) {
        let text = page.text();
        assert!(!page.title().is_empty() && text.starts_with("# "), "{}", page.name);
        for (number, line) in text.lines().enumerate() {
            let names_one = ["](", ".md", "docs/", "deploy/"];
            let found = names_one.iter().find(|part| line.contains(**part));
            assert!(found.is_none(), "{}, line {}: {line}", page.name, number + 1);
        }
    }
}
