//! Remembers the sales of collateral, and audits the restoration of a pledge after a reversed sale.

use super::prices::margin;
use super::{Pledges, RUNNING, Stage, check_not_stayed, holds, must_post};
use crate::books::Books;
use crate::cluster::NO_MODES;
use crate::controls::awaited::{Awaited, amount_of_consequence};
use crate::finding::{CheckResult, label, same};
use crate::journal::code::{Date, PositionPart};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::journal::terms::PledgeParties;
use crate::state::stored_books::kept;

#[derive(Debug, Clone, Copy)]
pub(crate) struct Sale {
    parties: PledgeParties,
    /// The collateral that was sold, plus the rest that the sale released.
    tonnes: i64,
    /// The part of the price that paid the claim.
    pub(crate) share_fen: i64,
    /// The insurer that received the share instead of the pledgee.
    pub(crate) insurer: Option<u64>,
}

kept!(Sale: parties, tonnes, share_fen, insurer);

impl Sale {
    /// Returns the event that must follow the sale's reversal.
    pub(crate) fn restoration(self) -> Awaited {
        let Self { parties, tonnes, share_fen: fen, .. } = self;
        Awaited::consequence(EventKind::PledgeRestored { parties, tonnes, fen }, tonnes)
    }
}

impl Pledges {
    pub(crate) fn note_sale(&mut self, event: &Event) {
        match event.what {
            EventKind::PledgedSold { date, trade, tonnes, .. } => {
                self.unpaid_sale = Some(((date, trade), tonnes))
            }
            EventKind::ProceedsPaid { parties, fen: share_fen, .. } => {
                let Some((trade, sold)) = self.unpaid_sale.take() else { return };
                let tonnes = match event.postings.last() {
                    Some(Posting::Goods { tonnes: released, .. }) => sold + released,
                    _ => sold,
                };
                let insurer = self.claim_holder(parties.pledge);
                self.sales.insert(trade, Sale { parties, tonnes, share_fen, insurer });
            }
            _ => {}
        }
    }

    /// Returns the sale of collateral that a reversed trade was, if any. Fails if the pledge cannot
    /// be restored.
    pub(crate) fn take_sale(&mut self, trade: (Date, u64)) -> CheckResult<Option<Sale>> {
        let Some(sale) = self.sales.remove(&trade) else { return Ok(None) };
        let pledge = sale.parties.pledge;
        check_not_stayed(self.get(pledge)?)?;
        let is_same_loan =
            self.get(pledge).is_ok_and(|it| it.claim_fen == 0 && it.parties == sale.parties);
        holds(
            "whether the loan is unchanged since its agreed sale",
            is_same_loan || !self.agreed_sales.contains_key(&trade),
        )?;
        let is_contested = self.get(pledge)?.awaits_early_default();
        holds("whether no early default is pending during the reversal", !is_contested)?;
        self.current_sale = Some(trade);
        let is_taken_over = self.claim_holder(pledge) != sale.insurer;
        same(label!("whether the claim of pledge {pledge} was taken over"), false, is_taken_over)?;
        Ok(Some(sale))
    }

    /// Books the lender's share of an agreed sale, whose collateral has already left the pledge.
    pub(super) fn repay_from_sale(&mut self, number: u64, fen: i64) -> CheckResult {
        let pledge = self.get_mut(number)?;
        let before = pledge.agreed_tonnes;
        pledge.set_debt(pledge.terms.principal_fen - fen);
        if pledge.terms.principal_fen == 0 {
            pledge.stage = Stage::Released;
        }
        let removed = before - pledge.agreed_tonnes;
        self.agreed_sales.extend(self.current_sale.map(|trade| (trade, removed)));
        Ok(())
    }

    pub(super) fn restore(
        &mut self,
        event: &Event,
        awaited: Option<&Awaited>,
        books: &Books,
        rules_version: u32,
    ) -> CheckResult<Vec<Awaited>> {
        let EventKind::PledgeRestored { parties, fen, .. } = event.what else {
            return Ok(Vec::new());
        };
        let tonnes = amount_of_consequence(awaited)?;
        let removed = self.current_sale.and_then(|trade| self.agreed_sales.remove(&trade));
        let pledge = self.get_mut(parties.pledge)?;
        must_post(event, &pledge.moved(PositionPart::Registered, PositionPart::Pledged, tonnes))?;
        pledge.tonnes = pledge.tonnes.saturating_add(tonnes);
        // A release gave up the unpaid debt, so only the reversed share is owed again.
        let is_released = pledge.stage == Stage::Released;
        if let Some(removed) = removed {
            pledge.amendments.before_repayment = None;
            pledge.terms.principal_fen =
                fen + if is_released { 0 } else { pledge.terms.principal_fen };
            pledge.agreed_tonnes = pledge.agreed_tonnes.saturating_add(removed).min(pledge.tonnes);
            if !RUNNING.contains(&pledge.stage) {
                pledge.stage = Stage::Active;
            }
        } else {
            if is_released {
                pledge.claim_fen = pledge.proceeds_fen;
            }
            let is_low =
                pledge.stage == Stage::Defaulted && pledge.claim_fen < pledge.terms.principal_fen;
            if !is_low || rules_version < NO_MODES {
                pledge.stage = Stage::Enforcing;
            }
            pledge.proceeds_fen -= fen;
        }
        let (instrument, follows) = (pledge.instrument, margin(pledge, books));
        self.hold(parties.pledgor, instrument, tonnes);
        Ok(follows)
    }
}
