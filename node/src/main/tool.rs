//! What the program does beside running a node: for shells, manuals and containers.

use std::fs;
use std::io::{self, Read as _, Write as _};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use clap::{CommandFactory as _, Subcommand};
use clap_complete::Shell;
use registry_node::Config;

use crate::{Args, BAD_CONFIGURATION};

/// Time for each step of asking a node on the same machine.
const PATIENCE: Duration = Duration::from_secs(3);

#[derive(Debug, Subcommand)]
pub(crate) enum Tool {
    /// Ask the node of a configuration whether it serves: exit code 0 if it does, 1 if not.
    /// It is asked at `node.metrics_listen`.
    Health {
        /// The node's TOML file.
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
    },
    /// Print what a shell needs to complete the words of this program.
    Completion {
        /// The shell that the script is for.
        shell: Shell,
    },
    /// Print the manual page, or write one for every command.
    Man {
        /// Folder for the pages; it is made if it is not there.
        #[arg(long, value_name = "DIR")]
        out: Option<PathBuf>,
    },
}

impl Tool {
    pub(crate) fn run(self) -> ExitCode {
        let mut text = Vec::new();
        let done = match self {
            Self::Health { config } => return health(&config),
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
                eprintln!("registry-node: the manual cannot be written: {error}");
                ExitCode::FAILURE
            }
        }
    }
}

fn print(text: &[u8]) -> io::Result<()> {
    match io::stdout().write_all(text) {
        // `registry-node ... | head` is no fault.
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
            "registry-node: {} has no node.metrics_listen: set an address at which the node can be asked",
            file.display()
        );
        return ExitCode::from(BAD_CONFIGURATION);
    };
    match ask(reached_at(listens)) {
        Ok(answer) if answer.starts_with("HTTP/1.1 200 ") => ExitCode::SUCCESS,
        Ok(_) => {
            eprintln!("registry-node: {} does not serve", config.node.name);
            ExitCode::FAILURE
        }
        Err(error) => {
            eprintln!("registry-node: {} does not answer at {listens}: {error}", config.node.name);
            ExitCode::FAILURE
        }
    }
}

/// A node that listens everywhere is reached on its own machine.
fn reached_at(mut address: SocketAddr) -> SocketAddr {
    match address.ip() {
        IpAddr::V4(ip) if ip.is_unspecified() => address.set_ip(Ipv4Addr::LOCALHOST.into()),
        IpAddr::V6(ip) if ip.is_unspecified() => address.set_ip(Ipv6Addr::LOCALHOST.into()),
        _ => {}
    }
    address
}

/// HTTP by hand: one fixed request to the node's own server is these 6 lines, for which `ureq` 3.6
/// would bring three more crates. Hyper's client would need a runtime and a connection task.
fn ask(address: SocketAddr) -> io::Result<String> {
    let mut stream = TcpStream::connect_timeout(&address, PATIENCE)?;
    stream.set_read_timeout(Some(PATIENCE))?;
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
