//! `day run`: the exchange settles a whole day from its file.

use std::path::PathBuf;

use anyhow::{Error, Result};
use clap::Args;
use registry_client::ClientError;
use registry_client::proto::Trade;
use registry_command_context::files;
use registry_command_context::global::Global;
use registry_presentation::output::Page;
use registry_presentation::sentence;
use registry_support::date::Day;
use registry_support::errors::{Advice, Place};
use registry_support::table_file::Rows;

use super::compare::Part;
use super::dates::require_day;
use super::look::{self, RejectionDetails};
use super::view;
use crate::dry_run;
use crate::row::place_of_trade;

#[derive(Debug, Args)]
pub struct Run {
    /// Trading day, YYYY-MM-DD.
    #[arg(long)]
    date: Day,
    /// File of all the day's trades, in the same format as for `day submit`. Include the trades that
    /// were settled immediately.
    #[arg(long)]
    trades: PathBuf,
    /// Only show how the file is parsed; nothing is sent.
    #[arg(long)]
    dry_run: bool,
}

impl Run {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let trades = files::wire_trade_table(&self.trades, &self.date)?;
        require_day(&trades, &self.date, |row| format!("trades[{row}].traded_at_ms"))?;
        if self.dry_run {
            return dry_run::trades(&trades, &self.date);
        }
        let again = "run the same command again: no trade is settled twice";
        registry_command_context::interrupt::set_resume_advice(again.to_owned());
        let reply = match global.exchange()?.settle_day(&self.date, &trades.rows).await {
            Ok(reply) => reply,
            Err(error @ ClientError::Rejected(_)) => {
                return Err(self.explained(global, &trades, error).await);
            }
            Err(error) => return Err(Error::new(error).context(Advice(again.to_owned()))),
        };
        let (date, day) = (&self.date, reply.day.clone().unwrap_or_default());
        let (delivered, held, failed) = (day.delivered_count, day.held_count, day.failed_count);
        Ok(view::day_page(&reply).with_headline(match held {
            0 => sentence!("{date} is final: {delivered} trades delivered, {failed} failed"),
            _ => sentence!(
                "{delivered} trades delivered, {held} held: `day held` says why. The registry \
                 delivers each held trade when its top-up arrives, and then finalizes the day"
            ),
        }))
    }

    /// Adds the row of the file that caused a rejection.
    async fn explained(&self, global: &Global, trades: &Rows<Trade>, error: ClientError) -> Error {
        if error.is_rejected_with("MANIFEST_MISMATCH")
            && let Ok((found, _)) =
                look::compare(global, &self.date, &trades.rows, Part::Whole).await
            && let Some(first) = found.first.first()
        {
            let advice = "this command delivered nothing. Correct the file. If the registry's trade is wrong, use \
                          `day amend` before the delivery, or ask the officers for `day correct-trade` after it. This comparison ignores their corrections, so a corrected day needs no further run";
            let (told, place) = (first.told(), first.place(trades));
            return RejectionDetails { told, place, advice: advice.to_owned() }.beside(error);
        }
        let ClientError::Rejected(rejected) = &error else { return error.into() };
        let number = rejected.metadata.get("arg_trade").and_then(|it| it.parse().ok());
        let row = trades.rows.iter().rposition(|trade| Some(trade.trade_number) == number);
        match row.and_then(|row| place_of_trade(trades, row)) {
            Some(place) => Error::new(error).context(Place(place)),
            None => error.into(),
        }
    }
}
