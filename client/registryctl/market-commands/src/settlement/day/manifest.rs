//! `day manifest`: the exchange declares that it has sent all of a day's trades.
//!
//! The file's date, trade count and totals are compared with the day's before anything is sent. If
//! only the hash differs, the registry rejects the manifest, which changes nothing. So the command
//! reads all trades of a large day only when something is wrong.

use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use registry_client::amount::format_fen;
use registry_client::formats::TradesHasher;
use registry_client::proto::{
    self, Consistency, DayState, GetDayRequest, SubmitManifestRequest, Trade,
};
use registry_client::{ClientError, RejectedError};
use registry_command_context::files;
use registry_command_context::global::Global;
use registry_presentation::output::Page;
use registry_presentation::say;
use registry_support::date::Day;
use registry_support::table_file::Rows;
use registry_tables::Lines;

use super::compare::{Differences, Kind, Part};
use super::dates::of_another_day;
use super::look::{self, RejectionDetails};
use super::sums::Sums;
use super::view;
use crate::row::place_of_trade;

#[derive(Debug, Args)]
pub struct Manifest {
    /// Settlement day, YYYY-MM-DD.
    #[arg(long)]
    date: Day,
    /// File of all trades that were sent with `day submit`, CSV or xlsx, in the order in which they
    /// were sent. Leave out trades that were sent with `day settle`.
    #[arg(long)]
    trades: PathBuf,
    /// Accept a file whose trades are in any order, by sorting them into the order in which the
    /// registry accepted them. The registry's order decides which trades are delivered first if
    /// allowances or money are short.
    #[arg(long)]
    any_order: bool,
}

impl Manifest {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let mut trades = files::wire_trade_table(&self.trades, &self.date)?;
        if self.any_order {
            trades = self.in_order_of_day(global, trades).await?;
        }
        let request = self.request(global, &trades.rows)?;
        self.look(global, &trades, &request).await?;
        match global.exchange()?.submit_manifest(request).await {
            Err(refused) if refused.is_rejected_with("MANIFEST_MISMATCH") => {
                match self.explained(global, &trades).await {
                    Some(explained) => Err(explained.beside(refused)),
                    None => Err(refused.into()),
                }
            }
            sent => Ok(view::day_page(&sent?)),
        }
    }

    /// Compares the file with the registry's trades before the manifest is sent, and fails if they
    /// differ.
    async fn look(
        &self,
        global: &Global,
        trades: &Rows<Trade>,
        manifest: &SubmitManifestRequest,
    ) -> Result<()> {
        let consistency = Consistency::Linearizable.into();
        let request = GetDayRequest { date: self.date.to_string(), consistency };
        let day = match global.reads()?.get_day(request).await {
            Ok(reply) => reply.day.unwrap_or_default(),
            // Send anyway: the registry gives the reason, and a repeated request must get its
            // stored response.
            Err(ClientError::Rejected(_) | ClientError::Denied { .. }) => return Ok(()),
            Err(error) => return Err(error.into()),
        };
        let other_day = self.of_another_day(trades);
        let waits = matches!(day.state(), DayState::Open | DayState::Disputed);
        if !waits || (other_day.is_none() && has_totals(&day, manifest)) {
            return Ok(());
        }
        // Compare trade by trade. The day's totals include trades that were settled immediately,
        // which the manifest omits, so different totals alone do not prove a mismatch.
        let (found, stream) = look::compare(global, &self.date, &trades.rows, Part::Stream).await?;
        match other_day.or_else(|| explain(trades, &found)) {
            Some(explained) => {
                Err(explained.beside(mismatch_rejection(&Sums::of(&trades.rows), &stream)))
            }
            None => Ok(()),
        }
    }

    fn request(&self, global: &Global, trades: &[Trade]) -> Result<SubmitManifestRequest> {
        let mut hasher = TradesHasher::new(&self.date)?;
        for trade in trades {
            hasher.add(trade)?;
        }
        let totals = hasher.totals();
        Ok(SubmitManifestRequest {
            request_id: global.write_id(),
            date: self.date.to_string(),
            trade_count: totals.trade_count,
            quantity_tco2e: totals.quantity_tco2e,
            amount_yuan: format_fen(totals.amount_fen),
            trades_sha256: hasher.finish().to_vec().into(),
        })
    }

    /// Sorts the file's trades into the day's order of acceptance. If the trades themselves differ,
    /// returns them unchanged, and the manifest is rejected later.
    async fn in_order_of_day(&self, global: &Global, trades: Rows<Trade>) -> Result<Rows<Trade>> {
        let (found, _) = look::compare(global, &self.date, &trades.rows, Part::Stream).await?;
        let Some(order) = found.other_order.filter(|_| found.count == 0) else { return Ok(trades) };
        let rows = order.into_iter().map(|row| trades.rows[row].clone()).collect();
        // The line numbers do not match the reordered rows, so drop them.
        Ok(Rows { rows, lines: Lines::default(), ..trades })
    }

    fn of_another_day(&self, trades: &Rows<Trade>) -> Option<RejectionDetails> {
        let date = &self.date;
        let (row, moment) = of_another_day(&trades.rows, date)?;
        Some(RejectionDetails {
            told: say!("the file contains a trade that was not made on {date}: traded at {moment}"),
            place: place_of_trade(trades, row),
            advice: "give this day's file, or set --date to the date of the file".to_owned(),
        })
    }

    /// Finds the cause of a `MANIFEST_MISMATCH`. Returns `None` if the day's trades cannot be read.
    async fn explained(&self, global: &Global, trades: &Rows<Trade>) -> Option<RejectionDetails> {
        let (found, _) =
            look::compare(global, &self.date, &trades.rows, Part::Stream).await.ok()?;
        explain(trades, &found)
    }
}

fn has_totals(day: &proto::Day, manifest: &SubmitManifestRequest) -> bool {
    (day.trade_count, day.quantity_tco2e, &day.amount_yuan)
        == (manifest.trade_count, manifest.quantity_tco2e, &manifest.amount_yuan)
}

/// Builds the rejection that a node would return, because scripts depend on its reason code and
/// field.
fn mismatch_rejection(file: &Sums, stream: &Sums) -> ClientError {
    let (own, of_day) = (file.totals(), stream.totals());
    let other = own.into_iter().zip(of_day).find(|(own, of_day)| own != of_day);
    let (field, message) = match other {
        Some(((field, in_file), (_, in_day))) => (
            field,
            say!("nothing was sent: {field} is {in_file} in the file and {in_day} in the registry"),
        ),
        None => ("trades_sha256", "nothing was sent".to_owned()),
    };
    ClientError::Rejected(Box::new(RejectedError {
        reason: "MANIFEST_MISMATCH".to_owned(),
        field: field.to_owned(),
        message,
        code: tonic::Code::FailedPrecondition,
        metadata: Default::default(),
    }))
}

fn explain(file: &Rows<Trade>, found: &Differences) -> Option<RejectionDetails> {
    let Some(first) = found.first.first() else {
        return reordered(file, found.other_order.as_ref()?);
    };
    let place = first.place(file);
    if found.day_has_only_the_beginning {
        let (taken, all) = (file.rows.len() - found.count, file.rows.len());
        return Some(RejectionDetails {
            told: say!(
                "the registry has accepted only the first {taken} of the file's {all} trades"
            ),
            place,
            advice:
                "send the remaining trades first: run `day submit --only-missing` with this file; \
                 no trade is accepted twice"
                    .to_owned(),
        });
    }
    let advice = match &first.kind {
        Kind::SettledAtOnce => {
            "leave out the trades that were settled immediately: they belong in the file for \
             `day confirm`, but not in the file for `day manifest`"
        }
        Kind::Voided => {
            "remove the voided trade from the file; if it was voided by mistake, give it a new \
             trade number, and add it with `day submit --only-missing`"
        }
        Kind::OnlyInFile => {
            "if the file is wrong, correct it; if the trade was never sent, add it with `day \
             submit --only-missing`"
        }
        _ => {
            "if the file is wrong, correct it; if the registry's trade is wrong, replace it \
             with `day amend`"
        }
    };
    Some(RejectionDetails { told: first.told(), place, advice: advice.to_owned() })
}

fn reordered(file: &Rows<Trade>, order: &[usize]) -> Option<RejectionDetails> {
    let at = order.iter().enumerate().position(|(place, row)| place != *row)?;
    let (own, of_day) = (file.rows[at].trade_number, file.rows[order[at]].trade_number);
    Some(RejectionDetails {
        told: say!(
            "the file has the day's trades in a different order: it has trade {own} where the \
             registry has trade {of_day}"
        ),
        place: place_of_trade(file, at),
        advice: "use the same file that was submitted with `day submit`; if you have only this \
             file, repeat the command with --any-order"
            .to_owned(),
    })
}

#[cfg(test)]
mod tests {
    use registry_client::proto::{TradeRecord, TradeStatus};

    use super::super::compare::Comparison;
    use super::*;

    fn trade(trade_number: u64) -> Trade {
        Trade { trade_number, quantity_tco2e: 5, ..Default::default() }
    }

    /// Returns the explanation for a file and a day with these trades.
    fn told(file: &[u64], day: &[(u64, TradeStatus)]) -> RejectionDetails {
        let file: Vec<Trade> = file.iter().copied().map(trade).collect();
        let mut comparison = Comparison::new(&file, Part::Stream);
        for (number, status) in day {
            let (trade, status) = (Some(trade(*number)), (*status).into());
            comparison.take(&TradeRecord { trade, status, ..Default::default() });
        }
        let found = comparison.finish();
        explain(&Rows::below_a_header(file, "day.csv"), &found).expect("a difference")
    }

    #[test]
    fn another_order_is_named_where_it_begins_and_can_be_gone_on_with() {
        let taken = [1, 3, 2].map(|number| (number, TradeStatus::Accepted));
        let explained = told(&[1, 2, 3], &taken);
        assert!(
            explained.told.contains("trade 2 where the registry has trade 3"),
            "{}",
            explained.told
        );
        assert_eq!(explained.place.as_deref(), Some("line 3 of day.csv, trade number 2"));
        assert!(explained.advice.contains("--any-order"), "{}", explained.advice);
    }

    #[test]
    fn a_manifest_before_the_last_chunk_sends_people_to_submit_the_rest() {
        let taken = [1, 2].map(|number| (number, TradeStatus::Accepted));
        let explained = told(&[1, 2, 3], &taken);
        assert!(explained.told.contains("only the first 2 of the file's 3"), "{}", explained.told);
        assert!(explained.advice.contains("day submit --only-missing"), "{}", explained.advice);
    }

    #[test]
    fn trades_settled_at_once_are_to_be_left_out() {
        let day = [(1, TradeStatus::Accepted), (2, TradeStatus::Delivered)];
        let explained = told(&[1, 2], &day);
        assert!(explained.advice.contains("leave out"), "{}", explained.advice);
        let amended = told(&[1, 2], &[(1, TradeStatus::Accepted), (2, TradeStatus::Voided)]);
        assert!(amended.told.contains("trade 2 was voided"), "{}", amended.told);
    }
}
