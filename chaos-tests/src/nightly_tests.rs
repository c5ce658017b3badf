//! `make nightly` continues an earlier run, and reports each step with its commit.

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::cluster::repository_root;

const STEPS: &str = "\
first   echo first >> target/ran
flaky   echo flaky >> target/ran; test -e target/repaired
last    echo last >> target/ran
";
const COMMIT: &str = "git add . && git -c user.name=test -c user.email=test@example.com \
                      commit --quiet --allow-empty --message test";

fn shell(folder: &Path, command: &str) -> anyhow::Result<bool> {
    Ok(Command::new("bash").args(["-c", command]).current_dir(folder).output()?.status.success())
}

/// Returns whether the run succeeded, and the steps that it ran.
fn nightly(folder: &Path, settings: &str) -> anyhow::Result<(bool, String)> {
    let has_passed = shell(folder, &format!(": > target/ran; {settings} .ci/nightly"))?;
    Ok((has_passed, fs::read_to_string(folder.join("target/ran"))?.trim().replace('\n', " ")))
}

fn create_repository(folder: &Path) -> anyhow::Result<()> {
    assert!(shell(folder, "git init --quiet && mkdir .ci target && echo target > .gitignore")?);
    fs::copy(repository_root().join(".ci/nightly"), folder.join(".ci/nightly"))?;
    fs::write(folder.join(".ci/nightly-steps"), STEPS)?;
    fs::write(folder.join(".ci/nightly-files"), "own-test l*\n.ci/nightly* none\n")?;
    assert!(shell(folder, COMMIT)?);
    Ok(())
}

#[test]
fn concurrent_runs_keep_each_others_results() -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    let folder = folder.path();
    create_repository(folder)?;
    fs::write(folder.join("target/repaired"), "")?;
    assert!(shell(
        folder,
        "for step in first flaky last; do STEPS=$step .ci/nightly & done; wait"
    )?);
    assert_eq!(nightly(folder, "")?, (true, String::new()));
    Ok(())
}

#[test]
fn a_run_repeats_only_the_steps_that_have_not_passed_on_its_code() -> anyhow::Result<()> {
    let folder = tempfile::tempdir()?;
    let folder = folder.path();
    create_repository(folder)?;

    assert_eq!(nightly(folder, "")?, (false, "first flaky last".to_owned()));
    let report =
        "grep -q \"^flaky  *FAILED  *$(git rev-parse --short=10 HEAD) \" target/nightly/report.txt";
    assert!(shell(folder, report)?);
    fs::write(folder.join("target/repaired"), "")?;
    assert_eq!(nightly(folder, "")?, (true, "flaky".to_owned()));

    assert!(shell(folder, &format!("echo corrected > own-test && {COMMIT}"))?);
    assert_eq!(nightly(folder, "")?, (true, "last".to_owned()));

    let change_command = "sed -i 's/echo first/echo  first/' .ci/nightly-steps";
    assert!(shell(folder, &format!("{change_command} && {COMMIT}"))?);
    assert_eq!(nightly(folder, "")?, (true, "first".to_owned()));

    // A committed report continues the run in another clone.
    let keep = "mkdir -p docs/internals && mv target/nightly/report.txt docs/internals/";
    assert!(shell(folder, &format!("{keep} && echo results > README.md && {COMMIT}"))?);
    assert_eq!(nightly(folder, "REPORT=docs/internals/report.txt")?, (true, String::new()));

    assert!(shell(folder, "cp docs/internals/report.txt target/nightly/ && echo new > code")?);
    assert!(shell(folder, COMMIT)?);
    assert_eq!(nightly(folder, "ANY_COMMIT=1")?, (false, String::new()));
    assert_eq!(nightly(folder, "STEPS='f*'")?, (false, "first flaky".to_owned()));
    fs::write(folder.join("uncommitted"), "")?;
    assert_eq!(nightly(folder, "")?, (false, "first flaky last".to_owned()));
    Ok(())
}

#[test]
fn every_fuzz_target_is_in_a_step() -> anyhow::Result<()> {
    let steps = fs::read_to_string(repository_root().join(".ci/nightly-steps"))?;
    let words: Vec<&str> = steps.split(['"', ' ', '\n']).collect();
    for corpus in fs::read_dir(repository_root().join("chaos-tests/fuzz/corpus"))? {
        let target = corpus?.file_name();
        assert!(words.iter().any(|word| target == *word), "{target:?} is in no step");
    }
    Ok(())
}
