//! Strict encoding and decoding of values. Every value has exactly one valid encoding.

use registry_wording::{error_texts, text};

/// An error for bytes that do not follow `docs/formats.md`.
#[error_texts]
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("byte {at}: {problem}")]
pub struct DecodeError {
    /// Offset of the invalid byte.
    pub at: usize,
    /// Description of the problem.
    pub problem: String,
}

/// Decodes values sequentially from a byte slice.
#[derive(Clone, Debug)]
pub struct Reader<'a> {
    bytes: &'a [u8],
    at: usize,
}

impl<'a> Reader<'a> {
    /// Creates a reader positioned at the first byte.
    #[must_use]
    pub fn new(bytes: &'a [u8]) -> Self {
        Self { bytes, at: 0 }
    }

    /// Decodes the next value.
    ///
    /// # Errors
    /// Fails if the input ends early or is not a valid encoding of `T`.
    pub fn read<T: Wire>(&mut self) -> Result<T, DecodeError> {
        T::read(self)
    }

    /// Checks that all input has been consumed.
    ///
    /// # Errors
    /// Fails if any bytes remain.
    pub fn finish(self) -> Result<(), DecodeError> {
        match self.bytes.len() - self.at {
            0 => Ok(()),
            left => self.fail(text!("{left} bytes are left over")),
        }
    }

    /// Returns an error located at the last byte read.
    pub(crate) fn bad<T>(&self, problem: impl Into<String>) -> Result<T, DecodeError> {
        Err(DecodeError { at: self.at.saturating_sub(1), problem: problem.into() })
    }

    fn fail<T>(&self, problem: impl Into<String>) -> Result<T, DecodeError> {
        Err(DecodeError { at: self.at, problem: problem.into() })
    }

    fn take(&mut self, count: usize) -> Result<&'a [u8], DecodeError> {
        let left = &self.bytes[self.at..];
        match left.get(..count) {
            Some(taken) => {
                self.at += count;
                Ok(taken)
            }
            None => self.fail(text!("{count} bytes are needed, {} are left", left.len())),
        }
    }
}

/// A value with exactly one valid encoding.
pub trait Wire: Sized {
    /// Decodes a value.
    ///
    /// # Errors
    /// Fails if the bytes are not a valid encoding of this type.
    fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError>;
    /// Appends the value's encoding to `to`.
    fn put(&self, to: &mut Vec<u8>);
}

/// Implements `Wire` for a struct by concatenating the encodings of its fields.
macro_rules! wire_struct {
    ($name:ident: $($field:ident),+ $(,)?) => {
        impl $crate::journal::bytes::Wire for $name {
            fn read(
                from: &mut $crate::journal::bytes::Reader<'_>,
            ) -> Result<Self, $crate::journal::bytes::DecodeError> {
                Ok(Self { $($field: from.read()?,)+ })
            }
            fn put(&self, to: &mut Vec<u8>) {
                $(self.$field.put(to);)+
            }
        }
    };
}

pub(crate) use wire_struct;

/// A single byte, unchanged.
impl Wire for u8 {
    fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        Ok(from.take(1)?[0])
    }
    fn put(&self, to: &mut Vec<u8>) {
        to.push(*self);
    }
}

/// A varint: seven bits per byte, least significant group first, in its shortest form.
impl Wire for u64 {
    fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let mut value = 0;
        for shift in (0..64).step_by(7) {
            let byte: u8 = from.read()?;
            let bits = Self::from(byte & 0x7f);
            if shift == 63 && bits > 1 {
                return from.bad("the number has more than 64 bits");
            }
            value |= bits << shift;
            if byte & 0x80 == 0 {
                return match byte == 0 && shift > 0 {
                    true => from.bad("the number is not encoded in its shortest form"),
                    false => Ok(value),
                };
            }
        }
        from.bad("the number has more than 64 bits")
    }
    fn put(&self, to: &mut Vec<u8>) {
        let mut left = *self;
        while left >= 0x80 {
            to.push(u8::try_from(left & 0x7f).unwrap_or_default() | 0x80);
            left >>= 7;
        }
        to.push(u8::try_from(left).unwrap_or_default());
    }
}

/// A varint of at most 32 bits.
impl Wire for u32 {
    fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let value: u64 = from.read()?;
        value.try_into().or_else(|_| from.bad(text!("{value} has more than 32 bits")))
    }
    fn put(&self, to: &mut Vec<u8>) {
        u64::from(*self).put(to);
    }
}

/// A zigzag varint: `2n` for a value `n >= 0`, and `-2n - 1` for a negative value.
impl Wire for i64 {
    fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let short: u64 = from.read()?;
        let half = (short >> 1).cast_signed();
        Ok(if short & 1 == 0 { half } else { !half })
    }
    fn put(&self, to: &mut Vec<u8>) {
        let twice = (self << 1).cast_unsigned();
        (if *self < 0 { !twice } else { twice }).put(to);
    }
}

/// A flag: 0 or 1.
impl Wire for bool {
    fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        match from.read::<u8>()? {
            0 => Ok(false),
            1 => Ok(true),
            other => from.bad(text!("{other} is not a valid flag")),
        }
    }
    fn put(&self, to: &mut Vec<u8>) {
        to.push((*self).into());
    }
}

/// The length in bytes, followed by the UTF-8 text.
impl Wire for String {
    fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let length: u64 = from.read()?;
        let Ok(length) = usize::try_from(length) else { return from.bad("text is too long") };
        let bytes = from.take(length)?;
        match std::str::from_utf8(bytes) {
            Ok(text) => Ok(text.to_owned()),
            Err(_) => from.bad("text is not UTF-8"),
        }
    }
    fn put(&self, to: &mut Vec<u8>) {
        (self.len() as u64).put(to);
        to.extend(self.as_bytes());
    }
}

/// A fixed number of bytes, such as a hash.
impl<const N: usize> Wire for [u8; N] {
    fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let mut bytes = [0; N];
        bytes.copy_from_slice(from.take(N)?);
        Ok(bytes)
    }
    fn put(&self, to: &mut Vec<u8>) {
        to.extend(self);
    }
}

/// The byte 0 for `None`, or the byte 1 followed by the value.
impl<T: Wire> Wire for Option<T> {
    fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        Ok(if from.read()? { Some(from.read()?) } else { None })
    }
    fn put(&self, to: &mut Vec<u8>) {
        self.is_some().put(to);
        if let Some(value) = self {
            value.put(to);
        }
    }
}

impl<T: Wire> Wire for Box<T> {
    fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        from.read().map(Self::new)
    }
    fn put(&self, to: &mut Vec<u8>) {
        T::put(self, to);
    }
}

/// The number of items, followed by the items.
impl<T: Wire> Wire for Vec<T> {
    fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let count: u64 = from.read()?;
        // Every item takes at least one byte, so an inflated count fails at the end of the input.
        (0..count).map(|_| from.read()).collect()
    }
    fn put(&self, to: &mut Vec<u8>) {
        (self.len() as u64).put(to);
        self.iter().for_each(|item| item.put(to));
    }
}

impl<A: Wire, B: Wire> Wire for (A, B) {
    fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        Ok((from.read()?, from.read()?))
    }
    fn put(&self, to: &mut Vec<u8>) {
        self.0.put(to);
        self.1.put(to);
    }
}
