//! Alarms about precautions against a disaster that the operators have not taken yet.
//!
//! Every new cluster lacks these precautions although nothing is broken. A node therefore reports
//! them separately from its other alarms, which scripts and older clients treat as faults.

use registry_ledger::{Layout, Topology};

use super::{Alarm, Code, messages};
use crate::raft::Replica;

/// Returns an alarm for each missing precaution.
pub(in crate::services) fn missing_precautions(replica: &Replica) -> Vec<Alarm> {
    let Replica::Member(consensus) = replica else { return Vec::new() };
    let directory = consensus.directory();
    // A node that has left the cluster no longer learns of overrides and archives.
    let is_member = consensus.serves().is_ok() && !directory.is_retired();
    let Some(topology) = directory.topology().filter(|_| is_member) else { return Vec::new() };
    let mut alarms = missing_overrides(&topology);
    if consensus.copies().archive_age().is_none() {
        alarms.push(Alarm::new(Code::NoArchive, messages::no_archive()));
    }
    alarms
}

/// Returns an alarm for the city that could not fail over. Only `dual-city` needs a failover.
fn missing_overrides(topology: &Topology) -> Vec<Alarm> {
    let recovery_city = &topology.recovery_city;
    let needs_override = |city: &&String| {
        topology.layout == Layout::DualCity
            && *city != recovery_city
            && !topology.overrides.iter().any(|issued| issued.city == **city)
    };
    let alarm = |city: &String| {
        let is_out = topology.one_city.as_ref().is_some_and(|one| one.city_out == *city);
        let text = match is_out {
            true => messages::no_override_while_out(city),
            false => messages::no_override(city, recovery_city),
        };
        Alarm::new(Code::NoOverride, text)
    };
    topology.seats.keys().filter(needs_override).map(alarm).collect()
}

#[cfg(test)]
mod tests {
    use registry_ledger::{Genesis, LedgerTime, Member, SealedOverride};

    use super::*;

    fn founded(layout: &str) -> Topology {
        let city =
            |name: &str, node_id| (name.to_owned(), vec![Member { node_id, storage_id: [0; 16] }]);
        let cities = vec![city("shanghai", 11), city("wuhan", 21)];
        Topology::founded(&Genesis { cluster_id: "test".into(), layout: layout.into(), cities })
    }

    #[test]
    fn only_the_city_without_the_right_to_recover_needs_an_override() {
        assert_eq!(missing_overrides(&founded("witnessed")), []);
        let mut topology = founded("dual-city");
        assert!(missing_overrides(&topology)[0].message.to_string().starts_with("wuhan has no"));
        let (city, issued_at) = ("wuhan".to_owned(), LedgerTime(1));
        topology.overrides.push(SealedOverride { city, secret_sha256: [0; 32], issued_at });
        assert_eq!(missing_overrides(&topology), []);
        topology.recovery_city = "wuhan".to_owned();
        assert!(missing_overrides(&topology)[0].message.to_string().starts_with("shanghai has no"));
    }
}
