//! Security checks for every request. Other sites and other users of the machine get no data, and a
//! page can run or load only the console's own files.
//!
//! Each rule, and the threat that it addresses:
//!
//! - The console listens on 127.0.0.1, and `Host` must be exactly `127.0.0.1:PORT` or
//!   `localhost:PORT` (otherwise 421). This stops other machines and DNS rebinding.
//! - A request for data needs a random key that is generated at each start (otherwise 401). The key
//!   arrives in the link's fragment, is stored in `localStorage` and is sent as `Authorization`.
//!   This stops other users of the machine. A cookie would also be sent to servers on other ports.
//! - The browser is opened through a file that only its user can read, because other users can read
//!   command lines.
//! - Routes and their parameters are fixed, and responses have no CORS headers. This stops
//!   cross-site reads, and flags such as `--out`.
//! - Only GET and HEAD are served, except that a console with forms accepts POST below `/api/`. A
//!   POST needs the key, and an `Origin` that is the console's own (otherwise 403). This stops
//!   another site from submitting a form even if it has learned the key.
//! - Responses carry a content security policy with trusted types, `no-store`, `nosniff`,
//!   `no-referrer`, COOP and CORP. This stops markup in names, external resources and framing.
//! - Invisible and bidirectional characters are shown as escape codes, so that one name cannot pass
//!   for another.
//! - A wall display (a screen in a hall) has only the routes of its page, offers no downloads, and
//!   shows only the reason and remedy of an error. This limits the damage from a compromised
//!   screen.
//! - The public site (`--wall public`) is open to anyone. It has only `/v1/` and its pages, offers
//!   only public data for download, and shows only the reason of an error.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use registry_client::hex;
use subtle::ConstantTimeEq as _;

const POLICY: &str = concat!(
    "default-src 'none'; script-src 'self'; style-src 'self'; font-src 'self'; ",
    "img-src 'self' data:; connect-src 'self'; base-uri 'none'; form-action 'none'; ",
    "frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'"
);

/// The headers of every response, including error responses.
const HEADERS: [(&str, &str); 6] = [
    ("content-security-policy", POLICY),
    ("cache-control", "no-store"),
    ("x-content-type-options", "nosniff"),
    ("referrer-policy", "no-referrer"),
    ("cross-origin-opener-policy", "same-origin"),
    ("cross-origin-resource-policy", "same-origin"),
];

/// The access key that a browser must send to get data. It is not stored in a cookie, because
/// browsers send cookies to every port of a host.
#[derive(Clone)]
pub(crate) struct Key(String);

impl Key {
    /// Generates a key of 256 random bits.
    pub(super) fn random() -> Option<Self> {
        let mut bytes = [0; 32];
        let filled = registry_client::crypto_provider().secure_random.fill(&mut bytes);
        filled.ok().map(|()| Self(hex(&bytes)))
    }

    /// Accepts a key of 32 to 128 ASCII letters and digits, which need no escaping in a link.
    pub(crate) fn chosen(text: &str) -> Option<Self> {
        let is_plain = text.bytes().all(|byte| byte.is_ascii_alphanumeric());
        (is_plain && (32..=128).contains(&text.len())).then(|| Self(text.to_owned()))
    }

    pub(crate) fn text(&self) -> &str {
        &self.0
    }

    fn is_in(&self, headers: &HeaderMap) -> bool {
        let shown = headers.get(header::AUTHORIZATION).map(HeaderValue::as_bytes);
        let shown = shown.and_then(|value| value.strip_prefix(b"Bearer "));
        shown.is_some_and(|shown| shown.ct_eq(self.0.as_bytes()).into())
    }
}

#[derive(Clone)]
pub(crate) struct Guard {
    /// The accepted `Host` headers, which prevent DNS rebinding. With TLS this is `None`, because
    /// the browser already rejects the certificate under any other host name.
    hosts: Option<[String; 2]>,
    key: Option<Key>,
    accepts_writes: bool,
}

impl Guard {
    pub(super) fn on_loopback(port: u16, key: Key) -> Self {
        let hosts = ["127.0.0.1", "localhost"].map(|host| format!("{host}:{port}"));
        Self { hosts: Some(hosts), key: Some(key), accepts_writes: false }
    }

    /// Also accepts POST requests from the console's own pages.
    pub(super) fn with_writes(self) -> Self {
        Self { accepts_writes: self.hosts.is_some(), ..self }
    }

    pub(super) fn behind_tls(key: Option<Key>) -> Self {
        Self { hosts: None, key, accepts_writes: false }
    }

    fn refusal(&self, request: &Request) -> Option<Response> {
        let headers = request.headers();
        let named: Vec<&HeaderValue> = headers.get_all(header::HOST).iter().collect();
        let is_ours =
            |ours: &[String; 2]| matches!(named[..], [one] if ours.iter().any(|of| one == of));
        if !self.hosts.as_ref().is_none_or(is_ours) {
            return Some(StatusCode::MISDIRECTED_REQUEST.into_response());
        }
        let is_data = request.uri().path().starts_with("/api/");
        let is_write = self.accepts_writes && is_data && request.method() == Method::POST;
        if is_write && !is_same_origin(headers) {
            return Some(StatusCode::FORBIDDEN.into_response());
        }
        if !is_write && ![Method::GET, Method::HEAD].contains(request.method()) {
            let allowed = [(header::ALLOW, "GET, HEAD")];
            return Some((StatusCode::METHOD_NOT_ALLOWED, allowed).into_response());
        }
        let lacks_key = self.key.as_ref().is_some_and(|key| !key.is_in(headers));
        (is_data && lacks_key).then(|| StatusCode::UNAUTHORIZED.into_response())
    }
}

/// Returns whether the request has exactly one `Origin`, which names the host that it was sent to.
fn is_same_origin(headers: &HeaderMap) -> bool {
    let origins: Vec<&HeaderValue> = headers.get_all(header::ORIGIN).iter().collect();
    let [origin] = origins[..] else { return false };
    let host = origin.as_bytes().strip_prefix(b"http://");
    host.is_some() && host == headers.get(header::HOST).map(HeaderValue::as_bytes)
}

pub(super) async fn check(
    State(guard): State<Arc<Guard>>,
    request: Request,
    next: Next,
) -> Response {
    let mut response = match guard.refusal(&request) {
        Some(refusal) => refusal,
        None => next.run(request).await,
    };
    for (name, value) in HEADERS {
        // The printable certificate has a content security policy of its own.
        response.headers_mut().entry(name).or_insert(HeaderValue::from_static(value));
    }
    response
}
