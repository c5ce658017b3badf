//! The cells that version 12 of the rules added to the table in `docs/market/outflows.md`.

use registry_ledger::{AccountId, AccountKind, BankId, Reason, Repo, RepoShortage, RepoTerms};

use super::positions::Position;
use super::{Model, Planted, Refused, refuse};

impl Model {
    pub(super) fn has_twelfth_rules(&self) -> bool {
        self.later_rules >= 11
    }

    pub(super) fn check_not_provincial(
        &self,
        seller: AccountId,
        field: &str,
    ) -> Result<(), Refused> {
        let is_provincial = self.kind_of(seller) == Some(AccountKind::Province);
        if is_provincial && self.has_twelfth_rules() && !self.plants(Planted::ProvinceSellsFreely) {
            return refuse(Reason::AccountKind, field);
        }
        Ok(())
    }

    /// The allowances that a repo's leg can take from an account.
    pub(super) fn tonnes_for_leg(&self, giver: AccountId, terms: &RepoTerms) -> i128 {
        match self.has_twelfth_rules() {
            true => self.spare_tonnes(giver, terms.instrument),
            false => self.positions.goods(giver, terms.instrument, Position::Trading),
        }
    }

    /// The money that a repo's leg can take from an account.
    pub(super) fn money_for_leg(&self, taker: AccountId, bank: BankId) -> i128 {
        match self.has_twelfth_rules() {
            true => self.spare_money(taker, bank),
            false => self.positions.cash(taker, bank),
        }
    }

    /// Whether a return is short only because undelivered trades need what the party has.
    pub(super) fn is_return_owed_elsewhere(&self, repo: &Repo, shortage: RepoShortage) -> bool {
        let terms = &repo.terms;
        let tonnes = i128::from(terms.quantity.0);
        match shortage {
            RepoShortage::Frozen => false,
            RepoShortage::Goods => {
                self.positions.goods(terms.buyer, terms.instrument, Position::Trading) >= tonnes
            }
            RepoShortage::Cash => {
                let fen = tonnes * i128::from(terms.return_price.0);
                self.positions.cash(terms.seller, terms.seller_bank) >= fen
            }
        }
    }
}
