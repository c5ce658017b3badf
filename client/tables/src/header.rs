//! Finds a table's header row and maps its cells to columns.

use std::rc::Rc;

use crate::cells::Record;
use crate::characters::{is_blank, key};
use crate::column::{Column, Holds};
use crate::dialect::Dialect;
use crate::export::TextRow;
use crate::fault::{Fault, Problem, shortened};
use crate::moments::DayCount;
use crate::numbers::Commas;
use crate::row::Head;
use crate::{likeness, units};

/// Maximum number of rows searched for the header. Titles, dates and similar rows may precede it.
pub(crate) const ROWS_ABOVE: usize = 100;
/// The cell index of a column that the file omits. No row has a cell at this index.
pub(crate) const ABSENT: usize = usize::MAX;
/// Normalized headings of a column that has the dates for a separate column of times.
const DATE_HEADINGS: [&str; 7] =
    ["成交日期", "交易日期", "成交日", "交易日", "日期", "date", "tradedate"];

/// The mapping between a row's cells and the table's columns.
#[derive(Debug)]
pub(crate) struct Header {
    /// For each column, the index of its cell.
    pub(crate) places: Vec<usize>,
    /// For each cell, its heading in the file.
    pub(crate) headings: Vec<String>,
    /// Headings that match no column.
    pub(crate) left_out: Vec<String>,
    /// Indexes of the file's unit columns, such as 单位, in which each row states the unit of its
    /// numbers.
    pub(crate) units: Vec<usize>,
    /// The index of the cell that has the date, if a timestamp's own cell has only a time.
    pub(crate) date: Option<usize>,
    /// The rows above the header.
    pub(crate) titles: Vec<TextRow>,
}

/// Searches for the header row by row.
pub(crate) struct Search {
    /// Whether the last row had a heading for every required column, even if it was refused.
    pub(crate) has_all_columns: bool,
    /// The separator at which the current row of a text file was split.
    pub(crate) separator: u8,
    columns: &'static [Column],
    dialect: Option<Rc<Dialect>>,
    /// Every accepted heading in normalized form, with the index of its column.
    names: Vec<(String, usize)>,
    /// The sheet being searched.
    sheet: Option<String>,
    rows: usize,
    /// The best candidate for the header so far: the number of column names that the row matches,
    /// and the error that lists the row's missing columns.
    nearest: Option<(usize, Fault)>,
    /// The error to report if a row above the header declares a scaled unit, such as 10,000 t.
    unit: Option<Fault>,
    /// The error for a scaled unit in the current row. It is discarded if this row is the header,
    /// because the header's unused columns may have any unit.
    unit_of_row: Option<Fault>,
    /// Each row so far that was not the header, with its separator.
    above: Vec<(u8, TextRow)>,
}

impl Search {
    pub(crate) fn new(columns: &'static [Column]) -> Self {
        Self::in_dialect(columns, None)
    }

    pub(crate) fn in_dialect(columns: &'static [Column], dialect: Option<Rc<Dialect>>) -> Self {
        let names = columns.iter().enumerate().flat_map(|(place, column)| {
            let names: Vec<String> = match &dialect {
                Some(dialect) => {
                    let own = dialect.headings.iter().filter(|(name, _)| *name == column.name);
                    own.map(|(_, heading)| dialect.key(heading)).collect()
                }
                None => [&column.name].into_iter().chain(column.also).map(|n| key(n)).collect(),
            };
            names.into_iter().flat_map(move |name| {
                let units = std::iter::once(&"").chain(column.holds.units());
                units.map(move |unit| (key(&format!("{name}{unit}")), place))
            })
        });
        let names = names.collect();
        let (unit, unit_of_row) = (None, None);
        Self {
            has_all_columns: false,
            separator: 0,
            columns,
            dialect,
            names,
            sheet: None,
            rows: 0,
            nearest: None,
            unit,
            unit_of_row,
            above: Vec::new(),
        }
    }

    /// Returns a new search for the same header.
    pub(crate) fn restarted(&self) -> Self {
        Self::in_dialect(self.columns, self.dialect.clone())
    }

    /// Returns the context of the rows below the header that this search found.
    pub(crate) fn head(&self, header: Header, commas: Commas, days: Option<DayCount>) -> Head {
        let (dialect, sheet) = (self.dialect.clone(), self.sheet.clone());
        Head { columns: self.columns, dialect, header, sheet, commas, days }
    }

    fn key(&self, heading: &str) -> String {
        self.dialect.as_ref().map_or_else(|| key(heading), |dialect| dialect.key(heading))
    }

    /// Joins the names of the required columns for whose indexes `is_absent` holds.
    fn required(&self, is_absent: impl Fn(usize) -> bool) -> String {
        let absent = self.columns.iter().enumerate().filter(|(index, _)| is_absent(*index));
        let absent = absent.map(|(_, column)| column);
        let Some(dialect) = &self.dialect else { return names(absent) };
        let absent: Vec<&str> = absent.map(|column| column.name).collect();
        let groups = dialect.required.iter();
        let lacking = groups.filter(|group| group.iter().all(|name| absent.contains(name)));
        lacking.map(|group| group.join("/")).collect::<Vec<_>>().join(",")
    }

    /// Advances to the next row. Returns `false` once the search has passed `ROWS_ABOVE` rows.
    pub(crate) fn goes_on(&mut self) -> bool {
        self.rows += 1;
        self.unit = self.unit.take().or(self.unit_of_row.take());
        self.rows <= ROWS_ABOVE
    }

    /// Restarts the search at the first row of a sheet.
    pub(crate) fn begin(&mut self, sheet: &str) {
        (self.rows, self.sheet) = (0, Some(sheet.to_owned()));
        (self.unit, self.unit_of_row) = (None, None);
        self.above.clear();
        if let Some(problem) = units::refused(sheet, self.columns) {
            let fault = Fault::of_file(problem).in_sheet(self.sheet.as_ref());
            self.unit = Some(fault.finding(sheet));
        }
    }

    fn fault(&self, problem: Problem, line: u64) -> Fault {
        Fault::in_line(problem, line).in_sheet(self.sheet.as_ref())
    }

    /// Checks a text above the header for another unit, such as 万元 or 美元, and stores the error to
    /// report if it has such a unit.
    pub(crate) fn record_unit(&mut self, text: &str, line: u64) {
        if self.unit_of_row.is_none() {
            let problem = units::refused(text, self.columns);
            self.unit_of_row = problem.map(|problem| self.fault(problem, line).finding(text));
        }
    }

    /// Returns the column that a heading names.
    pub(crate) fn column(&self, heading: &str) -> Option<&'static Column> {
        let heading = self.key(heading);
        self.names.iter().find(|(name, _)| *name == heading).map(|(_, place)| &self.columns[*place])
    }

    /// Returns whether a heading names a column of units that the caller checks.
    fn is_checked_unit(&self, heading: &str) -> bool {
        self.column(heading).is_some_and(|column| matches!(column.holds, Holds::Unit(_)))
    }

    /// Refuses a row of the table above its header, which would otherwise pass for a title.
    fn check_rows_above(&self, places: &[usize]) -> Result<(), Fault> {
        let misplaced = self.above.iter().find(|(_, TextRow { cells, .. })| {
            likeness::fits(self.columns, places, |place| {
                cells.get(place).map_or("", String::as_str)
            })
        });
        misplaced.map_or(Ok(()), |(_, TextRow { line, cells })| {
            Err(self.fault(Problem::AboveHeader, *line).finding(cells.join(" ").trim()))
        })
    }

    /// Checks whether a row is the header. If it is, returns the mapping of its cells to columns.
    pub(crate) fn look(&mut self, record: &Record) -> Result<Option<Header>, Fault> {
        let headings: Vec<String> =
            record.cells().map(|cell| shortened(cell.trim_matches(is_blank))).collect();
        let mut places: Vec<Option<usize>> = vec![None; self.columns.len()];
        let (mut left_out, mut twice) = (Vec::new(), None);
        for (place, heading) in headings.iter().enumerate() {
            let heading_key = self.key(heading);
            let named = self.names.iter().find(|(name, _)| *name == heading_key);
            match named.map(|(_, column)| &mut places[*column]) {
                None if heading_key.is_empty() => {}
                None => left_out.push(heading.clone()),
                Some(Some(first)) => twice = Some((*first, place)),
                Some(none) => *none = Some(place),
            }
        }
        let other_unit = self.find_other_units(&headings, &mut places);
        let found = places.iter().flatten().count();
        let missing = self.required(|column| places[column].is_none());
        self.has_all_columns = missing.is_empty();
        // Report duplicate headings only if the row matches at least two columns. A title above the
        // header may contain a single column name.
        if missing.is_empty() || (found > 1 && twice.is_some()) {
            if let Some((first, second)) = twice {
                let [first, second] = [first, second].map(|place| headings[place].clone());
                return Err(self.fault(Problem::SameMeaning { first, second }, record.line));
            }
            if let Some(heading) = other_unit {
                return Err(self.fault(Problem::HeadingUnit, record.line).finding(heading));
            }
            if let Some(fault) = self.unit.take() {
                return Err(fault);
            }
            for text in left_out.iter().filter(|heading| units::is_declaration(heading)) {
                if let Some(problem) = units::refused(text, self.columns) {
                    return Err(self.fault(problem, record.line).finding(text));
                }
            }
            let places: Vec<_> = places.into_iter().map(|place| place.unwrap_or(ABSENT)).collect();
            self.check_rows_above(&places)?;
            let of_units = headings.iter().enumerate().filter(|(_, name)| units::is_heading(name));
            let of_units = of_units.filter(|(_, name)| !self.is_checked_unit(name));
            let units = of_units.map(|(place, _)| place).collect();
            let date = self.find_date(&headings);
            let above = self.above.iter().filter(|(separator, _)| *separator == self.separator);
            let titles = above.map(|(_, row)| row.clone()).collect();
            return Ok(Some(Header { places, headings, left_out, units, date, titles }));
        }
        headings.iter().for_each(|heading| self.record_unit(heading, record.line));
        if found > 0 && self.nearest.as_ref().is_none_or(|(most, _)| found > *most) {
            let problem = Problem::MissingColumns { missing, expected: self.required(|_| true) };
            let fault = self.fault(problem, record.line).finding(&headings.join(", "));
            self.nearest = Some((found, fault));
        }
        self.above.push((self.separator, TextRow::of(record)));
        Ok(None)
    }

    /// Finds the missing columns that the file has in another unit, such as 金额（万元）, and adds
    /// them to `places`. Returns the first such heading.
    fn find_other_units<'h>(
        &self,
        headings: &'h [String],
        places: &mut [Option<usize>],
    ) -> Option<&'h str> {
        let mut first = None;
        for (place, heading) in headings.iter().enumerate() {
            let heading_key = self.key(heading);
            for (name, column) in &self.names {
                let is_missing = places[*column].is_none() && !places.contains(&Some(place));
                // A figure can be in any unit, such as (kcal/kg).
                let has_any_unit = matches!(self.columns[*column].holds, Holds::Figure(_))
                    && heading.contains(['(', '（', '/']);
                let is_unit = |rest: &str| has_any_unit || units::is_suffix(rest);
                if is_missing
                    && self.columns[*column].holds.is_amount()
                    && heading_key.strip_prefix(name).is_some_and(is_unit)
                {
                    places[*column] = Some(place);
                    first.get_or_insert(heading.as_str());
                }
            }
        }
        first
    }

    /// Finds the file's only column of dates, unless the table reads its dates separately.
    fn find_date(&self, headings: &[String]) -> Option<usize> {
        if self.columns.iter().any(|column| matches!(column.holds, Holds::Date)) {
            return None;
        }
        let is_date = |place: &usize| DATE_HEADINGS.contains(&&*key(&headings[*place]));
        let mut dates = (0..headings.len()).filter(is_date);
        dates.next().filter(|_| dates.next().is_none())
    }

    /// Returns the fault that explains why no header was found.
    pub(crate) fn failed(self) -> Fault {
        let expected = self.required(|_| true);
        let fault = self.nearest.map(|(_, fault)| fault);
        fault.unwrap_or_else(|| Fault::of_file(Problem::NoHeader { expected }))
    }
}

/// Joins the names of the required columns.
fn names<'c>(columns: impl IntoIterator<Item = &'c Column>) -> String {
    let columns = columns.into_iter().filter(|column| !column.may_be_absent);
    columns.map(|column| column.name).collect::<Vec<_>>().join(",")
}

#[cfg(test)]
mod tests {
    use super::*;

    const COLUMNS: &[Column] = &[
        Column::needed("name", &["名称"], Holds::Name),
        Column::needed("sum_yuan", &["金额"], Holds::Yuan),
    ];

    fn look(cells: &[&str]) -> Result<Option<Header>, Fault> {
        let mut record = Record::default();
        record.begin(3);
        for cell in cells {
            record.push(cell);
        }
        Search::new(COLUMNS).look(&record)
    }

    #[test]
    fn columns_are_found_by_any_of_their_names_in_any_order() {
        for cells in [["Sum Yuan", "NAME "], ["金额（元）", "名称"], ["金额", "*名称："]]
        {
            let header = look(&cells).expect("no fault").expect("a header");
            assert_eq!(header.places, [1, 0], "{cells:?}");
        }
        let header = look(&["备注", "name", "", "金额"]).expect("no fault").expect("a header");
        assert_eq!((header.places, header.left_out), (vec![1, 3], vec!["备注".to_owned()]));
    }

    #[test]
    fn a_column_in_another_unit_is_refused_unless_the_file_also_has_the_right_unit() {
        for heading in ["金额（万元）", "金额/万", "金额（美元）", "sum_yuan (million yuan)"]
        {
            let fault = look(&["name", heading]).expect_err(heading);
            assert!(matches!(fault.problem, Problem::HeadingUnit), "{fault}");
            let header = look(&["name", heading, "金额"]).expect("no fault").expect("a header");
            assert_eq!(header.places, [0, 2]);
        }
    }

    #[test]
    fn two_headings_of_one_meaning_are_refused() {
        let told = look(&["name", "名称", "金额"]).expect_err("two names").in_full();
        assert!(
            told.starts_with("line 3: two columns have the same meaning: name and 名称"),
            "{told}"
        );
    }

    #[test]
    fn what_the_nearest_row_lacks_is_told() {
        let mut search = Search::new(COLUMNS);
        let mut record = Record::default();
        for (line, cells) in [(1, ["a title", ""]), (2, ["name", "sum"]), (3, ["x", "5"])] {
            record.begin(line);
            cells.into_iter().for_each(|cell| record.push(cell));
            assert!(search.look(&record).expect("no fault").is_none());
        }
        let told = search.failed().in_full();
        assert!(
            told.starts_with("line 2: the header is missing columns: sum_yuan: \"name, sum\""),
            "{told}"
        );
    }
}
