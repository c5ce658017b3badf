//! Requests to the object store. All names are relative to the cluster's part of the bucket.

mod listing;
mod refusal;
mod transport;

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, anyhow};
use futures::stream::BoxStream;
use futures::{StreamExt as _, TryStreamExt as _, future};
use object_store::aws::{AmazonS3, AmazonS3Builder, AwsCredential, Checksum};
use object_store::client::{
    HttpConnector as _, HttpRequestBody, HttpService as _, ReqwestConnector,
};
use object_store::path::Path;
use object_store::{
    Certificate, ClientOptions, GetOptions, GetRange, GetResult, MultipartUpload, ObjectStore as _,
    ObjectStoreExt as _, RetryConfig,
};
use prost::bytes::Bytes;
use registry_client::backup::BackupError;
use registry_support::errors::Advice;
use reqwest::Url;

pub(crate) use self::refusal::Archived;
use self::refusal::{Refusal, archived, describe};
use self::transport::{Backoff, Transport};
use crate::settings::{ChecksumKind, Credentials, Settings};

/// The reason code of a request that the object store refused or did not respond to.
pub const STORE_FAILED: &str = "STORE_FAILED";
/// Longest silence of the server. It must allow for the upload of one part on a slow link.
const READ_TIMEOUT: Duration = Duration::from_secs(120);
/// Number of small requests that are in flight at a time.
pub(super) const CONCURRENT_REQUESTS: usize = 16;

pub struct Bucket {
    s3: AmazonS3,
    /// Sends the requests of `s3`, and the requests that `s3` does not offer.
    transport: Transport,
    /// The URL of the whole bucket.
    endpoint: Url,
    list_version: u8,
    root: Path,
    /// The root as a URL, for messages.
    url: String,
}

/// An object in a listing.
pub struct Listed {
    /// The name within the listed folder.
    pub name: String,
    /// The time of the upload, by the store's clock.
    pub modified_at_ms: i64,
}

/// An object whose download has begun.
pub struct Download {
    pub bytes: u64,
    /// The time of the upload by the store's clock, if the store reports it.
    pub modified_at_ms: Option<i64>,
    pub(super) chunks: BoxStream<'static, object_store::Result<Bytes>>,
}

fn client_options(settings: &Settings) -> Result<ClientOptions> {
    let server_ca = settings.server_ca()?;
    let options = ClientOptions::new()
        .with_allow_http(settings.is_plain_http())
        .with_no_system_certificates(server_ca.is_some() || settings.is_plain_http())
        .with_timeout_disabled()
        .with_read_timeout(READ_TIMEOUT);
    let Some(pem) = server_ca else { return Ok(options) };
    let found = Certificate::from_pem_bundle(pem.as_bytes()).unwrap_or_default();
    if found.is_empty() {
        return Err(settings.invalid("the file `ca` contains no certificate".to_owned()));
    }
    Ok(found.into_iter().fold(options, ClientOptions::with_root_certificate))
}

impl Bucket {
    /// Prepares a client that retries a failed request for `timeout_s` seconds.
    pub fn connect(settings: &Settings, timeout_s: u64) -> Result<Self> {
        // An error means that a provider is already installed.
        let _ = registry_client::crypto_provider().install_default();
        let invalid = |error: &dyn std::error::Error| settings.invalid(error.to_string());
        let client = ReqwestConnector::default().connect(&client_options(settings)?);
        let client = client.map_err(|error| invalid(&error))?;
        let Credentials { key_id, secret_key, session_token: token } =
            settings.credentials(|name| std::env::var(name).ok())?;
        let endpoint = settings.bucket_endpoint();
        let mut builder = AmazonS3Builder::new()
            // With this option, the library takes the endpoint as the URL of the bucket.
            .with_virtual_hosted_style_request(true)
            .with_endpoint(&endpoint)
            .with_bucket_name(&settings.bucket)
            // Without an explicit key, the library would set up the instance metadata service as
            // its source of credentials.
            .with_access_key_id(&key_id)
            .with_secret_access_key(&secret_key)
            // The transport signs and retries.
            .with_skip_signature(true)
            .with_retry(RetryConfig { max_retries: 0, ..RetryConfig::default() })
            // Several S3-compatible servers do not implement bulk deletion as Amazon does.
            .with_disable_bulk_delete(true);
        if settings.checksum == ChecksumKind::Sha256 {
            builder = builder.with_checksum_algorithm(Checksum::SHA256);
        }
        let credential = AwsCredential { key_id, secret_key, token };
        let transport =
            Transport::new(client, credential, settings, Duration::from_secs(timeout_s));
        let prefix = Path::parse(&settings.prefix).map_err(|error| invalid(&error))?;
        let root = prefix.join(settings.cluster_id.as_str());
        Ok(Self {
            s3: builder.with_http_connector(transport.clone()).build().map_err(|e| invalid(&e))?,
            transport,
            endpoint: Url::parse(&endpoint).map_err(|error| invalid(&error))?,
            list_version: settings.list_version.unwrap_or(2),
            url: format!("s3://{}/{root}", settings.bucket),
            root,
        })
    }

    /// Returns how far the store's clock is ahead of this machine's clock, to about a second.
    /// Returns `None` until the store has responded with its time.
    pub fn clock_offset_ms(&self) -> Option<i64> {
        self.transport.clock_offset_ms()
    }

    fn path(&self, name: &str) -> Result<Path> {
        Ok(Path::parse(format!("{}/{name}", self.root))?)
    }

    pub fn url(&self, name: &str) -> String {
        format!("{}/{name}", self.url)
    }

    /// Returns the error for an object that is missing or differs from its record.
    pub fn broken(&self, name: &str, why: impl Into<String>) -> anyhow::Error {
        let error = BackupError::Broken { path: PathBuf::from(self.url(name)), why: why.into() };
        let advice = "check `peer_ca` in the store file. If it is right, recover the object from \
                      the bucket's earlier versions, or choose another backup with --backup";
        anyhow::Error::new(error).context(Advice(advice.to_owned()))
    }

    /// Stores a small object atomically. The inner result is the outcome of the request.
    pub(super) async fn put(&self, name: &str, bytes: Vec<u8>) -> Result<object_store::Result<()>> {
        Ok(self.s3.put(&self.path(name)?, bytes.into()).await.map(drop))
    }

    pub(super) async fn put_in_parts(&self, name: &str) -> Result<Box<dyn MultipartUpload>> {
        self.s3.put_multipart(&self.path(name)?).await.map_err(failed)
    }

    /// Starts a download, which resumes if its connection breaks. Returns `None` if the object does
    /// not exist.
    pub async fn get(&self, name: &str) -> Result<Option<Download>> {
        self.get_from(name, 0).await
    }

    /// Starts a download at the byte `offset` of an object.
    pub(super) async fn get_from(&self, name: &str, offset: u64) -> Result<Option<Download>> {
        let (s3, path) = (self.s3.clone(), self.path(name)?);
        let found = match request_from(&s3, &path, offset).await {
            Ok(found) => found,
            Err(object_store::Error::NotFound { .. }) => return Ok(None),
            Err(error) if Refusal::behind(&error).is_some_and(|it| it.is_archived()) => {
                return Err(archived(&self.url(name)));
            }
            Err(error) => return Err(failed(error)),
        };
        // The library reports a missing time as 1970.
        let modified_at_ms = Some(found.meta.last_modified.timestamp_millis()).filter(|ms| *ms > 0);
        let (bytes, retry_timeout) = (found.meta.size, self.transport.retry_timeout);
        let reader = Reader { s3, path, body: found.into_stream(), offset, bytes, retry_timeout };
        let chunks = futures::stream::try_unfold(reader, Reader::next).boxed();
        Ok(Some(Download { bytes, modified_at_ms, chunks }))
    }

    /// Lists a folder and its subfolders, in the order of the names, across all pages of the
    /// listing. Only names that sort after `after` are returned.
    pub async fn list(&self, folder: &str, after: &str) -> Result<Vec<Listed>> {
        self.list_in_pages(folder, after, listing::PAGE_NAMES).await
    }

    /// Lists a folder as [`Self::list`] does, with at most `page_names` names in each response.
    pub(super) async fn list_in_pages(
        &self,
        folder: &str,
        after: &str,
        page_names: usize,
    ) -> Result<Vec<Listed>> {
        let prefix = format!("{}/", self.path(folder)?);
        let after_key = if after.is_empty() { String::new() } else { format!("{prefix}{after}") };
        let keys = listing::read(self, &prefix, &after_key, page_names).await?;
        let listed = keys.into_iter().filter_map(|(key, modified_at_ms)| {
            // The web consoles of providers store a folder as an empty object.
            let name = key.strip_prefix(&prefix).filter(|it| *it > after && !it.ends_with('/'))?;
            Some(Listed { name: name.to_owned(), modified_at_ms })
        });
        Ok(listed.collect())
    }

    /// Sends a GET request for the bucket itself, and returns the body of the response.
    pub(super) async fn query(&self, parameters: &[(&str, &str)]) -> Result<String> {
        let mut url = self.endpoint.clone();
        url.query_pairs_mut().extend_pairs(parameters);
        // Not every server reads a plus sign as a space.
        let query = url.query().unwrap_or_default().replace('+', "%20");
        url.set_query(Some(&query));
        let request = hyper::Request::get(url.as_str()).body(HttpRequestBody::empty())?;
        let response = self.transport.call(request).await.map_err(|e| describe(&e.into()))?;
        let status = response.status();
        let body = response.into_body().bytes().await.map_err(|e| describe(&e.into()))?;
        let body = String::from_utf8_lossy(&body).into_owned();
        if status.is_success() {
            Ok(body)
        } else {
            Err(describe(&anyhow!("{url}: {status}: {body}")))
        }
    }

    /// Deletes objects, and returns the number of objects that remain because a lock protects them.
    /// An object that does not exist is not an error.
    pub async fn delete(&self, names: &[String]) -> Result<usize> {
        let deletions = futures::stream::iter(names).map(|name| self.delete_one(name));
        let deletions = deletions.buffer_unordered(CONCURRENT_REQUESTS);
        deletions.try_fold(0, |locked, is_gone| future::ok(locked + usize::from(!is_gone))).await
    }

    /// Returns whether the object is gone.
    async fn delete_one(&self, name: &str) -> Result<bool> {
        match self.s3.delete(&self.path(name)?).await {
            Ok(()) | Err(object_store::Error::NotFound { .. }) => Ok(true),
            Err(error) if Refusal::behind(&error).is_some_and(|it| it.is_lock()) => Ok(false),
            Err(error) => Err(failed(error)),
        }
    }
}

async fn request_from(s3: &AmazonS3, path: &Path, offset: u64) -> object_store::Result<GetResult> {
    let range = (offset > 0).then_some(GetRange::Offset(offset));
    s3.get_opts(path, GetOptions::default().with_range(range)).await
}

/// Reads the body of a download, and requests the rest again when the connection breaks.
struct Reader {
    s3: AmazonS3,
    path: Path,
    body: BoxStream<'static, object_store::Result<Bytes>>,
    offset: u64,
    bytes: u64,
    retry_timeout: Duration,
}

impl Reader {
    /// Each chunk has the whole timeout, so that a download of hours survives several outages.
    async fn next(mut self) -> object_store::Result<Option<(Bytes, Self)>> {
        let mut backoff = Backoff::new(self.retry_timeout);
        loop {
            match self.body.try_next().await {
                Ok(Some(chunk)) => {
                    self.offset += chunk.len() as u64;
                    return Ok(Some((chunk, self)));
                }
                Err(error) if self.offset < self.bytes => {
                    if !backoff.wait().await {
                        return Err(error);
                    }
                    let rest = request_from(&self.s3, &self.path, self.offset).await?;
                    self.body = rest.into_stream();
                }
                Ok(None) | Err(_) => return Ok(None),
            }
        }
    }
}

/// Returns whether the server received a request and refused it, as opposed to an outage.
pub(super) fn is_refused(error: &object_store::Error) -> bool {
    Refusal::behind(error).is_some()
}

/// Converts the error of a request to an error with the reason code `STORE_FAILED`.
pub(super) fn failed(error: object_store::Error) -> anyhow::Error {
    describe(&error.into())
}
