//! Reads a step's file into one row for each firm, or for each surrender application.

use std::collections::BTreeMap;
use std::io::Read;

use registry_client::proto::{Activity, FirmRow, Installation, VerifiedFigures};
use registry_client::sample::credit_code;
use registry_client::unhex;
use registry_presentation::say;
use registry_tables::{Fault, Problem, Row, Table};
use unicode_normalization::UnicodeNormalization as _;

use super::classes::class;
use super::columns::{INSTALLATION, NAME, REASON, REPORT, SURRENDER, USCC, VERIFIED};
use super::content::{Content, comparable};
use super::step::Step;

/// The maximum length of a name or a reason, in bytes.
const TEXT_LIMIT: usize = 200;
const INSTALLATIONS_LIMIT: usize = 100;
const LINES_LIMIT: usize = 100_000;
/// A firm's quantity must be below this many tonnes.
const QUANTITY_LIMIT: i64 = 100_000_000_000;
const FIGURE_COLUMNS: [&str; 5] = ["emissions", "output", "heat", "hours", "exemption"];

/// The lines of one firm that have been read so far.
#[derive(Default)]
struct FirmLines {
    row: FirmRow,
    name: String,
    /// The total of verified emissions, once a line has stated it.
    total: Option<i64>,
    /// The comparable name of each line's installation. It is empty for a line without one.
    installations: Vec<String>,
    /// The fault to report if no line of the firm has its total and its report's hash.
    incomplete: Option<Fault>,
}

/// Reads a file. Returns its content, and the table with the notes about the file.
pub(super) fn read(input: impl Read, step: Step) -> Result<(Content, Table<()>), Fault> {
    let (mut firms, mut lines) = (BTreeMap::<(String, u64), FirmLines>::new(), 0);
    let table = registry_tables::read(input, step.columns(), |row| {
        lines += 1;
        if lines > LINES_LIMIT {
            return Err(row.refuse(USCC, "split the file: it may have at most 100,000 lines"));
        }
        let uscc = credit_code(row, USCC)?.to_owned();
        let surrender_id = if step == Step::SurrenderDecisions { surrender(row)? } else { 0 };
        let firm = firms.entry((uscc.clone(), surrender_id)).or_default();
        if firm.installations.is_empty() {
            let line = u32::try_from(row.line()).unwrap_or(u32::MAX);
            firm.row = FirmRow { line, uscc, surrender_id, ..Default::default() };
        }
        firm.add(row, step)
    })?;
    if firms.is_empty() {
        return Err(Fault::of_file(Problem::NoRows));
    }
    let faults = firms.values_mut().filter_map(|firm| firm.incomplete.take());
    if let Some(first) = faults.min_by_key(|fault| fault.place.line) {
        return Err(first);
    }
    Ok((Content::new(firms.into_values().map(|firm| (firm.row, firm.name))), table))
}

impl FirmLines {
    fn add(&mut self, row: &Row<'_>, step: Step) -> Result<(), Fault> {
        let installation = text(row, INSTALLATION)?;
        self.count_line(row, step, &installation)?;
        self.add_name(row)?;
        match step {
            Step::Emitters => self.add_emitter(row, installation),
            Step::VerifiedEmissions => self.add_verified(row, installation),
            _ => {
                self.row.quantity_tco2e = quantity(row, step)?;
                self.row.reason = reason(row, step)?;
                Ok(())
            }
        }
    }

    /// Refuses a line that repeats a firm, an application or an installation.
    fn count_line(&mut self, row: &Row<'_>, step: Step, installation: &str) -> Result<(), Fault> {
        let (name, first) = (comparable(installation), self.row.line);
        if self.installations.contains(&name) {
            return Err(match step {
                Step::SurrenderDecisions => row.refuse(
                    SURRENDER,
                    say!("list each application once: line {first} already has it"),
                ),
                _ if name.is_empty() => {
                    row.refuse(USCC, say!("list each firm once: line {first} already has it"))
                }
                _ => row.refuse(INSTALLATION, "list each installation of a firm once"),
            });
        }
        self.installations.push(name);
        if self.installations.iter().filter(|it| !it.is_empty()).count() > INSTALLATIONS_LIMIT {
            return Err(row.refuse(INSTALLATION, "list at most 100 installations for one firm"));
        }
        Ok(())
    }

    fn add_name(&mut self, row: &Row<'_>) -> Result<(), Fault> {
        let name = text(row, NAME)?;
        if self.name.is_empty() {
            self.name = name;
        } else if !name.is_empty() && comparable(&name) != comparable(&self.name) {
            return Err(differs(row, NAME, self.row.line));
        }
        Ok(())
    }

    fn add_emitter(&mut self, row: &Row<'_>, name: String) -> Result<(), Fault> {
        self.row.name.clone_from(&self.name);
        let remedy = "write the 64 digits of the public key that `signing new-key` prints";
        let key = hash(row, "signing_key").ok_or_else(|| row.refuse("signing_key", remedy))?;
        let (first, representative) = (self.row.line, representative(row, &key)?);
        set_once(&mut self.row.signing_key, key)
            .ok_or_else(|| differs(row, "signing_key", first))?;
        set_once(&mut self.row.representative, representative)
            .ok_or_else(|| differs(row, "representative", first))?;
        if name.is_empty() {
            return require_empty(row, &["class", "capacity", "retired"]);
        }
        let class = class(row.text("class")).ok_or_else(|| {
            row.refuse(
                "class",
                "write one of the classes that the workbook from `template emitters` offers",
            )
        })?;
        let capacity = figure(row, "capacity")?;
        if capacity.is_empty() {
            let remedy =
                "write the capacity in MW for a generating unit, and otherwise in tonnes a year";
            return Err(row.refuse("capacity", remedy));
        }
        let retired = match row.text("retired") {
            "yes" => true,
            "no" | "" => false,
            _ => return Err(row.refuse("retired", "write yes or no, or leave the cell empty")),
        };
        self.row.installations.push(Installation { name, class: class.into(), capacity, retired });
        Ok(())
    }

    fn add_verified(&mut self, row: &Row<'_>, installation: String) -> Result<(), Fault> {
        let first = self.row.line;
        if !row.text(VERIFIED).is_empty() {
            let total = quantity(row, Step::VerifiedEmissions)?;
            if self.total.replace(total).is_some_and(|earlier| earlier != total) {
                return Err(differs(row, VERIFIED, first));
            }
            self.row.quantity_tco2e = total;
        }
        let hash_remedy = "write the 64 digits of the verification report's SHA-256 hash";
        let report = hash(row, REPORT).ok_or_else(|| row.refuse(REPORT, hash_remedy))?;
        let report = unhex(&report).unwrap_or_default().into();
        set_once(&mut self.row.report_sha256, report).ok_or_else(|| differs(row, REPORT, first))?;
        self.incomplete = match (self.total, self.row.report_sha256.is_empty()) {
            (None, _) => Some(row.refuse(VERIFIED, "write the firm's total in one of its lines")),
            (_, true) => Some(row.refuse(REPORT, hash_remedy)),
            _ => None,
        };
        if installation.is_empty() {
            return require_empty(row, &FIGURE_COLUMNS);
        }
        for column in ["emissions", "output"] {
            if row.text(column).is_empty() {
                let remedy = "write the installation's figure, or 0 if it did not run";
                return Err(row.refuse(column, remedy));
            }
        }
        let activity = Activity {
            emissions: figure(row, "emissions")?,
            output: figure(row, "output")?,
            heat: figure(row, "heat")?,
            running_hours: figure(row, "hours")?,
            exemption: exemption(row)?,
        };
        self.row.verified.push(VerifiedFigures { installation, activity: Some(activity) });
        Ok(())
    }
}

/// Stores a value that any of a firm's lines may state. Returns `None` if an earlier line states
/// another value.
fn set_once<T: Default + PartialEq>(stored: &mut T, value: T) -> Option<()> {
    if *stored == T::default() {
        *stored = value;
    } else if value != T::default() && value != *stored {
        return None;
    }
    Some(())
}

fn differs(row: &Row<'_>, column: &str, first: u32) -> Fault {
    let remedy = say!(
        "write the same value in all lines of the firm that begins in line {first}, because it \
         applies to the whole firm"
    );
    row.refuse(column, remedy)
}

fn require_empty(row: &Row<'_>, columns: &[&str]) -> Result<(), Fault> {
    match columns.iter().all(|column| row.text(column).is_empty()) {
        true => Ok(()),
        false => Err(row.refuse(INSTALLATION, "name the installation that this line describes")),
    }
}

/// Returns a name or a reason. Programs save accents and non-breaking spaces differently, so these
/// are normalized. Otherwise the same rows could get another hash.
fn text(row: &Row<'_>, column: &str) -> Result<String, Fault> {
    let letters = row.text(column).nfc().map(|c| if c == '\u{a0}' { ' ' } else { c });
    match letters.collect::<String>() {
        text if text.len() <= TEXT_LIMIT => Ok(text),
        _ => Err(row.refuse(column, "write at most 200 letters or 66 Chinese characters")),
    }
}

/// Returns whether a text is what people write instead of leaving a cell empty.
fn is_placeholder(text: &str) -> bool {
    const WORDS: [&str; 12] =
        ["无", "否", "不适用", "no", "none", "null", "nan", "na", "n/a", "false", "0", "\\n"];
    WORDS.contains(&comparable(text).as_str()) || !text.contains(char::is_alphanumeric)
}

/// Any text makes the allocation equal the emissions, so a placeholder such as 无 is refused.
fn exemption(row: &Row<'_>) -> Result<String, Fault> {
    let exemption = text(row, "exemption")?;
    if !exemption.is_empty() && is_placeholder(&exemption) {
        let remedy =
            "leave the cell empty unless the installation's allocation equals its emissions";
        return Err(row.refuse("exemption", remedy));
    }
    Ok(exemption)
}

fn representative(row: &Row<'_>, key: &str) -> Result<String, Fault> {
    let name = row.text("representative");
    let is_plain = name.len() <= 64 && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '-');
    if name.is_empty() || (is_plain && !key.is_empty() && !is_placeholder(name)) {
        return Ok(name.to_owned());
    }
    let remedy = "leave the cell empty, or write it beside a signing key as the end of the \
         representative's certificate name, such as li for firm/17-li";
    Err(row.refuse("representative", remedy))
}

/// Returns an empty cell or 64 hexadecimal digits in lower case, and `None` for any other text.
fn hash(row: &Row<'_>, column: &str) -> Option<String> {
    let digits = row.text(column);
    let is_hash = digits.len() == 64 && digits.bytes().all(|byte| byte.is_ascii_hexdigit());
    (is_hash || digits.is_empty()).then(|| digits.to_ascii_lowercase())
}

fn surrender(row: &Row<'_>) -> Result<u64, Fault> {
    let number = row.text(SURRENDER).parse().ok().filter(|number| *number > 0);
    number.ok_or_else(|| row.refuse(SURRENDER, "write the number of the firm's application"))
}

fn quantity(row: &Row<'_>, step: Step) -> Result<i64, Fault> {
    let column = step.quantity_column();
    let tonnes = row.text(column).parse::<i64>().ok();
    let tonnes = tonnes.filter(|it| (1 - QUANTITY_LIMIT..QUANTITY_LIMIT).contains(it));
    match (step, tonnes) {
        (Step::Deductions, None | Some(0)) => Err(row.refuse(
            column,
            "write whole tonnes other than 0, with a minus sign to cancel an earlier deduction",
        )),
        (Step::Deductions, Some(tonnes)) | (_, Some(tonnes @ 0..)) => Ok(tonnes),
        _ => Err(row.refuse(column, "write whole tonnes, without a sign")),
    }
}

fn reason(row: &Row<'_>, step: Step) -> Result<String, Fault> {
    let reason = text(row, REASON)?;
    if step != Step::SurrenderDecisions {
        return Ok(reason);
    }
    match (row.text("decision"), reason.is_empty()) {
        ("approve", true) | ("decline", false) => Ok(reason),
        ("approve", false) => {
            Err(row.refuse(REASON, "remove the reason, or change the decision to decline"))
        }
        ("decline", true) => Err(row.refuse(REASON, "write why the application is declined")),
        _ => Err(row.refuse("decision", "write approve or decline")),
    }
}

/// Returns a decimal without leading zeros. The registry reads the empty text as 0.
fn figure(row: &Row<'_>, column: &str) -> Result<String, Fault> {
    let text = row.text(column);
    let (whole, decimals) = text.split_once('.').unwrap_or((text, ""));
    let whole = whole.trim_start_matches('0');
    let are_digits = whole.bytes().chain(decimals.bytes()).all(|byte| byte.is_ascii_digit());
    if !are_digits || whole.len() > 10 || decimals.len() > 6 {
        let remedy =
            "write a number below 10,000,000,000, without a sign and with at most six decimals";
        return Err(row.refuse(column, remedy));
    }
    Ok(match (whole, decimals) {
        (whole, "") => whole.to_owned(),
        ("", decimals) => format!("0.{decimals}"),
        (whole, decimals) => format!("{whole}.{decimals}"),
    })
}

#[cfg(test)]
#[path = "read_tests.rs"]
mod tests;
