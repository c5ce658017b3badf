//! Undecided surrenders, and requests for help with a surrender.

use anyhow::Result;
use registry_client::proto::{ListComplianceRequest, Surrender, SurrenderState};
use registry_presentation::sentence;
use registry_presentation::words::grouped;

use super::action::Action;
use super::item::{Findings, Item, List, Step};
use super::names::Party;
use super::reader::{Entries, PAGE_SIZE, Reader, Role};

/// Reads a province's surrenders. A firm finds its surrenders in its overview.
pub(super) async fn read(reader: &Reader) -> Result<Findings> {
    let surrenders = Entries::read(|after_id| async move {
        let request = ListComplianceRequest {
            account_id: 0,
            province: reader.role.province(),
            after_id,
            page_size: PAGE_SIZE,
            consistency: reader.consistency,
            open_only: true,
        };
        let page = reader.reads.list_surrenders(request).await?;
        Ok((page.surrenders, page.next_after_id, page.stamp))
    });
    Ok(surrenders.await?.findings(|surrender| item(surrender, reader.role)))
}

pub(super) fn item(surrender: Surrender, role: Role) -> Option<Item> {
    let (state, tonnes) = (surrender.state(), grouped(surrender.quantity_tco2e));
    let Surrender { surrender_id: id, account_id: account, province, year, instrument, .. } =
        surrender;
    let (party, helper) = (Party::Emitter { account, year }, surrender.helper_account_id);
    let action = |verb| Action::new(&["compliance", verb]).flag("surrender", id);
    let item = match (state, role) {
        (SurrenderState::Asked, Role::Firm(own)) => {
            let verbs: &[&str] =
                if own == helper { &["give-help", "decline-help"] } else { &["decline-help"] };
            Item::of_firm(List::by_turn(own == helper), "help_request", party, move |firm| {
                sentence!(
                    "in request {id}, {firm} asks account {helper} to surrender {tonnes} t of \
                     {instrument} on its behalf for {year}"
                )
            })
            .with_actions(verbs.iter().map(|verb| action(*verb).flag("account", own)))
            .unless_proposed(Step::Help(id))
        }
        (SurrenderState::Pending, _) => {
            let decides = role == Role::Province(province);
            let verbs: &[&str] = if decides { &["approve", "decline"] } else { &[] };
            Item::of_firm(List::by_turn(decides), "surrender", party, move |firm| {
                sentence!(
                    "surrender {id} of {tonnes} t of {instrument} for the {year} obligation of \
                     {firm} awaits the decision of province {province}"
                )
            })
            .with_actions(verbs.iter().map(|verb| action(*verb).flag("province", province)))
        }
        (SurrenderState::Confirming, _) => {
            Item::of_firm(List::Waiting, "offset_confirmation", party, move |firm| {
                sentence!(
                    "surrender {id} of {tonnes} t of offsets for the {year} obligation of {firm} \
                     is approved and awaits confirmation by the CCER registry"
                )
            })
        }
        _ => return None,
    };
    Some(item.dated(surrender.applied_at_ms))
}
