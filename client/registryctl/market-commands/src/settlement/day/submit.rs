//! `day submit`: streams the exchange's trades in chunks.

use std::path::PathBuf;

use anyhow::{Error, Result};
use clap::Args;
use registry_client::proto::{Consistency, Day, DayState, GetDayRequest, Trade};
use registry_client::{ClientError, SubmitOptions};
use registry_command_context::global::Global;
use registry_command_context::{files, progress};
use registry_presentation::output::{Page, Record};
use registry_support::date;
use registry_support::errors::Advice;
use registry_support::table_file::Rows;
use registry_tables::Lines;

use super::compare::{Differences, Part};
use super::dates::{of_another_day, require_day};
use super::look::{self, RejectionDetails};
use crate::dry_run;
use crate::row::{Cut, place_of_trade};

#[derive(Debug, Args)]
pub struct Submit {
    /// Settlement day, YYYY-MM-DD.
    #[arg(long)]
    date: date::Day,
    /// File of the trades, CSV or xlsx, with the registry's account numbers.
    ///
    /// Columns: trade_number, kind (listed, block or auction), instrument, buyer_account,
    /// seller_account, buyer_bank, seller_bank, quantity_tco2e, price_yuan, traded_at (such as
    /// 2021-12-16T09:30:00.000+08:00).
    #[arg(long)]
    trades: PathBuf,
    /// Trades per request, 1 to 8192. Each request is accepted or rejected as a whole.
    #[arg(long, default_value_t = 4096, value_parser = clap::value_parser!(u32).range(1..=8192))]
    chunk_trades: u32,
    /// Maximum number of requests in flight.
    #[arg(long, default_value_t = 8)]
    in_flight: usize,
    /// Number of the first chunk (batch of trades) to send. To add trades to a day that already has
    /// some, give the `chunk count` from `day show` plus 1.
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..))]
    first_chunk: u32,
    /// Send only the trades whose numbers the registry does not have, after the day's last chunk.
    /// Use it to add omitted trades to an open or disputed day. After an interruption, repeat the
    /// command without --run.
    #[arg(long, conflicts_with_all = ["first_chunk", "run"])]
    only_missing: bool,
    /// Name of this run. After an interruption, repeat the command with the same name, file and
    /// --chunk-trades: no trade is accepted twice.
    ///
    /// Default: a random name, which is printed if an error occurs.
    #[arg(long, default_value = "")]
    run: String,
    /// Only show how the file is parsed; nothing is sent.
    #[arg(long)]
    dry_run: bool,
}

impl Submit {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let trades = files::wire_trade_table(&self.trades, &self.date)?;
        if self.dry_run {
            return dry_run::trades(&trades, &self.date);
        }
        // Accepted chunks cannot be withdrawn, so check the date of every row before sending the
        // first chunk.
        self.require_day(&trades)?;
        let (trades, first_chunk) = match self.only_missing {
            true => self.missing(global, trades).await?,
            false => (trades, self.first_chunk),
        };
        let options =
            SubmitOptions { run: self.run.clone(), in_flight: self.in_flight, first_chunk };
        let cut = Cut::new(&trades, self.chunk_trades, first_chunk);
        let bar = progress::bar("submit");
        bar.set_length(trades.rows.len() as u64);
        let chunks = trades.rows.chunks(self.chunk_trades as usize).map(<[Trade]>::to_vec);
        let exchange = global.exchange()?;
        let sent = exchange
            .submit_trades(&self.date, chunks, &options, |reply| {
                bar.set_position(reply.trades_accepted);
            })
            .await;
        let report = match sent {
            Ok(report) => report,
            Err(refused) => return Err(self.explained(global, &trades, &cut, refused).await),
        };
        bar.finish();
        let record =
            Record::default().with("date", self.date.as_str()).with("chunks", report.chunks);
        let record = match self.only_missing {
            true => record.with("trades_added", trades.rows.len()),
            false => record.with("trades_accepted", report.trades_accepted),
        };
        Ok(Page::default().one(record.with("stream_resumptions", report.resumptions)))
    }

    async fn read_day(&self, global: &Global) -> Result<Day> {
        let consistency = Consistency::Linearizable.into();
        let request = GetDayRequest { date: self.date.to_string(), consistency };
        Ok(global.reads()?.get_day(request).await?.day.unwrap_or_default())
    }

    /// Returns the file's trades that the registry does not have, and the number of the next chunk.
    async fn missing(&self, global: &Global, file: Rows<Trade>) -> Result<(Rows<Trade>, u32)> {
        let day = self.read_day(global).await?;
        let (found, _) = look::compare(global, &self.date, &file.rows, Part::Whole).await?;
        let rows = found.missing.into_iter().map(|row| file.rows[row].clone()).collect();
        // The line numbers do not match the selected rows, so drop them.
        Ok((Rows { rows, lines: Lines::default(), ..file }, day.chunk_count.saturating_add(1)))
    }

    fn require_day(&self, trades: &Rows<Trade>) -> Result<()> {
        let field =
            |row| format!("chunk.trades[{}].traded_at_ms", row % self.chunk_trades as usize);
        require_day(trades, &self.date, field).map_err(|mut error| {
            let row = of_another_day(&trades.rows, &self.date).map_or(0, |(row, _)| row);
            let chunk = row / self.chunk_trades as usize + self.first_chunk as usize;
            if let Some(ClientError::Rejected(rejected)) = error.downcast_mut() {
                rejected.metadata.insert("chunk_number".to_owned(), chunk.to_string());
            }
            error
        })
    }

    /// Adds the affected row of the file, or the next step for a closed day, to a rejection.
    async fn explained(
        &self,
        global: &Global,
        trades: &Rows<Trade>,
        cut: &Cut,
        refused: ClientError,
    ) -> Error {
        if self.only_missing
            && matches!(&refused, ClientError::Rejected(it) if it.reason == "DAY_CLOSED")
            && let Ok(day) = self.read_day(global).await
            && let Some(advice) = advice_for_closed_day(day.state())
        {
            return Error::new(refused).context(Advice(advice.to_owned()));
        }
        let Some(rows) = cut.rows_of_conflict(&refused) else {
            return cut.explain(refused.into());
        };
        match look::compare(global, &self.date, &trades.rows, Part::Stream).await {
            Ok((found, _)) => self.conflict(trades, rows.start, rows.end, &found).beside(refused),
            // Report the original rejection, not the failure of the comparison.
            Err(_) => refused.into(),
        }
    }

    /// Explains a conflict between the rows `first..end` and the chunk that the registry has
    /// already accepted under the same number.
    fn conflict(
        &self,
        trades: &Rows<Trade>,
        first: usize,
        end: usize,
        found: &Differences,
    ) -> RejectionDetails {
        let in_chunk = |row: Option<usize>| row.is_some_and(|row| (first..end).contains(&row));
        match found.first.iter().find(|difference| in_chunk(difference.row)) {
            Some(difference) => RejectionDetails {
                told: difference.told(),
                place: difference.place(trades),
                advice: "the registry has accepted a different file for this day: continue with \
                     that file. To add the trades that the registry does not have, repeat the \
                     command with --only-missing"
                    .to_owned(),
            },
            None => RejectionDetails {
                told: "the registry has already accepted these trades, but in different chunks or \
                     in a different order"
                    .to_owned(),
                place: place_of_trade(trades, first),
                advice:
                    "repeat the command with the same file and --chunk-trades as the first time"
                        .to_owned(),
            },
        }
    }
}

/// Returns the step after which a day in this state accepts omitted trades, if there is such a step.
fn advice_for_closed_day(state: DayState) -> Option<&'static str> {
    match state {
        DayState::Closed | DayState::Cleared => Some(
            "the day must be disputed first. Once it is cleared, run `day confirm --dispute` with \
             this file, then repeat this command",
        ),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;
    use registry_command_context::exit;
    use registry_support::errors::Place;

    use super::*;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        submit: Submit,
    }

    #[test]
    fn what_was_not_sent_is_not_said_to_be_taken() {
        let words = "submit --date 2021-12-16 --trades day.csv --chunk-trades 2";
        let submit = Line::try_parse_from(words.split(' ')).expect("flags").submit;
        let trade = |trade_number| {
            let traded_at_ms = 1_639_620_000_000 + if trade_number == 105 { 86_400_000 } else { 0 };
            Trade { trade_number, traded_at_ms, ..Default::default() }
        };
        let trades = Rows::below_a_header((101..=105).map(trade).collect(), "day.csv");
        let error = submit.require_day(&trades).expect_err("another day");
        let place = error.downcast_ref::<Place>().expect("a place");
        assert_eq!(place.0, "line 6 of day.csv, trade number 105");
        let advice = error.downcast_ref::<Advice>().expect("advice");
        assert!(advice.0.starts_with("nothing was sent"), "{advice}");
        assert_eq!(exit::code(&error), exit::REJECTED);
    }
}
