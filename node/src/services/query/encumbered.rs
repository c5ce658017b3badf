//! Adds an account's pledges and freezes to its overview.

use registry_ledger::{AccountId, BankId, FreezeId, Ledger, PledgeFilter, PledgeId};
use registry_proto::registry::{Freeze, GetOverviewReply, PledgeWithValue};

use crate::services::encode::pledges;

/// Maximum pledges in one overview.
const PLEDGES: usize = 100;

/// Adds open pledges and freezes. A bank sees only the pledges to itself.
pub(super) fn add(
    ledger: &Ledger,
    account: AccountId,
    bank: Option<BankId>,
    to: &mut GetOverviewReply,
) {
    let filter = PledgeFilter { pledgor: Some(account), pledgee: bank, open_only: true };
    let mut open = ledger.pledges_after(filter, PledgeId(0), PLEDGES + 1);
    to.pledges_cut = open.len() > PLEDGES;
    open.truncate(PLEDGES);
    to.pledges = open
        .iter()
        .map(|pledge| PledgeWithValue {
            pledge: Some(pledges::pledge(pledge)),
            value: ledger.view_pledge(pledge).as_ref().map(pledges::value),
        })
        .collect();
    if bank.is_none() {
        let freezes = ledger.freezes_after(Some(account), FreezeId(0));
        to.freezes = freezes.map(|it| pledges::freeze(ledger, it)).collect::<Vec<Freeze>>();
    }
}
