//! A short-lived response cache with a size limit. It bounds the rate of reads at the nodes,
//! regardless of the number of clients.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

pub(super) const CACHE_TTL: Duration = Duration::from_secs(5);
/// The maximum number of cached responses. It also limits how many reads reach the nodes in each
/// `CACHE_TTL`.
const MAX_CACHED_RESPONSES: usize = 100;

pub(crate) struct ResponseCache<T> {
    answers: Mutex<BTreeMap<String, (Instant, T)>>,
}

impl<T: Clone> ResponseCache<T> {
    pub(crate) fn new() -> Self {
        Self { answers: Mutex::default() }
    }

    /// Returns the cached response for a URL, or else calls `read` and caches its result. Returns
    /// `None` if the cache is full.
    ///
    /// The few URLs without parameters are cached even then, so that a client that requests many
    /// other URLs cannot block access to the latest report.
    pub(crate) fn answer(
        &self,
        address: &str,
        now: Instant,
        read: impl FnOnce() -> T,
    ) -> Option<T> {
        let mut answers = self.answers.lock().unwrap_or_else(PoisonError::into_inner);
        answers.retain(|_, (asked_at, _)| now.duration_since(*asked_at) < CACHE_TTL);
        if answers.len() >= MAX_CACHED_RESPONSES
            && address.contains('?')
            && !answers.contains_key(address)
        {
            return None;
        }
        Some(answers.entry(address.to_owned()).or_insert_with(|| (now, read())).1.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_is_read_once_while_it_is_kept() {
        let (kept, now) = (ResponseCache::new(), Instant::now());
        assert_eq!(kept.answer("/a", now, || 1), Some(1));
        assert_eq!(kept.answer("/a", now + CACHE_TTL / 2, || 2), Some(1));
        assert_eq!(kept.answer("/a", now + CACHE_TTL, || 3), Some(3));
    }

    #[test]
    fn ever_new_questions_are_turned_away_and_hinder_no_plain_one() {
        let (kept, now) = (ResponseCache::new(), Instant::now());
        let ask = |after: usize, at| kept.answer(&format!("/a?after={after}"), at, || after);
        assert_eq!(
            (0..3 * MAX_CACHED_RESPONSES).filter_map(|after| ask(after, now)).count(),
            MAX_CACHED_RESPONSES
        );
        assert_eq!(ask(7, now), Some(7));
        assert_eq!(kept.answer("/a", now, || 1), Some(1));
        assert_eq!(ask(MAX_CACHED_RESPONSES, now + CACHE_TTL), Some(MAX_CACHED_RESPONSES));
    }
}
