//! gRPC reflection. It exposes only the public protos, and no registry data.

use std::convert::Infallible;
use std::future::{Ready, ready};
use std::sync::{Arc, LazyLock};
use std::task::{Context, Poll};

use futures::future::Either;
use registry_wording::text;
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::http::{Request, Response};
use tonic::server::NamedService;
use tonic::service::Routes;
use tonic_reflection::server::{Builder, Error};
use tower::util::Oneshot;
use tower::{Service, ServiceExt as _};

use crate::services::SERVICES;

/// Adds both versions of the reflection service, because many tools support only `v1alpha`.
pub(in crate::services) fn add_to(routes: Routes) -> Routes {
    routes
        .add_service(LazyService::new(|| described().build_v1()))
        .add_service(LazyService::new(|| described().build_v1alpha()))
}

fn described() -> Builder<'static> {
    let described = Builder::configure()
        .register_encoded_file_descriptor_set(registry_proto::DESCRIPTORS)
        .register_encoded_file_descriptor_set(tonic_health::pb::FILE_DESCRIPTOR_SET)
        // Without these descriptors, tools show a rejection's details as raw bytes.
        .register_encoded_file_descriptor_set(tonic_types::pb::FILE_DESCRIPTOR_SET)
        .with_service_name("grpc.health.v1.Health");
    SERVICES.iter().fold(described, |described, service| described.with_service_name(*service))
}

/// A reflection service that is built at its first call. Building it decodes all protos with their
/// comments, which would delay every start of a node.
#[derive(Clone)]
struct LazyService<S>(Arc<LazyLock<Result<S, Error>>>);

impl<S> LazyService<S> {
    fn new(build: fn() -> Result<S, Error>) -> Self {
        Self(Arc::new(LazyLock::new(build)))
    }
}

impl<S: NamedService> NamedService for LazyService<S> {
    const NAME: &'static str = S::NAME;
}

impl<S> Service<Request<Body>> for LazyService<S>
where
    S: Service<Request<Body>, Response = Response<Body>, Error = Infallible> + Clone,
{
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = Either<Oneshot<S, Request<Body>>, Ready<Result<Response<Body>, Infallible>>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        match &**self.0 {
            Ok(service) => Either::Left(service.clone().oneshot(request)),
            Err(error) => {
                let status = Status::internal(text!("cannot serve reflection: {error}"));
                Either::Right(ready(Ok(status.into_http())))
            }
        }
    }
}
