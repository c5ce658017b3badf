//! The samples that a probe recorded, and their analysis.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use futures::StreamExt as _;
use registry_client::{ClientError, RegistryClient};
use registry_wording::text;

use super::{ProbeAccount, Sample, Stalls, deposit};

/// The amount of each probe deposit.
pub(super) const AMOUNT_YUAN: &str = "0.01";
/// Number of writes that are retried concurrently.
const CALLERS: usize = 32;
/// Call timeout for each retried write.
const RECHECK_TIMEOUT: Duration = Duration::from_secs(30);

/// The samples that a probe recorded.
#[derive(Clone, Debug)]
pub struct ProbeLog {
    /// The probe's name, which is part of each request id.
    pub name: String,
    /// The account that the probe wrote to.
    pub account: ProbeAccount,
    /// When the probe started.
    pub began: Instant,
    /// When the probe stopped.
    pub ended: Instant,
    /// The probe's writes. A write's index in this list is the number in its request id.
    pub writes: Vec<Sample>,
    /// The probe's linearizable reads.
    pub reads: Vec<Sample>,
}

/// Result of checking that no acknowledged write was lost.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Presence {
    /// Number of acknowledged writes that were retried.
    pub asked: usize,
    /// A description of each write whose retry got a different response.
    pub lost: Vec<String>,
    /// Log indexes at which the lost writes had been acknowledged.
    pub lost_positions: BTreeSet<u64>,
}

pub(super) fn request_id(name: &str, number: usize) -> String {
    format!("{name}-{number}")
}

impl ProbeLog {
    /// Returns the number of acknowledged writes.
    #[must_use]
    pub fn acknowledged(&self) -> usize {
        self.writes.iter().filter(|sample| sample.outcome.is_ok()).count()
    }

    /// Returns the errors of all failed writes and reads.
    #[must_use]
    pub fn failures(&self) -> Vec<&str> {
        let all = self.writes.iter().chain(&self.reads);
        all.filter_map(|sample| sample.outcome.as_ref().err().map(String::as_str)).collect()
    }

    /// Returns the longest interval of the whole run without an acknowledged write.
    #[must_use]
    pub fn longest_write_gap(&self) -> Duration {
        longest_gap(&self.writes, self.began, self.ended)
    }

    /// Returns the longest interval of the whole run without a successful read.
    #[must_use]
    pub fn longest_read_gap(&self) -> Duration {
        longest_gap(&self.reads, self.began, self.ended)
    }

    /// Returns the longest interval between `from` and `until` without a successful write, or
    /// without a successful read.
    #[must_use]
    pub fn longest_gap_within(&self, from: Instant, until: Instant) -> Duration {
        longest_gap(&self.writes, from, until).max(longest_gap(&self.reads, from, until))
    }

    /// Returns the longest interruption between `from` and `until` that the registry caused. Time
    /// during which the probe's own machine was stalled is subtracted.
    #[must_use]
    pub fn interruption_within(&self, from: Instant, until: Instant, stalls: &Stalls) -> Duration {
        let all = [&self.writes, &self.reads].into_iter();
        let own = all.flat_map(|samples| gaps(samples, from, until)).map(|(from, until)| {
            until.saturating_duration_since(from).saturating_sub(stalls.within(from, until))
        });
        own.max().unwrap_or_default()
    }

    /// Returns the longest interruption between `from` and `until` during which the probe's machine
    /// was running normally.
    ///
    /// An interruption is ignored if the machine was stalled for at least 10% of it. Such a stall
    /// can itself trigger a leader election, so the interruption says nothing about the registry.
    #[must_use]
    pub fn undisturbed_gap_within(
        &self,
        from: Instant,
        until: Instant,
        stalls: &Stalls,
    ) -> Duration {
        let all = [&self.writes, &self.reads].into_iter();
        let lengths = all.flat_map(|samples| gaps(samples, from, until)).filter_map(|gap| {
            let length = gap.1.saturating_duration_since(gap.0);
            (stalls.within(gap.0, gap.1) < length / 10).then_some(length)
        });
        lengths.max().unwrap_or_default()
    }

    /// Returns the start and end of every interval of at least `least` without an acknowledged
    /// write.
    #[must_use]
    pub fn write_gaps(&self, least: Duration) -> Vec<(Instant, Instant)> {
        let gaps = gaps(&self.writes, self.began, self.ended).into_iter();
        gaps.filter(|(from, until)| until.saturating_duration_since(*from) >= least).collect()
    }

    /// Retries every acknowledged write with its original request id, and checks that it gets the
    /// same response with the same log index.
    ///
    /// # Errors
    /// Fails if a retry ends with an error other than a rejection, because that write then cannot
    /// be checked.
    pub async fn presence(&self, registry: &RegistryClient) -> Result<Presence, ClientError> {
        let registry = &registry.with_timeout(RECHECK_TIMEOUT);
        let acknowledged = self.writes.iter().enumerate().filter_map(|(number, sample)| {
            sample.outcome.as_ref().ok().map(|position| (number, *position))
        });
        let mut asked = futures::stream::iter(acknowledged)
            .map(async |(number, position)| {
                let id = request_id(&self.name, number);
                let again = deposit(registry, id.clone(), self.account, AMOUNT_YUAN).await;
                (id, position, again)
            })
            .buffer_unordered(CALLERS);
        let mut presence = Presence::default();
        while let Some((id, position, again)) = asked.next().await {
            presence.asked += 1;
            let found = match again {
                Ok(again) if again == position => continue,
                Ok(again) => text!("is now at log index {again}"),
                Err(ClientError::Rejected(rejected)) => text!("is now rejected: {rejected}"),
                Err(other) => return Err(other),
            };
            presence.lost_positions.insert(position);
            presence.lost.push(text!("write {id}, acknowledged at log index {position}, {found}"));
        }
        Ok(presence)
    }
}

fn longest_gap(samples: &[Sample], from: Instant, until: Instant) -> Duration {
    let gaps = gaps(samples, from, until).into_iter();
    let lengths = gaps.map(|(from, until)| until.saturating_duration_since(from));
    lengths.max().unwrap_or_default()
}

/// Returns the intervals between consecutive successful responses. The first starts at `from`, and
/// the last ends at `until`.
fn gaps(samples: &[Sample], from: Instant, until: Instant) -> Vec<(Instant, Instant)> {
    let answered = samples.iter().filter(|sample| sample.outcome.is_ok()).map(|of| of.ended);
    let within = answered.filter(|at| (from..until).contains(at));
    let mut last = from;
    within.chain([until]).map(|at| (std::mem::replace(&mut last, at), at)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_gap_is_counted_within_the_window_and_failures_do_not_end_it() {
        let start = Instant::now();
        let at = |ms| start + Duration::from_millis(ms);
        let sample = |ms, ok: bool| Sample {
            began: at(ms),
            ended: at(ms),
            outcome: if ok { Ok(ms) } else { Err("no".to_owned()) },
        };
        let samples = [
            sample(10, true),
            sample(20, true),
            sample(50, false),
            sample(90, true),
            sample(95, true),
        ];
        assert_eq!(longest_gap(&samples, start, at(100)), Duration::from_millis(70));
        assert_eq!(longest_gap(&samples, at(40), at(100)), Duration::from_millis(50));
        assert_eq!(longest_gap(&samples, at(40), at(80)), Duration::from_millis(40));
        assert_eq!(longest_gap(&[], at(1), at(3)), Duration::from_millis(2));
        let log = ProbeLog {
            name: String::new(),
            account: ProbeAccount { account_id: 1, bank_id: 102 },
            began: start,
            ended: at(130),
            writes: samples.to_vec(),
            reads: vec![],
        };
        let notable = log.write_gaps(Duration::from_millis(35));
        assert_eq!(notable, [(at(20), at(90)), (at(95), at(130))]);
        assert_eq!(log.longest_gap_within(start, at(130)), Duration::from_millis(130), "no reads");

        let log = ProbeLog { reads: log.writes.clone(), ..log };
        let own = |times: &[(u64, u64)]| {
            let stalls = times.iter().map(|(from, until)| (at(*from), at(*until)));
            log.interruption_within(start, at(130), &Stalls::joined(stalls.collect())).as_millis()
        };
        assert_eq!((own(&[]), own(&[(30, 55)]), own(&[(30, 85)])), (70, 45, 35));
        assert_eq!(own(&[(0, 200)]), 0);
        let undisturbed = |from, until| {
            let stalls = Stalls::joined(vec![(at(from), at(until))]);
            log.undisturbed_gap_within(start, at(130), &stalls).as_millis()
        };
        assert_eq!((undisturbed(30, 36), undisturbed(30, 37), undisturbed(0, 200)), (70, 35, 0));
    }
}
