//! Alarms about this node's memory, and about callers whose stored responses approach their limit.

use super::{Alarm, Code, messages};
use crate::config::Config;
use crate::env::{memory, simulation};
use crate::raft::{Consensus, HeavyCaller};

/// The alarms name at most this many callers.
const NAMED_CALLERS_LIMIT: usize = 10;

/// Returns an alarm if this process exceeds its budget. The nodes of a simulation share a process,
/// so they have no such alarm.
pub(super) fn of_process(config: &Config) -> Option<Alarm> {
    let resident = memory::resident_bytes().filter(|_| simulation().is_none())?;
    over_budget(resident, config.limits.memory_budget_bytes, memory::group_limit_bytes())
}

/// The budget ends at four fifths of a group's limit, so that the alarm comes before Linux kills the
/// process.
fn over_budget(resident: u64, configured: u64, group_limit: Option<u64>) -> Option<Alarm> {
    let budget = group_limit.map_or(configured, |limit| configured.min(limit / 5 * 4));
    let message = || messages::memory_high(resident >> 20, budget >> 20);
    (resident > budget).then(|| Alarm::new(Code::MemoryHigh, message()))
}

pub(super) async fn of_callers(consensus: &Consensus) -> impl Iterator<Item = Alarm> {
    let callers = consensus.heavy_callers().await.into_iter().take(NAMED_CALLERS_LIMIT);
    callers.map(|(caller, HeavyCaller { stored_bytes, limit_bytes })| {
        let message = messages::responses_pile_up(caller, stored_bytes >> 10, limit_bytes >> 10);
        Alarm::new(Code::ResponsesPileUp, message)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lower_of_the_budget_and_most_of_the_groups_limit_raises_the_alarm() {
        let text = |resident: u64, limit: Option<u64>| {
            let alarm = over_budget(resident << 20, 1_000 << 20, limit.map(|mib| mib << 20));
            alarm.map(|alarm| alarm.message.to_string())
        };
        assert_eq!([text(1_000, None), text(400, Some(500))], [None, None]);
        assert!(text(1_001, Some(9_000)).is_some_and(|it| it.contains("budget of 1000 MiB")));
        assert!(text(401, Some(500)).is_some_and(|it| it.contains("budget of 400 MiB")));
    }
}
