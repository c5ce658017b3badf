//! Reads a file of published figures, and keeps each row's line number for error messages.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use anyhow::{Context as _, anyhow, ensure};
use registry_market_files::sample::{
    AuctionFigures, DayFigures, PublishedDay, read_published_days,
};

/// The published figures of one instrument on one day.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Row {
    pub(crate) instrument: String,
    pub(crate) figures: DayFigures,
    pub(super) auctions: AuctionFigures,
    pub(super) line: u64,
}

impl Row {
    pub(crate) fn day(&self) -> PublishedDay {
        PublishedDay::new(&self.instrument, self.figures.clone()).with_auctions(self.auctions)
    }
}

#[derive(Debug)]
pub(super) struct Published {
    /// The file's name for messages. For a workbook, it includes the sheet's name.
    file: String,
    /// The rows, sorted by date and then by instrument.
    pub(super) rows: Vec<Row>,
    /// Notes for the user about the file.
    pub(super) notes: Vec<String>,
}

impl Published {
    pub(super) fn open(path: &Path) -> anyhow::Result<Self> {
        let file = File::open(path).with_context(|| format!("cannot read {}", path.display()))?;
        Self::read(&path.display().to_string(), file)
    }

    pub(super) fn read(name: &str, input: impl Read) -> anyhow::Result<Self> {
        let named = |sheet: &Option<String>| match sheet {
            Some(sheet) => format!("{name}, sheet {sheet}"),
            None => name.to_owned(),
        };
        let table = read_published_days(input)
            .map_err(|fault| anyhow!("{}: {}", named(&fault.place.sheet), fault.in_full()))?;
        let file = named(&table.sheet);
        ensure!(
            !table.rows.is_empty(),
            "{file}: there is no row below the header; check that this is the right file"
        );
        let rows = table.rows.into_iter().enumerate().map(|(place, day)| Row {
            instrument: day.instrument,
            figures: day.figures,
            auctions: day.auctions,
            line: table.lines.of(place).unwrap_or_default(),
        });
        let mut rows: Vec<Row> = rows.collect();
        rows.sort_by_key(|row| (row.figures.date, row.instrument.clone()));
        let notes = table.notes.iter().map(|note| format!("{file}: {note}")).collect();
        Ok(Self { file, rows, notes })
    }

    /// Returns the row with the highest volume. If `day` is given, considers only the rows of that
    /// day.
    pub(super) fn busiest(&self, day: Option<&str>) -> anyhow::Result<&Row> {
        let is_meant = |row: &&Row| day.is_none_or(|day| row.figures.date.to_string() == day);
        let tonnes = |row: &&Row| {
            row.figures.listed_quantity_tco2e
                + row.figures.block_quantity_tco2e
                + row.auctions.quantity_tco2e
        };
        self.rows.iter().filter(is_meant).max_by_key(tonnes).with_context(|| {
            let (day, file) = (day.unwrap_or_default(), &self.file);
            format!(
                "there are no figures for {day} in {file}; set --day to a date in that file, as \
                 YYYY-MM-DD"
            )
        })
    }

    pub(super) fn refuse(
        &self,
        row: &Row,
        column: &str,
        cause: &str,
        remedy: &str,
    ) -> anyhow::Error {
        anyhow!("{}: line {}, column {column}: {cause}; {remedy}", self.file, row.line)
    }
}
