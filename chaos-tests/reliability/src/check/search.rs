//! An exhaustive search for an order in which the answers are true, which knows nothing of
//! the log's places: it checks the check that goes by them.
//!
//! Linearizability is a matter of each object (Herlihy and Wing, 1990), so the money of one
//! account can be looked at alone. Each step of the search puts one operation next that
//! began before any of the others had ended, and a set of operations that led nowhere is not
//! tried again (Wing and Gong, 1993; Lowe, 2017).

use std::collections::HashSet;
use std::time::Duration;

/// Something done to a sum of money, or a look at it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Step {
    pub(super) asked_at: Duration,
    pub(super) answered_at: Duration,
    /// 0 for a look.
    pub(super) added_fen: i64,
    /// As the answer says.
    pub(super) left_fen: i64,
}

/// The steps that the search has not put in order yet. Its size depends on the number of
/// concurrent clients, and not on the length of the history.
#[derive(Clone, Default, PartialEq, Eq, Hash)]
struct Frontier {
    /// The indexes of the steps that may come next, because they began before any unordered step
    /// had ended.
    candidates: Vec<usize>,
    /// The index of the first step that began too late to be a candidate.
    first_later: usize,
}

impl Frontier {
    /// Adds the steps that have become candidates. `steps` is sorted by the time of asking.
    fn advance(mut self, steps: &[Step]) -> Self {
        while let Some(step) = steps.get(self.first_later)
            && self.candidates.iter().all(|it| step.asked_at <= steps[*it].answered_at)
        {
            self.candidates.push(self.first_later);
            self.first_later += 1;
        }
        self
    }

    /// Returns the frontier after the step with the index `ordered` has been put next.
    fn after(&self, ordered: usize, steps: &[Step]) -> Self {
        let candidates = self.candidates.iter().copied().filter(|it| *it != ordered).collect();
        Self { candidates, ..*self }.advance(steps)
    }
}

/// Returns whether some order of all steps fits their answers and their times.
pub(super) fn is_linearizable(first_fen: i64, steps: &[Step]) -> bool {
    let mut steps = steps.to_vec();
    steps.sort_by_key(|step| step.asked_at);
    let mut visited = HashSet::new();
    let mut pending = vec![(Frontier::default().advance(&steps), first_fen)];
    while let Some((frontier, fen)) = pending.pop() {
        if frontier.candidates.is_empty() {
            return true;
        }
        let fits = |it: &usize| fen + steps[*it].added_fen == steps[*it].left_fen;
        let fitting: Vec<usize> = frontier.candidates.iter().copied().filter(fits).collect();
        // A read changes nothing, so putting it next never rules out an order of the other steps.
        let read = fitting.iter().find(|it| steps[**it].added_fen == 0);
        for next in read.map_or(&fitting[..], std::slice::from_ref) {
            let after = frontier.after(*next, &steps);
            // The balance depends on which steps are ordered, and not on their order.
            if visited.insert(after.clone()) {
                pending.push((after, steps[*next].left_fen));
            }
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use registry_chaos_tests::model::Rng;

    use super::*;

    fn step(asked: u64, answered: u64, added_fen: i64, left_fen: i64) -> Step {
        let at = Duration::from_millis;
        Step { asked_at: at(asked), answered_at: at(answered), added_fen, left_fen }
    }

    #[test]
    fn answers_that_some_order_explains_pass() {
        let overlapping = [step(0, 9, 5, 12), step(1, 8, 7, 7), step(2, 7, 0, 7), step(3, 9, 0, 0)];
        assert!(is_linearizable(0, &overlapping));
        assert!(is_linearizable(3, &[]));
    }

    #[test]
    fn a_stale_look_a_lost_and_a_doubled_credit_do_not() {
        let credit = step(0, 1, 5, 5);
        assert!(!is_linearizable(0, &[credit, step(2, 3, 0, 0)]), "stale");
        assert!(!is_linearizable(0, &[credit, step(2, 3, 5, 5)]), "lost");
        assert!(!is_linearizable(0, &[credit, step(2, 3, 0, 10)]), "doubled");
        assert!(is_linearizable(0, &[credit, step(1, 3, 0, 0)]), "at the same time");
    }

    /// Tries every order of the steps.
    fn some_permutation_fits(fen: i64, steps: &[Step]) -> bool {
        steps.is_empty()
            || steps.iter().enumerate().any(|(index, next)| {
                let rest = [&steps[..index], &steps[index + 1..]].concat();
                fen + next.added_fen == next.left_fen
                    && rest.iter().all(|other| next.asked_at <= other.answered_at)
                    && some_permutation_fits(next.left_fen, &rest)
            })
    }

    #[test]
    fn the_search_agrees_with_trying_every_order() {
        let mut rng = Rng::new(1);
        let mut verdict_counts = [0, 0];
        for _ in 0..5_000 {
            let mut fen = 0;
            let mut steps = Vec::new();
            for position in 0..6 {
                let added_fen = rng.below(3).cast_signed() - 1;
                fen += added_fen;
                // The times only roughly follow this order, so some histories have no valid order.
                let asked = position + rng.below(6);
                steps.push(step(asked, asked + rng.below(3), added_fen, fen));
            }
            let expected = some_permutation_fits(0, &steps);
            assert_eq!(is_linearizable(0, &steps), expected, "{steps:?}");
            verdict_counts[usize::from(expected)] += 1;
        }
        assert!(verdict_counts.iter().all(|count| *count > 500), "{verdict_counts:?}");
    }

    #[test]
    fn a_history_as_long_as_an_hour_of_faults_is_checked_to_its_end() {
        let deposit_and_read = |number: u64| {
            let (at, fen) = (number * 4, number.cast_signed());
            [step(at, at + 3, 1, fen + 1), step(at + 1, at + 2, 0, fen)]
        };
        let mut steps: Vec<Step> = (0..100_000).flat_map(deposit_and_read).collect();
        assert!(is_linearizable(0, &steps));
        steps.push(step(400_000, 400_001, 0, 99_999));
        assert!(!is_linearizable(0, &steps));
    }

    #[test]
    fn many_at_once_end_in_time() {
        let mut steps: Vec<Step> =
            (0..14).map(|it| step(it, 100 + it, 1, 14 - it.cast_signed())).collect();
        assert!(is_linearizable(0, &steps));
        steps.push(step(50, 60, 0, 99));
        assert!(!is_linearizable(0, &steps));
    }
}
