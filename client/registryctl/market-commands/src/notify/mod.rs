//! `notify`: follows the journal, and sends each person's urgent inbox items.
//!
//! An event makes the notifier read the inboxes that it may have changed. A periodic sweep reads all
//! inboxes, and so finds deadlines and the changes that name no account.

mod wording;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use anyhow::{Context as _, Result, bail};
use clap::Args;
use registry_client::proto::{Event, GetJournalRequest, ListEventsRequest};
use registry_command_context::files;
use registry_command_context::global::Global;
use registry_command_context::stop::stop_asked;
use registry_notifier::{Channels, Contact, Health, Outbox, Position, Settings, read_contacts};
use registry_presentation::language::{self, Language, Reader};
use registry_presentation::output::{self, Page, Record};
use registry_presentation::say;
use registry_presentation::views::event;
use registry_support::clock::now_ms;
use registry_support::errors::{Alarm, Usage};
use serde_json::Value;

use crate::inbox::urgent;
use crate::roster::participant_of;

/// The pause between two readings of the journal.
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// With more new events than this, a sweep is cheaper than reading the events.
const EVENTS_PER_ROUND: u32 = 1_000;
/// The least time between two sweeps that a burst of events causes.
const BURST_SWEEP_INTERVAL_MS: i64 = 60_000;

/// Send each person's urgent inbox items by e-mail and webhook (auditor).
///
/// It needs an auditor's identity, which can write nothing to the registry. After a restart it
/// continues from its queue, and a repeated notice has the same id.
#[derive(Debug, Args)]
pub struct Notify {
    /// The notifier's configuration file.
    #[arg(long, value_name = "FILE")]
    config: PathBuf,
    /// Read all inboxes and try each notice once, and then end. Fails if any of this fails.
    #[arg(long)]
    once: bool,
}

struct Notifier<'a> {
    global: &'a Global,
    settings: Settings,
    outbox: Outbox,
    channels: Channels,
    contacts: BTreeMap<String, Contact>,
    /// The modification time of the contacts file when it was read.
    contacts_version: Option<SystemTime>,
    /// When every inbox that may have changed was last read.
    read_at_ms: i64,
    delivered: u64,
    /// The contacts whose inbox cannot be read until somebody corrects their row.
    unreadable: BTreeSet<String>,
}

impl Notify {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        if global.role().as_deref() != Some("auditor") {
            bail!(Usage(
                "the notifier needs an auditor's identity, which can write nothing".to_owned()
            ));
        }
        let (settings, global) =
            (Settings::read(&self.config)?, &global.holding(global.connector()?));
        let (channels, outbox) = (Channels::new(&settings)?, Outbox::open(&settings.state)?);
        let mut notifier = Notifier {
            global,
            read_at_ms: outbox.position.swept_at_ms,
            settings,
            outbox,
            channels,
            contacts: BTreeMap::new(),
            contacts_version: None,
            delivered: 0,
            unreadable: BTreeSet::new(),
        };
        notifier.load_contacts()?;
        if self.once {
            notifier.round(true).await?;
            return Ok(notifier.summary());
        }
        let stop = stop_asked();
        output::note(&say!(
            "sending notices to {} persons; press Ctrl-C to stop",
            notifier.contacts.len()
        ));
        tokio::select! {
            never = notifier.follow() => match never {},
            stopped = stop => Ok(stopped.map(|()| Page::default())?),
        }
    }
}

impl Notifier<'_> {
    async fn follow(&mut self) -> std::convert::Infallible {
        let (mut needs_sweep, mut last_error) = (true, String::new());
        loop {
            let loaded = self.load_contacts();
            needs_sweep |= matches!(loaded, Ok(true));
            // A faulty contacts file leaves the previous contacts in use, and raises the alert.
            let read_at_ms = self.read_at_ms;
            let mut result = self.round(needs_sweep).await;
            needs_sweep &= self.read_at_ms == read_at_ms;
            if let Err(error) = loaded {
                self.read_at_ms = read_at_ms;
                result = self.write_metrics().and(Err(error));
            }
            let error = result.err().map(|error| say!("the notifier will try again: {error:#}"));
            if let Some(error) = error.as_ref().filter(|error| **error != last_error) {
                output::note(error);
            }
            last_error = error.unwrap_or_default();
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Reads the contacts file if it has changed, and returns whether it did.
    fn load_contacts(&mut self) -> Result<bool> {
        let path = &self.settings.contacts;
        let version = std::fs::metadata(path).and_then(|file| file.modified());
        let version = Some(version.with_context(|| say!("cannot read {}", path.display()))?);
        if version == self.contacts_version {
            return Ok(false);
        }
        self.contacts = Contact::latest(files::table(path, read_contacts)?.rows);
        self.contacts_version = version;
        self.unreadable.retain(|identity| self.contacts.contains_key(identity));
        Ok(true)
    }

    /// Queues new notices, and delivers the queue even if the registry cannot be read.
    async fn round(&mut self, needs_sweep: bool) -> Result<()> {
        let queued = self.queue(needs_sweep).await;
        let (delivered, failures) = self.channels.deliver(&mut self.outbox, &self.contacts).await?;
        self.delivered += delivered;
        failures.iter().for_each(|failure| output::note(failure));
        self.write_metrics().and(queued)
    }

    fn write_metrics(&self) -> Result<()> {
        let health = Health::of(&self.outbox, self.read_at_ms, self.unreadable.len());
        health.write(&self.settings.metrics_file())
    }

    async fn queue(&mut self, needs_sweep: bool) -> Result<()> {
        let (reads, began_ms, before) = (self.global.reads()?, now_ms(), self.outbox.position);
        let last = reads.get_journal(GetJournalRequest::default()).await?.event_count;
        let since_sweep_ms = (began_ms - before.swept_at_ms).abs();
        // After a restore or a failover with loss, the journal may be shorter than it was.
        let is_burst =
            last.checked_sub(before.event).is_none_or(|new| new > EVENTS_PER_ROUND.into());
        let is_sweep = needs_sweep
            || since_sweep_ms >= i64::from(self.settings.sweep_seconds) * 1_000
            || (is_burst && since_sweep_ms >= BURST_SWEEP_INTERVAL_MS);
        let (position, changed) = if is_sweep {
            (Position { event: last, swept_at_ms: began_ms }, None)
        } else if is_burst {
            return Ok(());
        } else {
            let request = ListEventsRequest {
                after_event: before.event,
                page_size: EVENTS_PER_ROUND,
                ..Default::default()
            };
            let events = reads.list_events(request).await?.events;
            let event = events.last().map_or(before.event, |last| last.event);
            (
                Position { event, ..before },
                Some(events.iter().flat_map(firms_of).collect::<BTreeSet<_>>()),
            )
        };
        let is_affected = |identity: &str| match (&changed, participant_of(identity)) {
            (None, _) => true,
            (Some(firms), Some(firm)) if firm.starts_with("firm/") => firms.contains(firm),
            (Some(_), _) => position.event != before.event,
        };
        let affected = self.contacts.values().filter(|contact| is_affected(&contact.identity));
        let since_ms = if before.swept_at_ms == 0 { began_ms } else { before.swept_at_ms };
        for contact in affected.cloned().collect::<Vec<_>>() {
            self.queue_for(&contact, since_ms).await?;
        }
        self.outbox.advance(position)?;
        self.read_at_ms = began_ms;
        Ok(())
    }

    async fn queue_for(&mut self, contact: &Contact, since_ms: i64) -> Result<()> {
        let (identity, channels) = (&contact.identity, self.channels.of(contact));
        let reader = Reader::Person(if contact.is_english { Language::En } else { Language::Zh });
        let notices = language::awaited_by(reader, async {
            let items = urgent::of(self.global, identity, since_ms).await?;
            anyhow::Ok(items.into_iter().map(|item| wording::notice(identity, item)).collect())
        });
        match notices.await {
            Ok(notices) => {
                self.unreadable.remove(identity);
                self.outbox.offer(identity, notices, &channels, now_ms())
            }
            // One wrong row, such as an account that does not exist, must not stop the other notices.
            Err(error) if !wording::is_temporary(&error) => {
                if self.unreadable.insert(identity.clone()) {
                    output::note(&say!("the inbox of {identity} cannot be read: {error:#}"));
                }
                Ok(())
            }
            Err(error) => Err(error),
        }
    }

    fn summary(&self) -> Page {
        let waiting = self.outbox.waiting().count();
        let record = Record::default().with("notices_sent", self.delivered);
        let page = Page::default().one(record.with("notices_waiting", waiting));
        let text = match (waiting, self.unreadable.len()) {
            (0, 0) => return page,
            (0, unreadable) => say!("contacts whose inbox cannot be read: {unreadable}"),
            _ => say!("notices that could not be delivered: {waiting}"),
        };
        page.with_alarm(Alarm {
            text,
            exit_code: 1,
            hint: "correct the mail server, the gateway or the contact, and run the command again"
                .to_owned(),
        })
    }
}

/// Returns the firms that an event names, in the form `firm/17`.
fn firms_of(event: &Event) -> Vec<String> {
    fn collect(key: &str, value: &Value, firms: &mut Vec<String>) {
        match value {
            Value::Object(fields) => fields.iter().for_each(|(key, it)| collect(key, it, firms)),
            Value::Array(items) => items.iter().for_each(|it| collect(key, it, firms)),
            _ if key.contains("account") => {
                firms.push(format!("firm/{}", value.to_string().trim_matches('"')))
            }
            Value::String(text) => firms.extend(participant_of(text).map(str::to_owned)),
            _ => {}
        }
    }
    let mut firms = Vec::from_iter(participant_of(&event.actor).map(str::to_owned));
    collect("", &Value::Object(event::what(event).1), &mut firms);
    event.postings.iter().for_each(|posting| collect("", &event::posting(posting), &mut firms));
    firms
}
