//! Held trades: computes their accounts' shortfalls, makes top-ups, and retries delivery.

use std::collections::BTreeMap;

use registry_proto::registry::{
    Account, Consistency, DepositRequest, GetAccountRequest, HeldTradesRequest, MoveHoldingRequest,
    Position, Trade, TradeRecord, TradeResult, TradeStatus,
};
use registry_wording::text;

use sha2::{Digest as _, Sha256};

use super::{During as _, WorkflowError};
use crate::TwoOfficers;
use crate::amount::{format_fen, parse_fen, parse_signed_fen};
use crate::{RegistryClient, hex};

/// Maximum number of trades in one retry request.
const RETRY_LIMIT: usize = 1_000;

/// A trade that could not be delivered.
#[derive(Clone, Debug, PartialEq)]
pub struct HeldTrade {
    /// The trade.
    pub trade: Trade,
    /// `GOODS_SHORT` or `CASH_SHORT`.
    pub reason: String,
}

/// How to handle held trades.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum TopUps {
    /// Does nothing: the trades stay held and the day stays `DELIVERED`.
    #[default]
    Leave,
    /// Makes these top-ups, then retries every held trade.
    Given(Vec<TopUp>),
    /// Deposits the money that the buyers are short of, moves the allowances that the sellers are
    /// short of from their registered position, and then retries. In production, the firms make
    /// these top-ups themselves.
    CoverShortfall,
}

/// One top-up.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopUp {
    /// The account that is short.
    pub account_id: u64,
    /// The kind and size of the top-up.
    pub kind: TopUpKind,
}

/// A top-up of money or of allowances.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TopUpKind {
    /// A deposit at a bank.
    Cash {
        /// The settlement bank at which the money is missing.
        bank_id: u32,
        /// Amount to deposit, in fen.
        amount_fen: i64,
    },
    /// Allowances moved from the registered to the trading position.
    Goods {
        /// Code of the instrument that is short, e.g. `CEA-2020`.
        instrument: String,
        /// Whole tonnes to be moved.
        quantity_tco2e: i64,
    },
}

/// Lists the day's held trades in order of acceptance.
pub(super) async fn list_held(
    registry: &RegistryClient,
    date: &str,
) -> Result<Vec<HeldTrade>, WorkflowError> {
    let records = registry
        .reads()
        .all_trades(date, TradeStatus::Held)
        .await
        .during(|| text!("list the held trades of {date}"))?;
    Ok(records.into_iter().filter_map(held).collect())
}

fn held(record: TradeRecord) -> Option<HeldTrade> {
    Some(HeldTrade { trade: record.trade?, reason: record.reason })
}

/// Computes each account's shortfall over all of its held trades.
pub(super) async fn shortfalls(
    registry: &RegistryClient,
    held: &[HeldTrade],
) -> Result<Vec<TopUp>, WorkflowError> {
    let mut cash: BTreeMap<(u64, u32), i64> = BTreeMap::new();
    let mut goods: BTreeMap<(u64, String), i64> = BTreeMap::new();
    for HeldTrade { trade, .. } in held {
        let too_large =
            || WorkflowError::Plan(text!("trade {}: amount out of range", trade.trade_number));
        let amount_fen = parse_fen(&trade.price_yuan)?
            .checked_mul(trade.quantity_tco2e)
            .ok_or_else(too_large)?;
        let pays = cash.entry((trade.buyer_account, trade.buyer_bank)).or_default();
        *pays = pays.checked_add(amount_fen).ok_or_else(too_large)?;
        let gives = goods.entry((trade.seller_account, trade.instrument.clone())).or_default();
        *gives = gives.checked_add(trade.quantity_tco2e).ok_or_else(too_large)?;
    }
    let mut accounts: BTreeMap<u64, Account> = BTreeMap::new();
    for account_id in cash.keys().map(|key| key.0).chain(goods.keys().map(|key| key.0)) {
        if let std::collections::btree_map::Entry::Vacant(place) = accounts.entry(account_id) {
            place.insert(read_account(registry, account_id).await?);
        }
    }
    let mut topups = Vec::new();
    for ((account_id, bank_id), pays_fen) in cash {
        let amount_fen = pays_fen - available_fen(&accounts[&account_id], bank_id)?;
        if amount_fen > 0 {
            topups.push(TopUp { account_id, kind: TopUpKind::Cash { bank_id, amount_fen } });
        }
    }
    for ((account_id, instrument), gives_tco2e) in goods {
        let holding =
            accounts[&account_id].holdings.iter().find(|holding| holding.instrument == instrument);
        let (trading, registered) =
            holding.map_or((0, 0), |holding| (holding.trading_tco2e, holding.registered_tco2e));
        let quantity_tco2e = (gives_tco2e - trading).min(registered);
        if quantity_tco2e > 0 {
            topups
                .push(TopUp { account_id, kind: TopUpKind::Goods { instrument, quantity_tco2e } });
        }
    }
    Ok(topups)
}

async fn read_account(
    registry: &RegistryClient,
    account_id: u64,
) -> Result<Account, WorkflowError> {
    let consistency = Consistency::Linearizable.into();
    let reply = registry
        .reads()
        .get_account(GetAccountRequest { account_id, consistency })
        .await
        .during(|| text!("read account {account_id}"))?;
    reply
        .account
        .ok_or_else(|| WorkflowError::Plan(text!("the response for account {account_id} is empty")))
}

fn available_fen(account: &Account, bank_id: u32) -> Result<i64, WorkflowError> {
    match account.cash.iter().find(|balance| balance.bank_id == bank_id) {
        Some(balance) => Ok(parse_signed_fen(&balance.available_yuan)?),
        None => Ok(0),
    }
}

/// Makes top-ups. Each request id is derived from the top-up and from the trades that were held, so
/// a restarted job does not pay twice.
pub(super) async fn top_up(
    (registry, officers): (&RegistryClient, Option<&TwoOfficers>),
    run: &str,
    date: &str,
    held: &[HeldTrade],
    topups: &[TopUp],
) -> Result<(), WorkflowError> {
    for (place, topup) in topups.iter().enumerate() {
        let request_id = topup_id(run, date, held, place, topup);
        let account_id = topup.account_id;
        let step = || text!("top up account {account_id}");
        match &topup.kind {
            TopUpKind::Cash { bank_id, amount_fen } => {
                let request = DepositRequest {
                    request_id,
                    account_id,
                    bank_id: *bank_id,
                    amount_yuan: format_fen(*amount_fen),
                    ..Default::default()
                };
                let booked = match officers {
                    Some(officers) => officers.deposit(request).await,
                    None => registry.deposit(request).await.map(drop),
                };
                booked.during(step)?;
            }
            TopUpKind::Goods { instrument, quantity_tco2e } => {
                let request = MoveHoldingRequest {
                    request_id,
                    account_id,
                    instrument: instrument.clone(),
                    from: Position::Registered.into(),
                    quantity_tco2e: *quantity_tco2e,
                };
                registry.move_holding(request).await.during(step)?;
            }
        }
    }
    Ok(())
}

fn topup_id(run: &str, date: &str, held: &[HeldTrade], place: usize, topup: &TopUp) -> String {
    let mut sha256 = Sha256::new();
    sha256.update(format!("{date} {place} {topup:?}"));
    for held in held {
        sha256.update(held.trade.trade_number.to_be_bytes());
    }
    // A request id has at most 64 characters.
    format!("{run}:top:{}", &hex(&sha256.finalize())[..32])
}

/// Retries held trades in order of acceptance.
pub(super) async fn retry(
    registry: &RegistryClient,
    date: &str,
    held: &[HeldTrade],
) -> Result<Vec<TradeResult>, WorkflowError> {
    let mut results = Vec::with_capacity(held.len());
    for part in held.chunks(RETRY_LIMIT) {
        let request = HeldTradesRequest {
            // An empty request id gets a new random id, so that the stored response to an earlier
            // retry is not returned.
            request_id: String::new(),
            date: date.to_owned(),
            trade_numbers: part.iter().map(|held| held.trade.trade_number).collect(),
        };
        let reply = registry
            .retry_held(request)
            .await
            .during(|| text!("retry the held trades of {date}"))?;
        results.extend(reply.results);
    }
    Ok(results)
}
