//! The rejections of a repo's leg that stated a party's balance.

use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, BankId, Fen, Quantity};
use crate::topics::repo::{Repo, messages};

impl Repo {
    pub(crate) fn shortage_of_allowances(&self, giver: AccountId, held: Quantity) -> Rejection {
        let (instrument, needed) = (self.terms.instrument, self.terms.quantity);
        let message = messages::allowances_short(giver.0, held.0, instrument, self.id.0, needed.0);
        Rejection::new(Reason::GoodsShort, "repo_id", message)
    }

    pub(crate) fn shortage_of_money(
        &self,
        (taker, bank): (AccountId, BankId),
        available: Fen,
        needed: Fen,
    ) -> Rejection {
        let message = messages::money_short(taker.0, available, bank.0, self.id.0, needed);
        Rejection::new(Reason::CashShort, "repo_id", message)
    }
}
