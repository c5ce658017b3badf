//! Parses the cells of sample files, and defines the errors of reading such files.

use std::io;

use registry_client::amount::parse_fen;
use registry_tables::{Fault, Problem, Row};
use registry_wording::{error_texts, text};
use time::Date;

use super::money::{self, MAX_AMOUNT_FEN, MAX_PRICE_FEN, MAX_QUANTITY_TCO2E};
use super::uscc;

/// Why a sample file cannot be read or written. Programs match on this enum exhaustively, so every
/// error maps to one of these variants.
#[error_texts]
#[derive(Debug, thiserror::Error)]
pub enum SampleFileError {
    /// An I/O error, or an error in the whole file or a whole row.
    #[error("{0}")]
    Csv(#[from] csv::Error),
    /// No row contains the column names that this kind of file requires.
    #[error("the header must be {expected:?}, found {found:?}")]
    Header {
        /// The required header.
        expected: String,
        /// The row that is most similar to the required header.
        found: String,
    },
    /// A field is malformed or inconsistent with the rest of its row.
    #[error("line {line}, column {column}: {value:?} is not valid here; {expected}")]
    Field {
        /// Line number in the file, starting at 1.
        line: u64,
        /// Name of the column.
        column: &'static str,
        /// The field's value, truncated to 64 characters.
        value: String,
        /// How to correct the field.
        expected: String,
    },
}

impl From<Fault> for SampleFileError {
    fn from(fault: Fault) -> Self {
        let Fault { problem, place } = fault;
        let found = place.found.clone().unwrap_or_default();
        match (problem, place.line, place.column) {
            (Problem::Read(error), ..) => Self::Csv(error.into()),
            (Problem::NoHeader { expected } | Problem::MissingColumns { expected, .. }, ..) => {
                Self::Header { expected, found }
            }
            (Problem::Empty { remedy } | Problem::Value { remedy }, Some(line), Some(column)) => {
                Self::Field { line, column, value: found, expected: remedy }
            }
            (problem, Some(line), Some(column)) => {
                let told = problem.to_string();
                let remedy = Fault { problem, place }.remedy();
                Self::Field { line, column, value: found, expected: format!("{told}; {remedy}") }
            }
            (problem, ..) => {
                let fault = Fault { problem, place }.in_full();
                Self::Csv(io::Error::new(io::ErrorKind::InvalidData, fault).into())
            }
        }
    }
}

/// Parsers for cells that contain market values.
pub(super) trait Values {
    /// Parses a price of at least one tick into fen.
    fn price_fen(&self, column: &str) -> Result<i64, Fault>;
    /// Parses an amount into fen. Zero is allowed.
    fn amount_fen(&self, column: &str) -> Result<i64, Fault>;
    /// Parses a quantity in whole tonnes. Zero is allowed.
    fn quantity_tco2e(&self, column: &str) -> Result<i64, Fault>;
    /// Parses an identifier: a whole number of at least 1.
    fn id(&self, column: &str) -> Result<u64, Fault>;
    /// Parses a calendar date.
    fn date(&self, column: &str) -> Result<Date, Fault>;
}

impl Values for Row<'_> {
    fn price_fen(&self, column: &str) -> Result<i64, Fault> {
        let price = parse_fen(self.text(column)).ok();
        price.filter(|fen| (1..=MAX_PRICE_FEN).contains(fen)).ok_or_else(|| {
            let most = money::yuan(MAX_PRICE_FEN.into());
            self.refuse(
                column,
                text!(
                    "write a price of 0.01 to {most} yuan per tonne with at most 2 decimals, such \
                     as 44.22"
                ),
            )
        })
    }

    fn amount_fen(&self, column: &str) -> Result<i64, Fault> {
        let amount = parse_fen(self.text(column)).ok();
        amount.filter(|fen| *fen <= MAX_AMOUNT_FEN).ok_or_else(|| {
            let most = money::yuan(MAX_AMOUNT_FEN.into());
            self.refuse(
                column,
                text!(
                    "write an amount of 0 to {most} yuan with at most 2 decimals, such as \
                     6092830.00"
                ),
            )
        })
    }

    fn quantity_tco2e(&self, column: &str) -> Result<i64, Fault> {
        let tonnes = money::parse_digits(self.text(column));
        tonnes.filter(|tonnes| *tonnes <= MAX_QUANTITY_TCO2E).ok_or_else(|| {
            self.refuse(
                column,
                text!(
                    "write a whole number of tonnes from 0 to {MAX_QUANTITY_TCO2E}, such as 901715"
                ),
            )
        })
    }

    fn id(&self, column: &str) -> Result<u64, Fault> {
        let id = money::parse_digits(self.text(column)).and_then(|id| u64::try_from(id).ok());
        id.filter(|id| *id > 0)
            .ok_or_else(|| self.refuse(column, "write a whole number of at least 1"))
    }

    fn date(&self, column: &str) -> Result<Date, Fault> {
        parse_date(self.text(column))
            .ok_or_else(|| self.refuse(column, "write a valid date, such as 2021-12-16"))
    }
}

/// Reads and validates the unified social credit code in a row.
///
/// # Errors
/// Fails if the code is invalid. A code that a spreadsheet has rounded is reported as such.
pub fn credit_code<'r>(row: &'r Row<'_>, column: &str) -> Result<&'r str, Fault> {
    let code = row.text(column);
    let checked = uscc::validate(code);
    // A spreadsheet may have rounded the credit code, which turns its last digits into zeros. One
    // in 31 rounded codes still has a correct last check character, so the check character of the
    // embedded organisation code is verified too.
    let body = code.get(8..16).and_then(uscc::organisation_check_character);
    let is_whole = checked.is_ok() && body == code.chars().nth(16);
    if !is_whole && registry_tables::looks_rounded(code) {
        return Err(row.fault(column, Problem::Rounded));
    }
    checked.map(|()| code).map_err(|error| {
        let remedy = text!(
            "write the firm's credit code (统一社会信用代码) as it appears on its business licence: \
             {error}"
        );
        row.refuse(column, remedy)
    })
}

/// Parses a date strictly in the form `2021-12-16`.
fn parse_date(text: &str) -> Option<Date> {
    let mut parts = text.split('-').map(|part| (part.len(), part.parse::<u16>().ok()));
    let (year_length, year) = parts.next()?;
    let (month_length, month) = parts.next()?;
    let (day_length, day) = parts.next()?;
    let all_digits = text.bytes().all(|byte| byte == b'-' || byte.is_ascii_digit());
    if parts.next().is_some() || !all_digits || (year_length, month_length, day_length) != (4, 2, 2)
    {
        return None;
    }
    let month = time::Month::try_from(u8::try_from(month?).ok()?).ok()?;
    Date::from_calendar_date(year?.into(), month, u8::try_from(day?).ok()?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample::read_trades;

    fn kind(error: &SampleFileError) -> &'static str {
        match error {
            SampleFileError::Csv(_) => "csv",
            SampleFileError::Header { .. } => "header",
            SampleFileError::Field { .. } => "field",
        }
    }

    #[test]
    fn every_fault_has_its_kind_and_its_place() {
        let header = "trade_number,kind,instrument,buyer_account,seller_account,buyer_bank,\
            seller_bank,quantity_tco2e,price_yuan,traded_at";
        let row = |tonnes| format!("1,listed,CCER,1,2,102,103,{tonnes},40,2021-12-16 9:30");
        let cases = [
            (format!("{header}\n{}\n", row("\"1,5\"")), "field", "line 2, column quantity_tco2e"),
            (format!("{header}\n{}\n", row("1,5")), "csv", "line 2: the row has more cells"),
            (header.replace("kind,", ""), "header", "the header must be"),
            (format!("{header}\n{}", &row("5")[..9]), "csv", "the file ends within its last row"),
        ];
        for (file, expected, told) in cases {
            let error = read_trades(file.as_bytes()).expect_err(&file);
            assert_eq!(kind(&error), expected, "{error}");
            assert!(error.to_string().contains(told), "{error}");
        }
    }
}
