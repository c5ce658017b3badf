#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt as _;
use registry_core::dial::NodeConnector;
use tonic::Code;
use tonic::client::Grpc;
use tonic::service::Routes;
use tonic::transport::server::TcpIncoming;
use tonic::transport::{Certificate, Channel, ClientTlsConfig, Endpoint, Identity, Server};
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_client::HealthClient;
use tonic_prost::ProstCodec;
use tonic_reflection::pb::v1::server_reflection_request::MessageRequest;
use tonic_reflection::pb::v1::server_reflection_response::MessageResponse;
use tonic_reflection::pb::v1::{ServerReflectionRequest, ServerReflectionResponse};
use tonic_types::StatusExt as _;

use super::super::reflection;
use super::Gate;
use crate::config::{Config, TlsConfig};
use crate::env::Connection;
use crate::security::Port;
use crate::security::Role;
use crate::security::accept::secured;
use crate::security::certificates::Certificates;
use crate::security::test_pki::{Authority, Holder};
use crate::security::tls::TlsError;
use crate::services::SERVICES;

struct Pki {
    folder: tempfile::TempDir,
    client: Authority,
    peer: Authority,
    tls: TlsConfig,
}

/// Node 11's files as in a deployment.
fn pki() -> Pki {
    let folder = tempfile::tempdir().unwrap();
    let (client, peer) = (Authority::new(), Authority::new());
    let node = "spiffe://carbon-registry/node/11";
    let write = |name: &str, text: String| -> PathBuf {
        let path = folder.path().join(name);
        std::fs::write(&path, text).unwrap();
        path
    };
    let on_client_port = client.issue(&[node], &["carbon-registry"]);
    let on_peer_port = peer.issue(&[node], &["node-11.carbon-registry"]);
    let tls = TlsConfig {
        cosigner_key: None,
        log_key: None,
        client_ca: write("client-ca.pem", client.pem()),
        client_cert: write("client.pem", on_client_port.certificate.pem()),
        client_key: write("client.key", on_client_port.key.serialize_pem()),
        peer_ca: write("peer-ca.pem", peer.pem()),
        peer_cert: write("peer.pem", on_peer_port.certificate.pem()),
        peer_key: write("peer.key", on_peer_port.key.serialize_pem()),
    };
    Pki { folder, client, peer, tls }
}

fn certificates(tls: &TlsConfig) -> Result<Arc<Certificates>, TlsError> {
    let file = PathBuf::from("../deploy/shanghai/sh-1.toml");
    let mut config = Config::load(&file).unwrap();
    config.tls = tls.clone();
    Certificates::load(&config).map(Arc::new)
}

/// Health and reflection behind the gate of one port, with the certificates of one.
fn serve(tls: &TlsConfig, of: Port, port: Port) -> SocketAddr {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let address = listener.local_addr().unwrap();
    let incoming = TcpIncoming::from(tokio::net::TcpListener::from_std(listener).unwrap());
    let incoming = incoming.map(|accepted| accepted.map(Connection::Tcp)).boxed();
    let (_reporter, health) = tonic_health::server::health_reporter();
    let routes = reflection::add_to(Routes::new(health));
    let gate = Gate::new(port, routes.prepare());
    let secured = secured(incoming, certificates(tls).unwrap(), of);
    drop(tokio::spawn(Server::builder().serve_with_incoming(gate, secured)));
    address
}

fn client_tls(authority: &Authority, holder: Option<&Holder>) -> ClientTlsConfig {
    let tls = ClientTlsConfig::new()
        .ca_certificate(Certificate::from_pem(authority.pem()))
        .domain_name("carbon-registry");
    match holder {
        Some(holder) => {
            tls.identity(Identity::from_pem(holder.certificate.pem(), holder.key.serialize_pem()))
        }
        None => tls,
    }
}

async fn check_health(address: SocketAddr, tls: ClientTlsConfig) -> Result<i32, tonic::Status> {
    health(channel(address, tls)).await
}

fn channel(address: SocketAddr, tls: ClientTlsConfig) -> Channel {
    let endpoint = Endpoint::from_shared(format!("https://{address}")).unwrap();
    endpoint.tls_config(tls).unwrap().connect_lazy()
}

/// What reflection answers. Its two versions have the same messages, under two names.
async fn told(channel: &Channel, version: &str, asked: MessageRequest) -> MessageResponse {
    let path = format!("/grpc.reflection.{version}.ServerReflection/ServerReflectionInfo");
    let asked = ServerReflectionRequest { message_request: Some(asked), ..Default::default() };
    let codec = ProstCodec::<ServerReflectionRequest, ServerReflectionResponse>::default();
    let mut client = Grpc::new(channel.clone());
    client.ready().await.unwrap();
    let request = tonic::Request::new(tokio_stream::iter([asked]));
    let told = client.streaming(request, path.parse().unwrap(), codec).await.unwrap();
    told.into_inner().message().await.unwrap().unwrap().message_response.unwrap()
}

/// As a node asks the peer that it takes for this one.
async fn check_peer(
    address: SocketAddr,
    tls: &TlsConfig,
    node_id: u64,
) -> Result<i32, tonic::Status> {
    let in_use = certificates(tls).unwrap().of(Port::Peer).unwrap();
    let tls = Some(in_use.dialling(node_id).unwrap());
    let connector = NodeConnector::new(None, tls, Duration::from_secs(5));
    let endpoint = Endpoint::from_shared(format!("http://{address}")).unwrap();
    health(endpoint.connect_with_connector_lazy(connector)).await
}

async fn health(channel: Channel) -> Result<i32, tonic::Status> {
    let request = HealthCheckRequest { service: String::new() };
    let mut client = HealthClient::new(channel);
    let checked = tokio::time::timeout(Duration::from_secs(20), client.check(request)).await;
    checked.expect("an answer or a refusal").map(|reply| reply.into_inner().status)
}

/// The connection never came to be: the status is the client's own.
fn assert_no_connection(result: Result<i32, tonic::Status>) {
    let status = result.unwrap_err();
    // TLS 1.3 refuses a client after its handshake; then the code is UNKNOWN.
    assert!(matches!(status.code(), Code::Unavailable | Code::Unknown), "{status}");
    assert_eq!(reason(&status), "");
}

fn reason(status: &tonic::Status) -> String {
    status.get_details_error_info().map(|info| info.reason).unwrap_or_default()
}

#[tokio::test]
async fn only_certificates_of_the_client_authority_reach_the_client_port() {
    let pki = pki();
    let address = serve(&pki.tls, Port::Client, Port::Client);
    let firm = ["spiffe://carbon-registry/firm/7"];

    let known = pki.client.issue(&firm, &[]);
    assert_eq!(check_health(address, client_tls(&pki.client, Some(&known))).await.unwrap(), 1);

    assert_no_connection(check_health(address, client_tls(&pki.client, None)).await);
    // Same claim, other authority: the handshake fails.
    let forged = pki.peer.issue(&firm, &[]);
    assert_no_connection(check_health(address, client_tls(&pki.client, Some(&forged))).await);
    // Known authority, no role.
    let nobody = pki.client.issue(&["spiffe://carbon-registry/king/1"], &[]);
    let nobody = check_health(address, client_tls(&pki.client, Some(&nobody))).await.unwrap_err();
    assert_eq!((nobody.code(), reason(&nobody).as_str()), (Code::Unauthenticated, "NO_IDENTITY"));
}

#[tokio::test]
async fn whoever_may_connect_is_told_which_calls_there_are_in_both_versions() {
    let pki = pki();
    let address = serve(&pki.tls, Port::Client, Port::Client);
    let served: Vec<&str> = ["grpc.health.v1.Health"].iter().chain(SERVICES).copied().collect();
    for (role, version) in Role::ALL.into_iter().flat_map(|role| [(role, "v1"), (role, "v1alpha")])
    {
        let holder = pki.client.issue(&[&format!("spiffe://carbon-registry/{role}/42")], &[]);
        let channel = channel(address, client_tls(&pki.client, Some(&holder)));
        let services = told(&channel, version, MessageRequest::ListServices(String::new())).await;
        let MessageResponse::ListServicesResponse(services) = services else {
            panic!("{role}, {version}: {services:?}")
        };
        let services: Vec<String> = services.service.into_iter().map(|it| it.name).collect();
        assert_eq!(services, served, "{role}, {version}");
        // Tools show a refusal's reason by this.
        let reason = MessageRequest::FileContainingSymbol("google.rpc.ErrorInfo".to_owned());
        let reason = told(&channel, version, reason).await;
        assert!(matches!(reason, MessageResponse::FileDescriptorResponse(_)), "{reason:?}");
    }
}

#[tokio::test]
async fn the_gate_denies_what_the_table_does_not_allow() {
    let pki = pki();
    // Health is no call of the peer port, so its row does not count there.
    let address = serve(&pki.tls, Port::Client, Port::Peer);
    let operator = pki.client.issue(&["spiffe://carbon-registry/operator/1"], &[]);
    let denied = check_health(address, client_tls(&pki.client, Some(&operator))).await.unwrap_err();
    let got = (denied.code(), reason(&denied));
    assert_eq!(got, (Code::PermissionDenied, "NOT_AUTHORISED".to_owned()));
    let info = denied.get_details_error_info().unwrap();
    assert_eq!(info.metadata["role"], "operator");
    assert_eq!(info.metadata["rpc"], "grpc.health.v1.Health/Check");
}

#[tokio::test]
async fn a_peer_is_dialled_under_its_own_name_only() {
    let pki = pki();
    let address = serve(&pki.tls, Port::Peer, Port::Client);
    // The row of health lets a node in; what is tested is the name.
    assert_eq!(check_peer(address, &pki.tls, 11).await.unwrap(), 1);
    assert_no_connection(check_peer(address, &pki.tls, 12).await);
    // A client's certificate is worth nothing here.
    let officer = pki.client.issue(&["spiffe://carbon-registry/registry/officer-1"], &[]);
    let tls = client_tls(&pki.peer, Some(&officer)).domain_name("node-11.carbon-registry");
    assert_no_connection(check_health(address, tls).await);
}

#[test]
fn unusable_files_are_named() {
    let pki = pki();
    let refused = |change: &dyn Fn(&mut TlsConfig, &Path)| {
        let mut tls = pki.tls.clone();
        change(&mut tls, pki.folder.path());
        certificates(&tls).err().expect("unusable").to_string()
    };
    let missing = refused(&|tls, folder| tls.client_key = folder.join("absent.key"));
    assert!(missing.contains("absent.key"), "{missing}");
    let swapped = refused(&|tls, _| tls.client_cert = tls.client_key.clone());
    assert!(swapped.contains("client.key is not a PEM file with a certificate"), "{swapped}");
    let swapped = refused(&|tls, _| tls.client_key = tls.client_ca.clone());
    assert!(swapped.contains("client-ca.pem is not a PEM file with a private key"), "{swapped}");
}

#[test]
fn a_health_check_is_exempt_from_its_callers_rate_limit() {
    use crate::security::{Caller, Principal, Scope};
    use crate::services::rpc::pace::RateLimits;

    let gate = Gate::new(Port::Client, ()).pacing(RateLimits::new(1, || true));
    let is_paced = |rpc| {
        let principal = Principal { role: Role::Bank, name: "102".to_owned() };
        let caller = Caller { principal, rpc, scope: Scope::All, signature: None };
        gate.limit(&caller, crate::services::quota::Identity::of(&caller.principal), 0)
            .unwrap()
            .1
            .is_some()
    };
    assert!(is_paced("registry.v1.CashService/ListBanks"));
    assert!(!is_paced("grpc.health.v1.Health/Check") && !is_paced("grpc.health.v1.Health/Watch"));
}

#[tokio::test]
async fn a_handler_that_panics_is_answered_with_a_fault() {
    let handler = futures::future::lazy(|_| panic!("cannot read an evicted record"));
    let response = super::fault_on_panic(handler).await.unwrap();
    let status = tonic::Status::from_header_map(response.headers()).unwrap();
    assert_eq!(status.code(), Code::Internal);
    assert_eq!(status.get_details_error_info().unwrap().reason, super::status::transport::FAULT);
}
