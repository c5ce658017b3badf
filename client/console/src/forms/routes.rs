//! The routes of the forms. Walls and read-only consoles do not have them.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use anyhow::{Context as _, Result, bail};
use axum::Router;
use axum::body::Bytes;
use axum::extract::{DefaultBodyLimit, Query, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use axum::routing::{MethodFilter, get, on};
use clap::ValueEnum as _;
use registry_client::key_file;
use registry_command_context::passphrase;
use registry_market_commands::template::Import;
use registry_presentation::language;
use registry_presentation::say;
use registry_support::clock::now_ms;
use registry_support::errors::Usage;
use serde::Deserialize;
use serde_json::{Value, json};
use subtle::ConstantTimeEq as _;

use super::catalogue::{self, GROUPS, Operation, PRINTABLE};
use super::filling::{Filled, Filler};
use super::lookups::Lookups;
use super::request::{self, Request};
use super::review::{self, Submitted};
use super::{Forms, sending, wording};
use crate::Site;
use crate::routes::{json, on_blocking_thread};
use crate::views::QueryParams;

/// The largest body of a request. The page allows uploads of 64 MiB, which Base64 makes larger.
const MAX_BODY_BYTES: usize = 96 << 20;
/// The printable certificate has its own style, and may neither run nor load anything.
const PRINT_POLICY: &str = concat!(
    "default-src 'none'; style-src 'unsafe-inline'; ",
    "frame-ancestors 'none'; sandbox allow-modals"
);

/// One request of a browser.
struct Call {
    forms: Arc<Forms>,
    site: Arc<Site>,
    query: QueryParams,
    body: Bytes,
}

type Handler = fn(&Call) -> Result<Response>;

const ROUTES: [(&str, MethodFilter, Handler); 11] = [
    ("/api/operations", MethodFilter::GET, Call::operations),
    ("/api/template", MethodFilter::GET, Call::template),
    ("/api/requests", MethodFilter::GET, Call::requests),
    ("/api/request", MethodFilter::GET, Call::request),
    ("/api/download", MethodFilter::GET, Call::download),
    ("/api/form", MethodFilter::POST, Call::form),
    ("/api/review", MethodFilter::POST, Call::review),
    ("/api/confirm", MethodFilter::POST, Call::confirm),
    ("/api/abandon", MethodFilter::POST, Call::abandon),
    ("/api/key", MethodFilter::GET, Call::key),
    ("/api/passphrase", MethodFilter::POST, Call::passphrase),
];

pub(crate) fn routes(forms: &Arc<Forms>) -> Router<Arc<Site>> {
    let printing = Arc::clone(forms);
    let print =
        move |Query(query): Query<QueryParams>| std::future::ready(printable(&printing, &query));
    let router = ROUTES.into_iter().fold(Router::new(), |router, (path, method, handle)| {
        let forms = Arc::clone(forms);
        let answer =
            move |State(site): State<Arc<Site>>, Query(query): Query<QueryParams>, body: Bytes| {
                let forms = Arc::clone(&forms);
                on_blocking_thread(site, query, move |site, query| {
                    handle(&Call { forms, site: Arc::clone(site), query, body })
                })
            };
        router.route(path, on(method, answer))
    });
    router.route("/print", get(print)).layer(DefaultBodyLimit::max(MAX_BODY_BYTES))
}

/// Serves a certificate's printable page. A browser cannot add the access key to a navigation, so
/// the address contains a secret of this one request instead.
fn printable(forms: &Forms, query: &QueryParams) -> Response {
    let page = || {
        let request = forms.store.read(query.get("id")?).ok()?;
        let has_key: bool = request.print_key.as_bytes().ct_eq(query.get("key")?.as_bytes()).into();
        let name = request.outputs.iter().find(|name| has_key && *name == PRINTABLE)?;
        std::fs::read(forms.store.folder_of(&request.id).ok()?.join(name)).ok()
    };
    let headers = [
        (header::CONTENT_TYPE, "text/html;charset=utf-8"),
        (header::CONTENT_SECURITY_POLICY, PRINT_POLICY),
    ];
    page().map_or_else(
        || StatusCode::NOT_FOUND.into_response(),
        |page| (headers, page).into_response(),
    )
}

fn file(bytes: Vec<u8>) -> Response {
    ([(header::CONTENT_TYPE, "application/octet-stream")], bytes).into_response()
}

#[derive(Deserialize)]
struct Confirmation {
    id: String,
    #[serde(default)]
    content_sha256: String,
}

/// A change of the passphrase. It is not a form, because forms store their entries.
#[derive(Deserialize)]
struct PassphraseChange {
    present: String,
    /// Empty to remove the passphrase.
    new: String,
}

impl Call {
    /// Returns the path and the stored text of the person's TLS key.
    fn own_key(&self) -> Result<(PathBuf, String)> {
        let [_, _, key] = self.site.global.connection.caller()?.1.files()?;
        let stored = key_file::read(&key).with_context(|| say!("cannot read {}", key.display()))?;
        Ok((key, stored))
    }

    fn key(&self) -> Result<Response> {
        Ok(json(json!({ "has_passphrase": key_file::has_passphrase(&self.own_key()?.1) })))
    }

    fn passphrase(&self) -> Result<Response> {
        let PassphraseChange { present, new } = serde_json::from_slice(&self.body)?;
        let (key, stored) = self.own_key()?;
        // Somebody who finds the console open must not be able to remove the passphrase.
        if key_file::has_passphrase(&stored) {
            passphrase::open_with(&stored, &present)?;
        }
        passphrase::change(&key, Some(new.as_str()).filter(|it| !it.is_empty()))?;
        self.key()
    }

    fn parameter(&self, name: &str) -> &str {
        self.query.get(name).map_or("", String::as_str)
    }

    fn submitted(&self) -> Result<(&'static Operation, Submitted)> {
        let form: Submitted = serde_json::from_slice(&self.body)?;
        match catalogue::find(&form.command, &self.site.holder.role) {
            Some(operation) => Ok((operation, form)),
            None => bail!(Usage("your role has no such form".to_owned())),
        }
    }

    fn operations(&self) -> Result<Response> {
        let role = self.site.holder.role.as_str();
        let entry =
            |of: &Operation| json!({ "command": of.command, "title": wording::text(of.title) });
        let groups = GROUPS.iter().filter_map(|(title, operations)| {
            let own = operations.iter().filter(|operation| operation.is_for(role));
            let own: Vec<Value> = own.map(entry).collect();
            (!own.is_empty()).then(|| json!({ "title": wording::text(title), "operations": own }))
        });
        let usual: Value = catalogue::usual(role).map(entry).collect();
        Ok(json(json!({ "groups": groups.collect::<Value>(), "usual": usual })))
    }

    fn template(&self) -> Result<Response> {
        let import = Import::from_str(self.parameter("import"), false).map_err(Usage)?;
        import.workbook(language::chosen()).map(file)
    }

    fn form(&self) -> Result<Response> {
        let (operation, form) = self.submitted()?;
        let (lookups, holder) = (Lookups::new(&self.site.global), &self.site.holder);
        let mut filler = Filler { lookups, arguments: BTreeMap::new(), holder, suggests: true };
        let all = tokio::runtime::Handle::current()
            .block_on(Box::pin(filler.fill(operation, &form.entered)))?;
        Ok(json(json!({
            "title": wording::text(operation.title),
            "fields": all.iter().filter(|of| of.is_visible()).map(Filled::json).collect::<Value>(),
            "template": operation.template,
            "is_read": operation.is_read(),
        })))
    }

    fn review(&self) -> Result<Response> {
        let (operation, form) = self.submitted()?;
        let reviewed = Box::pin(review::of(&self.forms, &self.site, operation, form));
        tokio::runtime::Handle::current().block_on(reviewed).map(json)
    }

    /// Confirms a draft, or repeats a request whose outcome is unknown.
    fn confirm(&self) -> Result<Response> {
        let Confirmation { id, content_sha256 } = serde_json::from_slice(&self.body)?;
        let request = sending::confirm(&self.forms.store, &id, &content_sha256, now_ms())?;
        if request.id == id && request.state == request::State::Unknown {
            sending::start(&self.forms, &self.site, &id, now_ms());
        }
        Ok(json(json!({ "id": request.id, "is_earlier": request.id != id })))
    }

    fn abandon(&self) -> Result<Response> {
        let Confirmation { id, .. } = serde_json::from_slice(&self.body)?;
        self.forms.abandon(&id).map(|()| json(json!({ "id": id })))
    }

    fn summary(&self, request: &Request) -> Value {
        let operation = catalogue::find(&request.command, &self.site.holder.role);
        json!({
            "id": request.id,
            "command": request.command,
            "title": operation.map_or(request.command.as_str(), |of| wording::text(of.title)),
            "is_read": operation.is_some_and(Operation::is_read),
            "state": request.state,
            "effect": request.review["effect"],
            "is_proposal": request.result["is_proposal"],
            "proposal_id": request.proposal_id,
            "created_at_ms": request.created_at_ms,
            "confirmed_at_ms": request.confirmed_at_ms,
        })
    }

    fn requests(&self) -> Result<Response> {
        let recent = self.forms.store.recent()?;
        let sent = recent.iter().filter(|request| request.confirmed_at_ms.is_some());
        Ok(json(
            json!({ "requests": sent.map(|request| self.summary(request)).collect::<Value>() }),
        ))
    }

    fn request(&self) -> Result<Response> {
        let id = self.parameter("id");
        // Check this first. Otherwise an attempt could end after the request was read, and its
        // outcome would be shown as unknown with nobody sending it.
        let is_sending = self.forms.is_sending(id);
        let request = self.forms.store.read(id)?;
        let folder = self.forms.store.folder_of(id)?;
        let files: Vec<&String> =
            request.outputs.iter().filter(|name| folder.join(name).exists()).collect();
        let is_printable = files.iter().any(|name| *name == PRINTABLE);
        Ok(json(json!({
            "summary": self.summary(&request),
            "content_sha256": request.content_sha256(),
            "is_sending": is_sending,
            "is_expired": request.is_expired_draft(now_ms()),
            "can_repeat": sending::can_repeat(&request, now_ms()),
            "print_key": is_printable.then_some(&request.print_key),
            "files": files,
            "entered": request.entered,
            "review": request.review,
            "result": request.result,
            "fault": request.fault,
        })))
    }

    fn download(&self) -> Result<Response> {
        let request = self.forms.store.read(self.parameter("id"))?;
        let name = request.outputs.iter().find(|name| *name == self.parameter("name"));
        let name = name.ok_or_else(|| Usage("this request has no such file".to_owned()))?;
        let path = self.forms.store.folder_of(&request.id)?.join(name);
        std::fs::read(&path).with_context(|| say!("cannot read {}", path.display())).map(file)
    }
}
