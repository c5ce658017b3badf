//! Maps the rejection of a chunk (a batch of submitted trades) to a line of the trade file, and
//! explains how to resume.

use std::ops::Range;

use registry_client::proto::Trade;
use registry_client::workflow::WorkflowError;
use registry_client::{ClientError, RejectedError};
use registry_presentation::say;
use registry_support::errors::Place;
use registry_support::table_file::Rows;
use registry_tables::Lines;

/// Records how a trade file is split into chunks (batches), so that a rejected chunk can be traced
/// to a line of the file.
pub(crate) struct Cut {
    file: String,
    lines: Lines,
    /// The trade numbers, in the order of the file.
    trade_numbers: Vec<u64>,
    chunk_trades: usize,
    first_chunk: u32,
}

impl Cut {
    pub(crate) fn new(trades: &Rows<Trade>, chunk_trades: u32, first_chunk: u32) -> Self {
        Self {
            file: trades.file.clone(),
            lines: trades.lines.clone(),
            trade_numbers: trades.rows.iter().map(|trade| trade.trade_number).collect(),
            chunk_trades: chunk_trades as usize,
            first_chunk,
        }
    }

    /// Adds the line of the file to the error, if the error names a trade.
    pub(crate) fn explain(&self, error: anyhow::Error) -> anyhow::Error {
        let cause = match error.downcast_ref::<WorkflowError>() {
            Some(WorkflowError::Call { cause, .. }) => Some(cause),
            _ => error.downcast_ref::<ClientError>(),
        };
        let place = match cause {
            Some(ClientError::Rejected(rejected)) => self.place(rejected),
            _ => None,
        };
        match place {
            Some(place) => error.context(Place(place)),
            None => error,
        }
    }

    /// Returns the rows of the chunk that conflicts with a chunk that the day already has.
    pub(crate) fn rows_of_conflict(&self, refused: &ClientError) -> Option<Range<usize>> {
        let ClientError::Rejected(rejected) = refused else { return None };
        let first = self.first_row(rejected).filter(|_| rejected.reason == "CHUNK_CONFLICT")?;
        let end = first.saturating_add(self.chunk_trades).min(self.trade_numbers.len());
        Some(first..end)
    }

    /// Returns the index of the first row of the rejected chunk.
    fn first_row(&self, rejected: &RejectedError) -> Option<usize> {
        let chunk: u32 = rejected.metadata.get("chunk_number")?.parse().ok()?;
        let before = usize::try_from(chunk.checked_sub(self.first_chunk)?).ok()?;
        before.checked_mul(self.chunk_trades)
    }

    /// Describes the rejected line and how to resume.
    ///
    /// Chunks are accepted in order, so all earlier chunks were accepted. Resubmitting them is
    /// safe: the registry compares them with the stored chunks and records no trade twice.
    fn place(&self, rejected: &RejectedError) -> Option<String> {
        let (index, _) = rejected.field.strip_prefix("chunk.trades[")?.split_once(']')?;
        let index: usize = index.parse().ok()?;
        let first = self.first_row(rejected)?;
        let row = first.checked_add(index)?;
        let (number, line, file) = (self.trade_numbers.get(row)?, self.lines.of(row)?, &self.file);
        let place = say!("line {line} of {file}, trade number {number}");
        Some(match self.lines.of(first).filter(|_| first > 0) {
            Some(begin) => say!(
                "{place}; the trades above line {begin} are accepted: correct the rejected \
                 trade and submit the whole file again, with the same flags but a different \
                 --run; no trade is recorded twice"
            ),
            None => place,
        })
    }
}

/// Describes the location of a trade in its file.
pub(crate) fn place_of_trade(file: &Rows<Trade>, row: usize) -> Option<String> {
    let (line, number) = (file.lines.of(row)?, file.rows.get(row)?.trade_number);
    Some(say!("line {line} of {}, trade number {number}", file.file))
}

#[cfg(test)]
mod tests {
    use registry_market_files::load::wire_day_trade;
    use registry_market_files::sample::read_trade_table;

    use super::*;

    fn rejected(field: &str, chunk_number: &str) -> ClientError {
        ClientError::Rejected(Box::new(RejectedError {
            reason: "PRICE_LIMIT".to_owned(),
            field: field.to_owned(),
            message: "outside".to_owned(),
            code: tonic::Code::FailedPrecondition,
            metadata: [("chunk_number".to_owned(), chunk_number.to_owned())].into(),
        }))
    }

    /// Builds a file of trades 101 to 109, with a title line and a blank line before every third
    /// trade.
    fn file(line_end: &str) -> String {
        let mut lines = vec![
            "成交记录,,,,,,,,,".to_owned(),
            "trade_number,kind,instrument,buyer_account,seller_account,buyer_bank,seller_bank,\
             quantity_tco2e,price_yuan,traded_at"
                .to_owned(),
        ];
        for number in 101..=109 {
            if number % 3 == 0 {
                lines.push(String::new());
            }
            lines.push(format!("{number},listed,CCER,1,2,102,103,5,40,2021-12-16 9:30"));
        }
        lines.join(line_end)
    }

    #[test]
    fn the_line_follows_from_chunk_and_place_in_every_form() {
        for line_end in ["\n", "\r\n", "\r"] {
            let file = file(line_end);
            let table = read_trade_table(file.as_bytes()).expect("trades");
            let rows = Rows {
                rows: table.rows.iter().map(wire_day_trade).collect(),
                lines: table.lines,
                file: "day.csv".to_owned(),
                notes: Vec::new(),
            };
            let cut = Cut::new(&rows, 4, 3);
            let line_of = |number: u64| {
                let lines: Vec<&str> = file.split(line_end).collect();
                let begins = |line: &&str| line.starts_with(&number.to_string());
                lines.iter().position(begins).expect("a line") + 1
            };
            let told = |field, chunk| format!("{:#}", cut.explain(rejected(field, chunk).into()));
            let first = told("chunk.trades[1].price_yuan", "3");
            let expected = format!("line {} of day.csv, trade number 102: PRICE", line_of(102));
            assert!(first.starts_with(&expected), "{first}");
            let second = told("chunk.trades[1].price_yuan", "4");
            let expected = format!(
                "line {} of day.csv, trade number 106; the trades above line {} are accepted",
                line_of(106),
                line_of(105)
            );
            assert!(second.starts_with(&expected), "{second}");
        }
    }

    #[test]
    fn a_rejection_that_names_no_trade_has_no_line() {
        let cut = Cut {
            file: "day.csv".to_owned(),
            lines: Lines::default(),
            trade_numbers: (101..=109).collect(),
            chunk_trades: 4,
            first_chunk: 3,
        };
        for (field, chunk) in
            [("chunk", "4"), ("chunk.trades[3]", "5"), ("chunk.trades[0]", "2"), ("date", "x")]
        {
            let error = cut.explain(rejected(field, chunk).into());
            assert_eq!(registry_command_context::exit::code(&error), 3);
            assert!(!error.to_string().contains("line"), "{error}");
        }
    }
}
