//! Computes the opening holdings and cash that firms need for a day's trades to be delivered.

use std::collections::{BTreeMap, HashSet};

use registry_wording::error_texts;

use super::population::Population;
use super::trade::{DayTrade, Method};

/// How many trades of a sample day should be held for lack of allowances or cash. Fewer are held if
/// the day has too few suitable trades.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct HeldPlan {
    /// Number of trades whose seller is short of allowances.
    pub goods_short: usize,
    /// Number of trades whose buyer is short of money.
    pub cash_short: usize,
}

impl Default for HeldPlan {
    fn default() -> Self {
        Self { goods_short: 2, cash_short: 1 }
    }
}

/// The top-up that allows one held trade to be delivered.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TopUp {
    /// Allowances for the seller.
    Goods {
        /// Number of the held trade.
        trade_number: u64,
        /// The seller's account.
        account_id: u64,
        /// The missing quantity, which is part or all of the trade's quantity.
        quantity_tco2e: i64,
    },
    /// Money for the buyer.
    Cash {
        /// Number of the held trade.
        trade_number: u64,
        /// The buyer's account.
        account_id: u64,
        /// The buyer's bank.
        bank_id: u32,
        /// The missing amount, which is part or all of the trade's amount.
        amount_fen: i64,
    },
}

impl TopUp {
    /// Returns the number of the held trade.
    #[must_use]
    pub fn trade_number(&self) -> u64 {
        match self {
            Self::Goods { trade_number, .. } | Self::Cash { trade_number, .. } => *trade_number,
        }
    }
}

/// Why the firms cannot be funded for the trades.
#[error_texts]
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum FundError {
    /// The trade uses an account that is not in the population.
    #[error("trade {trade_number} uses account {account_id}, which does not belong to any firm")]
    UnknownAccount {
        /// The trade's number.
        trade_number: u64,
        /// The buyer's or seller's account.
        account_id: u64,
    },
    /// The trade settles through a bank other than the firm's.
    #[error(
        "trade {trade_number} settles at bank {bank_id}, but account {account_id} has its money \
         at bank {firm_bank_id}"
    )]
    WrongBank {
        /// The trade's number.
        trade_number: u64,
        /// The buyer's or seller's account.
        account_id: u64,
        /// The trade's bank.
        bank_id: u32,
        /// The firm's bank.
        firm_bank_id: u32,
    },
    /// The trade has the same buyer and seller.
    #[error("trade {0} has the same buyer and seller")]
    SelfTrade(u64),
    /// The totals of this account's trades overflow.
    #[error("the trade totals of account {0} are out of range")]
    Overflow(u64),
}

/// Sets the firms' holdings and cash so that the trades can be delivered one by one in order. The
/// exceptions are the few trades that `plan` requires to be held.
///
/// - A firm keeps its existing balances if they are sufficient. Balances are reduced only for a
///   firm that must be short in a held trade.
/// - Proceeds of sales pay for later purchases on the same day. Allowances cannot be sold on the
///   day they were bought.
/// - A held trade does not affect other trades. The firm that is short does not trade again, and no
///   firm depends on the held trade's proceeds.
/// - After their top-ups, the held trades can be delivered in any order.
/// - An auction trade is never held.
///
/// # Errors
/// Fails if a trade does not match the population. Nothing is changed in that case.
pub fn fund_day(
    population: &mut Population,
    trades: &[DayTrade],
    plan: HeldPlan,
) -> Result<Vec<TopUp>, FundError> {
    for trade in trades {
        check(population, trade)?;
    }
    let held = Held::choose(trades, plan);
    let mut needs = Needs::without_proceeds_of(trades, &held, population.firms().len());
    let top_ups = needs.leave_short(trades, &held);

    let mut funded = Vec::with_capacity(population.firms().len());
    for (firm, need) in population.firms().iter().zip(&needs.accounts) {
        let overflow = FundError::Overflow(firm.account_id);
        let goods = i64::try_from(need.goods).map_err(|_| overflow.clone())?;
        let cash = i64::try_from(need.cash).map_err(|_| overflow)?;
        funded.push((
            if need.goods_exact { goods } else { firm.holding_tco2e.max(goods) },
            if need.cash_exact { cash } else { firm.cash_fen.max(cash) },
        ));
    }
    for (firm, (holding_tco2e, cash_fen)) in population.firms_mut().iter_mut().zip(funded) {
        firm.holding_tco2e = holding_tco2e;
        firm.cash_fen = cash_fen;
    }
    Ok(top_ups)
}

fn check(population: &Population, trade: &DayTrade) -> Result<(), FundError> {
    let trade_number = trade.trade_number;
    if trade.buyer_account == trade.seller_account {
        return Err(FundError::SelfTrade(trade_number));
    }
    if trade.quantity_tco2e.checked_mul(trade.price_fen).is_none() {
        return Err(FundError::Overflow(trade.buyer_account));
    }
    for (account_id, bank_id) in
        [(trade.buyer_account, trade.buyer_bank), (trade.seller_account, trade.seller_bank)]
    {
        let firm = population
            .firm(account_id)
            .ok_or(FundError::UnknownAccount { trade_number, account_id })?;
        if firm.bank_id != bank_id {
            return Err(FundError::WrongBank {
                trade_number,
                account_id,
                bank_id,
                firm_bank_id: firm.bank_id,
            });
        }
    }
    Ok(())
}

/// The trades that will be held, by their index in the day.
#[derive(Default)]
struct Held {
    goods_short: Vec<usize>,
    cash_short: Vec<usize>,
}

impl Held {
    /// Chooses the trades to be held, preferring late trades, and listed trades over block trades.
    ///
    /// Each chosen trade is the last trade of the day for the firm that will be short. No firm is a
    /// party to two chosen trades.
    fn choose(trades: &[DayTrade], plan: HeldPlan) -> Self {
        let mut last_trade = BTreeMap::new();
        for (place, trade) in trades.iter().enumerate() {
            last_trade.insert(trade.buyer_account, place);
            last_trade.insert(trade.seller_account, place);
        }
        let of_kind =
            |kind| (0..trades.len()).rev().filter(move |place| trades[*place].kind == kind);
        let mut held = Self::default();
        let mut parties = HashSet::new();
        for place in of_kind(Method::Listed).chain(of_kind(Method::Block)) {
            let trade = &trades[place];
            if parties.contains(&trade.buyer_account) || parties.contains(&trade.seller_account) {
                continue;
            }
            let last_of = |account: u64| last_trade.get(&account) == Some(&place);
            if held.goods_short.len() < plan.goods_short && last_of(trade.seller_account) {
                held.goods_short.push(place);
            } else if held.cash_short.len() < plan.cash_short
                && last_of(trade.buyer_account)
                && !pays_from_proceeds(trades, place)
            {
                held.cash_short.push(place);
            } else {
                continue;
            }
            parties.extend([trade.buyer_account, trade.seller_account]);
        }
        held
    }

    fn contains(&self, place: usize) -> bool {
        self.goods_short.contains(&place) || self.cash_short.contains(&place)
    }
}

/// Returns whether the buyer is certain to have enough cash for the trade at index `place`.
///
/// The buyer is assumed to start the day with the minimum cash that its earlier trades need, and to
/// keep the proceeds of its earlier sales.
fn pays_from_proceeds(trades: &[DayTrade], place: usize) -> bool {
    let buyer = trades[place].buyer_account;
    let mut balance = 0;
    let mut lowest = 0;
    for trade in &trades[..place] {
        if trade.seller_account == buyer {
            balance += amount_fen(trade);
        } else if trade.buyer_account == buyer {
            balance -= amount_fen(trade);
            lowest = lowest.min(balance);
        }
    }
    balance - lowest >= amount_fen(&trades[place])
}

/// The opening balances that the accounts need, by account index.
struct Needs {
    accounts: Vec<Need>,
}

#[derive(Clone, Default)]
struct Need {
    goods: i128,
    cash: i128,
    /// Running cash balance during the day, assuming an opening balance of zero.
    balance: i128,
    goods_exact: bool,
    cash_exact: bool,
}

impl Needs {
    /// Computes the opening allowances that each account needs for its sales, and the opening cash
    /// that it needs for its purchases.
    ///
    /// The buyer in a held trade is funded, so that the trade can be retried. The seller's proceeds
    /// from a held trade are not counted.
    fn without_proceeds_of(trades: &[DayTrade], held: &Held, accounts: usize) -> Self {
        let mut needs = vec![Need::default(); accounts];
        for (place, trade) in trades.iter().enumerate() {
            let buyer = &mut needs[index_of(trade.buyer_account)];
            buyer.balance -= amount_fen(trade);
            if !held.cash_short.contains(&place) {
                buyer.cash = buyer.cash.max(-buyer.balance);
            }
            let seller = &mut needs[index_of(trade.seller_account)];
            seller.goods += i128::from(trade.quantity_tco2e);
            if !held.contains(place) {
                seller.balance += amount_fen(trade);
            }
        }
        Self { accounts: needs }
    }

    /// Reduces opening balances so that the chosen trades are held, and returns the top-ups that
    /// allow their delivery.
    ///
    /// A seller is left short by about half of the trade's quantity. A buyer is left short by half
    /// of the cash that its earlier trades do not need.
    fn leave_short(&mut self, trades: &[DayTrade], held: &Held) -> Vec<TopUp> {
        let mut top_ups = Vec::new();
        for place in &held.goods_short {
            let trade = &trades[*place];
            let need = &mut self.accounts[index_of(trade.seller_account)];
            let missing = trade.quantity_tco2e - trade.quantity_tco2e / 2;
            need.goods -= i128::from(missing);
            need.goods_exact = true;
            top_ups.push(TopUp::Goods {
                trade_number: trade.trade_number,
                account_id: trade.seller_account,
                quantity_tco2e: missing,
            });
        }
        for place in &held.cash_short {
            let trade = &trades[*place];
            let need = &mut self.accounts[index_of(trade.buyer_account)];
            // The held trade is the buyer's last trade of the day, so `balance` is the buyer's
            // balance after paying for that trade in full.
            let full = -need.balance;
            let shortage = full - need.cash;
            need.cash += shortage / 2;
            need.cash_exact = true;
            top_ups.push(TopUp::Cash {
                trade_number: trade.trade_number,
                account_id: trade.buyer_account,
                bank_id: trade.buyer_bank,
                // The conversion cannot fail: the shortage is at most the trade's own amount.
                amount_fen: i64::try_from(shortage - shortage / 2).unwrap_or(i64::MAX),
            });
        }
        top_ups.sort_by_key(TopUp::trade_number);
        top_ups
    }
}

fn amount_fen(trade: &DayTrade) -> i128 {
    i128::from(trade.quantity_tco2e) * i128::from(trade.price_fen)
}

fn index_of(account_id: u64) -> usize {
    // `check` has already verified that the account exists, and account ids start at 1.
    account_id as usize - 1
}
