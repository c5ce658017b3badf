//! A trade of a sample day, and the file format for a day's trades.

use std::collections::HashSet;
use std::io::{Read, Write};
use std::ops::Range;

use registry_client::BEIJING;
use registry_tables::{Column, Fault, Holds, Options, Row, Table};
use registry_wording::text;
use time::macros::format_description;
use time::{Date, Month, OffsetDateTime, PrimitiveDateTime, Time};

use super::cells::{SampleFileError, Values as _};
use super::money::yuan;

/// The columns of a file of trades.
pub const COLUMNS: &[Column] = &[
    Column::needed("trade_number", &["成交编号", "成交序号", "成交号", "交易编号"], Holds::Id),
    Column::needed("kind", &["交易方式", "交易类型", "成交方式"], Holds::Word(KINDS)),
    Column::needed("instrument", &["交易品种", "品种", "产品", "产品代码"], Holds::Code),
    Column::needed("buyer_account", &["买方账户", "买方登记账户", "买方账号"], Holds::Id),
    Column::needed("seller_account", &["卖方账户", "卖方登记账户", "卖方账号"], Holds::Id),
    Column::needed("buyer_bank", &["买方结算银行", "买方银行"], Holds::Id),
    Column::needed("seller_bank", &["卖方结算银行", "卖方银行"], Holds::Id),
    Column::needed("quantity_tco2e", &["成交量", "成交数量", "数量", "quantity"], Holds::Tonnes),
    Column::needed("price_yuan", &["成交价", "成交价格", "价格", "单价", "price"], Holds::Yuan),
    Column::needed("traded_at", &["成交时间", "交易时间"], Holds::Moment),
];
/// Accepted names of each trade method. The numbers are the exchange's codes.
const KINDS: &[(&str, &[&str])] = &[
    ("listed", &["挂牌协议", "挂牌", "挂牌协议交易", "10"]),
    ("block", &["大宗协议", "大宗", "大宗协议交易", "20"]),
    ("auction", &["单向竞价", "单向竞价交易", "21"]),
];

/// The method of a trade.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Method {
    /// Listed (挂牌): under 100,000 t, within 10 % of the previous close.
    Listed,
    /// Block (大宗): 100,000 t or more, within 30 % of the previous close.
    Block,
    /// One-way auction (单向竞价): any size, within the price range of its notice.
    Auction,
}

/// One trade as the exchange would send it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DayTrade {
    /// The exchange's trade number, unique within the day.
    pub trade_number: u64,
    /// The trade's method.
    pub kind: Method,
    /// The instrument code, such as `CEA-2020`.
    pub instrument: String,
    /// Account that receives the allowances.
    pub buyer_account: u64,
    /// Account that delivers the allowances.
    pub seller_account: u64,
    /// Settlement bank that pays for the buyer.
    pub buyer_bank: u32,
    /// Settlement bank that receives for the seller.
    pub seller_bank: u32,
    /// Quantity in whole tonnes.
    pub quantity_tco2e: i64,
    /// Price in fen per tonne.
    pub price_fen: i64,
    /// Time of the trade, in Unix milliseconds.
    pub traded_at_ms: i64,
}

/// Reads a day's trades in file order.
///
/// Only the format is checked. The registry decides whether a trade satisfies the market's rules.
///
/// # Errors
/// Fails at the first bad row. The error gives the column, its value and how to correct it. Trade
/// numbers must be unique.
pub fn read_trades<R: Read>(input: R) -> Result<Vec<DayTrade>, SampleFileError> {
    Ok(read_trade_table(input)?.rows)
}

/// Reads trades like [`read_trades`], and also returns each trade's line number and notes about
/// the file.
///
/// # Errors
/// Same as [`read_trades`].
pub fn read_trade_table<R: Read>(input: R) -> Result<Table<DayTrade>, Fault> {
    read_trade_table_with(input, Options::default()).map_err(Fault::into_first)
}

/// Reads a file like [`read_trade_table`], but with the user's options.
///
/// # Errors
/// Returns all bad cells, or the doubts that the user has not confirmed.
pub fn read_trade_table_with<R: Read>(
    input: R,
    options: Options,
) -> Result<Table<DayTrade>, Fault> {
    let mut numbers = HashSet::new();
    registry_tables::read_with(input, COLUMNS, options, |row| {
        let trade = read_row(row).map_err(|fault| fault.and(bad_cells(row)))?;
        if !numbers.insert(trade.trade_number) {
            let remedy =
                "give every trade of the day a unique number; this number already appears above";
            return Err(row.refuse("trade_number", remedy));
        }
        Ok(trade)
    })
}

/// Converts an instrument code that the exchange publishes, such as `CEA` or `CEA21`, to the
/// registry's code. Any other text is returned unchanged.
#[must_use]
pub fn instrument_on_wire(code: &str) -> String {
    match code.strip_prefix("CEA") {
        // The vintages 2019 and 2020 are published as one instrument.
        Some("") => "CEA-2020".to_owned(),
        Some(year) if year.len() == 2 && year.bytes().all(|byte| byte.is_ascii_digit()) => {
            format!("CEA-20{year}")
        }
        _ => code.to_owned(),
    }
}

fn read_row(row: &Row<'_>) -> Result<DayTrade, Fault> {
    Ok(DayTrade {
        instrument: instrument(row)?,
        quantity_tco2e: quantity(row)?,
        trade_number: row.id("trade_number")?,
        kind: method(row)?,
        buyer_account: row.id("buyer_account")?,
        seller_account: row.id("seller_account")?,
        buyer_bank: bank(row, "buyer_bank")?,
        seller_bank: bank(row, "seller_bank")?,
        price_fen: row.price_fen("price_yuan")?,
        traded_at_ms: traded_at(row)?,
    })
}

/// Checks each cell of a refused row on its own.
fn bad_cells(row: &Row<'_>) -> Vec<Fault> {
    let ids = ["trade_number", "buyer_account", "seller_account"].map(|it| row.id(it).err());
    let banks = ["buyer_bank", "seller_bank"].map(|it| bank(row, it).err());
    let numbers = [quantity(row), row.price_fen("price_yuan"), traded_at(row)].map(Result::err);
    ids.into_iter().chain([method(row).err()]).chain(banks).chain(numbers).flatten().collect()
}

fn bank(row: &Row<'_>, column: &str) -> Result<u32, Fault> {
    let id = u32::try_from(row.id(column)?).ok();
    id.filter(|id| (100..=999).contains(id))
        .ok_or_else(|| row.refuse(column, "write the bank's code, 100 to 999"))
}

fn instrument(row: &Row<'_>) -> Result<String, Fault> {
    let instrument =
        Some(instrument_on_wire(row.text("instrument"))).filter(|it| is_instrument(it));
    instrument
        .ok_or_else(|| row.refuse("instrument", "write an instrument, such as CEA-2020 or CCER"))
}

fn quantity(row: &Row<'_>) -> Result<i64, Fault> {
    match row.quantity_tco2e("quantity_tco2e")? {
        0 => Err(row.refuse("quantity_tco2e", "write at least 1 tonne")),
        tonnes => Ok(tonnes),
    }
}

fn method(row: &Row<'_>) -> Result<Method, Fault> {
    let remedy = "write listed (挂牌协议), block (大宗协议) or auction (单向竞价)";
    match row.text("kind") {
        "listed" => Ok(Method::Listed),
        "block" => Ok(Method::Block),
        "auction" => Ok(Method::Auction),
        _ => Err(row.refuse("kind", remedy)),
    }
}

fn traded_at(row: &Row<'_>) -> Result<i64, Fault> {
    let remedy = "write the date and time in Beijing time, such as 2021-12-16 09:30:00";
    parse_time(row.text("traded_at")).ok_or_else(|| row.refuse("traded_at", remedy))
}

/// Writes trades in the form that [`read_trades`] reads.
///
/// # Errors
/// Fails if writing to `output` fails, or if a time is outside the years 0 to 9999.
pub fn write_day_trades<W: Write>(output: W, trades: &[DayTrade]) -> Result<(), SampleFileError> {
    let mut writer = csv::Writer::from_writer(output);
    writer.write_record(COLUMNS.iter().map(|column| column.name))?;
    for trade in trades {
        let traded_at = format_time(trade.traded_at_ms).ok_or_else(|| {
            csv::Error::from(std::io::Error::other(text!(
                "trade {} has a time that is out of range: {} ms",
                trade.trade_number,
                trade.traded_at_ms
            )))
        })?;
        let kind = match trade.kind {
            Method::Listed => "listed",
            Method::Block => "block",
            Method::Auction => "auction",
        };
        writer.write_record([
            trade.trade_number.to_string().as_str(),
            kind,
            &trade.instrument,
            &trade.buyer_account.to_string(),
            &trade.seller_account.to_string(),
            &trade.buyer_bank.to_string(),
            &trade.seller_bank.to_string(),
            &trade.quantity_tco2e.to_string(),
            &yuan(trade.price_fen.into()),
            &traded_at,
        ])?;
    }
    writer.flush().map_err(csv::Error::from)?;
    Ok(())
}

/// Returns whether the text is `CEA-` with a four-digit vintage, or `CCER`.
pub(super) fn is_instrument(text: &str) -> bool {
    let vintage = text.strip_prefix("CEA-");
    text == "CCER"
        || vintage
            .is_some_and(|year| year.len() == 4 && year.bytes().all(|byte| byte.is_ascii_digit()))
}

fn format_time(unix_ms: i64) -> Option<String> {
    let form = format_description!(
        "[year]-[month]-[day]T[hour]:[minute]:[second].[subsecond digits:3][offset_hour sign:mandatory]:[offset_minute]"
    );
    let time = OffsetDateTime::from_unix_timestamp_nanos(i128::from(unix_ms) * 1_000_000).ok()?;
    time.checked_to_offset(BEIJING)?.format(form).ok()
}

/// Parses exactly the format that `format_time` writes.
fn parse_time(text: &str) -> Option<i64> {
    const SIGNS: [(usize, u8); 6] =
        [(4, b'-'), (7, b'-'), (10, b'T'), (13, b':'), (16, b':'), (19, b'.')];
    let has_signs = SIGNS.iter().all(|(at, sign)| text.as_bytes().get(*at) == Some(sign));
    if !has_signs || text.get(23..) != Some("+08:00") {
        return None;
    }
    let number = |at: Range<usize>| -> Option<u16> {
        let digits = text.get(at)?;
        digits.bytes().all(|byte| byte.is_ascii_digit()).then(|| digits.parse().ok())?
    };
    let short = |at| u8::try_from(number(at)?).ok();
    let month = Month::try_from(short(5..7)?).ok()?;
    let day = Date::from_calendar_date(number(0..4)?.into(), month, short(8..10)?).ok()?;
    let (hour, minute, second) = (short(11..13)?, short(14..16)?, short(17..19)?);
    let time = Time::from_hms_milli(hour, minute, second, number(20..23)?).ok()?;
    let moment = PrimitiveDateTime::new(day, time).assume_offset(BEIJING);
    Some(moment.unix_timestamp() * 1_000 + i64::from(moment.millisecond()))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a panic is how a test fails")]

    use super::*;

    const GOOD: [&str; 10] = [
        "1",
        "listed",
        "CEA-2020",
        "17",
        "4",
        "102",
        "308",
        "500",
        "43.65",
        "2021-12-16T09:30:00.000+08:00",
    ];

    fn names() -> String {
        COLUMNS.iter().map(|column| column.name).collect::<Vec<_>>().join(",")
    }

    fn read(fields: &[&str]) -> Result<Vec<DayTrade>, SampleFileError> {
        read_trades(format!("{}\n{}\n", names(), fields.join(",")).as_bytes())
    }

    #[test]
    fn a_trade_is_read_and_written_back_the_same() {
        let trades = read(&GOOD).unwrap();
        assert_eq!(trades[0].traded_at_ms, 1_639_618_200_000);
        assert_eq!(trades[0].price_fen, 4365);
        let mut text = Vec::new();
        write_day_trades(&mut text, &trades).unwrap();
        assert_eq!(String::from_utf8(text).unwrap(), format!("{}\n{}\n", names(), GOOD.join(",")));
    }

    #[test]
    fn other_spellings_mean_the_same_trade() {
        let expected = read(&GOOD).unwrap();
        let cases = [
            (0, "1.0"),
            (1, "挂牌协议"),
            (2, "cea-2020"),
            (3, "１７"),
            (7, " 500.0 "),
            (8, "43.650000"),
            (9, "2021-12-16 09:30:00"),
            (9, "2021/12/16 9:30"),
            (9, "2021-12-16T01:30:00.000Z"),
        ];
        for (column, value) in cases {
            let mut fields = GOOD;
            fields[column] = value;
            assert_eq!(read(&fields).expect(value), expected, "{value}");
        }
    }

    #[test]
    fn a_kind_has_its_word_its_chinese_name_and_the_exchanges_code() {
        let kinds = [
            (Method::Listed, ["listed", "挂牌协议", "10"]),
            (Method::Block, ["block", "大宗协议", "20"]),
            (Method::Auction, ["auction", "单向竞价", "21"]),
        ];
        for (kind, names) in kinds {
            for name in names {
                let mut fields = GOOD;
                fields[1] = name;
                let file = format!("{}\n{}\n", self::names(), fields.join(","));
                let trades = read_trade_table(file.as_bytes()).expect(name).rows;
                assert_eq!(trades[0].kind, kind, "{name}");
                let mut text = Vec::new();
                write_day_trades(&mut text, &trades).unwrap();
                assert!(String::from_utf8_lossy(&text).contains(&format!("\n1,{},", names[0])));
            }
        }
    }

    #[test]
    fn an_instrument_may_have_its_published_code() {
        let header: Vec<_> = COLUMNS.iter().map(|column| column.name).collect();
        let row = |(number, code)| {
            format!("{number},listed,{code},1,2,102,103,5,43.06,2021-12-16 10:00:00\n")
        };
        let rows: String = (1..).zip(["CEA", "CEA24", "CEA-2019", "CCER"]).map(row).collect();
        let trades = read_trades(format!("{}\n{rows}", header.join(",")).as_bytes()).unwrap();
        let instruments: Vec<_> = trades.iter().map(|trade| trade.instrument.as_str()).collect();
        assert_eq!(instruments, ["CEA-2020", "CEA-2024", "CEA-2019", "CCER"]);
    }

    #[test]
    fn every_bad_field_is_named() {
        let cases = [
            (0, "0", "write a whole number of at least 1"),
            (0, "-1", "write a whole number of at least 1"),
            (0, "1.5", "write a whole number of at least 1"),
            (0, "9223372036854775808", "write a whole number of at least 1"),
            (1, "22", "write listed"),
            (2, "COMCEA", "write an instrument"),
            (2, "CEA-20", "write an instrument"),
            (3, "0", "write a whole number of at least 1"),
            (4, "NaN", "write a whole number of at least 1"),
            (5, "99", "write the bank's code"),
            (6, "4294967398", "write the bank's code"),
            (7, "0", "write at least 1 tonne"),
            (7, "0.5", "write a whole number of tonnes"),
            (7, "-500", "write a whole number of tonnes"),
            (8, "0.00", "write a price"),
            (8, "43.6551", "write a price"),
            (9, "2021-12-16", "write the date and time"),
            (9, "2021-12-16T09:30:00.0001+08:00", "write the date and time"),
            (9, "2021-12-16T24:30:00.000+08:00", "write the date and time"),
        ];
        for (column, value, remedy) in cases {
            let mut fields = GOOD;
            fields[column] = value;
            let message = read(&fields).unwrap_err().to_string();
            let name = COLUMNS[column].name;
            let start = format!("line 2, column {name}: {value:?} is not valid here; {remedy}");
            assert!(message.starts_with(&start), "{message}");
        }
    }

    #[test]
    fn a_trade_number_twice_is_refused() {
        let row = GOOD.join(",");
        let text = format!("{}\n\n{row}\n{row}\n", names());
        let message = read_trades(text.as_bytes()).unwrap_err().to_string();
        assert!(message.starts_with("line 4, column trade_number"), "{message}");
    }

    #[test]
    fn a_long_number_is_written_in_its_digits_alone() {
        let mut trades = read(&GOOD).unwrap();
        trades[0].trade_number = 2_021_121_600_000_010;
        let mut text = Vec::new();
        write_day_trades(&mut text, &trades).unwrap();
        assert!(String::from_utf8_lossy(&text).contains("\n2021121600000010,listed"));
        assert_eq!(read_trades(text.as_slice()).unwrap(), trades);
    }

    #[test]
    fn a_time_that_no_calendar_has_cannot_be_written() {
        let mut trades = read(&GOOD).unwrap();
        trades[0].traded_at_ms = i64::MAX;
        assert!(write_day_trades(Vec::new(), &trades).is_err());
    }
}
