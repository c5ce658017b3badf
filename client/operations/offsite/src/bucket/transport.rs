//! Sends each HTTP request of the S3 client: adds its checksum, signs it, and retries it.
//!
//! `object_store` could sign and retry too. However, it cannot send `Content-MD5`, it does not retry
//! a response that breaks off, and it repeats a signature that expires after 15 minutes.

use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use data_encoding::BASE64;
use http_body_util::BodyExt as _;
use hyper::header::{DATE, HeaderValue};
use hyper::{Method, StatusCode};
use md5::{Digest as _, Md5};
use object_store::ClientOptions;
use object_store::aws::{AwsAuthorizer, AwsCredential};
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpResponse, HttpService,
};
use registry_support::clock::now_ms;
use time::OffsetDateTime;
use time::format_description::well_known::Rfc2822;
use tokio::time::{Instant, sleep_until};

use super::refusal::Refusal;
use crate::settings::{ChecksumKind, Settings};

const FIRST_RETRY_DELAY: Duration = Duration::from_millis(100);
const LONGEST_RETRY_DELAY: Duration = Duration::from_secs(5);

/// The delays between the attempts of one request. The timeout counts from the first failure, so
/// that a slow transfer can still be retried.
pub(super) struct Backoff {
    timeout: Duration,
    deadline: Option<Instant>,
    delay: Duration,
}

impl Backoff {
    pub(super) fn new(timeout: Duration) -> Self {
        Self { timeout, deadline: None, delay: FIRST_RETRY_DELAY }
    }

    /// Waits for the next attempt. Returns `false` if the time is up.
    pub(super) async fn wait(&mut self) -> bool {
        let now = Instant::now();
        let deadline = *self.deadline.get_or_insert(now + self.timeout);
        sleep_until(deadline.min(now + self.delay)).await;
        self.delay = LONGEST_RETRY_DELAY.min(self.delay * 2);
        now < deadline
    }
}

#[derive(Clone)]
pub(super) struct Transport {
    client: HttpClient,
    credential: Arc<AwsCredential>,
    region: String,
    checksum: ChecksumKind,
    pub(super) retry_timeout: Duration,
    /// How far the server's clock was ahead of this machine's clock in the latest response.
    clock_offset_ms: Arc<Mutex<Option<i64>>>,
}

impl fmt::Debug for Transport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct(stringify!(Transport)).finish_non_exhaustive()
    }
}

impl Transport {
    pub(super) fn new(
        client: HttpClient,
        credential: AwsCredential,
        settings: &Settings,
        retry_timeout: Duration,
    ) -> Self {
        Self {
            client,
            credential: Arc::new(credential),
            region: settings.region().to_owned(),
            checksum: settings.checksum,
            retry_timeout,
            clock_offset_ms: Arc::default(),
        }
    }

    pub(super) fn clock_offset_ms(&self) -> Option<i64> {
        *self.clock_offset_ms.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Sends a request once. Returns the response, and whether another attempt could succeed.
    async fn attempt(&self, mut request: HttpRequest) -> Result<(HttpResponse, bool), HttpError> {
        let is_download = request.method() == Method::GET && request.uri().query().is_none();
        let signer = AwsAuthorizer::new(&self.credential, "s3", &self.region);
        signer.try_authorize(&mut request, None).map_err(invalid_request)?;
        let response = self.client.execute(request).await?;
        self.compare_clocks(&response);
        let status = response.status();
        if is_download && status.is_success() {
            return Ok((response, false));
        }
        let (head, body) = response.into_parts();
        let body = body.bytes().await?;
        // The completion of a multipart upload can report an error under the status 200.
        let is_transient = is_transient(status)
            || Refusal::parse(&String::from_utf8_lossy(&body)).is_some_and(|it| it.is_transient());
        Ok((HttpResponse::from_parts(head, body.into()), is_transient))
    }

    fn compare_clocks(&self, response: &HttpResponse) {
        let date = response.headers().get(DATE).and_then(|date| date.to_str().ok());
        if let Some(date) = date.and_then(|date| OffsetDateTime::parse(date, &Rfc2822).ok()) {
            let offset_ms = date.unix_timestamp() * 1_000 - now_ms();
            *self.clock_offset_ms.lock().unwrap_or_else(PoisonError::into_inner) = Some(offset_ms);
        }
    }
}

fn is_transient(status: StatusCode) -> bool {
    (status.is_server_error() && status != StatusCode::NOT_IMPLEMENTED)
        || [StatusCode::REQUEST_TIMEOUT, StatusCode::TOO_MANY_REQUESTS].contains(&status)
}

fn invalid_request(error: impl std::error::Error + Send + Sync + 'static) -> HttpError {
    HttpError::new(HttpErrorKind::InvalidRequest, error)
}

#[tonic::async_trait]
impl HttpService for Transport {
    /// Every request may be repeated, because an object's name is never used for other content.
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let (mut head, body) = request.into_parts();
        let body = body.collect().await?.to_bytes();
        if head.method == Method::PUT && self.checksum == ChecksumKind::Md5 {
            let digest = HeaderValue::try_from(BASE64.encode(&Md5::digest(&body)));
            head.headers.insert("content-md5", digest.map_err(invalid_request)?);
        }
        let request = HttpRequest::from_parts(head, body.into());
        let mut backoff = Backoff::new(self.retry_timeout);
        loop {
            let outcome = self.attempt(request.clone()).await;
            let is_transient = match &outcome {
                Ok((_, is_transient)) => *is_transient,
                Err(error) => error.kind() != HttpErrorKind::InvalidRequest,
            };
            if !is_transient || !backoff.wait().await {
                return outcome.map(|(response, _)| response);
            }
        }
    }
}

impl HttpConnector for Transport {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(self.clone()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn retries_last_for_the_whole_timeout_after_the_first_failure() {
        let timeout = Duration::from_secs(600);
        let mut backoff = Backoff::new(timeout);
        tokio::time::sleep(2 * timeout).await;
        let (failed_at, mut attempts) = (Instant::now(), 0);
        while backoff.wait().await {
            attempts += 1;
        }
        assert_eq!(failed_at.elapsed().as_secs(), timeout.as_secs());
        assert!((120..130).contains(&attempts), "{attempts} attempts");
    }
}
