//! The days around the one that is shown step by step: the other published ones, and generated
//! ones that lead from each to the next and fill the price board's last year.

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
use registry_client::sample::{Population, write_published_days};
use registry_client::workflow::{AccountNumbers, LoadOptions, wire_day_trades};
use registry_client::{ReadClient, TwoOfficers};
use registry_core::random::Random;
use time::Date;

use crate::console::{Console, grouped};
use crate::run::Settings;
use plan::{Days, Line, Plan};
use published::{Published, Row};

/// In the work folder: the rows that were published; every other day is generated.
pub(crate) const PUBLISHED_FILE: &str = "published-days.csv";
/// Trading days of a year, and a few more.
pub(crate) const YEAR_DAYS: u16 = 250;
const RECORD_DAY: &str = "2021-12-16";
const TRADERS: usize = 24;
const CHUNK_TRADES: usize = 4_096;

/// All days but for the trades of the shown day and of the later acts.
pub(crate) struct History {
    shown: Row,
    notes: Vec<String>,
    /// Two days for the second act and one for the third; none with figures that were brought.
    acts: Option<[String; 3]>,
    days: Days,
    traders: Population,
    /// Empty until the traders are needed.
    accounts: AccountNumbers,
    supplied: BTreeSet<String>,
    rtt: Duration,
}

impl History {
    /// Reads the figures and makes every trade, or says what cannot be settled.
    pub(crate) fn plan(settings: &Settings) -> anyhow::Result<Self> {
        let shipped = repository_root().join(FIGURES);
        let is_brought = settings.figures.is_some();
        let mut published = Published::open(settings.figures.as_ref().unwrap_or(&shipped))?;
        let day = settings.day.as_deref().or((!is_brought).then_some(RECORD_DAY));
        let shown = published.busiest(day)?.clone();

        // The last trading day before today is left to whoever goes on.
        let last_days = recent_trading_days(4)?;
        let dates = last_days.iter().map(|day| calendar::parse(day));
        let dates = dates.collect::<anyhow::Result<Vec<Date>>>()?;
        // The acts take their days whether the exchange is closed on them or not.
        let (of_acts, end) = if is_brought { (&[][..], dates[3]) } else { (&dates[..3], dates[0]) };
        let recent = of_acts.iter().rev().copied().chain(calendar::trading_days_before(end));
        let mut recent: Vec<Date> = recent.take(settings.history_days).collect();
        recent.reverse();
        if !is_brought {
            let date = shown.figures.date;
            ensure!(date < end, "the later acts begin on {end}: take an earlier --day");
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
            format!("no days lead {instrument} to {price}, its previous close on {date}: two officers set it")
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

    /// The published day that is shown step by step.
    pub(crate) fn shown(&self) -> &Row {
        &self.shown
    }

    /// How the shown day's firms are loaded: at the close that the registry has by then, which
    /// after a gap is not the day's previous close.
    pub(crate) fn load_options(&self, run: &str) -> LoadOptions {
        let Row { instrument, figures, .. } = &self.shown;
        let earlier = self.days.range(..figures.date).flat_map(|(_, lines)| lines);
        let last = earlier.rev().find(|line| line.day.instrument == *instrument);
        let close_fen = last.map_or(figures.previous_close_fen, |line| line.day.figures.close_fen);
        let mut options = LoadOptions::new(run, close_fen);
        options.instrument.clone_from(instrument);
        options
    }

    /// What people should know of the file of figures.
    pub(crate) fn notes(&self) -> &[String] {
        &self.notes
    }

    /// The days of the later acts, if they are played.
    pub(crate) fn acts(&self) -> Option<&[String; 3]> {
        self.acts.as_ref()
    }

    /// Settles the days before the shown one, and makes ready what trades beside it.
    pub(crate) async fn settle_earlier(
        &mut self,
        console: &mut Console,
        cluster: &Cluster,
    ) -> anyhow::Result<()> {
        let date = self.shown.figures.date;
        let officers = cluster.officers()?;
        if self.lines().count() > 1 {
            let first = self.lines().next().context("a day")?;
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

    /// Settles the days between the shown one and the later acts.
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
            "Days from {first} to {last}: {} published, {} generated",
            grouped(published),
            grouped(dates.len() - published)
        ));
        // A day is eight commits one after the other, and would mostly wait for the other city.
        let links = Links::Other(link_control(cluster.plan()));
        let apart = |rtt| Command::rtt("shanghai", "wuhan", rtt);
        let is_near = links.apply_all(&apart(Duration::ZERO)).await.is_ok();
        if is_near {
            console.say("  to save time, the links have no delay for these days");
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
            ensure!(delivered == made, "{delivered} of {made} trades of {date} delivered");
            self.must_be_on_the_board(officers.maker().reads(), *date).await?;
            console.progress(&format!("days final since {first}"), done, dates.len() as u64);
        }
        if is_near {
            links
                .apply_all(&apart(self.rtt))
                .await
                .context("giving the links their delay again")?;
        }
        Ok(())
    }

    /// Opens a day, and sets the previous close of the instruments that return after a gap.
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

    /// Makes ready the instruments that first trade on this day.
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

    /// The history's trades of a day, numbered behind so many others.
    pub(crate) fn trades_behind(&self, date: &str, others: usize) -> anyhow::Result<Vec<Trade>> {
        let mut trades = Vec::new();
        for line in self.days.get(&calendar::parse(date)?).into_iter().flatten() {
            trades.extend(wire_day_trades(&line.trades, &self.accounts)?);
        }
        // Stable: an instrument's first trade stays its open.
        trades.sort_by_key(|trade| trade.traded_at_ms);
        let numbered = trades.into_iter().zip(others as u64 + 1..);
        Ok(numbered.map(|(trade, trade_number)| Trade { trade_number, ..trade }).collect())
    }

    /// Accounts that an act may trade with: what the traders have is meant for the history.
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
