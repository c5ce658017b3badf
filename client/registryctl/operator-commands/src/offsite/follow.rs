//! `backup follow --store`: archives the log as encrypted segments. The command keeps no local
//! state, and resumes from the records in the store.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, Result};
use prost::Message as _;
use registry_client::backup::archive::SegmentBuffer;
use registry_client::backup::{BackupClient, BackupError, LogRequest, stream_log};
use registry_client::proto::FollowLogReply;
use registry_client::{ClientError, hex, new_request_id, unhex};
use registry_command_context::exit;
use registry_command_context::global::Global;
use registry_offsite::bucket::STORE_FAILED;
use registry_offsite::catalogue::Catalogue;
use registry_offsite::keys::Recipients;
use registry_offsite::log::{self, Span, Tail};
use registry_offsite::record::{Content, RecordWriter};
use registry_offsite::{Store, transfer};
use registry_presentation::output::{self, Page, Record};
use registry_presentation::say;
use registry_proto::peer::Entry;
use registry_proto::peer::entry::Payload;
use registry_support::errors::{Advice, Coded};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, sleep_until};

use super::stop::Stop;

/// Longest time for which a received write waits for its upload.
const UPLOAD_DELAY: Duration = Duration::from_secs(5);
/// A segment of this size is uploaded immediately.
const SEGMENT_BYTES: usize = 4 << 20;
/// Interval between head records. The blank entries that an idle leader writes every
/// few seconds are uploaded only then, which keeps the number of objects small.
const HEAD_INTERVAL: Duration = Duration::from_secs(60);
/// Delay before the archiving resumes after an outage.
const RETRY_DELAY: Duration = Duration::from_secs(5);

pub(crate) async fn run(global: &Global, store_file: &Path, once: bool) -> Result<Page> {
    let store = Store::open(store_file, global.timeout)?;
    let stop = Stop::listen()?;
    let mut archiver = Archiver {
        recipients: store.recipients()?,
        records: RecordWriter::new(&store, global.operator()?),
        client: crate::backup::log_source(global).await?,
        store: &store,
        stop: stop.clone(),
        once,
        // The stream itself reports purged entries after the call timeout.
        silence_timeout: Duration::from_secs(global.timeout) + HEAD_INTERVAL,
        epoch: 0,
        failover_id: 0,
        segment: SegmentBuffer::new("", 0, 0, None),
        upload_at: None,
        stored: None,
        entries: 0,
    };
    while let Err(error) = stop.cancelling_late(Box::pin(archiver.archive())).await {
        // An outage before the first successful write is probably a mistake in the setup.
        if once || archiver.stored.is_none() || !is_outage(&error) {
            return Err(advise(error));
        }
        output::note(&say!("archiving is interrupted, and will resume: {}", exit::message(&error)));
        tokio::select! {
            () = sleep(RETRY_DELAY) => {}
            () = stop.requested() => return Err(error),
        }
    }
    let (next_index, chain) = archiver.stored.unwrap_or_default();
    let record = Record::default()
        .with("archive", store.bucket.url(&format!("{}/{}", log::FOLDER, archiver.epoch)))
        .with("cluster_id", store.cluster_id.as_str())
        .with("entries_added", archiver.entries)
        .with("next_log_index", next_index)
        .with("chain_sha256", hex(&chain));
    Ok(Page::default().one(record))
}

fn is_outage(error: &anyhow::Error) -> bool {
    matches!(exit::client_error(error), Some(ClientError::Unavailable { .. }))
        || error.downcast_ref::<Coded>().is_some_and(|coded| coded.reason == STORE_FAILED)
}

fn is_blank(entry: &[u8]) -> bool {
    Entry::decode(entry).is_ok_and(|entry| matches!(entry.payload, Some(Payload::Blank(_))))
}

fn advise(error: anyhow::Error) -> anyhow::Error {
    let advice = "take a new backup with `backup create --store`, and run this command again. It \
                  continues from the newest backup";
    match error.downcast_ref() {
        Some(BackupError::Gap { .. } | BackupError::Recovered { .. }) => {
            error.context(Advice(advice.to_owned()))
        }
        _ => error,
    }
}

struct Archiver<'a> {
    store: &'a Store,
    recipients: Recipients,
    records: RecordWriter<'a>,
    client: BackupClient,
    stop: Stop,
    once: bool,
    /// After this time without a message from a node, the store is checked for a newer backup.
    silence_timeout: Duration,
    epoch: u64,
    failover_id: u64,
    /// The entries that are not stored yet.
    segment: SegmentBuffer,
    /// When the segment must be uploaded. `None` while it contains only blank entries.
    upload_at: Option<Instant>,
    /// The next log index and the chained hash of the stored archive, once this run has written.
    stored: Option<(u64, [u8; 32])>,
    entries: u64,
}

impl Archiver<'_> {
    /// Continues the archive of the newest backup's recovery epoch. If the nodes no longer have the
    /// next entry, continues after the newest backup instead.
    async fn archive(&mut self) -> Result<()> {
        let backup = Catalogue::read(self.store).await?.into_newest(self.store)?.record;
        (self.epoch, self.failover_id) = (backup.recovery_epoch, backup.failover_id);
        let after_backup =
            SegmentBuffer::new(&self.store.cluster_id, self.epoch, backup.last_index + 1, None);
        self.segment = self.resume(&backup).await?.unwrap_or_else(|| after_backup.clone());
        let can_skip = self.segment.indexes().end <= backup.last_index;
        match self.stream(!can_skip).await {
            Err(error)
                if matches!(error.downcast_ref(), Some(BackupError::Gap { .. }))
                    && self.segment.indexes().end <= backup.last_index =>
            {
                let gap = exit::message(&error);
                output::note(&say!("the archive continues after the newest backup: {gap}"));
                self.segment = after_backup;
                self.stream(true).await
            }
            outcome => outcome,
        }
    }

    /// Returns the empty segment after the end of the stored archive, if there is an archive.
    async fn resume(&self, backup: &Content) -> Result<Option<SegmentBuffer>> {
        let (store, epoch, backup_index) = (self.store, self.epoch, backup.last_index);
        // The whole archive is listed only if it ends before the newest backup.
        let mut tail = Tail::read(store, backup, backup_index).await?;
        if tail.spans.is_empty() && tail.signed_end() < backup_index {
            tail = Tail::read(store, backup, 0).await?;
        }
        let end = match tail.spans.pop().filter(|span| span.last > tail.signed_end()) {
            Some(span) => Some(log::segment_record(store, epoch, span).await?),
            None => tail.heads.pop(),
        };
        let Some(Content { name, last_index, chain_sha256, .. }) = end.map(|end| end.content)
        else {
            return Ok(None);
        };
        let chain = unhex(&chain_sha256).and_then(|bytes| bytes.try_into().ok());
        let malformed = || store.bucket.broken(&name, "the object is not a signed record");
        let chain = chain.ok_or_else(malformed)?;
        Ok(Some(SegmentBuffer::new(&store.cluster_id, epoch, last_index + 1, Some(chain))))
    }

    async fn stream(&mut self, waits_for_purged_entries: bool) -> Result<()> {
        // A node takes an open stream as proof that its log is being archived. So the stream is
        // opened only after a successful write, and is closed as soon as a write fails.
        self.write_head().await?;
        let request = LogRequest {
            archive: self.store.bucket.url(log::FOLDER),
            cluster_id: self.store.cluster_id.clone(),
            recovery_epoch: self.epoch,
            failover_id: self.failover_id,
            after_index: self.segment.indexes().end - 1,
            once: self.once,
            waits_for_purged_entries,
        };
        let (client, (sender, receiver)) = (self.client.clone(), mpsc::channel(1));
        let streaming = tokio::spawn(async move { stream_log(&client, request, sender).await });
        let stored = self.store_replies(receiver).await;
        if stored.is_err() || self.stop.is_requested() {
            streaming.abort();
            return stored;
        }
        Ok(streaming.await.context("the stream of the log was cancelled")??)
    }

    /// Stores the received entries until the stream ends or a signal arrives.
    async fn store_replies(&mut self, mut replies: mpsc::Receiver<FollowLogReply>) -> Result<()> {
        let mut received_at = Instant::now();
        let mut head_at = received_at + HEAD_INTERVAL;
        loop {
            let reply = tokio::select! {
                biased;
                () = self.stop.requested() => None,
                () = sleep_until(self.upload_at.unwrap_or(head_at)), if self.upload_at.is_some() => {
                    self.upload().await?;
                    continue;
                }
                reply = replies.recv() => reply,
                () = sleep_until(received_at + self.silence_timeout) => {
                    let cause = "no reachable node has the next log entry".to_owned();
                    let call = "follow_log";
                    return Err(ClientError::Unavailable { call, write: false, cause }.into());
                }
            };
            let Some(reply) = reply else {
                self.upload().await?;
                return self.write_head().await;
            };
            for entry in &reply.entries {
                self.segment.append(entry)?;
                if self.upload_at.is_none() && !is_blank(entry) {
                    self.upload_at = Some(Instant::now() + UPLOAD_DELAY);
                }
            }
            if self.segment.bytes().len() >= SEGMENT_BYTES {
                self.upload().await?;
            }
            if Instant::now() >= head_at {
                self.upload().await?;
                self.write_head().await?;
                head_at = Instant::now() + HEAD_INTERVAL;
            }
            received_at = Instant::now();
        }
    }

    /// Stores the buffered entries as one segment.
    async fn upload(&mut self) -> Result<()> {
        self.upload_at = None;
        let indexes = self.segment.indexes();
        if indexes.is_empty() {
            return Ok(());
        }
        let span =
            Span { first: indexes.start, last: indexes.end - 1, failover_id: self.failover_id };
        // An upload that had timed out may have been stored after all. Its record must stay.
        let name = span.record(self.epoch);
        match self.store.record(&name).await? {
            None => self.write_segment(span).await?,
            Some(found) if found.content.chain_sha256 == hex(&self.segment.chain_sha256()) => {}
            Some(_) => {
                let why = "this segment does not continue from the end of the previous segment";
                return Err(self.store.bucket.broken(&name, why));
            }
        }
        self.entries += indexes.end - indexes.start;
        self.segment = self.segment.successor();
        Ok(())
    }

    /// Stores the segment's data, and then its record.
    async fn write_segment(&mut self, span: Span) -> Result<()> {
        // The random part keeps a repeated upload from replacing an object that a record lists.
        let name = format!("{}.{}.age", span.stem(self.epoch), new_request_id()?);
        let (bucket, bytes) = (&self.store.bucket, self.segment.bytes());
        let object = transfer::upload_bytes(bucket, &self.recipients, name, bytes).await?;
        let content = Content {
            name: span.record(self.epoch),
            recovery_epoch: self.epoch,
            last_index: span.last,
            previous_chain_sha256: hex(&self.segment.previous_chain_sha256()),
            chain_sha256: hex(&self.segment.chain_sha256()),
            objects: vec![object],
            ..Content::default()
        };
        self.records.write(content).await
    }

    /// Records where the stored segments end.
    async fn write_head(&mut self) -> Result<()> {
        let (next, chain) = (self.segment.indexes().start, self.segment.previous_chain_sha256());
        let content = Content {
            name: log::new_head_record(self.epoch, self.failover_id, next - 1)?,
            recovery_epoch: self.epoch,
            last_index: next - 1,
            chain_sha256: hex(&chain),
            ..Content::default()
        };
        self.records.write(content).await?;
        self.stored = Some((next, chain));
        Ok(())
    }
}
