//! The dispatcher responds exactly as the server that tonic generates, also to faulty requests.

use std::convert::Infallible;

use bytes::Bytes;
use futures::executor::block_on;
use futures::stream::{self, BoxStream};
use http_body_util::{BodyExt as _, Full};
use prost::Message as _;
use registry_proto::dispatch::Dispatcher;
use registry_proto::methods::event_service;
use registry_proto::registry::event_service_server::{EventService, EventServiceServer};
use registry_proto::registry::{
    GetJournalReply, GetJournalRequest, ListEventsReply, ListEventsRequest, Stamp,
    WatchEventsReply, WatchEventsRequest,
};
use tonic::body::Body;
use tonic::codegen::http::{self, HeaderMap};
use tonic::service::Routes;
use tonic::{Code, Request, Response, Status};
use tower::{Service, ServiceExt as _};

const MESSAGE_LIMIT: usize = 64;

struct Events;

#[tonic::async_trait]
impl EventService for Events {
    type WatchEventsStream = BoxStream<'static, Result<WatchEventsReply, Status>>;

    /// Echoes a field, a header and an extension of the request.
    async fn list_events(
        &self,
        request: Request<ListEventsRequest>,
    ) -> Result<Response<ListEventsReply>, Status> {
        let term = *request.extensions().get::<u64>().expect("the extension");
        let log_index = request.get_ref().page_size.into();
        let stamp = Some(Stamp { term, log_index, ..Stamp::default() });
        let mut response = Response::new(ListEventsReply { stamp, ..Default::default() });
        let header = request.metadata().get("cluster-id").expect("the header");
        response.metadata_mut().insert("echo", header.clone());
        Ok(response)
    }

    async fn watch_events(
        &self,
        _: Request<WatchEventsRequest>,
    ) -> Result<Response<Self::WatchEventsStream>, Status> {
        let items = [Ok(WatchEventsReply::default()), Err(Status::unavailable("no quorum"))];
        Ok(Response::new(Box::pin(stream::iter(items))))
    }

    async fn get_journal(
        &self,
        _: Request<GetJournalRequest>,
    ) -> Result<Response<GetJournalReply>, Status> {
        Err(Status::with_details(Code::NotFound, "no journal", Bytes::from_static(b"details")))
    }
}

fn frame(message: &[u8]) -> Vec<u8> {
    let length = u32::try_from(message.len()).expect("a short message");
    [&[0][..], &length.to_be_bytes(), message].concat()
}

/// Returns the headers together with the trailers, and the body.
fn call<S>(service: S, method: &str, body: &[u8]) -> (HeaderMap, Bytes)
where
    S: Service<http::Request<Body>, Response = http::Response<Body>, Error = Infallible>,
{
    let request = http::Request::post(format!("/registry.v1.EventService/{method}"))
        .header("cluster-id", "national")
        .extension(7_u64)
        .body(Body::new(Full::new(Bytes::copy_from_slice(body))));
    let Ok(response) = block_on(service.oneshot(request.expect("a request")));
    let (mut parts, body) = response.into_parts();
    let body = block_on(body.collect()).expect("a body");
    parts.headers.extend(body.trailers().cloned().unwrap_or_default());
    // Tonic's router adds this header to an empty response. gRPC does not use it.
    parts.headers.remove("content-length");
    (parts.headers, body.to_bytes())
}

#[test]
fn responses_equal_those_of_the_generated_server() {
    let generated = EventServiceServer::new(Events).max_decoding_message_size(MESSAGE_LIMIT);
    let dispatcher =
        Dispatcher::new(Routes::default()).with(event_service::routes(Events), MESSAGE_LIMIT);
    let valid = frame(&ListEventsRequest { page_size: 9, ..Default::default() }.encode_to_vec());
    let oversized = frame(&[0; MESSAGE_LIMIT + 1]);
    let cases = [
        ("ListEvents", valid.clone(), Code::Ok),
        ("ListEvents", frame(&[]), Code::Ok),
        ("ListEvents", frame(&[0xff]), Code::Internal),
        ("ListEvents", valid[..valid.len() - 1].to_vec(), Code::Internal),
        ("ListEvents", Vec::new(), Code::Internal),
        ("ListEvents", oversized.clone(), Code::OutOfRange),
        ("GetJournal", frame(&[]), Code::NotFound),
        ("WatchEvents", frame(&[]), Code::Unavailable),
        ("WatchEvents", oversized, Code::OutOfRange),
        ("Unknown", valid, Code::Unimplemented),
    ];
    for (method, body, code) in cases {
        let response = call(dispatcher.clone(), method, &body);
        assert_eq!(response, call(generated.clone(), method, &body), "{method} {body:?}");
        let status = Status::from_header_map(&response.0).expect("a status");
        assert_eq!(status.code(), code, "{method} {body:?}");
    }
}
