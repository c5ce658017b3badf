//! The input, progress reports and result of the job that settles a day.

use std::time::Duration;

use registry_proto::registry::{ClearingReply, Day, Trade};

use super::held::{HeldTrade, TopUp, TopUps};
use crate::formats::TradeTotals;

/// The day to settle, and the options for settling it.
#[derive(Clone, Debug)]
pub struct DayPlan {
    /// The settlement day, as `YYYY-MM-DD`.
    pub date: String,
    /// All trades of the day's stream, in order.
    pub trades: Vec<Trade>,
    /// Prefix of request ids, at most 24 characters of `[A-Za-z0-9._:-]`. Use the same value when
    /// running the job again.
    pub run: String,
    /// Trades per chunk, at most 8,192. Use the same value when resuming an open day, because the
    /// registry compares the day chunk by chunk.
    pub chunk_trades: usize,
    /// Maximum number of unacknowledged chunks.
    pub in_flight: usize,
    /// Time allowed for top-ups after delivery ends, or 0 for the registry's default.
    pub topup_window_ms: i64,
    /// How to handle held trades.
    pub topups: TopUps,
}

impl DayPlan {
    /// Creates a plan with chunks of 4,096 trades, 8 chunks in flight, the registry's default
    /// top-up window and no top-ups.
    #[must_use]
    pub fn new(date: &str, trades: Vec<Trade>, run: &str) -> Self {
        Self {
            date: date.to_owned(),
            trades,
            run: run.to_owned(),
            chunk_trades: 4_096,
            in_flight: 8,
            topup_window_ms: 0,
            topups: TopUps::Leave,
        }
    }
}

/// A stage of the job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stage {
    /// The registry opens the day.
    Open,
    /// The exchange streams chunks of trades.
    Submit,
    /// The exchange submits the manifest, which closes the day's trade stream.
    Manifest,
    /// The registry computes obligations.
    Clear,
    /// The exchange compares the clearing result with its own books, and confirms it.
    Confirm,
    /// Delivery versus payment, trade by trade.
    Deliver,
    /// Top-ups are made and held trades are retried.
    Held,
    /// The registry issues statements.
    Statements,
    /// The registry finalizes the day.
    Finalize,
}

impl Stage {
    /// Returns the stage's name for display.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Open => "open",
            Self::Submit => "submit",
            Self::Manifest => "manifest",
            Self::Clear => "clear",
            Self::Confirm => "confirm",
            Self::Deliver => "deliver",
            Self::Held => "held",
            Self::Statements => "statements",
            Self::Finalize => "finalize",
        }
    }
}

/// Progress within a stage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SettleProgress {
    /// The current stage.
    pub stage: Stage,
    /// Number of trades processed so far.
    pub done: u64,
    /// Total number of trades.
    pub total: u64,
}

/// Summary of a settlement job.
#[derive(Clone, Debug, PartialEq)]
pub struct SettleReport {
    /// The settlement day, as `YYYY-MM-DD`.
    pub date: String,
    /// Totals of the plan's trades.
    pub totals: TradeTotals,
    /// The day at the end of the job. It is `FINAL` unless trades are still held.
    pub day: Day,
    /// The amounts that each bank pays and receives.
    pub clearing: ClearingReply,
    /// The trades that were held after the first delivery attempt.
    pub first_held: Vec<HeldTrade>,
    /// Top-ups that were made.
    pub topups: Vec<TopUp>,
    /// Trades held at the end.
    pub still_held: Vec<HeldTrade>,
    /// Time each stage of this run took.
    pub stages: Vec<(Stage, Duration)>,
    /// Number of times a stream was reopened.
    pub resumptions: u32,
}
