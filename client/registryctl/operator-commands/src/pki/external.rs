//! Obtains certificates from the organisation's own CA, through `openssl ca` or through a folder.

use std::ffi::OsString;
use std::path::{Path, PathBuf, absolute};
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result, ensure};
use registry_pki::{Applicant, AuthorityOf, Certificates, SigningRequest};
use registry_presentation::say;

use super::files::{self, Readers};

/// A certificate that a CA is asked to issue.
pub(super) struct Order<'a> {
    pub(super) holder: &'a Applicant,
    pub(super) port: AuthorityOf,
    pub(super) request: &'a SigningRequest,
}

impl Order<'_> {
    /// Writes the request and the extensions that the certificate must have into `folder`. Returns
    /// the request's path.
    fn export(&self, folder: &Path) -> Result<PathBuf> {
        let path = folder.join([self.holder.stem(), ".", self.port.as_str(), ".csr"].concat());
        files::install(&path, &self.request.to_pem(), Readers::Everyone)?;
        let extensions = self.holder.openssl_extensions(self.port);
        files::install(&path.with_extension("ext"), &extensions, Readers::Everyone)?;
        Ok(path)
    }

    /// Exports the order, and returns the certificate that the CA has put next to it, if any. A
    /// certificate from `earlier` is left over from a previous order.
    pub(super) fn exchange(
        &self,
        folder: &Path,
        earlier: &[Certificates],
    ) -> Result<Option<Certificates>> {
        let request = self.export(folder)?;
        for path in ["pem", "crt", "cer"].map(|extension| request.with_extension(extension)) {
            if path.exists() {
                let chain = Certificates::read(&path)?;
                if !earlier.iter().any(|it| it.has_same_leaf(&chain)) {
                    return Ok(Some(chain));
                }
            }
        }
        Ok(None)
    }

    /// Runs `openssl ca` in the folder of its configuration file, because such a file usually has
    /// relative paths.
    pub(super) fn run_openssl(
        &self,
        config: &Path,
        subject_prefix: &str,
        days: i64,
        arguments: &[OsString],
    ) -> Result<Certificates> {
        files::read_bytes(config)?;
        let (config, scratch) = (absolute(config)?, tempfile::tempdir()?);
        let request = self.export(&absolute(scratch.path())?)?;
        let certificate = request.with_extension("pem");
        let subject = [subject_prefix.trim_end_matches('/'), "/CN=", self.holder.common_name()];
        let mut command = Command::new("openssl");
        command.current_dir(config.parent().unwrap_or(Path::new(".")));
        command.args(["ca", "-batch", "-notext", "-utf8", "-config"]).arg(&config);
        command.arg("-in").arg(&request).arg("-out").arg(&certificate);
        command.arg("-extfile").arg(request.with_extension("ext"));
        command.args(["-subj", &subject.concat(), "-days", &days.to_string()]).args(arguments);
        let output = command.stdin(Stdio::inherit()).output();
        let output = output.context("cannot run `openssl`: install it, or use --external")?;
        let (config, said) = (config.display(), String::from_utf8_lossy(&output.stderr));
        let said = said.trim();
        ensure!(
            output.status.success(),
            say!(
                "`openssl ca` failed with {config}; correct the cause, and run this command again: \
             {said}"
            )
        );
        Ok(Certificates::read(&certificate)?)
    }
}
