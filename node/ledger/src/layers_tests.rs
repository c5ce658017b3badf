//! The dependencies between the ledger's modules.
//!
//! The compiler keeps a topic's tables private. These tests also limit whose types and functions a
//! module may use, so that a new dependency between topics is a visible decision.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

/// The topics that every other topic may use.
const FOUNDATION: &str = "balances cluster holder instrument parameters";
/// These topics check or read the records of all topics. Every topic may use them.
const OF_ALL_TOPICS: &str = "history outflow";
/// The store's tables are fields of the `Ledger`, and their keys are variants of `RecordKey`.
const USED_BY_THE_STORE: &str = "base faults ledger records";

/// Each topic, with the other topics that it may use besides the foundation.
const TOPICS: &[(&str, &str)] = &[
    ("balances", "compliance query settlement"),
    ("cash", "compliance controls freeze settlement"),
    ("cluster", "compliance proof"),
    ("compliance", "controls emissions freeze lock pledge proof query repo settlement"),
    ("controls", "cash compliance freeze inclusive lock pledge query repo settlement"),
    ("emissions", "compliance controls proof"),
    ("freeze", "cash pledge"),
    ("holder", "cash compliance repo settlement"),
    ("inclusive", "cash"),
    ("instrument", "controls settlement"),
    ("lock", "compliance controls"),
    ("parameters", "compliance settlement"),
    ("pledge", "cash compliance controls freeze settlement"),
    ("pre_trade", "cash freeze settlement"),
    ("proof", "compliance emissions freeze lock pledge query repo"),
    ("query", "cash compliance settlement"),
    ("repo", "cash"),
    ("roster", "cash compliance controls proof"),
    ("settlement", "cash compliance freeze pledge pre_trade query"),
];

fn words(list: &str) -> BTreeSet<&str> {
    list.split_whitespace().collect()
}

/// Collects the code of each topic and of each other top-level module, without tests and comments.
fn collect(folder: &Path, module: Option<&str>, code: &mut BTreeMap<String, String>) {
    for entry in fs::read_dir(folder).unwrap().flatten() {
        let name = entry.file_name().into_string().unwrap();
        let module = module.unwrap_or(name.trim_end_matches(".rs"));
        if module == "topics" {
            collect(&entry.path(), None, code);
        } else if entry.path().is_dir() {
            collect(&entry.path(), Some(module), code);
        } else if !name.ends_with("tests.rs") {
            let source = fs::read_to_string(entry.path()).unwrap();
            let source = source.split("#[cfg(test)]\nmod tests {").next().unwrap();
            let lines = source.lines().flat_map(|line| [line.split("//").next().unwrap(), "\n"]);
            code.entry(module.to_owned())
                .or_default()
                .push_str(&lines.collect::<String>().replace("::topics::", "::"));
        }
    }
}

fn modules() -> BTreeMap<String, String> {
    let mut code = BTreeMap::new();
    collect(Path::new("src"), None, &mut code);
    code
}

/// Returns the identifier that follows each occurrence of `prefix`.
fn names_after<'a>(code: &'a str, prefix: &'a str) -> impl Iterator<Item = &'a str> {
    let name = |text: &'a str| text.split(|c: char| !c.is_alphanumeric() && c != '_').next();
    code.split(prefix).skip(1).filter_map(name)
}

fn ledger_impls(code: &str) -> impl Iterator<Item = &str> {
    code.split("\nimpl Ledger {\n").skip(1).filter_map(|rest| rest.split("\n}\n").next())
}

/// Returns the modules that each module imports from, or whose methods of `Ledger` it calls.
fn dependencies(modules: &BTreeMap<String, String>) -> BTreeMap<&str, BTreeSet<String>> {
    let mut owners = BTreeMap::new();
    for (module, code) in modules {
        let methods = ledger_impls(code).flat_map(|code| names_after(code, " fn "));
        owners.extend(methods.map(|method| (method, module)));
    }
    let used_by = |module: &String, code: &str| {
        // A call that is split over two lines must look like any other call.
        let joined = |code: &str| code.lines().map(str::trim_start).collect::<String>();
        let own: String = ledger_impls(code).map(joined).collect();
        let all = joined(code);
        let calls = names_after(&own, "self.").chain(names_after(&all, "ledger."));
        let called = calls.filter_map(|name| owners.get(name)).map(|owner| owner.as_str());
        let used = called.chain(names_after(code, "crate::"));
        used.filter(|it| it != module && modules.contains_key(*it)).map(str::to_owned).collect()
    };
    modules.iter().map(|(module, code)| (module.as_str(), used_by(module, code))).collect()
}

#[test]
fn the_base_and_the_store_use_no_topic() {
    let modules = modules();
    let used = dependencies(&modules);
    assert_eq!(used["base"], BTreeSet::new());
    assert_eq!(
        used["store"].iter().map(String::as_str).collect::<BTreeSet<_>>(),
        words(USED_BY_THE_STORE)
    );
}

#[test]
fn each_topic_uses_exactly_the_topics_that_it_is_allowed() {
    let modules = modules();
    let mut topics = BTreeMap::new();
    collect(Path::new("src/topics"), None, &mut topics);
    topics.retain(|name, _| name != "mod" && !words(OF_ALL_TOPICS).contains(name.as_str()));
    let listed: BTreeMap<&str, &str> = TOPICS.iter().copied().collect();
    assert!(topics.keys().eq(listed.keys()), "TOPICS must list {:?}", topics.keys());

    let dependencies = dependencies(&modules);
    let mut wrong = Vec::new();
    for (topic, allowed) in &listed {
        let used = dependencies[topic].iter().map(String::as_str);
        let is_limited = |it: &&str| listed.contains_key(it) && !words(FOUNDATION).contains(it);
        let found: BTreeSet<&str> = used.filter(is_limited).collect();
        if found != words(allowed) {
            wrong.push(format!("{topic} uses {found:?}, but its list is {allowed:?}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn no_topic_names_the_records_of_another_topic() {
    let modules = modules();
    let mut own_uses = 0;
    for (topic, _) in TOPICS {
        // `records` handles every kind of record, and `replay` migrates records.
        let is_checked = |module: &str| !["records", "replay"].contains(&module);
        for (module, code) in modules.iter().filter(|(module, _)| is_checked(module)) {
            let imports = code.split(&format!("crate::{topic}::")).skip(1).collect::<Vec<_>>();
            let names_record = |import: &&str| {
                let names = import.split([';', '(']).next().unwrap();
                names.split(|c: char| !c.is_alphanumeric() && c != '_').any(|it| it == "record")
            };
            let uses = imports.into_iter().filter(names_record).count();
            assert!(uses == 0 || module == topic, "{module} names the records of {topic}");
            own_uses += uses;
        }
    }
    assert!(own_uses > 0, "the check finds no import at all");
}
