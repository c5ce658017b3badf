//! The sandbox's node process and its ports.

use std::fs::{self, File};
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Error, Result, anyhow, bail};
use registry_client::proto::GetStatusReply;
use registry_client::{ClientError, OperatorClient};
use registry_presentation::say;
use registry_support::errors::{Advice, Usage};
use serde::{Deserialize, Serialize};
use tokio::process::{Child, Command};

use super::folder::{Folder, LEDGER, Settings};

pub(super) const ID: u64 = 1;
pub(super) const NAME: &str = "sandbox";

const PROGRAM: &str = "registry-node";
const CONFIG: &str = "sandbox-node.toml";
const LOG: &str = "sandbox-node.log";
const DEFAULT_PORT: u16 = 7190;
/// The prefix of the environment variables that override a node's configuration.
const OVERRIDE_PREFIX: &str = "REGISTRY__";
/// A shell script that sends SIGTERM to the process `$0` when its standard input is closed.
const WATCHDOG: &str = r#"read -r _; kill -s TERM "$0""#;

const START_TIMEOUT: Duration = Duration::from_secs(120);
const STOP_TIMEOUT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The two ports on which the node listens.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub(super) struct Ports {
    pub(super) client: u16,
    peer: u16,
}

pub(super) fn address(port: u16) -> SocketAddr {
    (Ipv4Addr::LOCALHOST, port).into()
}

impl Ports {
    /// Chooses the ports of a new ledger from the flag `--port` and the previous ledger's ports.
    pub(super) fn choose(flag: Option<u16>, previous: Option<Self>) -> Result<Self> {
        let starting_at = |client: u16| Self { client, peer: client.saturating_add(1) };
        Ok(match flag {
            None => previous.unwrap_or(starting_at(DEFAULT_PORT)),
            Some(0) => {
                let bind =
                    || TcpListener::bind(address(0)).context("no port of this machine is free");
                let (client, peer) = (bind()?, bind()?);
                Self { client: client.local_addr()?.port(), peer: peer.local_addr()?.port() }
            }
            Some(client) => starting_at(client),
        })
    }

    pub(super) fn require_free(self) -> Result<()> {
        for port in [self.client, self.peer] {
            if let Err(error) = TcpListener::bind(address(port)) {
                bail!(Usage(say!(
                    "the sandbox cannot listen on port {port}: {error}; stop the program that \
                     uses the port, or choose another with --port"
                )));
            }
        }
        Ok(())
    }
}

/// Returns the absolute path of the node binary: the given file, or else the first that is found in
/// the directory of this binary and in `PATH`.
pub(super) fn find_program(given: Option<&Path>) -> Result<PathBuf> {
    if let Some(given) = given {
        if !given.is_file() {
            bail!(Usage(say!("--node-program {} is not a file", given.display())));
        }
        return Ok(std::path::absolute(given)?);
    }
    let own = std::env::current_exe().ok().map(|own| own.with_file_name(PROGRAM));
    let search_path = std::env::var_os("PATH").unwrap_or_default();
    let in_path = std::env::split_paths(&search_path).map(|folder| folder.join(PROGRAM));
    match own.into_iter().chain(in_path).find(|path| path.is_absolute() && path.is_file()) {
        Some(found) => Ok(found),
        None => bail!(Usage(
            "the sandbox needs registry-node, which is neither in the directory of registryctl \
             nor in PATH: install it from the same release, or give its path with --node-program"
                .to_owned()
        )),
    }
}

/// The running node.
pub(super) struct Node {
    process: Child,
    /// A shell that stops the node when this process closes the shell's input. The system closes
    /// that input even if this process is killed, so the node never stays behind.
    watchdog: Child,
    log: PathBuf,
}

impl Node {
    pub(super) fn start(program: &Path, folder: &Folder, settings: &Settings) -> Result<Self> {
        let config = format!(
            include_str!("node.toml"),
            cluster_id = settings.cluster_id,
            id = ID,
            name = NAME,
            ledger = LEDGER,
            client = address(settings.ports.client),
            peer = address(settings.ports.peer),
        );
        folder.write(CONFIG, &config)?;
        let log = folder.join(LOG);
        let output = File::create(&log).with_context(|| say!("cannot write {}", log.display()))?;
        let mut node = command(program);
        node.arg("--config").arg(folder.join(CONFIG)).current_dir(folder.path());
        node.arg(format!("--clock-offset-ms={}", settings.clock_ahead_ms));
        // The node holds the folder's lock as its input, so nothing resets the folder under a node
        // that is still stopping.
        node.stdin(folder.share_lock()?).stdout(output.try_clone()?).stderr(output);
        // A variable that was set for a real node could change the address or the data folder.
        for (name, _) in std::env::vars_os() {
            if name.to_string_lossy().trim().to_ascii_uppercase().starts_with(OVERRIDE_PREFIX) {
                node.env_remove(name);
            }
        }
        let process = spawn(&mut node)?;
        let pid = process.id().unwrap_or(u32::MAX).to_string();
        let mut shell = command(Path::new("/bin/sh"));
        shell.args(["-c", WATCHDOG, &pid]);
        let watchdog =
            spawn(shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()))?;
        Ok(Self { process, watchdog, log })
    }

    /// Waits until the node ends unexpectedly, and returns the error to report.
    pub(super) async fn failure(&mut self) -> Error {
        let status = match self.process.wait().await {
            Ok(status) => status,
            Err(error) => return error.into(),
        };
        let text = fs::read_to_string(&self.log).unwrap_or_default();
        let last_line = text.lines().last().unwrap_or_default().to_owned();
        let advice = say!(
            "read {}, then start the sandbox again; if its files are damaged, delete its folder",
            self.log.display()
        );
        anyhow!(last_line)
            .context(say!("the sandbox's node ended unexpectedly ({status})"))
            .context(Advice(advice))
    }

    /// Stops the node, and waits until it has ended.
    pub(super) async fn stop(mut self) -> Result<()> {
        if self.process.try_wait()?.is_some() {
            // The node's process id may be reused, so the watchdog must not send its signal.
            return Ok(self.watchdog.kill().await?);
        }
        drop(self.watchdog.stdin.take());
        self.watchdog.wait().await?;
        if tokio::time::timeout(STOP_TIMEOUT, self.process.wait()).await.is_err() {
            self.process.kill().await?;
        }
        Ok(())
    }
}

/// Returns a command in its own process group, so that Ctrl-C reaches only `registryctl`.
fn command(program: &Path) -> Command {
    let mut command = Command::new(program);
    command.kill_on_drop(true);
    #[cfg(unix)]
    command.process_group(0);
    command
}

fn spawn(command: &mut Command) -> Result<Child> {
    let program = command.as_std().get_program().to_owned();
    command.spawn().with_context(|| say!("cannot start {}", program.display()))
}

/// Waits until the node responds, and returns its status.
pub(super) async fn wait_until_responding(
    operator: &OperatorClient,
    folder: &Folder,
    settings: &Settings,
) -> Result<GetStatusReply> {
    let (endpoint, started) = (settings.endpoint(), Instant::now());
    loop {
        match operator.status(&endpoint, 0).await {
            Err(ClientError::Unavailable { .. }) if started.elapsed() < START_TIMEOUT => {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
            status => {
                let log = folder.join(LOG);
                return status.with_context(|| {
                    say!("cannot connect to the sandbox's node, whose log is {}", log.display())
                });
            }
        }
    }
}
