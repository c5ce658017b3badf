//! Undertakings to pledge a future allocation that have not become an offer yet.

use anyhow::Result;
use registry_client::proto::{ListUndertakingsRequest, Undertaking};
use registry_presentation::sentence;
use registry_presentation::words::grouped;

use super::action::Action;
use super::item::{Findings, Item, List};
use super::reader::{Entries, PAGE_SIZE, Reader};

pub(super) async fn read(reader: &Reader) -> Result<Findings> {
    let undertakings = Entries::read(|after_account_id| async move {
        let request = ListUndertakingsRequest {
            account_id: reader.role.account(),
            bank_id: reader.role.bank(),
            after_account_id,
            page_size: PAGE_SIZE,
            consistency: reader.consistency,
        };
        let page = reader.reads.list_undertakings(request).await?;
        Ok((page.undertakings, page.next_after_account_id, page.stamp))
    });
    Ok(undertakings.await?.findings(|undertaking| [item(undertaking)]))
}

fn item(Undertaking { undertaking_id: id, account_id, terms }: Undertaking) -> Item {
    let terms = terms.unwrap_or_default();
    let (tonnes, instrument) = (grouped(terms.quantity_tco2e), terms.instrument);
    let parties = (account_id, terms.bank_id);
    let item = Item::of_firm_and_bank(List::Waiting, "undertaking", parties, move |firm, bank| {
        sentence!(
            "in undertaking {id}, {firm} promises {bank} a pledge of {tonnes} t of its future \
             allocation of {instrument}, which secures nothing yet"
        )
    });
    let end = Action::new(&["undertaking", "end"]).flag("account", account_id);
    item.with_actions([end.flag("undertaking", id)])
}
