//! Reservations for orders, and what each account may sell and spend.

use registry_ledger::{
    AccountId, Asset, BankId, Date, DayState, Fen, InstrumentCode, Ledger, MarketReceipt,
    ParameterName, PreTradeCommand, Quantity, Reason, ReleaseScope, Scope, Trade,
};

use super::calendar::day_number;
use super::compare::{Difference, same};
use super::day::amount;
use super::positions::{Position, fits};
use super::registration::check_positive;
use super::restrictions::Sale;
use super::{Model, Outcome, Planted, Refused, refuse, written};

/// The balance that a reservation applies to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reservable {
    Tonnes(InstrumentCode),
    Money(BankId),
}

impl Reservable {
    pub(super) fn of(asset: Asset) -> (Self, i128) {
        match asset {
            Asset::TradingAllowances(code, tonnes) => (Self::Tonnes(code), tonnes.0.into()),
            Asset::Money(bank, fen) => (Self::Money(bank), fen.0.into()),
        }
    }

    fn field(self) -> &'static str {
        match self {
            Self::Tonnes(_) => "quantity_tco2e",
            Self::Money(_) => "amount_yuan",
        }
    }

    pub(super) fn with(self, number: i64) -> Asset {
        match self {
            Self::Tonnes(code) => Asset::TradingAllowances(code, Quantity(number)),
            Self::Money(bank) => Asset::Money(bank, Fen(number)),
        }
    }
}

impl Model {
    pub(super) fn reserved(&self, account: AccountId, what: Reservable) -> i128 {
        let own = self.reservations.iter().filter(|it| (it.0, it.1) == (account, what));
        own.map(|it| it.2).sum()
    }

    fn balance(&self, account: AccountId, what: Reservable) -> i128 {
        match what {
            Reservable::Tonnes(code) => self.positions.goods(account, code, Position::Trading),
            Reservable::Money(bank) => self.positions.cash(account, bank),
        }
    }

    /// The balance and the expected proceeds, which together can back orders.
    pub(super) fn backing(&self, account: AccountId, what: Reservable) -> i128 {
        self.balance(account, what) + self.proceeds_expected_by(account, what)
    }

    /// The balance that orders of this size need. For money, it includes the trading fee.
    pub(super) fn cost(&self, what: Reservable, size: i128) -> i128 {
        let (Reservable::Money(_), Some(date)) = (what, self.days.keys().next_back()) else {
            return size;
        };
        if self.plants(Planted::ReservationIgnoresFee) {
            return size;
        }
        let rate = self.parameter(ParameterName::TradingFee, Scope::All, day_number(*date));
        size + (size * written::hundredths(&rate) + 5_000) / 10_000
    }

    /// The part of a balance that no reservation needs. It is negative after a court has taken
    /// reserved assets.
    pub(super) fn unreserved(&self, account: AccountId, what: Reservable) -> i128 {
        self.balance(account, what) - self.cost(what, self.reserved(account, what))
    }

    /// The largest further order that the balance covers, found by bisection.
    pub(super) fn largest_order(&self, account: AccountId, what: Reservable) -> i128 {
        let (balance, reserved) = (self.backing(account, what), self.reserved(account, what));
        let (mut covered, mut too_large) = (0, balance + 1);
        while too_large - covered > 1 {
            let size = (covered + too_large) / 2;
            match self.cost(what, reserved + size) <= balance {
                true => covered = size,
                false => too_large = size,
            }
        }
        covered
    }

    /// An outflow of nothing, or of more than the balance, is refused by the command's own rule.
    pub(super) fn check_reservation_stays(
        &self,
        account: AccountId,
        what: Reservable,
        leaving: i128,
    ) -> Result<(), Refused> {
        if (1..=self.balance(account, what)).contains(&leaving)
            && leaving > self.unreserved(account, what)
            && !self.plants(Planted::ReservedAssetsLeave)
        {
            return refuse(Reason::ReservedForOrders, what.field());
        }
        Ok(())
    }

    pub(super) fn decide_pre_trade(&mut self, command: &PreTradeCommand) -> Outcome {
        match *command {
            PreTradeCommand::Reserve { date, account, asset } => self.reserve(date, account, asset),
            PreTradeCommand::Release { date, scope } => self.release_reserved(date, scope),
            PreTradeCommand::ReserveOrder { date, account, ref order, asset } => {
                self.reserve_order(date, account, order, asset)
            }
            PreTradeCommand::ReleaseOrder { date, account, ref order, part } => {
                self.release_order(date, account, order, part)
            }
        }?;
        Ok(MarketReceipt::Recorded { event: 0 }.into())
    }

    pub(super) fn check_reservable(&self, asset: Asset) -> Result<(Reservable, i128), Refused> {
        let (what, size) = Reservable::of(asset);
        match what {
            Reservable::Tonnes(code) => self.check_instrument(code, "instrument")?,
            Reservable::Money(bank) => self.check_bank(bank)?,
        }
        check_positive(fits(size), what.field())?;
        Ok((what, size))
    }

    fn check_may_order(&self, account: AccountId) -> Result<(), Refused> {
        self.check_open(account, "account_id")?;
        self.refuse_frozen(account, "account_id")?;
        self.check_may_reserve(account)
    }

    pub(super) fn reserve(
        &mut self,
        date: Date,
        account: AccountId,
        asset: Asset,
    ) -> Result<(), Refused> {
        if self.live_day(date, "date")?.state != DayState::Open {
            return refuse(Reason::DayClosed, "date");
        }
        self.check_open(account, "account_id")?;
        let (what, size) = self.check_reservable(asset)?;
        self.check_may_order(account)?;
        if self.cost(what, self.reserved(account, what) + size) > self.backing(account, what) {
            let reason = match what {
                Reservable::Tonnes(_) => Reason::InsufficientHolding,
                Reservable::Money(_) => Reason::InsufficientCash,
            };
            return refuse(reason, what.field());
        }
        self.reservations.push((account, what, size));
        if self.unreserved(account, what) < 0 {
            self.note("reservation: backed by proceeds");
        }
        Ok(())
    }

    /// The accounts that have something to release on a day.
    pub(super) fn reserving_accounts(&self, date: Date) -> Result<Vec<AccountId>, Refused> {
        if !self.days.contains_key(&date) {
            return refuse(Reason::UnknownDay, "date");
        }
        let holders: Vec<AccountId> = (self.reservations.iter())
            .filter(|(account, what, _)| self.reserved(*account, *what) > 0)
            .map(|(account, ..)| *account)
            .collect();
        if (holders.is_empty() && self.expected_proceeds.is_empty())
            || self.days.keys().any(|other| *other > date)
        {
            return refuse(Reason::NotReserved, "date");
        }
        Ok(holders)
    }

    fn end_reservations(&mut self) {
        self.reservations.clear();
        self.reserved_orders.clear();
        self.expected_proceeds.clear();
    }

    fn release_reserved(&mut self, date: Date, scope: ReleaseScope) -> Result<(), Refused> {
        let holders = self.reserving_accounts(date)?;
        match scope {
            ReleaseScope::AllAccounts => self.end_reservations(),
            ReleaseScope::Account(account) if holders.contains(&account) => {
                self.reservations.retain(|(of, ..)| *of != account);
                self.reserved_orders.retain(|(of, _), _| *of != account);
            }
            ReleaseScope::Account(_) => return refuse(Reason::NotReserved, "account_id"),
            ReleaseScope::Part(account, asset) => {
                let (what, size) = self.check_reservable(asset)?;
                if size > self.reserved(account, what) {
                    return refuse(Reason::NotReserved, what.field());
                }
                if size > self.reserved_without_order(account, what) {
                    return refuse(Reason::NotReserved, "order_id");
                }
                self.reservations.push((account, what, -size));
            }
        }
        Ok(())
    }

    /// An immediately settled trade uses up as much of each party's reservation as it can.
    pub(super) fn use_up_reservations(&mut self, trade: &Trade, sale: Sale) {
        let sold = if sale == Sale::Voluntary { trade.quantity.0.into() } else { 0 };
        for (account, what, size) in [
            (trade.seller, Reservable::Tonnes(trade.instrument), sold),
            (trade.buyer, Reservable::Money(trade.buyer_bank), amount(trade)),
        ] {
            let used = size.min(self.reserved_without_order(account, what));
            if used > 0 {
                self.reservations.push((account, what, -used));
                self.note("reservation: used by an immediate trade");
            }
        }
    }

    pub(super) fn expire_reservations(&mut self) {
        self.summed_trades.clear();
        self.expected_proceeds.clear();
        if !self.reservations.is_empty() && !self.plants(Planted::ReservationsOutliveDelivery) {
            self.end_reservations();
            self.note("reservation: expired");
        }
    }
}

/// Compares each account's balances, reservations and largest orders.
pub(super) fn compare_pre_trade(model: &Model, ledger: &Ledger) -> Result<(), Difference> {
    for account in (1..=model.last_account().0).map(AccountId) {
        let may_order = model.check_may_order(account).is_ok();
        let tonnes = model.instruments.keys().copied().map(Reservable::Tonnes);
        let expected: Vec<_> = (tonnes.chain(model.banks.keys().copied().map(Reservable::Money)))
            .map(|what| (what, model.balance(account, what), model.reserved(account, what)))
            .filter(|(what, _, reserved)| model.backing(account, *what) > 0 || *reserved > 0)
            .map(|(what, balance, reserved)| {
                let largest = if may_order { model.largest_order(account, what) } else { 0 };
                let proceeds = model.proceeds_expected_by(account, what);
                (what, [balance, proceeds, reserved, largest].map(fits))
            })
            .collect();
        let found = ledger.pre_trade_account(account).map(|view| {
            let tonnes = view.allowances.iter().map(|it| {
                (
                    Reservable::Tonnes(it.instrument),
                    [it.tradable.0, 0, it.reserved.0, it.sellable.0],
                )
            });
            let money = view.money.iter().map(|it| {
                (
                    Reservable::Money(it.bank),
                    [it.available.0, it.proceeds.0, it.reserved.0, it.spendable.0],
                )
            });
            tonnes.chain(money).collect()
        });
        same(|| format!("pre-trade figures of account {}", account.0), &Some(expected), &found)?;
    }
    Ok(())
}
