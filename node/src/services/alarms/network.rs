//! Alarms about faults that come and go: repeated outages, and a bad link between the cities.

use super::{Alarm, Code, messages};
use crate::raft::{CityLink, Consensus};

pub(super) fn of(consensus: &Consensus) -> Vec<Alarm> {
    let mut alarms = Vec::new();
    let outages = consensus.outages().recent();
    if outages.are_frequent() {
        let (seconds, count) = (outages.total.as_secs(), outages.count);
        alarms.push(Alarm::new(
            Code::WritesInterrupted,
            messages::writes_interrupted(seconds, count),
        ));
    }
    for link in consensus.city_links().into_iter().filter(CityLink::is_degraded) {
        let CityLink { city, late_percent, .. } = link;
        alarms.push(Alarm::new(Code::LinkDegraded, messages::link_degraded(city, late_percent)));
    }
    alarms
}
