//! Subcommands that do not run a node: the check of the host, shell completion, manual pages and
//! the container health check.

use std::fs;
use std::io::{self, Read as _, Write as _};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use clap::{CommandFactory as _, Subcommand};
use clap_complete::Shell;
use registry_node::Config;

use crate::check::Check;
use crate::{Args, BAD_CONFIGURATION};

/// Timeout for each step (connect, read) of the local health check.
const HEALTH_CHECK_TIMEOUT: Duration = Duration::from_secs(3);

#[derive(Debug, Subcommand)]
pub(crate) enum Tool {
    Check(Check),
    /// Check whether the configured node is serving: exit code 0 if it is, 1 if not. Queries
    /// `node.metrics_listen`.
    Health {
        /// The node's TOML file.
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
    },
    /// Call a hardware module for the node that started this process.
    #[command(hide = true)]
    KeyModule,
    /// Print a shell completion script.
    Completion {
        /// The shell to generate the script for.
        shell: Shell,
    },
    /// Print the manual page, or write one for every command.
    Man {
        /// Folder for the pages. It is created if it does not exist.
        #[arg(long, value_name = "DIR")]
        out: Option<PathBuf>,
    },
}

impl Tool {
    pub(crate) fn run(self) -> ExitCode {
        let mut text = Vec::new();
        let done = match self {
            Self::Check(check) => return check.run(),
            Self::Health { config } => return health(&config),
            Self::KeyModule => return key_module(),
            Self::Completion { shell } => {
                clap_complete::generate(shell, &mut Args::command(), "registry-node", &mut text);
                print(&text)
            }
            Self::Man { out: None } => {
                clap_mangen::Man::new(Args::command()).render(&mut text).and_then(|()| print(&text))
            }
            Self::Man { out: Some(folder) } => fs::create_dir_all(&folder)
                .and_then(|()| clap_mangen::generate_to(Args::command(), &folder)),
        };
        match done {
            Ok(()) => ExitCode::SUCCESS,
            Err(error) => {
                eprintln!("registry-node: cannot write the manual: {error}");
                ExitCode::FAILURE
            }
        }
    }
}

fn key_module() -> ExitCode {
    match registry_node::serve_key_module() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("registry-node: only a running node can use key-module: {error}");
            ExitCode::FAILURE
        }
    }
}

pub(crate) fn print(text: &[u8]) -> io::Result<()> {
    match io::stdout().write_all(text) {
        // A closed pipe, as in `registry-node ... | head`, is not an error.
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        written => written,
    }
}

fn health(file: &Path) -> ExitCode {
    let config = match Config::load(file) {
        Ok(config) => config,
        Err(error) => {
            eprintln!("registry-node: {error}");
            return ExitCode::from(BAD_CONFIGURATION);
        }
    };
    let Some(listens) = config.node.metrics_listen else {
        eprintln!(
            "registry-node: {} has no node.metrics_listen: set it to enable the health check",
            file.display()
        );
        return ExitCode::from(BAD_CONFIGURATION);
    };
    match ask(reached_at(listens)) {
        Ok(answer) if answer.starts_with("HTTP/1.1 200 ") => ExitCode::SUCCESS,
        Ok(_) => {
            eprintln!("registry-node: {} is running but does not serve requests", config.node.name);
            ExitCode::FAILURE
        }
        Err(error) => {
            eprintln!("registry-node: {} does not respond at {listens}: {error}", config.node.name);
            ExitCode::FAILURE
        }
    }
}

/// Replaces a wildcard listen address with the loopback address.
fn reached_at(mut address: SocketAddr) -> SocketAddr {
    match address.ip() {
        IpAddr::V4(ip) if ip.is_unspecified() => address.set_ip(Ipv4Addr::LOCALHOST.into()),
        IpAddr::V6(ip) if ip.is_unspecified() => address.set_ip(Ipv6Addr::LOCALHOST.into()),
        _ => {}
    }
    address
}

/// Sends one fixed HTTP request to the node's own server and returns the response.
///
/// This is written by hand because `ureq` 3.6 would add three crates, and hyper's client would need
/// a runtime and a connection task.
fn ask(address: SocketAddr) -> io::Result<String> {
    let mut stream = TcpStream::connect_timeout(&address, HEALTH_CHECK_TIMEOUT)?;
    stream.set_read_timeout(Some(HEALTH_CHECK_TIMEOUT))?;
    stream.write_all(b"GET /serving HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer)?;
    Ok(answer)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_that_listens_everywhere_is_asked_on_this_machine() {
        let cases = [
            ("0.0.0.0:7300", "127.0.0.1:7300"),
            ("[::]:7300", "[::1]:7300"),
            ("127.0.0.5:7300", "127.0.0.5:7300"),
        ];
        for (listens, reached) in cases {
            let listens = listens.parse().expect("an address");
            assert_eq!(reached_at(listens).to_string(), reached);
        }
    }
}
