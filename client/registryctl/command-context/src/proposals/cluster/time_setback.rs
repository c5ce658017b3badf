//! The effects of setting ledger time back.

use registry_client::proto::{ListProposalsRequest, TimeSetback};
use registry_presentation::sentence;
use registry_presentation::words::moment;
use registry_support::clock::now_ms;

use super::Lookup;
use crate::proposals::display::Effects;

const MINUTE_MS: i64 = 60_000;
const HOUR_MS: i64 = 60 * MINUTE_MS;
/// The ledger keeps a request's response for this long.
const RESPONSES_KEPT_MS: i64 = 30 * 24 * HOUR_MS;

impl Lookup {
    pub(super) async fn time_setback(&self, order: &TimeSetback) -> Effects {
        let any_read = ListProposalsRequest { page_size: 1, ..Default::default() };
        let stamp = self.reads.list_proposals(any_read).await?.stamp.unwrap_or_default();
        Ok(describe(order.now_ms, stamp.ledger_time_ms, now_ms()))
    }
}

fn describe(stated_ms: i64, ledger_ms: i64, own_clock_ms: i64) -> Vec<String> {
    let (ledger, deadline_ms) = (moment(ledger_ms), stated_ms.saturating_add(HOUR_MS));
    if ledger_ms.saturating_sub(stated_ms) <= MINUTE_MS {
        return vec![sentence!(
            "Ledger time is {ledger}, which is not ahead of the stated time. The approval would \
             be refused, so withdraw this proposal."
        )];
    }
    let deadline = moment(deadline_ms);
    let mut effects = vec![sentence!(
        "Ledger time is {ledger}. It goes back to the time of the approval, which is possible \
         only until {deadline}."
    )];
    if !(stated_ms.saturating_sub(5 * MINUTE_MS)..=deadline_ms).contains(&own_clock_ms) {
        let own = moment(own_clock_ms);
        effects.push(sentence!(
            "This computer's clock shows {own}. If that is correct, the approval would be \
             refused, so withdraw this proposal and state the current time."
        ));
    }
    let forgotten = moment(ledger_ms.saturating_sub(RESPONSES_KEPT_MS).min(stated_ms));
    effects.extend([
        "Compare the stated time with an independent clock before you approve.".to_owned(),
        "Every booking stays. Offers that have expired and defaults that were declared are not \
         undone."
            .to_owned(),
        sentence!(
            "A request from before {forgotten} must not be retried, even after the setback. The \
             registry may have forgotten its request id, and would then book it twice."
        ),
    ]);
    effects
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW_MS: i64 = 1_797_400_000_000;
    const DAY_MS: i64 = 24 * HOUR_MS;

    fn text(stated_ms: i64, ledger_ms: i64) -> String {
        describe(stated_ms, ledger_ms, NOW_MS).join(" ")
    }

    #[test]
    fn the_maker_learns_that_the_approval_would_be_refused() {
        assert!(!text(NOW_MS, NOW_MS + DAY_MS).contains("would be refused"));
        assert!(text(NOW_MS, NOW_MS).contains("not ahead of the stated time"));
        for stated_ms in [NOW_MS - 2 * HOUR_MS, NOW_MS + HOUR_MS] {
            assert!(text(stated_ms, NOW_MS + DAY_MS).contains("state the current time"));
        }
    }

    #[test]
    fn the_warning_about_retries_covers_every_request_that_may_be_forgotten() {
        let before = |time_ms| format!("from before {} must not be retried", moment(time_ms));
        assert!(text(NOW_MS, NOW_MS + 10 * DAY_MS).contains(&before(NOW_MS - 20 * DAY_MS)));
        assert!(text(NOW_MS, NOW_MS + 47 * DAY_MS).contains(&before(NOW_MS)));
    }
}
