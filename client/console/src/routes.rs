//! The console's routes. It serves only the routes that its pages need.

use std::sync::Arc;

use anyhow::Result;
use axum::Router;
use axum::extract::{Query, State};
use axum::http::{StatusCode, header};
use axum::middleware::from_fn_with_state;
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use registry_command_context::account_arg::own_account;
use registry_presentation::language::{self, Language, Reader};
use serde_json::{Value, json};
use tokio::runtime::Handle;
use tokio::sync::Semaphore;

use crate::guard::{self, Guard};
use crate::views::{QueryParams, VIEWS, View};
use crate::{Site, assets, forms, public, told};

/// Limits the number of views that are read concurrently.
pub(super) static READ_PERMITS: Semaphore = Semaphore::const_new(32);

pub(super) fn router(site: Arc<Site>, guard: Guard) -> Router {
    let views = VIEWS.iter().filter(|view| site.menu.has_view(view.name));
    let mut router = if site.menu.is_public() { public::routes(views) } else { api(views) };
    if let Some(forms) = &site.forms {
        router = router.merge(forms::routes(forms));
    }
    for (path, kind, bytes) in assets::of(&site) {
        let file = move || std::future::ready(([(header::CONTENT_TYPE, kind)], bytes.clone()));
        router = router.route(&path, get(file));
    }
    router.with_state(site).layer(from_fn_with_state(Arc::new(guard), guard::check))
}

fn api(views: impl Iterator<Item = &'static View>) -> Router<Arc<Site>> {
    views.fold(Router::new().route("/api/now", get(now)), |router, view| {
        let read = move |State(site), Query(asked)| read(view, site, asked);
        router.route(&format!("/api/{}", view.name), get(read))
    })
}

/// Returns the status that pages poll several times a second. Pages poll instead of holding a
/// stream open, because a browser allows only six connections per host, and six tabs would use them
/// all.
async fn now(State(site): State<Arc<Site>>, Query(mut asked): Query<QueryParams>) -> Response {
    let beat = site.pulse.look().await;
    language::reading(language_of(&mut asked), || {
        let cluster = site.pulse.cluster();
        let node = |of: &Value| json!({ "city": of["city"], "raft_state": of["raft_state"] });
        let nodes = cluster["nodes"].as_array().map(|all| all.iter().map(node).collect::<Value>());
        let fault = beat.fault.as_deref().map(|error| told::fault(error, &site));
        json(json!({
            "role": site.holder.role,
            "name": site.holder.name,
            "account": own_account(&site.holder).map(|account| account.to_string()),
            "pages": site.menu.names(),
            "expires_at_ms": site.pulse.expires_at_ms(),
            "is_current": beat.is_current(),
            "changes": beat.changes,
            "stamp": beat.stamp(),
            "error": fault.map(|mut fault| fault["error"].take()),
            "unknown_outcomes": site.forms.as_ref().map_or(0, |forms| forms.overdue_count()),
            "nodes": nodes,
            "one_city": cluster["one_city"],
        }))
    })
}

async fn read(view: &'static View, site: Arc<Site>, asked: QueryParams) -> Response {
    on_blocking_thread(site, asked, move |site, asked| {
        Handle::current().block_on(Box::pin(answer(view, site, asked)))
    })
    .await
}

/// Handles a request on a blocking thread, because a command may block its thread and the language
/// is set per thread.
pub(super) async fn on_blocking_thread(
    site: Arc<Site>,
    mut asked: QueryParams,
    handle: impl FnOnce(&Arc<Site>, QueryParams) -> Result<Response> + Send + 'static,
) -> Response {
    let turn = READ_PERMITS.acquire().await;
    let answered = tokio::task::spawn_blocking(move || {
        // Keep the semaphore permit on this thread, because the work continues even if the browser
        // disconnects.
        let _turn = turn;
        language::reading(language_of(&mut asked), || {
            handle(&site, asked).unwrap_or_else(|error| json(told::fault(&error, &site)))
        })
    });
    answered.await.unwrap_or_else(|_| StatusCode::INTERNAL_SERVER_ERROR.into_response())
}

async fn answer(view: &View, site: &Site, mut asked: QueryParams) -> Result<Response> {
    let list = if site.menu.is_wall { None } else { asked.remove("csv") };
    let Some(list) = list else {
        return Ok(json(told::with_forms(view.json(site, &asked).await?, site)));
    };
    // A CSV file cannot say that its data is stale, so a quorum must confirm the data.
    let reader = Reader::Spreadsheet(language::chosen());
    let page = language::awaited_by(reader, view.confirmed(site, &asked)).await?;
    let sheet = page.into_sheet(Some(&list))?;
    Ok(([(header::CONTENT_TYPE, assets::CSV)], sheet).into_response())
}

fn language_of(asked: &mut QueryParams) -> Language {
    Language::of_locale(&asked.remove("lang").unwrap_or_default())
}

pub(super) fn json(answer: Value) -> Response {
    let text = told::for_people(answer).to_string();
    ([(header::CONTENT_TYPE, "application/json")], text).into_response()
}
