//! Routes each request to the method of a service.
//!
//! All unary methods share one gRPC stack [over bytes](crate::unary). The few streams keep typed
//! stacks, so a streamed trade is never copied into a buffer of its own.

use std::collections::HashMap;
use std::convert::Infallible;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use bytes::Bytes;
use prost::Message;
use tonic::body::Body;
use tonic::codegen::http;
use tonic::codegen::tokio_stream::Stream;
use tonic::server::Grpc;
use tonic::service::Routes;
use tonic::{Request, Response, Status, Streaming};
use tonic_prost::ProstCodec;
use tower::{Service, service_fn};

use crate::unary::{BytesCodec, WireMessage};

type HttpFuture = tonic::codegen::BoxFuture<http::Response<Body>, Infallible>;
/// The future that a method of a service returns.
type ResponseFuture<'a, R> = Pin<Box<dyn Future<Output = Result<Response<R>, Status>> + Send + 'a>>;
/// Serves a request whose messages may have at most the given number of bytes.
type Handler = Arc<dyn Fn(http::Request<Body>, usize) -> HttpFuture + Send + Sync>;
/// A started unary method, or the reason why its request could not be decoded.
type UnaryStart<'a> = Result<ResponseFuture<'a, Bytes>, Status>;

/// A method's path and handler. Each module in [`crate::methods`] has a function `routes`.
pub struct Route {
    path: &'static str,
    handler: Handler,
    unary: Option<UnaryCall>,
}

/// A unary method that can be called inside the process.
#[derive(Clone)]
pub struct UnaryCall(Arc<dyn UnaryMethod>);

impl UnaryCall {
    /// Serves an encoded request.
    ///
    /// # Errors
    /// Returns the method's own error, or the reason why the request cannot be decoded.
    pub async fn run(&self, request: Request<Bytes>) -> Result<Response<Bytes>, Status> {
        self.0.start(request)?.await
    }
}

/// A service with one of its unary methods.
trait UnaryMethod: Send + Sync {
    fn start(&self, request: Request<Bytes>) -> UnaryStart<'_>;
}

impl<S: Send + Sync> UnaryMethod for (Arc<S>, fn(&S, Request<Bytes>) -> UnaryStart<'_>) {
    fn start(&self, request: Request<Bytes>) -> UnaryStart<'_> {
        self.1(&self.0, request)
    }
}

impl Route {
    pub(crate) fn unary<S: Send + Sync + 'static>(
        path: &'static str,
        service: &Arc<S>,
        method: fn(&S, Request<Bytes>) -> UnaryStart<'_>,
    ) -> Self {
        let method: Arc<dyn UnaryMethod> = Arc::new((Arc::clone(service), method));
        Self { path, handler: unary_handler(Arc::clone(&method)), unary: Some(UnaryCall(method)) }
    }

    /// Returns the route's path and its method, unless the method is a stream.
    #[must_use]
    pub fn unary_call(&self) -> Option<(&'static str, UnaryCall)> {
        Some((self.path, self.unary.clone()?))
    }

    pub(crate) fn server_streaming<S, Q, R, T>(
        path: &'static str,
        service: &Arc<S>,
        method: fn(&S, Request<Q>) -> ResponseFuture<'_, T>,
    ) -> Self
    where
        S: Send + Sync + 'static,
        Q: Message + Default + 'static,
        R: Message + 'static,
        T: Stream<Item = Result<R, Status>> + Send + 'static,
    {
        let handler = handler(Arc::clone(service), move |service, request, limit| async move {
            let mut grpc = Grpc::new(ProstCodec::new()).max_decoding_message_size(limit);
            let method = service_fn(|request| method(&service, request));
            Ok(grpc.server_streaming(method, request).await)
        });
        Self { path, handler, unary: None }
    }

    pub(crate) fn streaming<S, Q, R, T>(
        path: &'static str,
        service: &Arc<S>,
        method: fn(&S, Request<Streaming<Q>>) -> ResponseFuture<'_, T>,
    ) -> Self
    where
        S: Send + Sync + 'static,
        Q: Message + Default + 'static,
        R: Message + 'static,
        T: Stream<Item = Result<R, Status>> + Send + 'static,
    {
        let handler = handler(Arc::clone(service), move |service, request, limit| async move {
            let mut grpc = Grpc::new(ProstCodec::new()).max_decoding_message_size(limit);
            let method = service_fn(|request| method(&service, request));
            Ok(grpc.streaming(method, request).await)
        });
        Self { path, handler, unary: None }
    }
}

/// Builds the handler of a unary method. This function must not become generic.
fn unary_handler(method: Arc<dyn UnaryMethod>) -> Handler {
    handler(method, |method, request, limit| async move {
        let mut grpc = Grpc::new(BytesCodec).max_decoding_message_size(limit);
        let method = service_fn(|request| {
            method.start(request).unwrap_or_else(|status| Box::pin(async { Err(status) }))
        });
        Ok(grpc.unary(method, request).await)
    })
}

fn handler<S, F>(
    service: Arc<S>,
    serve: impl Fn(Arc<S>, http::Request<Body>, usize) -> F + Send + Sync + 'static,
) -> Handler
where
    S: ?Sized + Send + Sync + 'static,
    F: Future<Output = Result<http::Response<Body>, Infallible>> + Send + 'static,
{
    Arc::new(move |request, limit| Box::pin(serve(Arc::clone(&service), request, limit)))
}

pub(crate) fn decoded<Q: WireMessage + Default>(
    request: Request<Bytes>,
) -> Result<Request<Q>, Status> {
    let (metadata, extensions, bytes) = request.into_parts();
    let mut message = Q::default();
    message.replace_with(bytes)?;
    Ok(Request::from_parts(metadata, extensions, message))
}

pub(crate) fn encoded<R: WireMessage>(
    response: ResponseFuture<'_, R>,
) -> ResponseFuture<'_, Bytes> {
    Box::pin(async { Ok(response.await?.map(|message| message.to_bytes())) })
}

/// The HTTP service that passes each request to the route with the request's path.
#[derive(Clone)]
pub struct Dispatcher {
    /// The handler and the message size limit of each path.
    routes: Arc<HashMap<&'static str, (Handler, usize)>>,
    fallback: Routes,
}

impl Dispatcher {
    /// Creates a dispatcher that passes requests without a route to `fallback`.
    #[must_use]
    pub fn new(fallback: Routes) -> Self {
        Self { routes: Arc::default(), fallback: fallback.prepare() }
    }

    /// Adds a service's routes, which refuse a message of more than `limit` bytes.
    #[must_use]
    pub fn with(mut self, routes: Vec<Route>, limit: usize) -> Self {
        let entries = routes.into_iter().map(|route| (route.path, (route.handler, limit)));
        Arc::make_mut(&mut self.routes).extend(entries);
        self
    }
}

impl Service<http::Request<Body>> for Dispatcher {
    type Response = http::Response<Body>;
    type Error = Infallible;
    type Future = HttpFuture;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Service::<http::Request<Body>>::poll_ready(&mut self.fallback, context)
    }

    fn call(&mut self, request: http::Request<Body>) -> HttpFuture {
        match self.routes.get(request.uri().path()) {
            Some((handler, limit)) => handler(request, *limit),
            None => Box::pin(self.fallback.call(request)),
        }
    }
}
