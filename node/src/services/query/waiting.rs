//! What an account owes and what waits for it, for its overview.

use registry_ledger::{AccountId, Ledger};
use registry_proto::registry::{GetOverviewReply, TonnesOwed};

use crate::services::{encode_compliance, repo};

/// Of each kind, in one overview.
const MOST: usize = 100;

/// Adds obligations, surrenders that wait, repos, and tonnes owed to the reserve.
pub(super) fn add(ledger: &Ledger, account: AccountId, to: &mut GetOverviewReply) {
    let obligations = ledger.obligations_of(account);
    to.obligations =
        obligations.iter().map(|line| encode_compliance::obligation(ledger, line)).collect();
    let surrenders = ledger.surrenders_waiting(account, MOST);
    to.surrenders = surrenders.into_iter().map(encode_compliance::surrender).collect();
    to.repos = ledger.repos_waiting(account, MOST).iter().map(repo::repo).collect();
    let owed = ledger.tonnes_owed_by(account).map(|(instrument, owed)| TonnesOwed {
        account_id: account.0.into(),
        instrument: instrument.to_string(),
        owed_tco2e: owed.0,
    });
    to.tonnes_owed = owed.collect();
}
