//! Evidence for third parties: certificates, the public log,
//! participants' signatures, and keys that are no longer valid or not yet valid.

mod certificates;
mod handovers;
mod hardware_keys;
mod keys;
mod outsider;
mod public_log;
mod signatures;

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use futures::{StreamExt as _, TryStreamExt as _};
use registry_chaos_tests::cluster::{Cluster, Layout, registryctl_command};
use registry_chaos_tests::market::{Market, let_act_alone, payment};
use registry_chaos_tests::pledging::{Close, offer, pledge, recent_trading_days, settle_close};
use registry_chaos_tests::proving::accept_policy;
use registry_chaos_tests::scratch;
use registry_chaos_tests::wait::eventually;
use registry_client::{BankClient, FirmClient};
use registry_pki as pki;
use registry_pki::Role;
use serde_json::Value;

const RTT: Duration = Duration::from_millis(2);
const DEADLINE: Duration = Duration::from_secs(60);
const ORIGIN: &str = "ets.example/registry";
const OFFICER: &str = "registry-officer-1";
const OFFICERS: [&str; 2] = [OFFICER, "registry-officer-2"];
const BANK: &str = "bank-102";
/// Who has no identity and knows no node.
const ANYBODY: &str = "";

/// Four firms, a settled close, and firm 1's active pledge of 1,000 t to bank 102.
struct Scene {
    cluster: Cluster,
    market: Market,
    close: Close,
    /// Trading days; the close is of the first.
    days: Vec<String>,
}

/// How a command ended.
#[derive(Debug)]
struct Ended {
    code: Option<i32>,
    answer: Value,
    /// All that it printed.
    said: String,
}

impl Scene {
    /// Starts six nodes, because a checkpoint normally needs signatures from both cities.
    async fn start(name: &str) -> anyhow::Result<Self> {
        Self::start_on(name, Layout::DualCity).await
    }

    async fn start_on(name: &str, layout: Layout) -> anyhow::Result<Self> {
        let plan = scratch::plan(name, layout, |_| {})?.with_metrics()?;
        let cluster = Cluster::start_bootstrapped(plan, RTT).await?;
        let officers = cluster.officers()?;
        let market = Market::set_up(&officers, 4, 100_000, 100_000_000_000).await?;
        let_act_alone(&officers, 1).await?;
        for firm in ["1", "2"] {
            pki::issue_user(&cluster.plan().pki_dir(), Role::Firm, firm)?;
        }
        let days = recent_trading_days(3)?;
        let close = Close { date: days[0].clone(), price_fen: 4_306 };
        let trade = market.trades(&close.date, 1, 1)?.remove(0);
        settle_close(officers.maker(), &cluster.exchange()?, trade, &close).await?;
        let scene = Self { cluster, market, close, days };
        scene.pledge(1_000).await?;
        Ok(scene)
    }

    async fn pledge(&self, tonnes: i64) -> anyhow::Result<()> {
        let firm = FirmClient::new(self.cluster.connect_as("firm-1")?);
        let bank = BankClient::new(self.cluster.connect_as(BANK)?);
        pledge(&firm, &bank, &self.cluster.officers()?, offer(1, 102, tonnes, &self.close)).await?;
        Ok(())
    }

    /// Of the files that commands name.
    fn path(&self, name: &str) -> PathBuf {
        self.cluster.plan().work_dir().join(name)
    }

    fn read(&self, name: &str) -> anyhow::Result<String> {
        std::fs::read_to_string(self.path(name)).with_context(|| name.to_owned())
    }

    async fn run(&self, user: &str, line: &str) -> anyhow::Result<Ended> {
        let (plan, mut command) = (self.cluster.plan(), registryctl_command()?);
        command.current_dir(plan.work_dir()).args(line.split(' ')).args(["--output", "json"]);
        if user != ANYBODY {
            command.arg("--identity").arg(plan.pki_dir().join(user));
            command.env("REGISTRY_ENDPOINTS", plan.endpoints().join(","));
        }
        let done = command.output().await?;
        let answer = serde_json::from_slice(&done.stdout).unwrap_or_default();
        let said = String::from_utf8([done.stdout, done.stderr].concat())?;
        Ok(Ended { code: done.status.code(), answer, said })
    }

    async fn ok(&self, user: &str, line: &str) -> anyhow::Result<Value> {
        let ended = self.run(user, line).await?;
        ensure!(ended.code == Some(0), "{line}: {}", ended.said);
        Ok(ended.answer)
    }

    async fn fails(&self, user: &str, line: &str, (code, told): (i32, &str)) -> anyhow::Result<()> {
        let ended = self.run(user, line).await?;
        let is_so = ended.code == Some(code) && ended.said.contains(told);
        ensure!(is_so, "{line}: not {code} with {told:?} but {:?}: {}", ended.code, ended.said);
        Ok(())
    }

    async fn by_two(&self, line: &str) -> anyhow::Result<Value> {
        let proposed = self.ok(OFFICERS[0], line).await?;
        let sha256 = proposed["content_sha256"].as_str().context("a hash")?;
        let approve = format!("--proposal {} --sha256 {sha256}", proposed["proposal_id"]);
        self.ok(OFFICERS[1], &format!("control approve {approve}")).await
    }

    /// As the runbook has it.
    async fn set_policy(&self, file: &str) -> anyhow::Result<()> {
        self.ok(OFFICER, &format!("journal policy draft --origin {ORIGIN} --out {file}")).await?;
        accept_policy(&self.cluster.plan().pki_dir(), &self.read(file)?)?;
        self.by_two(&format!("journal policy set {file}")).await.map(drop)
    }

    async fn policies(&self) -> anyhow::Result<Value> {
        Ok(self.ok(BANK, "journal policy show").await?["policies"].take())
    }

    /// Waits for a policy, counted from 0, to be signed under the one before; answers its event.
    async fn handed_over(&self, place: usize) -> anyhow::Result<String> {
        let found = eventually("the handover", DEADLINE, || async {
            let policy = self.policies().await?[place].take();
            Ok((policy["handed_over"] == true).then(|| policy["event"].to_string()))
        });
        self.cluster.with_logs(found.await)
    }

    /// So many more events.
    async fn deposits(&self, count: u64) -> anyhow::Result<()> {
        let bank = self.cluster.bank_of(2)?;
        let all = futures::stream::iter(0..count).map(|_| bank.deposit(payment("", 2, "1")));
        Ok(all.buffer_unordered(256).map_ok(drop).try_collect().await?)
    }
}
