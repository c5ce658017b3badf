//! Reads a firm's detailed file, which has one line per installation, month and item.

use std::collections::BTreeMap;
use std::io::Read;

use registry_client::proto::Installation;
use registry_tables::{Column, Fault, Holds, Options, Problem, Row, Table};
use registry_wording::text;

use super::entry::Entry;
use super::line::Line;
use super::measured::{
    CARBON_AS_RECEIVED, CARBON_PER_GJ, DRY_CARBON, EMISSION_FACTOR, HEAT_VALUE, MOISTURE,
    OXIDATION, unusable,
};
use super::month::{ComputedMonth, MonthSums};
use super::{Factors, ITEMS, UNITS, by_month};

const DIRECTIONS: Holds = Holds::Word(&[
    ("in", &["输入", "投入", "购入", "消耗", "input"]),
    ("out", &["输出", "产出", "外销", "外供", "output"]),
]);
/// The most entries that wait for their measured values, and the most faults that are kept.
const PENDING_LIMIT: usize = 2_000;
const PER_CENT: Holds = Holds::Figure(&["%"]);

/// The columns of the detailed file.
pub const COLUMNS: &[Column] = &[
    Column::needed(
        "installation",
        &["设施名称", "设施", "机组", "机组名称", "生产线", "生产线名称", "工序"],
        Holds::Name,
    ),
    Column::needed("month", &["月份", "年月"], Holds::Month),
    Column::needed("item", &["项目", "品种", "燃料或物料", "参数"], Holds::Word(ITEMS)),
    Column::needed("amount", &["数量", "数值", "quantity"], Holds::Figure(&[])),
    Column::needed("unit", &["单位", "计量单位"], Holds::Unit(UNITS)),
    Column::optional("direction", &["方向"], DIRECTIONS).or_absent(),
    Column::optional(
        HEAT_VALUE,
        &[
            "低位发热量",
            "收到基低位发热量",
            "发热量",
            "热值",
            "燃煤低位发热量",
            "燃煤收到基低位发热量",
            "ncv",
            "net_calorific_value",
        ],
        Holds::Figure(&["GJ/t或GJ/万Nm³", "GJ/t", "MJ/kg", "GJ/万Nm³", "GJ/万Nm3", "GJ/10^4Nm3"]),
    )
    .or_absent(),
    Column::optional(CARBON_PER_GJ, &["单位热值含碳量"], Holds::Figure(&["tC/GJ"])).or_absent(),
    Column::optional(
        CARBON_AS_RECEIVED,
        &[
            "收到基元素碳含量",
            "收到基碳含量",
            "元素碳含量",
            "燃煤收到基元素碳含量",
            "实测元素碳含量",
        ],
        Holds::Figure(&["tC/t或tC/万Nm³", "tC/t", "tC/万Nm³", "tC/万Nm3", "tC/10^4Nm3"]),
    )
    .or_absent(),
    Column::optional(DRY_CARBON, &["干燥基元素碳含量", "干燥基碳含量"], Holds::Figure(&["tC/t"]))
        .or_absent(),
    Column::optional(MOISTURE, &["收到基水分", "全水分", "水分"], PER_CENT).or_absent(),
    Column::optional(OXIDATION, &["碳氧化率", "氧化率", "oxidation_rate"], PER_CENT).or_absent(),
    Column::optional(
        EMISSION_FACTOR,
        &["排放因子", "factor"],
        Holds::Figure(&["tCO2/t", "tCO₂/t"]),
    )
    .or_absent(),
    Column::optional("exemption", &["豁免原因", "配额等于排放量的原因"], Holds::Name).or_absent(),
];

/// Reads a detailed file in any format of [`registry_tables::read`], and computes its months. They
/// are returned in the order of `installations`, and then by month.
///
/// # Errors
/// Returns the first line or month that cannot be read or computed, with a remedy.
pub fn read_months(
    input: impl Read,
    installations: &[Installation],
    factors: &Factors,
) -> Result<Table<ComputedMonth>, Fault> {
    read_months_with(input, installations, factors, Options::default()).map_err(Fault::into_first)
}

/// Reads a file like [`read_months`], but with the user's options.
///
/// # Errors
/// Returns all bad cells, or the doubts that the user has not confirmed.
pub fn read_months_with(
    mut input: impl Read,
    installations: &[Installation],
    factors: &Factors,
    options: Options,
) -> Result<Table<ComputedMonth>, Fault> {
    let mut bytes = Vec::new();
    input.read_to_end(&mut bytes).map_err(Fault::of_file)?;
    let options = Options { year: factors.year().try_into().ok(), ..options };
    let (sums, pending, faults) = (BTreeMap::new(), Vec::new(), Vec::new());
    let mut months = Months { installations, factors, sums, pending, faults };
    let mut table = registry_tables::read_with(&*bytes, COLUMNS, options, |row| {
        months.take(row, vec![Entry::of(row, row.text("month"), "amount")]);
        Ok(())
    });
    if table.as_ref().is_err_and(|it| {
        matches!(it.problem, Problem::MissingColumns { .. } | Problem::SameMeaning { .. })
    }) {
        let mut has_months = false;
        let other = registry_tables::read_with(&*bytes, &by_month::COLUMNS, options, |row| {
            let entries = by_month::entries(row);
            has_months |= !entries.is_empty();
            let checked = by_month::check_total(row, &entries);
            months.take(row, entries);
            checked
        });
        if has_months {
            table = other;
        }
    }
    months.finish(table)
}

/// The months of a file while it is being read.
struct Months<'a> {
    installations: &'a [Installation],
    factors: &'a Factors,
    /// The sums by the installation's index and the month.
    sums: BTreeMap<(usize, u32), MonthSums>,
    /// The latest entries of one installation. Later lines may still add their measured values.
    pending: Vec<Entry>,
    faults: Vec<Fault>,
}

impl Months<'_> {
    fn take(&mut self, row: &Row<'_>, entries: Vec<Entry>) {
        let is_other = |it: &Entry| it.text("installation") != row.text("installation");
        if self.pending.len() > PENDING_LIMIT || self.pending.last().is_some_and(is_other) {
            self.add_pending();
        }
        for entry in entries {
            let joined = entry.join(&mut self.pending);
            self.keep_fault(joined);
        }
    }

    /// Keeps a fault once, although each month of a line repeats the fault of a shared cell.
    fn keep_fault(&mut self, result: Result<(), Fault>) {
        let Err(fault) = result else { return };
        let is_new = self.faults.last().is_none_or(|last| last.place != fault.place);
        if is_new && self.faults.len() < PENDING_LIMIT {
            self.faults.push(fault);
        }
    }

    fn add_pending(&mut self) {
        for entry in std::mem::take(&mut self.pending) {
            if !entry.text("amount").is_empty() {
                let added =
                    self.add(&entry).map_err(|it| it.and(month(&entry, self.factors.year()).err()));
                self.keep_fault(added);
            }
        }
    }

    fn add(&mut self, entry: &Entry) -> Result<(), Fault> {
        let name = comparable(entry.text("installation"));
        let index = self.installations.iter().position(|it| comparable(&it.name) == name);
        let index = index.ok_or_else(|| unknown_installation(entry, self.installations))?;
        let line = Line::read(entry, self.installations[index].class(), self.factors)?;
        let month = month(entry, self.factors.year())?;
        self.sums.entry((index, month)).or_default().add(entry, &line)
    }

    fn finish(mut self, table: Result<Table<()>, Fault>) -> Result<Table<ComputedMonth>, Fault> {
        self.add_pending();
        let table = match table {
            Err(fault) if !matches!(fault.problem, Problem::Unconfirmed(_)) => {
                return Err(fault.and(self.faults));
            }
            table => refuse_all(self.faults).and(table)?,
        };
        if self.sums.is_empty() {
            return Err(Fault::of_file(Problem::NoRows));
        }
        let (mut rows, mut faults) = (Vec::new(), Vec::new());
        for ((index, month), sums) in self.sums {
            match sums.finish(&self.installations[index], month) {
                Ok(month) => rows.push(month),
                Err(mut fault) => {
                    fault.place.sheet.clone_from(&table.sheet);
                    faults.push(fault);
                }
            }
        }
        refuse_all(faults)?;
        let lines = rows.iter().map(|month| month.line).collect();
        Ok(Table { rows, lines, sheet: table.sheet, notes: table.notes })
    }
}

fn refuse_all(faults: Vec<Fault>) -> Result<(), Fault> {
    let mut faults = faults.into_iter();
    faults.next().map_or(Ok(()), |first| Err(first.and(faults)))
}

/// Normalizes a name as the registry does: no spaces, half-width characters, upper case.
pub(super) fn comparable(name: &str) -> String {
    let narrow = |letter: char| match letter {
        '\u{ff01}'..='\u{ff5e}' => char::from_u32(u32::from(letter) - 0xfee0).unwrap_or(letter),
        _ => letter,
    };
    name.chars()
        .filter(|it| !it.is_whitespace())
        .map(|it| narrow(it).to_ascii_uppercase())
        .collect()
}

fn unknown_installation(row: &Entry, installations: &[Installation]) -> Fault {
    let names: Vec<&str> = installations.iter().map(|it| it.name.as_str()).collect();
    let remedy = match names.join(", ") {
        names if names.is_empty() => {
            "ask the province to add the installation to its list of emitters".to_owned()
        }
        names => text!("write one of the registered names {names}"),
    };
    unusable(row, "installation", "the firm has no installation with this name", remedy)
}

fn month(row: &Entry, year: u32) -> Result<u32, Fault> {
    let text = row.text("month");
    let digits = text.strip_prefix(&format!("{year}-")).unwrap_or(text);
    let month = (1..=12).find(|month| format!("{month:02}") == digits);
    month.ok_or_else(|| row.refuse("month", text!("write a month of {year}, such as {year}-01")))
}
