//! The cells about provinces and repos in the table of `docs/market/outflows.md`.

use registry_ledger::{AccountId, AccountKind, BankId, Reason, Repo, RepoShortage, RepoTerms};

use super::positions::Position;
use super::pre_trade::Reservable;
use super::{Model, Planted, Refused, refuse};

impl Model {
    pub(super) fn check_not_provincial(
        &self,
        seller: AccountId,
        field: &str,
    ) -> Result<(), Refused> {
        let is_provincial = self.kind_of(seller) == Some(AccountKind::Province);
        if is_provincial && !self.plants(Planted::ProvinceSellsFreely) {
            return refuse(Reason::AccountKind, field);
        }
        Ok(())
    }

    /// Refuses a frozen account or a province as the giver of collateral.
    pub(super) fn check_may_give_collateral(
        &self,
        giver: AccountId,
        field: &str,
    ) -> Result<(), Refused> {
        self.refuse_frozen(giver, field)?;
        self.check_not_provincial(giver, field)
    }

    /// The allowances that a repo's leg can take from an account.
    pub(super) fn tonnes_for_leg(&self, giver: AccountId, terms: &RepoTerms) -> i128 {
        self.spare_tonnes(giver, terms.instrument)
            .min(self.unreserved(giver, Reservable::Tonnes(terms.instrument)))
    }

    /// The money that a repo's leg can take from an account.
    pub(super) fn money_for_leg(&self, taker: AccountId, bank: BankId) -> i128 {
        self.spare_money(taker, bank).min(self.unreserved(taker, Reservable::Money(bank)))
    }

    /// If the party that is short for a return has the assets, returns the claim that binds them.
    pub(super) fn claim_against_return(
        &self,
        repo: &Repo,
        shortage: RepoShortage,
    ) -> Option<Reason> {
        let terms = &repo.terms;
        let tonnes = i128::from(terms.quantity.0);
        let (needed, balance, spare) = match shortage {
            RepoShortage::Frozen => return None,
            RepoShortage::Goods => (
                tonnes,
                self.positions.goods(terms.buyer, terms.instrument, Position::Trading),
                self.spare_tonnes(terms.buyer, terms.instrument),
            ),
            RepoShortage::Cash => (
                tonnes * i128::from(terms.return_price.0),
                self.positions.cash(terms.seller, terms.seller_bank),
                self.spare_money(terms.seller, terms.seller_bank),
            ),
        };
        let claim = if spare < needed { Reason::OwedForTrades } else { Reason::ReservedForOrders };
        (balance >= needed).then_some(claim)
    }
}
