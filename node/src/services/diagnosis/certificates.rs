//! Checks the certificate and key files on disk, which a node loads when it starts.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use registry_proof::KeyKind;
use registry_proto::registry::HostFinding;

use super::code::Code;
use super::messages;
use crate::config::{Config, TlsConfig};
use crate::env::now_ms;
use crate::security::review::{self, Fault};
use crate::security::{Certificates, Concern, signing_keys};

/// The permission bits that let other users read or write a file, or let its group write it.
const EXPOSING_BITS: u32 = 0o026;

pub(super) fn check(config: &Config) -> Vec<HostFinding> {
    let mut findings = match Certificates::load(config) {
        Ok(certificates) => check_loaded(config, &certificates),
        Err(error) => vec![Code::CertificateUnusable.because(messages::check_failed(error))],
    };
    findings.extend(check_keys(&config.tls));
    findings
}

fn check_loaded(config: &Config, certificates: &Certificates) -> Vec<HostFinding> {
    let faults = review::faults(config, certificates).into_iter().map(|(fault, cause)| {
        let code = match fault {
            Fault::Chain => Code::CertificateChain,
            Fault::Name => Code::CertificateName,
            Fault::Dates => Code::CertificateDates,
            Fault::Revoked => Code::CertificateRevoked,
            Fault::SameAuthority => Code::SameAuthority,
        };
        code.because(cause)
    });
    let alarms = certificates.alarms(now_ms() / 1_000).into_iter().map(|(concern, cause)| {
        let code = match concern {
            Concern::Ends => Code::CertificateEnds,
            Concern::NotTaken => Code::CertificateNotTaken,
            Concern::ListAtRisk => Code::RevocationListAtRisk,
        };
        code.because(cause)
    });
    faults.chain(alarms).collect()
}

fn check_keys(tls: &TlsConfig) -> Vec<HostFinding> {
    let mut findings = Vec::new();
    findings.extend([&tls.client_key, &tls.peer_key].into_iter().filter_map(|key| exposure(key)));
    for (kind, configured) in [(KeyKind::Cosigner, &tls.cosigner_key), (KeyKind::Log, &tls.log_key)]
    {
        let path = signing_keys::path(tls, kind);
        findings.extend(exposure(&path));
        // The default files are optional. An alarm reports their absence once a policy needs them.
        let is_expected = configured.is_some() || path.exists();
        if is_expected && signing_keys::newest(tls, kind).is_empty() {
            let cause = messages::signing_key_unusable(path.display());
            findings.push(Code::SigningKeyUnusable.because(cause));
        }
    }
    findings
}

fn exposure(key: &Path) -> Option<HostFinding> {
    let mode = fs::metadata(key).ok()?.permissions().mode() & 0o777;
    let (path, octal) = (key.display(), format!("{mode:03o}"));
    let cause = messages::key_exposed(path, octal);
    (mode & EXPOSING_BITS != 0).then(|| Code::KeyExposed.because(cause))
}
