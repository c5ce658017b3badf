//! Measures how long a firm's statement for a year takes, and how much participants' queries delay
//! the exchange.
//!
//! Firm 1 has two trades a day. The year is settled twice, and the other firms trade ten times as
//! much the second time. The second cluster then settles single trades, alternately alone and while
//! many participants query the leader as fast as it responds.

use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use futures::future::try_join_all;
use registry_chaos_tests::day::ExchangeDay;
use registry_chaos_tests::market::{Market, bank_of, mix, open_day};
use registry_client::ReadClient;
use registry_client::proto::event_filter::About;
use registry_client::proto::{
    EventFilter, GetOverviewRequest, GetPeriodStatementRequest, GetStatementRequest,
    ListEventsRequest, Trade,
};
use registry_pki as pki;
use registry_pki::Role;
use serde::Serialize;
use tokio::runtime::Handle;
use tokio::sync::oneshot;

use crate::bed::{Bed, DISTANCE};
use crate::measure::{median, percentile_ms, rounded};
use crate::single::settle_on;
use crate::size::{CASH_FEN_EACH, TONNES_EACH};
use crate::stream::CHUNK_TRADES;
use crate::target::Target;
use crate::year::trading_days;

const FIRMS: u64 = 4_000;
/// The firms that query. Each keeps one query of each kind in flight.
const READING_FIRMS: u64 = 50;
const QUERY_KINDS: u64 = 4;
const EXCHANGE_CALLERS: usize = 16;
/// How many statements for a year are timed on each cluster.
const STATEMENTS: usize = 101;

/// The results of the benchmark. Times are medians over the rounds.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Readers {
    days: usize,
    /// The two sizes of a day.
    trades_a_day: [u64; 2],
    /// Firm 1's statement for the whole year, for each size of a day.
    statement_ms: [f64; 2],
    /// The exchange's 99th percentile, alone and with the readers.
    p99_ms: [f64; 2],
    queries_per_s: f64,
    elections: u64,
    #[serde(flatten)]
    target: Target,
}

pub(crate) async fn run(out: &Path, smoke: bool) -> anyhow::Result<Readers> {
    let (days, trades_a_day, rounds) =
        if smoke { (4, [50, 500], 1) } else { (250, [2_000, 20_000], 7) };
    let round_length = Duration::from_secs(if smoke { 1 } else { 5 });
    let mut dates: Vec<String> = trading_days().take(days + 1).map(|it| it.to_string()).collect();
    let today = dates.pop().context("no days")?;

    let (small, _) = settle_year(out, &dates, trades_a_day[0]).await?;
    let (bed, market) = settle_year(out, &dates, trades_a_day[1]).await?;
    let statement_ms = year_statements_ms([&small, &bed], days).await?;
    small.stop().await?;

    bed.registry.open_day(open_day(&today)).await?;
    let leader = bed.cluster.leader().await?;
    let readers = ReaderThread::start()?;
    let firms = (1..=READING_FIRMS).map(|account| {
        let _entered = readers.runtime.enter();
        reader(&bed, account, leader.node_id)
    });
    let load = Load {
        bed: &bed,
        market,
        today,
        dates,
        firms: firms.collect::<Result<_, _>>()?,
        readers: readers.runtime.clone(),
        next_trade: 1.into(),
    };
    let (mut alone, mut loaded, mut rates) = (Vec::new(), Vec::new(), Vec::new());
    for _ in 0..rounds {
        alone.push(load.exchange_p99_ms(round_length).await?);
        let (p99_ms, queries) = load.with_readers(round_length).await?;
        loaded.push(p99_ms);
        rates.push(queries as f64 / round_length.as_secs_f64());
        bed.rest().await;
    }
    let elections = bed.cluster.leader().await?.term - leader.term;
    bed.stop().await?;
    let p99_ms = [median(&mut alone), median(&mut loaded)];
    let target = Target::new("statement <= 50 ms", statement_ms.iter().all(|ms| *ms <= 50.0))
        .and(Target::new("p99 <= 1.2 times", p99_ms[1] <= 1.2 * p99_ms[0]))
        .and(Target::new("no election", elections == 0));
    let target = if smoke { target.unjudged() } else { target };
    let queries_per_s = rounded(median(&mut rates));
    Ok(Readers { days, trades_a_day, statement_ms, p99_ms, queries_per_s, elections, target })
}

/// Starts a cluster and settles the days. Firm 1 buys in each day's first two trades, and only there.
async fn settle_year(
    out: &Path,
    dates: &[String],
    trades_a_day: u64,
) -> anyhow::Result<(Bed, Market)> {
    let bed = Bed::start(out, &format!("readers-{trades_a_day}"), DISTANCE).await?;
    let market = Market::take_over(&bed.officers()?, FIRMS, TONNES_EACH, CASH_FEN_EACH).await?;
    for (day, date) in (0..).zip(dates) {
        let mut trades = market.trades(date, 1 + day * trades_a_day, trades_a_day)?;
        trades.retain(|trade| trade.buyer_account != 1 && trade.seller_account != 1);
        for trade in trades.iter_mut().take(2) {
            (trade.buyer_account, trade.buyer_bank) = (1, bank_of(1));
        }
        let day = ExchangeDay::new(date, trades)?;
        let settled = day.settle(&bed.registry, &bed.exchange, CHUNK_TRADES);
        Box::pin(settled).await.with_context(|| format!("settling {date}"))?;
    }
    for account in 1..=READING_FIRMS {
        pki::issue_user(&bed.cluster.plan().pki_dir(), Role::Firm, &account.to_string())?;
    }
    bed.rest().await;
    Ok((bed, market))
}

fn reader(bed: &Bed, account: u64, node_id: u64) -> anyhow::Result<ReadClient> {
    Ok(ReadClient::new(bed.cluster.connect_to(&format!("firm-{account}"), &[node_id])?))
}

fn year_of(account_id: u64) -> GetPeriodStatementRequest {
    GetPeriodStatementRequest { account_id, page_size: 1_000, ..Default::default() }
}

/// Returns the median time of firm 1's statement on each cluster. The clusters take turns, so that
/// a change in the machine's speed affects both.
async fn year_statements_ms(beds: [&Bed; 2], days: usize) -> anyhow::Result<[f64; 2]> {
    let mut firms = Vec::new();
    for bed in beds {
        firms.push(reader(bed, 1, bed.cluster.leader().await?.node_id)?);
    }
    let mut times = [Vec::new(), Vec::new()];
    for _ in 0..STATEMENTS {
        for (firm, times) in firms.iter().zip(&mut times) {
            let began = Instant::now();
            let page = firm.get_period_statement(year_of(1)).await?;
            times.push(began.elapsed());
            let is_complete = page.closing.is_some() && page.entries.len() > 2 * days;
            ensure!(is_complete, "the statement is incomplete");
        }
    }
    Ok(times.map(|mut times| percentile_ms(&mut times, 0.5)))
}

/// A thread for the firms' clients, so that decoding their responses does not delay the exchange's
/// client. The thread ends when this value is dropped.
struct ReaderThread {
    runtime: Handle,
    _stop: oneshot::Sender<()>,
}

impl ReaderThread {
    fn start() -> anyhow::Result<Self> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let (handle, (stop, stopped)) = (runtime.handle().clone(), oneshot::channel());
        std::thread::spawn(move || runtime.block_on(stopped));
        Ok(Self { runtime: handle, _stop: stop })
    }
}

struct Load<'a> {
    bed: &'a Bed,
    market: Market,
    today: String,
    dates: Vec<String>,
    firms: Vec<ReadClient>,
    readers: Handle,
    next_trade: AtomicU64,
}

impl Load<'_> {
    fn next_trade(&self) -> anyhow::Result<Trade> {
        let number = self.next_trade.fetch_add(1, Ordering::Relaxed);
        self.market.each_trade(&self.today, number, 1)?.next().context("no trade")
    }

    async fn exchange_p99_ms(&self, length: Duration) -> anyhow::Result<f64> {
        let began = Instant::now();
        let caller = |_| async move {
            let mut latencies = Vec::new();
            while began.elapsed() < length {
                latencies
                    .push(settle_on(&self.bed.exchange, &self.today, self.next_trade()?).await?);
            }
            anyhow::Ok(latencies)
        };
        let mut latencies = try_join_all((0..EXCHANGE_CALLERS).map(caller)).await?.concat();
        Ok(percentile_ms(&mut latencies, 0.99))
    }

    /// Returns the exchange's 99th percentile, and how many queries were served meanwhile.
    async fn with_readers(&self, length: Duration) -> anyhow::Result<(f64, u64)> {
        // The nodes limit queries only while they settle trades.
        self.exchange_p99_ms(Duration::from_millis(200)).await?;
        let end = Instant::now() + length;
        let mut readers = Vec::new();
        for (account, firm) in (1..).zip(&self.firms) {
            for kind in 0..QUERY_KINDS {
                let (firm, dates) = (firm.clone(), self.dates.clone());
                readers.push(self.readers.spawn(async move {
                    let mut served = 0;
                    while Instant::now() < end {
                        let date = &dates[(mix(account + served) % dates.len() as u64) as usize];
                        query(&firm, account, kind, date).await?;
                        served += u64::from(Instant::now() < end);
                    }
                    anyhow::Ok(served)
                }));
            }
        }
        let p99_ms = self.exchange_p99_ms(length).await?;
        let served = try_join_all(readers).await?.into_iter().sum::<anyhow::Result<u64>>()?;
        Ok((p99_ms, served))
    }
}

async fn query(firm: &ReadClient, account_id: u64, kind: u64, date: &str) -> anyhow::Result<()> {
    match kind {
        0 => drop(firm.get_period_statement(year_of(account_id)).await?),
        1 => {
            let date = date.to_owned();
            firm.get_statement(GetStatementRequest { date, account_id, ..Default::default() })
                .await?;
        }
        2 => {
            let filter = Some(EventFilter { about: Some(About::AccountId(account_id)) });
            firm.list_events(ListEventsRequest { filter, ..Default::default() }).await?;
        }
        _ => {
            drop(firm.get_overview(GetOverviewRequest { account_id, ..Default::default() }).await?)
        }
    }
    Ok(())
}

impl Readers {
    pub(crate) fn in_words(&self) -> String {
        let Self { days, trades_a_day: [few, many], statement_ms, p99_ms, target, .. } = self;
        format!(
            "A firm's statement for {days} days took {:.1} ms among {few} trades a day, and {:.1} ms \
             among {many}.\nThe exchange's p99 was {:.1} ms alone, and {:.1} ms while \
             {READING_FIRMS} firms got {:.0} responses a second. Elections: {}.\nTarget: {} ({}).",
            statement_ms[0],
            statement_ms[1],
            p99_ms[0],
            p99_ms[1],
            self.queries_per_s,
            self.elections,
            target.target,
            target.met_in_words(),
        )
    }
}
