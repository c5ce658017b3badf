//! The state of the topic `freeze`, and the records that store it.

use std::collections::BTreeMap;

use super::{FreezeExpiries, Freezes};
use crate::base::types::{Fen, FreezeId};
use crate::claims::{Claim, ClaimCheck, Claimant};
use crate::store::tables;

tables! {
    pub(super) FreezeTables in freeze;

    Freeze(id: FreezeId) in freezes: Freezes;
    /// The last day of a freeze.
    FreezeExpiry(id: FreezeId) in expiries: FreezeExpiries;
    /// The money that a freeze holds. A freeze without money has no record.
    FrozenMoney(id: FreezeId) in frozen_money: BTreeMap<FreezeId, Fen>;
    /// The tonnes or fen for which a freeze is queued after other freezes.
    FreezeQueue(id: FreezeId) in queue: BTreeMap<FreezeId, i64>;
}

impl Claimant for FreezeTables {
    const CLAIMS: &[ClaimCheck] = &[(Claim::Freeze, |ledger, account| {
        ledger.freezes_after(Some(account), FreezeId(0)).next().is_some()
    })];
}
