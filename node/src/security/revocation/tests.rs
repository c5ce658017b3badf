#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::fs;

use registry_core::revocation::RevocationList;

use crate::security::test_node::TestNode;
use crate::security::test_pki::{Authority, Holder};
use crate::security::tls::TlsError;
use crate::security::{Certificates, Concern, Port};

const FILE: &str = "client-ca.crl";
const STORED: &str = "data/revoked-client.crl";

fn bank(authority: &Authority) -> Holder {
    authority.issue(&["spiffe://carbon-registry/bank/102"], &[])
}

/// A CA, a node that trusts it, and a bank that the node's list number 1 of day 1 revokes.
fn with_revoked_bank() -> (Authority, TestNode, Holder) {
    let authority = Authority::new();
    let (node, holder) = (TestNode::new(&authority), bank(&authority));
    assert!(!node.refuses(Port::Client, &holder));
    node.write(FILE, authority.list(1, 1, &[holder.certificate.der()]));
    assert!(node.refuses(Port::Client, &holder) && node.concerns().is_empty());
    (authority, node, holder)
}

/// Lets `node` fetch from `peer`. Returns false if `node` needs a list that it cannot verify.
fn fetches(node: &TestNode, peer: &TestNode) -> bool {
    node.certificates.accept_lists(&peer.certificates.offered_lists()).is_none()
}

#[test]
fn a_node_that_never_had_a_list_stores_nothing_and_raises_no_alarm() {
    let node = TestNode::new(&Authority::new());
    node.read_files();
    assert_eq!(node.concerns(), []);
    assert_eq!(fs::read_dir(node.path("data")).unwrap().count(), 0);
}

#[test]
fn a_lost_file_lifts_no_revocation_even_after_a_restart() {
    for (port, file) in [(Port::Client, FILE), (Port::Peer, "peer-ca.crl")] {
        let authority = Authority::new();
        let (mut node, holder) = (TestNode::new(&authority), bank(&authority));
        let list = authority.list(1, 1, &[holder.certificate.der()]);
        node.write(file, &list);
        node.remove(file);
        for _ in 0..2 {
            assert!(node.refuses(port, &holder));
            assert_eq!(node.concerns(), [Concern::ListAtRisk]);
            node.restart().unwrap();
        }
        node.write(file, &list);
        assert_eq!(node.concerns(), []);
    }
}

#[test]
fn only_a_later_edition_from_the_same_ca_lifts_a_revocation() {
    let (authority, mut node, holder) = with_revoked_bank();
    node.write(FILE, authority.list(5, 5, &[holder.certificate.der()]));
    let same_name = Authority::new();
    node.write("client-ca.pem", authority.pem() + &same_name.pem());
    let mut forged =
        RevocationList::parse_file(authority.list(9, 9, &[]).as_bytes()).unwrap()[0].der().to_vec();
    *forged.last_mut().unwrap() ^= 1;
    for (case, list) in [
        ("older", authority.list(4, 4, &[]).into_bytes()),
        ("lower number", authority.list(4, 6, &[]).into_bytes()),
        ("same number", authority.list(5, 6, &[]).into_bytes()),
        ("earlier time", authority.list(6, 4, &[]).into_bytes()),
        ("another CA", same_name.list(9, 9, &[]).into_bytes()),
        ("wrong signature", forged),
    ] {
        node.write(FILE, list);
        node.restart().unwrap();
        assert!(node.refuses(Port::Client, &holder), "{case}");
        assert_eq!(node.concerns(), [Concern::ListAtRisk], "{case}");
    }
    node.write(FILE, authority.list(7, 7, &[]));
    assert!(!node.refuses(Port::Client, &holder));
    assert_eq!(node.concerns(), []);
}

#[test]
fn a_ca_that_restarts_its_numbering_can_still_revoke() {
    let (authority, node, first) = with_revoked_bank();
    let second = bank(&authority);
    node.write(FILE, authority.list(0, 2, &[second.certificate.der()]));
    assert!(node.refuses(Port::Client, &first) && node.refuses(Port::Client, &second));
}

#[test]
fn a_damaged_file_lifts_no_revocation_and_delays_no_renewal() {
    let (authority, mut node, holder) = with_revoked_bank();
    let list = authority.list(2, 2, &[]);
    for damaged in ["", "<html>", &list[..list.len() / 2], &(list.trim_end().to_owned() + &list)] {
        node.write(FILE, damaged);
        assert_eq!(node.concerns(), [Concern::NotTaken], "{damaged}");
        node.restart().unwrap();
        assert!(node.refuses(Port::Client, &holder), "{damaged}");
    }
    node.write("client-ca.pem", authority.pem() + &Authority::new().pem());
    assert_eq!(node.certificates.served()[0].authorities.len(), 2);

    node.remove(STORED);
    assert!(matches!(node.restart(), Err(TlsError::Unusable { .. })));
}

#[test]
fn every_list_of_a_file_counts_in_der_and_in_pem_saved_on_windows() {
    let (one, other) = (Authority::new(), Authority::new());
    let holders = [bank(&one), bank(&other)];
    let pem = [(&one, &holders[0]), (&other, &holders[1])]
        .map(|(ca, holder)| format!("\u{feff}{}", ca.list(1, 1, &[holder.certificate.der()])))
        .concat()
        .replace('\n', "\r\n");
    let lists = RevocationList::parse_file(pem.as_bytes()).unwrap();
    let der: Vec<u8> = lists.iter().flat_map(|list| list.der().to_vec()).collect();
    let utf16 = pem.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for content in [pem.into_bytes(), utf16, der] {
        let node = TestNode::new(&one);
        node.write(FILE, content);
        assert!(holders.iter().all(|holder| node.refuses(Port::Client, holder)));
    }
}

#[test]
fn a_corrupt_stored_list_stops_the_start_unless_the_file_replaces_it() {
    let (_, mut node, holder) = with_revoked_bank();
    let list = fs::read(node.path(FILE)).unwrap();
    let stored = fs::read_to_string(node.path(STORED)).unwrap();
    fs::write(node.path(STORED), stored.replace("#from_file", "#from_fild")).unwrap();
    fs::remove_file(node.path(FILE)).unwrap();
    assert!(matches!(node.restart(), Err(TlsError::StoredListCorrupt { .. })));

    fs::write(node.path(FILE), list).unwrap();
    node.restart().unwrap();
    assert!(node.refuses(Port::Client, &holder));
    assert_eq!(fs::read_to_string(node.path(STORED)).unwrap(), stored);
}

#[test]
fn a_list_that_cannot_be_stored_is_enforced_and_stored_later() {
    let authority = Authority::new();
    let (node, holder) = (TestNode::new(&authority), bank(&authority));
    fs::remove_dir(node.path("data")).unwrap();
    node.write(FILE, authority.list(1, 1, &[holder.certificate.der()]));
    assert!(node.refuses(Port::Client, &holder));
    assert_eq!(node.concerns(), [Concern::ListAtRisk]);

    fs::create_dir(node.path("data")).unwrap();
    node.read_files();
    assert!(node.path(STORED).exists() && node.concerns().is_empty());
}

#[test]
fn a_served_copy_enforces_the_list_in_its_folder() {
    let (_, node, holder) = with_revoked_bank();
    node.remove(FILE);
    fs::rename(node.path("data"), node.path("copy")).unwrap();
    let copy = Certificates::load_for_copy(&node.config, &node.path("copy")).unwrap();
    assert!(copy.of(Port::Client).unwrap().revoked.has([holder.certificate.der()]));
}

#[test]
fn a_revoked_issuing_ca_revokes_everything_below_it_and_nothing_else() {
    let root = Authority::new();
    let (issuing, replacement) = (root.subordinate("issuing"), root.subordinate("issuing"));
    let below = issuing.subordinate("below");
    let node = TestNode::new(&root);
    node.write(FILE, root.list(1, 1, &[issuing.der()]));
    node.write(
        "client-ca.pem",
        [&below, &replacement, &issuing, &root].map(Authority::pem).concat(),
    );
    for (authority, is_refused) in
        [(&issuing, true), (&below, true), (&replacement, false), (&root, false)]
    {
        assert_eq!(node.refuses(Port::Client, &bank(authority)), is_refused);
    }
}

#[test]
fn a_list_from_a_peer_is_enforced_and_stored_and_an_older_list_is_ignored() {
    let (authority, peer, holder) = with_revoked_bank();
    let (mut node, stale) = (TestNode::new(&authority), TestNode::new(&authority));
    stale.write(FILE, authority.list(0, 1, &[]));
    assert!(fetches(&node, &peer) && fetches(&node, &stale));
    node.restart().unwrap();
    assert!(node.refuses(Port::Client, &holder) && !node.refuses(Port::Peer, &holder));
    assert_eq!(node.concerns(), []);
    assert!(fetches(&stale, &node) && stale.refuses(Port::Client, &holder));
}

#[test]
fn a_list_from_a_peer_is_refused_until_its_ca_is_trusted() {
    let (authority, node, revoked) = with_revoked_bank();
    let (peer, same_name, holder) = (TestNode::new(&authority), Authority::new(), bank(&authority));
    peer.write(FILE, same_name.list(2, 2, &[revoked.certificate.der()]));
    assert!(fetches(&node, &peer), "the list revokes nothing new");

    peer.write(FILE, same_name.list(3, 3, &[holder.certificate.der()]));
    assert!(!fetches(&node, &peer));
    assert!(node.refuses(Port::Client, &revoked) && !node.refuses(Port::Client, &holder));

    node.write("client-ca.pem", authority.pem() + &same_name.pem());
    assert!(fetches(&node, &peer) && node.refuses(Port::Client, &holder));
}

#[test]
fn a_list_with_a_wrong_signature_stops_alarming_peers_once_the_file_is_corrected() {
    let (authority, peer, revoked) = with_revoked_bank();
    let (node, holder) = (TestNode::new(&authority), bank(&authority));
    let correct = fs::read(peer.path(FILE)).unwrap();
    let list = authority.list(2, 2, &[holder.certificate.der()]);
    let mut damaged = RevocationList::parse_file(list.as_bytes()).unwrap()[0].der().to_vec();
    *damaged.last_mut().unwrap() ^= 1;
    peer.write(FILE, damaged);
    assert!(!fetches(&node, &peer));
    peer.write(FILE, correct);
    assert!(fetches(&node, &peer) && peer.concerns().is_empty());
    assert!(node.refuses(Port::Client, &revoked) && !node.refuses(Port::Client, &holder));
}

#[test]
fn the_list_of_a_retired_ca_raises_no_alarm_on_a_new_node() {
    let (_, node, _) = with_revoked_bank();
    let successor = Authority::new();
    node.write("client-ca.pem", successor.pem());
    node.write(FILE, successor.list(1, 2, &[]));
    assert_eq!(node.concerns(), []);
    assert!(fetches(&TestNode::new(&successor), &node));
    node.remove(FILE);
    assert!(fetches(&TestNode::new(&successor), &node), "it stays retired without the file");
}
