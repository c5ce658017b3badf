//! A wall display: one page, served over TLS to screens in a hall or to the public.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context as _, Result, bail};
use clap::{Args, ValueEnum};
use registry_presentation::say;
use registry_support::errors::Usage;
use tokio::net::TcpListener;

use crate::Frontend;
use crate::guard::{Guard, Key};
use crate::server_certificate::ServerCertificate;

#[derive(Debug, Args)]
#[group(id = "of_a_wall")]
pub(crate) struct Wall {
    /// Serve a single page to wall displays, instead of serving all pages to this machine.
    ///
    /// Each page needs a TLS certificate with exactly the role listed below. The server accepts at
    /// most 512 connections, and loads renewed certificates without a restart. A page stops
    /// labelling a day as "today" once the date has changed on the screen's clock, the console's
    /// clock or the ledger's clock.
    #[arg(long, value_enum, requires_all = ["listen", "tls_cert", "tls_key"])]
    wall: Option<WallKind>,
    /// With --wall: address and port to listen on, such as 0.0.0.0:7443.
    #[arg(long, value_name = "ADDRESS", requires = "wall")]
    listen: Option<SocketAddr>,
    /// With --wall: PEM file of the server's TLS certificate. The browsers on the wall displays
    /// must trust it.
    #[arg(long, value_name = "FILE", requires = "wall")]
    tls_cert: Option<PathBuf>,
    /// With --wall: PEM file of the private key for --tls-cert.
    #[arg(long, value_name = "FILE", requires = "wall")]
    tls_key: Option<PathBuf>,
    /// With --wall: file with a secret of 32 to 128 letters and digits. Each screen must include
    /// the secret in its link. Required for --wall settlement.
    #[arg(long, value_name = "FILE", requires = "wall", required_if_eq("wall", "settlement"))]
    wall_key: Option<PathBuf>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum WallKind {
    /// The price board. Needs a TLS certificate with the role `display`.
    Prices,
    /// The progress of the latest settlement day. Needs an auditor's TLS certificate.
    Settlement,
    /// Public information as pages, CSV and JSON. Needs a TLS certificate with the role `display`.
    Public,
}

impl Wall {
    pub(crate) fn shown(&self) -> Option<WallKind> {
        self.wall
    }

    /// Opens the TLS listener that serves wall displays. Returns `None` if `--wall` was not given.
    pub(super) async fn door(&self) -> Result<Option<Frontend>> {
        let (Some(address), Some(cert), Some(tls_key)) =
            (self.listen, &self.tls_cert, &self.tls_key)
        else {
            return Ok(None);
        };
        if self.wall == Some(WallKind::Public) && self.wall_key.is_some() {
            bail!(Usage(
                "--wall public is open to everyone and takes no key: remove --wall-key".to_owned()
            ));
        }
        let certificate = Arc::new(ServerCertificate::load(cert, tls_key)?);
        let key = self.wall_key.as_deref().map(key_in).transpose()?;
        let listener = TcpListener::bind(address).await;
        let listener = listener.with_context(|| say!("cannot listen on {address}"))?;
        // A service's output ends up in logs, so print a placeholder instead of the secret.
        let fragment = if key.is_some() { "#key=WALL_KEY" } else { "" };
        let link = format!("https://{}/{fragment}", listener.local_addr()?);
        Ok(Some(Frontend {
            listener,
            certificate: Some(certificate),
            guard: Guard::behind_tls(key),
            link,
        }))
    }
}

fn key_in(file: &Path) -> Result<Key> {
    let shown = file.display();
    let text = std::fs::read_to_string(file).with_context(|| say!("cannot read {shown}"))?;
    let Some(key) = Key::chosen(text.trim_start_matches('\u{feff}').trim()) else {
        bail!(Usage(say!(
            "--wall-key {shown} must hold 32 to 128 letters and digits and nothing else: \
             `openssl rand -hex 32` generates such a secret"
        )));
    };
    Ok(key)
}
