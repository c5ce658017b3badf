//! Finds a table's header row and maps its cells to columns.

use std::collections::BTreeMap;
use std::rc::Rc;

use crate::cells::Record;
use crate::characters::{is_blank, key};
use crate::column::{Column, Holds};
use crate::dialect::Dialect;
use crate::export::TextRow;
use crate::fault::{Fault, Problem, shortened};
use crate::headings::Matches;
use crate::moments::DayCount;
use crate::numbers::Commas;
use crate::row::Head;
use crate::scales::Scales;
use crate::table::Options;
use crate::units::Unit;
use crate::{footer, likeness, review, totals};

/// Maximum number of rows searched for the header. Titles, dates and similar rows may precede it.
pub(crate) const ROWS_ABOVE: usize = 100;
/// The cell index of a column that the file omits. No row has a cell at this index.
pub(crate) const ABSENT: usize = usize::MAX;
/// Normalized headings of a column that has the dates for a separate column of times.
const DATE_HEADINGS: [&str; 7] =
    ["成交日期", "交易日期", "成交日", "交易日", "日期", "date", "tradedate"];

/// The mapping between a row's cells and the table's columns.
#[derive(Clone, Debug)]
pub(crate) struct Header {
    pub(crate) line: u64,
    /// For each column, the index of its cell.
    pub(crate) places: Vec<usize>,
    /// For each cell, its heading in the file.
    pub(crate) headings: Vec<String>,
    /// Headings that match no column.
    pub(crate) left_out: Vec<String>,
    /// The units that the headings state.
    pub(crate) scales: Scales,
    /// In a header of two rows, the upper headings of the columns that are read.
    pub(crate) groups: Vec<String>,
    /// The text of each row above the header, by line.
    pub(crate) texts: BTreeMap<u64, String>,
    /// The index of the cell that has the date, if a timestamp's own cell has only a time.
    pub(crate) date: Option<usize>,
    /// The rows above the header.
    pub(crate) titles: Vec<TextRow>,
}

/// An accepted heading.
pub(crate) struct Name {
    /// The heading in normalized form.
    pub(crate) key: String,
    pub(crate) column: usize,
    /// Whether the heading includes the unit in which the column is read.
    pub(crate) has_unit: bool,
}

/// Searches for the header row by row.
pub(crate) struct Search {
    /// Whether the last row had a heading for every required column, even if it was refused.
    pub(crate) has_all_columns: bool,
    /// The separator at which the current row of a text file was split.
    pub(crate) separator: u8,
    pub(crate) columns: &'static [Column],
    pub(crate) dialect: Option<Rc<Dialect>>,
    pub(crate) options: Options,
    fault_limit: usize,
    pub(crate) names: Vec<Name>,
    /// The sheet being searched.
    sheet: Option<String>,
    rows: usize,
    /// The best candidate for the header so far: the number of column names that the row matches,
    /// and the error that lists the row's missing columns.
    nearest: Option<(usize, Fault)>,
    /// The text of each row so far, by line.
    texts: BTreeMap<u64, String>,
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
                let ending = column.name.rsplit_once('_').filter(|_| name == key(column.name));
                let has_unit = ending.is_some_and(|(_, unit)| Unit::parse(unit).is_some());
                units.map(move |unit| Name {
                    key: key(&format!("{name}{unit}")),
                    column: place,
                    has_unit: has_unit || !unit.is_empty(),
                })
            })
        });
        let names = names.collect();
        Self {
            has_all_columns: false,
            separator: 0,
            columns,
            dialect,
            names,
            sheet: None,
            rows: 0,
            nearest: None,
            options: Options::default(),
            fault_limit: 1,
            texts: BTreeMap::new(),
            above: Vec::new(),
        }
    }

    /// Sets the options, and the number of faults after which reading stops.
    pub(crate) fn with(self, options: Options, fault_limit: usize) -> Self {
        Self { options, fault_limit, ..self }
    }

    /// Returns a new search for the same header.
    pub(crate) fn restarted(&self) -> Self {
        Self::in_dialect(self.columns, self.dialect.clone()).with(self.options, self.fault_limit)
    }

    /// Returns the context of the rows below the header that this search found.
    pub(crate) fn head(&self, header: Header, commas: Commas, days: Option<DayCount>) -> Head {
        let (dialect, sheet) = (self.dialect.clone(), self.sheet.clone());
        let Self { columns, options, fault_limit, .. } = *self;
        Head { columns, dialect, header, sheet, commas, days, options, fault_limit }
    }

    fn key(&self, heading: &str) -> String {
        self.dialect.as_ref().map_or_else(|| key(heading), |dialect| dialect.key(heading))
    }

    /// Joins the names of the required columns for whose indexes `is_absent` holds.
    fn required(&self, is_absent: impl Fn(usize) -> bool) -> String {
        let absent = self.columns.iter().enumerate().filter(|(index, _)| is_absent(*index));
        let absent = absent.map(|(_, column)| column);
        let Some(dialect) = &self.dialect else { return names(absent, self.options.is_chinese) };
        let absent: Vec<&str> = absent.map(|column| column.name).collect();
        let groups = dialect.required.iter();
        let lacking = groups.filter(|group| group.iter().all(|name| absent.contains(name)));
        lacking.map(|group| group.join("/")).collect::<Vec<_>>().join(",")
    }

    /// Advances to the next row. Returns `false` once the search has passed `ROWS_ABOVE` rows.
    pub(crate) fn goes_on(&mut self) -> bool {
        self.rows += 1;
        self.rows <= ROWS_ABOVE
    }

    /// Restarts the search at the first row of a sheet.
    pub(crate) fn begin(&mut self, sheet: &str) {
        (self.rows, self.sheet) = (0, Some(sheet.to_owned()));
        self.texts.clear();
        self.above.clear();
    }

    fn fault(&self, problem: Problem, line: u64) -> Fault {
        Fault::in_line(problem, line).in_sheet(self.sheet.as_ref())
    }

    /// Stores the text of a line above the header, which need not be a well-formed row.
    pub(crate) fn record_title(&mut self, text: &str, line: u64) {
        self.texts.insert(line, text.to_owned());
    }

    pub(crate) fn name(&self, heading: &str) -> Option<&Name> {
        let heading = self.key(heading);
        self.names.iter().find(|name| name.key == heading)
    }

    /// Returns the column that a heading names.
    pub(crate) fn column(&self, heading: &str) -> Option<&'static Column> {
        self.name(heading).map(|name| &self.columns[name.column])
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
        let headings = headings(record);
        let matches = self.match_headings(&headings);
        let (found, missing) = (matches.places.iter().flatten().count(), self.missing(&matches));
        self.has_all_columns = missing.is_empty();
        if let Some(upper) = self.upper_row(record, &matches)
            && let Some(mut header) = self.stacked(&upper.cells, record, &matches.places)?
        {
            header.texts.remove(&upper.line);
            return Ok(Some(header));
        }
        // Report duplicate headings only if the row matches at least two columns. A title above the
        // header may contain a single column name.
        if missing.is_empty() || (found > 1 && matches.twice.is_some()) {
            return self.header(headings, matches, record.line).map(Some);
        }
        if found > 0 && self.nearest.as_ref().is_none_or(|(most, _)| found > *most) {
            // The usual advice, to correct the heading, would import another year's figures.
            let problem =
                match headings.iter().any(|it| review::names_other_period(it, self.options)) {
                    true => Problem::Unusable {
                        why: "a heading names another year than the year of this import".to_owned(),
                        remedy:
                            "use the file for the right year, with the headings of the template"
                                .to_owned(),
                    },
                    false => Problem::MissingColumns { missing, expected: self.required(|_| true) },
                };
            let fault = self.fault(problem, record.line).finding(&headings.join(", "));
            self.nearest = Some((found, fault));
        }
        self.texts.entry(record.line).or_insert_with(|| record.joined());
        self.above.push((self.separator, TextRow::of(record)));
        Ok(None)
    }

    fn missing(&self, matches: &Matches) -> String {
        self.required(|column| matches.places[column].is_none())
    }

    /// Returns the previous row if it may be the upper row of a header. It must name a column
    /// above an empty or merged cell. A title has a colon, as in 企业名称：.
    fn upper_row(&self, lower: &Record, matches: &Matches) -> Option<&TextRow> {
        let (_, upper) = self.above.iter().rfind(|(separator, _)| *separator == self.separator)?;
        let is_shared = |(place, cell): (usize, &String)| {
            ["", cell].contains(&lower.cell(place))
                && !cell.trim_end().ends_with([':', '：'])
                && (self.name(cell).is_some() || self.split(cell).is_some())
        };
        let has_names =
            matches.places.iter().any(Option::is_some) || !lower.cells().any(likeness::is_value);
        (has_names && upper.cells.iter().enumerate().any(is_shared)).then_some(upper)
    }

    /// Returns the header of two rows, if it has all required columns and all `known` columns.
    fn stacked(
        &self,
        upper: &[String],
        lower: &Record,
        known: &[Option<usize>],
    ) -> Result<Option<Header>, Fault> {
        let (headings, groups) = self.stack(upper, &headings(lower));
        let matches = self.match_headings(&headings);
        let is_lost =
            known.iter().zip(&matches.places).any(|(old, new)| old.is_some() && new.is_none());
        if self.dialect.is_some() || is_lost || !self.missing(&matches).is_empty() {
            return Ok(None);
        }
        let groups = matches.places.iter().flatten().map(|place| groups[*place].clone()).collect();
        Ok(Some(Header { groups, ..self.header(headings, matches, lower.line)? }))
    }

    /// Joins a header with the row below it, if that row has further headings.
    pub(crate) fn extend(head: &Head, lower: &Record) -> Result<Option<Head>, Fault> {
        let is_few = lower.cells().filter(|cell| !cell.trim().is_empty()).count() < 2;
        let is_other =
            is_few || head.is_row_of_units(lower) || footer::is_footer(head, lower, false);
        if is_other || footer::has_values(head, lower) {
            return Ok(None);
        }
        let search = Self::in_dialect(head.columns, head.dialect.clone());
        let (sheet, texts) = (head.sheet.clone(), head.header.texts.clone());
        let search = Self { sheet, texts, options: head.options, ..search };
        let known: Vec<_> =
            head.header.places.iter().map(|at| (*at != ABSENT).then_some(*at)).collect();
        let header = search.stacked(&head.header.headings, lower, &known)?;
        if header.is_none() && !lower.cells().any(totals::is_label) {
            check_undivided(head, lower)?;
        }
        Ok(header.map(|header| Head { header, ..head.clone() }))
    }

    fn header(&self, headings: Vec<String>, matches: Matches, line: u64) -> Result<Header, Fault> {
        let Matches { places, scales, twice, other_unit } = matches;
        if let Some((first, second)) = twice {
            let [first, second] = [first, second].map(|place| headings[place].clone());
            return Err(self.fault(Problem::SameMeaning { first, second }, line));
        }
        if let Some(place) = other_unit {
            return Err(self.fault(Problem::HeadingUnit, line).finding(&headings[place]));
        }
        let places: Vec<_> = places.into_iter().map(|place| place.unwrap_or(ABSENT)).collect();
        self.check_rows_above(&places)?;
        let unused = headings.iter().enumerate().filter(|(place, _)| !places.contains(place));
        let left_out = unused.map(|(_, name)| name.clone()).filter(|name| !key(name).is_empty());
        let (left_out, date) = (left_out.collect(), self.find_date(&headings));
        let above = self.above.iter().filter(|(separator, _)| *separator == self.separator);
        let (titles, mut texts) = (above.map(|(_, row)| row.clone()).collect(), self.texts.clone());
        texts.remove(&line);
        Ok(Header {
            line,
            places,
            headings,
            left_out,
            scales,
            groups: Vec::new(),
            texts,
            date,
            titles,
        })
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

/// Refuses a second header row that divides a column of amounts, as 上年 and 本年 do. The advice for
/// an incomplete row, to delete it, would leave the first part under the column's heading.
fn check_undivided(head: &Head, lower: &Record) -> Result<(), Fault> {
    let headings = &head.header.headings;
    let is_divided = |place: &usize| {
        headings.get(place + 1).is_none_or(|next| next.is_empty() || *next == headings[*place])
            && [*place, place + 1].iter().all(|at| !lower.cell(*at).is_empty())
    };
    let is_first_empty = ["", &headings[0]].contains(&lower.cell(0));
    let mut places = head.amount_columns().map(|column| head.header.places[column]);
    let Some(place) = places.find(is_divided).filter(|_| is_first_empty) else { return Ok(()) };
    let problem = Problem::Unusable {
        why: "this heading spans several columns, and none of them is a total".to_owned(),
        remedy: "keep only the column that must be imported, under a header of one row".to_owned(),
    };
    Err(head.in_row(lower, problem).finding(&headings[place]))
}

fn headings(record: &Record) -> Vec<String> {
    record.cells().map(|cell| shortened(cell.trim_matches(is_blank))).collect()
}

/// Joins the names of the required columns.
fn names<'c>(columns: impl IntoIterator<Item = &'c Column>, is_chinese: bool) -> String {
    let columns = columns.into_iter().filter(|column| !column.may_be_absent);
    columns.map(|column| column.heading(is_chinese)).collect::<Vec<_>>().join(",")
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
    fn an_inconvertible_column_is_refused_unless_the_file_also_has_the_right_unit() {
        for heading in ["金额（万吨）", "金额/分", "金额（美元）", "sum_yuan (million USD)"]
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
