//! A mock node that opens accounts, with certificates for one registry officer.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use registry_client::proto::account_service_server::{AccountService, AccountServiceServer};
use registry_client::proto::{
    Account, FindAccountsReply, FindAccountsRequest, GetAccountReply, GetAccountRequest,
    ListAccountsReply, ListAccountsRequest, MoveHoldingReply, MoveHoldingRequest, OpenAccountReply,
    OpenAccountRequest,
};
use registry_pki as pki;
use registry_pki::{Layout, Role};
use tokio::runtime::Runtime;
use tonic::transport::server::TcpIncoming;
use tonic::transport::{Certificate, Identity, Server, ServerTlsConfig};
use tonic::{Request, Response, Status};

/// Opens an account whenever it is asked to. It never responds if the account's name is `Hang`.
/// It also moves holdings, and never responds to a move while `dir` has a file named `hang`.
#[derive(Clone)]
struct Node {
    dir: PathBuf,
    request_ids: Arc<Mutex<Vec<String>>>,
}

#[tonic::async_trait]
impl AccountService for Node {
    async fn open_account(
        &self,
        request: Request<OpenAccountRequest>,
    ) -> Result<Response<OpenAccountReply>, Status> {
        if request.get_ref().name.is_empty() {
            return Err(Status::invalid_argument("a name is needed"));
        }
        let account_id = {
            let mut request_ids = self.request_ids.lock().expect("no panic while held");
            request_ids.push(request.get_ref().request_id.clone());
            3_999 + request_ids.len() as u64
        };
        if request.get_ref().name == "Hang" {
            std::future::pending::<()>().await;
        }
        Ok(Response::new(OpenAccountReply { stamp: None, account_id }))
    }

    async fn list_accounts(
        &self,
        _: Request<ListAccountsRequest>,
    ) -> Result<Response<ListAccountsReply>, Status> {
        let accounts = vec![Account { account_id: 17, ..Default::default() }];
        Ok(Response::new(ListAccountsReply { accounts, ..Default::default() }))
    }

    async fn find_accounts(
        &self,
        _: Request<FindAccountsRequest>,
    ) -> Result<Response<FindAccountsReply>, Status> {
        Err(Status::unimplemented("not in this test"))
    }

    async fn move_holding(
        &self,
        request: Request<MoveHoldingRequest>,
    ) -> Result<Response<MoveHoldingReply>, Status> {
        let hangs = self.dir.join("hang").exists();
        let request_id = request.into_inner().request_id;
        self.request_ids.lock().expect("no panic while held").push(request_id);
        if hangs {
            std::future::pending::<()>().await;
        }
        Ok(Response::new(MoveHoldingReply::default()))
    }

    async fn get_account(
        &self,
        _: Request<GetAccountRequest>,
    ) -> Result<Response<GetAccountReply>, Status> {
        Err(Status::unimplemented("not in this test"))
    }
}

/// The running node. The certificates are in `pki` below `dir`.
pub(crate) struct Bed {
    node: Node,
    pub(crate) address: String,
    pub(crate) dir: tempfile::TempDir,
    _runtime: Runtime,
}

impl Bed {
    pub(crate) fn new() -> Self {
        let dir = tempfile::tempdir().expect("a folder");
        let pki = dir.path().join("pki");
        let layout = Layout {
            nodes: vec![(11, "sh-1".to_owned())],
            users: vec![(Role::Registry, "officer-1".to_owned())],
        };
        pki::init(&pki, &layout).expect("a fresh folder");
        let runtime = Runtime::new().expect("a runtime");
        let node = Node { dir: dir.path().to_owned(), request_ids: Arc::default() };
        let address = runtime.block_on(async {
            let incoming = TcpIncoming::bind(([127, 0, 0, 1], 0).into()).expect("a free port");
            let address = incoming.local_addr().expect("bound").to_string();
            let mut server = Server::builder().tls_config(tls(&pki)).expect("good certificates");
            let server = server.add_service(AccountServiceServer::new(node.clone()));
            tokio::spawn(server.serve_with_incoming(incoming));
            address
        });
        Self { node, address, dir, _runtime: runtime }
    }

    /// The request ids of the writes that the node has accepted, oldest first.
    pub(crate) fn request_ids(&self) -> Vec<String> {
        self.node.request_ids.lock().expect("no panic while held").clone()
    }
}

fn tls(pki: &Path) -> ServerTlsConfig {
    let read = |path: &str| std::fs::read(pki.join(path)).expect("made by init");
    ServerTlsConfig::new()
        .identity(Identity::from_pem(read("nodes/sh-1/client.pem"), read("nodes/sh-1/client.key")))
        .client_ca_root(Certificate::from_pem(read("client-ca.pem")))
}
