//! The banks that have recently searched the firm's encumbrances.

use anyhow::Result;
use registry_client::proto::{ListSearchConsentsRequest, SearchConsent};
use registry_presentation::sentence;
use registry_presentation::words::moment;

use super::action::Action;
use super::item::{Findings, Item, List};
use super::reader::{DAY_MS, Reader};

/// How long a search stays in the inbox.
const NOTICE_INTERVAL_MS: i64 = 7 * DAY_MS;

pub(super) async fn read(reader: &Reader) -> Result<Findings> {
    // One page has all the consents of an account.
    let request = ListSearchConsentsRequest {
        account_id: reader.role.account(),
        consistency: reader.consistency,
        ..Default::default()
    };
    let page = reader.reads.list_search_consents(request).await?;
    let since_ms = reader.now_ms - NOTICE_INTERVAL_MS;
    let recent = page.consents.into_iter().filter(|it| it.last_searched_at_ms > since_ms);
    Ok(Findings { items: recent.map(item).collect(), stamp: page.stamp, ..Findings::default() })
}

fn item(consent: SearchConsent) -> Item {
    let (actor, time) = (consent.last_searched_by, moment(consent.last_searched_at_ms));
    let parties = (consent.account_id, consent.bank_id);
    let item =
        Item::of_firm_and_bank(List::ForInformation, "search", parties, move |firm, bank| {
            sentence!("{bank} last searched the encumbrances of {firm} at {time}, as {actor}")
        });
    let end = Action::new(&["search-consent", "end"]).flag("account", consent.account_id);
    item.with_actions(consent.in_force.then_some(end.flag("bank", consent.bank_id)))
}
