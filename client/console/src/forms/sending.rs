//! Sends a confirmed request, always under the request id that was stored before the first attempt.

use std::collections::BTreeSet;
use std::fs;
use std::sync::{Arc, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use registry_client::WriteTracker;
use registry_command_context::global::Global;
use registry_command_context::task::Task;
use registry_presentation::language;
use registry_presentation::output::{self, Page};
use registry_presentation::say;
use registry_support::clock::now_ms;
use registry_support::errors::Usage;
use serde_json::Value;
use tokio::runtime::Handle;

use super::request::{DAY_MS, MINUTE_MS, Request, State, sha256};
use super::store::Store;
use super::{Forms, catalogue, fields, outcome, review, wording};
use crate::{Site, parser};

/// How long after a confirmation the console repeats a request by itself. Later, the person must ask
/// for it, because they may have settled the matter in another way.
const AUTOMATIC_RETRY_MS: i64 = 10 * MINUTE_MS;
const RETRY_DELAY: Duration = Duration::from_secs(2);
/// The ledger remembers a request id for 30 days. A later attempt could be booked a second time.
const LAST_RETRY_MS: i64 = 29 * DAY_MS;

/// Returns a request of this command whose outcome is unknown. While one exists, no other request of
/// the command is accepted, because it may be the same request entered again.
pub(super) fn unresolved<'a>(recent: &'a [Request], command: &str) -> Option<&'a Request> {
    recent.iter().find(|other| other.state == State::Unknown && other.command == command)
}

pub(super) fn can_repeat(request: &Request, now_ms: i64) -> bool {
    request.confirmed_at_ms.is_some_and(|confirmed| (now_ms - confirmed).abs() < LAST_RETRY_MS)
}

/// Records the confirmation of a draft. Returns the request that now stands for it: the draft
/// itself, or another request that it would have repeated. Confirming again changes nothing.
pub(super) fn confirm(
    store: &Store,
    id: &str,
    content_sha256: &str,
    now_ms: i64,
) -> Result<Request> {
    let _lock = store.lock()?;
    let mut request = store.read(id)?;
    if request.content_sha256() != content_sha256 {
        bail!(Usage("the confirmation does not match the stored request: reload the page and review it again".to_owned()));
    }
    if request.state != State::Draft {
        return Ok(request);
    }
    if request.is_expired_draft(now_ms) {
        bail!(Usage(
            "this draft is more than 30 minutes old and was not sent: review the form again"
                .to_owned()
        ));
    }
    // The same form may have been reviewed twice, in two tabs or after the Back button.
    let recent = store.recent()?;
    let is_twin = |other: &&Request| {
        let is_unseen = other.confirmed_at_ms.is_some_and(|at| at >= request.created_at_ms);
        other.intent == request.intent && other.state != State::Refused && is_unseen
    };
    if let Some(other) =
        recent.iter().find(is_twin).or_else(|| unresolved(&recent, &request.command))
    {
        return Ok(other.clone());
    }
    (request.state, request.confirmed_at_ms) = (State::Unknown, Some(now_ms));
    store.write(&request)?;
    Ok(request)
}

impl Forms {
    fn being_sent(&self) -> MutexGuard<'_, BTreeSet<String>> {
        self.sending.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn is_sending(&self, id: &str) -> bool {
        self.being_sent().contains(id)
    }

    /// Stops repeating a request whose outcome is unknown, so that its form can be used again.
    pub(super) fn abandon(&self, id: &str) -> Result<()> {
        let _lock = self.store.lock()?;
        let request = self.store.read(id)?;
        match request.state {
            State::Unknown => self.store.write(&Request { state: State::Abandoned, ..request }),
            _ => Ok(()),
        }
    }
}

/// Continues to send a request after a restart, if it was confirmed only minutes ago.
pub(super) fn resume(forms: &Arc<Forms>, site: &Arc<Site>, id: &str) {
    let confirmed = forms.store.read(id).ok().and_then(|request| request.confirmed_at_ms);
    if let Some(confirmed) = confirmed.filter(|at| (now_ms() - at).abs() < AUTOMATIC_RETRY_MS) {
        start(forms, site, id, confirmed);
    }
}

/// Sends a request in the background until its outcome is known, or until the automatic retries
/// after `asked_at_ms` have ended. The browser may disconnect meanwhile.
pub(super) fn start(forms: &Arc<Forms>, site: &Arc<Site>, id: &str, asked_at_ms: i64) {
    if !forms.being_sent().insert(id.to_owned()) {
        return;
    }
    let (forms, site, id, runtime) =
        (Arc::clone(forms), Arc::clone(site), id.to_owned(), Handle::current());
    // The runtime would wait for its own blocking threads when the console stops.
    std::thread::spawn(move || {
        loop {
            match attempt(&forms.store, &site, &id, &runtime) {
                Ok(State::Unknown) => std::thread::sleep(RETRY_DELAY),
                Ok(_) => break,
                Err(error) => {
                    break output::note(&say!("request {id} cannot be continued: {error:#}"));
                }
            }
            if (now_ms() - asked_at_ms).abs() > AUTOMATIC_RETRY_MS {
                break;
            }
        }
        forms.being_sent().remove(&id);
    });
}

/// Makes one attempt, and stores its outcome.
fn attempt(store: &Store, site: &Site, id: &str, runtime: &Handle) -> Result<State> {
    let lock = store.lock()?;
    let mut request = store.read(id)?;
    if request.state != State::Unknown || !can_repeat(&request, now_ms()) {
        return Ok(State::Abandoned);
    }
    request.attempts += 1;
    store.write(&request)?;
    drop(lock);

    let operation =
        catalogue::find(&request.command, &site.holder.role).context(request.command.clone())?;
    let (task, writes) = (parser::parse(&request.line)?.task(), WriteTracker::default());
    let (result, shown, fault) = language::reading(request.language, || {
        let result = runtime.block_on(writes.track(Box::pin(run(store, site, &request, task))));
        let reword = |text: &str| wording::keeping_entered(text, operation, &request.entered);
        let shown = result.as_ref().map_or(Value::Null, |page| page.for_browser(&reword));
        let fault = result
            .as_ref()
            .err()
            .map(|error| wording::fault(error, operation, task, &site.holder.role));
        (result, shown, fault.unwrap_or_default())
    });

    let _lock = store.lock()?;
    let mut request = store.read(id)?;
    let state = outcome::after(&result, &writes.summary(), task, request.attempts == 1);
    // Another console may have found the outcome meanwhile, or the person may have given up.
    if request.state == State::Unknown
        || (request.state == State::Abandoned && state != State::Unknown)
    {
        let folder = store.folder_of(id)?;
        request.result = review::with_own_file_names(shown, &request.uploads, &folder);
        request.fault = review::with_own_file_names(fault, &request.uploads, &folder);
        let proposed = result.ok().filter(|_| request.result["is_proposal"] == true);
        request.proposal_id = proposed.and_then(|page| page.number("proposal_id"));
        request.state = state;
        store.write(&request)?;
    }
    Ok(request.state)
}

async fn run(store: &Store, site: &Site, request: &Request, task: Task) -> Result<Page> {
    let folder = store.folder_of(&request.id)?;
    for upload in &request.uploads {
        let path = folder.join(&upload.stored);
        let bytes = fs::read(&path).with_context(|| say!("cannot read {}", path.display()))?;
        if sha256(&bytes) != upload.sha256 {
            bail!(Usage(say!(
                "the stored copy of {} has changed since you reviewed it",
                upload.name
            )));
        }
    }
    // A command never overwrites a file, and an earlier attempt may have written one.
    request.outputs.iter().for_each(|name| drop(fs::remove_file(folder.join(name))));
    let line = match task {
        Task::Submit => fields::with_flag(
            &request.line,
            format!("--run={}", &sha256(request.id.as_bytes())[..24]),
        ),
        _ => request.line.clone(),
    };
    let connector = site.global.connector()?.with_timeout(Duration::from_secs(site.global.timeout));
    let request_id = task.is_single_write().then(|| request.id.clone());
    let is_confirmed = request.review["confirms_files"].as_bool() == Some(true);
    let confirm_file = is_confirmed.then_some(folder).into_iter().collect();
    let global = Global { request_id, confirm_file, ..site.global.holding(connector) };
    parser::parse(&line)?.run(&global).await
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::forms::request::{DRAFT_LIFETIME_MS, FORMAT};

    const NOW_MS: i64 = 1_800_000_000_000;

    fn draft(store: &Store, intent: &str) -> Request {
        let (id, command, intent) =
            (store.create(NOW_MS).expect("an id"), "cash withdraw".to_owned(), intent.to_owned());
        let request = Request {
            format: FORMAT,
            id,
            command,
            intent,
            created_at_ms: NOW_MS,
            ..Default::default()
        };
        store.write(&request).expect("written");
        request
    }

    #[test]
    fn only_the_shown_content_can_be_confirmed_and_only_in_time() {
        let folder = tempfile::tempdir().expect("a folder");
        let store = Store::at(folder.path());
        let shown = draft(&store, "a");
        let hash = shown.content_sha256();
        assert!(confirm(&store, &shown.id, &hash, NOW_MS + DRAFT_LIFETIME_MS + 1).is_err());
        let other_line = Request { line: vec!["--amount=9".to_owned()], ..shown.clone() };
        let other_review = Request { review: "other".into(), ..shown.clone() };
        for changed in [other_line, other_review] {
            store.write(&changed).expect("written");
            assert!(confirm(&store, &shown.id, &hash, NOW_MS).is_err());
        }
        assert_eq!(store.unresolved(), [""; 0]);
    }

    #[test]
    fn a_second_draft_of_the_same_form_leads_to_the_first_request() {
        let folder = tempfile::tempdir().expect("a folder");
        let store = Store::at(folder.path());
        let [first, twin, other] = ["a", "a", "b"].map(|intent| draft(&store, intent));
        let confirmed = |of: &Request| {
            confirm(&store, &of.id, &of.content_sha256(), NOW_MS + 1).expect("accepted")
        };
        let sent = confirmed(&first);
        assert_eq!(
            [&first, &twin, &other].map(|of| confirmed(of).id),
            [0; 3].map(|_| first.id.clone())
        );

        store.write(&Request { state: State::Done, ..sent }).expect("written");
        assert_eq!((confirmed(&twin).id, confirmed(&other).id), (first.id, other.id));
    }

    #[test]
    fn a_request_is_not_repeated_once_the_ledger_may_have_forgotten_its_id() {
        let request = Request { confirmed_at_ms: Some(NOW_MS), ..Default::default() };
        assert!(can_repeat(&request, NOW_MS + 28 * DAY_MS));
        assert!(!can_repeat(&request, NOW_MS + 30 * DAY_MS));
    }
}
