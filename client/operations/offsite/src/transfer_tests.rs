//! The memory that a transfer needs, and the cleanup after a failed upload.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use futures::{FutureExt as _, StreamExt as _};
use object_store::{MultipartUpload, PutPayload, PutResult, UploadPart};
use tokio::sync::oneshot;

use super::*;
use crate::keys::tests::pair;

const CHUNK_BYTES: u64 = 256 << 10;

/// A server that stores nothing. It acknowledges a part when a reader has taken that part.
#[derive(Debug)]
struct Pipe {
    parts: mpsc::UnboundedSender<(PutPayload, oneshot::Sender<()>)>,
    is_aborted: Arc<AtomicBool>,
}

#[tonic::async_trait]
impl MultipartUpload for Pipe {
    fn put_part(&mut self, data: PutPayload) -> UploadPart {
        let (taken, acknowledged) = oneshot::channel();
        self.parts.send((data, taken)).expect("the reader runs");
        acknowledged.map(|_| Ok(())).boxed()
    }

    async fn complete(&mut self) -> object_store::Result<PutResult> {
        Ok(PutResult { e_tag: None, version: None, extensions: Default::default() })
    }

    async fn abort(&mut self) -> object_store::Result<()> {
        self.is_aborted.store(true, Ordering::SeqCst);
        Ok(())
    }
}

/// Encrypts and decrypts a stream. Returns the most bytes that were read but not yet downloaded.
async fn largest_backlog(length_bytes: u64, part_bytes: u64) -> u64 {
    let (recipients, keys) = pair();
    let (parts, mut uploaded) = mpsc::unbounded_channel();
    let pipe = Box::new(Pipe { parts, is_aborted: Arc::default() });
    let parts = WriteMultipart::new_with_chunk_size(pipe, part_bytes as usize);
    let (downloaded, mut backlog, mut plaintext) = (AtomicU64::new(0), 0, Hasher::default());
    let chunk = Bytes::from(vec![7; CHUNK_BYTES as usize]);
    let source = async || {
        if plaintext.bytes >= length_bytes {
            return Ok(None);
        }
        plaintext.update(&chunk);
        backlog = backlog.max(plaintext.bytes.saturating_sub(downloaded.load(Ordering::SeqCst)));
        Ok(Some(chunk.clone()))
    };
    let stream = futures::stream::poll_fn(|context| uploaded.poll_recv(context));
    let stream = stream.flat_map(|(part, _taken): (PutPayload, _)| futures::stream::iter(part));
    let stream = stream.map(|bytes| {
        downloaded.fetch_add(bytes.len() as u64, Ordering::SeqCst);
        Ok(bytes)
    });
    let (sent, received) = tokio::join!(
        upload_parts(parts, &recipients, source),
        receive(stream, Some(Decryption { keys, into: None }))
    );
    let (ciphertext, decrypted) = received.expect("downloaded");
    assert_eq!(sent.expect("uploaded").0, ciphertext);
    assert_eq!(decrypted.expect("requested").expect("decrypted"), plaintext.checksum());
    backlog
}

#[tokio::test]
async fn a_transfer_holds_only_a_few_parts_in_memory() {
    let backlog = largest_backlog(24 * CHUNK_BYTES, CHUNK_BYTES).await;
    assert!(backlog <= 6 * CHUNK_BYTES, "{backlog} bytes were buffered");
}

/// `docs/operation/backup.md` has the command that measures the peak memory of this test.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "takes minutes"]
async fn ten_gigabytes_need_only_a_few_parts_in_memory() {
    let backlog = largest_backlog(10_000_000_000, PART_BYTES).await;
    assert!(backlog <= 5 * PART_BYTES, "{backlog} bytes were buffered");
}

#[tokio::test]
async fn an_upload_is_aborted_when_its_source_fails() {
    let (parts, _uploaded) = mpsc::unbounded_channel();
    let is_aborted = Arc::new(AtomicBool::new(false));
    let parts = WriteMultipart::new(Box::new(Pipe { parts, is_aborted: Arc::clone(&is_aborted) }));
    let source = async || anyhow::bail!("the node is gone");
    upload_parts(parts, &pair().0, source).await.expect_err("no plaintext");
    assert!(is_aborted.load(Ordering::SeqCst));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs SeaweedFS: make test-offsite"]
async fn a_large_object_is_stored_in_parts_and_appears_only_when_it_is_complete() -> Result<()> {
    let file = tempfile::NamedTempFile::new()?;
    let endpoint = std::env::var("OBJECT_STORE_ENDPOINT")?;
    let credentials = std::env::var("OBJECT_STORE_CREDENTIALS")?;
    let text = format!(
        "endpoint = {endpoint:?}\nallow_http = true\nbucket = 'registry-backups'\n\
         cluster_id = 'parts'\npeer_ca = ''\ncredentials_file = {credentials:?}\n"
    );
    std::fs::write(&file, text)?;
    let bucket = Bucket::connect(&crate::settings::Settings::read(file.path())?, 60)?;
    let ((recipients, keys), plaintext) = (pair(), vec![7; PART_BYTES as usize + 1]);

    let mut rest = Some(Bytes::from(plaintext.clone()));
    let failing = async || rest.take().map(Some).context("the node is gone");
    let cut = upload(&bucket, &recipients, "cut".to_owned(), 2 * PART_BYTES, failing).await;
    assert_eq!(cut.expect_err("the source fails").to_string(), "the node is gone");
    assert!(bucket.get("cut").await?.is_none());

    let object = upload_bytes(&bucket, &recipients, "whole".to_owned(), &plaintext).await?;
    let decrypted = download(&bucket, &object, Some(Decryption { keys, into: None })).await?;
    assert_eq!(decrypted.map(|of| of.sha256), Some(hex(&Sha256::digest(&plaintext))));
    Ok(())
}
