//! `demo drill-business`: a settlement day and a pledge that span a drill's fault.
//!
//! The first stage activates a pledge, opens a day and submits its trades. The second stage runs
//! after the fault. It settles that day, and verifies the pledge.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use clap::{Args, ValueEnum};
use registry_chaos_tests::day::ExchangeDay;
use registry_chaos_tests::market::{
    Market, REFERENCE_PRICE_YUAN, bank_of, let_act_alone, open_day,
};
use registry_chaos_tests::pledging::{self, Close};
use registry_client::amount::parse_fen;
use registry_client::proto::officer_order::Order;
use registry_client::proto::{DayRequest, VerifyPledgeRequest};
use registry_client::{
    BankClient, Cluster, Connector, ExchangeClient, FirmClient, Identity, RegistryClient,
    TwoOfficers,
};
use registry_pki as pki;
use registry_pki::Role;
use serde::{Deserialize, Serialize};

use crate::cluster::ACCOUNTS;
use crate::console::Console;

const PLEDGOR: u64 = 1;
const TRADES: u64 = 20;
/// The first of these days gives the pledge its reference price, so it must be recent.
const DAYS: usize = 5;
const PROGRESS_FILE: &str = "business.json";

#[derive(Args)]
pub(crate) struct BusinessArgs {
    stage: Stage,
    /// Client addresses of the nodes.
    #[arg(long, value_delimiter = ',', required = true)]
    endpoints: Vec<String>,
}

#[derive(Clone, Copy, ValueEnum)]
enum Stage {
    Begin,
    Finish,
}

/// What earlier stages on this cluster have done.
#[derive(Serialize, Deserialize)]
struct Progress {
    pledge_id: u64,
    /// The days that have not been opened yet, the earliest last.
    unopened: Vec<String>,
    open: Option<String>,
}

struct Parties<'a> {
    console: &'a Console,
    officers: TwoOfficers,
    exchange: ExchangeClient,
    bank: BankClient,
}

impl BusinessArgs {
    pub(crate) async fn run(&self, console: &Console, work_dir: &Path) -> anyhow::Result<()> {
        let (pki, file) = (work_dir.join("pki"), work_dir.join(PROGRESS_FILE));
        let officer = |user| anyhow::Ok(RegistryClient::new(self.connect(&pki, user)?));
        let parties = Parties {
            console,
            officers: TwoOfficers::new(
                officer("registry-officer-1")?,
                officer("registry-officer-2")?,
            ),
            exchange: ExchangeClient::new(self.connect(&pki, "exchange-sh")?),
            bank: BankClient::new(self.connect(&pki, &format!("bank-{}", bank_of(PLEDGOR)))?),
        };
        let mut progress = match file.exists() {
            true => serde_json::from_slice(&std::fs::read(&file)?)?,
            false => {
                pki::issue_user(&pki, Role::Firm, &PLEDGOR.to_string())?;
                let firm = FirmClient::new(self.connect(&pki, &format!("firm-{PLEDGOR}"))?);
                parties.pledge(&firm).await?
            }
        };
        match self.stage {
            Stage::Begin => parties.begin(&mut progress).await?,
            Stage::Finish => parties.finish(&mut progress).await?,
        }
        Ok(std::fs::write(file, serde_json::to_vec(&progress)?)?)
    }

    fn connect(&self, pki: &Path, user: &str) -> anyhow::Result<Connector> {
        let mut cluster = Cluster::new(self.endpoints.clone(), Identity::from_pki(pki, user)?);
        // A node that the drill has cut off may still believe that it leads.
        cluster.attempt_timeout = Duration::from_secs(1);
        Ok(cluster.with_request_ids(|_| registry_client::new_request_id()).connector()?)
    }
}

impl Parties<'_> {
    async fn pledge(&self, firm: &FirmClient) -> anyhow::Result<Progress> {
        let mut unopened = pledging::recent_trading_days(DAYS)?;
        unopened.reverse();
        let date = unopened.pop().context("a trading day")?;
        let trade = Market::of_firms(ACCOUNTS).trades(&date, 1, 1)?.remove(0);
        let close = Close { date, price_fen: parse_fen(REFERENCE_PRICE_YUAN)? };
        pledging::settle_close(self.officers.maker(), &self.exchange, trade, &close).await?;
        let_act_alone(&self.officers, PLEDGOR).await?;
        let offer = pledging::offer(PLEDGOR, bank_of(PLEDGOR), 100, &close);
        let pledge_id = pledging::pledge(firm, &self.bank, &self.officers, offer).await?.pledge_id;
        self.console.say(&format!("pledge {pledge_id} is active"));
        Ok(Progress { pledge_id, unopened, open: None })
    }

    /// Opens the next day, unless an interrupted drill has left a day open or no day is left.
    async fn begin(&self, progress: &mut Progress) -> anyhow::Result<()> {
        let Some(date) = progress.unopened.pop_if(|_| progress.open.is_none()) else {
            return Ok(());
        };
        self.officers.order(Order::DayOpening(open_day(&date))).await?;
        day(&date)?.submit(&self.exchange, 100, |_| {}).await?;
        self.console.say(&format!("the exchange has submitted {TRADES} trades of {date}"));
        progress.open = Some(date);
        Ok(())
    }

    async fn finish(&self, progress: &mut Progress) -> anyhow::Result<()> {
        if let Some(date) = progress.open.take() {
            let registry = self.officers.maker();
            day(&date)?.confirm(registry, &self.exchange).await?;
            let delivered = self.exchange.deliver_day(&date, 0, |_| {}).await?.delivered;
            ensure!(delivered == TRADES, "{delivered} of {TRADES} trades were delivered");
            let request = || DayRequest { date: date.clone(), ..Default::default() };
            registry.issue_statements(request()).await?;
            registry.finalize_day(request()).await?;
            self.console.say(&format!(
                "all {delivered} trades of {date} are delivered, and the day is final"
            ));
        }
        let pledge_id = progress.pledge_id;
        let request = VerifyPledgeRequest { pledge_id, ..Default::default() };
        let is_recognised = self.bank.reads().verify_pledge(request).await?.recognised;
        ensure!(is_recognised, "pledge {pledge_id} is no longer recognised");
        self.console.say(&format!("the bank has verified pledge {pledge_id}"));
        Ok(())
    }
}

fn day(date: &str) -> anyhow::Result<ExchangeDay> {
    ExchangeDay::new(date, Market::of_firms(ACCOUNTS).trades(date, 1, TRADES)?)
}
