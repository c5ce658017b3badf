//! The events of instruments and their issuance.

use crate::journal::event::topic_events;

topic_events! {
    /// An instrument was registered.
    6 InstrumentRegistered (Instrument, since 1, None, Alone) {
        instrument: Instrument, reference_price_fen: i64,
    }
    /// Allowances or CCER were issued to an account.
    7 Issued (General, since 1, Fixed, Checker) { document: String, }
}
