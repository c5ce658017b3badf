//! A registry with default settings and a fixed clock, operated through the command line.

use std::path::PathBuf;
use std::time::Duration;

use registry_chaos_tests::cluster::{Cluster, Layout};
use registry_chaos_tests::market::{credit_code, opening_ms};
use registry_chaos_tests::scratch;
use registry_client::pki::{self, Role};
use serde_json::Value;

use crate::rules_v9::{CHECKER, OFFICER, approval};
use crate::words;

/// The day of the registry's set-up, a Tuesday.
pub(super) const SET_UP_DAY: &str = "2026-10-13";
pub(super) const EXCHANGE: &str = "exchange-sh";
pub(super) const AUDITOR: &str = "auditor-1";
pub(super) const BANK: &str = "bank-102";
pub(super) const CEA: &str = "--instrument CEA-2025";
/// Trades are made at 9:30. The clock starts this much later, at 16:30.
const EVENING_OFFSET_MS: i64 = 7 * 3_600_000;

pub(super) struct Market {
    pub(super) cluster: Cluster,
    accounts: u64,
}

/// The kind, the buyer, the seller, the seller's bank, the tonnes and the price of a trade.
pub(super) type Trade<'a> = (&'a str, u64, u64, u32, i64, &'a str);

impl Market {
    /// Starts with the banks 102 and 103, and CEA-2025 at 80 yuan.
    pub(super) async fn start(name: &str) -> anyhow::Result<Self> {
        let plan = scratch::plan(name, Layout::DualCity, |_| {})?;
        let cluster = Cluster::start(plan, Duration::from_millis(2)).await?;
        let mut market = Self { cluster, accounts: 0 };
        market.move_to(SET_UP_DAY).await?;
        market.cluster.bootstrap().await?;
        pki::issue_user(&market.cluster.plan().pki_dir(), Role::Province, "42")?;
        for bank in [102, 103] {
            market.officer(&format!("bank open --bank {bank} --name Bank{bank}")).await?;
        }
        market.officer(&format!("instrument register {CEA} --reference-price 80.00")).await?;
        Ok(market)
    }

    /// Sets the clocks of all nodes to the evening of a date.
    pub(super) async fn move_to(&mut self, date: &str) -> anyhow::Result<()> {
        self.cluster.restart_at(opening_ms(date)? + EVENING_OFFSET_MS).await
    }

    pub(super) fn file(&self, name: &str) -> PathBuf {
        self.cluster.plan().work_dir().join(name)
    }

    pub(super) async fn run(&self, user: &str, line: &str) -> anyhow::Result<Value> {
        let line = format!("{line} --output json");
        Ok(serde_json::from_str(&self.cluster.registryctl(user, words(&line)).await?)?)
    }

    pub(super) async fn officer(&self, line: &str) -> anyhow::Result<Value> {
        self.run(OFFICER, line).await
    }

    pub(super) async fn firm(&self, account: u64, line: &str) -> anyhow::Result<Value> {
        self.run(&format!("firm-{account}"), line).await
    }

    pub(super) async fn by_two(&self, line: &str) -> anyhow::Result<Value> {
        self.run(CHECKER, &approval(&self.officer(line).await?)).await
    }

    /// Opens an account with allowances in `trading` and money at bank 102.
    pub(super) async fn account(
        &mut self,
        kind: &str,
        tonnes: i64,
        yuan: i64,
    ) -> anyhow::Result<u64> {
        self.accounts += 1;
        let (id, uscc) = (self.accounts, credit_code(self.accounts));
        self.officer(&format!("account open --uscc {uscc} --name Holder{id} --kind {kind}"))
            .await?;
        pki::issue_user(&self.cluster.plan().pki_dir(), Role::Firm, &id.to_string())?;
        if tonnes > 0 {
            let goods = format!("--account {id} {CEA} --quantity {tonnes}");
            self.by_two(&format!("instrument issue {goods} --document plan")).await?;
            self.firm(id, &format!("account move {goods} --from registered")).await?;
        }
        if yuan > 0 {
            self.officer(&format!("cash deposit --account {id} --bank 102 --amount {yuan}"))
                .await?;
        }
        Ok(id)
    }

    /// Opens a day with the shortest top-up window, and takes it through delivery.
    pub(super) async fn deliver(&self, date: &str, trades: &[Trade<'_>]) -> anyhow::Result<()> {
        self.officer(&format!("day open --date {date} --topup-window-ms 1")).await?;
        let mut table = "trade_number,kind,instrument,buyer_account,seller_account,buyer_bank,\
                         seller_bank,quantity_tco2e,price_yuan,traded_at"
            .to_owned();
        for (number, (kind, buyer, seller, bank, tonnes, price)) in (1..).zip(trades) {
            table += &format!(
                "\n{number},{kind},CEA-2025,{buyer},{seller},102,{bank},{tonnes},{price},{date} 14:00"
            );
        }
        let file = self.file("trades.csv");
        std::fs::write(&file, table)?;
        let with_file = |step| format!("day {step} --date {date} --trades {}", file.display());
        self.run(EXCHANGE, &with_file("submit")).await?;
        self.run(EXCHANGE, &with_file("manifest")).await?;
        self.officer(&format!("day clear --date {date}")).await?;
        self.run(EXCHANGE, &with_file("confirm")).await?;
        self.run(EXCHANGE, &format!("day deliver --date {date}")).await.map(drop)
    }

    pub(super) async fn finalize(&self, date: &str) -> anyhow::Result<()> {
        self.officer(&format!("day statements --date {date}")).await?;
        self.officer(&format!("day finalize --date {date}")).await.map(drop)
    }

    /// Both banks report the balances that the ledger expects.
    pub(super) async fn reconcile(&self, date: &str) -> anyhow::Result<()> {
        for bank in [102, 103] {
            let books = self.officer(&format!("cash reconciliation --bank {bank}")).await?;
            let balance = books["banks"][0]["expected_yuan"].as_str().unwrap_or_default();
            let line = format!("cash report --bank {bank} --date {date} --balance {balance}");
            self.run(&format!("bank-{bank}"), &line).await?;
        }
        Ok(())
    }

    pub(super) async fn report(&self, date: &str) -> anyhow::Result<Value> {
        self.run(AUDITOR, &format!("exceptions --date {date}")).await
    }

    /// The lines above the routine level: kind, account, yuan and tonnes, with `-` for no value.
    /// It also asserts that the audit finds nothing, so the report is the only warning.
    pub(super) async fn listed(&self, date: &str) -> anyhow::Result<Vec<String>> {
        self.run(AUDITOR, "audit").await?;
        let report = self.report(date).await?;
        let lines = report["exceptions"].as_array().into_iter().flatten();
        let summary = |line: &Value| {
            let cells = ["kind", "account_id", "amount_yuan", "quantity_tco2e"];
            cells.map(|key| line[key].to_string().replace('"', "").replace("null", "-")).join(" ")
        };
        Ok(lines.filter(|line| line["level"] != "routine").map(summary).collect())
    }
}

/// The first line of a kind in a report, or null.
pub(super) fn line<'a>(report: &'a Value, kind: &str) -> &'a Value {
    let mut lines = report["exceptions"].as_array().into_iter().flatten();
    lines.find(|line| line["kind"] == kind).unwrap_or(&Value::Null)
}
