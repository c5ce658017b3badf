//! A short notation for protobuf messages.

/// Returns a message with these fields. The other fields have their defaults.
macro_rules! message {
    ($name:ident { $($field:ident: $value:expr),* $(,)? }) => {{
        #[allow(clippy::needless_update, reason = "some have no other field")]
        let message =
            registry_client::proto::$name { $($field: $value.into(),)* ..Default::default() };
        message
    }};
}

pub(crate) use message;
