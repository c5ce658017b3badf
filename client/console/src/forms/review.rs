//! Validates a submitted form and previews its effect. The result is a stored draft, and no write is
//! sent.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use clap::error::{ContextKind, ContextValue, ErrorKind};
use registry_client::{WriteTracker, new_request_id};
use registry_command_context::exit::client_error;
use registry_command_context::global::{Global, Origin};
use registry_command_context::preview::Previewed;
use registry_command_context::task::Task;
use registry_presentation::language::{self, say};
use registry_presentation::output::Page;
use registry_presentation::say;
use registry_support::clock::now_ms;
use registry_support::errors::Usage;
use registry_support::table_file::needs_confirmation;
use serde::Deserialize;
use serde_json::{Value, json};

use super::catalogue::{Operation, Source};
use super::fields::{self, Kind};
use super::filling::{Entered, Filled, Filler};
use super::lookups::{self, Lookups};
use super::request::{DAY_MS, FORMAT, Request, State, Upload, sha256};
use super::{Forms, rejection, sending, values, wording};
use crate::{Site, advice, parser};

/// A form as the page submits it.
#[derive(Deserialize)]
pub(super) struct Submitted {
    pub command: String,
    #[serde(default)]
    pub(super) entered: Entered,
    #[serde(default)]
    files: BTreeMap<String, Vec<SubmittedFile>>,
    /// The `confirmation` of an earlier refusal, if the person has confirmed its doubts.
    #[serde(default)]
    confirmation: String,
}

#[derive(Deserialize)]
struct SubmittedFile {
    name: String,
    base64: String,
}

impl Submitted {
    /// Identifies the values and the files, so that a confirmation does not hold for a changed form.
    fn fingerprint(&self) -> String {
        let files = self.files.values().flatten().map(|file| sha256(file.base64.as_bytes()));
        sha256(
            json!([self.command, self.entered, files.collect::<Vec<_>>()]).to_string().as_bytes(),
        )
    }
}

/// A submitted form on its way to becoming a draft.
struct Review<'a> {
    site: &'a Site,
    global: &'a Global,
    operation: &'static Operation,
    folder: PathBuf,
    request: Request,
}

/// Reviews a form. Returns the id of the new draft, the id of an unresolved request that the form
/// might repeat, or the problems of the form's fields.
pub(super) async fn of(
    forms: &Forms,
    site: &Site,
    operation: &'static Operation,
    form: Submitted,
) -> Result<Value> {
    let recent = forms.store.recent()?;
    if let Some(unresolved) = sending::unresolved(&recent, operation.command) {
        return Ok(json!({ "id": unresolved.id, "is_earlier": true }));
    }
    let created_at_ms = now_ms();
    let id = forms.store.create(created_at_ms)?;
    let request = Request {
        format: FORMAT,
        id: id.clone(),
        command: operation.command.to_owned(),
        entered: form.entered.clone(),
        language: language::chosen(),
        print_key: new_request_id()?,
        created_at_ms,
        ..Default::default()
    };
    let folder = forms.store.folder_of(&id)?;
    let is_confirmed = !form.confirmation.is_empty() && form.confirmation == form.fingerprint();
    let confirm_file = is_confirmed.then(|| folder.clone()).into_iter().collect();
    let global = Global { confirm_file, ..site.global.clone() };
    let mut review = Review { site, global: &global, operation, folder, request };
    let refusal = review.prepare(&form, &recent).await.unwrap_or_else(|error| {
        let mut fault = wording::fault(&error, operation, Task::Read, &site.holder.role);
        rejection::place(&mut fault, &error, operation, &site.holder.role);
        let mut refusal = json!({ "error": fault });
        if needs_confirmation(&error) {
            refusal["confirmation"] = form.fingerprint().into();
        }
        Some(refusal)
    });
    let Review { folder, mut request, .. } = review;
    if let Some(refusal) = refusal {
        forms.store.remove(&id);
        return Ok(with_own_file_names(refusal, &request.uploads, &folder));
    }
    request.review = with_own_file_names(request.review, &request.uploads, &folder);
    request.result = with_own_file_names(request.result, &request.uploads, &folder);
    forms.store.write(&request)?;
    forms.store.purge(created_at_ms)?;
    Ok(json!({ "id": id }))
}

impl Review<'_> {
    /// Completes the request. Returns the response for the page if the form cannot be accepted.
    async fn prepare(&mut self, form: &Submitted, recent: &[Request]) -> Result<Option<Value>> {
        let (site, operation) = (self.site, self.operation);
        let lookups = Lookups::new(self.global);
        let mut filler =
            Filler { lookups, arguments: BTreeMap::new(), holder: &site.holder, suggests: false };
        let mut all = filler.fill(operation, &form.entered).await?;
        for filled in all.iter_mut().filter(|filled| filled.field.is_upload()) {
            self.attach(filled, form, &mut filler.lookups).await?;
            let flag = filled.field.input.flag;
            filler.arguments.extend(filled.arguments.first().map(|first| (flag, first.clone())));
        }
        if let Some(problems) = self.problems(&mut all)? {
            return Ok(Some(problems));
        }
        let values = all.iter().flat_map(|of| of.arguments.iter().map(|value| (&of.field, value)));
        self.request.line = fields::command_line(operation, values);
        let command = match parser::parse(&self.request.line) {
            Ok(command) => command,
            Err(error) => return Ok(Some(json!({ "fields": refused_fields(&error, operation)? }))),
        };
        let mut pages = Vec::new();
        if operation.is_read() {
            let page = filler.lookups.run(self.request.line.clone()).await?;
            (self.request.state, self.request.result) = (State::Done, self.shown(&page));
        } else {
            match self.preview(command.task(), &mut filler.lookups).await? {
                Some(page) if page.alarm().is_some() => {
                    return Ok(Some(json!({ "problem": self.shown(&page) })));
                }
                previewed => pages.extend(previewed),
            }
        }
        for line in operation.context.iter().filter_map(|of| lookups::line(of, &filler.arguments)) {
            pages.push(filler.lookups.run(line).await?);
        }
        self.describe(&all, &pages, recent);
        self.request.review["needs_second_person"] = self.needs_second_person().into();
        self.request.review["confirms_files"] = (!self.global.confirm_file.is_empty()).into();
        Ok(None)
    }

    /// Gives a file field its arguments: the stored copies of the uploads, or a file to write.
    async fn attach(
        &mut self,
        filled: &mut Filled,
        form: &Submitted,
        lookups: &mut Lookups<'_>,
    ) -> Result<()> {
        let mut names = Vec::new();
        match filled.field.input.source {
            Source::Output(name) => {
                self.request.outputs.push(name.to_owned());
                names.push(name.to_owned());
            }
            Source::Policy => {
                let is_saved = lookups.save_policy(&self.folder.join("policy.txt")).await?;
                names.extend(is_saved.then(|| "policy.txt".to_owned()));
            }
            _ => {
                let files = form.files.get(filled.field.input.flag).map_or(&[][..], Vec::as_slice);
                let most = if filled.field.kind == Kind::Files { usize::MAX } else { 1 };
                let first = self.request.uploads.len();
                // A report is assigned to its firm by its name, and an application lists its documents.
                let keeps_name = ["reports", "attach"].contains(&filled.field.input.flag);
                files.iter().take(most).try_for_each(|file| self.store_upload(file, keeps_name))?;
                let uploads = &self.request.uploads[first..];
                names.extend(uploads.iter().map(|upload| upload.stored.clone()));
                filled.label =
                    uploads.iter().map(|of| of.name.as_str()).collect::<Vec<_>>().join(", ");
            }
        }
        filled.arguments =
            names.iter().map(|name| self.folder.join(name).display().to_string()).collect();
        Ok(())
    }

    fn store_upload(&mut self, file: &SubmittedFile, keeps_name: bool) -> Result<()> {
        let bytes = data_encoding::BASE64.decode(file.base64.as_bytes())?;
        // Only letters and digits are kept, after a prefix. A name from a browser could otherwise
        // name another folder, or a device on Windows.
        let (stem, extension) = file.name.rsplit_once('.').unwrap_or((&file.name, ""));
        let stem = if keeps_name { stem } else { "file" };
        let stem: String = stem.chars().filter(|it| it.is_alphanumeric()).take(70).collect();
        let extension: String =
            extension.chars().filter(char::is_ascii_alphanumeric).take(16).collect();
        let stored = format!("upload-{}-{stem}.{extension}", self.request.uploads.len() + 1);
        let stored = stored.trim_end_matches('.').to_owned();
        let path = self.folder.join(&stored);
        let written = File::create(&path)
            .and_then(|mut copy| copy.write_all(&bytes).and_then(|()| copy.sync_all()));
        written.with_context(|| say!("cannot write {}", path.display()))?;
        self.request.uploads.push(Upload {
            name: file.name.clone(),
            stored,
            sha256: sha256(&bytes),
        });
        Ok(())
    }

    /// Returns the problem of each field that has one. Fails if the registry is unavailable.
    fn problems(&self, all: &mut [Filled]) -> Result<Option<Value>> {
        let (mut entered, mut known) = (serde_json::Map::new(), serde_json::Map::new());
        for filled in all {
            let message = match filled.problem.take() {
                Some(error) if !filled.is_visible() && entered.is_empty() => return Err(error),
                Some(error) if client_error(&error).is_some_and(is_about_the_connection) => {
                    return Err(error);
                }
                Some(error) => {
                    wording::fault(&error, self.operation, Task::Read, "")["message"].take()
                }
                None if filled.arguments.is_empty() && filled.field.is_required() => {
                    missing().into()
                }
                None => continue,
            };
            let problems = if filled.is_known { &mut known } else { &mut entered };
            problems.insert(filled.field.input.flag.to_owned(), message);
        }
        // A known value depends on entered values, so it is reported only if those are valid.
        Ok([entered, known].into_iter().find(|of| !of.is_empty()).map(|of| json!({ "fields": of })))
    }

    /// Returns whether the request becomes a proposal although its effect does not say so.
    fn needs_second_person(&self) -> bool {
        (self.operation.is_officers_order && self.site.holder.role == "registry")
            || self.request.line.iter().any(|word| word == "--propose")
    }

    /// Runs the command as far as that is possible without a write, and returns what it found.
    async fn preview(&self, task: Task, lookups: &mut Lookups<'_>) -> Result<Option<Page>> {
        let line = &self.request.line;
        if matches!(task, Task::Submit | Task::Import | Task::File) {
            return lookups.run(fields::with_flag(line, "--dry-run".to_owned())).await.map(Some);
        }
        // Only a write with a request id can be held back.
        if !task.is_single_write() {
            return Ok(None);
        }
        let request_id = Some(self.request.id.clone());
        let sending = Global { request_id, ..self.global.clone() };
        let describing = Global { origin: Origin::FormPreview, ..sending.clone() };
        let command = parser::parse(line)?;
        let page = match WriteTracker::until_first_write(Box::pin(command.run(&describing))).await {
            Some(Err(error)) => Some(error.downcast::<Previewed>()?.0),
            Some(Ok(page)) => return Ok(Some(page)),
            None => None,
        };
        if page.as_ref().is_none_or(|page| page.alarm().is_none()) {
            rejection::check(line, &sending).await?;
        }
        Ok(page)
    }

    /// Formats a page for the person. A proposal or a verified certificate quotes another person's
    /// words, so it is never reworded.
    fn shown(&self, page: &Page) -> Value {
        let is_proposal = self.operation.inputs.iter().any(|input| input.flag == "proposal");
        if is_proposal || self.operation.command == "verify" {
            return page.for_browser(&str::to_owned);
        }
        let entered = &self.request.entered;
        page.for_browser(&|text| wording::keeping_entered(text, self.operation, entered))
    }

    /// Records what the person is shown, and what the person asked for.
    fn describe(&mut self, all: &[Filled], pages: &[Page], recent: &[Request]) {
        let chosen = all.iter().filter(|of| !of.is_known && !of.field.is_upload());
        let is_decisive =
            |of: &&Filled| !["propose", "document", "reason"].contains(&of.field.input.flag);
        let chosen: Vec<_> = chosen.filter(is_decisive).map(|of| &of.arguments).collect();
        let files: Vec<&String> =
            self.request.uploads.iter().map(|upload| &upload.sha256).collect();
        let intent = sha256(json!([self.operation.command, chosen, files]).to_string().as_bytes());
        let repeats = repeated(recent, self.operation.command, &intent, self.request.created_at_ms);

        let name = |flag: &str| {
            all.iter().find(|of| of.field.input.flag == flag).map(|of| of.name.clone())
        };
        let shown = all.iter().filter(|of| of.is_visible() && !of.arguments.is_empty());
        let fact = |of: &Filled| {
            let capitals = values::in_capitals(of.field.input.unit, &of.arguments);
            (wording::text(of.field.input.label), of.label.clone() + &capitals.unwrap_or_default())
        };
        let facts: Vec<_> = shown.map(fact).collect();
        self.request.review = json!({
            "effect": wording::filled(wording::text(self.operation.effect), name),
            "facts": facts,
            "pages": pages.iter().map(|page| self.shown(page)).collect::<Value>(),
            "repeats_at_ms": repeats,
        });
        self.request.intent = intent;
    }
}

/// Returns when the person confirmed a request that the new one may repeat: an equal request of the
/// last week, or any request of this command whose outcome they never learned.
fn repeated(recent: &[Request], command: &str, intent: &str, now_ms: i64) -> Option<i64> {
    let may_be_repeated = |earlier: &&Request| match earlier.state {
        State::Abandoned => earlier.command == command,
        State::Done | State::Stopped => {
            earlier.intent == intent && now_ms - earlier.created_at_ms < 7 * DAY_MS
        }
        State::Draft | State::Unknown | State::Refused => false,
    };
    recent.iter().filter(may_be_repeated).find_map(|earlier| earlier.confirmed_at_ms)
}

fn is_about_the_connection(error: &registry_client::ClientError) -> bool {
    matches!(
        error,
        registry_client::ClientError::Unavailable { .. } | registry_client::ClientError::Setup(_)
    )
}

fn missing() -> String {
    say("fill in this field").into_owned()
}

/// Assigns a refusal of the command's parser to the fields that it names.
fn refused_fields(
    error: &clap::Error,
    operation: &Operation,
) -> Result<BTreeMap<&'static str, String>> {
    let named = [ContextKind::InvalidArg, ContextKind::PriorArg]
        .into_iter()
        .filter_map(|kind| error.get(kind));
    let named =
        named.map(ContextValue::to_string).collect::<Vec<_>>().join(" ").to_ascii_lowercase();
    let words: Vec<&str> =
        named.split([' ', ',', '<', '>', '|']).map(|word| word.trim_start_matches("--")).collect();
    let message = match error.kind() {
        ErrorKind::MissingRequiredArgument => missing(),
        ErrorKind::ArgumentConflict => {
            say("the marked fields exclude each other: clear one of them").into_owned()
        }
        _ => advice::without_commands(&say(&parser::cause(error)), Some(operation)),
    };
    let flags = operation.inputs.iter().map(|input| input.flag).filter(|flag| words.contains(flag));
    let fields: BTreeMap<_, _> = flags.map(|flag| (flag, message.clone())).collect();
    if fields.is_empty() {
        bail!(Usage(parser::cause(error)));
    }
    Ok(fields)
}

/// Replaces the paths in the request's folder with the file names that the person knows.
pub(super) fn with_own_file_names(value: Value, uploads: &[Upload], folder: &Path) -> Value {
    let inner = |value| with_own_file_names(value, uploads, folder);
    match value {
        Value::String(text) => {
            let text = text.replace(&folder.join("").display().to_string(), "");
            uploads
                .iter()
                .fold(text, |text, upload| text.replace(&upload.stored, &upload.name))
                .into()
        }
        Value::Array(items) => items.into_iter().map(inner).collect(),
        Value::Object(fields) => {
            Value::Object(fields.into_iter().map(|(key, of)| (key, inner(of))).collect())
        }
        other => other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_abandoned_request_is_mentioned_whatever_its_age_and_values() {
        let earlier = |state| {
            [Request {
                state,
                command: "a".to_owned(),
                intent: "1".to_owned(),
                confirmed_at_ms: Some(5),
                ..Default::default()
            }]
        };
        assert_eq!(repeated(&earlier(State::Abandoned), "a", "2", 40 * DAY_MS), Some(5));
        assert_eq!(repeated(&earlier(State::Done), "a", "1", DAY_MS), Some(5));
        for (state, intent, days) in
            [(State::Done, "2", 1), (State::Done, "1", 8), (State::Refused, "1", 1)]
        {
            assert_eq!(repeated(&earlier(state), "a", intent, days * DAY_MS), None);
        }
    }
}
