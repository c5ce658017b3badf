//! The flags that every command shares.

use std::ffi::OsString;
use std::path::PathBuf;

use clap::{Args, FromArgMatches as _};
use registry_client::Connector;
use registry_presentation::language::{Language, Reader};
use registry_presentation::output::{self, Colour, Format};

use crate::context::{self, Caller, Connection};
use crate::unfinished::UnfinishedRequests;

/// The global flags: the cluster to connect to, the caller's identity and the output format.
#[derive(Clone, Debug, Args)]
#[command(next_help_heading = "Connection")]
pub struct Global {
    #[command(flatten)]
    pub connection: Connection,
    /// Timeout for one call including its retries, in seconds, 1 to 3600.
    #[arg(
        long,
        global = true,
        value_name = "SECONDS",
        default_value_t = 30,
        value_parser = clap::value_parser!(u64).range(1..=3600)
    )]
    pub timeout: u64,
    /// Request id of a write: 1 to 64 letters, digits and . _ : - characters. A write is never
    /// applied twice under the same id.
    ///
    /// To retry a write whose outcome is unknown, give the id from the error message. You can also
    /// choose the id in advance, for example the number of the document that authorises the
    /// operation.
    #[arg(long, global = true, value_parser = request_id)]
    pub request_id: Option<String>,
    /// Ask the registry whether it would accept a write, and send nothing. For a proposal, this also
    /// tries its approval.
    #[arg(long, global = true)]
    pub dry_run: bool,
    /// Allow a node to respond from its local state, even if it cannot reach a quorum.
    ///
    /// The response says how stale it may be.
    #[arg(long, global = true)]
    pub stale_ok: bool,
    /// Show all columns and do not wrap text, regardless of the terminal's width.
    #[arg(long, global = true)]
    pub wide: bool,
    /// Do not ask for confirmation before an irreversible operation. The prompt appears only at a
    /// terminal.
    #[arg(long, global = true)]
    pub yes: bool,
    /// Import this file despite the doubts that an earlier run listed. Repeat the flag for each file.
    #[arg(long, global = true, value_name = "FILE")]
    pub confirm_file: Vec<PathBuf>,
    /// Output format.
    #[arg(long, global = true, value_enum, default_value_t = Format::Table)]
    pub output: Format,
    /// With --output csv: the list to print, if the result has several.
    #[arg(long, global = true, value_name = "NAME")]
    pub list: Option<String>,
    /// When to use colour.
    #[arg(long, global = true, value_enum, value_name = "WHEN", default_value_t = Colour::Auto)]
    pub color: Colour,
    /// Language of messages and tables. Default: the system's language. JSON is always English.
    #[arg(long, global = true, value_enum, value_name = "LANGUAGE")]
    pub lang: Option<Language>,
    /// An open connection to the cluster that is reused across commands. The console sets it.
    #[arg(skip)]
    pub held: Option<Connector>,
    /// The store of request ids for writes without `--request-id`. The console has its own store.
    #[arg(skip)]
    pub unfinished: Option<UnfinishedRequests>,
    #[arg(skip)]
    pub origin: Origin,
}

/// Where a command was entered.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Origin {
    #[default]
    CommandLine,
    /// A form of the console, which the person has not confirmed yet.
    FormPreview,
    /// A page of the console, or a form that the person has confirmed.
    Console,
}

fn request_id(text: &str) -> Result<String, String> {
    if registry_client::is_valid_request_id(text) {
        Ok(text.to_owned())
    } else {
        Err("must be 1 to 64 characters of [A-Za-z0-9._:-]".to_owned())
    }
}

impl Global {
    /// Returns the flags that shape the output.
    pub fn output_options(&self) -> output::Options<'_> {
        output::Options {
            format: self.output,
            list: self.list.as_deref(),
            colour: self.color,
            wide: self.wide,
        }
    }

    /// Returns the role in the caller's TLS certificate. If the certificate cannot be read, the role is
    /// taken from the identity's name, which has the form `ROLE-NAME`.
    pub fn role(&self) -> Option<String> {
        let (_, caller) = self.connection.caller().ok()?;
        let holder = caller.identity().ok().and_then(|identity| identity.holder().ok());
        if let Some(holder) = holder {
            return Some(holder.role);
        }
        let Caller::User(identity) = caller else { return None };
        let (role, _) = identity.file_name()?.to_str()?.split_once('-')?;
        Some(role.to_owned())
    }
}

/// Parses the arguments `T` together with the global flags. Tests use it to run one command without
/// the whole command tree.
pub fn parse_with<T: Args>(
    words: impl IntoIterator<Item = impl Into<OsString> + Clone>,
) -> Result<(T, Global), clap::Error> {
    let command = clap::Command::new("registryctl").no_binary_name(true);
    let matches = T::augment_args(Global::augment_args(command)).try_get_matches_from(words)?;
    Ok((T::from_arg_matches(&matches)?, Global::from_arg_matches(&matches)?))
}

#[cfg(test)]
impl Global {
    pub(crate) fn from_flags(flags: &str) -> Self {
        parse_with::<()>(flags.split_whitespace()).expect(flags).1
    }
}

/// Returns the reader that the raw command-line arguments select, before clap parses them.
pub fn reader_of_arguments(typed: impl Iterator<Item = OsString>) -> Reader {
    let typed: Vec<String> = typed.filter_map(|word| word.into_string().ok()).collect();
    let given = |flag: &str| {
        let is_value =
            |word: &String| word.strip_prefix(flag)?.strip_prefix('=').map(str::to_owned);
        let at = typed.iter().position(|word| word == flag);
        typed.iter().find_map(is_value).or_else(|| typed.get(at? + 1).cloned())
    };
    let language = || match given("--lang").as_deref() {
        Some("en") => Language::En,
        Some("zh") => Language::Zh,
        _ => context::language(given("--context").as_deref()).unwrap_or_else(Language::of_system),
    };
    match given("--output").as_deref() {
        Some("json") => Reader::Program,
        Some("csv") => Reader::Spreadsheet(language()),
        _ => Reader::Person(language()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_flag_overrides_the_systems_language() {
        let typed = |line: &str| reader_of_arguments(line.split(' ').map(OsString::from));
        assert_eq!(typed("r --lang zh bank list"), Reader::Person(Language::Zh));
        assert_eq!(typed("r bank list --lang=zh --output csv"), Reader::Spreadsheet(Language::Zh));
        assert_eq!(typed("r bank list --lang=zh --output json"), Reader::Program);
        assert_eq!(typed("r bank list --lang en --output table"), Reader::Person(Language::En));
    }

    #[test]
    fn roles_are_read_from_the_identity() {
        let global = Global::from_flags("--identity pki/registry-officer-1");
        assert_eq!(global.role().as_deref(), Some("registry"));
    }
}
