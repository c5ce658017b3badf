//! A gRPC codec for requests that are already encoded. A call that may be retried encodes its
//! request once, and all attempts share the bytes.

use std::marker::PhantomData;

use prost::Message;
use prost::bytes::{BufMut as _, Bytes};
use tonic::Status;
use tonic::codec::{Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};

/// Sends the bytes of each request `Q` unchanged, and decodes each response as the message `R`.
pub(crate) struct PreEncoded<Q, R>(PhantomData<fn(Q) -> R>);

impl<Q, R> Default for PreEncoded<Q, R> {
    fn default() -> Self {
        Self(PhantomData)
    }
}

impl<Q: Into<Bytes> + Send + 'static, R: Message + Default + 'static> Codec for PreEncoded<Q, R> {
    type Encode = Q;
    type Decode = R;
    type Encoder = Self;
    type Decoder = Self;

    fn encoder(&mut self) -> Self {
        Self::default()
    }

    fn decoder(&mut self) -> Self {
        Self::default()
    }
}

impl<Q: Into<Bytes>, R> Encoder for PreEncoded<Q, R> {
    type Item = Q;
    type Error = Status;

    fn encode(&mut self, request: Q, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        buffer.put_slice(&request.into());
        Ok(())
    }
}

impl<Q, R: Message + Default> Decoder for PreEncoded<Q, R> {
    type Item = R;
    type Error = Status;

    fn decode(&mut self, buffer: &mut DecodeBuf<'_>) -> Result<Option<R>, Status> {
        R::decode(buffer).map(Some).map_err(|error| Status::internal(error.to_string()))
    }
}
