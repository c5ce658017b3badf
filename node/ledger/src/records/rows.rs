//! The `records!` macro, which generates code from each row of the table of record kinds.

use crate::encoding::codec::{Problem, Reader, Writer};
use crate::types::{AccountId, BankId, Date, FreezeId, InstrumentCode, PledgeId, ProposalId};

/// A component of a key. Its encoding has a fixed length and sorts in the same order as its values.
pub(crate) trait KeyPart: Copy {
    const BYTES: u32;
    fn write(self, writer: &mut Writer);
    fn read(reader: &mut Reader<'_>) -> Result<Self, Problem>;
}

macro_rules! parts {
    ($($part:ty, $bytes:literal: $write:expr, $read:expr;)+) => {$(
        impl KeyPart for $part {
            const BYTES: u32 = $bytes;

            fn write(self, writer: &mut Writer) {
                let write: fn(Self, &mut Writer) = $write;
                write(self, writer);
            }

            fn read(reader: &mut Reader<'_>) -> Result<Self, Problem> {
                let read: fn(&mut Reader<'_>) -> Result<Self, Problem> = $read;
                read(reader)
            }
        }
    )+};
}

parts! {
    u32, 4: |number, writer| writer.u32(number), |reader| reader.u32();
    u64, 8: |number, writer| writer.u64(number), |reader| reader.u64();
    [u8; 32], 32: |key, writer| writer.raw(&key), |reader| reader.array();
    Date, 4: |date, writer| writer.date(date), |reader| reader.date();
    InstrumentCode, 8: |code, writer| writer.raw(&code.to_bytes()), |reader| reader.instrument();
    BankId, 2: |id, writer| writer.u16(id.0), |reader| reader.u16().map(Self);
    AccountId, 4: |id, writer| writer.u32(id.0), |reader| reader.u32().map(Self);
    ProposalId, 8: |id, writer| writer.u64(id.0), |reader| reader.u64().map(Self);
    PledgeId, 8: |id, writer| writer.u64(id.0), |reader| reader.u64().map(Self);
    FreezeId, 8: |id, writer| writer.u64(id.0), |reader| reader.u64().map(Self);
    crate::repo::RepoId, 8: |id, writer| writer.u64(id.0), |reader| reader.u64().map(Self);
    crate::inclusive::InclusiveAccountId, 4:
        |id, writer| writer.u32(id.0), |reader| reader.u32().map(Self);
    crate::inclusive::VoucherId, 4:
        |id, writer| writer.u32(id.0), |reader| reader.u32().map(Self);
    crate::inclusive::PlatformId, 2:
        |id, writer| writer.u16(id.0), |reader| reader.u16().map(Self);
}

/// Generates the code for each kind of record. A row has this form:
///
/// ```text
/// number Name(part: Type) [in field: Type] [, format N] [, unless default] [, by hand];
/// ```
///
/// Each row produces a key type `record::Name`, a variant of `RecordKey`, and the code that writes,
/// reads and lists the records.
///
/// - `number` is the first byte of every key of the kind. It is never reused.
/// - `field` is a field of the ledger. Its type is a `Table` that finds values by key.
/// - `format` is the first byte of the value, if that is not 1.
/// - `unless default` means that a default value has no record.
/// - `by hand` means that the kind has its own implementation of `Record`.
macro_rules! records {
    ($(
        $(#[$doc:meta])*
        $number:literal $name:ident($($part:ident: $type:ty),*)
        $(in $field:ident: $table:ty)?
        $(, format $format:literal)?
        $(, unless $default:ident)?
        $(, by $hand:ident)?;
    )+) => {
        /// The key types, one for each kind of record.
        pub(crate) mod record {
            use super::*;

            $(
                $(#[$doc])*
                #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
                pub(crate) struct $name($(pub(crate) $type),*);
            )+
        }

        /// The key of any record. Keys compare in the same order as their encoded bytes.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub(crate) enum RecordKey {
            $($name(record::$name),)+
        }

        $(
            impl From<record::$name> for RecordKey {
                fn from(key: record::$name) -> Self {
                    Self::$name(key)
                }
            }

            #[allow(
                unused_parens,
                clippy::unused_unit,
                reason = "a key of one part is that part, and of none nothing"
            )]
            impl Key for record::$name {
                type Numbers = ($($type),*);

                fn numbers(self) -> Self::Numbers {
                    let Self($($part),*) = self;
                    ($($part),*)
                }

                fn of(numbers: Self::Numbers) -> Self {
                    let ($($part),*) = numbers;
                    Self($($part),*)
                }
            }

            $(
                impl TableRecord for record::$name {
                    type Table = $table;

                    fn table(ledger: &Ledger) -> &$table {
                        &ledger.$field
                    }

                    fn table_mut(ledger: &mut Ledger) -> &mut Recorded<$table> {
                        &mut ledger.$field
                    }
                }
            )?

            records!(@record $name $(, format $format)? $(, unless $default)? $(, by $hand)?);
        )+

        impl RecordKey {
            /// Returns the length of the encoded key, in bytes.
            pub(crate) fn length(self) -> u32 {
                match self {
                    $(Self::$name(_) => 1_u32$(.saturating_add(<$type as KeyPart>::BYTES))*,)+
                }
            }

            pub(crate) fn write(self, writer: &mut Writer) {
                match self {
                    $(Self::$name(record::$name($($part),*)) => {
                        writer.u8($number);
                        $(KeyPart::write($part, writer);)*
                    })+
                }
            }

            pub(crate) fn from_bytes(bytes: &[u8]) -> Result<Self, Problem> {
                let mut reader = Reader::new(bytes);
                let key = match reader.u8()? {
                    $($number => Self::$name(record::$name(
                        $(<$type as KeyPart>::read(&mut reader)?),*
                    )),)+
                    other => return Err(format!("unknown kind {other}")),
                };
                reader.finish()?;
                Ok(key)
            }

            /// Writes the record's value. Returns `None` and writes nothing if the record does not
            /// exist.
            pub(crate) fn write_value(self, ledger: &Ledger, writer: &mut Writer) -> Option<()> {
                match self {
                    $(Self::$name(key) => key.write(ledger, writer),)+
                }
            }

            /// Loads the record into a ledger that already has all records with smaller keys.
            pub(crate) fn load(
                self,
                ledger: &mut Ledger,
                value: &[u8],
                hash: &[u8; 32],
            ) -> Result<(), Problem> {
                match self {
                    $(Self::$name(key) => key.load(ledger, value, hash),)+
                }
            }

            /// Returns the approximate size of the key and value, in bytes.
            pub(crate) fn expected_bytes(self, ledger: &Ledger) -> usize {
                match self {
                    $(Self::$name(key) => key.expected_bytes(ledger),)+
                }
            }

            /// Iterates over the keys of all records that may exist, in order.
            pub(crate) fn all(ledger: &Ledger) -> impl Iterator<Item = Self> {
                let kinds: Vec<Box<dyn Iterator<Item = Self> + '_>> = vec![
                    $(Box::new(<record::$name as Record>::keys(ledger).map(Self::$name)),)+
                ];
                kinds.into_iter().flatten()
            }
        }
    };
    (@record $name:ident $(, format $format:literal)? $(, unless $default:ident)?, by hand) => {};
    (@record $name:ident $(, format $format:literal)? $(, unless $default:ident)?) => {
        impl Record for record::$name {
            fn write(self, ledger: &Ledger, writer: &mut Writer) -> Option<()> {
                let value = &*Table::fetch(Self::table(ledger), self)?;
                $(if *value == Default::$default() {
                    return None;
                })?
                writer.u8(records!(@format $($format)?));
                Stored::write(value, writer);
                Some(())
            }

            fn load(
                self,
                ledger: &mut Ledger,
                value: &[u8],
                _: &[u8; 32],
            ) -> Result<(), Problem> {
                let mut reader = Reader::record(value, records!(@format $($format)?))?;
                let value = Stored::read(&mut reader)?;
                reader.finish()?;
                Self::table_mut(ledger).open(&Marked::NOTHING).load(self, value)
            }

            fn keys(ledger: &Ledger) -> impl Iterator<Item = Self> {
                Table::<Self>::keys(Self::table(ledger))
            }

            fn expected_bytes(self, _: &Ledger) -> usize {
                <<Self as TableRecord>::Table as Table<Self>>::EXPECTED_BYTES
            }
        }
    };
    (@format) => { FORMAT };
    (@format $format:literal) => { $format };
}

pub(super) use records;
