//! Offers of locks that a clearing house has not accepted yet.

use anyhow::Result;
use registry_client::proto::{ListLocksRequest, Lock, LockState};
use registry_presentation::sentence;
use registry_presentation::words::grouped;
use registry_support::text::plain;

use super::action::Action;
use super::item::{Findings, Item, List};
use super::reader::{Entries, PAGE_SIZE, Reader, Role};

pub(super) async fn read(reader: &Reader) -> Result<Findings> {
    let locks = Entries::read(|after_id| async move {
        let request = ListLocksRequest {
            account_id: reader.role.account(),
            after_id,
            page_size: PAGE_SIZE,
            consistency: reader.consistency,
            open_only: true,
        };
        let mut page = reader.reads.list_locks(request).await?;
        page.locks.retain(|lock| lock.state() == LockState::Offered);
        Ok((page.locks, page.next_after_id, page.stamp))
    });
    Ok(locks.await?.findings(|lock| item(&lock, reader.role)))
}

fn item(lock: &Lock, role: Role) -> Option<Item> {
    let Lock { lock_id: id, account_id: account, house_account_id: house, instrument, .. } = lock;
    let action = |verb| Action::new(&["lock", verb]).flag("lock", id);
    let (list, actions) = if role == Role::ClearingHouse(*house) {
        let release = action("release").flag("quantity", lock.quantity_tco2e);
        (List::ForMe, vec![action("accept"), release])
    } else if role == Role::Firm(*account) {
        (List::Waiting, vec![action("withdraw")])
    } else {
        return None;
    };
    let (tonnes, reference) = (grouped(lock.quantity_tco2e), plain(&lock.reference));
    let what = sentence!(
        "in lock {id}, account {account} offers {tonnes} t of {instrument} to the clearing house \
         with account {house}, under the reference {reference}"
    );
    Some(Item::new(list, "lock_offer", what).with_actions(actions).dated(lock.offered_at_ms))
}
