//! Unary calls over bytes.
//!
//! The stubs that tonic generates compile the whole gRPC stack again for each method. The client
//! library and the node instead compile it once, for bytes, and convert messages at its edges.

use std::marker::PhantomData;

use bytes::{Buf as _, BufMut as _, Bytes};
use tonic::Status;
use tonic::codec::{Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};

/// A unary RPC with the request `Q` and the response `R`.
#[derive(Debug)]
pub struct Method<Q, R> {
    /// The HTTP path, such as `/registry.v1.AccountService/OpenAccount`.
    pub path: &'static str,
    messages: PhantomData<fn(Q) -> R>,
}

impl<Q, R> Method<Q, R> {
    pub(crate) const fn new(path: &'static str) -> Self {
        Self { path, messages: PhantomData }
    }
}

/// The request or the response of a unary RPC.
///
/// The methods of `prost::Message` are generic, so every crate that calls them compiles them again.
/// The methods of this trait are compiled only in this crate.
pub trait WireMessage: Send + 'static {
    /// Encodes the message.
    fn to_bytes(&self) -> Bytes;

    /// Replaces the message with a decoded message.
    ///
    /// # Errors
    /// Malformed bytes give the status `INTERNAL`, as gRPC specifies.
    fn replace_with(&mut self, bytes: Bytes) -> Result<(), Status>;
}

/// Implements [`WireMessage`] for a message of `registry.v1`.
macro_rules! wire_message {
    ($message:ident) => {
        impl crate::unary::WireMessage for crate::registry::$message {
            fn to_bytes(&self) -> bytes::Bytes {
                prost::Message::encode_to_vec(self).into()
            }

            fn replace_with(&mut self, bytes: bytes::Bytes) -> Result<(), tonic::Status> {
                prost::Message::clear(self);
                prost::Message::merge(self, bytes).map_err(crate::unary::malformed)
            }
        }
    };
}

pub(crate) use wire_message;

pub(crate) fn malformed(error: prost::DecodeError) -> Status {
    Status::internal(error.to_string())
}

/// A gRPC codec that passes the bytes of each message on unchanged.
#[derive(Clone, Copy, Debug)]
pub struct BytesCodec;

impl Codec for BytesCodec {
    type Encode = Bytes;
    type Decode = Bytes;
    type Encoder = Self;
    type Decoder = Self;

    fn encoder(&mut self) -> Self {
        Self
    }

    fn decoder(&mut self) -> Self {
        Self
    }
}

impl Encoder for BytesCodec {
    type Item = Bytes;
    type Error = Status;

    fn encode(&mut self, message: Bytes, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        buffer.put_slice(&message);
        Ok(())
    }
}

impl Decoder for BytesCodec {
    type Item = Bytes;
    type Error = Status;

    fn decode(&mut self, buffer: &mut DecodeBuf<'_>) -> Result<Option<Bytes>, Status> {
        Ok(Some(buffer.copy_to_bytes(buffer.remaining())))
    }
}
