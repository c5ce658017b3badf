//! The fixture that all tests share. An event or a story that only concerns one topic is beside
//! that topic's tests.

mod changes;
mod entries;
mod life;
mod operations;
mod postings;
mod steps;
mod values;

pub(crate) use self::changes::*;
pub(crate) use self::entries::*;
pub(crate) use self::life::*;
pub(crate) use self::operations::*;
pub(crate) use self::postings::*;
pub(crate) use self::steps::*;
pub(crate) use self::values::*;
