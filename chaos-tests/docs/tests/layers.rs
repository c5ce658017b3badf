//! The workspace's crates depend on each other in the one direction that `ARCHITECTURE.md` shows.

use std::collections::BTreeSet;
use std::fs;

/// The crates that nodes and clients share, from the lowest layer to the highest.
const SHARED: &[&str] =
    &["proto proto/wording/macros", "proto/wording", "proto/core proto/proof", "proto/keys"];
const NODE: &[&str] = &["node/ledger", "node"];
const CLIENT: &[&str] = &[
    "client",
    "client/audit client/office/tables client/operations/cluster client/operations/pki",
    "client/office/market-files",
    "client/support",
    "client/office/notifier client/operations/drill client/operations/offsite",
    "client/registryctl/presentation",
    "client/office/bank-statements client/registryctl/command-context",
    "client/registryctl/market-commands client/registryctl/operator-commands",
    "client/console",
    "client/registryctl",
];

fn read(path: &str) -> String {
    fs::read_to_string(format!("../../{path}")).expect(path)
}

/// Returns the names of a crate's dependencies, without those that only its tests have.
fn dependencies(folder: &str) -> Vec<String> {
    let manifest = read(&format!("{folder}/Cargo.toml"));
    let sections = manifest.split("\n[").filter_map(|section| section.split_once("]\n"));
    let own = sections.filter(|(name, _)| name.ends_with("dependencies") && !name.contains("dev-"));
    let lines = own.flat_map(|(_, body)| body.lines());
    lines.filter_map(|line| line.split(['.', ' ']).next()).map(str::to_owned).collect()
}

/// Returns the folder of one of the workspace's own crates.
fn folder_of(name: &str) -> Option<String> {
    let workspace = read("Cargo.toml");
    let (_, rest) = workspace.split_once(&format!("\n{name} = {{ path = \""))?;
    rest.split('"').next().map(str::to_owned)
}

fn crates<'a>(layers: &[&'a str]) -> BTreeSet<&'a str> {
    layers.iter().flat_map(|layer| layer.split(' ')).collect()
}

#[test]
fn a_crate_uses_only_lower_layers_of_its_own_side() {
    for layers in [[SHARED, NODE].concat(), [SHARED, CLIENT].concat()] {
        for (height, layer) in layers.iter().enumerate() {
            let lower = crates(&layers[..height]);
            for folder in layer.split(' ') {
                for used in dependencies(folder).iter().filter_map(|name| folder_of(name)) {
                    assert!(lower.contains(used.as_str()), "{folder} must not use {used}");
                }
            }
        }
    }
    let used: Vec<_> = dependencies("node").iter().filter_map(|name| folder_of(name)).collect();
    assert!(used.iter().any(|it| it == "node/ledger"), "the check sees only {used:?}");
}

#[test]
fn every_crate_of_the_product_has_a_layer() {
    let workspace = read("Cargo.toml");
    let (_, members) = workspace.split_once("members = [").expect("the members");
    let members = members.split(']').next().expect("their end").split('"').skip(1).step_by(2);
    let product: BTreeSet<_> = members.filter(|it| !it.starts_with("chaos-tests")).collect();
    assert_eq!(product, crates(&[SHARED, NODE, CLIENT].concat()));
}

#[test]
fn only_the_programs_have_a_command_line_or_a_terminal() {
    let is_program = |it: &&str| it.starts_with("client/registryctl") || *it == "client/console";
    for folder in crates(&[SHARED, CLIENT].concat()).into_iter().filter(|it| !is_program(it)) {
        for name in dependencies(folder) {
            assert!(!["clap", "console", "indicatif"].contains(&&*name), "{folder} uses {name}");
        }
    }
}
