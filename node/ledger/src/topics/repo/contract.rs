//! A repo from its proposal to its opening: the seller offers, and the buyer accepts or declines.

use super::{
    REPO_GRACE_LIMIT_MS, REPO_LIFE_LIMIT_MS, REPO_TENOR_LIMIT_DAYS, REPOS_PROPOSED_LIMIT, Repo,
    RepoEvent, RepoId, RepoShortage, RepoState, RepoTerms, messages, record,
};
use crate::base::calendar::{beijing_day_number, day_number};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, LedgerTime};
use crate::base::validation::{span, text};
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::topics::cluster::Series;
use crate::topics::holder::account::{overflow, positive_quantity};
use crate::topics::outflow::Blocker;

impl Ledger {
    pub(crate) fn last_repo_number(&self) -> u64 {
        self.repo.repos.entries.numbers().last()
    }

    pub(super) fn propose_repo(
        &mut self,
        terms: &RepoTerms,
        time_to_live_ms: i64,
    ) -> Result<Receipt, Rejection> {
        self.require_repos_on()?;
        self.check_repo_terms(terms)?;
        span::check(time_to_live_ms, REPO_LIFE_LIMIT_MS, "time_to_live_ms")?;
        let open = self.repo.repos.proposed_by(terms.seller);
        if open >= REPOS_PROPOSED_LIMIT {
            let message = messages::too_many_offers(terms.seller.0, open, REPOS_PROPOSED_LIMIT);
            return Err(Rejection::new(Reason::TooManyRepos, "seller_account", message));
        }
        let next = self.next_number(Series::Repo);
        let (id, expires_at) =
            (RepoId(next), LedgerTime(self.now().0.saturating_add(time_to_live_ms)));
        let repo = Repo {
            id,
            terms: *terms,
            state: RepoState::Proposed,
            proposed_at: self.now(),
            expires_at,
            opened_at: None,
            shortage: None,
            closed_at: None,
        };

        self.put(record::Repo(id), repo);
        self.record(RepoEvent::RepoProposed { repo: id, terms: *terms, expires_at }, Vec::new());
        Ok(Receipt::Repo(Box::new(repo)))
    }

    fn check_repo_terms(&self, terms: &RepoTerms) -> Result<(), Rejection> {
        let sides = [(terms.seller, "seller_account"), (terms.buyer, "buyer_account")];
        for (account, field) in sides {
            self.known_balances(account, field)?;
        }
        self.known_bank(terms.seller_bank, "seller_bank")?;
        self.known_bank(terms.buyer_bank, "buyer_bank")?;
        self.known_instrument(terms.instrument, "instrument")?;
        if terms.seller == terms.buyer {
            let message = messages::self_trade(terms.buyer.0);
            return Err(Rejection::new(Reason::SelfTrade, "buyer_account", message));
        }
        positive_quantity(terms.quantity, "quantity_tco2e")?;
        let legs = [
            (terms.opening_price, terms.opening_amount(), "opening_price_yuan"),
            (terms.return_price, terms.return_amount(), "return_price_yuan"),
        ];
        for (price, amount, field) in legs {
            if price.0 <= 0 {
                let message = messages::not_positive(field);
                return Err(Rejection::new(Reason::NotPositive, field, message));
            }
            amount.ok_or_else(|| overflow(field))?;
        }
        self.check_repo_prices(terms)?;
        span::check(terms.grace_ms, REPO_GRACE_LIMIT_MS, "grace_ms")?;
        self.check_return_date(terms)?;
        let days = day_number(terms.return_date).saturating_sub(beijing_day_number(self.now()));
        if days > REPO_TENOR_LIMIT_DAYS {
            let message = messages::tenor_too_long(days, REPO_TENOR_LIMIT_DAYS);
            return Err(Rejection::new(Reason::OutOfRange, "return_date", message));
        }
        Ok(())
    }

    /// Checks that both prices of a repo are within the price band for block trades.
    ///
    /// Otherwise two accounts could give away allowances or money outside the exchange, through a
    /// mispriced repo that is never returned.
    fn check_repo_prices(&self, terms: &RepoTerms) -> Result<(), Rejection> {
        if self.replays(OldRule::RepoPricesAreFree) {
            return Ok(());
        }
        #[cfg(feature = "planted")]
        if crate::planted::is_disabled(crate::planted::Fix::RepoKeepsToBand) {
            return Ok(());
        }
        let price = self.credit_price(terms.instrument);
        let (lowest, highest) = self.block_band(self.today(), terms.instrument, price);
        let prices = [
            (terms.opening_price, "opening_price_yuan"),
            (terms.return_price, "return_price_yuan"),
        ];
        let outside = prices.into_iter().find(|(price, _)| !(lowest..=highest).contains(price));
        let Some((_, field)) = outside else { return Ok(()) };
        let message = messages::price_outside_band(lowest, highest);
        Err(Rejection::new(Reason::PriceLimit, field, message))
    }

    /// Checks that the return date is today or later, that its grace period has not ended, and that
    /// the instrument is still usable on that date.
    fn check_return_date(&self, terms: &RepoTerms) -> Result<(), Rejection> {
        let until = self.usable_until(terms.instrument);
        if let Some(until) = until.filter(|until| *until < terms.return_date)
            && !self.replays(OldRule::ReposOutliveVintage)
        {
            let message = messages::vintage_expiring(terms.instrument, until);
            return Err(Rejection::new(Reason::VintageExpiring, "return_date", message));
        }
        let today = day_number(terms.return_date) >= beijing_day_number(self.now());
        if today && terms.deadline() > self.now() {
            return Ok(());
        }
        let message = messages::return_date_passed(terms.return_date);
        Err(Rejection::new(Reason::ReturnDatePassed, "return_date", message))
    }

    /// Rejects the acceptance of a repo if its return leg fell due after it was offered. A return
    /// leg that was already due at the time of the offer is allowed, because both parties knew
    /// that.
    fn check_return_ahead(&self, repo: &Repo) -> Result<(), Rejection> {
        let due_at = repo.terms.due_at();
        let fell_due = repo.proposed_at < due_at && due_at <= self.now();
        if !fell_due || self.replays(OldRule::ReposOpenAfterReturnDate) {
            return Ok(());
        }
        let message = messages::return_due_before_acceptance(repo.id.0, repo.terms.return_date);
        Err(Rejection::new(Reason::ReturnDatePassed, "return_date", message))
    }

    /// Accepts a repo as its buyer. The opening leg is delivered immediately and atomically.
    pub(super) fn accept_repo(
        &mut self,
        id: RepoId,
        account: AccountId,
    ) -> Result<Receipt, Rejection> {
        let repo = self.repo_of(id, account)?;
        if account != repo.terms.buyer {
            let message = messages::seller_cannot_accept(account.0);
            return Err(Rejection::new(Reason::NotRepoParty, "account_id", message));
        }
        let repo = self.proposed_repo(repo)?;
        self.check_return_date(&repo.terms)?;
        self.check_return_ahead(&repo)?;
        self.require_repos_on()?;
        self.check_repo_prices(&repo.terms)?;
        let leg = repo.terms.opening_leg();
        let moved = self.repo_leg(&leg).map_err(|short| self.repo_shortage(&repo, true, short))?;

        self.post_repo_leg(&leg, &moved);
        let opened = Repo { state: RepoState::Open, opened_at: Some(self.now()), ..repo };
        self.put(record::Repo(id), opened);
        let RepoTerms { seller, buyer, .. } = repo.terms;
        self.record(RepoEvent::RepoOpened { repo: id, seller, buyer }, leg.postings());
        Ok(Receipt::Repo(Box::new(opened)))
    }

    /// Ends a repo before its opening: the buyer declines the offer, or the seller withdraws it.
    pub(super) fn decline_repo(
        &mut self,
        id: RepoId,
        account: AccountId,
        reason: &str,
    ) -> Result<Receipt, Rejection> {
        let repo = self.proposed_repo(self.repo_of(id, account)?)?;
        text::check_line(reason, "reason")?;
        Ok(Receipt::Repo(Box::new(self.end_repo_offer(repo, reason))))
    }

    fn end_repo_offer(&mut self, repo: Repo, reason: &str) -> Repo {
        let (reason, RepoTerms { seller, buyer, .. }) = (reason.to_owned(), repo.terms);
        let declined = self.close_repo(repo, RepoState::Declined);
        self.record(RepoEvent::RepoDeclined { repo: repo.id, seller, buyer, reason }, Vec::new());
        declined
    }

    /// Returns whether an account has an open repo, or an offer that prevents its closure.
    pub(super) fn is_bound_by_repo(&self, account: AccountId) -> bool {
        let mut waiting = self.repo.repos.waiting(account).filter_map(|id| self.repo.repos.get(id));
        waiting.any(|repo| {
            repo.state == RepoState::Open
                || repo.terms.seller == account
                || self.replays(OldRule::OffersBlockClosure)
        })
    }

    /// Declines the offers to an account that is being closed.
    pub(crate) fn decline_repo_offers(&mut self, account: AccountId, reason: &str) {
        for offer in self.repos_waiting(account, usize::MAX) {
            self.end_repo_offer(offer, reason);
        }
    }

    pub(super) fn close_repo(&mut self, repo: Repo, state: RepoState) -> Repo {
        let closed = Repo { state, closed_at: Some(self.now()), ..repo };
        self.put(record::Repo(repo.id), closed);
        closed
    }

    /// Returns a repo, after checking that the account is one of its parties.
    pub(super) fn repo_of(&self, id: RepoId, account: AccountId) -> Result<Repo, Rejection> {
        let repo = self.known_repo(id)?;
        if repo.terms.is_party(account) {
            return Ok(repo);
        }
        let message = messages::not_a_party(account.0, id.0);
        Err(Rejection::new(Reason::NotRepoParty, "account_id", message))
    }

    /// Checks that the repo is still on offer.
    fn proposed_repo(&self, repo: Repo) -> Result<Repo, Rejection> {
        if repo.state != RepoState::Proposed {
            return Err(wrong_state(&repo, "PROPOSED"));
        }
        if repo.expires_at <= self.now() {
            let message = messages::offer_expired(repo.id.0, repo.expires_at.0);
            return Err(Rejection::new(Reason::RepoExpired, "repo_id", message));
        }
        Ok(repo)
    }

    /// Builds the rejection for a leg that cannot be delivered.
    pub(super) fn repo_shortage(
        &self,
        repo: &Repo,
        opening: bool,
        short: RepoShortage,
    ) -> Rejection {
        let terms = &repo.terms;
        let leg = if opening { terms.opening_leg() } else { terms.return_leg() };
        // The message has no balances, because the caller may be the other party.
        match short {
            RepoShortage::Frozen => {
                let message = messages::account_frozen(leg.giver.0, leg.taker.0);
                Rejection::new(Reason::AccountFrozen, "repo_id", message)
            }
            RepoShortage::Goods => {
                let held = self.balances_at(leg.giver).map(|a| a.holding(terms.instrument));
                if held.is_some_and(|held| held.trading >= terms.quantity) {
                    return claimed(leg.giver, repo.id, self.leg_blockers(&leg)[0]);
                }
                if self.replays(OldRule::RepoRejectionsShowBalances) {
                    return repo
                        .shortage_of_allowances(leg.giver, held.unwrap_or_default().trading);
                }
                let message = messages::allowances_insufficient(leg.giver.0, repo.id.0);
                Rejection::new(Reason::GoodsShort, "repo_id", message)
            }
            RepoShortage::Cash => {
                let bank = if opening { terms.buyer_bank } else { terms.seller_bank };
                let cash = self.balances_at(leg.taker).map(|a| a.cash(bank));
                if cash.is_some_and(|cash| cash.available >= leg.amount) {
                    return claimed(leg.taker, repo.id, self.leg_blockers(&leg)[1]);
                }
                if self.replays(OldRule::RepoRejectionsShowBalances) {
                    let available = cash.unwrap_or_default().available;
                    return repo.shortage_of_money((leg.taker, bank), available, leg.amount);
                }
                let message = messages::money_insufficient(leg.taker.0, bank.0, repo.id.0);
                Rejection::new(Reason::CashShort, "repo_id", message)
            }
        }
    }

    /// Returns the repo with this number.
    ///
    /// # Errors
    /// Rejects with `UNKNOWN_REPO` if it does not exist.
    pub fn known_repo(&self, id: RepoId) -> Result<Repo, Rejection> {
        self.repo.repos.get(id).ok_or_else(|| {
            Rejection::new(Reason::UnknownRepo, "repo_id", messages::unknown_repo(id.0))
        })
    }
}

/// Builds the rejection for a repo leg when the account has enough allowances or money, but needs
/// them for undelivered trades.
///
/// The message has no figures, because the caller may be the other party.
/// Builds the rejection for a return leg whose assets the account has, but must keep for undelivered
/// trades or for orders.
fn claimed(AccountId(account): AccountId, RepoId(repo): RepoId, by: Option<Blocker>) -> Rejection {
    if matches!(by, Some(Blocker::Reservation(_))) {
        let message = messages::return_takes_reserved(repo, account);
        return Rejection::new(Reason::ReservedForOrders, "repo_id", message);
    }
    let message = messages::return_takes_owed(repo, account);
    Rejection::new(Reason::OwedForTrades, "repo_id", message)
}

pub(super) fn wrong_state(repo: &Repo, wanted: &str) -> Rejection {
    let message = messages::wrong_state(repo.id.0, repo.state.name(), wanted);
    Rejection::new(Reason::RepoState, "repo_id", message)
}
