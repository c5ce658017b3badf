//! Every request of a client, on its way to the log. A refusal has a field and a code
//! that blames the client; what is accepted says the same when it is encoded again; a
//! chunk read in place is what the generated code reads.

use prost::Message as _;
use prost::bytes::Bytes;
use registry_node::fuzz;
use registry_proto::registry::TradeChunk;
use registry_proto::storage::LogCommand;
use registry_proto::storage::log_command::Command as Wire;

use crate::examples::Examples;

/// `INVALID_ARGUMENT` and `NOT_FOUND`.
const OF_THE_CLIENT: [i32; 2] = [3, 5];

pub(super) fn run(bytes: &[u8]) {
    let Ok(command) = LogCommand::decode(Bytes::copy_from_slice(bytes)) else { return };
    let decoded = fuzz::command(&command);
    let encoded = Bytes::from(command.encode_to_vec());
    let again = LogCommand::decode(encoded).expect("what was just encoded");
    assert_eq!(decoded, fuzz::command(&again), "decided otherwise the second time");
    if let Err(rejection) = &decoded {
        assert!(!rejection.field.is_empty() && !rejection.to_string().is_empty(), "{rejection:?}");
        assert!(OF_THE_CLIENT.contains(&fuzz::status_code(rejection)), "{rejection:?}");
    }
    if let Some(Wire::SubmitTrades(message)) = &command.command
        && let Ok(trades) = fuzz::chunk(&message.chunk)
    {
        let generated = TradeChunk::decode(message.chunk.clone()).expect("read in place");
        let numbers = generated.trades.iter().map(|trade| trade.trade_number);
        assert!(numbers.eq(trades.iter().map(|trade| trade.number.0)), "other trades");
    }
}

pub(super) fn seeds() -> Vec<Vec<u8>> {
    Examples::of_day("2021-12-16").all("storage.v1.LogCommand")
}
