//! The precedence of connection settings: flags, then the context that `--context` names, then the
//! environment, then the current context.
//!
//! The endpoints, the cluster id and the caller's identity are each taken whole from one source.
//! Combining the key from one source with the certificate from another could record a command under
//! the wrong person.

use std::path::{Component, Path, PathBuf};
use std::sync::OnceLock;

use anyhow::{Result, bail};
use clap::parser::ValueSource;
use clap::{ArgMatches, Args, FromArgMatches};
use registry_presentation::language::{Language, worded};
use registry_presentation::say;
use registry_support::errors::Usage;

use super::contexts::{Contexts, Unreadable};
use super::settings::Settings;

/// The source of a setting.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Source {
    /// A command-line flag.
    Typed,
    /// The context that `--context` names.
    Context(String),
    /// An environment variable.
    Environment,
    /// The context that the contexts file marks as `current`. It is used if no other source gives
    /// the setting.
    Current(String),
}

impl Source {
    /// Returns the identifier by which JSON and CSV output name this source of a setting.
    pub fn code(&self) -> &'static str {
        match self {
            Self::Typed => "TYPED",
            Self::Context(_) => "CONTEXT",
            Self::Environment => "ENVIRONMENT",
            Self::Current(_) => "CURRENT_CONTEXT",
        }
    }

    pub fn words(&self) -> String {
        match self {
            Self::Typed => worded("typed"),
            Self::Context(name) => say!("context {name}, given with --context"),
            Self::Environment => worded("environment"),
            Self::Current(name) => say!("current context {name}"),
        }
    }
}

/// The files that authenticate the caller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Caller {
    /// An identity given as DIR/USER.
    User(PathBuf),
    Files {
        ca: PathBuf,
        cert: PathBuf,
        key: PathBuf,
    },
}

/// The connection flags as clap parses them.
#[derive(Debug, Args)]
struct Flags {
    #[command(flatten)]
    settings: Settings,
    /// Use the cluster and identity that `context add` saved under this name. Overrides the
    /// environment and the current context.
    #[arg(long, global = true, value_name = "NAME")]
    context: Option<String>,
}

/// The connection settings from all sources.
#[derive(Clone, Debug, Default)]
pub struct Connection {
    typed: Settings,
    context: Option<String>,
    environment: Settings,
    /// The contexts file. It is read on demand and only once, because it could change between two
    /// reads.
    contexts: OnceLock<Result<Contexts, Unreadable>>,
}

impl FromArgMatches for Connection {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        Self::from_arg_matches_mut(&mut matches.clone())
    }

    fn from_arg_matches_mut(matches: &mut ArgMatches) -> Result<Self, clap::Error> {
        // Record which flags were given on the command line before parsing them. Parsing removes
        // each value from `matches`, together with the information about where it came from.
        let was_typed =
            |id: &&clap::Id| matches.value_source(id.as_str()) == Some(ValueSource::CommandLine);
        let typed: Vec<String> = matches.ids().filter(was_typed).map(ToString::to_string).collect();
        let Flags { settings, context } = Flags::from_arg_matches_mut(matches)?;
        let is_typed = |name: &str| typed.iter().any(|id| id == name);
        Ok(Self {
            typed: settings.clone().only(is_typed),
            environment: settings.only(|name| !is_typed(name)),
            context,
            contexts: OnceLock::new(),
        })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

impl Args for Connection {
    fn augment_args(command: clap::Command) -> clap::Command {
        Flags::augment_args(command)
    }

    fn augment_args_for_update(command: clap::Command) -> clap::Command {
        Flags::augment_args_for_update(command)
    }
}

impl Connection {
    /// Returns the settings of one context alone, read again from the contexts file.
    pub fn of_context(name: &str) -> Self {
        Self { context: Some(name.to_owned()), ..Self::default() }
    }

    /// Returns whether no flag, environment variable or current context gives any setting.
    pub fn is_empty(&self) -> bool {
        let is_unset = |settings: &Settings| *settings == Settings::default();
        is_unset(&self.typed) && is_unset(&self.environment) && matches!(self.context(), Ok(None))
    }

    /// Returns whether `--context` was given.
    pub fn names_context(&self) -> bool {
        self.context.is_some()
    }

    /// Returns the node addresses, or `None` if no source gives any.
    pub fn endpoints(&self) -> Result<Option<(Source, Vec<String>)>> {
        self.first(|settings| {
            let named = settings.endpoints.iter().filter(|endpoint| !endpoint.is_empty());
            Some(named.cloned().collect::<Vec<String>>()).filter(|endpoints| !endpoints.is_empty())
        })
    }

    /// Returns the expected cluster id. The current context's id applies even when `--endpoints` is
    /// given, so nodes of a different cluster reject the call.
    pub fn cluster_id(&self) -> Result<Option<(Source, String)>> {
        let found = self.first(|settings| settings.cluster_id.clone());
        match found {
            // Ignore a broken contexts file here. A command that needs other settings from it
            // reports the error.
            Err(_) if self.context.is_none() => Ok(None),
            found => found,
        }
    }

    /// The revocation list against which nodes are checked, if any source names one.
    pub fn crl(&self) -> Result<Option<(Source, PathBuf)>> {
        match self.first(|settings| settings.crl.clone()) {
            // Ignore a broken contexts file here, so that a command that needs no settings from the
            // file still runs.
            Err(_) if self.context.is_none() => Ok(None),
            found => found,
        }
    }

    /// Returns the caller's identity files and their source.
    pub fn caller(&self) -> Result<(Source, Caller)> {
        let found = self.first(|settings| settings.names_caller().then(|| settings.clone()))?;
        let Some((source, settings)) = found else {
            bail!(Usage(
                "no identity: give --identity DIR/USER, or --ca, --cert and --key, or choose a \
                 context: `registryctl context list`"
                    .to_owned()
            ));
        };
        // The CA may come from a different source than the certificate and key. That is safe,
        // because the CA only selects which nodes are trusted, and a wrong CA fails the handshake
        // before any request is sent. So --ca overrides the CA of a context or of the environment,
        // and REGISTRY_CA can be combined with --cert and --key.
        let typed = self.typed.ca.clone();
        let caller = match settings.identity {
            Some(identity) => {
                let user = Caller::User(self.in_folder(&identity)?);
                match typed.filter(|_| source != Source::Typed) {
                    Some(ca) => user.believing(ca)?,
                    None => user,
                }
            }
            None => {
                let shared = self.environment.ca.clone().filter(|_| source == Source::Typed);
                Caller::Files {
                    ca: given(typed.or(settings.ca).or(shared), "ca", &source)?,
                    cert: given(settings.cert, "cert", &source)?,
                    key: given(settings.key, "key", &source)?,
                }
            }
        };
        Ok((source, caller))
    }

    /// Completes an identity to the form DIR/USER. If only USER is given, DIR is taken from the
    /// identity that is saved in the context.
    pub fn in_folder(&self, identity: &Path) -> Result<PathBuf> {
        let mut parts = identity.components();
        let (Some(Component::Normal(user)), None) = (parts.next(), parts.next()) else {
            return Ok(identity.to_owned());
        };
        let context = match &self.context {
            Some(name) => Some(self.contexts()?.named(name)?),
            None => self.contexts()?.current()?.map(|(_, settings)| settings),
        };
        let own = context.and_then(|settings| settings.identity.as_deref()?.parent());
        let Some(folder) = own else {
            let user = user.display();
            bail!(Usage(say!(
                "identity {user}: must be DIR/USER, where DIR is a folder made by `pki init` \
                 and USER is a user's name, e.g. pki/{user}; you can omit DIR only if your \
                 context has an identity"
            )));
        };
        Ok(folder.join(user))
    }

    /// Returns the context in use, if any.
    pub fn context(&self) -> Result<Option<(&str, &Settings)>> {
        match &self.context {
            Some(name) => Ok(Some((name, self.contexts()?.named(name)?))),
            None => self.contexts()?.current(),
        }
    }

    /// Returns the language of the context in use, or `None` if the contexts file cannot be read.
    pub fn language(&self) -> Option<Language> {
        self.context().ok()??.1.language
    }

    /// Returns the file that lists the days with real published figures, for a registry with sample
    /// data.
    ///
    /// The file is taken only from the context that supplies the endpoints, because any other
    /// context describes a different registry.
    pub fn published_days(&self) -> Result<Option<PathBuf>> {
        Ok(match self.endpoints()? {
            Some((Source::Context(name) | Source::Current(name), _)) => {
                self.contexts()?.named(&name)?.published_days.clone()
            }
            _ => None,
        })
    }

    /// Returns the environment variables that are set and override the current context.
    pub(crate) fn variables(&self) -> Vec<&'static str> {
        let of = &self.environment;
        let set = [
            (!of.endpoints.is_empty(), "REGISTRY_ENDPOINTS"),
            (of.identity.is_some(), "REGISTRY_IDENTITY"),
            (of.cert.is_some(), "REGISTRY_CERT"),
            (of.key.is_some(), "REGISTRY_KEY"),
            (of.crl.is_some(), "REGISTRY_CRL"),
            (of.cluster_id.is_some(), "REGISTRY_CLUSTER_ID"),
        ];
        set.into_iter().filter_map(|(is_set, name)| is_set.then_some(name)).collect()
    }

    /// Returns all contexts, reading the file on first use.
    pub fn contexts(&self) -> Result<&Contexts> {
        let read = self.contexts.get_or_init(Contexts::read);
        read.as_ref().map_err(|unreadable| unreadable.clone().into())
    }

    /// Returns a setting from the first source that has it.
    fn first<T>(&self, of: impl Fn(&Settings) -> Option<T>) -> Result<Option<(Source, T)>> {
        if let Some(found) = of(&self.typed) {
            return Ok(Some((Source::Typed, found)));
        }
        if let Some(name) = &self.context
            && let Some(found) = of(self.contexts()?.named(name)?)
        {
            return Ok(Some((Source::Context(name.clone()), found)));
        }
        if let Some(found) = of(&self.environment) {
            return Ok(Some((Source::Environment, found)));
        }
        // With `--context`, never fall back to the current context, which may belong to a different
        // cluster.
        if self.context.is_some() {
            return Ok(None);
        }
        let current = self.contexts()?.current()?;
        Ok(current
            .and_then(|(name, settings)| Some((Source::Current(name.to_owned()), of(settings)?))))
    }
}

/// Returns the CA, certificate or key file, or an error that names the missing setting.
fn given(file: Option<PathBuf>, key: &str, source: &Source) -> Result<PathBuf, Usage> {
    file.ok_or_else(|| {
        Usage(match source {
            Source::Typed => say!(
                "no --{key} was given: --ca, --cert and --key must be given together; add the \
                 missing flag, or use --identity DIR/USER"
            ),
            Source::Environment => {
                let variable = format!("REGISTRY_{}", key.to_uppercase());
                say!(
                    "{variable} is not set: REGISTRY_CA, REGISTRY_CERT and REGISTRY_KEY must be \
                     set together; set it too, or use --identity DIR/USER"
                )
            }
            Source::Context(name) | Source::Current(name) => say!(
                "context {name} has no `{key}`: `ca`, `cert` and `key` must be set together; \
                 create it again with `registryctl context add {name} --replace`"
            ),
        })
    })
}

#[cfg(test)]
#[path = "sources_tests.rs"]
mod tests;
