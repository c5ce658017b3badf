//! The traders: the firms that make the history's trades, and the money and allowances that they
//! need.
//!
//! They are separate from the shown day's firms, whose holdings are calculated so that only a few
//! trades are held.

use std::collections::BTreeMap;

use anyhow::Context as _;
use futures::future::try_join_all;
use registry_client::TwoOfficers;
use registry_client::amount::format_fen;
use registry_client::proto::officer_order::Order;
use registry_client::proto::{
    DepositRequest, Issuance, MoveHoldingRequest, Position, RegisterInstrumentRequest,
};
use registry_market_files::load::{AccountNumbers, LoadOptions, load_population};
use registry_market_files::sample::{DayTrade, Firm, Population};

use super::plan::{Days, Line};

/// Prefix of the request ids that load the traders.
const RUN: &str = "history";

/// Opens the traders' accounts, deposits enough money for all days, and registers the first
/// instrument.
pub(super) async fn open(
    officers: &TwoOfficers,
    traders: &Population,
    days: &Days,
    first: &Line,
) -> anyhow::Result<AccountNumbers> {
    let mut options = LoadOptions::new(RUN, first.day.figures.previous_close_fen);
    options.instrument.clone_from(&first.day.instrument);
    let accounts = load_population(officers, traders, &options, |_| {}).await?.accounts;
    let needs = needs(days, |trade| {
        (trade.buyer_account, trade.seller_account, trade.quantity_tco2e * trade.price_fen)
    });
    let deposits = each(traders, &accounts, &needs).map(|(firm, account_id, fen)| {
        officers.deposit(DepositRequest {
            account_id,
            bank_id: firm.bank_id,
            amount_yuan: format_fen(fen),
            ..Default::default()
        })
    });
    try_join_all(deposits).await.context("depositing the traders' money")?;
    Ok(accounts)
}

/// Registers an instrument before its first day, and issues enough of it to the traders for all
/// days.
pub(super) async fn supply(
    officers: &TwoOfficers,
    traders: &Population,
    accounts: &AccountNumbers,
    days: &Days,
    first: &Line,
) -> anyhow::Result<()> {
    let instrument = &first.day.instrument;
    let request = RegisterInstrumentRequest {
        instrument: instrument.clone(),
        reference_price_yuan: format_fen(first.day.figures.previous_close_fen),
        ..Default::default()
    };
    match officers.order(Order::InstrumentRegistration(request)).await {
        Err(error) if !error.is_rejected_with("INSTRUMENT_EXISTS") => {
            return Err(error).with_context(|| format!("registering {instrument}"));
        }
        Ok(()) | Err(_) => {}
    }
    let needs = needs(days, |trade| {
        let tonnes = if trade.instrument == *instrument { trade.quantity_tco2e } else { 0 };
        (trade.seller_account, trade.buyer_account, tonnes)
    });
    let issues =
        each(traders, accounts, &needs).map(|(_, account_id, quantity_tco2e)| async move {
            let document = format!("further sample allocation {RUN}");
            let units =
                Issuance { account_id, instrument: instrument.clone(), quantity_tco2e, document };
            officers.issue("", units).await?;
            let to_trading = MoveHoldingRequest {
                account_id,
                instrument: instrument.clone(),
                from: Position::Registered.into(),
                quantity_tco2e,
                ..Default::default()
            };
            officers.maker().move_holding(to_trading).await
        });
    try_join_all(issues).await.with_context(|| format!("issuing {instrument}"))?;
    Ok(())
}

/// Returns each firm that needs a positive amount, with its account number and that amount.
fn each<'a>(
    traders: &'a Population,
    accounts: &'a AccountNumbers,
    needs: &'a BTreeMap<u64, i64>,
) -> impl Iterator<Item = (&'a Firm, u64, i64)> {
    let needs = needs.iter().filter(|(_, need)| **need > 0);
    needs.filter_map(|(id, need)| Some((traders.firm(*id)?, accounts.assigned(*id)?, *need)))
}

/// Returns the opening balance that each firm needs, assuming that an amount received on one day is
/// available from the next day.
///
/// `moves` maps a trade to the giving firm, the receiving firm and the amount.
fn needs(days: &Days, moves: impl Fn(&DayTrade) -> (u64, u64, i64)) -> BTreeMap<u64, i64> {
    let (mut needs, mut given) = (BTreeMap::<u64, i64>::new(), BTreeMap::<u64, i64>::new());
    for lines in days.values() {
        let moved = lines.iter().flat_map(|line| &line.trades).map(&moves);
        for (giver, _, amount) in moved.clone() {
            let (need, given) = (needs.entry(giver).or_default(), given.entry(giver).or_default());
            *given = given.saturating_add(amount);
            *need = (*need).max(*given);
        }
        for (_, getter, amount) in moved {
            let given = given.entry(getter).or_default();
            *given = given.saturating_sub(amount);
        }
    }
    needs
}
