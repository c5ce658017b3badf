//! Writes `first-hour.env`, the shell variables for `docs/getting-started/first-hour.md`.
//!
//! The values come from the running cluster, so the reader does not have to look up accounts and
//! prices.

use std::fs;

use anyhow::{Context as _, ensure};
use registry_chaos_tests::beijing;
use registry_chaos_tests::cluster::{Cluster, shell_quoted};
use registry_chaos_tests::pledging::recent_trading_days;
use registry_client::amount::parse_fen;
use registry_client::proto::{Account, Consistency, ListInstrumentsRequest};
use registry_market_files::sample::DEFAULT_INSTRUMENT;
use registry_pki as pki;
use registry_pki::{PkiError, Role, SAMPLE_BANKS};

use crate::context::{CONNECTION_VARIABLES, registryctl};

pub(crate) const FILE: &str = "first-hour.env";
/// The seller's minimum holding: the quantity that the tutorial sells and pledges, plus a margin.
const GOODS_TCO2E: i64 = 1_200;
/// The buyer's minimum balance: the cost of the tutorial's first trade, plus a margin.
const MONEY_FEN: i64 = 1_000_000;

/// Writes `first-hour.env` into the work folder.
pub(crate) async fn write(cluster: &Cluster) -> anyhow::Result<()> {
    let registry = cluster.registry()?;
    let reads = registry.reads();
    let accounts = reads.all_accounts(Consistency::Linearizable).await?;
    let request = ListInstrumentsRequest { consistency: Consistency::Linearizable.into() };
    let instruments = reads.list_instruments(request).await?.instruments;
    let traded = instruments.iter().find(|line| line.instrument == DEFAULT_INSTRUMENT);
    let price =
        &traded.with_context(|| format!("{DEFAULT_INSTRUMENT} is not registered"))?.last_close_yuan;
    let seller = accounts.iter().find(|account| has_goods(account));
    let seller =
        seller.context("no firm has enough allowances to sell: increase --firms")?.account_id;
    let others = accounts.iter().filter(|account| account.account_id != seller);
    let buyer = others.filter_map(|account| Some((account.account_id, banks(account)?))).next();
    let (buyer, [rich, poor]) = buyer.context("no firm has enough money: increase --firms")?;
    let day = recent_trading_days(1)?.remove(0);
    ensure!(
        instruments.iter().all(|line| line.last_close_date < day),
        "{day} or a later day has already been settled"
    );
    let maturity = beijing::date_in(365);
    let wuhan = cluster.plan().configs().find(|config| config.node.city == "wuhan");
    // With --single-node, the only node serves both cities.
    let wuhan = wuhan.or_else(|| cluster.plan().configs().next());
    let wuhan = wuhan.context("the cluster has no nodes")?.node.client_listen;
    // The seller already has a TLS certificate if it was the pledgor in act two.
    match pki::issue_user(&cluster.plan().pki_dir(), Role::Firm, &seller.to_string()) {
        Ok(_) | Err(PkiError::Exists(_)) => {}
        Err(error) => return Err(error).context("issuing a TLS certificate for the seller"),
    }

    let program = registryctl()?;
    let programs = shell_quoted(program.parent().context("finding the folder of registryctl")?);
    let text = format!(
        r#"# Variables for docs/getting-started/first-hour.md, written by `demo --keep`.
PATH={programs}:$PATH
# These variables would override the context.
unset {CONNECTION_VARIABLES}
DAY={day}  # the last trading day, which is not settled yet
PRICE={price}  # the last closing price
MATURITY={maturity}
SELLER={seller} SELLER_BANK={poor}
BUYER={buyer} BUYER_BANK={rich}  # the buyer has no money at the seller's bank
WUHAN={wuhan}  # the address of a node in Wuhan
# Prints one value of a JSON response, like `jq -r .KEY`.
value() {{ sed -n "s/^  \"$1\": \"\{{0,1\}}\([^\",]*\)\"\{{0,1\}},\{{0,1\}}\$/\1/p"; }}
"#
    );
    let path = cluster.plan().work_dir().join(FILE);
    fs::write(&path, text).with_context(|| format!("writing {}", path.display()))
}

fn has_goods(account: &Account) -> bool {
    let mut holdings = account.holdings.iter();
    holdings.any(|held| held.instrument == DEFAULT_INSTRUMENT && held.trading_tco2e >= GOODS_TCO2E)
}

/// Returns a bank at which the account has enough money, and a bank at which it has no money.
fn banks(account: &Account) -> Option<[u32; 2]> {
    let fen = |bank: u32| {
        let of_bank = account.cash.iter().find(|cash| cash.bank_id == bank);
        of_bank.map_or(Some(0), |cash| parse_fen(&cash.available_yuan).ok())
    };
    let rich = SAMPLE_BANKS.into_iter().find(|bank| fen(*bank) >= Some(MONEY_FEN))?;
    let poor = SAMPLE_BANKS.into_iter().find(|bank| fen(*bank) == Some(0))?;
    Some([rich, poor])
}
