//! Opens personal accounts for carbon inclusion credits (碳普惠), in batches.

use std::collections::BTreeSet;

use super::state::PersonAccount;
use super::{
    Grams, InclusiveAccountId, InclusiveEvent, InclusiveReceipt, OwnerId, check_count, messages,
    record,
};
use crate::base::collections::sha256::Sha256;
use crate::base::rejection::{Reason, Rejection};
use crate::journal::EventKind;
use crate::ledger::Ledger;
use crate::replay::OldRule;
use crate::topics::cluster::Series;
use crate::topics::holder::account::overflow;

/// A platform may open one account for each kilogram of its quota.
const QUOTA_GRAMS_PER_ACCOUNT: i64 = 1_000;

impl Ledger {
    pub(super) fn open_inclusive_accounts(
        &mut self,
        platform: &str,
        owners: &[OwnerId],
    ) -> Result<InclusiveReceipt, Rejection> {
        const FIELD: &str = "owner_ids";
        let platform = self.known_platform(platform)?;
        let count = check_count(owners.len(), FIELD)?;
        let last = self.next_number(Series::InclusiveAccount).saturating_sub(1);
        let last = u32::try_from(last).map_err(|_| overflow(FIELD))?;
        last.checked_add(count).ok_or_else(|| overflow(FIELD))?;
        if let Some(view) = self
            .inclusive
            .books
            .view(platform)
            .filter(|_| !self.replays(OldRule::UnlimitedInclusiveAccounts))
        {
            let (limit, total) =
                (view.quota.0 / QUOTA_GRAMS_PER_ACCOUNT, view.accounts.saturating_add(count));
            if i64::from(total) > limit {
                return Err(Rejection::new(
                    Reason::QuotaExceeded,
                    FIELD,
                    messages::accounts_exceed_quota(total, limit),
                ));
            }
        }
        let mut seen = BTreeSet::new();
        for (at, owner) in owners.iter().enumerate() {
            let known = self.inclusive.books.account_of(platform, *owner);
            let problem = match known {
                Some(account) => messages::account_exists(account.0),
                None if !seen.insert(owner) => messages::person_repeated(),
                None => continue,
            };
            let field = format!("{FIELD}[{at}]");
            return Err(Rejection::new(Reason::InclusiveAccountExists, field, problem));
        }

        let mut hasher = Sha256::new();
        for (number, owner) in (last.saturating_add(1)..).zip(owners) {
            hasher.update(owner.0);
            let account =
                PersonAccount { owner: *owner, balance: Grams(0), platform, last_batch: 0 };
            self.put(record::InclusiveAccount(InclusiveAccountId(number)), account);
        }
        self.change(record::InclusivePlatform(platform), |platform| {
            // This cannot overflow, because the total number of accounts was checked above.
            platform.accounts = platform.accounts.saturating_add(count);
        });
        let first = InclusiveAccountId(last.saturating_add(1));
        let owners_sha256 = hasher.finalize();
        let opened = EventKind::Inclusive(InclusiveEvent::InclusiveAccountsOpened {
            platform,
            first,
            count,
            owners_sha256,
        });
        self.record(opened, Vec::new());
        Ok(InclusiveReceipt::Opened { first, count })
    }
}
