//! Divides the time after a fault into detection, decision and recovery.

use std::time::Instant;

use serde::Serialize;

use crate::rehearsal::Measured;
use crate::session::{ProbeLine, since};
use crate::watch::{ALARM, Change};

/// The course of one fault. Each time counts from the start of the session.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Phases {
    pub(super) event: &'static str,
    pub(super) fault_ms: u64,
    /// When a node first raised an alarm or began an election.
    pub(super) detected_ms: u64,
    /// When the second operator approved the failover, or else when a new leader was seen.
    pub(super) decided_ms: u64,
    /// When every probe had a write acknowledged again.
    pub(super) recovered_ms: u64,
}

impl Phases {
    /// Returns the course of a measured fault, or `None` if it needed no decision, such as the loss
    /// of a follower.
    pub(super) fn of(
        measured: &Measured,
        rto_ms: u64,
        changes: &[Change],
        probes: &[ProbeLine],
        began: Instant,
    ) -> Option<Self> {
        let fault = measured.faulted?;
        let first = |states: &[&str]| {
            let later = changes.iter().filter(|it| (fault..=measured.until).contains(&it.at));
            later.filter(|it| states.contains(&it.state)).map(|it| it.at).min()
        };
        let decided = measured.decided.or_else(|| first(&["leader"]))?;
        let detected = first(&[ALARM, "candidate"]).map_or(decided, |at| at.min(decided));
        let [injected_ms, detected_ms, decided_ms, until_ms] =
            [fault, detected, decided, measured.until].map(|at| since(began, at));
        let gaps = probes.iter().flat_map(|probe| &probe.gaps_ms);
        let ends =
            gaps.filter(|(from, end)| *from <= decided_ms && *end <= until_ms).map(|it| it.1);
        let recovered_ms = ends.fold(decided_ms, u64::max);
        // The command that injects a fault takes time, for example to connect to its host. After an
        // operators' decision, the RTO covers only the end of the outage.
        let fault_ms = match measured.decided {
            Some(_) => injected_ms,
            None => recovered_ms.saturating_sub(rto_ms).clamp(injected_ms, detected_ms),
        };
        Some(Self { event: measured.name, fault_ms, detected_ms, decided_ms, recovered_ms })
    }

    /// Returns each phase's name, start and end.
    pub(super) fn spans(&self) -> [(&'static str, u64, u64); 3] {
        [
            ("detection", self.fault_ms, self.detected_ms),
            ("decision", self.detected_ms, self.decided_ms),
            ("recovery", self.decided_ms, self.recovered_ms),
        ]
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn a_slow_kill_command_is_no_part_of_the_outage() {
        let began = Instant::now();
        let at = |ms| began + Duration::from_millis(ms);
        let (from, until, faulted) = (at(100), at(2_000), Some(at(100)));
        let measured = Measured { name: "kill", from, until, whole: false, faulted, decided: None };
        let elected = Change { at: at(1_346), node: 0, state: "leader", more: String::new() };
        let phases = Phases::of(&measured, 182, &[elected], &[], began).expect("an election");
        assert_eq!(phases.recovered_ms - phases.fault_ms, 182);
    }
}
