//! `context`: saves a cluster and an identity under a name that the user chooses.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use clap::{Args, Subcommand};
use registry_client::Cluster;
use registry_presentation::language::{Language, worded};
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_support::errors::Usage;
use toml_edit::{Array, DocumentMut, Item, Table, TableLike, Value, value};

use super::{Caller, Contexts, Settings, Source, whoami};
use crate::global::Global;
use crate::passphrase::command::Passphrase;

const LONGEST_NAME: usize = 64;

#[derive(Debug, Subcommand)]
pub enum ContextCommand {
    /// Save a cluster and an identity under a name.
    ///
    /// The settings come from this command line and the environment: --endpoints, --cluster-id, and
    /// either --identity or --ca, --cert and --key. No node is contacted. The first context becomes
    /// the current context.
    Add(Add),
    /// Make a context the current context.
    ///
    /// Flags and environment variables take precedence over it.
    Use(Named),
    /// List all contexts.
    List,
    /// Show a context. Default: the context in use.
    Show(Chosen),
    /// Remove a context. Its certificates and keys are not deleted.
    Remove(Named),
    /// Set, change or remove the passphrase of your private keys.
    ///
    /// Every command then asks for the passphrase, or reads it from the file that
    /// REGISTRY_PASSPHRASE_FILE names. The console asks for it once, in the browser.
    Passphrase(Passphrase),
}

#[derive(Debug, Args)]
pub struct Add {
    /// Name of the context: letters of any script, digits, `.`, `_` and `-`.
    #[arg(value_parser = name)]
    name: String,
    /// Output language for this context.
    #[arg(long = "language", id = "context_language", value_name = "LANGUAGE", value_enum)]
    language: Option<Language>,
    /// File that lists the days with real, published prices. The price board marks all other days
    /// as generated. For sample data only.
    #[arg(long, value_name = "FILE")]
    published_days: Option<PathBuf>,
    /// Replace an existing context with the same name.
    #[arg(long)]
    replace: bool,
}

#[derive(Debug, Args)]
pub struct Named {
    /// Name of the context, as `context list` shows it.
    name: String,
}

#[derive(Debug, Args)]
pub struct Chosen {
    /// Name of the context, as `context list` shows it.
    name: Option<String>,
}

/// Validates a context name. Names appear in commands that users copy, so they must not need shell
/// quoting.
pub fn name(text: &str) -> Result<String, String> {
    let fits = |letter: char| letter.is_alphanumeric() || "._-".contains(letter);
    let is_name = text.chars().all(fits) && !text.is_empty() && !text.starts_with('-');
    match is_name && text.chars().count() <= LONGEST_NAME {
        true => Ok(text.to_owned()),
        false => Err(say!(
            "must be 1 to {LONGEST_NAME} letters, digits, `.`, `_` or `-`, and not begin with `-`"
        )),
    }
}

impl ContextCommand {
    pub fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::Add(add) => add.run(global),
            Self::Use(named) => named.make_current(global),
            Self::List => {
                let contexts = global.connection.contexts()?;
                let all = contexts.all().map(|(name, of)| record(name, of, contexts));
                Ok(Page::default().many("contexts", all.collect()).one(file(contexts)))
            }
            Self::Show(chosen) => chosen.show(global),
            Self::Remove(named) => named.remove(),
            Self::Passphrase(passphrase) => passphrase.run(global),
        }
    }
}

impl Add {
    fn run(&self, global: &Global) -> Result<Page> {
        let (settings, caller) = self.settings(global)?;
        let mut identity = caller.identity()?;
        if let Some(crl) = &settings.crl {
            identity = identity.checking_revocation(crl)?;
        }
        let whose = whoami::whose(&identity)?;
        // No request is sent, but the addresses and certificates are validated as for a real call.
        let mut cluster = Cluster::new(settings.endpoints.iter().cloned(), identity);
        cluster.cluster_id.clone_from(&settings.cluster_id);
        cluster.connector()?;

        let name = self.name.as_str();
        let (after, headline) = save(name, &settings, global, |before| {
            let is_there = before.all().any(|(other, _)| other == name);
            if is_there && !self.replace {
                bail!(Usage(say!(
                    "context {name} already exists, see `registryctl context show {name}`: \
                     choose another name, or use --replace"
                )));
            }
            Ok(())
        })?;
        let kept = record(name, after.named(name)?, &after);
        Ok(Page::default().with_headline(headline).one(kept.and(whose).and(file(&after))))
    }

    /// Returns the settings from the command line and the environment, with absolute paths. Nothing
    /// is inherited from the current context.
    fn settings(&self, global: &Global) -> Result<(Settings, Caller)> {
        let connection = &global.connection;
        let is_said = |source: &Source| !matches!(source, Source::Current(_));
        let endpoints = connection.endpoints()?.filter(|(source, _)| is_said(source));
        let Some((_, endpoints)) = endpoints else {
            bail!(Usage(
                "a context needs --endpoints: the client addresses of the cluster's nodes"
                    .to_owned()
            ));
        };
        let (source, caller) = connection.caller()?;
        if !is_said(&source) {
            bail!(Usage(
                "a context needs an identity: give --identity DIR/USER, or --ca, --cert and \
                 --key"
                    .to_owned()
            ));
        }
        let cluster_id = connection.cluster_id()?.filter(|(source, _)| is_said(source));
        let crl = connection.crl()?.filter(|(source, _)| is_said(source));
        let mut settings = Settings {
            endpoints,
            crl: crl.map(|(_, crl)| whole(&crl)).transpose()?,
            cluster_id: cluster_id.map(|(_, id)| id),
            language: self.language,
            published_days: self.published_days.as_deref().map(whole).transpose()?,
            ..Default::default()
        };
        match &caller {
            Caller::User(identity) => settings.identity = Some(whole(identity)?),
            Caller::Files { ca, cert, key } => {
                settings.ca = Some(whole(ca)?);
                settings.cert = Some(whole(cert)?);
                settings.key = Some(whole(key)?);
            }
        }
        Ok((settings, caller))
    }
}

fn whole(path: &Path) -> Result<PathBuf> {
    std::path::absolute(path).with_context(|| say!("cannot resolve the path {}", path.display()))
}

/// Saves a context if `check` accepts the existing contexts. It becomes the current context if there
/// is none. Returns the new contexts, and a headline that says which of them is current.
pub fn save(
    name: &str,
    settings: &Settings,
    global: &Global,
    check: impl FnOnce(&Contexts) -> Result<()>,
) -> Result<(Contexts, String)> {
    let after = Contexts::change(|before, document| {
        check(before)?;
        write(document, name, settings)?;
        if before.current().ok().flatten().is_none() {
            document["current"] = value(name);
        }
        Ok(())
    })?;
    let headline = match after.current()? {
        Some((current, _)) if current != name => say!(
            "context {name} is saved; the current context is still {current}: switch with \
             `registryctl context use {name}`, or use --context {name}"
        ),
        _ => is_current(name, global),
    };
    Ok((after, headline))
}

/// Writes a context's settings into the TOML document. Unknown keys are preserved.
pub fn write(document: &mut DocumentMut, name: &str, settings: &Settings) -> Result<()> {
    let mut of_contexts = Table::new();
    of_contexts.set_implicit(true);
    let contexts = document.entry("contexts").or_insert(Item::Table(of_contexts));
    let contexts = contexts.as_table_like_mut().context("`contexts` is not a TOML table")?;
    let context = contexts.entry(name).or_insert(Item::Table(Table::new()));
    let context = context.as_table_like_mut().context("the context is not a TOML table")?;
    set(context, "endpoints", Some(settings.endpoints.iter().collect::<Array>()));
    set(context, "cluster_id", settings.cluster_id.as_deref());
    let files = [
        ("identity", &settings.identity),
        ("ca", &settings.ca),
        ("cert", &settings.cert),
        ("key", &settings.key),
        ("crl", &settings.crl),
        ("published_days", &settings.published_days),
    ];
    for (key, path) in files {
        let path = path.as_deref().map(|path| {
            let told = || say!("{}: only paths in UTF-8 can be saved", path.display());
            path.to_str().with_context(told)
        });
        set(context, key, path.transpose()?);
    }
    set(context, "language", settings.language.map(Language::code));
    Ok(())
}

fn set(table: &mut dyn TableLike, key: &str, to: Option<impl Into<Value>>) {
    match to {
        Some(to) => drop(table.insert(key, value(to))),
        None => drop(table.remove(key)),
    }
}

impl Named {
    fn make_current(&self, global: &Global) -> Result<Page> {
        let name = self.name.as_str();
        let after = Contexts::change(|before, document| {
            before.named(name)?;
            document["current"] = value(name);
            Ok(())
        })?;
        let page = Page::default().with_headline(is_current(name, global));
        Ok(page.one(record(name, after.named(name)?, &after)))
    }

    fn remove(&self) -> Result<Page> {
        let name = self.name.as_str();
        let mut was_current = false;
        let after = Contexts::change(|before, document| {
            before.named(name)?;
            was_current = before.is_current(name);
            if was_current {
                document.remove("current");
            }
            let contexts = document.get_mut("contexts").and_then(Item::as_table_like_mut);
            contexts
                .and_then(|contexts| contexts.remove(name))
                .context("the context no longer exists")?;
            Ok(())
        })?;
        let headline = match was_current {
            true => say!(
                "context {name} is removed, so there is no current context: choose one with \
                 `registryctl context use`"
            ),
            false => say!("context {name} is removed"),
        };
        Ok(Page::default().with_headline(headline).one(file(&after)))
    }
}

impl Chosen {
    fn show(&self, global: &Global) -> Result<Page> {
        let contexts = global.connection.contexts()?;
        let (name, settings) = match &self.name {
            Some(name) => (name.as_str(), contexts.named(name)?),
            None => global.connection.context()?.ok_or_else(|| {
                Usage(
                    "no context is in use: give a name from `registryctl context list`".to_owned(),
                )
            })?,
        };
        Ok(Page::default().one(record(name, settings, contexts).and(file(contexts))))
    }
}

/// Returns the headline for the current context, with a warning if environment variables override
/// it.
fn is_current(name: &str, global: &Global) -> String {
    let variables = global.connection.variables().join(", ");
    match variables.is_empty() {
        true => say!("{name} is the current context"),
        false => say!(
            "{name} is the current context, but these variables override it: {variables}; unset \
             them, or use --context {name}"
        ),
    }
}

fn record(name: &str, of: &Settings, contexts: &Contexts) -> Record {
    let path = |path: &Option<PathBuf>| path.as_ref().map(|path| path.display().to_string());
    let is_current = contexts.is_current(name);
    let current = if is_current { worded("current") } else { String::new() };
    let caller = path(&of.identity).or_else(|| path(&of.cert));
    Record::default()
        .with("context", name)
        .with_words("current", is_current, current)
        .with_words("identity", path(&of.identity), caller.unwrap_or_default())
        .with("endpoints", of.endpoints.clone())
        .with("cluster_id", of.cluster_id.as_deref())
        .with("language", of.language.map(Language::code))
        .with_detail("ca", path(&of.ca))
        .with_detail("cert", path(&of.cert))
        .with_detail("key", path(&of.key))
        .with_detail("crl", path(&of.crl))
}

fn file(contexts: &Contexts) -> Record {
    Record::default().with("file", contexts.path().display().to_string())
}
