//! The fixture of the market's tests that cannot be scripts: a cluster with a market.

use std::time::Duration;

use registry_audit::audit_node;
use registry_chaos_tests::cluster::{Cluster, ClusterPlan, Layout};
use registry_chaos_tests::market::Market;
pub(super) use registry_chaos_tests::opening_market::HUBEI;
use registry_chaos_tests::pledging::{self, Close};
use registry_chaos_tests::year::YearEnd;
use registry_chaos_tests::{opening_market, scratch};
use registry_client::proto::{Consistency, GetAccountRequest};
use registry_client::{BankClient, FirmClient, ReadClient};
use registry_pki as pki;
use registry_pki::Role;
use serde_json::Value;

use super::{refused, words};

pub(super) const OFFICER: &str = "registry-officer-1";
pub(super) const CHECKER: &str = "registry-officer-2";
pub(super) const SHANGHAI: u32 = 31;
/// The round-trip time between the cities, unless a test chooses another.
pub(super) const RTT: Duration = Duration::from_millis(2);

pub(super) struct Scene {
    pub(super) cluster: Cluster,
    pub(super) year: YearEnd,
}

impl Scene {
    /// Opens the market on one node.
    pub(super) async fn start(name: &str) -> anyhow::Result<Self> {
        Self::start_on(name, Layout::SingleNode).await
    }

    pub(super) async fn start_on(name: &str, layout: Layout) -> anyhow::Result<Self> {
        let plan = scratch::plan(name, layout, |_| {})?;
        let cluster = Cluster::start(plan, RTT).await?;
        cluster.bootstrap().await?;
        let year = opening_market::open(&cluster).await?;
        opening_market::set_limits(&year).await?;
        Ok(Self { cluster, year })
    }

    /// Starts a cluster without accounts.
    pub(super) async fn start_empty(plan: ClusterPlan, rtt: Duration) -> anyhow::Result<Self> {
        let cluster = Cluster::start_bootstrapped(plan, rtt).await?;
        Ok(Self { year: YearEnd::new(&cluster, 2025, &[HUBEI, SHANGHAI])?, cluster })
    }

    /// Opens equal firms in an empty cluster. Each has `tonnes` in trading and a billion yuan.
    pub(super) async fn open_firms(&self, firms: u64, tonnes: i64) -> anyhow::Result<Market> {
        Market::take_over(self.year.officers(), firms, tonnes, 100_000_000_000).await
    }

    /// Settles the latest trading day at 43.06 yuan, with a trade of 1 t among the firms 1 to 4.
    pub(super) async fn settle_close(&self) -> anyhow::Result<Close> {
        let close = Close { date: pledging::recent_trading_days(1)?.remove(0), price_fen: 4_306 };
        let trade = Market::of_firms(4).trades(&close.date, 1, 1)?.remove(0);
        let exchange = self.cluster.exchange()?;
        pledging::settle_close(self.year.registry(), &exchange, trade, &close).await?;
        Ok(close)
    }

    /// Offers, accepts and activates a pledge. The firm must have its TLS certificate.
    pub(super) async fn pledge(
        &self,
        account: u64,
        bank_id: u32,
        tonnes: i64,
        close: &Close,
    ) -> anyhow::Result<()> {
        let firm = FirmClient::new(self.cluster.connect_as(&format!("firm-{account}"))?);
        let bank = BankClient::new(self.cluster.connect_as(&format!("bank-{bank_id}"))?);
        let offer = pledging::offer(account, bank_id, tonnes, close);
        pledging::pledge(&firm, &bank, self.year.officers(), offer).await.map(drop)
    }

    pub(super) fn reads(&self, user: &str) -> anyhow::Result<ReadClient> {
        Ok(ReadClient::new(self.cluster.connect_as(user)?))
    }

    pub(super) async fn run(&self, user: &str, line: &str) -> anyhow::Result<Value> {
        let line = format!("{line} --output json");
        Ok(serde_json::from_str(&self.cluster.registryctl(user, words(&line)).await?)?)
    }

    /// Proposes and approves a command, and returns the output of the approval.
    pub(super) async fn by_two(
        &self,
        [maker, checker]: [&str; 2],
        line: &str,
    ) -> anyhow::Result<Value> {
        self.run(checker, &approval(&self.run(maker, line).await?)).await
    }

    pub(super) fn certify_firm(&self, account: u64) -> anyhow::Result<()> {
        pki::issue_user(&self.cluster.plan().pki_dir(), Role::Firm, &account.to_string())?;
        Ok(())
    }

    pub(super) async fn assert_refused(&self, user: &str, line: &str, reason: &str) {
        let said = refused(&self.cluster, user, line).await;
        let is_refused = said.contains(reason) && !said.starts_with("not refused");
        assert!(is_refused, "{user}: {line}: {said}");
    }

    pub(super) async fn registered(
        &self,
        account_id: u64,
        instrument: &str,
    ) -> anyhow::Result<i64> {
        let asked = GetAccountRequest { account_id, ..Default::default() };
        let account = self.year.registry().reads().get_account(asked).await?.account;
        let mut holdings = account.unwrap_or_default().holdings.into_iter();
        Ok(holdings.find(|of| of.instrument == instrument).map_or(0, |of| of.registered_tco2e))
    }

    pub(super) async fn audit(&self) -> anyhow::Result<()> {
        let reads = self.year.registry().reads();
        audit_node(reads, Consistency::Linearizable, None, |_, _| {}).await?;
        Ok(())
    }
}

pub(super) fn approval(proposed: &Value) -> String {
    let sha256 = proposed["content_sha256"].as_str().unwrap_or_default();
    format!("control approve --proposal {} --sha256 {sha256}", proposed["proposal_id"])
}

/// One column of a list, with blanks between its values.
pub(super) fn column(list: &Value, key: &str) -> String {
    let text = |line: &Value| line[key].to_string().trim_matches('"').to_owned();
    list.as_array().into_iter().flatten().map(text).collect::<Vec<_>>().join(" ")
}
