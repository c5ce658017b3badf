//! A year of settlement days: what finished days leave in a node's memory, and what it
//! takes to look at them again.
//!
//! A node at work holds up to 200 MiB in buffers, and gives them back some seconds later.
//! Smaller buffers made chunks 10 % slower, single trades 13 %.

use std::path::Path;
use std::time::Instant;

use anyhow::Context as _;
use comfy_table::Table;
use registry_chaos_tests::day::ExchangeDay;
use registry_chaos_tests::market::Market;
use registry_client::proto::moment::At;
use registry_client::proto::{GetBalancesAtRequest, GetStatementRequest, Moment};
use registry_ledger::{Date, calendar};
use serde::Serialize;

use crate::bed::{Bed, ONE_CITY};
use crate::measure::{Taken, rounded};
use crate::report::{grouped, right_from, say, table, tenths};
use crate::size::{CASH_FEN_EACH, TONNES_EACH};
use crate::stream::CHUNK_TRADES;
use crate::target::{self, Target};

const DAYS: usize = 250;
const DAY_TRADES: u64 = 20_000;
const FIRMS: u64 = 4_000;
/// The first is a Thursday.
const FROM: u32 = 20_211_216;

/// What a year left.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Year {
    pub(crate) days: usize,
    pub(crate) trades_a_day: u64,
    pub(crate) seconds: f64,
    /// Of the processors, taken by processes that are no part of this.
    pub(crate) others_percent: f64,
    pub(crate) looks: Vec<Look>,
    /// Of the node that grew most, from the first day to the last.
    pub(crate) more_mib: f64,
    /// A firm's statement of the first day, asked for once more after the last.
    pub(crate) first_statement_ms: f64,
    /// What the firm had before the year: every day since is looked at.
    pub(crate) year_back_ms: f64,
    #[serde(flatten)]
    pub(crate) target: Target,
}

/// Memory of the nodes at rest.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Look {
    /// Finished days, or what else happened.
    pub(crate) after: String,
    /// Resident set, node by node.
    pub(crate) rss_mib: Vec<f64>,
}

pub(crate) async fn run(out: &Path, smoke: bool) -> anyhow::Result<Year> {
    let (days, trades_a_day) = if smoke { (4, 500) } else { (DAYS, DAY_TRADES) };
    let mut bed = Bed::start(out, "year", ONE_CITY).await?;
    let market = Market::take_over(&bed.officers()?, FIRMS, TONNES_EACH, CASH_FEN_EACH).await?;
    let dates: Vec<String> = trading_days().take(days).map(|date| date.to_string()).collect();
    let mut looks = Vec::new();
    let mut taken = Taken::default();
    let (mut first_number, mut began) = (1, bed.mark());
    for (finished, date) in (1..).zip(&dates) {
        let day = ExchangeDay::new(date, market.trades(date, first_number, trades_a_day)?)?;
        first_number += trades_a_day;
        let settled = day.settle(&bed.registry, &bed.exchange, CHUNK_TRADES);
        let delivered = Box::pin(settled).await.with_context(|| format!("settling {date}"))?;
        anyhow::ensure!(delivered == trades_a_day, "{delivered} trades of {date} were delivered");
        // As many looks in a year as fit on a screen, the second one early.
        if finished == 1 || finished == days || finished % days.div_ceil(5) == 0 {
            taken = taken.and(began.until(&bed.mark()));
            looks.push(look(&bed, &format!("{finished} days")).await?);
            began = bed.mark();
        }
    }
    let more_mib = growth(&looks);
    let first_statement_ms = first_statement(&bed, &dates[0]).await?;
    let year_back_ms = year_back(&bed).await?;
    looks.push(look(&bed, "the questions").await?);
    for node in bed.cluster.node_ids() {
        bed.cluster.stop(node).await?;
        bed.cluster.restart(node).await?;
    }
    bed.cluster.leader().await?;
    looks.push(look(&bed, "a restart of each").await?);
    bed.stop().await?;
    let target = target::year(more_mib);
    Ok(Year {
        days,
        trades_a_day,
        seconds: rounded(taken.elapsed.as_secs_f64()),
        others_percent: taken.others_percent(),
        looks,
        more_mib,
        first_statement_ms,
        year_back_ms,
        target: if smoke { target.unjudged() } else { target },
    })
}

/// Mondays to Fridays.
pub(crate) fn trading_days() -> impl Iterator<Item = Date> {
    let dates = (FROM..).filter_map(Date::from_yyyymmdd);
    dates.filter(|date| !calendar::is_weekend(*date))
}

async fn look(bed: &Bed, after: &str) -> anyhow::Result<Look> {
    let rss_mib = bed.rss_at_rest_mib().await;
    say(&format!("  after {after}: {} MiB", listed(&rss_mib)))?;
    Ok(Look { after: after.to_owned(), rss_mib })
}

fn listed(rss_mib: &[f64]) -> String {
    rss_mib.iter().map(|mib| format!("{mib:.0}")).collect::<Vec<_>>().join(", ")
}

/// Of the node that grew most.
fn growth(looks: &[Look]) -> f64 {
    let (Some(first), Some(last)) = (looks.first(), looks.last()) else { return 0.0 };
    let grown = first.rss_mib.iter().zip(&last.rss_mib).map(|(first, last)| last - first);
    rounded(grown.fold(f64::MIN, f64::max))
}

async fn first_statement(bed: &Bed, date: &str) -> anyhow::Result<f64> {
    let request =
        GetStatementRequest { date: date.to_owned(), account_id: 1, ..Default::default() };
    let asked = Instant::now();
    let statement = bed.registry.reads().get_statement(request).await.context("a statement")?;
    anyhow::ensure!(statement.date == date, "a statement of {}", statement.date);
    Ok(milliseconds(asked))
}

async fn year_back(bed: &Bed) -> anyhow::Result<f64> {
    // After the first event there are no accounts' tonnes yet.
    let at = Some(Moment { at: Some(At::Event(1)) });
    let request = GetBalancesAtRequest { account_id: 1, at, ..Default::default() };
    let asked = Instant::now();
    let found = bed.registry.reads().get_balances_at(request).await.context("earlier balances")?;
    let holdings = found.balances.map(|balances| balances.holdings.len());
    anyhow::ensure!(holdings == Some(0), "{holdings:?} holdings before the books came");
    Ok(milliseconds(asked))
}

fn milliseconds(since: Instant) -> f64 {
    rounded(since.elapsed().as_secs_f64() * 1_000.0)
}

impl Year {
    /// Memory by day, then the questions.
    pub(crate) fn table(&self) -> Table {
        let days = format!("{} days of {} trades", self.days, grouped(self.trades_a_day));
        let mut table = table([days.as_str(), "MiB of each node", "target", "met"]);
        for look in &self.looks {
            table.add_row([format!("after {}", look.after), listed(&look.rss_mib)]);
        }
        let more = tenths(self.more_mib);
        table.add_row([
            "more than one day",
            &more,
            &self.target.target,
            self.target.met_in_words(),
        ]);
        right_from(&mut table, 1);
        table
    }

    /// What it takes to look back.
    pub(crate) fn questions(&self) -> String {
        format!(
            "A statement of the first day took {:.0} ms, what a firm had before the year {:.0} ms.",
            self.first_statement_ms, self.year_back_ms
        )
    }
}
