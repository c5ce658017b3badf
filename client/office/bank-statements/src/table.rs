//! Reads a statement that is a table, in the layout of its bank.

mod bank_account;
mod derived_reference;
mod labels;
mod line;
mod totals;

use std::path::Path;

use anyhow::Result;
use registry_presentation::say;
use registry_support::errors::with_further;
use registry_support::reporter::Reporter;
use registry_support::table_file;
use registry_tables::{Column, Fault, Holds, Options, Place, Problem, Row};

use self::labels::LabelledValue;
use self::line::{Line, Signs, check_references_are_intact};
use self::totals::Turnover;
use crate::layout::{Label, Layout, MissingReference, STANDARD, choice};
use crate::running_balance::{self, Step};
use crate::statement::{
    CNY, ENTRY_LIMIT, Position, Statement, check_entry_count, excerpt, normalise,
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
/// The code of ISO 4217 for an unknown currency.
const NO_CURRENCY: &str = "XXX";

const fn optional(name: &'static str, also: &'static [&'static str], holds: Holds) -> Column {
    Column::optional(name, also, holds).or_absent()
}

/// The columns of a statement, each with the Chinese heading of the template. A layout lists the
/// headings that are read. A bank's export often has several date columns and several text columns,
/// so each of those columns has its own entry here.
pub const COLUMNS: &[Column] = &[
    Column::optional("bank_reference", &["银行流水号"], Holds::Code),
    optional("date", &["记账日期"], Holds::Date),
    optional("transaction_date", &["交易日期"], Holds::Date),
    optional("transaction_time", &["交易时间"], Holds::Moment),
    optional("credit_yuan", &["贷方发生额"], Holds::Yuan),
    optional("debit_yuan", &["借方发生额"], Holds::Yuan),
    optional("amount_yuan", &["交易金额"], Holds::Yuan),
    optional("direction", &["借贷标志"], Holds::Word(DIRECTIONS)),
    optional("balance_yuan", &["余额"], Holds::Yuan),
    optional("currency", &["币种"], Holds::Word(CURRENCIES)),
    optional("status", &["状态"], Holds::Word(STATUSES)),
    optional("reversal", &["冲正标志"], Holds::Word(FLAGS)),
    optional("registry_account", &["登记账户"], Holds::Name),
    optional("counterparty", &["对方户名"], Holds::Text),
    optional("remittance", &["附言"], Holds::Text),
    optional("purpose", &["用途"], Holds::Text),
    optional("description", &["摘要"], Holds::Text),
    optional("remarks", &["备注"], Holds::Text),
    optional("bank_account", &["本方账号"], Holds::Name),
];
pub(crate) const DATE_COLUMNS: [&str; 3] = ["date", "transaction_date", "transaction_time"];
pub(crate) const AMOUNT_COLUMNS: [&str; 3] = ["credit_yuan", "debit_yuan", "amount_yuan"];
const TEXT_COLUMNS: [&str; 4] = ["remittance", "purpose", "description", "remarks"];

/// Reads a statement that is a text file or a workbook. Appends any warnings about it to `notes`.
///
/// Without a `layout`, the standard layout is tried first, and then the layout that the headings fit.
pub fn read(
    path: &Path,
    bytes: &[u8],
    layout: Option<&Layout>,
    notes: &mut Vec<String>,
    reporter: Reporter,
) -> Result<Statement> {
    // The warnings are held back, because those of a failed attempt do not apply.
    let (quiet, mut warnings) = (Reporter { warn: |_| {}, ..reporter }, Vec::new());
    let read = match layout {
        Some(layout) => read_in(layout, path, bytes, &mut warnings, quiet),
        None => read_in_any_layout(path, bytes, &mut warnings, quiet),
    };
    warnings.iter().for_each(|warning| (reporter.warn)(warning));
    notes.append(&mut warnings);
    let statement = read?;
    if statement.balances.is_none() {
        let file = &statement.position.file;
        let note = say!(
            "the opening and closing balances of {file} cannot be determined, so missing entries \
             would not be noticed"
        );
        (reporter.note)(&note);
        notes.push(note);
    }
    Ok(statement)
}

fn read_in_any_layout(
    path: &Path,
    bytes: &[u8],
    warnings: &mut Vec<String>,
    reporter: Reporter,
) -> Result<Statement> {
    let standard = Layout::built_in(STANDARD).expect("a built-in layout");
    read_in(&standard, path, bytes, warnings, reporter).or_else(|error| {
        // A doubt must not select another layout, which may take the references from another column.
        let confirming =
            Reporter { options: |_| Options { confirmed: true, ..Options::default() }, ..reporter };
        if table_file::needs_confirmation(&error)
            && read_in(&standard, path, bytes, &mut Vec::new(), confirming).is_ok()
        {
            return Err(error);
        }
        let file = Position { file: path.display().to_string().into(), ..Position::default() };
        let rows = registry_tables::first_rows(bytes);
        let layout = choice::choose(&rows, &standard, &file)?.ok_or(error)?;
        let (file, name) = (&file.file, &layout.name);
        *warnings = vec![say!("the layout {name} was chosen for {file}")];
        read_in(&layout, path, bytes, warnings, reporter)
    })
}

fn read_in(
    layout: &Layout,
    path: &Path,
    bytes: &[u8],
    warnings: &mut Vec<String>,
    reporter: Reporter,
) -> Result<Statement> {
    let (mut headings, mut count) = (Vec::new(), 0);
    let options = (reporter.options)(path);
    let export = registry_tables::read_export(
        bytes,
        COLUMNS,
        &layout.dialect(),
        options,
        |row: &Row<'_>| {
            if headings.is_empty() {
                headings =
                    COLUMNS.iter().map(|column| row.heading(column.name).to_owned()).collect();
            }
            count += 1;
            // To bound memory, rows beyond `ENTRY_LIMIT` are stored without their cells.
            // `check_entry_count` then rejects the file.
            let columns = COLUMNS.iter().filter(|_| count <= ENTRY_LIMIT);
            Ok(columns.map(|column| row.text(column.name).to_owned()).collect::<Vec<_>>())
        },
    );
    let (table, margins) =
        export.map_err(|fault| table_file::misread(with_layout_advice(fault), path, reporter))?;
    let mut table = table_file::rows(path, Ok(table), reporter)?;
    let file = Position { file: table.file.into(), ..Position::default() };
    check_columns_are_known(&margins.unknown, layout, &file)?;
    warnings.append(&mut table.notes);
    let position = |line| Position { line, ..file.clone() };
    check_entry_count(table.rows.len(), &position(table.lines.of(ENTRY_LIMIT)))?;
    let lines = table.rows.iter().enumerate().map(|(index, cells)| Line {
        position: position(table.lines.of(index)),
        headings: &headings,
        cells,
    });
    let lines: Vec<Line<'_>> = lines.collect();
    check_references_are_intact(&lines)?;

    let lacks_references = lines.first().is_some_and(|line| !line.has_column("bank_reference"));
    let derives = lacks_references && layout.missing_reference == MissingReference::Derive;
    let (mut statement, turnover) = statement(&lines, derives, &file)?;
    let labelled = [&margins.titles, &margins.summaries, &margins.footers];
    let labelled: Vec<_> = labelled.iter().flat_map(|rows| labels::find(rows, layout)).collect();
    check_currency(&labelled, layout, &lines, &file)?;
    (statement.bank_account, statement.masked_account) =
        bank_account::find(&labelled, &lines, &file)?;
    let unchecked = totals::check(&margins, layout, &turnover, &file)?;
    let file = &file.file;
    warnings.extend(unchecked.map(|line| {
        say!("the totals in line {line} of {file} could not be read, and were not checked")
    }));
    if derives {
        warnings.push(say!(
            "{file} has no reference column, so references were derived from dates, amounts and \
             balances"
        ));
    } else if lacks_references {
        warnings.push(say!(
            "{file} has no reference column, so its credits need review. A layout can name that \
             column, or allow derived references"
        ));
    }
    Ok(statement)
}

/// Converts the rows to entries and checks their balances. Also returns each entry's share in the
/// totals, in the order of the file.
fn statement(
    lines: &[Line<'_>],
    derives_references: bool,
    file: &Position,
) -> Result<(Statement, Vec<Turnover>)> {
    let signs = Signs::of(lines);
    // An export may state a currency only in the first of several rows.
    let mut currencies = lines.iter().map(|line| line.cell("currency"));
    let unstated = if currencies.all(|it| ["", CNY].contains(&it)) { CNY } else { NO_CURRENCY };
    let (mut entries, mut steps) = (Vec::new(), Vec::new());
    let (mut turnover, mut balances) = (Vec::new(), Vec::new());
    let mut read = lines.iter().map(|line| {
        let entry = (!line.is_balance_only()?).then(|| line.entry(signs, unstated)).transpose()?;
        // Skip the balance in the row of a pending or foreign-currency entry, because it is not the
        // booked balance in CNY.
        let is_booked = entry.as_ref().is_none_or(|entry| entry.is_final && entry.currency == CNY);
        let balance_fen = if is_booked { line.amount("balance_yuan")? } else { None };
        anyhow::Ok((line, entry, is_booked, balance_fen))
    });
    while let Some(next) = read.next() {
        let (line, entry, is_booked, balance_fen) =
            next.map_err(|first| with_further(first, read.by_ref().filter_map(Result::err)))?;
        if is_booked {
            steps.push(Step {
                position: line.at("balance_yuan"),
                date: entry.as_ref().map_or_else(|| line.date().ok(), |entry| Some(entry.date)),
                fen: entry.as_ref().map_or(0, |entry| entry.fen),
                balance_fen,
            });
        }
        if let Some(entry) = entry {
            let (fen, is_red_ink) = line.signed_fen(signs)?;
            let (line, is_credit) = (line.position.line.unwrap_or(0), (fen >= 0) != is_red_ink);
            turnover.push(Turnover { line, fen, is_credit, is_booked });
            balances.push(balance_fen);
            entries.push(entry);
        }
    }
    let checked = running_balance::check(&steps)?;
    if derives_references {
        derived_reference::assign(&mut entries, &balances);
    }
    if checked.is_newest_first {
        entries.reverse();
    }
    let (position, balances) = (file.clone(), checked.balances);
    Ok((Statement { position, balances, entries, ..Statement::default() }, turnover))
}

/// Refuses a table with values in a column that the layout does not account for. Such a column may
/// say that a row is in another currency, on another account, or cancelled.
fn check_columns_are_known(unknown: &[Place], layout: &Layout, file: &Position) -> Result<()> {
    let Some(first) = unknown.first() else { return Ok(()) };
    let quoted =
        |text: &str| format!("{:?}", text.split_whitespace().collect::<Vec<_>>().join(" "));
    let headings: Vec<String> = unknown.iter().map(|place| quoted(&place.heading)).collect();
    let (headings, name) = (headings.join(", "), &layout.name);
    let remedy = match crate::layout::text(name) {
        Some(_) => say!(
            "write out the layout with `bank layout {name} --out FILE`, and pass it with --layout. \
             Enter each column that matters under [columns]. If no column can change a payment, \
             add {headings} to the list ignored"
        ),
        None => say!(
            "in {name}, enter each column that matters under [columns]. If no column can change a \
             payment, add {headings} to the list ignored, above the first table"
        ),
    };
    let position = Position { line: first.line, column: first.heading.clone(), ..file.clone() };
    Err(position
        .refuse(say!("these columns have values, but are not in the layout: {headings}"), &remedy))
}

/// Refuses a table that is labelled with another currency, unless each row states its own currency.
fn check_currency(
    labelled: &[LabelledValue<'_>],
    layout: &Layout,
    lines: &[Line<'_>],
    file: &Position,
) -> Result<()> {
    if lines.iter().all(|line| !line.cell("currency").is_empty()) {
        return Ok(());
    }
    // An empty label may be followed by the next label.
    let stated =
        labelled.iter().filter(|it| it.label == Label::Currency && !it.value.contains([':', '：']));
    for LabelledValue { value, line, .. } in stated {
        let word = normalise(value.split_whitespace().next().unwrap_or(CNY));
        let mut names = CURRENCIES[0].1.iter().copied().chain([CNY]);
        if !names.any(|name| word.contains(name)) && !layout.means_cny(&word) {
            let currency = excerpt(&word);
            return Err(Position { line: Some(*line), ..file.clone() }.refuse(
                say!("the bank account is kept in {currency}, not in CNY"),
                "import only statements of the registry's settlement account at one bank",
            ));
        }
    }
    Ok(())
}

/// Replaces the advice to edit the header or the dates, because a bank's export should stay as it
/// is.
fn with_layout_advice(mut fault: Fault) -> Fault {
    let remedy = match fault.problem {
        Problem::Several(all) => {
            let problem = Problem::Several(all.into_iter().map(with_layout_advice).collect());
            return Fault { problem, place: fault.place };
        }
        Problem::NoHeader { .. } | Problem::MissingColumns { .. } | Problem::SameMeaning { .. } => {
            "write out a layout with `bank layout general --out FILE`, enter the file's headings \
             in it, and pass it with --layout"
        }
        Problem::YearNotFirst => {
            "write out a layout with `bank layout general --out FILE`, set date_format in it, and \
             pass it with --layout. The year must have four digits"
        }
        _ => return fault,
    };
    fault.problem = Problem::Unusable { why: fault.problem.to_string(), remedy: remedy.to_owned() };
    fault
}
