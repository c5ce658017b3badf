//! The libraries of the command line depend on each other in one direction.

use std::path::Path;

/// The layers from the lowest to the highest. The libraries of one layer do not use each other.
const LAYERS: [&[&str]; 7] = [
    &["support"],
    &["drill", "notifier", "offsite"],
    &["presentation"],
    &["bank-statements", "command-context"],
    &["market-commands", "operator-commands"],
    &["console"],
    &["registryctl"],
];
/// The libraries that neither parse a command line nor print.
const PLAIN_LIBRARIES: [&str; 5] = ["support", "drill", "notifier", "offsite", "bank-statements"];

/// Returns a library's manifest without the dependencies of its tests.
fn manifest(library: &str) -> String {
    let folders = ["..", "../office", "../operations", "."].map(Path::new);
    let paths = folders.map(|folder| folder.join(library).join("Cargo.toml"));
    let text = paths.iter().find_map(|path| std::fs::read_to_string(path).ok()).expect(library);
    text.split("[dev-dependencies]").next().unwrap_or_default().to_owned()
}

#[test]
fn a_library_uses_only_lower_layers() {
    for (height, layer) in LAYERS.iter().enumerate() {
        for library in *layer {
            let manifest = manifest(library);
            for other in LAYERS[height..].iter().copied().flatten() {
                let dependency = format!("\nregistry-{other}.");
                assert!(!manifest.contains(&dependency), "{library} must not use {other}");
            }
        }
    }
    assert!(manifest("console").contains("\nregistry-market-commands"), "the check sees nothing");
}

#[test]
fn a_plain_library_has_no_command_line_and_no_terminal() {
    for library in PLAIN_LIBRARIES {
        for dependency in ["\nclap", "\nconsole", "\nindicatif"] {
            assert!(!manifest(library).contains(dependency), "{library} uses {dependency}");
        }
    }
}
