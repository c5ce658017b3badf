//! Batches in which a carbon inclusion platform credits emission reductions to its users.

use super::credit_lines::{StoredBatch, StoredLine};
use super::{
    Grams, InclusiveAccountId, InclusiveEvent, InclusiveReceipt, OwnerId, PlatformId, check_count,
    messages, positive_grams, record,
};
use crate::base::collections::digest::Digest;
use crate::base::collections::sha256::Sha256;
use crate::base::rejection::{Reason, Rejection};
use crate::journal::EventKind;
use crate::ledger::Ledger;
use crate::replay::OldRule;
use crate::topics::holder::account::overflow;

/// A batch of credits for a platform's users. It also declares its own line count, total and hash,
/// which the ledger verifies.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CreditBatch {
    /// The name of the crediting platform.
    pub platform: String,
    /// The platform's batch number, starting at 1 and without gaps.
    pub number: u64,
    /// 1 to 8,192 lines. The same user may appear in several lines.
    pub lines: Vec<CreditLine>,
    /// The declared number of lines.
    pub line_count: u32,
    /// The declared sum of the lines' grams.
    pub total: Grams,
    /// The declared hash, as computed by [`credit_sha256`].
    pub lines_sha256: [u8; 32],
}

/// A credit for one person's emission reductions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CreditLine {
    pub owner: OwnerId,
    /// The quantity, which must be positive.
    pub grams: Grams,
}

/// Returns the SHA-256 of a batch, as specified in `docs/formats.md`.
#[must_use]
pub fn credit_sha256(number: u64, lines: &[CreditLine]) -> [u8; 32] {
    let mut hasher = Sha256::new_with_prefix(b"registry.v1.credit\0");
    hasher.update(number.to_be_bytes());
    hasher.update(crate::base::formats::count_bytes(lines.len()));
    for line in lines {
        let mut bytes = [0; 24];
        let (owner, grams) = bytes.split_at_mut(16);
        owner.copy_from_slice(&line.owner.0);
        grams.copy_from_slice(&line.grams.0.to_be_bytes());
        hasher.update(bytes);
    }
    hasher.finalize()
}

impl Ledger {
    pub(super) fn credit_inclusive(
        &mut self,
        batch: &CreditBatch,
    ) -> Result<InclusiveReceipt, Rejection> {
        const TOTAL: &str = "total_grams";
        let platform = self.known_platform(&batch.platform)?;
        let known = self.inclusive.books.view(platform).ok_or_else(|| overflow(TOTAL))?;
        let next = known.last_batch.checked_add(1).ok_or_else(|| overflow("batch_number"))?;
        if batch.number != next {
            let message = messages::batch_out_of_order(batch.number, next);
            return Err(Rejection::new(Reason::BatchOutOfOrder, "batch_number", message));
        }
        let count = check_count(batch.lines.len(), "lines")?;
        let mut total = Grams(0);
        let mut accounts = Vec::with_capacity(batch.lines.len());
        for (at, line) in batch.lines.iter().enumerate() {
            let field = |name: &str| format!("lines[{at}].{name}");
            positive_grams(line.grams, &field("quantity_grams"))?;
            let account =
                self.inclusive.books.account_of(platform, line.owner).ok_or_else(|| {
                    let message = messages::unknown_account();
                    Rejection::new(Reason::UnknownInclusiveAccount, field("owner_id"), message)
                })?;
            let sum = total.checked_add(line.grams);
            total = sum.ok_or_else(|| overflow(&field("quantity_grams")))?;
            accounts.push(account);
        }
        check_totals(batch, count, total)?;
        let credited = known.credited.checked_add(total).ok_or_else(|| overflow(TOTAL))?;
        if credited > known.quota {
            let message = messages::quota_exceeded(known.credited.0, known.quota.0, total.0);
            return Err(Rejection::new(Reason::QuotaExceeded, TOTAL, message));
        }

        self.credit_accounts(platform, batch, &accounts);
        self.change(record::InclusivePlatform(platform), |platform| {
            (platform.credited, platform.last_batch) = (credited, batch.number);
        });
        let (number, grams, lines_sha256) = (batch.number, total, batch.lines_sha256);
        let credited = EventKind::Inclusive(InclusiveEvent::InclusiveCredited {
            platform,
            batch: number,
            count,
            grams,
            lines_sha256,
        });
        self.record(credited, Vec::new());
        self.platform_receipt(platform)
    }

    /// Adds each line of a valid batch to its account, and stores the lines.
    fn credit_accounts(
        &mut self,
        platform: PlatformId,
        batch: &CreditBatch,
        accounts: &[InclusiveAccountId],
    ) {
        let is_kept = !self.replays(OldRule::CreditLinesAreDropped);
        let number = u32::try_from(batch.number).ok().filter(|_| is_kept);
        let mut lines = Vec::with_capacity(number.map_or(0, |_| accounts.len()));
        for (&account, &CreditLine { grams, .. }) in accounts.iter().zip(&batch.lines) {
            self.change(record::InclusiveAccount(account), |person| {
                // Cannot overflow: a balance is at most the platform's total credits, which the
                // caller has checked.
                let balance = person.balance.checked_add(grams).unwrap_or_default();
                person.balance = balance;
                if let Some(number) = number {
                    let previous_batch = std::mem::replace(&mut person.last_batch, number);
                    lines.push(StoredLine { account, grams, balance, previous_batch });
                }
            });
        }
        if let Some(number) = number {
            let stored = StoredBatch { event: self.next_event(), credited_at: self.now(), lines };
            self.put(record::CreditedBatch(platform, number), stored);
        }
    }
}

fn check_totals(batch: &CreditBatch, count: u32, total: Grams) -> Result<(), Rejection> {
    let refuse = |field: &str, message| {
        Err(Rejection::new(Reason::BatchMismatch, field, messages::nothing_credited(message)))
    };
    if batch.line_count != count {
        let message = messages::line_count_differs(count, batch.line_count);
        return refuse("line_count", message);
    }
    if batch.total != total {
        let message = messages::grams_differ(total.0, batch.total.0);
        return refuse("total_grams", message);
    }
    let sha256 = credit_sha256(batch.number, &batch.lines);
    if batch.lines_sha256 != sha256 {
        let (lines, said) = (Digest(sha256), Digest(batch.lines_sha256));
        return refuse("lines_sha256", messages::hash_differs(lines, said));
    }
    Ok(())
}
