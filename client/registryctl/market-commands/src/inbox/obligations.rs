//! The deadlines for surrender, with the quantities that are still missing.

use std::collections::BTreeMap;

use anyhow::Result;
use futures::future::try_join_all;
use registry_client::proto::{ListObligationsRequest, Obligation};
use registry_presentation::sentence;
use registry_presentation::words::grouped;
use time::OffsetDateTime;

use super::action::Action;
use super::item::{Findings, Item, List};
use super::reader::{Entries, PAGE_SIZE, Reader, end_of, least_fresh};

/// The first year for which emissions can be recorded.
pub(super) const FIRST_YEAR: u32 = 2019;
const KIND: &str = "surrender_deadline";

/// Returns the part of the shortfall for which the firm has not applied yet. Only the date of the
/// application matters for the deadline.
fn not_applied_for(obligation: &Obligation) -> i64 {
    obligation.shortfall_tco2e
        - obligation.pending_allowances_tco2e
        - obligation.pending_reductions_tco2e
}

pub(super) fn of_firm(obligation: &Obligation) -> Option<Item> {
    let Obligation { account_id, year, deadline_date: date, .. } = obligation;
    let missing = Some(not_applied_for(obligation)).filter(|missing| *missing > 0)?;
    let (tonnes, shortfall) = (grouped(missing), grouped(obligation.shortfall_tco2e));
    let what = match obligation.deadline_passed {
        true => sentence!(
            "your shortfall for {year} is {shortfall} t and the deadline of {date} has passed, so \
             apply to surrender {tonnes} t now"
        ),
        false => sentence!(
            "your shortfall for {year} is {shortfall} t, so apply to surrender {tonnes} t by {date}"
        ),
    };
    let apply = Action::new(&["compliance", "apply"]).flag("account", account_id);
    let apply = apply.flag("year", year).flag("quantity", missing);
    Some(Item::new(List::Deadlines, KIND, what).due(end_of(date)).with_actions([apply]))
}

/// Reads a province's deadlines. Each year's firms are summed up in one item per deadline.
pub(super) async fn read(reader: &Reader) -> Result<Findings> {
    let this_year = OffsetDateTime::from_unix_timestamp(reader.now_ms / 1_000)?.year();
    let years = (FIRST_YEAR..=this_year.unsigned_abs()).map(|year| read_year(reader, year));
    let mut findings = Findings::default();
    let mut totals: BTreeMap<(u32, String), (usize, i128)> = BTreeMap::new();
    for year in try_join_all(years).await? {
        findings.stamp = least_fresh(findings.stamp, year.stamp);
        findings.is_cut |= year.is_cut;
        for obligation in year.entries.iter().filter(|it| not_applied_for(it) > 0) {
            let key = (obligation.year, obligation.deadline_date.clone());
            let (firms, tonnes) = totals.entry(key).or_default();
            *firms += 1;
            *tonnes += i128::from(not_applied_for(obligation));
        }
    }
    for ((year, date), (firms, tonnes)) in totals {
        let tonnes = grouped(tonnes);
        let what = sentence!(
            "the deadline to surrender for {year} is {date}, and {firms} of your province's firms \
             must still apply for a total of {tonnes} t"
        );
        let list = Action::new(&["compliance", "shortfall"]).flag("year", year);
        let list = list.flag("province", reader.role.province());
        let item = Item::new(List::Deadlines, KIND, what);
        findings.items.push(item.due(end_of(&date)).with_actions([list]));
    }
    Ok(findings)
}

async fn read_year(reader: &Reader, year: u32) -> Result<Entries<Obligation>> {
    Entries::read(|after_account_id| async move {
        let request = ListObligationsRequest {
            year,
            province: reader.role.province(),
            only_short: true,
            after_account_id,
            page_size: PAGE_SIZE,
            consistency: reader.consistency,
        };
        let page = reader.reads.list_obligations(request).await?;
        Ok((page.obligations, page.next_after_account_id, page.stamp))
    })
    .await
}
