//! `make test` ends with a true line, whatever becomes of the tests.

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::cluster::repository_root;

const CRASHES: &str = "#[test] fn falls() { std::process::abort() }";
const HANGS: &str = "#[test] fn hangs() { loop { std::thread::park() } }";
const WRONG_EXAMPLE: &str = "//! ```\n//! assert!(false);\n//! ```";
const FAILS: &str = "#[test] fn holds() {}
mod deep { #[test] fn breaks() {
    eprintln!(\"files of this test's cluster: /there/breaks\");
    panic!(\"on purpose\") } }";

/// Runs the tests of a small package as `make test` runs those of this repository;
/// answers whether it claims success, and what it said after the tests.
fn run(package: &Path, arguments: &[&str]) -> (bool, String) {
    let done = Command::new(repository_root().join(".ci/test"))
        .args(arguments)
        .current_dir(package)
        .env("CARGO_TARGET_DIR", package.join("target"))
        // These belong to the run that this test is part of.
        .env_remove("MAKEFLAGS")
        .env_remove("AT")
        .env_remove("NEXTEST_PROFILE")
        .output()
        .expect("a shell");
    let said = String::from_utf8(done.stdout).expect("text");
    let summary = match said.split_once("\nSlowest tests:\n") {
        Some((_, summary)) => summary,
        None => said.trim_end().lines().next_back().unwrap_or_default(),
    };
    (done.status.success(), summary.to_owned())
}

#[test]
fn the_closing_line_is_true_when_tests_fail_crash_hang_or_do_not_compile() {
    let folder = tempfile::tempdir().expect("a folder");
    let file = |name: &str, text: &str| {
        fs::write(folder.path().join(name), text).expect("written");
    };
    for name in ["src", "tests", ".config"] {
        fs::create_dir(folder.path().join(name)).expect("made");
    }
    let about = "name = \"small\"\nversion = \"0.1.0\"\n";
    file("Cargo.toml", &format!("[package]\n{about}edition = \"2024\"\n[workspace]\n"));
    file("Cargo.lock", &format!("version = 4\n[[package]]\n{about}"));
    file("src/main.rs", "fn main() {}");
    let timeout = "filter = 'test(hangs)'\nslow-timeout = { period = '1s', terminate-after = 6 }";
    file(".config/nextest.toml", &format!("[[profile.default.overrides]]\n{timeout}"));
    file("src/lib.rs", &format!("{WRONG_EXAMPLE}\n{HANGS}"));
    file("tests/a.rs", CRASHES);
    file("tests/b.rs", FAILS);
    file("tests/c.rs", "#[test] fn holds() {}");

    let (success, said) = run(folder.path(), &[]);
    assert!(!success, "{said}");
    for told in [
        " s  small hangs\n",
        "  hangs (timed out)\n    again: make test ARGS=\"--lib -- --exact hangs\"",
        "  falls (crashed with SIGABRT)\n    again: make test ARGS=\"--test a -- --exact falls\"",
        "  src/lib.rs - (line 1)\n    again: make test ARGS=\"--doc\"",
        "  deep::breaks\n    its nodes' files and logs: /there/breaks\n    \
         tests/b.rs:4:5: on purpose\n    again: make test ARGS=\"--test b -- --exact deep::breaks\"",
        "\nFAILED: 4 tests failed, 2 tests passed: ",
    ] {
        assert!(said.contains(told), "{told:?} is not in:\n{said}");
    }

    file("tests/a.rs", "#[test] fn holds() { nothing_of_that_name() }");
    let (success, said) = run(folder.path(), &[]);
    assert!(!success && said.starts_with("FAILED: no test ran, because"), "{said}");

    fs::remove_file(folder.path().join("tests/a.rs")).expect("removed");
    file("src/lib.rs", "//! ```\n//! assert!(true);\n//! ```");
    file("tests/b.rs", "#[test] fn holds() {}");
    assert_eq!(run(folder.path(), &[]), (true, "PASSED: 3 tests; nothing to do".to_owned()));
    let one = run(folder.path(), &["--test", "b", "--", "--exact", "holds", "--test-threads=1"]);
    assert_eq!(one, (true, "PASSED: 1 test; nothing to do".to_owned()));
}
