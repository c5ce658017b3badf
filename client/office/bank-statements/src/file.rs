//! Opens statement files and chooses the reader by their content.

use std::io::Read as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use registry_presentation::say;
use registry_support::reporter::Reporter;
use registry_support::table_file;

use crate::layout::Layout;
use crate::statement::{Position, Statement, accounts_agree, check_entry_count};
use crate::{archive, camt, table, xml};

const FILE_LIMIT_MIB: u64 = 32;
/// Maximum number of statements in one import: more than a year of daily statements.
const STATEMENT_LIMIT: usize = 500;

/// Reads the statements of all files. Also returns any warnings about how tables were read.
///
/// `layout` is the name or the file of the tables' layout. Without it, each table's headings decide.
pub fn read_all(
    paths: &[PathBuf],
    layout: Option<&Path>,
    reporter: Reporter,
) -> Result<(Vec<Statement>, Vec<String>)> {
    let layout = layout.map(Layout::load).transpose()?;
    let (mut statements, mut notes) = (Vec::new(), Vec::new());
    for path in paths {
        let mut bytes = Vec::new();
        let mut input = table_file::open(path)?.take((FILE_LIMIT_MIB << 20) + 1);
        input.read_to_end(&mut bytes).with_context(|| path.display().to_string())?;
        let read = parse_in_layout(path, &bytes, layout.as_ref(), &mut notes, reporter)?;
        append(&mut statements, read)?;
    }
    check_one_account(&statements)?;
    Ok((statements, notes))
}

/// Appends statements, unless they exceed the limits of one import.
fn append(statements: &mut Vec<Statement>, more: Vec<Statement>) -> Result<()> {
    let mut entries: usize = statements.iter().map(|statement| statement.entries.len()).sum();
    for statement in more {
        entries += statement.entries.len();
        check_entry_count(entries, &statement.position)?;
        if statements.len() == STATEMENT_LIMIT {
            return Err(statement.position.refuse(
                say!("one import can have at most {STATEMENT_LIMIT} statements"),
                "import fewer files at a time, or export a shorter period",
            ));
        }
        statements.push(statement);
    }
    Ok(())
}

/// Parses the content of one file. A table's headings decide its layout.
pub fn parse(
    path: &Path,
    bytes: &[u8],
    notes: &mut Vec<String>,
    reporter: Reporter,
) -> Result<Vec<Statement>> {
    parse_in_layout(path, bytes, None, notes, reporter)
}

/// Parses the content of one file, which may be a zip archive of statements.
pub fn parse_in_layout(
    path: &Path,
    bytes: &[u8],
    layout: Option<&Layout>,
    notes: &mut Vec<String>,
    reporter: Reporter,
) -> Result<Vec<Statement>> {
    let file = Position { file: path.display().to_string().into(), ..Position::default() };
    if bytes.len() as u64 > FILE_LIMIT_MIB << 20 {
        return Err(file.refuse(
            say!("a statement file can have at most {FILE_LIMIT_MIB} MiB"),
            "import fewer files at a time, or export a shorter period",
        ));
    }
    if let Some(members) = archive::unpack(bytes, &file)? {
        let mut statements = Vec::new();
        for archive::Member { path, bytes } in members {
            let read = parse_in_layout(Path::new(&path), &bytes, layout, notes, reporter)?;
            append(&mut statements, read)?;
        }
        return Ok(statements);
    }
    match xml::is_xml(bytes) && !registry_tables::is_workbook(bytes) {
        true => camt::read(&xml::parse(bytes, &file.file)?),
        false => Ok(vec![table::read(path, bytes, layout, notes, reporter)?]),
    }
}

/// Rejects statements of different bank accounts, because the registry stores one balance for each
/// bank.
fn check_one_account(statements: &[Statement]) -> Result<()> {
    let mut accounts = statements.iter().filter_map(|of| Some((of, of.shown_account()?)));
    let whole = accounts.clone().min_by_key(|(_, account)| account.contains('*'));
    let Some((_, first)) = whole else { return Ok(()) };
    match accounts.find(|(_, account)| !accounts_agree(first, account)) {
        None => Ok(()),
        Some((statement, other)) => Err(statement.position.refuse(
            say!("the statements are for different bank accounts, {first} and {other}"),
            "import only statements of the registry's settlement account at one bank",
        )),
    }
}
