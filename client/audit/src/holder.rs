//! Audits the account lifecycle: restrictions, daily limits and closure.

mod closure;
mod compare;
mod consent;
mod deeds;
pub(crate) mod events;
mod restrictions;

use std::collections::BTreeMap;

use self::closure::Closure;
pub(crate) use self::consent::check_consent;
use self::deeds::Limited;
pub(crate) use self::deeds::LimitedOperation;
use self::restrictions::Restriction;
use super::state::stored_books::kept;

/// Restrictions, limits and closures by account. Only accounts that have any are listed.
#[derive(Clone, Debug, Default)]
pub(crate) struct Holders {
    restrictions: BTreeMap<u64, Vec<Restriction>>,
    limited: BTreeMap<u64, Limited>,
    closed: BTreeMap<u64, Closure>,
}

kept!(Holders: restrictions, limited, closed);
