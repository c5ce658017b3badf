//! A node's TLS certificates, and the CAs that it trusts.

use registry_client::hex;
use registry_client::proto::{GetStatusReply, ServedCertificate};
use registry_presentation::output::Record;
use registry_presentation::sentence;
use serde_json::{Value, json};

/// The number of hash digits that are shown to distinguish certificates.
const SHORT: usize = 8;

/// Returns the columns that describe the TLS certificates that a node is using. These can differ
/// from the certificate files on disk.
pub(crate) fn served(status: &GetStatusReply) -> Record {
    let each = |tell: fn(&ServedCertificate) -> String| {
        let told = status.certificates.iter().map(|of| format!("{} {}", of.port, tell(of)));
        told.collect::<Vec<String>>().join("; ")
    };
    Record::default()
        .with_wide("certificate_expires_at_ms", status.certificate_expires_at_ms)
        .with_wide("certificate_files", each(files))
        .with_wide("authorities", each(authorities))
        .with_detail("certificates", status.certificates.iter().map(as_json).collect::<Value>())
}

fn as_json(of: &ServedCertificate) -> Value {
    let authorities = of.authorities.iter().map(|authority| {
        json!({
            "certificate_sha256": hex(&authority.certificate_sha256),
            "expires_at_ms": authority.expires_at_ms,
        })
    });
    json!({
        "port": of.port,
        "expires_at_ms": of.expires_at_ms,
        "certificate_sha256": hex(&of.certificate_sha256),
        "files_differ": of.files_differ,
        "not_taken_because": of.not_taken_because,
        "authorities": authorities.collect::<Value>(),
    })
}

/// Returns empty certificate columns, for a node that does not respond.
pub(crate) fn unknown() -> Record {
    Record::default()
        .with_wide("certificate_expires_at_ms", Value::Null)
        .with_wide("certificate_files", "")
        .with_wide("authorities", "")
        .with_detail("certificates", json!([]))
}

fn files(of: &ServedCertificate) -> String {
    match of.not_taken_because.as_str() {
        "" if of.files_differ => "changed a moment ago".to_owned(),
        "" => "in use".to_owned(),
        why => sentence!("NOT IN USE: {why}"),
    }
}

fn authorities(of: &ServedCertificate) -> String {
    let short = |sha256: &[u8]| hex(sha256).chars().take(SHORT).collect::<String>();
    let each = of.authorities.iter().map(|authority| short(&authority.certificate_sha256));
    each.collect::<Vec<String>>().join(" ")
}

#[cfg(test)]
mod tests {
    use registry_client::proto::CertificateAuthority;

    use super::*;

    #[test]
    fn what_is_served_stands_beside_what_the_files_hold() {
        let authority = |byte: u8| CertificateAuthority {
            certificate_sha256: vec![byte; 32].into(),
            expires_at_ms: 9,
        };
        let of = |port: &str, not_taken_because: &str| ServedCertificate {
            port: port.to_owned(),
            files_differ: !not_taken_because.is_empty(),
            not_taken_because: not_taken_because.to_owned(),
            authorities: vec![authority(0xab), authority(0x01)],
            ..Default::default()
        };
        let certificates = vec![of("client", ""), of("peer", "no pair")];
        let status = GetStatusReply { certificates, ..Default::default() };
        let told = served(&status).into_json();
        assert_eq!(told["certificate_files"], "client in use; peer NOT IN USE: no pair");
        assert_eq!(told["authorities"], "client abababab 01010101; peer abababab 01010101");
        assert!(unknown().into_json().keys().eq(told.keys()));
    }
}
