//! The end of an account, and all that stands in its way.

use registry_ledger::{
    AccountId, CashBalance, Closure, ComplianceYear, Holding, Reason, Receipt, Repo, RepoState,
    Surrender, SurrenderState,
};

use super::calendar::{beijing_day, date_of};
use super::help::helper_of;
use super::surrender::WAITING;
use super::{Model, Outcome, Refused, check_text, refuse};

type Has = fn(&Model, AccountId) -> bool;

/// What keeps an account from being closed.
const OBSTACLES: [(&str, Has); 19] = [
    ("tonnes", Model::has_tonnes),
    ("money", Model::has_money),
    ("a debt", Model::owes_reserve),
    ("a pending recall", |model, id| !model.pending_recalls(id).is_empty()),
    ("an offset", |model, id| model.offsets_of(id).any(|offset| offset.left.0 > 0)),
    ("a lock", |model, id| model.locks.iter().any(|lock| lock.house == id && lock.quantity.0 > 0)),
    ("a freeze", |model, id| model.standing().iter().any(|order| order.account == id)),
    ("a restriction", |model, id| model.restrictions_of(id).next().is_some()),
    ("a surrender", Model::has_waiting_surrender),
    ("an obligation", Model::has_open_obligation),
    ("another's obligation", |model, id| {
        let mut all = model.reorganisations.iter();
        all.any(|it| it.succession.liable == Some(id) && model.has_open_obligation(it.from))
    }),
    ("a repo", Model::has_running_repo),
    ("a trade", Model::has_unsettled_trade),
    ("an undertaking", |model, id| model.undertakings.iter().any(|it| it.account == id)),
    ("a deduction", |model, id| model.deduction_left(id) > 0),
    ("an insured claim", Model::holds_open_claim),
    ("a province", |model, id| {
        model.province_of(id).is_some_and(|province| model.own_account(province) == Some(id))
    }),
    ("unpaid fees", Model::has_unpaid_fees),
    ("unverified emissions", Model::has_unverified_year),
];

/// Whether the closure of an account declines this request for help.
fn is_request_to(account: AccountId, entry: &Surrender) -> bool {
    (entry.state, helper_of(entry)) == (SurrenderState::Asked, Some(account))
}

/// Whether the closure of an account declines this repo.
fn is_offer_to(account: AccountId, repo: &Repo) -> bool {
    (repo.state, repo.terms.buyer) == (RepoState::Proposed, account)
}

impl Model {
    pub(super) fn is_closed(&self, account: AccountId) -> bool {
        self.closures.contains_key(&account)
    }

    /// An account that a command may name.
    pub(super) fn check_open(&self, account: AccountId, field: &str) -> Result<(), Refused> {
        if !self.has_account(account) {
            return refuse(Reason::UnknownAccount, field);
        }
        if self.is_closed(account) { refuse(Reason::AccountClosed, field) } else { Ok(()) }
    }

    /// The first that there is.
    pub(super) fn obstacle(&self, account: AccountId) -> Option<&'static str> {
        OBSTACLES.iter().find(|(_, has)| has(self, account)).map(|(name, _)| *name)
    }

    fn has_tonnes(&self, account: AccountId) -> bool {
        let mut all = self.positions.instruments_of(account).into_iter();
        all.any(|code| self.positions.holding(account, code) != Holding::default())
    }

    fn has_money(&self, account: AccountId) -> bool {
        let mut all = self.positions.banks_of(account).into_iter();
        all.any(|bank| self.cash_balance(account, bank) != CashBalance::default())
    }

    fn has_waiting_surrender(&self, account: AccountId) -> bool {
        self.surrenders().iter().any(|entry| {
            WAITING.contains(&entry.state)
                && (entry.account == account || helper_of(entry) == Some(account))
                && !is_request_to(account, entry)
        })
    }

    pub(super) fn has_open_obligation(&self, account: AccountId) -> bool {
        self.emissions().iter().filter(|entry| entry.account == account).any(|entry| {
            let approved = self.means(account, entry.year, SurrenderState::Approved).total();
            self.owed(account, entry.year).is_ok_and(|owed| owed > approved)
        })
    }

    /// Whether a province's firm has no emissions recorded for this year or the last.
    fn has_unverified_year(&self, account: AccountId) -> bool {
        let year = date_of(beijing_day(self.now)).map_or(0, |it| it.yyyymmdd() / 10_000);
        let mut years = [year - 1, year].into_iter().filter_map(ComplianceYear::from_year);
        self.province_of(account).is_some() && years.any(|it| self.counting(account, it).is_none())
    }

    fn has_running_repo(&self, account: AccountId) -> bool {
        self.repos.iter().any(|repo| {
            [RepoState::Proposed, RepoState::Open].contains(&repo.state)
                && [repo.terms.seller, repo.terms.buyer].contains(&account)
                && !is_offer_to(account, repo)
        })
    }

    fn has_unsettled_trade(&self, account: AccountId) -> bool {
        self.days
            .values()
            .flat_map(|day| &day.deals)
            .any(|deal| deal.waits() && [deal.trade.seller, deal.trade.buyer].contains(&account))
    }

    pub(super) fn close_account(
        &mut self,
        account: AccountId,
        successor: Option<AccountId>,
        document: &str,
    ) -> Outcome {
        const SUCCESSOR: &str = "successor_account_id";
        self.check_open(account, "account_id")?;
        if let Some(successor) = successor {
            self.check_open(successor, SUCCESSOR)?;
            if successor == account {
                return refuse(Reason::SelfTransfer, SUCCESSOR);
            }
        }
        check_text(document, 200, "document")?;
        if self.obstacle(account).is_some() {
            return refuse(Reason::AccountInUse, "account_id");
        }
        let closure = Closure { successor, document: document.to_owned(), closed_at: self.now };
        self.decline_incoming(account);
        self.closures.insert(account, closure);
        if let Some(heir) = successor {
            self.inherit_everything([account, heir]);
        }
        Ok(Receipt::Account(account))
    }

    fn decline_incoming(&mut self, account: AccountId) {
        for repo in self.repos.clone() {
            if is_offer_to(account, &repo) {
                self.close_repo(repo, RepoState::Declined);
                self.note("closure: declined a repo");
            }
        }
        for entry in self.surrenders().to_vec() {
            if is_request_to(account, &entry) {
                self.close_surrender(entry.number, SurrenderState::Declined, "ACCOUNT_CLOSED");
                self.note("closure: declined help");
            }
        }
    }
}
