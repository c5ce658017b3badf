//! Rows of locks, including those that have ended.

use registry_proto::registry::{Lock, LockState};

use super::Lists;
use crate::journal::event::{Event, EventKind};

impl Lists {
    pub(super) fn note_lock(&mut self, event: &Event) {
        match event.what {
            EventKind::LockOffered { parties, instrument, tonnes, ref reference } => {
                self.locks.add(Lock {
                    lock_id: parties.lock,
                    account_id: parties.holder,
                    house_account_id: parties.house,
                    instrument: instrument.to_string(),
                    quantity_tco2e: tonnes,
                    taken_tco2e: 0,
                    state: LockState::Offered.into(),
                    reference: reference.clone(),
                    offered_at_ms: event.ledger_time_ms,
                });
            }
            EventKind::LockAccepted { parties } => {
                self.locks.change(parties.lock, |row| row.set_state(LockState::Locked));
            }
            EventKind::LockReleased { parties, left } => {
                self.locks.change(parties.lock, |row| leave(row, left));
            }
            EventKind::LockTaken { parties, left, .. } => self.locks.change(parties.lock, |row| {
                row.taken_tco2e += row.quantity_tco2e - left;
                leave(row, left);
            }),
            _ => {}
        }
    }
}

fn leave(lock: &mut Lock, tonnes: i64) {
    lock.quantity_tco2e = tonnes;
    if tonnes == 0 {
        lock.set_state(LockState::Ended);
    }
}
