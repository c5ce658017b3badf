//! Serializes an audit's books, so that the next audit can resume from them.
//!
//! Each struct begins with a format tag computed from its name and fields. A release reads only
//! books with its own tags.

use std::collections::{BTreeMap, BTreeSet};

use crate::journal::bytes::{DecodeError, Reader, Wire};

/// Implements `Wire` for a struct of the books: its format tag, then the listed fields.
///
/// The fields after `without` are not saved, because they have their default values between two log
/// entries.
macro_rules! kept {
    ($name:ident: $($field:ident),+ $(; without $($other:ident),+)?) => {
        impl $crate::journal::bytes::Wire for $name {
            fn read(
                from: &mut $crate::journal::bytes::Reader<'_>,
            ) -> Result<Self, $crate::journal::bytes::DecodeError> {
                let mark = const { $crate::state::stored_books::Mark::of(stringify!($name $($field)+)) };
                mark.expect_in(from)?;
                Ok(Self { $($field: from.read()?,)+ $($($other: Default::default(),)+)? })
            }
            fn put(&self, to: &mut Vec<u8>) {
                const { $crate::state::stored_books::Mark::of(stringify!($name $($field)+)) }.put(to);
                $(self.$field.put(to);)+
            }
        }
    };
}

/// Implements `Wire` for an enum without fields, as the format tag of the variant's name.
macro_rules! kept_variants {
    ($name:ident: $($variant:ident),+) => {
        impl $crate::journal::bytes::Wire for $name {
            fn read(
                from: &mut $crate::journal::bytes::Reader<'_>,
            ) -> Result<Self, $crate::journal::bytes::DecodeError> {
                use $crate::state::stored_books::Mark;
                match from.read::<Mark>()? {
                    $(mark if mark == const { Mark::of(stringify!($variant)) } => Ok(Self::$variant),)+
                    _ => from.bad(concat!("unknown variant of ", stringify!($name))),
                }
            }
            fn put(&self, to: &mut Vec<u8>) {
                use $crate::state::stored_books::Mark;
                match self { $(Self::$variant => const { Mark::of(stringify!($variant)) }.put(to),)+ }
            }
        }
    };
}

pub(crate) use {kept, kept_variants};

/// A format tag: a short hash of a struct's name and fields, or of a variant's name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Mark([u8; 4]);

impl Mark {
    /// Hashes `names` with 32-bit FNV-1a. Callers evaluate it at compile time, because every saved
    /// value has a tag.
    pub(crate) const fn of(names: &str) -> Self {
        let (mut hash, mut bytes) = (0x811c_9dc5_u32, names.as_bytes());
        while let [byte, rest @ ..] = bytes {
            hash = (hash ^ *byte as u32).wrapping_mul(0x0100_0193);
            bytes = rest;
        }
        Self(hash.to_be_bytes())
    }

    pub(crate) fn expect_in(self, from: &mut Reader<'_>) -> Result<(), DecodeError> {
        match from.read::<Self>()? == self {
            true => Ok(()),
            false => from.bad("the saved books have fields that this release does not know"),
        }
    }
}

impl Wire for Mark {
    fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        Ok(Self(from.read()?))
    }
    fn put(&self, to: &mut Vec<u8>) {
        self.0.put(to);
    }
}

/// 16 bytes, big-endian.
impl Wire for i128 {
    fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        Ok(Self::from_be_bytes(from.read()?))
    }
    fn put(&self, to: &mut Vec<u8>) {
        self.to_be_bytes().put(to);
    }
}

macro_rules! arrays {
    ($($of:ty)+) => {$(
        /// A fixed number of items, without a count.
        impl<const N: usize> Wire for [$of; N] {
            fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
                let mut items = [0; N];
                for item in &mut items {
                    *item = from.read()?;
                }
                Ok(items)
            }
            fn put(&self, to: &mut Vec<u8>) {
                self.iter().for_each(|item| item.put(to));
            }
        }
    )+};
}

arrays! { u64 i64 i128 }

impl<A: Wire, B: Wire, C: Wire> Wire for (A, B, C) {
    fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        Ok((from.read()?, from.read()?, from.read()?))
    }
    fn put(&self, to: &mut Vec<u8>) {
        self.0.put(to);
        self.1.put(to);
        self.2.put(to);
    }
}

/// The number of items, followed by the items in order.
impl<T: Wire + Ord> Wire for BTreeSet<T> {
    fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        Ok(from.read::<Vec<T>>()?.into_iter().collect())
    }
    fn put(&self, to: &mut Vec<u8>) {
        (self.len() as u64).put(to);
        self.iter().for_each(|item| item.put(to));
    }
}

/// The number of entries, followed by each key and its value.
impl<K: Wire + Ord, V: Wire> Wire for BTreeMap<K, V> {
    fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        Ok(from.read::<Vec<(K, V)>>()?.into_iter().collect())
    }
    fn put(&self, to: &mut Vec<u8>) {
        (self.len() as u64).put(to);
        for (key, value) in self {
            key.put(to);
            value.put(to);
        }
    }
}
