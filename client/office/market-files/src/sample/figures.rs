//! One day's published figures, and the file that holds them.

use std::collections::BTreeSet;
use std::io::{Read, Write};

use registry_tables::{Column, Fault, Holds, Row, Table};
use registry_wording::text;
use time::Date;

use super::cells::{SampleFileError, Values as _};
use super::generate::DEFAULT_INSTRUMENT;
use super::money::yuan;
use super::rules::{self, volume_weighted_average_fen};
use super::trade::{DayTrade, Method, instrument_on_wire, is_instrument};

/// The columns of a file of published figures.
pub const WITH_AUCTIONS: &[Column] = &[
    Column::needed("date", &["日期", "交易日期", "交易日"], Holds::Date),
    Column::needed("previous_close_yuan", &["前收盘价", "昨收盘价", "前收盘"], Holds::Yuan),
    Column::optional("open_yuan", &["开盘价"], Holds::Yuan),
    Column::optional("high_yuan", &["最高价"], Holds::Yuan),
    Column::optional("low_yuan", &["最低价"], Holds::Yuan),
    Column::needed("close_yuan", &["收盘价"], Holds::Yuan),
    Column::needed("listed_tco2e", &["挂牌协议成交量", "挂牌成交量"], Holds::Tonnes),
    Column::needed("listed_yuan", &["挂牌协议成交额", "挂牌成交额"], Holds::Yuan),
    Column::needed("block_tco2e", &["大宗协议成交量", "大宗成交量"], Holds::Tonnes),
    Column::needed("block_yuan", &["大宗协议成交额", "大宗成交额"], Holds::Yuan),
    Column::needed("instrument", &["交易品种", "品种", "产品", "产品代码"], Holds::Code)
        .or_absent(),
    Column::optional("auction_tco2e", &["单向竞价成交量"], Holds::Tonnes).or_absent(),
    Column::optional("auction_yuan", &["单向竞价成交额"], Holds::Yuan).or_absent(),
];
pub(super) const WITH_INSTRUMENT: &[Column] = WITH_AUCTIONS.split_at(WITH_AUCTIONS.len() - 2).0;
const COLUMNS: &[Column] = WITH_INSTRUMENT.split_at(WITH_INSTRUMENT.len() - 1).0;

/// The published figures of one trading day. Prices are in fen per tonne, amounts in fen, and
/// quantities in whole tonnes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DayFigures {
    /// The trading day.
    pub date: Date,
    /// Closing price of the previous trading day, on which the price limits are based.
    pub previous_close_fen: i64,
    /// Open, high and low of the listed trades. `None` on a day without listed trades.
    pub session: Option<SessionPrices>,
    /// Closing price: the volume-weighted average price of the listed trades. On a day without
    /// listed trades, it is the previous close.
    pub close_fen: i64,
    /// Total quantity of the listed trades (挂牌协议交易).
    pub listed_quantity_tco2e: i64,
    /// Sum of quantity x price of the listed trades.
    pub listed_amount_fen: i64,
    /// Total quantity of the block trades (大宗协议交易).
    pub block_quantity_tco2e: i64,
    /// Sum of quantity x price of the block trades.
    pub block_amount_fen: i64,
}

/// Prices of a day's listed trades, fen per tonne.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SessionPrices {
    /// Price of the first trade.
    pub open_fen: i64,
    /// The highest price.
    pub high_fen: i64,
    /// The lowest price.
    pub low_fen: i64,
}

impl DayFigures {
    /// Computes a day's figures from its trades, which must be in chronological order. Auction
    /// trades do not count.
    #[must_use]
    pub fn of_trades(date: Date, previous_close_fen: i64, trades: &[DayTrade]) -> Self {
        let mut figures = Self {
            date,
            previous_close_fen,
            session: None,
            close_fen: previous_close_fen,
            listed_quantity_tco2e: 0,
            listed_amount_fen: 0,
            block_quantity_tco2e: 0,
            block_amount_fen: 0,
        };
        for trade in trades {
            let amount_fen = trade.quantity_tco2e.saturating_mul(trade.price_fen);
            match trade.kind {
                Method::Listed => {
                    figures.listed_quantity_tco2e =
                        figures.listed_quantity_tco2e.saturating_add(trade.quantity_tco2e);
                    figures.listed_amount_fen =
                        figures.listed_amount_fen.saturating_add(amount_fen);
                    let price = trade.price_fen;
                    let session = figures.session.get_or_insert(SessionPrices {
                        open_fen: price,
                        high_fen: price,
                        low_fen: price,
                    });
                    session.high_fen = session.high_fen.max(price);
                    session.low_fen = session.low_fen.min(price);
                }
                Method::Block => {
                    figures.block_quantity_tco2e =
                        figures.block_quantity_tco2e.saturating_add(trade.quantity_tco2e);
                    figures.block_amount_fen = figures.block_amount_fen.saturating_add(amount_fen);
                }
                Method::Auction => {}
            }
        }
        let average =
            volume_weighted_average_fen(figures.listed_amount_fen, figures.listed_quantity_tco2e);
        figures.close_fen = average.unwrap_or(previous_close_fen);
        figures
    }

    /// Returns the price limits of listed trades in fen: 10 % either side of the previous close.
    #[must_use]
    pub fn listed_limits_fen(&self) -> (i64, i64) {
        rules::limits_fen(self.previous_close_fen, rules::LISTED_LIMIT_PERCENT)
    }

    /// Returns the price limits of block trades in fen: 30 % either side of the previous close.
    #[must_use]
    pub fn block_limits_fen(&self) -> (i64, i64) {
        rules::limits_fen(self.previous_close_fen, rules::BLOCK_LIMIT_PERCENT)
    }
}

/// Reads published figures, one day per row, ignoring the instrument. For a file with several
/// instruments, use [`read_instrument_figures`].
///
/// Malformed or impossible values are refused. Well-formed figures that break a market rule are
/// read unchanged, and [`super::contradictions`] lists the violations.
///
/// # Errors
/// Fails at the first bad row. The error gives the column, its value and how to correct it.
pub fn read_figures<R: Read>(input: R) -> Result<Vec<DayFigures>, SampleFileError> {
    Ok(read_figure_table(input)?.rows)
}

/// Reads figures like [`read_figures`], and also returns each day's line number and notes about the
/// file.
///
/// # Errors
/// Same as [`read_figures`].
pub fn read_figure_table<R: Read>(input: R) -> Result<Table<DayFigures>, Fault> {
    let mut dates = BTreeSet::new();
    registry_tables::read(input, COLUMNS, |row| {
        let figures = read_row(row)?;
        if !dates.insert(figures.date) {
            return Err(row.refuse(
                "date",
                "give every day only one row; this day already appears in an earlier row",
            ));
        }
        Ok(figures)
    })
}

/// Reads published figures with their instrument, one row per day and instrument, in file order.
///
/// Without an `instrument` column, all rows are for [`DEFAULT_INSTRUMENT`]. The exchange's codes
/// are converted to the registry's: `CEA` to `CEA-2020`, and `CEA24` to `CEA-2024`. Auctions are
/// not read: see [`super::read_published_days`].
///
/// # Errors
/// Same as [`read_figures`]. Also fails if a date appears twice for one instrument.
pub fn read_instrument_figures<R: Read>(input: R) -> Result<Table<(String, DayFigures)>, Fault> {
    let mut seen = BTreeSet::new();
    registry_tables::read(input, WITH_INSTRUMENT, |row| read_new_row(row, &mut seen))
}

/// Reads a row, and refuses it if its day and instrument are already in `seen`.
pub(super) fn read_new_row(
    row: &Row<'_>,
    seen: &mut BTreeSet<(Date, String)>,
) -> Result<(String, DayFigures), Fault> {
    let figures = read_row(row)?;
    let instrument = read_instrument(row)?;
    if !seen.insert((figures.date, instrument.clone())) {
        let remedy = match row.text("instrument") {
            "" => {
                "give every day only one row, or add the column instrument; this day already \
                 appears in an earlier row"
            }
            _ => {
                "give every day only one row for each instrument; this day and instrument \
                 already appear in an earlier row"
            }
        };
        return Err(row.refuse("date", remedy));
    }
    Ok((instrument, figures))
}

fn read_instrument(row: &Row<'_>) -> Result<String, Fault> {
    let instrument = match row.text("instrument") {
        "" => DEFAULT_INSTRUMENT.to_owned(),
        code => instrument_on_wire(code),
    };
    if !is_instrument(&instrument) {
        return Err(row.refuse("instrument", "write an instrument, such as CEA-2020 or CCER"));
    }
    Ok(instrument)
}

fn read_row(row: &Row<'_>) -> Result<DayFigures, Fault> {
    let date = row.date("date")?;
    let previous_close_fen = row.price_fen("previous_close_yuan")?;
    let listed_quantity_tco2e = row.quantity_tco2e("listed_tco2e")?;
    let session = read_session(row, listed_quantity_tco2e)?;
    let close_fen = row.price_fen("close_yuan")?;
    let listed_amount_fen = row.amount_fen("listed_yuan")?;
    if (listed_amount_fen == 0) != (listed_quantity_tco2e == 0) {
        let remedy = text!(
            "write the amount in yuan that matches the listed volume of {listed_quantity_tco2e} t"
        );
        return Err(row.refuse("listed_yuan", remedy));
    }
    let block_quantity_tco2e = row.quantity_tco2e("block_tco2e")?;
    let block_amount_fen = row.amount_fen("block_yuan")?;
    if (block_amount_fen == 0) != (block_quantity_tco2e == 0) {
        let remedy = text!(
            "write the amount in yuan that matches the block volume of {block_quantity_tco2e} t"
        );
        return Err(row.refuse("block_yuan", remedy));
    }
    Ok(DayFigures {
        date,
        previous_close_fen,
        session,
        close_fen,
        listed_quantity_tco2e,
        listed_amount_fen,
        block_quantity_tco2e,
        block_amount_fen,
    })
}

fn read_session(row: &Row<'_>, listed_quantity_tco2e: i64) -> Result<Option<SessionPrices>, Fault> {
    if listed_quantity_tco2e == 0 {
        for column in ["open_yuan", "high_yuan", "low_yuan"] {
            if !row.stated(column).is_empty() {
                return Err(
                    row.refuse(column, "leave this cell empty on a day without listed trades")
                );
            }
        }
        return Ok(None);
    }
    let open_fen = row.price_fen("open_yuan")?;
    let high_fen = row.price_fen("high_yuan")?;
    let low_fen = row.price_fen("low_yuan")?;
    let (low, high) = (yuan(low_fen.into()), yuan(high_fen.into()));
    if low_fen > high_fen {
        return Err(
            row.refuse("low_yuan", text!("write a price no higher than the day's high of {high}"))
        );
    }
    if !(low_fen..=high_fen).contains(&open_fen) {
        let remedy = text!("write a price between the day's low of {low} and its high of {high}");
        return Err(row.refuse("open_yuan", remedy));
    }
    Ok(Some(SessionPrices { open_fen, high_fen, low_fen }))
}

/// Writes figures in the form that [`read_figures`] reads.
///
/// # Errors
/// Fails only if writing to `output` fails.
pub fn write_figures<W: Write>(output: W, days: &[DayFigures]) -> Result<(), SampleFileError> {
    let mut writer = csv::Writer::from_writer(output);
    writer.write_record(COLUMNS.iter().map(|column| column.name))?;
    for day in days {
        writer.write_record(cells(day))?;
    }
    writer.flush().map_err(csv::Error::from)?;
    Ok(())
}

/// Writes figures in the form that [`read_instrument_figures`] reads.
///
/// # Errors
/// Fails only if writing to `output` fails.
pub fn write_instrument_figures<W: Write>(
    output: W,
    rows: &[(String, DayFigures)],
) -> Result<(), SampleFileError> {
    let mut writer = csv::Writer::from_writer(output);
    writer.write_record(WITH_INSTRUMENT.iter().map(|column| column.name))?;
    for (instrument, day) in rows {
        writer.write_record(cells(day).iter().chain([instrument]))?;
    }
    writer.flush().map_err(csv::Error::from)?;
    Ok(())
}

pub(super) fn cells(day: &DayFigures) -> [String; COLUMNS.len()] {
    let price = |of: fn(&SessionPrices) -> i64| {
        day.session.as_ref().map_or(String::new(), |s| yuan(of(s).into()))
    };
    [
        day.date.to_string(),
        yuan(day.previous_close_fen.into()),
        price(|session| session.open_fen),
        price(|session| session.high_fen),
        price(|session| session.low_fen),
        yuan(day.close_fen.into()),
        day.listed_quantity_tco2e.to_string(),
        yuan(day.listed_amount_fen.into()),
        day.block_quantity_tco2e.to_string(),
        yuan(day.block_amount_fen.into()),
    ]
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a panic is how a test fails")]

    use super::*;

    const GOOD: [&str; 10] = [
        "2021-12-16",
        "43.06",
        "43.65",
        "45.20",
        "43.15",
        "44.22",
        "901715",
        "39874009.60",
        "19579226",
        "777344108.35",
    ];

    fn names() -> String {
        COLUMNS.iter().map(|column| column.name).collect::<Vec<_>>().join(",")
    }

    fn read(fields: &[&str]) -> Result<Vec<DayFigures>, SampleFileError> {
        let text = format!("{}\n{}\n", names(), fields.join(","));
        read_figures(text.as_bytes())
    }

    #[test]
    fn a_row_is_read_in_fen_and_tonnes_and_written_back_the_same() {
        let days = read(&GOOD).unwrap();
        assert_eq!(days[0].session.unwrap().high_fen, 4520);
        assert_eq!(days[0].listed_amount_fen, 3_987_400_960);
        let mut text = Vec::new();
        write_figures(&mut text, &days).unwrap();
        let expected = format!("{}\n{}\n", names(), GOOD.join(","));
        assert_eq!(String::from_utf8(text).unwrap(), expected);
    }

    #[test]
    fn a_day_without_listed_trades_has_no_open_high_and_low() {
        let quiet = ["2021-12-16", "43.06", "", "", "", "43.06", "0", "0.00", "0", "0.00"];
        assert_eq!(read(&quiet).unwrap()[0].session, None);
        let mut text = Vec::new();
        write_figures(&mut text, &read(&quiet).unwrap()).unwrap();
        assert!(String::from_utf8(text).unwrap().contains(&quiet.join(",")));
    }

    /// Builds a file with the same day once for each of these instruments.
    fn file_of(heading: &str, instruments: &[&str]) -> String {
        let rows = instruments.iter().map(|instrument| format!("{},{instrument}", GOOD.join(",")));
        format!("{},{heading}\n{}\n", names(), rows.collect::<Vec<_>>().join("\n"))
    }

    fn instruments(file: &str) -> Result<Vec<String>, String> {
        let table = read_instrument_figures(file.as_bytes()).map_err(|fault| fault.in_full())?;
        Ok(table.rows.into_iter().map(|(instrument, _)| instrument).collect())
    }

    #[test]
    fn a_day_may_have_several_instruments_and_is_written_back_the_same() {
        let file = file_of("instrument", &["CEA-2024", "CEA-2020", "CCER"]);
        assert_eq!(instruments(&file).unwrap(), ["CEA-2024", "CEA-2020", "CCER"]);
        let mut text = Vec::new();
        let rows = read_instrument_figures(file.as_bytes()).unwrap().rows;
        write_instrument_figures(&mut text, &rows).unwrap();
        assert_eq!(String::from_utf8(text).unwrap(), file);
    }

    #[test]
    fn instruments_may_be_named_as_the_exchange_does_or_not_at_all() {
        let file = file_of("交易品种", &["CEA", "cea24", "CEA 25"]);
        assert_eq!(instruments(&file).unwrap(), ["CEA-2020", "CEA-2024", "CEA-2025"]);
        let without = format!("{}\n{}\n", names(), GOOD.join(","));
        assert_eq!(instruments(&without).unwrap(), [DEFAULT_INSTRUMENT]);
    }

    #[test]
    fn a_row_whose_instrument_is_in_doubt_is_refused() {
        let cases = [
            (file_of("品种", &["CEA24", "CEA-2024"]), "line 3, column date", "for each instrument"),
            (
                file_of("年份", &["2023", "2024"]),
                "line 3, column date",
                "add the column instrument",
            ),
            (file_of("品种", &["CEA24", ""]), "line 3, column 品种", "the cell is empty"),
            (file_of("品种", &["COMCEA"]), "line 2, column 品种", "write an instrument"),
            (file_of("品种", &["CEA-4"]), "line 2, column 品种", "write an instrument"),
        ];
        for (file, place, told) in cases {
            let message = instruments(&file).unwrap_err();
            assert!(message.starts_with(place) && message.contains(told), "{message}");
        }
    }

    /// The alternative spellings below are the forms in which Excel saves these values.
    #[test]
    fn other_spellings_mean_the_same_figures() {
        let expected = read(&GOOD).unwrap();
        let cases = [
            (0, "2021/12/16"),
            (0, "2021年12月16日"),
            (3, "45.2"),
            (6, "\"901,715\""),
            (6, "901715.0"),
            (7, "\"39,874,009.6\""),
        ];
        for (column, value) in cases {
            let mut fields = GOOD;
            fields[column] = value;
            assert_eq!(read(&fields).expect(value), expected, "{value}");
        }
    }

    #[test]
    fn every_bad_field_names_row_column_value_and_what_to_do() {
        let cases = [
            (0, "2021-02-29", "write a valid date"),
            (0, "2021-13-01", "write a valid date"),
            (0, "+021-12-16", "write a valid date"),
            (1, "0", "write a price"),
            (1, "-43.06", "write a price"),
            (1, "NaN", "write a price"),
            (1, "1000000.01", "write a price"),
            (2, "43.14", "write a price between the day's low of 43.15 and its high of 45.20"),
            (2, "45.21", "write a price between the day's low of 43.15 and its high of 45.20"),
            (3, "", "write a price"),
            (3, "inf", "write a price"),
            (4, "45.21", "write a price no higher than the day's high of 45.20"),
            (6, "-1", "write a whole number of tonnes"),
            (6, "100000000001", "write a whole number of tonnes"),
            (6, "99999999999999999999", "write a whole number of tonnes"),
            (7, "0.00", "write the amount in yuan that matches the listed volume of 901715 t"),
            (7, "39874009.6051", "write an amount"),
            (7, "10000000000000.01", "write an amount"),
            (9, "0", "write the amount in yuan that matches the block volume of 19579226 t"),
            (9, "777 344 108.35", "write an amount"),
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
    fn amounts_and_prices_without_their_tonnes_are_refused() {
        let mut fields = GOOD;
        fields[8] = "0";
        assert!(read(&fields).unwrap_err().to_string().contains("line 2, column block_yuan"));
        let mut fields = GOOD;
        fields[6] = "0";
        assert!(read(&fields).unwrap_err().to_string().contains("line 2, column open_yuan"));
        (fields[2], fields[3], fields[4]) = ("", "", "");
        assert!(read(&fields).unwrap_err().to_string().contains("line 2, column listed_yuan"));
    }

    #[test]
    fn malformed_files_are_refused() {
        let header = names();
        let row = GOOD.join(",");
        let cases = [
            (String::new(), "the header must be"),
            (header.replace("open", "opening"), "the header must be"),
            (
                format!("{header}\n{row}\n{row}\n"),
                "line 3, column date: \"2021-12-16\" is not valid",
            ),
            (format!("{header}\n{row},1\n"), "line 2: the row has more cells than the header"),
            (
                format!("{header}\n2021-12-16\n"),
                "line 2, column previous_close_yuan: \"\" is not valid",
            ),
        ];
        for (text, expected) in cases {
            let message = read_figures(text.as_bytes()).unwrap_err().to_string();
            assert!(message.starts_with(expected), "{message}");
        }
        assert!(read_figures(&b"\xff\xfe"[..]).is_err());
        assert_eq!(read_figures(header.as_bytes()).unwrap(), []);
    }
}
