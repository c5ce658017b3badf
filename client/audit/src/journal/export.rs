//! Exports the journal and the trades that it refers to as one file, in the format of
//! `docs/formats.md`.
//!
//! The records are encoded without a library. The format is released and fixed, so a library would
//! still need every field spelled out, and `binrw` 0.15 would add four crates to replace five
//! lines.

use std::io::{self, Write};
use std::sync::Arc;

use registry_proto::registry::{Consistency, GetJournalReply};
use sha2::{Digest as _, Sha256};

use crate::live::feed::Feed;
use crate::live::pages::FetchedEvent;
use registry_core::error::ClientError;

use crate::finding::{AuditError, Violation};
use crate::journal::bytes::Wire as _;
use crate::journal::export_file::EVENT;
use crate::journal::export_file::{FORMAT, MAGIC, SHA256, STATEMENT, Statement, TRADES};
use crate::journal::trade::{TradeLine, TradeRange};
use crate::live::registry::Registry;

/// A summary of an exported file.
#[derive(Clone, Debug)]
pub struct ExportReport {
    /// The node's description of its journal, as written to the file.
    pub statement: Statement,
    /// Number of trades in the file.
    pub trades: u64,
    /// Length of the file in bytes.
    pub bytes: u64,
    /// The hash at the end of the file.
    pub sha256: [u8; 32],
}

/// Exports the whole current journal without auditing it, so an inconsistent journal is exported as
/// it is.
///
/// `on_progress` receives the number of events written and the expected total.
///
/// # Errors
/// Fails if the registry does not respond, an event cannot be decoded, or the file cannot be
/// written.
pub async fn export(
    reads: &(impl Registry + Clone),
    consistency: Consistency,
    to: impl Write,
    mut on_progress: impl FnMut(u64, u64),
) -> Result<ExportReport, AuditError> {
    let reads: Arc<dyn Registry> = Arc::new(reads.clone());
    let mut feed = Feed::behind(&reads, consistency.into(), 0);
    let mut file = ExportWriter::new(to)?;
    let mut trade_count = 0;
    loop {
        let journal = feed.journal().await?;
        let log_index = journal.stamp.unwrap_or_default().log_index;
        while let Some(FetchedEvent { wire, event, trades }) = feed.next_through(log_index).await? {
            file.event(&wire.canonical)?;
            let event = event.map_err(|error| {
                Violation::new("encoding of the event", "a valid event", error).at(wire.event, "")
            })?;
            if let Some(range) = event.trades_named() {
                let trades = trades?;
                trade_count += trades.len() as u64;
                file.trades(range, &trades)?;
            }
            on_progress(wire.event, journal.event_count.max(wire.event));
        }
        // The file holds trades as amended, and only the amendment event records the original
        // trade. So if a trade was amended during the export, continue until that event is in the
        // file too.
        let now = feed.journal().await?.stamp.unwrap_or_default().log_index;
        if !feed.amends_through(now).await? {
            let statement = statement(&journal)?;
            let (bytes, sha256) = file.finish(&statement)?;
            return Ok(ExportReport { statement, trades: trade_count, bytes, sha256 });
        }
    }
}

fn statement(journal: &GetJournalReply) -> Result<Statement, ClientError> {
    let stamp = journal.stamp.unwrap_or_default();
    let root = <[u8; 32]>::try_from(&journal.root_sha256[..]);
    let root_sha256 = root.map_err(|_| {
        ClientError::Protocol(
            "the Merkle root that the node returned is not 32 bytes long".to_owned(),
        )
    })?;
    Ok(Statement {
        event_count: journal.event_count,
        root_sha256,
        log_index: stamp.log_index,
        ledger_time_ms: stamp.ledger_time_ms,
    })
}

/// Writes the records of an export file and hashes them.
pub(crate) struct ExportWriter<W> {
    to: W,
    sha256: Sha256,
    bytes: u64,
}

impl<W: Write> ExportWriter<W> {
    pub(crate) fn new(to: W) -> io::Result<Self> {
        let mut file = Self { to, sha256: Sha256::new(), bytes: 0 };
        file.write(MAGIC)?;
        file.write(&[FORMAT])?;
        Ok(file)
    }

    pub(crate) fn event(&mut self, canonical: &[u8]) -> io::Result<()> {
        self.record(EVENT, canonical)
    }

    pub(crate) fn trades(&mut self, range: TradeRange, trades: &[TradeLine]) -> io::Result<()> {
        let mut content = Vec::with_capacity(20 + 65 * trades.len());
        range.date.put(&mut content);
        content.extend(range.first.to_be_bytes());
        content.extend((trades.len() as u64).to_be_bytes());
        trades.iter().for_each(|trade| trade.put(&mut content));
        self.record(TRADES, &content)
    }

    /// Writes the node's description of its journal, and then the hash of the whole file. Returns
    /// the file's length and that hash.
    pub(crate) fn finish(mut self, statement: &Statement) -> io::Result<(u64, [u8; 32])> {
        self.record(STATEMENT, &statement.to_bytes())?;
        let sha256: [u8; 32] = self.sha256.clone().finalize().into();
        self.record(SHA256, &sha256)?;
        self.to.flush()?;
        Ok((self.bytes, sha256))
    }

    fn record(&mut self, tag: u8, content: &[u8]) -> io::Result<()> {
        let length = u32::try_from(content.len()).map_err(|_| {
            io::Error::new(io::ErrorKind::InvalidData, "a record is 4 GiB or larger")
        })?;
        self.write(&[tag])?;
        self.write(&length.to_be_bytes())?;
        self.write(content)
    }

    fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.sha256.update(bytes);
        self.bytes += bytes.len() as u64;
        self.to.write_all(bytes)
    }
}
