//! What is wrong with links: they are cut, slow, narrow, or hold everything back.

use std::net::IpAddr;
use std::time::Duration;

use turmoil::{Protocol, Segment, Sim};

use super::{Fault, HELD_IN_TURN, Nemesis};
use crate::simulation::DISTANCE;
use crate::simulation::plan::PEER_PORT;

/// What one packet holds where large ones are lost. Heartbeats, votes and questions pass;
/// entries with a few trades do not.
const LARGEST_PACKET: usize = 1_400;
/// Answers that were on their way when the first large packet was lost come within it.
const ON_THEIR_WAY: Duration = Duration::from_millis(100);
/// Links are held, and let go, one after the other within this.
const IN_TURN_MS: u64 = 400;
/// For how long all of them are held, at least and at most.
const ALL_HELD_MS: (u64, u64) = (1_000, 3_500);

impl Nemesis {
    pub(super) fn address(&self, node: usize) -> IpAddr {
        self.machines[node].node.address
    }

    /// Breaks the links of a fault, or makes them whole.
    pub(super) fn link(&self, sim: &Sim<'_>, fault: &Fault, whole: bool) {
        let pairs = |one: &[usize], other: &[usize]| -> Vec<_> {
            let all = one.iter().flat_map(|a| other.iter().map(move |b| (*a, *b)));
            all.map(|(a, b)| (self.address(a), self.address(b))).collect()
        };
        let hold = |links: Vec<(IpAddr, IpAddr)>| {
            for (a, b) in links {
                if whole { sim.release(a, b) } else { sim.hold(a, b) }
            }
        };
        match fault {
            Fault::Parted(one, other) => {
                for (a, b) in pairs(one, other) {
                    if whole { sim.repair(a, b) } else { sim.partition(a, b) }
                }
            }
            Fault::Deaf(from, to) => {
                for (a, b) in pairs(from, to) {
                    if whole { sim.repair_oneway(a, b) } else { sim.partition_oneway(a, b) }
                }
            }
            Fault::Distant(one, other) => {
                let between = if self.city_of(*one) == self.city_of(*other) {
                    Duration::from_micros(500)
                } else {
                    DISTANCE
                };
                let latency = if whole { between } else { Duration::from_millis(150) };
                for (a, b) in pairs(&[*one], &[*other]) {
                    sim.set_link_latency(a, b, latency);
                }
            }
            Fault::HeldBack(node) | Fault::Narrow(node) => {
                hold(pairs(&[*node], &self.others(*node)));
            }
            Fault::HeldLink(one, other) => hold(pairs(&[*one], &[*other])),
            Fault::Down(_)
            | Fault::SlowDisk(_)
            | Fault::Clocks(_)
            | Fault::Slew(..)
            | Fault::Ledgers(_) => {}
        }
    }

    /// Cuts or repairs the links from a city's nodes and people to the nodes elsewhere.
    pub(super) fn connect_city(&self, sim: &Sim<'_>, city: &str, is_whole: bool) {
        let (own, others) = self.city(city);
        let people = sim.lookup(format!("people-{city}"));
        for other in others.iter().map(|node| self.address(*node)) {
            if is_whole { sim.repair(people, other) } else { sim.partition(people, other) }
        }
        self.link(sim, &Fault::Parted(own, others), is_whole);
    }

    /// The links between two nodes and all others are held one after the other, and let go
    /// in another order. The two stand in different cities, where there are two, and hear
    /// each other all the time: the one that leads does not know that it is cut off.
    pub(super) fn hold_in_turn(&mut self, one: usize, now: Duration) {
        let (of_city, elsewhere) = self.city(self.city_of(one));
        let mut beside = if elsewhere.is_empty() { of_city } else { elsewhere };
        beside.retain(|node| *node != one);
        let Some(beside) = self.rng.pick(&beside).copied() else { return };
        self.count(HELD_IN_TURN);
        let (shortest, longest) = ALL_HELD_MS;
        let lasts_ms = IN_TURN_MS + shortest + self.rng.below(longest - shortest);
        for other in self.others(one).into_iter().filter(|node| *node != beside) {
            for end in [one, beside] {
                let begins_at = now + Duration::from_millis(self.rng.below(IN_TURN_MS));
                let ends_at = now + Duration::from_millis(lasts_ms + self.rng.below(IN_TURN_MS));
                self.to_come.push((begins_at, ends_at, Fault::HeldLink(end, other)));
            }
        }
    }

    /// The node around which large packets are lost.
    fn narrow(&self) -> Option<usize> {
        self.under_way.iter().find_map(|(_, fault)| match fault {
            Fault::Narrow(node) => Some(*node),
            _ => None,
        })
    }

    /// Lets small packets pass where large ones are lost. Those are sent again, and come
    /// through once the fault is over; what follows one in its connection waits for it.
    pub(super) fn let_small_pass(&mut self, sim: &Sim<'_>, now: Duration) {
        let Some(node) = self.narrow() else { return };
        let own = self.address(node);
        let others: Vec<IpAddr> =
            self.others(node).into_iter().map(|it| self.address(it)).collect();
        let mut lost = 0;
        sim.links(|links| {
            for link in links {
                let (one, other) = link.pair();
                let far = if one == own { other } else { one };
                if ![one, other].contains(&own) || !others.contains(&far) {
                    continue;
                }
                for packet in link {
                    let (_, to) = packet.pair();
                    let is_large = matches!(
                        packet.protocol(),
                        Protocol::Tcp(Segment::Data(_, bytes)) if bytes.len() > LARGEST_PACKET
                    );
                    if !is_large {
                        packet.deliver();
                    } else if to.port() == PEER_PORT && to.ip() == far {
                        lost += 1;
                    }
                }
            }
        });
        if lost > self.lost_packets {
            self.lost_at = Some(now);
        }
        self.lost_packets = lost;
    }

    /// Returns whether a fault continues beyond its planned end. A leader that loses its large
    /// packets cannot commit, so that fault lasts until another leader has committed a write.
    ///
    /// The fault ends as planned if damaged logs leave no quorum without that leader, because their
    /// refill may need entries that only the leader has.
    pub(super) fn goes_on(&self, fault: &Fault) -> bool {
        let Fault::Narrow(leader) = fault else { return false };
        if self.intact_majorities_without(*leader).contains(&false) {
            return false;
        }
        let done_at = self.history.last_done_at();
        self.history.is_awaited() && self.lost_at.is_some_and(|at| done_at <= at + ON_THEIR_WAY)
    }

    /// Whether large packets are lost somewhere.
    pub(super) fn is_narrow(&self) -> bool {
        self.narrow().is_some()
    }
}
