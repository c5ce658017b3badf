//! The stored lines of credit batches, which explain each person's balance.
//!
//! A batch is one record. Each line names the previous batch that credited the same person, and each
//! account names its latest batch. A person's credits are therefore found without an index, and a
//! batch adds no record per line.

use super::{Grams, InclusiveAccountId, PlatformId, record};
use crate::base::encoding::stored::stored_struct;
use crate::base::types::LedgerTime;
use crate::ledger::Ledger;

/// A credited batch, with its lines in the order in which they were sent.
#[derive(Clone, Debug)]
pub(crate) struct StoredBatch {
    pub(super) event: u64,
    pub(super) credited_at: LedgerTime,
    pub(super) lines: Vec<StoredLine>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct StoredLine {
    pub(super) account: InclusiveAccountId,
    pub(super) grams: Grams,
    /// The account's balance after this line.
    pub(super) balance: Grams,
    /// The account's latest batch before this line, or 0 if no such batch is stored.
    pub(super) previous_batch: u32,
}

stored_struct!(StoredBatch: event, credited_at, lines);
stored_struct!(StoredLine: account, grams, balance, previous_batch);

/// The lines of one batch that credited one person.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PersonCredit {
    pub batch: u32,
    /// The number of the event that records the batch.
    pub event: u64,
    pub credited_at: LedgerTime,
    pub line_count: u32,
    /// The sum of the lines.
    pub grams: Grams,
    /// The person's balance after the batch.
    pub balance: Grams,
    /// The previous batch that credited the person, or 0 if no such batch is stored.
    pub previous_batch: u32,
}

impl Ledger {
    /// Returns the latest stored batch that credited a person, or 0 if there is none.
    #[must_use]
    pub fn last_credit_batch(&self, account: InclusiveAccountId) -> u32 {
        self.inclusive.books.account(account).map_or(0, |account| account.last_batch)
    }

    /// Returns a person's credit in one batch of the person's platform. It may read the disk.
    #[must_use]
    pub fn person_credit(
        &self,
        platform: PlatformId,
        account: InclusiveAccountId,
        batch: u32,
    ) -> Option<PersonCredit> {
        let stored = self.inclusive.batches.find(record::CreditedBatch(platform, batch))?;
        let own: Vec<_> = stored.lines.iter().filter(|line| line.account == account).collect();
        Some(PersonCredit {
            batch,
            event: stored.event,
            credited_at: stored.credited_at,
            line_count: u32::try_from(own.len()).ok()?,
            grams: own.iter().try_fold(Grams(0), |sum, line| sum.checked_add(line.grams))?,
            balance: own.last()?.balance,
            previous_batch: own.first()?.previous_batch,
        })
    }
}
