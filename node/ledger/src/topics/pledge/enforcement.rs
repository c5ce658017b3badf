//! Default and enforcement. The proceeds of a sale go to the pledgee up to its claim, and the
//! remainder goes to the pledgor.

use super::{PledgeEvent, messages};
use crate::base::calendar::beijing_day_end;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{BankId, Date, Fen, LedgerTime, PledgeId, Quantity, Trade};
use crate::base::validation::text;
use crate::journal::{CashControl, CashPosition, Position};
use crate::ledger::Ledger;
use crate::receipt::{CashBalance, Receipt};
use crate::replay::OldRule;
use crate::topics::cash::{
    cash_debit_posting, into_control_account, minus, out_of_control_account, plus, positive_amount,
};
use crate::topics::holder::account::overflow;
use crate::topics::pledge::check::{FIELD, require_no_stay, require_pledgee, require_state};
use crate::topics::pledge::record;
use crate::topics::pledge::sale_reversal::CollateralSale;
use crate::topics::pledge::state::{Pledge, PledgeRef, PledgeState, RUNNING};

impl Ledger {
    /// Records the pledgee's declaration of a default, with a hash of its evidence. The pledgor's
    /// time to meet a margin call, or to repay after maturity, must have run out.
    pub(super) fn default_pledge(
        &mut self,
        actor: &str,
        id: PledgeId,
        version: u32,
        claim: Fen,
        evidence_sha256: [u8; 32],
    ) -> Result<Receipt, Rejection> {
        require_pledgee(actor, &*self.known_pledge(id)?)?;
        // Accept the command even if the pledge has changed since `version`. Otherwise the pledgor
        // could delay a default indefinitely by changing the pledge.
        let pledge = &*self.pledge_at_or_after_version(id, version, &RUNNING)?;
        self.check_claim(pledge, claim)?;
        let over = cure_period_end(pledge);
        if self.now() < over {
            let message = messages::cure_period_open(id.0, over.0);
            return Err(Rejection::new(Reason::CurePeriodOpen, FIELD, message));
        }
        let closed = self.known_instrument(pledge.instrument, FIELD)?.last_close_date;
        if let Some(date) = closed.filter(|date| self.is_disputed(*date))
            && self.now() < overdue(pledge)
        {
            let message = messages::call_close_disputed(date);
            return Err(Rejection::new(Reason::CurePeriodOpen, FIELD, message));
        }
        if let Some(date) = closed.filter(|date| self.is_unconfirmed(*date))
            && self.now() < overdue(pledge)
            && !self.replays(OldRule::DefaultOnUnconfirmedClose)
        {
            let message = messages::close_not_confirmed(date);
            return Err(Rejection::new(Reason::CurePeriodOpen, FIELD, message));
        }

        self.enter_default(pledge.to_ref(), claim, evidence_sha256);
        self.pledge_receipt(id)
    }

    pub(super) fn enter_default(
        &mut self,
        pledge: PledgeRef,
        claim: Fen,
        evidence_sha256: [u8; 32],
    ) {
        self.end_substitution(pledge.id);
        self.change_pledge(pledge.id, |pledge| {
            pledge.state = PledgeState::Defaulted;
            pledge.cure_deadline = None;
            pledge.claim = claim;
        });
        self.record(PledgeEvent::PledgeDefaulted { pledge, claim, evidence_sha256 }, Vec::new());
    }

    /// Allows the collateral to be sold, on the decision of two officers.
    pub(super) fn enforce_pledge(
        &mut self,
        id: PledgeId,
        version: u32,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        let needed = [PledgeState::Defaulted];
        // Accept the command even if the pledge has changed since `version`. Otherwise the pledgor
        // could delay enforcement indefinitely by paying one fen before each approval. However, the
        // officers must have seen the current claim.
        let has_new_claim = version < self.known_pledge(id)?.loan.claim_version;
        let pledge = if has_new_claim || self.replays(OldRule::EnforcementNeedsExactVersion) {
            self.pledge_in(id, version, &needed)?
        } else {
            self.pledge_at_or_after_version(id, version, &needed)?
        };
        require_no_stay(&pledge)?;
        text::check_line(document, "document")?;
        let (pledge, document) = (pledge.to_ref(), document.to_owned());

        self.change_pledge(id, |pledge| pledge.state = PledgeState::Enforcing);
        self.record(PledgeEvent::PledgeEnforcing { pledge, document }, Vec::new());
        self.pledge_receipt(id)
    }

    /// Sells collateral in one trade of the open day, under enforcement or as an agreed sale. The
    /// trade is delivered immediately, and the pledgee is paid first.
    pub(super) fn sell_pledged(
        &mut self,
        id: PledgeId,
        date: Date,
        trade: &Trade,
        log_index: u64,
    ) -> Result<Receipt, Rejection> {
        let pledge = &*self.known_pledge(id)?;
        // The first sale has changed the pledge, so any other rejection would hide a repetition.
        if !self.replays(OldRule::NoAgreedSales) {
            self.check_not_repeated(date, trade)?;
        }
        let agreed = pledge.loan.sale.filter(|(_, ends)| self.now() < *ends).map(|(sale, _)| sale);
        if agreed.is_none() {
            if RUNNING.contains(&pledge.state) && !self.replays(OldRule::NoAgreedSales) {
                let message = messages::sale_not_agreed(id.0);
                return Err(Rejection::new(Reason::PledgeNotActive, FIELD, message));
            }
            require_state(pledge, &[PledgeState::Enforcing])?;
        }
        require_no_stay(pledge)?;
        check_sale(pledge, trade)?;
        agreed.map_or(Ok(()), |sale| self.check_agreed_sale(pledge, sale, trade))?;
        let checked = self.check_single(date, trade, trade.quantity, log_index)?;
        self.check_lowest_price(date, trade)?;
        let amount = trade.amount().ok_or_else(|| overflow("trade.quantity_tco2e"))?;
        let (due, contract_quantity) = (pledge.debt(), pledge.contract_quantity);
        let share = amount.min(due);
        let left = pledge.quantity.checked_sub(trade.quantity);
        let left = left.ok_or_else(|| overflow("trade.quantity_tco2e"))?;
        let (of, sold, rest) = (pledge.to_ref(), pledge.goods(trade.quantity), pledge.goods(left));
        let proceeds = plus(pledge.proceeds, share)?;
        let at_bank = plus(self.proceeds(of.pledgee), share)?;
        let done = share == due || left == Quantity(0);
        #[cfg(feature = "planted")]
        let done =
            done || crate::planted::is_disabled(crate::planted::Fix::ReleaseNeedsFullPayment);

        let postings = self.unpledge(sold, Position::Trading);
        let what = PledgeEvent::PledgedSold {
            pledge: of,
            date,
            trade: trade.number,
            quantity: trade.quantity,
            left,
        };
        self.record(what, postings);
        let receipt = self.settle_checked(date, trade, checked, log_index);
        let mut postings = self.pay_pledgee(trade, share, at_bank);
        if done {
            postings.extend(self.unpledge(rest, Position::Registered));
        }
        self.change_pledge(id, |pledge| {
            pledge.quantity = if done { Quantity(0) } else { left };
            if done {
                (pledge.state, pledge.cure_deadline) = (PledgeState::Disposed, None);
            }
            match agreed {
                Some(_) => pledge.repay_from_sale(trade.quantity, share),
                None => pledge.proceeds = proceeds,
            }
        });
        self.record(
            PledgeEvent::ProceedsPaid { pledge: of, amount: share, disposed: done },
            postings,
        );
        self.forward_proceeds(of, share);
        if !self.replays(OldRule::IncompleteReversals) {
            let released = if done { left } else { Quantity(0) };
            let sale =
                CollateralSale { pledge: id, share, insurer: self.claim_holder(id), released };
            self.put(record::CollateralSale(date, trade.number.0), sale);
        }
        if agreed.is_some() {
            let removed =
                contract_quantity.0.saturating_sub(self.known_pledge(id)?.contract_quantity.0);
            self.put(record::AgreedSale(date, trade.number.0), Quantity(removed));
            self.watch_pledge_now(id);
        }
        Ok(receipt)
    }

    /// Checks the minimum price of a sale of collateral.
    ///
    /// An auction has no price band. Without a minimum, a buyer could get the whole collateral for
    /// almost nothing, and the pledgor would still owe the loan.
    fn check_lowest_price(&self, date: Date, trade: &Trade) -> Result<(), Rejection> {
        if self.replays(OldRule::CollateralSellsAtAnyPrice) {
            return Ok(());
        }
        let close = self.previous_close_on(date, trade.instrument)?;
        let (lowest, _) = self.block_band(date, trade.instrument, close);
        if trade.price >= lowest {
            return Ok(());
        }
        let message = messages::sale_price_too_low(lowest);
        Err(Rejection::new(Reason::PriceLimit, "trade.price_yuan", message))
    }

    /// Pays the pledgee its share of the proceeds from a sale of collateral. The money moves from
    /// the seller's account at the pledgee bank to that bank's `Proceeds` control account.
    fn pay_pledgee(
        &mut self,
        trade: &Trade,
        share: Fen,
        at_bank: Fen,
    ) -> Vec<crate::journal::Posting> {
        let (seller, bank) = (trade.seller, trade.seller_bank);
        let held = self.balances_at(seller).map(|holder| holder.cash(bank)).unwrap_or_default();
        // This cannot underflow, because the sale has just credited at least this amount.
        let available = held.available.checked_sub(share).unwrap_or_default();
        self.set_cash(seller, bank, CashBalance { available, ..held });
        self.set_proceeds(bank, at_bank);
        vec![
            cash_debit_posting(seller, bank, CashPosition::Available, share),
            into_control_account(bank, CashControl::Proceeds, share),
        ]
    }

    pub(super) fn take_proceeds(
        &mut self,
        bank: BankId,
        amount: Fen,
    ) -> Result<Receipt, Rejection> {
        let known = self.known_bank(bank, "bank_id")?;
        positive_amount(amount)?;
        if known.proceeds < amount {
            let message = messages::proceeds_short(bank.0, known.proceeds, amount);
            return Err(Rejection::new(Reason::InsufficientCash, "amount_yuan", message));
        }
        let left = minus(known.proceeds, amount)?;
        let mut control_accounts = known.own.control_accounts;
        control_accounts.withdrawn = plus(control_accounts.withdrawn, amount)?;

        self.set_control_accounts(bank, control_accounts);
        self.set_proceeds(bank, left);
        let postings = vec![
            out_of_control_account(bank, CashControl::Proceeds, amount),
            into_control_account(bank, CashControl::Withdrawn, amount),
        ];
        self.record(PledgeEvent::ProceedsTaken {}, postings);
        Ok(Receipt::Proceeds { bank, left })
    }
}

/// Checks that a trade is a valid sale of the pledge's collateral. It must sell the pledged
/// instrument, be paid at the pledgee bank, and sell no more than is needed to pay the claim.
fn check_sale(pledge: &Pledge, trade: &Trade) -> Result<(), Rejection> {
    let refuse =
        |reason, name: &str, message| Err(Rejection::new(reason, format!("trade.{name}"), message));
    if trade.seller != pledge.pledgor {
        let message = messages::of_other_account(pledge.id.0, pledge.pledgor.0);
        return refuse(Reason::NotCounterparty, "seller_account", message);
    }
    if trade.seller_bank != pledge.pledgee {
        let message = messages::paid_at_pledgee(pledge.pledgee.0);
        return refuse(Reason::NotCounterparty, "seller_bank", message);
    }
    if trade.instrument != pledge.instrument {
        let message = messages::of_other_instrument(pledge.id.0, pledge.instrument);
        return refuse(Reason::WrongInstrument, "instrument", message);
    }
    let due = pledge.debt();
    let one_less = i128::from(trade.quantity.0).saturating_sub(1);
    let enough = one_less.saturating_mul(trade.price.0.into()) >= i128::from(due.0);
    if trade.quantity > pledge.quantity || (enough && trade.quantity.0 > 1) {
        let message =
            messages::over_disposal(pledge.id.0, pledge.quantity.0, due, trade.quantity.0);
        return refuse(Reason::OverDisposal, "quantity_tco2e", message);
    }
    Ok(())
}

/// Returns the time from which the pledgee may declare a default. This is the earlier of two times:
/// the deadline of a margin call, and the end of the cure period that follows the loan's maturity.
fn cure_period_end(pledge: &Pledge) -> LedgerTime {
    let overdue = overdue(pledge);
    pledge.cure_deadline.map_or(overdue, |deadline| deadline.min(overdue))
}

fn overdue(pledge: &Pledge) -> LedgerTime {
    let matured = beijing_day_end(pledge.terms.maturity);
    LedgerTime(matured.0.saturating_add(pledge.terms.cure_period_ms))
}
