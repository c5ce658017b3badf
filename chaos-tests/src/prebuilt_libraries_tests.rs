//! `.ci/setup-libraries` accepts only the pinned packages, and says why it accepts none.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::process::{Command, Output};

use crate::cluster::repository_root;

/// Stands in for micromamba. It records each requested package with the requested checksum, or
/// with the checksum in `DELIVERED`.
const INSTALLER: &str = r#"#!/usr/bin/env bash
[ -z "${OFFLINE:-}" ] || { echo "cannot reach the channel"; exit 1; }
mkdir -p "$5/conda-meta" "$5/lib"
for spec in "${@:10}"; do
  IFS='=[]' read -r name version build _ checksum <<<"$spec"
  printf '{\n    "sha256": "%s"\n}\n' "${DELIVERED:-$checksum}" >"$5/conda-meta/$name-$version-$build.json"
done
"#;

fn set_up(change_lock: impl Fn(String) -> String, environment: &[(&str, &str)]) -> Output {
    let folder = tempfile::tempdir().expect("a folder");
    let (installer, lock) = (folder.path().join("micromamba"), folder.path().join("lock"));
    fs::write(&installer, INSTALLER).expect("written");
    fs::set_permissions(&installer, fs::Permissions::from_mode(0o755)).expect("executable");
    let pinned = fs::read_to_string(repository_root().join(".ci/libraries.lock")).expect("a file");
    fs::write(&lock, change_lock(pinned)).expect("written");
    let path = format!("{}:{}", folder.path().display(), std::env::var("PATH").expect("a path"));
    let mut setup = Command::new(repository_root().join(".ci/setup-libraries"));
    setup.env("PATH", path).env("REGISTRY_CACHE", folder.path()).env("LIBRARIES_LOCK", lock);
    setup.envs(environment.iter().copied()).output().expect("a shell")
}

#[track_caller]
fn assert_refused(done: &Output, reason: &str) {
    let message = String::from_utf8_lossy(&done.stderr);
    assert!(!done.status.success() && done.stdout.is_empty(), "{done:?}");
    assert!(message.contains("no prebuilt RocksDB") && message.contains(reason), "{message}");
}

#[test]
fn the_pinned_versions_are_those_of_the_crates() {
    let done = set_up(|lock| lock, &[]);
    assert!(done.status.success() && done.stdout.ends_with(b"/lib\n"), "{done:?}");
    let other_version = set_up(|lock| lock.replace("\nrocksdb ", "\nrocksdb 1"), &[]);
    assert_refused(&other_version, "but the crate librocksdb-sys bundles");
}

#[test]
fn a_package_with_another_checksum_is_refused() {
    assert_refused(&set_up(|lock| lock, &[("DELIVERED", "00")]), "does not have the checksum");
}

#[test]
fn a_failed_installation_is_reported_with_its_cause() {
    assert_refused(&set_up(|lock| lock, &[("OFFLINE", "1")]), "cannot reach the channel");
}
