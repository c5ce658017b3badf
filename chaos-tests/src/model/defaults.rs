//! A held trade after the time for top-ups: what covers it, and what is owed for that.

use registry_ledger::{
    AccountId, Date, InstrumentCode, Ledger, MarketReceipt, ParameterName as Name, Quantity,
    Reason, Scope, Trade, TradeStatus,
};

use super::calendar::day_number;
use super::cash::ControlAccount;
use super::compare::{Difference, same};
use super::compliance::QUANTITY;
use super::day::amount;
use super::positions::{Position, fits};
use super::{Model, Outcome, Planted, refuse, written};

/// What each source gives, if together they have all that lacks.
fn draw<Source>(sources: Vec<(Source, i128)>, mut lacks: i128) -> Option<Vec<(Source, i128)>> {
    let mut drawn = Vec::new();
    for (source, has) in sources {
        let gives = has.min(lacks);
        lacks -= gives;
        drawn.push((source, gives));
    }
    (lacks == 0).then_some(drawn)
}

impl Model {
    /// The table of `docs/market/trading.md`, row by row.
    pub(super) fn end_default(&mut self, date: Date, trade: &Trade) -> TradeStatus {
        let Err(short) = self.deliver(trade) else { return TradeStatus::Delivered };
        if self.is_frozen(trade.seller) || self.is_frozen(trade.buyer) {
            return TradeStatus::Failed(short);
        }
        let trading = self.positions.goods(trade.seller, trade.instrument, Position::Trading);
        let tonnes = (i128::from(trade.quantity.0) - trading).max(0);
        let fen = (amount(trade) - self.positions.cash(trade.buyer, trade.buyer_bank)).max(0);
        let has_time = |party| self.now.0 <= self.time_ends_ms(party, date);
        if (tonnes > 0 && has_time(Name::SellerDeadline))
            || (fen > 0 && has_time(Name::BuyerDeadline))
        {
            return TradeStatus::Held(short);
        }
        let Some(goods) = draw(self.sources_of_tonnes(trade), tonnes) else {
            return TradeStatus::Failed(short);
        };
        let lent = goods.iter().filter(|(giver, _)| *giver != trade.seller).map(|(_, it)| it).sum();
        if !self.may_lend(date, trade, lent, fen) {
            return TradeStatus::Failed(short);
        }
        let Some(money) = draw(self.sources_of_money(trade), fen) else {
            return match self.is_on(Name::MustCover) {
                true => TradeStatus::Held(short),
                false => TradeStatus::Failed(short),
            };
        };
        for (giver, tonnes) in goods {
            self.post(giver, trade.instrument, Position::Registered, -tonnes);
            self.post(trade.seller, trade.instrument, Position::Trading, tonnes);
            if giver != trade.seller || self.plants(Planted::OwnTonnesAreDebt) {
                self.lent_tonnes.push((trade.seller, trade.instrument, tonnes));
            }
        }
        for (source, fen) in money {
            self.post_to(trade.buyer_bank, source, -fen);
            self.positions.post_cash(trade.buyer, trade.buyer_bank, fen);
            self.cash.claims.push((trade.buyer, trade.buyer_bank, fen));
        }
        self.deliver(trade).expect("a covered trade lacks nothing");
        self.note_loans(trade, lent, fen);
        self.lock_proceeds(trade, lent);
        if fen == 0 {
            return TradeStatus::Delivered;
        }
        self.instruct_loan(date, trade, fen);
        self.secure(trade);
        TradeStatus::Covered
    }

    /// The last moment of a buyer's or a seller's own deadline.
    pub(super) fn time_ends_ms(&self, party: Name, date: Date) -> i64 {
        let minutes = written::count(&self.parameter(party, Scope::All, day_number(date)));
        self.deadline(date).0 - self.days[&date].topup_window_ms + minutes * 60_000
    }

    pub(super) fn reserve_account(&self) -> Option<AccountId> {
        written::account(&self.parameter_today(Name::ReserveAccount, Scope::All))
    }

    fn sources_of_tonnes(&self, trade: &Trade) -> Vec<(AccountId, i128)> {
        let can_lend =
            |id: &AccountId| *id != trade.seller && !self.is_frozen(*id) && !self.is_closed(*id);
        let named = self.parameter_today(Name::SellerCover, Scope::All);
        let givers = named.split(',').filter_map(|source| match source {
            "registered" => Some(trade.seller),
            "reserve" => self.reserve_account().filter(can_lend),
            _ => None,
        });
        givers
            .filter(|id| self.may_cover(*id, trade.seller))
            .map(|id| {
                let registered = self.positions.goods(id, trade.instrument, Position::Registered);
                let kept =
                    if id == trade.seller { self.still_to_recall(id, trade.instrument) } else { 0 };
                (id, (registered - kept).max(0))
            })
            .collect()
    }

    fn sources_of_money(&self, trade: &Trade) -> Vec<(ControlAccount, i128)> {
        let named = self.parameter_today(Name::BuyerCover, Scope::All);
        let sources = named.split(',').filter_map(|source| match source {
            "reserve" => Some(ControlAccount::Reserve),
            "fees" if !self.plants(Planted::FeesCoverNothing) => Some(ControlAccount::Fees),
            _ => None,
        });
        sources.map(|source| (source, self.control_account(trade.buyer_bank, source))).collect()
    }

    /// What an account owes the reserve, in order of instrument.
    pub(super) fn tonnes_owed(&self, account: AccountId) -> Vec<(InstrumentCode, Quantity)> {
        let owed = |code: &InstrumentCode| {
            let of = self.lent_tonnes.iter().filter(|(by, of, _)| (*by, of) == (account, code));
            (*code, Quantity(fits(of.map(|(.., tonnes)| tonnes).sum())))
        };
        self.instruments.keys().map(owed).filter(|(_, tonnes)| tonnes.0 != 0).collect()
    }

    /// Tonnes or money.
    pub(super) fn owes_reserve(&self, account: AccountId) -> bool {
        !self.tonnes_owed(account).is_empty()
            || self.debtors().iter().any(|(debtor, ..)| *debtor == account)
    }

    pub(super) fn return_tonnes(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
    ) -> Outcome {
        let tonnes = self.check_registered(account, instrument, quantity)?;
        self.refuse_frozen(account, "account_id")?;
        let debt = self.tonnes_owed(account).into_iter().find(|(of, _)| *of == instrument);
        let owed = debt.map_or(Quantity(0), |(_, owed)| owed);
        if quantity > owed {
            return refuse(Reason::ClaimExceeded, QUANTITY);
        }
        let Some(reserve) = self.reserve_account().filter(|id| !self.is_closed(*id)) else {
            return refuse(Reason::SwitchedOff, "");
        };
        self.post(account, instrument, Position::Registered, -tonnes);
        self.post(reserve, instrument, Position::Registered, tonnes);
        if !self.plants(Planted::ReturnedTonnesStillOwed) {
            self.lent_tonnes.push((account, instrument, -tonnes));
        }
        self.unlock_repaid_proceeds(account, instrument);
        Ok(MarketReceipt::TonnesReturned { owed: Quantity(owed.0 - quantity.0) }.into())
    }
}

pub(super) fn compare_tonnes_owed(model: &Model, ledger: &Ledger) -> Result<(), Difference> {
    (1..=model.last_account().0).map(AccountId).try_for_each(|account| {
        let found: Vec<_> = ledger.tonnes_owed_by(account).collect();
        same(|| format!("tonnes that {} owes", account.0), &model.tonnes_owed(account), &found)
    })
}
