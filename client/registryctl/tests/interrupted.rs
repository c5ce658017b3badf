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

/// Waits until a write has reached the node, and returns its request id.
fn first_request_id(bed: &Bed) -> String {
    let deadline = Instant::now() + SEND_TIMEOUT;
    while bed.request_ids().is_empty() {
        assert!(Instant::now() < deadline, "the write did not reach the node");
        std::thread::sleep(Duration::from_millis(10));
    }
    bed.request_ids().remove(0)
}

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
    let request_id = first_request_id(bed);
    (child.expect("the program starts"), request_id)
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

/// Returns a command that moves allowances, which would move them again under a new request id.
fn move_command(bed: &Bed, flags: &str) -> Command {
    let line = format!("account move --account 17 --instrument CEA-2020 --from registered {flags}");
    let mut command = isolated::command(env!("CARGO_BIN_EXE_registryctl"));
    command.args(line.split(' ')).current_dir(bed.dir.path());
    command.args(["--endpoints", &bed.address, "--identity", "pki/registry-officer-1"]);
    command.env("XDG_STATE_HOME", bed.dir.path().join("state")).stdin(Stdio::null());
    command
}

/// Runs a move that succeeds, and returns its request id.
fn moved(bed: &Bed, flags: &str) -> String {
    let output = move_command(bed, flags).output().expect("the program");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    bed.request_ids().pop().expect("a request")
}

/// Starts a move of 5 t to which the node does not respond. Returns the process and the request id.
fn hanging_move(bed: &Bed) -> (Child, String) {
    let hang = bed.dir.path().join("hang");
    std::fs::write(&hang, "").expect("a file");
    let child = move_command(bed, "--quantity 5 --timeout 120").spawn().expect("the program");
    let request_id = first_request_id(bed);
    // A stopped process keeps its lock, and does not retry.
    let stop = format!("kill -s STOP {}", child.id());
    assert!(Command::new("/bin/sh").args(["-c", &stop]).status().expect("a shell").success());
    std::fs::remove_file(hang).expect("a file");
    (child, request_id)
}

/// Kills a move of 5 t whose request has reached the node, and returns its request id.
fn crashed_move(bed: &Bed) -> String {
    let (child, id) = hanging_move(bed);
    assert_eq!(interrupt(child, &["KILL"]).0, Some(9));
    id
}

#[test]
fn a_command_that_is_typed_again_after_a_crash_repeats_its_request_once() {
    let bed = Bed::new();
    let id = crashed_move(&bed);
    assert_ne!(moved(&bed, "--quantity 6"), id, "other content is another request");
    let output = move_command(&bed, "--output json --quantity=5").output().expect("the program");
    let result: Value = serde_json::from_slice(&output.stdout).expect("a result");
    assert!(result["notes"][0].as_str().is_some_and(|note| note.contains(&id)), "{result}");
    assert_eq!(bed.request_ids().last(), Some(&id));
    let deliberate = moved(&bed, "--quantity 5");
    assert_ne!(deliberate, id);
    assert_ne!(moved(&bed, "--quantity 5"), deliberate);
}

#[test]
fn an_unknown_outcome_stays_unfinished_until_a_run_learns_it() {
    let bed = Bed::new();
    let id = crashed_move(&bed);
    let hang = bed.dir.path().join("hang");
    std::fs::write(&hang, "").expect("a file");
    let unknown = move_command(&bed, "--quantity 5 --timeout 2").output().expect("the program");
    assert!(matches!(unknown.status.code(), Some(4 | 5)), "{unknown:?}");
    std::fs::remove_file(hang).expect("a file");
    assert_eq!(moved(&bed, "--quantity 5"), id);
}

#[test]
fn a_repetition_with_the_reported_id_finishes_the_request() {
    let bed = Bed::new();
    let id = crashed_move(&bed);
    moved(&bed, &format!("--quantity 5 --request-id {id}"));
    assert_ne!(moved(&bed, "--quantity 5"), id);
}

#[test]
fn equal_commands_that_run_concurrently_are_two_requests() {
    let bed = Bed::new();
    let (child, id) = hanging_move(&bed);
    let second = move_command(&bed, "--quantity 5").output();
    interrupt(child, &["KILL"]);
    assert!(second.expect("the program").status.success());
    assert_ne!(bed.request_ids().last(), Some(&id));
    assert_eq!(moved(&bed, "--quantity 5"), id);
}

#[test]
fn a_write_is_not_sent_if_its_id_is_too_old_or_cannot_be_stored() {
    let bed = Bed::new();
    let id = crashed_move(&bed);
    let folder = bed.dir.path().join("state/registryctl/unfinished");
    let file = folder.read_dir().expect("a folder").flatten().next().expect("a request");
    let name = file.file_name().into_string().expect("a name");
    let (key, _) = name.split_once('.').expect("a key");
    std::fs::rename(file.path(), folder.join(format!("{key}.1000.{id}"))).expect("renamed");
    let sent = bed.request_ids();
    let mut unwritable = move_command(&bed, "--quantity 5");
    unwritable.env("XDG_STATE_HOME", "/dev/null");
    for (mut command, why) in
        [(move_command(&bed, "--quantity 5"), &*id), (unwritable, "/dev/null")]
    {
        let output = command.output().expect("the program");
        assert_eq!(output.status.code(), Some(1), "{output:?}");
        assert!(String::from_utf8_lossy(&output.stderr).contains(why), "{output:?}");
    }
    assert_eq!(bed.request_ids(), sent);
}
