//! A screen in a hall, or the public: one page, over TLS, for browsers on other machines.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context as _, Result, bail};
use clap::{Args, ValueEnum};
use tokio::net::TcpListener;

use super::Door;
use super::guard::{Guard, Key};
use super::server_certificate::ServerCertificate;
use crate::exit::Usage;

#[derive(Debug, Args)]
#[group(id = "of_a_wall")]
pub(super) struct Wall {
    /// Serve one page to the screens of a hall, in place of all pages to this machine.
    ///
    /// A wall takes no other role than the one named below. It has 512 connections at most, and
    /// loads renewed certificates without a restart. It calls a day today only while no clock knows
    /// a later one: the screen's, the console's or the ledger's.
    #[arg(long, value_enum, requires_all = ["listen", "tls_cert", "tls_key"])]
    wall: Option<Shown>,
    /// With --wall: address and port at which screens reach it, such as 0.0.0.0:7443.
    #[arg(long, value_name = "ADDRESS", requires = "wall")]
    listen: Option<SocketAddr>,
    /// With --wall: PEM file of the certificate that the screens' browsers trust.
    #[arg(long, value_name = "FILE", requires = "wall")]
    tls_cert: Option<PathBuf>,
    /// With --wall: PEM file of that certificate's key.
    #[arg(long, value_name = "FILE", requires = "wall")]
    tls_key: Option<PathBuf>,
    /// With --wall: file of the secret that screens must have in their link, 32 to 128 letters
    /// and digits. The wall of the settlement needs one.
    #[arg(long, value_name = "FILE", requires = "wall", required_if_eq("wall", "settlement"))]
    wall_key: Option<PathBuf>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Shown {
    /// The price board; needs a certificate of the role display.
    Prices,
    /// The latest settlement day; needs an auditor's certificate.
    Settlement,
    /// What is public, for anybody: pages, CSV and JSON; needs a certificate of the role display.
    Public,
}

impl Wall {
    pub(super) fn shown(&self) -> Option<Shown> {
        self.wall
    }

    /// None without `--wall`, which needs the other flags.
    pub(super) async fn door(&self) -> Result<Option<Door>> {
        let (Some(address), Some(cert), Some(tls_key)) =
            (self.listen, &self.tls_cert, &self.tls_key)
        else {
            return Ok(None);
        };
        if self.wall == Some(Shown::Public) && self.wall_key.is_some() {
            bail!(Usage("the public wall serves anybody: leave --wall-key out".to_owned()));
        }
        let certificate = Arc::new(ServerCertificate::load(cert, tls_key)?);
        let key = self.wall_key.as_deref().map(key_in).transpose()?;
        let listener = TcpListener::bind(address).await;
        let listener = listener.with_context(|| format!("cannot listen at {address}"))?;
        // What a service prints is kept in logs: the secret stays in its file.
        let fragment = if key.is_some() { "#key=WALL_KEY" } else { "" };
        let link = format!("https://{}/{fragment}", listener.local_addr()?);
        Ok(Some(Door {
            listener,
            certificate: Some(certificate),
            guard: Guard::behind_tls(key),
            link,
        }))
    }
}

fn key_in(file: &Path) -> Result<Key> {
    let shown = file.display();
    let text = std::fs::read_to_string(file).with_context(|| format!("cannot read {shown}"))?;
    let Some(key) = Key::chosen(text.trim_start_matches('\u{feff}').trim()) else {
        bail!(Usage(format!(
            "--wall-key {shown} must hold 32 to 128 letters and digits and nothing else: `openssl \
             rand -hex 32` makes such a secret"
        )));
    };
    Ok(key)
}
