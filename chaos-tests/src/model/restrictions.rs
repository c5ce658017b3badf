//! Restrictions as one list of those that stand, and what each scope forbids.

use registry_ledger::{
    AccountId, Authority, Command, ComplianceCommand, Date, FreePosition, Ledger,
    PledgeProductCommand, Reason, Receipt, RepoCommand, RepoState, RepoTerms, Restricted,
    Restriction, Trade, TransferCause,
};

use super::deeds::{Deed, DeedKind};
use super::{Model, Outcome, Planted, Refused, check_text, refuse};

/// No event has this number.
const UNNUMBERED: u64 = 0;

/// What some scope forbids.
#[derive(Clone, Copy, Debug)]
enum Act {
    Trade,
    MoveToTrading,
    /// Cancel, give help, pledge, lock, or give by merger, division or succession.
    GiveUnits,
    /// Withdraw, or pay on a pledge's claim.
    PayOut,
    SellInRepo,
    BuyInRepo,
}

/// Whether the seller of a trade wants to sell.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Sale {
    Voluntary,
    Enforced,
}

fn forbids(scope: Restricted, act: Act) -> bool {
    match scope {
        Restricted::Trading => {
            matches!(act, Act::Trade | Act::MoveToTrading | Act::SellInRepo | Act::BuyInRepo)
        }
        Restricted::Units => matches!(act, Act::MoveToTrading | Act::GiveUnits | Act::SellInRepo),
        Restricted::Cash => matches!(act, Act::PayOut | Act::BuyInRepo),
        Restricted::All => true,
    }
}

impl Model {
    pub(super) fn restrictions_of(&self, account: AccountId) -> impl Iterator<Item = &Restriction> {
        self.restrictions.iter().filter(move |(of, _)| *of == account).map(|(_, it)| it)
    }

    fn check_allowed(&self, account: AccountId, act: Act, field: &str) -> Result<(), Refused> {
        if self.restrictions_of(account).any(|it| forbids(it.scope, act)) {
            return refuse(Reason::AccountRestricted, field);
        }
        Ok(())
    }

    pub(super) fn check_may_reserve(&self, account: AccountId) -> Result<(), Refused> {
        self.check_allowed(account, Act::Trade, "account_id")
    }

    pub(super) fn check_may_open_as_seller(&self, seller: AccountId) -> Result<(), Refused> {
        self.check_allowed(seller, Act::SellInRepo, "repo_id")
    }

    /// Rejects a step that makes an earlier offer of a pledge or a lock binding.
    pub(super) fn check_offer_may_bind(
        &self,
        account: AccountId,
        field: &str,
    ) -> Result<(), Refused> {
        self.refuse_frozen(account, field)?;
        if self.plants(Planted::RestrictedOfferAccepted) {
            return Ok(());
        }
        self.check_allowed(account, Act::GiveUnits, field)?;
        self.check_no_debt(account, field)?;
        self.check_recall_stays(account, None, field)
    }

    pub(super) fn check_may_trade(&self, account: AccountId, field: &str) -> Result<(), Refused> {
        self.check_allowed(account, Act::Trade, field)
    }

    /// Rejects the opening of a repo whose seller may not promise the interest.
    pub(super) fn check_may_pay_interest(&self, terms: &RepoTerms) -> Result<(), Refused> {
        if terms.return_price > terms.opening_price {
            return self.check_allowed(terms.seller, Act::PayOut, "repo_id");
        }
        Ok(())
    }

    /// Whether a default may take an account's registered allowances for a seller.
    pub(super) fn may_cover(&self, giver: AccountId, seller: AccountId) -> bool {
        let act = if giver == seller { Act::MoveToTrading } else { Act::GiveUnits };
        self.check_allowed(giver, act, "").is_ok()
    }

    /// A deed, by one person or by two.
    pub(super) fn check_deed_allowed(&self, deed: &Deed, command: &Command) -> Result<(), Refused> {
        if let Command::Repo(RepoCommand::Accept { repo, .. }) = command {
            let repo = self.known_repo(*repo)?;
            if repo.state == RepoState::Proposed {
                self.check_may_open_as_seller(repo.terms.seller)?;
            }
        }
        if let Command::Repo(RepoCommand::Propose { terms, .. }) = command
            && terms.return_price > terms.opening_price
        {
            self.check_allowed(deed.account, Act::PayOut, "account_id")?;
        }
        if let Command::PledgeProduct(PledgeProductCommand::TakeOverClaim { pledge, .. }) = command
            && self.insured_by(deed.account, *pledge).is_none()
        {
            // No money would leave, because the command's own rule rejects it.
            return Ok(());
        }
        let act = match deed.kind {
            DeedKind::Surrender | DeedKind::Amendment => return Ok(()),
            DeedKind::Cancellation
            | DeedKind::Help
            | DeedKind::Pledge
            | DeedKind::Addition
            | DeedKind::Lock
            | DeedKind::Undertaking
            | DeedKind::Substitution => Act::GiveUnits,
            DeedKind::Withdrawal
            | DeedKind::ClaimPayment
            | DeedKind::TakeOver
            | DeedKind::Waiver => Act::PayOut,
            DeedKind::RepoOffer => Act::SellInRepo,
            DeedKind::RepoAcceptance => Act::BuyInRepo,
        };
        self.check_allowed(deed.account, act, "account_id")?;
        if matches!(deed.kind, DeedKind::Undertaking | DeedKind::Waiver) {
            self.refuse_frozen(deed.account, "account_id")?;
        }
        match deed.kind {
            // A debt blocks a withdrawal in both modes, which `check_commitments` has checked.
            DeedKind::Withdrawal => Ok(()),
            // A pending recall blocks no payment.
            DeedKind::ClaimPayment
            | DeedKind::RepoAcceptance
            | DeedKind::TakeOver
            | DeedKind::Waiver => self.check_no_debt(deed.account, "account_id"),
            _ => {
                self.check_no_debt(deed.account, "account_id")?;
                self.check_recall_stays(deed.account, self.debit_of(command), "account_id")
            }
        }
    }

    pub(super) fn check_may_move_to_trading(
        &self,
        account: AccountId,
        field: &str,
    ) -> Result<(), Refused> {
        self.check_allowed(account, Act::MoveToTrading, field)
    }

    /// What is neither a deed nor a trade.
    pub(super) fn check_move_allowed(&self, command: &Command) -> Result<(), Refused> {
        match *command {
            Command::MoveHolding { account, from: FreePosition::Registered, .. } => {
                self.check_may_move_to_trading(account, "account_id")?;
                self.check_recall_stays(account, self.debit_of(command), "account_id")
            }
            Command::Compliance(ComplianceCommand::Transfer { cause, from, .. })
                if cause != TransferCause::Court =>
            {
                self.check_allowed(from, Act::GiveUnits, "from_account_id")?;
                self.check_no_debt(from, "from_account_id")?;
                match self.debit_of(command) {
                    None => self.check_no_recall(from, "from_account_id"),
                    part => self.check_recall_stays(from, part, "from_account_id"),
                }
            }
            _ => Ok(()),
        }
    }

    /// Checks that both parties are open and were not restricted at the trade's time, and that a
    /// province sells only in its own auction.
    pub(super) fn check_traders(
        &self,
        date: Date,
        trade: &Trade,
        sale: Sale,
    ) -> Result<(), Refused> {
        let heeded = !self.plants(Planted::RestrictedAccountTrades);
        let bars = |it: &Restriction| {
            heeded && forbids(it.scope, Act::Trade) && it.imposed_at <= trade.traded_at
        };
        for (account, field) in [(trade.buyer, "buyer_account"), (trade.seller, "seller_account")] {
            self.check_open(account, field)?;
            let enforced = sale == Sale::Enforced && account == trade.seller;
            if !enforced && self.restrictions_of(account).any(bars) {
                return refuse(Reason::AccountRestricted, field);
            }
        }
        if sale == Sale::Enforced || self.is_auction_of_seller(date, trade) {
            return Ok(());
        }
        self.check_not_provincial(trade.seller, "seller_account")
    }

    pub(super) fn restrict(
        &mut self,
        account: AccountId,
        by: Authority,
        scope: Restricted,
        reason: &str,
        document: &str,
    ) -> Outcome {
        self.check_open(account, "account_id")?;
        check_text(reason, 200, "reason")?;
        check_text(document, 200, "document")?;
        if self.restrictions_of(account).count() >= 16 {
            return refuse(Reason::TooLong, "account_id");
        }
        let (reason, document, imposed_at) = (reason.to_owned(), document.to_owned(), self.now);
        let imposed = Restriction { number: UNNUMBERED, by, scope, reason, document, imposed_at };
        self.restrictions.push((account, imposed));
        Ok(Receipt::Account(account))
    }

    /// Restrictions, reversible entries, files and undertakings are known by their event numbers.
    /// The model writes no events, so it reads these numbers after every command. The auditor checks
    /// that they are right.
    pub fn learn_numbers(&mut self, ledger: &Ledger) {
        self.learn_booking_event(ledger);
        self.learn_ids(ledger);
        if let Some((account, newest)) = self.restrictions.last_mut()
            && newest.number == UNNUMBERED
            && let Some(found) = ledger.holder(*account).and_then(|it| it.restrictions.last())
        {
            newest.number = found.number;
        }
    }

    pub(super) fn lift_restriction(
        &mut self,
        account: AccountId,
        number: u64,
        by: Authority,
        document: &str,
    ) -> Outcome {
        self.check_open(account, "account_id")?;
        check_text(document, 200, "document")?;
        let is_it = |(of, it): &(AccountId, Restriction)| {
            (*of, it.number, it.by) == (account, number, by) && number != UNNUMBERED
        };
        let Some(place) = self.restrictions.iter().position(is_it) else {
            return refuse(Reason::UnknownRestriction, "restriction_id");
        };
        self.restrictions.remove(place);
        Ok(Receipt::Account(account))
    }
}
