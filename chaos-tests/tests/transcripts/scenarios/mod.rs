//! Runs each script of `tests/scenarios` as a test. The README there describes the language.

mod confidentiality;
mod expectation;
mod inbox_checks;
mod index;
mod runner;
mod runner_tests;
mod selection;
mod setup;
mod trade_file;
mod users;

use std::path::PathBuf;

use anyhow::Context as _;

use runner::Mode;

/// A path in the directory of the scripts.
fn script_path(path: &str) -> PathBuf {
    registry_docs::repository().join("chaos-tests/tests/scenarios").join(path)
}

/// Declares a test for each script of a topic.
macro_rules! topic {
    ($topic:ident: $($claim:ident)*) => {
        mod $topic {
            $(#[test]
            fn $claim() -> anyhow::Result<()> {
                super::run_script(stringify!($topic), stringify!($claim))
            })*
        }
    };
}

include!("../../scenarios/index.rs");

fn run_script(topic: &str, claim: &str) -> anyhow::Result<()> {
    let path = script_path(&format!("{topic}/{claim}.txt"));
    runner::run(&format!("scenario-{topic}-{claim}"), &path, Mode::from_environment())
}

#[test]
#[ignore = "runs the script that SCENARIO names"]
fn draft() -> anyhow::Result<()> {
    let path = PathBuf::from(std::env::var_os("SCENARIO").context("set SCENARIO")?);
    let name = format!("draft-{}", path.file_stem().unwrap_or_default().display());
    runner::run(&name, &path, Mode::from_environment())
}
