//! `events`: lists the events of the journal, or prints them as they occur.

use std::error::Error;

use anyhow::Result;
use clap::{Args, Subcommand};
use registry_client::proto::event_filter::About;
use registry_client::proto::{Consistency, Event, EventFilter, TradeKey};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_command_context::instrument_arg::instrument;
use registry_command_context::own;
use registry_presentation::output::{self, Lines, Page};
use registry_presentation::views::event;
use registry_support::date::Day;

use super::feed::{self, OnReply};

/// The subcommands of `events`, which print one event per line.
#[derive(Debug, Subcommand)]
pub enum EventsCommand {
    /// List events, oldest first (registry, auditor, firm, bank).
    ///
    /// A firm or a bank sees only its own events.
    List(List),
    /// Print events as they happen, until interrupted (registry, auditor, firm, bank).
    ///
    /// If the node fails or is silent for ten seconds, the command continues at another node. No
    /// event is missed or repeated. If no node can confirm that the output is up to date, a message
    /// on standard error says that the feed is cut off. Another message says when it is current
    /// again. In JSON, these messages have the keys `feed` (`CUT_OFF`, `CURRENT`) and
    /// `through_event`.
    Watch(Watch),
}

#[derive(Debug, Args)]
pub struct List {
    #[command(flatten)]
    about: EventFilterArgs,
    /// Start after the event with this number; 0 starts with the first event.
    #[arg(long, default_value_t = 0)]
    after: u64,
    /// Maximum number of events to list.
    #[arg(long, default_value_t = 100)]
    limit: u64,
}

#[derive(Debug, Args)]
pub struct Watch {
    #[command(flatten)]
    about: EventFilterArgs,
    #[command(flatten)]
    start: feed::Start,
}

/// An optional filter that selects the events of one subject. Without it, a firm, a bank or the
/// exchange gets its own events, and other roles get all events.
#[derive(Debug, Args)]
#[group(multiple = false)]
pub(crate) struct EventFilterArgs {
    /// Show only the events of the account with this number. Trades are not included: use --date to
    /// list a day's trades.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Show only the events of this instrument, such as CEA-2020.
    #[arg(long, value_parser = instrument)]
    instrument: Option<String>,
    /// Show only the events of the bank with this code, such as 102.
    #[arg(long)]
    bank: Option<u32>,
    /// Show only the events of this settlement day, YYYY-MM-DD.
    #[arg(long)]
    date: Option<Day>,
    /// Show only the events of the pledge with this number.
    #[arg(long)]
    pledge: Option<u64>,
    /// Show only the events of this trade, given as its day and number, such as 2021-12-16:7.
    #[arg(long, value_parser = trade_key)]
    trade: Option<TradeKey>,
    /// Show only the events of the platform with this number, which `inclusive platforms` lists.
    #[arg(long)]
    platform: Option<u32>,
    /// Show only the events of the repo with this number.
    #[arg(long)]
    repo: Option<u64>,
    /// Show only the outcomes of trades, and the states of the settlement days. This is the default
    /// for the exchange.
    #[arg(long)]
    trade_outcomes: bool,
}

fn trade_key(text: &str) -> Result<TradeKey, Box<dyn Error + Send + Sync>> {
    let parts = text.split_once(':').and_then(|(date, number)| Some((date, number.parse().ok()?)));
    let (date, trade_number) =
        parts.ok_or("must have the form DATE:NUMBER, such as 2021-12-16:7")?;
    Ok(TradeKey { date: date.parse::<Day>()?.into(), trade_number })
}

impl EventFilterArgs {
    async fn filter(&self, global: &Global) -> Result<Option<EventFilter>> {
        let account = match &self.account {
            Some(account) => Some(account.number(global).await?),
            None => None,
        };
        if self.pledge.is_some() {
            registry_command_context::notes::tell(crate::pledge::view::NOTICE);
        }
        let about = (account.map(About::AccountId))
            .or_else(|| self.instrument.clone().map(About::Instrument))
            .or_else(|| self.bank.map(About::BankId))
            .or_else(|| self.date.as_ref().map(|date| About::Date(date.to_string())))
            .or_else(|| self.pledge.map(About::PledgeId))
            .or_else(|| self.trade.clone().map(About::Trade))
            .or_else(|| self.platform.map(About::PlatformId))
            .or_else(|| self.repo.map(About::RepoId))
            .or_else(|| self.trade_outcomes.then_some(About::TradeOutcomes(true)));
        let about = match about {
            Some(about) => Some(about),
            None => own_subject(global).await?,
        };
        Ok(about.map(|about| EventFilter { about: Some(about) }))
    }
}

/// Returns the filter for the caller's own events, or `None` if the caller may read all events.
async fn own_subject(global: &Global) -> Result<Option<About>> {
    Ok(match (own::account_or_all(None, global).await?, own::bank_filter(0, global)?) {
        (0, 0) => own::is_exchange(global)?.then_some(About::TradeOutcomes(true)),
        (0, bank) => Some(About::BankId(bank)),
        (account, _) => Some(About::AccountId(account)),
    })
}

impl EventsCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::List(list) => list.run(global).await?,
            Self::Watch(watch) => watch.run(global).await?,
        }
        // The events have already been printed line by line.
        Ok(Page::default())
    }
}

impl List {
    async fn run(&self, global: &Global) -> Result<()> {
        let consistency = Consistency::try_from(global.consistency()).unwrap_or_default();
        let about = self.about.filter(global).await?;
        let mut events = global.reads()?.all_events(self.after, about, consistency);
        let mut lines = Lines::new(global.output, event::event(&Event::default()));
        let mut last = self.after;
        for _ in 0..self.limit {
            let Some(event) = events.next().await? else { break };
            last = event.event;
            if lines.print(event::event(&event))?.is_break() {
                return Ok(());
            }
        }
        let goes_on = events.next().await?.is_some();
        lines.end(goes_on.then_some(last))?;
        if let Some(stamp) = events.stamp().filter(|stamp| stamp.stale) {
            output::tell(&output::stale_end(stamp, global.output));
        }
        Ok(())
    }
}

impl Watch {
    async fn run(&self, global: &Global) -> Result<()> {
        let (reads, about) = (global.reads()?, self.about.filter(global).await?);
        let watch = |on_reply: OnReply| reads.watch_events(self.start.position(), about, on_reply);
        feed::print(global.output, watch).await
    }
}
