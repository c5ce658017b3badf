//! The console's first page, which writes an application, and imports the registry's reply or the
//! user's TLS certificate. It also asks for the passphrase of the user's key. When a context is saved
//! or the key is open, the console takes over the page's port and access key.

mod apply;
mod import;
mod upload;

use std::path::PathBuf;
use std::sync::Arc;

use anyhow::Result;
use axum::Router;
use axum::body::Bytes;
use axum::extract::{DefaultBodyLimit, Request, State};
use axum::http::{StatusCode, header};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse as _, Redirect, Response};
use axum::routing::{get, post};
use registry_client::key_file;
use registry_command_context::advice::AdviceContext;
use registry_command_context::context::{Connection, Contexts};
use registry_command_context::exit;
use registry_command_context::global::Global;
use registry_command_context::passphrase;
use registry_command_context::stop::stop_asked;
use registry_command_context::task::Task;
use registry_presentation::language::{self, Language, Reader};
use registry_presentation::output::{self, Page};
use registry_presentation::say;
use registry_presentation::words;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::sync::{Mutex, watch};

use self::upload::{Field, Form};
use crate::guard::{self, Guard};
use crate::{Console, assets, browser, listen, told};

/// The largest application. Base64 makes its documents a third larger.
const APPLICATION_BYTES_LIMIT: usize = 48 << 20;

/// The state that all requests share.
struct Setup {
    /// The values with which the form starts.
    defaults: Value,
    /// Whether the saved context becomes the current context.
    makes_current: bool,
    /// Held during an import, so that a double click imports only once.
    import_lock: Mutex<()>,
    /// The key whose passphrase the page asks for.
    locked_key: Option<PathBuf>,
    saved: watch::Sender<Option<Completion>>,
}

/// The step that has completed the setup.
#[derive(Clone, Serialize)]
#[serde(untagged)]
enum Completion {
    /// The context with this name was saved.
    Import(String),
    /// The passphrase of the configured key was entered.
    Unlock,
}

/// Returns the caller's key if the setup page must ask for its passphrase. A wall display and a
/// read-only console have no setup page, and ask on the terminal.
pub(super) fn locked_key(console: &Console, global: &Global) -> Option<PathBuf> {
    if console.read_only || console.wall.shown().is_some() {
        return None;
    }
    passphrase::never_prompt();
    let [_, _, key] = global.connection.caller().ok()?.1.files().ok()?;
    Some(key).filter(|key| passphrase::is_needed(key))
}

/// Returns whether the console starts with the setup page. Without `--setup`, it does so only if a
/// browser will show the page, so that a script without settings still fails immediately.
pub(super) fn is_wanted(console: &Console, global: &Global) -> bool {
    let opens_browser =
        !console.no_browser && console.wall.shown().is_none() && browser::is_available();
    console.setup
        || (opens_browser
            && !console.read_only
            && global.connection.is_empty()
            && Contexts::writable_path().is_ok())
}

/// Serves the setup page until a context is saved, and then the console with that context.
pub(super) async fn run(
    console: &Console,
    global: &Global,
    locked_key: Option<PathBuf>,
) -> Result<Page> {
    let instruction = match locked_key {
        Some(_) => {
            "enter your passphrase in the browser, and keep this window open; press Ctrl-C to stop"
        }
        None => {
            Contexts::writable_path()?;
            "import your TLS certificate in the browser, and keep this window open; press Ctrl-C to \
             stop"
        }
    };
    let connection = &global.connection;
    let (saved, mut changes) = watch::channel(None);
    let setup = Setup {
        defaults: defaults(connection)?,
        makes_current: !connection.names_context(),
        import_lock: Mutex::new(()),
        locked_key,
        saved,
    };
    let frontend = console.on_loopback().await?;
    let stop = stop_asked();
    frontend.print_link(global)?;
    output::note(instruction);
    let _redirect = (!console.no_browser).then(|| browser::open(&frontend.link)).transpose()?;
    let is_chinese = language::chosen() == Language::Zh;
    let language = global.lang.or(is_chinese.then_some(Language::Zh));
    let router = router(Arc::new(setup), language, frontend.guard.clone().with_writes());
    let completion = tokio::select! {
        never = listen::serve(&frontend.listener, None, router) => match never {},
        completion = changes.wait_for(Option::is_some) => completion?.clone(),
        stopped = stop => return Ok(stopped.map(|()| Page::default())?),
    };
    let mut global = global.clone();
    if let Some(Completion::Import(name)) = completion {
        output::note(&say!("context {name} is saved"));
        global.connection = Connection::of_context(&name);
    }
    Box::pin(console.serve(&global, Some(frontend))).await
}

fn defaults(connection: &Connection) -> Result<Value> {
    let names: Vec<&str> = connection.contexts()?.all().map(|(name, _)| name).collect();
    Ok(json!({
        "name": connection.context()?.map_or("registry", |(name, _)| name),
        "endpoints": connection.endpoints()?.map(|(_, endpoints)| endpoints).unwrap_or_default(),
        "contexts": names,
    }))
}

fn router(setup: Arc<Setup>, language: Option<Language>, guard: Guard) -> Router {
    let defaults = async |State(setup): State<Arc<Setup>>| {
        let mut defaults = setup.defaults.clone();
        defaults["application"] = json!(apply::last_entries());
        defaults["is_locked"] = setup.locked_key.is_some().into();
        json_response(&defaults)
    };
    let apply = post(submit_application).layer(DefaultBodyLimit::max(APPLICATION_BYTES_LIMIT));
    let mut router = Router::new()
        .route("/api/setup", get(defaults).post(submit))
        .route("/api/apply", apply)
        .route("/api/unlock", post(unlock));
    for (path, kind, bytes) in assets::of_setup(language) {
        let file = move || std::future::ready(([(header::CONTENT_TYPE, kind)], bytes.clone()));
        router = router.route(&path, get(file));
    }
    router
        .with_state(Arc::clone(&setup))
        .layer(from_fn_with_state(setup, leave_when_saved))
        .layer(from_fn_with_state(Arc::new(guard), guard::check))
}

/// A browser keeps its connections to the setup page open. Once the context is saved, this makes
/// the browser repeat each request on a new connection, which the console accepts.
async fn leave_when_saved(
    State(setup): State<Arc<Setup>>,
    request: Request,
    next: Next,
) -> Response {
    if setup.saved.borrow().is_none() {
        return next.run(request).await;
    }
    let target = request.uri().path_and_query().map_or("/", |target| target.as_str());
    // A browser would take the start of `//host/path` for another site's name.
    let target = format!("/{}", target.trim_start_matches(['/', '\\']));
    ([(header::CONNECTION, "close")], Redirect::temporary(&target)).into_response()
}

async fn submit(State(setup): State<Arc<Setup>>, body: Bytes) -> Response {
    let Ok(form) = serde_json::from_slice::<Form>(&body) else {
        return StatusCode::BAD_REQUEST.into_response();
    };
    let _import = setup.import_lock.lock().await;
    if setup.saved.borrow().is_none() {
        let language = Language::of_locale(&form.language);
        let import = import::run(&form, setup.makes_current);
        match language::awaited_by(Reader::Person(language), import).await {
            Ok(name) => drop(setup.saved.send_replace(Some(Completion::Import(name)))),
            Err(error) => return json_response(&language::reading(language, || describe(error))),
        }
    }
    json_response(&json!({ "saved": *setup.saved.borrow() }))
}

async fn unlock(State(setup): State<Arc<Setup>>, body: Bytes) -> Response {
    #[derive(Deserialize)]
    struct Entries {
        language: String,
        passphrase: String,
    }
    let (Ok(form), Some(key)) = (serde_json::from_slice::<Entries>(&body), &setup.locked_key)
    else {
        return StatusCode::BAD_REQUEST.into_response();
    };
    json_response(&language::reading(Language::of_locale(&form.language), || {
        let open = || passphrase::open_with(&key_file::read(key)?, &form.passphrase);
        Field::Passphrase.check(open).map_or_else(describe, |_| {
            setup.saved.send_replace(Some(Completion::Unlock));
            json!({})
        })
    }))
}

async fn submit_application(body: Bytes) -> Response {
    let Ok(form) = serde_json::from_slice::<apply::Form>(&body) else {
        return StatusCode::BAD_REQUEST.into_response();
    };
    let language = Language::of_locale(&form.language);
    json_response(&language::reading(language, || apply::run(form).unwrap_or_else(describe)))
}

/// Describes an error, and names the form's field that caused it. The usual remedy is left out,
/// because it refers to command-line flags.
fn describe(error: anyhow::Error) -> Value {
    let (field, error) = match error.downcast::<upload::InvalidField>() {
        Ok(invalid) => (Some::<Field>(invalid.field), invalid.cause),
        Err(error) => (None, error),
    };
    let report = exit::as_json(&error, &AdviceContext { task: Task::Read, role: String::new() });
    let message = words::with_readable_times(report["message"].as_str().unwrap_or_default());
    let error = json!({ "field": field, "reason": report["reason"], "message": message });
    told::for_people(json!({ "error": error }))
}

fn json_response(value: &Value) -> Response {
    ([(header::CONTENT_TYPE, "application/json")], value.to_string()).into_response()
}
