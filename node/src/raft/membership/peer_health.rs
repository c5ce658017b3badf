//! The health of the other members, derived from periodic hello requests.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use registry_ledger::Topology;
use tokio::time::Instant;

use super::link_quality::{CityLink, LinkProbes};

/// The latency to a peer is estimated as the fastest of this many recent round trips. A single
/// round trip may include connection setup or scheduling delay.
const RTT_SAMPLES: usize = 4;
/// A member counts as repeatedly unreachable after this many failed hello requests in a row. A
/// leader sends two requests per second.
const UNREACHABLE_ROUNDS: u32 = 10;
/// How long a member must fail to respond to count as unreachable for a long time. At least two
/// hello requests must have failed too. A follower sends a hello request every five seconds.
const LONG_UNREACHABLE_TIMEOUT: Duration = Duration::from_secs(4);

/// One peer's response to a hello request, which queries its identity and status.
pub(in crate::raft) struct Answer {
    pub(in crate::raft) node_id: u64,
    pub(in crate::raft) storage_id: Bytes,
    /// Whether the peer reports that it has lost acknowledged entries.
    pub(in crate::raft) is_fenced: bool,
    /// The round-trip time.
    pub(in crate::raft) took: Duration,
    /// Newest rules version that the peer supports.
    pub(in crate::raft) rules_known: u32,
    /// Whether the peer is stopping.
    pub(in crate::raft) stops: bool,
}

/// The health of each of the other members.
#[derive(Default)]
pub(in crate::raft) struct PeerHealth {
    known: Mutex<PeerStates>,
}

#[derive(Default)]
struct PeerStates {
    /// Voters that came back with a different data folder, so that their storage id differs from
    /// the recorded id.
    forgetful: BTreeSet<u64>,
    /// Members whose latest response said that they have lost acknowledged entries and are
    /// therefore fenced.
    fenced: BTreeSet<u64>,
    /// Members that did not respond to the latest hello request.
    unreachable: BTreeMap<u64, Unreachable>,
    took: BTreeMap<u64, VecDeque<Duration>>,
    link_probes: LinkProbes,
    /// Newest rules version that all peers support. `None` while any peer is unreachable.
    rules: Option<u32>,
    /// Members that announced a clean stop, and when this node learned of it.
    stopped: BTreeMap<u64, Instant>,
}

#[derive(Clone, Copy)]
struct Unreachable {
    /// Number of consecutive requests to the peer that failed.
    times: u32,
    since: Instant,
}

impl PeerHealth {
    /// Records one round of hello requests, which were sent to `asked` at time `at`.
    pub(in crate::raft) fn asked(
        &self,
        (asked, at): (&BTreeSet<u64>, Instant),
        answers: &[Answer],
        recorded: &Topology,
    ) {
        let mut known = self.known.lock();
        let answered: BTreeSet<u64> = answers.iter().map(|answer| answer.node_id).collect();
        let unanswered = |id: &u64| match known.unreachable.get(id) {
            Some(before) => Unreachable { times: before.times.saturating_add(1), ..*before },
            None => Unreachable { times: 1, since: at },
        };
        let unreachable = asked.difference(&answered).map(|id| (*id, unanswered(id))).collect();
        known.unreachable = unreachable;
        let took = |id: u64| answers.iter().find(|of| of.node_id == id).map(|of| of.took);
        known.link_probes.record(asked.iter().map(|id| (*id, took(*id))), recorded);
        known.forgetful.retain(|id| asked.contains(id));
        known.fenced.retain(|id| asked.contains(id));
        known.took.retain(|id, _| asked.contains(id));
        known.stopped.retain(|id, _| asked.contains(id));
        let rules = answers.iter().map(|answer| answer.rules_known).min().unwrap_or(u32::MAX);
        known.rules = known.unreachable.is_empty().then_some(rules);
        for Answer { node_id, storage_id, is_fenced, took, stops, .. } in answers {
            match *is_fenced {
                true => known.fenced.insert(*node_id),
                false => known.fenced.remove(node_id),
            };
            // A stopping node keeps responding for a while. It therefore counts as running again
            // only if it responds to a request that was sent after it announced its stop.
            if *stops {
                known.stopped.entry(*node_id).or_insert(at);
            } else if known.stopped.get(node_id).is_some_and(|told| *told < at) {
                known.stopped.remove(node_id);
            }
            let recorded = recorded.members.get(node_id);
            // `forgetful` lists the nodes that came back with a different data folder. A node
            // leaves this list only when it responds with its original storage id, not when it
            // becomes unreachable.
            match recorded.is_none_or(|member| storage_id[..] == member.storage_id[..]) {
                true => known.forgetful.remove(node_id),
                false => known.forgetful.insert(*node_id),
            };
            let earlier = known.took.entry(*node_id).or_default();
            earlier.push_back(*took);
            if earlier.len() > RTT_SAMPLES {
                earlier.pop_front();
            }
        }
    }

    /// Returns the voters that are rejected because they came back with a different data folder.
    pub(in crate::raft) fn forgetful(&self) -> Vec<u64> {
        self.known.lock().forgetful.iter().copied().collect()
    }

    /// Returns the newest rules version that all peers support, or `None` while any peer is
    /// unreachable.
    pub(in crate::raft) fn rules_known(&self) -> Option<u32> {
        self.known.lock().rules
    }

    /// Returns the members that report themselves as fenced.
    pub(in crate::raft) fn fenced(&self) -> Vec<u64> {
        self.known.lock().fenced.iter().copied().collect()
    }

    /// Returns the members that did not respond to the latest hello request.
    pub(in crate::raft) fn unreachable(&self) -> Vec<u64> {
        self.known.lock().unreachable.keys().copied().collect()
    }

    /// Returns the members that did not respond in `UNREACHABLE_ROUNDS` consecutive rounds of hello
    /// requests.
    pub(in crate::raft) fn repeatedly_unreachable(&self) -> Vec<u64> {
        let known = self.known.lock();
        let repeatedly = known.unreachable.iter().filter(|(_, it)| it.times >= UNREACHABLE_ROUNDS);
        repeatedly.map(|(id, _)| *id).collect()
    }

    /// Returns the members that have been unreachable for `LONG_UNREACHABLE_TIMEOUT`, however often
    /// they were polled.
    pub(in crate::raft) fn long_unreachable(&self) -> Vec<u64> {
        let known = self.known.lock();
        let is_long =
            |it: &Unreachable| it.times > 1 && it.since.elapsed() >= LONG_UNREACHABLE_TIMEOUT;
        let long = known.unreachable.iter().filter(|(_, it)| is_long(it));
        long.map(|(id, _)| *id).collect()
    }

    /// Records that a member announced a clean stop.
    pub(in crate::raft) fn stops(&self, node_id: u64) {
        self.known.lock().stopped.insert(node_id, Instant::now());
    }

    /// Records that a member has restarted after a clean stop. From then on, it counts as failed if
    /// it is unreachable.
    pub(in crate::raft) fn has_started(&self, node_id: u64) {
        self.known.lock().stopped.remove(&node_id);
    }

    /// Returns the members that announced a clean stop and have not responded since.
    pub(in crate::raft) fn stopped(&self) -> Vec<u64> {
        self.known.lock().stopped.keys().copied().collect()
    }

    /// Returns a member's fastest recent round trip. Returns `None` if the member is unreachable,
    /// or has not responded often enough yet.
    pub(in crate::raft) fn round_trip(&self, node_id: u64) -> Option<Duration> {
        let known = self.known.lock();
        let took = known.took.get(&node_id).filter(|took| took.len() == RTT_SAMPLES)?;
        took.iter().min().copied().filter(|_| !known.unreachable.contains_key(&node_id))
    }

    /// Returns the quality of the links from `own_city` to the other cities.
    pub(super) fn city_links(&self, own_city: &str, heartbeat_interval: Duration) -> Vec<CityLink> {
        self.known.lock().link_probes.links(own_city, heartbeat_interval)
    }

    /// Returns the members whose fastest recent round trip took at least `limit`, each with the
    /// time of that round trip.
    pub(in crate::raft) fn beyond(&self, limit: Duration) -> Vec<(u64, Duration)> {
        let known = self.known.lock();
        let quickest = known.took.iter().filter(|(_, took)| took.len() == RTT_SAMPLES);
        let quickest = quickest.filter_map(|(id, took)| Some((*id, *took.iter().min()?)));
        quickest.filter(|(_, took)| *took >= limit).collect()
    }
}

#[cfg(test)]
mod tests {
    use registry_ledger::{Genesis, Member};

    use super::*;

    fn recorded() -> Topology {
        let members = |ids: &[u64]| {
            ids.iter().map(|id| Member { node_id: *id, storage_id: [*id as u8; 16] }).collect()
        };
        Topology::founded(&Genesis {
            cluster_id: "test".to_owned(),
            layout: "single-city".to_owned(),
            cities: vec![("wuhan".to_owned(), members(&[21, 22, 23]))],
        })
    }

    fn answer(node_id: u64, folder: u64, took_ms: u64) -> Answer {
        let storage_id = Bytes::from(vec![folder as u8; 16]);
        let took = Duration::from_millis(took_ms);
        Answer { node_id, storage_id, is_fenced: false, took, rules_known: 5, stops: false }
    }

    #[test]
    fn rules_are_known_to_all_only_while_all_answer() {
        let (health, asked) = (PeerHealth::default(), BTreeSet::from([22, 23]));
        assert_eq!(health.rules_known(), None, "nobody was asked");
        let earlier = Answer { rules_known: 4, ..answer(22, 22, 1) };
        health.asked((&asked, Instant::now()), &[earlier, answer(23, 23, 1)], &recorded());
        assert_eq!(health.rules_known(), Some(4));
        health.asked((&asked, Instant::now()), &[answer(23, 23, 1)], &recorded());
        assert_eq!(health.rules_known(), None, "the unreachable one may have an earlier program");
        health.asked(
            (&asked, Instant::now()),
            &[answer(22, 22, 1), answer(23, 23, 1)],
            &recorded(),
        );
        assert_eq!(health.rules_known(), Some(5));
    }

    #[test]
    fn another_folder_is_noted_until_the_node_answers_from_the_recorded_one() {
        let (health, asked) = (PeerHealth::default(), BTreeSet::from([22, 23]));
        health.asked(
            (&asked, Instant::now()),
            &[answer(22, 99, 1), answer(23, 23, 1)],
            &recorded(),
        );
        assert_eq!((health.forgetful(), health.unreachable()), (vec![22], Vec::<u64>::new()));
        health.asked((&asked, Instant::now()), &[answer(23, 23, 1)], &recorded());
        assert_eq!((health.forgetful(), health.unreachable()), (vec![22], vec![22]));
        health.asked((&asked, Instant::now()), &[answer(22, 22, 1)], &recorded());
        assert_eq!((health.forgetful(), health.unreachable()), (Vec::<u64>::new(), vec![23]));
        health.asked((&asked, Instant::now()), &[answer(22, 99, 1)], &recorded());
        health.asked((&BTreeSet::from([23]), Instant::now()), &[], &recorded());
        assert!(health.forgetful().is_empty(), "it takes part no more");
    }

    #[test]
    fn a_fenced_node_is_noted_also_while_it_is_unreachable() {
        let (health, asked) = (PeerHealth::default(), BTreeSet::from([22, 23]));
        let fenced = Answer { is_fenced: true, ..answer(22, 22, 1) };
        health.asked((&asked, Instant::now()), &[fenced, answer(23, 23, 1)], &recorded());
        health.asked((&asked, Instant::now()), &[answer(23, 23, 1)], &recorded());
        assert_eq!(health.fenced(), [22]);
        // The fenced node was replaced.
        health.asked((&BTreeSet::from([23]), Instant::now()), &[answer(23, 23, 1)], &recorded());
        assert!(health.fenced().is_empty());
    }

    #[test]
    fn who_is_repeatedly_unreachable_is_so_until_the_next_answer() {
        let (health, asked) = (PeerHealth::default(), BTreeSet::from([22, 23]));
        for _ in 1..UNREACHABLE_ROUNDS {
            health.asked((&asked, Instant::now()), &[answer(23, 23, 1)], &recorded());
        }
        assert_eq!((health.unreachable(), health.repeatedly_unreachable()), (vec![22], vec![]));
        health.asked((&asked, Instant::now()), &[answer(23, 23, 1)], &recorded());
        assert_eq!(health.repeatedly_unreachable(), [22]);
        health.asked((&asked, Instant::now()), &[answer(22, 22, 1)], &recorded());
        assert_eq!((health.unreachable(), health.repeatedly_unreachable()), (vec![23], vec![]));
    }

    #[tokio::test(start_paused = true)]
    async fn who_is_asked_rarely_is_long_unreachable_after_as_long() {
        let (health, asked) = (PeerHealth::default(), BTreeSet::from([22]));
        let look = || health.asked((&asked, Instant::now()), &[], &recorded());
        look();
        tokio::time::advance(Duration::from_secs(5)).await;
        assert!(health.long_unreachable().is_empty(), "once is chance");
        look();
        assert_eq!(health.long_unreachable(), [22]);
        assert!(health.repeatedly_unreachable().is_empty());
        health.asked((&asked, Instant::now()), &[answer(22, 22, 1)], &recorded());
        assert!(health.long_unreachable().is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn who_was_told_to_stop_is_known_until_it_is_back() {
        let (health, asked) = (PeerHealth::default(), BTreeSet::from([22, 23]));
        let second = Duration::from_secs(1);
        let stopping = || Answer { stops: true, ..answer(22, 22, 1) };
        health.asked((&asked, Instant::now()), &[stopping(), answer(23, 23, 1)], &recorded());
        health.has_started(22);
        assert!(health.stopped().is_empty(), "it died before it was asked");
        health.stops(22);
        assert_eq!(health.stopped(), [22]);
        tokio::time::advance(second).await;
        // A node that has announced its stop still counts as stopped if it responds late to an
        // earlier request.
        let asked_at = Instant::now();
        tokio::time::advance(second).await;
        health.stops(22);
        health.asked((&asked, asked_at), &[answer(22, 22, 1)], &recorded());
        health.asked((&asked, Instant::now()), &[], &recorded());
        assert_eq!(health.stopped(), [22]);
        tokio::time::advance(second).await;
        health.asked((&asked, Instant::now()), &[answer(22, 22, 1)], &recorded());
        assert!(health.stopped().is_empty());
    }

    #[test]
    fn a_distance_is_judged_by_the_quickest_of_the_last_answers() {
        let (health, asked) = (PeerHealth::default(), BTreeSet::from([22]));
        let limit = Duration::from_millis(200);
        let answers = |times_ms: &[u64]| {
            for took_ms in times_ms {
                health.asked((&asked, Instant::now()), &[answer(22, 22, *took_ms)], &recorded());
            }
            health.beyond(limit)
        };
        assert_eq!(answers(&[900, 300, 250]), [], "too few to tell");
        assert_eq!(answers(&[200]), [(22, limit)]);
        assert_eq!(answers(&[199]), []);
        assert_eq!(answers(&[900, 900, 900]), []);
        assert_eq!(answers(&[201]), [(22, Duration::from_millis(201))]);
    }
}
