//! Signals that reach the program while a node holds its write without responding.

mod account_node;
mod isolated;

use std::os::unix::process::ExitStatusExt as _;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use account_node::Bed;
use serde_json::Value;

const SEND_TIMEOUT: Duration = Duration::from_secs(60);
const WRITE: &str = "account open --uscc 91330100799655058B --name Hang --timeout 120";

/// Starts a write and waits until the node has it. `signals` is an option of `env` that sets how
/// the program inherits signals. Returns the process and the write's request id.
fn start_write(bed: &Bed, signals: &str, flags: &[&str]) -> (Child, String) {
    let child = isolated::command("/usr/bin/env")
        .args([signals, env!("CARGO_BIN_EXE_registryctl")])
        .args(WRITE.split(' '))
        .args(["--endpoints", &bed.address, "--identity", "pki/registry-officer-1"])
        .args(flags)
        .current_dir(bed.dir.path())
        .stdin(Stdio::null())
        .stderr(Stdio::piped())
        .spawn();
    let deadline = Instant::now() + SEND_TIMEOUT;
    while bed.request_ids().is_empty() {
        assert!(Instant::now() < deadline, "the write did not reach the node");
        std::thread::sleep(Duration::from_millis(10));
    }
    (child.expect("the program starts"), bed.request_ids().remove(0))
}

/// Sends signals in order. Returns the signal that ended the process, and its standard error.
fn interrupt(child: Child, signals: &[&str]) -> (Option<i32>, String) {
    for signal in signals {
        let kill = format!("kill -s {signal} {}", child.id());
        assert!(Command::new("/bin/sh").args(["-c", &kill]).status().expect("a shell").success());
    }
    let output = child.wait_with_output().expect("the program ends");
    (output.status.signal(), String::from_utf8_lossy(&output.stderr).into_owned())
}

#[test]
fn an_interrupted_write_names_its_request_id_and_ends_by_the_signal() {
    for (name, number) in [("HUP", 1), ("INT", 2), ("TERM", 15)] {
        let bed = Bed::new();
        let (child, id) = start_write(&bed, "--default-signal", &[]);
        let (signal, report) = interrupt(child, &[name]);
        assert_eq!(signal, Some(number), "{report}");
        assert!(report.contains("OUTCOME_UNKNOWN"), "{report}");
        assert!(report.contains(&format!("--request-id {id}")), "{report}");
    }
}

#[test]
fn a_program_gets_the_request_id_as_json() {
    let bed = Bed::new();
    let (child, id) = start_write(&bed, "--default-signal", &["--output", "json"]);
    let report: Value = serde_json::from_str(&interrupt(child, &["TERM"]).1).expect("one object");
    assert_eq!(report["reason"], "OUTCOME_UNKNOWN");
    assert_eq!(report["request_id"], id);
    assert_eq!(report["exit_code"], 143);
}

#[test]
fn the_report_is_translated() {
    let bed = Bed::new();
    let (child, id) = start_write(&bed, "--default-signal", &["--lang", "zh"]);
    let (_, report) = interrupt(child, &["INT"]);
    assert!(report.contains(&format!("请求号为 {id} 的写入结果未知")), "{report}");
}

#[test]
fn a_write_under_nohup_survives_a_hangup() {
    let bed = Bed::new();
    let (child, _) = start_write(&bed, "--ignore-signal=HUP", &[]);
    let (signal, report) = interrupt(child, &["HUP", "TERM"]);
    assert_eq!(signal, Some(15), "{report}");
}
