//! `docs/getting-started/first-hour.md` can be followed as it stands: every block, in order, from a fresh shell.

use std::path::Path;
use std::process::Stdio;

use anyhow::{Context as _, ensure};
use registry_chaos_tests::cluster::find_binary;
use registry_chaos_tests::scratch::{self, LeftRunning};
use tokio::process::Command;

const PAGE: &str = include_str!("../../../docs/getting-started/first-hour.md");
const MAKEFILE: &str = include_str!("../../../Makefile");

/// What these targets do once everything is built, on ports that no other test has and with
/// fewer firms and days.
const MAKE: &str = r#"make() {
  case "$*" in
    "demo ARGS=--keep") 
      "$DEMO" --keep --free-ports --firms 300 --history-days 5 --rtt-ms 2 \
        --work-dir "$PWD/target/demo" ;;
    "demo-stop") "$DEMO" stop --work-dir "$PWD/target/demo" ;;
    *) echo "make $* is not known here" >&2; return 2 ;;
  esac
}
"#;
/// Between the outputs of commands that the page promises something of.
const MARK: &str = "=== promise ";

/// A command and the comment behind it: what it prints, with `…` for what stands between.
#[derive(Debug, PartialEq)]
struct Promise<'a> {
    command: &'a str,
    printed: &'a str,
}

/// The page's commands, with marks around the output of each that promises something.
fn script(page: &str) -> (String, Vec<Promise<'_>>) {
    let (mut script, mut promises) = (String::new(), Vec::new());
    let mut is_in_block = false;
    for line in page.lines() {
        if line.starts_with("```") {
            is_in_block = line == "```sh";
            continue;
        }
        if !is_in_block {
            continue;
        }
        let promise = line.split_once("  # ").filter(|_| line.starts_with("registryctl "));
        let number = promises.len();
        match promise {
            Some((command, printed)) => {
                script += &format!("echo '{MARK}{number}'\n{line}\necho '{MARK}'\n");
                promises.push(Promise { command: command.trim_end(), printed });
            }
            None => script += &format!("{line}\n"),
        }
    }
    (script, promises)
}

/// Whether the parts of a promise stand in the output, in their order.
fn is_kept(promise: &Promise, output: &str) -> bool {
    let mut rest = output;
    promise.printed.split(" … ").all(|part| match rest.split_once(part) {
        Some((_, behind)) => {
            rest = behind;
            true
        }
        None => false,
    })
}

/// A sentence that has no room goes on two columns further to the right.
fn unwrapped(output: &str) -> String {
    output.replace("\n  ", " ")
}

fn check(promises: &[Promise], printed: &str) -> anyhow::Result<()> {
    for (number, promise) in promises.iter().enumerate() {
        let begins = format!("{MARK}{number}\n");
        let (_, output) = printed.split_once(&begins).context(begins)?;
        let (output, _) = output.split_once(MARK).context("the end of an output")?;
        ensure!(
            is_kept(promise, output) || is_kept(promise, &unwrapped(output)),
            "{promise:?} is not what is printed:\n{output}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn the_page_can_be_followed_as_it_stands() -> anyhow::Result<()> {
    for recipe in ["$(QUICK_BIN))/demo $(ARGS)\n", "$(BIN)/demo) stop\n"] {
        ensure!(MAKEFILE.contains(recipe), "the Makefile has no longer {recipe:?}");
    }
    let folder = scratch::folder("first-hour")?;
    let home = folder.join("home");
    // Left by an earlier run.
    let _left = LeftRunning(folder.join("target/demo"));
    std::fs::create_dir_all(&home)?;
    let (script, promises) = script(PAGE);
    ensure!(promises.len() > 10, "{promises:?}");
    let path = folder.join("first-hour.sh");
    std::fs::write(&path, format!("{MAKE}{script}"))?;

    let done = fresh_shell(&folder, &home)?.arg("-e").arg(&path).output().await?;
    let printed = String::from_utf8_lossy(&done.stdout);
    let told = String::from_utf8_lossy(&done.stderr);
    ensure!(done.status.success(), "{}: {printed}\n{told}", done.status);
    check(&promises, &printed)?;
    let contexts = std::fs::read_to_string(home.join(".config/registryctl/contexts.toml"))?;
    ensure!(!contexts.contains("demo"), "a context is left: {contexts}");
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
fn a_promise_that_is_not_kept_is_noticed() {
    let page =
        "```sh\nregistryctl day show   # state … CLOSED\nls  # all\n```\nregistryctl  # no\n";
    let (script, promises) = script(page);
    assert_eq!(promises, [Promise { command: "registryctl day show", printed: "state … CLOSED" }]);
    assert!(script.ends_with("ls  # all\n") && !script.contains("no\n"), "{script}");
    let printed = |output: &str| format!("{MARK}0\n{output}\n{MARK}\nCLOSED\n");
    check(&promises, &printed("state CLOSED")).expect("kept");
    for output in ["state OPEN", "CLOSED state", ""] {
        check(&promises, &printed(output)).expect_err(output);
    }
}
