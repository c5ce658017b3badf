//! Reads the fields of an encoded protobuf message in order, without copying.

use std::fmt::Display;

use prost::encoding::{DecodeContext, WireType, decode_key, decode_varint, skip_field};
use registry_wording::text;

#[inline]
pub(crate) fn next_key(bytes: &mut &[u8]) -> Result<Option<(u32, WireType)>, String> {
    match **bytes {
        [] => Ok(None),
        // Fields 1 to 15 encode their number and wire type in one byte.
        [key, ref rest @ ..] if key < 0x80 && key >> 3 > 0 && matches!(key & 7, 0 | 2) => {
            *bytes = rest;
            let wire_type = if key & 7 == 0 { WireType::Varint } else { WireType::LengthDelimited };
            Ok(Some((u32::from(key >> 3), wire_type)))
        }
        _ => decode_key(bytes).map(Some).map_err(shown),
    }
}

#[inline]
pub(crate) fn varint(bytes: &mut &[u8]) -> Result<u64, String> {
    match **bytes {
        [number, ref rest @ ..] if number < 0x80 => {
            *bytes = rest;
            Ok(number.into())
        }
        _ => decode_varint(bytes).map_err(shown),
    }
}

#[inline]
pub(crate) fn number(wire_type: WireType, bytes: &mut &[u8]) -> Result<u64, String> {
    match wire_type {
        WireType::Varint => varint(bytes),
        other => Err(text!("wire type {other:?} where a number belongs")),
    }
}

#[inline]
pub(crate) fn text<'a>(wire_type: WireType, bytes: &mut &'a [u8]) -> Result<&'a str, String> {
    std::str::from_utf8(delimited(wire_type, bytes)?).map_err(shown)
}

#[inline]
pub(crate) fn delimited<'a>(wire_type: WireType, bytes: &mut &'a [u8]) -> Result<&'a [u8], String> {
    if wire_type != WireType::LengthDelimited {
        return Err(text!("wire type {wire_type:?} where text or a message belongs"));
    }
    let length = varint(bytes)?;
    let cut = usize::try_from(length).ok().and_then(|length| bytes.split_at_checked(length));
    let (taken, rest) = cut.ok_or_else(|| "it ends too early".to_owned())?;
    *bytes = rest;
    Ok(taken)
}

#[inline]
pub(crate) fn skip(wire_type: WireType, tag: u32, bytes: &mut &[u8]) -> Result<(), String> {
    match wire_type {
        WireType::Varint => varint(bytes).map(|_| ()),
        WireType::LengthDelimited => delimited(wire_type, bytes).map(|_| ()),
        _ => skip_field(wire_type, tag, bytes, DecodeContext::default()).map_err(shown),
    }
}

fn shown(error: impl Display) -> String {
    error.to_string()
}

/// Reads the next field as a number. Returns `None` unless the field has the given tag and a
/// minimal encoding. A value of 0 also gives `None`, because a canonical encoding omits such a
/// field.
#[inline(always)]
pub(crate) fn plain_number(tag: u8, bytes: &mut &[u8]) -> Option<u64> {
    const VARINT: u8 = 0;
    let (number, rest) = shortest(behind(&[tag << 3 | VARINT], bytes)?)?;
    *bytes = rest;
    Some(number)
}

/// Reads the next field as a non-empty string, if it has the given tag and a minimal encoding.
#[inline]
pub(crate) fn plain_text<'a>(tag: u8, bytes: &mut &'a [u8]) -> Option<&'a str> {
    std::str::from_utf8(plain_bytes(tag, bytes)?).ok()
}

/// Reads the next field as non-empty bytes or a message, if it has the given tag and a minimal
/// encoding.
#[inline(always)]
pub(crate) fn plain_bytes<'a>(tag: u8, bytes: &mut &'a [u8]) -> Option<&'a [u8]> {
    const DELIMITED: u8 = 2;
    plain_bytes_with_key(&[tag << 3 | DELIMITED], bytes)
}

/// Works like `plain_bytes`, but takes the field's encoded key. Fields above 15 have two-byte keys.
#[inline(always)]
pub(crate) fn plain_bytes_with_key<'a, const N: usize>(
    key: &[u8; N],
    bytes: &mut &'a [u8],
) -> Option<&'a [u8]> {
    let (length, rest) = shortest(behind(key, bytes)?)?;
    let (taken, rest) = rest.split_at_checked(usize::try_from(length).ok()?)?;
    *bytes = rest;
    Some(taken)
}

/// Strips `key` from the front of `bytes`. Comparing arrays avoids the function call that comparing
/// slices needs.
#[inline(always)]
fn behind<'a, const N: usize>(key: &[u8; N], bytes: &'a [u8]) -> Option<&'a [u8]> {
    let (first, rest) = bytes.split_first_chunk()?;
    (first == key).then_some(rest)
}

/// Reads a minimally encoded varint above 0 and below 2^63. It is inlined so that the processor's
/// branch predictor learns each field's length separately.
#[inline(always)]
fn shortest(bytes: &[u8]) -> Option<(u64, &[u8])> {
    const MAX_BYTES: usize = 9;
    let low = |byte: u8| u64::from(byte & 0x7f);
    // Most numbers have at most three bytes. A last byte of 0 would not be minimal.
    match *bytes {
        [a @ 1..0x80, ref rest @ ..] => return Some((low(a), rest)),
        [a @ 0x80..=0xff, b @ 1..0x80, ref rest @ ..] => return Some((low(a) | low(b) << 7, rest)),
        [a @ 0x80..=0xff, b @ 0x80..=0xff, c @ 1..0x80, ref rest @ ..] => {
            return Some((low(a) | low(b) << 7 | low(c) << 14, rest));
        }
        _ => {}
    }
    // This loop uses no iterator or closure, because the compiler did not inline them here.
    let (mut number, mut place) = (0, 0);
    while place < MAX_BYTES && place < bytes.len() {
        let byte = bytes[place];
        number |= low(byte) << (7 * place);
        place += 1;
        if byte < 0x80 {
            return if byte == 0 { None } else { Some((number, &bytes[place..])) };
        }
    }
    None
}
