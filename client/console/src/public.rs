//! The `/v1/` routes of the public site. Unlike `/api/`, they are a stable interface for third
//! parties. Each route returns the output of one command, in English, with a matching HTTP status.

use std::sync::Arc;
use std::time::Instant;

use anyhow::Result;
use axum::Router;
use axum::body::Bytes;
use axum::extract::{Query, State};
use axum::http::{HeaderName, StatusCode, header};
use axum::response::{AppendHeaders, IntoResponse, Response};
use axum::routing::get;
use futures::FutureExt as _;
use futures::future::{BoxFuture, Shared};
use registry_client::ClientError;
use registry_command_context::exit::client_error;
use registry_command_context::global::Global;
use registry_market_commands::proof::verifier_page;
use registry_presentation::language::{self, Reader};
use registry_support::errors::Usage;
use serde_json::{Value, json};
use tokio::runtime::Handle;
use tonic::Code;

use crate::kept::{CACHE_TTL, ResponseCache};
use crate::routes::READ_PERMITS;
use crate::views::{QueryParams, View};
use crate::{Site, assets, told};

/// The maximum length of a query parameter's value. No valid date, year or number is longer.
const LONGEST_VALUE: usize = 20;

/// The address of the page that verifies proof certificates offline.
const VERIFIER: &str = "/v1/verifier.html";

/// A read in progress. Identical requests that arrive meanwhile share it.
type SharedRead = Shared<BoxFuture<'static, PublicResponse>>;

#[derive(Clone, Copy)]
enum Form {
    Json,
    Csv,
}

#[derive(Clone)]
struct PublicRequest {
    view: &'static View,
    form: Form,
    asked: QueryParams,
}

#[derive(Clone)]
struct PublicResponse {
    status: StatusCode,
    headers: Vec<(HeaderName, String)>,
    body: Bytes,
}

pub(super) fn routes(views: impl Iterator<Item = &'static View>) -> Router<Arc<Site>> {
    let (mut router, kept) = (Router::new(), Arc::new(ResponseCache::new()));
    for (view, form) in views.flat_map(|view| [(view, Form::Json), (view, Form::Csv)]) {
        let kept = Arc::clone(&kept);
        let serve = move |State(site), Query(asked)| {
            PublicRequest { view, form, asked }.serve(site, Arc::clone(&kept))
        };
        router = router
            .route(&PublicRequest { view, form, asked: QueryParams::new() }.address(), get(serve));
    }
    router.route(VERIFIER, get(move |State(site)| serve_verifier(site, Arc::clone(&kept))))
}

/// Serves the offline verifier page as a download. A quorum must confirm the page's policy, because
/// an outdated policy may list compromised keys.
async fn serve_verifier(site: Arc<Site>, kept: Arc<ResponseCache<SharedRead>>) -> PublicResponse {
    let unavailable = || PublicResponse::refusal(StatusCode::SERVICE_UNAVAILABLE, "UNAVAILABLE");
    let read = async move {
        let global = Global { stale_ok: false, ..site.global.clone() };
        let policy = tokio::select! {
            biased;
            () = site.pulse.lost() => return unavailable(),
            policy = verifier_page::policy_in_force(&global) => policy,
        };
        match policy {
            Ok(Some(policy)) => {
                let page = verifier_page::render(&policy);
                PublicResponse::of(StatusCode::OK, "text/html;charset=utf-8", page).with(
                    header::CONTENT_DISPOSITION,
                    r#"attachment; filename="verifier.html""#.to_owned(),
                )
            }
            Ok(None) => PublicResponse::refusal(StatusCode::NOT_FOUND, "NO_POLICY"),
            Err(error) => PublicResponse::of_error(&error, &site),
        }
    };
    // A task finishes the read even if the visitor who started it disconnects.
    let begin = || tokio::spawn(read).map(move |read| read.unwrap_or_else(|_| unavailable()));
    match kept.answer(VERIFIER, Instant::now(), || begin().boxed().shared()) {
        Some(reading) => reading.await,
        None => unavailable(),
    }
}

impl PublicRequest {
    async fn serve(self, site: Arc<Site>, kept: Arc<ResponseCache<SharedRead>>) -> PublicResponse {
        let is_plain = |value: &String| {
            (1..=LONGEST_VALUE).contains(&value.len())
                && value.bytes().all(|byte| byte.is_ascii_digit() || byte == b'-')
        };
        if self.view.checked(&self.asked).is_err() || !self.asked.values().all(is_plain) {
            return PublicResponse::refusal(StatusCode::BAD_REQUEST, "USAGE");
        }
        match kept.answer(&self.address(), Instant::now(), || self.begin(site)) {
            Some(reading) => reading.await,
            None => PublicResponse::refusal(StatusCode::TOO_MANY_REQUESTS, "TOO_MANY_REQUESTS")
                .with(header::RETRY_AFTER, CACHE_TTL.as_secs().to_string()),
        }
    }

    /// Returns the canonical URL of the request, with its parameters sorted.
    fn address(&self) -> String {
        let pairs = self.asked.iter().map(|(name, value)| format!("{name}={value}"));
        let query = pairs.collect::<Vec<String>>().join("&");
        let mark = if query.is_empty() { "" } else { "?" };
        format!("/v1/{}{mark}{query}", self.file())
    }

    fn file(&self) -> String {
        match self.form {
            Form::Json => format!("{}.json", self.view.name),
            Form::Csv => format!("{}.csv", self.view.name),
        }
    }

    /// Starts reading the view's data from the nodes.
    ///
    /// If too many reads are already running, a request with query parameters fails instead of
    /// waiting. Otherwise waiting reads would pile up while the nodes are slow.
    fn begin(self, site: Arc<Site>) -> SharedRead {
        let busy = || PublicResponse::refusal(StatusCode::SERVICE_UNAVAILABLE, "UNAVAILABLE");
        let turn = match self.asked.is_empty() {
            true => None,
            false => match READ_PERMITS.try_acquire() {
                Ok(turn) => Some(turn),
                Err(_) => return std::future::ready(busy()).boxed().shared(),
            },
        };
        let read = tokio::task::spawn_blocking(move || {
            let _turn = turn;
            language::read_by(Reader::Program, || {
                let answer = Handle::current().block_on(Box::pin(self.read(&site)));
                answer.unwrap_or_else(|error| PublicResponse::of_error(&error, &site))
            })
        });
        read.map(move |read| read.unwrap_or_else(|_| busy())).boxed().shared()
    }

    async fn read(&self, site: &Site) -> Result<PublicResponse> {
        let (answer, next) = match self.form {
            Form::Json => {
                let json = told::for_programs(self.view.json(site, &self.asked).await?);
                (PublicResponse::json(StatusCode::OK, &json), self.next(&json))
            }
            // A CSV file cannot say that its data is stale, so a quorum must confirm the data.
            Form::Csv => {
                let page = self.view.confirmed(site, &self.asked).await?;
                let next = self.next(&page.clone().into_json());
                let saved_as = format!(r#"attachment; filename="{}""#, self.file());
                let answer =
                    PublicResponse::of(StatusCode::OK, assets::CSV, page.into_sheet(None)?);
                (answer.with(header::CONTENT_DISPOSITION, saved_as), next)
            }
        };
        Ok(match next {
            Some(next) => answer.with(header::LINK, format!(r#"<{next}>; rel="next""#)),
            None => answer,
        })
    }

    /// Returns the URL of the next page. The URL is relative, because a proxy may serve the site
    /// under a path prefix.
    fn next(&self, answer: &Value) -> Option<String> {
        let (name, from) = answer["next"].as_str()?.strip_prefix("--")?.split_once(' ')?;
        let mut next = self.clone();
        next.asked.insert(name.to_owned(), from.to_owned());
        Some(format!("..{}", next.address()))
    }
}

impl PublicResponse {
    fn of(status: StatusCode, kind: &str, body: String) -> Self {
        Self { status, headers: vec![(header::CONTENT_TYPE, kind.to_owned())], body: body.into() }
    }

    fn json(status: StatusCode, json: &Value) -> Self {
        Self::of(status, "application/json", json.to_string())
    }

    /// Returns an error with only its reason code. The remedy is omitted, because it names commands
    /// that the public cannot run.
    fn refusal(status: StatusCode, reason: &str) -> Self {
        Self::json(status, &json!({ "error": { "reason": reason } }))
    }

    fn of_error(error: &anyhow::Error, site: &Site) -> Self {
        let status = match client_error(error) {
            Some(ClientError::Rejected(rejected)) => match rejected.code {
                Code::NotFound | Code::FailedPrecondition => StatusCode::NOT_FOUND,
                _ => StatusCode::BAD_REQUEST,
            },
            None if error.is::<Usage>() => StatusCode::BAD_REQUEST,
            // Do not disclose connection errors between this server and the nodes to the public.
            _ => return Self::refusal(StatusCode::SERVICE_UNAVAILABLE, "UNAVAILABLE"),
        };
        let fault = told::fault(error, site);
        Self::refusal(status, fault["error"]["reason"].as_str().unwrap_or_default())
    }

    fn with(mut self, name: HeaderName, value: String) -> Self {
        self.headers.push((name, value));
        self
    }
}

impl IntoResponse for PublicResponse {
    fn into_response(self) -> Response {
        let body = axum::body::Body::from(self.body);
        (self.status, AppendHeaders(self.headers), body).into_response()
    }
}
