//! TLS failures that no waiting heals.

use std::error::Error as StdError;

use rustls::{AlertDescription, CertificateError, Error as TlsError};
use time::OffsetDateTime;
use time::macros::format_description;
use tonic::Status;

use crate::identity::Credentials;

/// Alerts by which a node says that it does not take our certificate, or that
/// both sides have no way to talk.
const LASTING_ALERTS: [AlertDescription; 12] = [
    AlertDescription::NoCertificate,
    AlertDescription::BadCertificate,
    AlertDescription::UnsupportedCertificate,
    AlertDescription::CertificateRevoked,
    AlertDescription::CertificateExpired,
    AlertDescription::CertificateUnknown,
    AlertDescription::UnknownCA,
    AlertDescription::AccessDenied,
    AlertDescription::DecryptError,
    AlertDescription::HandshakeFailure,
    AlertDescription::ProtocolVersion,
    AlertDescription::CertificateRequired,
];

/// Whether the status comes from certificates that do not fit: of the node, or
/// ours in the eyes of the node. The handshake did not end well for either side,
/// so no request was taken. `told` is everything that is known about the status.
pub(crate) fn is_lasting(status: &Status, told: &str) -> bool {
    let mut source = StdError::source(status);
    while let Some(error) = source {
        if tls_error(error).is_some_and(lasts) {
            return true;
        }
        source = error.source();
    }
    // Of a stream that broke HTTP/2 keeps the alert's text only.
    LASTING_ALERTS.iter().any(|alert| says(told, *alert))
}

fn says(told: &str, alert: AlertDescription) -> bool {
    told.contains(&TlsError::AlertReceived(alert).to_string())
}

/// What is wrong with whose certificate, and who mends it, by what an attempt met.
pub(crate) fn advice(told: &str, credentials: &Credentials) -> Option<String> {
    let issuer = || credentials.holder.as_ref().map_or("somebody", |holder| holder.issuer.as_str());
    let foreign = [
        AlertDescription::UnknownCA,
        // Of an authority that has the name of theirs, and another key.
        AlertDescription::DecryptError,
        AlertDescription::BadCertificate,
    ];
    if says(told, AlertDescription::CertificateExpired) {
        let end = credentials.holder.as_ref().map_or(0, |holder| holder.expires_at_ms / 1_000);
        return Some(match end <= OffsetDateTime::now_utc().unix_timestamp() {
            true => format!(
                "{ENDED} {}: have a new one issued (`registryctl runbook certificates`)",
                utc(end)
            ),
            false => format!(
                "the certificate is good until {}, but not by the nodes' clocks: compare them \
                 with this machine's",
                utc(end)
            ),
        });
    }
    if foreign.iter().any(|alert| says(told, *alert)) {
        return Some(format!(
            "the nodes do not take certificates that {} issued: use one of this registry's \
             client authority",
            issuer()
        ));
    }
    if told.contains("invalid peer certificate: certificate expired") {
        let told = "a node's certificate has ended: its operators renew it \
                    (`registryctl runbook certificates`)";
        return Some(told.to_owned());
    }
    if told.contains(&TlsError::from(CertificateError::Revoked).to_string()) {
        let advice = "a node's certificate is revoked: do not use that node, and tell the \
                      registry's operators";
        return Some(advice.to_owned());
    }
    None
}

/// How the caller's own certificate is said to be at fault.
#[doc(hidden)]
pub const ENDED: &str = "the certificate ended on";

/// To the minute.
fn utc(at_s: i64) -> String {
    let format = format_description!("[year]-[month]-[day] [hour]:[minute] UTC");
    let at = OffsetDateTime::from_unix_timestamp(at_s).ok();
    at.and_then(|at| at.format(format).ok()).unwrap_or_else(|| format!("{at_s} s"))
}

fn tls_error<'e>(error: &'e (dyn StdError + 'static)) -> Option<&'e TlsError> {
    if let Some(found) = error.downcast_ref() {
        return Some(found);
    }
    // An `io::Error` hides what it wraps from `source`.
    let wrapped = error.downcast_ref::<std::io::Error>()?.get_ref()?;
    tls_error(wrapped)
}

fn lasts(error: &TlsError) -> bool {
    match error {
        TlsError::InvalidCertificate(_)
        | TlsError::NoCertificatesPresented
        | TlsError::UnsupportedNameType
        | TlsError::PeerIncompatible(_) => true,
        TlsError::AlertReceived(alert) => LASTING_ALERTS.contains(alert),
        _ => false,
    }
}
