//! Turns a line per RPC into a method with leader finding, retries and a deadline.
//!
//! The methods answer boxed futures: what an `async fn` does is compiled again by
//! every program that calls it, and each of these has all of HTTP/2 in it.

/// Methods that send a write to the leader. An empty request id becomes a
/// fresh one; every attempt carries the same id. One that is `signed as` an operation carries the
/// caller's signature, if it has a key.
macro_rules! write_calls {
    ($stub:ident: $($(#[$doc:meta])+ $method:ident($request:ty) -> $reply:ty $(, signed as $operation:ident)?;)+) => {
        $(
            $(#[$doc])+
            ///
            /// # Errors
            /// Any [`crate::ClientError`]; `Unknown` names the request id to retry with.
            pub fn $method(&self, mut request: $request) -> futures::future::BoxFuture<'_, Result<$reply, crate::ClientError>> {
                Box::pin(async move {
                    if request.request_id.is_empty() {
                        request.request_id = registry_core::ids::new_request_id()?;
                    }
                    $(let signer = crate::signer::Signer::of(&self.connector).await?;
                    let signature = signer.map(|it| it.header(registry_proof::request::Operation::$operation, &request));)?
                    let call = crate::leader::Call::write(stringify!($method), &request.request_id);
                    self.connector
                        .call(call, crate::connect::Route::Leader, |attempt| {
                            let message = attempt.message(request.clone());
                            $(let message = crate::calls::signed!($operation, message, &signature);)?
                            async move { $stub::new(attempt.channel).$method(message).await }
                        })
                        .await
                })
            }
        )+
    };
}

/// The operation is named so that this stands only where there is one.
macro_rules! signed {
    ($operation:ident, $message:ident, $signature:expr) => {
        crate::signer::with_header($message, $signature.as_ref())
    };
}

/// Methods that read from the nearest node that answers, or from the one that leads.
macro_rules! read_calls {
    ($stub:ident: $($calls:tt)+) => {
        read_calls! { $stub at Any: $($calls)+ }
    };
    ($stub:ident at $route:ident: $($(#[$doc:meta])+ $method:ident($request:ty) -> $reply:ty;)+) => {
        $(
            $(#[$doc])+
            ///
            /// # Errors
            /// Any [`crate::ClientError`] but `Unknown`.
            pub fn $method(&self, request: $request) -> futures::future::BoxFuture<'_, Result<$reply, crate::ClientError>> {
                Box::pin(async move {
                    let call = crate::leader::Call::read(stringify!($method));
                    self.connector
                        .call(call, crate::connect::Route::$route, |attempt| {
                            let message = attempt.message(request.clone());
                            async move { $stub::new(attempt.channel).$method(message).await }
                        })
                        .await
                })
            }
        )+
    };
}

/// What every role's client has.
macro_rules! role_client {
    ($client:ident) => {
        impl $client {
            /// A client over these channels.
            #[must_use]
            pub fn new(connector: crate::Connector) -> Self {
                Self { reads: crate::ReadClient::new(connector.clone()), connector }
            }

            /// The same client with another time per call.
            #[must_use]
            pub fn with_timeout(&self, call_timeout: std::time::Duration) -> Self {
                Self::new(self.connector.with_timeout(call_timeout))
            }

            /// Reads with the same identity.
            #[must_use]
            pub fn reads(&self) -> &crate::ReadClient {
                &self.reads
            }

            /// The channels.
            #[must_use]
            pub fn connector(&self) -> &crate::Connector {
                &self.connector
            }
        }
    };
}

pub(crate) use {read_calls, role_client, signed, write_calls};
