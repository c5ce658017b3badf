//! The state of the topic `inclusive`, and the records that store it.

use super::credit_lines::StoredBatch;
use super::{Inclusive, InclusiveAccountId, PlatformId, VoucherId};
use crate::claims::{ClaimCheck, Claimant};
use crate::store::{Archive, tables};

tables! {
    pub(super) InclusiveTables in inclusive;

    /// A personal carbon inclusion account.
    InclusiveAccount(id: InclusiveAccountId) in books: Inclusive;
    Voucher(id: VoucherId), also in books: Inclusive;
    InclusivePlatform(id: PlatformId), also in books: Inclusive;
    /// The lines of a platform's batch of credits.
    CreditedBatch(platform: PlatformId, number: u32)
        in batches: Archive<record::CreditedBatch, StoredBatch>;
}

impl Claimant for InclusiveTables {
    const CLAIMS: &[ClaimCheck] = &[];
}
