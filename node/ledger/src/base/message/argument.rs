//! The typed arguments of messages.

use std::fmt;

use super::Message;
use crate::base::amount::format_yuan;
use crate::base::types::{Date, Fen, InstrumentCode};

/// The value of a message's argument.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Argument {
    /// An id, a count, a quantity, a year or a time in milliseconds.
    Integer(i128),
    /// An amount or a price, which is displayed in yuan with two decimals.
    Yuan(Fen),
    /// A calendar day.
    Day(Date),
    /// An instrument.
    Instrument(InstrumentCode),
    /// A name, a code or a user's text.
    Text(String),
    /// A part of the sentence that is a message itself.
    Phrase(Message),
}

impl fmt::Display for Argument {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Integer(number) => number.fmt(f),
            Self::Yuan(amount) => f.write_str(&format_yuan(*amount)),
            Self::Day(date) => date.fmt(f),
            Self::Instrument(instrument) => instrument.fmt(f),
            Self::Text(text) => f.write_str(text),
            Self::Phrase(message) => message.fmt(f),
        }
    }
}

/// The kinds that a row of a [`messages!`](crate::messages) table can give an argument. Each kind is
/// a trait, which the types that the argument accepts implement.
pub mod kinds {
    use std::fmt::{Debug, Display};

    use super::Argument;
    use crate::base::message::Message;
    use crate::base::types::{Date, Fen, InstrumentCode, Price};

    macro_rules! kind {
        ($(#[$doc:meta])* $kind:ident: $($($type:ty),+ => $convert:expr;)+) => {
            $(#[$doc])*
            pub trait $kind {
                /// Converts the value.
                fn argument(&self) -> Argument;
            }

            impl<T: $kind> $kind for &T {
                fn argument(&self) -> Argument {
                    T::argument(self)
                }
            }

            $($(impl $kind for $type {
                fn argument(&self) -> Argument {
                    let convert: fn(Self) -> Argument = $convert;
                    convert(self.to_owned())
                }
            })+)+
        };
    }

    kind! {
        /// A whole number.
        Integer: u8, u16, u32, u64, i32, i64 => |number| Argument::Integer(number.into());
            i128 => Argument::Integer;
            usize, u128 => |count| Argument::Integer(count.try_into().unwrap_or(i128::MAX));
    }
    kind! {
        /// An amount of money or a price.
        Yuan: Fen => Argument::Yuan; Price => |price| Argument::Yuan(Fen(price.0));
    }
    kind! {
        /// A calendar day.
        Day: Date => Argument::Day;
    }
    kind! {
        /// An instrument's code.
        Instrument: InstrumentCode => Argument::Instrument;
    }
    kind! {
        /// Another message. Wording must be passed as a phrase, because a text is stored as it is.
        Phrase: Message => Argument::Phrase;
    }

    /// A name, a code or a user's text.
    pub trait Text: Display {
        /// Converts the value.
        fn argument(&self) -> Argument {
            Argument::Text(self.to_string())
        }
    }
    impl<T: Display> Text for T {}

    /// A text in quotation marks with its special characters escaped, or a list in brackets.
    pub trait Quoted: Debug {
        /// Converts the value.
        fn argument(&self) -> Argument {
            Argument::Text(format!("{self:?}"))
        }
    }
    impl<T: Debug> Quoted for T {}
}
