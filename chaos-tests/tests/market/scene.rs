//! The fixture of the market's tests that cannot be scripts: a cluster with the opening market.

use std::time::Duration;

use registry_chaos_tests::cluster::{Cluster, Layout};
pub(super) use registry_chaos_tests::opening_market::HUBEI;
use registry_chaos_tests::year::YearEnd;
use registry_chaos_tests::{opening_market, scratch};
use registry_client::journal::audit_node;
use registry_client::proto::{Consistency, GetAccountRequest};
use registry_ledger::RULES_KNOWN;
use serde_json::Value;

use super::{refused, words};

pub(super) const OFFICER: &str = "registry-officer-1";
pub(super) const CHECKER: &str = "registry-officer-2";

pub(super) struct Scene {
    pub(super) cluster: Cluster,
    pub(super) year: YearEnd,
}

impl Scene {
    /// Opens the market on one node, under the newest rules.
    pub(super) async fn start(name: &str) -> anyhow::Result<Self> {
        Self::start_on(name, Layout::SingleNode, RULES_KNOWN).await
    }

    pub(super) async fn start_on(name: &str, layout: Layout, rules: u32) -> anyhow::Result<Self> {
        let plan = scratch::plan(name, layout, |_| {})?;
        let cluster = Cluster::start(plan, Duration::from_millis(2)).await?;
        cluster.bootstrap_with_rules(rules).await?;
        Ok(Self { year: opening_market::open(&cluster).await?, cluster })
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

    pub(super) async fn certify(&self, role: &str, name: &str) -> anyhow::Result<Value> {
        let dir = self.cluster.plan().pki_dir();
        let line = format!("pki issue --dir {} --role {role} --name {name}", dir.display());
        self.run(OFFICER, &line).await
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
