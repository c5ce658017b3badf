//! The modules of this package stand above each other: each knows those below it only.

use std::fs;
use std::path::{Path, PathBuf};

/// From the lowest to the highest. What tests import does not count.
const LAYERS: [&str; 12] = [
    "config",
    "env",
    "decode",
    "consensus_types",
    "security",
    "operations",
    "storage",
    "raft",
    "services",
    "restore",
    "fuzz",
    "measure",
];

fn sources(folder: &Path, found: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(folder).expect("a folder").flatten() {
        let path = entry.path();
        let name = entry.file_name().to_string_lossy().into_owned();
        match path.is_dir() {
            true if name != "tests" => sources(&path, found),
            false if name.ends_with(".rs") && !is_of_tests(&name) => found.push(path),
            _ => {}
        }
    }
}

fn is_of_tests(name: &str) -> bool {
    name.ends_with("tests.rs") || name.starts_with("test_")
}

/// The modules that a source names behind `crate::`, in braces or not.
fn imported(source: &str) -> Vec<&str> {
    let own = source.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
    let code = own.lines().map(|line| line.split("//").next().unwrap_or_default());
    let behind = code.flat_map(|line| line.split("crate::").skip(1));
    let name = |text: &str| text.find(|c: char| !c.is_ascii_lowercase() && c != '_');
    behind
        .flat_map(|text| match text.strip_prefix('{') {
            Some(list) => list.split(", ").collect(),
            None => vec![text],
        })
        .map(|text| &text[..name(text).unwrap_or(text.len())])
        .collect()
}

#[test]
fn every_module_knows_only_what_stands_below_it() {
    let root = PathBuf::from("src");
    let mut files = Vec::new();
    sources(&root, &mut files);
    let height = |module: &str| LAYERS.iter().position(|layer| *layer == module);
    let (mut wrong, mut seen) = (Vec::new(), 0);
    for file in files {
        let place = file.strip_prefix(&root).expect("below the root").to_owned();
        let module = place.iter().next().expect("a name").to_string_lossy().replace(".rs", "");
        // What holds the modules together stands above them.
        if ["lib", "main"].contains(&module.as_str()) {
            continue;
        }
        let own = height(&module).unwrap_or_else(|| panic!("{module} has no place in LAYERS"));
        for other in imported(&fs::read_to_string(&file).expect("a source")) {
            seen += 1;
            // Any other name belongs to `lib.rs`, which is above every layer.
            if other != "planted" && height(other).is_none_or(|other| other > own) {
                wrong.push(format!("{} imports {other:?} from a higher layer", place.display()));
            }
        }
    }
    assert!(seen > 100, "{seen} imports were found");
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// The folders that have a module for each topic, with their modules that belong to no topic.
const TOPIC_FOLDERS: [(&str, &str); 4] = [
    ("node/src/decode", "canonical fields messages wire"),
    // `green_finance` implements a public gRPC service whose calls belong to two topics.
    (
        "node/src/services",
        "alarms backup diagnosis encode green_finance http2 messages metrics preview quota rpc \
         view",
    ),
    (
        "client/audit/src",
        "auditor books exceptions finding journal lists live numbering postings refusals state",
    ),
    (
        "client/registryctl/market-commands/src",
        "command dry_run green_finance inbox notify released row template",
    ),
];

#[test]
fn a_topic_has_the_ledgers_name_in_every_layer() {
    let root = PathBuf::from("..");
    let ledger = include_str!("../ledger/src/ledger.rs");
    for (folder, others) in TOPIC_FOLDERS {
        for entry in fs::read_dir(root.join(folder)).expect(folder).flatten() {
            let name = entry.file_name().to_string_lossy().replace(".rs", "");
            let is_topic = ledger.lines().any(|line| {
                line.starts_with(&format!("    {name}: ")) && line.ends_with("Tables,")
            });
            let is_other = ["lib", "mod"].into_iter().chain(others.split(' ')).any(|it| it == name);
            assert!(is_topic || is_other || name.ends_with("tests"), "{folder}/{name} is no topic");
        }
    }
}
