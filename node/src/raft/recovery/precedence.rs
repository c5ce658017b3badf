//! Decides which of two ledgers continues when they meet. Both sides apply this rule to the same
//! signed statements, so they reach the same verdict without a vote.

use std::cmp::Ordering;

use crate::storage::recovery::epoch::{RecoveryEpochRecord, Standing};

/// Returns whether the ledger of `other` stops the ledger of `own`.
///
/// The operators' latest choice between the two ledgers decides first. Next, a ledger without
/// bookings of its own yields. Otherwise the higher epoch continues, and [`rank`] orders two epochs
/// of the same number.
pub(super) fn supersedes(other: &RecoveryEpochRecord, own: &RecoveryEpochRecord) -> bool {
    if other.id == own.id || is_chosen_over(own, other) {
        return false;
    }
    if is_chosen_over(other, own) {
        return true;
    }
    match other.id.number.cmp(&own.id.number) {
        Ordering::Greater => !is_ahead(own, other),
        Ordering::Less => is_ahead(other, own),
        Ordering::Equal => other.standing.is_recorded && rank(other) > rank(own),
    }
}

/// Returns whether a statement is from a ledger that is known to lack a quorum. Such a statement does
/// not stop an independent ledger, or one forgotten node could stop the market.
///
/// A statement without a position of its last booking says nothing about a quorum. It is a choice,
/// or comes from a ledger with the rules of release 1.0.0.
pub(super) fn lacks_quorum(epoch: &RecoveryEpochRecord) -> bool {
    let used = Standing::used(epoch.id.number);
    !epoch.standing.is_independent && epoch.standing.booked_through != used.booked_through
}

fn is_chosen_over(one: &RecoveryEpochRecord, other: &RecoveryEpochRecord) -> bool {
    one.overruled == Some(other.id) && one.choice > other.choice
}

/// Returns whether the ledger with the lower epoch needs no node of the other ledger, and has a
/// booking after the other ledger's last booking.
fn is_ahead(lower: &RecoveryEpochRecord, higher: &RecoveryEpochRecord) -> bool {
    lower.standing.is_independent && lower.standing.booked_through > higher.standing.booked_through
}

/// Orders two epochs of the same number. The greater epoch continues.
///
/// The log index of the last booking is left out. It grows on both sides, so each side could find
/// the other side ahead. The recovery city needs no override, and the plan's hash breaks any tie.
fn rank(epoch: &RecoveryEpochRecord) -> impl Ord {
    let RecoveryEpochRecord { id, plan, standing, .. } = epoch;
    let (booked_in, _) = standing.booked_through;
    #[cfg(feature = "planted")]
    let booked_in =
        booked_in * u64::from(!crate::planted::is(crate::planted::Bug::UnusedLedgerWins));
    (standing.is_recorded, booked_in, !plan.with_override, !plan.with_possible_loss, id.plan_sha256)
}
