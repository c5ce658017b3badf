//! What sales of pledged tonnes bring: to the pledgee first, the rest to the pledgor.

use registry_ledger::journal::CashControl;
use registry_ledger::{
    BankId, Date, Fen, PledgeId, PledgeState, Reason, Receipt, Reversible, Trade,
};

use super::day::amount;
use super::pledges::Contract;
use super::positions::{Position, fits};
use super::registration::check_positive;
use super::restrictions::Sale;
use super::{Model, Outcome, Planted, Refused, refuse};

impl Model {
    /// One trade takes its tonnes from the pledge; refused, it takes none.
    pub(super) fn sell_pledged(&mut self, id: PledgeId, date: Date, trade: &Trade) -> Outcome {
        let contract = self.contract(id)?.clone();
        let mut deals = self.days.get(&date).into_iter().flat_map(|day| &day.deals);
        if let Some(earlier) = deals.find(|it| it.trade.number == trade.number) {
            let is_same = earlier.trade == *trade;
            let reason = if is_same { Reason::TradeDuplicate } else { Reason::TradeConflict };
            return refuse(reason, "trade.trade_number");
        }
        let is_agreed = contract.loan.sale.is_some_and(|(_, ends)| self.now < ends);
        if !is_agreed {
            self.contract_in(id, &[PledgeState::Enforcing])?;
        }
        self.refuse_stay(&contract)?;
        let due = if is_agreed { contract.terms.principal.0.into() } else { contract.due() };
        check_sale(&contract, due, trade)?;
        self.check_agreed_sale(&contract, trade)?;
        let before = self.positions.clone();
        let sold = i128::from(trade.quantity.0);
        self.free_pledged(id, sold, Position::Trading);
        // What takes nothing from the pledge enforces nothing, and is refused as any trade is.
        let sale = if sold > 0 { Sale::Enforced } else { Sale::Voluntary };
        let receipt = match self.settle_trade(date, trade, sale) {
            Ok(receipt) => receipt,
            Err(refused) => {
                self.positions = before;
                return Err(refused);
            }
        };
        let brought = amount(trade);
        let share = if self.plants(Planted::PledgeeTakesAll) { brought } else { brought.min(due) };
        self.positions.post_cash(trade.seller, trade.seller_bank, -share);
        self.pay_creditor(&contract, share);
        let left = contract.tonnes - sold;
        let done = left == 0 || brought >= due;
        if done {
            self.free_pledged(id, left, Position::Registered);
        }
        let changed = self.change(id);
        changed.tonnes = if done { 0 } else { left };
        if done {
            (changed.state, changed.cure_deadline) = (PledgeState::Disposed, None);
        }
        if is_agreed {
            changed.owe(fits(due - share));
            changed.state = if share == due { PledgeState::Released } else { changed.state };
            (changed.loan.pending, changed.loan.before_repayment) = (None, None);
            changed.loan.sale_proceeds.push(Fen(fits(share)));
            changed.loan.sale.take_if(|(sale, _)| {
                sale.quantity.0 -= trade.quantity.0;
                done || sale.quantity.0 == 0
            });
        } else {
            changed.brought.push(share);
        }
        let removed = is_agreed.then_some(contract.agreed_tonnes - changed.agreed_tonnes);
        self.note_collateral_sale(id, trade, share, if done { left } else { 0 }, removed);
        self.watch(id);
        Ok(receipt)
    }

    pub(super) fn proceeds(&self, bank: BankId) -> i128 {
        let of_bank = self.pledges.proceeds.iter().filter(|(of, _)| *of == bank);
        of_bank.map(|(_, fen)| fen).sum()
    }

    pub(super) fn take_proceeds(&mut self, bank: BankId, wanted: Fen) -> Outcome {
        if !self.banks.contains_key(&bank) {
            return refuse(Reason::UnknownBank, "bank_id");
        }
        check_positive(wanted.0, "amount_yuan")?;
        let fen = i128::from(wanted.0);
        if self.proceeds(bank) < fen {
            return refuse(Reason::InsufficientCash, "amount_yuan");
        }
        self.pledges.proceeds.push((bank, -fen));
        self.pay_out(bank, fen);
        self.note_booking(
            Reversible::Payout { control: CashControl::Proceeds, bank, amount: wanted },
            None,
        );
        Ok(Receipt::Proceeds { bank, left: Fen(fits(self.proceeds(bank))) })
    }
}

fn check_sale(contract: &Contract, due: i128, trade: &Trade) -> Result<(), Refused> {
    if trade.seller != contract.pledgor {
        return refuse(Reason::NotCounterparty, "trade.seller_account");
    }
    if trade.seller_bank != contract.pledgee {
        return refuse(Reason::NotCounterparty, "trade.seller_bank");
    }
    if trade.instrument != contract.instrument {
        return refuse(Reason::WrongInstrument, "trade.instrument");
    }
    let tonnes = i128::from(trade.quantity.0);
    let one_less_is_enough = tonnes > 1 && (tonnes - 1) * i128::from(trade.price.0) >= due;
    if tonnes > contract.tonnes || one_less_is_enough {
        return refuse(Reason::OverDisposal, "trade.quantity_tco2e");
    }
    Ok(())
}
