//! Prints the results of the settled day.

use anyhow::Context as _;
use registry_chaos_tests::cluster::HeldState;
use registry_chaos_tests::sample_day::SampleDay;
use registry_client::amount::{format_fen, parse_fen, parse_signed_fen};
use registry_client::proto::{Consistency, DailyPrice, ListBanksRequest, ListInstrumentsRequest};
use registry_client::workflow::{SettleReport, Stage, TopUpKind};
use registry_client::{ReadClient, hex};
use registry_market_files::sample::SETTLEMENT_BANKS;

use crate::console::{Console, grouped};

/// Returns the label of a settlement stage for the progress line.
pub(crate) fn stage_name(stage: Stage) -> &'static str {
    match stage {
        Stage::Open => "day opened",
        Stage::Submit => "trades received",
        Stage::Manifest => "stream closed",
        Stage::Clear => "trades cleared",
        Stage::Confirm => "clearing confirmed",
        Stage::Deliver => "delivery versus payment",
        Stage::Held => "held trades retried",
        Stage::Statements => "statements issued",
        Stage::Finalize => "day finalized",
    }
}

/// Prints the trades that were initially held, and the top-ups that allowed their delivery.
pub(crate) fn held(console: &mut Console, settled: &SettleReport) {
    console.heading("Held trades, which had to wait for money or allowances");
    let rows = settled.first_held.iter().map(|held| {
        let trade = &held.trade;
        vec![
            trade.trade_number.to_string(),
            held.reason.clone(),
            trade.seller_account.to_string(),
            trade.buyer_account.to_string(),
            grouped(trade.quantity_tco2e),
            trade.price_yuan.clone(),
        ]
    });
    console.table(&["trade", "reason", "seller", "buyer", "tonnes", "yuan/t"], rows.collect());
    for top_up in &settled.topups {
        let what = match &top_up.kind {
            TopUpKind::Cash { bank_id, amount_fen } => {
                format!("deposits {} yuan at bank {bank_id}", grouped(format_fen(*amount_fen)))
            }
            TopUpKind::Goods { instrument, quantity_tco2e } => {
                format!(
                    "moves {} t of {instrument} to its trading position",
                    grouped(*quantity_tco2e)
                )
            }
        };
        console.say(&format!("  top-up: account {} {what}", top_up.account_id));
    }
    let (day, first) = (&settled.day, settled.first_held.len());
    console.say(&format!(
        "  {} of {} trades delivered, {first} of them after a top-up; {} still held",
        grouped(day.delivered_count),
        grouped(day.trade_count),
        day.held_count
    ));
}

/// Prints each bank's receipts and payments. Returns total receipts minus total payments, in fen.
pub(crate) fn banks(console: &mut Console, settled: &SettleReport) -> anyhow::Result<i64> {
    console.heading("Settlement by bank, in yuan");
    let (mut receives_fen, mut pays_fen) = (0, 0);
    let mut rows = Vec::new();
    for bank in &settled.clearing.banks {
        receives_fen += parse_fen(&bank.receives_yuan).context("parsing a bank's receipts")?;
        pays_fen += parse_fen(&bank.pays_yuan).context("parsing a bank's payments")?;
        let named = SETTLEMENT_BANKS.iter().find(|named| named.bank_id == bank.bank_id);
        rows.push(vec![
            format!("{} {}", bank.bank_id, named.map_or("", |named| named.name)),
            grouped(&bank.receives_yuan),
            grouped(&bank.pays_yuan),
            grouped(&bank.net_yuan),
        ]);
    }
    let difference = receives_fen - pays_fen;
    rows.push(vec![
        "all banks".to_owned(),
        grouped(format_fen(receives_fen)),
        grouped(format_fen(pays_fen)),
        grouped(format_fen(difference)),
    ]);
    console.table(&["bank", "receives", "pays", "net"], rows);
    Ok(difference)
}

/// Reads the registry's totals and prints the reconciliation checks. Fails unless every difference
/// is zero.
pub(crate) async fn reconciliation(
    console: &mut Console,
    reads: &ReadClient,
    settled: &SettleReport,
) -> anyhow::Result<()> {
    console.heading("Reconciliation");
    let request = ListBanksRequest { consistency: Consistency::Linearizable.into() };
    let banks = reads.list_banks(request).await.context("listing the banks")?.banks;
    let (mut interbank_fen, mut unexplained_fen) = (0, 0);
    for bank in &banks {
        let [balance, deposited, interbank] =
            [&bank.balance_yuan, &bank.deposited_yuan, &bank.interbank_yuan]
                .map(|yuan| parse_signed_fen(yuan));
        let (balance, deposited, interbank) = (balance?, deposited?, interbank?);
        interbank_fen += interbank;
        unexplained_fen += (balance - deposited - interbank).abs();
    }
    let request = ListInstrumentsRequest { consistency: Consistency::Linearizable.into() };
    let instruments =
        reads.list_instruments(request).await.context("listing the instruments")?.instruments;
    let unaccounted_tco2e: i64 =
        instruments.iter().map(|line| (line.issued_tco2e - line.held_tco2e).abs()).sum();
    let clearing_fen = parse_signed_fen(&settled.clearing.reconciliation_yuan)?;
    let rows = [
        ("banks' receipts minus payments (fen)", clearing_fen),
        ("sum of net transfers between banks (fen)", interbank_fen),
        ("bank balances minus deposits and transfers (fen)", unexplained_fen),
        ("allowances issued minus allowances in accounts (t)", unaccounted_tco2e),
    ];
    console.table(
        &["check (must be zero)", "result"],
        rows.iter().map(|(name, is)| vec![(*name).to_owned(), is.to_string()]).collect(),
    );
    let wrong = rows.iter().find(|(_, is)| *is != 0);
    match wrong {
        Some((name, is)) => anyhow::bail!("reconciliation failed: {name} is {is}, not zero"),
        None => Ok(()),
    }
}

/// Prints the day's settled prices and volumes together with the published figures.
pub(crate) fn prices(console: &mut Console, day: &SampleDay, line: &DailyPrice) {
    let figures = day.figures();
    console.heading(&format!(
        "Prices and volumes of {} on {}, compared with the published figures",
        line.instrument, line.date
    ));
    let [open, high, low] = figures.session.map_or([const { String::new() }; 3], |session| {
        [session.open_fen, session.high_fen, session.low_fen].map(format_fen)
    });
    let rows = [
        ["settled", &line.open_yuan, &line.high_yuan, &line.low_yuan, &line.close_yuan]
            .map(str::to_owned)
            .into_iter()
            .chain([
                grouped(line.listed_tco2e),
                grouped(&line.listed_yuan),
                grouped(line.block_tco2e),
                grouped(&line.block_yuan),
            ])
            .collect(),
        vec![
            "published".to_owned(),
            open,
            high,
            low,
            format_fen(figures.close_fen),
            grouped(figures.listed_quantity_tco2e),
            grouped(format_fen(figures.listed_amount_fen)),
            grouped(figures.block_quantity_tco2e),
            grouped(format_fen(figures.block_amount_fen)),
        ],
    ];
    let header =
        ["", "open", "high", "low", "close", "listed t", "listed yuan", "block t", "block yuan"];
    console.table(&header, rows.to_vec());
    if day.auctions().quantity_tco2e > 0 {
        let (tonnes, yuan) = (grouped(line.auction_tco2e), grouped(&line.auction_yuan));
        console.say(&format!(
            "  auctions: {tonnes} t for {yuan} yuan, which matches the published figures"
        ));
    }
}

/// Prints each node's log index and state digest.
pub(crate) fn nodes(console: &mut Console, nodes: &[HeldState]) {
    console.heading("Ledger state of each node (the digests must be equal)");
    let rows = nodes.iter().map(|node| {
        vec![
            node.node_name.clone(),
            node.city.clone(),
            node.log_index.to_string(),
            hex(&node.digest),
        ]
    });
    console.table(&["node", "city", "log index", "state digest"], rows.collect());
}
