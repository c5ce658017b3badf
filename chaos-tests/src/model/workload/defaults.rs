//! Around a default: taking away what is owed, filling the sources of cover, paying back; and
//! the registry's own money.

use registry_ledger::{
    AccountId, AccountKind, Command, DayState, Fen, FreePosition, ParameterName as Name, Quantity,
};

use super::calls::by_firm;
use super::compliance::registered;
use super::parameters::switch;
use super::{Asked, Workload};
use crate::model::Model;
use crate::model::day::{Day, amount};

/// More than any trade but a giant comes to.
const MOST_FEN: i64 = 1_000_000_000_000;

impl Workload {
    /// All that a side of a waiting trade can spare, or one unit more.
    pub(super) fn take_what_is_owed(&mut self, model: &Model) -> Option<Asked> {
        let trade = **self.rng.pick(&model.waiting_trades().collect::<Vec<_>>())?;
        let more = i128::from(self.rng.chance(70));
        let near = |spare: i128| i64::try_from((spare + more).max(1)).ok();
        let command = if self.rng.chance(50) {
            let (account, instrument) = (trade.seller, trade.instrument);
            let quantity = Quantity(near(model.spare_tonnes(account, instrument))?);
            Command::MoveHolding { account, instrument, from: FreePosition::Trading, quantity }
        } else {
            let (account, bank) = (trade.buyer, trade.buyer_bank);
            Command::RequestWithdrawal {
                account,
                bank,
                amount: Fen(near(model.spare_money(account, bank))?),
            }
        };
        Some((self.officer(), command))
    }

    /// Now and then something that changes how the day's first held trade ends; and whatever
    /// keeps it held for good is ended.
    pub(super) fn before_default(&mut self, model: &Model, day: &Day) -> Option<Asked> {
        let trade = day.deal(*day.held().first()?)?.trade;
        let command = match self.rng.below(12) {
            0 => Command::RetryHeld { date: day.date, numbers: self.some_of(&day.held()) },
            1..4 => match model.reserve_account() {
                Some(account) => {
                    let quantity = Quantity(trade.quantity.0.min(1_000_000));
                    Command::Issue {
                        account,
                        instrument: trade.instrument,
                        quantity,
                        document: self.document(),
                    }
                }
                None => return self.name_reserve_account(model),
            },
            4 => {
                let lacks = amount(&trade) - model.positions.cash(trade.buyer, trade.buyer_bank);
                let reserve = model.control_accounts(trade.buyer_bank).reserve.0;
                // A fen short, for the fees to give.
                let amount = i64::try_from(lacks).ok()? - reserve - self.rng.between(0, 1);
                let (amount, document) = (Fen(amount.clamp(1, MOST_FEN)), self.document());
                Command::FundReserve { bank: trade.buyer_bank, amount, document }
            }
            5 if model.is_on(Name::MustCover) => switch(Name::MustCover, "off"),
            6 | 7 => {
                let party = *self.rng.pick(&[Name::BuyerDeadline, Name::SellerDeadline])?;
                self.advance_to(model.time_ends_ms(party, day.date));
                return None;
            }
            _ => return None,
        };
        Some((self.officer(), command))
    }

    pub(super) fn name_reserve_account(&mut self, model: &Model) -> Option<Asked> {
        let account = self.some_account_of_kind(model, AccountKind::Institution, false)?;
        Some((self.officer(), switch(Name::ReserveAccount, &account.0.to_string())))
    }

    /// Who owes the reserve tonnes gives some back, gets some for that, or tries to withdraw.
    pub(super) fn debtor_call(&mut self, model: &Model) -> Option<Asked> {
        let all = (1..=model.last_account().0).map(AccountId);
        let debts =
            all.flat_map(|id| model.tonnes_owed(id).into_iter().map(move |debt| (id, debt)));
        let Some((account, (instrument, owed))) =
            self.rng.pick(&debts.collect::<Vec<_>>()).copied()
        else {
            let (account, instrument, _) =
                self.some_registered(model).filter(|_| self.rng.chance(10))?;
            return Some(by_firm(
                account,
                Command::ReturnTonnes { account, instrument, quantity: Quantity(1) },
            ));
        };
        let command = if self.rng.chance(25) {
            let bank = *model.positions.banks_of(account).first()?;
            Command::RequestWithdrawal { account, bank, amount: Fen(1) }
        } else if registered(model, account, instrument) < owed.0 && self.rng.chance(90) {
            Command::Issue {
                account,
                instrument,
                quantity: Quantity(owed.0 + 1),
                document: self.document(),
            }
        } else {
            Command::ReturnTonnes { account, instrument, quantity: self.up_to(owed.0) }
        };
        Some((self.officer(), command))
    }

    /// Fees are set, charged or paid out.
    pub(super) fn own_money_call(&mut self, model: &Model) -> Option<Asked> {
        let bank = self.some_bank(model)?;
        let has_rate = model.parameters.iter().any(|row| row.setting.name() == Name::TradingFee);
        let command = if !has_rate && self.rng.chance(50) {
            switch(Name::TradingFee, "0.6")
        } else if self.rng.chance(30) {
            let (own, from_reserve) = (model.control_accounts(bank), self.rng.chance(50));
            let amount = Fen(self.up_to(if from_reserve { own.reserve.0 } else { own.fees.0 }).0);
            Command::PayOut { bank, from_reserve, amount, document: self.document() }
        } else {
            let last = model.days.values().rfind(|day| day.state == DayState::Final)?;
            let trade = self.rng.pick(&last.deals)?.trade;
            let through = if self.rng.chance(80) { last.date } else { self.some_date(model)? };
            let bank = if self.rng.chance(80) { trade.seller_bank } else { bank };
            Command::ChargeTradingFees { account: trade.seller, bank, through }
        };
        Some((self.officer(), command))
    }
}
