//! The demonstration shows all of its acts, on any published day, and the commands that it prints
//! work.

use std::path::Path;
use std::process::Stdio;

use anyhow::{Context as _, ensure};
use registry_chaos_tests::cluster::find_binary;
use registry_chaos_tests::scratch::{self, LeftRunning};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;
use tokio::process::Command;

/// The dearest day of 2021, the cheapest with few firms, and blocks only of another instrument:
/// prices and quantities of every act must follow from the day. One run has six nodes, and one run
/// has strict controls.
const RUNS: [&[&str]; 3] = [
    &["--day", "2021-07-21", "--single-node"],
    &["--day", "2021-09-30", "--firms", "60", "--controls", "strict", "--rtt-ms", "2"],
    &["--day", "2026-03-18", "--firms", "60", "--single-node"],
];
/// Of the years 2023 to 2025, which are the same whatever the day.
const YEARS: [&str; 12] = [
    "2024-12-31",
    "the firm receives 200,000 t and still owes 0 t",
    "one tonne more than the 5% cap, and is rejected: CCER_SHARE",
    "is down: the shortfall is 61,728 t, and 0 t once that registry cancels the CCER",
    "pays arrears of 1,000 t with 2024 allowances",
    "the firm receives 0 t and still owes 200,000 t",
    "surrenders 200,000 t on the firm's behalf",
    "may not carry allowances over: DEADLINE_MISSED",
    "sold 20,001 t net and held 36,000 t on 2025-12-31, so it may carry over 36,000 t until \
     2026-06-10",
    "36,000 t are carried over into CEA-2025",
    "2026-12-31",
    "185,184 t were surrendered here and cancelled in the CCER registry",
];

#[tokio::test]
async fn every_act_is_shown_whatever_the_day() -> anyhow::Result<()> {
    for (number, options) in RUNS.into_iter().enumerate() {
        let demo = find_binary("demo", "REGISTRY_DEMO_BIN")?;
        let done = Command::new(&demo)
            .args(options)
            .args(["--free-ports", "--work-dir"])
            .arg(scratch::folder(&format!("demo-{number}"))?)
            .output()
            .await?;
        let shown = String::from_utf8_lossy(&done.stdout);
        let told = String::from_utf8_lossy(&done.stderr);
        assert!(done.status.success(), "{options:?}: {shown}{told}");
        for part in [
            "INSUFFICIENT_HOLDING",
            "in Wuhan searches for encumbrances",
            "a margin call",
            "the bank releases the pledge",
            "every firm surrenders",
            "add up to every holding, balance and obligation",
        ]
        .into_iter()
        .chain(YEARS)
        {
            assert!(shown.contains(part), "{options:?} lack {part:?}: {shown}");
        }
        let is_quick_build = demo.parent().is_some_and(|profile| profile.ends_with("debug"));
        assert_eq!(shown.contains("largely unoptimized"), is_quick_build, "{shown}");
        assert_eq!(shown.matches("  audit: ").count(), 2, "{options:?}: {shown}");
    }
    Ok(())
}

/// Returns a shell that has no `registryctl` in its PATH, and that is set up for another registry.
fn shell(folder: &Path, line: &str) -> Command {
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", line]).current_dir(folder).kill_on_drop(true);
    shell.env("PATH", "/usr/bin:/bin").env("LC_ALL", "C.UTF-8").env("BROWSER", "true");
    shell.env("XDG_STATE_HOME", folder).env("REGISTRYCTL_CONFIG", folder.join("other.toml"));
    shell.env("REGISTRY_CLUSTER_ID", "another-registry");
    shell
}

async fn output_of(command: &mut Command) -> anyhow::Result<String> {
    let done = command.output().await?;
    let [stdout, stderr] = [&done.stdout, &done.stderr].map(|text| String::from_utf8_lossy(text));
    ensure!(done.status.success(), "{command:?}: {stdout}{stderr}");
    Ok(stdout.into_owned())
}

/// Starts a console with `line` on a free port, and returns its response with the settlement days.
async fn days_in_console(folder: &Path, line: &str) -> anyhow::Result<String> {
    let line = format!("exec {line} --port 0");
    let mut console = shell(folder, &line).stdout(Stdio::piped()).spawn()?;
    let mut lines = BufReader::new(console.stdout.take().context("no output")?).lines();
    let link = lines.next_line().await?.context("the console printed no link")?;
    let parts = link.trim_start_matches("http://").split_once("/#key=");
    let (address, key) = parts.with_context(|| format!("unexpected link {link}"))?;
    let mut stream = TcpStream::connect(address).await?;
    let request =
        format!("GET /api/days HTTP/1.0\r\nHost: {address}\r\nAuthorization: Bearer {key}\r\n\r\n");
    stream.write_all(request.as_bytes()).await?;
    let mut response = String::new();
    stream.read_to_string(&mut response).await?;
    Ok(response)
}

#[tokio::test]
async fn the_printed_commands_open_the_console_and_verify_a_certificate() -> anyhow::Result<()> {
    let folder = scratch::folder("demo-commands")?;
    let work_dir = folder.join("Li's demo");
    let _cluster = LeftRunning(work_dir.clone());
    std::fs::create_dir_all(&folder)?;
    let mut demo = Command::new(find_binary("demo", "REGISTRY_DEMO_BIN")?);
    demo.current_dir(&folder).env("REGISTRYCTL_CONFIG", folder.join("contexts.toml"));
    demo.args(["--keep", "--skip", "years", "--firms", "60", "--history-days", "0"]);
    demo.args(["--rtt-ms", "2", "--free-ports", "--work-dir"]).arg(&work_dir);
    let shown = output_of(&mut demo).await?;
    let (_, steps) = shown.split_once("The cluster is still running").context("no next steps")?;
    let commands: Vec<&str> = steps.lines().filter_map(|line| line.strip_prefix("    ")).collect();
    let [console, status, certify, verify, prepare, stop] = commands[..] else {
        anyhow::bail!("unexpected commands: {steps}");
    };
    let run = async |line: &str| output_of(&mut shell(&folder, line)).await;

    let days = days_in_console(&folder, console).await?;
    assert!(days.contains("2021-12-16"), "{days}");
    run(certify).await?;
    let verdict = run(verify).await?;
    assert!(!run(&format!("{verify} 2>&1")).await?.contains("demo has been stopped"));
    for part in ["genuine", "RELEASED", "sh-", "wh-"] {
        assert!(verdict.contains(part), "{part:?} is missing: {verdict}");
    }
    let nodes = run(status).await?;
    assert!(nodes.contains("serving") && !nodes.contains("accepted-policies"), "{nodes}");
    assert!(!nodes.contains("CALENDAR_MISSING"), "{nodes}");
    run(&format!("{prepare} && registryctl --version")).await?;
    let stopped = run(stop).await?;
    assert!(stopped.contains("wh-3"), "{stopped}");
    let offline = run(&format!("{verify} 2>&1")).await?;
    assert!(offline.contains("genuine") && offline.contains("demo has been stopped"), "{offline}");
    Ok(())
}
