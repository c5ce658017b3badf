//! Events of the journal, as they lie on the disk and in an export. The ledger and the
//! auditor's client have a decoder each, written from the same page. What the ledger
//! reads, the client reads; an event has one encoding for either. The client may read
//! more: it has no bounds for numbers of accounts and banks, and finds later that there
//! is no such thing.

use registry_ledger::journal::Event;

use crate::markets;

pub(super) fn run(bytes: &[u8]) {
    let (ours, theirs) = (Event::from_bytes(bytes), registry_audit::Event::from_bytes(bytes));
    if let Ok(event) = &theirs {
        assert_eq!(event.to_bytes(), bytes, "the client writes it otherwise: {event:?}");
    }
    if let Ok(event) = &ours {
        assert_eq!(event.to_bytes(), bytes, "the ledger writes it otherwise: {event:?}");
        assert!(theirs.is_ok(), "only the ledger reads it: {event:?}, {theirs:?}");
    }
}

pub(super) fn seeds() -> Vec<Vec<u8>> {
    markets::events()
}
