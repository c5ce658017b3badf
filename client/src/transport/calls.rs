//! Macros that turn one line per RPC into a method with leader discovery, retries and a deadline.
//!
//! The methods return boxed futures. The body of an `async fn` is compiled again in every crate
//! that calls it, and each of these bodies contains the whole HTTP/2 stack.

/// Defines methods that send a write to the leader.
///
/// An empty request id is replaced with a new one, and every attempt uses the same id. A method
/// marked `signed as` carries the caller's signature if the caller has a signing key.
macro_rules! write_calls {
    ($stub:ident: $($(#[$doc:meta])+ $method:ident($request:ty) -> $reply:ty $(, signed as $operation:ident)?;)+) => {
        $(
            $(#[$doc])+
            ///
            /// # Errors
            /// Any [`crate::ClientError`]. `Unknown` contains the request id to retry with.
            pub fn $method(&self, mut request: $request) -> futures::future::BoxFuture<'_, Result<$reply, crate::ClientError>> {
                Box::pin(async move {
                    if request.request_id.is_empty() {
                        request.request_id = registry_core::ids::new_request_id()?;
                    }
                    $(let operation = registry_proof::request::Operation::$operation;
                    let signature = crate::identity::signer::Signer::header(&self.connector, operation, &request).await?;)?
                    let call = crate::transport::leader::Call::write(stringify!($method), &request.request_id);
                    self.connector
                        .call(call, crate::transport::connect::Route::Leader, |attempt| {
                            let message = attempt.message(request.clone());
                            $(let message = crate::transport::calls::signed!($operation, message, &signature);)?
                            async move { $stub::new(attempt.channel).$method(message).await }
                        })
                        .await
                })
            }
        )+
    };
}

/// Adds the signature header to a request.
///
/// The macro ignores `$operation`. `write_calls!` must pass it, because that argument makes the
/// call expand only for the methods that are marked `signed as`.
macro_rules! signed {
    ($operation:ident, $message:ident, $signature:expr) => {
        crate::identity::signer::with_header($message, $signature.as_ref())
    };
}

/// Defines methods that read from the nearest responding node or, with `at Leader`, from the
/// leader.
macro_rules! read_calls {
    ($stub:ident: $($calls:tt)+) => {
        read_calls! { $stub at Any: $($calls)+ }
    };
    ($stub:ident at $route:ident: $($(#[$doc:meta])+ $method:ident($request:ty) -> $reply:ty;)+) => {
        $(
            $(#[$doc])+
            ///
            /// # Errors
            /// Any [`crate::ClientError`] except `Unknown`.
            pub fn $method(&self, request: $request) -> futures::future::BoxFuture<'_, Result<$reply, crate::ClientError>> {
                Box::pin(async move {
                    let call = crate::transport::leader::Call::read(stringify!($method));
                    self.connector
                        .call(call, crate::transport::connect::Route::$route, |attempt| {
                            let message = attempt.message(request.clone());
                            async move { $stub::new(attempt.channel).$method(message).await }
                        })
                        .await
                })
            }
        )+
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

pub(crate) use {read_calls, role_client, signed, write_calls};
