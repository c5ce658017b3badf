//! Carry-over applications that the registry has not processed yet.

use anyhow::Result;
use registry_client::proto::{
    CarryOverApplication, CarryOverState, ListCarryOverApplicationsRequest,
};
use registry_presentation::sentence;
use registry_presentation::words::grouped;

use super::action::Action;
use super::item::{Findings, Item, List, Step};
use super::names::Party;
use super::reader::{Entries, PAGE_SIZE, Reader, Role};

pub(super) async fn read(reader: &Reader) -> Result<Findings> {
    let applications = Entries::read(|after_id| async move {
        let request = ListCarryOverApplicationsRequest {
            account_id: reader.role.account(),
            after_id,
            page_size: PAGE_SIZE,
            consistency: reader.consistency,
            open_only: true,
        };
        let mut page = reader.reads.list_carry_over_applications(request).await?;
        page.applications.retain(|it| it.state() == CarryOverState::Pending);
        Ok((page.applications, page.next_after_id, page.stamp))
    });
    Ok(applications.await?.findings(|application| [item(application, reader.role)]))
}

fn item(application: CarryOverApplication, role: Role) -> Item {
    let (id, account) = (application.application_id, application.account_id);
    let tonnes = grouped(application.quantity_tco2e);
    let (from, to) = (application.from_instrument, application.to_instrument);
    let is_officer = role == Role::Registry;
    let list = List::by_turn(is_officer);
    let process = Action::new(&["carry-over", "process"]).flag("applications", id);
    let decline = Action::new(&["carry-over", "decline"]).flag("account", account);
    Item::of_firm(list, "carry_over_application", Party::Account(account), move |firm| {
        sentence!(
            "application {id} by {firm} to carry {tonnes} t of {from} over into {to} awaits \
             processing by the registry"
        )
    })
    .with_actions(is_officer.then_some(process))
    .with_actions([decline.flag("application", id)])
    .unless_proposed(Step::CarryOver(id))
    .dated(application.applied_at_ms)
}
