//! What proofs cost a settlement day, how long a certificate takes, and what a bank that floods
//! the nodes does to the exchange. Each comparison runs in turns, and its figure is a median.

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use futures::StreamExt as _;
use registry_chaos_tests::day::DaySums;
use registry_chaos_tests::market::{Market, open_day};
use registry_chaos_tests::pledging::recent_trading_days;
use registry_chaos_tests::proving::{give_signing_key, set_policy};
use registry_client::proof::{Certificate, ProofClient};
use registry_client::proto::event_filter::About;
use registry_client::proto::{
    CertifyPledgeRequest, DepositRequest, EventFilter, ListEventsRequest, VerifyPledgeRequest,
};
use registry_client::{ClientError, Cluster, Identity, RegistryClient};
use serde::Serialize;
use tokio::sync::oneshot;

use crate::bed::{Bed, DISTANCE};
use crate::day::{self, DATE};
use crate::measure::{median, percentile_ms, rounded};
use crate::report::table;
use crate::size::{CASH_FEN_EACH, Size, TONNES_EACH};
use crate::stream::CHUNK_TRADES;
use crate::target::Target;
use crate::{FLOOD, PROOFS, single, verify};

const ORIGIN: &str = "ets.example/bench";
const ROUNDS: usize = 15;
const BANK: u32 = 102;
const FLOOD_CALLERS: usize = 256;
const EXCHANGE_CALLERS: usize = 16;
/// Longer than the leader leaves between two checkpoints.
const BETWEEN_CERTIFICATES: Duration = Duration::from_millis(120);
/// Until what a quiet caller may use at once is used up.
const FLOOD_BEGUN: Duration = Duration::from_secs(2);
const STRETCH: Duration = Duration::from_secs(3);

/// One line of the report.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Figure {
    name: &'static str,
    median: f64,
    /// The middle half of the rounds lies between these.
    quartiles: [f64; 2],
    #[serde(flatten)]
    target: Target,
}

impl Figure {
    fn of(name: &'static str, mut rounds: Vec<f64>, most: f64) -> Self {
        let median = rounded(median(&mut rounds));
        let quartiles = [1, 3].map(|quarter| rounded(rounds[rounds.len() * quarter / 4]));
        Self { name, median, quartiles, target: Target::new(format!("<= {most}"), median <= most) }
    }
}

pub(crate) async fn run(out: &Path, size: &Size, cases: &[&str]) -> anyhow::Result<Vec<Figure>> {
    let (rounds, mut figures) = (if size.smoke { 1 } else { ROUNDS }, Vec::new());
    if cases.contains(&PROOFS) {
        figures.push(Box::pin(day_cost(out, size, rounds)).await.context("days")?);
        figures.extend(Box::pin(certificates(out, size)).await.context("certificates")?);
    }
    if cases.contains(&FLOOD) {
        figures.push(Box::pin(flood(out, size, rounds)).await.context("the flood")?);
    }
    let unjudged = |it: Figure| Figure { target: it.target.clone().unjudged(), ..it };
    Ok(if size.smoke { figures.into_iter().map(unjudged).collect() } else { figures })
}

pub(crate) fn in_words(figures: &[Figure]) -> String {
    let mut lines = table(["proofs", "median", "quartiles", "target", "met"]);
    for Figure { name, median, quartiles: [low, high], target } in figures {
        let (median, between) = (median.to_string(), format!("{low} to {high}"));
        lines.add_row([name, &*median, &between, &target.target, target.met_in_words()]);
    }
    lines.to_string()
}

/// Two clusters settle the same days; in one, nodes sign checkpoints and the exchange its chunks.
/// They take turns chunk by chunk, for the machine's speed changes more from day to day than this.
async fn day_cost(out: &Path, size: &Size, rounds: usize) -> anyhow::Result<Figure> {
    let mut beds = Vec::new();
    for name in ["proofs-off", "proofs-on"] {
        let bed = Bed::start(out, name, DISTANCE).await?;
        Market::take_over(&bed.officers()?, size.firms, TONNES_EACH, CASH_FEN_EACH).await?;
        beds.push(bed);
    }
    set_policy(&beds[1].cluster, ORIGIN).await?;
    give_signing_key(&beds[1].cluster, "exchange/sh").await?;
    beds[1].exchange = beds[1].cluster.exchange()?;
    let mut more_percent = Vec::new();
    for (round, date) in recent_trading_days(rounds)?.iter().enumerate() {
        let trades = Market::of_firms(size.firms).trades(date, 1, size.trades)?;
        let sums = DaySums::of(date, &trades)?;
        let used_us = async |at: usize| {
            let chunks = trades.chunks(CHUNK_TRADES).map(<[_]>::to_vec);
            let day = Box::pin(day::settle(&beds[at], &sums, chunks, u64::MAX)).await?;
            anyhow::Ok(day.as_part().taken.used.nodes_us as f64)
        };
        let first = round % 2;
        let mut both = <[f64; 2]>::from(futures::try_join!(used_us(first), used_us(1 - first))?);
        both.rotate_left(first);
        more_percent.push((both[1] / both[0] - 1.0) * 100.0);
    }
    for bed in beds {
        bed.stop().await?;
    }
    Ok(Figure::of("the nodes' processor time for a day, % more", more_percent, 1.0))
}

async fn certificates(out: &Path, size: &Size) -> anyhow::Result<[Figure; 2]> {
    let bed = Bed::start(out, "proofs-certificates", DISTANCE).await?;
    let pledges = verify::pledges(&bed, size).await?.min(100);
    let policy = set_policy(&bed.cluster, ORIGIN).await?;
    let bank = ProofClient::new(bed.cluster.connect_as(&format!("bank-{BANK}"))?);
    let (mut made_ms, mut verified_ms) = (Vec::new(), Vec::new());
    let since_ms = |began: Instant| began.elapsed().as_secs_f64() * 1e3;
    for pledge_id in 1..=pledges {
        tokio::time::sleep(BETWEEN_CERTIFICATES).await;
        let began = Instant::now();
        let asked = CertifyPledgeRequest { pledge_id, ..Default::default() };
        let proof = bank.prove(bank.certify_pledge(asked).await?).await?;
        made_ms.push(since_ms(began) - DISTANCE.rtt_ms as f64);
        let began = Instant::now();
        proof.certificate.parse::<Certificate>()?.verify(&policy)?;
        verified_ms.push(since_ms(began));
    }
    bed.stop().await?;
    Ok([
        Figure::of("a certificate, ms over the round between the cities", made_ms, 50.0),
        Figure::of("its verification, ms", verified_ms, 5.0),
    ])
}

async fn flood(out: &Path, size: &Size, rounds: usize) -> anyhow::Result<Figure> {
    let bed = Bed::start(out, "proofs-flood", DISTANCE).await?;
    let market =
        Market::take_over(&bed.officers()?, size.firms, TONNES_EACH, CASH_FEN_EACH).await?;
    bed.registry.open_day(open_day(DATE)).await?;
    let mut trades = market.each_trade(DATE, 1, u64::from(u32::MAX))?;
    let mut p99_ms = async |stretch| {
        let mut settled = single::settle(&bed, &mut trades, EXCHANGE_CALLERS, stretch).await?;
        anyhow::Ok(percentile_ms(&mut settled.latencies, 0.99))
    };
    let mut more_percent = Vec::new();
    for _ in 0..rounds {
        let quiet = p99_ms(STRETCH).await?;
        let (stop, stopped) = oneshot::channel();
        let plan = bed.cluster.plan();
        let (identity, endpoints) =
            (Identity::from_pki(&plan.pki_dir(), &format!("bank-{BANK}"))?, plan.endpoints());
        // As on a machine of its own, its answers do not queue with the exchange's.
        let flooding = std::thread::spawn(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
            runtime.block_on(async {
                let bank = RegistryClient::new(Cluster::new(endpoints, identity).connector()?);
                let calls = futures::stream::iter(0..).map(|number| flood_call(&bank, number));
                anyhow::Ok(calls.buffer_unordered(FLOOD_CALLERS).take_until(stopped).count().await)
            })
        });
        p99_ms(FLOOD_BEGUN).await?;
        more_percent.push((p99_ms(STRETCH).await? / quiet - 1.0) * 100.0);
        let _ = stop.send(());
        ensure!(flooding.join().ok().context("the flood")?? > FLOOD_CALLERS, "nobody flooded");
        p99_ms(FLOOD_BEGUN).await?;
    }
    bed.stop().await?;
    Ok(Figure::of("the exchange's p99 under a bank's flood, % more", more_percent, 20.0))
}

/// Writes, questions and long pages.
async fn flood_call(bank: &RegistryClient, number: u64) -> Result<(), ClientError> {
    match number % 3 {
        0 => {
            let amount_yuan = "1".to_owned();
            let bank_reference = registry_client::new_request_id()?;
            let paid = DepositRequest {
                account_id: 1,
                bank_id: BANK,
                amount_yuan,
                bank_reference,
                ..Default::default()
            };
            bank.deposit(paid).await.map(drop)
        }
        1 => bank
            .reads()
            .verify_pledge(VerifyPledgeRequest { pledge_id: 1, ..Default::default() })
            .await
            .map(drop),
        _ => {
            let about = Some(About::BankId(BANK));
            let filter = Some(EventFilter { about });
            bank.reads()
                .list_events(ListEventsRequest { filter, ..Default::default() })
                .await
                .map(drop)
        }
    }
}
