//! Interprets the cells of one row of a table.

use anyhow::{Error, Result};
use registry_presentation::say;
use registry_support::date::Day;
use registry_tables::looks_rounded;
use time::Date;
use time::macros::format_description;

use super::{
    AMOUNT_COLUMNS, COLUMNS, DATE_COLUMNS, DIRECTIONS, FLAGS, STATUSES, TEXT_COLUMNS, Words,
};
use crate::statement::{Entry, Position, excerpt, parse_amount, parse_reference};

/// The number of significant digits that a spreadsheet program keeps in a number.
const SPREADSHEET_DIGITS: usize = 15;

/// Rejects references that a spreadsheet has rounded, which the ledger would treat as new payments.
///
/// A spreadsheet replaces all digits after the 15th with zeros. One genuine reference in ten also
/// ends in a zero, so the file is rejected only if at least three digits in total look replaced.
pub(super) fn check_references_are_intact(lines: &[Line<'_>]) -> Result<()> {
    let references = lines.iter().map(|line| (line, line.cell("bank_reference")));
    let long: Vec<_> = references
        .filter(|(_, text)| text.len() > SPREADSHEET_DIGITS)
        .filter(|(_, text)| text.bytes().all(|byte| byte.is_ascii_digit()))
        .filter(|(_, text)| text.bytes().any(|byte| byte != b'0'))
        .collect();
    let lost_digits: usize = long.iter().map(|(_, text)| text.len() - SPREADSHEET_DIGITS).sum();
    if lost_digits < 3 || !long.iter().all(|(_, text)| looks_rounded(text)) {
        return Ok(());
    }
    let (line, reference) = long[0];
    Err(line.at("bank_reference").refuse(
        say!("a spreadsheet seems to have rounded the bank references, such as {reference}"),
        "import the file as the bank exported it, without saving it in a spreadsheet",
    ))
}

/// How a table uses minus signs, judged over all its rows.
#[derive(Clone, Copy)]
pub(super) struct Signs {
    /// Whether any amount in the table has a sign. If so, an amount without a minus sign is a
    /// credit.
    has_signed_amounts: bool,
    /// Whether every debit in the table has a minus sign. If only some do, each negative debit is a
    /// reversal (红字冲正).
    are_debits_negative: bool,
}

impl Signs {
    pub(super) fn of(lines: &[Line<'_>]) -> Self {
        let debits = lines.iter().map(|line| match line.cell("direction") {
            "debit" if !line.cell("amount_yuan").is_empty() => line.cell("amount_yuan"),
            _ => line.cell("debit_yuan"),
        });
        let mut debits = debits.filter(|text| text.contains(|digit| ('1'..='9').contains(&digit)));
        let is_signed = |line: &Line<'_>| {
            let amount = line.cell("amount_yuan");
            amount.starts_with(['+', '-']) && !is_blank(amount)
        };
        Self {
            has_signed_amounts: lines.iter().any(is_signed),
            are_debits_negative: debits.all(|text| text.starts_with('-')),
        }
    }
}

/// Returns whether a cell has no value. Exports write a dash in such a cell.
fn is_blank(cell: &str) -> bool {
    cell.chars().all(|letter| matches!(letter, '-' | '—'))
}

/// A row, with one cell and one heading for each of `COLUMNS`.
pub(super) struct Line<'t> {
    pub(super) position: Position,
    pub(super) headings: &'t [String],
    pub(super) cells: &'t [String],
}

impl<'t> Line<'t> {
    fn index(column: &str) -> usize {
        COLUMNS.iter().position(|known| known.name == column).expect("one of COLUMNS")
    }

    pub(super) fn cell(&self, column: &str) -> &'t str {
        let cell = &self.cells[Self::index(column)];
        if is_blank(cell) { "" } else { cell }
    }

    pub(super) fn has_column(&self, column: &str) -> bool {
        !self.headings[Self::index(column)].is_empty()
    }

    pub(super) fn at(&self, column: &str) -> Position {
        Position { column: self.headings[Self::index(column)].clone(), ..self.position.clone() }
    }

    pub(super) fn amount(&self, column: &str) -> Result<Option<i64>> {
        let text = self.cell(column);
        let number = text.trim_start_matches(['¥', '￥']).trim_end_matches('元').trim();
        (!text.is_empty()).then(|| parse_amount(number, || self.at(column))).transpose()
    }

    /// Whether the row only states a balance, like 期初余额 (opening balance).
    pub(super) fn is_balance_only(&self) -> Result<bool> {
        let mut has_amount = false;
        for column in AMOUNT_COLUMNS {
            has_amount |= self.amount(column)?.is_some_and(|fen| fen != 0);
        }
        let has_reference = self.cell("bank_reference").contains(|c: char| c.is_ascii_digit());
        Ok(!has_amount && !has_reference && !self.cell("balance_yuan").is_empty())
    }

    /// Converts the row to an entry. `default_currency` applies if the row states no currency.
    pub(super) fn entry(&self, signs: Signs, default_currency: &str) -> Result<Entry> {
        let date = self.date()?;
        let (fen, is_red_ink) = self.signed_fen(signs)?;
        let status = match self.cell("status") {
            "" if !self.has_column("status") => "BOOK",
            status @ ("BOOK" | "PDNG" | "reversed") => status,
            _ => return Err(self.unknown_word("status", STATUSES)),
        };
        let is_flagged = match self.cell("reversal") {
            "" | "no" => false,
            "yes" => true,
            _ => return Err(self.unknown_word("reversal", FLAGS)),
        };
        let currency = Some(self.cell("currency")).filter(|currency| !currency.is_empty());
        let texts = TEXT_COLUMNS.iter().map(|column| self.cell(column));
        Ok(Entry {
            position: self.position.clone(),
            date,
            fen,
            currency: currency.unwrap_or(default_currency).to_owned(),
            is_final: status != "PDNG",
            is_reversal: is_red_ink || is_flagged || status == "reversed",
            is_unsplit_batch: false,
            batch_fen: None,
            reference: parse_reference(self.cell("bank_reference"), || self.at("bank_reference"))?,
            related_reference: None,
            counterparty: self.cell("counterparty").to_owned(),
            account: self.cell("registry_account").to_owned(),
            texts: texts.filter(|text| !text.is_empty()).map(str::to_owned).collect(),
        })
    }

    pub(super) fn date(&self) -> Result<Date> {
        let remedy =
            "give every entry a date such as 2021-12-16, in a column named date or 交易日期";
        let Some(column) = DATE_COLUMNS.into_iter().find(|column| !self.cell(column).is_empty())
        else {
            let column = DATE_COLUMNS.into_iter().find(|column| self.has_column(column));
            return Err(self.at(column.unwrap_or("date")).refuse("the entry has no date", remedy));
        };
        let text = self.cell(column);
        let (day, time) = text.split_once([' ', 'T']).unwrap_or((text, ""));
        // Accept only Beijing time, because a time in another zone could fall on a different day in
        // Beijing.
        let time = time.strip_suffix("+08:00").unwrap_or(time);
        let is_beijing_time = time.chars().all(|c| c.is_ascii_digit() || ":. ".contains(c));
        let is_written = day.starts_with(|first: char| first.is_ascii_digit());
        let day = day.parse::<Day>().ok().filter(|_| is_beijing_time && is_written);
        let format = format_description!("[year]-[month]-[day]");
        // A small number in a cell with a date format has a date around 1900.
        let date = day.and_then(|day| Date::parse(&day, format).ok()).filter(|d| d.year() >= 2000);
        date.ok_or_else(|| {
            self.at(column).refuse(say!("{:?} is not a valid date", excerpt(text)), remedy)
        })
    }

    /// Returns the row's effect on the balance in fen, and whether the row is a reversal written as
    /// a negative amount (红字冲正).
    pub(super) fn signed_fen(&self, signs: Signs) -> Result<(i64, bool)> {
        let [credit, debit, amount] = AMOUNT_COLUMNS.map(|column| self.amount(column));
        let (credit, debit, amount) = (credit?, debit?, amount?);
        let is_debit = match self.cell("direction") {
            "" => None,
            direction @ ("credit" | "debit") => Some(direction == "debit"),
            _ => return Err(self.unknown_word("direction", DIRECTIONS)),
        };
        let contradiction = || {
            self.at("debit_yuan").refuse(
                "the row's amounts or its direction contradict each other",
                "give each row either a credit or a debit",
            )
        };
        let (fen, is_in_debit) = match (credit.unwrap_or(0), debit.unwrap_or(0), amount) {
            (0, 0, Some(amount)) => (amount, is_debit),
            (0, 0, None) if credit.or(debit).is_some() => return Ok((0, false)),
            (0, 0, None) => {
                let column = AMOUNT_COLUMNS.into_iter().find(|column| self.has_column(column));
                return Err(self.at(column.unwrap_or("amount_yuan")).refuse(
                    "the entry has no amount",
                    "give amounts in yuan, in columns named credit and debit (贷方发生额, \
                     借方发生额) or amount (交易金额)",
                ));
            }
            (credit, 0, _) => (credit, Some(false)),
            (0, debit, _) => (debit, Some(true)),
            _ => return Err(contradiction()),
        };
        if amount.is_some_and(|amount| amount.abs() != fen.abs())
            || (is_debit.is_some() && is_debit != is_in_debit)
        {
            return Err(contradiction());
        }
        match is_in_debit {
            Some(false) => Ok((fen, fen < 0)),
            Some(true) if signs.are_debits_negative => Ok((fen, false)),
            Some(true) => Ok((-fen, fen < 0)),
            None if signs.has_signed_amounts && !self.has_column("direction") => Ok((fen, false)),
            None => Err(self.at("amount_yuan").refuse(
                "the row does not say whether the amount is a credit or a debit",
                "fill in a column named direction (借贷标志). If all rows are credits, rename the \
                 amount column to credit (贷方发生额)",
            )),
        }
    }

    fn unknown_word(&self, column: &str, words: Words) -> Error {
        let chinese = |also: &[&'static str]| also.iter().copied().find(|word| !word.is_ascii());
        let words = words.iter().flat_map(|(word, also)| [Some(*word), chinese(also)]).flatten();
        let words = words.collect::<Vec<_>>().join(", ");
        self.at(column).refuse(
            say!("the value {:?} is not recognised", excerpt(self.cell(column))),
            &say!("replace it with one of {words}"),
        )
    }
}
