//! An account's life beside what it holds: restrictions, limits, and its end.

mod closure;
mod compare;
mod consent;
mod deeds;
mod restrictions;

use std::collections::BTreeMap;

use self::closure::Closure;
pub(crate) use self::consent::check_consent;
pub(crate) use self::deeds::Deed;
use self::deeds::Limited;
use self::restrictions::Restriction;
use super::kept::kept;

/// Each by account, and only of those that have any.
#[derive(Clone, Debug, Default)]
pub(crate) struct Holders {
    restrictions: BTreeMap<u64, Vec<Restriction>>,
    limited: BTreeMap<u64, Limited>,
    closed: BTreeMap<u64, Closure>,
}

kept!(Holders: restrictions, limited, closed);
