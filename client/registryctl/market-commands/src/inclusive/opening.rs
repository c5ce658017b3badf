//! Opens accounts for everybody in a file, even if some of them already have an account.
//!
//! The registry rejects a request that includes a person who has an account. If that account was
//! never credited, it is probably left from an interrupted load, so the load reuses it. If it was
//! credited, that may have been from this same file, so the load stops instead of crediting it
//! again.

use std::cell::Cell;
use std::collections::HashSet;

use futures::{StreamExt as _, TryStreamExt as _, stream};
use registry_client::proto::{
    GetInclusiveAccountRequest, InclusiveAccount, ListVouchersRequest, OpenInclusiveAccountsRequest,
};
use registry_client::{
    ClientError, INCLUSIVE_LINES_PER_REQUEST, OwnerId, PlatformClient, RejectedError, hex,
};
use registry_presentation::say;
use sha2::{Digest as _, Sha256};

use super::file::ReductionRow;
use super::stopped::EXISTS;

/// Maximum number of concurrent account lookups.
const READS_IN_FLIGHT: usize = 512;
const VOUCHERS_PER_PAGE: u32 = 1_000;

/// The result of opening the accounts.
#[derive(Debug, Default)]
pub(super) struct Opened {
    pub(super) accounts: usize,
    /// The platform's next batch number, read before the accounts were looked up. If another batch
    /// is credited in the meantime, crediting with this number fails, so no person is credited
    /// twice.
    pub(super) next_batch: Option<u64>,
}

/// The account-opening step of a load.
pub(super) struct Opening<'a> {
    pub(super) client: &'a PlatformClient,
    pub(super) platform: &'a str,
    pub(super) run: &'a str,
    /// The value of `--first-batch`, which is given to resume a load.
    pub(super) first_batch: Option<u64>,
}

impl Opening<'_> {
    /// Opens an account for each line. `on_progress` receives the number of lines processed so far.
    pub(super) async fn run(
        &self,
        lines: &[ReductionRow],
        on_progress: impl Fn(usize),
    ) -> Result<Opened, ClientError> {
        let owners: Vec<OwnerId> = lines.iter().map(|saved| saved.owner).collect();
        let done = Cell::new(0);
        let all = self.client.open_all(self.platform, self.run, &owners, |open| {
            done.set(open);
            on_progress(open);
        });
        match all.await {
            Ok(()) => return Ok(Opened { accounts: owners.len(), next_batch: None }),
            Err(error) if error.reason() == Some(EXISTS) => {}
            Err(error) => return Err(error),
        }
        let before = self.client.platform(self.platform).await?;
        // If `--first-batch` names a batch that was already accepted, this run resumes an earlier
        // load. Skip the check that nobody was credited before: the earlier load made that check,
        // and the ledger never credits a batch twice.
        let goes_on = self.first_batch.is_some_and(|first| first <= before.last_batch_number);
        let mut burned = Burned::default();
        let (mut done, mut accounts) = (done.get(), done.get());
        let number = done / INCLUSIVE_LINES_PER_REQUEST + 1;
        for (number, part) in (number..).zip(lines[done..].chunks(INCLUSIVE_LINES_PER_REQUEST)) {
            // The first attempt sent several requests concurrently, so this request may have been
            // applied even though another was rejected. Sending it again with the same request id
            // is safe.
            let owners: Vec<OwnerId> = part.iter().map(|saved| saved.owner).collect();
            accounts += match self.open(&number.to_string(), &owners).await {
                Err(error) if error.reason() == Some(EXISTS) => {
                    self.open_rest(part, &mut burned, goes_on).await?
                }
                opened => opened?,
            };
            done += part.len();
            on_progress(done);
        }
        Ok(Opened { accounts, next_batch: Some(before.last_batch_number + 1) })
    }

    /// Opens an account for each person in `part` who has no account yet. Returns the number of
    /// accounts opened.
    async fn open_rest(
        &self,
        part: &[ReductionRow],
        burned: &mut Burned,
        goes_on: bool,
    ) -> Result<usize, ClientError> {
        loop {
            let accounts = self.accounts(part).await?;
            if !goes_on && accounts.iter().flatten().any(|account| account.balance_grams == 0) {
                // An account with a zero balance may have been credited, and have exchanged its
                // credits for a voucher. Read the vouchers after the balances, so that no such
                // exchange is missed.
                burned.read_on(self.client, self.platform).await?;
            }
            let was_credited = |account: &InclusiveAccount| {
                let number = &account.inclusive_account_id;
                !goes_on && (account.balance_grams > 0 || burned.accounts.contains(number))
            };
            let lacking = lacking(part, &accounts, was_credited)?;
            if lacking.is_empty() {
                return Ok(0);
            }
            // Reusing the original request id would only return its stored rejection, so derive a
            // new request id from the owner ids.
            let name = hex(&Sha256::digest(lacking.concat())[..8]);
            match self.open(&name, &lacking).await {
                // Another load has opened some of the accounts. Retry with the remaining ones.
                Err(error) if error.reason() == Some(EXISTS) => {}
                opened => return opened,
            }
        }
    }

    /// Sends one request to open accounts. The request id has the format that `open_all` uses.
    async fn open(&self, name: &str, owners: &[OwnerId]) -> Result<usize, ClientError> {
        let request = OpenInclusiveAccountsRequest {
            request_id: format!("inclusive:{}:open:{name}", self.run),
            platform: self.platform.to_owned(),
            owner_ids: owners.iter().map(|owner| owner.to_vec().into()).collect(),
        };
        self.client.open_inclusive_accounts(request).await.map(|_| owners.len())
    }

    async fn accounts(
        &self,
        part: &[ReductionRow],
    ) -> Result<Vec<Option<InclusiveAccount>>, ClientError> {
        let accounts = part.iter().map(|saved| {
            let request = GetInclusiveAccountRequest {
                platform: self.platform.to_owned(),
                owner_id: saved.owner.to_vec().into(),
                ..Default::default()
            };
            async move {
                match self.client.reads().get_inclusive_account(request).await {
                    Ok(reply) => Ok(reply.account),
                    Err(error) if error.reason() == Some("UNKNOWN_INCLUSIVE_ACCOUNT") => Ok(None),
                    Err(error) => Err(error),
                }
            }
        });
        stream::iter(accounts).buffered(READS_IN_FLIGHT).try_collect().await
    }
}

/// The accounts that have exchanged credits for a voucher, up to the last voucher read.
#[derive(Default)]
struct Burned {
    accounts: HashSet<u32>,
    last_voucher: u32,
}

impl Burned {
    async fn read_on(
        &mut self,
        client: &PlatformClient,
        platform: &str,
    ) -> Result<(), ClientError> {
        loop {
            let request = ListVouchersRequest {
                platform: platform.to_owned(),
                after_voucher_id: self.last_voucher,
                page_size: VOUCHERS_PER_PAGE,
                ..Default::default()
            };
            let page = client.reads().list_vouchers(request).await?;
            self.accounts.extend(page.vouchers.iter().map(|voucher| voucher.inclusive_account_id));
            let last = page.vouchers.last().map_or(0, |voucher| voucher.voucher_id);
            self.last_voucher = self.last_voucher.max(last);
            if page.next_after_voucher_id == 0 {
                return Ok(());
            }
        }
    }
}

/// Returns the ids of the people who have no account. Returns an error if a line would credit a
/// person who was credited before.
fn lacking(
    part: &[ReductionRow],
    accounts: &[Option<InclusiveAccount>],
    was_credited: impl Fn(&InclusiveAccount) -> bool,
) -> Result<Vec<OwnerId>, ClientError> {
    let mut lacking = Vec::new();
    for (at, (saved, account)) in part.iter().zip(accounts).enumerate() {
        match account {
            None => lacking.push(saved.owner),
            Some(account) if saved.grams > 0 && was_credited(account) => {
                let number = account.inclusive_account_id;
                let message = say!(
                    "this person already has account {number}, which has been credited before"
                );
                return Err(exists(format!("owner_ids[{at}]"), message));
            }
            Some(_) => {}
        }
    }
    Ok(lacking)
}

/// Builds the same rejection that a node returns for a person who already has an account.
pub(super) fn exists(field: String, message: String) -> ClientError {
    ClientError::Rejected(Box::new(RejectedError {
        reason: EXISTS.to_owned(),
        field,
        message,
        code: tonic::Code::AlreadyExists,
        metadata: Default::default(),
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn part(grams: [i64; 3]) -> Vec<ReductionRow> {
        let lines = (2..).zip(1..).zip(grams);
        lines
            .map(|((line, owner), grams)| ReductionRow { line, owner: [owner; 16], grams })
            .collect()
    }

    fn account(balance_grams: i64) -> Option<InclusiveAccount> {
        Some(InclusiveAccount { inclusive_account_id: 7, balance_grams, ..Default::default() })
    }

    fn has_grams(account: &InclusiveAccount) -> bool {
        account.balance_grams > 0
    }

    #[test]
    fn accounts_of_a_load_that_stopped_are_kept() {
        let accounts = [account(0), None, account(0)];
        assert_eq!(lacking(&part([5; 3]), &accounts, has_grams).expect("no fault"), [[2; 16]]);
    }

    #[test]
    fn nobody_is_credited_again_by_loading_the_same_file() {
        let accounts = [account(0), None, account(5)];
        let error = lacking(&part([5; 3]), &accounts, has_grams).expect_err("credited before");
        assert_eq!(error.reason(), Some(EXISTS));
        assert!(error.to_string().contains("owner_ids[2]"), "{error}");
        // A line with 0 grams credits nothing, so it is accepted.
        assert_eq!(lacking(&part([5, 5, 0]), &accounts, has_grams).expect("no fault"), [[2; 16]]);
    }
}
