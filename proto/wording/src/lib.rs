//! Formats English sentences so that a program can translate them without parsing them.
//!
//! The libraries' public types hold a sentence in a `String`, and the same sentence may be
//! stored, signed or printed as JSON. It must therefore stay English until a person reads it.
//! [`text!`] and [`error_texts`] return that English sentence, and also remember its [`Origin`]:
//! the template and the arguments. A translator looks up the origin, and fills the arguments into
//! the template of another language.
//!
//! Nothing is remembered until a program calls [`remember`]. A sentence without an origin is shown
//! in English, so this memory never changes a result.

#![warn(missing_docs)]

// The macros name this crate, also where they are used inside it.
extern crate self as registry_wording;

mod memory;
mod origin;
mod pieces;

pub use memory::{origin, remember};
pub use origin::{Origin, export, import};
pub use pieces::{Piece, SEPARATORS, pieces};
pub use registry_wording_macros::{error_texts, text};

/// Formats a sentence and remembers its origin. Only the macros call this function.
#[doc(hidden)]
#[must_use]
pub fn compose(template: &str, arguments: &[(&str, std::fmt::Arguments<'_>)]) -> String {
    let arguments = arguments.iter().map(|(name, value)| ((*name).to_owned(), value.to_string()));
    let origin = Origin { template: template.to_owned(), arguments: arguments.collect() };
    let sentence = origin.sentence();
    memory::insert(&sentence, origin);
    sentence
}
