//! Reads a statement that is a table, with the headings that online banking exports use.

use std::path::Path;
use std::sync::Arc;

use anyhow::{Error, Result};
use registry_support::date::Day;
use registry_support::reporter::Reporter;
use registry_support::table_file;
use registry_tables::{Column, Holds, Row, looks_rounded};
use time::Date;
use time::macros::format_description;

use crate::running_balance::{self, Step};
use crate::statement::{
    CNY, ENTRY_LIMIT, Entry, Position, Statement, check_entry_count, excerpt, parse_amount,
    parse_reference,
};

type Words = &'static [(&'static str, &'static [&'static str])];

/// Directions as the bank sees them: 贷 (credit) is money that came in.
const DIRECTIONS: Words = &[
    (
        "credit",
        &[
            "CRDT", "CR", "C", "in", "贷", "贷方", "贷记", "收", "收入", "收款", "入", "转入",
            "来账",
        ],
    ),
    (
        "debit",
        &[
            "DBIT", "DR", "D", "out", "借", "借方", "借记", "付", "支", "支出", "付款", "出",
            "转出", "往账",
        ],
    ),
];
const STATUSES: Words = &[
    ("BOOK", &["booked", "posted", "已入账", "已记账", "入账", "成功", "交易成功", "正常"]),
    (
        "PDNG",
        &["pending", "INFO", "FUTR", "failed", "处理中", "待入账", "未入账", "失败", "交易失败"],
    ),
    ("reversed", &["reversal", "冲正", "已冲正", "被冲正", "已撤销", "已退汇"]),
];
const FLAGS: Words = &[
    ("yes", &["Y", "true", "1", "是", "冲正", "已冲正", "被冲正"]),
    ("no", &["N", "false", "0", "否", "正常", "未冲正"]),
];
const CURRENCIES: Words = &[(CNY, &["RMB", "156", "人民币", "人民币元", "CNY人民币", "人民币CNY"])];

const fn optional(name: &'static str, also: &'static [&'static str], holds: Holds) -> Column {
    Column::optional(name, also, holds).or_absent()
}

/// The recognised columns. A bank's export often has several date columns and several text columns,
/// so each of those columns has its own entry here.
///
/// The headings 账号 and `account` are deliberately not recognised. In a bank's export, they mean a
/// bank account, not a registry account.
pub const COLUMNS: &[Column] = &[
    Column::optional(
        "bank_reference",
        &["AcctSvcrRef", "transaction_reference", "银行流水号", "交易流水号", "流水号"],
        Holds::Code,
    ),
    optional(
        "date",
        &["booking_date", "posting_date", "记账日期", "入账日期", "日期"],
        Holds::Date,
    ),
    optional("transaction_date", &["交易日期", "交易日"], Holds::Date),
    optional("transaction_time", &["交易时间", "记账时间", "入账时间"], Holds::Moment),
    optional(
        "credit_yuan",
        &[
            "credit",
            "credit_amount",
            "贷方发生额",
            "贷方金额",
            "贷方",
            "收入金额",
            "收入",
            "转入金额",
            "贷方发生额(收入)",
        ],
        Holds::Yuan,
    ),
    optional(
        "debit_yuan",
        &[
            "debit",
            "debit_amount",
            "借方发生额",
            "借方金额",
            "借方",
            "支出金额",
            "支出",
            "转出金额",
            "借方发生额(支取)",
        ],
        Holds::Yuan,
    ),
    optional("amount_yuan", &["amount", "交易金额", "发生额", "金额"], Holds::Yuan),
    optional(
        "direction",
        &[
            "CdtDbtInd",
            "debit/credit",
            "credit/debit",
            "D/C",
            "借贷标志",
            "借贷方向",
            "借贷",
            "收付方向",
            "收付标志",
            "收支",
        ],
        Holds::Word(DIRECTIONS),
    ),
    optional("balance_yuan", &["balance", "余额", "账户余额", "交易后余额"], Holds::Yuan),
    optional("currency", &["Ccy", "币种", "币别", "货币", "交易币种"], Holds::Word(CURRENCIES)),
    optional("status", &["状态", "交易状态", "入账状态"], Holds::Word(STATUSES)),
    optional("reversal", &["冲正标志", "冲账标志"], Holds::Word(FLAGS)),
    optional("registry_account", &["登记账户", "登记账户号", "登记账号"], Holds::Name),
    optional(
        "counterparty",
        &["payer", "对方户名", "对方名称", "对方单位", "对方账户名称", "付款人", "付款人名称"],
        Holds::Name,
    ),
    optional(
        "remittance",
        &["remittance_information", "附言", "交易附言", "客户附言"],
        Holds::Name,
    ),
    optional("purpose", &["用途"], Holds::Name),
    optional("description", &["narrative", "摘要", "交易摘要"], Holds::Name),
    optional("remarks", &["备注"], Holds::Name),
];
const DATE_COLUMNS: [&str; 3] = ["date", "transaction_date", "transaction_time"];
const AMOUNT_COLUMNS: [&str; 3] = ["credit_yuan", "debit_yuan", "amount_yuan"];
const TEXT_COLUMNS: [&str; 4] = ["remittance", "purpose", "description", "remarks"];

/// The number of significant digits that a spreadsheet program keeps in a number.
const SPREADSHEET_DIGITS: usize = 15;

/// Reads a CSV or xlsx statement. Appends any warnings about the file to `notes`.
pub fn read(
    path: &Path,
    bytes: &[u8],
    notes: &mut Vec<String>,
    reporter: Reporter,
) -> Result<Statement> {
    let (mut headings, mut count) = (Vec::new(), 0);
    let table = registry_tables::read(bytes, COLUMNS, |row: &Row<'_>| {
        if headings.is_empty() {
            headings = COLUMNS.iter().map(|column| row.heading(column.name).to_owned()).collect();
        }
        count += 1;
        // To bound memory, rows beyond `ENTRY_LIMIT` are stored without their cells.
        // `check_entry_count` then rejects the file.
        let columns = COLUMNS.iter().filter(|_| count <= ENTRY_LIMIT);
        Ok(columns.map(|column| row.text(column.name).to_owned()).collect::<Vec<_>>())
    });
    let mut table = table_file::rows(path, table, reporter)?;
    notes.append(&mut table.notes);
    let file: Arc<str> = table.file.into();
    let position = |line| Position { file: Arc::clone(&file), line, column: String::new() };
    check_entry_count(table.rows.len(), &position(table.lines.of(ENTRY_LIMIT)))?;
    let lines = table.rows.iter().enumerate().map(|(index, cells)| Line {
        position: position(table.lines.of(index)),
        headings: &headings,
        cells,
    });
    let lines: Vec<Line<'_>> = lines.collect();
    check_references_are_intact(&lines)?;

    let signs = Signs::of(&lines);
    let (mut entries, mut steps) = (Vec::new(), Vec::new());
    for line in &lines {
        let entry = (!line.is_balance_only()?).then(|| line.entry(signs)).transpose()?;
        // Skip the balance in the row of a pending or foreign-currency entry, because it is not the
        // booked balance in CNY.
        if entry.as_ref().is_none_or(|entry| entry.is_final && entry.currency == CNY) {
            steps.push(Step {
                position: line.at("balance_yuan"),
                date: entry.as_ref().map_or_else(|| line.date().ok(), |entry| Some(entry.date)),
                fen: entry.as_ref().map_or(0, |entry| entry.fen),
                balance_fen: line.amount("balance_yuan")?,
            });
        }
        entries.extend(entry);
    }
    let checked = running_balance::check(&steps)?;
    if checked.is_newest_first {
        entries.reverse();
    }
    if checked.balances.is_none() {
        let note = format!(
            "the opening and closing balances of {file} cannot be determined, so missing entries \
             would not be noticed"
        );
        (reporter.note)(&note);
        notes.push(note);
    }
    let balances = checked.balances;
    Ok(Statement { position: position(None), balances, entries, ..Statement::default() })
}

/// Rejects references that a spreadsheet has rounded, which the ledger would treat as new payments.
///
/// A spreadsheet replaces all digits after the 15th with zeros. One genuine reference in ten also
/// ends in a zero, so the file is rejected only if at least three digits in total look replaced.
fn check_references_are_intact(lines: &[Line<'_>]) -> Result<()> {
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
        format!("a spreadsheet seems to have rounded the bank references, such as {reference}"),
        "import the file as the bank exported it, without saving it in a spreadsheet",
    ))
}

/// How a table uses minus signs, judged over all its rows.
#[derive(Clone, Copy)]
struct Signs {
    /// Whether any amount in the table has a sign. If so, an amount without a minus sign is a
    /// credit.
    has_signed_amounts: bool,
    /// Whether every debit in the table has a minus sign. If only some do, each negative debit is a
    /// reversal (红字冲正).
    are_debits_negative: bool,
}

impl Signs {
    fn of(lines: &[Line<'_>]) -> Self {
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
struct Line<'t> {
    position: Position,
    headings: &'t [String],
    cells: &'t [String],
}

impl<'t> Line<'t> {
    fn index(column: &str) -> usize {
        COLUMNS.iter().position(|known| known.name == column).expect("one of COLUMNS")
    }

    fn cell(&self, column: &str) -> &'t str {
        let cell = &self.cells[Self::index(column)];
        if is_blank(cell) { "" } else { cell }
    }

    fn has_column(&self, column: &str) -> bool {
        !self.headings[Self::index(column)].is_empty()
    }

    fn at(&self, column: &str) -> Position {
        Position { column: self.headings[Self::index(column)].clone(), ..self.position.clone() }
    }

    fn amount(&self, column: &str) -> Result<Option<i64>> {
        let text = self.cell(column);
        let number = text.trim_start_matches(['¥', '￥']).trim_end_matches('元').trim();
        (!text.is_empty()).then(|| parse_amount(number, || self.at(column))).transpose()
    }

    /// Whether the row only states a balance, like 期初余额 (opening balance).
    fn is_balance_only(&self) -> Result<bool> {
        let mut has_amount = false;
        for column in AMOUNT_COLUMNS {
            has_amount |= self.amount(column)?.is_some_and(|fen| fen != 0);
        }
        let has_reference = self.cell("bank_reference").contains(|c: char| c.is_ascii_digit());
        Ok(!has_amount && !has_reference && !self.cell("balance_yuan").is_empty())
    }

    fn entry(&self, signs: Signs) -> Result<Entry> {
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
            currency: currency.unwrap_or(CNY).to_owned(),
            is_final: status != "PDNG",
            is_reversal: is_red_ink || is_flagged || status == "reversed",
            is_unsplit_batch: false,
            reference: parse_reference(self.cell("bank_reference"), || self.at("bank_reference"))?,
            related_reference: None,
            counterparty: self.cell("counterparty").to_owned(),
            account: self.cell("registry_account").to_owned(),
            texts: texts.filter(|text| !text.is_empty()).map(str::to_owned).collect(),
        })
    }

    fn date(&self) -> Result<Date> {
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
            self.at(column).refuse(format!("{:?} is not a valid date", excerpt(text)), remedy)
        })
    }

    /// Returns the row's effect on the balance in fen, and whether the row is a reversal written as
    /// a negative amount (红字冲正).
    fn signed_fen(&self, signs: Signs) -> Result<(i64, bool)> {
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
            format!("the value {:?} is not recognised", excerpt(self.cell(column))),
            &format!("replace it with one of {words}"),
        )
    }
}
