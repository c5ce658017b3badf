//! The price history: the days before and after the shown day, which is the day that the demo
//! presents step by step.
//!
//! The history consists of the other published days and of generated days. Generated days move the
//! price from one published day to the next, and fill the last year of the price board.

mod calendar;
mod plan;
mod published;
#[cfg(test)]
mod tests;
mod traders;
mod walk;

use std::collections::BTreeSet;
use std::fs::File;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use registry_chaos_tests::beijing;
use registry_chaos_tests::cluster::{Cluster, link_control, repository_root};
use registry_chaos_tests::day::ExchangeDay;
use registry_chaos_tests::link::{Command, Links};
use registry_chaos_tests::pledging::recent_trading_days;
use registry_chaos_tests::sample_day::{FIGURES, must_show};
use registry_client::amount::format_fen;
use registry_client::proto::controlled_command::Command as Controlled;
use registry_client::proto::{Account, PreviousClose, Trade};
use registry_client::{ReadClient, TwoOfficers};
use registry_core::random::Random;
use registry_market_files::load::{AccountNumbers, LoadOptions, wire_day_trades};
use registry_market_files::sample::{Population, write_published_days};
use time::Date;

use crate::console::{Console, grouped};
use crate::run::Settings;
use plan::{Days, Line, Plan};
use published::{Published, Row};

/// File in the work folder that lists the published rows. Every day that it does not list is
/// generated.
pub(crate) const PUBLISHED_FILE: &str = "published-days.csv";
/// Slightly more than the number of trading days in a year.
pub(crate) const YEAR_DAYS: u16 = 250;
const RECORD_DAY: &str = "2021-12-16";
const TRADERS: usize = 24;
const CHUNK_TRADES: usize = 4_096;

/// The plan of all days and their trades, except for the trades that the shown day and acts two and
/// three add themselves.
pub(crate) struct History {
    shown: Row,
    notes: Vec<String>,
    /// Two dates for act two and one date for act three. `None` with `--figures`, which skips those
    /// acts.
    acts: Option<[String; 3]>,
    days: Days,
    traders: Population,
    /// The traders' account numbers. Empty until their accounts are opened.
    accounts: AccountNumbers,
    supplied: BTreeSet<String>,
    rtt: Duration,
}

impl History {
    /// Reads the published figures and generates all trades of the history. Fails if a row cannot
    /// be settled.
    pub(crate) fn plan(settings: &Settings) -> anyhow::Result<Self> {
        let shipped = repository_root().join(FIGURES);
        let is_brought = settings.figures.is_some();
        let mut published = Published::open(settings.figures.as_ref().unwrap_or(&shipped))?;
        let day = settings.day.as_deref().or((!is_brought).then_some(RECORD_DAY));
        let shown = published.busiest(day)?.clone();

        // Leave the last trading day before today unsettled, for the user to settle in the
        // tutorial.
        let last_days = recent_trading_days(4)?;
        let dates = last_days.iter().map(|day| calendar::parse(day));
        let dates = dates.collect::<anyhow::Result<Vec<Date>>>()?;
        // The acts use their dates even if these are holidays of the exchange.
        let (of_acts, end) = if is_brought { (&[][..], dates[3]) } else { (&dates[..3], dates[0]) };
        let recent = of_acts.iter().rev().copied().chain(calendar::trading_days_before(end));
        let mut recent: Vec<Date> = recent.take(settings.history_days).collect();
        recent.reverse();
        if !is_brought {
            let date = shown.figures.date;
            ensure!(date < end, "act two begins on {end}: choose an earlier --day");
            published.rows.retain(|row| match settings.history_days {
                0 => row.figures.date == date,
                _ => row.figures.date < end,
            });
        }

        let traders = Population::generate(TRADERS, Random::new(settings.seed, "traders").draw());
        let plan = Plan {
            published: &published,
            shown: &shown,
            recent: &recent,
            acts_from: of_acts.first().copied(),
            today: calendar::parse(&beijing::date_in(0).to_string())?,
            traders: &traders,
            seed: settings.seed,
        };
        let days = plan.days()?;
        let gaps = days.values().flatten().filter(|line| line.follows_gap).map(|line| {
            let (instrument, figures) = (&line.day.instrument, &line.day.figures);
            let (date, price) = (figures.date, format_fen(figures.previous_close_fen));
            format!(
                "generated days cannot move {instrument} to {price}, its previous close on \
                 {date}, so two registry officers will set that price"
            )
        });
        let notes = published.notes.into_iter().chain(gaps).collect();
        Ok(Self {
            days,
            shown,
            notes,
            acts: last_days.first_chunk().filter(|_| !is_brought).cloned(),
            traders,
            accounts: AccountNumbers::default(),
            supplied: BTreeSet::new(),
            rtt: Duration::from_millis(settings.rtt_ms),
        })
    }

    /// Returns the published day that is shown step by step.
    pub(crate) fn shown(&self) -> &Row {
        &self.shown
    }

    /// Returns the options for loading the shown day's firms.
    ///
    /// They use the last close that the registry has at that point. After a gap, this differs from
    /// the day's published previous close.
    pub(crate) fn load_options(&self, run: &str) -> LoadOptions {
        let Row { instrument, figures, .. } = &self.shown;
        let earlier = self.days.range(..figures.date).flat_map(|(_, lines)| lines);
        let last = earlier.rev().find(|line| line.day.instrument == *instrument);
        let close_fen = last.map_or(figures.previous_close_fen, |line| line.day.figures.close_fen);
        let mut options = LoadOptions::new(run, close_fen);
        options.instrument.clone_from(instrument);
        options
    }

    /// Returns the notes for the user about the file of figures.
    pub(crate) fn notes(&self) -> &[String] {
        &self.notes
    }

    /// Returns the dates of acts two and three, or `None` if those acts are skipped.
    pub(crate) fn acts(&self) -> Option<&[String; 3]> {
        self.acts.as_ref()
    }

    /// Settles the days before the shown day, and prepares the other instruments that trade on the
    /// shown day.
    pub(crate) async fn settle_earlier(
        &mut self,
        console: &mut Console,
        cluster: &Cluster,
    ) -> anyhow::Result<()> {
        let date = self.shown.figures.date;
        let officers = cluster.officers()?;
        if self.lines().count() > 1 {
            let first = self.lines().next().context("the history has no days")?;
            self.accounts = traders::open(&officers, &self.traders, &self.days, first).await?;
        }
        let earlier = self.days.range(..date).map(|(date, _)| *date).collect();
        self.settle(console, cluster, earlier).await?;
        if self.days.get(&date).is_some_and(|lines| lines.len() > 1) {
            self.supply(&officers, date).await?;
        }
        if self.days[&date].iter().any(|line| line.follows_gap) {
            self.open(&officers, date).await?;
        }
        Ok(())
    }

    /// Settles the days after the shown day, up to the start of act two.
    pub(crate) async fn settle_later(
        &mut self,
        console: &mut Console,
        cluster: &Cluster,
    ) -> anyhow::Result<()> {
        let shown = self.shown.figures.date;
        self.must_be_on_the_board(cluster.registry()?.reads(), shown).await?;
        let end = self.acts().map_or(Ok(Date::MAX), |days| calendar::parse(&days[0]))?;
        let later = self.days.keys().copied().filter(|date| shown < *date && *date < end).collect();
        self.settle(console, cluster, later).await
    }

    async fn settle(
        &mut self,
        console: &mut Console,
        cluster: &Cluster,
        dates: Vec<Date>,
    ) -> anyhow::Result<()> {
        let (Some(first), Some(last)) = (dates.first(), dates.last()) else { return Ok(()) };
        let is_published = |date: &&Date| self.days[*date].iter().any(|line| line.is_published);
        let published = dates.iter().filter(is_published).count();
        console.heading(&format!(
            "Settling the price history from {first} to {last}: {} published and {} generated \
             days",
            grouped(published),
            grouped(dates.len() - published)
        ));
        // A day takes eight sequential commits, so the inter-city latency would dominate its
        // duration.
        let links = Links::Other(link_control(cluster.plan()));
        let apart = |rtt| Command::rtt("shanghai", "wuhan", rtt);
        let is_near = links.apply_all(&apart(Duration::ZERO)).await.is_ok();
        if is_near {
            console.say(
                "  to save time, the latency between the cities is switched off for these days",
            );
        }
        let (officers, exchange) = (cluster.officers()?, cluster.exchange()?);
        for (date, done) in dates.iter().zip(1..) {
            self.supply(&officers, *date).await?;
            let text = date.to_string();
            let day = ExchangeDay::new(&text, self.trades_behind(&text, 0)?)?;
            self.open(&officers, *date).await?;
            let settled = day.settle_open(officers.maker(), &exchange, CHUNK_TRADES).await;
            let delivered = settled.with_context(|| format!("settling {date}"))?;
            let made = day.sums().trade_count();
            ensure!(
                delivered == made,
                "only {delivered} of the {made} trades of {date} were delivered"
            );
            self.must_be_on_the_board(officers.maker().reads(), *date).await?;
            console.progress(&format!("days settled from {first}"), done, dates.len() as u64);
        }
        if is_near {
            links
                .apply_all(&apart(self.rtt))
                .await
                .context("restoring the latency between the cities")?;
        }
        Ok(())
    }

    /// Opens a day, and sets the previous close of each instrument that resumes trading after a
    /// gap.
    async fn open(&self, officers: &TwoOfficers, date: Date) -> anyhow::Result<()> {
        crate::controls::open(officers, &date.to_string()).await?;
        for Line { day, .. } in self.days[&date].iter().filter(|line| line.follows_gap) {
            let close = PreviousClose {
                date: date.to_string(),
                instrument: day.instrument.clone(),
                price_yuan: format_fen(day.figures.previous_close_fen),
                document: PUBLISHED_FILE.to_owned(),
            };
            let set = officers.carry_out("", Controlled::PreviousClose(close)).await;
            set.with_context(|| format!("setting the previous close of {date}"))?;
        }
        Ok(())
    }

    /// Registers the instruments that first trade on `date`, and issues them to the traders.
    async fn supply(&mut self, officers: &TwoOfficers, date: Date) -> anyhow::Result<()> {
        for line in &self.days[&date] {
            if self.supplied.insert(line.day.instrument.clone()) {
                traders::supply(officers, &self.traders, &self.accounts, &self.days, line).await?;
            }
        }
        Ok(())
    }

    async fn must_be_on_the_board(&self, reads: &ReadClient, date: Date) -> anyhow::Result<()> {
        for line in self.days[&date].iter().filter(|line| line.is_published) {
            must_show(reads, &line.day).await?;
        }
        Ok(())
    }

    /// Returns the history's trades of a day, numbered from `others + 1`.
    pub(crate) fn trades_behind(&self, date: &str, others: usize) -> anyhow::Result<Vec<Trade>> {
        let mut trades = Vec::new();
        for line in self.days.get(&calendar::parse(date)?).into_iter().flatten() {
            trades.extend(wire_day_trades(&line.trades, &self.accounts)?);
        }
        // The sort is stable, so an instrument's first trade still sets its opening price.
        trades.sort_by_key(|trade| trade.traded_at_ms);
        let numbered = trades.into_iter().zip(others as u64 + 1..);
        Ok(numbered.map(|(trade, trade_number)| Trade { trade_number, ..trade }).collect())
    }

    /// Removes the history's traders from `accounts`. An act must not spend their money or
    /// allowances, because the history needs them.
    pub(crate) fn without_traders(&self, mut accounts: Vec<Account>) -> Vec<Account> {
        let is_trader = |uscc: &str| self.traders.firms().iter().any(|firm| firm.uscc == uscc);
        accounts.retain(|account| !is_trader(&account.uscc));
        accounts
    }

    /// Writes [`PUBLISHED_FILE`].
    pub(crate) fn write_published(&self, work_dir: &Path) -> anyhow::Result<()> {
        let published = self.lines().filter(|line| line.is_published);
        let rows: Vec<_> = published.map(|line| line.day.clone()).collect();
        let path = work_dir.join(PUBLISHED_FILE);
        let writing = || format!("writing {}", path.display());
        write_published_days(File::create(&path).with_context(writing)?, &rows)
            .with_context(writing)
    }

    fn lines(&self) -> impl Iterator<Item = &Line> {
        self.days.values().flatten()
    }
}
