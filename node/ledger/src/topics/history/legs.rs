//! The postings that a settled trade causes for one of its parties.

use crate::base::types::{AccountId, Fen, Quantity, Trade};
use crate::journal::{CashPosition, Position, Posting};

/// Returns the account's postings for a trade. Empty if the account is not a party.
pub(super) fn legs(trade: &Trade, account: AccountId) -> Vec<Posting> {
    let instrument = trade.instrument;
    // Cannot overflow: the amount was checked when the trade was accepted.
    let amount = trade.amount().unwrap_or_default();
    let less = |number: i64| number.saturating_neg();
    let mut legs = Vec::with_capacity(2);
    if trade.seller == account {
        let (position, quantity) = (Position::Trading, Quantity(less(trade.quantity.0)));
        legs.push(Posting::Goods { account, instrument, position, quantity });
        let (bank, position) = (trade.seller_bank, CashPosition::Available);
        legs.push(Posting::Cash { account, bank, position, amount });
    }
    if trade.buyer == account {
        let (position, quantity) = (Position::PendingIn, trade.quantity);
        legs.push(Posting::Goods { account, instrument, position, quantity });
        let (bank, position) = (trade.buyer_bank, CashPosition::Available);
        legs.push(Posting::Cash { account, bank, position, amount: Fen(less(amount.0)) });
    }
    legs
}

/// Returns the postings that belong to `account`.
pub(super) fn own(postings: Vec<Posting>, account: AccountId) -> Vec<Posting> {
    let mut postings = postings;
    postings.retain(|posting| match posting {
        Posting::Goods { account: of, .. } | Posting::Cash { account: of, .. } => *of == account,
        Posting::GoodsControl { .. } | Posting::CashControl { .. } => false,
    });
    postings
}
