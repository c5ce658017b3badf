//! Reads another person's urgent items, for the notifier.

use anyhow::Result;
use futures::future::try_join_all;
use registry_client::proto::ListPersonsRequest;
use registry_command_context::global::Global;

use super::item::{Item, List};
use super::reader::{DAY_MS, Reader};
use super::report::Report;
use super::{Source, names};
use crate::roster::participant_of;

/// A deadline is urgent from this many days before it.
const URGENT_DAYS: u16 = 7;

/// An item of which a person is notified.
pub(crate) struct Urgent {
    /// Identifies the matter. It stays the same while the item's figures change.
    pub(crate) key: String,
    pub(crate) kind: &'static str,
    pub(crate) text: String,
}

/// Returns the urgent items of `identity`, including the outcomes since `since_ms`. The caller must be
/// an auditor. A suspended person has no items, because a thief may read that person's mail.
pub(crate) async fn of(global: &Global, identity: &str, since_ms: i64) -> Result<Vec<Urgent>> {
    let mut reader = Reader::of(global, identity.to_owned(), URGENT_DAYS)?;
    reader.since_ms = reader.since_ms.min(since_ms - DAY_MS);
    if let Some(participant) = participant_of(identity) {
        let request =
            ListPersonsRequest { participant: participant.to_owned(), ..Default::default() };
        let persons = reader.reads.list_persons(request).await?.persons;
        if persons.iter().any(|it| it.identity == identity && !it.suspended_by.is_empty()) {
            return Ok(Vec::new());
        }
    }
    let sources = Source::of(reader.role);
    let findings = try_join_all(sources.iter().map(|source| source.read(&reader))).await?;
    let mut report =
        Report::new(sources.iter().copied().zip(findings.into_iter().map(Ok)).collect())?;
    report.select(reader.horizon_ms, usize::MAX);
    report.retain(is_urgent);
    let names = names::read(&reader, report.parties()).await;
    let urgent = |item: Item| {
        let (key, kind) = (item.key(), item.kind);
        let text = item.into_sentence(&names);
        Urgent { key: key.unwrap_or_else(|| text.clone()), kind, text }
    };
    Ok(report.into_items().into_iter().map(urgent).collect())
}

fn is_urgent(item: &Item) -> bool {
    match item.list {
        List::ForMe => true,
        List::Waiting => false,
        // The expiry of an offer or a proposal only repeats the item that waits for a decision.
        List::Deadlines => !item.kind.ends_with("_expiry"),
        List::ForInformation => item.has_subject(),
    }
}
