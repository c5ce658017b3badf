//! Combines the findings of all sources, limits them and builds the command's output.

use std::collections::{BTreeMap, HashSet};

use anyhow::{Error, Result};
use registry_client::proto::Stamp;
use registry_command_context::exit;
use registry_presentation::language::titled;
use registry_presentation::output::{Page, Record};
use registry_presentation::sentence;
use registry_presentation::views::stamp;
use registry_support::errors::Alarm;
use serde_json::{Value, json};

use super::Source;
use super::item::{Findings, Item, List};
use super::names::{Names, Parties};
use super::reader::least_fresh;
use crate::pledge;

#[derive(Default)]
pub(super) struct Report {
    items: Vec<Item>,
    stamp: Option<Stamp>,
    failures: Vec<(Source, Error)>,
    /// The sources that have more entries than were read.
    cut: Vec<Source>,
    /// The number of items that the limit excludes, by list and kind.
    left_out: BTreeMap<(List, &'static str), usize>,
    limit: usize,
}

impl Report {
    /// Combines the results of the sources. Fails if every source failed, because there is then
    /// nothing to show.
    pub(super) fn new(results: Vec<(Source, Result<Findings>)>) -> Result<Self> {
        let (mut report, mut proposed, sources) = (Self::default(), HashSet::new(), results.len());
        for (source, result) in results {
            match result {
                Ok(findings) => {
                    report.items.extend(findings.items);
                    report.stamp = least_fresh(report.stamp, findings.stamp);
                    report.cut.extend(findings.is_cut.then_some(source));
                    proposed.extend(findings.proposed);
                }
                Err(error) => report.failures.push((source, error)),
            }
        }
        if sources > 0 && report.failures.len() == sources {
            return Err(report.failures.swap_remove(0).1);
        }
        report.items.retain(|item| item.step.as_ref().is_none_or(|step| !proposed.contains(step)));
        Ok(report)
    }

    pub(super) fn add(&mut self, item: Item) {
        self.items.push(item);
    }

    /// Drops the deadlines after `horizon_ms`, sorts the items by urgency, and keeps the first
    /// `limit` items of each kind in each list.
    pub(super) fn select(&mut self, horizon_ms: i64, limit: usize) {
        let due = |item: &Item| item.due_at_ms.unwrap_or(i64::MAX);
        self.items.retain(|item| item.list != List::Deadlines || due(item) <= horizon_ms);
        self.items.sort_by_key(due);
        let mut counts = BTreeMap::new();
        self.items.retain(|item| {
            let count = counts.entry((item.list, item.kind)).or_insert(0_usize);
            *count += 1;
            *count <= limit
        });
        let over = counts.into_iter().filter(|(_, count)| *count > limit);
        self.left_out = over.map(|(key, count)| (key, count - limit)).collect();
        self.limit = limit;
    }

    pub(super) fn retain(&mut self, is_kept: impl Fn(&Item) -> bool) {
        self.items.retain(is_kept);
    }

    pub(super) fn into_items(self) -> Vec<Item> {
        self.items
    }

    pub(super) fn parties(&self) -> Parties {
        Parties {
            firms: self.items.iter().filter_map(|item| item.party).collect(),
            has_banks: self.items.iter().any(|item| item.bank.is_some()),
        }
    }

    pub(super) fn into_page(mut self, names: &Names) -> Page {
        let has_pledges = self.items.iter().any(|item| item.is_about_pledge);
        let is_complete = self.failures.is_empty() && self.cut.is_empty();
        let (mut page, mut more, limit) = (Page::default(), Vec::new(), self.limit);
        for list in [List::ForMe, List::Waiting, List::Deadlines, List::ForInformation] {
            let (key, heading, nothing) = texts(list);
            let items = self.items.extract_if(.., |item| item.list == list);
            let records: Vec<Record> = items.map(|item| item.into_record(names)).collect();
            if list == List::ForInformation && records.is_empty() {
                continue;
            }
            page = match (records.is_empty(), is_complete) {
                (false, _) => page.note(heading.to_owned()),
                (true, true) => page.note(nothing.to_owned()),
                (true, false) => page,
            };
            page = page.told(key, records);
            for ((_, kind), count) in self.left_out.iter().filter(|((of, _), _)| *of == list) {
                let what = sentence!(
                    "items of the kind {kind} that are not shown: {count}; the limit is {limit} \
                     per kind, and --limit raises it"
                );
                more.push(json!({ "list": key, "kind": kind, "count": count, "what": what }));
                page = page.note(what);
            }
            page = page.note(String::new());
        }
        for source in &self.cut {
            let (_, source) = source.names();
            let what = sentence!("the inbox read only a part of {source}, so more items may exist");
            more.push(json!({ "list": null, "kind": null, "count": null, "what": what }));
            page = page.note(what);
        }
        let mut failures = Vec::new();
        for (source, error) in &self.failures {
            let alarm = alarm(*source, error);
            failures.push(json!({ "source": source.names().0, "what": alarm.text }));
            page = page.note(alarm.text.clone()).with_alarm(alarm);
        }
        page = page.one(
            Record::default()
                .with_detail("limit", limit)
                .with_detail("more", Value::Array(more))
                .with_detail("failures", Value::Array(failures)),
        );
        if has_pledges {
            page = page.with_notice(pledge::view::NOTICE);
        }
        match self.stamp {
            Some(_) => page.stamp(stamp(self.stamp)),
            None => page,
        }
    }
}

/// Returns a list's key in JSON, its heading, and the sentence that says that it is empty.
fn texts(list: List) -> (&'static str, &'static str, &'static str) {
    match list {
        List::ForMe => (titled("for_me"), "Waiting for you:", "Nothing is waiting for you."),
        List::Waiting => {
            (titled("waiting"), "Waiting for others:", "You are not waiting for anybody.")
        }
        List::Deadlines => (titled("deadlines"), "Near deadlines:", "No deadline is near."),
        List::ForInformation => (titled("for_information"), "For your information:", ""),
    }
}

fn alarm(source: Source, error: &Error) -> Alarm {
    let (_, source) = source.names();
    Alarm {
        text: sentence!("the inbox is incomplete, because {source} could not be read: {error}"),
        exit_code: exit::code(error),
        hint: "run `registryctl inbox` again; until it succeeds, items may be missing".to_owned(),
    }
}
