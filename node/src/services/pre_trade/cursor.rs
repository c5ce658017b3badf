//! The cursor of the pre-trade feed. `docs/formats.md` specifies its bytes.

use registry_core::ids::{hex, unhex};
use registry_ledger::{Date, FeedPosition, Percent, Reason, Rejection};
use sha2::{Digest as _, Sha256};

use crate::services::messages;

const VERSION: u8 = 1;
const IS_SNAPSHOT: u8 = 1;
const RESTRICTS_PROVINCES: u8 = 2;

/// The first 8 bytes of a SHA-256 hash.
pub(super) type ShortHash = [u8; 8];

/// An opaque token with which a subscriber resumes the feed. It grants no access.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Cursor {
    /// Identifies the cluster and its recovery epoch. A restore or a failover can lose events and
    /// reuse their numbers, so a position is valid only in the history that issued it.
    pub(super) history: ShortHash,
    /// Identifies the terms of trading that the subscriber received last.
    pub(super) market: ShortHash,
    pub(super) position: FeedPosition,
}

pub(super) fn short_hash(bytes: &[u8]) -> ShortHash {
    let hash: [u8; 32] = Sha256::digest(bytes).into();
    hash.first_chunk().copied().unwrap_or_default()
}

impl Cursor {
    pub(super) fn to_text(self) -> String {
        let position = self.position;
        let flags = (u8::from(position.is_snapshot) * IS_SNAPSHOT)
            | (u8::from(position.restricts_provinces) * RESTRICTS_PROVINCES);
        let mut bytes = vec![VERSION, flags];
        bytes.extend(self.history);
        bytes.extend(self.market);
        bytes.extend(position.date.map_or(0, Date::yyyymmdd).to_be_bytes());
        bytes.extend(position.trading_fee.0.to_be_bytes());
        bytes.extend(position.after_event.to_be_bytes());
        bytes.extend(position.through_event.to_be_bytes());
        bytes.extend(position.after_account.to_be_bytes());
        bytes.extend(short_hash(&bytes));
        hex(&bytes)
    }

    /// Parses a request's cursor. An empty text gives `None`.
    pub(super) fn parse(text: &str) -> Result<Option<Self>, Rejection> {
        if text.is_empty() {
            return Ok(None);
        }
        // Encoding the cursor again verifies its version, its checksum and its length.
        Self::read(text).filter(|cursor| cursor.to_text() == text).map(Some).ok_or_else(|| {
            let message = messages::invalid_cursor();
            Rejection::new(Reason::CursorMismatch, "cursor", message)
        })
    }

    fn read(text: &str) -> Option<Self> {
        let bytes = unhex(text)?;
        let (&[_version, flags], rest) = bytes.split_first_chunk()?;
        let (&history, rest) = rest.split_first_chunk()?;
        let (&market, rest) = rest.split_first_chunk()?;
        let (&date, rest) = rest.split_first_chunk()?;
        let (&trading_fee, rest) = rest.split_first_chunk()?;
        let (&after_event, rest) = rest.split_first_chunk()?;
        let (&through_event, rest) = rest.split_first_chunk()?;
        let position = FeedPosition {
            date: Date::from_yyyymmdd(u32::from_be_bytes(date)),
            trading_fee: Percent(u32::from_be_bytes(trading_fee)),
            restricts_provinces: flags & RESTRICTS_PROVINCES != 0,
            is_snapshot: flags & IS_SNAPSHOT != 0,
            after_event: u64::from_be_bytes(after_event),
            through_event: u64::from_be_bytes(through_event),
            after_account: u32::from_be_bytes(*rest.first_chunk()?),
        };
        let is_ordered = position.after_event <= position.through_event;
        is_ordered.then_some(Self { history, market, position })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cursor() -> Cursor {
        let position = FeedPosition {
            date: Date::from_yyyymmdd(20_211_216),
            trading_fee: Percent(5),
            restricts_provinces: true,
            is_snapshot: false,
            after_event: 3,
            through_event: 900,
            after_account: 17,
        };
        Cursor { history: [1; 8], market: [2; 8], position }
    }

    #[test]
    fn a_cursor_has_the_documented_bytes() {
        let text = cursor().to_text();
        let fields = "01 02 0101010101010101 0202020202020202 01346610 00000005 \
                      0000000000000003 0000000000000384 00000011";
        assert_eq!(text[..text.len() - 16], fields.replace(' ', ""));
        assert_eq!(Cursor::parse(&text), Ok(Some(cursor())));
        let before_any_day = Cursor { position: FeedPosition::default(), ..cursor() };
        assert_eq!(Cursor::parse(&before_any_day.to_text()), Ok(Some(before_any_day)));
        assert_eq!(Cursor::parse(""), Ok(None));
    }

    #[test]
    fn damaged_cursors_are_refused() {
        let text = cursor().to_text();
        let shortened = (1..text.len()).map(|end| text[..end].to_owned());
        let changed = text.char_indices().map(|(at, digit)| {
            [&text[..at], if digit == '0' { "1" } else { "0" }, &text[at + 1..]].concat()
        });
        let position = FeedPosition { after_event: 901, ..cursor().position };
        let others = [format!("{text}00"), "é".into(), Cursor { position, ..cursor() }.to_text()];
        for damaged in shortened.chain(changed).chain(others) {
            let reason = Cursor::parse(&damaged).map_err(|refused| refused.reason);
            assert_eq!(reason, Err(Reason::CursorMismatch), "{damaged}");
        }
    }
}
