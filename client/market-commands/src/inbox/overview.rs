//! The items that a firm finds in the overview of its account.

use anyhow::Result;
use registry_client::proto::GetOverviewRequest;

use super::item::Findings;
use super::reader::Reader;
use super::{held_trades, objections, obligations, surrenders};

/// The maximum number of undecided surrenders in an overview.
const MAX_SURRENDERS: usize = 100;

pub(super) async fn read(reader: &Reader) -> Result<Findings> {
    let (account_id, role) = (reader.role.account(), reader.role);
    let request = GetOverviewRequest { account_id, bank_id: 0, consistency: reader.consistency };
    let overview = reader.reads.get_overview(request).await?;
    let is_cut = overview.surrenders.len() >= MAX_SURRENDERS
        || overview.held_trade_count > overview.held_trades.len() as u64;
    let mut items = Vec::new();
    items.extend(overview.surrenders.into_iter().filter_map(|it| surrenders::item(it, role)));
    items.extend(overview.obligations.iter().filter_map(obligations::of_firm));
    items.extend(overview.held_trades.into_iter().map(|it| held_trades::of_firm(it, account_id)));
    let objections = overview.objections.into_iter();
    items.extend(objections.map(|it| objections::item(it.date, account_id, &it.text, role)));
    Ok(Findings { items, stamp: overview.stamp, is_cut, proposed: Vec::new() })
}
