//! The measurements on one aged registry. Each returns one figure.

use std::fs;
use std::path::Path;
use std::process::Stdio;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use futures::{StreamExt as _, stream};
use registry_chaos_tests::cluster::{ProcessUsage, registryctl_command};
use registry_chaos_tests::market::{bank_of, credit_code};
use registry_client::FirmClient;
use registry_client::proto::{AccountKind, OpenAccountRequest, RequestWithdrawalRequest};

use super::history::{
    AgedRegistry, CALL_TIMEOUT, FIRST_YEAR, FOUNDED, SMALL_PROVINCE, date, fee_charge,
    weekdays_from,
};
use crate::bed::{GIVEN_BACK, rest};

const OFFICER: &str = "registry-officer-1";
/// The reports in one measurement. The kernel counts CPU time in steps of 10 ms.
const REPORTS: u32 = 20;
const MEMORY_POLL_INTERVAL: Duration = Duration::from_millis(10);

fn mib(kib: u64) -> f64 {
    kib as f64 / 1_024.0
}

/// Adds up the peak memory of a process and of its running children, in KiB. A restore, for example,
/// does its work in a child process.
fn peak_kib_with_children(pid: u32) -> u64 {
    let threads = fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
    let lists =
        threads.filter_map(|thread| fs::read_to_string(thread.path().join("children")).ok());
    let children = lists.collect::<Vec<_>>().join(" ");
    let children = children.split_whitespace().filter_map(|child| child.parse().ok());
    let own = ProcessUsage::of(pid).unwrap_or_default().peak_rss_kib;
    own + children.map(peak_kib_with_children).sum::<u64>()
}

/// Runs `registryctl` in a folder, and returns its peak memory in MiB. The program keeps its state,
/// such as the cache of the exceptions report, in that folder.
pub(super) async fn run_registryctl(folder: &Path, arguments: &[&str]) -> anyhow::Result<f64> {
    let mut command = registryctl_command()?;
    command.args(arguments).current_dir(folder).env("XDG_STATE_HOME", folder.join("state"));
    let child = command.stdout(Stdio::null()).stderr(Stdio::piped()).kill_on_drop(true).spawn()?;
    let (pid, mut peak_kib) = (child.id().context("registryctl has no process id")?, 0);
    let mut ended = Box::pin(child.wait_with_output());
    let output = loop {
        peak_kib = peak_kib.max(peak_kib_with_children(pid));
        if let Ok(output) = tokio::time::timeout(MEMORY_POLL_INTERVAL, &mut ended).await {
            break output?;
        }
    };
    ensure!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    Ok(mib(peak_kib))
}

impl AgedRegistry {
    /// Returns the usage of the node's current process.
    fn usage(&self) -> anyhow::Result<ProcessUsage> {
        let pid = self.cluster.pid(self.cluster.node_ids()[0])?;
        ProcessUsage::of(pid).context("the node has ended")
    }

    /// Runs a command against the node, and returns the command's peak memory in MiB.
    pub(super) async fn run(&self, user: &str, arguments: &[&str]) -> anyhow::Result<f64> {
        let plan = self.cluster.plan();
        let (endpoints, identity) = (plan.endpoints().join(","), plan.pki_dir().join(user));
        let identity = identity.display().to_string();
        let connection = ["--endpoints", &endpoints, "--identity", &identity, "--timeout", "900"];
        run_registryctl(plan.work_dir(), &[arguments, &connection].concat()).await
    }

    async fn restart(&mut self) -> anyhow::Result<()> {
        let node = self.cluster.node_ids()[0];
        self.cluster.stop(node).await?;
        self.cluster.restart(node).await?;
        self.cluster.leader().await.map(drop)
    }

    /// Returns the CPU seconds that the node needs from its start until it leads.
    pub(super) async fn restart_seconds(&mut self) -> anyhow::Result<f64> {
        self.restart().await?;
        Ok(self.usage()?.cpu_us as f64 / 1e6)
    }

    /// Returns the node's memory in MiB, once it is idle.
    pub(super) async fn idle_mib(&mut self) -> anyhow::Result<f64> {
        rest(&self.cluster).await;
        tokio::time::sleep(GIVEN_BACK).await;
        Ok(mib(self.usage()?.rss_kib))
    }

    /// Returns the milliseconds that a new firm's first fee takes after a restart.
    pub(super) async fn first_fee_ms(&mut self, round: u64) -> anyhow::Result<f64> {
        self.restart().await?;
        let registry = self.cluster.registry()?;
        let firm = OpenAccountRequest {
            uscc: credit_code(1_000_000 + round),
            name: format!("New firm {round}"),
            kind: AccountKind::Emitter.into(),
            ..Default::default()
        };
        let account = registry.open_account(firm).await?.account_id;
        let began = Instant::now();
        registry.charge_trading_fees(fee_charge(account, self.last_day)).await?;
        Ok(began.elapsed().as_secs_f64() * 1e3)
    }

    /// Returns the node's CPU seconds for a province's report as of the registry's first day.
    pub(super) async fn first_report_seconds(&mut self) -> anyhow::Result<f64> {
        let (year, day) = (FIRST_YEAR.to_string(), date(FOUNDED)?.to_string());
        let (province, before) = (format!("province-{SMALL_PROVINCE}"), self.usage()?.cpu_us);
        for _ in 0..REPORTS {
            self.run(&province, &["year", "report", "--year", &year, "--as-of", &day]).await?;
        }
        Ok((self.usage()?.cpu_us - before) as f64 / 1e6 / f64::from(REPORTS))
    }

    /// Settles the next day, and returns the seconds that its exceptions report takes.
    pub(super) async fn exceptions_seconds(&mut self) -> anyhow::Result<f64> {
        let day = weekdays_from(self.today.yyyymmdd() + 1).next().context("no later day")?;
        self.move_clock(day).await?;
        self.settle(&[day]).await?;
        let began = Instant::now();
        self.run(OFFICER, &["exceptions", "--date", &day.to_string()]).await?;
        Ok(began.elapsed().as_secs_f64())
    }

    /// Returns the peak memory of a full audit, in MiB.
    pub(super) async fn audit_mib(&mut self) -> anyhow::Result<f64> {
        self.run(OFFICER, &["audit"]).await
    }

    /// Lets one firm send requests that are refused.
    pub(super) async fn flood(&self, requests: u64) -> anyhow::Result<()> {
        registry_chaos_tests::market::let_act_alone(&self.cluster.officers()?, 1).await?;
        let firm = FirmClient::new(self.cluster.connect_as("firm-1")?).with_timeout(CALL_TIMEOUT);
        let request = RequestWithdrawalRequest {
            account_id: 1,
            bank_id: bank_of(1),
            amount_yuan: "9000000000.00".to_owned(),
            ..Default::default()
        };
        let sent = stream::iter(0..requests).map(|_| firm.request_withdrawal(request.clone()));
        let mut outcomes = sent.buffer_unordered(200);
        while let Some(outcome) = outcomes.next().await {
            let is_refused =
                outcome.as_ref().is_err_and(|it| it.is_rejected_with("INSUFFICIENT_CASH"));
            ensure!(is_refused, "a withdrawal was not refused as expected: {outcome:?}");
        }
        Ok(())
    }
}
