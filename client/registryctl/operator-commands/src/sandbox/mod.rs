//! `sandbox`: runs one local node with sample data, against which a participant develops a program.
//! See `docs/integration/sandbox.md`.

mod clock;
mod days;
mod folder;
mod node;
mod officers;
mod overview;
mod parties;
mod sample;
mod shell;

use std::path::PathBuf;

use anyhow::{Context as _, Result, bail};
use clap::Args;
use registry_command_context::duration::{self, Period};
use registry_command_context::global::Global;
use registry_command_context::interrupt::Signals;
use registry_presentation::output::{self, Format, Page};
use registry_presentation::say;
use registry_support::errors::Usage;

use self::folder::{Folder, Settings};
use self::node::{Node, Ports};
use self::overview::Overview;
use self::parties::Parties;

/// Run a one-node registry with sample data, for developing a program (Linux).
///
/// The sandbox has its own TLS certificates and cluster id, and listens only on this machine. It
/// does not use the connection flags, and does not change your saved contexts. It runs until you
/// press Ctrl-C, and continues with the same data at the next start.
///
/// Every settlement bank has one customer with an active pledge, a pledge offer and a withdrawal to
/// pay. One day is settled, and the exchange gets files of trades for the following days.
#[derive(Debug, Args)]
pub struct Sandbox {
    /// Folder of the sandbox. It must be new, empty or an existing sandbox.
    #[arg(long, value_name = "FOLDER", default_value = "registry-sandbox")]
    dir: PathBuf,
    /// Port for clients on 127.0.0.1. The node also uses the next port. With 0, two free ports are
    /// chosen. Default: the sandbox's previous port, or 7190 for a new sandbox.
    #[arg(long, value_parser = clap::value_parser!(u16).range(..65535))]
    port: Option<u16>,
    /// Delete the sandbox's ledger and load new sample data. The TLS certificates stay valid, but
    /// the cluster id changes.
    #[arg(long)]
    reset: bool,
    /// Take the registry officers' routine steps automatically: activate accepted pledges, and
    /// open, clear and finalize settlement days.
    #[arg(long)]
    play_officers: bool,
    /// Move the clock of the running sandbox ahead, such as by 2h or 3d, and exit. Only --reset
    /// moves it back.
    #[arg(long, value_name = "DURATION", value_parser = duration::positive)]
    #[arg(conflicts_with_all = ["port", "reset", "play_officers", "node_program"])]
    advance_clock: Option<Period>,
    /// Path of the registry-node binary. Default: found in the directory of registryctl or in PATH.
    #[arg(long, value_name = "FILE")]
    node_program: Option<PathBuf>,
}

impl Sandbox {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        if cfg!(windows) {
            bail!(Usage(
                "the sandbox needs registry-node, which runs only on Linux: run `registryctl \
                 sandbox` in WSL 2, or on a Linux machine that you reach with `ssh -L \
                 7190:127.0.0.1:7190 HOST`. Then copy the sandbox's folder `pki` to this \
                 computer, and connect to 127.0.0.1:7190"
                    .to_owned()
            ));
        }
        if let Some(period) = self.advance_clock {
            return clock::advance(&self.dir, period.ms()).await;
        }
        let mut signals = Signals::listen()?;
        let program = node::find_program(self.node_program.as_deref())?;
        let folder = Folder::open(&self.dir)?;
        let mut settings = self.prepare(&folder)?;
        let mut is_first_start = true;
        loop {
            settings.clock_ahead_ms = clock::requested_ms(&folder)?;
            let mut node = Node::start(&program, &folder, &settings)?;
            let must_restart = tokio::select! {
                biased;
                _ = signals.next() => Ok(false),
                failure = node.failure() => Err(failure),
                ended = Box::pin(self.serve(global, &folder, &settings, is_first_start)) => ended.map(|()| true),
            };
            let stopped = node.stop().await;
            if !must_restart.and_then(|must_restart| stopped.map(|()| must_restart))? {
                break;
            }
            (settings.is_loaded, is_first_start) = (true, false);
        }
        output::note("the sandbox has stopped; start it again to continue with the same data");
        Ok(Page::default())
    }

    /// Returns the settings of this start. Empties the ledger for a reset, and if an earlier start
    /// ended before the sample data was complete.
    fn prepare(&self, folder: &Folder) -> Result<Settings> {
        let stored = folder.settings()?;
        let previous = stored.as_ref().map(|settings| settings.ports);
        if let Some(settings) = stored.filter(|settings| settings.is_loaded && !self.reset) {
            let port = settings.ports.client;
            // The ledger records the node's address, and clients learn it from there.
            if self.port.is_some_and(|given| given != 0 && given != port) {
                bail!(Usage(say!(
                    "this sandbox was created with port {port}: leave out --port, or add --reset \
                     to delete its ledger and change the port"
                )));
            }
            folder.require_ledger()?;
            settings.ports.require_free()?;
            return Ok(settings);
        }
        let ports = Ports::choose(self.port, previous)?;
        ports.require_free()?;
        let settings = Settings::new(ports)?;
        folder.reset(&settings)?;
        Ok(settings)
    }

    /// Loads the sample data if necessary, and then runs until the clock is advanced.
    async fn serve(
        &self,
        global: &Global,
        folder: &Folder,
        settings: &Settings,
        is_first_start: bool,
    ) -> Result<()> {
        let (parties, ahead_ms) = (Parties::new(folder, settings), settings.clock_ahead_ms);
        let status = node::wait_until_responding(&parties.operator()?, folder, settings).await?;
        if !settings.is_loaded {
            let loading = Box::pin(sample::load(&parties, folder, status));
            loading.await.context("cannot load the sample data of the sandbox")?;
        }
        let officers = parties.officers()?;
        let overview = Overview::read(officers.maker().reads()).await?;
        days::write_trade_files(
            folder,
            overview.next_day,
            overview.close_fen,
            clock::today(ahead_ms),
        )?;
        shell::write_files(folder, settings, &overview)?;
        folder.save(&Settings { is_loaded: true, ..settings.clone() })?;
        if is_first_start {
            output::answer(overview.page(folder, settings), global.output_options(), false)?;
            output::note("the sandbox is running; press Ctrl-C to stop it");
        }
        if is_first_start && global.output == Format::Table {
            // Tables wrap long lines, but a command must stay on one line to be copied.
            output::note("in another terminal, try:");
            output::tell(&format!("  {}", overview::next_commands(folder).join("\n  ")));
        }
        tokio::select! {
            changed = clock::changed(folder, ahead_ms) => changed,
            never = Box::pin(officers::play(&officers, ahead_ms)), if self.play_officers => match never {},
        }
    }
}
