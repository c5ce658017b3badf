//! What every request passes: other sites and other users of the machine get nothing, and no
//! page can run or load what the console did not bring.
//!
//! The console's rules of security, and what each is against:
//!
//! - It listens on 127.0.0.1, and `Host` must be `127.0.0.1:PORT` or `localhost:PORT` as a whole,
//!   else 421: other machines, and sites that make their name point here.
//! - Data needs a random key of this start, else 401. It comes in the link's fragment, stays in
//!   `localStorage` and travels as `Authorization`: other users of the machine, and other ports,
//!   which would share a cookie.
//! - The browser is opened through a file that only its user can read: others reading command
//!   lines.
//! - GET and HEAD only, no CORS headers, fixed routes with fixed parameters: writes, other sites
//!   reading, flags such as `--out`.
//! - A content security policy with trusted types, `no-store`, `nosniff`, `no-referrer`, COOP and
//!   CORP: markup in names, anything loaded from elsewhere, framing.
//! - Characters that hide or turn text are shown by their codes: a name that passes for another.
//! - A wall has only its page's routes, gives no files, and of an error only reason and remedy: a
//!   screen that is taken over.
//! - The public wall has only `/v1/` and its pages. Its files are what is public, and of an error
//!   it gives only the reason: anybody.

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

/// On every answer, refusals too.
const HEADERS: [(&str, &str); 6] = [
    ("content-security-policy", POLICY),
    ("cache-control", "no-store"),
    ("x-content-type-options", "nosniff"),
    ("referrer-policy", "no-referrer"),
    ("cross-origin-opener-policy", "same-origin"),
    ("cross-origin-resource-policy", "same-origin"),
];

/// What a browser must show for data. Never a cookie: all ports of a host share those.
pub(super) struct Key(String);

impl Key {
    /// 256 bits.
    pub(super) fn random() -> Option<Self> {
        let mut bytes = [0; 32];
        let filled = rustls::crypto::ring::default_provider().secure_random.fill(&mut bytes);
        filled.ok().map(|()| Self(hex(&bytes)))
    }

    /// None if it is short, or would not go through a link as it is.
    pub(super) fn chosen(text: &str) -> Option<Self> {
        let is_plain = text.bytes().all(|byte| byte.is_ascii_alphanumeric());
        (is_plain && (32..=128).contains(&text.len())).then(|| Self(text.to_owned()))
    }

    pub(super) fn text(&self) -> &str {
        &self.0
    }

    fn is_in(&self, headers: &HeaderMap) -> bool {
        let shown = headers.get(header::AUTHORIZATION).map(HeaderValue::as_bytes);
        let shown = shown.and_then(|value| value.strip_prefix(b"Bearer "));
        shown.is_some_and(|shown| shown.ct_eq(self.0.as_bytes()).into())
    }
}

pub(super) struct Guard {
    /// A site whose name was made to point here asks under its own name. Behind TLS there are
    /// none: no browser takes the certificate for that site's.
    hosts: Option<[String; 2]>,
    key: Option<Key>,
}

impl Guard {
    pub(super) fn on_loopback(port: u16, key: Key) -> Self {
        let hosts = ["127.0.0.1", "localhost"].map(|host| format!("{host}:{port}"));
        Self { hosts: Some(hosts), key: Some(key) }
    }

    pub(super) fn behind_tls(key: Option<Key>) -> Self {
        Self { hosts: None, key }
    }

    fn refusal(&self, request: &Request) -> Option<Response> {
        let headers = request.headers();
        let named: Vec<&HeaderValue> = headers.get_all(header::HOST).iter().collect();
        let is_ours =
            |ours: &[String; 2]| matches!(named[..], [one] if ours.iter().any(|of| one == of));
        if !self.hosts.as_ref().is_none_or(is_ours) {
            return Some(StatusCode::MISDIRECTED_REQUEST.into_response());
        }
        if ![Method::GET, Method::HEAD].contains(request.method()) {
            let allowed = [(header::ALLOW, "GET, HEAD")];
            return Some((StatusCode::METHOD_NOT_ALLOWED, allowed).into_response());
        }
        let is_data = request.uri().path().starts_with("/api/");
        let lacks_key = self.key.as_ref().is_some_and(|key| !key.is_in(headers));
        (is_data && lacks_key).then(|| StatusCode::UNAUTHORIZED.into_response())
    }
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
        response.headers_mut().insert(name, HeaderValue::from_static(value));
    }
    response
}
