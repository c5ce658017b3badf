//! A published day on a cluster: made, loaded, settled, and held against every
//! figure that was published of it.

use std::fs::File;
use std::path::Path;

use anyhow::{Context as _, bail, ensure};
use registry_client::amount::{format_fen, parse_fen};
use registry_client::proto::{DailyPrice, GetDailyPriceRequest, Trade};
use registry_client::workflow::{
    DayPlan, SettleProgress, SettleReport, TopUps, WorkflowError, settle_day, settle_day_with_banks,
};
use registry_client::{ExchangeClient, ReadClient, RegistryClient, TwoOfficers};
use registry_market_files::load::{
    AccountNumbers, LoadOptions, LoadProgress, LoadReport, load_population, wire_day_trades,
};
use registry_market_files::sample::{
    AuctionFigures, DayFigures, DayTrade, HeldPlan, Population, PublishedDay, TopUp, fund_day,
    read_published_days,
};

/// The published days, below the repository.
pub const FIGURES: &str = "deploy/sample-days/figures.csv";

/// One day with the firms that trade on it.
#[derive(Clone, Debug)]
pub struct SampleDay {
    published: PublishedDay,
    population: Population,
    trades: Vec<DayTrade>,
    top_ups: Vec<TopUp>,
    /// Of other instruments and other firms.
    others: Vec<Trade>,
}

/// The published days that `deploy/` ships, each with its instrument.
///
/// # Errors
/// When the file is absent or malformed.
pub fn published_days(repository: &Path) -> anyhow::Result<Vec<PublishedDay>> {
    let path = repository.join(FIGURES);
    let file = File::open(&path).with_context(|| format!("opening {}", path.display()))?;
    let table = read_published_days(file);
    Ok(table.with_context(|| format!("reading {}", path.display()))?.rows)
}

impl SampleDay {
    /// Makes firms and trades from a seed and funds the firms so that all
    /// trades deliver but a few, which need a top-up first.
    ///
    /// # Errors
    /// When no trades add up to the figures.
    pub fn make(published: PublishedDay, firms: usize, seed: u64) -> anyhow::Result<Self> {
        let mut population = Population::generate(firms, seed);
        let figures = &published.figures;
        let trades = published
            .generate(&population, seed, None)
            .with_context(|| format!("making the trades of {}", figures.date))?;
        let top_ups = fund_day(&mut population, &trades, HeldPlan::default())
            .with_context(|| format!("funding the trades of {}", figures.date))?;
        Ok(Self { published, population, trades, top_ups, others: Vec::new() })
    }

    /// The same day with trades of other instruments behind its own, among firms that can
    /// deliver them.
    #[must_use]
    pub fn beside(self, others: Vec<Trade>) -> Self {
        Self { others, ..self }
    }

    /// What was published.
    #[must_use]
    pub fn figures(&self) -> &DayFigures {
        &self.published.figures
    }

    /// What was published of its auctions.
    #[must_use]
    pub fn auctions(&self) -> AuctionFigures {
        self.published.auctions
    }

    /// `YYYY-MM-DD`.
    #[must_use]
    pub fn date(&self) -> String {
        self.figures().date.to_string()
    }

    /// The firms, funded.
    #[must_use]
    pub fn population(&self) -> &Population {
        &self.population
    }

    /// In the order of the day.
    #[must_use]
    pub fn trades(&self) -> &[DayTrade] {
        &self.trades
    }

    /// Admits banks, instrument and firms, with what they hold.
    ///
    /// # Errors
    /// When the registry refuses or does not answer.
    pub async fn load(
        &self,
        officers: &TwoOfficers,
        run: &str,
        progress: impl Fn(LoadProgress),
    ) -> anyhow::Result<LoadReport> {
        let mut options = LoadOptions::new(run, self.figures().previous_close_fen)
            .with_reserves_for_day(&self.population, &self.trades);
        options.instrument.clone_from(&self.published.instrument);
        load_population(officers, &self.population, &options, progress)
            .await
            .context("loading the firms")
    }

    /// The trades as the exchange sends them.
    ///
    /// # Errors
    /// When a firm was not loaded.
    pub fn wire_trades(&self, accounts: &AccountNumbers) -> anyhow::Result<Vec<Trade>> {
        let mut trades = wire_day_trades(&self.trades, accounts)?;
        trades.extend_from_slice(&self.others);
        Ok(trades)
    }

    /// Takes the day from OPEN to FINAL, with top-ups for what is held.
    ///
    /// # Errors
    /// At the first step that cannot be done, or when other trades are held
    /// than those that were left short, or a trade stays held.
    pub async fn settle(
        &self,
        registry: &RegistryClient,
        exchange: &ExchangeClient,
        accounts: &AccountNumbers,
        run: &str,
        progress: impl FnMut(SettleProgress),
    ) -> anyhow::Result<SettleReport> {
        self.checked(settle_day(registry, exchange, &self.plan(accounts, run)?, progress).await)
    }

    /// [`SampleDay::settle`] with top-ups that the officers' banks book under strict controls.
    ///
    /// # Errors
    /// As [`SampleDay::settle`].
    pub async fn settle_with_banks(
        &self,
        officers: &TwoOfficers,
        exchange: &ExchangeClient,
        accounts: &AccountNumbers,
        run: &str,
        progress: impl FnMut(SettleProgress),
    ) -> anyhow::Result<SettleReport> {
        let plan = self.plan(accounts, run)?;
        self.checked(settle_day_with_banks(officers, exchange, &plan, progress).await)
    }

    fn plan(&self, accounts: &AccountNumbers, run: &str) -> anyhow::Result<DayPlan> {
        let mut plan = DayPlan::new(&self.date(), self.wire_trades(accounts)?, run);
        plan.topups = TopUps::CoverShortfall;
        Ok(plan)
    }

    fn checked(&self, report: Result<SettleReport, WorkflowError>) -> anyhow::Result<SettleReport> {
        let report = report.context("settling the day")?;
        let mut held: Vec<u64> =
            report.first_held.iter().map(|held| held.trade.trade_number).collect();
        let mut short: Vec<u64> = self.top_ups.iter().map(TopUp::trade_number).collect();
        held.sort_unstable();
        short.sort_unstable();
        ensure!(held == short, "trades {held:?} were held at first, {short:?} were left short");
        ensure!(report.still_held.is_empty(), "trades stay held: {:?}", report.still_held);
        Ok(report)
    }

    /// Reads the day's line of the price board and compares it, and the day's
    /// totals, with every published figure.
    ///
    /// # Errors
    /// Names each figure that differs.
    pub async fn must_equal_published(
        &self,
        reads: &ReadClient,
        report: &SettleReport,
    ) -> anyhow::Result<DailyPrice> {
        let PublishedDay { figures, auctions, .. } = &self.published;
        let line = must_show(reads, &self.published).await?;
        let mut tonnes =
            figures.listed_quantity_tco2e + figures.block_quantity_tco2e + auctions.quantity_tco2e;
        let mut fen = figures.listed_amount_fen + figures.block_amount_fen + auctions.amount_fen;
        for trade in &self.others {
            tonnes += trade.quantity_tco2e;
            fen += trade.quantity_tco2e * parse_fen(&trade.price_yuan)?;
        }
        let rows = [
            ("total tonnes", tonnes.to_string(), report.day.quantity_tco2e.to_string()),
            ("total yuan", format_fen(fen), report.day.amount_yuan.clone()),
        ];
        must_agree(&self.date(), &rows)?;
        Ok(line)
    }
}

/// Reads an instrument's line of the price board and compares it with every published figure.
///
/// # Errors
/// Names each figure that differs.
pub async fn must_show(reads: &ReadClient, published: &PublishedDay) -> anyhow::Result<DailyPrice> {
    let PublishedDay { instrument, figures, auctions, .. } = published;
    let date = figures.date.to_string();
    let request = GetDailyPriceRequest {
        instrument: instrument.clone(),
        date: date.clone(),
        ..Default::default()
    };
    let line = reads.get_daily_price(request).await.context("reading the price board")?.price;
    let line = line.context("the price board's answer has no line")?;
    let prices = figures.session.map_or([String::new(), String::new(), String::new()], |session| {
        [session.open_fen, session.high_fen, session.low_fen].map(format_fen)
    });
    let [open, high, low] = prices;
    let rows = [
        (
            "previous close",
            format_fen(figures.previous_close_fen),
            line.previous_close_yuan.clone(),
        ),
        ("open", open, line.open_yuan.clone()),
        ("high", high, line.high_yuan.clone()),
        ("low", low, line.low_yuan.clone()),
        ("close", format_fen(figures.close_fen), line.close_yuan.clone()),
        ("listed tonnes", figures.listed_quantity_tco2e.to_string(), line.listed_tco2e.to_string()),
        ("listed yuan", format_fen(figures.listed_amount_fen), line.listed_yuan.clone()),
        ("block tonnes", figures.block_quantity_tco2e.to_string(), line.block_tco2e.to_string()),
        ("block yuan", format_fen(figures.block_amount_fen), line.block_yuan.clone()),
        ("auctioned tonnes", auctions.quantity_tco2e.to_string(), line.auction_tco2e.to_string()),
        ("auctioned yuan", format_fen(auctions.amount_fen), line.auction_yuan.clone()),
    ];
    must_agree(&format!("{instrument} on {date}"), &rows)?;
    ensure!(line.settled, "the price line of {date} is not settled");
    Ok(line)
}

/// Each row has a figure's name, what was published and what was settled.
fn must_agree(what: &str, rows: &[(&str, String, String)]) -> anyhow::Result<()> {
    let different = rows.iter().filter(|(_, published, settled)| published != settled);
    let different: Vec<String> = different
        .map(|(name, published, settled)| {
            format!("{name}: published {published}, settled {settled}")
        })
        .collect();
    if !different.is_empty() {
        bail!("{what} differs from what was published: {}", different.join("; "));
    }
    Ok(())
}
