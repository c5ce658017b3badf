//! Compares a node's control accounts, open withdrawals and debts to the reserve with the books,
//! page by page.

use registry_proto::registry::{GetReconciliationRequest, ListWithdrawalsRequest};

use super::{Audit, PAGE_SIZE};
use crate::finding::AuditError;

impl<P: FnMut(u64, u64)> Audit<'_, P> {
    /// Compares all open withdrawals, and returns their number.
    pub(super) async fn withdrawals(&mut self) -> Result<u64, AuditError> {
        let (mut compared, mut after_withdrawal_id) = (0, 0);
        loop {
            let request = ListWithdrawalsRequest {
                after_withdrawal_id,
                page_size: PAGE_SIZE,
                consistency: self.consistency,
                ..Default::default()
            };
            let page = self.reads.list_withdrawals(request).await?;
            self.advance(page.stamp).await?;
            let (found, next) = (&page.withdrawals, page.next_after_withdrawal_id);
            let is_last = next <= after_withdrawal_id;
            let dues = &self.auditor.dues;
            self.check(dues.compare_withdrawals(after_withdrawal_id, found, is_last))?;
            compared += found.len() as u64;
            if is_last {
                return Ok(compared);
            }
            after_withdrawal_id = next;
        }
    }

    /// Compares every bank's control accounts and balance report, and accounts' debts to the
    /// reserves. Returns the number of debts.
    pub(super) async fn reserves(&mut self) -> Result<u64, AuditError> {
        let (mut compared, mut after) = (0, (0, 0));
        loop {
            let request = GetReconciliationRequest {
                after_account_id: after.0,
                after_bank_id: after.1,
                page_size: PAGE_SIZE,
                consistency: self.consistency,
                ..Default::default()
            };
            let page = self.reads.get_reconciliation(request).await?;
            self.advance(page.stamp).await?;
            self.check(self.auditor.compare_reconciled(&page.banks))?;
            let next = (page.next_after_account_id, page.next_after_bank_id);
            let is_last = next <= after;
            let compared_after = (after.0, after.1.into());
            let (dues, securities) = (&self.auditor.dues, &self.auditor.controls.securities);
            self.check(dues.compare_claims(securities, compared_after, &page.claims, is_last))?;
            compared += page.claims.len() as u64;
            if is_last {
                return Ok(compared);
            }
            after = next;
        }
    }
}
