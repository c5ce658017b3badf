//! A bank statement, independent of the file format that it came in.

use std::sync::Arc;

use anyhow::{Error, Result};
use registry_client::amount::parse_signed_fen;
use registry_presentation::say;
use registry_support::errors::{Advice, Place};
use registry_support::table_file;
use registry_support::text::{self, narrow};
use time::Date;

/// The only currency that the registry books.
pub(super) const CNY: &str = "CNY";
/// Maximum number of entries in one import. Each transaction of a batch counts as one entry.
pub(super) const ENTRY_LIMIT: usize = 20_000;
/// Upper bound of an amount: one trillion yuan. `ENTRY_LIMIT` amounts below it add up without
/// overflow.
const AMOUNT_LIMIT_FEN: i64 = 100_000_000_000_000;
/// The ledger's limit for a normalised bank reference.
pub const REFERENCE_LIMIT_BYTES: usize = 64;
/// Placeholders that banks write when an entry has no reference. Booking under such a placeholder
/// would make every later payment look like a duplicate.
const REFERENCE_PLACEHOLDERS: [&str; 7] =
    ["NONREF", "NOTPROVIDED", "N/A", "NA", "NULL", "NONE", "无"];
/// Words with which a bank marks a reversed or returned payment in an entry's text.
const REVERSAL_WORDS: [&str; 9] =
    ["冲正", "冲账", "冲销", "抹账", "红冲", "退汇", "退票", "REVERSAL", "REVERSED"];

/// Where a value is in a file.
#[derive(Clone, Debug, Default)]
pub struct Position {
    /// The path, and the sheet of a workbook.
    pub file: Arc<str>,
    pub line: Option<u64>,
    /// The column's heading in a table, or the character's position within the line in an XML file.
    /// Empty if the position is the whole line.
    pub column: String,
}

impl Position {
    pub fn place(&self) -> Place {
        table_file::place(&self.file, self.line, &self.column)
    }

    /// Builds an input error that names this position, the cause and the remedy.
    pub fn refuse(&self, cause: impl Into<String>, remedy: &str) -> Error {
        Error::msg(cause.into()).context(Advice(remedy.to_owned())).context(self.place())
    }
}

/// The entries of one period, or of one notification.
#[derive(Clone, Debug, Default)]
pub struct Statement {
    pub position: Position,
    /// The number of the account at the bank, if the file states it.
    pub bank_account: Option<String>,
    /// The visible part of the number, such as `3100*0002`, if the file does not state all of it.
    pub(super) masked_account: Option<String>,
    /// The three-digit code of the issuing bank, if the file states it.
    pub(super) issuer: Option<u32>,
    /// The sequence number that the bank gave this statement.
    pub sequence: Option<u64>,
    /// The period and its balances. Absent in a notification, and in a table without a balance
    /// column.
    pub balances: Option<Balances>,
    pub entries: Vec<Entry>,
}

/// A statement's period and balances. The readers have checked them against the entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Balances {
    pub from: Date,
    pub to: Date,
    pub opening_fen: i64,
    pub closing_fen: i64,
    /// Whether the statement continues on another page.
    pub(super) is_partial: bool,
}

/// One movement of money. A batch has one `Entry` for each of its transactions.
#[derive(Clone, Debug)]
pub struct Entry {
    pub position: Position,
    pub date: Date,
    /// Positive for a credit, negative for a debit.
    pub fen: i64,
    pub currency: String,
    /// Whether the bank has booked the entry. `false` for an entry that is pending or has failed.
    pub is_final: bool,
    pub(super) is_reversal: bool,
    /// Whether the entry is the total of a batch whose transactions the file does not list.
    pub(super) is_unsplit_batch: bool,
    /// The total of the batch of which the entry is one transaction.
    pub(super) batch_fen: Option<i64>,
    /// The bank's reference, normalised as the ledger compares it.
    pub reference: Option<String>,
    /// Another reference under which a different file may list the same money.
    ///
    /// For a transaction of a batch, this is the batch's reference. For an entry with a single
    /// transaction, it is that transaction's reference.
    pub related_reference: Option<String>,
    pub counterparty: String,
    /// The cell of the column `registry_account`.
    pub account: String,
    /// Remittance information and the bank's own remarks.
    pub texts: Vec<String>,
}

impl Entry {
    /// The entry's effect on the balance in CNY.
    pub(super) fn movement_fen(&self) -> i64 {
        if self.is_final && self.currency == CNY { self.fen } else { 0 }
    }
}

impl Statement {
    /// Returns the account's number as far as the file shows it, with `*` for hidden digits.
    pub fn shown_account(&self) -> Option<&str> {
        self.bank_account.as_deref().or(self.masked_account.as_deref())
    }

    /// Rejects a statement that another bank issued. The ledger detects duplicate references only
    /// within one bank, so it would book that statement's payments a second time.
    pub fn check_issuer(&self, bank: u32) -> Result<()> {
        match self.issuer {
            Some(issuer) if issuer != bank => Err(self.position.refuse(
                say!("the statement was issued by bank {issuer}, not by bank {bank}"),
                "check the file and --bank",
            )),
            _ => Ok(()),
        }
    }
}

/// Returns whether two numbers may name the same bank account. `*` stands for hidden digits.
pub fn accounts_agree(first: &str, second: &str) -> bool {
    if !first.contains('*') && !second.contains('*') {
        return first == second;
    }
    let [a, b] = [first, second].map(|it| it.split('*').next().unwrap_or_default());
    let [y, z] = [first, second].map(|it| it.rsplit('*').next().unwrap_or_default());
    (a.starts_with(b) || b.starts_with(a)) && (y.ends_with(z) || z.ends_with(y))
}

/// Parses a signed amount that has a point before its decimals and no other separators.
pub(super) fn parse_amount(text: &str, position: impl Fn() -> Position) -> Result<i64> {
    let number = text.strip_prefix('+').unwrap_or(text);
    // XML amounts may have up to five decimals.
    let number = match number.contains('.') {
        true => number.trim_end_matches('0').trim_end_matches('.'),
        false => number,
    };
    let number = match text.starts_with('.') && text.len() > 1 {
        true => format!("0{number}"),
        false => number.to_owned(),
    };
    parse_signed_fen(&number).ok().filter(|fen| fen.abs() < AMOUNT_LIMIT_FEN).ok_or_else(|| {
        position().refuse(
            say!("{:?} is not a valid amount", excerpt(text)),
            "an amount has at most 12 digits before the point and 2 after it, such as 1200.50",
        )
    })
}

/// Removes spaces, converts full-width characters to ASCII and converts letters to capitals, as the
/// ledger does with bank references.
pub fn normalise(text: &str) -> String {
    let letters = text.chars().filter(|letter| !letter.is_whitespace());
    letters.map(|letter| narrow(letter).to_ascii_uppercase()).collect()
}

/// Whether a text marks its entry as a reversed or returned payment.
pub(super) fn mentions_reversal(text: &str) -> bool {
    let text = text.to_ascii_uppercase();
    REVERSAL_WORDS.iter().any(|word| text.contains(word))
}

/// Returns the normalised reference, or `None` for an empty value or a placeholder.
pub(super) fn parse_reference(
    text: &str,
    position: impl Fn() -> Position,
) -> Result<Option<String>> {
    let reference = normalise(text);
    if reference.len() > REFERENCE_LIMIT_BYTES || text::plain(&reference) != reference {
        return Err(position().refuse(
            say!("{:?} is not a valid bank reference", excerpt(text)),
            "a bank reference has at most 64 bytes and no invisible characters",
        ));
    }
    let is_placeholder = REFERENCE_PLACEHOLDERS.contains(&reference.as_str())
        || reference.chars().all(|letter| letter == '0' || !letter.is_alphanumeric());
    Ok((!is_placeholder).then_some(reference))
}

/// Returns an error at `position` if `count` exceeds the maximum number of entries in one import.
pub(super) fn check_entry_count(count: usize, position: &Position) -> Result<()> {
    if count <= ENTRY_LIMIT {
        return Ok(());
    }
    Err(position.refuse(
        say!("one import can have at most {ENTRY_LIMIT} entries"),
        "import fewer files at a time, or export a shorter period",
    ))
}

/// Returns at most the first 80 bytes of a value, to quote in an error message.
pub(super) fn excerpt(text: &str) -> &str {
    &text[..text.floor_char_boundary(80)]
}
