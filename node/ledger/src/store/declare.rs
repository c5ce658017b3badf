//! The macros with which a topic declares its tables and its kinds of record.

use crate::base::encoding::codec::{Problem, Reader, Writer};
use crate::base::types::{
    AccountId, BankId, Date, FreezeId, InclusiveAccountId, InstrumentCode, PlatformId, PledgeId,
    ProposalId, RepoId, VoucherId,
};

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
    RepoId, 8: |id, writer| writer.u64(id.0), |reader| reader.u64().map(Self);
    InclusiveAccountId, 4:
        |id, writer| writer.u32(id.0), |reader| reader.u32().map(Self);
    VoucherId, 4:
        |id, writer| writer.u32(id.0), |reader| reader.u32().map(Self);
    PlatformId, 2:
        |id, writer| writer.u16(id.0), |reader| reader.u16().map(Self);
}

/// Declares a topic's state: a struct whose tables only the topic can name, and a kind of record for
/// each row. The first line gives the tables' visibility, the struct and the ledger's field. A row has
/// this form:
///
/// ```text
/// Name(part: Type) [[, also] in field: Type] [, format N] [, unless default] [, by hand];
/// ```
///
/// - `Name` becomes the key type `record::Name`. It also needs a number in `records/kinds.rs`.
/// - `in` declares a field, whose type is a `Table` that finds values by key. `also in` stores the
///   kind in the field of an earlier row.
/// - `format` is the first byte of the value, if that is not 1.
/// - `unless default` means that a default value has no record.
/// - `by hand` means that the kind has its own implementation of `Record`.
///
/// The block `+ { … }` adds the fields that no row declares, such as indexes. Each of them is
/// `Recorded` or `Shared`, so that a fork of the ledger need not copy it.
macro_rules! tables {
    (
        $vis:vis $tables:ident in $topic:ident;
        $(
            $(#[$doc:meta])*
            $name:ident($($part:ident: $type:ty),*)
            $(in $field:ident: $table:ty)?
            $(, also in $shared:ident: $shared_table:ty)?
            $(, format $format:literal)?
            $(, unless $default:ident)?
            $(, by $hand:ident)?;
        )+
        $(+ { $($(#[$other_doc:meta])* $other:ident: $other_type:ty,)+ })?
    ) => {
        /// The topic's state. Other topics reach it only through the topic's functions.
        #[derive(Clone, Debug, Default)]
        pub(crate) struct $tables {
            $($($vis $field: $crate::store::Recorded<$table>,)?)+
            $($($(#[$other_doc])* $vis $other: $other_type,)+)?
        }

        impl $crate::base::collections::shared::Share for $tables {
            fn share(&mut self) {
                $($(self.$field.share();)?)+
                $($(self.$other.share();)+)?
            }
        }

        $crate::store::record_keys!($($(#[$doc])* $name($($part: $type),*);)+);

        $(
            $(tables!(@table $name, $topic.$field: $table);)?
            $(tables!(@table $name, $topic.$shared: $shared_table);)?
            tables!(@record $name $(, format $format)? $(, unless $default)? $(, by $hand)?);
        )+
    };
    (@table $name:ident, $topic:ident.$field:ident: $table:ty) => {
        impl $crate::store::TableRecord for record::$name {
            type Table = $table;

            fn table(ledger: &$crate::Ledger) -> &$table {
                &ledger.$topic.$field
            }

            fn table_mut(ledger: &mut $crate::Ledger) -> &mut $crate::store::Recorded<$table> {
                &mut ledger.$topic.$field
            }
        }
    };
    (@record $name:ident $(, format $format:literal)? $(, unless $default:ident)?, by hand) => {};
    (@record $name:ident $(, format $format:literal)? $(, unless $default:ident)?) => {
        const _: () = {
            use $crate::Ledger;
            use $crate::base::encoding::codec::{Problem, Reader, Writer};
            use $crate::base::encoding::stored::Stored;
            use $crate::store::{Marked, Record, RecordStore, Residence, Table, TableRecord};

            impl Record for record::$name {
                const RESIDENCE: Residence =
                    <<Self as TableRecord>::Table as Table<Self>>::RESIDENCE;

                fn write(self, ledger: &Ledger, writer: &mut Writer) -> Option<()> {
                    let value = &*Table::fetch(Self::table(ledger), self)?;
                    $(if *value == Default::$default() {
                        return None;
                    })?
                    writer.u8(tables!(@format $($format)?));
                    Stored::write(value, writer);
                    Some(())
                }

                fn load(
                    self,
                    ledger: &mut Ledger,
                    value: &[u8],
                    _: &[u8; 32],
                ) -> Result<(), Problem> {
                    let format = tables!(@format $($format)?);
                    let value = Reader::whole_record(value, format, Stored::read)?;
                    Self::table_mut(ledger).open(&Marked::NOTHING).load(self, value)
                }

                fn keys(ledger: &Ledger) -> impl Iterator<Item = Self> {
                    Table::<Self>::keys(Self::table(ledger))
                }

                fn expected_bytes(self, _: &Ledger) -> usize {
                    <<Self as TableRecord>::Table as Table<Self>>::EXPECTED_BYTES
                }

                fn attach(ledger: &mut Ledger, store: &RecordStore) {
                    Table::<Self>::attach(Self::table_mut(ledger).open(&Marked::NOTHING), store);
                }

                fn evict(self, ledger: &mut Ledger) {
                    if Self::RESIDENCE != Residence::Memory {
                        Self::table_mut(ledger).open(&Marked::NOTHING).evict(self);
                    }
                }

                fn evictable_in_memory(ledger: &Ledger) -> usize {
                    Table::<Self>::evictable_in_memory(Self::table(ledger))
                }
            }
        };
    };
    (@format) => { $crate::store::FORMAT };
    (@format $format:literal) => { $format };
}

/// Declares the module `record` with one key type for each row.
macro_rules! record_keys {
    ($($(#[$doc:meta])* $name:ident($($part:ident: $type:ty),*);)+) => {
        /// The key types of this topic's records.
        pub(crate) mod record {
            #[allow(unused_imports, reason = "a key may have no parts")]
            use {super::*, $crate::store::KeyPart};
            use $crate::base::encoding::codec::{Problem, Reader, Writer};

            $(
                $(#[$doc])*
                #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
                pub(crate) struct $name($(pub(crate) $type),*);

                #[allow(
                    unused_parens,
                    unused_variables,
                    clippy::unused_unit,
                    reason = "a key may have one part or no parts"
                )]
                impl $crate::store::Key for $name {
                    type Numbers = ($($type),*);
                    const BYTES: u32 = 0_u32$(.saturating_add(<$type as KeyPart>::BYTES))*;

                    fn numbers(self) -> Self::Numbers {
                        let Self($($part),*) = self;
                        ($($part),*)
                    }

                    fn of(numbers: Self::Numbers) -> Self {
                        let ($($part),*) = numbers;
                        Self($($part),*)
                    }

                    fn write_parts(self, writer: &mut Writer) {
                        let Self($($part),*) = self;
                        $(KeyPart::write($part, writer);)*
                    }

                    fn read_parts(reader: &mut Reader<'_>) -> Result<Self, Problem> {
                        Ok(Self($(<$type as KeyPart>::read(reader)?),*))
                    }
                }
            )+
        }
    };
}

pub(crate) use {record_keys, tables};
