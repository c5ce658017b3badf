//! The `registry-node` binary: reads the configuration and runs one node until it is stopped.

#[path = "main/check.rs"]
mod check;
#[path = "main/tool.rs"]
mod tool;

use std::io::{IsTerminal as _, Write as _};
use std::path::PathBuf;
use std::process::ExitCode;

use clap::{ArgGroup, Parser};
use registry_node::{
    Config, LogFormat, RecentLog, RestoreOrder, RunsTwice, needs_other_certificates,
    needs_other_folder, needs_other_version,
};
use rustix::fs::Mode;
use tracing_subscriber::EnvFilter;
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::util::SubscriberInitExt as _;

use crate::tool::Tool;

/// One member of the two-city carbon registry.
#[derive(Debug, Parser)]
#[command(version, about, args_conflicts_with_subcommands = true, subcommand_negates_reqs = true)]
#[command(group(ArgGroup::new("end").args(["to_position", "expect_until_ms"]).multiple(true)))]
struct Args {
    #[command(subcommand)]
    tool: Option<Tool>,
    /// The node's TOML configuration file. REGISTRY__SECTION__KEY environment variables override
    /// it.
    #[arg(long, value_name = "FILE", required = true)]
    config: Option<PathBuf>,
    /// Serve reads from a copy of a data folder or from a snapshot. The node joins no cluster,
    /// accepts no writes and never modifies the folder.
    #[arg(long, value_name = "FOLDER")]
    serve_copy: Option<PathBuf>,
    /// Serve the copy even if its records were altered, so that an audit can identify them.
    #[arg(long, requires = "serve_copy")]
    despite_damage: bool,
    /// Create this node's data folder from a backup of another cluster, print the result or the
    /// error as JSON, and exit. Used by `registryctl backup restore`.
    #[arg(long, value_name = "FOLDER", requires_all = ["peer_ca", "end"], conflicts_with = "serve_copy")]
    restore: Option<PathBuf>,
    /// PEM file of the source cluster's peer CA, used to verify the backup's signature.
    #[arg(long, value_name = "FILE", requires = "restore")]
    peer_ca: Option<PathBuf>,
    /// Archive of the log entries that follow the backup.
    #[arg(long, value_name = "FOLDER", requires = "restore")]
    archive: Option<PathBuf>,
    /// The last log entry to restore. --restore needs this option or --expect-until-ms.
    #[arg(long, value_name = "N", requires = "restore")]
    to_position: Option<u64>,
    /// Fail unless the restored entries reach this ledger time, in Unix milliseconds.
    #[arg(long, value_name = "MS", requires = "restore")]
    expect_until_ms: Option<i64>,
    /// Rehearse clock skew: add this many milliseconds to the node's clock. May be negative.
    #[arg(
        long,
        value_name = "MS",
        default_value_t = 0,
        hide_default_value = true,
        allow_negative_numbers = true
    )]
    clock_offset_ms: i64,
}

/// Uses jemalloc, because the node allocates and frees thousands of decoded requests and responses
/// at a time.
///
/// The system allocator kept returning that memory to the kernel and requesting it again, which
/// cost a quarter of all CPU time.
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

/// The memory for the templates of recent causes, which the node sends beside their sentences.
const SENTENCE_MEMORY_BYTES: usize = 1 << 20;

/// Exit code for a configuration or a certificate that cannot be used.
const BAD_CONFIGURATION: u8 = 2;
/// Exit code for data or rules that need a different release.
const OTHER_VERSION: u8 = 3;
/// Exit code for a node whose id is also in use by another process.
const RUNS_TWICE: u8 = 4;
/// Exit code for a data folder that is damaged or belongs to another node.
const OTHER_FOLDER: u8 = 5;

fn main() -> ExitCode {
    let args = Args::parse();
    registry_wording::remember(SENTENCE_MEMORY_BYTES);
    if let Some(tool) = args.tool {
        return tool.run();
    }
    // Everything that a node or a restore writes can contain the ledger's data.
    rustix::process::umask(Mode::RWXG | Mode::RWXO);
    // `--config` is required unless a subcommand was given.
    let mut config = match Config::load(&args.config.unwrap_or_default()) {
        Ok(config) => config,
        Err(error) => {
            eprintln!("registry-node: {error}");
            return ExitCode::from(BAD_CONFIGURATION);
        }
    };
    if let (Some(backup), Some(peer_ca)) = (args.restore, args.peer_ca) {
        let Args { archive, to_position, expect_until_ms, .. } = args;
        let order = RestoreOrder { backup, peer_ca, archive, to_position, expect_until_ms };
        return restore(&config, &order);
    }
    start_logging(&config);
    #[cfg(feature = "planted")]
    plant_bug();
    if args.clock_offset_ms != 0 {
        tracing::warn!(
            offset_ms = args.clock_offset_ms,
            "clock skew rehearsal: this node's clock is deliberately wrong"
        );
        config.clock_offset_ms = args.clock_offset_ms;
    }
    let ended = match &args.serve_copy {
        Some(folder) => registry_node::serve_copy(config, folder, args.despite_damage),
        None => registry_node::run(config),
    };
    match ended {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            tracing::error!("{}", in_full(&error));
            match &error {
                error if needs_other_certificates(error) => ExitCode::from(BAD_CONFIGURATION),
                error if needs_other_version(error) => ExitCode::from(OTHER_VERSION),
                error if error.is::<RunsTwice>() => ExitCode::from(RUNS_TWICE),
                error if needs_other_folder(error) => ExitCode::from(OTHER_FOLDER),
                _ => ExitCode::FAILURE,
            }
        }
    }
}

#[cfg(feature = "planted")]
fn plant_bug() {
    use registry_ledger::planted::{Bug, VARIABLE, plant_in_process};
    if let Some(bug) = std::env::var(VARIABLE).ok().and_then(|name| Bug::called(&name)) {
        tracing::warn!(bug = bug.name(), "this node is running with a deliberately planted bug");
        plant_in_process(bug);
    }
}

/// Runs a restore and prints one JSON object, on success and on failure.
fn restore(config: &Config, order: &RestoreOrder) -> ExitCode {
    let (told, code) = match registry_node::restore(config, order) {
        Ok(report) => (serde_json::json!({ "restored": report }), ExitCode::SUCCESS),
        Err(refused) => {
            let message = refused.to_string();
            let refused = serde_json::json!({
                "reason": refused.reason(),
                "origins": registry_wording::export(&message),
                "message": message,
            });
            (serde_json::json!({ "refused": refused }), ExitCode::FAILURE)
        }
    };
    match writeln!(std::io::stdout(), "{told:#}") {
        Ok(()) => code,
        Err(_) => ExitCode::FAILURE,
    }
}

/// Returns whether to colour the log: stderr must be a terminal and `NO_COLOR` unset or empty
/// (no-color.org).
fn may_colour() -> bool {
    let unwanted = std::env::var_os("NO_COLOR").is_some_and(|value| !value.is_empty());
    !unwanted && std::io::stderr().is_terminal()
}

/// Formats an error with its causes, skipping any cause that the text already contains.
fn in_full(error: &anyhow::Error) -> String {
    let mut told = String::new();
    for cause in error.chain().map(ToString::to_string) {
        if told.is_empty() {
            told = cause;
        } else if !told.contains(&cause) {
            told = format!("{told}: {cause}");
        }
    }
    told
}

fn start_logging(config: &Config) {
    // The log level was validated with the rest of the configuration. Openraft's own logging is
    // reduced, because it logs every opened stream and every missed heartbeat. The node logs
    // unreachable peers itself.
    let quiet =
        "openraft=warn,openraft::core=error,openraft::engine=error,openraft::replication=error";
    let filter = EnvFilter::new(format!("{quiet},{}", config.log.level));
    let lines = tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_ansi(may_colour())
        .with_writer(std::io::stderr);
    match config.log.format {
        LogFormat::Text => lines.finish().with(RecentLog).init(),
        LogFormat::Json => lines.json().finish().with(RecentLog).init(),
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::*;

    #[test]
    fn a_node_needs_its_configuration_and_a_tool_does_not() {
        Args::command().debug_assert();
        let parse = |line: &str| Args::try_parse_from(line.split(' '));
        let node = parse("registry-node --config a.toml --clock-offset-ms -5").expect("a node");
        assert_eq!((node.config, node.tool.is_none()), (Some(PathBuf::from("a.toml")), true));
        assert!(parse("registry-node completion bash").expect("a tool").tool.is_some());
        for line in ["registry-node", "registry-node --clock-offset-ms 5", "registry-node health"] {
            assert_eq!(parse(line).expect_err(line).exit_code(), 2, "{line}");
        }
    }

    #[test]
    fn a_restore_needs_its_end() {
        let parse = |end: &str| {
            let line = format!("registry-node --config a.toml --restore b --peer-ca c {end}");
            Args::try_parse_from(line.split(' '))
        };
        assert!(parse("--to-position 7").is_ok() && parse("--expect-until-ms 7").is_ok());
        assert!(parse("--archive log").is_err());
    }

    #[test]
    fn no_cause_is_told_twice() {
        let cause = || std::io::Error::other("no such file");
        let outer = anyhow::Error::new(cause()).context("cannot read a.pem: no such file");
        assert_eq!(in_full(&outer), "cannot read a.pem: no such file");
        assert_eq!(in_full(&anyhow::Error::new(cause()).context("start")), "start: no such file");
    }
}
