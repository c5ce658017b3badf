//! A reference exchange trades for 1,000 seeded days in each [`Mode`].
//!
//! The exchange checks every order against its copy of the pre-trade feed. Between an order and the
//! delivery of its trade, firms withdraw money, pledge allowances and move them out of `trading`. On
//! some days a court freezes assets.
//!
//! `EXCHANGE_SEED=7` replays one day and prints its commands.
#![allow(clippy::print_stdout, reason = "a replay and the totals are for a reader")]

use std::collections::{BTreeMap, BTreeSet};

use registry_ledger::{
    AccountId, Asset, Chunk, Command, Date, DayState, Fen, FreePosition, FreezeTarget,
    ParameterName, PledgeOffer, PreTradeCommand, Price, Quantity, Reason, ReleaseScope, Trade,
    TradeStatus,
};

use super::{fen, tonnes};
use crate::fixture::*;
use crate::opening::{balances, books, load};
use crate::pledge::{offer, offered};
use crate::pre_trade::subscriber::Subscriber;

const DAYS: u64 = 1_000;
const STEPS_PER_DAY: usize = 80;
const DAY: &str = "2021-12-17";
/// Each firm starts with 700 tradable tonnes and 10,000 yuan.
const FIRMS: [u32; 6] = [6, 7, 8, 9, 10, 11];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Mode {
    Unreserved,
    Reserved,
    /// Each reservation has an order id, and `sale-proceeds` is on. No court acts, because a frozen
    /// buyer would also hold the purchases that its seller made with the proceeds.
    OrdersAndProceeds,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Side {
    Sell,
    Buy,
}

#[derive(Clone, Copy)]
struct Order {
    id: usize,
    account: AccountId,
    side: Side,
    tonnes: i64,
    limit_price: i64,
}

impl Order {
    /// Returns the tonnes or the fen that the order needs.
    fn size(self) -> i64 {
        self.tonnes * if self.side == Side::Buy { self.limit_price } else { 1 }
    }

    fn asset(self, size: i64) -> Asset {
        if self.side == Side::Buy { fen(size) } else { tonnes(size) }
    }
}

#[derive(Debug, Default)]
struct Totals {
    trades: u64,
    /// Held trades of a party whose assets a court had frozen.
    held_after_court_order: u64,
    held_otherwise: u64,
    /// Firms whose purchases of a day cost more than their money before the delivery.
    buyers_with_proceeds: u64,
    /// Withdrawals, pledges and moves that succeeded, and those that a reservation blocked.
    outflows: [(u64, u64); 3],
}

struct TradingDay<'a> {
    world: World,
    random: Random,
    date: Date,
    mode: Mode,
    is_replay: bool,
    copy: Subscriber,
    orders: Vec<Order>,
    /// The tonnes or fen that each account's open orders and undelivered trades need. The exchange
    /// subtracts them from the feed's figures only if it does not reserve.
    committed: BTreeMap<(AccountId, Side), i64>,
    /// Matched trades that the registry has not received yet.
    unsent: Vec<Trade>,
    trades_made: u64,
    under_court_order: BTreeSet<AccountId>,
    totals: &'a mut Totals,
}

impl TradingDay<'_> {
    fn send(&mut self, actor: &str, command: Command) -> Result<(), Reason> {
        let shown = self.is_replay.then(|| format!("{actor}: {command:?}"));
        let outcome = self.world.apply_as(actor, command).outcome.map(drop).map_err(|it| it.reason);
        self.world.ledger.seal();
        if let Some(shown) = shown {
            println!("{shown}: {outcome:?}");
        }
        outcome
    }

    fn reserves(&self) -> bool {
        self.mode != Mode::Unreserved
    }

    fn firm(&mut self) -> AccountId {
        AccountId(self.random.pick(&FIRMS))
    }

    fn part_of(&mut self, all: i64) -> i64 {
        self.random.pick(&[all / 10, all / 3, all / 2, all]).max(1)
    }

    /// Accepts an order if the exchange's copy of the feed, which may lag, permits it.
    fn take_order(&mut self, id: usize) {
        let (account, side) = (self.firm(), self.random.pick(&[Side::Sell, Side::Buy]));
        let figures = &self.copy.accounts[&account];
        let permitted = match side {
            Side::Sell => figures.allowances.first().map_or(0, |it| it.sellable.0),
            Side::Buy => {
                figures.money.iter().find(|it| it.bank == ICBC).map_or(0, |it| it.spendable.0)
            }
        };
        let committed = *self.committed.entry((account, side)).or_default();
        let free = if self.reserves() { permitted } else { permitted - committed };
        let (lowest, highest) = self.copy.market.instruments[0].prices.listed.unwrap();
        let offset = self.random.below(600) as i64;
        let limit_price = if side == Side::Buy { highest.0 - offset } else { lowest.0 + offset };
        let one_tonne = Order { id, account, side, tonnes: 1, limit_price };
        let order = Order { tonnes: self.part_of(free / one_tonne.size()), ..one_tonne };
        let (date, asset) = (self.date, order.asset(order.size()));
        let reservation = Command::PreTrade(match self.mode {
            Mode::OrdersAndProceeds => {
                PreTradeCommand::ReserveOrder { date, account, order: id.to_string(), asset }
            }
            _ => PreTradeCommand::Reserve { date, account, asset },
        });
        if order.size() <= free && (!self.reserves() || self.send(EXCHANGE, reservation).is_ok()) {
            self.committed.insert((account, side), committed + order.size());
            self.orders.push(order);
        }
    }

    /// Gives back a part of what an order needed.
    fn release(&mut self, order: Order, size: i64) {
        *self.committed.get_mut(&(order.account, order.side)).unwrap() -= size;
        if self.reserves() && size > 0 {
            let (date, account, asset) = (self.date, order.account, order.asset(size));
            let release = match self.mode {
                Mode::OrdersAndProceeds => {
                    let (order, part) = (order.id.to_string(), Some(asset));
                    PreTradeCommand::ReleaseOrder { date, account, order, part }
                }
                _ => PreTradeCommand::Release { date, scope: ReleaseScope::Part(account, asset) },
            };
            self.send(EXCHANGE, Command::PreTrade(release)).unwrap();
        }
    }

    fn cancel_order(&mut self) {
        if !self.orders.is_empty() {
            let order = self.orders.swap_remove(self.random.below(self.orders.len()));
            self.release(order, order.size());
        }
    }

    /// Matches the first two orders that cross, at the seller's price.
    fn match_orders(&mut self) {
        let pairs =
            (0..self.orders.len()).flat_map(|a| (0..self.orders.len()).map(move |b| (a, b)));
        let crosses = |&(a, b): &(usize, usize)| {
            let (sale, purchase) = (self.orders[a], self.orders[b]);
            (sale.side, purchase.side) == (Side::Sell, Side::Buy)
                && sale.account != purchase.account
                && sale.limit_price <= purchase.limit_price
        };
        let Some((a, b)) = pairs.clone().find(crosses) else { return };
        let (sale, purchase) = (self.orders[a], self.orders[b]);
        let tonnes = sale.tonnes.min(purchase.tonnes);
        self.orders[a].tonnes -= tonnes;
        self.orders[b].tonnes -= tonnes;
        self.orders.retain(|order| order.tonnes > 0);
        self.release(purchase, tonnes * (purchase.limit_price - sale.limit_price));
        self.trades_made += 1;
        let trade = Trade {
            seller: sale.account,
            buyer: purchase.account,
            seller_bank: ICBC,
            quantity: Quantity(tonnes),
            price: Price(sale.limit_price),
            ..trade(self.trades_made)
        };
        let trade = traded_on(self.date, trade);
        if self.random.percent(80) || self.relies_on_proceeds(trade.buyer) {
            return self.unsent.push(trade);
        }
        match self.send(EXCHANGE, Command::SettleTrade { date: self.date, trade }) {
            // The registry does not know which orders a trade fills.
            Ok(()) if self.mode == Mode::OrdersAndProceeds => {
                self.release(sale, tonnes);
                self.release(purchase, tonnes * trade.price.0);
            }
            Ok(()) => {
                *self.committed.get_mut(&(trade.seller, Side::Sell)).unwrap() -= tonnes;
                *self.committed.get_mut(&(trade.buyer, Side::Buy)).unwrap() -=
                    tonnes * trade.price.0;
                self.copy.catch_up(&mut self.world.ledger);
            }
            Err(reason) => {
                assert!(!self.reserves() || self.has_court_order(&trade), "{trade:?}: {reason:?}");
                self.unsent.push(trade);
            }
        }
    }

    /// Returns whether a buyer has reserved more than its money. Its purchases must then follow its
    /// sales in a chunk, because the proceeds arrive only with the delivery.
    fn relies_on_proceeds(&mut self, buyer: AccountId) -> bool {
        if self.mode != Mode::OrdersAndProceeds {
            return false;
        }
        self.copy.catch_up(&mut self.world.ledger);
        self.copy.accounts[&buyer].money.iter().any(|it| it.reserved > it.available)
    }

    fn count_buyers_with_proceeds(&mut self) {
        let mut records = self.world.ledger.trades_after(self.date, None, 0, usize::MAX).unwrap();
        records.retain(|it| !it.immediate);
        for firm in FIRMS.map(AccountId) {
            let purchases = records.iter().filter(|it| it.trade.buyer == firm);
            let cost: i64 = purchases.map(|it| it.trade.amount().unwrap().0).sum();
            self.totals.buyers_with_proceeds +=
                u64::from(cost > cash_balance(&self.world, firm, ICBC).available.0);
        }
    }

    fn has_court_order(&self, trade: &Trade) -> bool {
        [trade.buyer, trade.seller].iter().any(|party| self.under_court_order.contains(party))
    }

    fn send_trades(&mut self) {
        if !self.unsent.is_empty() {
            let number = self.world.ledger.last_day().unwrap().chunk_count + 1;
            let chunk = Chunk { date: self.date, number, trades: std::mem::take(&mut self.unsent) };
            self.send(EXCHANGE, Command::SubmitTrades(chunk)).unwrap();
        }
    }

    /// A firm takes assets out, without regard to its orders.
    fn firm_acts(&mut self) {
        let (account, from) = (self.firm(), FreePosition::Trading);
        let view = self.world.ledger.account(account).unwrap();
        let money = view.cash.iter().find(|(bank, _)| *bank == ICBC).unwrap().1.available;
        let (quantity, kind) =
            (Quantity(self.part_of(view.holdings[0].1.trading.0)), self.random.below(3));
        let command = match kind {
            0 => withdraw(account, ICBC, Fen(self.part_of(money.0))),
            1 => {
                let mut offer = PledgeOffer { pledgor: account, from, quantity, ..offer() };
                offer.terms.principal = Fen(100);
                offered(offer)
            }
            _ => Command::MoveHolding { account, instrument: cea(), from, quantity },
        };
        match self.send(&format!("firm/{}", account.0), command) {
            Ok(()) => self.totals.outflows[kind].0 += 1,
            Err(Reason::ReservedForOrders) => self.totals.outflows[kind].1 += 1,
            Err(_) => {}
        }
    }

    fn court_acts(&mut self) {
        let account = self.firm();
        let view = self.world.ledger.pre_trade_account(account).unwrap();
        let target = match (self.random.below(3), view.allowances.first(), view.money.first()) {
            (0, Some(line), _) => {
                let quantity = Quantity(line.tradable.0 + 300);
                FreezeTarget::Tonnes { account, instrument: cea(), quantity }
            }
            (1, _, Some(line)) => {
                FreezeTarget::Money { account, bank: line.bank, amount: line.available }
            }
            _ => FreezeTarget::Account { account },
        };
        if self.send(OFFICER, impose(target)).is_ok() {
            self.under_court_order.insert(account);
        }
    }

    fn trade(&mut self) {
        let court_step = self.random.below(STEPS_PER_DAY * 10);
        self.copy.catch_up(&mut self.world.ledger);
        for step in 0..STEPS_PER_DAY {
            match self.random.below(20) {
                _ if step == court_step && self.mode != Mode::OrdersAndProceeds => {
                    self.court_acts()
                }
                0..7 => self.take_order(step),
                7..11 => self.match_orders(),
                11 => self.cancel_order(),
                12 => self.send_trades(),
                13..16 => self.firm_acts(),
                16 => {
                    let account = self.firm();
                    let reference = format!("P{}", self.world.log_index);
                    self.send(PLEDGEE, payment(&reference, deposit(account, 500_000))).unwrap();
                }
                _ => drop(self.copy.receive(&mut self.world.ledger)),
            }
        }
        self.send_trades();
    }

    /// Settles the day in small steps, between which the firms keep acting.
    fn settle(mut self) {
        for state in [DayState::Closed, DayState::Cleared, DayState::Confirmed] {
            self.world = self.world.until(state);
            self.firm_acts();
        }
        if self.mode == Mode::OrdersAndProceeds {
            self.count_buyers_with_proceeds();
        }
        let (date, mut from_sequence) = (self.date, 1);
        while self.world.ledger.last_day().unwrap().state == DayState::Confirmed {
            let step = Command::DeliverTrades { date, from_sequence, max_trades: 3 };
            self.send(OFFICER, step).unwrap();
            self.firm_acts();
            from_sequence += 3;
        }
        for record in self.world.ledger.trades_after(date, None, 0, usize::MAX).unwrap() {
            self.totals.trades += 1;
            if matches!(record.status, TradeStatus::Held(_)) {
                if self.has_court_order(&record.trade) {
                    self.totals.held_after_court_order += 1;
                } else {
                    assert!(!self.reserves(), "held without a court order: {record:?}");
                    self.totals.held_otherwise += 1;
                }
            }
        }
        self.world.ledger.check_invariants().unwrap();
        self.copy.catch_up(&mut self.world.ledger);
    }
}

/// Prints the command that replays a day, if that day panics.
struct ReplayHint(u64, &'static str);

impl Drop for ReplayHint {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let Self(seed, test) = self;
            println!("replay: EXCHANGE_SEED={seed} make test-rules ARGS=\"{test} --nocapture\"");
        }
    }
}

/// Runs every day. Returns the totals, or `None` if only one day was replayed.
fn run(mode: Mode, test: &'static str) -> Option<Totals> {
    let world = market().after([set(ParameterName::TradingFee, "0.05")]);
    let world = world
        .after((mode == Mode::OrdersAndProceeds).then(|| set(ParameterName::SaleProceeds, "on")));
    let world = world.day("2021-12-16", &[trade(1)], DayState::Final).on(DAY);
    let mut opened = world.after([load(FIRMS.map(books).to_vec()), open_day(date(DAY))]);
    for account in FIRMS.map(AccountId) {
        opened.ok(unlimited(account));
        for (bank, amount) in balances() {
            opened.ok(Command::Deposit { account, bank, amount });
        }
    }
    opened.ledger.take_events();
    let replayed = std::env::var("EXCHANGE_SEED").ok().map(|seed| seed.parse::<u64>().unwrap());
    let mut totals = Totals::default();
    for seed in replayed.map_or(0..DAYS, |seed| seed..seed + 1) {
        let _hint = ReplayHint(seed, test);
        let mut day = TradingDay {
            world: opened.clone(),
            random: Random(seed),
            date: date(DAY),
            mode,
            is_replay: replayed.is_some(),
            copy: Subscriber::new(4),
            orders: Vec::new(),
            committed: BTreeMap::new(),
            unsent: Vec::new(),
            trades_made: 0,
            under_court_order: BTreeSet::new(),
            totals: &mut totals,
        };
        day.trade();
        day.settle();
    }
    println!("{test}: {totals:?}");
    replayed.is_none().then_some(totals)
}

#[test]
fn with_reservations_only_a_court_order_holds_a_trade() {
    let Some(totals) = run(Mode::Reserved, "with_reservations_only") else { return };
    assert!(totals.trades > 5 * DAYS && totals.held_after_court_order > 0, "{totals:?}");
    for (succeeded, blocked) in totals.outflows {
        assert!(succeeded > DAYS && blocked > DAYS / 2, "{totals:?}");
    }
}

#[test]
fn without_reservations_outflows_hold_trades() {
    let Some(totals) = run(Mode::Unreserved, "without_reservations_outflows") else { return };
    assert!(totals.held_otherwise > DAYS / 2, "{totals:?}");
}

#[test]
fn with_order_ids_and_sale_proceeds_no_trade_is_held() {
    let Some(totals) = run(Mode::OrdersAndProceeds, "with_order_ids") else { return };
    assert_eq!((totals.held_after_court_order, totals.held_otherwise), (0, 0));
    assert!(totals.trades > 5 * DAYS && totals.buyers_with_proceeds > DAYS / 10, "{totals:?}");
}
