//! Drills, as an operator types them: on a cluster of their own and on a named one.
//! What they measured is in their reports, and a changed report is found.
//!
//! Drills measure recovery times, so `.config/nextest.toml` runs each alone on the release build.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};

use anyhow::{Context as _, ensure};
use registry_chaos_tests::cluster::{find_binary, repository_root};
use registry_chaos_tests::scratch::{self, LeftRunning};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::Command;

/// By default a lost leader is replaced just within the two seconds that its drill allows, which
/// measures the machine. Nodes that stand for election sooner leave a busy one room.
const SOONER: [(&str, &str); 3] = [
    ("REGISTRY__RAFT__HEARTBEAT_INTERVAL_MS", "100"),
    ("REGISTRY__RAFT__ELECTION_TIMEOUT_MIN_MS", "300"),
    ("REGISTRY__RAFT__ELECTION_TIMEOUT_MAX_MS", "600"),
];

fn demo() -> anyhow::Result<PathBuf> {
    find_binary("demo", "REGISTRY_DEMO_BIN")
}

fn drill_command(arguments: &[&str], reports: &Path) -> anyhow::Result<Command> {
    let mut command = Command::new(find_binary("registryctl", "REGISTRYCTL_BIN")?);
    command.args(["--output", "json", "drill"]).args(arguments).arg("--reports").arg(reports);
    command.env("REGISTRY_DEMO_BIN", demo()?);
    Ok(command)
}

/// Runs a drill that fails unless its alerts are evaluated and are as expected.
async fn registryctl(arguments: &[&str], reports: &Path) -> anyhow::Result<Output> {
    let setup = Command::new(repository_root().join(".ci/setup-promtool")).output().await?;
    ensure!(setup.status.success(), "{}", told(&setup));
    let promtool = String::from_utf8(setup.stdout)?;
    Ok(drill_command(arguments, reports)?.args(["--promtool", promtool.trim()]).output().await?)
}

fn told(done: &Output) -> String {
    String::from_utf8_lossy(&done.stderr).into_owned()
}

async fn passed(arguments: &[&str], reports: &Path) -> anyhow::Result<Value> {
    let done = registryctl(arguments, reports).await?;
    ensure!(done.status.success(), "{arguments:?}: {}", told(&done));
    Ok(serde_json::from_slice(&done.stdout)?)
}

async fn refused(arguments: &[&str], reports: &Path, why: &str) -> anyhow::Result<()> {
    let done = registryctl(arguments, reports).await?;
    ensure!(!done.status.success(), "{arguments:?} was not refused");
    ensure!(told(&done).contains(why), "{arguments:?} lacks {why:?}: {}", told(&done));
    Ok(())
}

/// The whole report of the only drill of a summary.
fn report(reports: &Path) -> anyhow::Result<Value> {
    let files = fs::read_dir(reports)?.filter_map(|entry| Some(entry.ok()?.path()));
    let is_whole = |path: &PathBuf| {
        path.extension().is_some_and(|of| of == "json")
            && path.file_name().is_some_and(|name| name != "report.json")
    };
    let mut whole: Vec<PathBuf> = files.filter(is_whole).collect();
    whole.sort();
    let path = whole.pop().context("no report")?;
    Ok(serde_json::from_slice(&fs::read(path)?)?)
}

/// The alert checks that passed in the first session of a report.
fn passed_checks(report: &Value) -> Vec<&str> {
    let checks = report["sessions"][0]["alerts"]["checks"].as_array().into_iter().flatten();
    let passed = checks.filter(|check| check["passed"] == true);
    passed.filter_map(|check| check["situation"].as_str()).collect()
}

#[tokio::test]
async fn a_city_is_lost_and_comes_back_on_a_cluster_of_the_drill_s_own() -> anyhow::Result<()> {
    let reports = scratch::folder("drill-own")?;
    // Left by an earlier run of this test; the chain would go on.
    if reports.exists() {
        fs::remove_dir_all(&reports)?;
    }
    let drill = ["recovery-city-loss", "--runs", "1", "--document", "plan 7", "--lang", "zh"];
    let page = passed(&drill, &reports).await?;
    let newest = page["newest_sha256"].as_str().context("a hash")?.to_owned();

    let summary: Value = serde_json::from_slice(&fs::read(reports.join("report.json"))?)?;
    let drill = &summary["drills"][0];
    assert_eq!(
        (&drill["name"], &drill["layout"]),
        (&"recovery-city-loss".into(), &"dual-city".into())
    );
    assert_eq!((&drill["rtt_ms"], &drill["runs"]), (&12.into(), &1.into()));
    assert!(drill["rto_ms_p99"].as_u64().is_some_and(|ms| ms > 0 && ms < 30_000), "{drill}");
    for none in ["rpo_entries", "acknowledged_lost", "split_brain_writes"] {
        assert_eq!(drill[none], 0, "{drill}");
    }
    assert_eq!(drill["passed"], true);

    let whole = report(&reports)?;
    let events: Vec<&Value> =
        whole["measures"].as_array().context("measures")?.iter().map(|of| &of["event"]).collect();
    assert_eq!(events, ["recovery-city-loss", "failback"]);
    assert_eq!(passed_checks(&whole), ["outage", "old-nodes-back", "afterwards", "whole-drill"]);
    assert!(whole["acknowledged"].as_u64() > Some(0) && whole["contested"].as_u64() > Some(0));
    let digests = whole["sessions"][0]["digests"].as_array().context("digests")?;
    assert_eq!(digests.len(), 6, "three survivors and three new nodes: {digests:?}");
    let on_one_city = ["20 trades", "--override", "the day is final", "has verified pledge 1"];
    saw(&reports, &[&on_one_city[..], &["on the machines of wh-1", "failover right"]].concat())?;
    let phases = &whole["sessions"][0]["phases"][0];
    let times = ["fault_ms", "detected_ms", "decided_ms"].map(|key| phases[key].as_u64());
    assert!(times.is_sorted_by(|one, next| one < next), "{phases}");
    assert!(whole["sessions"][0]["traffic"]["events"].as_u64() > Some(10));
    assert_eq!(whole["plan"]["document"], "plan 7");

    // Of its last node; the cluster and its authority are gone.
    let signed = passed(&["verify", "--newest", &newest], &reports).await?;
    assert_eq!(signed["signed_reports"], 1);
    for told in ["began_at", "ended_at", "versions", "load", "signature"] {
        assert!(!whole[told].is_null(), "{told}");
    }
    assert_eq!(whole["versions"]["nodes"].as_object().map(serde_json::Map::len), Some(6));
    refused(&["verify", "--newest", "00"], &reports, "not 00").await?;
    let html = page["drills"][0]["report"].as_str().context("a page")?;
    let drawn = fs::read_to_string(html)?;
    assert!(drawn.contains("<svg") && drawn.contains("整改措施"));
    for english in ["recovered in epoch", "Fail over with two operators", "the probes made"] {
        assert!(!drawn.contains(english), "{english} is not translated");
    }
    fs::write(html, drawn.replace("passed", "failed"))?;
    refused(&["verify"], &reports, "was changed").await?;
    refused(&["switchover"], &reports, "was changed").await
}

/// A witnessed cluster that stays, and an empty folder for reports.
async fn named_cluster(
    name: &str,
    settings: &[(&str, &str)],
) -> anyhow::Result<(LeftRunning, PathBuf)> {
    cluster_of_layout(name, "witnessed", settings).await
}

async fn cluster_of_layout(
    name: &str,
    layout: &str,
    settings: &[(&str, &str)],
) -> anyhow::Result<(LeftRunning, PathBuf)> {
    let folder = scratch::folder(name)?;
    let reports = scratch::folder(&format!("{name}-reports"))?;
    if reports.exists() {
        fs::remove_dir_all(&reports)?;
    }
    let kept = LeftRunning(folder.clone());
    let started = Command::new(demo()?)
        .args(["cluster", "--layout", layout, "--rtt-ms", "4", "--work-dir"])
        .arg(&folder)
        .envs(settings.iter().copied())
        .output()
        .await?;
    ensure!(started.status.success(), "{}", told(&started));
    // Also of nodes that a drill starts again.
    let set: Vec<_> = settings.iter().map(|(name, value)| format!("{name}={value} ")).collect();
    let (target, start) = (folder.join("drill-target.toml"), "\nstart = \"");
    let text = fs::read_to_string(&target)?;
    fs::write(&target, text.replace(start, &format!("{start}{}", set.concat())))?;
    Ok((kept, reports))
}

/// Steps of a drill's last report that must have been taken or seen, in this order.
fn saw(reports: &Path, expected: &[&str]) -> anyhow::Result<()> {
    let whole = report(reports)?;
    let steps = whole["sessions"][0]["steps"].as_array().context("steps")?;
    let mut steps = steps.iter().filter_map(|step| step["what"].as_str());
    for part in expected {
        ensure!(steps.any(|step| step.contains(part)), "no {part:?} in its place: {whole}");
    }
    Ok(())
}

#[tokio::test]
async fn what_befalls_one_node_is_drilled_on_a_named_cluster() -> anyhow::Result<()> {
    let (kept, reports) = named_cluster("drill-node", &[]).await?;
    let text = fs::read_to_string(kept.0.join("drill-target.toml"))?;
    // Not one that ends with its drill: its authority stays.
    let text = text.replace("name = \"local\"", "name = \"staging\"");
    let target = kept.0.join("staging.toml").display().to_string();
    fs::write(&target, &text)?;
    let drill = async |name: &str, steps: &[&str]| {
        let asked = [name, "--runs", "1", "--target", &target, "--confirm", "staging"];
        passed(&asked, &reports).await?;
        saw(&reports, steps)
    };
    let behind = [
        "raises the alarm CLOCK_BEHIND",
        "was made the leader",
        "gave up the leadership",
        "has cleared the alarm CLOCK_BEHIND",
    ];
    drill("clock-behind", &behind).await?;
    let ending = ["raises the alarm CERTIFICATE_ENDS", "has cleared the alarm CERTIFICATE_ENDS"];
    drill("certificate-renewal", &ending).await?;
    match text.split_once("disk-full = ") {
        Some((_, why)) => eprintln!("skipped: {}", why.lines().next().unwrap_or_default()),
        None => {
            let full = [
                "filling the disk",
                "raises the alarm MEMBER_UNREACHABLE",
                "freeing the disk",
                "has restarted automatically",
                "has cleared the alarm MEMBER_UNREACHABLE",
            ];
            drill("disk-full", &full).await?;
        }
    }

    // A file that was written for the first release.
    let earlier = text.lines().filter(|line| {
        let key = line.split(" = ").next().unwrap_or_default();
        !["set_clock", "copy_disk", "put_back_disk"].contains(&key)
    });
    let earlier: Vec<&str> = earlier.collect();
    let path = kept.0.join("earlier.toml").display().to_string();
    fs::write(&path, earlier.join("\n"))?;
    let asked = ["clock-behind", "--target", &path, "--confirm", "staging"];
    refused(&asked, &reports, "[commands] section of the target file must define `set_clock`")
        .await?;

    let back = [
        "is fenced",
        "raises the alarm MEMBER_FENCED",
        "cluster seat",
        "has cleared the alarm MEMBER_FENCED",
    ];
    drill("disk-put-back", &back).await?;
    let authority = |name: &str| kept.0.join("pki").join(name).display().to_string();
    let verified = passed(&["verify", "--peer-ca", &authority("peer-ca.pem")], &reports).await?;
    assert_eq!(verified["signed_reports"], verified["reports"]);
    let other = authority("client-ca.pem");
    refused(&["verify", "--peer-ca", &other], &reports, "does not verify against the CA").await
}

#[tokio::test]
async fn all_drills_leave_out_what_a_target_is_not_for() -> anyhow::Result<()> {
    let (kept, reports) = named_cluster("drill-left-out", &[]).await?;
    let text = fs::read_to_string(kept.0.join("drill-target.toml"))?;
    let (head, nodes) = text.split_once("\n[[nodes]]").context("nodes")?;
    let head = head.split("\n[left_out]").next().unwrap_or_default();
    let others = [
        "leader-kill",
        "node-loss",
        "rolling-restart",
        "clock-behind",
        "certificate-renewal",
        "disk-full",
        "disk-put-back",
        "city-isolation",
        "city-loss",
        "restore",
    ];
    let others: String = others.map(|name| format!("{name} = \"{name} is for others\"\n")).concat();
    let path = kept.0.join("only-switchover.toml").display().to_string();
    fs::write(&path, format!("{head}\n[left_out]\n{others}\n[[nodes]]{nodes}"))?;
    let asked = ["all", "--runs", "1", "--target", &path, "--confirm", "local"];
    let page = passed(&asked, &reports).await?;
    assert_eq!(page["verdict"], "the drill passed; 10 skipped");
    let summary: Value = serde_json::from_slice(&fs::read(reports.join("report.json"))?)?;
    assert_eq!(summary["drills"].as_array().map(Vec::len), Some(1));
    assert_eq!(summary["left_out"], page["left_out"]);
    assert_eq!(summary["left_out"][9]["why"], "restore is for others");

    // The readiness report counts a skipped drill as not run.
    let peer_ca = kept.0.join("pki/peer-ca.pem").display().to_string();
    let period = ["readiness", "--peer-ca", &peer_ca, "--from", "yesterday", "--to", "2999-12-31"];
    let done = drill_command(&period, &reports)?.output().await?;
    assert_eq!(done.status.code(), Some(1), "{}", told(&done));
    let readiness: Value = serde_json::from_slice(&done.stdout)?;
    assert_eq!([&readiness["drills_passed"], &readiness["drills_failed"]], [1, 0]);
    assert_eq!(readiness["not_run"].as_array().map(Vec::len), Some(10));
    assert_eq!(readiness["source_reports"][0]["sha256"], page["newest_sha256"]);
    assert_eq!(readiness["recovery_times"][0]["rto_ms_p99"], page["drills"][0]["rto_ms_p99"]);
    refused(&["switchover", "--from", "today"], &reports, "belong to `drill readiness`").await?;
    Ok(())
}

#[tokio::test]
async fn a_named_cluster_is_drilled_only_after_its_name_was_given() -> anyhow::Result<()> {
    let (kept, reports) = named_cluster("drill-target", &SOONER).await?;
    let folder = kept.0.clone();
    let target = folder.join("drill-target.toml").display().to_string();

    // Enough for a median that one slow election does not move.
    let drill = ["leader-kill", "--runs", "5", "--target", &target];
    refused(&drill, &reports, "--confirm").await?;
    refused(&[&drill[..], &["--confirm", "other"]].concat(), &reports, "nothing was done").await?;
    refused(&["leader-kill", "--target", "no-such-file"], &reports, "no such file").await?;
    let named = [&drill[..], &["--confirm", "local"]].concat();
    let page = passed(&named, &reports).await?;
    let (of, drills) = (&page["drills"][0], page["drills"].as_array().map(Vec::len));
    assert_eq!((&of["layout"], &of["runs"], drills), (&"witnessed".into(), &5.into(), Some(1)));

    // A file of another time is refused before anything is done.
    let stale = folder.join("stale.toml");
    let text = fs::read_to_string(&target)?;
    fs::write(&stale, text.replace("layout = \"witnessed\"", "layout = \"dual-city\""))?;
    let stale = stale.display().to_string();
    let drill = ["leader-kill", "--target", &stale, "--confirm", "local"];
    refused(&drill, &reports, "TARGET_DIFFERS").await?;
    refused(&drill, &reports, "layout is witnessed, but the target file says dual-city").await?;

    // A command that fails ends the drill, and the report says so.
    let broken = folder.join("broken.toml");
    fs::write(&broken, text.replace("kill = \"kill -KILL", "kill = \"exit 3; kill -KILL"))?;
    let broken = broken.display().to_string();
    let drill = ["leader-kill", "--target", &broken, "--confirm", "local", "--runs", "1"];
    refused(&drill, &reports, "exit status: 3").await?;
    let whole = report(&reports)?;
    assert_eq!(whole["passed"], false);
    assert!(whole["failures"].to_string().contains("the target file's command"), "{whole}");
    passed(&["verify"], &reports).await?;
    drop(kept);
    Ok(())
}

/// Runs a command of `registryctl` on the cluster in a folder.
async fn run_as(folder: &Path, identity: &str, arguments: &[&str]) -> anyhow::Result<Value> {
    let target = fs::read_to_string(folder.join("drill-target.toml"))?;
    let endpoints = target.lines().filter_map(|line| line.strip_prefix("endpoint = "));
    let endpoints: Vec<&str> = endpoints.map(|endpoint| endpoint.trim_matches('"')).collect();
    let done = Command::new(find_binary("registryctl", "REGISTRYCTL_BIN")?)
        .args(["--output", "json", "--endpoints", &endpoints.join(","), "--identity"])
        .arg(folder.join("pki").join(identity))
        .args(arguments)
        .env("REGISTRYCTL_CONFIG", "/dev/null")
        .output()
        .await?;
    ensure!(done.status.success(), "{arguments:?}: {}", told(&done));
    Ok(serde_json::from_slice(&done.stdout)?)
}

/// The banks' balances and the preferred city.
async fn balances_and_settings(folder: &Path) -> anyhow::Result<Value> {
    let banks = run_as(folder, "registry-officer-1", &["bank", "list"]).await?;
    let record = run_as(folder, "operator-1", &["cluster", "record"]).await?;
    ensure!(banks["banks"][0]["balance_yuan"].is_string(), "{banks}");
    ensure!(record["preferred_city"].is_string(), "{record}");
    Ok(json!([banks["banks"], record["preferred_city"]]))
}

/// Starts a drill, and sends it SIGTERM when it prints a line that contains `step`.
async fn interrupt_at(step: &str, arguments: &[&str], reports: &Path) -> anyhow::Result<()> {
    let mut command = drill_command(arguments, reports)?;
    let mut drill = command.stderr(Stdio::piped()).kill_on_drop(true).spawn()?;
    let pid = drill.id().context("a process id")?;
    let mut lines = BufReader::new(drill.stderr.take().context("its messages")?).lines();
    let mut output = String::new();
    while let Some(line) = lines.next_line().await? {
        if line.contains(step) && !output.contains(step) {
            Command::new("sh").args(["-c", &format!("kill -TERM {pid}")]).status().await?;
        }
        output.extend([&line, "\n"]);
    }
    ensure!(!drill.wait().await?.success() && output.contains("STOPPED"), "{output}");
    Ok(())
}

#[tokio::test]
async fn drills_change_no_balance_and_no_setting_even_when_interrupted() -> anyhow::Result<()> {
    let (kept, reports) = cluster_of_layout("drill-settings", "dual-city", &[]).await?;
    // As in production, the target has no sample business. It returns the city on spare nodes.
    let text = fs::read_to_string(kept.0.join("drill-target.toml"))?;
    let is_omitted =
        |line: &str| ["metrics_", "business", "renew_city"].iter().any(|key| line.starts_with(key));
    let lines: Vec<&str> = text.lines().filter(|line| !is_omitted(line)).collect();
    let target = kept.0.join("no-metrics.toml").display().to_string();
    fs::write(&target, lines.join("\n"))?;
    let drill = |name| [name, "--runs", "1", "--target", &target, "--confirm", "local"];
    run_as(&kept.0, "operator-1", &["failover", "switchover", "--to", "shanghai"]).await?;
    let before = balances_and_settings(&kept.0).await?;
    assert_eq!(before[1], "shanghai");

    let done = drill_command(&drill("switchover"), &reports)?.output().await?;
    let why = "the alerts were not evaluated: the target file has no metrics_address for sh-1";
    assert!(told(&done).contains(why), "{}", told(&done));
    let whole = report(&reports)?;
    assert_eq!(whole["alerts_evaluated"], false);
    assert!(!whole["failures"].to_string().contains("alerts"), "{}", whole["failures"]);
    assert!(whole["acknowledged"].as_u64() > Some(0) && whole["acknowledged_lost"] == 0);
    assert!(whole["sessions"][0]["contest"]["granted_once"].as_u64() > Some(0));
    assert_eq!(balances_and_settings(&kept.0).await?, before);

    interrupt_at("stopped wh-1", &drill("one-city"), &reports).await?;
    assert_eq!(report(&reports)?["failures"][0], "the drill was interrupted");
    assert_eq!(balances_and_settings(&kept.0).await?, before);

    // The recovery clears the preference for the lost city.
    interrupt_at("durable in both cities again", &drill("city-loss"), &reports).await?;
    assert_eq!(balances_and_settings(&kept.0).await?, before);
    Ok(())
}

#[tokio::test]
async fn a_rule_that_pages_for_a_cut_off_leader_fails_the_drill() -> anyhow::Result<()> {
    let (kept, reports) = named_cluster("drill-alerts", &SOONER).await?;
    let target = kept.0.join("drill-target.toml").display().to_string();
    let drill = ["city-isolation", "--runs", "1", "--target", &target, "--confirm", "local"];
    // The verdict also depends on the machine's speed, so only the alerts are asserted.
    registryctl(&drill, &reports).await?;
    let whole = report(&reports)?;
    let all = ["leader-cut-off", "afterwards", "whole-drill"];
    assert_eq!(passed_checks(&whole), all, "{}", whole["failures"]);

    // Without this condition, the rules trust the nodes that are cut off.
    let rules = fs::read_to_string(repository_root().join("deploy/prometheus/registry.rules.yml"))?;
    let wrong = kept.0.join("wrong.rules.yml").display().to_string();
    fs::write(&wrong, rules.replace("unless on (job) registry_serving == 1", ""))?;
    let drill = [&drill[..], &["--alert-rules", &wrong]].concat();
    refused(&drill, &reports, "not as expected in the check leader-cut-off").await?;
    let whole = report(&reports)?;
    assert!(whole["failures"].to_string().contains("RegistryCommitsStall"), "{whole}");
    Ok(())
}

#[tokio::test]
async fn the_second_operator_takes_part_from_another_computer() -> anyhow::Result<()> {
    let (kept, reports) = cluster_of_layout("drill-remote", "dual-city", &[]).await?;
    let text = fs::read_to_string(kept.0.join("drill-target.toml"))?;
    let target = kept.0.join("remote.toml").display().to_string();
    fs::write(&target, text.replace("\"operator-2\"", "\"operator-elsewhere\""))?;
    for name in ["one-city", "city-loss"] {
        let arguments = [name, "--runs", "1", "--target", &target, "--confirm", "local"];
        let mut drill = drill_command(&arguments, &reports)?;
        let mut drill = drill.stderr(Stdio::piped()).kill_on_drop(true).spawn()?;
        let mut lines = BufReader::new(drill.stderr.take().context("its messages")?).lines();
        let mut approved = 0;
        while let Some(line) = lines.next_line().await? {
            let note = serde_json::from_str::<Value>(&line)?["note"].as_str().map(str::to_owned);
            let note =
                note.filter(|it| it.contains("operator 2 to") || it.contains("a second operator"));
            if let Some((_, command)) = note.as_deref().and_then(|it| it.split_once("registryctl "))
            {
                run_as(&kept.0, "operator-2", &command.split(' ').collect::<Vec<_>>()).await?;
                approved += 1;
            }
        }
        drill.wait().await?;
        // The limits on time depend on the machine's speed.
        let whole = report(&reports)?;
        let failures = whole["failures"].as_array().context("failures")?;
        assert!(failures.iter().all(|it| it.to_string().contains("RTO")), "{failures:?}");
        assert_eq!((approved, &whole["name"]), (2, &name.into()));
    }
    Ok(())
}
