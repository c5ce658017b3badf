//! The golden bytes of the journal.

use registry_ledger::journal::{EventKind, InstrumentEvent};

use crate::fixture::*;
use crate::journal::lived_through;

#[test]
fn events_are_golden() {
    let _rules = pin_rules(1);
    let (world, events) = lived_through();
    let bytes = events
        .iter()
        .find(|event| matches!(event.what, EventKind::Instrument(InstrumentEvent::Issued { .. })))
        .unwrap();
    assert_eq!(hex(&bytes.to_bytes()), GOLDEN_ISSUE);
    assert_eq!(hex(&world.ledger.journal().root()), GOLDEN_ROOT);
}

const GOLDEN_ISSUE: &str = "01080880c08aa4b85f1272656769737472792f6f6666696365722d31071ae78eafe58a9ee6b094e58099e3809432303231e3809539e58fb70201014345412d323032300180ade204024345412d3230323001fface204";

const GOLDEN_ROOT: &str = "5206e8d2e0b45a3d61831f48181ee95ae888de1befcadc5219e90e0dea40339b";
