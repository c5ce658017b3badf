//! Reads a firm's detailed file, which has one line per installation, month and item.

use std::collections::BTreeMap;
use std::io::Read;

use registry_proto::registry::Installation;
use registry_tables::{Column, Fault, Holds, Problem, Row, Table};

use super::line::Line;
use super::measured::{
    CARBON_AS_RECEIVED, CARBON_PER_GJ, DRY_CARBON, EMISSION_FACTOR, HEAT_VALUE, MOISTURE,
    OXIDATION, unusable,
};
use super::month::{ComputedMonth, MonthSums};
use super::{Factors, ITEMS, UNITS};

const DIRECTIONS: Holds = Holds::Word(&[
    ("in", &["输入", "投入", "购入", "消耗", "input"]),
    ("out", &["输出", "产出", "外销", "外供", "output"]),
]);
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
        &["低位发热量", "收到基低位发热量", "发热量", "热值", "ncv", "net_calorific_value"],
        Holds::Figure(&["GJ/t或GJ/万Nm³", "GJ/t", "MJ/kg", "GJ/万Nm³", "GJ/万Nm3", "GJ/10^4Nm3"]),
    )
    .or_absent(),
    Column::optional(CARBON_PER_GJ, &["单位热值含碳量"], Holds::Figure(&["tC/GJ"])).or_absent(),
    Column::optional(
        CARBON_AS_RECEIVED,
        &["收到基元素碳含量", "收到基碳含量", "元素碳含量"],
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
    let names: Vec<String> = installations.iter().map(|it| comparable(&it.name)).collect();
    let mut sums: BTreeMap<(usize, u32), MonthSums> = BTreeMap::new();
    let table = registry_tables::read(input, COLUMNS, |row| {
        let name = comparable(row.text("installation"));
        let index = names.iter().position(|known| *known == name);
        let index = index.ok_or_else(|| unknown_installation(row, installations))?;
        let month = month(row, factors.year())?;
        let line = Line::read(row, installations[index].class(), factors)?;
        sums.entry((index, month)).or_default().add(row, &line)
    })?;
    if sums.is_empty() {
        return Err(Fault::of_file(Problem::NoRows));
    }
    let months =
        sums.into_iter().map(|((index, month), sums)| sums.finish(&installations[index], month));
    let rows = months.collect::<Result<Vec<_>, _>>().map_err(|mut fault| {
        fault.place.sheet.clone_from(&table.sheet);
        fault
    })?;
    let lines = rows.iter().map(|month| month.line).collect();
    Ok(Table { rows, lines, sheet: table.sheet, notes: table.notes })
}

/// Normalizes a name as the registry does: no spaces, half-width characters, upper case.
fn comparable(name: &str) -> String {
    let narrow = |letter: char| match letter {
        '\u{ff01}'..='\u{ff5e}' => char::from_u32(u32::from(letter) - 0xfee0).unwrap_or(letter),
        _ => letter,
    };
    name.chars()
        .filter(|it| !it.is_whitespace())
        .map(|it| narrow(it).to_ascii_uppercase())
        .collect()
}

fn unknown_installation(row: &Row<'_>, installations: &[Installation]) -> Fault {
    let names: Vec<&str> = installations.iter().map(|it| it.name.as_str()).collect();
    let remedy = match names.join(", ") {
        names if names.is_empty() => {
            "ask the province to add the installation to its list of emitters".to_owned()
        }
        names => format!("write one of the registered names {names}"),
    };
    unusable(row, "installation", "the firm has no installation with this name", remedy)
}

fn month(row: &Row<'_>, year: u32) -> Result<u32, Fault> {
    let text = row.text("month");
    let digits = text.strip_prefix(&format!("{year}-")).unwrap_or(text);
    let month = (1..=12).find(|month| format!("{month:02}") == digits);
    month.ok_or_else(|| row.refuse("month", format!("write a month of {year}, such as {year}-01")))
}
