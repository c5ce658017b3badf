//! `registryctl sandbox`, run with the real programs as an integrator runs it.

use std::fs;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use registry_chaos_tests::cluster::{command_line, find_binary, registryctl_command, signal};
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;
use serde_json::Value;
use tokio::process::{Child, Command};

use crate::{tutorial, words};

const PAGE: &str = include_str!("../../../docs/integration/sandbox.md");
const TIMEOUT: Duration = Duration::from_secs(120);

/// An integrator's working directory. The sandbox has its default folder in it.
struct Desk(PathBuf);

/// A sandbox that has printed its overview. Dropping it kills `registryctl`.
struct Running {
    process: Child,
    overview: Value,
}

impl Desk {
    fn new(name: &str) -> Result<Self> {
        let path = scratch::folder(name)?;
        if path.exists() {
            fs::remove_dir_all(&path)?;
        }
        fs::create_dir_all(&path)?;
        Ok(Self(fs::canonicalize(path)?))
    }

    fn file(&self, name: &str) -> PathBuf {
        self.0.join("registry-sandbox").join(name)
    }

    /// Returns the command that starts the sandbox, with the node's folder as `PATH`.
    fn sandbox(&self, flags: &str) -> Result<Command> {
        let node = find_binary("registry-node", "REGISTRY_NODE_BIN")?;
        let mut command = registryctl_command()?;
        command.arg("sandbox").args(flags.split_whitespace()).current_dir(&self.0);
        command.env("PATH", node.with_file_name("")).env("LC_ALL", "C").kill_on_drop(true);
        Ok(command)
    }

    /// Starts a command, and waits until its standard error has `text`. Returns its standard output.
    async fn spawn_until(&self, mut command: Command, text: &str) -> Result<(Child, String)> {
        let (stdout, stderr) = (self.0.join("stdout"), self.0.join("stderr"));
        command.stdout(fs::File::create(&stdout)?).stderr(fs::File::create(&stderr)?);
        let mut process = command.stdin(Stdio::null()).spawn()?;
        eventually("the sandbox to start or fail", TIMEOUT, || {
            let is_ready = fs::read_to_string(&stderr).is_ok_and(|notes| notes.contains(text));
            let ended = process.try_wait();
            async move { Ok((is_ready || ended?.is_some()).then_some(())) }
        })
        .await?;
        ensure!(process.try_wait()?.is_none(), "{}", fs::read_to_string(&stderr)?);
        Ok((process, fs::read_to_string(stdout)?))
    }

    async fn start_with(&self, mut command: Command) -> Result<Running> {
        command.args(["--output", "json"]);
        let (process, stdout) = self.spawn_until(command, "the sandbox is running").await?;
        Ok(Running { process, overview: serde_json::from_str(&stdout)? })
    }

    async fn start(&self, flags: &str) -> Result<Running> {
        self.start_with(self.sandbox(flags)?).await
    }

    /// Returns the error message of a start that must be refused as a usage error.
    async fn refusal(&self, flags: &str) -> Result<String> {
        let done = tokio::time::timeout(TIMEOUT, self.sandbox(flags)?.output()).await??;
        let message = String::from_utf8(done.stderr)?;
        ensure!(done.status.code() == Some(2), "{}: {message}", done.status);
        Ok(message)
    }

    /// Runs a command in the sandbox's context, and returns its JSON output.
    async fn call(&self, user: &str, line: &str) -> Result<Value> {
        let mut command = registryctl_command()?;
        command.env("REGISTRYCTL_CONFIG", self.file("sandbox-contexts.toml")).current_dir(&self.0);
        command.args(["--context", "sandbox", "--output", "json", "--as", user]);
        let done = command.args(words(line)).output().await?;
        ensure!(done.status.success(), "{line}: {}", String::from_utf8_lossy(&done.stderr));
        Ok(serde_json::from_slice(&done.stdout)?)
    }

    async fn wait_for(&self, user: &str, line: &str, key: &str, value: &str) -> Result<()> {
        eventually(&format!("`{line}` to show {value}"), TIMEOUT, || async {
            Ok((self.call(user, line).await?[key] == value).then_some(()))
        })
        .await
    }

    /// Returns the process id of this sandbox's node, if it is running.
    fn node(&self) -> Option<u32> {
        let config = self.file("sandbox-node.toml").display().to_string();
        let entries = fs::read_dir("/proc").ok()?.flatten();
        let mut pids = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
        pids.find(|pid| command_line(*pid).is_some_and(|line| line.contains(&config)))
    }
}

impl Running {
    fn text(&self, key: &str) -> String {
        self.overview[key].as_str().unwrap_or_default().to_owned()
    }

    fn port(&self) -> String {
        self.text("endpoint").replace("127.0.0.1:", "")
    }

    async fn stop(mut self, desk: &Desk, name: &str) -> Result<()> {
        ensure!(desk.node().is_some(), "the node is not running");
        signal(self.process.id().context("the sandbox has ended")?, name)?;
        let status = tokio::time::timeout(TIMEOUT, self.process.wait()).await??;
        ensure!(status.success() && desk.node().is_none(), "{status}, node {:?}", desk.node());
        let log = fs::read_to_string(desk.file("sandbox-node.log"))?;
        ensure!(log.contains("node stopped"), "the node did not stop cleanly: {log}");
        Ok(())
    }
}

const DEPOSIT: &str = "cash deposit --account 1 --bank 102 --amount 1.00 --bank-reference B-1";

#[tokio::test]
async fn the_page_runs_as_written_and_the_saved_contexts_stay_unchanged() -> Result<()> {
    let desk = Desk::new("sandbox-page")?;
    let home = desk.0.join("home");
    let saved = home.join(".config/registryctl/contexts.toml");
    let contexts = "current = \"work\"\n[contexts.work]\ncluster_id = \"production\"\n";
    fs::create_dir_all(saved.with_file_name(""))?;
    fs::write(&saved, contexts)?;
    let mut command = desk.sandbox("--port 0")?;
    command.env("REGISTRYCTL_CONFIG", &saved).env("HOME", &home);
    let sandbox = desk.start_with(command).await?;

    let suggested = sandbox.overview["next_commands"].as_array().context("no commands")?;
    let suggested: Vec<&str> = suggested.iter().filter_map(Value::as_str).collect();
    assert_eq!(suggested.len(), 3);
    let page = format!("{PAGE}\n```sh\n{}\n```\n", suggested.join("\n"));
    tutorial::run_blocks("page", &page, &desk.0, &home).await?;
    desk.call("auditor-1", "audit").await?;
    assert_eq!(fs::read_to_string(saved)?, contexts);
    sandbox.stop(&desk, "INT").await
}

#[tokio::test]
async fn every_listed_identity_exists_and_every_bank_has_its_sample_work() -> Result<()> {
    let desk = Desk::new("sandbox-samples")?;
    let mut command = desk.sandbox("--port 0")?;
    // Settings that were meant for a real node must not reach the sandbox's node.
    command.env("REGISTRY__NODE__DATA_DIR", desk.0.join("real-data"));
    let sandbox = desk.start_with(command).await?;
    assert!(!desk.0.join("real-data").exists());
    assert!(sandbox.text("endpoint").starts_with("127.0.0.1:"));
    assert!(sandbox.text("cluster_id").starts_with("sandbox-"));
    let log = fs::read_to_string(desk.file("sandbox-node.log"))?;
    assert!(log.contains("client_port=127.0.0.1:") && log.contains("peer_port=127.0.0.1:"));

    let list = |key: &str| sandbox.overview[key].as_array().cloned().unwrap_or_default();
    let lengths = ["identities", "accounts", "banks", "instruments"].map(|key| list(key).len());
    assert_eq!(lengths, [23, 8, 8, 2]);
    for identity in list("identities") {
        for key in ["certificate_file", "key_file"] {
            assert!(Path::new(identity[key].as_str().unwrap_or_default()).is_file(), "{identity}");
        }
    }
    for (number, account) in (1_u64..).zip(list("accounts")) {
        let bank = format!("bank-{}", account["bank_id"]);
        let pledges = desk.call(&bank, "pledge list").await?;
        for (at, id, status) in [(0, number, "ACTIVE"), (1, number + 8, "PROPOSED")] {
            let pledge = &pledges["pledges"][at];
            assert!(pledge["pledge_id"] == id && pledge["status"] == status, "{pledges}");
        }
        let withdrawals = desk.call(&bank, "cash withdrawals").await?;
        assert_eq!(withdrawals["withdrawals"][0]["withdrawal_id"], number);
    }
    // Without a calendar, the sandbox would raise an alarm in December and January.
    let parameters = desk.call("registry-officer-1", "parameter list").await?;
    let mut rows = parameters["parameters"].as_array().into_iter().flatten();
    assert!(
        rows.any(|row| row["name"] == "closed-days" && row["default"] == false),
        "{parameters}"
    );
    sandbox.stop(&desk, "TERM").await
}

#[tokio::test]
async fn the_officers_are_played_through_a_pledge_and_all_three_days() -> Result<()> {
    let desk = Desk::new("sandbox-officers")?;
    let sandbox = desk.start("--port 0 --play-officers").await?;
    desk.call("bank-308", "pledge accept --pledge 15 --version 1").await?;
    desk.wait_for("bank-308", "pledge verify --pledge 15", "status", "ACTIVE").await?;

    let files = fs::read_dir(desk.file("sandbox-trades"))?.flatten();
    let mut names: Vec<_> = files.filter_map(|file| file.file_name().into_string().ok()).collect();
    names.sort();
    // A fourth file appears if midnight passes in Beijing during the start.
    for name in names.get(..3).context("fewer than three files of trades")? {
        let date = name.trim_end_matches(".csv");
        let (show, trades) =
            (format!("day show --date {date}"), format!("registry-sandbox/sandbox-trades/{name}"));
        let step = |step: &str| format!("day {step} --date {date} --trades {trades}");
        desk.wait_for("exchange-sh", &show, "state", "OPEN").await?;
        desk.call("exchange-sh", &step("submit")).await?;
        desk.call("exchange-sh", &step("manifest")).await?;
        desk.wait_for("exchange-sh", &show, "state", "CLEARED").await?;
        desk.call("exchange-sh", &step("confirm")).await?;
        desk.call("exchange-sh", &format!("day deliver --date {date}")).await?;
        desk.wait_for("exchange-sh", &show, "state", "FINAL").await?;
    }
    sandbox.stop(&desk, "INT").await
}

#[tokio::test]
async fn an_advanced_clock_ends_a_top_up_window_and_lasts_until_a_reset() -> Result<()> {
    let desk = Desk::new("sandbox-clock")?;
    assert!(desk.refusal("--advance-clock 1h").await?.contains("no sandbox is running"));
    let sandbox = desk.start("--port 0").await?;
    let advance = async |period: &str| {
        let done =
            desk.sandbox(&format!("--advance-clock {period} --output json"))?.output().await?;
        ensure!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
        Ok(serde_json::from_slice::<Value>(&done.stdout)?["date"].clone())
    };
    // Account 2 has no money at bank 104.
    let date = sandbox.text("next_day");
    let header = "trade_number,kind,instrument,buyer_account,seller_account,buyer_bank,seller_bank,\
                  quantity_tco2e,price_yuan,traded_at";
    let trade = format!("1,listed,CEA-2020,2,1,104,102,100,80.00,{date}T10:00:00+08:00");
    fs::write(desk.0.join("day.csv"), format!("{header}\n{trade}\n"))?;
    let day = desk.call("exchange-sh", &format!("day run --date {date} --trades day.csv")).await?;
    assert_eq!(day["state"], "DELIVERED");
    advance("3d").await?;
    desk.wait_for("exchange-sh", &format!("day show --date {date}"), "state", "FINAL").await?;
    assert!(desk.refusal("--advance-clock 364d").await?.contains("at most 366 days"));

    let later = advance("40d").await?;
    let later = later.as_str().context("no date")?;
    let report = format!("cash report --bank 102 --balance 1 --date {later}");
    sandbox.stop(&desk, "INT").await?;
    let sandbox = desk.start("").await?;
    desk.call("bank-102", &report).await?;
    sandbox.stop(&desk, "INT").await?;
    let sandbox = desk.start("--reset").await?;
    let refused = desk.call("bank-102", &report).await.expect_err("the date is in the future");
    assert!(refused.to_string().contains("FUTURE_DAY"), "{refused}");
    sandbox.stop(&desk, "INT").await
}

#[tokio::test]
async fn a_restart_keeps_the_data_and_a_reset_replaces_only_the_ledger() -> Result<()> {
    let desk = Desk::new("sandbox-reset")?;
    let first = desk.start("--port 0").await?;
    let (cluster_id, endpoint) = (first.text("cluster_id"), first.text("endpoint"));
    let certificate = fs::read(desk.file("pki/users/bank-102.pem"))?;
    fs::write(desk.file("notes.txt"), "mine")?;
    desk.call("bank-102", DEPOSIT).await?;
    assert!(desk.refusal("--reset").await?.contains("is in use by a running sandbox"));
    first.stop(&desk, "INT").await?;
    assert!(desk.refusal("--port 7190").await?.contains("add --reset"));

    let second = desk.start("").await?;
    assert_eq!(
        (second.text("cluster_id"), second.text("endpoint")),
        (cluster_id.clone(), endpoint)
    );
    let repeated = desk.call("bank-102", DEPOSIT).await.expect_err("the payment is booked");
    assert!(repeated.to_string().contains("PAYMENT_BOOKED"), "{repeated}");
    let port = second.port();
    second.stop(&desk, "TERM").await?;

    let third = desk.start("--reset").await?;
    assert!(third.text("cluster_id") != cluster_id && third.port() == port);
    desk.call("bank-102", DEPOSIT).await?;
    desk.call("bank-102", "pledge certificate --pledge 1 --out proof.txt").await?;
    let proof =
        desk.call("bank-102", "verify proof.txt --policy registry-sandbox/policy.txt").await?;
    assert_eq!(proof["issuing_body"], "沙箱登记机构（仅供测试）");
    let stale = desk.call("bank-102", &format!("bank list --cluster-id {cluster_id}")).await;
    assert!(stale.expect_err("the id has changed").to_string().contains("OTHER_CLUSTER"));
    assert_eq!(fs::read(desk.file("pki/users/bank-102.pem"))?, certificate);
    assert_eq!(fs::read_to_string(desk.file("notes.txt"))?, "mine");
    third.stop(&desk, "INT").await?;

    fs::remove_dir_all(desk.file("sandbox-ledger"))?;
    assert!(desk.refusal("").await?.contains("is missing: add --reset"));
    Ok(())
}

#[tokio::test]
async fn a_killed_sandbox_leaves_no_node_and_an_unfinished_load_starts_again() -> Result<()> {
    let desk = Desk::new("sandbox-killed")?;
    let mut first = desk.start("--port 0").await?;
    desk.call("bank-102", DEPOSIT).await?;
    assert!(desk.node().is_some());
    first.process.kill().await?;
    eventually("the node to end and release the folder", TIMEOUT, || async {
        let is_free = fs::File::open(desk.file(""))?.try_lock().is_ok();
        Ok((is_free && desk.node().is_none()).then_some(()))
    })
    .await?;

    // A start that is interrupted while it loads the sample data leaves this marker.
    let marker = fs::read_to_string(desk.file("sandbox.json"))?;
    fs::write(desk.file("sandbox.json"), marker.replace("true", "false"))?;
    let mut second = desk.start("--port 0").await?;
    desk.call("bank-102", DEPOSIT).await?;

    signal(desk.node().context("no node")?, "KILL")?;
    let status = tokio::time::timeout(TIMEOUT, second.process.wait()).await??;
    let message = fs::read_to_string(desk.0.join("stderr"))?;
    assert!(status.code() == Some(1) && message.contains("ended unexpectedly"), "{message}");
    Ok(())
}

#[tokio::test]
async fn a_folder_that_is_not_a_sandbox_is_never_changed() -> Result<()> {
    let desk = Desk::new("sandbox-foreign")?;
    fs::create_dir_all(desk.file("sandbox-ledger"))?;
    fs::write(desk.file("sandbox-ledger/books"), "real")?;
    for (marker, expected) in [
        (None, "is not a sandbox"),
        (Some("not JSON"), "is not a sandbox"),
        (Some(r#"{"format": "other", "version": 1}"#), "is not a sandbox"),
        (Some(r#"{"format": "registry-sandbox", "version": 2}"#), "a newer registryctl"),
    ] {
        marker.map(|text| fs::write(desk.file("sandbox.json"), text)).transpose()?;
        for flags in ["--port 0", "--port 0 --reset"] {
            let message = desk.refusal(flags).await?;
            assert!(message.contains(expected), "{message}");
            assert_eq!(fs::read_to_string(desk.file("sandbox-ledger/books"))?, "real");
            assert_eq!(fs::read_dir(desk.file(""))?.count(), 1 + usize::from(marker.is_some()));
        }
    }
    Ok(())
}

#[tokio::test]
async fn a_busy_port_and_a_missing_node_program_are_explained() -> Result<()> {
    let desk = Desk::new("sandbox-refusals")?;
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let port = listener.local_addr()?.port();
    let message = desk.refusal(&format!("--port {port}")).await?;
    assert!(message.contains(&format!("cannot listen on port {port}")), "{message}");
    assert!(desk.refusal("--port 0 --node-program none").await?.contains("is not a file"));

    // This copy of registryctl has no node next to it.
    let alone = desk.0.join("registryctl");
    let original = find_binary("registryctl", "REGISTRYCTL_BIN")?;
    fs::hard_link(&original, &alone).or_else(|_| fs::copy(&original, &alone).map(drop))?;
    let command = |search_path: &Path| {
        let mut command = Command::new(&alone);
        command.args(words("sandbox --port 0 --lang en")).current_dir(&desk.0).kill_on_drop(true);
        command.env("PATH", search_path).env("REGISTRYCTL_CONFIG", "/dev/null");
        command
    };
    let message = String::from_utf8(command(&desk.0).output().await?.stderr)?;
    assert!(message.contains("--node-program"), "{message}");
    let programs = find_binary("registry-node", "REGISTRY_NODE_BIN")?.with_file_name("");
    desk.start_with(command(&programs)).await?.stop(&desk, "TERM").await
}

#[tokio::test]
async fn the_overview_is_printed_in_chinese() -> Result<()> {
    let desk = Desk::new("sandbox-chinese")?;
    let command = desk.sandbox("--port 0 --lang zh")?;
    let (process, stdout) = desk.spawn_until(command, "day run").await?;
    for expected in ["沙箱", "证书文件", "pki/users/bank-102.pem", "Sandbox-Firm-8", "CEA-2025"]
    {
        assert!(stdout.contains(expected), "{stdout}");
    }
    Running { process, overview: Value::Null }.stop(&desk, "INT").await
}
