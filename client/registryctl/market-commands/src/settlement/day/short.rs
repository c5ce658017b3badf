//! Computes the shortages of allowances or money that cause trades to be held, and suggests how
//! each account can top up.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use registry_client::amount::{format_fen, parse_fen, parse_signed_fen};
use registry_client::proto::{Account, GetAccountRequest, Holding, Trade, TradeRecord};
use registry_client::{ClientError, ReadClient};
use registry_presentation::output::Record;
use registry_presentation::words::grouped;
use registry_presentation::{say, sentence};
use serde_json::{Value, json};

/// Maximum number of accounts that one run reads. A later run shows further accounts once these are
/// topped up.
const MAX_ACCOUNTS_READ: usize = 1_000;
/// Maximum number of concurrent reads. Concurrent reads are faster, because a node confirms its
/// quorum once for all of them.
const MAX_CONCURRENT_READS: usize = 16;

/// The accounts of the parties to held trades.
pub(crate) struct Holders {
    accounts: BTreeMap<u64, Account>,
    /// Whether the caller may read accounts. The exchange may not.
    pub(super) are_seen: bool,
    /// Whether some accounts were not read because of the `MAX_ACCOUNTS_READ` limit.
    pub(super) is_cut: bool,
}

/// One account's total shortage of an instrument, or of money at a bank, over all its held trades.
struct Shortage<'a> {
    account: &'a Account,
    /// The numbers of the affected trades.
    trades: Vec<u64>,
    of: Short<'a>,
}

enum Short<'a> {
    Goods { instrument: &'a str, lacks: i64, holding: Holding },
    Cash { bank_id: u32, lacks_fen: i64 },
}

impl Holders {
    pub(crate) async fn read(
        reads: &ReadClient,
        consistency: i32,
        held: &[TradeRecord],
    ) -> Result<Self> {
        let parties = trades(held).flat_map(|trade| [trade.seller_account, trade.buyer_account]);
        let parties: BTreeSet<u64> = parties.collect();
        let account = |account_id| async move {
            match reads.get_account(GetAccountRequest { account_id, consistency }).await {
                Ok(reply) => Ok(reply.account),
                Err(ClientError::Denied { .. }) => Ok(None),
                Err(error) => Err(error),
            }
        };
        let is_cut = parties.len() > MAX_ACCOUNTS_READ;
        let read = stream::iter(parties.into_iter().take(MAX_ACCOUNTS_READ))
            .map(account)
            .buffered(MAX_CONCURRENT_READS);
        let accounts: Vec<Option<Account>> = read.try_collect().await?;
        let are_seen = accounts.iter().all(Option::is_some);
        let accounts = accounts.into_iter().flatten().map(|of| (of.account_id, of)).collect();
        Ok(Self { accounts, are_seen, is_cut })
    }

    /// Adds to a held trade's output row the account that is short of allowances or money, and the
    /// missing amount. That amount is computed for this trade alone.
    pub(super) fn line(&self, record: &TradeRecord, line: Record) -> Record {
        let trade = record.trade.clone().unwrap_or_default();
        let lacks = match record.reason.as_str() {
            "CASH_SHORT" => {
                let lacks =
                    self.cash_shortage(trade.buyer_account, trade.buyer_bank, amount(&trade));
                let lacks = lacks.map_or(Value::Null, |lacks| format_fen(lacks).into());
                (trade.buyer_account.into(), Value::Null, lacks)
            }
            "GOODS_SHORT" | "PLEDGED" => {
                let held = self.holding(trade.seller_account, &trade.instrument);
                let lacks = held.map(|held| (trade.quantity_tco2e - held.trading_tco2e).max(0));
                let lacks = lacks.map_or(Value::Null, |lacks| lacks.to_string().into());
                (trade.seller_account.into(), lacks, Value::Null)
            }
            _ => (Value::Null, Value::Null, Value::Null),
        };
        line.with_detail("short_account_id", lacks.0)
            .with_detail("lacks_tco2e", lacks.1)
            .with_detail("lacks_yuan", lacks.2)
    }

    /// Returns whether no account is short any more, so that a retry would deliver trades.
    pub(crate) fn have_topped_up(&self, held: &[TradeRecord]) -> bool {
        let was_short = held.iter().any(|trade| trade.reason != "ACCOUNT_FROZEN");
        was_short && self.are_seen && !self.is_cut && self.shortages(held).is_empty()
    }

    /// Returns a description and a suggested command for each shortage.
    pub(super) fn shortages(&self, held: &[TradeRecord]) -> Vec<Record> {
        let (mut goods, mut cash) = (BTreeMap::new(), BTreeMap::new());
        for trade in trades(held) {
            let seller = (trade.seller_account, trade.instrument.as_str());
            let of_seller: &mut RequiredTotal = goods.entry(seller).or_default();
            of_seller.add(trade.quantity_tco2e, trade.trade_number);
            let buyer = (trade.buyer_account, trade.buyer_bank);
            let of_buyer: &mut RequiredTotal = cash.entry(buyer).or_default();
            of_buyer.add(amount(trade), trade.trade_number);
        }
        let goods = goods.into_iter().filter_map(|((id, instrument), needed)| {
            let holding = self.holding(id, instrument)?;
            let lacks = needed.sum - holding.trading_tco2e;
            let of = Short::Goods { instrument, lacks, holding };
            let account = self.accounts.get(&id)?;
            (lacks > 0).then_some(Shortage { account, trades: needed.trades, of })
        });
        let cash = cash.into_iter().filter_map(|((id, bank_id), needed)| {
            let lacks_fen = self.cash_shortage(id, bank_id, needed.sum)?;
            let of = Short::Cash { bank_id, lacks_fen };
            let account = self.accounts.get(&id)?;
            (lacks_fen > 0).then_some(Shortage { account, trades: needed.trades, of })
        });
        goods.chain(cash).map(|shortage| shortage.record()).collect()
    }

    fn holding(&self, account_id: u64, instrument: &str) -> Option<Holding> {
        let holdings = &self.accounts.get(&account_id)?.holdings;
        let held = holdings.iter().find(|holding| holding.instrument == instrument);
        Some(held.cloned().unwrap_or_default())
    }

    fn cash_shortage(&self, account_id: u64, bank_id: u32, needed_fen: i64) -> Option<i64> {
        let cash = &self.accounts.get(&account_id)?.cash;
        let there = cash.iter().find(|cash| cash.bank_id == bank_id);
        let available = there.and_then(|cash| parse_signed_fen(&cash.available_yuan).ok());
        Some(needed_fen.saturating_sub(available.unwrap_or(0)).max(0))
    }
}

/// The total that an account's held trades require, in tonnes or in fen.
#[derive(Default)]
struct RequiredTotal {
    sum: i64,
    trades: Vec<u64>,
}

impl RequiredTotal {
    fn add(&mut self, more: i64, trade_number: u64) {
        self.sum = self.sum.saturating_add(more);
        self.trades.push(trade_number);
    }
}

fn trades(held: &[TradeRecord]) -> impl Iterator<Item = &Trade> {
    held.iter().filter_map(|record| record.trade.as_ref())
}

/// Returns the trade's amount in fen.
fn amount(trade: &Trade) -> i64 {
    parse_fen(&trade.price_yuan).unwrap_or(0).saturating_mul(trade.quantity_tco2e)
}

impl Shortage<'_> {
    fn record(&self) -> Record {
        let record = Record::default()
            .with("account_id", self.account.account_id)
            .with("trades", self.trades.clone());
        match &self.of {
            Short::Goods { instrument, lacks, holding } => {
                self.goods(record, instrument, *lacks, holding)
            }
            Short::Cash { bank_id, lacks_fen } => self.cash(record, *bank_id, *lacks_fen),
        }
    }

    fn goods(&self, record: Record, instrument: &str, lacks: i64, held: &Holding) -> Record {
        let id = self.account.account_id;
        let (registered, pledged) = (held.registered_tco2e, held.pledged_tco2e);
        let (frozen, pending) = (held.frozen_tco2e, held.pending_in_tco2e);
        let lack = grouped(lacks);
        let told = match (registered, pledged) {
            (0, 0) => sentence!(
                "account {id} is short of {lack} t of {instrument} in its trading position; it \
                 has no such allowances in its registered position, and none pledged"
            ),
            (there, 0) => {
                let there = grouped(there);
                sentence!(
                    "account {id} is short of {lack} t of {instrument} in its trading position; \
                     it has {there} t in its registered position"
                )
            }
            (there, pledged) => {
                let (there, pledged) = (grouped(there), grouped(pledged));
                sentence!(
                    "account {id} is short of {lack} t of {instrument} in its trading position; \
                     it has {there} t in its registered position, and {pledged} t pledged"
                )
            }
        };
        let moved = lacks.min(registered);
        let command = (moved > 0).then(|| {
            sentence!(
                "registryctl account move --account {id} --instrument {instrument} --from \
                 registered --quantity {moved}"
            )
        });
        let mut record = record
            .with("instrument", instrument)
            .with("lacks_tco2e", lacks.to_string())
            .with("trading_tco2e", held.trading_tco2e.to_string())
            .with("registered_tco2e", registered.to_string())
            .with("pledged_tco2e", pledged.to_string())
            .with("frozen_tco2e", frozen.to_string())
            .with("pending_in_tco2e", pending.to_string())
            .with("command", command.clone())
            .with_text(told);
        if frozen > 0 {
            let frozen = grouped(frozen);
            record = record.with_text(say!(
                "a court has frozen {frozen} t of the account's allowances: see `freeze list`"
            ));
        }
        if pending > 0 {
            let pending = grouped(pending);
            record = record.with_text(say!(
                "the account also bought {pending} t, which it can sell once the next \
                 settlement day opens"
            ));
        }
        match command {
            Some(command) => record.with_text(command),
            None => record,
        }
    }

    fn cash(&self, record: Record, bank_id: u32, lacks_fen: i64) -> Record {
        let id = self.account.account_id;
        let lacks = format_fen(lacks_fen);
        let told = grouped(&lacks);
        let others = self.account.cash.iter().filter(|cash| {
            cash.bank_id != bank_id
                && parse_signed_fen(&cash.available_yuan).is_ok_and(|fen| fen > 0)
        });
        let others: Vec<_> = others.collect();
        // Suggest a deposit with the bank's reference. Money may be booked only after the bank has
        // reported it, and the reference prevents a second booking.
        let command = sentence!(
            "registryctl cash deposit --account {id} --bank {bank_id} --amount {lacks} \
             --bank-reference REFERENCE"
        );
        let elsewhere: Value = others
            .iter()
            .map(|cash| json!({ "bank_id": cash.bank_id, "available_yuan": cash.available_yuan }))
            .collect();
        let mut record = record
            .with("bank_id", bank_id)
            .with("lacks_yuan", lacks.as_str())
            .with("elsewhere_yuan", elsewhere)
            .with("command", command.as_str())
            .with_text(say!("account {id} is short of {told} yuan at bank {bank_id}"));
        for cash in others {
            let (there, bank) = (grouped(&cash.available_yuan), cash.bank_id);
            record = record.with_text(say!("the account also has {there} yuan at bank {bank}"));
        }
        record
            .with_text(say!(
                "once bank {bank_id} reports the money as received, book it with the bank's \
                 reference:"
            ))
            .with_text(command)
    }
}

#[cfg(test)]
mod tests {
    use registry_client::proto::CashBalance;

    use super::*;

    fn held(number: u64, quantity_tco2e: i64, reason: &str) -> TradeRecord {
        let trade = Trade {
            trade_number: number,
            instrument: "CEA-2021".to_owned(),
            seller_account: 17,
            buyer_account: 18,
            buyer_bank: 102,
            seller_bank: 103,
            quantity_tco2e,
            price_yuan: "50.00".to_owned(),
            ..Default::default()
        };
        TradeRecord { trade: Some(trade), reason: reason.to_owned(), ..Default::default() }
    }

    fn holders() -> Holders {
        let holding = Holding {
            instrument: "CEA-2021".to_owned(),
            trading_tco2e: 100,
            registered_tco2e: 3_000,
            pledged_tco2e: 500,
            ..Default::default()
        };
        let cash = |bank_id, available: &str| CashBalance {
            bank_id,
            available_yuan: available.to_owned(),
            ..Default::default()
        };
        let seller = Account { account_id: 17, holdings: vec![holding], ..Default::default() };
        let cash = vec![cash(102, "63000.00"), cash(103, "9000.00")];
        let buyer = Account { account_id: 18, cash, ..Default::default() };
        let accounts = [seller, buyer].into_iter().map(|of| (of.account_id, of)).collect();
        Holders { accounts, are_seen: true, is_cut: false }
    }

    #[test]
    fn a_shortage_is_told_over_all_held_trades_with_what_is_elsewhere_and_what_helps() {
        let trades = [held(1, 1_200, "GOODS_SHORT"), held(2, 100, "GOODS_SHORT")];
        let told = holders().shortages(&trades);
        let goods = told[0].sentences().join("\n");
        let expected = "account 17 is short of 1,200 t of CEA-2021 in its trading position; \
                        it has 3,000 t in its registered position, and 500 t pledged\n\
                        registryctl account move --account 17 \
                        --instrument CEA-2021 --from registered --quantity 1200";
        assert_eq!(goods, expected);
        let cash = told[1].sentences();
        assert_eq!(cash[0], "account 18 is short of 2,000.00 yuan at bank 102");
        assert_eq!(cash[1], "the account also has 9,000.00 yuan at bank 103");
        assert!(cash[2].contains("once bank 102 reports the money"), "{cash:?}");
        assert!(cash[3].ends_with("--amount 2000.00 --bank-reference REFERENCE"), "{cash:?}");
        let json = told[1].clone().into_json();
        assert_eq!((&json["lacks_yuan"], &json["trades"]), (&json!("2000.00"), &json!([1, 2])));
    }

    #[test]
    fn a_trade_says_who_lacks_how_much_for_it_alone() {
        let line = |record: &TradeRecord| holders().line(record, Record::default()).into_json();
        let goods = line(&held(1, 1_200, "GOODS_SHORT"));
        assert_eq!(
            (&goods["short_account_id"], &goods["lacks_tco2e"]),
            (&json!(17), &json!("1100"))
        );
        let cash = line(&held(1, 1_300, "CASH_SHORT"));
        assert_eq!(
            (&cash["short_account_id"], &cash["lacks_yuan"]),
            (&json!(18), &json!("2000.00"))
        );
        // A trade that is held because of a court freeze shows no shortage. If the caller may not
        // read the account, the missing amount is unknown.
        assert_eq!(line(&held(1, 5, "ACCOUNT_FROZEN"))["short_account_id"], Value::Null);
        let unseen = Holders { accounts: BTreeMap::new(), are_seen: false, is_cut: false };
        let unseen = unseen.line(&held(1, 5, "CASH_SHORT"), Record::default()).into_json();
        assert_eq!(
            (&unseen["short_account_id"], &unseen["lacks_yuan"]),
            (&json!(18), &Value::Null)
        );
    }

    #[test]
    fn who_has_enough_lacks_nothing() {
        assert_eq!(holders().shortages(&[held(1, 100, "GOODS_SHORT")]).len(), 0);
    }
}
