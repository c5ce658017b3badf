//! Reads a step's file into one row for each firm, or for each surrender application.

use std::collections::BTreeMap;
use std::io::Read;

use registry_client::proto::{Activity, FirmRow, Installation, VerifiedFigures};
use registry_client::unhex;
use registry_market_files::sample::credit_code;
use registry_presentation::say;
use registry_tables::{Fault, Options, Problem, Row, Table};
use unicode_normalization::UnicodeNormalization as _;

use super::classes::class;
use super::columns::{INSTALLATION, NAME, REASON, REPORT, SURRENDER, USCC, VERIFIED};
use super::content::{Content, comparable};
use super::step::Step;
use super::verification_reports::{self, VerificationReport};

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
    /// The fault to report if no line of the firm has its total.
    without_total: Option<Fault>,
    /// The fault to report unless the firm has exactly one verification report.
    without_report: Option<Fault>,
}

/// Reads a file. Returns its content, and the table with the notes about the file.
pub(crate) fn read(
    input: impl Read,
    step: Step,
    options: Options,
    reports: &[VerificationReport],
) -> Result<(Content, Table<()>), Fault> {
    let (mut firms, mut lines) = (BTreeMap::<(String, u64), FirmLines>::new(), 0);
    let table = registry_tables::read_with(input, step.columns(), options, |row| {
        lines += 1;
        if lines > LINES_LIMIT {
            return Err(row.refuse(USCC, "split the file: it may have at most 100,000 lines"));
        }
        let with_others = |fault: Fault| fault.and(bad_cells(row, step));
        let uscc = credit_code(row, USCC).map_err(with_others)?.to_owned();
        let surrender_id = if step == Step::SurrenderDecisions {
            surrender(row).map_err(with_others)?
        } else {
            0
        };
        let firm = firms.entry((uscc.clone(), surrender_id)).or_default();
        if firm.installations.is_empty() {
            let line = u32::try_from(row.line()).unwrap_or(u32::MAX);
            firm.row = FirmRow { line, uscc, surrender_id, ..Default::default() };
        }
        firm.add(row, step).map_err(with_others)
    })?;
    if firms.is_empty() {
        return Err(Fault::of_file(Problem::NoRows));
    }
    let names = firms.values().map(|firm| (firm.row.uscc.as_str(), firm.name.as_str()));
    let mut reports = verification_reports::assign(reports, names);
    let mut faults = Vec::new();
    for firm in firms.values_mut() {
        let (hashes, stored) = (reports.remove(&firm.row.uscc), &mut firm.row.report_sha256);
        let agree =
            hashes.iter().flatten().all(|it| set_once(stored, it.to_vec().into()).is_some());
        faults.extend(firm.without_total.take());
        faults.extend(firm.without_report.take().filter(|_| !agree || stored.is_empty()));
    }
    faults.sort_by_key(|fault| fault.place.line);
    if !faults.is_empty() {
        return Err(faults.remove(0).and(faults));
    }
    Ok((Content::new(firms.into_values().map(|firm| (firm.row, firm.name))), table))
}

/// Checks each cell of a refused line on its own.
fn bad_cells(row: &Row<'_>, step: Step) -> Vec<Fault> {
    let filled = step.columns().iter().map(|it| it.name).filter(|it| !row.text(it).is_empty());
    let faults = filled.filter_map(|column| match column {
        NAME | INSTALLATION => text(row, column).err(),
        "class" => class(row.text(column)).is_none().then(|| row.refuse_word(column)),
        "retired" => retired(row).err(),
        "capacity" | "emissions" | "output" | "heat" | "hours" => figure(row, column).err(),
        "decision" | REASON => reason(row, step).err(),
        "exemption" => stated(row, column).err(),
        SURRENDER => surrender(row).err(),
        _ if column == step.quantity_column() => quantity(row, step).err(),
        _ => None,
    });
    faults.collect()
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
        let class = class(row.text("class")).ok_or_else(|| row.refuse_word("class"))?;
        let capacity = figure(row, "capacity")?;
        if capacity.is_empty() {
            let remedy =
                "write the capacity in MW for a generating unit, and otherwise in tonnes a year";
            return Err(row.refuse("capacity", remedy));
        }
        let retired = retired(row)?;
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
        let hash_remedy = "leave the cell empty, and give the report's file with --reports";
        let report = hash(row, REPORT).ok_or_else(|| row.refuse(REPORT, hash_remedy))?;
        let report = unhex(&report).unwrap_or_default().into();
        set_once(&mut self.row.report_sha256, report).ok_or_else(|| differs(row, REPORT, first))?;
        let remedy = "write the firm's total in one of its lines";
        self.without_total = self.total.is_none().then(|| row.refuse(VERIFIED, remedy));
        self.without_report.get_or_insert_with(|| without_report(row));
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
            exemption: stated(row, "exemption")?,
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

/// Returns a text that grants something. A word for "none", such as 不涉及, is empty.
fn stated(row: &Row<'_>, column: &str) -> Result<String, Fault> {
    if row.stated(column).is_empty() { Ok(String::new()) } else { text(row, column) }
}

fn retired(row: &Row<'_>) -> Result<bool, Fault> {
    match row.text("retired") {
        "yes" => Ok(true),
        "no" | "" => Ok(false),
        _ => Err(row.refuse("retired", "write yes or no, or leave the cell empty")),
    }
}

fn without_report(row: &Row<'_>) -> Fault {
    let why = "the firm needs exactly one verification report".to_owned();
    let remedy = "give the report with --reports, in a file whose name contains the firm's credit \
        code or full name, and remove any other report's hash from the table";
    let mut fault = row.fault(REPORT, Problem::Unusable { why, remedy: remedy.to_owned() });
    fault.place.found = Some(row.text(USCC).to_owned());
    fault
}

fn representative(row: &Row<'_>, key: &str) -> Result<String, Fault> {
    let name = row.text("representative");
    // A word such as na may be a name or mean "none", so the key's owner would be unclear.
    let typed = row.fault("representative", Problem::Value { remedy: String::new() }).place.found;
    let is_word =
        |it: &str| it == "0" || (it.len() > 1 && it.chars().all(|c| c.is_ascii_alphabetic()));
    let is_unclear = !key.is_empty()
        && row.stated("representative").is_empty()
        && typed.is_some_and(|it| is_word(it.trim()));
    let is_plain = name.len() <= 64 && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '-');
    if !is_unclear && (name.is_empty() || (is_plain && !key.is_empty())) {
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
