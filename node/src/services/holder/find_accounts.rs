//! Finds accounts by holder name or unified social credit code. Millions of names are scanned in
//! batches, and the ledger's lock is released between batches.

use registry_ledger::{
    AccountId, BankId, CashBalance, FoundAccounts, Ledger, PledgeFilter, PledgeId, ProvinceCode,
    SearchText,
};
use registry_proto::registry::{Account, FindAccountsReply, FindAccountsRequest, Stamp};
use tonic::Status;

use crate::decode::fields;
use crate::security::{Caller, Role, Scope};
use crate::services::rpc::gateway::{Gateway, page_size};
use crate::services::rpc::reading::Basis;
use crate::services::rpc::scheduler::QueryKind;
use crate::services::rpc::status;
use crate::services::{holder, view};

/// Names scanned per acquisition of the ledger's lock, which takes about a millisecond.
const NAMES_PER_SCAN: u32 = 1 << 12;
/// Maximum names scanned for one response. If more names remain, the caller must request the next
/// page.
const NAMES_PER_RESPONSE: u32 = 1 << 20;

/// The accounts that a caller may find.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum SearchScope {
    Everybody,
    /// A firm finds only its own account.
    Itself(AccountId),
    /// A bank finds accounts that have money at it or a pledge to it.
    CustomersOf(BankId),
    /// A province finds its own firms.
    FirmsOf(ProvinceCode),
}

impl SearchScope {
    fn of(caller: &Caller) -> Result<Self, Status> {
        if caller.scope == Scope::All {
            return Ok(Self::Everybody);
        }
        let own = caller.principal.id().unwrap_or_default();
        // Bank ids and province codes always fit in a `u32`.
        let short = u32::try_from(own).unwrap_or(u32::MAX);
        let sees = match caller.principal.role {
            Role::Firm => fields::account(own, "account_id").map(Self::Itself),
            Role::Bank => fields::bank(short, "bank_id").map(Self::CustomersOf),
            Role::Province => fields::province(short, "province").map(Self::FirmsOf),
            _ => {
                return Err(status::fault(
                    "cannot determine which accounts the caller's role may search",
                ));
            }
        };
        sees.map_err(|refused| status::rejected(&refused))
    }

    fn shows(self, ledger: &Ledger, account: AccountId) -> bool {
        match self {
            Self::Everybody => true,
            Self::Itself(own) => own == account,
            Self::CustomersOf(bank) => is_customer(ledger, account, bank),
            Self::FirmsOf(province) => ledger.province_of(account) == Some(province),
        }
    }

    /// Returns whether a search by name finds the account. A bank finds a former customer only by
    /// its credit code, which the bank must know to book that firm's next payment.
    fn shows_by_name(self, ledger: &Ledger, account: AccountId) -> bool {
        match self {
            Self::CustomersOf(bank) => {
                has_business(ledger, account, bank, |cash| *cash != CashBalance::default())
            }
            _ => self.shows(ledger, account),
        }
    }

    /// Returns the parts of the account that the caller may see.
    fn shown(self, ledger: &Ledger, account: AccountId) -> Option<Account> {
        let account = ledger.account(account)?;
        Some(match self {
            Self::Everybody | Self::Itself(_) => holder::account(ledger, &account),
            Self::CustomersOf(bank) => view::account::for_bank(ledger, &account, bank),
            Self::FirmsOf(_) => view::account::for_province(ledger, &account),
        })
    }
}

/// Returns whether the account has a cash balance at the bank, even of zero, or an open pledge to
/// the bank.
pub(in crate::services) fn is_customer(ledger: &Ledger, account: AccountId, bank: BankId) -> bool {
    has_business(ledger, account, bank, |_| true)
}

/// Returns whether the account has an open pledge to the bank, or a balance there that `counts`.
fn has_business(
    ledger: &Ledger,
    account: AccountId,
    bank: BankId,
    counts: fn(&CashBalance) -> bool,
) -> bool {
    let pledged = PledgeFilter { pledgor: Some(account), pledgee: Some(bank), open_only: true };
    let has_money = |cash: &[(BankId, _)]| cash.iter().any(|(of, it)| *of == bank && counts(it));
    ledger.account(account).is_some_and(|view| has_money(&view.cash))
        || !ledger.pledge_ids_after(pledged, PledgeId(0), 1).is_empty()
}

pub(in crate::services) async fn find(
    gateway: &Gateway,
    caller: &Caller,
    message: &FindAccountsRequest,
) -> Result<FindAccountsReply, Status> {
    let text = SearchText::parse(&message.text).map_err(|refused| status::rejected(&refused))?;
    let (sees, limit) = (SearchScope::of(caller)?, page_size(message.page_size)?);
    // A cursor above the largest possible account number gives an empty page.
    let after = u32::try_from(message.after_account_id).unwrap_or(u32::MAX);
    let search = Search { gateway, text: &text, sees, limit };
    gateway.answer(message.consistency, |basis| search.run(basis, after)).await
}

struct Search<'a> {
    gateway: &'a Gateway,
    text: &'a SearchText,
    sees: SearchScope,
    limit: usize,
}

impl Search<'_> {
    async fn run(&self, basis: Basis, after: u32) -> Result<FindAccountsReply, Status> {
        let (stamp, known) =
            self.gateway.look(basis, |ledger| Ok(self.known(ledger, after))).await?;
        if let Some(found) = known {
            return Ok(reply(stamp, found, 0));
        }
        let turn = self.gateway.scheduler.turn(QueryKind::Scan).await;
        let (mut accounts, mut next) = (Vec::new(), after);
        let end = after.saturating_add(NAMES_PER_RESPONSE);
        loop {
            let limit = self.limit.saturating_sub(accounts.len());
            let look = |ledger: &Ledger| Ok(self.named(ledger, next, limit));
            let (_, (found, next_after)) = self.gateway.scan_step(&turn, basis, look).await?;
            accounts.extend(found);
            match next_after {
                None => return Ok(reply(stamp, accounts, 0)),
                Some(next_after) if accounts.len() >= self.limit || next_after >= end => {
                    return Ok(reply(stamp, accounts, next_after.into()));
                }
                Some(next_after) => next = next_after,
            }
        }
    }

    /// Handles the cases that need no scan: a lookup by credit code, and a firm's own account.
    /// Returns `None` if names must be scanned.
    fn known(&self, ledger: &Ledger, after: u32) -> Option<Vec<Account>> {
        let by_code = ledger.account_of_code(self.text);
        let found = match (by_code, self.sees) {
            (Some(account), _) => Some(account),
            (None, SearchScope::Itself(own)) => {
                let before = own.0.saturating_sub(1);
                let named = ledger.accounts_named(self.text, before, 1, 1, |_| true);
                named.accounts.first().copied()
            }
            (None, _) => return None,
        };
        let found = found.filter(|id| id.0 > after && self.sees.shows(ledger, *id));
        Some(found.and_then(|id| self.sees.shown(ledger, id)).into_iter().collect())
    }

    fn named(&self, ledger: &Ledger, after: u32, limit: usize) -> (Vec<Account>, Option<u32>) {
        let is_shown = |account| self.sees.shows_by_name(ledger, account);
        let FoundAccounts { accounts, next_after } =
            ledger.accounts_named(self.text, after, limit, NAMES_PER_SCAN, is_shown);
        let shown = accounts.into_iter().filter_map(|id| self.sees.shown(ledger, id));
        (shown.collect(), next_after)
    }
}

fn reply(stamp: Stamp, accounts: Vec<Account>, next_after_account_id: u64) -> FindAccountsReply {
    FindAccountsReply { stamp: Some(stamp), accounts, next_after_account_id }
}
