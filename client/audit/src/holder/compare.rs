//! Compares the restrictions, limits and closure of a node's account with those derived from the
//! events.

use std::fmt::Debug;

use registry_core::amount::format_fen;
use registry_proto::registry as wire;
use registry_wording::text;

use super::restrictions::Restriction;
use super::{Holders, deeds, restrictions};
use crate::finding::{CheckResult, Violation};
use crate::journal::code::{Authority, RestrictionScope};
use crate::journal::terms::DailyLimits;

impl Holders {
    pub(crate) fn compare(&self, found: &wire::Account) -> CheckResult {
        let account = found.account_id;
        let standing = self.restrictions.get(&account).into_iter().flatten();
        let standing: Vec<_> = standing.map(listed).collect();
        alike(|| restrictions::of_account(account), &standing, &found.restrictions)?;

        // While the parameter `second-person` is on, the node shows limits of zero for an account
        // without limits. The audit cannot tell whether it is on, because the node's current day
        // may be later than the day of its last event. So treat limits of zero as no limits.
        let own = self.limited.get(&account).map(|limited| listed_limits(limited.limits));
        let zero = || listed_limits(DailyLimits { tonnes: 0, fen: 0 });
        let shown = found.limits.as_ref().filter(|shown| own.is_some() || **shown != zero());
        alike(|| deeds::of_account(account), &own.as_ref(), &shown)?;

        let closure = self.closed.get(&account).map(|closure| wire::Closure {
            closed_at_ms: closure.closed_at_ms,
            successor_account_id: closure.successor.unwrap_or(0),
            document: closure.document.clone(),
        });
        alike(|| text!("closure of account {account}"), &closure, &found.closure)
    }
}

/// Checks equality, and formats the message only on a mismatch, because most accounts match.
fn alike<T: PartialEq + Debug>(what: impl Fn() -> String, expected: &T, found: &T) -> CheckResult {
    match expected == found {
        true => Ok(()),
        false => Err(Violation::new(what(), format!("{expected:?}"), format!("{found:?}"))),
    }
}

fn listed(restriction: &Restriction) -> wire::Restriction {
    let scope = match restriction.scope {
        RestrictionScope::Trading => wire::RestrictionScope::Trading,
        RestrictionScope::Units => wire::RestrictionScope::Units,
        RestrictionScope::Cash => wire::RestrictionScope::Cash,
        RestrictionScope::All => wire::RestrictionScope::All,
    };
    wire::Restriction {
        restriction_id: restriction.number,
        by_exchange: restriction.by == Authority::Exchange,
        scope: scope.into(),
        reason: restriction.reason.clone(),
        document: restriction.document.clone(),
        imposed_at_ms: restriction.imposed_at_ms,
    }
}

fn listed_limits(limits: DailyLimits) -> wire::DailyLimits {
    wire::DailyLimits { daily_tco2e: limits.tonnes, daily_yuan: format_fen(limits.fen) }
}
