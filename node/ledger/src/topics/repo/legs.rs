//! A repo's legs. Each is an atomic delivery versus payment: allowances move one way and money the
//! other.

use super::{RepoShortage, RepoTerms};
use crate::base::types::{AccountId, BankId, Fen, InstrumentCode, Quantity};
use crate::journal::{CashControl, CashPosition, Position, Posting};
use crate::ledger::Ledger;
use crate::receipt::{CashBalance, Holding};
use crate::replay::RepoPayment;
use crate::topics::outflow::{Blocker, Outflow, Purpose};

/// One leg of a repo. The `giver` delivers allowances to the `taker`, and the `taker` pays `amount`
/// for them.
#[derive(Clone, Copy, Debug)]
pub(super) struct Leg {
    pub(super) giver: AccountId,
    pub(super) taker: AccountId,
    giver_bank: BankId,
    taker_bank: BankId,
    instrument: InstrumentCode,
    quantity: Quantity,
    pub(super) amount: Fen,
    giver_purpose: Purpose,
    taker_purpose: Purpose,
}

/// Both parties' balances as they will be after a repo leg. They are computed before anything
/// moves.
#[derive(Clone, Copy, Debug)]
pub(super) struct Moved {
    giver_holding: Holding,
    taker_holding: Holding,
    giver_cash: CashBalance,
    taker_cash: CashBalance,
    /// The new net amounts that the paying bank and the receiving bank have received from other
    /// banks. `None` if both parties use the same bank.
    interbank: Option<(Fen, Fen)>,
}

impl RepoTerms {
    /// Returns whether the seller pays more in the return leg than it receives in the opening leg.
    pub(crate) fn has_interest(&self) -> bool {
        self.return_price > self.opening_price
    }

    /// Returns the outflows of the opening leg: the seller's allowances and the buyer's money.
    pub(crate) fn opening_outflows(&self) -> [Outflow; 2] {
        self.opening_leg().outflows()
    }

    /// Returns the opening leg. Its amount cannot overflow, because the terms were validated when
    /// the repo was offered.
    pub(super) fn opening_leg(&self) -> Leg {
        Leg {
            giver: self.seller,
            taker: self.buyer,
            giver_bank: self.seller_bank,
            taker_bank: self.buyer_bank,
            instrument: self.instrument,
            quantity: self.quantity,
            amount: self.opening_amount().unwrap_or_default(),
            giver_purpose: match self.has_interest() {
                true => Purpose::RepoSaleWithInterest,
                false => Purpose::RepoSale,
            },
            taker_purpose: Purpose::RepoPurchase,
        }
    }

    pub(super) fn return_leg(&self) -> Leg {
        Leg {
            giver: self.buyer,
            taker: self.seller,
            giver_bank: self.buyer_bank,
            taker_bank: self.seller_bank,
            amount: self.return_amount().unwrap_or_default(),
            giver_purpose: Purpose::RepoReturn,
            taker_purpose: Purpose::RepoReturn,
            ..self.opening_leg()
        }
    }
}

impl Leg {
    /// Returns the leg's outflows: the giver's allowances and the taker's money.
    fn outflows(&self) -> [Outflow; 2] {
        [
            Outflow::new(self.giver, self.giver_purpose).of_trading(self.instrument, self.quantity),
            Outflow::new(self.taker, self.taker_purpose).of_money(self.taker_bank, self.amount),
        ]
    }

    pub(super) fn postings(&self) -> Vec<Posting> {
        let Self { giver, taker, giver_bank, taker_bank, instrument, quantity, amount, .. } = *self;
        let goods = |account, quantity| Posting::Goods {
            account,
            instrument,
            position: Position::Trading,
            quantity,
        };
        let cash = |account, bank, amount| Posting::Cash {
            account,
            bank,
            position: CashPosition::Available,
            amount,
        };
        let interbank =
            |bank, amount| Posting::CashControl { bank, control: CashControl::Interbank, amount };
        let less = Fen(amount.0.saturating_neg());
        let mut postings = vec![
            goods(giver, Quantity(quantity.0.saturating_neg())),
            goods(taker, quantity),
            cash(taker, taker_bank, less),
            cash(giver, giver_bank, amount),
        ];
        if giver_bank != taker_bank {
            postings.extend([interbank(taker_bank, amount), interbank(giver_bank, less)]);
        }
        postings
    }
}

impl Ledger {
    /// Returns the claims that block the giver's allowances and the taker's money.
    pub(super) fn leg_blockers(&self, leg: &Leg) -> [Option<Blocker>; 2] {
        leg.outflows().map(|outflow| self.blocker(outflow))
    }

    /// Computes the balances after a leg, or returns the shortage that prevents it. Changes
    /// nothing.
    pub(super) fn repo_leg(&self, leg: &Leg) -> Result<Moved, RepoShortage> {
        let (goods, cash) = (RepoShortage::Goods, RepoShortage::Cash);
        let blockers @ [goods_blocker, cash_blocker] = self.leg_blockers(leg);
        if blockers.iter().any(|blocker| matches!(blocker, Some(Blocker::Freeze))) {
            return Err(RepoShortage::Frozen);
        }
        let giver = self.balances_at(leg.giver).ok_or(goods)?;
        let taker = self.balances_at(leg.taker).ok_or(cash)?;
        let mut giver_holding = giver.holding(leg.instrument);
        let mut taker_holding = taker.holding(leg.instrument);
        let mut giver_cash = giver.cash(leg.giver_bank);
        let mut taker_cash = taker.cash(leg.taker_bank);
        if giver_holding.trading < leg.quantity || goods_blocker.is_some() {
            return Err(goods);
        }
        if taker_cash.available < leg.amount || cash_blocker.is_some() {
            return Err(cash);
        }
        // Nothing below can overflow: all positions add up to the quantity issued, and all money
        // adds up to the amount deposited.
        let sub = |from: Fen| from.checked_sub(leg.amount).ok_or(cash);
        let add = |to: Fen| to.checked_add(leg.amount).ok_or(cash);
        giver_holding.trading = giver_holding.trading.checked_sub(leg.quantity).ok_or(goods)?;
        taker_holding.trading = taker_holding.trading.checked_add(leg.quantity).ok_or(goods)?;
        taker_cash.available = sub(taker_cash.available)?;
        giver_cash.available = add(giver_cash.available)?;
        let interbank = if leg.giver_bank == leg.taker_bank {
            None
        } else {
            let paying = self.all_banks().get(leg.taker_bank).ok_or(cash)?;
            let receiving = self.all_banks().get(leg.giver_bank).ok_or(cash)?;
            Some((sub(paying.books.interbank)?, add(receiving.books.interbank)?))
        };
        Ok(Moved { giver_holding, taker_holding, giver_cash, taker_cash, interbank })
    }

    /// Stores the new balances of both parties. This cannot fail.
    pub(super) fn post_repo_leg(&mut self, leg: &Leg, moved: &Moved) {
        let sides = [
            (leg.giver, leg.giver_bank, moved.giver_holding, moved.giver_cash),
            (leg.taker, leg.taker_bank, moved.taker_holding, moved.taker_cash),
        ];
        for (account, bank, holding, cash) in sides {
            if let Some(holder) = self.balances_mut(account) {
                holder.set_holding(leg.instrument, holding);
                holder.set_cash(bank, cash);
            }
        }
        self.note_repo_payment(RepoPayment {
            payer: (leg.taker, leg.taker_bank),
            payee: (leg.giver, leg.giver_bank),
            amount: leg.amount,
        });
        if let Some((paying, receiving)) = moved.interbank {
            self.note_opening_balances();
            for (bank, interbank) in [(leg.taker_bank, paying), (leg.giver_bank, receiving)] {
                self.set_interbank(bank, interbank);
            }
        }
    }
}
