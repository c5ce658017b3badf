//! Requests to the object store. All names are relative to the cluster's part of the bucket.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::Result;
use futures::{StreamExt as _, TryStreamExt as _, future};
use object_store::aws::{AmazonS3, AmazonS3Builder};
use object_store::path::Path;
use object_store::{
    Certificate, ClientOptions, GetResult, MultipartUpload, ObjectMeta, ObjectStore as _,
    ObjectStoreExt as _, RetryConfig,
};
use registry_client::backup::BackupError;

use super::settings::Settings;
use crate::exit::{Advice, Coded};

/// The reason code of a request that the object store refused or did not respond to.
pub(super) const STORE_FAILED: &str = "STORE_FAILED";
/// Longest silence of the server. It must allow for the upload of one part on a slow link.
const READ_TIMEOUT: Duration = Duration::from_secs(120);
/// Number of small requests that are in flight at a time.
pub(super) const CONCURRENT_REQUESTS: usize = 16;

pub(super) struct Bucket {
    s3: AmazonS3,
    root: Path,
    /// The root as a URL, for messages.
    url: String,
}

/// An object in a listing.
pub(super) struct Listed {
    /// The name within the listed folder.
    pub(super) name: String,
    pub(super) modified_at_ms: i64,
}

impl Bucket {
    /// Prepares a client that retries a failed request for `timeout_s` seconds.
    pub(super) fn connect(settings: &Settings, timeout_s: u64) -> Result<Self> {
        // An error means that a provider is already installed.
        let _ = rustls::crypto::ring::default_provider().install_default();
        let server_ca = settings.server_ca()?;
        let mut options = ClientOptions::new()
            .with_allow_http(settings.is_plain_http())
            .with_no_system_certificates(server_ca.is_some() || settings.is_plain_http())
            .with_timeout_disabled()
            .with_read_timeout(READ_TIMEOUT);
        if let Some(pem) = server_ca {
            let found = Certificate::from_pem_bundle(pem.as_bytes()).unwrap_or_default();
            if found.is_empty() {
                return Err(settings.invalid("the file `ca` contains no certificate".to_owned()));
            }
            options = found.into_iter().fold(options, ClientOptions::with_root_certificate);
        }
        // Without an explicit key, the library would query the instance metadata service.
        let credentials = settings.credentials(|name| std::env::var(name).ok())?;
        let endpoint = settings.endpoint.trim_end_matches('/');
        let endpoint = match settings.virtual_hosted {
            true => endpoint.replacen("://", &format!("://{}.", settings.bucket), 1),
            false => endpoint.to_owned(),
        };
        let retry_timeout = Duration::from_secs(timeout_s);
        let mut builder = AmazonS3Builder::new()
            .with_client_options(options)
            .with_endpoint(endpoint)
            .with_virtual_hosted_style_request(settings.virtual_hosted)
            .with_bucket_name(&settings.bucket)
            .with_region(settings.region.as_deref().unwrap_or("us-east-1"))
            .with_access_key_id(credentials.key_id)
            .with_secret_access_key(credentials.secret_key)
            // Several S3-compatible servers do not implement bulk deletion as Amazon does.
            .with_disable_bulk_delete(true)
            .with_retry(RetryConfig { retry_timeout, ..RetryConfig::default() });
        if let Some(token) = credentials.session_token {
            builder = builder.with_token(token);
        }
        let prefix = Path::parse(&settings.prefix).map_err(|e| settings.invalid(e.to_string()))?;
        let root = prefix.join(settings.cluster_id.as_str());
        let s3 = builder.build().map_err(|error| settings.invalid(error.to_string()))?;
        Ok(Self { s3, url: format!("s3://{}/{root}", settings.bucket), root })
    }

    fn path(&self, name: &str) -> Result<Path> {
        Ok(Path::parse(format!("{}/{name}", self.root))?)
    }

    pub(super) fn url(&self, name: &str) -> String {
        format!("{}/{name}", self.url)
    }

    /// Returns the error for an object that is missing or differs from its record.
    pub(super) fn broken(&self, name: &str, why: impl Into<String>) -> anyhow::Error {
        let error = BackupError::Broken { path: PathBuf::from(self.url(name)), why: why.into() };
        let advice = "check `peer_ca` in the store file. If it is right, recover the object from \
                      the bucket's earlier versions, or choose another backup with --backup";
        anyhow::Error::new(error).context(Advice(advice.to_owned()))
    }

    /// Stores a small object atomically.
    pub(super) async fn put(&self, name: &str, bytes: Vec<u8>) -> Result<()> {
        self.s3.put(&self.path(name)?, bytes.into()).await.map(drop).map_err(failed)
    }

    pub(super) async fn put_in_parts(&self, name: &str) -> Result<Box<dyn MultipartUpload>> {
        self.s3.put_multipart(&self.path(name)?).await.map_err(failed)
    }

    /// Starts a download. Returns `None` if the object does not exist.
    pub(super) async fn get(&self, name: &str) -> Result<Option<GetResult>> {
        match self.s3.get(&self.path(name)?).await {
            Ok(found) => Ok(Some(found)),
            Err(object_store::Error::NotFound { .. }) => Ok(None),
            Err(error) => Err(failed(error)),
        }
    }

    /// Lists a folder and its subfolders, in the order of the names, across all pages of the
    /// listing. Only names that sort after `after` are returned.
    pub(super) async fn list(&self, folder: &str, after: &str) -> Result<Vec<Listed>> {
        let path = self.path(folder)?;
        let pages = match after {
            "" => self.s3.list(Some(&path)),
            _ => self.s3.list_with_offset(Some(&path), &self.path(&format!("{folder}/{after}"))?),
        };
        let prefix = format!("{path}/");
        let listed = pages.try_filter_map(|object: ObjectMeta| {
            let name = object.location.as_ref().strip_prefix(&prefix).filter(|name| *name > after);
            let modified_at_ms = object.last_modified.timestamp_millis();
            future::ready(Ok(name.map(|name| Listed { name: name.to_owned(), modified_at_ms })))
        });
        let mut listed: Vec<Listed> = listed.try_collect().await.map_err(failed)?;
        listed.sort_by(|a, b| a.name.cmp(&b.name));
        Ok(listed)
    }

    /// Deletes objects. An object that does not exist is not an error.
    pub(super) async fn delete(&self, names: &[String]) -> Result<()> {
        let deletions = futures::stream::iter(names).map(|name| self.delete_one(name));
        deletions.buffer_unordered(CONCURRENT_REQUESTS).try_collect().await
    }

    async fn delete_one(&self, name: &str) -> Result<()> {
        match self.s3.delete(&self.path(name)?).await {
            Ok(()) | Err(object_store::Error::NotFound { .. }) => Ok(()),
            Err(error) => Err(failed(error)),
        }
    }
}

/// Describes a failed request with its innermost cause, such as a refused connection.
pub(super) fn failed(error: object_store::Error) -> anyhow::Error {
    let error = anyhow::Error::new(error);
    let (outer, root) = (error.to_string(), error.root_cause().to_string());
    let cause = if outer.contains(&root) { outer } else { format!("{outer}: {root}") };
    Coded {
        reason: STORE_FAILED,
        text: format!("a request to the object store failed: {cause}"),
        hint: "check that the server is reachable, that the bucket exists, and that the access \
               key is valid and has the necessary permissions",
    }
    .into()
}
