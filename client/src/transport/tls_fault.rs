//! Recognises and explains TLS failures that retrying cannot fix.

use std::error::Error as StdError;

use registry_wording::text;
use rustls::{AlertDescription, CertificateError, Error as TlsError};
use time::OffsetDateTime;
use time::macros::format_description;
use tonic::Status;

use crate::identity::Credentials;

/// TLS alerts which mean that a node rejects the client's certificate, or that the two sides are
/// incompatible.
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

/// Returns whether the status was caused by either side rejecting the other's TLS certificate. The
/// handshake then failed, so no request was processed. `told` is the status's full description.
pub(crate) fn is_certificate_failure(status: &Status, told: &str) -> bool {
    let mut source = StdError::source(status);
    while let Some(error) = source {
        if tls_error(error).is_some_and(lasts) {
            return true;
        }
        source = error.source();
    }
    // When a stream breaks, the HTTP/2 library keeps only the text of the TLS alert, so search the
    // error text too.
    LASTING_ALERTS.iter().any(|alert| says(told, *alert))
}

fn says(told: &str, alert: AlertDescription) -> bool {
    told.contains(&TlsError::AlertReceived(alert).to_string())
}

/// Explains which certificate is at fault and how to fix it, based on an attempt's error text.
pub(crate) fn advice(told: &str, credentials: &Credentials) -> Option<String> {
    let issuer = || credentials.holder.as_ref().map_or("somebody", |holder| holder.issuer.as_str());
    let foreign = [
        AlertDescription::UnknownCA,
        // A node sends this alert if the certificate's CA has the same name as the node's trusted
        // CA, but a different key.
        AlertDescription::DecryptError,
        AlertDescription::BadCertificate,
    ];
    if says(told, AlertDescription::CertificateExpired) {
        let end = credentials.holder.as_ref().map_or(0, |holder| holder.expires_at_ms / 1_000);
        return Some(match end <= OffsetDateTime::now_utc().unix_timestamp() {
            true => text!(
                "{ENDED} {}: have a new certificate issued (`registryctl runbook certificates`)",
                utc(end)
            ),
            false => text!(
                "your certificate is valid until {}, but the nodes consider it expired or not \
                 yet valid: compare the nodes' clocks with this machine's clock",
                utc(end)
            ),
        });
    }
    if foreign.iter().any(|alert| says(told, *alert)) {
        return Some(text!(
            "the nodes do not accept certificates issued by {}: use a certificate from this \
             registry's client CA",
            issuer()
        ));
    }
    if told.contains("invalid peer certificate: certificate expired") {
        let told = "a node's certificate has expired: the registry's operators must renew it \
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

/// The start of the message that reports the caller's own expired certificate.
#[doc(hidden)]
pub const ENDED: &str = "the certificate ended on";

/// Formats Unix seconds as UTC, to the minute.
fn utc(at_s: i64) -> String {
    let format = format_description!("[year]-[month]-[day] [hour]:[minute] UTC");
    let at = OffsetDateTime::from_unix_timestamp(at_s).ok();
    at.and_then(|at| at.format(format).ok()).unwrap_or_else(|| format!("{at_s} s"))
}

fn tls_error<'e>(error: &'e (dyn StdError + 'static)) -> Option<&'e TlsError> {
    if let Some(found) = error.downcast_ref() {
        return Some(found);
    }
    // `io::Error::source` skips the wrapped error, so get that error with `get_ref`.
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
