//! Clones share one target directory. A clone reuses the output of identical sources, and never runs
//! a program that was built from other sources.

use std::fs;
use std::path::PathBuf;
use std::process::{Command, Output};

use tempfile::TempDir;

use crate::cluster::repository_root;

const MANIFEST: &str = "[package]\nname = 'registry-sample'\nedition = '2024'\n[workspace]\n";

/// A clone with one package, whose program prints an expression.
struct Checkout {
    root: PathBuf,
    target: PathBuf,
}

impl Checkout {
    fn new(folder: &TempDir, name: &str, expression: &str) -> Self {
        let checkout = Self { root: folder.path().join(name), target: folder.path().join("cache") };
        fs::create_dir_all(checkout.root.join("package/src")).expect("a folder");
        checkout.write("package/Cargo.toml", MANIFEST);
        checkout.write("name.txt", name);
        checkout.set_expression(expression);
        checkout
    }

    fn write(&self, file: &str, content: &str) {
        fs::write(self.root.join(file), content).expect("a file");
    }

    fn set_expression(&self, expression: &str) {
        self.write(
            "package/src/main.rs",
            &format!("fn main() {{ print!(\"{{}}\", {expression}) }}"),
        );
    }

    fn run(&self, command: &mut Command) -> Output {
        let output = command.current_dir(&self.root).output().expect("a program");
        assert!(output.status.success(), "{output:?}");
        output
    }

    /// Returns the program's output, and whether Cargo compiled the program.
    fn cargo_run(&self) -> (String, bool) {
        let mut cargo = Command::new("cargo");
        cargo.args(["run", "--offline", "--manifest-path", "package/Cargo.toml", "--target-dir"]);
        // File times come from the real clock, even if the make variable `AT` sets another time.
        let output = self.run(cargo.arg(&self.target).env_remove("LD_PRELOAD"));
        let was_compiled = String::from_utf8_lossy(&output.stderr).contains("Compiling");
        (String::from_utf8(output.stdout).expect("text"), was_compiled)
    }

    /// Builds as the Makefile does.
    fn make(&self) -> (String, bool) {
        let mut share = Command::new(repository_root().join(".ci/share-build"));
        self.run(share.arg(&self.target).env_remove("LD_PRELOAD"));
        let result = self.cargo_run();
        self.run(&mut share);
        result
    }
}

#[test]
fn a_new_clone_reuses_the_output_of_identical_sources() {
    let folder = TempDir::new().expect("a folder");
    assert_eq!(Checkout::new(&folder, "first", "1").make(), ("1".to_owned(), true));
    assert_eq!(Checkout::new(&folder, "second clone", "1").make(), ("1".to_owned(), false));
}

#[test]
fn a_reused_build_follows_the_included_file_of_the_new_clone() {
    const INCLUDE: &str = "include_str!(\"../../name.txt\")";
    let folder = TempDir::new().expect("a folder");
    Checkout::new(&folder, "first", INCLUDE).make();
    let second = Checkout::new(&folder, "second clone", INCLUDE);
    second.write("name.txt", "first");
    assert_eq!(second.make(), ("first".to_owned(), false));
    second.write("name.txt", "edited");
    assert_eq!(second.make(), ("edited".to_owned(), true));
}

#[test]
fn an_older_clone_compiles_its_own_sources() {
    let folder = TempDir::new().expect("a folder");
    let (older, newer) =
        (Checkout::new(&folder, "older", "1"), Checkout::new(&folder, "newer", "2"));
    assert_eq!([newer.make().0, older.make().0, newer.make().0], ["2", "1", "2"]);
}

#[test]
fn a_build_of_unrecorded_sources_is_not_reused() {
    let folder = TempDir::new().expect("a folder");
    let first = Checkout::new(&folder, "first", "1");
    first.make();
    first.set_expression("2");
    assert_eq!(first.cargo_run().0, "2");
    assert_eq!(Checkout::new(&folder, "second", "1").make().0, "1");
}

#[test]
fn a_program_never_keeps_the_path_or_an_included_file_of_another_clone() {
    for expression in ["env!(\"CARGO_MANIFEST_DIR\")", "include_str!(\"../../name.txt\")"] {
        let folder = TempDir::new().expect("a folder");
        for name in ["first", "second"] {
            let (printed, _) = Checkout::new(&folder, name, expression).make();
            assert!(printed.contains(name), "{expression} in the {name} clone gave {printed}");
        }
    }
}
