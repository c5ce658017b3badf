//! The state of the topic `query`, and the records that store it.

use std::collections::BTreeMap;

use super::publication::EarlierTotals;
use crate::base::types::InstrumentCode;
use crate::claims::{ClaimCheck, Claimant};
use crate::store::tables;

tables! {
    pub(super) QueryTables in query;

    /// An instrument's trading totals from before the registry's first settlement day.
    EarlierTotals(instrument: InstrumentCode)
        in earlier_totals: BTreeMap<InstrumentCode, EarlierTotals>;
}

impl Claimant for QueryTables {
    const CLAIMS: &[ClaimCheck] = &[];
}
