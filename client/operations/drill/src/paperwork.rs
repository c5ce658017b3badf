//! The parts of a report that an auditor expects besides the measurements.

use serde::Serialize;

use crate::drills::Drill;

/// What the drill was to do, and who took part.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Plan {
    pub(super) purpose: &'static str,
    pub(super) steps: &'static [&'static str],
    /// The reference number of the decision to hold the drill.
    pub document: String,
    pub participants: Vec<String>,
}

impl Plan {
    pub fn of(drill: Drill, layout: &str) -> Self {
        let steps: &[&str] = match (drill, layout) {
            (Drill::CityLoss | Drill::RecoveryCityLoss, "dual-city") => &[
                "Move the leader to the city that will be lost, and kill all nodes there",
                "Wait for the alarms, and check the failover in a dry run",
                "Fail over with two operators, and measure the time until writes resume",
                "Start the old nodes, check that they refuse to serve, and wipe them",
                "Bring the city back with new nodes, and seal a new override",
                "Check that no acknowledged write is lost, and that all nodes have the same state",
            ],
            (Drill::OneCity, _) => &[
                "Move the leader to the other city, and take the first city out of the quorum",
                "Stop the nodes of that city, and serve from the other city alone",
                "Start the nodes again, and bring their city back into the quorum",
                "Check that no acknowledged write is lost, and that all nodes have the same state",
            ],
            _ => &[
                "Check that the cluster is healthy, and start the probes",
                "Inject the fault, and measure the interruption of service",
                "Undo the fault",
                "Check that no acknowledged write is lost, and that all nodes have the same state",
            ],
        };
        Self { purpose: drill.purpose(), steps, ..Self::default() }
    }
}
