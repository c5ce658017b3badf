//! Macros that turn one line per RPC into a method with leader discovery, retries and a deadline.
//!
//! Each method is a thin wrapper of the [shared unary call](super::unary). [`registry_proto::calls`]
//! supplies the rows of a role or of a service.

/// Defines methods that send a write to the leader.
///
/// Every attempt uses the same request id, and [`super::request_ids`] handles an empty id. A method
/// marked `signed as` carries the caller's signature if the caller has a signing key.
macro_rules! write_calls {
    ($($(#[$doc:meta])+ $service:ident::$method:ident($request:ident) -> $reply:ident $(, signed as $operation:ident)?;)+) => {
        $(
            $(#[$doc])+
            ///
            /// # Errors
            /// Any [`crate::ClientError`]. `Unknown` contains the request id to retry with.
            pub fn $method(&self, request: crate::proto::$request) -> futures::future::BoxFuture<'_, Result<crate::proto::$reply, crate::ClientError>> {
                crate::transport::unary::Unary::new(registry_proto::methods::$service::$method, &request)
                    $(.signed_as(registry_proof::request::Operation::$operation))?
                    .write(&self.connector, stringify!($method), request.request_id)
            }
        )+
    };
}

/// Defines methods that read from the nearest responding node or, with `at Leader`, from the
/// leader.
macro_rules! read_calls {
    (at $route:ident: $($(#[$doc:meta])+ $service:ident::$method:ident($request:ident) -> $reply:ident;)+) => {
        $(
            $(#[$doc])+
            ///
            /// # Errors
            /// Any [`crate::ClientError`] except `Unknown`.
            pub fn $method(&self, request: crate::proto::$request) -> futures::future::BoxFuture<'_, Result<crate::proto::$reply, crate::ClientError>> {
                let call = crate::transport::leader::Call::read(stringify!($method));
                crate::transport::unary::Unary::new(registry_proto::methods::$service::$method, &request)
                    .send(&self.connector, call, crate::transport::connect::Route::$route)
            }
        )+
    };
    ($($calls:tt)+) => {
        read_calls! { at Any: $($calls)+ }
    };
}

/// Defines the methods that the clients of all roles share.
macro_rules! role_client {
    ($client:ident) => {
        impl $client {
            /// Creates a client that uses this connector.
            #[must_use]
            pub fn new(connector: crate::Connector) -> Self {
                Self { reads: crate::ReadClient::new(connector.clone()), connector }
            }

            /// Returns a copy of this client with a different call timeout.
            #[must_use]
            pub fn with_timeout(&self, call_timeout: std::time::Duration) -> Self {
                Self::new(self.connector.with_timeout(call_timeout))
            }

            /// Returns a read client with the same identity.
            #[must_use]
            pub fn reads(&self) -> &crate::ReadClient {
                &self.reads
            }

            /// Returns the underlying connector.
            #[must_use]
            pub fn connector(&self) -> &crate::Connector {
                &self.connector
            }
        }
    };
}

pub(crate) use {read_calls, role_client, write_calls};
