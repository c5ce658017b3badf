//! Margin calls. Each new closing price is compared with the warning price of every open
//! pledge.

use super::{PledgeEvent, record};
use crate::base::types::{Date, InstrumentCode, LedgerTime, PledgeId, Price};
use crate::ledger::Ledger;
use crate::topics::pledge::state::PledgeState;

impl Ledger {
    /// Values all open pledges at a day's prices, and makes or ends margin calls accordingly.
    pub(crate) fn watch_pledges(&mut self, date: Date, closes: &[(InstrumentCode, Price)]) {
        let moved = |pledge: &&crate::topics::pledge::Pledge| {
            let close = closes.iter().find(|(code, _)| *code == pledge.instrument);
            close.is_some_and(|(_, close)| match pledge.state {
                PledgeState::Active => self.is_short_of_cover(pledge, *close),
                PledgeState::MarginCall => !self.is_short_of_cover(pledge, *close),
                PledgeState::Proposed
                | PledgeState::Accepted
                | PledgeState::Defaulted
                | PledgeState::Enforcing
                | PledgeState::Disposed
                | PledgeState::Released
                | PledgeState::Declined
                | PledgeState::Expired => false,
            })
        };
        let found: Vec<_> = self
            .pledge
            .pledges
            .open_pledges(None)
            .filter(moved)
            .map(|p| (p.id, p.instrument))
            .collect();
        for (id, instrument) in found {
            if let Some((_, close)) = closes.iter().find(|(code, _)| *code == instrument) {
                self.watch_pledge(id, *close, date);
            }
        }
    }

    /// Values a pledge that has just changed at the latest price, and makes or ends its margin call
    /// accordingly.
    pub(super) fn watch_pledge_now(&mut self, id: PledgeId) {
        let Some(pledge) = self.pledge(id) else { return self.report_missing(id) };
        if let Some((date, price)) = self.watched_price(&pledge) {
            self.watch_pledge(id, price, date);
        }
    }

    fn watch_pledge(&mut self, id: PledgeId, price: Price, date: Date) {
        let Some(watched) = self.pledge(id) else { return self.report_missing(id) };
        let pledge = watched.to_ref();
        match (watched.state, self.is_short_of_cover(&watched, price)) {
            (PledgeState::Active, true) => {
                let cure_ms = watched.terms.cure_period_ms;
                let cure_deadline = LedgerTime(self.now().0.saturating_add(cure_ms));
                self.change_pledge(id, |pledge| {
                    pledge.state = PledgeState::MarginCall;
                    pledge.cure_deadline = Some(cure_deadline);
                });
                self.record(
                    PledgeEvent::MarginCalled { pledge, price, date, cure_deadline },
                    Vec::new(),
                );
            }
            (PledgeState::MarginCall, false) => {
                self.change_pledge(id, |pledge| {
                    pledge.state = PledgeState::Active;
                    pledge.cure_deadline = None;
                });
                self.record(PledgeEvent::MarginCured { pledge, price, date }, Vec::new());
            }
            _ => {}
        }
    }

    /// Limits each margin call to a full cure period from now, after ledger time was set back. The
    /// pledge keeps its version, so a command that a party has prepared stays valid.
    pub(crate) fn redate_margin_calls(&mut self) {
        let now = self.now();
        let late = self.pledge.pledges.open_pledges(None).filter_map(|pledge| {
            let latest = LedgerTime(now.0.saturating_add(pledge.terms.cure_period_ms));
            (pledge.cure_deadline > Some(latest)).then_some((pledge.id, latest))
        });
        for (id, latest) in late.collect::<Vec<_>>() {
            self.change(record::Pledge(id), |pledge| pledge.cure_deadline = Some(latest));
        }
    }
}
