//! The layout of the ministry's forms: one line for each item, and one column for each month.

use std::sync::LazyLock;

use registry_tables::{Column, Fault, Holds, Problem, Row};
use registry_wording::text;
use rust_decimal::Decimal;

use super::entry::Entry;
use super::formulas::rounded;
use super::measured::number;

const fn figure(name: &'static str, also: &'static [&'static str]) -> Column {
    Column::optional(name, also, Holds::Figure(&[])).or_absent()
}

const MONTHS: [Column; 12] = [
    figure("january", &["1月", "1月份", "一月", "一月份", "01月", "jan"]),
    figure("february", &["2月", "2月份", "二月", "二月份", "02月", "feb"]),
    figure("march", &["3月", "3月份", "三月", "三月份", "03月", "mar"]),
    figure("april", &["4月", "4月份", "四月", "四月份", "04月", "apr"]),
    figure("may", &["5月", "5月份", "五月", "五月份", "05月"]),
    figure("june", &["6月", "6月份", "六月", "六月份", "06月", "jun"]),
    figure("july", &["7月", "7月份", "七月", "七月份", "07月", "jul"]),
    figure("august", &["8月", "8月份", "八月", "八月份", "08月", "aug"]),
    figure("september", &["9月", "9月份", "九月", "九月份", "09月", "sep"]),
    figure("october", &["10月", "10月份", "十月", "十月份", "oct"]),
    figure("november", &["11月", "11月份", "十一月", "十一月份", "nov"]),
    figure("december", &["12月", "12月份", "十二月", "十二月份", "dec"]),
];
const TOTAL: Column = figure("total", &["合计", "总计", "全年", "全年合计", "年度合计", "累计"]);

pub(super) static COLUMNS: LazyLock<Vec<Column>> = LazyLock::new(|| {
    let shared = super::COLUMNS.iter().filter(|it| !["month", "amount"].contains(&it.name));
    shared.copied().chain(MONTHS).chain([TOTAL]).collect()
});

/// Returns an entry for each month that has a column, including months with an empty cell.
pub(super) fn entries(row: &Row<'_>) -> Vec<Entry> {
    let months = (1..).zip(MONTHS).filter(|(_, column)| !row.heading(column.name).is_empty());
    months.map(|(month, column)| Entry::of(row, &format!("{month:02}"), column.name)).collect()
}

/// Refuses a total that is not the sum of the months. The yearly figure of a measured value is an
/// average, and is not checked.
pub(super) fn check_total(row: &Row<'_>, months: &[Entry]) -> Result<(), Fault> {
    if row.text(TOTAL.name).is_empty()
        || months.first().is_none_or(|it| it.measured_column().is_some())
    {
        return Ok(());
    }
    let filled = months.iter().map(|it| it.text("amount")).filter(|it| !it.is_empty());
    // A month that is not a number gets a fault of its own.
    let Some(amounts) = filled.map(number).collect::<Option<Vec<_>>>() else { return Ok(()) };
    let sum = amounts.iter().copied().fold(Decimal::ZERO, Decimal::saturating_add);
    // The forms round each month to two decimals, so twelve months can differ by 0.06.
    let tolerance = Decimal::new(5, 3) * Decimal::from(amounts.len());
    let agrees =
        |total: Decimal| rounded(sum, total.scale()) == total || (sum - total).abs() <= tolerance;
    if number(row.text(TOTAL.name)).is_some_and(agrees) {
        return Ok(());
    }
    let why = text!("the months of this line add up to {sum}, which is not its total");
    let remedy = "correct the total or the months".to_owned();
    Err(row.fault(TOTAL.name, Problem::Unusable { why, remedy }))
}
