//! The lock service: allowances locked for a clearing house.

use registry_ledger::{Ledger, Lock, LockState};
use registry_proto::plain_writes;
use registry_proto::registry as proto;
use registry_proto::registry::lock_service_server::LockService;
use tonic::{Request, Response, Status};

use crate::decode::fields;
use crate::security::Caller;
use crate::services::encode::events::events;
use crate::services::encode::wire_field::OnWire as _;
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::writes::writes;
use crate::services::view::event::readers;

pub(super) struct Locks(pub(super) Gateway);

#[tonic::async_trait]
impl LockService for Locks {
    plain_writes!(lock_service, writes);

    async fn list_locks(
        &self,
        request: Request<proto::ListLocksRequest>,
    ) -> Result<Response<proto::ListLocksReply>, Status> {
        let asked = *request.get_ref();
        let _caller = Caller::of_account_or_house(request.extensions(), asked.account_id)?;
        let look = |ledger: &Ledger, limit| {
            let account = fields::any_account(asked.account_id, "account_id")?;
            let page = if asked.open_only { Ledger::open_lock_page } else { Ledger::lock_page };
            Ok(page(ledger, account, asked.after_id, limit))
        };
        let page =
            self.0.entry_page(asked.consistency, asked.page_size, |it| it.number, look).await?;
        Ok(Response::new(proto::ListLocksReply {
            stamp: page.stamp,
            locks: page.entries.iter().map(lock).collect(),
            next_after_id: page.next_after,
        }))
    }
}

pub(super) fn lock(lock: &Lock) -> proto::Lock {
    let state = match lock.state {
        LockState::Offered => proto::LockState::Offered,
        LockState::Locked => proto::LockState::Locked,
        LockState::Ended => proto::LockState::Ended,
    };
    proto::Lock {
        lock_id: lock.number,
        account_id: lock.account.on_wire(),
        house_account_id: lock.house.on_wire(),
        instrument: lock.instrument.on_wire(),
        quantity_tco2e: lock.quantity.0,
        taken_tco2e: lock.taken.0,
        state: state.into(),
        reference: lock.reference.clone(),
        offered_at_ms: lock.offered_at.0,
    }
}

events! {
    LockEvent;

    LockOffered {
        lock_id: lock, account_id: account, house_account_id: house, instrument: instrument,
        quantity_tco2e: quantity, reference: reference
    };
    LockAccepted { lock_id: lock, account_id: account, house_account_id: house };
    LockReleased { lock_id: lock, account_id: account, house_account_id: house, left_tco2e: left };
    LockRestored { lock_id: lock, account_id: account, house_account_id: house, left_tco2e: left };
    LockTaken {
        lock_id: lock, account_id: account, house_account_id: house, left_tco2e: left,
        document: document
    };
}

readers! {
    LockEvent for reader;

    reader.holds(account) || reader.holds(house) =>
        LockOffered { lock account house instrument quantity reference }
        LockAccepted { lock account house } LockReleased { lock account house left }
        LockTaken { lock account house left document }
        LockRestored { lock account house left };
}
