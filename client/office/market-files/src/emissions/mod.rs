//! Computes a firm's monthly emissions from its detailed file, on the firm's own computer.
//!
//! Fuel figures are trade secrets. [`read_months`] therefore reduces the file to each installation's
//! tonnes and output per month, which is all that a declaration contains. [`replaced_declaration`]
//! finds the declaration that a month would repeat or correct. [`formulas`] has the arithmetic for
//! programs that read no file. `docs/market/emissions.md` describes the file.

mod by_month;
mod declared;
mod entry;
mod factors;
mod file;
pub mod formulas;
mod items;
mod line;
mod measured;
mod month;
#[cfg(test)]
mod tests;
mod units;

pub use declared::{in_force, is_same_activity, replaced_declaration, yearly_figures};
pub use factors::Factors;
pub use file::{COLUMNS, read_months, read_months_with};
pub use items::ITEMS;
pub use month::ComputedMonth;
pub use units::UNITS;
