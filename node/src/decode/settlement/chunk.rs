//! Decodes a trade chunk directly from its bytes.
//!
//! The generated protobuf code would allocate two strings and a message per trade, only to discard
//! them. This decoder borrows the strings from the input instead. Both decoders give the same
//! result, which a test checks on random messages. The only difference is that this decoder accepts
//! unknown protobuf groups nested one level deeper.

use registry_ledger::{Chunk, Date, Reason, Rejection, TRADES_PER_CHUNK_LIMIT, Trade};

use super::trade::{self, CanonicalTrades, TradeFields};
use crate::decode::wire::{
    delimited, next_key, number, plain_bytes, plain_number, plain_text, skip, text,
};
use crate::decode::{fields, messages};

/// Decodes a chunk from the bytes that the exchange sent and the log stores. Also returns whether
/// the bytes are known to be in canonical form.
pub(crate) fn chunk(bytes: &[u8]) -> Result<(Chunk, bool), Rejection> {
    match canonical_chunk(bytes) {
        Some(chunk) => Ok((chunk, true)),
        None => Ok((any_chunk(bytes)?, false)),
    }
}

/// Decodes a chunk in canonical form quickly. Returns `None` for every invalid chunk and for most
/// other encodings, which the general decoder then handles.
fn canonical_chunk(mut bytes: &[u8]) -> Option<Chunk> {
    /// Minimum encoded size of a trade that has all its fields.
    const TRADE_BYTES: usize = 30;
    let bytes = &mut bytes;
    let date = Date::parse(plain_text(1, bytes)?)?;
    let number = u32::try_from(plain_number(2, bytes)?).ok()?;
    let mut trades = Vec::with_capacity((bytes.len() / TRADE_BYTES).min(TRADES_PER_CHUNK_LIMIT));
    let mut reader = CanonicalTrades::default();
    while trades.len() < TRADES_PER_CHUNK_LIMIT {
        trades.push(reader.read(plain_bytes(3, bytes)?)?);
        if bytes.is_empty() {
            return Some(Chunk { date, number, trades });
        }
    }
    None
}

fn any_chunk(bytes: &[u8]) -> Result<Chunk, Rejection> {
    if bytes.is_empty() {
        return fields::missing("chunk");
    }
    let chunk = RawChunk::read(bytes).map_err(|error| {
        let message = messages::invalid_chunk(error);
        Rejection::new(Reason::Malformed, "chunk", message)
    })?;
    let date = fields::date(chunk.date, "chunk.date")?;
    if chunk.chunk_number == 0 {
        return fields::missing("chunk.chunk_number");
    }
    let count = chunk.trade_count;
    if count == 0 {
        return fields::missing("chunk.trades");
    }
    if count > TRADES_PER_CHUNK_LIMIT {
        return fields::too_long("chunk.trades", count, TRADES_PER_CHUNK_LIMIT, "trades");
    }
    let mut trades: Vec<Trade> = Vec::with_capacity(count);
    for (i, raw) in chunk.trades.iter().enumerate() {
        let decoded = trade::trade(raw);
        trades.push(decoded.map_err(|refused| {
            let refused = fields::inside(&format!("chunk.trades[{i}]"), refused);
            let message = messages::in_trade(raw.trade_number, refused.message);
            Rejection { message, ..refused }
        })?);
    }
    Ok(Chunk { date, number: chunk.chunk_number, trades })
}

/// A `TradeChunk` whose strings are borrowed from the encoded message.
#[derive(Debug, Default, PartialEq)]
struct RawChunk<'a> {
    date: &'a str,
    chunk_number: u32,
    trade_count: usize,
    /// The chunk's trades, up to `TRADES_PER_CHUNK_LIMIT`. Any further trades are counted but not
    /// stored.
    trades: Vec<TradeFields<'a>>,
}

impl<'a> RawChunk<'a> {
    fn read(mut bytes: &'a [u8]) -> Result<Self, String> {
        let mut chunk = Self::default();
        while let Some((tag, wire_type)) = next_key(&mut bytes)? {
            match tag {
                1 => chunk.date = text(wire_type, &mut bytes)?,
                2 => chunk.chunk_number = number(wire_type, &mut bytes)? as u32,
                3 => chunk.push(read_trade(delimited(wire_type, &mut bytes)?)?),
                _ => skip(wire_type, tag, &mut bytes)?,
            }
        }
        Ok(chunk)
    }

    fn push(&mut self, trade: TradeFields<'a>) {
        self.trade_count += 1;
        if self.trade_count <= TRADES_PER_CHUNK_LIMIT {
            self.trades.push(trade);
        }
    }
}

/// Reads one trade. Numbers are truncated to the field's width, as Protocol Buffers require.
fn read_trade(mut bytes: &[u8]) -> Result<TradeFields<'_>, String> {
    let mut trade = TradeFields::default();
    while let Some((tag, wire_type)) = next_key(&mut bytes)? {
        let bytes = &mut bytes;
        match tag {
            1 => trade.trade_number = number(wire_type, bytes)?,
            2 => trade.kind = number(wire_type, bytes)? as i32,
            3 => trade.instrument = text(wire_type, bytes)?,
            4 => trade.buyer_account = number(wire_type, bytes)?,
            5 => trade.seller_account = number(wire_type, bytes)?,
            6 => trade.buyer_bank = number(wire_type, bytes)? as u32,
            7 => trade.seller_bank = number(wire_type, bytes)? as u32,
            8 => trade.quantity_tco2e = number(wire_type, bytes)?.cast_signed(),
            9 => trade.price_yuan = text(wire_type, bytes)?,
            10 => trade.traded_at_ms = number(wire_type, bytes)?.cast_signed(),
            _ => skip(wire_type, tag, bytes)?,
        }
    }
    Ok(trade)
}

#[cfg(test)]
mod tests {
    use prost::Message as _;
    use registry_proto::registry;

    use super::*;
    use crate::decode::canonical;

    /// Asserts that the generated, general and fast decoders agree on `bytes`. Returns whether the
    /// fast decoder accepted them.
    fn same(bytes: &[u8]) -> bool {
        let generated = registry::TradeChunk::decode(bytes);
        let own = RawChunk::read(bytes);
        match (&generated, &own) {
            (Ok(generated), Ok(own)) => {
                let trades: Vec<_> = generated.trades.iter().map(TradeFields::from).collect();
                let generated = RawChunk {
                    date: &generated.date,
                    chunk_number: generated.chunk_number,
                    trade_count: trades.len(),
                    trades,
                };
                assert_eq!(*own, generated, "{bytes:02x?}");
            }
            (Err(_), Err(_)) => {}
            _ => panic!("{generated:?} but {own:?} for {bytes:02x?}"),
        }
        let Some(quick) = canonical_chunk(bytes) else { return false };
        assert_eq!(Ok(quick), any_chunk(bytes), "{bytes:02x?}");
        assert_eq!(canonical::chunk(bytes).as_deref(), Some(bytes));
        true
    }

    /// A small deterministic random number generator (xorshift).
    struct Random(u64);

    impl Random {
        fn next(&mut self) -> u64 {
            self.0 ^= self.0 << 13;
            self.0 ^= self.0 >> 7;
            self.0 ^= self.0 << 17;
            self.0
        }

        fn below(&mut self, bound: usize) -> usize {
            (self.next() % bound as u64) as usize
        }
    }

    fn random_chunk(random: &mut Random) -> registry::TradeChunk {
        let trades = (0..random.below(4)).map(|_| registry::Trade {
            trade_number: random.next() >> random.below(64),
            kind: if random.below(4) > 0 { 1 } else { random.next() as i32 },
            instrument: ["", "CEA-2020", "碳"][random.below(3)].to_owned(),
            buyer_account: random.next() >> random.below(64),
            seller_account: random.next() >> random.below(64),
            buyer_bank: random.next() as u32,
            seller_bank: 103,
            quantity_tco2e: random.next().cast_signed() >> random.below(64),
            price_yuan: ["43.16", "43.16", "43.1", "043.16"][random.below(4)].to_owned(),
            traded_at_ms: random.next().cast_signed() >> random.below(64),
        });
        let trades = trades.collect();
        registry::TradeChunk { date: "2021-12-16".to_owned(), chunk_number: 7, trades }
    }

    #[test]
    fn the_usual_chunk_is_read_the_quick_way_and_others_have_its_form() {
        let trade = registry::Trade {
            trade_number: 300,
            kind: 1,
            instrument: "CEA-2020".to_owned(),
            buyer_account: 1,
            seller_account: 2,
            buyer_bank: 102,
            seller_bank: 103,
            quantity_tco2e: 500,
            price_yuan: "43.10".to_owned(),
            traded_at_ms: 1_639_641_600_000,
        };
        let chunk = |price: &str| {
            let trades = vec![registry::Trade { price_yuan: price.to_owned(), ..trade.clone() }];
            registry::TradeChunk { date: "2021-12-16".to_owned(), chunk_number: 1, trades }
        };
        let usual = chunk("43.10").encode_to_vec();
        assert!(same(&usual));
        for (price, is_quick) in [
            ("0.01", true),
            ("999999999999.99", true),
            ("92233720368547758.07", false),
            ("92233720368547758.08", false),
            ("0.00", false),
            ("00.10", false),
            (".10", false),
            ("-1.00", false),
        ] {
            assert_eq!(same(&chunk(price).encode_to_vec()), is_quick, "{price}");
        }
        let mut two = chunk("43.10");
        two.trades.push(registry::Trade { instrument: "CEA-2021".to_owned(), ..trade.clone() });
        let two = two.encode_to_vec();
        let changed = |at, byte| [&two[..at], &[byte], &two[at + 1..]].concat();
        let all = (0..two.len()).flat_map(|at| (0..=u8::MAX).map(move |byte| (at, byte)));
        assert!(all.filter(|(at, byte)| same(&changed(*at, *byte))).count() > 2_000);
        let full = |count| registry::TradeChunk { trades: vec![trade.clone(); count], ..chunk("") };
        assert!(same(&full(TRADES_PER_CHUNK_LIMIT).encode_to_vec()));
        assert_eq!(canonical_chunk(&full(TRADES_PER_CHUNK_LIMIT + 1).encode_to_vec()), None);
        let mut number_twice = usual.clone();
        number_twice.extend([0x10, 1]);
        let unknown_field = [&[0x98, 0x06, 0x01][..], &usual].concat();
        let long_number = [&usual[..12], &[0x10, 0x81, 0x00], &usual[14..]].concat();
        for other in [chunk("43.1").encode_to_vec(), number_twice, unknown_field, long_number] {
            assert!(canonical_chunk(&other).is_none(), "{other:02x?}");
            assert_eq!(canonical::chunk(&other).as_ref(), Some(&usual), "{other:02x?}");
        }
    }

    #[test]
    fn reads_what_the_generated_code_reads() {
        for seed in 1..=3_000 {
            let mut random = Random(seed);
            let mut bytes = random_chunk(&mut random).encode_to_vec();
            same(&bytes);
            // Add repeated fields, unknown field numbers and a concatenated second message.
            bytes.extend(random_chunk(&mut random).encode_to_vec());
            bytes.extend([0x98, 0x06, 0x01, 0xa2, 0x06, 0x02, 0xff, 0x00]);
            same(&bytes);
            for _ in 0..20 {
                let mut damaged = bytes.clone();
                match random.below(3) {
                    0 => damaged.truncate(random.below(bytes.len())),
                    1 => damaged[random.below(bytes.len())] = random.next() as u8,
                    _ => damaged.insert(random.below(bytes.len()), random.next() as u8),
                }
                same(&damaged);
            }
        }
    }
}
