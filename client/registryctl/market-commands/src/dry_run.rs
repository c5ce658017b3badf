//! The output of `--dry-run`, which parses a file and sends nothing.

use std::path::Path;

use anyhow::Result;
use registry_client::amount::format_fen;
use registry_client::formats::TradesHasher;
use registry_client::hex;
use registry_client::proto::Trade;
use registry_command_context::global::Global;
use registry_command_context::{files, preview};
use registry_presentation::output::{Page, Record};
use registry_support::table_file::Rows;

use crate::settlement::day;

/// Number of parsed rows that a dry run shows.
pub(crate) const FIRST_ROWS: usize = 10;

/// The first line of every dry run's output.
pub(crate) const HEADLINE: &str = "nothing was sent; the file was parsed as follows";

/// Builds the output of a dry run: the file's totals and its first rows.
pub(crate) fn page(file: &str, notes: &[String], totals: Record, first: Vec<Record>) -> Page {
    let record = Record::default().with("file", file).and(totals);
    Page::default()
        .with_headline(HEADLINE.to_owned())
        .one(record.with_detail("notes", notes))
        .many("first_rows", first)
}

/// Builds the output of a dry run for a file of trades.
pub(crate) fn trades(file: &Rows<Trade>, date: &str) -> Result<Page> {
    let mut hasher = TradesHasher::new(date)?;
    for trade in &file.rows {
        hasher.add(trade)?;
    }
    let totals = hasher.totals();
    let totals = Record::default()
        .with("date", date)
        .with("trades", totals.trade_count)
        .with("quantity_tco2e", totals.quantity_tco2e.to_string())
        .with("amount_yuan", format_fen(totals.amount_fen))
        .with("trades_sha256", hex(&hasher.finish()));
    let rows = file.rows.iter().enumerate().take(FIRST_ROWS);
    let first = rows.map(|(row, trade)| {
        Record::default()
            .with("line", file.lines.of(row).unwrap_or_default())
            .and(day::view::trade(trade))
    });
    Ok(page(&file.file, &file.notes, totals, first.collect()))
}

/// Ends a previewed command with the trade in its file. Does nothing for any other command.
pub(crate) fn end_with_trade(global: &Global, file: &Path, date: &str) -> Result<()> {
    if !preview::is_wanted(global) {
        return Ok(());
    }
    preview::end_with(trades(&files::wire_trade_table(file, date)?, date)?)
}

#[cfg(test)]
mod tests {
    use registry_market_files::load::wire_day_trade;
    use registry_market_files::sample::read_trade_table;

    use super::*;

    /// The hash from `proto/core/src/formats_tests.rs`, which an independent program computed.
    const SHA256: &str = "6e442320f8e1ad06efff3e585255c3421bca0eae9eaf5188dc9abfb95a911842";

    fn shown(file: &str) -> serde_json::Value {
        let table = read_trade_table(file.as_bytes()).expect("trades");
        let rows = Rows {
            rows: table.rows.iter().map(wire_day_trade).collect(),
            lines: table.lines,
            file: "day.csv".to_owned(),
            notes: Vec::new(),
        };
        trades(&rows, "2021-12-16").expect("a page").json()
    }

    /// The hash must not depend on the file's format, because it is compared with other parties'
    /// books.
    #[test]
    fn a_file_has_one_hash_in_every_form() {
        let plain = "trade_number,kind,instrument,buyer_account,seller_account,buyer_bank,\
            seller_bank,quantity_tco2e,price_yuan,traded_at\n\
            1,listed,CEA-2020,17,4,102,308,500,43.65,2021-12-16T09:30:00.000+08:00\n\
            2,block,CCER,4,17,308,102,100000,39.70,2021-12-16T10:00:00.000+08:00\n";
        let by_hand = "成交记录\r\n\r\n成交编号;交易方式;交易品种;买方账户;卖方账户;买方结算银行;\
            卖方结算银行;成交量（吨）;成交价（元/吨）;成交时间\r\n\
            1;挂牌协议;cea-2020;17;4;102;308;500.0;43.65;2021/12/16 9:30\r\n\
            2;大宗协议;CCER;4;17;308;102;100000;39.7;2021-12-16T02:00:00Z\r\n";
        for (file, line) in [(plain, 2), (by_hand, 4)] {
            let told = shown(file);
            assert_eq!(told["trades_sha256"], SHA256, "{told}");
            assert_eq!(
                (&told["trades"], &told["first_rows"][0]["line"]),
                (&2.into(), &line.into())
            );
        }
    }
}
