//! Compares a node's reservations, orders and expected proceeds with the books, account by account.

use futures::future::try_join_all;
use registry_proto::registry::{GetPreTradeRequest, ListOrdersRequest, Stamp};

use super::Audit;
use super::registry::Answer;
use crate::auditor::Auditor;
use crate::cluster::{NAMED_ORDERS, RESERVATIONS};
use crate::finding::{AuditError, CheckResult};

const REQUESTS_IN_FLIGHT: usize = 16;

impl<P: FnMut(u64, u64)> Audit<'_, P> {
    /// Compares the reservations. A call is made only under the rules that introduced it, because a
    /// node under older rules may not support it.
    pub(super) async fn reservations(&mut self) -> Result<(), AuditError> {
        let (reads, consistency) = (self.reads, self.consistency);
        if self.auditor.cluster.rules_version() >= RESERVATIONS {
            self.compare_each_account(
                |account_id| reads.get_pre_trade(GetPreTradeRequest { account_id, consistency }),
                |reply| reply.stamp,
                |auditor, id, reply| {
                    auditor.compare_reservations(id, &reply.account.unwrap_or_default())
                },
            )
            .await?;
        }
        if self.auditor.cluster.rules_version() >= NAMED_ORDERS {
            self.compare_each_account(
                |account_id| reads.list_orders(ListOrdersRequest { account_id, consistency }),
                |reply| reply.stamp,
                |auditor, id, reply| auditor.compare_orders(id, &reply.orders),
            )
            .await?;
        }
        Ok(())
    }

    async fn compare_each_account<'r, R>(
        &mut self,
        call: impl Fn(u64) -> Option<Answer<'r, R>>,
        stamp: fn(&R) -> Option<Stamp>,
        compare: fn(&Auditor, u64, R) -> CheckResult,
    ) -> Result<(), AuditError> {
        let accounts = Vec::from_iter(self.auditor.accounts_to_compare());
        for batch in accounts.chunks(REQUESTS_IN_FLIGHT) {
            let calls: Option<Vec<_>> = batch.iter().copied().map(&call).collect();
            let replies = try_join_all(calls.unwrap_or_default()).await?;
            let mut replies: Vec<_> = batch.iter().copied().zip(replies).collect();
            // The books only move forwards, and the node answers concurrent requests in any order.
            replies.sort_by_key(|(_, reply)| stamp(reply).unwrap_or_default().log_index);
            for (account, reply) in replies {
                self.advance(stamp(&reply)).await?;
                self.check(compare(&self.auditor, account, reply))?;
            }
        }
        Ok(())
    }
}
