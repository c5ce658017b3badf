//! Runs a page of the manual as a reader would: every `sh` block, in order, in one fresh shell.
//!
//! A comment after a `registryctl` command, such as `  # HELD … CASH_SHORT`, is expected output.
//! Its parts must appear in that order on the command's standard output.

use std::path::Path;
use std::process::Stdio;

use anyhow::{Context as _, ensure};
use registry_chaos_tests::cluster::find_binary;
use registry_chaos_tests::scratch::{self, LeftRunning};
use tokio::process::Command;

const MAKEFILE: &str = include_str!("../../../Makefile");

/// Replaces `make` with a function that builds nothing, and starts a smaller demo on free ports.
/// `{options}` stands for further options of the demo.
const MAKE_STUB: &str = r#"make() {
  case "$*" in
    "demo ARGS=--keep")
      "$DEMO" --keep --free-ports --firms 300 --history-days 5 --skip years {options} \
        --work-dir "$PWD/target/demo" ;;
    "demo-stop") "$DEMO" stop --work-dir "$PWD/target/demo" ;;
    *) echo "make $* is not known here" >&2; return 2 ;;
  esac
}
"#;
/// Printed before and after the output of each command that has an expectation.
const MARKER: &str = "=== expectation ";

/// A command and its expected output, in which `…` stands for any text.
#[derive(Debug, PartialEq)]
struct Expectation {
    command: String,
    output: String,
}

impl Expectation {
    /// Parses a `registryctl` command that ends with a comment.
    fn parse(command: &str) -> Option<Self> {
        let (command, output) = command.split_once("  # ")?;
        command.starts_with("registryctl ").then(|| Self {
            command: command.trim_end().to_owned(),
            output: output.trim_end().to_owned(),
        })
    }

    /// Returns whether the expected parts appear in `output` in their order.
    fn matches(&self, output: &str) -> bool {
        let mut parts = self.output.split(" … ");
        parts.try_fold(output, |rest, part| Some(rest.split_once(part)?.1)).is_some()
    }
}

/// Runs the page on a demo cluster of its own, in the scratch folder `name`.
///
/// Fails if a command fails, if expected output is missing, or if the page leaves its context.
pub(crate) async fn run(name: &str, demo_options: &str, page: &str) -> anyhow::Result<()> {
    let folder = scratch::folder(name)?;
    let home = folder.join("home");
    // Stops the cluster if the page fails before its last block.
    let _cluster = LeftRunning(folder.join("target/demo"));
    std::fs::create_dir_all(&home)?;
    let stub = MAKE_STUB.replace("{options}", demo_options);
    run_blocks(name, &format!("```sh\n{stub}```\n{page}"), &folder, &home).await?;
    let contexts = std::fs::read_to_string(home.join(".config/registryctl/contexts.toml"))?;
    ensure!(!contexts.contains("demo"), "the demo's context was not removed: {contexts}");
    Ok(())
}

/// Runs the page's blocks in `folder`. Fails if a command fails, or if expected output is missing.
pub(crate) async fn run_blocks(
    name: &str,
    page: &str,
    folder: &Path,
    home: &Path,
) -> anyhow::Result<()> {
    let (script, expectations) = extract_script(page);
    ensure!(expectations.len() > 5, "the page has too few expectations: {expectations:?}");
    let path = folder.join(format!("{name}.sh"));
    std::fs::write(&path, script)?;

    let mut shell = fresh_shell(folder, home)?;
    let result = shell.args(["-e", "-o", "pipefail"]).arg(&path).output().await?;
    let stdout = String::from_utf8_lossy(&result.stdout);
    let stderr = String::from_utf8_lossy(&result.stderr);
    ensure!(result.status.success(), "{}: {stdout}\n{stderr}", result.status);
    check_output(&expectations, &stdout)
}

/// Returns the page's `sh` blocks as one script, with markers around each checked command.
fn extract_script(page: &str) -> (String, Vec<Expectation>) {
    let (mut script, mut expectations) = (String::new(), Vec::new());
    let mut command = String::new();
    let mut is_in_block = false;
    for line in page.lines() {
        if line.starts_with("```") {
            is_in_block = line == "```sh";
            continue;
        }
        if !is_in_block {
            continue;
        }
        command.push_str(line);
        command.push('\n');
        if line.ends_with('\\') {
            continue;
        }
        match Expectation::parse(&command) {
            Some(expectation) => {
                let number = expectations.len();
                script += &format!("echo '{MARKER}{number}'\n{command}echo '{MARKER}'\n");
                expectations.push(expectation);
            }
            None => script.push_str(&command),
        }
        command.clear();
    }
    (script, expectations)
}

fn check_output(expectations: &[Expectation], stdout: &str) -> anyhow::Result<()> {
    for (number, expectation) in expectations.iter().enumerate() {
        let start = format!("{MARKER}{number}\n");
        let (_, output) = stdout.split_once(&start).context(start)?;
        let (output, _) = output.split_once(MARKER).context("the closing marker is missing")?;
        // `registryctl` wraps a long sentence, and indents its next line by two columns.
        let unwrapped = output.replace("\n  ", " ");
        ensure!(
            expectation.matches(output) || expectation.matches(&unwrapped),
            "`{}` did not print {:?}:\n{output}",
            expectation.command,
            expectation.output
        );
    }
    Ok(())
}

/// Returns a shell that inherits only the paths of the programs and the clock of `.ci/at-time`.
fn fresh_shell(folder: &Path, home: &Path) -> anyhow::Result<Command> {
    let mut shell = Command::new("bash");
    shell.current_dir(folder).env_clear().stdin(Stdio::null()).kill_on_drop(true);
    shell.env("PATH", "/usr/local/bin:/usr/bin:/bin").env("HOME", home);
    shell.env("DEMO", find_binary("demo", "REGISTRY_DEMO_BIN")?);
    let programs = ["REGISTRY_NODE_BIN", "LINK_EMULATOR_BIN", "REGISTRYCTL_BIN"];
    let clock = ["LD_PRELOAD", "FAKETIME", "FAKETIME_DONT_FAKE_MONOTONIC", "MALLOC_CONF"];
    let inherited = programs.into_iter().chain(clock);
    shell.envs(inherited.filter_map(|name| Some((name, std::env::var_os(name)?))));
    Ok(shell)
}

#[test]
fn the_makefile_has_the_recipes_that_the_stub_replaces() {
    for recipe in ["$(QUICK_BIN))/demo $(ARGS)\n", "$(BIN)/demo) stop\n"] {
        assert!(MAKEFILE.contains(recipe), "the Makefile no longer has {recipe:?}");
    }
}

#[test]
fn missing_or_reordered_output_fails_the_check() {
    let page =
        "```sh\nregistryctl day show   # state … CLOSED\nls  # all\n```\nregistryctl  # no\n";
    let (script, expectations) = extract_script(page);
    let expected =
        Expectation { command: "registryctl day show".into(), output: "state … CLOSED".into() };
    assert_eq!(expectations, [expected]);
    assert!(script.ends_with("ls  # all\n") && !script.contains("no\n"), "{script}");
    let stdout = |output: &str| format!("{MARKER}0\n{output}\n{MARKER}\nCLOSED\n");
    check_output(&expectations, &stdout("state CLOSED")).expect("the output matches");
    for output in ["state OPEN", "CLOSED state", ""] {
        check_output(&expectations, &stdout(output)).expect_err(output);
    }
}

#[test]
fn markers_enclose_all_lines_of_a_continued_command() {
    let command = "registryctl day open \\\n    --date today  # OPEN\n";
    let (script, expectations) = extract_script(&format!("```sh\n{command}```\n"));
    assert_eq!(script, format!("echo '{MARKER}0'\n{command}echo '{MARKER}'\n"));
    assert_eq!(expectations[0].output, "OPEN");
}
