//! Compresses long stored responses.
//!
//! The response to a delivery step lists thousands of trades. Their numbers are evenly spaced and
//! most have the same outcome, so delta encoding turns nearly all of the bytes into zeros.

use std::borrow::Cow;

/// Size of one trade's result, in bytes.
const RESULT_BYTES: usize = 9;
/// Minimum length, in bytes, at which a response is compressed.
const MIN_PACKED_BYTES: usize = 256;

/// A byte string that may be stored compressed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Bytes {
    Whole(Box<[u8]>),
    /// The compressed form. The first `RESULT_BYTES` bytes are unchanged, and the rest have been
    /// passed through `differences` twice. A run of zeros is stored as one zero and the number of
    /// further zeros.
    Packed(Box<[u8]>),
}

impl Bytes {
    pub(crate) fn pack(&mut self) {
        let Self::Whole(whole) = self else { return };
        if whole.len() < MIN_PACKED_BYTES {
            return;
        }
        let uneven = differences(&differences(whole));
        let (start, mut rest) = uneven.split_at(RESULT_BYTES);
        let mut packed = start.to_vec();
        while let Some((byte, after)) = rest.split_first() {
            packed.push(*byte);
            rest = after;
            if *byte == 0 {
                let most = rest.iter().take(u8::MAX.into());
                let noughts = most.take_while(|byte| **byte == 0).count();
                packed.push(u8::try_from(noughts).unwrap_or_default());
                rest = rest.get(noughts..).unwrap_or_default();
            }
        }
        if packed.len() < whole.len() / 2 {
            *self = Self::Packed(packed.into_boxed_slice());
        }
    }

    pub(crate) fn unpacked(&self) -> Cow<'_, [u8]> {
        let packed = match self {
            Self::Whole(whole) => return Cow::Borrowed(whole),
            Self::Packed(packed) => packed,
        };
        let (start, rest) = packed.split_at(RESULT_BYTES.min(packed.len()));
        let (mut bytes, mut rest) = (start.to_vec(), rest.iter());
        while let Some(byte) = rest.next() {
            bytes.push(*byte);
            if *byte == 0 {
                let noughts = rest.next().copied().unwrap_or_default();
                bytes.resize(bytes.len().saturating_add(noughts.into()), 0);
            }
        }
        add_up(&mut bytes);
        add_up(&mut bytes);
        Cow::Owned(bytes)
    }

    /// Returns the stored bytes without decompressing them. Callers may use only the first
    /// [`RESULT_BYTES`] bytes, which compression leaves unchanged.
    pub(crate) fn start(&self) -> &[u8] {
        match self {
            Self::Whole(bytes) | Self::Packed(bytes) => bytes,
        }
    }
}

/// Delta-encodes the bytes: subtracts from each byte the byte that is `RESULT_BYTES` before it. The
/// first `RESULT_BYTES` bytes are unchanged.
fn differences(bytes: &[u8]) -> Vec<u8> {
    let (first, rest) = bytes.split_at(RESULT_BYTES.min(bytes.len()));
    let mut differences = Vec::with_capacity(bytes.len());
    differences.extend_from_slice(first);
    differences.extend(rest.iter().zip(bytes).map(|(byte, before)| byte.wrapping_sub(*before)));
    differences
}

/// Undoes [`differences`].
fn add_up(bytes: &mut [u8]) {
    for (before, at) in (RESULT_BYTES..bytes.len()).enumerate() {
        bytes[at] = bytes[at].wrapping_add(bytes[before]);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn packed(whole: &[u8]) -> usize {
        let mut bytes = Bytes::Whole(whole.into());
        bytes.pack();
        assert_eq!(bytes.unpacked(), whole);
        assert_eq!(
            bytes.start()[..RESULT_BYTES.min(whole.len())],
            whole[..RESULT_BYTES.min(whole.len())]
        );
        match bytes {
            Bytes::Whole(bytes) | Bytes::Packed(bytes) => bytes.len(),
        }
    }

    #[test]
    fn results_of_trades_in_turn_take_next_to_nothing() {
        let results = |step: u64, held: u64| -> Vec<u8> {
            let header = (0..90_u8).map(|byte| byte.wrapping_mul(37));
            let result = |at: u64| {
                let status = if held > 0 && at.is_multiple_of(held) { 4 } else { 2 };
                (7_000 + at * step).to_be_bytes().into_iter().chain([status])
            };
            header.chain((0..4_096).flat_map(result)).collect()
        };
        let whole = results(1, 0).len();
        assert!(packed(&results(1, 0)) < whole / 50, "{}", packed(&results(1, 0)));
        assert!(packed(&results(3, 40)) < whole / 10, "{}", packed(&results(3, 40)));
    }

    #[test]
    fn whatever_comes_back_is_what_was_packed() {
        let mut state = 7_u32;
        let mut random = |below: u32| {
            state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            (state >> 8) % below
        };
        for length in (0..40).chain(MIN_PACKED_BYTES - 2..MIN_PACKED_BYTES + 40).chain([5_000]) {
            for noughts in [1, 2, 20, 600] {
                let byte = |_| if random(noughts) == 0 { random(256) as u8 } else { 0 };
                let bytes: Vec<u8> = (0..length).map(byte).collect();
                packed(&bytes);
            }
        }
        // Random bytes do not compress.
        let noise: Vec<u8> = (0..1_000).map(|_| random(256) as u8).collect();
        assert_eq!(packed(&noise), noise.len());
    }
}
