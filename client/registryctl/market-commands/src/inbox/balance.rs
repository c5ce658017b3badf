//! A bank's balance report that is below the registry's books.

use anyhow::Result;
use registry_client::proto::{GetReconciliationRequest, Reconciliation};
use registry_presentation::sentence;
use registry_presentation::words::grouped;

use super::item::{Findings, Item, List};
use super::reader::Reader;

pub(super) async fn read(reader: &Reader) -> Result<Findings> {
    let request = GetReconciliationRequest {
        bank_id: reader.role.bank(),
        page_size: 1,
        consistency: reader.consistency,
        ..Default::default()
    };
    let reply = reader.reads.get_reconciliation(request).await?;
    let items = reply.banks.iter().filter_map(shortage).collect();
    Ok(Findings { items, stamp: reply.stamp, ..Findings::default() })
}

fn shortage(bank: &Reconciliation) -> Option<Item> {
    let (yuan, date) =
        (grouped(bank.difference_yuan.strip_prefix('-')?), &bank.reported_as_of_date);
    let what = sentence!(
        "the balance reported for {date} is {yuan} yuan below the registry's books: follow \
         `registryctl runbook bank-short`"
    );
    Some(Item::new(List::ForMe, "bank_short", what))
}
