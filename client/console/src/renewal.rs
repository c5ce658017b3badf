//! Loads renewed TLS certificates while the console runs, because a wall display runs for longer
//! than its certificates are valid. The files are checked even if no browser is connected.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, bail};
use registry_client::{Holder, Identity};
use registry_presentation::output;
use registry_presentation::say;

use crate::Site;
use crate::server_certificate::ServerCertificate;

const CHECK_INTERVAL: Duration = Duration::from_secs(5);

/// Watches two sets of TLS files for renewal: the identity with which the console calls the nodes,
/// and the certificate that a wall display presents to browsers.
pub(super) async fn watch(
    site: &Site,
    mut identity: Identity,
    certificate: Option<Arc<ServerCertificate>>,
) -> Infallible {
    let mut identity_log = RenewalLog::new("loaded the renewed identity for calls to the nodes");
    let mut certificate_log = RenewalLog::new("loaded the renewed TLS certificate for browsers");
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        identity_log.record(reload_identity(site, &mut identity));
        if let Some(certificate) = &certificate {
            certificate_log.record(certificate.reload());
        }
    }
}

/// Reloads the identity's certificate, key and CA files. Returns `true` if they had changed and the
/// new files are now in use.
fn reload_identity(site: &Site, current: &mut Identity) -> Result<bool> {
    let found = site.global.own_identity()?;
    if found.has_same_tls_files(current) {
        return Ok(false);
    }
    // Refuse a different role or name, because the pages and routes were chosen for the identity
    // that the console started with.
    let Holder { role, name, expires_at_ms, .. } = found.holder()?;
    if (&role, &name) != (&site.holder.role, &site.holder.name) {
        bail!(say!("the new TLS certificate is for a different identity, {role}/{name}"));
    }
    site.global.connector()?.renew(&found)?;
    site.pulse.set_expires_at_ms(expires_at_ms);
    *current = found;
    Ok(true)
}

/// Logs each renewal of a TLS certificate. A failure to load the new files is logged only once, not
/// at every check.
struct RenewalLog {
    success: &'static str,
    last_failure: Option<String>,
}

impl RenewalLog {
    fn new(success: &'static str) -> Self {
        Self { success, last_failure: None }
    }

    fn record(&mut self, reloaded: Result<bool>) {
        let failure = reloaded.as_ref().err().map(|why| format!("{why:#}"));
        if let Some(why) = failure.as_ref().filter(|_| failure != self.last_failure) {
            output::note(&say!(
                "the certificate files cannot be loaded, so the previous certificate stays in use: {why}"
            ));
        }
        if matches!(reloaded, Ok(true)) {
            output::note(self.success);
        }
        self.last_failure = failure;
    }
}
