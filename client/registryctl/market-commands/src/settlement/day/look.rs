//! Reads a day's trades, compares them with a file and explains the differences to the user.

use anyhow::Result;
use registry_client::ClientError;
use registry_client::proto::{Consistency, ListTradesRequest, Trade, TradeStatus};
use registry_command_context::exit::replace_message;
use registry_command_context::global::Global;
use registry_command_context::progress;
use registry_presentation::output::Record;
use registry_presentation::sentence;
use registry_support::errors::{Advice, Place};
use registry_support::table_file::Rows;
use serde_json::Value;

use super::compare::{Comparison, Difference, Differences, Kind, Part};
use super::sums::Sums;
use crate::row::place_of_trade;

const PAGE_SIZE: u32 = 1_000;

/// Compares a file with the registry's current trades of the day. Also returns the totals of the
/// registry's trades in the subset `part`.
pub(super) async fn compare(
    global: &Global,
    date: &str,
    file: &[Trade],
    part: Part,
) -> Result<(Differences, Sums)> {
    let reads = global.reads()?;
    let bar = progress::bar("compare");
    bar.set_length(file.len() as u64);
    let (mut comparison, mut sums) = (Comparison::new(file, part), Sums::default());
    let mut after_sequence = 0;
    loop {
        let request = ListTradesRequest {
            date: date.to_owned(),
            after_sequence,
            page_size: PAGE_SIZE,
            // The result decides whether a write is sent, so it must not be stale.
            consistency: Consistency::Linearizable.into(),
            ..Default::default()
        };
        let page = reads.list_trades(request).await?;
        for record in &page.trades {
            comparison.take(record);
            if part != Part::Stream || record.status() != TradeStatus::Delivered {
                sums.add_record(record);
            }
        }
        if page.next_after_sequence <= after_sequence {
            break;
        }
        after_sequence = page.next_after_sequence;
        bar.set_position(after_sequence);
    }
    bar.finish();
    Ok((comparison.finish(), sums))
}

impl Difference {
    /// Returns the position of the difference in the file, if it has a row.
    pub(super) fn place(&self, file: &Rows<Trade>) -> Option<String> {
        place_of_trade(file, self.row?)
    }

    /// Describes the difference in one sentence.
    pub(super) fn told(&self) -> String {
        let number = self.trade_number;
        match &self.kind {
            Kind::Changed { column, in_file, in_day } => {
                sentence!("{column} is {in_file} in the file and {in_day} in the registry")
            }
            Kind::OnlyInFile => sentence!("the registry has no trade {number} on this day"),
            Kind::Voided => sentence!("trade {number} was voided"),
            Kind::SettledAtOnce => {
                sentence!("trade {number} was settled immediately and is not part of the manifest")
            }
            Kind::OnlyInDay { settled_at_once: false } => {
                sentence!("the registry has trade {number}, but the file does not")
            }
            Kind::OnlyInDay { settled_at_once: true } => {
                sentence!(
                    "the registry has trade {number}, which was settled immediately, but the \
                     file does not"
                )
            }
        }
    }

    /// Returns the position and the description on one line.
    pub(super) fn with_place(&self, file: &Rows<Trade>) -> String {
        match self.place(file) {
            Some(place) => format!("{place}: {}", self.told()),
            None => self.told(),
        }
    }

    /// Returns the difference as a row of the output table.
    pub(super) fn line(&self, file: &Rows<Trade>) -> Record {
        let (code, column, in_file, in_day) = match &self.kind {
            Kind::Changed { column, in_file, in_day } => {
                ("CHANGED", *column, in_file.as_str(), in_day.as_str())
            }
            Kind::OnlyInFile => ("ONLY_IN_FILE", "", "", ""),
            Kind::Voided => ("VOIDED", "", "", ""),
            Kind::SettledAtOnce => ("SETTLED_AT_ONCE", "", "", ""),
            Kind::OnlyInDay { .. } => ("ONLY_IN_REGISTRY", "", "", ""),
        };
        Record::default()
            .with(
                "line",
                self.row.and_then(|row| file.lines.of(row)).map_or(Value::Null, Value::from),
            )
            .with("trade_number", self.trade_number)
            .with_words("difference", code, self.told())
            .with_detail("column", column)
            .with_detail("in_file", in_file)
            .with_detail("in_registry", in_day)
    }
}

/// Details that help the user understand a rejection: its cause, the position in the file and
/// advice.
pub(super) struct RejectionDetails {
    pub(super) told: String,
    pub(super) place: Option<String>,
    pub(super) advice: String,
}

impl RejectionDetails {
    /// Adds the cause, the position in the file and the advice to the rejection.
    pub(super) fn beside(self, refused: ClientError) -> anyhow::Error {
        let error = match refused {
            ClientError::Rejected(mut rejected) => {
                let message = format!("{}; {}", self.told, rejected.message);
                replace_message(&mut rejected, message);
                ClientError::Rejected(rejected)
            }
            other => other,
        };
        let error = anyhow::Error::from(error).context(Advice(self.advice));
        match self.place {
            Some(place) => error.context(Place(place)),
            None => error,
        }
    }
}
