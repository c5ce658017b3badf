//! The CAs that the two ports trust.

use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::{Result, anyhow, ensure};
use registry_pki as pki;
use registry_pki::{AuthorityOf, Certificates};
use registry_presentation::say;

use super::files::{self, Readers, authority_file};

pub(super) const PORTS: [AuthorityOf; 2] = [AuthorityOf::Client, AuthorityOf::Peer];

/// The CAs of both ports. Neither port trusts a CA of the other port.
pub(super) struct Trust {
    client: Certificates,
    peer: Certificates,
}

impl Trust {
    pub(super) fn new(client: Certificates, peer: Certificates) -> Result<Self> {
        Certificates::check_separate_authorities(&client, &peer).map_err(|why| anyhow!(why))?;
        Ok(Self { client, peer })
    }

    /// Reads each port's CAs from the given files, or from the PKI folder if no file is given.
    pub(super) fn read(dir: &Path, client: &[PathBuf], peer: &[PathBuf]) -> Result<Self> {
        let read = |port, given: &[PathBuf]| -> Result<Certificates> {
            let stored = authority_file(dir, port);
            let Some((first, rest)) = given.split_first() else {
                ensure!(
                    stored.exists(),
                    say!(
                        "{} does not exist: add --create-ca to create the built-in CAs, or give your \
                     organisation's CAs with --client-ca and --peer-ca",
                        stored.display()
                    )
                );
                return Ok(Certificates::read(&stored)?);
            };
            let add = |all: Certificates, path: &PathBuf| Ok(all.and(Certificates::read(path)?));
            rest.iter().try_fold(Certificates::read(first)?, add)
        };
        Self::new(read(AuthorityOf::Client, client)?, read(AuthorityOf::Peer, peer)?)
    }

    pub(super) fn of(&self, port: AuthorityOf) -> &Certificates {
        match port {
            AuthorityOf::Client => &self.client,
            AuthorityOf::Peer => &self.peer,
        }
    }

    /// Returns whether a folder has other CAs for a port.
    pub(super) fn replaces(&self, dir: &Path, port: AuthorityOf) -> bool {
        Certificates::read(&authority_file(dir, port)).is_ok_and(|it| it != *self.of(port))
    }

    /// Refuses to drop a CA of a PKI folder while a holder's valid certificate depends on that CA.
    pub(super) fn check_nobody_is_locked_out(&self, dir: &Path) -> Result<()> {
        if !PORTS.iter().any(|port| self.replaces(dir, *port)) {
            return Ok(());
        }
        let now_ms = i64::try_from(SystemTime::now().duration_since(UNIX_EPOCH)?.as_millis())?;
        for issued in pki::list(dir)? {
            let chain = Certificates::read(&issued.path)?;
            ensure!(
                chain.is_below(self.of(issued.of))
                    || issued.holder.expires_at_ms < now_ms
                    || chain.is_revoked_in(dir, issued.of)?,
                say!(
                    "{} was issued by a CA that would no longer be trusted: give both the new and the \
                 old CA until this certificate is renewed or revoked",
                    issued.path.display()
                )
            );
        }
        Ok(())
    }

    /// Writes a port's CA file into a folder, and returns whether the file has changed.
    pub(super) fn install(&self, dir: &Path, port: AuthorityOf) -> Result<bool> {
        files::install(&authority_file(dir, port), &self.of(port).to_pem(), Readers::Everyone)
    }
}
