//! Converts the rows of `! trades` to the exchange's file of trades.

use std::collections::BTreeMap;

use anyhow::{Context as _, ensure};
use registry_chaos_tests::market::{INSTRUMENT, bank_of};

const HEADER: &str = "trade_number,kind,instrument,buyer_account,seller_account,buyer_bank,\
                      seller_bank,quantity_tco2e,price_yuan,traded_at\n";

pub(super) fn to_csv(date: &str, rows: &str) -> anyhow::Result<String> {
    let mut csv = HEADER.to_owned();
    for (number, row) in (1..).zip(rows.lines()) {
        csv += &convert_row(date, number, row).with_context(|| format!("trade {number}"))?;
    }
    Ok(csv)
}

fn convert_row(date: &str, number: u64, row: &str) -> anyhow::Result<String> {
    let mut words = row.split_whitespace();
    let kind = words.next().context("the row is empty")?;
    let fields: Option<BTreeMap<_, _>> = words.map(|word| word.split_once('=')).collect();
    let mut fields = fields.context("expected FIELD=VALUE")?;
    let mut required = |key| fields.remove(key).with_context(|| format!("{key} is missing"));
    let (buyer, seller): (u64, u64) = (required("buyer")?.parse()?, required("seller")?.parse()?);
    let (tonnes, price) = (required("tonnes")?, required("price")?);
    let [number, instrument, pays, receives, time] = [
        ("number", number.to_string()),
        ("instrument", INSTRUMENT.to_owned()),
        ("buyer_bank", bank_of(buyer).to_string()),
        ("seller_bank", bank_of(seller).to_string()),
        ("time", "10:00".to_owned()),
    ]
    .map(|(key, default)| fields.remove(key).map_or(default, str::to_owned));
    ensure!(fields.is_empty(), "unknown fields {:?}", fields.keys());
    Ok(format!(
        "{number},{kind},{instrument},{buyer},{seller},{pays},{receives},{tonnes},{price},\
         {date} {time}\n"
    ))
}
