//! Defaulted pledges that the caller insures.

use anyhow::Result;
use registry_client::proto::{InsuredPledge, ListInsuredPledgesRequest, PledgeStatus};
use registry_presentation::sentence;
use registry_presentation::words::grouped;

use super::action::Action;
use super::item::{Findings, Item, List};
use super::reader::{Entries, PAGE_SIZE, Reader};
use crate::controls::effect::is_low_claim;
use crate::pledge::products_view::outstanding_yuan;

pub(super) async fn read(reader: &Reader) -> Result<Findings> {
    let pledges = Entries::read(|after_pledge_id| async move {
        let request = ListInsuredPledgesRequest {
            account_id: reader.role.account(),
            after_pledge_id,
            page_size: PAGE_SIZE,
            consistency: reader.consistency,
        };
        let page = reader.reads.list_insured_pledges(request).await?;
        Ok((page.pledges, page.next_after_pledge_id, page.stamp))
    });
    Ok(pledges.await?.findings(|insured| Some(item(insured)?.about_pledge(true))))
}

fn item(insured: InsuredPledge) -> Option<Item> {
    let outstanding = outstanding_yuan(insured.pledge.as_ref()?)?;
    let pledge = insured.pledge?.pledge?;
    let (id, yuan) = (pledge.pledge_id, grouped(&outstanding));
    let parties = (pledge.pledgor_account, pledge.pledgee_bank);
    if !insured.paid_yuan.is_empty() {
        return Some(Item::of_firm_and_bank(
            List::Waiting,
            "recourse",
            parties,
            move |firm, bank| {
                sentence!(
                    "you have paid {bank} for pledge {id}, and {firm} now owes you {yuan} yuan"
                )
            },
        ));
    }
    let item = Item::of_firm_and_bank(List::ForMe, "insured_claim", parties, move |firm, bank| {
        sentence!(
            "{firm} has defaulted on pledge {id}, which names you as its insurer, and {bank} has \
             an outstanding claim of {yuan} yuan"
        )
    });
    let principal = pledge.terms.as_ref().map_or("", |it| &it.principal_yuan);
    if pledge.status() == PledgeStatus::Defaulted && is_low_claim(&pledge.claim_yuan, principal) {
        let reason = sentence!(
            "the claim is below the outstanding debt, so the bank must correct it or the registry must confirm it before you can pay"
        );
        return Some(item.with_details(vec![reason]).dated(pledge.expires_at_ms));
    }
    let take_over = Action::new(&["insurer", "take-over"]).flag("pledge", id);
    Some(item.with_actions([take_over.flag("amount", outstanding)]).dated(pledge.expires_at_ms))
}
