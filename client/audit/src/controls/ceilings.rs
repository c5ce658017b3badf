//! Audits the maximum secured amount of a pledge, which caps the pledgee's claim.

use registry_wording::text;

use crate::auditor::Auditor;
use crate::controls::awaited::Awaited;
use crate::finding::{CheckResult, Violation, between, label, same};
use crate::journal::event::{Event, EventKind};
use crate::pledge::Stage;

impl Auditor {
    /// Records a maximum secured amount. An offer states it without a document, and setting it
    /// later requires a court's document.
    pub(super) fn set_ceiling(&mut self, event: &Event, awaited: Option<&Awaited>) -> CheckResult {
        let EventKind::PledgeCeilingSet { parties, ceiling_fen, document } = &event.what else {
            return Ok(());
        };
        let drafted_fen = self.pledges.drafted_ceiling_fen.take().unwrap_or(*ceiling_fen);
        same(
            "whether the accepted contract is the bank's open draft",
            true,
            drafted_fen == *ceiling_fen,
        )?;
        let (number, pledge) = (parties.pledge, self.pledges.get(parties.pledge)?);
        let (own, named) = (format!("{:?}", pledge.parties), format!("{parties:?}"));
        same(label!("parties of pledge {number}"), own, named)?;
        let is_of_offer = awaited.is_some();
        same(
            "whether the offer states the maximum secured amount",
            document.is_empty(),
            is_of_offer,
        )?;
        if !is_of_offer && !matches!(pledge.stage, Stage::Active | Stage::MarginCall) {
            let found = format!("{:?}", pledge.stage);
            return Err(Violation::new(
                text!("state of pledge {number}"),
                "[Active, MarginCall]",
                found,
            ));
        }
        let what = label!("maximum secured amount of pledge {number}, in fen");
        between(&what, (pledge.terms.principal_fen, i64::MAX), *ceiling_fen)?;
        match self.controls.ceilings.insert(number, *ceiling_fen) {
            None => Ok(()),
            Some(first) => Err(Violation::new(what, first, ceiling_fen)),
        }
    }

    /// Checks that a claim does not exceed the pledge's maximum secured amount. If no such amount
    /// is set, strict controls limit the claim to twice the principal.
    pub(super) fn check_claim(&self, event: &Event, pledge: u64, claim_fen: i64) -> CheckResult {
        let principal_fen = self.pledges.get(pledge)?.terms.principal_fen;
        let otherwise =
            if self.is_strict(event) { principal_fen.saturating_mul(2) } else { i64::MAX };
        let most = self.controls.ceilings.get(&pledge).copied().unwrap_or(otherwise);
        between(label!("claim on pledge {pledge}, in fen"), (1, most), claim_fen)
    }

    /// Checks that a correction does not raise a claim above the secured amount.
    pub(super) fn check_corrected_claim(&self, pledge: u64, claim_fen: i64) -> CheckResult {
        let known = self.pledges.get(pledge)?;
        let stated = self.controls.ceilings.get(&pledge).copied();
        let most = stated.unwrap_or(known.terms.principal_fen.saturating_mul(2));
        between(
            label!("claim on pledge {pledge}, in fen"),
            (1, most.max(known.claim_fen)),
            claim_fen,
        )
    }
}
