//! Where a setting is taken from: what was typed, then a typed `--context`, then the
//! environment, then the current context.
//!
//! The endpoints, the cluster's id and the caller are taken each as a whole: a key of one
//! source beside a certificate of another would have a command recorded as somebody else's.

use std::path::{Component, Path, PathBuf};
use std::sync::OnceLock;

use anyhow::{Result, bail};
use clap::parser::ValueSource;
use clap::{ArgMatches, Args, FromArgMatches};

use super::contexts::{Contexts, Unreadable};
use super::settings::Settings;
use crate::exit::Usage;
use crate::language::Language;
use crate::language::worded;

/// Who said it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Source {
    /// A flag of the command line.
    Typed,
    /// The context that `--context` names.
    Context(String),
    /// A variable.
    Environment,
    /// The context that counts where nothing else does.
    Current(String),
}

impl Source {
    /// For programs.
    pub(crate) fn code(&self) -> &'static str {
        match self {
            Self::Typed => "TYPED",
            Self::Context(_) => "CONTEXT",
            Self::Environment => "ENVIRONMENT",
            Self::Current(_) => "CURRENT_CONTEXT",
        }
    }

    pub(crate) fn words(&self) -> String {
        match self {
            Self::Typed => worded("typed"),
            Self::Context(name) => format!("context {name}, which was typed"),
            Self::Environment => worded("environment"),
            Self::Current(name) => format!("current context {name}"),
        }
    }
}

/// The files that prove who calls.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Caller {
    /// DIR/USER.
    User(PathBuf),
    Files {
        ca: PathBuf,
        cert: PathBuf,
        key: PathBuf,
    },
}

/// As clap takes it.
#[derive(Debug, Args)]
struct Flags {
    #[command(flatten)]
    settings: Settings,
    /// The cluster and the identity that `context add` keeps under this name; goes before
    /// the environment and the current context.
    #[arg(long, global = true, value_name = "NAME")]
    context: Option<String>,
}

/// What every source says of the cluster and the caller.
#[derive(Clone, Debug, Default)]
pub(crate) struct Connection {
    typed: Settings,
    context: Option<String>,
    environment: Settings,
    /// Read when it is needed, and once: two readings might be of two files.
    contexts: OnceLock<Result<Contexts, Unreadable>>,
}

impl FromArgMatches for Connection {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        Self::from_arg_matches_mut(&mut matches.clone())
    }

    fn from_arg_matches_mut(matches: &mut ArgMatches) -> Result<Self, clap::Error> {
        // Who takes the values out cannot ask any more where they came from.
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
    /// Addresses of nodes, none if nobody says any.
    pub(crate) fn endpoints(&self) -> Result<Option<(Source, Vec<String>)>> {
        self.first(|settings| {
            let named = settings.endpoints.iter().filter(|endpoint| !endpoint.is_empty());
            Some(named.cloned().collect::<Vec<String>>()).filter(|endpoints| !endpoints.is_empty())
        })
    }

    /// The cluster that is meant. It protects also who types endpoints: nodes of another
    /// cluster than the current context's refuse them.
    pub(crate) fn cluster_id(&self) -> Result<Option<(Source, String)>> {
        let found = self.first(|settings| settings.cluster_id.clone());
        match found {
            // Whoever needs more of a broken file than this is told.
            Err(_) if self.context.is_none() => Ok(None),
            found => found,
        }
    }

    /// The revocation list against which nodes are checked, if any source names one.
    pub(crate) fn crl(&self) -> Result<Option<(Source, PathBuf)>> {
        match self.first(|settings| settings.crl.clone()) {
            // As for the cluster id, a command that needs nothing else from a broken file runs.
            Err(_) if self.context.is_none() => Ok(None),
            found => found,
        }
    }

    /// Who calls.
    pub(crate) fn caller(&self) -> Result<(Source, Caller)> {
        let found = self.first(|settings| settings.names_caller().then(|| settings.clone()))?;
        let Some((source, settings)) = found else {
            bail!(Usage(
                "nobody is named who calls: give --identity DIR/USER, or --ca, --cert and --key, \
                 or choose a context: `registryctl context list`"
                    .to_owned()
            ));
        };
        // The authority says which nodes are believed, not who calls. A wrong one ends in a
        // refused handshake, before anything is asked: it may be typed for whoever calls, or be
        // everybody's on this machine.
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

    /// DIR/USER; of USER alone the folder is that of the context's identity.
    pub(crate) fn in_folder(&self, identity: &Path) -> Result<PathBuf> {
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
            bail!(Usage(format!(
                "identity {user}: must be DIR/USER, a folder made by `pki init` and a user's name \
                 in it, e.g. pki/{user}; a name alone is one in the folder of the context's \
                 identity, and there is none"
            )));
        };
        Ok(folder.join(user))
    }

    /// The context in use, if there is one.
    pub(crate) fn context(&self) -> Result<Option<(&str, &Settings)>> {
        match &self.context {
            Some(name) => Ok(Some((name, self.contexts()?.named(name)?))),
            None => self.contexts()?.current(),
        }
    }

    /// What the person of the context in use reads; a file that cannot be read says nothing.
    pub(crate) fn language(&self) -> Option<Language> {
        self.context().ok()??.1.language
    }

    /// Of the context that names the nodes: another one's file is about another registry.
    pub(crate) fn published_days(&self) -> Result<Option<PathBuf>> {
        Ok(match self.endpoints()? {
            Some((Source::Context(name) | Source::Current(name), _)) => {
                self.contexts()?.named(&name)?.published_days.clone()
            }
            _ => None,
        })
    }

    /// Variables that go before the current context.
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

    /// All of them.
    pub(crate) fn contexts(&self) -> Result<&Contexts> {
        let read = self.contexts.get_or_init(Contexts::read);
        read.as_ref().map_err(|unreadable| unreadable.clone().into())
    }

    /// What the first source says that says something.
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
        // A typed context stands in the place of the current one, which may be of another
        // cluster.
        if self.context.is_some() {
            return Ok(None);
        }
        let current = self.contexts()?.current()?;
        Ok(current
            .and_then(|(name, settings)| Some((Source::Current(name.to_owned()), of(settings)?))))
    }
}

/// One of the three files, or which one of the source lacks.
fn given(file: Option<PathBuf>, key: &str, source: &Source) -> Result<PathBuf, Usage> {
    file.ok_or_else(|| {
        Usage(match source {
            Source::Typed => format!(
                "no --{key}: --ca, --cert and --key are taken from one place as a whole; type it \
                 too, or --identity DIR/USER"
            ),
            Source::Environment => {
                let variable = format!("REGISTRY_{}", key.to_uppercase());
                format!(
                    "{variable} is not set: REGISTRY_CA, REGISTRY_CERT and REGISTRY_KEY are taken \
                     as a whole; set it too, or type --identity DIR/USER"
                )
            }
            Source::Context(name) | Source::Current(name) => format!(
                "context {name} has no `{key}`: `ca`, `cert` and `key` are taken as a whole; make \
                 it again with `registryctl context add {name} --replace`"
            ),
        })
    })
}

#[cfg(test)]
#[path = "sources_tests.rs"]
mod tests;
