//! The one unary call that all typed methods share. It sends and receives bytes, so the gRPC stack
//! and the retry loop are compiled once instead of once per method.

use std::convert::identity;
use std::marker::PhantomData;
use std::sync::{Mutex, PoisonError};

use futures::future::BoxFuture;
use prost::bytes::Bytes;
use registry_proof::request::Operation;
use registry_proto::unary::{BytesCodec, Method, WireMessage};
use registry_wording::text;
use tonic::client::Grpc;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::{Response, Status};

use crate::error::ClientError;
use crate::identity::signer::{Signer, with_header};
use crate::transport::connect::{Connector, Route};
use crate::transport::leader::{Attempt, Call};
use crate::transport::ticket::AttemptChannel;
use crate::transport::{call_log, preview, request_ids};

/// The number of the field `request_id` in the request of every write.
const REQUEST_ID_FIELD: u32 = 1;

/// A unary request whose response is an `R`.
pub(crate) struct Unary<R> {
    request: EncodedRequest,
    response: PhantomData<R>,
}

struct EncodedRequest {
    path: &'static str,
    body: Bytes,
    signed_as: Option<Operation>,
    map_status: fn(Status) -> Status,
}

impl<R: WireMessage + Default> Unary<R> {
    pub(crate) fn new<Q: WireMessage>(method: Method<Q, R>, request: &Q) -> Self {
        let (path, body) = (method.path, request.to_bytes());
        let request = EncodedRequest { path, body, signed_as: None, map_status: identity };
        Self { request, response: PhantomData }
    }

    /// Adds the caller's signature if the caller has a signing key.
    pub(crate) fn signed_as(mut self, operation: Operation) -> Self {
        self.request.signed_as = Some(operation);
        self
    }

    /// Changes the status of each failed attempt before the retry loop classifies it.
    pub(crate) fn map_status(mut self, map: fn(Status) -> Status) -> Self {
        self.request.map_status = map;
        self
    }

    /// Sends a write to the leader. `request_id` is the id that the request has, which may be empty.
    pub(crate) fn write<'a>(
        mut self,
        connector: &'a Connector,
        name: &'static str,
        request_id: String,
    ) -> BoxFuture<'a, Result<R, ClientError>> {
        Box::pin(async move {
            let call = Call::write(name, self.request.identify(connector, request_id)?);
            let mut response = R::default();
            self.request.send(connector, call, Route::Leader, &mut response).await?;
            Ok(response)
        })
    }

    /// Retries the request until it succeeds, is rejected or reaches its deadline.
    pub(crate) fn send(
        self,
        connector: &Connector,
        call: Call,
        route: Route,
    ) -> BoxFuture<'_, Result<R, ClientError>> {
        Box::pin(async move {
            let mut response = R::default();
            self.request.send(connector, call, route, &mut response).await?;
            Ok(response)
        })
    }
}

impl EncodedRequest {
    /// Returns the write's request id, after adding an id to a request that has an empty id.
    fn identify(&mut self, connector: &Connector, given: String) -> Result<String, ClientError> {
        if !given.is_empty() {
            return Ok(given);
        }
        let id = request_ids::choose(connector, self.path, &self.body)?;
        let mut body = Vec::new();
        prost::encoding::string::encode(REQUEST_ID_FIELD, &id, &mut body);
        body.extend_from_slice(&self.body);
        self.body = body.into();
        Ok(id)
    }

    fn send<'a>(
        self,
        connector: &'a Connector,
        call: Call,
        route: Route,
        response: &'a mut dyn WireMessage,
    ) -> BoxFuture<'a, Result<(), ClientError>> {
        Box::pin(async move {
            let Self { path, body, signed_as, map_status } = self;
            let is_previewed =
                call.has_request_id() && preview::before_write(connector, path, &body).await?;
            let signature = match signed_as.filter(|_| !is_previewed) {
                Some(operation) => Signer::header(connector, operation, &body).await?,
                None => None,
            };
            let response = &Mutex::new(response);
            let send = |attempt: Attempt| {
                let request = with_header(attempt.message(body.clone()), signature.as_ref());
                async move {
                    let mut client = ready_client(attempt.channel).await?;
                    let sent = client.unary(request, PathAndQuery::from_static(path), BytesCodec);
                    let (metadata, bytes, extensions) =
                        sent.await.map_err(map_status)?.into_parts();
                    // Decoding is part of the attempt, so that the retry loop classifies a
                    // malformed response like any other failure after the request was sent.
                    response.lock().unwrap_or_else(PoisonError::into_inner).replace_with(bytes)?;
                    Ok(Response::from_parts(metadata, (), extensions))
                }
            };
            connector.call(call, route, send).await.inspect(|()| call_log::record(path))
        })
    }
}

/// Waits until the channel accepts a request.
pub(crate) async fn ready_client(channel: AttemptChannel) -> Result<Grpc<AttemptChannel>, Status> {
    let mut client = Grpc::new(channel);
    // The generated clients report this failure with the same status.
    let not_ready = |error| Status::unknown(text!("Service was not ready: {error}"));
    client.ready().await.map_err(not_ready)?;
    Ok(client)
}
