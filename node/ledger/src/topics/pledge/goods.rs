//! Moves allowances into and out of the `pledged` position within one account.

use crate::base::rejection::Rejection;
use crate::base::types::{AccountId, FreePosition, InstrumentCode, Quantity};
use crate::journal::{Position, Posting};
use crate::ledger::Ledger;
use crate::receipt::Holding;
use crate::topics::holder::account::insufficient_holding;

/// A quantity of one instrument in one account.
#[derive(Clone, Copy, Debug)]
pub(super) struct Goods {
    pub(super) account: AccountId,
    pub(super) instrument: InstrumentCode,
    pub(super) quantity: Quantity,
}

impl Ledger {
    /// Checks that the account has enough free allowances, and returns its holding as it will be
    /// once they are pledged.
    pub(super) fn pledgeable(
        &self,
        goods: Goods,
        from: FreePosition,
        field: &str,
    ) -> Result<Holding, Rejection> {
        let held = self.known_balances(goods.account, field)?.holding(goods.instrument);
        held.moved(from.into(), Position::Pledged, goods.quantity).ok_or_else(|| {
            insufficient_holding(goods.account, goods.instrument, held.free(from), goods.quantity)
        })
    }

    /// Moves allowances into the `pledged` position, and returns the postings. `after` is the
    /// resulting holding, as computed by [`Ledger::pledgeable`].
    pub(super) fn put_pledged(
        &mut self,
        goods: Goods,
        after: Holding,
        from: FreePosition,
    ) -> Vec<Posting> {
        self.set_holding(goods.account, goods.instrument, after);
        postings(goods, from.into(), Position::Pledged)
    }

    /// Moves allowances from the `pledged` position to the position `to`. If the account has too
    /// few pledged allowances, the ledger is corrupt.
    pub(super) fn unpledge(&mut self, goods: Goods, to: Position) -> Vec<Posting> {
        if goods.quantity <= Quantity(0) {
            return Vec::new();
        }
        let held = self.balances_at(goods.account).map(|holder| holder.holding(goods.instrument));
        let after = held.and_then(|held| held.moved(Position::Pledged, to, goods.quantity));
        let Some(after) = after else {
            self.report_corruption(crate::faults::messages::collateral_missing(
                goods.account.0,
                goods.quantity.0,
                goods.instrument,
            ));
            return Vec::new();
        };
        self.set_holding(goods.account, goods.instrument, after);
        postings(goods, Position::Pledged, to)
    }
}

fn postings(goods: Goods, from: Position, to: Position) -> Vec<Posting> {
    let Goods { account, instrument, quantity } = goods;
    let less = Quantity(quantity.0.saturating_neg());
    vec![
        Posting::Goods { account, instrument, position: from, quantity: less },
        Posting::Goods { account, instrument, position: to, quantity },
    ]
}
