#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::fs;
use std::net::SocketAddr;

use futures::StreamExt as _;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tonic::transport::server::TcpIncoming;

use super::*;
use crate::env::Connection;
use crate::security::accept::secured;
use crate::security::test_pki::{Authority, Holder};

const OWN: &str = "spiffe://carbon-registry/node/11";

/// Node 11 with its files, and the authorities that made them.
struct Node {
    folder: tempfile::TempDir,
    peers: Authority,
    certificates: Arc<Certificates>,
}

impl Node {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let (clients, peers) = (Authority::new(), Authority::new());
        let file = std::path::Path::new("../deploy/shanghai/sh-1.toml");
        let mut config = Config::load(file).unwrap();
        let path = |name: &str| folder.path().join(name);
        config.tls = TlsConfig {
            cosigner_key: None,
            log_key: None,
            client_ca: path("client-ca.pem"),
            client_cert: path("client.pem"),
            client_key: path("client.key"),
            peer_ca: path("peer-ca.pem"),
            peer_cert: path("peer.pem"),
            peer_key: path("peer.key"),
        };
        fs::write(&config.tls.client_ca, clients.pem()).unwrap();
        fs::write(&config.tls.peer_ca, peers.pem()).unwrap();
        for (port, holder) in
            [("client", clients.issue(&[OWN], &["carbon-registry"])), ("peer", of_node_11(&peers))]
        {
            fs::write(path(&format!("{port}.pem")), holder.certificate.pem()).unwrap();
            fs::write(path(&format!("{port}.key")), holder.key.serialize_pem()).unwrap();
        }
        let certificates = Arc::new(Certificates::load(&config).unwrap());
        Self { folder, peers, certificates }
    }

    fn write(&self, name: &str, text: String) {
        fs::write(self.folder.path().join(name), text).unwrap();
    }

    /// Files are taken at the second look that finds them the same.
    fn look(&self) {
        if self.certificates.look() {
            assert!(!self.certificates.look(), "they have not changed again");
        }
    }

    fn of_peers(&self) -> ServedCertificate {
        self.certificates.served().into_iter().find(|of| of.port == "peer").unwrap()
    }

    /// Sends back what comes.
    fn serve(&self, port: Port) -> SocketAddr {
        let incoming = TcpIncoming::bind("127.0.0.1:0".parse().unwrap()).unwrap();
        let address = incoming.local_addr().unwrap();
        let incoming = incoming.map(|accepted| accepted.map(Connection::Tcp)).boxed();
        let mut secured = secured(incoming, self.certificates.clone(), port);
        tokio::spawn(async move {
            while let Some(Ok(stream)) = secured.next().await {
                tokio::spawn(async move {
                    let (mut from, mut to) = tokio::io::split(stream);
                    tokio::io::copy(&mut from, &mut to).await
                });
            }
        });
        address
    }

    /// Connects as somebody would who has the same files.
    async fn connect(&self, port: Port, address: SocketAddr) -> TlsStream<TcpStream> {
        let (config, of_node) = self.certificates.of(port).unwrap().dialling(11).unwrap();
        let name = match port {
            Port::Peer => of_node,
            Port::Client => "carbon-registry".try_into().unwrap(),
        };
        let stream = TcpStream::connect(address).await.unwrap();
        let mut stream = TlsConnector::from(config).connect(name, stream).await.unwrap();
        echoed(&mut stream).await;
        stream
    }
}

fn of_node_11(authority: &Authority) -> Holder {
    authority.issue(&[OWN], &["node-11.carbon-registry"])
}

async fn echoed(stream: &mut TlsStream<TcpStream>) {
    stream.write_all(b"word").await.unwrap();
    let mut word = [0; 4];
    stream.read_exact(&mut word).await.unwrap();
    assert_eq!(&word, b"word");
}

fn shown(stream: &TlsStream<TcpStream>) -> Bytes {
    sha256(&stream.get_ref().1.peer_certificates().unwrap()[0])
}

#[tokio::test]
async fn new_connections_use_a_renewed_certificate_and_open_ones_go_on() {
    let node = Node::new();
    let address = node.serve(Port::Peer);
    let mut open = node.connect(Port::Peer, address).await;
    let before = node.of_peers();
    assert_eq!((shown(&open), before.files_differ), (before.certificate_sha256.clone(), false));

    let renewed = of_node_11(&node.peers);
    node.write("peer.pem", renewed.certificate.pem());
    node.write("peer.key", renewed.key.serialize_pem());
    node.look();
    let after = node.of_peers();
    assert_eq!(after.certificate_sha256, sha256(renewed.certificate.der()));
    assert_eq!(shown(&node.connect(Port::Peer, address).await), after.certificate_sha256);
    echoed(&mut open).await;
    assert_eq!(shown(&open), before.certificate_sha256);
}

#[tokio::test]
async fn a_clients_connection_ends_with_its_certificate_and_a_nodes_goes_on() {
    let node = Node::new();
    let mut of_client = node.connect(Port::Client, node.serve(Port::Client)).await;
    let mut of_node = node.connect(Port::Peer, node.serve(Port::Peer)).await;
    let last_s = node.certificates.first_end_s().unwrap();
    node.certificates.end_connections(last_s);
    echoed(&mut of_client).await;

    node.certificates.end_connections(last_s + 1);
    let read = tokio::time::timeout(Duration::from_secs(30), of_client.read_u8()).await;
    assert!(read.expect("the connection goes on").is_err());
    echoed(&mut of_node).await;
}

#[test]
fn a_certificate_without_its_key_is_not_taken_and_an_alarm_until_the_key_is_there() {
    let node = Node::new();
    let (before, now_s) = (node.of_peers(), 0);
    let renewed = of_node_11(&node.peers);
    node.write("peer.pem", renewed.certificate.pem());
    node.look();
    let half = node.of_peers();
    assert_eq!(half.certificate_sha256, before.certificate_sha256);
    assert!(half.files_differ && half.not_taken_because.contains("peer.key"), "{half:?}");
    let alarms = node.certificates.alarms(now_s);
    let is_told = |(concern, text): &(Concern, registry_ledger::Message)| {
        *concern == Concern::NotTaken && text.to_string().contains("were not loaded")
    };
    assert!(alarms.len() == 1 && alarms.iter().all(is_told), "{alarms:?}");

    node.write("peer.key", renewed.key.serialize_pem());
    node.look();
    assert_ne!(node.of_peers().certificate_sha256, before.certificate_sha256);
    assert!(node.certificates.alarms(now_s).is_empty());
}

#[test]
fn what_would_not_be_good_for_this_node_is_not_taken() {
    let node = Node::new();
    let before = node.of_peers().certificate_sha256;
    let name = "node-11.carbon-registry";
    let other = node.peers.issue(&["spiffe://carbon-registry/node/12"], &[name]);
    let foreign = of_node_11(&Authority::new());
    let expired = node.peers.issue_until(2020, &[OWN], &[name]);
    for (holder, told) in
        [(other, "issued to node/12"), (foreign, "did not issue it"), (expired, "2020")]
    {
        node.write("peer.pem", holder.certificate.pem());
        node.write("peer.key", holder.key.serialize_pem());
        node.look();
        let found = node.of_peers();
        assert!(found.not_taken_because.contains(told), "{found:?}");
        assert_eq!(found.certificate_sha256, before);
    }
    fs::remove_file(node.folder.path().join("peer.pem")).unwrap();
    node.look();
    assert!(node.of_peers().not_taken_because.contains("cannot read"));
}

#[tokio::test]
async fn an_authority_is_replaced_while_both_are_trusted() {
    let node = Node::new();
    let address = node.serve(Port::Peer);
    let new = Authority::new();
    node.write("peer-ca.pem", format!("{}{}", new.pem(), node.peers.pem()));
    node.look();
    assert_eq!(node.of_peers().authorities.len(), 2);
    drop(node.connect(Port::Peer, address).await);

    let renewed = of_node_11(&new);
    node.write("peer.pem", renewed.certificate.pem());
    node.write("peer.key", renewed.key.serialize_pem());
    node.look();
    drop(node.connect(Port::Peer, address).await);

    node.write("peer-ca.pem", new.pem());
    node.look();
    assert_eq!(node.of_peers().authorities.len(), 1);
    drop(node.connect(Port::Peer, address).await);
}

#[test]
fn a_certificate_in_use_that_ends_soon_is_an_alarm() {
    let node = Node::new();
    let end_s = node.certificates.first_end_s().unwrap();
    let told = |days: i64| {
        let alarms = node.certificates.alarms(end_s - days * DAY_S);
        let ends = alarms.into_iter().filter(|(concern, _)| *concern == Concern::Ends);
        ends.map(|(_, text)| text.to_string()).collect::<Vec<String>>().join("; ")
    };
    assert!(told(20).contains("peer port expires in 20 days"), "{}", told(20));
    assert!(told(-1).contains("has expired"), "{}", told(-1));
    assert!(!told(31).contains("certificate in use"), "{}", told(31));
}

/// An organisation whose client CA and peer CA are below one root.
struct Organisation {
    root: Authority,
    clients: Authority,
    peers: Authority,
}

impl Organisation {
    /// Makes a node trust only the root on both ports. Its peer CA expires in 2100.
    fn certifying(node: &Node) -> Self {
        let root = Authority::new();
        let (clients, peers) = (root.subordinate("clients"), root.subordinate_until("peers", 2100));
        for (port, issuer, name) in
            [("client", &clients, "carbon-registry"), ("peer", &peers, "node-11.carbon-registry")]
        {
            let holder = issuer.issue(&[OWN], &[name]);
            node.write(&format!("{port}-ca.pem"), root.pem());
            node.write(&format!("{port}.pem"), holder.certificate.pem() + &issuer.pem());
            node.write(&format!("{port}.key"), holder.key.serialize_pem());
        }
        node.look();
        assert!(node.certificates.alarms(0).is_empty());
        Self { root, clients, peers }
    }

    /// Returns whether a port serves a caller with a certificate of `issuer` for these DNS names.
    async fn is_served(&self, address: SocketAddr, issuer: &Authority, dns: &[&str]) -> bool {
        let holder = issuer.issue(&[OWN], dns);
        let mut roots = RootCertStore::empty();
        roots.add(self.root.der().clone()).unwrap();
        let chain = vec![holder.certificate.der().clone(), issuer.der().clone()];
        let config = ClientConfig::builder_with_provider(Arc::new(crypto_provider()))
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_root_certificates(roots)
            .with_client_auth_cert(chain, holder.key.serialize_der().try_into().unwrap());
        let name = "node-11.carbon-registry".try_into().unwrap();
        let stream = TcpStream::connect(address).await.unwrap();
        let connector = TlsConnector::from(Arc::new(config.unwrap()));
        let mut stream = connector.connect(name, stream).await.unwrap();
        stream.write_u8(1).await.is_ok() && stream.read_u8().await.is_ok()
    }
}

#[tokio::test]
async fn the_peer_port_refuses_client_certificates_even_below_a_shared_root() {
    let node = Node::new();
    let (organisation, address) = (Organisation::certifying(&node), node.serve(Port::Peer));
    let Organisation { root, clients, peers } = &organisation;
    let peer_name = ["node-11.carbon-registry"];
    assert!(organisation.is_served(address, peers, &peer_name).await);
    assert!(organisation.is_served(address, &root.subordinate("next peers"), &peer_name).await);
    assert!(!organisation.is_served(address, clients, &["carbon-registry"]).await);
    assert!(!organisation.is_served(address, clients, &peer_name).await);
    assert!(!organisation.is_served(address, peers, &["carbon-registry"]).await);
}

#[test]
fn a_dialled_node_must_not_have_a_certificate_of_the_client_ca() {
    use rustls::client::danger::ServerCertVerifier as _;

    let node = Node::new();
    let organisation = Organisation::certifying(&node);
    let verifier = node.certificates.of(Port::Peer).unwrap().peer_verifier().unwrap();
    let is_accepted = |issuer: &Authority| {
        let (holder, name) = (of_node_11(issuer), "node-11.carbon-registry".try_into().unwrap());
        let (chain, now) = ([issuer.der().clone()], rustls::pki_types::UnixTime::now());
        verifier.verify_server_cert(holder.certificate.der(), &chain, &name, &[], now).is_ok()
    };
    assert!(is_accepted(&organisation.peers));
    assert!(!is_accepted(&organisation.clients));
}

#[test]
fn an_expiring_intermediate_is_an_alarm_although_its_root_lasts() {
    let node = Node::new();
    let Organisation { root, peers, .. } = Organisation::certifying(&node);
    let end_s = rcgen::date_time_ymd(2100, 1, 1).unix_timestamp();
    for ca_file in [root.pem(), peers.pem() + &root.pem()] {
        node.write("peer-ca.pem", ca_file);
        node.look();
        assert!(node.certificates.alarms(end_s - 91 * DAY_S).is_empty());
        let alarms = node.certificates.alarms(end_s - 80 * DAY_S);
        let expected = "the CA of the peer port expires in 80 days";
        assert!(
            matches!(&alarms[..], [(_, text)] if text.to_string().contains(expected)),
            "{alarms:?}"
        );
    }
}
