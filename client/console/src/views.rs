//! The table of views. A view is one route under `/api/` or `/v1/` from which pages read data. Most
//! views run a registryctl command, so a page always agrees with `--output json`.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Result, bail};
use registry_client::proto::event_filter::About;
use registry_client::proto::{EventFilter, ListEventsRequest};
use registry_client::{ClientError, Holder};
use registry_command_context::account_arg::own_account;
use registry_command_context::exit::client_error;
use registry_command_context::files;
use registry_command_context::global::Global;
use registry_command_context::operations::scope;
use registry_market_commands::{is_trading_day, names_of};
use registry_market_files::sample;
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_presentation::views::{event, next, stamp};
use registry_support::clock;
use registry_support::errors::Usage;
use serde_json::{Value, json};

use crate::parser::{self, Command};
use crate::{Site, drill_reports, told};

/// The parameters of a request.
pub(crate) type QueryParams = BTreeMap<String, String>;

pub(crate) struct View {
    pub name: &'static str,
    source: Source,
    /// The query parameters that a browser may send to this view. Each becomes a flag of the view's
    /// command, except `text`, which becomes the positional argument.
    asks: &'static [&'static str],
    /// The flags of the view's command that name a bank, an account or a province. The console sets
    /// them to the caller's own, from the caller's TLS certificate.
    own: &'static [&'static str],
    /// Whether the view fails when there is no quorum, instead of falling back to a stale read. It
    /// is set where a stale result would mislead, or where the command has no stale mode.
    is_never_stale: bool,
}

enum Source {
    Command(&'static [&'static str]),
    /// The view returns one page of events. It cannot run `events list`, because that command
    /// prints events as it reads them instead of returning them.
    Events,
    /// The view returns the names of the accounts and banks that a page shows.
    Names,
    /// The view returns whether a date is a trading day.
    Calendar,
    /// The view's data comes from a local function, without calling a node.
    Here(fn(&Site, &QueryParams) -> Result<Value>),
}

const fn command(name: &'static str, words: &'static [&'static str]) -> View {
    of(name, Source::Command(words))
}

const fn of(name: &'static str, source: Source) -> View {
    View { name, source, asks: &[], own: &[], is_never_stale: false }
}

const FULL_PAGE: &str = "--page-size=1000";
/// The most names that one request looks up.
const NAMES_LIMIT: usize = 100;
const BANK: &[&str] = &["bank"];
const PARTY: &[&str] = &["bank", "account"];

pub(super) const VIEWS: &[View] = &[
    command("inbox", &["inbox", "--limit=100"]).never_stale(),
    of("names", Source::Names).asks(&["parties"]),
    command("instruments", &["query", "instruments"]),
    command("board", &["price", "show"]),
    command("prices", &["price", "list", FULL_PAGE]).asks(&["instrument", "from"]),
    of("published", Source::Here(published)),
    command("days", &["day", "list", "--page-size=60"]),
    of("calendar", Source::Calendar).asks(&["date"]),
    command("day", &["day", "show"]).asks(&["date"]),
    command("trades", &["day", "trades", FULL_PAGE]).asks(&["date", "after"]),
    command("held", &["day", "trades", "--status=held", FULL_PAGE]).asks(&["date", "after"]),
    command("shortages", &["day", "held"]).asks(&["date"]).never_stale(),
    command("trade", &["query", "trade"]).asks(&["date", "trade"]),
    command("clearing", &["day", "clearing"]).asks(&["date"]),
    command("reconciliation", &["cash", "reconciliation"]).own(BANK),
    command("payments", &["cash", "instructions"]).asks(&["date"]).own(BANK),
    command("withdrawals", &["cash", "withdrawals", FULL_PAGE]).asks(&["after"]).own(BANK),
    command("pledge", &["pledge", "verify"]).asks(&["pledge", "code"]).never_stale(),
    command("pledge-story", &["pledge", "show"]).asks(&["pledge"]).never_stale(),
    command("pledges", &["pledge", "list", "--open", FULL_PAGE]).asks(&["after"]).own(PARTY),
    command("portfolio", &["pledge", "portfolio"]).asks(&["fall"]).own(BANK).never_stale(),
    command("accounts", &["account", "find", "--page-size=50"]).asks(&["text"]),
    command("overview", &["query", "overview"]).asks(&["account"]).own(PARTY),
    command("statement", &["query", "statement"])
        .asks(&["account", "from-date", "to-date"])
        .own(PARTY),
    command("locks", &["lock", "list", FULL_PAGE]).asks(&["account", "after"]).own(&["account"]),
    command("carry-overs", &["carry-over", "applications", FULL_PAGE])
        .asks(&["account", "after"])
        .own(&["account"]),
    command("obligations", &["compliance", "shortfall", "--all", FULL_PAGE])
        .asks(&["year", "after"])
        .own(&["province"]),
    command("surrenders", &["compliance", "surrenders", FULL_PAGE])
        .asks(&["after"])
        .own(&["province", "account"]),
    command("province", &["compliance", "province"]).own(&["province"]),
    command("forecast", &["emissions", "forecast"]).asks(&["account", "year"]).own(&["account"]),
    command("declarations", &["emissions", "declarations"])
        .asks(&["account", "year"])
        .own(&["account"]),
    command("at-risk", &["emissions", "at-risk"]).asks(&["year"]).own(&["province"]),
    command("factors", &["emissions", "factors"]).asks(&["year"]),
    command("parameters", &["parameter", "list"]).asks(&["year"]),
    command("proposals", &["control", "list", "--page-size=100"]).asks(&["after"]),
    command("outcomes", &["control", "outcomes"]),
    command("persons", &["person", "list"]).asks(&["participant"]),
    command("signing-keys", &["signing", "list"]),
    command("report", &["publish", "report"]).asks(&["date"]),
    command("index", &["publish", "index", FULL_PAGE]).asks(&["from", "to"]),
    command("status", &["publish", "status", FULL_PAGE]).asks(&["year", "province", "after"]),
    command("summary", &["publish", "summary"]).asks(&["year"]),
    command("cancellations", &["compliance", "cancellations", FULL_PAGE]).asks(&["after"]),
    command("reorganisations", &["account", "reorganisations", FULL_PAGE]).asks(&["after"]),
    command("exceptions", &["exceptions"]).asks(&["date"]),
    of("events", Source::Events).asks(&["after"]),
    of("cluster", Source::Here(|site, _| Ok(site.pulse.cluster()))),
    command("runbook", &["runbook"]).asks(&["text"]),
    of("drills", Source::Here(|site, _| Ok(drill_reports::all(&site.reports)))),
    of("drill", Source::Here(report)).asks(&["sha256"]),
    of("drill-running", Source::Here(|site, _| Ok(drill_reports::running(&site.reports)))),
];

impl View {
    const fn asks(self, asks: &'static [&'static str]) -> Self {
        Self { asks, ..self }
    }

    const fn own(self, own: &'static [&'static str]) -> Self {
        Self { own, ..self }
    }

    const fn never_stale(self) -> Self {
        Self { is_never_stale: true, ..self }
    }

    pub(crate) async fn json(&self, site: &Site, asked: &QueryParams) -> Result<Value> {
        match self.source {
            Source::Here(look) => look(site, self.checked(asked)?),
            Source::Command(_) | Source::Events | Source::Names | Source::Calendar => {
                let asked_at_ms = clock::now_ms();
                let mut answer = self.page(site, asked).await?.into_told();
                if let Some(stamp) = answer.get_mut("stamp") {
                    told::date(stamp, asked_at_ms);
                }
                Ok(answer)
            }
        }
    }

    /// Reads the view's data. Without a quorum, it reads one node's local state instead, unless
    /// `is_never_stale` is set. The response's metadata then marks the result as stale.
    async fn page(&self, site: &Site, asked: &QueryParams) -> Result<Page> {
        match self.confirmed(site, asked).await {
            Err(error) if is_unavailable(&error) && !self.is_never_stale => {
                Box::pin(self.read(site, asked, true)).await
            }
            decided => decided,
        }
    }

    /// Reads the view's data, confirmed by a quorum. Fails without waiting if the quorum is known
    /// to be lost.
    pub(super) async fn confirmed(&self, site: &Site, asked: &QueryParams) -> Result<Page> {
        let asked = self.checked(asked)?;
        tokio::select! {
            biased;
            () = site.pulse.lost() => Err(no_quorum(self.name)),
            read = Box::pin(self.read(site, asked, false)) => read,
        }
    }

    pub(super) fn checked<'a>(&self, asked: &'a QueryParams) -> Result<&'a QueryParams> {
        match asked.keys().find(|key| !self.asks.contains(&key.as_str())) {
            Some(key) => bail!(Usage(say!("this view has no parameter {key}"))),
            None => Ok(asked),
        }
    }

    async fn read(&self, site: &Site, asked: &QueryParams, stale_ok: bool) -> Result<Page> {
        let (global, holder) = (Global { stale_ok, ..site.global.clone() }, &site.holder);
        match self.source {
            Source::Command(words) => self.parsed(words, holder, asked)?.run(&global).await,
            Source::Events => scope::with_note(&global, events(&global, holder, asked)).await,
            Source::Names => {
                let parties = asked.get("parties").map_or("", String::as_str).split(',');
                names_of(&global, &Vec::from_iter(parties.take(NAMES_LIMIT))).await
            }
            Source::Calendar => {
                let date = asked.get("date").map_or("", String::as_str);
                let is_open = is_trading_day(&global.reads()?, date).await;
                Ok(Page::default().one(Record::default().with_detail("is_trading_day", is_open)))
            }
            Source::Here(_) => bail!(Usage("this view has no list to save".to_owned())),
        }
    }

    /// Builds the view's command. Each value is passed as `--flag=value` or after `--`, so it
    /// cannot be parsed as another flag.
    fn parsed(&self, words: &[&str], holder: &Holder, asked: &QueryParams) -> Result<Command> {
        let mut flags = asked.clone();
        let (own, name) = match own_account(holder) {
            Some(account) => ("account", account.to_string()),
            None => (holder.role.as_str(), holder.number().to_owned()),
        };
        if self.own.contains(&own) {
            flags.insert(own.to_owned(), name);
        }
        let text = flags.remove("text");
        let mut line: Vec<String> = words.iter().map(ToString::to_string).collect();
        line.extend(flags.iter().map(|(flag, value)| format!("--{flag}={value}")));
        line.extend(text.into_iter().flat_map(|text| ["--".to_owned(), text]));
        parser::parse(&line).map_err(|error| Usage(parser::cause(&error)).into())
    }
}

fn is_unavailable(error: &anyhow::Error) -> bool {
    matches!(client_error(error), Some(ClientError::Unavailable { .. }))
}

fn no_quorum(call: &'static str) -> anyhow::Error {
    let cause = "no quorum is available to confirm the result".to_owned();
    ClientError::Unavailable { call, write: false, cause }.into()
}

/// Returns one page of the events that the caller may see.
async fn events(global: &Global, holder: &Holder, asked: &QueryParams) -> Result<Page> {
    let about = match holder.role.as_str() {
        "bank" => Some(About::BankId(holder.number().parse()?)),
        _ => own_account(holder).map(About::AccountId),
    };
    let request = ListEventsRequest {
        after_event: asked.get("after").map_or(Ok(0), |after| after.parse())?,
        page_size: 1_000,
        filter: about.map(|about| EventFilter { about: Some(about) }),
        consistency: global.consistency(),
        ..Default::default()
    };
    let reply = global.reads()?.list_events(request).await?;
    let events: Vec<Record> = reply.events.iter().map(event::event).collect();
    Ok(Page::default()
        .many("events", events)
        .one(next("next_after_event", reply.next_after_event))
        .stamp(stamp(reply.stamp)))
}

fn report(site: &Site, asked: &QueryParams) -> Result<Value> {
    drill_reports::one(&site.reports, asked.get("sha256").map_or("", String::as_str))
}

/// Returns the days of a sample registry whose figures the exchange really published. `days` is
/// null for a registry without sample data.
fn published(site: &Site, _: &QueryParams) -> Result<Value> {
    Ok(json!({ "days": site.published_days.as_deref().map(published_days).transpose()? }))
}

pub(super) fn published_days(path: &Path) -> Result<Value> {
    let days = files::table(path, sample::read_published_days_with)?.rows.into_iter();
    Ok(days
        .map(|day| json!({ "instrument": day.instrument, "date": day.figures.date.to_string() }))
        .collect())
}

#[cfg(test)]
#[path = "views_tests.rs"]
mod tests;
