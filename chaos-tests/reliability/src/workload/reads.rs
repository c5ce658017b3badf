//! Auditors who read at every node, half of the time without a quorum.

use std::time::Duration;

use registry_client::ReadClient;
use registry_client::proto::{
    Consistency, GetAccountRequest, ListEventsRequest, ListInstrumentTotalsRequest,
    ListPledgesRequest, VerifyPledgeRequest,
};
use tokio::time::sleep;

use super::credits::Cashiers;
use super::{Desk, FEW, INTERVAL, PAGE_SIZE, PLEDGORS, TRADERS};
use crate::history::{Listed, Question};

/// Pledges that are asked for: the first ones, and those that may come.
const PLEDGES: u64 = 40;
/// While others work the first so many events are asked for.
const EVENTS: u64 = 300;
/// Credits at the end are numbered from here on, by the millisecond: a city may be lost
/// after that, and then it ends once more.
const LAST_CREDITS: u64 = 2_000_000;

/// Asks this node and no other.
fn reader_of(desk: &Desk, endpoint: &str) -> anyhow::Result<ReadClient> {
    let mut node = desk.cluster_of("auditor-1", [endpoint.to_owned()])?;
    node.learns_nodes = false;
    Ok(ReadClient::new(node.connector()?.with_timeout(Duration::from_secs(1))))
}

/// Waits until each of these nodes has said how an account stands now, and all that happened.
/// Nobody else asks for anything, so the latest credit is the last thing that a node learns.
pub(super) async fn answered_by_each(desk: &Desk, endpoints: &[&str]) -> anyhow::Result<()> {
    let caller = desk.caller("auditor/1");
    let (account_id, consistency) = (1, Consistency::Linearizable.into());
    let cashiers = Cashiers::new(desk)?;
    let first_credit = LAST_CREDITS + u64::try_from(desk.history.now().as_millis())?;
    for (endpoint, number) in endpoints.iter().zip(first_credit..) {
        cashiers.credit(number).await;
        // What is answered in the same millisecond does not count as earlier.
        sleep(Duration::from_millis(1)).await;
        let node = reader_of(desk, endpoint)?;
        let ask = || node.get_account(GetAccountRequest { account_id, consistency });
        let question = Question::Account { id: account_id, stale_ok: false };
        while caller.read(question.clone(), ask()).await.is_none() {
            sleep(INTERVAL).await;
        }
        let mut next = Some(0);
        while let Some(after_event) = next {
            let page_size = PAGE_SIZE;
            let request =
                ListEventsRequest { after_event, page_size, consistency, ..Default::default() };
            let question = Question::List {
                of: Listed::Events(page_size),
                after: after_event,
                stale_ok: false,
            };
            match caller.read(question, node.list_events(request)).await {
                Some(page) => next = Some(page.next_after_event).filter(|after| *after > 0),
                None => sleep(INTERVAL).await,
            }
        }
    }
    Ok(())
}

pub(super) async fn run(mut desk: Desk) -> anyhow::Result<()> {
    desk.begun().await;
    let nodes = desk.site.nodes.iter().map(|node| reader_of(&desk, &node.endpoint));
    let each: Vec<ReadClient> = nodes.collect::<Result<_, _>>()?;
    let caller = desk.caller("auditor/1");
    while desk.works() {
        let node = usize::try_from(desk.rng.below(each.len() as u64))?;
        let is_stale = desk.rng.chance(50);
        let consistency = match is_stale {
            true => Consistency::StaleOk,
            // Who names none gets the newest state as well.
            false if desk.rng.chance(50) => Consistency::Unspecified,
            false => Consistency::Linearizable,
        };
        let consistency = consistency.into();
        if desk.rng.chance(80) {
            let account_id = 1 + desk.rng.below(TRADERS + PLEDGORS);
            let asked = each[node].get_account(GetAccountRequest { account_id, consistency });
            let question = Question::Account { id: account_id, stale_ok: is_stale };
            caller.read(question, asked).await;
        } else if desk.rng.chance(30) {
            let asked =
                each[node].list_instrument_totals(ListInstrumentTotalsRequest { consistency });
            let question = Question::List { of: Listed::Totals, after: 0, stale_ok: is_stale };
            caller.read(question, asked).await;
        } else if desk.rng.chance(30) {
            let (after, page_size) = (desk.rng.below(FEW.into()), FEW);
            let request = ListPledgesRequest {
                after_pledge_id: after,
                page_size,
                consistency,
                ..Default::default()
            };
            let question = Question::List { of: Listed::Pledges, after, stale_ok: is_stale };
            caller.read(question, each[node].list_pledges(request)).await;
        } else if desk.rng.chance(30) {
            let (after_event, page_size) = (desk.rng.below(EVENTS), FEW);
            let request =
                ListEventsRequest { after_event, page_size, consistency, ..Default::default() };
            let of = Listed::Events(page_size);
            let question = Question::List { of, after: after_event, stale_ok: is_stale };
            caller.read(question, each[node].list_events(request)).await;
        } else {
            let pledge_id = 1 + desk.rng.below(PLEDGES);
            let asked = each[node].verify_pledge(VerifyPledgeRequest { pledge_id, consistency });
            let question = Question::Pledge { id: pledge_id, stale_ok: is_stale };
            caller.read(question, asked).await;
        }
        sleep(Duration::from_millis(desk.rng.below(20))).await;
    }
    desk.finished();
    Ok(())
}
