//! Objections to statements that the registry has not resolved yet.

use std::collections::BTreeMap;

use anyhow::Result;
use registry_client::proto::event::What;
use registry_client::proto::event_filter::About;
use registry_client::proto::{EventFilter, ListDaysRequest, ListEventsRequest};
use registry_presentation::sentence;
use registry_support::text::plain;

use super::action::Action;
use super::item::{Findings, Item, List};
use super::names::Party;
use super::reader::{Entries, PAGE_SIZE, Reader, Role, least_fresh};

/// Reads the open objections of the latest settlement days, as many as fit on one page. A final day
/// can have objections too.
pub(super) async fn read(reader: &Reader) -> Result<Findings> {
    let consistency = reader.consistency;
    let request = ListDaysRequest { page_size: PAGE_SIZE, consistency, ..Default::default() };
    let mut reply = reader.reads.list_days(request).await?;
    reply.days.retain(|day| day.open_objections > 0);
    let mut findings = Findings { stamp: reply.stamp, ..Findings::default() };
    for day in reply.days {
        let events = objection_events(reader, &day.date).await?;
        findings.stamp = least_fresh(findings.stamp, events.stamp);
        findings.is_cut |= events.is_cut;
        // An account has at most one open objection per day, so its latest event decides.
        let latest: BTreeMap<u64, Option<Objection>> = events.entries.into_iter().collect();
        findings.items.extend(latest.into_iter().filter_map(|(account, objection)| {
            let Objection { text, raised_at_ms } = objection?;
            Some(item(day.date.clone(), account, &text, reader.role).dated(raised_at_ms))
        }));
    }
    Ok(findings)
}

struct Objection {
    text: String,
    raised_at_ms: i64,
}

/// Reads a day's events about objections, oldest first. Each entry has the account, and the objection
/// if it was raised or `None` if it was resolved.
async fn objection_events(
    reader: &Reader,
    date: &str,
) -> Result<Entries<(u64, Option<Objection>)>> {
    Entries::read(|after_event| async move {
        let request = ListEventsRequest {
            after_event,
            page_size: PAGE_SIZE,
            filter: Some(EventFilter { about: Some(About::Date(date.to_owned())) }),
            consistency: reader.consistency,
            ..Default::default()
        };
        let page = reader.reads.list_events(request).await?;
        let entries = page.events.into_iter().filter_map(|event| match event.what? {
            What::ObjectionRaised(raised) => {
                let objection = Objection { text: raised.text, raised_at_ms: event.ledger_time_ms };
                Some((raised.account_id, Some(objection)))
            }
            What::ObjectionResolved(resolved) => Some((resolved.account_id, None)),
            _ => None,
        });
        Ok((entries.collect::<Vec<_>>(), page.next_after_event, page.stamp))
    })
    .await
}

pub(super) fn item(date: String, account: u64, text: &str, role: Role) -> Item {
    let (is_officer, text) = (role == Role::Registry, plain(text));
    let resolve = Action::new(&["day", "objection", "resolve"]).flag("date", &date);
    Item::of_firm(List::by_turn(is_officer), "objection", Party::Account(account), move |firm| {
        sentence!(
            "the objection of {firm} to its statement for {date} awaits the registry's answer and \
             reads “{text}”"
        )
    })
    .with_actions(is_officer.then(|| resolve.flag("account", account)))
}
