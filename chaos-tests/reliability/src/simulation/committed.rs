//! What the nodes' logs say at the end.

use std::collections::BTreeMap;

use anyhow::ensure;
use registry_ledger::Entry;

use crate::check::Broken;
use crate::history::History;

/// What the nodes committed, by place in the log. A log may begin late: after a power cut
/// the ledger can be ahead of it, and then it goes on from there.
pub(super) fn log(logs: Vec<Vec<Entry>>) -> anyhow::Result<Vec<Entry>> {
    let mut log: BTreeMap<u64, Vec<Entry>> = BTreeMap::new();
    for entries in logs {
        let mut own: BTreeMap<u64, Vec<Entry>> = BTreeMap::new();
        for entry in entries {
            own.entry(entry.log_index).or_default().push(entry);
        }
        for (log_index, entries) in own {
            let known = log.entry(log_index).or_insert_with(|| entries.clone());
            Broken::Divergent.unless(*known == entries, || {
                format!("nodes committed different things at {log_index}: {known:?}, {entries:?}")
            })?;
        }
    }
    Ok(log.into_values().flatten().collect())
}

/// Whoever comes back with less than it had acknowledged is fenced, and nobody else.
pub(super) fn check_fenced(history: &History, put_back: Option<&str>) -> anyhow::Result<()> {
    let fenced = history.fenced();
    let other = fenced.iter().find(|node| Some(node.as_str()) != put_back);
    ensure!(other.is_none(), "{other:?} is fenced, and its disk was not put back");
    Ok(())
}

/// One of two processes that are one node ends. No other node ends by itself.
pub(super) fn check_ended(history: &History, twins: &[&str]) -> anyhow::Result<()> {
    let is_right = |(node, why): &(String, String)| {
        why.contains("is also running as node") && twins.contains(&node.as_str())
    };
    let other = history.all_ends().into_iter().find(|end| !is_right(end));
    ensure!(other.is_none(), "a node ended by itself: {other:?}");
    Ok(())
}
