//! Finds the faults in a node's TLS certificates that do not keep the node from starting, but make
//! its callers fail or weaken its security.

use std::sync::Arc;

use registry_core::crypto::crypto_provider;
use registry_ledger::Message;
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::ServerCertVerifier as _;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::server::WebPkiClientVerifier;
use rustls::{CertificateError, Error};

use super::Port;
use super::certificates::{Certificates, InUse};
use super::messages;
use crate::config::Config;
use registry_core::chain::peer_name;

/// The DNS name that clients expect in the certificate of the client port.
const CLIENT_PORT_NAME: &str = "carbon-registry";

/// The kind of a fault in the certificates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fault {
    /// The port's CA did not issue the certificate, or did not issue it for this use.
    Chain,
    /// The certificate does not have the DNS name that callers expect.
    Name,
    /// The certificate or an intermediate CA has expired, or is not valid yet.
    Dates,
    /// A revocation list in force names the certificate.
    Revoked,
    /// One CA is trusted on both ports.
    SameAuthority,
}

/// Verifies both ports' certificates as their callers would. Returns each fault with its cause.
pub(crate) fn faults(config: &Config, certificates: &Certificates) -> Vec<(Fault, Message)> {
    let (Some(client), Some(peer)) = (certificates.of(Port::Client), certificates.of(Port::Peer))
    else {
        return Vec::new();
    };
    let (tls, peer_name) = (&config.tls, peer_name(config.node.id));
    let ports = [
        (&client, &tls.client_cert, &tls.client_ca, CLIENT_PORT_NAME, Port::Client),
        (&peer, &tls.peer_cert, &tls.peer_ca, peer_name.as_str(), Port::Peer),
    ];
    let mut faults = Vec::new();
    for (in_use, file, authority, name, port) in ports {
        let (file, authority) = (file.display(), authority.display());
        let verified = verify_as_server(in_use, name).and_then(|()| match port {
            // A node also presents its peer certificate when it dials another node.
            Port::Peer => verify_as_caller(in_use.own_chain(), in_use),
            Port::Client => Ok(()),
        });
        faults.extend(verified.err().map(|error| match classify(&error) {
            Fault::Name => (Fault::Name, messages::certificate_name_missing(&file, name)),
            Fault::Dates => (Fault::Dates, messages::certificate_not_valid_now(&file, error)),
            fault => (fault, messages::certificate_not_verified(&file, &authority, error)),
        }));
        if in_use.revoked.has(in_use.own_chain()) {
            faults.push((Fault::Revoked, messages::certificate_revoked(&file)));
        }
    }
    if share_authority(&client, &peer) {
        let (client_ca, peer_ca) = (tls.client_ca.display(), tls.peer_ca.display());
        let cause = messages::same_authority(client_ca, peer_ca);
        faults.push((Fault::SameAuthority, cause));
    }
    faults
}

/// Returns whether both CA files have the same key, or the client port's certificate comes from a
/// CA below the peer CA.
fn share_authority(client: &InUse, peer: &InUse) -> bool {
    let (of_clients, of_peers) = (client.trust_anchors(), peer.trust_anchors());
    let has_common_key = of_clients.roots.iter().any(|one| {
        of_peers.roots.iter().any(|it| it.subject_public_key_info == one.subject_public_key_info)
    });
    let chain = [client.own_chain(), client.authority_certificates()].concat();
    // A peer certificate that was put on the client port by mistake says nothing about the CAs.
    let is_subordinate = verify_as_server(client, CLIENT_PORT_NAME).is_ok()
        && verify_chain(&chain, peer, CLIENT_PORT_NAME).is_ok();
    has_common_key || is_subordinate
}

fn verify_as_server(port: &InUse, name: &str) -> Result<(), Error> {
    verify_chain(port.own_chain(), port, name)
}

fn verify_chain(chain: &[CertificateDer<'_>], port: &InUse, name: &str) -> Result<(), Error> {
    let (leaf, intermediates) = chain.split_first().ok_or(Error::NoCertificatesPresented)?;
    let provider = Arc::new(crypto_provider());
    let verifier = WebPkiServerVerifier::builder_with_provider(port.trust_anchors(), provider);
    let verifier = verifier.build().map_err(|error| Error::General(error.to_string()))?;
    let name = ServerName::try_from(name).map_err(|error| Error::General(error.to_string()))?;
    verifier.verify_server_cert(leaf, intermediates, &name, &[], super::time::now()).map(drop)
}

fn verify_as_caller(chain: &[CertificateDer<'_>], port: &InUse) -> Result<(), Error> {
    let (leaf, intermediates) = chain.split_first().ok_or(Error::NoCertificatesPresented)?;
    let provider = Arc::new(crypto_provider());
    let verifier = WebPkiClientVerifier::builder_with_provider(port.trust_anchors(), provider);
    let verifier = verifier.build().map_err(|error| Error::General(error.to_string()))?;
    verifier.verify_client_cert(leaf, intermediates, super::time::now()).map(drop)
}

fn classify(error: &Error) -> Fault {
    use CertificateError::{
        Expired, ExpiredContext, NotValidForName, NotValidForNameContext, NotValidYet,
        NotValidYetContext,
    };
    match error {
        Error::InvalidCertificate(NotValidForName | NotValidForNameContext { .. }) => Fault::Name,
        Error::InvalidCertificate(
            Expired | ExpiredContext { .. } | NotValidYet | NotValidYetContext { .. },
        ) => Fault::Dates,
        _ => Fault::Chain,
    }
}
