//! Encrypts and decrypts objects as streams, so that memory does not grow with an object's size.

use std::fs::File;
use std::io::{self, Cursor, Read, Write};
use std::sync::{Arc, Mutex, PoisonError};

use age::DecryptError;
use age::stream::StreamWriter;
use anyhow::{Context as _, Result};
use futures::{Stream, TryStreamExt as _};
use object_store::WriteMultipart;
use prost::bytes::Bytes;
use registry_client::hex;
use registry_support::errors::Coded;
use registry_wording::text;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use tokio::sync::mpsc;

use crate::bucket::{Bucket, failed, is_refused};
use crate::keys::{PrivateKeys, Recipients};

/// Size of one part of an upload. A smaller object is uploaded with a single request.
const PART_BYTES: u64 = 8 << 20;
/// S3 allows 10,000 parts. The margin covers the overhead of the encryption.
const MAX_PARTS: u64 = 9_000;
/// Number of parts that are uploaded at a time.
const PARTS_IN_FLIGHT: usize = 2;
/// Number of received chunks that may wait for decryption.
const QUEUED_CHUNKS: usize = 8;

/// The size and the hash of some bytes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Checksum {
    pub bytes: u64,
    pub sha256: String,
}

/// An encrypted object as a record lists it. The checksum is that of the ciphertext.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Object {
    pub name: String,
    #[serde(flatten)]
    pub checksum: Checksum,
}

#[derive(Default)]
struct Hasher {
    bytes: u64,
    sha256: Sha256,
}

impl Hasher {
    fn update(&mut self, data: &[u8]) {
        self.bytes += data.len() as u64;
        self.sha256.update(data);
    }

    fn of(data: &[u8]) -> Checksum {
        let mut hasher = Self::default();
        hasher.update(data);
        hasher.checksum()
    }

    fn checksum(&self) -> Checksum {
        Checksum { bytes: self.bytes, sha256: hex(&self.sha256.clone().finalize()) }
    }
}

/// The ciphertext that has not been uploaded yet. It is shared, because age owns its writer.
#[derive(Clone, Default)]
struct Pending(Arc<Mutex<Vec<u8>>>);

impl Pending {
    fn take(&self) -> Vec<u8> {
        std::mem::take(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

impl Write for Pending {
    fn write(&mut self, data: &[u8]) -> io::Result<usize> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).write(data)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Encrypts the plaintext that `source` returns, and stores it as the object `name`. The object
/// appears only if the whole plaintext was read and stored.
pub async fn upload(
    bucket: &Bucket,
    recipients: &Recipients,
    name: String,
    length_bytes: u64,
    mut source: impl AsyncFnMut() -> Result<Option<Bytes>>,
) -> Result<Object> {
    if length_bytes > PART_BYTES {
        let part_bytes = usize::try_from(PART_BYTES.max(length_bytes / MAX_PARTS))?;
        let parts = bucket.put_in_parts(&name).await?;
        let parts = WriteMultipart::new_with_chunk_size(parts, part_bytes);
        let (checksum, outcome) = upload_parts(parts, recipients, source).await?;
        return confirm(bucket, Object { name, checksum }, outcome).await;
    }
    let mut writer = recipients.encryptor()?.wrap_output(Vec::new())?;
    while let Some(data) = source().await? {
        writer.write_all(&data)?;
    }
    put(bucket, name, writer.finish()?).await
}

/// Stores bytes as they are, with a single request.
pub(super) async fn put(bucket: &Bucket, name: String, bytes: Vec<u8>) -> Result<Object> {
    let checksum = Hasher::of(&bytes);
    let outcome = bucket.put(&name, bytes).await?;
    confirm(bucket, Object { name, checksum }, outcome).await
}

/// Stores bytes as they are, with the requests of a multipart upload.
pub(super) async fn put_in_parts(bucket: &Bucket, name: String, bytes: &[u8]) -> Result<Object> {
    let mut parts = WriteMultipart::new(bucket.put_in_parts(&name).await?);
    parts.write(bytes);
    let outcome = parts.finish().await.map(drop);
    confirm(bucket, Object { name, checksum: Hasher::of(bytes) }, outcome).await
}

/// Decides whether an upload succeeded. If the response to a successful request was lost, the store
/// may refuse the retry, because the object exists or its multipart upload has ended.
async fn confirm(
    bucket: &Bucket,
    object: Object,
    outcome: object_store::Result<()>,
) -> Result<Object> {
    let Err(error) = outcome else { return Ok(object) };
    let is_stored = is_refused(&error) && Box::pin(download(bucket, &object, None)).await.is_ok();
    if is_stored { Ok(object) } else { Err(failed(error)) }
}

/// Encrypts and stores bytes that are already in memory.
pub async fn upload_bytes(
    bucket: &Bucket,
    recipients: &Recipients,
    name: String,
    plaintext: &[u8],
) -> Result<Object> {
    let mut chunks = plaintext.chunks(1 << 20);
    let source = async || Ok(chunks.next().map(Bytes::copy_from_slice));
    upload(bucket, recipients, name, plaintext.len() as u64, source).await
}

/// Returns the checksum of the ciphertext, and the outcome of the request that completes the upload.
async fn upload_parts(
    mut parts: WriteMultipart,
    recipients: &Recipients,
    mut source: impl AsyncFnMut() -> Result<Option<Bytes>>,
) -> Result<(Checksum, object_store::Result<()>)> {
    let (pending, mut hasher) = (Pending::default(), Hasher::default());
    let sent = async {
        let mut writer: Option<StreamWriter<Pending>> =
            Some(recipients.encryptor()?.wrap_output(pending.clone())?);
        while let Some(mut open) = writer.take() {
            match source().await? {
                Some(data) => {
                    open.write_all(&data)?;
                    writer = Some(open);
                }
                None => drop(open.finish()?),
            }
            let ciphertext = pending.take();
            hasher.update(&ciphertext);
            parts.wait_for_capacity(PARTS_IN_FLIGHT).await.map_err(failed)?;
            parts.write(&ciphertext);
        }
        anyhow::Ok(())
    };
    if let Err(error) = sent.await {
        // If this fails too, the bucket's lifecycle rule removes the parts.
        let _ = parts.abort().await;
        return Err(error);
    }
    Ok((hasher.checksum(), parts.finish().await.map(drop)))
}

/// How to decrypt a download.
pub struct Decryption {
    pub keys: PrivateKeys,
    /// The file that receives the plaintext. Without a file, the plaintext is only hashed.
    pub into: Option<File>,
}

/// Downloads an object and compares it with its record. With `decryption`, returns the checksum of
/// the plaintext. After an error, the file of the plaintext must not be used.
pub async fn download(
    bucket: &Bucket,
    object: &Object,
    decryption: Option<Decryption>,
) -> Result<Option<Checksum>> {
    let Object { name, checksum } = object;
    let differs = || bucket.broken(name, "the object differs from the record that a node signed");
    let found = bucket.get(name).await?;
    let found = found.ok_or_else(|| bucket.broken(name, "the object is missing"))?;
    if found.bytes != checksum.bytes {
        return Err(differs());
    }
    let (received, decrypted) = receive(found.chunks, decryption).await?;
    // Compare first, so that a replaced object is not mistaken for a wrong key.
    if received != *checksum {
        return Err(differs());
    }
    decrypted.transpose().map_err(|error| match error {
        DecryptError::NoMatchingKeys => Coded {
            reason: "WRONG_KEY",
            text: text!("no key of --decrypt-with can decrypt {}", bucket.url(name)),
            hint: "use the private key of a public key that was in `recipients` when the object \
                   was written. One file can contain several keys",
        }
        .into(),
        DecryptError::Io(error) => {
            anyhow::Error::new(error).context(text!("cannot decrypt {}", bucket.url(name)))
        }
        other => bucket.broken(name, other.to_string()),
    })
}

/// Returns the checksum of the whole ciphertext, and the outcome of its decryption.
async fn receive(
    mut ciphertext: impl Stream<Item = object_store::Result<Bytes>> + Unpin,
    decryption: Option<Decryption>,
) -> Result<(Checksum, Option<Result<Checksum, DecryptError>>)> {
    let (sender, receiver) = mpsc::channel(QUEUED_CHUNKS);
    let reader = ChannelReader { receiver, chunk: Cursor::default() };
    let decrypting = decryption.map(|how| tokio::task::spawn_blocking(|| decrypt(reader, how)));
    let mut hasher = Hasher::default();
    while let Some(chunk) = ciphertext.try_next().await.map_err(failed)? {
        hasher.update(&chunk);
        // The channel is closed if there is no decryption, or if the decryption has failed.
        let _ = sender.send(chunk).await;
    }
    drop(sender);
    let decrypted = match decrypting {
        Some(task) => Some(task.await.context("the decryption was cancelled")?),
        None => None,
    };
    Ok((hasher.checksum(), decrypted))
}

fn decrypt(ciphertext: ChannelReader, mut how: Decryption) -> Result<Checksum, DecryptError> {
    let mut plaintext = how.keys.decrypt(ciphertext)?;
    let (mut buffer, mut hasher) = (vec![0; 64 << 10], Hasher::default());
    loop {
        let length = plaintext.read(&mut buffer)?;
        if length == 0 {
            return Ok(hasher.checksum());
        }
        hasher.update(&buffer[..length]);
        if let Some(file) = &mut how.into {
            file.write_all(&buffer[..length])?;
        }
    }
}

/// Lets age read, on a blocking thread, the chunks that an async task receives.
struct ChannelReader {
    receiver: mpsc::Receiver<Bytes>,
    chunk: Cursor<Bytes>,
}

impl Read for ChannelReader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            let length = self.chunk.read(buffer)?;
            if length > 0 || buffer.is_empty() {
                return Ok(length);
            }
            let Some(chunk) = self.receiver.blocking_recv() else { return Ok(0) };
            self.chunk = Cursor::new(chunk);
        }
    }
}

#[cfg(test)]
#[path = "transfer_tests.rs"]
mod tests;
