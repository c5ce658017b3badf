//! Reads the events and trades of a registry for the report.

use std::sync::Arc;

use futures::TryStreamExt as _;
use registry_core::error::ClientError;
use registry_proto::registry::{Consistency, GetJournalRequest, Stamp};
use registry_wording::text;

use super::report::Report;
use super::reporter::Reporter;
use super::setbacks::Setbacks;
use super::state::ReportState;
use crate::finding::{AuditError, same_hash};
use crate::journal::code::Date;
use crate::journal::trade::{TradeLine, TradeRange};
use crate::live::events::{decode_event, event_pages};
use crate::live::pages::Source;
use crate::live::registry::Registry;

/// Maximum number of trades held in memory at one time.
const TRADE_WINDOW: u64 = 8_000;

/// Computes the exceptions report of `date` from a registry's journal, reading only the events
/// after `state`.
///
/// Returns the report, the state for the next report, and the node's response metadata, which gives
/// the log index that was read.
///
/// A state that includes events of `date` is ignored. `on_progress` receives the number of events
/// read so far, and the total to read.
///
/// # Errors
/// - [`AuditError::Client`] if the registry cannot be read.
/// - [`AuditError::OtherRoot`] if the state belongs to another journal.
/// - [`AuditError::Broken`] if an event is invalid, or the events do not have the node's root.
pub async fn read_report(
    reads: &(impl Registry + Clone),
    consistency: Consistency,
    date: Date,
    state: ReportState,
    mut on_progress: impl FnMut(u64, u64),
) -> Result<(Report, ReportState, Stamp), AuditError> {
    let source = Source { reads: Arc::new(reads.clone()), consistency: consistency.into() };
    let journal = reads.get_journal(GetJournalRequest { consistency: source.consistency }).await?;
    let state = Reporter::new(date, state).state;
    let (start, last) = (state.checkpoint(), journal.event_count);
    let mut setbacks = Setbacks::default();
    let reporter = loop {
        let mut reporter = Reporter::new(date, state.clone());
        if read_through(last, &source, &mut reporter, &mut setbacks, &mut on_progress).await? {
            break reporter;
        }
    };
    match same_hash("Merkle root of the events", &reporter.state.tree.root(), &journal.root_sha256)
    {
        Ok(()) => {}
        Err(wrong) if start.event_count == 0 => return Err(wrong.at(last, "").into()),
        Err(_) => {
            let found = "the saved state of the report belongs to another journal".to_owned();
            return Err(AuditError::OtherRoot { given: start, found });
        }
    }
    let (report, state) = reporter.finish();
    Ok((report, state, journal.stamp.unwrap_or_default()))
}

/// Passes the events up to `last` to the reporter. Returns `false` at a setback of ledger time that
/// `setbacks` did not know. The events must then be read again by a new reporter.
async fn read_through(
    last: u64,
    source: &Source,
    reporter: &mut Reporter,
    setbacks: &mut Setbacks,
    on_progress: &mut impl FnMut(u64, u64),
) -> Result<bool, AuditError> {
    let skipped = reporter.state.event_count();
    let mut pages = event_pages(source, skipped, last);
    let mut window = TradeWindow::default();
    while let Some(page) = pages.try_next().await? {
        for bytes in page {
            let number = reporter.state.event_count() + 1;
            let event = decode_event(&bytes, number)?;
            if setbacks.learn(&event) {
                return Ok(false);
            }
            let event = setbacks.correct(event);
            let ranges = reporter.take(&bytes, &event);
            for mut range in ranges.map_err(|wrong| wrong.at(number, event.what.name()))? {
                while range.count > 0 {
                    let trades = window.read(source, range).await?;
                    reporter.take_trades(&event, range.first, trades);
                    range.first += trades.len() as u64;
                    range.count -= trades.len() as u64;
                }
            }
        }
        on_progress(reporter.state.event_count() - skipped, last - skipped);
    }
    Ok(true)
}

/// A cache of consecutive trades of one day. Trades are read ahead, so that immediately settled
/// trades do not cost one round trip each.
///
/// The cached trades cannot be stale. The report uses only trades whose delivery was attempted
/// before the report started, and such trades cannot be amended.
#[derive(Default)]
struct TradeWindow {
    start: Option<(Date, u64)>,
    trades: Vec<TradeLine>,
}

impl TradeWindow {
    /// Returns a non-empty prefix of the trades in `range`.
    async fn read(
        &mut self,
        source: &Source,
        range: TradeRange,
    ) -> Result<&[TradeLine], AuditError> {
        if self.cached(range).is_empty() {
            self.trades = source.trades(TradeRange { count: TRADE_WINDOW, ..range }).await?;
            self.start = Some((range.date, range.first));
        }
        match self.cached(range) {
            [] => {
                let TradeRange { date, first, .. } = range;
                let text = text!(
                    "the node did not return the trade with sequence number {first} of {date}"
                );
                Err(ClientError::Protocol(text).into())
            }
            trades => Ok(trades),
        }
    }

    fn cached(&self, range: TradeRange) -> &[TradeLine] {
        let start = self.start.filter(|(date, _)| *date == range.date);
        let offset = start.and_then(|(_, first)| range.first.checked_sub(first));
        let rest = offset.and_then(|offset| self.trades.get(usize::try_from(offset).ok()?..));
        let rest = rest.unwrap_or_default();
        &rest[..rest.len().min(usize::try_from(range.count).unwrap_or(usize::MAX))]
    }
}
