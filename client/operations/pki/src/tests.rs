//! What the certificates say, read back by another library.
#![allow(clippy::unwrap_used, reason = "a test may stop at the first surprise")]

use std::fs;
use std::path::Path;
use std::sync::Arc;

use registry_core::revocation::{RevocationList, Revoked};
use rustls::RootCertStore;
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::ServerCertVerifier as _;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::WebPkiClientVerifier;
use x509_parser::prelude::*;

use super::*;

fn small_layout() -> Layout {
    Layout {
        nodes: vec![(11, "sh-1".to_owned())],
        users: vec![(Role::Exchange, "sh".to_owned()), (Role::Registry, "officer-1".to_owned())],
    }
}

fn certificate(path: &Path) -> CertificateDer<'static> {
    CertificateDer::from_pem_file(path).unwrap()
}

fn roots(path: &Path) -> Arc<RootCertStore> {
    let mut roots = RootCertStore::empty();
    roots.add(certificate(path)).unwrap();
    Arc::new(roots)
}

/// URI names, DNS names, (server, client) usage.
fn names(path: &Path) -> (Vec<String>, Vec<String>, (bool, bool)) {
    let der = certificate(path);
    let (_, parsed) = X509Certificate::from_der(&der).unwrap();
    let (mut uris, mut dns) = (Vec::new(), Vec::new());
    for name in &parsed.subject_alternative_name().unwrap().unwrap().value.general_names {
        match name {
            GeneralName::URI(uri) => uris.push((*uri).to_owned()),
            GeneralName::DNSName(name) => dns.push((*name).to_owned()),
            other => panic!("unexpected name {other:?}"),
        }
    }
    let usage = parsed.extended_key_usage().unwrap().unwrap().value;
    (uris, dns, (usage.server_auth, usage.client_auth))
}

fn accepts_client(ca: &Path, cert: &Path) -> bool {
    let provider = Arc::new(registry_core::crypto::crypto_provider());
    let verifier =
        WebPkiClientVerifier::builder_with_provider(roots(ca), provider).build().unwrap();
    verifier.verify_client_cert(&certificate(cert), &[], UnixTime::now()).is_ok()
}

fn accepts_server(ca: &Path, cert: &Path, name: &str) -> bool {
    let provider = Arc::new(registry_core::crypto::crypto_provider());
    let verifier =
        WebPkiServerVerifier::builder_with_provider(roots(ca), provider).build().unwrap();
    let name = ServerName::try_from(name.to_owned()).unwrap();
    verifier.verify_server_cert(&certificate(cert), &[], &name, &[], UnixTime::now()).is_ok()
}

#[test]
fn every_certificate_has_one_uri_and_the_usage_of_its_side() {
    let dir = tempfile::tempdir().unwrap();
    init(dir.path(), &small_layout()).unwrap();
    let node = dir.path().join("nodes/sh-1");
    let users = dir.path().join("users");
    let uri = |text: &str| vec![text.to_owned()];
    assert_eq!(
        names(&node.join("client.pem")),
        (uri("spiffe://carbon-registry/node/11"), uri("carbon-registry"), (true, true))
    );
    assert_eq!(
        names(&node.join("peer.pem")),
        (uri("spiffe://carbon-registry/node/11"), uri("node-11.carbon-registry"), (true, true))
    );
    assert_eq!(
        names(&users.join("exchange-sh.pem")),
        (uri("spiffe://carbon-registry/exchange/sh"), vec![], (false, true))
    );
    assert_eq!(
        names(&users.join("registry-officer-1.pem")),
        (uri("spiffe://carbon-registry/registry/officer-1"), vec![], (false, true))
    );
}

#[test]
fn chains_verify_under_their_own_authority_only() {
    let dir = tempfile::tempdir().unwrap();
    init(dir.path(), &small_layout()).unwrap();
    let client_ca = dir.path().join("client-ca.pem");
    let peer_ca = dir.path().join("peer-ca.pem");
    let node = dir.path().join("nodes/sh-1");
    let exchange = dir.path().join("users/exchange-sh.pem");

    assert!(accepts_client(&client_ca, &exchange));
    assert!(!accepts_client(&peer_ca, &exchange));
    assert!(accepts_server(&client_ca, &node.join("client.pem"), "carbon-registry"));
    assert!(!accepts_server(&client_ca, &node.join("client.pem"), "another-name"));
    assert!(accepts_server(&peer_ca, &node.join("peer.pem"), "node-11.carbon-registry"));
    assert!(accepts_client(&peer_ca, &node.join("peer.pem")));
    assert!(!accepts_server(&client_ca, &node.join("peer.pem"), "node-11.carbon-registry"));
}

#[test]
fn certificates_issued_later_verify_too() {
    let dir = tempfile::tempdir().unwrap();
    init(dir.path(), &small_layout()).unwrap();
    let firm = issue_user(dir.path(), Role::Firm, "17").unwrap();
    let node = issue_node(dir.path(), 14, "sh-4").unwrap();
    assert_eq!(names(&firm).0, ["spiffe://carbon-registry/firm/17"]);
    assert!(accepts_client(&dir.path().join("client-ca.pem"), &firm));
    let peer_ca = dir.path().join("peer-ca.pem");
    assert!(accepts_server(&peer_ca, &node.join("peer.pem"), "node-14.carbon-registry"));
}

#[test]
fn nothing_is_overwritten_and_names_stay_inside_the_folder() {
    let dir = tempfile::tempdir().unwrap();
    init(dir.path(), &small_layout()).unwrap();
    let before = fs::read(dir.path().join("client-ca.key")).unwrap();
    assert!(matches!(init(dir.path(), &small_layout()), Err(PkiError::Exists(_))));
    assert!(matches!(issue_user(dir.path(), Role::Exchange, "sh"), Err(PkiError::Exists(_))));
    assert!(matches!(issue_user(dir.path(), Role::Platform, "../102"), Err(PkiError::Name(_))));
    assert_eq!(fs::read(dir.path().join("client-ca.key")).unwrap(), before);
}

#[test]
fn names_that_nodes_refuse_are_not_issued() {
    let dir = tempfile::tempdir().unwrap();
    init(dir.path(), &small_layout()).unwrap();
    for (role, name) in [(Role::Firm, "03"), (Role::Bank, "0"), (Role::Province, "hubei")] {
        let refused = issue_user(dir.path(), role, name);
        assert!(matches!(refused, Err(PkiError::Number { .. })), "{name}: {refused:?}");
    }
    assert!(matches!(issue_node(dir.path(), 0, "sh-4"), Err(PkiError::Number { .. })));
    assert!(!dir.path().join("users/firm-03.pem").exists());
}

#[test]
fn a_renewed_certificate_takes_the_place_of_the_one_before() {
    let dir = tempfile::tempdir().unwrap();
    init(dir.path(), &small_layout()).unwrap();
    let path = dir.path().join("users/exchange-sh.pem");
    let key = || fs::read(path.with_extension("key")).unwrap();
    let (before, old_key) = (certificate(&path), key());
    let renewed = Renewal { days: 30, new_key: false };
    assert_eq!(renew_user(dir.path(), Role::Exchange, "sh", renewed).unwrap(), path);
    assert!(certificate(&path) != before && key() == old_key);
    assert!(accepts_client(&dir.path().join("client-ca.pem"), &path));
    assert_eq!(list(dir.path()).unwrap()[0].path, path, "it expires before all others");
    renew_user(dir.path(), Role::Exchange, "sh", Renewal { new_key: true, ..renewed }).unwrap();
    assert!(key() != old_key && accepts_client(&dir.path().join("client-ca.pem"), &path));

    renew_node(dir.path(), "sh-1", Renewal::default()).unwrap();
    let node = dir.path().join("nodes/sh-1/peer.pem");
    assert!(accepts_server(&dir.path().join("peer-ca.pem"), &node, "node-11.carbon-registry"));
    assert!(renew_node(dir.path(), "sh-2", Renewal::default()).is_err(), "it was never issued");
    let expired = Renewal { days: -1, new_key: false };
    renew_user(dir.path(), Role::Exchange, "sh", expired).unwrap();
    assert!(!accepts_client(&dir.path().join("client-ca.pem"), &path));
}

#[test]
fn an_authority_is_replaced_in_two_steps() {
    let dir = tempfile::tempdir().unwrap();
    init(dir.path(), &small_layout()).unwrap();
    let (dir, of) = (dir.path(), AuthorityOf::Client);
    let ca = replace_authority(dir, of).unwrap();
    assert_eq!(CertificateDer::pem_file_iter(&ca).unwrap().count(), 2);
    assert!(matches!(replace_authority(dir, of), Err(PkiError::Exists(_))), "one at a time");
    // The first in the file is the new one: it did not make what there is.
    let exchange = dir.join("users/exchange-sh.pem");
    assert!(!accepts_client(&ca, &exchange));
    let former = || list(dir).unwrap().into_iter().filter(|issued| issued.by_former).count();
    assert_eq!(former(), 3, "two users, and the node on the client port");

    let early = forget_authority(dir, of).unwrap_err().to_string();
    assert!(early.contains("renew it first"), "{early}");
    renew_user(dir, Role::Exchange, "sh", Renewal::default()).unwrap();
    renew_user(dir, Role::Registry, "officer-1", Renewal::default()).unwrap();
    renew_node(dir, "sh-1", Renewal::default()).unwrap();
    assert_eq!(former(), 0);
    forget_authority(dir, of).unwrap();
    assert_eq!(CertificateDer::pem_file_iter(&ca).unwrap().count(), 1);
    assert!(accepts_client(&ca, &exchange));
}

#[test]
fn every_earlier_ca_is_kept_and_needs_no_renewal() {
    let dir = tempfile::tempdir().unwrap();
    let (dir, of) = (dir.path(), AuthorityOf::Peer);
    init(dir, &small_layout()).unwrap();
    let first = Certificates::read(&dir.join("nodes/sh-1/peer.pem")).unwrap();
    for _ in 0..2 {
        replace_authority(dir, of).unwrap();
        renew_node(dir, "sh-1", Renewal::default()).unwrap();
        forget_authority(dir, of).unwrap();
    }
    let read = |name: &str| Certificates::read(&dir.join(name)).unwrap();
    assert!(first.is_below(&read("issued/peer-ca.pem")) && !first.is_below(&read("peer-ca.pem")));
    assert_eq!(read("issued/peer-ca.pem").0.len(), 3);
    let entries = inventory(&[dir.to_owned()]).unwrap().entries;
    assert_eq!(entries.iter().filter(|it| it.is_authority && it.is_renewed).count(), 2);
}

#[test]
fn a_certificate_expires_with_its_ca_and_an_expired_ca_issues_nothing() {
    let dir = tempfile::tempdir().unwrap();
    let (dir, of) = (dir.path(), AuthorityOf::Client);
    init(dir, &small_layout()).unwrap();
    let expire_in = |days| {
        let key = rcgen::KeyPair::from_pem(&renew::read(&of.file(dir, "key")).unwrap()).unwrap();
        let mut params = issue::authority_params(of.name());
        params.not_before -= ::time::Duration::days(9);
        params.not_after = ::time::OffsetDateTime::now_utc() + ::time::Duration::days(days);
        fs::write(of.file(dir, "pem"), params.self_signed(&key).unwrap().pem()).unwrap();
    };
    let expiry = |path: &Path| Certificates::read(path).unwrap().expires_at();
    let renew = || renew_user(dir, Role::Exchange, "sh", Renewal::default());
    expire_in(100);
    assert_eq!(expiry(&renew().unwrap()), expiry(&of.file(dir, "pem")));
    expire_in(-1);
    for refused in [renew(), issue_user(dir, Role::Bank, "102")] {
        let error = refused.unwrap_err().to_string();
        assert!(error.contains("client-ca.pem: the CA expired on"), "{error}");
    }
    replace_authority(dir, of).unwrap();
    renew().unwrap();
}

#[cfg(unix)]
#[test]
fn keys_are_readable_by_their_owner_only() {
    use std::os::unix::fs::PermissionsExt as _;
    let dir = tempfile::tempdir().unwrap();
    init(dir.path(), &small_layout()).unwrap();
    for key in ["client-ca.key", "peer-ca.key", "nodes/sh-1/peer.key", "users/exchange-sh.key"] {
        let path = dir.path().join(key);
        assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600, "{key}");
        PrivateKeyDer::from_pem_file(&path).unwrap();
    }
}

fn lists_in(path: &Path) -> Vec<Arc<RevocationList>> {
    RevocationList::parse_file(&fs::read(path).unwrap()).unwrap()
}

fn is_revoked(list: &Path, certificate: &CertificateDer<'static>) -> bool {
    Revoked::new(lists_in(list), &[]).has([certificate])
}

#[test]
fn a_revocation_covers_every_earlier_certificate_of_the_holder() {
    let dir = tempfile::tempdir().unwrap();
    let (dir, new_key) = (dir.path(), Renewal { new_key: true, ..Renewal::default() });
    init(dir, &small_layout()).unwrap();
    // A folder made by an older release has no history.
    fs::remove_dir_all(dir.join("issued")).unwrap();
    let files = ["users/exchange-sh.pem", "nodes/sh-1/client.pem", "nodes/sh-1/peer.pem"];
    let present = || files.map(|file| certificate(&dir.join(file)));
    let mut generations = vec![present()];
    for _ in 0..2 {
        renew_user(dir, Role::Exchange, "sh", new_key).unwrap();
        renew_node(dir, "sh-1", new_key).unwrap();
        generations.push(present());
    }
    fs::remove_file(dir.join(files[0])).unwrap();
    let clients = revoke_user(dir, "exchange", "sh").unwrap();
    let peers = revoke_node(dir, "sh-1").unwrap().remove(1);
    for [user, on_client_port, on_peer_port] in &generations {
        assert!(is_revoked(&clients, user) && is_revoked(&clients, on_client_port));
        assert!(is_revoked(&peers, on_peer_port));
    }
    assert!(!is_revoked(&clients, &certificate(&dir.join("users/registry-officer-1.pem"))));
    assert!(revoke_user(dir, "exchange", "nobody").is_err());
}

#[test]
fn the_list_continues_after_its_file_was_replaced_by_the_list_of_another_ca() {
    let dir = tempfile::tempdir().unwrap();
    let dir = dir.path();
    init(dir, &small_layout()).unwrap();
    let list = revoke_node(dir, "sh-1").unwrap().remove(0);
    let first = lists_in(&list).remove(0);
    fs::copy(dir.join("peer-ca.crl"), &list).unwrap();
    revoke_user(dir, "exchange", "sh").unwrap();
    assert!(lists_in(&list)[0].supersedes(&first));
    for file in ["nodes/sh-1/client.pem", "nodes/sh-1/peer.pem", "users/exchange-sh.pem"] {
        assert!(is_revoked(&list, &certificate(&dir.join(file))), "{file}");
    }
}

#[test]
fn the_list_can_still_be_verified_after_its_ca_is_forgotten() {
    let dir = tempfile::tempdir().unwrap();
    let dir = dir.path();
    init(dir, &small_layout()).unwrap();
    let list = revoke_node(dir, "sh-1").unwrap().remove(1);
    let ca = replace_authority(dir, AuthorityOf::Peer).unwrap();
    renew_node(dir, "sh-1", Renewal::default()).unwrap();
    forget_authority(dir, AuthorityOf::Peer).unwrap();
    assert!(lists_in(&list)[0].signer(&[certificate(&ca)]).is_some());
    assert!(is_revoked(&list, &certificate(&dir.join("nodes/sh-1/peer.pem"))), "the same key");
}

#[test]
fn a_request_with_an_sm2_key_is_refused_as_unsupported() {
    // Made with `openssl genpkey -algorithm SM2` and `openssl req -new -sm3`.
    let request = "\
-----BEGIN CERTIFICATE REQUEST-----
MIHJMHECAQAwDzENMAsGA1UEAwwEZmlybTBZMBMGByqGSM49AgEGCCqBHM9VAYIt
A0IABEIN3CJWk7phbP61BFLdT0Iv/0kmdW0qMH6I7uu9EConKpKV0PGy+z3kW8g9
ZA2f+eeM7waVm0SPAlzg9sg+4ZSgADAKBggqgRzPVQGDdQNIADBFAiEAr9GG+F+4
Mr2pVwkEJgPj5i9fx+HLe5YxK6sosjzXavMCIB1joGTQLD0hcpWq2/NQf8cHq2b9
G/7waLt1T9V+OzsU
-----END CERTIFICATE REQUEST-----
";
    let cause = SigningRequest::parse_file(request.as_bytes()).unwrap_err();
    assert!(cause.contains("does not support SM2"), "{cause}");
}
