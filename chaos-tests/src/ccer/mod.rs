//! A registry of CCER for tests and the demonstration: [`Books`] that do each part once, behind
//! a server that loses, repeats and delays messages by a seed.

mod books;
mod faults;

use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use registry_pki as pki;
use registry_pki::Role;
use registry_proto::ccer::reduction_registry_server::{ReductionRegistry, ReductionRegistryServer};
use registry_proto::ccer::{
    AcknowledgeReply, AcknowledgeRequest, InstructReply, InstructRequest, ListFrozenReply,
    ListFrozenRequest,
};
use tokio::task::JoinHandle;
use tonic::transport::server::TcpIncoming;
use tonic::transport::{Certificate, Identity, Server, ServerTlsConfig};
use tonic::{Request, Response, Status};

pub use books::{Account, Books, Tally, item};
use faults::{Dice, Fault};
pub use faults::{FaultCounts, Faults};

/// The user that [`ReferenceRegistry::start_tls`] makes for a bridge.
pub const BRIDGE_USER: &str = "bridge-carbon";

/// Serves on a free port of this machine until it is dropped.
#[derive(Debug)]
pub struct ReferenceRegistry {
    address: SocketAddr,
    service: Service,
    server: JoinHandle<Result<(), tonic::transport::Error>>,
}

#[derive(Clone, Debug)]
struct Service {
    books: Arc<Mutex<Books>>,
    dice: Arc<Mutex<Dice>>,
}

impl ReferenceRegistry {
    /// In plain text, with empty books and no faults.
    ///
    /// # Errors
    /// When no port is free.
    pub fn start(seed: u64) -> anyhow::Result<Self> {
        Self::serve(seed, Server::builder())
    }

    /// The same with mutual TLS by an authority of its own, made in `pki_dir`. Its certificate
    /// has the name [`registry_client::SERVER_NAME`].
    ///
    /// # Errors
    /// When the certificates cannot be made, or no port is free.
    pub fn start_tls(seed: u64, pki_dir: &Path) -> anyhow::Result<Self> {
        let layout = pki::Layout { nodes: vec![(1, "ccer".to_owned())], users: Vec::new() };
        pki::init(pki_dir, &layout)?;
        pki::issue_user(pki_dir, Role::Bridge, "carbon")?;
        let read = |file: &str| std::fs::read(pki_dir.join(file));
        let own =
            Identity::from_pem(read("nodes/ccer/client.pem")?, read("nodes/ccer/client.key")?);
        let authority = Certificate::from_pem(read("client-ca.pem")?);
        let tls = ServerTlsConfig::new().identity(own).client_ca_root(authority);
        Self::serve(seed, Server::builder().tls_config(tls)?)
    }

    fn serve(seed: u64, builder: Server) -> anyhow::Result<Self> {
        let incoming = TcpIncoming::bind((Ipv4Addr::LOCALHOST, 0).into())?.with_nodelay(Some(true));
        let address = incoming.local_addr()?;
        let service = Service { books: Arc::default(), dice: Arc::new(Dice::new(seed).into()) };
        let served = ReductionRegistryServer::new(service.clone());
        let server = tokio::spawn(builder.serve_with_incoming(served, incoming));
        Ok(Self { address, service, server })
    }

    /// As `host:port`.
    #[must_use]
    pub fn address(&self) -> String {
        self.address.to_string()
    }

    /// What its own customers and officers do, and what it has done. Nothing is served meanwhile.
    pub fn books(&self) -> MutexGuard<'_, Books> {
        lock(&self.service.books)
    }

    /// For the calls that come from now on.
    pub fn set_faults(&self, faults: Faults) {
        lock(&self.service.dice).faults = faults;
    }

    /// What has gone wrong so far.
    #[must_use]
    pub fn fault_counts(&self) -> FaultCounts {
        lock(&self.service.dice).counts
    }
}

impl Drop for ReferenceRegistry {
    fn drop(&mut self) {
        self.server.abort();
    }
}

fn lock<T>(shared: &Mutex<T>) -> MutexGuard<'_, T> {
    shared.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Service {
    /// `work` is told whether the message is to be one that repeats itself.
    async fn call<R: Send + 'static>(
        &self,
        work: impl Fn(&mut Books, bool) -> Result<R, Status> + Send + Sync + 'static,
    ) -> Result<Response<R>, Status> {
        let fault = lock(&self.dice).throw();
        let books = Arc::clone(&self.books);
        let work = move || work(&mut lock(&books), matches!(fault, Some(Fault::Repeated(_))));
        let answer = match fault {
            None => work(),
            Some(Fault::Down) => Err(Status::unavailable("closed for maintenance")),
            Some(Fault::RequestLost) => Err(Status::unavailable("connection reset")),
            Some(Fault::AnswerLost) => work().and(Err(Status::unavailable("connection reset"))),
            Some(Fault::Repeated(after)) => {
                let answer = work();
                tokio::spawn(async move {
                    tokio::time::sleep(after).await;
                    drop(work());
                });
                answer
            }
            // A task of its own: it is carried out although its caller has given up.
            Some(Fault::RequestLate(by)) => tokio::spawn(async move {
                tokio::time::sleep(by).await;
                work()
            })
            .await
            .unwrap_or_else(|_| Err(Status::unavailable("stopped"))),
            Some(Fault::AnswerLate(by)) => {
                let answer = work();
                tokio::time::sleep(by).await;
                answer
            }
        };
        answer.map(Response::new)
    }
}

#[tonic::async_trait]
impl ReductionRegistry for Service {
    async fn list_frozen(
        &self,
        request: Request<ListFrozenRequest>,
    ) -> Result<Response<ListFrozenReply>, Status> {
        let after = request.into_inner().after_sequence;
        self.call(move |books, repeats| Ok(books.list(after, repeats))).await
    }

    async fn acknowledge(
        &self,
        request: Request<AcknowledgeRequest>,
    ) -> Result<Response<AcknowledgeReply>, Status> {
        let reference = request.into_inner().reference;
        self.call(move |books, _| books.acknowledge(&reference).map(|()| AcknowledgeReply {})).await
    }

    async fn instruct(
        &self,
        request: Request<InstructRequest>,
    ) -> Result<Response<InstructReply>, Status> {
        let request = request.into_inner();
        self.call(move |books, _| books.instruct(&request)).await
    }
}
