//! Fast decoder for log entries that contain only single trades.
//!
//! It accepts an entry only if the generated protobuf code would encode it to exactly the same
//! bytes, and every request is valid and in canonical form. Each request's bytes can then be hashed
//! directly for its fingerprint. The generated code decodes all other entries.

use registry_ledger::{LedgerTime, TradeRequest, TradeRequests, is_request_id};

use super::request::fingerprint;
use crate::decode::CanonicalTrades;
use crate::decode::settlement::canonical_settle_trade;
use crate::decode::wire::{plain_bytes, plain_bytes_with_key, plain_number, plain_text};

/// The field number of `SettleTrade` in `LogCommand`. `SETTLE_TRADE_KEY` is the same field's key in
/// the protobuf encoding.
const SETTLE_TRADE: u32 = 33;
const SETTLE_TRADE_KEY: [u8; 2] = [0x8a, 0x02];

/// Returns the trades of an encoded `LogBatch`, if it has the given format and a salt.
pub(crate) fn read(
    format: u32,
    term: u64,
    log_index: u64,
    mut batch: &[u8],
) -> Option<TradeRequests<'_>> {
    let bytes = &mut batch;
    if plain_number(1, bytes)? != u64::from(format) {
        return None;
    }
    let proposed_at = LedgerTime(plain_number(2, bytes)?.cast_signed());
    let (mut requests, mut trades) = (Vec::new(), CanonicalTrades::default());
    while let Some(command) = plain_bytes(3, bytes) {
        requests.push(request(command, &mut trades)?);
        if requests.len() == 1 {
            // Estimate the number of commands from the first command's length, because all have
            // about the same length.
            requests.reserve(bytes.len() / command.len());
        }
    }
    let salt = plain_bytes(4, bytes)?.try_into().ok()?;
    let is_whole = bytes.is_empty() && !requests.is_empty();
    is_whole.then_some(TradeRequests { term, log_index, proposed_at, salt, requests })
}

fn request<'a>(
    mut command: &'a [u8],
    trades: &mut CanonicalTrades<'a>,
) -> Option<TradeRequest<'a>> {
    let actor = plain_text(1, &mut command)?;
    let content = plain_bytes_with_key(&SETTLE_TRADE_KEY, &mut command)?;
    let (request_id, date, trade) = canonical_settle_trade(content, trades)?;
    let fingerprint = fingerprint(SETTLE_TRADE, content);
    (command.is_empty() && is_request_id(request_id)).then_some(TradeRequest {
        actor,
        request_id,
        fingerprint,
        date,
        trade,
    })
}

#[cfg(test)]
mod tests {
    use prost::Message as _;
    use registry_ledger::{Command, Entry, Request};
    use registry_proto::registry::{OpenBankRequest, SettleTradeRequest, Trade};
    use registry_proto::storage::log_command::Command as Wire;
    use registry_proto::storage::{LogBatch, LogCommand};

    use super::*;
    use crate::operations::log_entry;

    fn settle(request_id: &str, change: impl FnOnce(&mut Trade)) -> LogCommand {
        let mut trade = Trade {
            trade_number: 1 << 40,
            kind: 1,
            instrument: "CEA-2020".to_owned(),
            buyer_account: 300,
            seller_account: 7,
            buyer_bank: 103,
            seller_bank: 102,
            quantity_tco2e: 1_000,
            price_yuan: "43.16".to_owned(),
            traded_at_ms: 1_639_620_000_000,
        };
        change(&mut trade);
        let (request_id, date) = (request_id.to_owned(), "2021-12-16".to_owned());
        let request = SettleTradeRequest { request_id, date, trade: Some(trade) };
        LogCommand {
            actor: "exchange/sh".to_owned(),
            command: Some(Wire::SettleTrade(request)),
            ..Default::default()
        }
    }

    fn encoded(commands: Vec<LogCommand>) -> Vec<u8> {
        let salt = vec![7; 32].into();
        LogBatch { format: 1, proposed_at_ms: 1_639_620_000_001, commands, salt }.encode_to_vec()
    }

    /// Returns whether the fast decoder accepts the bytes. If so, asserts that the generated code
    /// decodes the same entries and re-encodes the same bytes.
    fn is_read(bytes: &[u8]) -> bool {
        let Some(own) = read(1, 2, 3, bytes) else { return false };
        let batch = LogBatch::decode(bytes).expect("both read it");
        assert_eq!((batch.format, batch.encode_to_vec().as_slice()), (1, bytes));
        let generated = batch.commands.iter().map(|command| log_entry(2, 3, &batch, command));
        let entries = own.requests.iter().map(|asked| {
            Ok(Entry {
                term: own.term,
                log_index: own.log_index,
                proposed_at: own.proposed_at,
                salt: own.salt,
                actor: asked.actor.to_owned(),
                request: Some(Request::new(asked.request_id, asked.fingerprint)),
                command: Command::SettleTrade { date: asked.date, trade: asked.trade },
            })
        });
        assert_eq!(entries.collect::<Vec<_>>(), generated.collect::<Vec<_>>());
        true
    }

    #[test]
    fn whatever_is_read_of_damaged_bytes_the_generated_code_reads_alike() {
        let bytes = encoded(vec![settle("a-1", |_| ()), settle("a-2", |trade| trade.kind = 3)]);
        assert!(is_read(&bytes));
        let mut read = 0;
        for at in 0..bytes.len() {
            assert!(!is_read(&bytes[..at]), "cut at {at}");
            for byte in 0..=u8::MAX {
                let (mut changed, mut longer) = (bytes.clone(), bytes.clone());
                changed[at] = byte;
                longer.insert(at + 1, byte);
                read += usize::from(is_read(&changed)) + usize::from(is_read(&longer));
            }
        }
        assert!(read > 10_000, "only {read} were compared");
    }

    #[test]
    fn an_entry_with_anything_else_is_left_to_the_generated_code() {
        let bank = Some(Wire::OpenBank(OpenBankRequest::default()));
        for other in [
            LogCommand { command: bank, ..settle("a-2", |_| ()) },
            settle("", |_| ()),
            settle("a 2", |_| ()),
            settle("a-2", |trade| trade.price_yuan = "43.1".to_owned()),
            settle("a-2", |trade| trade.kind = 9),
            settle("a-2", |trade| trade.quantity_tco2e = -1),
        ] {
            assert!(!is_read(&encoded(vec![settle("a-1", |_| ()), other.clone()])), "{other:?}");
        }
    }
}
