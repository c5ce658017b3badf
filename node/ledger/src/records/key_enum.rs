//! The macro that combines the kinds of record of all topics into one type of key.

/// Generates `RecordKey` from rows of the form `number topic::Name;`, in order of number. The number
/// is the first byte of every key of the kind, and is never reused.
macro_rules! kinds {
    ($($number:literal $topic:ident::$name:ident;)+) => {
        /// The key types of all topics, for the code that handles records of every kind.
        pub(super) mod record {
            $(pub(crate) use super::$topic::record::$name;)+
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

            impl Kind for record::$name {
                const NUMBER: u8 = $number;
            }
        )+

        impl RecordKey {
            /// Returns the length of the encoded key, in bytes.
            pub(crate) fn length(self) -> u32 {
                match self {
                    $(Self::$name(_) => const { record::$name::BYTES.saturating_add(1) },)+
                }
            }

            pub(crate) fn write(self, writer: &mut Writer) {
                match self {
                    $(Self::$name(key) => {
                        writer.u8($number);
                        key.write_parts(writer);
                    })+
                }
            }

            pub(crate) fn from_bytes(bytes: &[u8]) -> Result<Self, Problem> {
                let mut reader = Reader::new(bytes);
                let key = match reader.u8()? {
                    $($number => Self::$name(Key::read_parts(&mut reader)?),)+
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

            pub(crate) fn residence(self) -> Residence {
                match self {
                    $(Self::$name(_) => <record::$name as Record>::RESIDENCE,)+
                }
            }

            /// Returns the numbers of the kinds that reside in the store, in order.
            pub(crate) fn archived_kinds() -> Vec<u8> {
                let kinds = [$(($number, <record::$name as Record>::RESIDENCE),)+].into_iter();
                kinds.filter(|(_, of)| *of == Residence::Store).map(|(kind, _)| kind).collect()
            }

            pub(crate) fn attach_all(ledger: &mut Ledger, store: &RecordStore) {
                $(<record::$name as Record>::attach(ledger, store);)+
            }

            /// Removes the record from memory if it is finished. The store must have its current
            /// value.
            pub(crate) fn evict(self, ledger: &mut Ledger) {
                match self {
                    $(Self::$name(key) => key.evict(ledger),)+
                }
            }

            pub(crate) fn evictable_in_memory(ledger: &Ledger) -> usize {
                let counts = [$(<record::$name as Record>::evictable_in_memory(ledger),)+];
                counts.into_iter().fold(0, usize::saturating_add)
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
}

pub(super) use kinds;
